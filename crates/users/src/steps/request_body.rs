//! Builds the body of a request as its scenario specifies.

use std::sync::Arc;

use akrida_http::request_body::RequestBody;
use akrida_scenario::model::{Body, Part, PartContent};
use akrida_scenario::render::Renderer;
use bytes::Bytes;

use super::request_program::{encoded_pairs, is_literal, text, value_is_literal};

/// Between the parts of a multipart body; the same every time, so that such a body can be built once.
const BOUNDARY: &str = "akrida-part-5e1b7c0f9d2a4863";

pub(crate) const MULTIPART_TYPE: &str = "multipart/form-data; boundary=akrida-part-5e1b7c0f9d2a4863";

/// A file up to this size is copied into a multipart body, which costs less than a write of its own.
const COPIED_FILE_BYTES_MAX: usize = 16 * 1024;

/// What is sent.
///
/// # Errors
/// When a template fails.
pub(crate) fn rendered(renderer: &Renderer<'_>, body: &Body) -> Result<Option<RequestBody>, String> {
    Ok(match body {
        Body::None => None,
        Body::Raw(template) => Some(text(renderer, template)?.into_owned().into()),
        Body::File(content) => Some(Bytes::from_owner(Arc::clone(&content.0)).into()),
        Body::Json(value) => Some(renderer.json(value).map_err(|error| error.to_string())?.into()),
        Body::Form(fields) => Some(encoded_pairs(renderer, fields)?.into()),
        Body::Multipart(parts) => Some(multipart(renderer, parts)?),
    })
}

/// The default `Content-Type`, for a request that does not set one.
pub(crate) fn content_type(body: &Body) -> Option<&'static str> {
    match body {
        Body::None | Body::Raw(_) | Body::File(_) => None,
        Body::Json(_) => Some("application/json"),
        Body::Form(_) => Some("application/x-www-form-urlencoded"),
        Body::Multipart(_) => Some(MULTIPART_TYPE),
    }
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

fn multipart(renderer: &Renderer<'_>, parts: &[Part]) -> Result<RequestBody, String> {
    let mut writer = MultipartWriter::default();
    for part in parts {
        let file_name = part.file_name.as_ref().map(|file_name| text(renderer, file_name)).transpose()?;
        writer.begin_part(part.name.as_bytes(), file_name.as_deref().map(str::as_bytes), part.content_type.as_deref());
        writer.end_with(part.name.as_bytes(), &part.content, renderer)?;
    }
    Ok(writer.finish())
}

/// Writes a multipart body, which shares its files with the scenario.
#[derive(Default)]
pub(crate) struct MultipartWriter {
    pieces: Vec<Bytes>,
    /// What follows the pieces.
    written: Vec<u8>,
}

impl MultipartWriter {
    pub(crate) fn begin_part(&mut self, name: &[u8], file_name: Option<&[u8]>, content_type: Option<&str>) {
        self.write(&[b"--", BOUNDARY.as_bytes(), b"\r\nContent-Disposition: form-data; name="]);
        self.write_quoted(name);
        if let Some(file_name) = file_name {
            self.write(&[b"; filename="]);
            self.write_quoted(file_name);
        }
        if let Some(content_type) = content_type {
            self.write(&[b"\r\nContent-Type: ", content_type.as_bytes()]);
        }
        self.write(&[b"\r\n\r\n"]);
    }

    pub(crate) fn end_with(
        &mut self,
        name: &[u8],
        content: &PartContent,
        renderer: &Renderer<'_>,
    ) -> Result<(), String> {
        match content {
            PartContent::Text(template) => return self.end_with_text(name, text(renderer, template)?.as_bytes()),
            PartContent::File(file) if file.0.len() <= COPIED_FILE_BYTES_MAX => self.write(&[&file.0]),
            PartContent::File(file) => {
                self.pieces.extend([std::mem::take(&mut self.written).into(), Bytes::from_owner(Arc::clone(&file.0))]);
            }
        }
        self.write(&[b"\r\n"]);
        Ok(())
    }

    pub(crate) fn end_with_text(&mut self, name: &[u8], content: &[u8]) -> Result<(), String> {
        if String::from_utf8_lossy(content).contains(BOUNDARY) {
            return Err(format!("part {} contains the boundary {BOUNDARY}", String::from_utf8_lossy(name)));
        }
        self.write(&[content, b"\r\n"]);
        Ok(())
    }

    pub(crate) fn finish(mut self) -> RequestBody {
        self.write(&[b"--", BOUNDARY.as_bytes(), b"--\r\n"]);
        if self.pieces.is_empty() {
            return self.written.into();
        }
        self.pieces.push(self.written.into());
        RequestBody::Pieces(self.pieces.into())
    }

    fn write(&mut self, texts: &[&[u8]]) {
        texts.iter().for_each(|text| self.written.extend_from_slice(text));
    }

    /// Escapes a name as browsers do (HTML standard, multipart/form-data encoding).
    fn write_quoted(&mut self, name: &[u8]) {
        self.written.push(b'"');
        for byte in name {
            match byte {
                b'"' => self.write(&[b"%22"]),
                b'\r' => self.write(&[b"%0D"]),
                b'\n' => self.write(&[b"%0A"]),
                _ => self.written.push(*byte),
            }
        }
        self.written.push(b'"');
    }
}
