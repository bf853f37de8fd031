//! Methods of texts, lists and dictionaries.

use crate::call::Arguments;
use crate::render::without_parentheses;
use crate::translator::Translator;
use crate::tree::Node;
use crate::value::{Kind, Piece, Value};
use akrida_draft::draft::Action;

impl<'t> Translator<'t> {
    /// Calls a method of `receiver`, which is the value of `target`.
    pub(crate) fn call_method(
        &mut self,
        target: &'t Node,
        receiver: Value,
        name: &str,
        arguments: Arguments,
    ) -> Option<Value> {
        if let Value::Response(exchange, part) = &receiver
            && let Some(result) = self.call_response_method(*exchange, part, name, &arguments.positional)
        {
            return Some(result);
        }
        match (name, &arguments.positional[..]) {
            ("format", _) => self.format_method(receiver.as_str()?, arguments),
            ("update", _) => {
                let more = self.call_library("dict", arguments)?;
                let more = self.entries(&more)?;
                self.update(target, receiver, more).map(|()| Value::None)
            }
            _ if !arguments.keywords.is_empty() => None,
            ("get", [key]) => self.item_or(receiver, key.clone(), Value::None),
            ("get", [key, default]) => self.item_or(receiver, key.clone(), default.clone()),
            ("append" | "extend" | "pop" | "copy" | "keys" | "values" | "items", values) => {
                self.call_container_method(target, receiver, name, values)
            }
            (_, values) => self.call_text_method(receiver, name, values),
        }
    }

    fn call_container_method(
        &mut self,
        target: &'t Node,
        receiver: Value,
        name: &str,
        arguments: &[Value],
    ) -> Option<Value> {
        let with_identity = |value: Value| match (&receiver, value) {
            (Value::List(identity, _), Value::List(_, values)) => Value::List(*identity, values),
            (_, value) => value,
        };
        match (name, &receiver, arguments) {
            ("append" | "extend", _, [value]) => {
                let more = if name == "append" { self.new_list(vec![value.clone()]) } else { value.clone() };
                let longer = with_identity(self.binary("Add", receiver.clone(), more)?);
                self.mutate(target, &receiver, longer).map(|()| Value::None)
            }
            ("pop", _, [] | [Value::Int(0)]) if receiver.kind() == Kind::List => {
                let (at, from, to) = if arguments.is_empty() {
                    (-1, Value::None, Value::Int(-1))
                } else {
                    (0, Value::Int(1), Value::None)
                };
                let item = self.item(receiver.clone(), Value::Int(at))?;
                let item = self.freeze("item", item)?;
                let shorter = with_identity(self.slice(&receiver, &from, &to)?);
                self.mutate(target, &receiver, shorter).map(|()| item)
            }
            ("copy", Value::List(_, values), []) => Some(self.new_list(values.clone())),
            ("copy", _, []) => self.entries(&receiver).map(|entries| self.new_dict(entries)),
            ("keys" | "values" | "items", Value::Dict(_, entries), []) => {
                let view = |(key, value): &(String, Value)| match name {
                    "keys" => Value::text(key),
                    "values" => value.clone(),
                    _ => self.new_list(vec![Value::text(key), value.clone()]),
                };
                let values = entries.iter().map(view).collect();
                Some(self.new_list(values))
            }
            _ => None,
        }
    }

    fn call_text_method(&mut self, text: Value, name: &str, arguments: &[Value]) -> Option<Value> {
        let constants: Option<Vec<&str>> = std::iter::once(&text).chain(arguments).map(Value::as_str).collect();
        match (name, constants.as_deref(), arguments) {
            ("join", _, [values]) => self.join(text.as_str()?, values),
            ("encode" | "decode", Some([_, "utf-8" | "utf8"]), _) | ("encode" | "decode", _, []) => Some(text),
            ("decode", _, [encoding]) if encoding.as_str() == Some("utf-8") => Some(text),
            ("upper", Some([text]), _) => Some(Value::text(text.to_uppercase())),
            ("lower", Some([text]), _) => Some(Value::text(text.to_lowercase())),
            ("strip", Some([text]), _) => Some(Value::text(text.trim())),
            ("rstrip", Some([text, signs]), _) => Some(Value::text(text.trim_end_matches(|sign| signs.contains(sign)))),
            ("startswith", Some([text, start]), _) => Some(Value::Bool(text.starts_with(start))),
            ("split", Some([text, separator]), _) if !separator.is_empty() => {
                Some(self.new_list(text.split(separator).map(Value::text).collect()))
            }
            ("upper" | "lower", _, []) => self.filter(&text, name, Kind::Text),
            ("strip", _, []) => self.filter(&text, "trim", Kind::Text),
            ("replace", _, [_, _]) | ("split", _, [_]) => {
                let filter = format!("{name}({})", self.codes(arguments)?.join(", "));
                if name == "split" {
                    self.filter(&text, &(filter + " | list"), Kind::List)
                } else {
                    self.filter(&text, &filter, Kind::Text)
                }
            }
            ("startswith" | "endswith", _, [part]) if part.kind() == Kind::Text => {
                let test = if name == "startswith" { "startingwith" } else { "endingwith" };
                Some(Value::computed(format!("({} is {test}({}))", self.code(&text)?, self.code(part)?), Kind::Any))
            }
            _ => None,
        }
    }

    fn join(&mut self, separator: &str, values: &Value) -> Option<Value> {
        let Value::List(_, values) = values else {
            let filter = format!("join({})", self.code(&Value::text(separator))?);
            return self.filter(values, &filter, Kind::Text);
        };
        // A random text: the same draw again and again.
        if let [first @ Value::Computed(draw), _, ..] = &values[..]
            && separator.is_empty()
            && values.iter().all(|value| value == first)
        {
            let (variable, count, code) = (self.new_variable("text"), values.len(), without_parentheses(&draw.code));
            let template = format!("{{% for _ in range({count}) %}}{{{{ {code} }}}}{{% endfor %}}");
            self.emit(Action::Set(variable.clone(), template.into()));
            return Some(Value::variable(variable, Kind::Text));
        }
        self.charge(&Value::text(separator), values.len())?;
        let texts = values.iter().map(|value| self.pieces(value)).collect::<Option<Vec<_>>>()?;
        Some(Value::join(texts.join(&Piece::Literal(separator.to_owned()))))
    }
}
