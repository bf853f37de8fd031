//! Names and attributes: what they stand for, and which variables of the scenario hold them.
//!
//! Locals, and attributes that only `on_start` sets, are followed during the import. What tasks change is a [`Slot`]: a
//! variable of the user. Slots are found by translating a class again until there are no new ones.

use std::rc::Rc;

use crate::translator::{Translator, USER};
use crate::tree::{Node, any_node, dotted, field, index, items, kind};
use crate::value::{Kind, Value, insert};
use akrida_draft::draft::Action;

/// The methods that change a list or dictionary.
const MUTATORS: &[&str] =
    &["append", "extend", "insert", "pop", "remove", "clear", "update", "add", "setdefault", "sort"];

/// The client attributes that affect requests, named as attributes of the user.
pub(crate) const CLIENT_HEADERS: &str = "client.headers";
pub(crate) const CLIENT_AUTH: &str = "client.auth";

/// Whose name it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Owner {
    Module,
    Object(usize),
    Frame(usize),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub(crate) owner: Owner,
    pub(crate) name: String,
}

impl Key {
    pub(crate) fn new(owner: Owner, name: &str) -> Self {
        Self { owner, name: name.to_owned() }
    }

    /// The object whose start gives it its first value; `None` for a local.
    fn object(&self) -> Option<usize> {
        match self.owner {
            Owner::Module => Some(USER),
            Owner::Object(object) => Some(object),
            Owner::Frame(_) => None,
        }
    }
}

/// An attribute or global that tasks change.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Slot {
    pub(crate) variable: String,
    /// The type of all that is stored in it; `None` while nothing is.
    kind: Option<Kind>,
    /// Whether Python changes it in place while other users or attributes have it too.
    is_shared: bool,
}

impl<'t> Translator<'t> {
    pub(crate) fn get(&self, key: &Key) -> Option<Value> {
        self.bindings.get(key).map(|value| Value::clone(value))
    }

    /// The key that an assignment to a name writes.
    pub(crate) fn key_of_name(&self, name: &str) -> Key {
        match self.frames.last() {
            Some(frame) if !frame.globals.contains(name) => Key::new(Owner::Frame(self.frames.len()), name),
            _ => Key::new(Owner::Module, name),
        }
    }

    pub(crate) fn look_up(&self, name: &str) -> Value {
        let bound = self.get(&self.key_of_name(name)).or_else(|| self.get(&Key::new(Owner::Module, name)));
        bound.unwrap_or_else(|| Value::Imported(name.to_owned()))
    }

    fn is_followed(&self, key: &Key) -> bool {
        self.is_loading() || key.object().is_none_or(|object| self.starting.contains(&object))
    }

    pub(crate) fn bind(&mut self, key: Key, value: Value) -> Option<()> {
        if key.owner == Owner::Module && !self.is_loading() {
            self.note_shared();
        }
        if !self.is_followed(&key) {
            return self.store(key, &value);
        }
        let value = self.freeze(&key.name, value)?;
        if let Some(class) = self.frames.last().and_then(|frame| frame.defines) {
            self.classes[class].declare(&key.name, self.statement);
        }
        self.bindings.insert(key, Rc::new(value));
        Some(())
    }

    fn note_shared(&mut self) {
        self.note(
            "this value is shared in Locust, but each user and attribute has a copy here; for shared rows, see `data`",
        );
    }

    fn store(&mut self, key: Key, value: &Value) -> Option<()> {
        if !self.slots.contains_key(&key) {
            let variable = self.names.take_lasting(&key.name);
            self.slots.insert(key.clone(), Slot { variable, ..Slot::default() });
        }
        let variable = self.slots.get(&key)?.variable.clone();
        if !self.extract_into(&variable, value) {
            let json = self.json(value)?;
            self.emit(Action::Set(variable, json));
        }
        let slot = self.slots.get_mut(&key)?;
        slot.kind = Some(slot.kind.take().map_or(value.kind(), |known| known.union(value.kind())));
        Some(())
    }

    /// Ends the start of an object: from here on, its slots are read from their variables.
    pub(crate) fn publish_slots(&mut self, object: usize) {
        let keys: Vec<_> = self.slots.keys().filter(|key| key.object() == Some(object)).cloned().collect();
        for key in keys {
            if let Some(value) = self.get(&key) {
                self.store(key.clone(), &value);
            }
            let Slot { variable, kind, .. } = self.slots[&key].clone();
            self.bindings.insert(key, Rc::new(kind.map_or(Value::Unknown, |kind| Value::computed(variable, kind))));
        }
    }

    /// Evaluates what is random or may change in a value once, into variables.
    pub(crate) fn freeze(&mut self, hint: &str, value: Value) -> Option<Value> {
        match value {
            Value::Response(exchange, part) => self.freeze_response(hint, exchange, part),
            _ if value.is_stable() => Some(value),
            _ if self.is_loading() => None,
            Value::List(identity, items) => Some(Value::List(
                identity,
                items.into_iter().map(|item| self.freeze(hint, item)).collect::<Option<_>>()?,
            )),
            Value::Dict(identity, entries) => {
                let entry = |(key, value): (String, Value)| self.freeze(&key, value).map(|value| (key, value));
                Some(Value::Dict(identity, entries.into_iter().map(entry).collect::<Option<_>>()?))
            }
            _ => self.set_variable(hint, &value),
        }
    }

    /// Sets a new variable to a value.
    pub(crate) fn set_variable(&mut self, hint: &str, value: &Value) -> Option<Value> {
        let json = self.json(value)?;
        let variable = self.new_variable(hint);
        let is_slot = |code: &str| self.slots.values().any(|slot| slot.variable == code);
        if matches!(value, Value::Computed(computed) if is_slot(&computed.code) || computed.code.ends_with(']')) {
            self.names.copies.insert(variable.clone());
        }
        self.emit(Action::Set(variable.clone(), json));
        Some(Value::variable(variable, value.kind()))
    }

    /// The key of a name or attribute that is assigned to.
    fn key_of(&mut self, target: &'t Node) -> Option<Key> {
        match kind(target) {
            "Name" => Some(self.key_of_name(field(target, "id"))),
            "Attribute" if dotted(target).is_some() => {
                match (self.evaluate(&target["value"])?, field(target, "attr")) {
                    (Value::Object(_), "host" | "wait_time" | "tasks" | "client") => None,
                    (Value::Object(object), name) => Some(Key::new(Owner::Object(object), name)),
                    (Value::Client, "headers") => Some(Key::new(Owner::Object(USER), CLIENT_HEADERS)),
                    (Value::Client, "auth") => Some(Key::new(Owner::Object(USER), CLIENT_AUTH)),
                    _ => None,
                }
            }
            _ => None,
        }
    }

    pub(crate) fn assign(&mut self, target: &'t Node, value: Value) -> Option<()> {
        match kind(target) {
            "Tuple" | "List" => {
                let (value, targets) = (self.freeze("values", value)?, items(&target["elts"]));
                if matches!(&value, Value::List(_, values) if values.len() != targets.len()) {
                    return None;
                }
                targets.iter().zip(0..).try_for_each(|(target, at)| {
                    let item = self.item(value.clone(), Value::Int(at))?;
                    self.assign(target, item)
                })
            }
            "Subscript" => {
                let (container, key) = (self.evaluate(&target["value"])?, self.evaluate(index(target))?);
                self.update(&target["value"], container, vec![(key.as_str()?.to_owned(), value)])
            }
            _ => {
                let key = self.key_of(target)?;
                self.bind(key, value)
            }
        }
    }

    /// Sets keys of the dictionary that `target` stands for.
    pub(crate) fn update(&mut self, target: &'t Node, dictionary: Value, more: Vec<(String, Value)>) -> Option<()> {
        let changed = match (&dictionary, dictionary.kind()) {
            (Value::Dict(identity, entries), _) => {
                let mut entries = entries.clone();
                more.into_iter().for_each(|(key, value)| insert(&mut entries, key, value));
                Value::Dict(*identity, entries)
            }
            (Value::Computed(computed), Kind::Dict(mut keys)) => {
                keys.retain(|(key, _)| more.iter().all(|(new, _)| new != key));
                keys.extend(more.iter().map(|(key, _)| (key.clone(), true)));
                let more = self.new_dict(more);
                Value::computed(format!("dict({} or {{ }}, **{})", computed.code, self.code(&more)?), Kind::Dict(keys))
            }
            _ => return None,
        };
        self.mutate(target, &dictionary, changed)
    }

    /// Changes a list or dictionary under all its names.
    pub(crate) fn mutate(&mut self, target: &'t Node, before: &Value, after: Value) -> Option<()> {
        if let Value::Computed(computed) = before {
            let mut key = self.key_of(target).filter(|_| !self.names.copies.contains(&computed.code))?;
            if kind(target) == "Name" && !self.bindings.contains_key(&key) {
                key.owner = Owner::Module;
            }
            if self.slots.get(&key).is_some_and(|slot| slot.is_shared) {
                self.note_shared();
            }
            let aliases = self.bindings.iter().filter(|(other, value)| **other != key && ***value == *before);
            return if aliases.count() == 0 { self.bind(key, after) } else { None };
        }
        let (Value::List(identity, _) | Value::Dict(identity, _)) = before else { return None };
        let is_shared = *identity <= self.shared_identities;
        if is_shared {
            self.note_shared();
        }
        let after = self.freeze("item", after)?;
        let fuel = self.bindings.values().filter_map(|value| value.size(usize::MAX)).sum::<usize>();
        self.spend(fuel / 16)?;
        let replaced = self.bindings.iter().map(|(key, value)| (key, value, value.replace(&after)));
        let changed: Vec<_> =
            replaced.filter(|(_, old, new)| ***old != *new).map(|(key, _, new)| (key.clone(), new)).collect();
        let is_shared = is_shared || changed.iter().filter(|(key, _)| key.object().is_some()).count() > 1;
        for (key, value) in changed {
            self.charge(&value, 1)?;
            self.bind(key.clone(), value)?;
            self.slots.entry(key).and_modify(|slot| slot.is_shared |= is_shared);
        }
        Some(())
    }

    /// Forgets the values of all that an untranslated statement assigns or changes.
    pub(crate) fn forget(&mut self, statement: &'t Node) {
        let mut targets: Vec<&'t Node> = Vec::new();
        any_node(statement, &mut |node| {
            targets.extend(items(&node["targets"]).iter().chain([&node["target"], &node["optional_vars"]]));
            if MUTATORS.contains(&field(&node["func"], "attr")) {
                targets.push(&node["func"]["value"]);
            }
            false
        });
        targets.into_iter().for_each(|target| self.forget_target(target));
    }

    pub(crate) fn forget_target(&mut self, target: &'t Node) {
        let mut targets = vec![target];
        while let Some(target) = targets.pop() {
            match kind(target) {
                "Tuple" | "List" => targets.extend(items(&target["elts"])),
                "Subscript" | "Starred" => targets.push(&target["value"]),
                // Requests are of more use without one of their headers than left out.
                _ => match self.key_of(target).filter(|key| !key.name.starts_with("client.")) {
                    Some(key) if self.is_followed(&key) => self.bind_unknown(key),
                    Some(key) => drop(self.store(key, &Value::Unknown)),
                    None => {}
                },
            }
        }
    }

    fn bind_unknown(&mut self, key: Key) {
        // A method of a global may be called in a function that has no local of that name.
        let global = Key::new(Owner::Module, &key.name);
        let is_global = matches!(key.owner, Owner::Frame(_)) && !self.bindings.contains_key(&key);
        if is_global && !self.is_loading() && matches!(self.get(&global), Some(Value::List(..) | Value::Dict(..))) {
            self.store(global, &Value::Unknown);
        }
        if let Some(class) = self.frames.last().and_then(|frame| frame.defines) {
            self.classes[class].declare(&key.name, self.statement);
        }
        self.bindings.insert(key, Rc::new(Value::Unknown));
    }
}
