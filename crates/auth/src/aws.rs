//! AWS Signature Version 4.

use std::borrow::Cow;

use hmac::{Hmac, KeyInit as _, Mac as _};
use jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use sha2::{Digest as _, Sha256};

use crate::{push_hex, to_hex};

const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
const ALGORITHM: &str = "AWS4-HMAC-SHA256";
const EMPTY_BODY_HASH: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
const CONTENT_HASH: &str = "x-amz-content-sha256";

/// The access key, the secret key, the session token or nothing, the region and the service.
pub type Credentials<'a> = [&'a str; 5];

/// What a signature covers.
pub struct Request<'a> {
    pub method: &'a str,
    /// The path as it is sent.
    pub path: &'a str,
    /// The query as it is sent.
    pub query: &'a str,
    /// The headers, with `Host`.
    pub headers: Vec<(&'a str, &'a str)>,
    pub body: &'a [u8],
}

/// Signs requests with one set of credentials during one second, so that the key is rarely derived.
pub struct Signer {
    credentials: [String; 5],
    unix_s: i64,
    time: String,
    scope: String,
    key: Hmac<Sha256>,
}

impl Signer {
    /// Derives the signing key.
    #[must_use]
    pub fn new(credentials: Credentials<'_>, now: Timestamp) -> Self {
        let ([_, secret_key, _, region, service], time) = (credentials, now.strftime("%Y%m%dT%H%M%SZ").to_string());
        let scope = [&time[..8], region, service, "aws4_request"];
        let with_key = |key: &[u8]| Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes keys of any length");
        let key = scope.iter().fold(with_key(format!("AWS4{secret_key}").as_bytes()), |key, part| {
            with_key(&key.chain_update(part).finalize().into_bytes())
        });
        Self { credentials: credentials.map(str::to_owned), unix_s: now.as_second(), scope: scope.join("/"), time, key }
    }

    /// Whether a new signer would be the same.
    #[must_use]
    pub fn is_for(&self, credentials: Credentials<'_>, now: Timestamp) -> bool {
        self.unix_s == now.as_second() && self.credentials == credentials
    }

    /// The headers to set.
    #[must_use]
    pub fn sign(&self, request: &Request<'_>) -> Vec<(&'static str, String)> {
        let [access_key, _, session_token, _, service] = &self.credentials;
        let is_s3 = service == "s3" || service.starts_with("s3-");
        let body_hash: Cow<'_, str> =
            match request.headers.iter().find(|(name, _)| name.eq_ignore_ascii_case(CONTENT_HASH)) {
                Some((_, given)) => (*given).into(),
                None if request.body.is_empty() => EMPTY_BODY_HASH.into(),
                None => to_hex(&Sha256::digest(request.body)).into(),
            };
        let mut added = Vec::with_capacity(4);
        added.push(("x-amz-date", self.time.clone()));
        added.extend((!session_token.is_empty()).then(|| ("x-amz-security-token", session_token.clone())));
        added.extend((is_s3 || service == "aoss").then(|| (CONTENT_HASH, body_hash.to_string())));

        let mut text = String::with_capacity(512);
        text.extend([request.method, "\n"]);
        push_path(&mut text, request.path, is_s3);
        text.push('\n');
        push_query(&mut text, request.query);
        let names = push_headers(&mut text, &request.headers, &added);
        text.extend(["\n\n", &names, "\n", &body_hash]);
        let hash = Sha256::digest(&text);

        text.clear();
        text.extend([ALGORITHM, "\n", &self.time, "\n", &self.scope, "\n"]);
        push_hex(&mut text, &hash);
        let signature = self.key.clone().chain_update(&text).finalize().into_bytes();

        text.clear();
        text.extend([
            ALGORITHM,
            " Credential=",
            access_key,
            "/",
            &self.scope,
            ", SignedHeaders=",
            &names,
            ", Signature=",
        ]);
        push_hex(&mut text, &signature);
        added.push(("Authorization", text));
        added
    }
}

/// Whether a header is one of those of AWS, all of which a signature covers.
#[must_use]
pub fn is_own_header(name: &str) -> bool {
    name.get(..5).is_some_and(|start| start.eq_ignore_ascii_case("x-amz"))
}

/// Whether a query holds a signature, of version 4 or 2.
#[must_use]
pub fn is_presigned(query: &str) -> bool {
    query.split('&').any(|pair| pair.starts_with("X-Amz-Signature=") || pair.starts_with("AWSAccessKeyId="))
}

/// S3 encodes a path once. Other services drop empty segments, and encode it again.
fn push_path(text: &mut String, path: &str, is_s3: bool) {
    for segment in path.split('/').skip(1).filter(|segment| is_s3 || !segment.is_empty()) {
        text.push('/');
        if is_s3 {
            text.push_str(&reencode(segment));
        } else {
            text.extend(percent_encode(segment.as_bytes(), ENCODED));
        }
    }
    if !is_s3 && path.ends_with('/') {
        text.push('/');
    }
}

fn push_query(text: &mut String, query: &str) {
    let query = query.replace('+', "%20");
    let pairs = query.split('&').filter(|pair| !pair.is_empty()).map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let mut pairs: Vec<_> = pairs.map(|(name, value)| (reencode(name), reencode(value))).collect();
    pairs.sort_unstable();
    for (index, (name, value)) in pairs.iter().enumerate() {
        text.extend([if index == 0 { "" } else { "&" }, name, "=", value]);
    }
}

fn reencode(text: &str) -> String {
    percent_encode(&Cow::from(percent_decode_str(text)), ENCODED).collect()
}

/// Writes the headers that AWS requires to be signed, and returns their names. Proxies may change others.
fn push_headers(text: &mut String, given: &[(&str, &str)], added: &[(&str, String)]) -> String {
    let is_required = |name: &str| {
        ["host", "content-type", "content-md5"].iter().any(|known| name.eq_ignore_ascii_case(known))
            || is_own_header(name)
    };
    let given = given
        .iter()
        .filter(|(name, _)| is_required(name) && !added.iter().any(|(own, _)| own.eq_ignore_ascii_case(name)));
    let all = given.copied().chain(added.iter().map(|(name, value)| (*name, value.as_str())));
    let mut headers: Vec<_> = all.map(|(name, value)| (name.to_ascii_lowercase(), value)).collect();
    headers.sort_by(|left, right| left.0.cmp(&right.0));
    let mut names = String::with_capacity(64);
    for (index, (name, value)) in headers.iter().enumerate() {
        if index > 0 && headers[index - 1].0 == *name {
            text.push(',');
        } else {
            text.extend(["\n", name, ":"]);
            names.extend([if index == 0 { "" } else { ";" }, name]);
        }
        for (index, word) in value.split_ascii_whitespace().enumerate() {
            text.extend([if index == 0 { "" } else { " " }, word]);
        }
    }
    names
}
