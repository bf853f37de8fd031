//! Replaces credentials, cookies and the run's secret values by `***`.

use std::sync::Arc;

use akrida_model::hooks::HookValues;
use akrida_model::samples::{ExcerptSource, Message, RequestSample};
use akrida_text::secret_names::{is_secret_header, is_secret_name};
use akrida_text::secrets::Secrets;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use std::path::PathBuf;
use url::form_urlencoded;

use crate::excerpt;
use crate::exchange::{BodyStart, cut, received_response};
use crate::fields::find_secrets;
use crate::limits::{HEADER_BYTES_MAX, NAME_BYTES_MAX, REDIRECTS_MAX, TEXT_BYTES_MAX};

const MASK: &str = "***";

/// Knows the secret values of a run.
#[derive(Debug, Default)]
pub struct Masker {
    of_setup: Secrets,
    /// From the environment and the test.
    fixed: Secrets,
    /// Found while the test runs.
    learned: Secrets,
}

impl Masker {
    /// Masks the values of those environment variables whose names are secret, such as `API_TOKEN`.
    #[must_use]
    pub fn new(variables: impl IntoIterator<Item = (String, String)>) -> Self {
        // `PWD` is a directory, and `SECRET_URL` would hide every URL of its server.
        let is_location = |name: &str, value: &str| {
            name == "PWD" || name.ends_with("_FILE") || ["http://", "https://"].iter().any(|url| value.starts_with(url))
        };
        let secret = variables.into_iter().filter(|(name, value)| is_secret_name(name) && !is_location(name, value));
        let mut masker = Self::default();
        secret.for_each(|(_, value)| masker.add(&value));
        masker
    }

    /// Masks the secret environment variables of this process, and such ones among `more`.
    #[must_use]
    pub fn from_environment(more: impl IntoIterator<Item = (String, String)>) -> Self {
        let own = std::env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        Self::new(own.chain(more))
    }

    /// Masks a value from now on.
    pub fn add(&mut self, value: &str) {
        self.fixed.insert(value);
    }

    /// Masks values of which there may be any number, until thousands of others have followed.
    pub fn learn(&mut self, values: &[String]) {
        values.iter().for_each(|value| self.learned.insert(value));
    }

    /// Masks the values of a setup from now on.
    pub fn add_setup_values(&mut self, values: &HookValues) {
        self.of_setup.add(&values.0);
    }

    /// Masks these values of a setup from now on, however many they are.
    pub fn add_setup_secrets(&mut self, secrets: &[String]) {
        self.of_setup.add_all(secrets);
    }

    /// Masks a URL or a message.
    #[must_use]
    pub fn mask_text(&self, text: &str) -> String {
        self.mask_values(&mask_fields(text, &mut Vec::new()))
    }

    /// Masks a notice, which may quote a URL or a path, and shortens the working and the home directory of this process.
    #[must_use]
    pub fn mask_notice(&self, text: &str) -> String {
        let shorten = |text: String, (directory, short): (Option<PathBuf>, &str)| match directory
            .filter(|directory| directory.parent().is_some())
        {
            Some(directory) => shorten_directory(&text, &format!("{}/", directory.display()), short),
            None => text,
        };
        [(std::env::current_dir().ok(), ""), (std::env::home_dir(), "~/")]
            .into_iter()
            .fold(self.mask_text(text), shorten)
    }

    /// Masks a sample, and cuts its texts to their limits. What one part holds as a credential is masked in all others,
    /// since servers quote what they reject. The text of the failure stays as in the statistics.
    #[must_use]
    pub fn mask_sample(&self, sample: &RequestSample) -> RequestSample {
        let mut sample = sample.clone();
        let found = Secrets::from_values(&mask_named(&mut sample));
        let source = sample.excerpt.source.take().filter(|_| sample.error.is_some());
        sample.redirects.truncate(if sample.error.is_some() { REDIRECTS_MAX } else { 0 });
        sample.error = sample.error.map(|text| self.mask_values(&text).into());
        let mask = |text: &str| self.mask_values(&found.mask(text));
        if let Some(request) = &mut sample.request {
            request.url = cut(&mask(&request.url), TEXT_BYTES_MAX);
        }
        for hop in &mut sample.redirects {
            (hop.method, hop.url) = (cut(&hop.method, NAME_BYTES_MAX), cut(&mask(&hop.url), HEADER_BYTES_MAX));
        }
        sample.excerpt.text = match source.as_deref() {
            Some(ExcerptSource { body, is_truncated, content_type, .. }) => {
                excerpt::extract(body, *is_truncated, content_type.as_deref(), &mask)
            }
            None => mask(&sample.excerpt.text),
        };
        messages_of(&mut sample).for_each(|message| mask_and_cut(message, mask));
        sample.user_class = sample.user_class.map(|class| Arc::from(cut(&class, NAME_BYTES_MAX)));
        sample
    }

    /// Masks known values alone: in our own messages, `token:` is followed by a reason.
    #[must_use]
    pub fn mask_values(&self, text: &str) -> String {
        self.learned.mask(&self.fixed.mask(&self.of_setup.mask(text))).into_owned()
    }
}

/// Masks what has the name of a credential, and returns it.
fn mask_named(sample: &mut RequestSample) -> Vec<String> {
    let mut found = sample.excerpt.source.as_ref().map(|source| source.secrets.clone()).unwrap_or_default();
    urls_of(sample).for_each(|url| *url = mask_fields(url, &mut found));
    messages_of(sample).for_each(|message| mask_by_names(message, &mut found));
    found
}

/// The values in a sample that have the name of a credential.
pub(crate) fn find_credentials(sample: &RequestSample) -> Vec<String> {
    mask_named(&mut sample.clone())
}

/// Only where a path begins: in a container, `/app/` is the working directory and may be part of a URL.
fn shorten_directory(text: &str, directory: &str, short: &str) -> String {
    let shorten = |word: &str| match word.strip_prefix(directory) {
        Some(rest) if rest.contains('.') => format!("{short}{rest}"),
        _ => word.to_owned(),
    };
    text.split_inclusive([' ', '"', '\'', '(']).map(shorten).collect()
}

/// The values in headers and a body that have the name of a credential.
#[must_use]
pub fn find_in_message(headers: &[(String, String)], body: &[u8]) -> Vec<String> {
    let mut found = Vec::new();
    mask_by_names(&mut received_response(0, headers, &BodyStart::default()).message, &mut found);
    mask_fields(&String::from_utf8_lossy(body), &mut found);
    found
}

/// Masks the secrets that only the sample's user knows.
pub(crate) fn mask_own(sample: &mut RequestSample, mut values: Vec<String>) {
    if values.is_empty() {
        return;
    }
    // Once a part of a credential is masked, the rest could not be recognised where it is quoted.
    values.extend(mask_named(sample));
    let secrets = Secrets::from_values(&values);
    let mask = |text: &str| secrets.mask(text).into_owned();
    urls_of(sample).for_each(|url| *url = mask(url));
    for message in messages_of(sample) {
        message.head = message.headers().map(|(name, value)| format!("{name}: {}\n", mask(value))).collect();
        message.body = mask_body(message, mask);
    }
    if let Some(source) = &mut sample.excerpt.source {
        Arc::make_mut(source).secrets = values;
    }
}

fn mask_body(message: &Message, mask: impl Fn(&str) -> String) -> String {
    if !message.is_truncated {
        return mask(&message.body);
    }
    // The ellipsis marks the start of a secret that the cut has split.
    mask(&format!("{}…", message.body)).trim_end_matches('…').to_owned()
}

fn urls_of(sample: &mut RequestSample) -> impl Iterator<Item = &mut String> {
    let redirects = sample.redirects.iter_mut().map(|hop| &mut hop.url);
    redirects.chain(sample.request.as_mut().map(|request| &mut request.url))
}

fn messages_of(sample: &mut RequestSample) -> impl Iterator<Item = &mut Message> {
    let request = sample.request.as_mut().map(|request| &mut request.message);
    request.into_iter().chain(sample.response.as_mut().map(|response| &mut response.message))
}

fn mask_by_names(message: &mut Message, found: &mut Vec<String>) {
    let line = |(name, value): (&str, &str)| {
        let masked = mask_secret_header(name, value, found).unwrap_or_else(|| {
            if is_secret_name(name) { hide(value, found).to_owned() } else { mask_fields(value, found) }
        });
        format!("{name}: {masked}\n")
    };
    message.head = message.headers().map(line).collect();
    message.body = mask_fields(&message.body, found);
}

fn mask_and_cut(message: &mut Message, mask: impl Fn(&str) -> String) {
    let mut head = String::new();
    for (name, value) in message.headers() {
        let line = cut(&format!("{name}: {}", mask(value)), HEADER_BYTES_MAX);
        if head.len() + line.len() > TEXT_BYTES_MAX {
            head.push_str("…: further headers are left out\n");
            break;
        }
        head.extend([&*line, "\n"]);
    }
    let body = mask_body(message, mask);
    message.is_truncated |= body.len() > TEXT_BYTES_MAX;
    (message.head, message.body) = (head, body[..body.floor_char_boundary(TEXT_BYTES_MAX)].to_owned());
}

/// The value of a header as it may be shown. Of a cookie the name stays, of credentials the scheme.
#[must_use]
pub fn mask_header(name: &str, value: &str) -> String {
    mask_secret_header(name, value, &mut Vec::new()).unwrap_or_else(|| value.to_owned())
}

/// `None` if the header is not a secret one.
fn mask_secret_header(name: &str, value: &str, found: &mut Vec<String>) -> Option<String> {
    let mut mask_pair = |pair: &str| match pair.split_once('=') {
        Some((name, value)) if is_plain_path(value) => format!("{name}={MASK}"),
        Some((name, value)) => format!("{name}={}", hide(value, found)),
        None => hide(pair, found).to_owned(),
    };
    Some(match name.to_ascii_lowercase().as_str() {
        "cookie" => value.split(';').map(|pair| mask_pair(pair.trim())).collect::<Vec<_>>().join("; "),
        "set-cookie" => match value.split_once(';') {
            Some((pair, attributes)) => format!("{};{attributes}", mask_pair(pair)),
            None => mask_pair(value),
        },
        "authorization" | "proxy-authorization" => match value.split_once(' ') {
            Some((scheme, credentials)) => {
                let basic = BASE64.decode(credentials).ok().and_then(|pair| String::from_utf8(pair).ok());
                // Some APIs take their key as the user name.
                let pair = basic.as_deref().and_then(|pair| pair.split_once(':'));
                found.extend(pair.map(|(user, password)| if password.is_empty() { user } else { password }.to_owned()));
                format!("{scheme} {}", hide(credentials, found))
            }
            None => hide(value, found).to_owned(),
        },
        other if is_secret_header(other) => hide(value, found).to_owned(),
        _ => return None,
    })
}

pub(crate) fn mask_fields(text: &str, found: &mut Vec<String>) -> String {
    let (mut masked, mut copied) = (String::new(), 0);
    for secret in find_secrets(text) {
        masked.extend([&text[copied..secret.start], hide(&text[secret.clone()], found)]);
        copied = secret.end;
    }
    masked + &text[copied..]
}

/// Notes a secret, also as a server would decode it, and returns what stands for it.
/// A cookie may name the page to return to, which is no secret elsewhere.
fn is_plain_path(value: &str) -> bool {
    let path = value.replace("%2F", "/");
    let is_word = |segment: &str| {
        let word = segment.trim_end_matches(|one: char| one.is_ascii_digit());
        segment.len() - word.len() < 10 && word.bytes().all(|byte| byte.is_ascii_lowercase() || b"-_.".contains(&byte))
    };
    path.starts_with('/') && path.split('/').all(is_word)
}

fn hide(secret: &str, found: &mut Vec<String>) -> &'static str {
    if secret.contains(['%', '+']) {
        found.extend(
            form_urlencoded::parse(format!("={secret}").as_bytes()).next().map(|(_, value)| value.into_owned()),
        );
    }
    found.push(secret.to_owned());
    MASK
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_path_in_a_cookie_is_no_secret_elsewhere() {
        let cookies = [("Cookie".to_owned(), "back=%2Fann%2Foauth2%2F7; id=/x9f3a7c1d2e".to_owned())];
        assert_eq!(find_in_message(&cookies, b""), ["/x9f3a7c1d2e"]);
    }
    use crate::exchange::{BodyStart, parse_head, received_response, sent_request};
    use crate::limits::UNMASKED_BYTES_MAX;

    #[test]
    fn secret_fields_are_masked_in_any_format() {
        for (text, masked) in [
            ("http://ann:p@w@a.test/b@c?key=1&q=2&token=3#4", "http://***@a.test/b@c?key=***&q=2&token=***#4"),
            ("user%5Bpin%5D=12&password=a%26b&pw=&user=ann", "user%5Bpin%5D=***&password=***&pw=&user=ann"),
            (
                r#"{"Password" : "a\"b\\", "max_tokens": 5, "key": 1}"#,
                r#"{"Password" : "***", "max_tokens": 5, "key": 1}"#,
            ),
            (r#"{"pin":1234,"secret":{"a":["}"]},"token":null}"#, r#"{"pin":***,"secret":***,"token":null}"#),
            ("{\"token\":\n  \"cut of", "{\"token\":\n  \"***"),
            (r#"{"data":"{\"otp\":\"a\\\"b\",\"n\":1}"}"#, r#"{"data":"{\"otp\":\"***\",\"n\":1}"}"#),
            (r#"{"next":"/a?b=1\u0026sig=abc"}"#, r#"{"next":"/a?b=1\u0026sig=***"}"#),
            ("{'api_key': 'é', 'a': 'b'}", "{'api_key': '***', 'a': 'b'}"),
            (
                "<w:Password Type=\"x\">a</w:Password><pin/><b>c</b>",
                "<w:Password Type=\"x\">***</w:Password><pin/><b>c</b>",
            ),
            ("; name=\"passwd\"\r\n\r\na\r\nb\r\n--x", "; name=\"passwd\"\r\n\r\n***\r\n--x"),
            ("<input name=\"token\" value=\"a\">", "<input name=\"token\" value=\"***\">"),
            ("Cookie: a=1; b=2\nAccept: */*", "Cookie: ***\nAccept: */*"),
            (
                "<pre>{&quot;pw&quot;: &quot;a b&quot;, &#39;pin&#39;:12</pre>",
                "<pre>{&quot;pw&quot;: &quot;***&quot;, &#39;pin&#39;:***</pre>",
            ),
            ("/cb?code=Qx7bYk2LmN9pR4sT6vW8&state=a /list?code=DE", "/cb?code=***&state=a /list?code=DE"),
            (
                "<input name=pin value=1><input name='pw' value='a b'>",
                "<input name=pin value=***><input name='pw' value='***'>",
            ),
            ("the token has expired", "the token has expired"),
        ] {
            assert_eq!(Masker::default().mask_text(text), masked);
        }
    }

    #[test]
    fn names_and_schemes_stay_and_values_go() {
        for (name, value, shown) in [
            ("Authorization", "Bearer abc.def", "Bearer ***"),
            ("authorization", "token", "***"),
            ("Proxy-Authorization", "Basic dTpw", "Basic ***"),
            ("cookie", "sid=1; other=2", "sid=***; other=***"),
            ("set-cookie", "sid=1; Path=/; HttpOnly", "sid=***; Path=/; HttpOnly"),
            ("set-cookie", "sid=1", "sid=***"),
            ("X-Api-Key", "abc def", "***"),
            ("PRIVATE-TOKEN", "abc", "***"),
            ("X-CSRF-Token", "abc", "abc"),
            ("X-Other", "Bearer abc", "Bearer abc"),
        ] {
            assert_eq!(mask_header(name, value), shown, "{name}: {value}");
        }
    }

    fn masked(masker: &Masker, head: &str, sent: &str, received: &str) -> RequestSample {
        let headers = parse_head(head.as_bytes());
        let request = Some(sent_request("POST", "http://a.test/", &headers, &BodyStart::of_whole(sent.as_bytes())));
        let response = Some(received_response(401, &[], &BodyStart::of_whole(received.as_bytes())));
        masker.mask_sample(&RequestSample { request, response, ..RequestSample::default() })
    }

    #[test]
    fn what_a_server_quotes_of_credentials_is_masked() {
        let variables = [("SHOP_TOKEN", "of-environment"), ("PWD", "/home/ann"), ("SHOP", "plain-value")];
        let mut masker = Masker::new(variables.map(|(name, value)| (name.to_owned(), value.to_owned())));
        masker.add_setup_values(&HookValues(r#"{"id":"of-setup"}"#.into()));
        let head = "POST /\nAuthorization: Basic YW5uOmh1bnRlcjI=\nCookie: a=cookie-1\nX-Id: of-setup\nReferer: /?pw=1";
        let quoted = "hunter2 cookie-1 p@ssword of-environment /home/ann plain-value";
        let sample = masked(&masker, head, "pw=p%40ssword", quoted);
        let request = sample.request.unwrap().message;
        assert_eq!(request.head, "Authorization: Basic ***\nCookie: a=***\nX-Id: ***\nReferer: /?pw=***\n");
        assert_eq!(request.body, "pw=***");
        assert_eq!(sample.response.unwrap().message.body, "*** *** *** *** /home/ann plain-value");
    }

    #[test]
    fn a_secret_that_the_cut_has_split_is_masked() {
        let secret = "0123456789abcdefghij";
        let body = format!("pw={}&{secret}", "x".repeat(UNMASKED_BYTES_MAX - 14));
        let sample = masked(&Masker::default(), &format!("POST /\nX-Api-Key: {secret}"), "", &body);
        let response = sample.response.unwrap().message;
        assert_eq!((&*response.body, response.is_truncated), ("pw=***&***", true));
    }

    #[test]
    fn a_sample_of_any_exchange_is_small() {
        let (head, body) = (format!("A: {}\n", "é".repeat(5_000)).repeat(100), "é".repeat(100_000));
        assert!(masked(&Masker::default(), &head, &body, &body).bytes() < 5 * TEXT_BYTES_MAX);
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 500, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn no_text_causes_a_panic(text in r#"(pw|name="|://|value="|\r\n|[é"'\\:=<>/{}\[\]@&; ]){0,24}"#) {
            prop_assert!(Masker::default().mask_text(&text).len() <= 3 * text.len());
        }

        #[test]
        fn no_password_in_json_survives(password in r#"[Z"\\,:{} ]{1,8}"#) {
            let inner = serde_json::json!({"password": password, "after": 1});
            for text in [inner.to_string(), serde_json::json!({"body": inner.to_string()}).to_string()] {
                let masked = Masker::default().mask_text(&text);
                prop_assert!(!masked.contains('Z') && masked.contains("after"), "{}", masked);
            }
        }
    }

    #[test]
    fn the_reason_after_a_secret_name_stays() {
        for text in [
            "Invalid token: signature mismatch",
            r#"{"token":"expired","msg":"bad login; password: too short; try again"}"#,
            r#"{"errors":{"password":["must have 8 characters"]}}"#,
        ] {
            assert_eq!(Masker::default().mask_text(text), text);
        }
        assert_eq!(Masker::default().mask_text("Invalid token: aB3dE9 given"), "Invalid token: ***");
    }
}
