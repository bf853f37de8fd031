//! The last page of a user, which is kept only while a `submit` may follow.

use std::rc::Rc;

use akrida_http::Method;
use akrida_http::header_name::HOST;
use akrida_http::response::Response;
use akrida_http::target::Target;
use akrida_model::http::headers::Headers as _;
use akrida_scenario::submit::{ReceivedPage, is_page};
use bytes::Bytes;
use url::Url;

use super::request_program::RequestProgram;
use crate::auth::retry::Retryable;
use crate::flow::Flow;
use crate::protocols::recording::Answer;
use crate::runner::Runner;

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
    fn new(answer: &Answer<'_>, response: &Response, requested: Rc<Target>) -> LastPage {
        if response.body_cut {
            return Err("the last page is longer than the 8 MiB that are kept of a body");
        }
        let (request, last_hop) = (&*answer.request, &answer.outcome.last_hop);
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

impl Runner {
    /// Sends a request whose response may be the page of a later `submit`.
    pub(super) async fn visit(&mut self, request: &RequestProgram) -> Flow {
        self.navigate(request, None).await
    }

    /// Sends and records a request, and keeps the page that it leads to. `requested` is given if a form has named the URL.
    pub(super) async fn navigate<'r, S>(&mut self, step: S, requested: Option<Rc<Target>>) -> Flow
    where
        S: Retryable<'r, Reply = Answer<'r>>,
    {
        let sent = self.send_with_retries(step).await;
        let failed = || Some(Rc::new(Err("the last request failed, so there is no page")));
        let answer = match sent {
            Ok(answer) => answer,
            // `on_stop` may still send a form of the page.
            Err(Flow::Cut) => return Flow::Cut,
            Err(flow) => {
                self.session.page = failed();
                return flow;
            }
        };
        self.session.page = match &answer.outcome.result {
            Err(_) => failed(),
            Ok(response) => {
                let content_type = response.headers.header("content-type");
                let has_content = ![204, 205, 304].contains(&response.status) && answer.request.method != Method::HEAD;
                if has_content && is_page(content_type, &response.body) {
                    let requested = requested.unwrap_or_else(|| Rc::clone(&answer.request.target));
                    Some(Rc::new(Page::new(&answer, response, requested)))
                } else if response.status >= 400 && !content_type.is_some_and(|name| name.contains("json")) {
                    failed()
                } else {
                    self.session.page.take()
                }
            }
        };
        self.judge(step.request(), &answer)
    }
}
