//! Calls. A function of the file is translated in place, with its arguments.

use crate::binding::Owner;
use crate::statement::Flow;
use crate::translator::{Frame, Translator, USER};
use crate::tree::{Node, field, items, kind};
use crate::value::Value;
use akrida_draft::draft::Action;

/// Functions that call each other.
const CALL_DEPTH_MAX: usize = 8;

/// The arguments of a call. One that could not be translated is [`Value::Unknown`].
#[derive(Clone, Debug, Default)]
pub(crate) struct Arguments {
    pub(crate) positional: Vec<Value>,
    pub(crate) keywords: Vec<(String, Value)>,
}

impl Arguments {
    pub(crate) fn keyword(&self, name: &str) -> Option<&Value> {
        self.keywords.iter().find(|(known, _)| known == name).map(|(_, value)| value)
    }

    /// All arguments in the order of these parameters; `None` if one is skipped or has another name.
    pub(crate) fn in_order(mut self, parameters: &[&str]) -> Option<Vec<Value>> {
        while !self.keywords.is_empty() {
            let next = parameters.get(self.positional.len())?;
            let at = self.keywords.iter().position(|(name, _)| name == next)?;
            self.positional.push(self.keywords.remove(at).1);
        }
        Some(self.positional)
    }

    fn is_known(&self) -> bool {
        self.positional.iter().chain(self.keywords.iter().map(|(_, value)| value)).all(|value| *value != Value::Unknown)
    }
}

impl<'t> Translator<'t> {
    pub(crate) fn call(&mut self, node: &'t Node) -> Option<Value> {
        let function = &node["func"];
        if kind(function) != "Attribute" {
            let callee = self.evaluate(function)?;
            return self.call_value(callee, node);
        }
        let (receiver, name) = (self.evaluate(&function["value"])?, field(function, "attr"));
        match receiver {
            Value::Client => {
                let arguments = self.arguments(node)?;
                self.send(name, arguments)
            }
            Value::Imported(_) | Value::Class(_) | Value::Object(_) | Value::Super(..) => {
                match self.attribute(receiver.clone(), name) {
                    Some(callee) => self.call_value(callee, node),
                    None => self.call_locust_method(&receiver, name, node),
                }
            }
            _ => {
                let arguments = self.arguments(node).filter(|arguments| arguments.is_known() || name == "failure")?;
                self.call_method(&function["value"], receiver, name, arguments)
            }
        }
    }

    fn call_value(&mut self, callee: Value, node: &'t Node) -> Option<Value> {
        let mut arguments = self.arguments(node).filter(Arguments::is_known)?;
        match callee {
            Value::Imported(name) => self.call_library(&name, arguments),
            Value::Function(function, receiver) => {
                arguments.positional.splice(0..0, receiver.map(|receiver| *receiver));
                self.inline(function, arguments)
            }
            _ => None,
        }
    }

    /// Calls a method that a user or task set inherits from Locust.
    fn call_locust_method(&mut self, receiver: &Value, name: &str, node: &'t Node) -> Option<Value> {
        match (receiver, name) {
            (Value::Super(object, _), "__init__" | "on_start" | "on_stop") => {
                self.classes[self.objects[*object].0].foreign_base.is_none().then_some(Value::None)
            }
            (Value::Object(USER), "rest") => {
                let arguments = self.arguments(node)?;
                self.send("rest", arguments)
            }
            (Value::Object(object), "wait") => {
                let time = self.wait_time(*object).filter(|time| !time.contains(' '))?;
                self.emit(Action::Wait(time));
                Some(Value::None)
            }
            (Value::Object(object), "interrupt") if *object != USER && !self.starting.contains(&USER) => {
                if !matches!(self.arguments(node)?.in_order(&["reschedule"])?[..], [] | [Value::Bool(true)]) {
                    self.note("`reschedule=False` is not translated: no wait time follows the interrupt");
                }
                self.emit(Action::Interrupt);
                Some(Value::None)
            }
            _ => None,
        }
    }

    fn arguments(&mut self, call: &'t Node) -> Option<Arguments> {
        let mut arguments = Arguments::default();
        for node in items(&call["args"]) {
            if kind(node) == "Starred" {
                let Value::List(_, values) = self.evaluate(&node["value"])? else { return None };
                arguments.positional.extend(values);
            } else {
                arguments.positional.push(self.evaluate(node).unwrap_or(Value::Unknown));
            }
        }
        for keyword in items(&call["keywords"]) {
            let value = self.evaluate(&keyword["value"]).unwrap_or(Value::Unknown);
            match keyword["arg"].as_str() {
                Some(name) => arguments.keywords.push((name.to_owned(), value)),
                None => arguments.keywords.extend(self.entries(&value)?),
            }
        }
        Some(arguments)
    }

    pub(crate) fn freeze_all(&mut self, mut arguments: Arguments) -> Option<Arguments> {
        for value in arguments.positional.iter_mut().chain(arguments.keywords.iter_mut().map(|(_, value)| value)) {
            *value = self.freeze("value", value.clone())?;
        }
        Some(arguments)
    }

    /// Translates the body of a function, and gives its result.
    pub(crate) fn inline(&mut self, function: usize, arguments: Arguments) -> Option<Value> {
        let definition = &self.functions[function];
        let node = definition.node;
        if self.frames.len() >= CALL_DEPTH_MAX || definition.is_generator {
            return None;
        }
        let parent = match (arguments.positional.first(), definition.class) {
            (Some(Value::Object(object)), Some(class)) => Some(Value::Super(*object, class)),
            _ => None,
        };
        let (statement, cause) = (self.statement, self.cause.take());
        self.frames.push(Frame { parent, ..Frame::default() });
        let flow =
            self.bind_parameters(function, arguments).map(|()| self.run_block(items(&node["body"]).iter().collect()));
        let owner = Owner::Frame(self.frames.len());
        self.bindings.retain(|key, _| key.owner != owner);
        self.frames.pop();
        (self.statement, self.cause) = (statement, cause);
        Some(match flow? {
            Flow::Return(value) => value,
            Flow::Next => Value::None,
        })
    }

    fn bind_parameters(&mut self, function: usize, arguments: Arguments) -> Option<()> {
        let (signature, defaults) = (&self.functions[function].node["args"], self.functions[function].defaults.clone());
        let (mut positional, mut keywords) = (arguments.positional.into_iter(), arguments.keywords);
        for group in ["posonlyargs", "args", "kwonlyargs"] {
            for name in items(&signature[group]).iter().map(|parameter| field(parameter, "arg")) {
                let given = if group == "kwonlyargs" { None } else { positional.next() };
                let named = keywords.iter().position(|(known, _)| known == name).map(|at| keywords.remove(at).1);
                let value = given.or(named).or_else(|| defaults.get(name).cloned())?;
                self.bind(self.key_of_name(name), value)?;
            }
        }
        for (group, rest) in [("vararg", self.new_list(positional.collect())), ("kwarg", self.new_dict(keywords))] {
            match signature[group]["arg"].as_str() {
                Some(name) => self.bind(self.key_of_name(name), rest)?,
                None if rest.children().is_empty() => {}
                None => return None,
            }
        }
        Some(())
    }
}
