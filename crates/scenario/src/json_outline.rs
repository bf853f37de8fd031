//! Looks up single places of a JSON text without building all of its values.
//!
//! An outline is made in one pass that checks the whole text and notes where each value begins and ends. A lookup then
//! follows its path from note to note and hops over what is beside it.
//!
//! Texts that `serde_json` may refuse, or of which this module is not certain, have no outline: the full parse has the
//! last word on them, and says what is wrong. So an outline never finds anything in a text that is not JSON.

/// One step of a path: the member of an object or the element of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// The member of this name; of several, the last.
    Member(Box<str>),
    /// The element at this index.
    Element(usize),
}

/// A valid JSON text and the places of its values.
#[derive(Debug)]
pub(super) struct JsonOutline<'t> {
    text: &'t str,
    /// In the order in which they begin; the first is the whole.
    values: Vec<Placed>,
    /// Whether a name may be written otherwise than it reads.
    has_escapes: bool,
}

/// Where a value is.
#[derive(Clone, Copy, Debug)]
struct Placed {
    /// The quote that opens the name of a member; of other values, the same as `begin`.
    name: u32,
    /// Its first byte.
    begin: u32,
    /// Just behind its last byte.
    end: u32,
    /// The first value that begins behind it.
    next: u32,
}

/// Nesting that is outlined; `serde_json` refuses 128 levels, and the stack has to hold.
const DEPTH_MAX: usize = 100;
/// Digits before the point and of the exponent, with which a number is within the range of 64 bits.
const WHOLE_DIGITS_MAX: usize = 18;
const EXPONENT_DIGITS_MAX: usize = 2;

/// Values that room is made for at first: about as many as texts of that length have, but not for ever.
fn expected_values(text: &str) -> usize {
    (text.len() / 12).clamp(4, 1_024)
}

impl<'t> JsonOutline<'t> {
    /// Outlines a text; `None` if it is not JSON, or perhaps not.
    pub(super) fn parse(text: &'t str) -> Option<Self> {
        u32::try_from(text.len()).ok()?;
        let bytes = text.as_bytes();
        let mut scan = Scan { values: Vec::with_capacity(expected_values(text)), has_escapes: false };
        let begin = after_blanks(bytes, 0);
        let end = scan.value(bytes, begin, begin, 0)?;
        let is_whole = after_blanks(bytes, end) == text.len();
        is_whole.then_some(Self { text, values: scan.values, has_escapes: scan.has_escapes })
    }

    /// The text of the value to which a path leads.
    pub(super) fn find(&self, path: &[Step]) -> Option<&'t str> {
        let mut place = 0;
        for step in path {
            let opening = self.text.as_bytes()[self.values[place].begin as usize];
            place = match (opening, step) {
                (b'{', Step::Member(name)) => {
                    self.inside(place).filter(|&member| self.is_named(member, name)).last()?
                }
                (b'[', Step::Element(index)) => self.inside(place).nth(*index)?,
                _ => return None,
            };
        }
        let found = self.values[place];
        Some(&self.text[found.begin as usize..found.end as usize])
    }

    /// The members or elements of an object or list.
    fn inside(&self, outer: usize) -> impl Iterator<Item = usize> {
        let end = self.values[outer].next as usize;
        let mut place = outer + 1;
        std::iter::from_fn(move || {
            let inner = (place < end).then_some(place)?;
            place = self.values[inner].next as usize;
            Some(inner)
        })
    }

    fn is_named(&self, member: usize, name: &str) -> bool {
        let quote = self.values[member].name as usize;
        let written = &self.text.as_bytes()[quote + 1..];
        // The name that is looked for has neither quotes nor escapes.
        if written.get(name.len()) == Some(&b'"') && written.starts_with(name.as_bytes()) {
            return true;
        }
        self.has_escapes
            && string_end(self.text.as_bytes(), quote + 1).is_some_and(|end| {
                let written = &self.text[quote..end];
                written.contains('\\') && serde_json::from_str::<String>(written).is_ok_and(|read| read == name)
            })
    }
}

/// The pass that checks a text. Each step is told where something begins and gives the place behind it; `None` where the
/// text is not certainly JSON.
struct Scan {
    values: Vec<Placed>,
    has_escapes: bool,
}

impl Scan {
    /// A value, whose name begins at `name` if it has one.
    #[inline(always)]
    fn value(&mut self, bytes: &[u8], name: usize, begin: usize, depth: usize) -> Option<usize> {
        let own = self.values.len();
        let place = |end: usize, next: usize| Placed {
            name: name as u32,
            begin: begin as u32,
            end: end as u32,
            next: next as u32,
        };
        let end = match *bytes.get(begin)? {
            b'"' => self.string(bytes, begin)?,
            opening @ (b'{' | b'[') => {
                self.values.push(place(begin, own));
                let end = self.container(bytes, opening, begin, depth)?;
                self.values[own] = place(end, self.values.len());
                return Some(end);
            }
            b't' => word(bytes, begin, b"true")?,
            b'f' => word(bytes, begin, b"false")?,
            b'n' => word(bytes, begin, b"null")?,
            _ => number(bytes, begin)?,
        };
        self.values.push(place(end, own + 1));
        Some(end)
    }

    fn container(&mut self, bytes: &[u8], opening: u8, begin: usize, depth: usize) -> Option<usize> {
        if depth == DEPTH_MAX {
            return None;
        }
        let is_object = opening == b'{';
        let closing = if is_object { b'}' } else { b']' };
        let mut at = after_blanks(bytes, begin + 1);
        if *bytes.get(at)? == closing {
            return Some(at + 1);
        }
        loop {
            let begin = if is_object { self.name(bytes, at)? } else { at };
            let end = self.value(bytes, at, begin, depth + 1)?;
            at = after_blanks(bytes, end);
            match *bytes.get(at)? {
                b',' => at = after_blanks(bytes, at + 1),
                byte if byte == closing => return Some(at + 1),
                _ => return None,
            }
        }
    }

    /// The name of a member, the colon and the blanks behind it.
    #[inline(always)]
    fn name(&mut self, bytes: &[u8], at: usize) -> Option<usize> {
        if *bytes.get(at)? != b'"' {
            return None;
        }
        let end = self.string(bytes, at)?;
        let colon = after_blanks(bytes, end);
        (*bytes.get(colon)? == b':').then(|| after_blanks(bytes, colon + 1))
    }

    #[inline(always)]
    fn string(&mut self, bytes: &[u8], quote: usize) -> Option<usize> {
        let special = first_special(bytes, quote + 1)?;
        if bytes[special] == b'"' {
            return Some(special + 1);
        }
        self.has_escapes = true;
        string_end(bytes, special)
    }
}

fn word(bytes: &[u8], at: usize, word: &[u8]) -> Option<usize> {
    bytes[at..].starts_with(word).then_some(at + word.len())
}

fn number(bytes: &[u8], at: usize) -> Option<usize> {
    let whole = if bytes[at] == b'-' { at + 1 } else { at };
    let mut end = after_digits(bytes, whole);
    let starts_with_zero = *bytes.get(whole)? == b'0';
    if end == whole || end - whole > WHOLE_DIGITS_MAX || (starts_with_zero && end > whole + 1) {
        return None;
    }
    if bytes.get(end) == Some(&b'.') {
        let fraction = end + 1;
        end = after_digits(bytes, fraction);
        if end == fraction {
            return None;
        }
    }
    if let Some(b'e' | b'E') = bytes.get(end) {
        let has_sign = matches!(bytes.get(end + 1)?, b'+' | b'-');
        let exponent = end + 1 + usize::from(has_sign);
        end = after_digits(bytes, exponent);
        if !(1..=EXPONENT_DIGITS_MAX).contains(&(end - exponent)) {
            return None;
        }
    }
    Some(end)
}

fn after_digits(bytes: &[u8], mut at: usize) -> usize {
    while bytes.get(at).is_some_and(u8::is_ascii_digit) {
        at += 1;
    }
    at
}

#[inline(always)]
fn after_blanks(bytes: &[u8], mut at: usize) -> usize {
    // Most texts have none: one comparison tells.
    while bytes.get(at).is_some_and(|&byte| byte <= b' ' && matches!(byte, b' ' | b'\n' | b'\r' | b'\t')) {
        at += 1;
    }
    at
}

/// Just behind the string in which `at` is; `None` if it is not certainly valid.
fn string_end(bytes: &[u8], mut at: usize) -> Option<usize> {
    loop {
        at = first_special(bytes, at)?;
        match bytes[at] {
            b'"' => return Some(at + 1),
            b'\\' => at += escape_length(&bytes[at..])?,
            _ => return None,
        }
    }
}

/// Where the first quote, backslash or control character is.
#[inline(always)]
fn first_special(bytes: &[u8], mut at: usize) -> Option<usize> {
    while let Some(eight) = bytes.get(at..)?.first_chunk::<8>() {
        let special = special_bytes(u64::from_le_bytes(*eight));
        if special != 0 {
            return Some(at + special.trailing_zeros() as usize / 8);
        }
        at += 8;
    }
    let rest = bytes[at..].iter().position(|byte| matches!(byte, b'"' | b'\\' | 0..=0x1f))?;
    Some(at + rest)
}

/// Nonzero if one of eight bytes is a quote, a backslash or a control character; the lowest bit that is set is the
/// highest of the first such byte.
fn special_bytes(eight: u64) -> u64 {
    const ONES: u64 = u64::from_le_bytes([1; 8]);
    const HIGHEST: u64 = ONES << 7;
    // With this bit turned over, a quote is the first character behind the control characters.
    let quote_or_control = (eight ^ (ONES * 0x02)).wrapping_sub(ONES * 0x21);
    let backslash = (eight ^ (ONES * b'\\' as u64)).wrapping_sub(ONES);
    (quote_or_control | backslash) & !eight & HIGHEST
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

#[cfg(test)]
mod tests;
