//! The name of a request header. It is sent as it was written, since some servers mind the case.

use std::fmt;
use std::rc::Rc;

/// The name of a request header. Names that differ only in case are equal.
#[derive(Clone, Debug)]
pub struct HeaderName {
    spelling: Spelling,
    /// Identifies a name that the client checks for in every request, without a string comparison; else [`OTHER`].
    id: u8,
}

#[derive(Clone, Debug)]
enum Spelling {
    Static(&'static str),
    Shared(Rc<str>),
}

const OTHER: u8 = 0;

macro_rules! known_names {
    ($($id:literal $constant:ident $spelling:literal,)*) => {
        $(
            #[doc = concat!("`", $spelling, "`")]
            pub const $constant: HeaderName = HeaderName { spelling: Spelling::Static($spelling), id: $id };
        )*

        fn id_of(name: &str) -> u8 {
            $(if name.eq_ignore_ascii_case($spelling) { return $id; })*
            OTHER
        }
    };
}

known_names! {
    1 ACCEPT "Accept",
    2 ACCEPT_ENCODING "Accept-Encoding",
    3 AUTHORIZATION "Authorization",
    4 CONNECTION "Connection",
    5 CONTENT_ENCODING "Content-Encoding",
    6 CONTENT_LENGTH "Content-Length",
    7 CONTENT_TYPE "Content-Type",
    8 COOKIE "Cookie",
    9 HOST "Host",
    10 TRANSFER_ENCODING "Transfer-Encoding",
    11 USER_AGENT "User-Agent",
    12 ORIGIN "Origin",
    13 REFERER "Referer",
}

impl HeaderName {
    /// A name, if the text is a token (RFC 9110, section 5.6.2).
    #[must_use]
    pub fn parse(name: &str) -> Option<Self> {
        is_token(name).then(|| Self { spelling: Spelling::Shared(name.into()), id: id_of(name) })
    }

    /// A name that is written in the code.
    ///
    /// # Panics
    /// When it is not a token.
    #[must_use]
    pub fn from_static(name: &'static str) -> Self {
        assert!(is_token(name), "invalid header name {name:?}");
        Self { spelling: Spelling::Static(name), id: id_of(name) }
    }

    /// The name as it was written.
    #[must_use]
    #[inline]
    pub fn as_str(&self) -> &str {
        match &self.spelling {
            Spelling::Static(name) => name,
            Spelling::Shared(name) => name,
        }
    }
}

fn is_token(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.!#$%&'*+^`|~".contains(&byte);
    !name.is_empty() && name.bytes().all(is_allowed)
}

impl PartialEq for HeaderName {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id && (self.id != OTHER || self.as_str().eq_ignore_ascii_case(other.as_str()))
    }
}

impl Eq for HeaderName {}

impl fmt::Display for HeaderName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_keeps_its_case_and_compares_without_it() {
        let name = |text| HeaderName::parse(text).expect("a token");
        assert_eq!(name("SOAPAction").as_str(), "SOAPAction");
        assert_eq!((name("SOAPAction"), name("hOST")), (name("soapaction"), HOST));
        assert!(name("X-A") != name("X-B") && name("Accept") != ACCEPT_ENCODING);
        for text in ["", "a b", "a:", "a\r\nb", "ä"] {
            assert_eq!(HeaderName::parse(text), None, "{text:?}");
        }
    }
}
