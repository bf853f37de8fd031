//! The value of `check`.

use akrida_document::node::{Entry, NodeValue};
use akrida_notice::Code;
use akrida_template::Template;
use akrida_text::excerpt::shown;
use regex::Regex;

use super::Decoder;
use super::cursor::Cursor;
use super::keys::{BODY_CHECK, CHECK, HEADER_CHECK, JSON_CHECK, URL_CHECK};
use crate::check::{Check, Comparison, HeaderExpectation, JsonExpectation, StatusRange};
use crate::final_url::UrlExpectation;
use crate::json_query::JsonQuery;
use crate::limits::{PATTERN_BYTES, PATTERN_WEIGHTS, PATTERNS_MAX, REQUEST_TIMEOUT_MAX};
use crate::model::ValueTemplate;

const STATUS: &str = "a status such as `404`, a class such as `2xx` or a range such as `200..299`";

impl<'n> Decoder<'n> {
    /// All checks of a request.
    pub(super) fn checks(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Check>> {
        let object = self.object(cursor, &CHECK)?;
        self.given_checks(object.given(CHECK.keys))
    }

    /// Checks by their keys.
    pub(super) fn given_checks(&mut self, given: Vec<(&'static str, Cursor<'n>)>) -> Option<Vec<Check>> {
        let checks = self.all(given, |decoder, (kind, at)| match kind {
            "status" => decoder.status_check(&at).map(|check| vec![check]),
            "header" => decoder.header_checks(&at),
            "body" => decoder.body_checks(&at),
            "regex" => decoder.body_patterns(&at),
            "json" => decoder.json_checks(&at),
            "xpath" => decoder.xpath_checks(&at),
            "url" => decoder.url_checks(&at),
            _ => decoder.time_check(&at).map(|check| vec![check]),
        })?;
        Some(checks.into_iter().flatten().collect())
    }

    fn status_check(&mut self, cursor: &Cursor<'n>) -> Option<Check> {
        let texts = self.texts(cursor, STATUS)?;
        if texts.is_empty() {
            self.problem(cursor, format!("found an empty list, expected {STATUS}"));
            return None;
        }
        let ranges = self.all(texts, |decoder, (at, text)| {
            let range = status_range(text);
            if range.is_none() {
                decoder.problem(&at, format!("invalid status {:?}, expected {STATUS}", shown(text)));
            }
            range
        })?;
        Some(Check::Status(ranges))
    }

    fn header_checks(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Check>> {
        let entries = self.entries(cursor, "an object of header names and what is expected of them")?;
        let checks = self.all(entries, |decoder, entry| {
            let at = cursor.entry(entry);
            let name = decoder.header_name(&at, &entry.key);
            let expected = decoder.header_expectations(&at);
            let name = name?;
            Some(expected?.into_iter().map(move |expected| Check::Header { name: name.clone(), expected }))
        })?;
        Some(checks.into_iter().flatten().collect())
    }

    fn header_expectations(&mut self, cursor: &Cursor<'n>) -> Option<Vec<HeaderExpectation>> {
        if !matches!(cursor.node.value, NodeValue::Map(_)) {
            let text = self.template(cursor, "a string or an object with equals, contains, regex or present")?;
            return Some(vec![HeaderExpectation::Equals(text)]);
        }
        let object = self.object(cursor, &HEADER_CHECK)?;
        self.all(object.given(HEADER_CHECK.keys), |decoder, (kind, at)| match kind {
            "equals" => decoder.template(&at, "a text").map(HeaderExpectation::Equals),
            "contains" => decoder.template(&at, "a text").map(HeaderExpectation::Contains),
            "regex" => decoder.pattern(&at).map(HeaderExpectation::Matches),
            _ => Some(if decoder.switch(&at)? { HeaderExpectation::Present } else { HeaderExpectation::Absent }),
        })
    }

    fn url_checks(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Check>> {
        let given = match cursor.node.value {
            NodeValue::Map(_) => self.object(cursor, &URL_CHECK)?.given(URL_CHECK.keys),
            _ => vec![("equals", cursor.clone())],
        };
        if given.is_empty() {
            self.problem(cursor, format!("expected one of the keys {}", URL_CHECK.keys.join(", ")));
            return None;
        }
        let given = self.all(given, |decoder, (kind, at)| match kind {
            "not_contains" => {
                let texts = decoder.texts(&at, "a string or a list of strings")?;
                Some(Vec::from_iter(texts.into_iter().map(|(at, _)| (kind, at))))
            }
            _ => Some(vec![(kind, at)]),
        })?;
        self.all(given.concat(), |decoder, (kind, at)| {
            let expected = match kind {
                "equals" => UrlExpectation::Equals(decoder.template(&at, "a path or a URL")?),
                "contains" => UrlExpectation::Contains(decoder.template(&at, "a text")?),
                "not_contains" => UrlExpectation::Lacks(decoder.template(&at, "a text")?),
                _ => UrlExpectation::Matches(decoder.pattern(&at)?),
            };
            let Some(allowed) = expected.find_literal_mistake() else { return Some(Check::Url(expected)) };
            decoder.wrong_kind(&at, allowed);
            None
        })
    }

    fn body_checks(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Check>> {
        if !matches!(cursor.node.value, NodeValue::Map(_)) {
            return self.body_texts(cursor, Check::BodyContains);
        }
        let object = self.object(cursor, &BODY_CHECK)?;
        let checks = self.all(object.given(BODY_CHECK.keys), |decoder, (kind, at)| match kind {
            "contains" => decoder.body_texts(&at, Check::BodyContains),
            _ => decoder.body_texts(&at, Check::BodyLacks),
        })?;
        Some(checks.into_iter().flatten().collect())
    }

    pub(super) fn body_texts(&mut self, cursor: &Cursor<'n>, check: fn(Template) -> Check) -> Option<Vec<Check>> {
        let texts = self.texts(cursor, "a string or a list of strings")?;
        self.all(texts, |decoder, (at, text)| {
            if text.is_empty() {
                decoder.problem(&at, "every body contains an empty string");
                return None;
            }
            decoder.compile(&at, text).map(check)
        })
    }

    pub(super) fn body_patterns(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Check>> {
        let texts = self.texts(cursor, "a regular expression or a list of them")?;
        self.all(texts, |decoder, (at, text)| decoder.body_pattern(&at, text).map(Check::BodyMatches))
    }

    pub(super) fn json_checks(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Check>> {
        let entries = self.entries(cursor, "an object of JSONPaths and what is expected there")?;
        let checks = self.all(entries, |decoder, entry| {
            let query = decoder.json_query_key(cursor, entry);
            let expected = decoder.json_expectations(&cursor.entry(entry));
            let query = query?;
            Some(expected?.into_iter().map(move |expected| Check::Json { query: query.clone(), expected }))
        })?;
        Some(checks.into_iter().flatten().collect())
    }

    fn xpath_checks(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Check>> {
        let entries = self.entries(cursor, "an object of XPath expressions and what is expected there")?;
        let checks = self.all(entries, |decoder, entry| {
            let at = cursor.entry(entry);
            let (query, expected) = (decoder.xpath_query(&at, &entry.key), decoder.json_expectations(&at));
            let (query, expected) = (query?, expected?);
            let is_about_nodes = |one: &_| matches!(one, JsonExpectation::Exists | JsonExpectation::Absent);
            if !query.selects_nodes() && expected.iter().any(is_about_nodes) {
                decoder.problem(&at, "`exists` needs nodes, and this expression always has a value: use `equals`");
                return None;
            }
            Some(expected.into_iter().map(move |expected| Check::XPath { query: query.clone(), expected }))
        })?;
        Some(checks.into_iter().flatten().collect())
    }

    fn json_query_key(&mut self, cursor: &Cursor<'n>, entry: &'n Entry) -> Option<JsonQuery> {
        match JsonQuery::parse(&entry.key) {
            Ok(query) => Some(query),
            Err(reason) => {
                let message = format!("invalid JSONPath {:?}: {reason}", shown(&entry.key));
                self.problems.add(entry.at, &cursor.key_path(&entry.key), message);
                None
            }
        }
    }

    fn json_expectations(&mut self, cursor: &Cursor<'n>) -> Option<Vec<JsonExpectation>> {
        if !matches!(cursor.node.value, NodeValue::Map(_)) {
            return self.value(cursor).map(|value| vec![JsonExpectation::Equals(value)]);
        }
        let object = self.object(cursor, &JSON_CHECK)?;
        self.all(object.given(JSON_CHECK.keys), |decoder, (kind, at)| match kind {
            "equals" => decoder.value(&at).map(JsonExpectation::Equals),
            "contains" => decoder.template(&at, "a text").map(JsonExpectation::Contains),
            "regex" => decoder.pattern(&at).map(JsonExpectation::Matches),
            "exists" => Some(if decoder.switch(&at)? { JsonExpectation::Exists } else { JsonExpectation::Absent }),
            operator => Some(JsonExpectation::Compares(Comparison::parse(operator)?, decoder.bound(&at)?)),
        })
    }

    fn bound(&mut self, cursor: &Cursor<'n>) -> Option<ValueTemplate> {
        if matches!(cursor.node.value, NodeValue::Number(..) | NodeValue::Text(_)) {
            return self.value(cursor);
        }
        self.wrong_kind(cursor, "a finite number or a string");
        None
    }

    fn time_check(&mut self, cursor: &Cursor<'n>) -> Option<Check> {
        let limit = self.duration(cursor, "a duration such as `500ms`", REQUEST_TIMEOUT_MAX)?;
        if limit.is_zero() {
            self.problem(cursor, "the limit must be greater than 0");
            return None;
        }
        Some(Check::Time(limit))
    }

    fn pattern(&mut self, cursor: &Cursor<'n>) -> Option<Regex> {
        let text = self.text(cursor, "a regular expression")?;
        self.compile_pattern(cursor, text, |bytes| {
            regex::RegexBuilder::new(text).size_limit(bytes).dfa_size_limit(2 * bytes).build()
        })
    }

    /// A pattern for bodies, which need not be UTF-8.
    pub(super) fn body_pattern(&mut self, cursor: &Cursor<'n>, text: &str) -> Option<regex::bytes::Regex> {
        self.compile_pattern(cursor, text, |bytes| {
            regex::bytes::RegexBuilder::new(text).size_limit(bytes).dfa_size_limit(2 * bytes).build()
        })
    }

    /// Compiled patterns can be large, so a scenario has a budget for all of them. `build` takes a limit in bytes.
    fn compile_pattern<R>(
        &mut self,
        cursor: &Cursor<'n>,
        text: &str,
        build: impl Fn(usize) -> Result<R, regex::Error>,
    ) -> Option<R> {
        if text.split(r"\\").any(|part| part.contains(r"\<") || part.contains(r"\>")) {
            let meaning =
                r"`\<` and `\>` are word boundaries here; write `<` and `>` for brackets, or `\b{start}` and `\b{end}`";
            self.raise(Code::ValueAmbiguous, cursor, meaning.to_owned());
        }
        let earlier = self.patterns;
        let mut reason = "it is too large; a class such as [0-9A-Za-z_] is much smaller than \\w".to_owned();
        for weight in PATTERN_WEIGHTS {
            self.patterns = earlier + weight;
            if self.patterns > PATTERNS_MAX {
                let large = "one with many `\\w` counts as several";
                self.problem(cursor, format!("the scenario has more than {PATTERNS_MAX} regular expressions; {large}"));
                return None;
            }
            match build(weight * PATTERN_BYTES) {
                Ok(pattern) => return Some(pattern),
                Err(regex::Error::CompiledTooBig(_)) => {}
                Err(error) => {
                    let full = error.to_string();
                    full.lines().last().unwrap_or(&full).trim_start_matches("error: ").clone_into(&mut reason);
                    break;
                }
            }
        }
        self.problem(cursor, format!("invalid regular expression {:?}: {reason}", shown(text)));
        None
    }
}

fn status_range(text: &str) -> Option<StatusRange> {
    let code = |text: &str| text.trim().parse::<u16>().ok().filter(|code| (100..=999).contains(code));
    if let Some(class) = text.trim().strip_suffix("xx").or_else(|| text.trim().strip_suffix("XX")) {
        let hundreds = class.parse::<u16>().ok().filter(|class| (1..=9).contains(class) && text.trim().len() == 3)?;
        return Some(StatusRange { low: hundreds * 100, high: hundreds * 100 + 99 });
    }
    let (low, high) = match text.split_once("..") {
        Some((low, high)) => (code(low)?, code(high)?),
        None => (code(text)?, code(text)?),
    };
    (low <= high).then_some(StatusRange { low, high })
}
