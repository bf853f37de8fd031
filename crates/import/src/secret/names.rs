//! Detects from its name whether a field, header or variable holds a secret.

use akrida_text::secret_names::is_secret_field;

/// Names that end so describe a secret: `token_url`, `passwordLength`.
const DESCRIPTIONS: &[&str] = &[
    "count",
    "endpoint",
    "expiration",
    "expires",
    "expiresat",
    "expiresin",
    "expiry",
    "header",
    "hint",
    "host",
    "length",
    "method",
    "name",
    "path",
    "policy",
    "prefix",
    "question",
    "required",
    "ttl",
    "type",
    "uri",
    "url",
];

/// Tokens that identify no user: those against forged requests, of pagination and of retries.
const PUBLIC_TOKENS: &[&str] =
    &["authenticity", "continuation", "csrf", "idempotency", "next", "page", "requestverification", "sync", "xsrf"];

const KEYS: &[&str] = &[
    "accesskey",
    "accountkey",
    "appkey",
    "authkey",
    "clientassertion",
    "consumerkey",
    "functionskey",
    "licensekey",
    "masterkey",
    "privatekey",
    "sessionkey",
    "signingkey",
    "subscriptionkey",
];

/// Other languages' words for a password, as far as they are ASCII.
const PASSWORDS: &[&str] = &["contrase", "kennwort", "motdepasse", "passwort", "senha"];

/// Names that are, or end with, one of these words.
const WORDS: &[&str] = &[
    "auth",
    "authentication",
    "bearer",
    "cookie",
    "credential",
    "credentials",
    "cvc",
    "cvv",
    "jsessionid",
    "pass",
    "phpsessid",
];

/// Whether the value under this name is a secret.
pub(crate) fn is_secret_name(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    let compact: String = lower.chars().filter(char::is_ascii_alphabetic).collect();
    if DESCRIPTIONS.iter().any(|ending| compact.ends_with(ending)) && !compact.starts_with("authorizationheader") {
        return false;
    }
    let last_word = lower.rsplit(|character: char| !character.is_ascii_alphabetic()).find(|word| !word.is_empty());
    is_secret_field(name)
        || compact.ends_with("token") && !PUBLIC_TOKENS.iter().any(|kind| compact.contains(kind))
        || compact.starts_with("token") && !compact.ends_with("id") && !compact.ends_with('s')
        || compact.contains("authorization")
        || ["jwt", "pwd"].iter().any(|ending| compact.ends_with(ending))
        || name.ends_with("Pass")
        || PASSWORDS.iter().any(|word| compact.contains(word))
        || KEYS.iter().any(|key| compact.contains(key))
        || last_word.is_some_and(|word| WORDS.contains(&word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_secret_and_what_describes_them_is_not() {
        for name in ["token", "adminToken", "token_admin", "X-Auth", "Ocp-Apim-Subscription-Key", "db_pass", "Cookie"] {
            assert!(is_secret_name(name), "{name}");
        }
        for name in ["accessTokenUrl", "token_type", "X-CSRF-Token", "pageToken", "author", "max_tokens", "bypass"] {
            assert!(!is_secret_name(name), "{name}");
        }
    }
}
