//! Internal to Akrida: its interface may change in any release.
//!
//! Templates: `{{ … }}` in text, conditions and values, parsed once when the scenario is loaded.
//!
//! The engine is minijinja. An undefined variable is an error, never an empty string.

mod filters;
mod jwt;
pub mod limits;
mod order;
pub mod plain_function;
mod plain_template;
mod rewrite;
mod signature;
mod template_size;
mod tokens;
mod url;
pub mod value;

use std::borrow::Cow;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use minijinja::syntax::SyntaxConfig;
use minijinja::value::ValueKind;
use minijinja::{Environment, ErrorKind, OutputSpanKind, UndefinedBehavior, Value};
pub use rewrite::VariableHints;

use crate::plain_function::{PlainFunction, Write};
use crate::plain_template::PlainTemplate;
use crate::template_size::{check_expression, check_text, filters_of};

/// Adds functions that templates may call (`random_int`, `uuid`, …). They need a clock or randomness, so the caller
/// brings them.
pub type RegisterFunctions = fn(&mut Environment<'static>);

/// Why a template gave no text or value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("template {template:?}: {reason}")]
pub struct TemplateError {
    /// The template as written.
    pub template: String,
    /// What is wrong with it.
    pub reason: String,
}

/// Text with or without `{{ … }}`.
#[derive(Clone, PartialEq, Eq)]
pub enum Template {
    /// Text that needs no rendering.
    Literal(Arc<str>),
    /// Text that is rendered from a user's variables.
    Dynamic(Compiled),
}

/// A condition, true when its expression is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition(Compiled);

/// A single expression whose value keeps its type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValueExpression(Compiled);

/// A handle to a template of a [`Templates`].
#[derive(Clone)]
pub struct Compiled {
    id: Arc<str>,
    source: Arc<str>,
    /// The same without the engine, if it is that simple.
    plain: Option<PlainTemplate>,
}

impl Compiled {
    /// The text as it is written.
    pub fn source(&self) -> &str {
        &self.source
    }
}

impl PartialEq for Compiled {
    fn eq(&self, other: &Self) -> bool {
        // What follows from the source is no difference.
        self.id == other.id && self.source == other.source
    }
}

impl Eq for Compiled {}

impl fmt::Debug for Compiled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.source)
    }
}

impl fmt::Debug for Template {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.source())
    }
}

impl Template {
    /// The text as it was written.
    #[must_use]
    pub fn source(&self) -> &str {
        match self {
            Self::Literal(text) => text,
            Self::Dynamic(compiled) => &compiled.source,
        }
    }
}

/// What was compiled from a text of the file.
pub trait Parsed {
    /// The handle, unless the text was a literal.
    fn compiled(&self) -> Option<&Compiled>;
}

impl Parsed for Template {
    fn compiled(&self) -> Option<&Compiled> {
        match self {
            Self::Literal(_) => None,
            Self::Dynamic(compiled) => Some(compiled),
        }
    }
}

impl Parsed for Condition {
    fn compiled(&self) -> Option<&Compiled> {
        Some(&self.0)
    }
}

impl Parsed for ValueExpression {
    fn compiled(&self) -> Option<&Compiled> {
        Some(&self.0)
    }
}

/// The compiled templates of a scenario.
#[derive(Clone, Debug)]
pub struct Templates {
    environment: Environment<'static>,
    hints: VariableHints,
    count: usize,
}

/// The variable in which an expression's value is found after evaluation.
const VALUE: &str = "__value";

/// Parts of the engine's errors for text where it needs a number.
const TEXT_FOR_NUMBER: &[&str] = &[
    "string and number",
    "number and string",
    "numbers, got string",
    "round value (string)",
    "convert string to i",
    "'string' cannot be formatted",
];

impl Templates {
    /// An empty set whose templates may call what `register` adds.
    #[must_use]
    pub fn new(register: RegisterFunctions) -> Self {
        let mut environment = Environment::new();
        environment.set_undefined_behavior(UndefinedBehavior::Strict);
        environment.set_syntax(
            SyntaxConfig::builder().keep_trailing_newline(true).build().expect("the default delimiters are valid"),
        );
        environment.set_auto_escape_callback(|_| minijinja::AutoEscape::None);
        // A user whose template loops on and on would keep its whole arbiter from running, and from stopping.
        environment.set_fuel(Some(limits::TEMPLATE_INSTRUCTIONS_MAX));
        signature::register(&mut environment);
        filters::register(&mut environment);
        order::register(&mut environment);
        register(&mut environment);
        Self { environment, hints: VariableHints::default(), count: 0 }
    }

    /// The same set, for the templates of a scenario with such variables.
    pub fn with_hints(self, hints: VariableHints) -> Self {
        Self { hints, ..self }
    }

    /// Compiles text. Text without `{{`, `{%` and `{#` becomes a literal.
    ///
    /// # Errors
    /// When the text is not a template.
    pub fn text(&mut self, source: &str) -> Result<Template, TemplateError> {
        if !["{{", "{%", "{#"].iter().any(|mark| source.contains(mark)) {
            return Ok(Template::Literal(source.into()));
        }
        check_text(source).map_err(|reason| too_long(source, reason))?;
        let compiled = self.add(source, source.to_owned())?;
        let plain = PlainTemplate::parse(source, &|name, arguments| self.plain_call(name, arguments));
        Ok(Template::Dynamic(Compiled { plain, ..compiled }))
    }

    /// A call that needs no engine.
    fn plain_call(&self, name: &str, arguments: &[i64]) -> Option<Write> {
        let (_, function) = self.environment.globals().find(|(global, _)| *global == name)?;
        function.downcast_object_ref::<PlainFunction>()?.prepare(arguments)
    }

    /// Compiles a condition, written with or without the surrounding `{{ }}`.
    ///
    /// # Errors
    /// When the text is not an expression.
    pub fn condition(&mut self, source: &str) -> Result<Condition, TemplateError> {
        let expression = single_expression(source).unwrap_or(source);
        let body = format!("{{% set {VALUE} = true if ({expression}) else false %}}");
        self.expression(source, expression, body).map(Condition)
    }

    /// Compiles text that is one single `{{ expression }}`; `None` when it is anything else.
    ///
    /// # Errors
    /// When what stands between the braces is not an expression.
    pub fn value(&mut self, source: &str) -> Option<Result<ValueExpression, TemplateError>> {
        let expression = single_expression(source)?;
        let body = format!("{{% set {VALUE} = ({expression}) %}}");
        Some(self.expression(source, expression, body).map(ValueExpression))
    }

    /// Renders text from variables.
    ///
    /// # Errors
    /// When a variable is missing or an expression fails.
    pub fn render<'t>(&self, template: &'t Template, variables: &Value) -> Result<Cow<'t, str>, TemplateError> {
        match template {
            Template::Literal(text) => Ok(Cow::Borrowed(text)),
            Template::Dynamic(compiled) => match compiled.plain.as_ref().and_then(|plain| plain.render(variables)) {
                Some(text) => Ok(Cow::Owned(text)),
                None => self.render_by_engine(compiled, variables).map(Cow::Owned),
            },
        }
    }

    fn render_by_engine(&self, compiled: &Compiled, variables: &Value) -> Result<String, TemplateError> {
        let template = self.environment.get_template(&compiled.id);
        let rendered = template.and_then(|template| template.render(variables));
        rendered.map_err(|error| self.run_failure(compiled, variables, &error))
    }

    /// Renders a URL, with its values encoded as far as they would change its structure.
    ///
    /// # Errors
    /// When a variable is missing, an expression fails or a value cannot be part of a path.
    pub fn render_url<'t>(&self, template: &'t Template, variables: &Value) -> Result<Cow<'t, str>, TemplateError> {
        let compiled = match template {
            Template::Literal(text) => return Ok(Cow::Borrowed(text)),
            Template::Dynamic(compiled) => compiled,
        };
        let (mut values, mut has_list) = (Vec::new(), false);
        let observe = |value: &Value, text: &str, start: usize| {
            // A query may hold a list, but not one that is a single value on other data.
            has_list |= value.kind() == ValueKind::Seq
                && (!text[..start].contains('?') || self.find_several_matches(compiled, variables).is_some());
            if url::is_suspect(&text[start..]) {
                values.push(start..text.len());
            }
        };
        let encoded = match compiled.plain.as_ref().and_then(|plain| plain.render_observed(variables, observe)) {
            Some(_) if has_list => {
                Err("a value in the URL is a list; take one element, as `all: false` in its extraction does")
            }
            Some(text) => url::encode_values(text, &values),
            None => {
                let rendered = self.render_url_by_engine(compiled, variables);
                let (text, values) = rendered.map_err(|error| self.run_failure(compiled, variables, &error))?;
                url::encode_values(text, &values)
            }
        };
        let failure = |reason: &str| TemplateError { template: compiled.source.to_string(), reason: reason.to_owned() };
        encoded.map(Cow::Owned).map_err(failure)
    }

    /// The text, and where the values are in it that may need encoding.
    fn render_url_by_engine(
        &self,
        compiled: &Compiled,
        variables: &Value,
    ) -> Result<(String, Vec<Range<usize>>), minijinja::Error> {
        let template = self.environment.get_template(&compiled.id)?;
        let (text, spans) = template.render_with_spans(variables)?;
        let values = spans.iter().filter(|span| {
            span.kind() == OutputSpanKind::Expression
                && url::is_suspect(&text[span.output_range()])
                && !template.source().get(span.source_range()).is_some_and(url::is_verbatim)
        });
        let values = values.map(|span| span.output_range()).collect();
        Ok((text, values))
    }

    /// Evaluates a condition.
    ///
    /// # Errors
    /// When a variable is missing or the expression fails.
    pub fn holds(&self, condition: &Condition, variables: &Value) -> Result<bool, TemplateError> {
        Ok(self.evaluate(&condition.0, variables)?.is_true())
    }

    /// Evaluates an expression to its value.
    ///
    /// # Errors
    /// When a variable is missing, the expression fails or has no value.
    pub fn evaluate_value(&self, expression: &ValueExpression, variables: &Value) -> Result<Value, TemplateError> {
        let value = self.evaluate(&expression.0, variables)?;
        // The engine minds what is undefined when it is written or used, not when it is assigned.
        if value.is_undefined() { Err(self.undefined(&expression.0, variables)) } else { Ok(value) }
    }

    /// The names that a template takes from outside and that are no functions of the template language, in order, each
    /// with the attributes that are asked of it: `user` or `user.index`.
    #[must_use]
    pub fn free_names(&self, compiled: &Compiled) -> Vec<String> {
        let Ok(template) = self.environment.get_template(&compiled.id) else { return Vec::new() };
        let mut names: Vec<String> = template.undeclared_variables(true).into_iter().collect();
        let is_global = |name: &str| self.environment.globals().any(|(global, _)| global == name);
        names.retain(|name| !is_global(name.split('.').next().unwrap_or_default()));
        names.sort_unstable();
        names
    }

    /// Whether a template names one of these functions.
    #[must_use]
    pub fn calls_any(&self, compiled: &Compiled, functions: &[&str]) -> bool {
        let names = self.environment.get_template(&compiled.id).map(|template| template.undeclared_variables(false));
        names.is_ok_and(|names| functions.iter().any(|function| names.contains(*function)))
    }

    fn evaluate(&self, compiled: &Compiled, variables: &Value) -> Result<Value, TemplateError> {
        let evaluated = self
            .environment
            .get_template(&compiled.id)
            .and_then(|template| template.render_captured(variables).map(|captured| captured.state().lookup(VALUE)))
            .map_err(|error| self.run_failure(compiled, variables, &error))?;
        Ok(evaluated.unwrap_or(Value::UNDEFINED))
    }

    fn run_failure(&self, compiled: &Compiled, variables: &Value, error: &minijinja::Error) -> TemplateError {
        match error.kind() {
            ErrorKind::UndefinedError => self.undefined(compiled, variables),
            _ => failure(&compiled.source, error),
        }
    }

    /// Reports which variables of a template are undefined. The engine only detects that one is.
    fn undefined(&self, compiled: &Compiled, variables: &Value) -> TemplateError {
        let names = self.free_names(compiled);
        let mut missing: Vec<&str> = names.iter().filter_map(|name| missing_part(name, variables)).collect();
        missing.dedup();
        let mut reason = ErrorKind::UndefinedError.to_string();
        if !missing.is_empty() {
            reason.push_str(&format!(" (not set: {})", missing.join(", ")));
        }
        if let Some(name) = self.find_several_matches(compiled, variables) {
            reason.push_str(&format!("; `{name}` is a list of matches, and `all: false` extracts the first"));
        }
        TemplateError { template: compiled.source.to_string(), reason }
    }

    /// A variable of a template that is a list because its JSONPath matched more than once.
    fn find_several_matches(&self, compiled: &Compiled, variables: &Value) -> Option<&str> {
        let is_list = |name: &&str| variables.get_attr(name).is_ok_and(|value| value.kind() == ValueKind::Seq);
        let is_used = |name: &&str| self.free_names(compiled).iter().any(|used| used.split('.').next() == Some(name));
        self.hints.matches.iter().map(String::as_str).filter(is_list).find(is_used)
    }

    fn expression(&mut self, source: &str, expression: &str, body: String) -> Result<Compiled, TemplateError> {
        check_expression(expression).map_err(|reason| too_long(source, reason))?;
        self.environment.compile_expression_owned(expression.to_owned()).map_err(|error| failure(source, &error))?;
        self.add(source, body)
    }

    /// Whether the engine knows a filter. Calling the filter reveals that, even without its required input.
    fn has_filter(&self, name: &str) -> bool {
        let called = self.environment.empty_state().apply_filter(name, &[]);
        !called.is_err_and(|error| error.kind() == ErrorKind::UnknownFilter)
    }

    fn add(&mut self, source: &str, body: String) -> Result<Compiled, TemplateError> {
        let unknown_filter = filters_of(&body).into_iter().find(|filter| !self.has_filter(filter)).map(str::to_owned);
        let id: Arc<str> = format!("t{}", self.count).into();
        // As it is written first, so that errors are about the user's own code.
        self.environment.add_template_owned(id.to_string(), body.clone()).map_err(|error| failure(source, &error))?;
        jwt::check_literals(&body).map_err(|reason| TemplateError { template: source.to_owned(), reason })?;
        let rewritten = self.hints.rewrite(&body);
        if rewritten != body {
            self.environment.add_template_owned(id.to_string(), rewritten).map_err(|error| failure(source, &error))?;
        }
        if let Some(unknown) = unknown_filter {
            let reason = format!("there is no filter `{unknown}`");
            return Err(TemplateError { template: source.to_owned(), reason });
        }
        self.count += 1;
        Ok(Compiled { id, source: source.into(), plain: None })
    }
}

/// What stands between the braces when the whole text is one `{{ … }}`.
fn single_expression(source: &str) -> Option<&str> {
    let inner = source.trim().strip_prefix("{{")?.strip_suffix("}}")?;
    (!inner.contains("{{") && !inner.contains("}}")).then(|| inner.trim())
}

/// The part of a name such as `user.index` up to what is not there; `None` if all of it is.
fn missing_part<'n>(name: &'n str, variables: &Value) -> Option<&'n str> {
    let mut value = variables.clone();
    let mut end = 0;
    for attribute in name.split('.') {
        end += attribute.len();
        value = value.get_attr(attribute).ok()?;
        if value.is_undefined() {
            return Some(&name[..end]);
        }
        end += 1;
    }
    None
}

fn too_long(source: &str, reason: String) -> TemplateError {
    TemplateError { template: source.to_owned(), reason }
}

fn failure(source: &str, error: &minijinja::Error) -> TemplateError {
    let reason = match (error.detail(), odd_letter(source, error)) {
        _ if error.kind() == ErrorKind::OutOfFuel => {
            format!("takes more than {} instructions", limits::TEMPLATE_INSTRUCTIONS_MAX)
        }
        (_, Some(letter)) => {
            format!("a name has letters from a to z, not `{letter}`; a column with others is written `row[\"…\"]`")
        }
        (Some(detail), None) if TEXT_FOR_NUMBER.iter().any(|part| detail.contains(part)) => {
            format!("{}: {detail}; `| int` and `| float` convert text to a number", error.kind())
        }
        (Some(detail), None) => format!("{}: {detail}", error.kind()),
        (None, None) => error.kind().to_string(),
    };
    TemplateError { template: source.to_owned(), reason }
}

/// The letter at which a template cannot be read on, if names may not have it.
fn odd_letter(source: &str, error: &minijinja::Error) -> Option<char> {
    let at = error.range().filter(|_| error.kind() == ErrorKind::SyntaxError)?.start;
    let texts = [source, single_expression(source).unwrap_or(source)];
    let mut letters = texts.iter().filter_map(|text| text.get(at..)?.chars().next());
    letters.find(|letter| !letter.is_ascii() && letter.is_alphabetic())
}

#[cfg(test)]
mod tests;
