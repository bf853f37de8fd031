//! The compiled `auth` of a request.

use std::borrow::Cow;
use std::cell::RefCell;
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use akrida_auth::aws::Signer;
use akrida_auth::oauth2::Grant;
use akrida_http::header_name::{ACCEPT, AUTHORIZATION};
use akrida_http::request::{BodyUse, Outgoing};
use akrida_http::target::Target;
use akrida_http::{HeaderValue, Method};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::auth::{Auth, OAuth2};
use akrida_scenario::render::Renderer;
use akrida_template::Template;
use akrida_text::url_credentials::url_without_login;

use super::grant_identity::VolatileField;
use crate::steps::compiler::Compiler;
use crate::steps::request_headers::completed;
use crate::steps::request_program::{is_absolute, is_literal, text};

pub(crate) enum AuthProgram {
    OAuth2(TokenProgram),
    Aws(Arc<[Template; 5]>, RefCell<Option<Rc<Signer>>>),
    Digest(Arc<[Template; 2]>),
}

impl AuthProgram {
    pub(crate) fn compile(compiler: &mut Compiler<'_>, auth: &Auth) -> Option<Box<Self>> {
        Some(Box::new(match auth {
            Auth::Absent | Auth::Basic { .. } | Auth::Bearer(_) => return None,
            Auth::OAuth2(oauth2) => Self::OAuth2(TokenProgram::compile(compiler, oauth2)),
            Auth::Aws(credentials) => Self::Aws(Arc::clone(credentials), RefCell::default()),
            Auth::Digest(login) => Self::Digest(Arc::clone(login)),
        }))
    }
}

impl fmt::Debug for AuthProgram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AuthProgram")
    }
}

pub(crate) struct TokenProgram {
    pub(super) rules: Arc<OAuth2>,
    pub(super) base: Option<String>,
    pub(super) endpoint: EndpointId,
    pub(super) timeout: Duration,
    /// For each field of the rules.
    volatile: Vec<Option<VolatileField>>,
}

impl TokenProgram {
    pub(super) fn compile(compiler: &mut Compiler<'_>, rules: &Arc<OAuth2>) -> Self {
        let url = rules.token_url.source();
        compiler.targets.extend(Target::parse(url).ok().filter(|_| is_literal(&rules.token_url)).map(Rc::new));
        let name = url_without_login(url.split('?').next().unwrap_or(url));
        Self {
            rules: Arc::clone(rules),
            base: compiler.host.map(|host| host.trim_end_matches('/').to_owned()),
            endpoint: compiler.recorder.endpoint(&EndpointKey::request("POST", &name)),
            timeout: compiler.defaults.timeout,
            volatile: rules
                .fields
                .iter()
                .map(|(name, value)| VolatileField::find(name, value, compiler.templates))
                .collect(),
        }
    }

    /// What a token request sends.
    pub(super) fn render(&self, renderer: &Renderer<'_>) -> Result<Grant, String> {
        self.render_with(renderer, |_| None)
    }

    /// What is equal for the token requests that ask for the same token.
    pub(super) fn identify(&self, renderer: &Renderer<'_>) -> Result<Grant, String> {
        self.render_with(renderer, |at| Some(self.volatile[at].as_ref()?.identify(renderer.variables)))
    }

    fn render_with(&self, renderer: &Renderer<'_>, replace: impl Fn(usize) -> Option<String>) -> Result<Grant, String> {
        let url = text(renderer, &self.rules.token_url)?;
        let base = self.base.as_deref().filter(|_| !is_absolute(&url)).unwrap_or_default();
        let fields = self.rules.fields.iter().enumerate().map(|(at, (name, value))| {
            let rendered = replace(at).map_or_else(|| text(renderer, value).map(Cow::into_owned), Ok)?;
            Ok((Arc::clone(name), rendered))
        });
        Ok(Grant {
            url: [base, &url].concat(),
            fields: fields.collect::<Result<_, String>>()?,
            has_client_in_body: self.rules.has_client_in_body,
        })
    }

    pub(super) fn build_request(&self, grant: &Grant, refresh_token: Option<&str>) -> Result<Outgoing, String> {
        let target = Target::parse(&grant.url).map_err(|error| format!("`token_url`: {error}"))?;
        let (client, form) = grant.encode(refresh_token);
        let mut headers = vec![(ACCEPT, HeaderValue::from_static("application/json"))];
        headers
            .extend(client.and_then(|client| HeaderValue::try_from(client).ok()).map(|client| (AUTHORIZATION, client)));
        let headers = completed(headers, &target, Some("application/x-www-form-urlencoded"), &[]);
        // A redirect would take the form with its secrets elsewhere.
        Ok(Outgoing {
            method: Method::POST,
            target: target.into(),
            headers,
            body: Some(form.into()),
            timeout: self.timeout,
            redirects_max: 0,
            body_use: BodyUse::Read,
            authenticator: None,
        })
    }
}
