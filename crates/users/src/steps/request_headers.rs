//! The headers of a request: those of its class, its own, its credentials and the usual ones.

use std::borrow::Cow;
use std::rc::Rc;
use std::sync::Arc;

use akrida_http::header_name::{ACCEPT, ACCEPT_ENCODING, AUTHORIZATION, CONTENT_TYPE, USER_AGENT};
use akrida_http::target::Target;
use akrida_http::{HeaderName, HeaderValue};
use akrida_scenario::header_rules::{contradicts, inherit, select_auth};
use akrida_scenario::model::{Auth, Body, Request, RequestDefaults};
use akrida_scenario::render::Renderer;
use akrida_template::Template;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

use super::request_body::with_boundary;
use super::request_program::{is_literal, text};

/// The headers that a scenario gives a request.
#[derive(Debug)]
pub(super) struct HeaderTemplate {
    lines: Box<[(HeaderName, Template)]>,
    /// Headers that are not added by default either.
    pub(super) omitted: Box<[HeaderName]>,
    auth: Option<Auth>,
    is_multipart: bool,
}

impl HeaderTemplate {
    /// `is_left_out` names headers of the class that do not apply.
    pub(super) fn compile(
        defaults: &RequestDefaults,
        request: &Request,
        is_left_out: impl Fn(&str) -> bool,
    ) -> Result<Self, String> {
        let is_wrong_type = |name: &str, value: &Template| {
            name.eq_ignore_ascii_case(CONTENT_TYPE.as_str()) && contradicts(value.source(), &request.body)
        };
        let inherited =
            inherit(defaults, request).filter(|(name, value)| !is_left_out(name) && !is_wrong_type(name, value));
        let parse = |(name, value): &(Arc<str>, Template)| {
            let parsed = HeaderName::parse(name).ok_or_else(|| format!("invalid header name {name:?}"))?;
            Ok((parsed, value.clone()))
        };
        Ok(Self {
            lines: inherited.chain(&request.headers).map(parse).collect::<Result<_, String>>()?,
            omitted: omitted_headers(defaults, request),
            auth: select_auth(defaults, request).cloned(),
            is_multipart: matches!(request.body, Body::Multipart(_)),
        })
    }

    /// Whether they are the same every time.
    pub(super) fn is_literal(&self) -> bool {
        self.lines.iter().all(|(_, value)| is_literal(value)) && self.auth.as_ref().is_none_or(auth_is_literal)
    }

    /// Renders them, without those that [`completed`] adds.
    #[inline]
    pub(super) fn render_own(&self, renderer: &Renderer<'_>) -> Result<Vec<(HeaderName, HeaderValue)>, String> {
        let mut headers = Vec::with_capacity(self.lines.len() + 5);
        for (name, value) in &self.lines {
            let mut value = text(renderer, value)?;
            if self.is_multipart && *name == CONTENT_TYPE {
                value = Cow::Owned(with_boundary(&value));
            }
            headers.push((name.clone(), header_value(name, &value)?));
        }
        if let Some(credentials) = self.auth.as_ref().map(|auth| credentials(renderer, auth)).transpose()?.flatten() {
            headers.retain(|(name, _)| *name != AUTHORIZATION);
            headers.push((AUTHORIZATION, header_value(&AUTHORIZATION, &credentials)?));
        }
        Ok(headers)
    }
}

/// The headers that the request leaves out, and those that its class does unless the request has them.
fn omitted_headers(defaults: &RequestDefaults, request: &Request) -> Box<[HeaderName]> {
    let is_own = |name: &str| request.headers.iter().any(|(own, _)| own.eq_ignore_ascii_case(name));
    let of_class = defaults.omitted_headers.iter().filter(|name| !is_own(name));
    of_class.chain(&request.omitted_headers).filter_map(|name| HeaderName::parse(name)).collect()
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

fn auth_is_literal(auth: &Auth) -> bool {
    match auth {
        Auth::Absent | Auth::OAuth2(_) | Auth::Aws(_) | Auth::Digest(_) => true,
        Auth::Basic { username, password } => is_literal(username) && is_literal(password),
        Auth::Bearer(token) => is_literal(token),
    }
}
