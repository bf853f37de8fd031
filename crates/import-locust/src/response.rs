//! Parts of responses. A part that is used becomes an `extract` of its request.

use serde_json::{Value as Json, json};

use crate::translator::Translator;
use crate::value::{Part, Value};
use akrida_draft::draft::Action;
use akrida_draft::text::identifier;

/// A request that was sent.
pub(crate) struct Exchange {
    /// The number of conditions under which it is sent.
    pub(crate) conditions: usize,
}

/// A variable that a request sets.
pub(crate) struct Extraction {
    pub(crate) exchange: usize,
    part: Part,
    pub(crate) variable: String,
    /// As `extract` has it.
    pub(crate) source: Json,
    /// Whether nothing else sets the variable.
    is_exclusive: bool,
}

pub(crate) fn attribute(exchange: usize, part: &Part, name: &str) -> Option<Value> {
    let part = match (part, name) {
        (Part::Whole, "ok") => return Some(Value::Response(exchange, Part::Whole).into_condition()),
        (Part::Whole, "status_code") => Part::Status,
        (Part::Whole, "text" | "content") => Part::Text,
        (Part::Whole, "js") => Part::Json(Vec::new(), false),
        (Part::Whole, "headers") => Part::Headers,
        (Part::Whole, "cookies") => Part::Cookies,
        (Part::Whole, "elapsed") => Part::Elapsed,
        _ => return None,
    };
    Some(Value::Response(exchange, part))
}

/// A part of a part of a response, by a constant key.
pub(crate) fn item(container: &Value, key: &Value, is_optional: bool) -> Option<Value> {
    let Value::Response(exchange, part) = container else { return None };
    let part = match (part, key) {
        (Part::Headers, _) => Part::Header(key.as_str()?.to_owned()),
        (Part::Cookies, _) => Part::Cookie(key.as_str()?.to_owned()),
        (Part::Match(pattern, None), Value::Int(group)) => Part::Match(pattern.clone(), Some(*group)),
        (Part::Json(path, false), Value::Int(_) | Value::Text(_)) if key.is_constant() => {
            Part::Json([&path[..], std::slice::from_ref(key)].concat(), is_optional)
        }
        _ => return None,
    };
    Some(Value::Response(*exchange, part))
}

pub(crate) fn json_path(keys: &[Value]) -> String {
    let step = |key: &Value| match (key, key.as_str()) {
        (_, Some(name)) if identifier(name).ends_with(name) && name.starts_with(char::is_alphabetic) => {
            format!(".{name}")
        }
        (Value::Int(at), _) => format!("[{at}]"),
        (_, name) => format!("[{}]", Json::from(name)),
    };
    std::iter::once("$".to_owned()).chain(keys.iter().map(step)).collect()
}

impl Translator<'_> {
    pub(crate) fn call_response_method(
        &mut self,
        exchange: usize,
        part: &Part,
        name: &str,
        arguments: &[Value],
    ) -> Option<Value> {
        match (part, name, arguments) {
            (Part::Whole, "json", []) => return Some(Value::Response(exchange, Part::Json(Vec::new(), false))),
            (Part::Elapsed, "total_seconds", []) => return Some(Value::Response(exchange, Part::Seconds)),
            (Part::Match(_, None), "group", [group]) => {
                return item(&Value::Response(exchange, part.clone()), group, false);
            }
            (Part::Whole, "success" | "failure", _) => self.add_verdict(exchange, name == "success"),
            (Part::Whole, "raise_for_status", []) => {
                self.fail_unless(Value::Response(exchange, Part::Whole).into_condition(), "the status is an error")?;
            }
            _ => return None,
        }
        Some(Value::None)
    }

    /// The expression for a part of a response. Its extraction never fails, since Python may not get to where it is used.
    pub(crate) fn response_code(&mut self, exchange: usize, part: &Part) -> Option<String> {
        let is_it = |known: &&Extraction| known.is_exclusive && known.exchange == exchange && known.part == *part;
        if let Some(known) = self.extractions.iter().find(is_it) {
            return Some(known.variable.clone());
        }
        let (hint, source) = match part {
            Part::Status => ("status", json!({ "status": true })),
            Part::Text => ("body", json!({ "regex": "(?s)^.*", "default": "" })),
            Part::Header(name) => (&**name, json!({ "header": name, "default": null })),
            Part::Cookie(name) => (&**name, json!({ "cookie": name, "default": null })),
            Part::Match(pattern, group) => {
                ("found", json!({ "regex": pattern, "group": group.unwrap_or(0), "default": null }))
            }
            Part::Json(path, is_optional) => match path.split_last() {
                None => ("response", json!({ "json": "$", "default": null })),
                Some((key, _)) if *is_optional => {
                    (key.as_str().unwrap_or("value"), json!({ "json": json_path(path), "default": null }))
                }
                // A missing key ends the task here, as the exception does in Python.
                Some((key, outer)) => {
                    let outer = self.response_code(exchange, &Part::Json(outer.to_vec(), false))?;
                    return Some(format!("{outer}[{}]", self.code(key)?));
                }
            },
            Part::Whole | Part::Headers | Part::Cookies | Part::Elapsed | Part::Seconds => return None,
        };
        let variable = self.names.take_lasting(&hint.to_lowercase());
        self.extractions.push(Extraction {
            exchange,
            part: part.clone(),
            variable: variable.clone(),
            source,
            is_exclusive: true,
        });
        Some(variable)
    }

    /// The source of a part that Python needs right after its request, where a failed extraction can end the task.
    fn required_source(&self, exchange: usize, part: &Part) -> Option<Json> {
        let Action::Request(last) = &self.steps.last()?.action else { return None };
        match part {
            _ if last.number != exchange => None,
            Part::Json(path, false) if !path.is_empty() => Some(json_path(path).into()),
            Part::Match(pattern, Some(group)) => Some(json!({ "regex": pattern, "group": group })),
            _ => None,
        }
    }

    /// Has the request set a variable directly; false if a step must do it.
    pub(crate) fn extract_into(&mut self, variable: &str, value: &Value) -> bool {
        let Value::Response(exchange, part) = value else { return false };
        let is_taken = self.extractions.iter().any(|known| known.exchange == *exchange && known.variable == variable);
        let Some(source) = self.required_source(*exchange, part).filter(|_| !is_taken) else { return false };
        let (exchange, part, variable) = (*exchange, part.clone(), variable.to_owned());
        self.extractions.push(Extraction { exchange, part, variable, source, is_exclusive: false });
        true
    }

    /// A part of a response under a name. It stays a part, so that a condition on it can still become a check.
    pub(crate) fn freeze_response(&mut self, hint: &str, exchange: usize, part: Part) -> Option<Value> {
        let value = Value::Response(exchange, part.clone());
        if self.extractions.iter().any(|known| known.is_exclusive && known.exchange == exchange && known.part == part) {
            return Some(value);
        }
        if let Some(source) = self.required_source(exchange, &part) {
            let variable = self.names.take_lasting(hint);
            self.extractions.push(Extraction { exchange, part, variable, source, is_exclusive: true });
        } else if matches!(&part, Part::Json(path, false) if !path.is_empty()) {
            return self.set_variable(hint, &value);
        }
        Some(value)
    }
}
