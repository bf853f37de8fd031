//! Hashes of passwords: argon2id, as OWASP's ASVS 5.0 asks for it (46 MiB, one pass, one lane).

use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher, PasswordVerifier};
use argon2::{Algorithm, Argon2, Params, Version};

const MEMORY_KIB: u32 = 47_104;

/// A hash with no known password, so that a login with an unknown name takes as long as any other.
pub(super) const OF_NOBODY: &str =
    "$argon2id$v=19$m=47104,t=1,p=1$YWtyaWRhLW5vYm9keQ$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

/// The hash of a password as the configuration takes it, with a new salt.
///
/// # Errors
/// When this machine gives no random numbers or not enough memory.
pub fn hash(password: &str) -> Result<String, String> {
    let params = Params::new(MEMORY_KIB, 1, 1, None).map_err(|error| error.to_string())?;
    let hasher = Argon2::new(Algorithm::Argon2id, Version::V0x13, params);
    let hash: PasswordHash = hasher.hash_password(password.as_bytes()).map_err(|error| error.to_string())?;
    Ok(hash.to_string())
}

/// Whether a text is a hash that passwords can be checked with.
pub(super) fn is_usable(hash: &str) -> bool {
    hash.starts_with("$argon2id$") && PasswordHash::new(hash).is_ok_and(|hash| hash.hash.is_some())
}

/// Verifies a password. The duration depends on the hash's parameters, not on the result.
pub(super) fn is_right(password: &str, hash: &str) -> bool {
    PasswordHash::new(hash).is_ok_and(|hash| Argon2::default().verify_password(password.as_bytes(), &hash).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_password_fits_its_hash() {
        let hash = hash("correct horse").expect("a hash");
        assert!(hash.starts_with("$argon2id$v=19$m=47104,t=1,p=1$"), "{hash}");
        assert!(is_usable(&hash) && is_right("correct horse", &hash) && !is_right("correct horsf", &hash));
        assert!(is_usable(OF_NOBODY) && !is_right("", OF_NOBODY));
        for bad in ["", "secret", "$argon2id$hidden", "$argon2id$v=19$m=47104,t=1,p=1$YWtyaWRhLW5vYm9keQ", "$2b$12$x"] {
            assert!(!is_usable(bad) && !is_right(bad, bad), "{bad}");
        }
    }
}
