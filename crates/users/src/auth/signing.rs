//! Credentials that are computed for each method and URL: AWS signatures and answers to digest challenges.

use std::cell::RefCell;
use std::fmt;
use std::rc::Rc;

use akrida_auth::aws::{self, Signer};
use akrida_auth::digest::Challenge;
use akrida_http::authenticator::{Authenticator, Headers, HopRequest};
use akrida_http::header_name::{AUTHORIZATION, HOST};
use akrida_http::request_body::RequestBody;
use akrida_http::response::Response;
use akrida_http::target::Target;
use akrida_http::{HeaderName, HeaderValue};
use akrida_model::http::headers::Headers as _;
use akrida_model::stats::metrics::builtin::AUTH_RETRIES;

use crate::shared::context::SharedContext;
use crate::steps::request_headers::header_value;

/// Servers whose challenges a user remembers.
const CHALLENGES_MAX: usize = 16;

/// The digest challenges of a user, by host.
#[derive(Clone, Default)]
pub(super) struct Challenges(Rc<RefCell<Vec<(HeaderValue, Challenge)>>>);

impl Challenges {
    /// Takes the challenge of a response. Returns whether it has one.
    pub(super) fn accept(&self, target: &Target, response: &Response) -> bool {
        if response.status != 401 {
            return false;
        }
        let client_nonce = format!("{:032x}", fastrand::u128(..));
        let offered = response.headers.header_values("www-authenticate");
        let Some(challenge) = offered.iter().find_map(|header| Challenge::parse(header, &client_nonce)) else {
            return false;
        };
        let (mut challenges, host) = (self.0.borrow_mut(), target.host_header());
        challenges.retain(|(known, _)| known != host);
        challenges.insert(0, (host.clone(), challenge));
        challenges.truncate(CHALLENGES_MAX);
        true
    }

    fn answer(&self, [username, password]: &[String; 2], method: &str, hop: HopRequest<'_>) -> Option<String> {
        let uri = hop.target.uri().path_and_query().map_or("/", |uri| uri.as_str());
        let mut challenges = self.0.borrow_mut();
        let (_, challenge) = challenges.iter_mut().find(|(host, _)| host == hop.target.host_header())?;
        Some(challenge.answer([username, password], method, uri, &hop.body.map(RequestBody::join).unwrap_or_default()))
    }
}

pub(super) enum Scheme {
    Aws(Rc<Signer>),
    /// The context counts the challenges of later hops.
    Digest {
        login: [String; 2],
        challenges: Challenges,
        context: SharedContext,
    },
}

/// Signs all hops of one request.
pub(super) struct RequestSigner {
    pub(super) scheme: Scheme,
    pub(super) plain_headers: Headers,
}

impl RequestSigner {
    pub(super) fn sign(&self, hop: HopRequest<'_>) -> Result<Headers, String> {
        let method = match hop.method.as_str() {
            akrida_scenario::websocket::METHOD => "GET",
            method => method,
        };
        let added = match &self.scheme {
            Scheme::Digest { login, challenges, .. } => {
                Vec::from_iter(challenges.answer(login, method, hop).map(|answer| ("Authorization", answer)))
            }
            Scheme::Aws(signer) => {
                let (target, body) = (hop.target, &hop.body.map(RequestBody::join).unwrap_or_default());
                let host = hop.headers.iter().all(|(name, _)| *name != HOST).then(|| ("host", target.host_header()));
                let headers = hop.headers.iter().map(|(name, value)| (name.as_str(), value)).chain(host);
                let headers =
                    headers.map(|(name, value)| (name, str::from_utf8(value.as_bytes()).unwrap_or_default())).collect();
                let (path, query) = (target.uri().path(), target.uri().query().unwrap_or_default());
                signer.sign(&aws::Request { method, path, query, headers, body })
            }
        };
        with_credentials(hop.headers, added)
    }
}

/// The headers with these in place of any `Authorization` and of their namesakes.
pub(super) fn with_credentials(
    plain: &[(HeaderName, HeaderValue)],
    added: Vec<(&'static str, String)>,
) -> Result<Headers, String> {
    let mut headers = Vec::with_capacity(plain.len() + added.len());
    headers.extend(plain.iter().filter(|(name, _)| *name != AUTHORIZATION).cloned());
    for (name, text) in added {
        let name = HeaderName::from_static(name);
        let value = header_value(&name, &text)?;
        headers.retain(|(known, _)| *known != name);
        headers.push((name, value));
    }
    Ok(headers.into())
}

impl Authenticator for RequestSigner {
    fn plain_headers(&self) -> &Headers {
        &self.plain_headers
    }

    fn authenticate(&self, hop: HopRequest<'_>) -> Result<Headers, String> {
        // AWS rejects a second signature beside that of a presigned URL.
        if matches!(self.scheme, Scheme::Aws(_)) && hop.target.uri().query().is_some_and(aws::is_presigned) {
            return Ok(hop.headers.iter().filter(|(name, _)| !self.is_private(name)).cloned().collect());
        }
        self.sign(hop)
    }

    fn is_private(&self, name: &HeaderName) -> bool {
        *name == AUTHORIZATION || matches!(self.scheme, Scheme::Aws(_)) && aws::is_own_header(name.as_str())
    }

    fn accept_challenge(&self, target: &Target, response: &Response) -> bool {
        let Scheme::Digest { challenges, context, .. } = &self.scheme else { return false };
        let is_accepted = challenges.accept(target, response);
        context.recorder.borrow_mut().add(&AUTH_RETRIES, u64::from(is_accepted));
        is_accepted
    }
}

impl fmt::Debug for RequestSigner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RequestSigner")
    }
}
