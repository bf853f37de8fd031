//! Variable-length integers (unsigned LEB128).

/// Appends a number: seven bits a byte, lowest first, the top bit set on all but the last.
#[inline]
pub(super) fn write(bytes: &mut Vec<u8>, mut value: u64) {
    // Whether a count or a distance has one byte or two is unpredictable, so it is no branch.
    if value < 0x4000 {
        let has_two = value >= 0x80;
        let length = bytes.len() + 1 + usize::from(has_two);
        bytes.extend_from_slice(&[value as u8 | u8::from(has_two) << 7, (value >> 7) as u8]);
        return bytes.truncate(length);
    }
    while value >= 0x80 {
        bytes.push(value as u8 | 0x80);
        value >>= 7;
    }
    bytes.push(value as u8);
}

/// Takes a number off the front; `None` when the bytes are cut or do not fit 64 bits.
#[inline]
pub(super) fn read(bytes: &mut &[u8]) -> Option<u64> {
    let mut value = 0_u64;
    for shift in (0..64).step_by(7) {
        let (&byte, rest) = bytes.split_first()?;
        *bytes = rest;
        let bits = u64::from(byte & 0x7f);
        if shift == 63 && bits > 1 {
            return None;
        }
        value |= bits << shift;
        if byte & 0x80 == 0 {
            return Some(value);
        }
    }
    None
}
