//! Internal to Akrida: its interface may change in any release.
//!
//! The decisions and calculations of authentication. Users do the sending.

pub mod aws;
pub mod digest;
pub mod oauth2;

fn push_hex(text: &mut String, bytes: &[u8]) {
    for byte in bytes {
        text.extend([byte >> 4, byte & 15].map(|digit| char::from(b"0123456789abcdef"[usize::from(digit)])));
    }
}

fn to_hex(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(2 * bytes.len());
    push_hex(&mut text, bytes);
    text
}
