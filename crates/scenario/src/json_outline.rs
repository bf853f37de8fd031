//! Looks up single locations in a JSON text without building all of its values.
//!
//! An outline is built in one pass that validates the whole text and records where each value begins. A lookup then
//! follows its path through these records and skips everything else.
//!
//! Texts that `serde_json` may reject, or about which this module is uncertain, have no outline: the full parse decides
//! on them and reports the error. So an outline never finds anything in a text that is not JSON.

mod tokens;

use akrida_template::value::json;
use minijinja::Value;

use self::tokens::{find_special, skip_blanks, skip_byte, skip_fraction, skip_number, skip_string};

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
    text: &'t [u8],
    /// In the order in which they begin; the first is the whole.
    values: Vec<Placed>,
    /// Whether a name may be written otherwise than it reads.
    has_escapes: bool,
}

/// Where a value is.
#[derive(Clone, Copy, Debug)]
struct Placed {
    /// The length of the text from the value on; of a member, from behind the quote that opens its name.
    rest_bytes: u32,
    /// How many values are inside it, at any depth.
    descendants: u32,
}

/// Nesting that is outlined; `serde_json` refuses 128 levels, and the stack has to hold.
const DEPTH_MAX: usize = 100;

impl<'t> JsonOutline<'t> {
    /// Outlines a text; `None` if it is not JSON, or perhaps not.
    pub(super) fn parse(text: &'t [u8]) -> Option<Self> {
        let is_ascii = text.iter().fold(0, |bits, byte| bits | byte).is_ascii();
        if u32::try_from(text.len()).is_err() || !(is_ascii || str::from_utf8(text).is_ok()) {
            return None;
        }
        // About as many as texts of that length have.
        let values = Vec::with_capacity((text.len() / 12).clamp(4, 1_024));
        let mut outline = Self { text, values, has_escapes: false };
        outline.note(text);
        skip_blanks(outline.scan_value(text, 0)?).is_empty().then_some(outline)
    }

    /// The value to which a path leads.
    pub(super) fn find(&self, path: &[Step]) -> Option<Value> {
        let (mut place, mut rest) = (0, skip_blanks(self.text));
        for step in path {
            (place, rest) = match (rest.first()?, step) {
                (b'{', Step::Member(name)) => {
                    let (member, behind_name) = self.find_member(place, name)?;
                    (member, skip_byte(behind_name, b':')?)
                }
                (b'[', Step::Element(index)) => self.inside(place).nth(*index)?,
                _ => return None,
            };
            rest = skip_blanks(rest);
        }
        // The reader stops at the end of the value, so the text is only cut to keep the check of UTF-8 short.
        let next = self.values.get(place + 1 + self.values[place].descendants as usize);
        json::read(str::from_utf8(&rest[..rest.len() - next.map_or(0, |next| next.rest_bytes as usize)]).ok()?)
    }

    /// The members or elements of an object or list, each with the text from there on.
    fn inside(&self, outer: usize) -> impl Iterator<Item = (usize, &'t [u8])> {
        let values = &self.values[..=outer + self.values[outer].descendants as usize];
        let (text, mut place) = (self.text, outer + 1);
        std::iter::from_fn(move || {
            let (inner, value) = (place, values.get(place)?);
            place += 1 + value.descendants as usize;
            Some((inner, &text[text.len() - value.rest_bytes as usize..]))
        })
    }

    /// The last member of this name, and the text behind its name.
    fn find_member(&self, object: usize, name: &str) -> Option<(usize, &'t [u8])> {
        let skip_name = |written: &'t [u8]| match written.split_at_checked(name.len()) {
            // The requested name contains neither quotes nor escapes.
            Some((start, [b'"', rest @ ..])) if start.iter().copied().eq(name.bytes()) => Some(rest),
            _ if self.has_escapes => skip_escaped_name(self.text, written, name),
            _ => None,
        };
        self.inside(object).filter_map(|(member, written)| Some((member, skip_name(written)?))).last()
    }

    fn note(&mut self, rest: &[u8]) {
        self.values.push(Placed { rest_bytes: rest.len() as u32, descendants: 0 });
    }

    /// Checks a value and notes those inside it. Like the functions of [`tokens`], this and the next give the text
    /// behind it.
    #[inline(always)]
    fn scan_value(&mut self, mut text: &'t [u8], depth: usize) -> Option<&'t [u8]> {
        // As after a colon in most texts that have blanks.
        if let [b' ', rest @ ..] = text {
            text = rest;
        }
        match text.split_first()? {
            (b'"', rest) => self.scan_string(rest),
            (b'1'..=b'9', rest) => skip_number(rest),
            (b'{', rest) => self.scan_container::<b'}'>(rest, depth),
            (b'[', rest) => self.scan_container::<b']'>(rest, depth),
            _ => self.scan_other_value(text, depth),
        }
    }

    /// Not inlined, which leaves the registers to the frequent kinds of values.
    #[inline(never)]
    fn scan_other_value(&mut self, text: &'t [u8], depth: usize) -> Option<&'t [u8]> {
        match text {
            [b'0', rest @ ..] | [b'-', b'0', rest @ ..] => skip_fraction(rest),
            [b'-', b'1'..=b'9', rest @ ..] => skip_number(rest),
            [b't', b'r', b'u', b'e', rest @ ..] | [b'f', b'a', b'l', b's', b'e', rest @ ..] => Some(rest),
            [b'n', b'u', b'l', b'l', rest @ ..] => Some(rest),
            [b' ' | b'\n' | b'\r' | b'\t', rest @ ..] => self.scan_value(skip_blanks(rest), depth),
            _ => None,
        }
    }

    /// The rest of the object or list that was noted last.
    #[inline(never)]
    fn scan_container<const CLOSING: u8>(&mut self, text: &'t [u8], depth: usize) -> Option<&'t [u8]> {
        let first_inner = self.values.len();
        let mut rest = skip_blanks(text);
        if depth == DEPTH_MAX {
            return None;
        } else if let Some(rest) = rest.strip_prefix(&[CLOSING]) {
            return Some(rest);
        }
        loop {
            if CLOSING == b'}' {
                rest = skip_byte(rest, b'"')?;
                self.note(rest);
                rest = skip_byte(self.scan_string(rest)?, b':')?;
            } else {
                self.note(rest);
            }
            rest = self.scan_value(rest, depth + 1)?;
            match skip_byte(rest, b',') {
                Some(next) => rest = next,
                None => break,
            }
        }
        let descendants = (self.values.len() - first_inner) as u32;
        self.values[first_inner - 1].descendants = descendants;
        skip_byte(rest, CLOSING)
    }

    /// The rest of a string.
    #[inline(always)]
    fn scan_string(&mut self, mut text: &'t [u8]) -> Option<&'t [u8]> {
        while let Some((chunk, rest)) = text.split_first_chunk() {
            match find_special(chunk) {
                None => text = rest,
                Some(at) if chunk[at] == b'"' => return Some(&text[at + 1..]),
                Some(_) => break,
            }
        }
        std::hint::cold_path();
        skip_string(text, &mut self.has_escapes)
    }
}

/// The text behind a name that has escapes, if it reads as this one.
#[cold]
fn skip_escaped_name<'t>(text: &'t [u8], written: &'t [u8], name: &str) -> Option<&'t [u8]> {
    let mut is_escaped = false;
    let rest = skip_string(written, &mut is_escaped)?;
    let quoted = &text[text.len() - written.len() - 1..text.len() - rest.len()];
    (is_escaped && serde_json::from_slice::<String>(quoted).is_ok_and(|read| read == name)).then_some(rest)
}

#[cfg(test)]
mod tests;
