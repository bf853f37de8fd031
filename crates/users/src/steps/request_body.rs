//! Builds the body of a request as its scenario specifies.

use std::sync::Arc;

use akrida_scenario::model::{Body, Part, PartContent};
use akrida_scenario::render::Renderer;
use bytes::Bytes;

use super::request_program::{encoded_pairs, is_literal, text, value_is_literal};

/// Between the parts of a multipart body; the same every time, so that such a body can be built once.
const BOUNDARY: &str = "akrida-part-5e1b7c0f9d2a4863";

/// What is sent.
///
/// # Errors
/// When a template fails.
pub(crate) fn rendered(renderer: &Renderer<'_>, body: &Body) -> Result<Option<Bytes>, String> {
    Ok(match body {
        Body::None => None,
        Body::Raw(template) => Some(text(renderer, template)?.into_owned().into()),
        Body::File(content) => Some(Bytes::from_owner(Arc::clone(&content.0))),
        Body::Json(value) => Some(renderer.json(value).map_err(|error| error.to_string())?.into()),
        Body::Form(fields) => Some(encoded_pairs(renderer, fields)?.into()),
        Body::Multipart(parts) => Some(multipart(renderer, parts)?.into()),
    })
}

/// The default `Content-Type`, for a request that does not set one.
pub(crate) fn content_type(body: &Body) -> Option<&'static str> {
    match body {
        Body::None | Body::Raw(_) | Body::File(_) => None,
        Body::Json(_) => Some("application/json"),
        Body::Form(_) => Some("application/x-www-form-urlencoded"),
        Body::Multipart(_) => Some("multipart/form-data; boundary=akrida-part-5e1b7c0f9d2a4863"),
    }
}

/// Whether a `Content-Type` is that of another kind of body, as `application/json` is for a form.
pub(crate) fn contradicts(content_type: &str, body: &Body) -> bool {
    let others = match body {
        Body::Json(_) => ["urlencoded", "multipart/"],
        Body::Form(_) => ["json", "multipart/"],
        // `with_boundary` corrects that of a multipart body.
        Body::None | Body::Raw(_) | Body::File(_) | Body::Multipart(_) => return false,
    };
    others.iter().any(|other| content_type.to_ascii_lowercase().contains(other))
}

/// The `Content-Type` of a multipart body for which a header gives one: its subtype and parameters, and our boundary.
pub(crate) fn with_boundary(content_type: &str) -> String {
    let begins = |text: &str, start: &str| text.get(..start.len()).is_some_and(|head| head.eq_ignore_ascii_case(start));
    let content_type = if begins(content_type.trim(), "multipart/") { content_type } else { "multipart/form-data" };
    let parts = content_type.split(';').map(str::trim).filter(|part| !part.is_empty() && !begins(part, "boundary="));
    format!("{}; boundary={BOUNDARY}", parts.collect::<Vec<_>>().join("; "))
}

/// Whether it is the same every time.
pub(crate) fn body_is_literal(body: &Body) -> bool {
    match body {
        Body::None | Body::File(_) => true,
        Body::Raw(template) => is_literal(template),
        Body::Json(value) => value_is_literal(value),
        Body::Form(fields) => fields.iter().all(|(_, value)| is_literal(value)),
        Body::Multipart(parts) => parts.iter().all(part_is_literal),
    }
}

fn part_is_literal(part: &Part) -> bool {
    let content_is_literal = match &part.content {
        PartContent::Text(template) => is_literal(template),
        PartContent::File(_) => true,
    };
    content_is_literal && part.file_name.as_ref().is_none_or(is_literal)
}

fn multipart(renderer: &Renderer<'_>, parts: &[Part]) -> Result<Vec<u8>, String> {
    let mut body = Vec::new();
    for part in parts {
        let mut head = format!("--{BOUNDARY}\r\nContent-Disposition: form-data; name=\"{}\"", quoted(&part.name));
        if let Some(file_name) = &part.file_name {
            head.push_str(&format!("; filename=\"{}\"", quoted(&text(renderer, file_name)?)));
        }
        if let Some(content_type) = &part.content_type {
            head.push_str(&format!("\r\nContent-Type: {content_type}"));
        }
        head.push_str("\r\n\r\n");
        body.extend_from_slice(head.as_bytes());
        match &part.content {
            PartContent::Text(template) => {
                let content = text(renderer, template)?;
                if content.contains(BOUNDARY) {
                    return Err(format!("part {} contains the boundary {BOUNDARY}", part.name));
                }
                body.extend_from_slice(content.as_bytes());
            }
            PartContent::File(content) => body.extend_from_slice(&content.0),
        }
        body.extend_from_slice(b"\r\n");
    }
    body.extend_from_slice(format!("--{BOUNDARY}--\r\n").as_bytes());
    Ok(body)
}

/// A name in a part's header, escaped as browsers do (HTML standard, multipart/form-data encoding).
fn quoted(name: &str) -> String {
    name.replace('"', "%22").replace('\r', "%0D").replace('\n', "%0A")
}
