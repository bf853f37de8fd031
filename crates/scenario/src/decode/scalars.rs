//! Texts, words, numbers, switches, durations and URLs.

use std::sync::Arc;
use std::time::Duration;

use akrida_document::node::NodeValue;
use akrida_text::excerpt::shown;
use akrida_text::likeness::closest;
use url::Url;

use super::Decoder;
use super::cursor::Cursor;
use crate::limits::{REDIRECTS_LIMIT_MAX, REDIRECTS_MAX, REQUEST_TIMEOUT_MAX};

impl<'n> Decoder<'n> {
    /// The text of a scalar; numbers and switches as they are written.
    pub(super) fn text(&mut self, cursor: &Cursor<'n>, what: &str) -> Option<&'n str> {
        self.problems.text(cursor, what)
    }

    /// True or false.
    pub(super) fn switch(&mut self, cursor: &Cursor<'n>) -> Option<bool> {
        self.problems.switch(cursor)
    }

    /// A whole number within bounds.
    pub(super) fn whole(&mut self, cursor: &Cursor<'n>, low: u64, high: u64) -> Option<u64> {
        self.problems.whole(cursor, low, high)
    }

    /// A time, at most `longest`.
    pub(super) fn duration(&mut self, cursor: &Cursor<'n>, what: &str, longest: Duration) -> Option<Duration> {
        self.problems.duration(cursor, what, longest)
    }

    /// One text or a list of texts.
    pub(super) fn texts(&mut self, cursor: &Cursor<'n>, what: &str) -> Option<Vec<(Cursor<'n>, &'n str)>> {
        let items = cursor.items().unwrap_or_else(|| vec![cursor.clone()]);
        self.all(items, |decoder, item| decoder.text(&item, what).map(|text| (item, text)))
    }

    /// One of a few words.
    pub(super) fn word<T: Copy>(&mut self, cursor: &Cursor<'n>, allowed: &[(&str, T)]) -> Option<T> {
        let words = allowed.iter().map(|(word, _)| *word);
        let expected = format!("one of {}", words.clone().collect::<Vec<_>>().join(", "));
        let text = self.text(cursor, &expected)?;
        if let Some((_, value)) = allowed.iter().find(|(word, _)| *word == text) {
            return Some(*value);
        }
        let meant = closest(text, words).map(|meant| format!(", did you mean `{meant}`?")).unwrap_or_default();
        self.problem(cursor, format!("found {:?}, expected {expected}{meant}", shown(text)));
        None
    }

    /// A timeout: more than nothing.
    pub(super) fn timeout(&mut self, cursor: &Cursor<'n>) -> Option<Duration> {
        let timeout = self.duration(cursor, "a duration such as `30s` or `500ms`", REQUEST_TIMEOUT_MAX)?;
        if timeout.is_zero() {
            self.problem(cursor, "a timeout must be greater than 0");
            return None;
        }
        Some(timeout)
    }

    /// How many redirects to follow; `true` for the default number and `false` for none.
    pub(super) fn redirects(&mut self, cursor: &Cursor<'n>) -> Option<u32> {
        match &cursor.node.value {
            NodeValue::Bool(true) => Some(REDIRECTS_MAX),
            NodeValue::Bool(false) => Some(0),
            _ => self.whole(cursor, 0, REDIRECTS_LIMIT_MAX.into()).map(|count| count as u32),
        }
    }

    /// A base URL, without the slash at its end.
    pub(super) fn host(&mut self, cursor: &Cursor<'n>) -> Option<Arc<str>> {
        self.base_url(cursor, check_host)
    }

    /// The address of a server of any protocol, without the slash at its end.
    pub(super) fn address(&mut self, cursor: &Cursor<'n>) -> Option<Arc<str>> {
        self.base_url(cursor, check_address)
    }

    fn base_url(&mut self, cursor: &Cursor<'n>, check: fn(&str) -> Result<(), String>) -> Option<Arc<str>> {
        let text = self.text(cursor, "a URL such as `http://127.0.0.1:8000`")?;
        match check(text) {
            Ok(()) => Some(text.trim_end_matches('/').into()),
            Err(reason) => {
                self.problem(cursor, reason);
                None
            }
        }
    }

    /// A name that is shown in tables: some text without control characters.
    pub(super) fn name(&mut self, cursor: &Cursor<'n>, name: &str, what: &str) -> Option<Arc<str>> {
        match check_name(name, what) {
            Ok(()) => Some(name.into()),
            Err(reason) => {
                self.problem(cursor, reason);
                None
            }
        }
    }
}

/// Checks a name that is shown in tables.
///
/// # Errors
/// What is wrong with it.
pub(crate) fn check_name(name: &str, what: &str) -> Result<(), String> {
    if name.trim().is_empty() {
        return Err(format!("{what} has an empty name"));
    }
    if name.chars().any(char::is_control) {
        return Err(format!("the name of {what} contains a control character such as a line break"));
    }
    Ok(())
}

/// Checks the address of a server of any protocol: a URL with a host.
///
/// # Errors
/// What is wrong with it.
pub(crate) fn check_address(text: &str) -> Result<(), String> {
    match Url::parse(text) {
        Ok(url) if matches!(url.scheme(), "http" | "https") => check_host(text),
        Ok(url) if text.contains("://") && url.host_str().is_some_and(|host| !host.is_empty()) => Ok(()),
        Ok(_) | Err(_) => {
            Err(format!("invalid URL {:?}: no host, expected one such as `tcp://127.0.0.1:7000`", shown(text)))
        }
    }
}

/// Checks a base URL.
///
/// # Errors
/// What is wrong with it.
pub(crate) fn check_host(text: &str) -> Result<(), String> {
    const EXPECTED: &str = "expected a URL such as `http://127.0.0.1:8000`";
    if text.contains("{{") || text.contains("${") {
        let message = "a host cannot contain a template; `-H` or the variable AKRIDA_HOST gives another one for a run, and the \
             URL of a request may begin with a template";
        return Err(message.to_owned());
    }
    let scheme = text.split_once("://").map(|(scheme, _)| scheme.to_ascii_lowercase());
    if !matches!(scheme.as_deref(), Some("http" | "https")) {
        return Err(format!("{:?} does not begin with http:// or https://, {EXPECTED}", shown(text)));
    }
    match Url::parse(text) {
        Err(error) => Err(format!("invalid URL {:?}: {error}, {EXPECTED}", shown(text))),
        Ok(url) if url.query().is_some() || url.fragment().is_some() => {
            Err(format!("{:?} has a query or a fragment, to which no path can be appended", shown(text)))
        }
        Ok(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_an_http_url_with_a_host() {
        for text in ["http://127.0.0.1:8000", "https://example.org/base/", "http://[::1]:80"] {
            assert_eq!(check_host(text), Ok(()), "{text}");
        }
        for text in ["", "localhost:8000", "ftp://x", "http://", "http://x:99999", "http://x/?a=1", "http://{{ h }}"] {
            assert!(check_host(text).is_err(), "{text}");
        }
        assert!(check_host("${SHOP_URL}").is_err_and(|reason| reason.contains("AKRIDA_HOST")));
    }

    #[test]
    fn an_address_is_a_url_with_a_host() {
        for text in ["http://127.0.0.1:8000", "tcp://localhost:7000", "redis://[::1]:6379", "mqtt://broker"] {
            assert_eq!(check_address(text), Ok(()), "{text}");
        }
        for text in ["", "localhost:7000", "tcp://", "tcp:7000", "tcp://x:99999", "http://x/?a=1", "127.0.0.1:7000"] {
            assert!(check_address(text).is_err(), "{text}");
        }
    }
}
