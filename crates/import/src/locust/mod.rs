//! Locustfiles, as far as they say what users do rather than compute it: classes of users and sets of tasks, requests with
//! values that stand there, simple expressions, repetitions and pauses.

mod class;
mod client;
mod expression;
mod fields;
mod steps;
mod tree;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use serde_json::Value;

use crate::draft::Draft;
use crate::note::Notes;
use class::{Classes, is_user};
use expression::Names;
pub(crate) use tree::tree;
use tree::{called, constant_str, dotted, items, kind, position};

/// A program for Python 3.8 or later that reads a locustfile from standard input and prints its syntax tree, which
/// [`import`](crate::import) takes. It runs nothing of the file.
pub const PARSER: &str = include_str!("parser.py");

/// Makes a scenario of a syntax tree.
///
/// # Errors
/// When no class of users has a request that can be translated.
pub(crate) fn draft(module: &Value, notes: &mut Notes) -> Result<Draft, String> {
    let mut names = Names::default();
    let mut classes = BTreeMap::new();
    let mut functions = BTreeMap::new();
    for statement in items(&module["body"]) {
        let name = statement["name"].as_str().unwrap_or_default();
        match kind(statement) {
            "ClassDef" => drop(classes.insert(name, statement)),
            "FunctionDef" => drop(functions.insert(name, statement)),
            "Import" | "ImportFrom" => {}
            "Expr" if constant_str(&statement["value"]).is_some() => {}
            "Assign" => constant(statement, &mut names, notes),
            _ => notes.add(position(statement), not_translated(statement)),
        }
    }
    let classes = Classes { classes, functions, names, kept: RefCell::default(), only_set: Cell::default() };
    let mut draft = Draft::default();
    let mut used = Vec::new();
    for statement in items(&module["body"]).iter().filter(|statement| kind(statement) == "ClassDef") {
        let name = statement["name"].as_str().unwrap_or_default();
        if is_user(&classes, name) {
            draft.classes.extend(classes.user(name, notes, &mut used));
        } else if items(&statement["bases"]).iter().filter_map(dotted).any(|base| base.ends_with("LoadTestShape")) {
            notes.add(position(statement), format!("the shape {name} is not translated: write stages of `load.users`"));
        } else if !classes.is_set(name) {
            notes.add(position(statement), not_translated(statement));
        }
    }
    for (name, function) in &classes.functions {
        if !used.contains(name) {
            notes.add(position(function), not_translated(function));
        }
    }
    if draft.classes.is_empty() {
        return Err("no class of users has a request that says in so many words what it sends".to_owned());
    }
    Ok(draft)
}

/// A name of the whole file: one that stands for a value is put where it is used. `None` is no value: listeners replace it.
fn constant(statement: &Value, names: &mut Names, notes: &mut Notes) {
    let value = names.expression(&statement["value"]).filter(|value| value != "none");
    match (value, items(&statement["targets"])) {
        (Some(value), [target]) if kind(target) == "Name" && called(&statement["value"]).is_none() => {
            let name = target["id"].as_str().unwrap_or_default();
            names.values.insert(name.to_owned(), value);
            names.note_fields(name, &statement["value"]);
        }
        _ => notes.add(position(statement), not_translated(statement)),
    }
}

fn not_translated(statement: &Value) -> String {
    format!("not translated: {}", crate::text::on_one_line(statement["code"].as_str().unwrap_or_default()))
}
