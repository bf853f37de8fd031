//! Translates statements into steps. Each one is translated, has no effect on the load, or gets a note.

use std::collections::VecDeque;

use crate::expression::DEPTH_MAX;
use crate::render::without_parentheses;
use crate::translator::Translator;
use crate::tree::{Node, any_node, contains, dotted, field, items, kind};
use crate::value::{Part, Value};
use akrida_draft::draft::{Action, Step};
use akrida_draft::text::{literal, on_one_line};

/// The statements that remain of a block.
pub(crate) type Block<'t> = VecDeque<&'t Node>;

/// How a block ends.
pub(crate) enum Flow {
    Next,
    Return(Value),
}

impl<'t> Translator<'t> {
    pub(crate) fn run_block(&mut self, mut block: Block<'t>) -> Flow {
        while let Some(statement) = block.pop_front() {
            if self.spend(256 + 16 * self.bindings.len()).is_none() {
                break;
            }
            if self.is_irrelevant(statement) {
                continue;
            }
            (self.statement, self.cause) = (Some(statement), None);
            self.depth += 1;
            let flow = if self.depth > DEPTH_MAX { None } else { self.run_statement(statement, &mut block) };
            self.depth -= 1;
            // The top level of a file runs once for all users, which no step can do.
            let takes_steps = self.is_loading() && !std::mem::take(&mut self.steps).is_empty();
            match flow.filter(|_| !takes_steps) {
                Some(Flow::Next) => {}
                Some(flow) => return flow,
                None => {
                    self.note_untranslated(statement);
                    self.forget(statement);
                    if kind(statement) == "Return" {
                        return Flow::Return(Value::Unknown);
                    }
                }
            }
        }
        Flow::Next
    }

    pub(crate) fn note_untranslated(&mut self, statement: &Node) {
        let code = on_one_line(field(statement, "code"));
        let cause = self.cause.take().filter(|cause| !code.starts_with(cause.trim_end_matches(')')));
        let cause = cause.map(|cause| format!(" (because of {})", on_one_line(&cause))).unwrap_or_default();
        self.note_at(statement, format!("not translated: {code}{cause}"));
    }

    /// Translates a statement. One with a body may put it in front of the `rest`, or take the rest into its branches.
    fn run_statement(&mut self, statement: &'t Node, rest: &mut Block<'t>) -> Option<Flow> {
        let value = &statement["value"];
        match kind(statement) {
            "Expr" => self.run_expression(value)?,
            "Assign" | "AnnAssign" => self.run_assignment(statement)?,
            "AugAssign" => self.run_augmented_assignment(statement)?,
            "Return" => return Some(Flow::Return(if value.is_null() { Value::None } else { self.evaluate(value)? })),
            "If" => return self.run_if(statement, rest),
            "For" => self.run_for(statement)?,
            "With" => {
                let [item] = items(&statement["items"]) else { return None };
                let response @ Value::Response(_, Part::Whole) = self.evaluate(&item["context_expr"])? else {
                    return None;
                };
                if !item["optional_vars"].is_null() {
                    self.assign(&item["optional_vars"], response)?;
                }
                if item["context_expr"]["func"]["attr"] == "rest" && contains(&statement["body"], &["Assert", "Raise"])
                {
                    self.note("an error in this block ends the task, where `rest` only fails the request");
                }
                prepend(rest, &statement["body"]);
            }
            "Try" => {
                self.note_handlers(statement);
                ["finalbody", "orelse", "body"].into_iter().for_each(|part| prepend(rest, &statement[part]));
            }
            "Assert" => {
                let test = self.evaluate(&statement["test"])?.into_condition();
                self.fail_unless(test, field(statement, "code"))?;
            }
            "Raise" => self.run_raise(statement)?,
            "Global" => {
                let names = items(&statement["names"]).iter().filter_map(Node::as_str);
                self.frames.last_mut()?.globals.extend(names.map(str::to_owned));
            }
            "Import" | "ImportFrom" => self.run_import(statement),
            "FunctionDef" => self.define_function(statement)?,
            "ClassDef" => self.define_class(statement)?,
            _ => return None,
        }
        Some(Flow::Next)
    }

    fn run_expression(&mut self, node: &'t Node) -> Option<()> {
        // The result of a function is not needed here, so it may be unknown.
        if kind(node) == "Call" { self.call(node) } else { self.evaluate(node) }.map(drop)
    }

    fn run_assignment(&mut self, statement: &'t Node) -> Option<()> {
        if statement["value"].is_null() {
            return Some(());
        }
        let mut value = self.evaluate(&statement["value"])?;
        let targets = if kind(statement) == "Assign" {
            items(&statement["targets"])
        } else {
            std::slice::from_ref(&statement["target"])
        };
        if targets.len() > 1 {
            value = self.freeze("value", value)?;
        }
        targets.iter().try_for_each(|target| self.assign(target, value.clone()))
    }

    fn run_augmented_assignment(&mut self, statement: &'t Node) -> Option<()> {
        let target = &statement["target"];
        let (before, operand) = (self.evaluate(target)?, self.evaluate(&statement["value"])?);
        let after = self.binary(kind(&statement["op"]), before.clone(), operand)?;
        self.charge(&after, 1)?;
        match (&before, after) {
            (Value::List(identity, _), Value::List(_, values)) => {
                self.mutate(target, &before, Value::List(*identity, values))
            }
            (_, after) => self.assign(target, after),
        }
    }

    /// The client raises no exceptions, so handlers matter only if the body inspects values or raises one itself.
    fn note_handlers(&mut self, statement: &'t Node) {
        let can_raise = any_node(&statement["body"], &mut |node| {
            let is_own_function = || {
                kind(&node["func"]) == "Name" && matches!(self.look_up(field(&node["func"], "id")), Value::Function(..))
            };
            let is_own_method = dotted(&node["func"]["value"]).is_some_and(|owner| owner == "self");
            ["Subscript", "Raise", "Assert", "Import", "ImportFrom"].contains(&kind(node))
                || ["json", "loads", "raise_for_status", "group", "choice", "pop"]
                    .contains(&field(&node["func"], "attr"))
                || is_own_method
                || is_own_function()
        });
        for handler in items(&statement["handlers"]).iter().filter(|_| can_raise) {
            self.note_at(handler, "`except` is not translated: an error ends the task");
        }
        if !items(&statement["finalbody"]).is_empty() && (can_raise || contains(&statement["body"], &["Return"])) {
            self.note("`finally` runs only when the statements before it reach their end");
        }
    }

    fn run_raise(&mut self, statement: &'t Node) -> Option<()> {
        let exception = &statement["exc"];
        let class = if kind(exception) == "Call" { &exception["func"] } else { exception };
        let Value::Imported(name) = self.evaluate(class)? else { return None };
        match name.strip_prefix("locust.").and_then(|name| name.rsplit('.').next()) {
            Some("StopUser") => self.emit(Action::StopUser),
            Some(_) => return None,
            None => self.fail_unless(Value::Bool(false), field(statement, "code"))?,
        }
        Some(())
    }

    /// Ends the task with an exception unless a condition holds.
    pub(crate) fn fail_unless(&mut self, condition: Value, message: &str) -> Option<()> {
        let fail = Action::Fail(literal(&on_one_line(message)));
        match condition.truth() {
            Some(true) => {}
            Some(false) => self.emit(fail),
            None => {
                let code = self.code(&condition.negate())?;
                self.emit(Action::If(without_parentheses(&code).to_owned(), vec![Step::new(fail)], Vec::new()));
            }
        }
        Some(())
    }
}

pub(crate) fn prepend<'t>(block: &mut Block<'t>, statements: &'t Node) {
    items(statements).iter().rev().for_each(|statement| block.push_front(statement));
}
