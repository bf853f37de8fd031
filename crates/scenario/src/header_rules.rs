//! Which of a scenario's headers a request has, and which of those are not sent as they are written.

use std::sync::Arc;

use akrida_model::http::connection::{ConnectionRules, HttpClient};
use akrida_notice::Code;
use akrida_template::Template;

use crate::model::{Auth, Body, Request, RequestDefaults, Step};

/// A name and the value of one line.
pub type HeaderLine = (Arc<str>, Template);

/// The headers of a class that a request neither sets nor removes.
pub fn inherit<'a>(defaults: &'a RequestDefaults, request: &'a Request) -> impl Iterator<Item = &'a HeaderLine> {
    defaults.headers.iter().filter(|(name, _)| {
        let has_own_credentials = request.auth.is_some() && name.eq_ignore_ascii_case("authorization");
        !has_own_credentials && !names(request, name)
    })
}

/// The credentials of a request: its own, or its class's unless `Authorization` is its own matter or is removed.
#[must_use]
pub fn select_auth<'a>(defaults: &'a RequestDefaults, request: &'a Request) -> Option<&'a Auth> {
    let is_removed = defaults.omitted_headers.iter().any(|name| name.eq_ignore_ascii_case("authorization"));
    request.auth.as_ref().or(defaults.auth.as_ref().filter(|_| !is_removed && !names(request, "authorization")))
}

/// Whether a request sets or removes a header itself.
fn names(request: &Request, name: &str) -> bool {
    let mut own = request.headers.iter().map(|(own, _)| own).chain(&request.omitted_headers);
    own.any(|own| own.eq_ignore_ascii_case(name))
}

/// Whether a `Content-Type` is that of another kind of body, as `application/json` is for a form.
#[must_use]
pub fn contradicts(content_type: &str, body: &Body) -> bool {
    let others = match body {
        Body::Json(_) => ["urlencoded", "multipart/"],
        Body::Form(_) => ["json", "multipart/"],
        // That of a multipart body is corrected when it gets its boundary.
        Body::None | Body::Raw(_) | Body::File(_) | Body::Multipart(_) => return false,
    };
    others.iter().any(|other| content_type.to_ascii_lowercase().contains(other))
}

/// A header that is not sent as it is written.
pub(crate) struct Deviation<'a> {
    pub(crate) name: &'a Arc<str>,
    pub(crate) code: Code,
    /// Follows the name in a sentence.
    pub(crate) reason: &'static str,
}

/// How a request is sent.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Protocol {
    Http,
    Form,
    WebSocket,
    /// Another one, which has these headers of its own.
    Registered(&'static [&'static str]),
}

/// The deviations in one step, without the steps in it.
pub(crate) fn find_deviations<'a>(
    step: &'a Step,
    defaults: &'a RequestDefaults,
    connection: &ConnectionRules,
) -> Vec<Deviation<'a>> {
    let (requests, protocol) = match step {
        Step::Request(request) | Step::Replay(request, _) => (std::slice::from_ref(&**request), Protocol::Http),
        Step::Stream(stream) => (std::slice::from_ref(&stream.request), Protocol::Http),
        Step::Parallel(parallel) => (&parallel.requests[..], Protocol::Http),
        Step::Submit(submit) => (std::slice::from_ref(&submit.request), Protocol::Form),
        Step::WebSocket(socket) => (std::slice::from_ref(&socket.opening), Protocol::WebSocket),
        Step::Registered(step) => match &step.opening {
            Some((request, reserved)) => (std::slice::from_ref(request), Protocol::Registered(reserved)),
            None => return Vec::new(),
        },
        _ => return Vec::new(),
    };
    let mut found = Vec::new();
    for request in requests {
        let sending = Sending { request, auth: select_auth(defaults, request), protocol, connection };
        let lines = inherit(defaults, request).map(|line| (line, false));
        for ((name, value), is_own) in lines.chain(request.headers.iter().map(|line| (line, true))) {
            let judged = sending.judge(&name.to_ascii_lowercase(), value.source().trim(), is_own);
            found.extend(judged.map(|(code, reason)| Deviation { name, code, reason }));
        }
    }
    found
}

struct Sending<'a> {
    request: &'a Request,
    auth: Option<&'a Auth>,
    protocol: Protocol,
    connection: &'a ConnectionRules,
}

impl Sending<'_> {
    /// `name` is in lower case. A header that the request `is_own` is not the class's.
    fn judge(&self, name: &str, value: &str, is_own: bool) -> Option<(Code, &'static str)> {
        let replaced = |reason| Some((Code::HeaderReplaced, reason));
        let skipped = |reason| Some((Code::HeaderSkipped, reason));
        let is = |other: &str| value.eq_ignore_ascii_case(other);
        let is_http = matches!(self.protocol, Protocol::Http | Protocol::Form);
        let is_websocket = self.protocol == Protocol::WebSocket;
        match (name, self.auth) {
            _ if matches!(self.protocol, Protocol::Registered(reserved) if reserved.contains(&name)) => {
                skipped("is not sent with calls of another protocol, such as gRPC, which reserves it")
            }
            ("content-length", _) if !self.has_length(value) => replaced("is replaced by the length of the body"),
            ("transfer-encoding", _) => replaced("is not sent, because a body is sent with its length"),
            ("authorization", Some(auth)) if !matches!(auth, Auth::Absent) => replaced("is replaced by that of `auth`"),
            ("x-amz-date", Some(Auth::Aws(_))) => replaced("is replaced by the time of the signature"),
            ("x-amz-security-token", Some(Auth::Aws(keys))) if !keys[2].source().is_empty() => {
                replaced("is replaced by the `session_token` of `auth`")
            }
            ("content-type", _) => self.judge_content_type(&value.to_ascii_lowercase(), is_own),
            ("connection", _) if is_websocket && is("upgrade") => None,
            ("upgrade", _) if is_websocket && is("websocket") => None,
            ("sec-websocket-version", _) if is("13") => None,
            ("connection" | "upgrade" | "sec-websocket-version" | "sec-websocket-key", _) if is_websocket => {
                let code = if is_own { Code::HeaderReplaced } else { Code::HeaderSkipped };
                Some((code, "is replaced in the handshake of a WebSocket, which has its own"))
            }
            ("te", _) if is("trailers") => None,
            ("connection" | "keep-alive" | "proxy-connection" | "upgrade" | "te", _)
                if is_http && self.connection.http2 =>
            {
                skipped("is not sent over HTTP/2, which forbids it")
            }
            ("connection", _) if is_http && self.connection.client == HttpClient::Awc && !is("close") => {
                skipped("is not sent by `client: awc`, unless it is `close`")
            }
            _ => None,
        }
    }

    fn judge_content_type(&self, value: &str, is_own: bool) -> Option<(Code, &'static str)> {
        let body = &self.request.body;
        let is_multipart = matches!(body, Body::Multipart(_));
        if (is_multipart || (is_own && self.protocol == Protocol::Form)) && value.contains("boundary=") {
            return Some((Code::HeaderReplaced, "gets the boundary of the multipart body in place of its own"));
        }
        let is_other_kind = is_multipart && !value.starts_with("multipart/");
        if is_own {
            return is_other_kind.then_some((Code::HeaderReplaced, "is replaced by `multipart/form-data`"));
        }
        (is_other_kind || self.protocol == Protocol::Form || contradicts(value, body))
            .then_some((Code::HeaderSkipped, "is not sent with another kind of body, which has its own type"))
    }

    /// Whether this is the `Content-Length` that is sent anyway.
    fn has_length(&self, value: &str) -> bool {
        let length = match &self.request.body {
            _ if self.protocol != Protocol::Http => None,
            Body::None => ["POST", "PUT", "PATCH"].contains(&&*self.request.method.0).then_some(0),
            Body::Raw(Template::Literal(text)) => Some(text.len()),
            Body::File(content) => Some(content.0.len()),
            _ => None,
        };
        length.is_some_and(|length| length.to_string() == value)
    }
}
