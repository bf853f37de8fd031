//! The headers with which a call begins, and the metadata that comes back.

use std::borrow::Cow;
use std::rc::Rc;
use std::time::Duration;

use akrida_http::request::Outgoing;
use akrida_http::target::Target;
use akrida_model::http::headers::Headers;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use http::header::{CONTENT_TYPE, TE};
use http::{HeaderMap, HeaderName, HeaderValue, Uri};

use crate::encode::decode_base64;
use crate::limits::DEADLINE_MAX;

/// Headers that the protocol sets itself or forbids. Those that a class has for its HTTP requests are left out.
pub(crate) const RESERVED: &[&str] = &[
    "accept",
    "accept-encoding",
    "connection",
    "content-length",
    "content-type",
    "grpc-encoding",
    "grpc-timeout",
    "keep-alive",
    "proxy-connection",
    "te",
    "transfer-encoding",
    "upgrade",
];

/// Where a call goes, with its metadata and its timeout. One without templates is built once.
#[derive(Clone, Debug)]
pub struct RequestHead {
    pub(crate) target: Rc<Target>,
    pub(crate) uri: Uri,
    pub(crate) headers: HeaderMap,
    pub(crate) timeout: Duration,
}

impl RequestHead {
    /// A call of the method with this path, to the server of a request, with its headers as metadata.
    ///
    /// # Errors
    /// When metadata cannot be sent.
    pub fn new(request: &Outgoing, path: &str) -> Result<Self, String> {
        let timeout = request.timeout.min(DEADLINE_MAX);
        let mut authority = request.target.host_header().as_bytes();
        let mut headers = HeaderMap::with_capacity(request.headers.len() + 2);
        headers.insert(TE, const { HeaderValue::from_static("trailers") });
        headers.insert(CONTENT_TYPE, const { HeaderValue::from_static("application/grpc") });
        headers.insert(const { HeaderName::from_static("grpc-timeout") }, timeout_value(timeout));
        for (name, value) in request.headers.iter() {
            let name = name.as_str();
            if name.eq_ignore_ascii_case("host") {
                authority = value.as_bytes();
            } else if !RESERVED.iter().any(|reserved| reserved.eq_ignore_ascii_case(name)) {
                let name = HeaderName::try_from(name).map_err(|_| format!("invalid metadata key {name:?}"))?;
                let value = metadata_value(name.as_str(), value.as_bytes())?;
                headers.try_append(name, value).map_err(|_| "too much metadata".to_owned())?;
            }
        }
        let encodings = headers.entry(const { HeaderName::from_static("grpc-accept-encoding") });
        encodings.or_insert(const { HeaderValue::from_static("gzip") });
        let scheme = if request.target.https() { "https" } else { "http" };
        let uri = Uri::builder().scheme(scheme).authority(authority).path_and_query(path).build();
        let uri = uri.map_err(|error| format!("invalid host or method: {error}"))?;
        Ok(Self { target: Rc::clone(&request.target), uri, headers, timeout })
    }

    /// Where it goes.
    #[must_use]
    pub fn url(&self) -> String {
        self.uri.to_string()
    }

    /// Its metadata, as text.
    #[must_use]
    pub fn fields(&self) -> Vec<(String, String)> {
        as_text(&self.headers).collect()
    }

    /// The first value of a key of its metadata.
    #[must_use]
    pub fn get(&self, key: &str) -> Option<&str> {
        self.headers.get(key)?.to_str().ok()
    }

    /// The same for another method.
    pub(crate) fn with_path(&self, path: &'static str) -> Self {
        let mut parts = self.uri.clone().into_parts();
        parts.path_and_query = Some(http::uri::PathAndQuery::from_static(path));
        Self { uri: Uri::from_parts(parts).expect("only the path differs"), ..self.clone() }
    }

    pub(crate) fn request(&self) -> http::Request<()> {
        let mut request = http::Request::new(());
        *request.method_mut() = http::Method::POST;
        *request.version_mut() = http::Version::HTTP_2;
        *request.uri_mut() = self.uri.clone();
        *request.headers_mut() = self.headers.clone();
        request
    }
}

/// A value as it is sent. Binary ones are written in Base64, and sent without padding.
pub(crate) fn metadata_value(key: &str, value: &[u8]) -> Result<HeaderValue, String> {
    let value: Cow<'_, [u8]> = if key.ends_with("-bin") {
        let bytes = decode_base64(value).ok_or_else(|| format!("metadata {key}: expected bytes in Base64"))?;
        STANDARD_NO_PAD.encode(bytes).into_bytes().into()
    } else {
        // HTTP/2 forbids white space around a value.
        value.trim_ascii().into()
    };
    let is_printable = value.iter().all(|byte| matches!(byte, b' '..=b'~'));
    HeaderValue::from_bytes(&value).ok().filter(|_| is_printable).ok_or_else(|| {
        format!("metadata {key}: expected printable ASCII; other values need a key that ends in -bin, and Base64")
    })
}

/// The value of `grpc-timeout`: at most eight digits, rounded up.
pub(crate) fn timeout_value(timeout: Duration) -> HeaderValue {
    let millis = timeout.as_micros().div_ceil(1_000);
    let text = if millis < 100_000_000 { format!("{millis}m") } else { format!("{}S", millis.div_ceil(1_000)) };
    HeaderValue::try_from(text).expect("digits and a letter")
}

/// The headers and trailers of a response. Checks see both as headers.
#[derive(Clone, Debug, Default)]
pub struct Metadata {
    pub(crate) headers: HeaderMap,
    pub(crate) trailers: HeaderMap,
}

fn as_text(fields: &HeaderMap) -> impl Iterator<Item = (String, String)> {
    fields.iter().map(|(name, value)| (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into_owned()))
}

impl Metadata {
    /// The headers and then the trailers, as text.
    #[must_use]
    pub fn fields(&self) -> Vec<(String, String)> {
        as_text(&self.headers).chain(as_text(&self.trailers)).collect()
    }

    fn values(&self, name: &str) -> impl Iterator<Item = &HeaderValue> {
        self.headers.get_all(name).into_iter().chain(self.trailers.get_all(name))
    }

    /// The first value of a key, of the headers or else of the trailers.
    #[must_use]
    pub fn get(&self, key: &str) -> Option<&str> {
        self.values(key).next()?.to_str().ok()
    }
}

impl Headers for Metadata {
    fn header(&self, name: &str) -> Option<&str> {
        self.get(name)
    }

    fn header_values(&self, name: &str) -> Vec<Cow<'_, str>> {
        self.values(name).map(|value| String::from_utf8_lossy(value.as_bytes())).collect()
    }

    fn set_cookie(&self, _: &str) -> Option<String> {
        None
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_value_has_no_white_space_around_it() {
        assert_eq!(super::metadata_value("authorization", b" Bearer ").expect("valid"), "Bearer");
    }
}
