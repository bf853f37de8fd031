//! Extractions: variables taken from a response.

use std::sync::Arc;

use akrida_markup::{ElementRef, Selector, TOO_MANY_MATCHES, XPathQuery, collect_matches, find_attribute};
use akrida_model::limits::ERROR_TEXT_CHARS_MAX;
use akrida_text::excerpt::cut_text;
use minijinja::Value;
use regex::bytes::Regex as BytesRegex;

use crate::body::ParsedBody;
use crate::json_query::JsonQuery;
use crate::response::{Field, ResponseView};

/// One extraction from a response.
#[derive(Clone, Debug)]
pub struct Extract {
    /// The variable that is set.
    pub variable: Arc<str>,
    /// Where its value is found.
    pub from: ExtractFrom,
    /// Whether the value is a list of all matches, or the first; without it, that depends on the source.
    pub all: Option<bool>,
    /// The value when nothing is found; without one, finding nothing fails the sample.
    pub default: Option<Value>,
}

/// The source of an extraction.
#[derive(Clone, Debug)]
pub enum ExtractFrom {
    /// A JSONPath in the body; the value keeps its type, several values become a list.
    Json(JsonQuery),
    /// A group of the first match of a pattern in the body.
    Regex {
        pattern: BytesRegex,
        /// The group, 0 for the whole match.
        group: usize,
    },
    /// The first element of the HTML or XML that a CSS selector finds.
    Css {
        /// The selector as it was written.
        source: Arc<str>,
        /// The compiled selector.
        selector: Selector,
        /// The attribute to take; the trimmed text of the element when there is none.
        attribute: Option<Arc<str>>,
    },
    /// The text of the first node that an XPath expression finds, or the value that it calculates.
    XPath(XPathQuery),
    /// The header of this name, its lines joined.
    Header(Arc<str>),
    /// A group of the first match of a pattern in it.
    HeaderPart {
        /// The name of the header.
        name: Arc<str>,
        pattern: BytesRegex,
        /// The group, 0 for the whole match.
        group: usize,
    },
    /// A cookie that this response sets.
    Cookie(Arc<str>),
    /// The status code, a number.
    Status,
}

impl ExtractFrom {
    /// Whether it searches the body.
    #[must_use]
    pub fn reads_body(&self) -> bool {
        !matches!(self, Self::Header(_) | Self::HeaderPart { .. } | Self::Cookie(_) | Self::Status)
    }
}

impl Extract {
    /// Takes the value from a response and its body.
    ///
    /// # Errors
    /// Why there is no value, in at most [`ERROR_TEXT_CHARS_MAX`] characters. A default prevents that, unless the
    /// body was searched and is truncated, not decoded, or markup that cannot be parsed.
    pub fn apply(&self, response: &ResponseView<'_>, body: &ParsedBody<'_>) -> Result<Value, String> {
        let found = match &self.from {
            _ if self.all == Some(true) => self.find_all(body),
            ExtractFrom::Json(query) => self.find_json(query, body),
            ExtractFrom::XPath(query) => from_xpath(query, body),
            ExtractFrom::Regex { pattern, group } => from_regex(pattern, *group, body),
            ExtractFrom::Css { source, selector, attribute } => from_css(source, selector, attribute.as_deref(), body),
            ExtractFrom::Header(name) => header(response, name).map(|field| Value::from(field.value())),
            ExtractFrom::HeaderPart { name, pattern, group } => header(response, name).and_then(|field| {
                let value = field.candidates().find(|line| pattern.is_match(line.as_bytes())).unwrap_or(field.value());
                group_of(pattern, *group, value.as_bytes(), || {
                    format!("{:?} does not match header {name}", pattern.as_str())
                })
            }),
            ExtractFrom::Cookie(name) => response
                .headers
                .set_cookie(name)
                .map(Value::from)
                .ok_or_else(|| format!("response sets no cookie {name}")),
            ExtractFrom::Status => Ok(Value::from(response.status)),
        };
        match (found, &self.default) {
            // The reason quotes the query.
            (Err(reason), Some(_))
                if self.from.reads_body()
                    && let Some(note) = body.doubt_about_query(&reason) =>
            {
                Err(cut_text(&format!("cannot extract {}: {reason}{note}", self.variable), ERROR_TEXT_CHARS_MAX))
            }
            (Ok(value), _) => Ok(value),
            // A default stands for "it is not there", which is not known of a body that was not read in full.
            (Err(reason), Some(default)) if reason != TOO_MANY_MATCHES && self.has_searched_all(body) => {
                Ok(default.clone())
            }
            (Err(reason), _) => {
                Err(cut_text(&format!("cannot extract {}: {reason}", self.variable), ERROR_TEXT_CHARS_MAX))
            }
        }
    }

    fn has_searched_all(&self, body: &ParsedBody<'_>) -> bool {
        let reads_markup = matches!(self.from, ExtractFrom::Css { .. } | ExtractFrom::XPath(_));
        !self.from.reads_body() || (body.is_seen_whole() && (!reads_markup || body.markup().is_ok()))
    }

    fn find_json(&self, query: &JsonQuery, body: &ParsedBody<'_>) -> Result<Value, String> {
        let found = match self.all {
            None => body.find(query)?.or_else(|| body.empty_list(query).filter(|_| self.default.is_none())),
            Some(_) => query.find_all(body.json()?).into_iter().next(),
        };
        found.ok_or_else(|| format!("{} found nothing", query.source()))
    }

    /// The list of all matches in the body, or the default in place of an empty one.
    fn find_all(&self, body: &ParsedBody<'_>) -> Result<Value, String> {
        if !body.is_seen_whole() {
            return Err(format!("not all matches can be found in the body{}", body.unseen_note()));
        }
        let found: Vec<Value> = match &self.from {
            ExtractFrom::Json(query) => query.find_all(body.json()?),
            ExtractFrom::XPath(query) => query.find(body.markup()?, usize::MAX)?,
            ExtractFrom::Css { selector, attribute, .. } => {
                let elements = body.markup()?.select(selector);
                collect_matches(elements.filter_map(|element| value_of(element, attribute.as_deref())).map(Ok))?
            }
            ExtractFrom::Regex { pattern, group } => {
                let groups = pattern.captures_iter(body.text_bytes()).filter_map(|captures| captures.get(*group));
                collect_matches(groups.map(|matched| text_of(pattern, matched.as_bytes())))?
            }
            ExtractFrom::Header(_) | ExtractFrom::HeaderPart { .. } | ExtractFrom::Cookie(_) | ExtractFrom::Status => {
                Vec::new()
            }
        };
        Ok(self.default.clone().filter(|_| found.is_empty()).unwrap_or_else(|| Value::from(found)))
    }
}

fn header<'r>(response: &ResponseView<'r>, name: &str) -> Result<Field<'r>, String> {
    Field::find(response.headers, name).ok_or_else(|| format!("header {name} is missing"))
}

fn from_xpath(query: &XPathQuery, body: &ParsedBody<'_>) -> Result<Value, String> {
    // A count or a sum over a part of the body would be wrong.
    let found = query.find(body.markup()?, 1)?.pop().filter(|_| query.selects_nodes() || body.is_seen_whole());
    found.ok_or_else(|| format!("{} found nothing{}", query.source(), body.unseen_note()))
}

fn from_regex(pattern: &BytesRegex, group: usize, body: &ParsedBody<'_>) -> Result<Value, String> {
    group_of(pattern, group, body.text_bytes(), || {
        format!("{:?} does not match the body{}", pattern.as_str(), body.unseen_note())
    })
}

fn group_of(
    pattern: &BytesRegex,
    group: usize,
    text: &[u8],
    no_match: impl FnOnce() -> String,
) -> Result<Value, String> {
    let captures = pattern.captures(text).ok_or_else(no_match)?;
    let matched = captures.get(group).ok_or_else(|| format!("group {group} of {:?} took no part", pattern.as_str()))?;
    text_of(pattern, matched.as_bytes())
}

fn text_of(pattern: &BytesRegex, matched: &[u8]) -> Result<Value, String> {
    std::str::from_utf8(matched)
        .map(Value::from)
        .map_err(|_| format!("what {:?} matches is not UTF-8", pattern.as_str()))
}

fn from_css(
    source: &str,
    selector: &Selector,
    attribute: Option<&str>,
    body: &ParsedBody<'_>,
) -> Result<Value, String> {
    let element = body
        .markup()?
        .select(selector)
        .next()
        .ok_or_else(|| format!("{source:?} finds no element{}", body.unseen_note()))?;
    value_of(element, attribute)
        .ok_or_else(|| format!("element {source:?} has no attribute {}", attribute.unwrap_or_default()))
}

fn value_of(element: ElementRef<'_>, attribute: Option<&str>) -> Option<Value> {
    match attribute {
        None => Some(Value::from(element.text().collect::<String>().trim())),
        Some(name) => find_attribute(element, name).map(Value::from),
    }
}

#[cfg(test)]
mod tests {
    /// The scenario is shared by the arbiters of a process.
    #[test]
    fn a_scenario_can_be_shared_between_threads() {
        fn shared<T: Send + Sync>() {}
        shared::<crate::model::Scenario>();
    }
}
