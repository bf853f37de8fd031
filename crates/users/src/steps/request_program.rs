//! A compiled request: parts without templates are parsed once, the rest is rendered each time.

use std::borrow::Cow;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use akrida_http::header_name::{ACCEPT, ACCEPT_ENCODING, AUTHORIZATION, CONTENT_TYPE, USER_AGENT};
use akrida_http::request::Outgoing;
use akrida_http::target::Target;
use akrida_http::{HeaderName, HeaderValue, Method};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::check::{Check, HeaderExpectation, JsonExpectation};
use akrida_scenario::extract::Extract;
use akrida_scenario::model::{Auth, Body, Request, RequestDefaults, ValueTemplate};
use akrida_scenario::render::Renderer;
use akrida_template::Template;
use akrida_text::url_credentials::url_without_login;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use minijinja::Value;
use url::form_urlencoded;

use super::compiler::Compiler;
use super::replay::ReplayProgram;
use super::request_body::{body_is_literal, content_type, contradicts, rendered, with_boundary};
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
    headers: Box<[(HeaderName, Template)]>,
    /// Headers that are not added by default either.
    omitted_headers: Box<[HeaderName]>,
    /// The parsed headers, when they have no templates and the credentials neither.
    fixed_headers: Option<Rc<[(HeaderName, HeaderValue)]>>,
    auth: Option<Auth>,
    body: Body,
    /// The body as it is sent, when it has no templates.
    fixed_body: Option<Bytes>,
    timeout: Duration,
    redirects_max: u32,
    keep_body: bool,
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
        let within = |reason: &str| format!("{} {}: {reason}", request.method, url_without_login(request.url.source()));
        let endpoint = EndpointSource::compile(compiler, &request.method.0, &request.name);
        let keep_body = request.checks.iter().any(check_needs_body)
            || request.extracts.iter().any(|extract| extract.from.reads_body());
        let outgoing = RequestTemplate::compile(compiler, request, keep_body).and_then(|template| {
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
        Self {
            endpoint,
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
    fn compile(compiler: &Compiler<'_>, request: &Request, keep_body: bool) -> Result<Self, String> {
        let defaults = compiler.defaults;
        let method = Method::from_bytes(request.method.0.as_bytes()).map_err(|_| "invalid method".to_owned())?;
        let absolute = is_literal(&request.url) && is_absolute(request.url.source());
        let base = if absolute { None } else { compiler.base.clone().transpose()? };
        if base.is_none() && !absolute && is_literal(&request.url) {
            return Err("the class has no host, and the URL names none; set `host`, or pass -H".to_owned());
        }
        let omitted_headers = omitted_headers(defaults, request);

        let mut template = Self {
            method,
            base,
            url: request.url.clone(),
            query: request.query.clone().into(),
            target: None,
            headers: merged_headers(&inherited_headers(defaults, request), &request.headers)?,
            omitted_headers,
            fixed_headers: None,
            auth: select_auth(defaults, request).cloned(),
            body: request.body.clone(),
            fixed_body: None,
            timeout: request.timeout.unwrap_or(defaults.timeout),
            redirects_max: request.redirects_max.unwrap_or(defaults.redirects_max),
            keep_body,
        };
        let renderer = Renderer { templates: compiler.templates, variables: &Value::UNDEFINED };
        if is_literal(&template.url) && template.query.iter().all(|(_, value)| is_literal(value)) {
            template.target = Some(template.render_target(&renderer)?);
        }
        if let Some(target) = &template.target
            && template.headers.iter().all(|(_, value)| is_literal(value))
            && template.auth.as_ref().is_none_or(auth_is_literal)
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
            keep_body: self.keep_body,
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
        let mut headers = Vec::with_capacity(self.headers.len() + 5);
        for (name, value) in &self.headers {
            let mut value = text(renderer, value)?;
            if matches!(self.body, Body::Multipart(_)) && *name == CONTENT_TYPE {
                value = Cow::Owned(with_boundary(&value));
            }
            headers.push((name.clone(), header_value(name, &value)?));
        }
        if let Some(credentials) = self.auth.as_ref().map(|auth| credentials(renderer, auth)).transpose()?.flatten() {
            headers.retain(|(name, _)| *name != AUTHORIZATION);
            headers.push((AUTHORIZATION, header_value(&AUTHORIZATION, &credentials)?));
        }
        Ok(completed(headers, target, content_type(&self.body), &self.omitted_headers))
    }
}

fn select_auth<'a>(defaults: &'a RequestDefaults, request: &'a Request) -> Option<&'a Auth> {
    request
        .auth
        .as_ref()
        .or(defaults.auth.as_ref().filter(|_| !omitted_headers(defaults, request).contains(&AUTHORIZATION)))
}

/// The headers that the request leaves out, and those that its class does unless the request has them.
fn omitted_headers(defaults: &RequestDefaults, request: &Request) -> Box<[HeaderName]> {
    let is_own = |name: &str| request.headers.iter().any(|(own, _)| own.eq_ignore_ascii_case(name));
    let of_class = defaults.omitted_headers.iter().filter(|name| !is_own(name));
    of_class.chain(&request.omitted_headers).filter_map(|name| HeaderName::parse(name)).collect()
}

/// The class's headers, without its credentials if the request has none, and without the type of another kind of body.
fn inherited_headers(defaults: &RequestDefaults, request: &Request) -> Vec<(Arc<str>, Template)> {
    let is_anonymous = matches!(request.auth, Some(Auth::Absent));
    let is_omitted = |name: &str| request.omitted_headers.iter().any(|omitted| omitted.eq_ignore_ascii_case(name));
    let is_kept = |name: &str| !(is_omitted(name) || is_anonymous && name.eq_ignore_ascii_case(AUTHORIZATION.as_str()));
    let is_wrong_type = |name: &str, value: &Template| {
        name.eq_ignore_ascii_case(CONTENT_TYPE.as_str()) && contradicts(value.source(), &request.body)
    };
    defaults.headers.iter().filter(|(name, value)| is_kept(name) && !is_wrong_type(name, value)).cloned().collect()
}

/// The class's headers but for those that the request names itself, then the request's.
fn merged_headers(
    defaults: &[(Arc<str>, Template)],
    own: &[(Arc<str>, Template)],
) -> Result<Box<[(HeaderName, Template)]>, String> {
    let inherited = defaults.iter().filter(|(name, _)| !own.iter().any(|(other, _)| other.eq_ignore_ascii_case(name)));
    let parse = |(name, value): &(Arc<str>, Template)| {
        let parsed = HeaderName::parse(name).ok_or_else(|| format!("invalid header name {name:?}"))?;
        Ok((parsed, value.clone()))
    };
    inherited.chain(own).map(parse).collect()
}

/// Headers with those that are sent unless the request names them itself, or omits them.
pub(crate) fn completed(
    mut headers: Vec<(HeaderName, HeaderValue)>,
    target: &Target,
    content_type: Option<&'static str>,
    omitted: &[HeaderName],
) -> Rc<[(HeaderName, HeaderValue)]> {
    let has = |headers: &[(HeaderName, HeaderValue)], name: &HeaderName| {
        headers.iter().any(|(n, _)| n == name) || omitted.contains(name)
    };
    if let Some(credentials) = target.credentials().filter(|_| !has(&headers, &AUTHORIZATION)) {
        headers.push((AUTHORIZATION, credentials.clone()));
    }
    if !has(&headers, &USER_AGENT) {
        headers.push((USER_AGENT, const { HeaderValue::from_static(akrida_http::USER_AGENT) }));
    }
    if !has(&headers, &ACCEPT) {
        headers.push((ACCEPT, const { HeaderValue::from_static("*/*") }));
    }
    if !has(&headers, &ACCEPT_ENCODING) {
        // As browsers and Locust's users do, so that the target has the same work.
        headers.push((ACCEPT_ENCODING, const { HeaderValue::from_static("gzip") }));
    }
    if let Some(content_type) = content_type.filter(|_| !has(&headers, &CONTENT_TYPE)) {
        headers.push((CONTENT_TYPE, HeaderValue::from_static(content_type)));
    }
    headers.into()
}

pub(crate) fn header_value(name: &HeaderName, text: &str) -> Result<HeaderValue, String> {
    HeaderValue::from_str(text)
        .or_else(|_| HeaderValue::from_bytes(text.as_bytes()))
        .map_err(|_| format!("header {name}: value has characters that cannot be sent"))
}

/// The value of `Authorization`, if there is to be one.
fn credentials(renderer: &Renderer<'_>, auth: &Auth) -> Result<Option<String>, String> {
    Ok(Some(match auth {
        Auth::Absent | Auth::OAuth2(_) | Auth::Aws(_) | Auth::Digest(_) => return Ok(None),
        Auth::Basic { username, password } => {
            let pair = format!("{}:{}", text(renderer, username)?, text(renderer, password)?);
            format!("Basic {}", BASE64.encode(pair))
        }
        Auth::Bearer(token) => format!("Bearer {}", text(renderer, token)?),
    }))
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

fn auth_is_literal(auth: &Auth) -> bool {
    match auth {
        Auth::Absent | Auth::OAuth2(_) | Auth::Aws(_) | Auth::Digest(_) => true,
        Auth::Basic { username, password } => is_literal(username) && is_literal(password),
        Auth::Bearer(token) => is_literal(token),
    }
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
