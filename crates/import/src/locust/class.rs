//! Translates classes of users and sets of tasks.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use serde_json::Value;

use super::expression::Names;
use super::not_translated;
use super::steps::Steps;
use super::tree::{called, calls, constant_str, dotted, items, kind, position};
use crate::draft::{Class, Set, Step, Task};
use crate::note::Notes;
use crate::task_names::TaskNames;
use crate::text::address;

/// Classes whose bases are looked through, and sets in sets.
const DEPTH_MAX: usize = 16;

/// What a file defines.
pub(super) struct Classes<'t> {
    pub(super) classes: BTreeMap<&'t str, &'t Value>,
    pub(super) functions: BTreeMap<&'t str, &'t Value>,
    /// Constants of the file.
    pub(super) names: Names,
    /// The same with what the users of the class that is being translated keep.
    pub(super) kept: RefCell<Names>,
    /// All that the users of that class do, if it is one set of tasks.
    pub(super) only_set: Cell<Option<&'t Value>>,
}

/// What a class says, its bases included.
#[derive(Default)]
struct Members<'t> {
    settings: BTreeMap<&'t str, &'t Value>,
    methods: Vec<&'t Value>,
    sets: Vec<&'t Value>,
}

/// Whether a class is one of users that send HTTP.
pub(super) fn is_user(classes: &Classes<'_>, name: &str) -> bool {
    classes.has_base(name, &["HttpUser", "FastHttpUser", "HttpLocust", "FastHttpLocust"], 0)
}

impl<'t> Classes<'t> {
    /// Whether a class is a set of tasks.
    pub(super) fn is_set(&self, name: &str) -> bool {
        self.has_base(name, &["TaskSet", "SequentialTaskSet"], 0)
    }

    fn has_base(&self, name: &str, bases: &[&str], depth: usize) -> bool {
        let Some(class) = self.classes.get(name).filter(|_| depth < DEPTH_MAX) else { return false };
        class_has_base(class, |base| bases.contains(&base) || self.has_base(base, bases, depth + 1))
    }

    /// Translates a class of users; `None` if it is abstract or nothing is left of it.
    pub(super) fn user(&self, name: &str, notes: &mut Notes, used: &mut Vec<&'t str>) -> Option<Class> {
        let class = *self.classes.get(name)?;
        let members = self.members(class, notes, 0);
        if items(&class["body"]).iter().any(|statement| statement["code"].as_str() == Some("abstract = True")) {
            return None;
        }
        self.kept.replace(self.names.clone());
        let setting = |name: &str| members.settings.get(name).copied();
        let mut made = Class {
            name: name.to_owned(),
            weight: setting("weight").and_then(|value| self.number(value, notes)),
            fixed_count: setting("fixed_count").and_then(|value| self.number(value, notes)),
            wait_time: setting("wait_time").and_then(|value| self.wait_time(value, notes)),
            host: setting("host").and_then(|value| {
                let host = self.names.value(value)?.as_str()?.to_owned();
                let is_host = address(&host).1 && host.starts_with("http") && !host.contains(['{', '?', '#']);
                if !is_host {
                    notes.add(position(value), "the host is left out: -H says where requests go");
                }
                is_host.then_some(host)
            }),
            ..Class::default()
        };
        self.only_set.set(self.only_set(&members));
        let set = self.only_set.get().map(|set| self.members(set, &mut Notes::default(), 0)).unwrap_or_default();
        made.on_start = self.event(&members, "on_start", notes);
        self.note_returns(&set, notes);
        made.on_start.extend(self.event(&set, "on_start", notes));
        made.on_stop = self.event(&set, "on_stop", notes);
        made.on_stop.extend(self.event(&members, "on_stop", notes));
        made.tasks = self.tasks(&members, 0, notes, used);
        if made.tasks.is_empty() {
            notes.add(position(class), format!("the class {name} is left out: none of its tasks could be translated"));
            return None;
        }
        made.comments = notes.take();
        Some(made)
    }

    fn members(&self, class: &'t Value, notes: &mut Notes, depth: usize) -> Members<'t> {
        let mut members = Members::default();
        for base in items(&class["bases"]).iter().filter_map(dotted).filter(|_| depth < DEPTH_MAX) {
            if let Some(base) = self.classes.get(&*base) {
                let inherited = self.members(base, notes, depth + 1);
                // Of several bases, the first one that says something counts.
                for (name, value) in inherited.settings {
                    members.settings.entry(name).or_insert(value);
                }
                members.methods.extend(inherited.methods);
                members.sets.extend(inherited.sets);
            }
        }
        for statement in items(&class["body"]) {
            match kind(statement) {
                "FunctionDef" => {
                    members.methods.retain(|method| method["name"] != statement["name"]);
                    members.methods.push(statement);
                }
                "ClassDef" => members.sets.push(statement),
                "Assign" | "AnnAssign" => {
                    let target =
                        if kind(statement) == "Assign" { &statement["targets"][0] } else { &statement["target"] };
                    let name = target["id"].as_str().unwrap_or_default();
                    let known = ["wait_time", "host", "weight", "fixed_count", "tasks", "abstract"].contains(&name);
                    if known {
                        members.settings.insert(name, &statement["value"]);
                    } else {
                        notes.add(position(statement), not_translated(statement));
                    }
                }
                "Pass" => {}
                "Expr" if constant_str(&statement["value"]).is_some() => {}
                _ => notes.add(position(statement), not_translated(statement)),
            }
        }
        members
    }

    /// The set of tasks that is all there is to do, if it is one. It begins when its user does.
    fn only_set(&self, members: &Members<'t>) -> Option<&'t Value> {
        let own = members.methods.iter().chain(&members.sets).copied().filter(|task| decorated(task).is_some());
        let listed = members.settings.get("tasks").copied().map(listed).unwrap_or_default();
        let listed = listed.into_iter().map(|(task, _)| self.defined(task).map_or(task, |(_, defined)| defined));
        let all: Vec<&'t Value> = own.chain(listed).collect();
        let [only] = &all[..] else { return None };
        (kind(only) == "ClassDef").then_some(*only)
    }

    /// A set that is left begins again.
    fn note_returns(&self, set: &Members<'t>, notes: &mut Notes) {
        let begins = set.methods.iter().find(|method| method["name"] == "on_start");
        if let Some(method) = begins.filter(|_| set.methods.iter().any(|method| calls(method, "interrupt"))) {
            notes.add(position(method), "`on_start` runs once for each user, not whenever the set begins again");
        }
    }

    /// The function or class that a list of tasks names.
    fn defined(&self, task: &Value) -> Option<(&'t str, &'t Value)> {
        let name = task["id"].as_str()?;
        let found = self.functions.get_key_value(name).or_else(|| self.classes.get_key_value(name))?;
        Some((*found.0, *found.1))
    }

    fn event(&self, members: &Members<'t>, name: &str, notes: &mut Notes) -> Vec<Step> {
        let method = members.methods.iter().find(|method| method["name"] == name);
        let mut steps =
            method.map_or_else(Vec::new, |method| Steps::of_function(method, &mut self.kept.borrow_mut(), notes));
        // What is said of the end of the method must not stand at what comes after it.
        if let Some(last) = steps.last_mut() {
            last.comments.extend(notes.take());
        }
        steps
    }

    /// The tasks of a class or set: methods and nested sets with `@task`, and what `tasks` lists.
    fn tasks(&self, members: &Members<'t>, depth: usize, notes: &mut Notes, used: &mut Vec<&'t str>) -> Vec<Task> {
        let (mut tasks, mut names) = (Vec::new(), TaskNames::default());
        let mut add = |task: Option<Task>| {
            if let Some(mut task) = task {
                task.name = names.take(&task.name);
                tasks.push(task);
            }
        };
        for method in members.methods.iter().chain(&members.sets) {
            match decorated(method) {
                Some((weight, tags)) => add(self.task(method, weight, tags, depth, notes, used)),
                None if ["on_start", "on_stop"].iter().any(|name| method["name"] == *name) => {}
                None => notes.add(position(method), not_translated(method)),
            }
        }
        let Some(named) = members.settings.get("tasks") else { return tasks };
        for (task, weight) in listed(named) {
            match self.defined(task) {
                Some((name, defined)) => {
                    used.push(name);
                    let tags = decorated(defined).map(|(_, tags)| tags).unwrap_or_default();
                    add(self.task(defined, weight, tags, depth, notes, used));
                }
                None => notes.add(position(task), "a task that this file does not define is left out"),
            }
        }
        tasks
    }

    fn task(
        &self,
        defined: &'t Value,
        weight: Option<Value>,
        tags: Vec<String>,
        depth: usize,
        notes: &mut Notes,
        used: &mut Vec<&'t str>,
    ) -> Option<Task> {
        let name = defined["name"].as_str().unwrap_or_default().to_owned();
        let mut task = Task { name, weight: weight.filter(Value::is_u64), tags, ..Task::default() };
        if kind(defined) == "ClassDef" {
            if depth >= DEPTH_MAX {
                notes.add(position(defined), "sets of tasks nest too deep, or in a circle");
                return None;
            }
            let members = self.members(defined, notes, 0);
            let begins_with_user = self.only_set.get().is_some_and(|only| std::ptr::eq(only, defined));
            for name in ["on_start", "on_stop"].into_iter().filter(|_| !begins_with_user) {
                if let Some(method) = members.methods.iter().find(|method| method["name"] == name) {
                    notes.add(position(method), format!("`{name}` of a set of tasks is not translated"));
                }
            }
            let wait_time = members.settings.get("wait_time").and_then(|value| self.wait_time(value, notes));
            let is_sequential =
                |base: &str| base == "SequentialTaskSet" || self.has_base(base, &["SequentialTaskSet"], 0);
            let tasks = self.tasks(&members, depth + 1, notes, used);
            let set = Set { sequential: class_has_base(defined, is_sequential), wait_time, tasks };
            task.set = Some(set).filter(|set| !set.tasks.is_empty());
        } else {
            task.steps = Steps::of_function(defined, &mut self.kept.borrow_mut(), notes);
        }
        if task.steps.is_empty() && task.set.is_none() {
            notes.add(
                position(defined),
                format!("the task {} is left out: nothing of it could be translated", task.name),
            );
            return None;
        }
        task.comments = notes.take();
        Some(task)
    }

    fn number(&self, node: &Value, notes: &mut Notes) -> Option<Value> {
        let number = self.names.value(node).filter(Value::is_number);
        if number.is_none() {
            notes.add(position(node), "a number that is computed is left out");
        }
        number
    }

    fn wait_time(&self, node: &Value, notes: &mut Notes) -> Option<String> {
        let function = called(node).unwrap_or_default();
        let arguments: Vec<String> = items(&node["args"])
            .iter()
            .filter_map(|item| self.number(item, notes))
            .map(|number| number.to_string())
            .collect();
        let wait_time = match (function.rsplit('.').next(), &*arguments) {
            (Some("between"), [low, high]) => Some(format!("{low}s..{high}s")),
            (Some("constant"), [time]) => Some(format!("{time}s")),
            (Some("constant_pacing"), [time]) => Some(format!("pacing {time}s")),
            (Some("constant_throughput"), [rate]) => Some(format!("throughput {rate}/s")),
            _ => None,
        };
        if wait_time.is_none() {
            notes.add(position(node), "a wait time that is computed is left out: there is none");
        }
        wait_time
    }
}

fn class_has_base(class: &Value, is_meant: impl Fn(&str) -> bool) -> bool {
    let bases = items(&class["bases"]).iter().filter_map(dotted);
    bases.into_iter().any(|base| is_meant(base.rsplit('.').next().unwrap_or_default()))
}

/// What `tasks` lists, with weights if it says some.
fn listed(tasks: &Value) -> Vec<(&Value, Option<Value>)> {
    match kind(tasks) {
        "Dict" => items(&tasks["keys"])
            .iter()
            .zip(items(&tasks["values"]))
            .map(|(task, weight)| (task, Some(weight["value"].clone())))
            .collect(),
        _ => items(&tasks["elts"]).iter().map(|task| (task, None)).collect(),
    }
}

/// Weight and tags of what has `@task`.
fn decorated(defined: &Value) -> Option<(Option<Value>, Vec<String>)> {
    let mut task = None;
    let mut tags = Vec::new();
    for decorator in items(&defined["decorator_list"]) {
        let name = dotted(decorator).or_else(|| called(decorator)).unwrap_or_default();
        let arguments = items(&decorator["args"]);
        match name.rsplit('.').next() {
            Some("task") => task = Some(arguments.first().map(|weight| weight["value"].clone())),
            Some("tag") => tags.extend(arguments.iter().filter_map(constant_str).map(str::to_owned)),
            _ => {}
        }
    }
    task.map(|weight| (weight, tags))
}
