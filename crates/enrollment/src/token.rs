//! The text of a join token: `akrida-ROLE-ID-CA-SECRET`. The last three parts are hexadecimal.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use akrida_state::access::SecretHash;
use akrida_state::enrollment::{EnrollmentChange, NodeRole};

use crate::{draw_hex, hash};

const ID_BYTES: usize = 4;
const SECRET_BYTES: usize = 16;

/// How long a token is valid unless the operator says otherwise.
pub const DEFAULT_LIFETIME: Duration = Duration::from_secs(24 * 3_600);

#[derive(Clone, PartialEq, Eq)]
pub struct Token {
    pub role: NodeRole,
    /// Public: it names the token in lists and in the audit.
    pub id: String,
    /// SHA-256 of the CA's certificate, which a machine checks before it sends the secret.
    pub ca: String,
    pub secret: String,
}

impl Token {
    #[must_use]
    pub fn draw(role: NodeRole, ca_fingerprint: String) -> Self {
        Self { role, id: draw_hex(ID_BYTES), ca: ca_fingerprint, secret: draw_hex(SECRET_BYTES) }
    }

    /// The whole text, with the secret.
    #[must_use]
    pub fn expose(&self) -> String {
        format!("akrida-{}-{}-{}-{}", self.role, self.id, self.ca, self.secret)
    }

    /// The change that makes it valid.
    #[must_use]
    pub fn to_change(&self, lifetime: Duration) -> EnrollmentChange {
        let lives_ms = u64::try_from(lifetime.as_millis()).unwrap_or(u64::MAX);
        EnrollmentChange::CreateToken {
            id: self.id.as_str().into(),
            role: self.role,
            hash: hash_secret(&self.secret),
            lives_ms,
        }
    }
}

/// What the state knows a token by.
#[must_use]
pub fn hash_secret(secret: &str) -> SecretHash {
    SecretHash(hash(secret))
}

impl FromStr for Token {
    /// Never has the text in it.
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // A terminal or a mail may have broken the line, and an editor may have put a byte order mark before it.
        let text = text.replace(|c: char| c.is_whitespace() || c == '\u{feff}', "");
        if text.starts_with("akrida_") {
            return Err("this is an API token; a join token comes from 'akrida cluster token create'".to_owned());
        }
        let is_hex =
            |part: &str, bytes: usize| part.len() == 2 * bytes && part.bytes().all(|byte| byte.is_ascii_hexdigit());
        let parsed = match Vec::from_iter(text.split('-'))[..] {
            ["akrida", role, id, ca, secret]
                if is_hex(id, ID_BYTES) && is_hex(ca, 32) && is_hex(secret, SECRET_BYTES) =>
            {
                NodeRole::parse(role).map(|role| Self { role, id: id.into(), ca: ca.into(), secret: secret.into() })
            }
            _ => None,
        };
        parsed.ok_or_else(|| "invalid join token; copy all of it, from akrida- to the end of the line".to_owned())
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Token({})", self.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token() -> Token {
        Token::draw(NodeRole::Worker, "ab".repeat(32))
    }

    #[test]
    fn a_token_survives_copying() {
        let (token, text) = (token(), token().expose());
        assert_ne!(token.expose(), text);
        let text = token.expose();
        let saved = format!("\u{feff} {}\r\n{} \r\n", &text[..80], &text[80..]);
        assert_eq!(saved.parse(), Ok(token));
    }

    #[test]
    fn a_damaged_token_is_refused_without_its_text() {
        let token = token();
        let text = token.expose();
        for damaged in [&text[..text.len() - 1], &text[1..], &text.replace("worker", "boss"), &format!("{text}0"), ""] {
            assert!(damaged.parse::<Token>().unwrap_err().starts_with("invalid join token"));
        }
        assert!("akrida_abc".parse::<Token>().unwrap_err().contains("API token"));
        assert!(!format!("{token:?}").contains(&token.secret));
    }
}
