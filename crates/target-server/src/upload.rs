//! Uploads as `multipart/form-data`.

use std::future::ready;

use actix_multipart::{Multipart, MultipartError};
use actix_web::error::PayloadError;
use actix_web::{HttpMessage, HttpRequest, HttpResponse, web};
use futures_util::{TryStreamExt, stream};
use serde_json::json;
use thiserror::Error;

use crate::basics::bad_request;
use crate::limits::PARTS_MAX;

/// `POST /upload`: how many parts the body has, and how many bytes they hold without their headers.
pub(super) async fn upload(request: HttpRequest, body: web::Bytes) -> HttpResponse {
    match measure(&request, body).await {
        Ok(upload) => HttpResponse::Ok().json(json!({"parts": upload.parts, "bytes": upload.bytes})),
        Err(problem) => bad_request(&problem.to_string()),
    }
}

/// The sizes of a multipart body.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
struct Upload {
    parts: usize,
    bytes: usize,
}

/// Why a body is not a multipart one.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
enum UploadProblem {
    #[error("the content type is not multipart/form-data with a boundary")]
    ContentType,
    #[error("invalid multipart body: {0}")]
    Body(String),
    #[error("the body has more than {PARTS_MAX} parts")]
    TooManyParts,
}

impl From<MultipartError> for UploadProblem {
    fn from(error: MultipartError) -> Self {
        Self::Body(error.to_string())
    }
}

async fn measure(request: &HttpRequest, body: web::Bytes) -> Result<Upload, UploadProblem> {
    // The library takes any kind of multipart.
    let content_type = request.mime_type().ok().flatten().filter(|kind| kind.essence_str() == "multipart/form-data");
    if content_type.is_none_or(|kind| kind.get_param("boundary").is_none_or(|boundary| boundary == "")) {
        return Err(UploadProblem::ContentType);
    }
    let mut parts = Multipart::new(request.headers(), stream::once(ready(Ok::<_, PayloadError>(body))));
    let mut upload = Upload::default();
    while let Some(mut part) = parts.try_next().await? {
        if upload.parts == PARTS_MAX {
            return Err(UploadProblem::TooManyParts);
        }
        upload.parts += 1;
        while let Some(chunk) = part.try_next().await? {
            upload.bytes += chunk.len();
        }
    }
    Ok(upload)
}

#[cfg(test)]
mod tests {
    use actix_web::test::TestRequest;
    use proptest::prelude::*;

    use super::*;

    const HEAD: &str = "content-disposition: form-data; name=\"a\"\r\n\r\n";

    fn measured(content_type: &str, body: impl Into<web::Bytes>) -> Result<Upload, UploadProblem> {
        let request = TestRequest::default().insert_header(("content-type", content_type)).to_http_request();
        actix_web::rt::System::new().block_on(measure(&request, body.into()))
    }

    fn with_boundary(boundary: &str, body: impl Into<web::Bytes>) -> Result<Upload, UploadProblem> {
        measured(&format!("multipart/form-data; boundary={boundary}"), body)
    }

    #[test]
    fn the_boundary_is_taken_from_the_content_type() {
        let one_part = Ok(Upload { parts: 1, bytes: 1 });
        for (content_type, boundary, expected) in [
            ("multipart/form-data; boundary=abc", "abc", one_part.clone()),
            ("Multipart/Form-Data; charset=utf-8; BOUNDARY=\"a b\"", "a b", one_part),
            ("multipart/form-data", "abc", Err(UploadProblem::ContentType)),
            ("multipart/form-data; boundary=", "", Err(UploadProblem::ContentType)),
            ("multipart/mixed; boundary=abc", "abc", Err(UploadProblem::ContentType)),
            ("application/json; boundary=abc", "abc", Err(UploadProblem::ContentType)),
            ("", "abc", Err(UploadProblem::ContentType)),
        ] {
            let body = format!("--{boundary}\r\n{HEAD}x\r\n--{boundary}--\r\n");
            assert_eq!(measured(content_type, body), expected, "{content_type}");
        }
    }

    #[test]
    fn what_is_no_multipart_body_is_refused_with_the_reason() {
        for body in [
            String::new(),
            "hello".to_owned(),
            "--b\r\nheader: x\r\n".to_owned(),
            format!("--b\r\n{HEAD}unfinished"),
            format!("--b\r\n{HEAD}one\r\n--b\r\n{HEAD}two"),
        ] {
            let refused = with_boundary("b", body.clone());
            assert!(
                matches!(&refused, Err(UploadProblem::Body(reason)) if !reason.is_empty()),
                "{body:?}: {refused:?}"
            );
        }
        let many = format!("--b\r\n{HEAD}\r\n").repeat(PARTS_MAX + 1) + "--b--";
        assert_eq!(with_boundary("b", many), Err(UploadProblem::TooManyParts));
    }

    #[test]
    fn a_large_part_is_measured_and_the_last_line_needs_no_end() {
        let body = format!("--b\r\n{HEAD}{}\r\n--b--", "x".repeat(1_000_000));
        assert_eq!(with_boundary("b", body), Ok(Upload { parts: 1, bytes: 1_000_000 }));
    }

    proptest! {
        #[test]
        fn parts_are_counted_and_measured(
            parts in proptest::collection::vec(proptest::collection::vec(any::<u8>(), 0..200), 0..8),
        ) {
            let mut body = Vec::new();
            for part in &parts {
                body.extend_from_slice(format!("--zzzzzzzzzzzz\r\n{HEAD}").as_bytes());
                body.extend_from_slice(part);
                body.extend_from_slice(b"\r\n");
            }
            body.extend_from_slice(b"--zzzzzzzzzzzz--\r\n");
            let expected = Upload { parts: parts.len(), bytes: parts.iter().map(Vec::len).sum() };
            prop_assert_eq!(with_boundary("zzzzzzzzzzzz", body), Ok(expected));
        }

        #[test]
        fn no_body_makes_the_parser_panic(body in proptest::collection::vec(prop_oneof![
            Just(b'\r'), Just(b'\n'), Just(b'-'), Just(b'b'), any::<u8>(),
        ], 0..100)) {
            let _ = with_boundary("b", body);
        }
    }
}
