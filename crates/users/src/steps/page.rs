//! The last page of a user, which is kept only while a `submit` may follow.

use std::rc::Rc;

use akrida_http::header_name::HOST;
use akrida_http::last_hop::LastHop;
use akrida_http::request::Outgoing;
use akrida_http::response::Response;
use akrida_http::target::Target;
use akrida_model::http::headers::Headers as _;
use akrida_scenario::submit::ReceivedPage;
use bytes::Bytes;
use url::Url;

/// A user's last page, or why it has none.
pub(crate) type LastPage = Result<Page, &'static str>;

/// A page as it came. It is parsed only if a form is taken from it.
pub(crate) struct Page {
    /// As the server knows it: with the host of the scenario's `Host` header, if that was sent.
    pub(super) url: Url,
    /// Where it came from.
    pub(super) source: Url,
    /// The last URL that the scenario has named itself. Credentials may go to its origin.
    pub(super) requested: Rc<Target>,
    content_type: Option<Box<str>>,
    referrer_policy: Box<str>,
    body: Bytes,
}

impl Page {
    pub(super) fn new(request: &Outgoing, last_hop: &LastHop, response: &Response, requested: Rc<Target>) -> LastPage {
        if response.body_cut {
            return Err("the last page is longer than the 8 MiB that are kept of a body");
        }
        let source = Url::parse(&last_hop.url(request)).map_err(|_| "the last page has an invalid URL")?;
        let host = last_hop.header(request, &HOST);
        let host = host.as_ref().and_then(|host| host.to_str().ok());
        let path = &source[url::Position::BeforePath..];
        let named = host.and_then(|host| Url::parse(&format!("{}://{host}{path}", source.scheme())).ok());
        Ok(Self {
            url: named.unwrap_or_else(|| source.clone()),
            source,
            requested,
            content_type: response.headers.header("content-type").map(Box::from),
            referrer_policy: response.headers.header_values("referrer-policy").join(",").into(),
            // The buffer that it was read into may be twice as large.
            body: Bytes::copy_from_slice(&response.body),
        })
    }

    pub(super) fn as_received(&self) -> ReceivedPage<'_> {
        let Self { url, content_type, referrer_policy, body, .. } = self;
        ReceivedPage { url, content_type: content_type.as_deref(), referrer_policy, body }
    }
}
