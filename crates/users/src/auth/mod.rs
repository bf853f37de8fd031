//! Authentication that needs more than a fixed header: a token request, a signature or a challenge.

mod grant_identity;
mod oauth2;
pub(crate) mod program;
pub(crate) mod retry;
mod signing;
pub(crate) mod state;

use std::borrow::Cow;
use std::rc::Rc;

use akrida_auth::aws::Signer;
use akrida_auth::digest::Challenge;
use akrida_http::authenticator::HopRequest;
use akrida_http::client::Outcome;
use akrida_http::request::Outgoing;
use akrida_http::response::Response;
use akrida_model::http::headers::Headers as _;
use akrida_template::Template;
use jiff::Timestamp;

use self::program::AuthProgram;
use self::signing::{RequestSigner, Scheme, with_credentials};
use self::state::AuthState;
pub use self::state::SharedTokens;
use crate::flow::Flow;
use crate::runner::Runner;
use crate::steps::request_program::{RequestProgram, text};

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
        let scheme = match auth {
            AuthProgram::OAuth2(program) => {
                let token = self.find_token(program)?.to_string();
                request.headers = with_credentials(&request.headers, vec![("Authorization", token)])?;
                return Ok(());
            }
            AuthProgram::Digest(login) => Scheme::Digest {
                login: self.render_all(login)?.map(Cow::into_owned),
                challenges: self.auth_state().challenges.clone(),
                context: Rc::clone(&self.context),
            },
            AuthProgram::Aws(credentials, signer) => {
                let (rendered, now, mut signer) =
                    (self.render_all(credentials)?, Timestamp::now(), signer.borrow_mut());
                let credentials = rendered.each_ref().map(|text| &**text);
                signer.take_if(|signer| !signer.is_for(credentials, now));
                Scheme::Aws(Rc::clone(signer.get_or_insert_with(|| Signer::new(credentials, now).into())))
            }
        };
        let signer = RequestSigner { scheme, plain_headers: Rc::clone(&request.headers) };
        let Outgoing { method, target, headers, body, .. } = &*request;
        request.headers = signer.sign(HopRequest { method, target, headers, body: body.as_ref() })?;
        request.authenticator = Some(Rc::new(signer));
        Ok(())
    }

    /// Takes the digest challenge of a response. If there is one, the request is to be sent again. The client has
    /// answered those after a redirect.
    pub(crate) fn accept_challenge(&mut self, request: &RequestProgram, sent: &Outgoing, outcome: &Outcome) -> bool {
        let response =
            outcome.result.as_ref().ok().filter(|_| request.uses_digest() && !outcome.last_hop.is_redirected());
        response.is_some_and(|response| self.auth_state().challenges.accept(&sent.target, response))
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
