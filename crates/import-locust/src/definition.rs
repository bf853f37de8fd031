//! What a file imports and defines: functions, classes, and the tasks that Locust collects from them.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::binding::Owner;
use crate::translator::{Frame, Translator};
use crate::tree::{Node, contains, dotted, field, items, kind};
use crate::value::Value;

/// The classes that one class derives from, itself included.
const ANCESTORS_MAX: usize = 32;

/// The entries in the list of tasks of one class.
const TASKS_MAX: usize = 10_000;

/// What Locust takes a class for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    Other,
    Shape,
    User,
    HttpUser,
    FastHttpUser,
    TaskSet,
    SequentialTaskSet,
}

/// What `@task` and `@tag` specify.
#[derive(Clone, Debug, Default)]
pub(crate) struct Marks {
    pub(crate) weight: Option<u64>,
    pub(crate) tags: Vec<String>,
    is_static: bool,
    is_class_method: bool,
    /// Whether there is another decorator, which has a note.
    has_foreign: bool,
}

pub(crate) struct FunctionDefinition<'t> {
    pub(crate) node: &'t Node,
    /// The class whose method it is.
    pub(crate) class: Option<usize>,
    pub(crate) defaults: BTreeMap<&'t str, Value>,
    pub(crate) is_generator: bool,
    pub(crate) marks: Marks,
}

pub(crate) struct ClassDefinition<'t> {
    pub(crate) node: &'t Node,
    pub(crate) role: Role,
    /// The classes of the file that are searched for this class's attributes, starting with itself.
    pub(crate) ancestors: Vec<usize>,
    /// A base that is neither Locust's nor defined in the file.
    pub(crate) foreign_base: Option<String>,
    /// Its own attributes in the order of their definition, each with its statement.
    pub(crate) members: Vec<(String, &'t Node, Value)>,
    /// Functions and task sets with their weights, in Locust's order.
    pub(crate) tasks: Vec<(Value, u64)>,
    pub(crate) marks: Marks,
}

impl<'t> ClassDefinition<'t> {
    pub(crate) fn name(&self) -> &'t str {
        field(self.node, "name")
    }

    /// Reserves the place of an attribute, whose value is known at the end of the class.
    pub(crate) fn declare(&mut self, name: &str, statement: Option<&'t Node>) {
        if self.members.iter().all(|(known, ..)| known != name) {
            self.members.push((name.to_owned(), statement.unwrap_or(self.node), Value::Unknown));
        }
    }
}

impl<'t> Translator<'t> {
    pub(crate) fn run_import(&mut self, statement: &'t Node) {
        let module = (kind(statement) == "ImportFrom").then(|| field(statement, "module"));
        for alias in items(&statement["names"]) {
            let (name, renamed) = (field(alias, "name"), alias["asname"].as_str());
            let package = name.split('.').next().unwrap_or(name);
            let (local, path) = match module {
                Some(module) => (renamed.unwrap_or(name), format!("{module}.{name}")),
                None => renamed.map_or((package, package.to_owned()), |renamed| (renamed, name.to_owned())),
            };
            let is_locust = path.split('.').next() == Some("locust");
            let is_class = name.starts_with(char::is_uppercase) && (name.ends_with("User") || name.ends_with("Shape"));
            if !is_locust && (is_class || name == "*" || path.starts_with("locust_plugins")) {
                self.note(format!("{path} is not read: users, shapes and listeners of other modules are missing"));
            }
            let locals = match (name, module) {
                ("*", Some("locust")) => &LOCUST_NAMES[..],
                _ => &[local],
            };
            for local in locals {
                let path = if name == "*" { path.replace('*', local) } else { path.clone() };
                self.bindings.insert(self.key_of_name(local), Rc::new(Value::Imported(path)));
            }
        }
    }

    /// The class whose body is running, if any; `None` within a function, where definitions would be closures.
    #[allow(clippy::option_option, reason = "two questions: whether it is possible, and where")]
    fn defining_class(&self) -> Option<Option<usize>> {
        self.frames.last().map_or(Some(None), |frame| frame.defines.map(Some))
    }

    pub(crate) fn define_function(&mut self, node: &'t Node) -> Option<()> {
        let (class, signature, name) = (self.defining_class()?, &node["args"], field(node, "name"));
        let positional = items(&signature["posonlyargs"]).iter().chain(items(&signature["args"])).rev();
        let defaults = positional.zip(items(&signature["defaults"]).iter().rev());
        let defaults = defaults.chain(items(&signature["kwonlyargs"]).iter().zip(items(&signature["kw_defaults"])));
        let defaults = defaults.filter(|(_, default)| !default.is_null()).map(|(parameter, default)| {
            (field(parameter, "arg"), self.evaluate(default).filter(Value::is_stable).unwrap_or(Value::Unknown))
        });
        let (defaults, marks) = (defaults.collect(), self.marks(node));
        if class.is_none() && name.starts_with("test_") && marks.weight.is_none() && !marks.has_foreign {
            self.note(format!("the function {name} is not translated: Locust may run it as a test"));
        }
        let is_opaque = marks.has_foreign && marks.weight.is_none();
        let is_generator = contains(&node["body"], &["Yield", "YieldFrom"]);
        self.functions.push(FunctionDefinition { node, class, defaults, is_generator, marks });
        let function = if is_opaque { Value::Unknown } else { Value::Function(self.functions.len() - 1, None) };
        self.bind(self.key_of_name(name), function)
    }

    fn marks(&mut self, definition: &'t Node) -> Marks {
        let mut marks = Marks::default();
        for decorator in items(&definition["decorator_list"]) {
            let function = if kind(decorator) == "Call" { &decorator["func"] } else { decorator };
            let path = if let Some(Value::Imported(path)) = self.evaluate(function) { path } else { String::new() };
            let values = items(&decorator["keywords"]).iter().map(|keyword| &keyword["value"]);
            let values: Vec<_> =
                items(&decorator["args"]).iter().chain(values).map(|value| self.evaluate(value)).collect();
            let is_quiet = items(&definition["body"]).iter().all(|statement| self.is_irrelevant(statement));
            match (locust_name(&path).unwrap_or(&path), &values[..]) {
                ("task", []) => marks.weight = Some(1),
                ("task", [Some(Value::Int(weight))]) => marks.weight = Some(u64::try_from(*weight).unwrap_or(0)),
                ("task", _) => {
                    self.note_at(decorator, "this weight is not translated: the task has weight 1");
                    marks.weight = Some(1);
                }
                ("tag", _) => {
                    let tags: Vec<_> = values.iter().filter_map(|tag| tag.as_ref()?.as_str()).collect();
                    if tags.len() < values.len() {
                        self.note_at(decorator, "a computed tag is not translated");
                    }
                    marks.tags.extend(tags.into_iter().map(str::to_owned));
                }
                ("staticmethod", []) => marks.is_static = true,
                ("classmethod", []) => marks.is_class_method = true,
                ("add_listener", []) if is_quiet => marks.has_foreign = true,
                ("add_listener", []) => {
                    marks.has_foreign = true;
                    self.note_at(definition, format!("the listener {} is not translated", field(definition, "name")));
                }
                _ => {
                    marks.has_foreign = true;
                    self.note_at(
                        decorator,
                        format!("the decorator {} is not translated", dotted(function).unwrap_or_default()),
                    );
                }
            }
        }
        marks
    }

    pub(crate) fn define_class(&mut self, node: &'t Node) -> Option<()> {
        self.defining_class()?;
        let (class, marks) = (self.classes.len(), self.marks(node));
        let (mut role, mut foreign_base, mut ancestors, mut tasks) = (Role::Other, None, vec![class], Vec::new());
        for base in items(&node["bases"]) {
            match self.evaluate(base) {
                Some(Value::Class(base)) => {
                    let base = &self.classes[base];
                    // A class comes after all that derive from it.
                    ancestors.retain(|known| !base.ancestors.contains(known));
                    ancestors.extend(&base.ancestors);
                    tasks.extend(base.tasks.iter().cloned());
                    (role, foreign_base) = (role.max(base.role), foreign_base.or(base.foreign_base.clone()));
                }
                Some(Value::Imported(path)) if path == "object" || role_of(&path) != Role::Other => {
                    role = role.max(role_of(&path))
                }
                _ => foreign_base = Some(dotted(base).unwrap_or_default()),
            }
        }
        if ancestors.len() > ANCESTORS_MAX || tasks.len() > TASKS_MAX {
            return None;
        }
        self.classes.push(ClassDefinition { node, role, ancestors, foreign_base, members: Vec::new(), tasks, marks });
        // The body of a shape gets one note as a whole.
        if role != Role::Shape {
            self.run_class_body(class);
        }
        self.statement = Some(node);
        self.bind(self.key_of_name(field(node, "name")), Value::Class(class))
    }

    fn run_class_body(&mut self, class: usize) {
        self.frames.push(Frame { defines: Some(class), ..Frame::default() });
        self.run_block(items(&self.classes[class].node["body"]).iter().collect());
        let mut members = std::mem::take(&mut self.classes[class].members);
        for (name, _, value) in &mut members {
            *value = self.get(&self.key_of_name(name)).unwrap_or(Value::Unknown);
        }
        let owner = Owner::Frame(self.frames.len());
        self.bindings.retain(|key, _| key.owner != owner);
        self.frames.pop();
        // Locust's metaclasses collect tasks; a plain mixin has only what `tasks` lists.
        let is_collected = self.classes[class].role != Role::Other || self.classes[class].foreign_base.is_some();
        for (name, statement, value) in &members {
            let tasks = match (&**name, self.marks_of(value).and_then(|marks| marks.weight)) {
                ("tasks" | "task_set", _) => self.listed_tasks(statement, value),
                (_, Some(weight)) if is_collected => vec![(value.clone(), weight)],
                _ => continue,
            };
            self.classes[class].tasks.extend(tasks);
        }
        self.classes[class].members = members;
    }

    pub(crate) fn marks_of(&self, definition: &Value) -> Option<&Marks> {
        match definition {
            Value::Function(function, _) => Some(&self.functions[*function].marks),
            Value::Class(class) => Some(&self.classes[*class].marks),
            _ => None,
        }
    }

    /// What `tasks` lists: functions and task sets, alone or in pairs with their weights.
    fn listed_tasks(&mut self, statement: &'t Node, listed: &Value) -> Vec<(Value, u64)> {
        let entries = match listed {
            Value::List(_, entries) => &entries[..],
            // The statement has a note.
            Value::Unknown | Value::None => &[],
            task => std::slice::from_ref(task),
        };
        let task = |entry: &Value| {
            let (task, weight) = match entry.children()[..] {
                [task, Value::Int(weight)] => (task, u64::try_from(*weight).unwrap_or(0)),
                _ => (entry, 1),
            };
            if self.marks_of(task).is_none() {
                self.note_at(statement, "a task that this file does not define is left out");
                return None;
            }
            Some((task.clone(), weight))
        };
        entries.iter().filter_map(task).collect()
    }

    /// An attribute of a class or its bases, or of the bases that come after one of them.
    pub(crate) fn member(&self, class: usize, name: &str, after: Option<usize>) -> Option<Value> {
        let ancestors = &self.classes[class].ancestors;
        let skipped =
            after.map_or(Some(0), |after| ancestors.iter().position(|known| *known == after).map(|at| at + 1))?;
        let members = ancestors[skipped..].iter().flat_map(|ancestor| &self.classes[*ancestor].members);
        match { members }.find(|(known, ..)| known == name)? {
            (.., Value::Function(function, _)) if self.functions[*function].marks.is_class_method => {
                Some(Value::Function(*function, Some(Box::new(Value::Class(class)))))
            }
            (.., value) => Some(value.clone()),
        }
    }

    /// An attribute of a class as an attribute of one of its objects.
    pub(crate) fn bind_method(&self, member: Value, object: usize) -> Value {
        match member {
            Value::Function(function, None) if !self.functions[function].marks.is_static => {
                Value::Function(function, Some(Box::new(Value::Object(object))))
            }
            member => member,
        }
    }
}

/// What `from locust import *` brings that matters here.
const LOCUST_NAMES: [&str; 13] = [
    "HttpUser",
    "FastHttpUser",
    "User",
    "TaskSet",
    "SequentialTaskSet",
    "LoadTestShape",
    "task",
    "tag",
    "events",
    "between",
    "constant",
    "constant_pacing",
    "constant_throughput",
];

fn locust_name(path: &str) -> Option<&str> {
    path.strip_prefix("locust.")?.rsplit('.').next()
}

fn role_of(path: &str) -> Role {
    match locust_name(path) {
        Some("HttpUser" | "HttpLocust") => Role::HttpUser,
        Some("FastHttpUser" | "FastHttpLocust") => Role::FastHttpUser,
        Some("User") => Role::User,
        Some("TaskSet") => Role::TaskSet,
        Some("SequentialTaskSet") => Role::SequentialTaskSet,
        Some("LoadTestShape") => Role::Shape,
        _ => Role::Other,
    }
}
