//! Digest authentication by RFC 7616.

use http_auth::{ChallengeParser, ChallengeRef};
use md5::Md5;
use sha2::{Digest, Sha256, Sha512_256};

use crate::to_hex;

/// A server's challenge, and how often it was answered.
pub struct Challenge {
    realm: String,
    nonce: String,
    opaque: Option<String>,
    algorithm: String,
    hash: fn(&[u8]) -> String,
    is_session: bool,
    qop: Option<&'static str>,
    hashes_user: bool,
    client_nonce: String,
    count: u32,
}

impl Challenge {
    /// The first supported challenge in a `WWW-Authenticate` header.
    #[must_use]
    pub fn parse(header: &str, client_nonce: &str) -> Option<Self> {
        let offered = ChallengeParser::new(header).map_while(Result::ok);
        offered.filter(|one| one.scheme.eq_ignore_ascii_case("digest")).find_map(|one| Self::new(&one, client_nonce))
    }

    fn new(challenge: &ChallengeRef<'_>, client_nonce: &str) -> Option<Self> {
        let get = |wanted: &str| {
            challenge
                .params
                .iter()
                .find(|(name, _)| name.eq_ignore_ascii_case(wanted))
                .map(|(_, value)| value.to_unescaped())
        };
        let algorithm = get("algorithm").unwrap_or_else(|| "MD5".to_owned());
        let lower = algorithm.to_ascii_lowercase();
        let hash = match lower.trim_end_matches("-sess") {
            "md5" => hash::<Md5>,
            "sha-256" => hash::<Sha256>,
            "sha-512-256" => hash::<Sha512_256>,
            _ => return None,
        };
        let offered = get("qop").unwrap_or_default();
        Some(Self {
            realm: get("realm")?,
            nonce: get("nonce")?,
            opaque: get("opaque"),
            algorithm,
            hash,
            is_session: lower.ends_with("-sess"),
            qop: ["auth", "auth-int"].into_iter().find(|qop| offered.split(',').any(|one| one.trim() == *qop)),
            hashes_user: get("userhash").is_some_and(|value| value == "true"),
            client_nonce: client_nonce.to_owned(),
            count: 0,
        })
    }

    /// The `Authorization` header of the next request.
    pub fn answer(&mut self, [username, password]: [&str; 2], method: &str, uri: &str, body: &[u8]) -> String {
        self.count = self.count.wrapping_add(1);
        let Self { realm, nonce, algorithm, client_nonce, .. } = &*self;
        let (hash, count) = (|parts: &[&str]| (self.hash)(parts.join(":").as_bytes()), format!("{:08x}", self.count));
        let secret = hash(&[username, realm, password]);
        let secret = if self.is_session { hash(&[&secret, nonce, client_nonce]) } else { secret };
        let request =
            if self.qop == Some("auth-int") { hash(&[method, uri, &(self.hash)(body)]) } else { hash(&[method, uri]) };
        let response = match self.qop {
            Some(qop) => hash(&[&secret, nonce, &count, client_nonce, qop, &request]),
            None => hash(&[&secret, nonce, &request]),
        };
        let user = if self.hashes_user { hash(&[username, realm]) } else { username.to_owned() };
        let [user, realm, nonce, uri] = [&user, realm, nonce, uri].map(quote);
        let mut header = format!("Digest username={user}, realm={realm}, nonce={nonce}, uri={uri}");
        header += &format!(", algorithm={algorithm}, response=\"{response}\"");
        header.extend(self.qop.map(|qop| format!(", qop={qop}, nc={count}, cnonce=\"{client_nonce}\"")));
        header.extend(self.opaque.as_deref().map(|opaque| format!(", opaque={}", quote(opaque))));
        header.extend(self.hashes_user.then_some(", userhash=true"));
        header
    }
}

fn hash<D: Digest>(bytes: &[u8]) -> String {
    to_hex(&D::digest(bytes))
}

fn quote(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_responses_are_those_of_rfc_7616() {
        for (algorithm, response) in [
            ("MD5", "8ca523f5e9506fed4657c9700eebdbec"),
            ("SHA-256", "753927fa0e85d155564e2e272a28d1802ca10daf4496794697cf8db5856cb6c1"),
        ] {
            let nonce = "7ypf/xlj9XXwfDPEoM4URrv/xwf94BcCAzFZH4GiTo0v";
            let header = format!(
                r#"Basic realm="a", Digest realm="http-auth@example.org", qop="auth-int, auth", algorithm={algorithm}, nonce="{nonce}""#
            );
            let mut challenge = Challenge::parse(&header, "f2/wE4q74E6zIJEtWaHKaf5wv/H5QzzpXusqGemxURZJ").unwrap();
            let mut answer = || challenge.answer(["Mufasa", "Circle of Life"], "GET", "/dir/index.html", b"");
            assert!(answer().contains(response));
            assert!(answer().contains("nc=00000002"));
        }
    }
}
