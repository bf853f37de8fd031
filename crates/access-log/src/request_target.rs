//! Makes the target of a logged request safe to store and to send.

use std::collections::BTreeMap;

use akrida_text::secret_names::is_secret_name;
use percent_encoding::{AsciiSet, CONTROLS, percent_encode};

/// Beside all bytes that are not ASCII.
const UNSAFE: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'#').add(b'<').add(b'>').add(b'\\').add(b'`');

/// Names of parameters whose verdict is remembered.
const KNOWN_NAMES_MAX: usize = 1_000;

/// These are credentials only with a long value: `key=color` and `code=DE` are none.
const AMBIGUOUS_NAMES: [&str; 5] = ["code", "key", "ticket", "samlrequest", "samlresponse"];
const CREDENTIAL_BYTES_MIN: usize = 16;

/// The server of an absolute URL without its login, and the path with its query. `None` for `*` and for tunnels.
pub(crate) fn split(target: &[u8]) -> Option<(Option<&[u8]>, &[u8])> {
    if target.starts_with(b"/") {
        return Some((None, target));
    }
    let strip = |scheme: &&str| {
        target.split_at_checked(scheme.len()).filter(|(start, _)| start.eq_ignore_ascii_case(scheme.as_bytes()))
    };
    let (_, rest) = ["http://", "https://", "ws://", "wss://"].iter().find_map(strip)?;
    let (server, path) = rest.split_at(rest.iter().position(|byte| b"/?".contains(byte)).unwrap_or(rest.len()));
    Some((server.rsplit(|byte| *byte == b'@').next(), path))
}

/// Appends a path, in which no byte can end the request line or be taken for a fragment.
pub(crate) fn encode(path: &[u8], encoded: &mut String) {
    encoded.extend(percent_encode(path, UNSAFE));
}

/// The path of an encoded target, and its parameters. Those may also follow a semicolon, as `;jsessionid=` does.
pub(crate) fn split_parameters(target: &str) -> (&str, &str) {
    target.split_at(memchr::memchr2(b'?', b';', target.as_bytes()).unwrap_or(target.len()))
}

/// Replaces credentials in queries.
#[derive(Debug)]
pub(crate) struct Masker {
    unmasked: Vec<String>,
    is_secret: BTreeMap<String, bool>,
    /// How often each parameter was masked.
    pub(crate) masked: BTreeMap<String, u64>,
}

impl Masker {
    pub(crate) fn new(unmasked: &[String]) -> Self {
        Self { unmasked: unmasked.to_vec(), is_secret: BTreeMap::new(), masked: BTreeMap::new() }
    }

    /// Appends an encoded target.
    pub(crate) fn mask(&mut self, target: &str, masked: &mut String) {
        let (path, parameters) = split_parameters(target);
        masked.push_str(path);
        for parameter in parameters.split_inclusive(['?', ';', '&']) {
            let pair = parameter.trim_end_matches(['?', ';', '&']);
            match pair.split_once('=').filter(|(name, value)| self.is_credential(name, value)) {
                Some((name, _)) => {
                    masked.extend([name, "=***", &parameter[pair.len()..]]);
                    if self.masked.len() < KNOWN_NAMES_MAX || self.masked.contains_key(name) {
                        *self.masked.entry(name.to_owned()).or_default() += 1;
                    }
                }
                None => masked.push_str(parameter),
            }
        }
    }

    fn is_credential(&mut self, name: &str, value: &str) -> bool {
        if value.is_empty() || self.unmasked.iter().any(|kept| kept == name) {
            return false;
        }
        let is_long = value.len() >= CREDENTIAL_BYTES_MIN;
        self.is_secret_name(name)
            || (is_long
                && (value.starts_with("eyJ") || AMBIGUOUS_NAMES.iter().any(|one| one.eq_ignore_ascii_case(name))))
            || self.has_inner_credential(value)
    }

    /// As in `next=%2Fcart%3Ftoken%3Dabc`.
    fn has_inner_credential(&mut self, value: &str) -> bool {
        let is_sign = |at: &usize| matches!(value.as_bytes()[at + 1..], [b'3', b'D' | b'd', ..]);
        memchr::memchr_iter(b'%', value.as_bytes()).filter(is_sign).any(|at| {
            let name = value[..at].rsplit_once('%').and_then(|(_, name)| name.get(2..));
            name.is_some_and(|name| self.is_secret_name(name))
        })
    }

    fn is_secret_name(&mut self, name: &str) -> bool {
        if let Some(known) = self.is_secret.get(name) {
            return *known;
        }
        let is_secret = is_secret_name(name) || name.to_ascii_lowercase().ends_with("-credential");
        if self.is_secret.len() < KNOWN_NAMES_MAX {
            self.is_secret.insert(name.to_owned(), is_secret);
        }
        is_secret
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_masked_and_other_parameters_stay() {
        let mut masker = Masker::new(&["page_token".to_owned()]);
        for (target, expected) in [
            ("/a?q=x&access_token=abc&key=color&page_token=7", "/a?q=x&access_token=***&key=color&page_token=7"),
            ("/a;jsessionid=F00?code=0123456789abcdef&&x", "/a;jsessionid=***?code=***&&x"),
            ("/a?X-Amz-Credential=AKIA&t=eyJhbGciOiJIUzI1NiJ9.e30.x", "/a?X-Amz-Credential=***&t=***"),
            ("/a?next=%2Fb%3Ftoken%3Dabc&back=%2Fb%3Fpage%3D2", "/a?next=***&back=%2Fb%3Fpage%3D2"),
        ] {
            let mut masked = String::new();
            masker.mask(target, &mut masked);
            assert_eq!(masked, expected);
        }
    }
}
