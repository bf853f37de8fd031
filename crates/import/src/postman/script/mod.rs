//! Translates the scripts before and after a request to steps, extractions and checks.
//!
//! A script is parsed ([`parser`]) and run with symbolic values ([`term`]). A statement without a counterpart in
//! scenarios becomes a note that names the variables that it would have set.

mod assertion;
mod evaluate;
mod flow;
mod json_filter;
mod lexer;
mod parser;
mod term;

use std::collections::BTreeMap;

use akrida_document::problem::Position;
use akrida_draft::draft::{Action, Request, Step};
use akrida_draft::note::Notes;
use akrida_draft::text::on_one_line;
use assertion::Subject;
use lexer::{TokenKind, tokenize};
use parser::{Expression, Statement, StatementKind};
use serde_json::{Map, Value};
use term::Term;

use super::variables::{Scope, ValueType, Variables};
use crate::node::Node;

/// The longest `setTimeout` that becomes a pause.
const DELAY_MS_MAX: u64 = 3_600_000;

/// A parsed script.
pub(super) struct Script {
    pub(super) is_before_request: bool,
    source: String,
    /// Where each piece of the source begins, and its position in the collection.
    pieces: Vec<(usize, Position)>,
    statements: Vec<Statement>,
}

/// What the scripts of a request add to it.
#[derive(Default)]
pub(super) struct ScriptEffects {
    /// Names and templates, and whether each replaces the headers of its name.
    pub(super) headers: Vec<(String, String, bool)>,
    extract: Vec<(String, Value)>,
    statuses: Option<Vec<u16>>,
    checks: Map<String, Value>,
}

impl ScriptEffects {
    /// Gives a request its checks and extractions.
    pub(super) fn apply(self, request: &mut Request) {
        request.status = self.statuses.as_deref().map(assertion::status_check);
        request.checks = self.checks;
        request.extract = self.extract;
    }
}

impl Script {
    /// The enabled scripts of a collection, directory or request.
    pub(super) fn all_of(item: &Node) -> Vec<Self> {
        super::enabled(item.items_of("event")).filter_map(Self::of_event).collect()
    }

    fn of_event(event: &Node) -> Option<Self> {
        let listen = event.peek("listen")?.str().filter(|listen| ["prerequest", "test"].contains(listen))?;
        let script = event.field("script")?;
        let code = script.field("exec").unwrap_or(script);
        let lines = if code.str().is_some() { std::slice::from_ref(code) } else { code.items() };
        let (mut source, mut pieces) = (String::new(), Vec::new());
        for line in lines {
            pieces.push((source.len(), line.at));
            source.extend([line.str().unwrap_or_default(), "\n"]);
        }
        Some(Self { is_before_request: listen == "prerequest", statements: parser::parse(&source), source, pieces })
    }

    /// Appends the steps that do what the script does.
    pub(super) fn translate(
        &self,
        steps: &mut Vec<Step>,
        outcome: &mut ScriptEffects,
        variables: &mut Variables,
        notes: &mut Notes,
    ) {
        let mut translator = Translator {
            script: self,
            variables,
            notes,
            outcome,
            steps: std::mem::take(steps),
            locals: BTreeMap::new(),
            branches: Vec::new(),
            is_in_try: false,
            asserted: Vec::new(),
            skipped_assertions: Vec::new(),
            last_set: None,
            origins: BTreeMap::new(),
            bindings: 0,
            at: Position::START,
        };
        translator.run(&self.statements);
        *steps = translator.steps;
        if let Some((at, quote)) = translator.skipped_assertions.first() {
            let message = match translator.skipped_assertions.len() {
                1 => format!("an assertion is not translated: {quote}"),
                count => format!("{count} assertions are not translated, this is the first: {quote}"),
            };
            notes.add(*at, message);
        }
    }

    fn position(&self, statement: &Statement) -> Position {
        let pieces = &self.pieces[..self.pieces.partition_point(|(start, _)| *start <= statement.span.start)];
        pieces.last().map_or(Position::START, |(_, at)| *at)
    }

    /// A statement for a note, without its strings: any of them may be a secret.
    fn quote(&self, statement: &Statement) -> String {
        let source = &self.source[statement.span.clone()];
        let (mut quote, mut end) = (String::new(), 0);
        for token in tokenize(source) {
            let is_string = matches!(token.kind, TokenKind::Text(_) | TokenKind::Template(_));
            quote.push_str(if token.span.start > end { " " } else { "" });
            quote.push_str(if is_string { "\"…\"" } else { &source[token.span.clone()] });
            end = token.span.end;
            if matches!(token.kind, TokenKind::Symbol("\"" | "'" | "`")) {
                break;
            }
        }
        on_one_line(&quote)
    }
}

/// The scope and the verb of a function for variables, such as `pm.environment.set`.
fn variable_scope(function: &str) -> Option<(Scope, &str)> {
    Some(match function.rsplit_once('.')? {
        ("pm.globals", verb) => (Scope::Globals, verb),
        ("pm.collectionVariables", verb) => (Scope::Collection, verb),
        ("pm.environment", verb) => (Scope::Environment, verb),
        ("pm.variables", verb) => (Scope::Local, verb),
        ("postman", name) => {
            let environment = name.strip_suffix("EnvironmentVariable").map(|verb| (Scope::Environment, verb));
            environment.or_else(|| Some((Scope::Globals, name.strip_suffix("GlobalVariable")?)))?
        }
        _ => return None,
    })
}

/// Runs one script for one request.
struct Translator<'a> {
    script: &'a Script,
    variables: &'a mut Variables,
    notes: &'a mut Notes,
    outcome: &'a mut ScriptEffects,
    /// The steps of the innermost branch.
    steps: Vec<Step>,
    /// The script's own variables whose values are known.
    locals: BTreeMap<String, Term>,
    /// The conditions under which the current statement runs.
    branches: Vec<Term>,
    is_in_try: bool,
    /// The conditions that are checked: a branch on one is taken whenever the request succeeds.
    asserted: Vec<Term>,
    skipped_assertions: Vec<(Position, String)>,
    /// The variable that was set last, and its value.
    last_set: Option<(String, Term)>,
    /// The names in Postman of the scenario's variables that were read, and of their copies.
    origins: BTreeMap<String, String>,
    /// The number of local variables that became ones of the scenario.
    bindings: usize,
    /// The position of the current statement.
    at: Position,
}

impl Translator<'_> {
    /// Translates an expression that is a statement.
    fn effect(&mut self, expression: &Expression, statement: &Statement) -> Option<()> {
        if let Some((subject, links)) = assertion::chain(expression) {
            let conditions = match subject {
                Subject::Value(Expression::Function(body)) => self.conditions_of_function(body, &links, statement),
                _ => self.conditions(&subject, &links),
            };
            self.assert(conditions, statement);
            return Some(());
        }
        match expression {
            _ if is_logging(statement) => Some(()),
            Expression::Call(callee, arguments) => self.call_effect(&callee.dotted_name()?, arguments),
            Expression::Assign(target, value) => match &**target {
                Expression::Name(name) => self.bind(name, value),
                Expression::Member(object, _) if object.dotted_name().as_deref() == Some("tests") => {
                    let condition = self.evaluate(value);
                    // Scripts branch on the results of their tests.
                    if let (Some(name), Some(condition)) = (target.dotted_name(), &condition) {
                        self.locals.insert(name, condition.clone());
                    }
                    self.assert(condition.map(|condition| vec![condition]), statement);
                    Some(())
                }
                _ => None,
            },
            Expression::Constant(_) => Some(()),
            _ => None,
        }
    }

    fn call_effect(&mut self, function: &str, arguments: &[Expression]) -> Option<()> {
        match (function, arguments) {
            ("pm.test", [_, Expression::Function(body)]) => self.run_function(body),
            ("setTimeout", [Expression::Function(body), delay]) if body.iter().all(is_logging) => {
                let delay_ms = self.constant(delay)?.as_u64().filter(|delay_ms| *delay_ms <= DELAY_MS_MAX)?;
                self.steps.push(Step::new(Action::Wait(format!("{delay_ms}ms"))));
            }
            (
                "pm.request.headers.add" | "pm.request.headers.upsert" | "pm.request.addHeader",
                [Expression::Object(header)],
            ) => {
                self.add_header(header, function.ends_with("upsert"))?;
            }
            (_, [name, value @ ..]) => {
                let (scope, verb) = variable_scope(function)?;
                let name = self.constant(name)?;
                let value = match (verb, value) {
                    ("set", [value]) => self.evaluate(value)?,
                    ("unset" | "clear", []) if !self.variables.has_wider_value(name.as_str()?, scope) => {
                        Term::Constant("".into())
                    }
                    _ => return None,
                };
                // The older functions store strings.
                let is_stringified = function.starts_with("postman.") && value.value_type() == ValueType::Integer;
                self.set(name.as_str()?, scope, if is_stringified { Term::Concat(vec![value]) } else { value })?;
            }
            _ => return None,
        }
        Some(())
    }

    fn add_header(&mut self, header: &[(String, Expression)], replaces: bool) -> Option<()> {
        let [(key, name), (value_key, value)] = header else { return None };
        if key != "key" || value_key != "value" || !self.script.is_before_request {
            return None;
        }
        // `if (token)`: a scenario has a header or not, so this goes by whether something may have set the variable.
        let guards: Vec<String> = self.branches.iter().map(|branch| self.origin(branch)).collect::<Option<_>>()?;
        let mut references = guards.iter().map(|name| format!("{{{{{name}}}}}"));
        if let Some(empty) = references.find(|reference| self.variables.is_empty_or_undefined(reference)) {
            self.variables.record_empty_credentials(&empty, self.at);
            return Some(());
        }
        let name = evaluate::header_name(&self.evaluate(name)?)?;
        let template = match self.evaluate(value)? {
            Term::Constant(Value::String(text)) => {
                self.variables.template(&text, super::RequestPart::Text, self.at, self.notes)
            }
            value => self.template(&value)?,
        };
        self.outcome.headers.push((name, template, replaces));
        Some(())
    }

    fn set(&mut self, name: &str, scope: Scope, term: Term) -> Option<()> {
        let is_repeated = self.last_set.replace((name.to_owned(), term.clone())) == self.last_set;
        if self.variables.is_shadowed(name, scope) {
            // Many scripts store a value in several scopes.
            if is_repeated {
                return Some(());
            }
            let message =
                format!("setting `{}` is left out: a variable of a narrower scope hides it", on_one_line(name));
            self.notes.add(self.at, message);
            return Some(());
        }
        if let Term::Constant(Value::String(text)) = &term
            && text.contains("{{")
        {
            return self.branches.is_empty().then(|| self.variables.alias(name, scope, text));
        }
        let is_first_effect = self.steps.is_empty() && self.branches.is_empty() && !self.is_in_try;
        if let Some((source, _)) = term.source().filter(|_| is_first_effect && !self.script.is_before_request) {
            let variable = self.variables.assign(name, scope, term.value_type());
            self.outcome.extract.retain(|(known, _)| *known != variable);
            self.outcome.extract.push((variable, source.get("json").unwrap_or(&source).clone()));
            return Some(());
        }
        let value = self.value(&term)?;
        // A part that is missing throws in most scripts, and the handler leaves the variable as it is.
        let is_guarded = self.is_in_try && term.source().is_some() && self.branches.last() != Some(&term);
        let guard = if is_guarded { Some(self.expression(&Term::Exists(Box::new(term.clone())))?) } else { None };
        let step = Step::new(Action::Set(self.variables.assign(name, scope, term.value_type()), value));
        self.steps.push(match guard {
            Some(guard) => Step::new(Action::If(guard, vec![step], Vec::new())),
            None => step,
        });
        Some(())
    }

    fn assert(&mut self, conditions: Option<Vec<Term>>, statement: &Statement) {
        let is_taken = |branch: &Term| {
            self.asserted.contains(branch) || self.asserted.contains(&Term::Exists(Box::new(branch.clone())))
        };
        let is_certain = !self.script.is_before_request && self.branches.iter().all(is_taken);
        let is_translated = conditions.filter(|_| is_certain).is_some_and(|conditions| {
            conditions.into_iter().fold(true, |all, condition| {
                let is_checked = self.check(&condition, true).is_some();
                self.asserted.extend(is_checked.then_some(condition));
                all && is_checked
            })
        });
        if !is_translated {
            self.skipped_assertions.push((self.at, self.script.quote(statement)));
        }
    }

    /// The variable that has a part of the response, or null where the response lacks it.
    fn extract_optional(&mut self, mut source: Value, word: &str) -> Option<String> {
        if self.script.is_before_request {
            return None;
        }
        let word = word.trim_end_matches(|character: char| !character.is_alphanumeric());
        let variable = self.variables.temporary(&source.to_string(), &format!("response_{word}"));
        if source.get("status").is_none() {
            source["default"] = Value::Null;
        }
        if !self.outcome.extract.iter().any(|(known, _)| *known == variable) {
            self.outcome.extract.push((variable.clone(), source));
        }
        Some(variable)
    }
}

/// Whether a statement only writes to the console.
fn is_logging(statement: &Statement) -> bool {
    let StatementKind::Expression(Expression::Call(callee, _)) = &statement.kind else { return false };
    callee.dotted_name().is_some_and(|name| name.starts_with("console."))
}
