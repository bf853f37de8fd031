//! Translates classes of users and their task sets.

use std::rc::Rc;

use serde_json::Value as Json;

use crate::binding::{CLIENT_HEADERS, Key, Owner};
use crate::call::Arguments;
use crate::definition::Role;
use crate::translator::{Translator, USER};
use crate::tree::{any_node, field};
use crate::value::Value;
use akrida_draft::draft::{Action, Class, Set, Step, Task, requests_of, requests_of_task};
use akrida_draft::task_names::TaskNames;
use akrida_draft::text::address;

/// Task sets within each other.
const SET_DEPTH_MAX: usize = 8;

const NO_WAIT: &str = "0s";

/// Attributes and methods that Locust reads, and that have no counterpart here.
const UNTRANSLATED_SETTINGS: &[&str] = &[
    "min_wait",
    "max_wait",
    "wait_function",
    "pool_manager",
    "network_timeout",
    "connection_timeout",
    "max_redirects",
    "max_retries",
    "insecure",
    "concurrency",
    "proxy_host",
    "proxy_port",
    "client_pool",
    "ssl_context_factory",
    "run",
    "wait",
    "start",
    "stop",
    "get_next_task",
    "execute_task",
    "execute_next_task",
    "schedule_task",
    "interrupt",
    "client",
    "__getattr__",
    "__getattribute__",
    "__setattr__",
    "__new__",
    "__init_subclass__",
];

impl Translator<'_> {
    /// Translates a class that Locust would run; `None` for others, and if no request is left of it.
    pub(crate) fn translate_class(&mut self, class: usize) -> Option<Class> {
        let definition = &self.classes[class];
        let (node, name) = (definition.node, definition.name());
        if definition.members.iter().any(|(name, _, value)| name == "abstract" && value.truth() == Some(true)) {
            return None;
        }
        let reason = match (definition.role, &definition.foreign_base) {
            (Role::HttpUser | Role::FastHttpUser, _) => return self.translate_user(class),
            (Role::Shape, _) => "write its stages under `load.users`".to_owned(),
            (Role::User, _) => "it is not an HttpUser".to_owned(),
            (Role::Other, Some(base))
                if !definition.tasks.is_empty() || base.ends_with("User") || base.ends_with("Shape") =>
            {
                format!("its base {base} is not defined in this file")
            }
            _ => return None,
        };
        self.note_at(node, format!("the class {name} is not translated: {reason}"));
        None
    }

    fn translate_user(&mut self, class: usize) -> Option<Class> {
        let (checkpoint, bindings, names) = (self.checkpoint(), self.bindings.clone(), self.names.clone());
        self.slots.clear();
        let mut made = loop {
            for (key, slot) in &mut self.slots {
                slot.variable = self.names.take_lasting(&key.name);
            }
            let known = self.slots.clone();
            let made = self.run_user(class);
            if self.slots == known || self.is_exhausted() {
                break made;
            }
            self.roll_back(&checkpoint);
        };
        (self.bindings, self.names) = (bindings, names);
        for (name, _) in &self.constants {
            self.names.reserve(name);
        }
        let mut requests = Vec::new();
        requests_of(made.on_start.iter_mut().chain(&mut made.on_stop), &mut requests);
        made.tasks.iter_mut().for_each(|task| requests_of_task(task, &mut requests));
        let has_requests = !requests.is_empty();
        for request in requests {
            let extractions = self.extractions.iter().filter(|extraction| extraction.exchange == request.number);
            request.extract =
                extractions.map(|extraction| (extraction.variable.clone(), extraction.source.clone())).collect();
            self.add_checks(request);
        }
        if made.tasks.is_empty() || !has_requests {
            let message =
                format!("the class {} is left out: it has no task with a request that could be translated", made.name);
            self.note_at(self.classes[class].node, message);
            return None;
        }
        made.comments = self.take_comments();
        Some(made)
    }

    fn run_user(&mut self, class: usize) -> Class {
        self.objects.clear();
        self.create_object(class, USER);
        let mut made = Class {
            name: self.classes[class].name().to_owned(),
            tags: self.classes[class].marks.tags.clone(),
            weight: self.setting(class, "weight", |value| number(value).filter(|_| value.as_f64() >= Some(0.0))),
            fixed_count: self.setting(class, "fixed_count", |value| number(value).filter(Json::is_u64)),
            host: self.setting(class, "host", |value| value.as_str().filter(|host| is_host(host)).map(str::to_owned)),
            wait_time: self.wait_time(USER).filter(|time| time != NO_WAIT),
            ..Class::default()
        };
        let headers =
            self.member(class, "default_headers", None).filter(|_| self.classes[class].role == Role::FastHttpUser);
        let headers = headers.unwrap_or_else(|| self.new_dict(Vec::new()));
        self.bindings.insert(Key::new(Owner::Object(USER), CLIENT_HEADERS), Rc::new(headers));
        let wait_time = made.wait_time.clone().unwrap_or(NO_WAIT.to_owned());
        // A set that is all there is to do, and is never left, begins and ends with its user.
        let only_set = match self.weighted_tasks(class)[..] {
            [(Value::Class(set), _)] if self.is_set(set) && !self.can_interrupt(set) => {
                Some(self.create_object(set, USER))
            }
            _ => None,
        };
        let objects: Vec<usize> = std::iter::once(USER).chain(only_set).collect();
        made.on_start = self.start(&objects);
        made.tasks = match only_set {
            Some(set) => self.set_task(set, &wait_time, 1).into_iter().collect(),
            None => self.tasks(USER, &wait_time, 0),
        };
        made.on_stop = objects.iter().rev().flat_map(|object| self.run_hook(*object, "on_stop")).collect();
        made
    }

    fn is_set(&self, class: usize) -> bool {
        matches!(self.classes[class].role, Role::TaskSet | Role::SequentialTaskSet)
    }

    /// Whether a method of a set, or a function outside of classes, calls `interrupt`.
    fn can_interrupt(&self, set: usize) -> bool {
        let ancestors = &self.classes[set].ancestors;
        let functions =
            self.functions.iter().filter(|function| function.class.is_none_or(|class| ancestors.contains(&class)));
        { functions }.any(|function| any_node(function.node, &mut |node| node["attr"] == "interrupt"))
    }

    /// Makes the user or a task set, with the attributes of its class.
    fn create_object(&mut self, class: usize, parent: usize) -> usize {
        let (object, definition) = (self.objects.len(), &self.classes[class]);
        self.objects.push((class, parent));
        let mut notes = Vec::new();
        notes.extend(
            definition
                .foreign_base
                .iter()
                .map(|base| (definition.node, format!("what the base {base} adds is missing"))),
        );
        for (name, statement, value) in
            definition.ancestors.iter().rev().flat_map(|ancestor| &self.classes[*ancestor].members)
        {
            if UNTRANSLATED_SETTINGS.contains(&&**name)
                && self.marks_of(value).is_none_or(|marks| marks.weight.is_none())
            {
                notes.push((statement, format!("`{name}` is not translated")));
            }
            let key = Key::new(Owner::Object(object), name);
            match value {
                Value::Function(..) => self.bindings.remove(&key),
                _ => self.bindings.insert(key, Rc::new(value.clone())),
            };
        }
        notes.into_iter().for_each(|(node, message)| self.note_at(node, message));
        object
    }

    /// An attribute of a class that Locust reads.
    fn setting<T>(&mut self, class: usize, name: &str, convert: impl Fn(&Value) -> Option<T>) -> Option<T> {
        let members = self.classes[class].ancestors.iter().flat_map(|ancestor| &self.classes[*ancestor].members);
        let (_, statement, value) = { members }.find(|(known, ..)| known == name)?;
        let (statement, converted) = (*statement, convert(value));
        // An unknown value has a note already.
        if converted.is_none() && !matches!(value, Value::Unknown | Value::None) && value.as_str() != Some("") {
            let default = if name == "host" { "-H sets it" } else { "the default applies" };
            self.note_at(statement, format!("`{name}` is not translated: {default}"));
        }
        converted
    }

    pub(crate) fn host(&self) -> Option<String> {
        self.member(self.objects.first()?.0, "host", None)?.as_str().map(str::to_owned)
    }

    /// The wait time of the user or a set. A set without one has that of its user, not of the set around it.
    pub(crate) fn wait_time(&mut self, object: usize) -> Option<String> {
        let own = self.setting(self.objects[object].0, "wait_time", |value| match value {
            Value::WaitTime(time) => Some(time.clone()),
            _ => None,
        });
        own.or_else(|| if object == USER { Some(NO_WAIT.to_owned()) } else { self.wait_time(USER) })
    }

    /// The steps with which objects begin.
    fn start(&mut self, objects: &[usize]) -> Vec<Step> {
        self.starting = objects.to_vec();
        let mut steps = Vec::new();
        for object in objects {
            steps.extend(["__init__", "on_start"].into_iter().flat_map(|hook| self.run_hook(*object, hook)));
        }
        steps.extend(self.capture(|this| objects.iter().for_each(|object| this.publish_slots(*object))).0);
        self.starting.clear();
        if let Some(last) = steps.last_mut() {
            last.comments.extend(self.take_comments());
        }
        steps
    }

    fn run_hook(&mut self, object: usize, name: &str) -> Vec<Step> {
        let (class, parent) = self.objects[object];
        let Some(Value::Function(function, _)) = self.member(class, name, None) else { return Vec::new() };
        let argument =
            if object == USER { Value::Imported("locust.environment".to_owned()) } else { Value::Object(parent) };
        let positional = std::iter::once(Value::Object(object)).chain((name == "__init__").then_some(argument));
        self.run_function(function, positional.collect())
    }

    /// The steps of a function that Locust calls.
    fn run_function(&mut self, function: usize, positional: Vec<Value>) -> Vec<Step> {
        self.names.local.clear();
        let (steps, result) =
            self.capture(|this| this.inline(function, Arguments { positional, keywords: Vec::new() }));
        if result.is_none() {
            self.note_untranslated(self.functions[function].node);
        }
        steps
    }

    /// The tasks of a class. One that is listed several times has the sum of its weights, unless its places matter.
    fn weighted_tasks(&self, class: usize) -> Vec<(Value, u64)> {
        let mut tasks: Vec<(Value, u64)> = Vec::new();
        for (task, weight) in self.classes[class].tasks.iter().filter(|(_, weight)| *weight > 0) {
            let from =
                if self.classes[class].role == Role::SequentialTaskSet { tasks.len().saturating_sub(1) } else { 0 };
            match tasks[from..].iter_mut().find(|(known, _)| known == task) {
                Some((_, sum)) => *sum = sum.saturating_add(*weight),
                None => tasks.push((task.clone(), *weight)),
            }
        }
        tasks
    }

    fn tasks(&mut self, object: usize, wait_time: &str, depth: usize) -> Vec<Task> {
        let (mut tasks, mut names) = (Vec::new(), TaskNames::default());
        for (definition, weight) in self.weighted_tasks(self.objects[object].0) {
            let task = match definition {
                _ if self.spend(1_000).is_none() => None,
                Value::Function(function, _) => self.function_task(function, object),
                Value::Class(set) if self.is_set(set) && depth < SET_DEPTH_MAX => {
                    self.nested_set_task(set, object, wait_time, depth + 1)
                }
                Value::Class(other) => {
                    self.note_at(
                        self.classes[other].node,
                        "this task is left out: it is not a TaskSet, or nests too deep",
                    );
                    None
                }
                _ => None,
            };
            tasks.extend(task.map(|task| Task {
                name: names.take(&task.name),
                weight: (weight != 1).then(|| weight.into()),
                ..task
            }));
        }
        tasks
    }

    fn function_task(&mut self, function: usize, object: usize) -> Option<Task> {
        let (node, tags) = (self.functions[function].node, self.functions[function].marks.tags.clone());
        let (name, notes, exchanges) = (field(node, "name").to_owned(), self.notes.len(), self.exchanges.len());
        let mut steps = self.run_function(function, vec![Value::Object(object)]);
        let is_needed = |step: &Step| match &step.action {
            Action::Set(variable, _) => self.slots.values().any(|slot| slot.variable == *variable),
            Action::Wait(_) => false,
            _ => true,
        };
        if self.notes.len() > notes && self.exchanges.len() == exchanges && !steps.iter().any(is_needed) {
            self.note_at(
                node,
                format!("the task {name} is left out, so the others run more often: it has no translated request"),
            );
            return None;
        }
        if steps.is_empty() {
            steps.push(Step::new(Action::Wait(NO_WAIT.to_owned())));
        }
        Some(Task { comments: self.take_comments(), name, tags, steps, ..Task::default() })
    }

    /// A task that runs the tasks of a set, within a set that has the wait time `around`.
    fn set_task(&mut self, object: usize, around: &str, depth: usize) -> Option<Task> {
        let (class, wait_time) = (self.objects[object].0, self.wait_time(object)?);
        let (tasks, definition) = (self.tasks(object, &wait_time, depth), &self.classes[class]);
        let (name, tags) = (definition.name().to_owned(), definition.marks.tags.clone());
        if tasks.is_empty() {
            self.note_at(definition.node, format!("the task set {name} is left out: it has no translated task"));
            return None;
        }
        let sequential = definition.role == Role::SequentialTaskSet;
        let set = Set { sequential, wait_time: Some(wait_time).filter(|time| time != around), tasks };
        Some(Task { name, tags, set: Some(set), ..Task::default() })
    }

    /// A set that begins whenever it is picked. Its hooks become tasks of a sequence around it.
    fn nested_set_task(&mut self, class: usize, parent: usize, around: &str, depth: usize) -> Option<Task> {
        let object = self.create_object(class, parent);
        let on_start = self.start(&[object]);
        let mut task = self.set_task(object, around, depth)?;
        let mut on_stop = self.run_hook(object, "on_stop");
        if on_start.is_empty() && on_stop.is_empty() {
            return Some(task);
        }
        let node = self.classes[class].node;
        if !on_stop.is_empty() {
            self.note_at(node, "`on_stop` of this set runs when it is interrupted, but not when its user stops");
        }
        let set = task.set.as_mut()?;
        set.wait_time.get_or_insert_with(|| around.to_owned());
        if set.tasks.iter().any(|task| !task.tags.is_empty()) {
            self.note_at(node, "`on_start` and `on_stop` of this set are tasks without tags, which --tags leaves out");
        }
        on_stop.push(Step::new(Action::Interrupt));
        let hook = |name: &str, steps: Vec<Step>| {
            (!steps.is_empty()).then(|| Task { name: name.to_owned(), steps, ..Task::default() })
        };
        let inner = Task { name: "tasks".to_owned(), set: task.set.take(), ..Task::default() };
        let tasks = [hook("on_start", on_start), Some(inner), hook("on_stop", on_stop)].into_iter().flatten().collect();
        let set = Set { sequential: true, wait_time: Some(NO_WAIT.to_owned()), tasks };
        Some(Task { comments: self.take_comments(), set: Some(set), ..task })
    }
}

fn number(value: &Value) -> Option<Json> {
    if let Value::Int(number) = value { Some((*number).into()) } else { value.as_f64().map(Json::from) }
}

fn is_host(host: &str) -> bool {
    address(host).1 && host.starts_with("http") && !host.contains(['{', '?', '#'])
}
