//! The encodings in which clients send a value and servers quote it.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;

/// The punctuation that percent-encoders keep: RFC 3986, forms, Python's `quote`, JavaScript, and paths and queries of URLs.
const UNESCAPED: [&str; 6] = ["-._~", "-._*", "-._~/", "-._~!*'()", "-._~!*'()/:@$&+,;=[]", "-._~!*()/:@$,;=[]?"];

/// The secret, each of its lines, and its encodings.
pub(crate) fn encode(secret: &str) -> Vec<String> {
    let mut forms: Vec<String> = secret.lines().chain([secret]).map(str::to_owned).collect();
    for form in (0..3).map(|offset| to_base64(secret, offset)) {
        forms.extend([form.replace('+', "-").replace('/', "_"), form]);
    }
    if secret.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte)) {
        return forms;
    }
    for form in UNESCAPED.iter().flat_map(|kept| [true, false].map(|is_upper| percent_encode(secret, kept, is_upper))) {
        forms.extend([form.replace("%20", "+"), form]);
    }
    // As part of a URL that is the value of a parameter.
    for inner in &UNESCAPED[..3] {
        forms.push(percent_encode(&percent_encode(secret, inner, true), UNESCAPED[0], true));
    }
    let json = escape_json(secret);
    // As serde, Python and PHP, and Go write it.
    for form in [escape_unicode(&json, |one| !one.is_ascii()), escape_unicode(&json, |one| "<>&".contains(one)), json] {
        forms.extend([form.replace('/', "\\/"), escape_json(&form), form]);
    }
    let html = secret.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    forms.extend(["'", "&#39;", "&#x27;"].map(|apostrophe| html.replace('"', "&quot;").replace('\'', apostrophe)));
    forms.push(html);
    forms
}

/// The characters that only the secret decides, at an offset in a longer text such as `user:password`.
fn to_base64(secret: &str, offset: usize) -> String {
    let bytes = [&[0, 0][..offset], secret.as_bytes()].concat();
    STANDARD_NO_PAD.encode(&bytes)[(offset * 8).div_ceil(6)..bytes.len() * 8 / 6].to_owned()
}

fn percent_encode(text: &str, kept: &str, is_upper: bool) -> String {
    let digits = if is_upper { b"0123456789ABCDEF" } else { b"0123456789abcdef" };
    let mut encoded = String::new();
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || kept.as_bytes().contains(&byte) {
            encoded.push(byte.into());
        } else {
            encoded.extend([b'%', digits[usize::from(byte >> 4)], digits[usize::from(byte & 15)]].map(char::from));
        }
    }
    encoded
}

fn escape_json(text: &str) -> String {
    let quoted = serde_json::Value::from(text).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}

fn escape_unicode(text: &str, is_escaped: fn(char) -> bool) -> String {
    let mut escaped = String::new();
    for character in text.chars() {
        if is_escaped(character) {
            escaped.extend(character.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")));
        } else {
            escaped.push(character);
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_secret_in_a_return_url_is_encoded_twice() {
        assert!(super::encode("Zq9+secret/Xy7=").contains(&"Zq9%252Bsecret%2FXy7%253D".to_owned()));
    }
}
