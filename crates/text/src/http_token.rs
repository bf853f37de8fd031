//! Recognises tokens of HTTP, which methods and the names of headers and cookies are.

/// Whether a text is a token of RFC 9110, section 5.6.2, which methods and the names of headers and cookies are.
#[must_use]
pub fn is_token(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte))
}
