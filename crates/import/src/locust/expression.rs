//! Translates Python expressions into templates, where both mean the same.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use super::fields::Fields;
use super::tree::{called, constant_str, dotted, index, items, kind};
use crate::json::with_texts;
use crate::text::literal;

/// What names stand for.
#[derive(Clone, Debug, Default)]
pub(super) struct Names {
    /// What they are in templates.
    pub(super) values: BTreeMap<String, String>,
    /// What those say that are dictionaries of texts.
    pub(super) fields: BTreeMap<String, Fields>,
}

impl Names {
    /// What stands between the braces of a template; `None` if templates cannot say it.
    pub(super) fn expression(&self, node: &Value) -> Option<String> {
        let list = |nodes: &Value| -> Option<String> {
            Some(items(nodes).iter().map(|item| self.expression(item)).collect::<Option<Vec<_>>>()?.join(", "))
        };
        match kind(node) {
            "Constant" => match &node["value"] {
                Value::Null => Some("none".to_owned()),
                Value::Object(_) => None,
                value => Some(value.to_string()),
            },
            "Name" | "Attribute" => self.values.get(&dotted(node)?).cloned(),
            "List" | "Tuple" => Some(format!("[{}]", list(&node["elts"])?)),
            "Dict" => {
                let keys = items(&node["keys"]).iter().zip(items(&node["values"]));
                let entry = |(key, value)| Some(format!("{}: {}", self.expression(key)?, self.expression(value)?));
                Some(format!("{{{}}}", keys.map(entry).collect::<Option<Vec<_>>>()?.join(", ")))
            }
            "Subscript" => Some(format!("{}[{}]", self.expression(&node["value"])?, self.expression(index(node))?)),
            "JoinedStr" => {
                let parts = items(&node["values"]).iter().map(|part| match kind(part) {
                    "FormattedValue" => self.formatted(part),
                    _ => self.expression(part),
                });
                Some(format!("({})", parts.collect::<Option<Vec<_>>>()?.join(" ~ ")))
            }
            "BinOp" => self.operation(node),
            "Call" => self.call(node),
            _ => None,
        }
    }

    /// A text with templates in it.
    pub(super) fn template(&self, node: &Value) -> Option<String> {
        if let Some(text) = constant_str(node) {
            return Some(literal(text));
        }
        match kind(node) {
            "JoinedStr" => items(&node["values"]).iter().map(|part| self.template(part)).collect(),
            "FormattedValue" => self.formatted(node).map(|expression| rendered(&expression)),
            "BinOp" if kind(&node["op"]) == "Add" && is_text(node) => {
                Some(self.template(&node["left"])? + &self.template(&node["right"])?)
            }
            "BinOp" if kind(&node["op"]) == "Mod" => {
                let values = &node["right"];
                let values =
                    if kind(values) == "Tuple" { items(&values["elts"]) } else { std::slice::from_ref(values) };
                self.filled(constant_str(&node["left"])?, &["%s", "%d", "%i"], &['%'], values)
            }
            "Call" if node["func"]["attr"] == "format" && items(&node["keywords"]).is_empty() => {
                self.filled(constant_str(&node["func"]["value"])?, &["{}"], &['{', '}'], items(&node["args"]))
            }
            _ => self.expression(node).map(|expression| rendered(&expression)),
        }
    }

    /// A value of JSON with templates in it.
    pub(super) fn value(&self, node: &Value) -> Option<Value> {
        match kind(node) {
            "Constant" => match &node["value"] {
                Value::String(text) => Some(literal(text).into()),
                Value::Object(_) => None,
                value => Some(value.clone()),
            },
            "List" | "Tuple" => items(&node["elts"]).iter().map(|item| self.value(item)).collect(),
            "Dict" => {
                let mut object = Map::new();
                for (key, value) in items(&node["keys"]).iter().zip(items(&node["values"])) {
                    match self.value(value)? {
                        // `**DEFAULTS`
                        Value::Object(more) if key.is_null() => object.extend(more),
                        value => drop(object.insert(constant_str(key)?.to_owned(), value)),
                    }
                }
                Some(Value::Object(object))
            }
            // Alone, an expression keeps its type, and these are texts.
            "JoinedStr" if items(&node["values"]).len() == 1 => {
                Some(format!("{{{{ {} | string }}}}", self.expression(node)?).into())
            }
            "Name" | "Attribute" => {
                let expression = self.expression(node)?;
                let known = serde_json::from_str(&expression).ok();
                let value = known.map(|value| with_texts(value, &mut literal));
                Some(value.unwrap_or_else(|| format!("{{{{ {expression} }}}}").into()))
            }
            _ => self.template(node).map(Value::from),
        }
    }

    fn formatted(&self, part: &Value) -> Option<String> {
        // -1 is no conversion, 115 is `!s`.
        let is_plain = part["format_spec"].is_null() && matches!(part["conversion"].as_i64(), Some(-1 | 115));
        if is_plain { self.expression(&part["value"]) } else { None }
    }

    /// A text whose marks stand for values, one after the other. The signs that marks are made of stand doubled elsewhere.
    fn filled(&self, text: &str, marks: &[&str], signs: &[char], values: &[Value]) -> Option<String> {
        let mut rest = text;
        let mut template = String::new();
        for value in values {
            let at = marks.iter().filter_map(|mark| rest.find(mark)).min()?;
            template.push_str(&literal(&undoubled(&rest[..at], signs)?));
            template.push_str(&self.template(value)?);
            rest = &rest[at + 2..];
        }
        Some(template + &literal(&undoubled(rest, signs)?))
    }

    fn operation(&self, node: &Value) -> Option<String> {
        let operator = match kind(&node["op"]) {
            "Add" if is_text(node) => "~",
            "Add" => "+",
            "Sub" => "-",
            "Mult" => "*",
            "FloorDiv" => "//",
            "Div" => "/",
            "Mod" if !is_text(&node["left"]) => "%",
            _ => return None,
        };
        Some(format!("({} {operator} {})", self.expression(&node["left"])?, self.expression(&node["right"])?))
    }

    fn call(&self, node: &Value) -> Option<String> {
        if !items(&node["keywords"]).is_empty() {
            return None;
        }
        let arguments = items(&node["args"]).iter().map(|item| self.expression(item)).collect::<Option<Vec<_>>>()?;
        Some(match (&*called(node)?, &*arguments) {
            ("random.randint" | "randint", [low, high]) => format!("random_int({low}, {high})"),
            ("random.randrange" | "randrange", [high]) => format!("random_int(0, {high} - 1)"),
            ("random.randrange" | "randrange", [low, high]) => format!("random_int({low}, {high} - 1)"),
            ("random.choice" | "choice", [list]) => format!("random_choice({list})"),
            ("uuid.uuid4" | "uuid4", []) => "uuid()".to_owned(),
            ("str", [value]) => format!("({value} | string)"),
            ("int", [value]) => format!("({value} | int)"),
            ("len", [value]) => format!("({value} | length)"),
            _ => return None,
        })
    }
}

/// A text with one of each doubled sign; `None` if a sign stands alone.
fn undoubled(text: &str, signs: &[char]) -> Option<String> {
    let mut plain = String::with_capacity(text.len());
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        if signs.contains(&character) && characters.next() != Some(character) {
            return None;
        }
        plain.push(character);
    }
    Some(plain)
}

/// An expression as a part of a text. What is known needs no template.
fn rendered(expression: &str) -> String {
    match serde_json::from_str(expression) {
        Ok(Value::String(text)) => literal(&text),
        Ok(Value::Number(number)) => number.to_string(),
        _ => format!("{{{{ {expression} }}}}"),
    }
}

/// Whether an expression is a text for certain.
fn is_text(node: &Value) -> bool {
    match kind(node) {
        "Constant" => node["value"].is_string(),
        "JoinedStr" => true,
        "BinOp" if kind(&node["op"]) == "Add" => is_text(&node["left"]) || is_text(&node["right"]),
        "Call" => called(node).as_deref() == Some("str") || node["func"]["attr"] == "format",
        _ => false,
    }
}
