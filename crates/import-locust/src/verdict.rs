//! Turns `response.success()` and `response.failure()`, and the conditions around them, into the `check` of a request.

use std::collections::BTreeSet;

use akrida_document::problem::Position;
use serde_json::{Map, Value as Json, json};

use crate::library::seconds;
use crate::operator::compare_constants;
use crate::response::json_path;
use crate::translator::Translator;
use crate::value::{Part, Value};
use akrida_draft::draft::Request;

type Statuses = BTreeSet<i64>;

/// A call of `success()` or `failure()`.
pub(crate) struct Verdict {
    exchange: usize,
    at: Position,
    is_success: bool,
    /// The conditions between the request and the call.
    conditions: Vec<Value>,
}

/// A condition, and whether it holds or not.
type Test = (Value, bool);

impl Translator<'_> {
    pub(crate) fn add_verdict(&mut self, exchange: usize, is_success: bool) {
        let conditions = self.conditions.get(self.exchanges[exchange].conditions..).unwrap_or_default().to_vec();
        self.verdicts.push(Verdict { exchange, at: self.position(), is_success, conditions });
    }

    /// Gives a request the checks for its verdicts, and notes those that no check can express.
    pub(crate) fn add_checks(&mut self, request: &mut Request) {
        let exchange = request.number;
        let default: Statuses = (100..400).collect();
        let (mut passing, mut required, mut lost) = (default.clone(), Vec::<Test>::new(), Vec::new());
        let (mut checked_statuses, mut conditional_successes) = (Vec::new(), Vec::new());
        for verdict in self.verdicts.iter().filter(|verdict| verdict.exchange == exchange) {
            let (statuses, mut tests) =
                split(exchange, verdict.conditions.iter().map(|condition| (condition.clone(), true)));
            tests.retain(|test| !required.contains(test));
            match (&tests[..], verdict.is_success) {
                ([], false) => passing.retain(|status| !statuses.contains(status)),
                (_, true) => {
                    // What passes anyway needs no condition.
                    if !statuses.is_subset(&passing) {
                        conditional_successes.push((verdict.at, tests));
                    }
                    passing.extend(statuses);
                }
                ([(condition, holds)], false) => {
                    let (allowed, tests) = split(exchange, [(condition.clone(), !holds)]);
                    let mut checks = request.checks.clone();
                    if tests.iter().all(|test| add_check(exchange, test, &mut checks).is_some()) {
                        request.checks = checks;
                        passing.retain(|status| allowed.contains(status) || !statuses.contains(status));
                        required.extend(tests);
                        checked_statuses.push((verdict.at, statuses));
                    } else {
                        lost.push(verdict.at);
                    }
                }
                _ => lost.push(verdict.at),
            }
        }
        let mut note = |at, message: &str| self.notes.push((at, message.to_owned()));
        lost.into_iter().for_each(|at| note(at, "this failure is not translated: its condition is no `check`"));
        for (at, _) in
            conditional_successes.iter().filter(|(_, tests)| tests.iter().any(|test| !required.contains(test)))
        {
            note(*at, "this success depends on the status alone: the rest of its condition is no `check`");
        }
        for (at, _) in checked_statuses.iter().filter(|(_, statuses)| !passing.is_subset(statuses)) {
            note(*at, "the `check` for this failure applies to every status");
        }
        if passing.is_empty() {
            note(request.at.unwrap_or(Position::START), "this request always fails in Locust, but not here");
        } else if passing != default {
            request.status = Some(status_check(&passing));
        }
    }
}

/// Splits tests that all hold into the statuses that they allow, and the other tests.
fn split(exchange: usize, tests: impl IntoIterator<Item = Test>) -> (Statuses, Vec<Test>) {
    let (mut statuses, mut others): (Statuses, _) = ((100..600).collect(), Vec::new());
    let mut pending: Vec<Test> = tests.into_iter().collect();
    while let Some(test) = pending.pop() {
        match test {
            (Value::Not(inner), holds) => pending.push((*inner, !holds)),
            (Value::And(left, right), holds @ true) | (Value::Or(left, right), holds @ false) => {
                pending.extend([(*right, holds), (*left, holds)]);
            }
            (condition, holds) if holds_for(exchange, &condition, 200).is_some() => {
                statuses.retain(|status| holds_for(exchange, &condition, *status) == Some(holds));
            }
            test => others.push(test),
        }
    }
    (statuses, others)
}

/// Whether a condition holds for a status; `None` if it depends on something else too.
fn holds_for(exchange: usize, condition: &Value, status: i64) -> Option<bool> {
    let holds = |condition| holds_for(exchange, condition, status);
    let status = Value::Int(status);
    let operand =
        |value: &Value| if *value == Value::Response(exchange, Part::Status) { status.clone() } else { value.clone() };
    match condition {
        Value::Not(inner) => holds(inner).map(|holds| !holds),
        Value::And(left, right) => Some(holds(left)? & holds(right)?),
        Value::Or(left, right) => Some(holds(left)? | holds(right)?),
        Value::Compare(sign, left, right) => compare_constants(sign, &operand(left), &operand(right)),
        _ => operand(condition).truth(),
    }
}

/// Adds the check that passes when a test does.
fn add_check(exchange: usize, (condition, holds): &Test, checks: &mut Map<String, Json>) -> Option<()> {
    let part = |value: &Value| match value {
        Value::Response(of, part) if *of == exchange => Some(part.clone()),
        _ => None,
    };
    let Value::Compare(sign, left, right) = condition else { return None };
    let (key, name, check) = match (*sign, part(left), part(right), holds) {
        ("in", None, Some(Part::Text), _) => {
            let body = checks.entry("body").or_insert(json!({})).as_object_mut()?;
            let texts = body.entry(if *holds { "contains" } else { "not_contains" }).or_insert(json!([]));
            texts.as_array_mut()?.push(constant(left).filter(Json::is_string)?);
            return Some(());
        }
        (">" | ">=", Some(Part::Seconds), None, false) | ("<" | "<=", Some(Part::Seconds), None, true) => {
            return checks.insert("time".to_owned(), seconds(right.as_f64()?).into()).is_none().then_some(());
        }
        // The body is taken for an object. A value in it may as well be a text or a list.
        ("in", None, Some(Part::Json(path, _)), _) if path.is_empty() && left.as_str().is_some() => {
            ("json", json_path(std::slice::from_ref(left)), json!({ "exists": holds }))
        }
        ("==", Some(Part::Json(path, _)), None, true) if **right != Value::None => {
            ("json", json_path(&path), json!({ "equals": constant(right)? }))
        }
        ("==", Some(Part::Header(name)), None, _) if **right == Value::None => {
            ("header", name, json!({ "present": !holds }))
        }
        ("==", Some(Part::Header(name)), None, true) => ("header", name, constant(right).filter(Json::is_string)?),
        ("in", None, Some(Part::Header(name)), true) => ("header", name, json!({ "contains": constant(left)? })),
        _ => return None,
    };
    checks.entry(key).or_insert(json!({})).as_object_mut()?.insert(name, check).is_none().then_some(())
}

fn constant(value: &Value) -> Option<Json> {
    match value {
        Value::Bool(truth) => Some((*truth).into()),
        Value::Int(number) => Some((*number).into()),
        Value::Float(number) => Some((*number).into()),
        _ => value.as_str().map(|text| akrida_draft::text::literal(text).into()),
    }
}

/// Statuses as `check` has them.
fn status_check(statuses: &Statuses) -> Json {
    let starts = statuses.iter().filter(|status| !statuses.contains(&(*status - 1)));
    let ends = statuses.iter().filter(|status| !statuses.contains(&(*status + 1)));
    let range =
        |(start, end): (&i64, &i64)| if start == end { Json::from(*start) } else { format!("{start}..{end}").into() };
    let mut ranges: Vec<Json> = starts.zip(ends).map(range).collect();
    if ranges.len() == 1 { ranges.remove(0) } else { ranges.into() }
}
