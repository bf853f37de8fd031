//! Recognises secrets by the names of their headers and fields, so that they do not get into what people share.

/// Whether a header of this name identifies the client.
#[must_use]
pub fn is_secret_header(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    // CSRF tokens do not identify the client.
    let is_token = name.contains("token") && !name.contains("csrf") && !name.contains("xsrf");
    is_token || ["cookie", "authorization", "proxy-authorization"].contains(&&*name) || is_secret_field(&name)
}

/// Whether a field of a form, of JSON or of a query with this name holds a password or a key.
#[must_use]
pub fn is_secret_field(name: &str) -> bool {
    let name: String = name.chars().filter(char::is_ascii_alphanumeric).collect::<String>().to_ascii_lowercase();
    ["password", "passwd", "passphrase", "secret", "apikey", "accesstoken", "refreshtoken", "authtoken", "idtoken"]
        .iter()
        .any(|part| name.contains(part))
        || ["pwd", "pw", "pass", "pin", "otp", "sessionid", "authorization"].contains(&&*name)
}

/// Secret beside those of `is_secret_field`. A sample loses little by one name too many.
const SECRET_NAMES: [&str; 7] = ["auth", "credential", "credentials", "jwt", "session", "sid", "sig"];
const SECRET_ENDINGS: [&str; 8] =
    ["accesskey", "cookie", "privatekey", "sessid", "sessionid", "signature", "subscriptionkey", "token"];

/// Whether a field or an environment variable of this name holds a credential.
#[must_use]
pub fn is_secret_name(name: &str) -> bool {
    // Of `user[pin]` and `user.pin`, the last part decides.
    let name = name.to_ascii_lowercase().replace("%5b", "[").replace("%5d", "]");
    let last = name.trim_end_matches(']').rsplit(['[', '.']).next().unwrap_or_default();
    let letters: String = last.chars().filter(char::is_ascii_alphanumeric).collect();
    is_secret_field(&name)
        || is_secret_field(last)
        || SECRET_NAMES.contains(&&*letters)
        || SECRET_ENDINGS.iter().any(|ending| letters.ends_with(ending))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_and_keys_are_secret_and_other_fields_are_not() {
        for name in ["password", "newPassword", "user[password]", "client_secret", "X-Api-Key", "access_token", "pw"] {
            assert!(is_secret_field(name), "{name}");
        }
        for name in ["user", "csrf_token", "passenger", "pinned", "key", "page"] {
            assert!(!is_secret_field(name), "{name}");
        }
        for name in ["Cookie", "x-auth-token", "PRIVATE-TOKEN", "X-Amz-Security-Token", "X-Api-Key"] {
            assert!(is_secret_header(name), "{name}");
        }
        for name in ["Accept", "X-CSRF-Token", "Sec-WebSocket-Key"] {
            assert!(!is_secret_header(name), "{name}");
        }
    }
}
