//! Collapses the varying parts of a failure's text, so that failures with one cause have one pattern.

use std::collections::{BTreeMap, BTreeSet};

use crate::excerpt::cut_text;

/// Stands for a part that varies.
pub const WILDCARD: &str = "<*>";

/// What follows rarely tells causes apart, and a text that was cut ends anywhere.
const PATTERN_CHARS_MAX: usize = 200;

/// So many patterns that differ only in their middle, their start or their end are one.
const VARIANTS_MIN: usize = 8;

/// Words after which a number is a code, and names the cause.
const BEFORE_CODES: [&str; 7] = ["status", "code", "http", "errno", "error", "statuscode", "ora"];

/// Words after which a number is a code if it is a usual HTTP status.
const BEFORE_STATUSES: [&str; 8] = ["", "was", "got", "returned", "response", "received", "expected", "or"];

/// Words with a digit that name a thing.
const TERMS: [&str; 10] = ["utf-8", "h2", "oauth2", "ipv4", "ipv6", "x509", "s3", "base64", "urllib3", "psycopg2"];

/// The text with [`WILDCARD`] for numbers, ids, times and addresses. Codes, such as an HTTP status, stay.
#[must_use]
pub fn collapse(text: &str) -> String {
    let (mut pattern, mut rest) = (String::with_capacity(text.len()), text);
    // The words before this one, nearest first.
    let mut before = [""; 2];
    while let Some(start) = rest.find(|next: char| next.is_ascii_alphanumeric()) {
        let (gap, word) = (&rest[..start], take_word(&rest[start..]));
        rest = &rest[start + word.len()..];
        // A path such as `$.lines[0].sku2` names a check.
        let is_in_path = gap.ends_with("$.") || gap.ends_with("].") || (gap == "[" && rest.starts_with(']'));
        let stays = is_in_path || !is_varying(word) || is_code(word, before, rest);
        pattern.extend([gap, if stays { word } else { WILDCARD }]);
        before = [word, before[0]];
    }
    pattern.push_str(rest);
    cut_text(&pattern, PATTERN_CHARS_MAX)
}

/// The patterns of one endpoint. Many that begin and end alike become one, with [`WILDCARD`] for the words between, such as
/// a customer's name.
pub fn generalize<'p>(patterns: impl Iterator<Item = &'p str> + Clone) -> Vec<String> {
    let mut general = BTreeMap::new();
    for (first, last) in [(1, 1), (2, 0), (0, 2)] {
        let mut alike = BTreeMap::<_, BTreeSet<&str>>::new();
        for pattern in patterns.clone().filter(|pattern| !general.contains_key(pattern)) {
            let words = Vec::from_iter(pattern.split(is_separator).filter(|word| !word.is_empty()));
            let statuses =
                Vec::from_iter(words.iter().copied().filter(|word| word.len() == 3 && word.parse::<u16>().is_ok()));
            if words.len() > 2 {
                let ends = [&words[..first], &words[words.len() - last..]].concat();
                alike.entry((ends, statuses)).or_default().insert(pattern);
            }
        }
        for variants in alike.into_values().filter(|variants| variants.len() >= VARIANTS_MIN) {
            let common = align(variants.iter().copied()).unwrap_or_else(|| join_ends(&variants));
            general.extend(variants.into_iter().map(|pattern| (pattern, common.clone())));
        }
    }
    patterns.map(|pattern| general.get(pattern).map_or(pattern, |common| common).to_owned()).collect()
}

/// What texts have in common, with [`WILDCARD`] for each word in which they differ; `None` unless only words differ.
pub fn align<'t>(mut texts: impl Iterator<Item = &'t str>) -> Option<String> {
    let mut common = split_words(texts.next()?);
    for words in texts.map(split_words) {
        if !words.iter().map(|(gap, _)| gap).eq(common.iter().map(|(gap, _)| gap)) {
            return None;
        }
        common.iter_mut().zip(words).filter(|(known, new)| **known != *new).for_each(|(known, _)| known.1 = WILDCARD);
    }
    Some(common.into_iter().flat_map(<[&str; 2]>::from).collect())
}

/// Each word or wildcard, after what precedes it. The last word is empty.
fn split_words(mut text: &str) -> Vec<(&str, &str)> {
    let mut words = Vec::new();
    let is_start =
        |rest: &str| rest.starts_with(|next: char| next.is_ascii_alphanumeric()) || rest.starts_with(WILDCARD);
    while let Some((start, _)) = text.char_indices().find(|(at, _)| is_start(&text[*at..])) {
        let word = if text[start..].starts_with(WILDCARD) { WILDCARD } else { take_word(&text[start..]) };
        words.push((&text[..start], word));
        text = &text[start + word.len()..];
    }
    words.push((text, ""));
    words
}

fn is_separator(character: char) -> bool {
    !character.is_alphanumeric() && !"-_".contains(character)
}

/// The words with which all of these begin and end.
fn join_ends(variants: &BTreeSet<&str>) -> String {
    let one = variants.first().copied().unwrap_or_default();
    let separators = || one.char_indices().filter(|(_, character)| is_separator(*character));
    let starts = separators().map(|(at, separator)| &one[..at + separator.len_utf8()]);
    let start = starts.take_while(|start| variants.iter().all(|all| all.starts_with(start))).last().unwrap_or("");
    let mut ends = separators().map(|(at, _)| &one[at..]);
    let end = ends.find(|end| variants.iter().all(|all| all[start.len()..].ends_with(end))).unwrap_or("");
    [start, WILDCARD, end].concat()
}

/// Letters and digits, with the marks that join them in ids, addresses, times and decimals.
fn take_word(text: &str) -> &str {
    let bytes = text.as_bytes();
    let is_part = |at: usize| match bytes[at] {
        b'-' | b'_' | b'.' | b'@' | b'+' => bytes.get(at + 1).is_some_and(u8::is_ascii_alphanumeric),
        b':' | b',' => bytes[at - 1].is_ascii_digit() && bytes.get(at + 1).is_some_and(u8::is_ascii_digit),
        byte => byte.is_ascii_alphanumeric(),
    };
    &text[..(1..bytes.len()).find(|at| !is_part(*at)).unwrap_or(bytes.len())]
}

fn is_varying(word: &str) -> bool {
    if word.bytes().any(|byte| byte.is_ascii_digit()) {
        let is_status_class = word.len() == 3 && word.ends_with("xx");
        return !is_status_class && !is_one_of(&TERMS, word.split('.').next().unwrap_or(word));
    }
    // An id may happen to have no digit.
    let humps = word.as_bytes().windows(2).filter(|pair| pair[0].is_ascii_lowercase() && pair[1].is_ascii_uppercase());
    let is_random = word.bytes().all(|byte| byte.is_ascii_hexdigit()) || 5 * humps.count() > word.len();
    word.contains('@') || (word.len() >= 8 && is_random)
}

fn is_code(word: &str, before: [&str; 2], after: &str) -> bool {
    let (name, digits) = word.split_once('-').unwrap_or((before[0], word));
    let Some(number) = digits.parse::<u32>().ok().filter(|_| digits.len() <= 5) else { return false };
    let names_code = |name: &str| is_one_of(&BEFORE_CODES, name.rsplit(['.', '_']).next().unwrap_or(name));
    let is_status = digits == word && matches!(number, 200..=206 | 301..=308 | 400..=431 | 499..=511 | 520..=530);
    let has_reason_phrase = after.strip_prefix(' ').is_some_and(|next| next.starts_with(char::is_uppercase));
    names_code(name)
        || (name == "was" && names_code(before[1]))
        || (is_status && (is_one_of(&BEFORE_STATUSES, name) || has_reason_phrase))
}

fn is_one_of(words: &[&str], word: &str) -> bool {
    words.iter().any(|one| one.eq_ignore_ascii_case(word))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn what_varies_is_collapsed() {
        for (text, pattern) in [
            (r#"$.errors was [{"m":"no stock, request 9e3779b1"}]"#, r#"$.errors was [{"m":"no stock, request <*>"}]"#),
            ("order 404 of ann@shop.example is late by 1.5s", "order <*> of <*> is late by <*>"),
            ("at 2026-03-02T09:14:07.2Z: 0b7e4c1a-9f3d-4e21-8a55-1c2d3e4f5a6b", "at <*>: <*>"),
            ("no route to 10.0.0.7:8080, trace deadbeef, key qWeRtYuIoP", "no route to <*>, trace <*>, key <*>"),
            (
                "HTTPError('500 Server Error: Oops for url: /orders/1007')",
                "HTTPError('500 Server Error: Oops for url: /orders/<*>')",
            ),
            ("$.lines[0].sku2 was 17, expected 3", "$.lines[0].sku2 was <*>, expected <*>"),
        ] {
            assert_eq!(collapse(text), pattern);
        }
    }

    #[test]
    fn what_names_a_cause_stays() {
        for text in [
            "status was 200, expected 3xx or 404",
            "BadStatusCode('/pay', code=503)",
            "Got 429",
            "[Errno 111] Connection refused",
            "$.error.code was 1007",
            "urllib3.exceptions.ReadTimeoutError: ORA-00942 is not valid UTF-8",
            "ConnectionRefusedError: für später",
        ] {
            assert_eq!(collapse(text), text);
        }
    }

    #[test]
    fn many_names_are_one_pattern_and_many_statuses_are_not() {
        let names = ["ann", "bo", "cy", "dee", "eli", "flo", "gus", "hé"].map(|name| format!("no user '{name}'"));
        assert_eq!(generalize(names.iter().map(|name| &**name)), ["no user '<*>'"; 8]);
        assert_eq!(generalize(names[1..].iter().map(|name| &**name)), names[1..]);
        let mut texts = Vec::from_iter(
            names.iter().map(|name| format!("Customer {0} {0}son is locked", name[9..].trim_end_matches('\''))),
        );
        texts.push("Customer service is down".to_owned());
        let general = BTreeSet::from_iter(generalize(texts.iter().map(|text| &**text)));
        assert_eq!(Vec::from_iter(general), ["Customer <*> is locked", "Customer service is down"]);
        let statuses = Vec::from_iter((400..420).map(|status| format!("status was {status}")));
        assert_eq!(generalize(statuses.iter().map(|status| &**status)), statuses);
    }

    #[test]
    fn aligned_texts_keep_every_word_that_they_share() {
        let texts = ["at :8080/t/issue2, not issue1", "at :8080/t/issue3, not issue1", "at :8080/t/<*>, not issue1"];
        assert_eq!(align(texts.into_iter()).as_deref(), Some("at :8080/t/<*>, not issue1"));
        assert_eq!(align(["no user a", "no user a b"].into_iter()), None);
    }

    proptest! {
        #[test]
        fn every_id_gives_the_same_pattern(id in "[0-9a-f]{8}|[0-9]{1,12}|req_[0-9][0-9A-Za-z]{12}") {
            prop_assert_eq!(collapse(&format!("request {id} failed")), "request <*> failed");
        }

        #[test]
        fn a_pattern_of_any_text_is_short(text in r"[é1aB:,@$. \[\]-]{0,400}") {
            prop_assert!(collapse(&text).chars().count() <= PATTERN_CHARS_MAX);
        }
    }
}
