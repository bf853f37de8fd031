//! User names and passwords in URLs: sent as a header, and never shown.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use url::{Url, form_urlencoded};

/// A base URL as people may see it: without user name and password.
#[must_use]
pub fn without_login(host: &str) -> String {
    // After the scheme, any number of slashes is understood.
    let rest = host.split_once("://").map_or(host, |(_, rest)| rest.trim_start_matches(['/', '\\']));
    let authority = rest.split(['/', '\\', '?', '#']).next().unwrap_or(rest);
    let login = authority.rfind('@').map_or(0, |at| at + 1);
    format!("{}{}", &host[..host.len() - rest.len()], &rest[login..])
}

/// The path or URL of a request as people may see it: a URL without user name and password.
#[must_use]
pub fn url_without_login(url: &str) -> Cow<'_, str> {
    // A path has none, whatever it holds.
    let has_scheme = || {
        let scheme = url.split_once("://").map(|(scheme, _)| scheme);
        scheme.is_some_and(|scheme| scheme.bytes().all(|byte| byte.is_ascii_alphabetic()))
    };
    if url.contains('@') && has_scheme() { without_login(url).into() } else { url.into() }
}

/// Whether a base URL has a login, and people see it as this one. Pages send hosts back as they were shown.
#[must_use]
pub fn is_shown_as(host: &str, shown: &str) -> bool {
    let without = without_login(host);
    without != host && without.trim_end_matches('/') == shown.trim_end_matches('/')
}

/// The value of `Authorization` for the user name and password in a URL; `None` if there are none.
#[must_use]
pub fn basic_authorization(url: &Url) -> Option<String> {
    if url.username().is_empty() && url.password().is_none() {
        return None;
    }
    let pair = format!("{}:{}", decoded(url.username()), decoded(url.password().unwrap_or_default()));
    Some(format!("Basic {}", BASE64.encode(pair)))
}

/// The password of a URL, and its login in Base64; none if it has no password.
#[must_use]
pub fn list_secrets_of(url: &str) -> Vec<String> {
    let list = |url: Url| Some(vec![decoded(url.password()?), basic_authorization(&url)?.replace("Basic ", "")]);
    Url::parse(url).ok().and_then(list).unwrap_or_default()
}

/// Undoes the percent-encoding of a part of a URL.
fn decoded(part: &str) -> String {
    let pair = format!("v={}", part.replace('+', "%2B").replace('&', "%26"));
    form_urlencoded::parse(pair.as_bytes()).next().map(|(_, value)| value.into_owned()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logins_are_not_shown() {
        for (host, shown) in [
            ("https://ann:pw@staging", "https://staging"),
            ("https://ann:p@w@staging:8443/base/@x", "https://staging:8443/base/@x"),
            ("https:///ann:pw@staging", "https:///staging"),
            ("ann:pw@staging:50051", "staging:50051"),
            ("https://staging/a@b?c=d@e", "https://staging/a@b?c=d@e"),
            ("/@ann", "/@ann"),
            ("", ""),
        ] {
            assert_eq!(without_login(host), shown);
        }
        assert_eq!(url_without_login("https://ann:{{ pw }}@staging/a?b"), "https://staging/a?b");
        for url in ["/to?url=http://ann:pw@staging", "{{ base }}://a@b", "https://staging/@ann"] {
            assert_eq!(url_without_login(url), url);
        }
        assert!(is_shown_as("https://ann:pw@staging/", "https://staging"));
        assert!(!is_shown_as("https://ann:pw@staging", "https://bob:pw@staging"));
        assert!(!is_shown_as("https://staging", "https://staging"), "it has none");
    }

    #[test]
    fn a_login_is_sent_as_it_was_before_it_was_written_in_a_url() {
        let authorization = |url| basic_authorization(&Url::parse(url).expect("a URL"));
        assert_eq!(authorization("http://user:p%40&=+s@a.test").as_deref(), Some("Basic dXNlcjpwQCY9K3M="));
        assert_eq!(authorization("http://user@a.test").as_deref(), Some("Basic dXNlcjo="));
        assert_eq!(authorization("http://a.test"), None);
    }
}
