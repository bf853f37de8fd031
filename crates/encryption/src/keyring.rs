//! Keys, and the format of a ciphertext: the marker, then in Base64 a nonce and the output of ChaCha20-Poly1305.

use std::fmt;
use std::num::NonZeroU32;

use akrida_model::bundle::ENCRYPTED;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::rand::{SystemRandom, generate};
use ring::{hmac, pbkdf2};

/// A backup allows guessing offline, and people choose secrets.
const ITERATIONS: NonZeroU32 = NonZeroU32::new(50_000).expect("not zero");

pub(crate) type Key = [u8; 32];

/// The key that encrypts, if there is one, and all that decrypt.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Keyring {
    current: Option<Key>,
    previous: Vec<Key>,
}

impl Keyring {
    /// Derives keys from configured texts.
    #[must_use]
    pub fn derive<'t>(current: Option<&str>, previous: impl IntoIterator<Item = &'t str>) -> Self {
        Self { current: current.map(derive_key), previous: previous.into_iter().map(derive_key).collect() }
    }

    /// Whether anything is encrypted.
    #[must_use]
    pub fn has_key(&self) -> bool {
        self.current.is_some()
    }

    /// `None` without a key.
    #[must_use]
    pub fn encrypt(&self, plain: &[u8]) -> Option<String> {
        let (cipher, mut bytes) = (cipher(self.current.as_ref()?), plain.to_vec());
        let nonce: [u8; NONCE_LEN] = generate(&SystemRandom::new()).expect("the system has random numbers").expose();
        cipher
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(ENCRYPTED), &mut bytes)
            .expect("records are far below 256 GB");
        Some(format!("{ENCRYPTED}{}", STANDARD.encode([&nonce[..], &bytes].concat())))
    }

    /// `None` if it is no ciphertext of any of these keys.
    #[must_use]
    pub fn decrypt(&self, stored: &[u8]) -> Option<Vec<u8>> {
        let bytes = STANDARD.decode(stored.strip_prefix(ENCRYPTED.as_bytes())?).ok()?;
        let (nonce, sealed) = bytes.split_first_chunk()?;
        self.all().find_map(|key| {
            cipher(key)
                .open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(ENCRYPTED), &mut sealed.to_vec())
                .ok()
                .map(|plain| plain.to_vec())
        })
    }

    /// Other keys, derived from these. Users can have masters encrypt and decrypt what is in a scenario, so what they must
    /// never read needs keys of its own.
    #[must_use]
    pub fn for_purpose(&self, purpose: &str) -> Self {
        let derive = |key: &Key| compute_mac(key, purpose);
        Self { current: self.current.as_ref().map(derive), previous: self.previous.iter().map(derive).collect() }
    }

    /// A value that shows knowledge of the current key, and reveals nothing of it. A previous key proves nothing: it may
    /// be a cluster secret that workers have.
    #[must_use]
    pub fn prove(&self, purpose: &str) -> Option<[u8; 32]> {
        self.current.as_ref().map(|key| compute_mac(key, purpose))
    }

    /// A ciphertext of a previous key under the current one; `None` for any other.
    #[must_use]
    pub fn reencrypt(&self, stored: &str) -> Option<String> {
        let plain = self.decrypt(stored.as_bytes())?;
        self.encrypt(&plain).filter(|_| self.without_previous().decrypt(stored.as_bytes()).is_none())
    }

    /// Only the key that encrypts.
    #[must_use]
    pub fn without_previous(&self) -> Self {
        Self { current: self.current, previous: Vec::new() }
    }

    /// These keys, encrypted with the key that is going to replace them.
    #[must_use]
    pub fn export_for(&self, next: &Self) -> Option<String> {
        next.encrypt(&Vec::from_iter(self.all().flatten().copied()))
    }

    /// Adds the keys of an export, if it was made for one of these.
    pub fn import(&mut self, exported: &str) {
        for key in self.decrypt(exported.as_bytes()).unwrap_or_default().as_chunks().0 {
            if self.all().all(|known| known != key) {
                self.previous.push(*key);
            }
        }
    }

    fn all(&self) -> impl Iterator<Item = &Key> {
        self.current.iter().chain(&self.previous)
    }
}

fn derive_key(text: &str) -> Key {
    let mut key = Key::default();
    pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, ITERATIONS, ENCRYPTED.as_bytes(), text.as_bytes(), &mut key);
    key
}

/// HMAC-SHA-256.
#[must_use]
pub fn compute_mac(key: &[u8; 32], text: &str) -> [u8; 32] {
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), text.as_bytes());
    tag.as_ref().try_into().expect("SHA-256 has 32 bytes")
}

pub(crate) fn cipher(key: &Key) -> LessSafeKey {
    LessSafeKey::new(UnboundKey::new(&CHACHA20_POLY1305, key).expect("a key has 32 bytes"))
}

impl fmt::Debug for Keyring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Keyring")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Made with Python's `cryptography`. It must open in every release.
    const GOLDEN: &str = "akrida-encrypted-1.AAAAAAAAAAAAAAAAuAy12tZaw8QZF4wLpAHKEHuLusmw";

    #[test]
    fn a_ciphertext_opens_only_unchanged_and_with_its_key() {
        let (old, mut new) = (Keyring::derive(Some("old"), []), Keyring::derive(Some("new"), []));
        assert_eq!(old.decrypt(GOLDEN.as_bytes()).unwrap(), b"value");
        assert_eq!(old.decrypt(GOLDEN.replacen("AAAA", "AAAB", 1).as_bytes()), None);
        assert_eq!(new.decrypt(GOLDEN.as_bytes()), None);
        assert_ne!(old.encrypt(b"value"), old.encrypt(b"value"));

        new.import(&old.export_for(&new).unwrap());
        assert_eq!(new.decrypt(GOLDEN.as_bytes()).unwrap(), b"value");
        assert_eq!(old.decrypt(new.encrypt(b"value").unwrap().as_bytes()), None);
    }
}
