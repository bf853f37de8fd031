//! Translates Python statements into steps.

use serde_json::{Value, json};

use super::expression::Names;
use super::fields::is_of_client;
use super::tree::{called, constant_str, index, items, kind, position};
use super::{client, not_translated};
use crate::draft::{Action, Step};
use crate::note::Notes;
use crate::text::identifier;

/// The steps of a function so far, and what is known where they end.
pub(super) struct Steps {
    steps: Vec<Step>,
    names: Names,
    /// Names of responses, and the steps that got them.
    responses: Vec<(String, usize)>,
}

impl Steps {
    /// Translates a function. What cannot be is left out and noted. What it keeps in `self` is known from then on.
    pub(super) fn of_function(function: &Value, names: &mut Names, notes: &mut Notes) -> Vec<Step> {
        let (steps, known) = Self::of_block(&function["body"], names.clone(), notes);
        names.values.extend(known.values.into_iter().filter(|(name, _)| name.starts_with("self.")));
        names.fields.extend(known.fields.into_iter().filter(|(name, _)| name.starts_with("self.")));
        steps
    }

    fn of_block(block: &Value, names: Names, notes: &mut Notes) -> (Vec<Step>, Names) {
        let mut steps = Self { steps: Vec::new(), names, responses: Vec::new() };
        for statement in items(block) {
            if steps.statement(statement, notes).is_none() {
                notes.add(position(statement), not_translated(statement));
            }
        }
        (steps.steps, steps.names)
    }

    fn push(&mut self, action: Action, notes: &mut Notes) {
        self.steps.push(Step { comments: notes.take(), action });
    }

    /// Translates a statement; `None` if it cannot be.
    fn statement(&mut self, statement: &Value, notes: &mut Notes) -> Option<()> {
        match kind(statement) {
            "Pass" => {}
            "Return" if statement["value"].is_null() => {}
            "Expr" if constant_str(&statement["value"]).is_some() => {}
            "Expr" => self.call(&statement["value"], notes)?,
            "Assign" => {
                let [target] = items(&statement["targets"]) else { return None };
                self.assignment(target, &statement["value"], notes)?;
            }
            "With" => self.with(statement, notes)?,
            "For" => self.repetition(statement, notes)?,
            _ => return None,
        }
        Some(())
    }

    fn call(&mut self, call: &Value, notes: &mut Notes) -> Option<()> {
        if let Some(request) = client::request(call, &self.names, notes) {
            self.push(Action::Request(Box::new(request?)), notes);
            return Some(());
        }
        let function = called(call)?;
        match function.rsplit('.').next()? {
            "sleep" => {
                let seconds = self.names.value(items(&call["args"]).first()?)?;
                self.push(Action::Wait(format!("{}s", Some(seconds).filter(Value::is_number)?)), notes);
            }
            "interrupt" => self.push(Action::Interrupt, notes),
            "update" if function.strip_suffix(".update").is_some_and(is_of_client) => {
                self.names.always_send(None, items(&call["args"]).first()?)?;
            }
            _ => return None,
        }
        Some(())
    }

    fn assignment(&mut self, target: &Value, value: &Value, notes: &mut Notes) -> Option<()> {
        let header = (kind(target) == "Subscript").then(|| index(target));
        let written = super::tree::dotted(if header.is_some() { &target["value"] } else { target })?;
        if is_of_client(&written) {
            return self.names.always_send(header, value);
        }
        if header.is_some() {
            return None;
        }
        let name = identifier(written.strip_prefix("self.").unwrap_or(&written));
        if let Some(request) = client::request(value, &self.names, notes) {
            self.push(Action::Request(Box::new(request?)), notes);
            self.responses.push((written, self.steps.len() - 1));
            return Some(());
        }
        if let Some((response, path)) = in_json(value) {
            self.keep(response, &name, path, notes)?;
        } else {
            let set = self.names.value(value)?;
            self.push(Action::Set(name.clone(), set), notes);
        }
        self.names.note_fields(&written, value);
        self.names.values.insert(written, name);
        Some(())
    }

    /// Keeps a part of a response: of one that has a name, or of that to a request which stands right there.
    fn keep(&mut self, response: &Value, name: &str, path: String, notes: &mut Notes) -> Option<()> {
        if let Some(response) = super::tree::dotted(response) {
            return self.extract(&response, name, path);
        }
        let mut request = client::request(response, &self.names, notes)??;
        request.extract.push((name.to_owned(), path.into()));
        self.push(Action::Request(Box::new(request)), notes);
        Some(())
    }

    /// Has the request of a response keep a part of it.
    fn extract(&mut self, response: &str, name: &str, path: String) -> Option<()> {
        let (_, place) = self.responses.iter().rev().find(|(known, _)| known == response)?;
        let Action::Request(request) = &mut self.steps[*place].action else { return None };
        request.extract.push((name.to_owned(), path.into()));
        Some(())
    }

    /// `with self.client.get(…) as response:` and what is done with the response.
    fn with(&mut self, statement: &Value, notes: &mut Notes) -> Option<()> {
        let [item] = items(&statement["items"]) else { return None };
        let mut request = client::request(&item["context_expr"], &self.names, notes)??;
        let response = item["optional_vars"]["id"].as_str().unwrap_or_default().to_owned();
        let mut rest = Vec::new();
        for inner in items(&statement["body"]) {
            match status_that_is_right(inner, &response) {
                Some(status) if request.status.is_none() => request.status = Some(status),
                _ => rest.push(inner),
            }
        }
        self.push(Action::Request(Box::new(request)), notes);
        self.responses.push((response, self.steps.len() - 1));
        for inner in rest {
            if self.statement(inner, notes).is_none() {
                notes.add(position(inner), format!("{}; see `check`", not_translated(inner)));
            }
        }
        Some(())
    }

    /// `for i in range(10):`
    fn repetition(&mut self, statement: &Value, notes: &mut Notes) -> Option<()> {
        let (target, range) = (statement["target"]["id"].as_str()?, &statement["iter"]);
        if called(range)? != "range" || !items(&statement["orelse"]).is_empty() {
            return None;
        }
        let bounds =
            items(&range["args"]).iter().map(|bound| self.names.expression(bound)).collect::<Option<Vec<_>>>()?;
        let (times, counter) = match &*bounds {
            [times] => (times.clone(), "loop_index".to_owned()),
            [from, to] => match (from.parse::<i64>(), to.parse::<i64>()) {
                (Ok(from), Ok(to)) => (to.saturating_sub(from).max(0).to_string(), format!("(loop_index + {from})")),
                _ => return None,
            },
            _ => return None,
        };
        let mut names = self.names.clone();
        names.values.remove(target);
        let kept = keep_rounds(&mut names, &statement["body"]);
        names.values.insert(target.to_owned(), counter);
        let times = if times.parse::<u64>().is_ok() { times } else { format!("{{{{ {times} }}}}") };
        let (inner, _) = Self::of_block(&statement["body"], names, notes);
        if !inner.is_empty() {
            kept.into_iter().for_each(|(name, round)| self.push(Action::Set(name, round), notes));
            self.push(Action::Repeat(times, inner), notes);
        }
        Some(())
    }
}

/// Makes variables of names that count the rounds of loops around a loop, in whose block `loop_index` counts its own.
/// Returns those that the block uses, with their values.
fn keep_rounds(names: &mut Names, block: &Value) -> Vec<(String, Value)> {
    let counting = names.values.iter_mut().filter(|(name, value)| value.contains("loop_index") && uses(block, name));
    let kept = counting.map(|(name, value)| {
        let variable = identifier(name);
        let round = std::mem::replace(value, variable.clone());
        (variable, Value::from(format!("{{{{ {round} }}}}")))
    });
    kept.collect()
}

/// Whether a name stands somewhere in a part of the tree.
fn uses(node: &Value, name: &str) -> bool {
    match node {
        Value::Array(nodes) => nodes.iter().any(|node| uses(node, name)),
        Value::Object(fields) => {
            super::tree::dotted(node).as_deref() == Some(name) || fields.values().any(|node| uses(node, name))
        }
        _ => false,
    }
}

/// The response and the JSONPath of `response.json()["a"][0]`.
fn in_json(value: &Value) -> Option<(&Value, String)> {
    if kind(value) == "Call" && value["func"]["attr"] == "json" {
        return Some((&value["func"]["value"], "$".to_owned()));
    }
    let (inner, key) = match kind(value) {
        "Subscript" => (&value["value"], &value["slice"]),
        "Call" if value["func"]["attr"] == "get" => (&value["func"]["value"], items(&value["args"]).first()?),
        _ => return None,
    };
    let (response, path) = in_json(inner)?;
    match &key["value"] {
        Value::String(name) if identifier(name) == *name => Some((response, format!("{path}.{name}"))),
        Value::String(name) => Some((response, format!("{path}[{}]", Value::from(&**name)))),
        Value::Number(place) => Some((response, format!("{path}[{place}]"))),
        _ => None,
    }
}

/// What `if response.status_code == 404: response.success()` says, or `!= 200` with a failure.
fn status_that_is_right(statement: &Value, response: &str) -> Option<Value> {
    let (test, [only]) = (&statement["test"], items(&statement["body"])) else { return None };
    let is_alone = kind(statement) == "If" && kind(test) == "Compare" && items(&statement["orelse"]).is_empty();
    let looks_at_status = super::tree::dotted(&test["left"])? == format!("{response}.status_code");
    let operator = kind(items(&test["ops"]).first()?);
    let then = called(&only["value"])?;
    let status = items(&test["comparators"]).first()?["value"].as_u64().filter(|_| is_alone && looks_at_status)?;
    match (operator, then.strip_prefix(response)?) {
        ("Eq", ".success") => Some(json!(["2xx", "3xx", status])),
        ("NotEq", ".failure") => Some(status.into()),
        _ => None,
    }
}
