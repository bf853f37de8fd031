//! Access to the headers of a response.

use std::borrow::Cow;

/// Access to response headers without copying them.
pub trait Headers {
    /// The first value of a header, case-insensitive; `None` if it is absent or not text.
    fn header(&self, name: &str) -> Option<&str>;
    /// The value of each line of a header, in order. One that is not UTF-8 is read as Latin-1.
    fn header_values(&self, name: &str) -> Vec<Cow<'_, str>> {
        self.header(name).map(Cow::Borrowed).into_iter().collect()
    }
    /// The value of a cookie that this response set, the last one if it set several of that name.
    fn set_cookie(&self, name: &str) -> Option<String>;
}
