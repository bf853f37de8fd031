//! The tokens of JSON. A function that skips one gives the text behind it, or `None` if it is not certainly valid.

use wide::u8x16;

/// Digits before the point and of the exponent, with which a number is within the range of 64 bits.
const WHOLE_DIGITS_MAX: usize = 18;
const EXPONENT_DIGITS_MAX: usize = 2;

/// The rest of a number whose first digit is not zero.
#[inline(always)]
pub(super) fn skip_number(text: &[u8]) -> Option<&[u8]> {
    let rest = skip_digits(text);
    match rest {
        _ if text.len() - rest.len() >= WHOLE_DIGITS_MAX => None,
        [b',' | b'}', ..] => Some(rest),
        _ => skip_fraction(rest),
    }
}

/// The fraction and the exponent, if there are any.
#[inline(never)]
pub(super) fn skip_fraction(mut text: &[u8]) -> Option<&[u8]> {
    if let [b'.', b'0'..=b'9', rest @ ..] = text {
        text = skip_digits(rest);
    }
    let ([b'e' | b'E', b'+' | b'-', exponent @ ..] | [b'e' | b'E', exponent @ ..]) = text else { return Some(text) };
    let rest = skip_digits(exponent);
    (1..=EXPONENT_DIGITS_MAX).contains(&(exponent.len() - rest.len())).then_some(rest)
}

fn skip_digits(mut text: &[u8]) -> &[u8] {
    while let [b'0'..=b'9', rest @ ..] = text {
        text = rest;
    }
    text
}

/// Blanks, if there are any, and this byte.
#[inline(always)]
pub(super) fn skip_byte(text: &[u8], byte: u8) -> Option<&[u8]> {
    match text.split_first()? {
        (first, rest) if *first == byte => Some(rest),
        (b'!'.., _) => None,
        _ => skip_blanks(text).strip_prefix(&[byte]),
    }
}

#[inline(always)]
pub(super) fn skip_blanks(mut text: &[u8]) -> &[u8] {
    while let [b' ' | b'\n' | b'\r' | b'\t', rest @ ..] = text {
        text = rest;
    }
    text
}

/// The rest of a string that has escapes, or is near the end of the text.
#[inline(never)]
pub(super) fn skip_string<'t>(mut text: &'t [u8], has_escapes: &mut bool) -> Option<&'t [u8]> {
    loop {
        if let Some((chunk, rest)) = text.split_first_chunk() {
            let Some(at) = find_special(chunk) else {
                text = rest;
                continue;
            };
            text = &text[at..];
        }
        match text.split_first()? {
            (b'"', rest) => return Some(rest),
            (b'\\', _) => {
                *has_escapes = true;
                text = &text[escape_length(text)?..];
            }
            (..0x20, _) => return None,
            (_, rest) => text = rest,
        }
    }
}

/// Where the first quote, backslash or control character is.
#[inline(always)]
pub(super) fn find_special(chunk: &[u8; 16]) -> Option<usize> {
    let chunk = u8x16::from_array(*chunk);
    // With this bit inverted, a quote is the first character behind the control characters.
    let inverted = chunk ^ u8x16::splat(0x02);
    let quote_or_control = inverted.min(u8x16::splat(0x20)).simd_eq(inverted);
    let special = (quote_or_control | chunk.simd_eq(u8x16::splat(b'\\'))).to_bitmask() as u16;
    (special != 0).then(|| special.trailing_zeros() as usize)
}

/// Length of the escape at the beginning; that of a pair of surrogates is both. One alone is no character.
fn escape_length(bytes: &[u8]) -> Option<usize> {
    match *bytes.get(1)? {
        b'"' | b'\\' | b'/' | b'b' | b'f' | b'n' | b'r' | b't' => Some(2),
        b'u' => match unit(bytes)? {
            0xd800..=0xdbff => matches!(unit(&bytes[6..])?, 0xdc00..=0xdfff).then_some(12),
            0xdc00..=0xdfff => None,
            _ => Some(6),
        },
        _ => None,
    }
}

/// The four hexadecimal digits behind `\u`.
fn unit(bytes: &[u8]) -> Option<u32> {
    let digits = bytes.strip_prefix(b"\\u")?.first_chunk::<4>()?;
    digits.iter().try_fold(0, |unit, &digit| Some(unit << 4 | char::from(digit).to_digit(16)?))
}
