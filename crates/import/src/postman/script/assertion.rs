//! Translates assertions of a script, in the words of Chai and of Postman, to checks.

use std::cmp::Ordering;

use akrida_draft::text::literal;
use serde_json::{Map, Value};

use super::evaluate::header_name;
use super::parser::{Expression, Statement};
use super::term::Term;
use super::{Translator, json_filter};
use crate::json::with_texts;

/// Words of a chain that mean nothing.
const FILLERS: &[&str] =
    &["to", "be", "been", "is", "that", "which", "and", "has", "have", "with", "at", "deep", "own"];

/// `pm.response.to.be.NAME`, with the first and the last status of each.
const STATUS_NAMES: &[(&str, u16, u16)] = &[
    ("ok", 200, 200),
    ("success", 200, 299),
    ("accepted", 202, 202),
    ("redirection", 300, 399),
    ("badRequest", 400, 400),
    ("unauthorized", 401, 401),
    ("forbidden", 403, 403),
    ("notFound", 404, 404),
    ("rateLimited", 429, 429),
    ("clientError", 400, 499),
    ("serverError", 500, 599),
    ("error", 400, 599),
];

/// A word of a chain, with its arguments if it is called.
type Link<'e> = (&'e str, &'e [Expression]);

/// What an assertion is about.
pub(super) enum Subject<'e> {
    /// `pm.response.to…`
    Response,
    /// `pm.expect(value).to…`
    Value(&'e Expression),
}

/// Splits an assertion into its subject and its words; `None` for any other expression.
pub(super) fn chain(expression: &Expression) -> Option<(Subject<'_>, Vec<Link<'_>>)> {
    let (member, arguments) = match expression {
        Expression::Call(callee, arguments) => (&**callee, &arguments[..]),
        _ => (expression, &[][..]),
    };
    match (member.dotted_name().as_deref(), member) {
        (Some("pm.response.to"), _) => Some((Subject::Response, Vec::new())),
        (Some("pm.expect"), _) => Some((Subject::Value(arguments.first()?), Vec::new())),
        (_, Expression::Member(object, word)) => {
            let (subject, mut links) = chain(object)?;
            links.push((word.as_str()?, arguments));
            Some((subject, links))
        }
        _ => None,
    }
}

impl Translator<'_> {
    /// The conditions that a chain asserts.
    pub(super) fn conditions(&mut self, subject: &Subject<'_>, links: &[Link<'_>]) -> Option<Vec<Term>> {
        let mut value = match subject {
            Subject::Value(value) if value.dotted_name().as_deref() != Some("pm.response") => {
                Some(self.evaluate(value)?)
            }
            _ => None,
        };
        let (mut conditions, mut is_negated) = (Vec::new(), false);
        for (word, arguments) in links.iter().filter(|(word, _)| !FILLERS.contains(word)) {
            if *word == "not" {
                is_negated = true;
                continue;
            }
            let arguments = self.evaluate_all(arguments)?;
            let condition = match &mut value {
                Some(value) => of_value(value, word, &arguments)?,
                None => of_response(word, &arguments)?,
            };
            conditions.push(if is_negated { condition.negate() } else { condition });
        }
        Some(conditions)
    }

    /// The condition of `pm.expect(() => pm.response.json()).to.not.throw()`, whose function is run.
    pub(super) fn conditions_of_function(
        &mut self,
        body: &[Statement],
        links: &[Link<'_>],
        statement: &Statement,
    ) -> Option<Vec<Term>> {
        let words: Vec<&str> = links.iter().map(|(word, _)| *word).filter(|word| !FILLERS.contains(word)).collect();
        if words != ["not", "throw"] || !self.script.source[statement.span.clone()].to_lowercase().contains("json") {
            return None;
        }
        self.run_function(body);
        Some(vec![Term::Exists(Box::new(Term::Json("$".to_owned())))])
    }

    /// Adds the check that a condition holds.
    pub(super) fn check(&mut self, condition: &Term, holds: bool) -> Option<()> {
        if let Some(allowed) = statuses(condition, holds) {
            let common: Vec<u16> = match &self.outcome.statuses {
                Some(known) => allowed.into_iter().filter(|status| known.contains(status)).collect(),
                None => allowed,
            };
            self.outcome.statuses = Some(Some(common).filter(|common| !common.is_empty())?);
            return Some(());
        }
        match (condition, holds) {
            (Term::Constant(Value::Bool(value)), _) => (*value == holds).then_some(()),
            (Term::Not(inner), _) => self.check(inner, !holds),
            (Term::Binary("and", left, right), true) => self.check(left, true).and(self.check(right, true)),
            (Term::Exists(part), _) => {
                self.expect(part, if matches!(**part, Term::Header(_)) { "present" } else { "exists" }, holds.into())
            }
            (Term::Binary(operator, left, right), _) => self
                .check_comparison(operator, left, right, holds)
                .or_else(|| self.expect(&Term::Json(json_filter::path(condition, holds)?), "exists", true.into()))
                .or_else(|| self.check_order(operator, left, right, holds)),
            _ => None,
        }
    }

    /// An order that a JSONPath filter cannot express, since its bound is a variable.
    fn check_order(&mut self, operator: &str, left: &Term, right: &Term, holds: bool) -> Option<()> {
        let (Term::Json(path), "<" | "<=" | ">" | ">=", true) = (left, operator, holds) else { return None };
        let bound = self.expected(right).filter(|bound| bound.is_string() || bound.is_number())?;
        insert(object(object(&mut self.outcome.checks, "json")?, path)?, operator, bound)
    }

    fn check_comparison(&mut self, operator: &str, left: &Term, right: &Term, holds: bool) -> Option<()> {
        match (operator, left, right, holds) {
            ("<" | "<=", Term::ResponseTimeMs, Term::Constant(limit), true) => {
                let limit_ms = limit.as_u64().filter(|limit| (1..3_600_000).contains(limit))?;
                insert(&mut self.outcome.checks, "time", format!("{}ms", limit_ms + u64::from(operator == "<=")).into())
            }
            ("contains", Term::BodyText, part, _) => {
                let part = self.expected(part).filter(|part| part.is_string() && part != "")?;
                let key = if holds { "contains" } else { "not_contains" };
                let parts = object(&mut self.outcome.checks, "body")?.entry(key).or_insert(Value::Array(Vec::new()));
                parts.as_array_mut().map(|parts| parts.push(part))
            }
            ("matches", Term::BodyText, Term::Regex(pattern), true) => {
                insert(&mut self.outcome.checks, "regex", pattern.as_str().into())
            }
            ("is", Term::Json(path), Term::Constant(name), true) if path == "$" => {
                let pattern =
                    [("array", r"\A\s*\["), ("object", r"\A\s*\{")].into_iter().find(|(known, _)| name == known)?.1;
                insert(&mut self.outcome.checks, "regex", pattern.into())
            }
            ("matches", part, Term::Regex(pattern), true) => self.expect(part, "regex", pattern.as_str().into()),
            ("==" | "contains", part, expected, true) => {
                // Chai's `include` of an object compares some of its members.
                let expected = self.expected(expected).filter(|value| operator == "==" || !value.is_object())?;
                self.expect(part, if operator == "==" { "equals" } else { "contains" }, expected)
            }
            _ => None,
        }
    }

    /// A value that a check compares with. It is rendered before the script has changed anything.
    fn expected(&mut self, term: &Term) -> Option<Value> {
        match term {
            Term::Constant(value) => Some(with_texts(value.clone(), &mut literal)),
            _ if !term.reads_response() && self.steps.is_empty() && self.outcome.extract.is_empty() => self.value(term),
            _ => None,
        }
    }

    fn expect(&mut self, part: &Term, test: &str, expected: Value) -> Option<()> {
        let (check, key) = match part {
            Term::Json(path) => ("json", path),
            Term::Header(name) if expected.is_string() || test == "present" => ("header", name),
            _ => return None,
        };
        let tests = object(object(&mut self.outcome.checks, check)?, key)?;
        // Any other test includes that the part is there.
        let is_presence = |test: &str, value: &Value| ["exists", "present"].contains(&test) && *value == true;
        if is_presence(test, &expected) && !tests.is_empty() {
            return Some(());
        }
        tests.retain(|test, value| !is_presence(test, value));
        (tests.is_empty() || tests.contains_key(test)).then(|| insert(tests, test, expected))?
    }
}

fn object<'m>(map: &'m mut Map<String, Value>, key: &str) -> Option<&'m mut Map<String, Value>> {
    map.entry(key).or_insert_with(|| Map::new().into()).as_object_mut()
}

/// `None` if the key has another value already.
fn insert(map: &mut Map<String, Value>, key: &str, value: Value) -> Option<()> {
    (*map.entry(key).or_insert_with(|| value.clone()) == value).then_some(())
}

/// The condition of a word about a value. After `property` or `length`, further words are about that.
fn of_value(value: &mut Term, word: &str, arguments: &[Term]) -> Option<Term> {
    let compare = |operator, expected: &Term| Term::binary(operator, value.clone(), expected.clone());
    let exists = |value: &Term| Term::Exists(Box::new(value.clone()));
    Some(match (word, arguments) {
        ("eql" | "eqls" | "equal" | "equals" | "eq", [expected, ..]) => compare("==", expected),
        ("true" | "false", []) => compare("==", &Term::Constant((word == "true").into())),
        ("null", []) => compare("==", &Term::Constant(Value::Null)),
        ("exist", []) => exists(value),
        ("undefined", []) => exists(value).negate(),
        ("oneOf", [list, ..]) => Term::binary("contains", list.clone(), value.clone()),
        ("include" | "includes" | "contain" | "contains" | "string", [part, ..]) => compare("contains", part),
        ("match", [pattern, ..]) => compare("matches", pattern),
        ("below" | "lessThan" | "lt", [limit, ..]) => compare("<", limit),
        ("above" | "greaterThan" | "gt", [limit, ..]) => compare(">", limit),
        ("most" | "lte", [limit, ..]) => compare("<=", limit),
        ("least" | "gte", [limit, ..]) => compare(">=", limit),
        ("within", [low, high, ..]) => Term::binary("and", compare(">=", low), compare("<=", high)),
        ("a" | "an", [name, ..]) => compare("is", name),
        ("empty", []) => Term::binary("==", value.clone().length()?, Term::Constant(0.into())),
        ("lengthOf" | "length", [count, ..]) => Term::binary("==", value.clone().length()?, count.clone()),
        ("lengthOf" | "length", []) => {
            *value = value.clone().length()?;
            Term::Constant(true.into())
        }
        ("property", [key, expected @ ..]) => {
            *value = value.clone().member(key.clone())?;
            expected
                .first()
                .map_or_else(|| exists(value), |expected| Term::binary("==", value.clone(), expected.clone()))
        }
        _ => return None,
    })
}

fn of_response(word: &str, arguments: &[Term]) -> Option<Term> {
    let status = |operator, status: u16| Term::binary(operator, Term::Status, Term::Constant(status.into()));
    Some(match (word, arguments) {
        ("status", [expected @ Term::Constant(Value::Number(_))]) => Term::binary("==", Term::Status, expected.clone()),
        ("header", [name]) => Term::Exists(Box::new(Term::Header(header_name(name)?))),
        ("header", [name, value]) => Term::binary("==", Term::Header(header_name(name)?), value.clone()),
        ("jsonBody", [Term::Constant(Value::String(path)), expected @ ..]) if !path.contains('[') => {
            let part = path
                .split('.')
                .try_fold(Term::Json("$".to_owned()), |part, key| part.member(Term::Constant(key.into())))?;
            match expected.first() {
                Some(expected) => Term::binary("==", part, expected.clone()),
                None => Term::Exists(Box::new(part)),
            }
        }
        ("json" | "jsonBody", []) => Term::Exists(Box::new(Term::Json("$".to_owned()))),
        (_, []) => {
            let (_, first, last) = STATUS_NAMES.iter().find(|(name, ..)| *name == word)?;
            Term::binary("and", status(">=", *first), status("<=", *last))
        }
        _ => return None,
    })
}

/// The statuses for which a condition has this value, if it depends on nothing else.
fn statuses(condition: &Term, holds: bool) -> Option<Vec<u16>> {
    let results = (100..600).map(|status| Some((status, holds_for(condition, status)?)));
    let results: Vec<(u16, bool)> = results.collect::<Option<_>>()?;
    Some(results.into_iter().filter(|(_, result)| *result == holds).map(|(status, _)| status).collect())
}

fn holds_for(condition: &Term, status: u16) -> Option<bool> {
    let (operator, left, right) = match condition {
        Term::Not(inner) => return holds_for(inner, status).map(|holds| !holds),
        Term::Binary(operator, left, right) => (*operator, &**left, &**right),
        _ => return None,
    };
    match (operator, left, right) {
        ("and", ..) => Some(holds_for(left, status)? & holds_for(right, status)?),
        ("or", ..) => Some(holds_for(left, status)? | holds_for(right, status)?),
        ("contains", Term::Constant(Value::Array(list)), Term::Status) => Some(list.contains(&status.into())),
        (_, Term::Status, Term::Constant(other)) => compare(operator, u64::from(status).cmp(&other.as_u64()?)),
        _ => None,
    }
}

/// Whether a comparison holds for values in this order.
pub(super) fn compare(operator: &str, order: Ordering) -> Option<bool> {
    Some(match operator {
        "==" => order.is_eq(),
        "<" => order.is_lt(),
        "<=" => order.is_le(),
        ">" => order.is_gt(),
        ">=" => order.is_ge(),
        _ => return None,
    })
}

/// Statuses in ascending order as the value of a `status` check.
pub(super) fn status_check(statuses: &[u16]) -> Value {
    let mut ranges: Vec<Value> = Vec::new();
    for run in statuses.chunk_by(|status, next| status + 1 == *next) {
        match run {
            [first, _, .., last] => ranges.push(format!("{first}..{last}").into()),
            _ => ranges.extend(run.iter().copied().map(Value::from)),
        }
    }
    if ranges.len() == 1 { ranges.remove(0) } else { ranges.into() }
}
