//! The control flow of a script and its local variables.

use std::collections::BTreeMap;

use akrida_draft::draft::{Action, Step};
use akrida_draft::text::on_one_line;
use serde_json::Value;

use super::lexer::{TokenKind, tokenize};
use super::parser::{Expression, Statement, StatementKind};
use super::term::Term;
use super::{Translator, is_logging};

/// Conditions in conditions.
const BRANCH_DEPTH_MAX: usize = 8;

/// The terms in the value of a local variable, which could otherwise double with each statement.
const TERMS_MAX: usize = 100;

type Locals = BTreeMap<String, Term>;

impl Translator<'_> {
    pub(super) fn run(&mut self, statements: &[Statement]) {
        for (index, statement) in statements.iter().enumerate() {
            self.at = self.script.position(statement);
            let translated = match &statement.kind {
                StatementKind::Return => return,
                StatementKind::If(condition, then, otherwise) if returns(then) && otherwise.is_empty() => {
                    match self.branch(condition, then, &statements[index + 1..]) {
                        Some(()) => return,
                        None => None,
                    }
                }
                StatementKind::If(_, then, otherwise) if may_return(then) || may_return(otherwise) => None,
                StatementKind::If(condition, then, otherwise) => self.branch(condition, then, otherwise),
                StatementKind::Declare(declared) => {
                    declared.iter().try_for_each(|(name, value)| self.bind(name, value))
                }
                StatementKind::Expression(expression) => self.effect(expression, statement),
                StatementKind::Try(body, _) if may_return(body) => None,
                StatementKind::Try(body, handler) => {
                    let was_in_try = std::mem::replace(&mut self.is_in_try, true);
                    self.run(body);
                    self.is_in_try = was_in_try;
                    handler
                        .iter()
                        .filter(|statement| !is_fallback(statement))
                        .for_each(|statement| self.skip(statement));
                    Some(())
                }
                StatementKind::Unknown => None,
            };
            if translated.is_none() {
                self.skip(statement);
            }
        }
    }

    /// Runs the body of a function. What it declares is its own.
    pub(super) fn run_function(&mut self, body: &[Statement]) {
        let outer: Vec<_> = declared_names(body).map(|name| (name, self.locals.get(name).cloned())).collect();
        self.run(body);
        for (name, value) in outer {
            self.locals.remove(name);
            self.locals.extend(value.map(|value| (name.clone(), value)));
        }
    }

    /// Lists a statement, and forgets the values that it would have changed.
    fn skip(&mut self, statement: &Statement) {
        let at = self.script.position(statement);
        let tokens = tokenize(&self.script.source[statement.span.clone()]);
        let mut names: Vec<String> = Vec::new();
        for (index, token) in tokens.iter().enumerate() {
            let ahead = |offset: usize| tokens.get(index + offset).map(|token| &token.kind);
            match (&token.kind, ahead(1), ahead(2)) {
                (
                    TokenKind::Name("set" | "setEnvironmentVariable" | "setGlobalVariable"),
                    _,
                    Some(TokenKind::Text(name)),
                ) => {
                    self.variables.set_by_untranslated_script(name, at);
                    let name = format!("`{}`", on_one_line(name));
                    names.extend((!names.contains(&name)).then_some(name));
                }
                (TokenKind::Name(name), Some(TokenKind::Symbol("=" | "+=" | "-=" | "*=" | "/=" | "++" | "--")), _) => {
                    self.locals.remove(*name);
                }
                _ => {}
            }
        }
        let sets = if names.is_empty() { String::new() } else { format!(" that sets {}", names.join(", ")) };
        self.notes.add(at, format!("a statement{sets} is not translated: {}", self.script.quote(statement)));
    }

    fn branch(&mut self, condition: &Expression, then: &[Statement], otherwise: &[Statement]) -> Option<()> {
        let condition = self.evaluate(condition).filter(|_| self.branches.len() < BRANCH_DEPTH_MAX)?;
        let extracted_before = self.outcome.extract.len();
        let code = self.expression(&condition)?;
        let (then_steps, then_locals) = self.run_branch(condition.clone(), then);
        let (else_steps, else_locals) = self.run_branch(condition.clone().negate(), otherwise);
        self.locals.retain(|name, value| {
            let (Some(left), Some(right)) = (then_locals.get(name), else_locals.get(name)) else { return false };
            if left == value && right == value {
                return true;
            }
            let value_type = left.value_type().merge(right.value_type());
            *value = Term::Apply("(# if # else #)", vec![left.clone(), condition.clone(), right.clone()], value_type);
            // A name that a branch declares again may be another variable.
            let is_redeclared = declared_names(then).chain(declared_names(otherwise)).any(|declared| declared == name);
            !is_redeclared && !condition.is_volatile() && value.size() <= TERMS_MAX
        });
        if !then_steps.is_empty() {
            self.steps.push(Step::new(Action::If(code, then_steps, else_steps)));
        } else if !else_steps.is_empty() {
            self.steps.push(Step::new(Action::If(format!("not ({code})"), else_steps, Vec::new())));
        } else {
            self.outcome.extract.truncate(extracted_before);
        }
        Some(())
    }

    /// The steps of a branch, and the local variables at its end.
    fn run_branch(&mut self, condition: Term, statements: &[Statement]) -> (Vec<Step>, Locals) {
        let (steps, locals) = (std::mem::take(&mut self.steps), self.locals.clone());
        self.branches.push(condition);
        self.run(statements);
        self.branches.pop();
        (std::mem::replace(&mut self.steps, steps), std::mem::replace(&mut self.locals, locals))
    }

    pub(super) fn bind(&mut self, name: &str, value: &Expression) -> Option<()> {
        let mut term = self.evaluate(value).filter(|term| term.size() <= TERMS_MAX)?;
        if term.is_volatile() {
            let value = self.value(&term)?;
            self.bindings += 1;
            let variable = self.variables.temporary(&format!("{name} {:?} {}", self.at, self.bindings), name);
            if let Some(origin) = self.origin(&term) {
                self.origins.insert(variable.clone(), origin);
            }
            self.steps.push(Step::new(Action::Set(variable.clone(), value)));
            term = Term::Code(variable, term.value_type());
        }
        self.locals.insert(name.to_owned(), term);
        Some(())
    }

    /// The variable of Postman whose value a term is.
    pub(super) fn origin(&self, term: &Term) -> Option<String> {
        let Term::Code(variable, _) = term else { return None };
        self.origins.get(variable).cloned()
    }
}

fn declared_names(statements: &[Statement]) -> impl Iterator<Item = &String> {
    let declarations = statements.iter().flat_map(|statement| match &statement.kind {
        StatementKind::Declare(declared) => &declared[..],
        _ => &[],
    });
    declarations.map(|(name, _)| name)
}

fn returns(statements: &[Statement]) -> bool {
    statements.last().is_some_and(|last| matches!(last.kind, StatementKind::Return))
}

fn may_return(statements: &[Statement]) -> bool {
    statements.iter().any(|statement| match &statement.kind {
        StatementKind::If(_, first, second) | StatementKind::Try(first, second) => {
            may_return(first) || may_return(second)
        }
        kind => matches!(kind, StatementKind::Return),
    })
}

/// Whether a statement of a `catch` only stands in for a response that is no JSON. Extractions find nothing in such a one.
fn is_fallback(statement: &Statement) -> bool {
    match &statement.kind {
        StatementKind::Expression(Expression::Assign(target, value)) => {
            let is_empty = matches!(&**value, Expression::Object(entries) if entries.is_empty());
            matches!(**target, Expression::Name(_))
                && (is_empty || matches!(**value, Expression::Constant(Value::Null)))
        }
        kind => matches!(kind, StatementKind::Return) || is_logging(statement),
    }
}
