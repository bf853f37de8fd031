//! Forms in parts (`multipart/form-data`, RFC 7578), as `curl -F` sends them.

use std::future::ready;

use actix_multipart::Multipart;
use actix_web::error::PayloadError;
use actix_web::http::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use actix_web::web::Bytes;
use futures_util::{TryStreamExt, stream};

/// The names and values of a multipart form's fields; `None` if the body is not such a form, or is truncated.
pub(super) async fn fields(content_type: &str, body: &Bytes) -> Option<Vec<(String, String)>> {
    let mut headers = HeaderMap::new();
    headers.insert(CONTENT_TYPE, HeaderValue::from_str(content_type).ok()?);
    let mut parts = Multipart::new(&headers, stream::once(ready(Ok::<_, PayloadError>(body.clone()))));
    let mut fields = Vec::new();
    while let Some(mut part) = parts.try_next().await.ok()? {
        let name = part.name()?.to_owned();
        let content = part.bytes(body.len()).await.ok()?.ok()?;
        fields.push((name, String::from_utf8_lossy(&content).into_owned()));
    }
    Some(fields)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[actix_web::test]
    async fn fields_are_read_as_curl_and_python_send_them() {
        let curl = "--------------------------d74496d66958873e";
        for boundary in [curl, "8b1a9953c4611296a827abf8c47804d7"] {
            let body = format!(
                "--{boundary}\r\nContent-Disposition: form-data; name=\"user_count\"\r\n\r\n5\r\n\
                 --{boundary}\r\ncontent-type: text/plain\r\ncontent-disposition: form-data; name=ids\r\n\r\n\r\n\
                 --{boundary}--\r\n"
            );
            let read = fields(&format!("multipart/form-data; boundary=\"{boundary}\""), &body.into()).await;
            let expected = [("user_count", "5"), ("ids", "")].map(|(name, value)| (name.to_owned(), value.to_owned()));
            assert_eq!(read.as_deref(), Some(&expected[..]), "{boundary}");
        }
        let empty = Bytes::from_static(b"--b--\r\n");
        assert_eq!(fields("multipart/form-data; boundary=b", &empty).await, Some(Vec::new()));
    }

    #[actix_web::test]
    async fn half_a_form_is_none() {
        for (content_type, body) in [
            ("multipart/form-data", "--b--\r\n"),
            ("multipart/form-data; boundary=b", ""),
            ("multipart/form-data; boundary=b", "--b\r\ncontent-disposition: form-data; name=a\r\n\r\n5"),
            ("multipart/form-data; boundary=b", "--b\r\n\r\n5\r\n--b--\r\n"),
        ] {
            assert_eq!(fields(content_type, &body.into()).await, None, "{content_type} {body:?}");
        }
    }

    proptest! {
        #[test]
        fn any_body_is_read_to_its_end(body in proptest::collection::vec(prop_oneof![
            Just(b'\r'), Just(b'\n'), Just(b'-'), Just(b'b'), any::<u8>(),
        ], 0..100)) {
            let _ = actix_web::rt::System::new().block_on(fields("multipart/form-data; boundary=b", &body.into()));
        }
    }
}
