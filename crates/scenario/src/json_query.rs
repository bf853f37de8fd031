//! JSONPath queries, compiled once.

use std::str::Chars;
use std::sync::Arc;

use minijinja::Value;
use serde_json_path::JsonPath;

use crate::json_document::JsonDocument;
use crate::json_outline::Step;
use crate::limits::{JSONPATH_BRACKETS_MAX, JSONPATH_FILTERS_MAX};

/// A JSONPath query (RFC 9535).
#[derive(Clone, Debug)]
pub struct JsonQuery {
    source: Arc<str>,
    path: JsonPath,
    /// The steps of a query that leads to one place at most.
    steps: Option<Arc<[Step]>>,
    shape: Shape,
}

impl JsonQuery {
    /// Compiles a query.
    ///
    /// # Errors
    /// Why the text is not a JSONPath.
    pub fn parse(source: &str) -> Result<Self, String> {
        if !source.starts_with('$') {
            return Err("it does not begin with $".to_owned());
        }
        let count = |wanted: &[char]| source.chars().filter(|character| wanted.contains(character)).count();
        // The parser's time grows with nested filters, and its stack with brackets.
        if count(&['?']) > JSONPATH_FILTERS_MAX || count(&['(', '[']) > JSONPATH_BRACKETS_MAX {
            return Err(format!(
                "it has more than {JSONPATH_FILTERS_MAX} filters or more than {JSONPATH_BRACKETS_MAX} brackets"
            ));
        }
        let path = JsonPath::parse(source).map_err(|error| error.to_string())?;
        Ok(Self { source: source.into(), path, steps: steps(source).map(Into::into), shape: shape_of(source) })
    }

    /// The query as it was written.
    #[must_use]
    pub fn source(&self) -> &str {
        &self.source
    }

    /// The steps to the single location that the query selects, if it is that simple.
    pub(super) fn steps(&self) -> Option<&[Step]> {
        self.steps.as_deref()
    }

    /// Whether it gives a value for one match and a list for several, as a filter and `..` do.
    pub(crate) fn has_varying_shape(&self) -> bool {
        matches!(self.shape, Shape::Varying)
    }

    /// What the query finds: a list of the values when it finds several or asks for a list, else the value; `None` when
    /// it finds nothing.
    pub(super) fn find(&self, document: &JsonDocument) -> Option<Value> {
        let mut found = self.find_all(document);
        match found.len() {
            0 => None,
            1 if !matches!(self.shape, Shape::List { .. }) => found.pop(),
            _ => Some(Value::from(found)),
        }
    }

    /// Every match, in order.
    pub(super) fn find_all(&self, document: &JsonDocument) -> Vec<Value> {
        document.query(&self.path, &self.source)
    }

    /// Whether it asks for a list, of a list or an object that the document has. Then no match is an empty list, and
    /// not a sign of the wrong document.
    pub(super) fn lists_collection_of(&self, document: &JsonDocument) -> bool {
        matches!(&self.shape, Shape::List { collection } if document.has_collection(collection))
    }
}

/// What a query gives.
#[derive(Clone, Debug)]
enum Shape {
    /// A value: it has only names and indexes.
    Value,
    /// A list however many matches there are: it has `[*]`, `.*`, `[1:3]` or `[0,2]`. Who counts the accounts of a
    /// customer must not count the letters of the only one.
    List {
        /// The query up to the first segment that can match several times.
        collection: JsonPath,
    },
    /// A value or a list. A filter usually selects one element.
    Varying,
}

/// The shape of a valid JSONPath.
fn shape_of(source: &str) -> Shape {
    let mut characters = source.chars();
    let (mut open, mut segment) = (0_i32, 0);
    // How many brackets are open within the filter.
    let mut filter: Option<i32> = None;
    // Where the first filter or `..` begins.
    let mut varying: Option<usize> = None;
    while let Some(character) = characters.next() {
        if open == 0 && matches!(character, '[' | '.') {
            segment = source.len() - characters.as_str().len() - 1;
        }
        match character {
            '\'' | '"' => skip_quoted(&mut characters, character),
            '[' => open += 1,
            ']' => {
                filter = filter.filter(|within| *within < open);
                open -= 1;
            }
            '?' => (filter, varying) = (filter.or(Some(open)), varying.or(Some(segment))),
            '.' if open == 0 && characters.as_str().starts_with('.') => varying = varying.or(Some(segment)),
            '*' | ':' | ',' if filter.is_none() => {
                let collection = JsonPath::parse(source[..varying.unwrap_or(segment)].trim_end());
                return Shape::List { collection: collection.unwrap_or_default() };
            }
            _ => {}
        }
    }
    if varying.is_some() { Shape::Varying } else { Shape::Value }
}

fn skip_quoted(characters: &mut Chars<'_>, quote: char) {
    while let Some(character) = characters.next().filter(|character| *character != quote) {
        if character == '\\' {
            characters.next();
        }
    }
}

/// The steps of a valid JSONPath such as `$.a[0]['b']`; `None` if anything else is in it.
fn steps(source: &str) -> Option<Vec<Step>> {
    let mut rest = source.strip_prefix('$').filter(|rest| !rest.is_empty())?;
    let mut steps = Vec::new();
    while !rest.is_empty() {
        let (step, after) = if let Some(name) = rest.strip_prefix('.') {
            let end = name.find(|c: char| !c.is_ascii_alphanumeric() && c != '_' && c.is_ascii()).unwrap_or(name.len());
            (Step::Member(name[..end].into()), &name[end..])
        } else {
            let (inner, after) = bracketed(rest.strip_prefix('[')?)?;
            (inner, after.strip_prefix(']')?)
        };
        if matches!(&step, Step::Member(name) if name.is_empty() && rest.starts_with('.')) {
            return None;
        }
        steps.push(step);
        rest = after;
    }
    Some(steps)
}

/// What begins behind an opening bracket: a quoted name without escapes, or an index from the front.
fn bracketed(text: &str) -> Option<(Step, &str)> {
    if let Some(quote @ ('\'' | '"')) = text.chars().next() {
        let (name, after) = text[1..].split_once(quote)?;
        return (!name.contains('\\')).then(|| (Step::Member(name.into()), after));
    }
    let end = text.find(|c: char| !c.is_ascii_digit())?;
    Some((Step::Element(text[..end].parse().ok()?), &text[end..]))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn find_in(document: &serde_json::Value, path: &str) -> Option<serde_json::Value> {
        let document = JsonDocument::parse(&document.to_string()).expect("JSON");
        JsonQuery::parse(path).expect("valid").find(&document).map(|found| json!(found))
    }

    #[test]
    fn one_hit_is_a_value_and_several_are_a_list() {
        let document = json!({"id": 3, "items": [{"n": "a"}, {"n": "b"}], "none": null});
        let find = |path: &str| find_in(&document, path);
        assert_eq!(find("$.id"), Some(json!(3)));
        assert_eq!(find("$.items[*].n"), Some(json!(["a", "b"])));
        assert_eq!(find("$.none"), Some(json!(null)));
        assert_eq!(find("$.missing"), None);
        assert!(JsonQuery::parse("id").is_err());
    }

    #[test]
    fn a_query_for_several_places_finds_a_list_also_of_one() {
        let document = json!({"items": [{"n": "a*", "t": [1]}], "a,b": 2, "c'*": 3});
        let find = |path: &str| find_in(&document, path);
        for path in ["$.items[*].n", "$.items.*.n", "$.items[0:2].n", "$['items'][0,5].n", "$.items[?@.n=='a*'].t[*]"] {
            assert!(find(path).is_some_and(|found| found.is_array()), "{path}");
        }
        for path in ["$.items[?@.n=='a*'].n", "$.items[?@.t[*]].n", "$['a,b']", "$[\"c'*\"]", "$['c\\'*']", "$..n"] {
            assert!(find(path).is_some_and(|found| !found.is_array()), "{path}");
        }
        assert_eq!(find("$.nothing[*]"), None);
    }

    #[test]
    fn queries_that_would_take_the_parser_too_far_are_refused() {
        for (open, close) in [("(", ")"), ("!(", ")"), ("@[?", "]"), ("value(", ")")] {
            let query = format!("$[?{}@.a{}]", open.repeat(1_000), close.repeat(1_000));
            assert!(JsonQuery::parse(&query).is_err(), "{open}");
        }
        assert!(JsonQuery::parse(&format!("${}", "[0]".repeat(60))).is_ok());
    }

    #[test]
    fn only_queries_that_lead_to_one_place_have_steps() {
        let steps = |path: &str| JsonQuery::parse(path).expect("valid").steps().map(<[Step]>::to_vec);
        let member = |name: &str| Step::Member(name.into());
        assert_eq!(steps("$.a.b_1[0]"), Some(vec![member("a"), member("b_1"), Step::Element(0)]));
        assert_eq!(steps("$['a b'][\"c'\"].é"), Some(vec![member("a b"), member("c'"), member("é")]));
        for path in ["$", "$.*", "$..a", "$[-1]", "$[0:2]", "$['a','b']", "$[?@.a]", "$['a\\'b']", "$[ 0 ]", "$ .a"] {
            assert_eq!(steps(path), None, "{path}");
        }
    }
}
