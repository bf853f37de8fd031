//! Branches and loops. A name whose value depends on the path taken becomes a variable.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::binding::{Key, Owner};
use crate::render::without_parentheses;
use crate::statement::{Block, Flow, prepend};
use crate::translator::{Bindings, Translator};
use crate::tree::{Node, any_node, called, contains, field, items};
use crate::value::{Kind, Value};
use akrida_draft::draft::{Action, Step};

/// Branches and loops within each other; a scenario has a limited depth.
const NESTING_MAX: usize = 12;

/// A loop over a list of at most so many values is written out.
const UNROLLED_MAX: usize = 20;

/// One side of an `if`.
struct Branch {
    steps: Vec<Step>,
    bindings: Bindings,
    result: Value,
}

impl<'t> Translator<'t> {
    pub(crate) fn run_if(&mut self, statement: &'t Node, rest: &mut Block<'t>) -> Option<Flow> {
        let test = self.evaluate(&statement["test"])?.into_condition();
        if let Some(truth) = test.truth() {
            prepend(rest, &statement[if truth { "body" } else { "orelse" }]);
            return Some(Flow::Next);
        }
        if self.conditions.len() >= NESTING_MAX || self.is_loading() {
            return None;
        }
        // No step returns, so the rest of the function goes into the branches that reach it.
        let returns = contains(statement, &["Return"]);
        let tail = if returns { rest.clone() } else { Block::new() };
        let (checkpoint, comments) = (self.checkpoint(), self.take_comments());
        let mut then = self.run_branch(test.clone(), &statement["body"], tail.clone());
        let mut otherwise = self.run_branch(test.clone().negate(), &statement["orelse"], tail);
        self.statement = Some(statement);
        let result = self.merge_branches(&mut then, &mut otherwise, returns);
        let (test, then, otherwise) = if then.steps.is_empty() {
            (test.negate(), otherwise.steps, then.steps)
        } else {
            (test, then.steps, otherwise.steps)
        };
        if !then.is_empty() {
            let test = match test {
                Value::Not(inner) if matches!(*inner, Value::Not(_)) => inner.children()[0].clone(),
                test => test,
            };
            let Some(code) = self.code(&test) else {
                self.roll_back(&checkpoint);
                return None;
            };
            self.steps
                .push(Step { comments, action: Action::If(without_parentheses(&code).to_owned(), then, otherwise) });
        }
        Some(if returns { Flow::Return(result) } else { Flow::Next })
    }

    fn run_branch(&mut self, condition: Value, body: &'t Node, mut block: Block<'t>) -> Branch {
        let before = self.bindings.clone();
        prepend(&mut block, body);
        self.conditions.push(condition);
        let (steps, flow) = self.capture(|this| this.run_block(block));
        self.conditions.pop();
        let result = if let Flow::Return(value) = flow { value } else { Value::None };
        Branch { steps, bindings: std::mem::replace(&mut self.bindings, before), result }
    }

    /// Binds each name to what it is after either branch, and gives the same for their result.
    fn merge_branches(&mut self, then: &mut Branch, otherwise: &mut Branch, has_returned: bool) -> Value {
        let frame = Owner::Frame(self.frames.len());
        let keys: BTreeSet<Key> = then.bindings.keys().chain(otherwise.bindings.keys()).cloned().collect();
        for key in keys.into_iter().filter(|key| !(has_returned && key.owner == frame)) {
            let values = [then.bindings.get(&key).cloned(), otherwise.bindings.get(&key).cloned()];
            let merged = match values {
                [Some(one), Some(other)] if Rc::ptr_eq(&one, &other) || one == other => one,
                // Python fails on the other path, but may ask first whether an attribute is there.
                [Some(only), None] | [None, Some(only)] if key.owner == frame => only,
                [one, other] => {
                    Rc::new(self.merge_values(&key.name, [(then, one.as_deref()), (otherwise, other.as_deref())]))
                }
            };
            self.bindings.insert(key, merged);
        }
        let (one, other) = (then.result.clone(), otherwise.result.clone());
        if one == other && one.is_stable() {
            one
        } else {
            self.merge_values("result", [(then, Some(&one)), (otherwise, Some(&other))])
        }
    }

    /// Has each branch set one variable to its value.
    fn merge_values(&mut self, hint: &str, sides: [(&mut Branch, Option<&Value>); 2]) -> Value {
        let values = sides.iter().filter_map(|(_, value)| *value);
        let Some(kind) = values.clone().map(Value::kind).reduce(Kind::union) else { return Value::Unknown };
        let Some(jsons) = values.map(|value| self.json(value)).collect::<Option<Vec<_>>>() else {
            return Value::Unknown;
        };
        let variable = self.new_variable(hint);
        for ((branch, _), json) in sides.into_iter().filter(|(_, value)| value.is_some()).zip(jsons) {
            branch.steps.push(Step::new(Action::Set(variable.clone(), json)));
        }
        Value::variable(variable, kind)
    }

    pub(crate) fn run_for(&mut self, statement: &'t Node) -> Option<()> {
        let (target, body, source) = (&statement["target"], &statement["body"], &statement["iter"]);
        if contains(body, &["Return", "Break", "Continue"]) || !items(&statement["orelse"]).is_empty() {
            return None;
        }
        let round = Value::computed("loop_index".to_owned(), Kind::Int);
        let is_range = called(source).is_some_and(|name| self.look_up(&name) == Value::Imported("range".to_owned()));
        if is_range && !self.is_loading() && items(&source["args"]).len() <= 2 {
            let (from, to) = match &self.evaluate_all(&source["args"])?[..] {
                [to] => return self.run_loop(statement, to, round),
                [from, to] => (self.freeze("first", from.clone())?, to.clone()),
                _ => return None,
            };
            let (count, counter) = (self.binary("Sub", to, from.clone())?, self.binary("Add", round, from)?);
            return self.run_loop(statement, &count, counter);
        }
        let source = self.evaluate(source)?;
        let source = self.freeze("items", source)?;
        let Some(values) = self.iterate(&source).filter(|values| values.len() <= UNROLLED_MAX || self.is_loading())
        else {
            // Indexes do not work on a dictionary.
            let list = self.filter(&source, "list", Kind::List).and_then(|list| self.freeze("items", list))?;
            let (count, item) = (self.filter(&list, "length", Kind::Int)?, self.item(list, round)?);
            return self.run_loop(statement, &count, item);
        };
        for value in values {
            self.assign(target, value)?;
            self.run_block(items(body).iter().collect());
        }
        Some(())
    }

    /// Makes a `repeat`. Trial runs of its body find the names that carry values from round to round.
    fn run_loop(&mut self, statement: &'t Node, count: &Value, item: Value) -> Option<()> {
        let count = match count {
            _ if self.conditions.len() >= NESTING_MAX => return None,
            Value::Int(..=0) => return Some(()),
            _ => self.template(count)?,
        };
        let (checkpoint, before) = (self.checkpoint(), self.bindings.clone());
        let mut carried: BTreeMap<Key, Option<Kind>> = BTreeMap::new();
        loop {
            self.spend(1)?;
            let variables = self.carry_into_loop(&carried);
            let (comments, at_start) = (self.take_comments(), self.bindings.clone());
            self.conditions.push(Value::Unknown);
            let (mut steps, ()) = self.capture(|this| this.run_round(statement, item.clone()));
            self.conditions.pop();
            let known = carried.clone();
            let mut updates = Vec::new();
            for (key, first) in before.iter().filter(|(_, first)| ***first != Value::Unknown) {
                let Some(last) = self.get(key).filter(|last| at_start.get(key).map(|value| &**value) != Some(last))
                else {
                    continue;
                };
                let json = self.json(first).and(self.json(&last));
                let kind = carried.get(key).cloned().unwrap_or(Some(first.kind())).filter(|_| json.is_some());
                carried.insert(key.clone(), kind.map(|kind| kind.union(last.kind())));
                updates.extend(variables.get(key).cloned().zip(json));
            }
            if carried != known {
                self.roll_back(&checkpoint);
                continue;
            }
            steps.extend(updates.into_iter().map(|(variable, json)| Step::new(Action::Set(variable, json))));
            self.bindings.extend(at_start.into_iter().filter(|(key, _)| carried.contains_key(key)));
            if !steps.is_empty() {
                self.steps.push(Step { comments, action: Action::Repeat(count, steps) });
            }
            return Some(());
        }
    }

    fn run_round(&mut self, statement: &'t Node, item: Value) {
        let (target, body) = (&statement["target"], &statement["body"]);
        let is_used = any_node(body, &mut |node| {
            node["id"].is_string() && any_node(target, &mut |name| field(name, "id") == node["id"])
        });
        if !is_used || self.assign(target, item).is_none() {
            self.forget_target(target);
        }
        self.run_block(items(body).iter().collect());
    }

    /// Sets a variable for each name that the loop changes. One whose values no variable can hold is unknown in it.
    fn carry_into_loop(&mut self, carried: &BTreeMap<Key, Option<Kind>>) -> BTreeMap<Key, String> {
        let mut variables = BTreeMap::new();
        for (key, kind) in carried {
            let first = self.get(key).filter(|_| kind.is_some());
            let value = match (first.and_then(|first| self.set_variable(&key.name, &first)), kind) {
                (Some(Value::Computed(variable)), Some(kind)) => {
                    variables.insert(key.clone(), variable.code.clone());
                    Value::computed(variable.code, kind.clone())
                }
                _ => Value::Unknown,
            };
            self.bindings.insert(key.clone(), Rc::new(value));
        }
        variables
    }
}
