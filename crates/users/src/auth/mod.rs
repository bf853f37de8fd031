//! Authentication that needs more than a fixed header: a token request, a signature or a challenge.

mod oauth2;
pub(crate) mod program;
pub(crate) mod retry;
pub(crate) mod state;

use std::borrow::Cow;
use std::rc::Rc;

use akrida_auth::aws::{self, Signer};
use akrida_auth::digest::Challenge;
use akrida_http::HeaderName;
use akrida_http::client::Outcome;
use akrida_http::header_name::{AUTHORIZATION, HOST};
use akrida_http::request::Outgoing;
use akrida_http::response::Response;
use akrida_model::http::headers::Headers as _;
use akrida_template::Template;
use jiff::Timestamp;

use self::program::AuthProgram;
use self::state::AuthState;
pub use self::state::SharedTokens;
use crate::flow::Flow;
use crate::runner::Runner;
use crate::steps::request_program::{RequestProgram, header_value, text};

/// Servers whose challenges a user remembers.
const CHALLENGES_MAX: usize = 16;

impl RequestProgram {
    pub(crate) fn uses_digest(&self) -> bool {
        matches!(self.auth.as_deref(), Some(AuthProgram::Digest(_)))
    }
}

impl Runner {
    /// Gets the token that a request needs, if any. Without it the task ends with an exception.
    pub(crate) async fn acquire_token(&mut self, request: &RequestProgram) -> Result<(), Flow> {
        match request.auth.as_deref() {
            Some(AuthProgram::OAuth2(program)) => Box::pin(self.acquire(program, request)).await,
            _ => Ok(()),
        }
    }

    /// Sets the headers that authenticate a finished request.
    pub(crate) fn authenticate(&mut self, auth: &AuthProgram, request: &mut Outgoing) -> Result<(), String> {
        let (target, body) = (Rc::clone(&request.target), request.body.as_deref().unwrap_or_default());
        let method = match request.method.as_str() {
            akrida_scenario::websocket::METHOD => "GET",
            method => method,
        };
        let added = match auth {
            AuthProgram::OAuth2(program) => vec![("Authorization", self.find_token(program)?.to_string())],
            AuthProgram::Digest(login) => {
                let (login, uri) =
                    (self.render_all(login)?, target.uri().path_and_query().map_or("/", |uri| uri.as_str()));
                let known = self.auth_state().challenges.iter_mut().find(|(host, _)| host == target.host_header());
                Vec::from_iter(known.map(|(_, challenge)| {
                    ("Authorization", challenge.answer([&login[0], &login[1]], method, uri, body))
                }))
            }
            AuthProgram::Aws(credentials, signer) => {
                let (rendered, now, mut signer) =
                    (self.render_all(credentials)?, Timestamp::now(), signer.borrow_mut());
                let credentials = rendered.each_ref().map(|text| &**text);
                signer.take_if(|signer| !signer.is_for(credentials, now));
                let host =
                    request.headers.iter().all(|(name, _)| *name != HOST).then(|| ("host", target.host_header()));
                let headers = request.headers.iter().map(|(name, value)| (name.as_str(), value)).chain(host);
                let headers =
                    headers.map(|(name, value)| (name, str::from_utf8(value.as_bytes()).unwrap_or_default())).collect();
                let (path, query) = (target.uri().path(), target.uri().query().unwrap_or_default());
                signer.get_or_insert_with(|| Signer::new(credentials, now).into()).sign(&aws::Request {
                    method,
                    path,
                    query,
                    headers,
                    body,
                })
            }
        };
        let mut headers = Vec::with_capacity(request.headers.len() + added.len());
        headers.extend(request.headers.iter().filter(|(name, _)| *name != AUTHORIZATION).cloned());
        for (name, text) in added {
            let name = HeaderName::from_static(name);
            let value = header_value(&name, &text)?;
            headers.retain(|(known, _)| *known != name);
            headers.push((name, value));
        }
        request.headers = headers.into();
        Ok(())
    }

    /// Takes the digest challenge of a response. If there is one, the request is to be sent again.
    pub(crate) fn accept_challenge(&mut self, request: &RequestProgram, sent: &Outgoing, outcome: &Outcome) -> bool {
        let Some(response) =
            outcome.result.as_ref().ok().filter(|response| response.status == 401 && request.uses_digest())
        else {
            return false;
        };
        let (offered, client_nonce) =
            (response.headers.header_values("www-authenticate"), format!("{:032x}", fastrand::u128(..)));
        let Some(challenge) = offered.iter().find_map(|header| Challenge::parse(header, &client_nonce)) else {
            return false;
        };
        let (challenges, host) = (&mut self.auth_state().challenges, sent.target.host_header());
        challenges.retain(|(known, _)| known != host);
        challenges.insert(0, (host.clone(), challenge));
        challenges.truncate(CHALLENGES_MAX);
        true
    }

    fn auth_state(&mut self) -> &mut AuthState {
        self.session.auth.get_or_insert_default()
    }

    fn render_all<'t, const N: usize>(&mut self, templates: &'t [Template; N]) -> Result<[Cow<'t, str>; N], String> {
        self.session.render(&self.program.templates, |renderer| {
            let mut texts = [const { Cow::Borrowed("") }; N];
            for (rendered, template) in texts.iter_mut().zip(templates) {
                *rendered = text(renderer, template)?;
            }
            Ok(texts)
        })
    }
}

/// Explains a 401 whose cause is not just wrong credentials.
pub(crate) fn explain_digest_failure(response: &Response) -> &'static str {
    let offered = response.headers.header_values("www-authenticate");
    match offered.iter().find(|header| Challenge::parse(header, "").is_some()) {
        None => " without a supported digest challenge",
        Some(header) if header.to_ascii_lowercase().replace('"', "").contains("stale=true") => {
            ": the new nonce was stale too"
        }
        Some(_) => "",
    }
}
