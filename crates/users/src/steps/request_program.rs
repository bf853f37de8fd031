//! A compiled request: parts without templates are parsed once, the rest is rendered each time.

use std::borrow::Cow;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use akrida_http::request::{BodyUse, Outgoing, Passing};
use akrida_http::request_body::RequestBody;
use akrida_http::target::Target;
use akrida_http::{HeaderName, HeaderValue, Method};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::check::{Check, HeaderExpectation, JsonExpectation};
use akrida_scenario::extract::Extract;
use akrida_scenario::header_rules::select_auth;
use akrida_scenario::model::{Body, Request, ValueTemplate};
use akrida_scenario::render::Renderer;
use akrida_template::Template;
use akrida_text::url_credentials::url_without_login;
use minijinja::Value;
use url::form_urlencoded;

use super::compiler::Compiler;
use super::replay::ReplayProgram;
use super::request_body::{body_is_literal, content_type, rendered};
use super::request_headers::{HeaderTemplate, completed};
use crate::auth::program::AuthProgram;

/// A compiled request.
#[derive(Debug)]
pub(crate) struct RequestProgram {
    pub(crate) endpoint: EndpointSource,
    pub(crate) outgoing: OutgoingSource,
    pub(crate) auth: Option<Box<AuthProgram>>,
    pub(crate) checks: Box<[Check]>,
    /// Whether a check has a template, so that checking needs the user's variables.
    pub(crate) checks_render: bool,
    /// Whether the scenario judges the status itself.
    pub(crate) has_status_check: bool,
    /// Whether the scenario wants status 401.
    pub(crate) expects_unauthorized: bool,
    pub(crate) extracts: Box<[Extract]>,
    /// The path of the class's host, if a check is about the final URL.
    pub(crate) checked_base_path: Option<Box<str>>,
    /// Present if a log has its method, target and name.
    pub(crate) replay: Option<Box<ReplayProgram>>,
}

/// The line of the statistics.
#[derive(Debug)]
pub(crate) enum EndpointSource {
    Known(EndpointId),
    Rendered { method: Arc<str>, name: Template },
}

/// What is sent.
#[derive(Debug)]
pub(crate) enum OutgoingSource {
    /// The same every time.
    Fixed(Outgoing),
    Rendered(Box<RequestTemplate>),
    /// What a `submit` makes of a form.
    Form,
    /// Nothing, because it cannot work.
    Broken(String),
}

#[derive(Debug)]
pub(crate) struct RequestTemplate {
    method: Method,
    base: Option<Rc<Target>>,
    url: Template,
    query: Box<[(Arc<str>, Template)]>,
    /// The parsed URL, when neither it nor the query has templates.
    target: Option<Rc<Target>>,
    headers: HeaderTemplate,
    /// The parsed headers, when they have no templates and the credentials neither.
    fixed_headers: Option<Rc<[(HeaderName, HeaderValue)]>>,
    body: Body,
    /// The body as it is sent, when it has no templates.
    fixed_body: Option<RequestBody>,
    timeout: Duration,
    redirects_max: u32,
    body_use: BodyUse,
}

impl EndpointSource {
    /// The line for samples of a method and a name.
    pub(crate) fn compile(compiler: &mut Compiler<'_>, method: &str, name: &Template) -> Self {
        match name {
            Template::Literal(name) => Self::Known(compiler.recorder.endpoint(&EndpointKey::request(method, name))),
            name @ Template::Dynamic(_) => Self::Rendered { method: method.into(), name: name.clone() },
        }
    }
}

impl RequestProgram {
    /// Compiles a request. One that cannot work is a problem of the compiler and fails whenever it is due.
    pub(crate) fn compile(compiler: &mut Compiler<'_>, request: &Request) -> Self {
        Self::compile_for(compiler, request, find_body_use(request, false))
    }

    /// The same with another use of the body of its response.
    pub(crate) fn compile_for(compiler: &mut Compiler<'_>, request: &Request, body_use: BodyUse) -> Self {
        let within = |reason: &str| format!("{} {}: {reason}", request.method, url_without_login(request.url.source()));
        let outgoing = RequestTemplate::compile(compiler, request, body_use).and_then(|template| {
            compiler.targets.extend(template.target.clone());
            if !template.is_fixed() {
                return Ok(OutgoingSource::Rendered(Box::new(template)));
            }
            let renderer = Renderer { templates: compiler.templates, variables: &Value::UNDEFINED };
            template.render(&renderer).map(OutgoingSource::Fixed)
        });
        let outgoing = outgoing.unwrap_or_else(|reason| {
            compiler.problems.push(within(&reason));
            OutgoingSource::Broken(reason)
        });
        Self::with_outgoing(compiler, request, outgoing)
    }

    /// Compiles all but what is sent.
    pub(crate) fn with_outgoing(compiler: &mut Compiler<'_>, request: &Request, outgoing: OutgoingSource) -> Self {
        Self {
            endpoint: EndpointSource::compile(compiler, &request.method.0, &request.name),
            outgoing,
            auth: select_auth(compiler.defaults, request).and_then(|auth| AuthProgram::compile(compiler, auth)),
            checks_render: request.checks.iter().any(check_renders),
            expects_unauthorized: request.checks.iter().any(wants_unauthorized),
            has_status_check: request.checks.iter().any(Check::is_status),
            checks: request.checks.clone().into(),
            extracts: request.extracts.clone().into(),
            checked_base_path: request.checks.iter().any(|check| matches!(check, Check::Url(_))).then(|| {
                compiler.base.iter().flatten().next().map_or("", |base| base.uri().path().trim_end_matches('/')).into()
            }),
            replay: None,
        }
    }
}

impl RequestTemplate {
    fn compile(compiler: &Compiler<'_>, request: &Request, body_use: BodyUse) -> Result<Self, String> {
        let defaults = compiler.defaults;
        let method = Method::from_bytes(request.method.0.as_bytes()).map_err(|_| "invalid method".to_owned())?;
        let absolute = is_literal(&request.url) && is_absolute(request.url.source());
        let base = if absolute { None } else { compiler.base.clone().transpose()? };
        if base.is_none() && !absolute && is_literal(&request.url) {
            return Err("the class has no host, and the URL names none; set `host`, or pass -H".to_owned());
        }

        let mut template = Self {
            method,
            base,
            url: request.url.clone(),
            query: request.query.clone().into(),
            target: None,
            headers: HeaderTemplate::compile(defaults, request, |_| false)?,
            fixed_headers: None,
            body: request.body.clone(),
            fixed_body: None,
            timeout: request.timeout.unwrap_or(defaults.timeout),
            redirects_max: request.redirects_max.unwrap_or(defaults.redirects_max),
            body_use,
        };
        let renderer = Renderer { templates: compiler.templates, variables: &Value::UNDEFINED };
        if is_literal(&template.url) && template.query.iter().all(|(_, value)| is_literal(value)) {
            template.target = Some(template.render_target(&renderer)?);
        }
        if let Some(target) = &template.target
            && template.headers.is_literal()
        {
            template.fixed_headers = Some(template.render_headers(&renderer, target)?);
        }
        if body_is_literal(&template.body) {
            template.fixed_body = rendered(&renderer, &template.body)?;
        }
        Ok(template)
    }

    fn is_fixed(&self) -> bool {
        self.target.is_some() && self.fixed_headers.is_some() && body_is_literal(&self.body)
    }

    /// Renders the request.
    ///
    /// # Errors
    /// When a template fails or what it gives cannot be sent.
    pub(crate) fn render(&self, renderer: &Renderer<'_>) -> Result<Outgoing, String> {
        let target = match &self.target {
            Some(target) => Rc::clone(target),
            None => self.render_target(renderer)?,
        };
        let headers = match &self.fixed_headers {
            Some(headers) => Rc::clone(headers),
            None => self.render_headers(renderer, &target)?,
        };
        Ok(Outgoing {
            method: self.method.clone(),
            target,
            headers,
            body: match &self.fixed_body {
                Some(body) => Some(body.clone()),
                None => rendered(renderer, &self.body)?,
            },
            timeout: self.timeout,
            redirects_max: self.redirects_max,
            body_use: self.body_use,
            authenticator: None,
        })
    }

    fn render_target(&self, renderer: &Renderer<'_>) -> Result<Rc<Target>, String> {
        let mut url =
            renderer.templates.render_url(&self.url, renderer.variables).map_err(|error| error.to_string())?;
        if !self.query.is_empty() {
            let pairs = encoded_pairs(renderer, &self.query)?;
            url = Cow::Owned(with_query(&url, &pairs).into_owned());
        }
        let target = match &self.base {
            _ if is_absolute(&url) => Target::parse(&url),
            Some(base) => base.join(&url),
            None => return Err(format!("the class has no host, and the URL names none: {url}")),
        };
        target.map(Rc::new).map_err(|error| error.to_string())
    }

    fn render_headers(
        &self,
        renderer: &Renderer<'_>,
        target: &Target,
    ) -> Result<Rc<[(HeaderName, HeaderValue)]>, String> {
        Ok(completed(self.headers.render_own(renderer)?, target, content_type(&self.body), &self.headers.omitted))
    }
}

pub(crate) fn encoded_pairs(renderer: &Renderer<'_>, pairs: &[(Arc<str>, Template)]) -> Result<String, String> {
    let mut encoded = form_urlencoded::Serializer::new(String::new());
    for (name, value) in pairs {
        encoded.append_pair(name, &text(renderer, value)?);
    }
    Ok(encoded.finish())
}

/// A URL with encoded pairs, if there are any, behind its own query.
pub(crate) fn with_query<'u>(url: &'u str, pairs: &str) -> Cow<'u, str> {
    if pairs.is_empty() {
        return Cow::Borrowed(url);
    }
    // A fragment is never sent, and the query goes before it.
    let before_fragment = url.split('#').next().unwrap_or_default();
    let separator = if before_fragment.contains('?') { '&' } else { '?' };
    Cow::Owned(format!("{before_fragment}{separator}{pairs}"))
}

pub(crate) fn text<'t>(renderer: &Renderer<'_>, template: &'t Template) -> Result<Cow<'t, str>, String> {
    renderer.text(template).map_err(|error| error.to_string())
}

pub(crate) fn is_absolute(url: &str) -> bool {
    let scheme = |scheme: &str| url.get(..scheme.len()).is_some_and(|start| start.eq_ignore_ascii_case(scheme));
    ["http://", "https://", "ws://", "wss://"].into_iter().any(scheme)
}

pub(crate) fn is_literal(template: &Template) -> bool {
    matches!(template, Template::Literal(_))
}

pub(crate) fn value_is_literal(value: &ValueTemplate) -> bool {
    match value {
        ValueTemplate::Literal(_) => true,
        ValueTemplate::Text(template) => is_literal(template),
        ValueTemplate::Expression(_) => false,
        ValueTemplate::List(items) => items.iter().all(value_is_literal),
        ValueTemplate::Object(entries) => entries.iter().all(|(_, value)| value_is_literal(value)),
    }
}

fn wants_unauthorized(check: &Check) -> bool {
    matches!(check, Check::Status(ranges) if ranges.iter().any(|range| (range.low..=range.high).contains(&401)))
}

/// What needs the body of its response. `keeps_page` if a later `submit` may.
pub(super) fn find_body_use(request: &Request, keeps_page: bool) -> BodyUse {
    let is_extracted = request.extracts.iter().any(|extract| extract.from.reads_body());
    if keeps_page || is_extracted || request.checks.iter().any(check_needs_body) {
        return BodyUse::Read;
    }
    let is_sure_to_pass = |check: &Check, status| match check {
        Check::Status(ranges) => ranges.iter().any(|range| (range.low..=range.high).contains(&status)),
        // A body does not say why it was slow.
        Check::Time(_) => true,
        _ => false,
    };
    let passes = |status| request.extracts.is_empty() && request.checks.iter().all(|one| is_sure_to_pass(one, status));
    BodyUse::Sample { passing: Passing::from_fn(passes) }
}

fn check_needs_body(check: &Check) -> bool {
    match check {
        Check::Status(_) | Check::Header { .. } | Check::Time(_) | Check::Url(_) => false,
        Check::BodyContains(_)
        | Check::BodyLacks(_)
        | Check::BodyMatches(_)
        | Check::Json { .. }
        | Check::XPath { .. } => true,
    }
}

fn check_renders(check: &Check) -> bool {
    match check {
        Check::Status(_) | Check::BodyMatches(_) | Check::Time(_) => false,
        Check::Url(expected) => expected.has_template(),
        Check::BodyContains(template) | Check::BodyLacks(template) => !is_literal(template),
        Check::Header { expected, .. } => match expected {
            HeaderExpectation::Equals(template) | HeaderExpectation::Contains(template) => !is_literal(template),
            HeaderExpectation::Present | HeaderExpectation::Absent | HeaderExpectation::Matches(_) => false,
        },
        Check::Json { expected, .. } | Check::XPath { expected, .. } => match expected {
            JsonExpectation::Equals(value) | JsonExpectation::Compares(_, value) => !value_is_literal(value),
            JsonExpectation::Contains(template) => !is_literal(template),
            JsonExpectation::Exists | JsonExpectation::Absent | JsonExpectation::Matches(_) => false,
        },
    }
}
