//! Symbolic values: what an expression of a script stands for, and how a template writes that.

use akrida_draft::text::literal;
use serde_json::{Value, json};

use super::Translator;
use crate::postman::variables::ValueType;

/// The code of an expression in a scenario has at most 1024 bytes.
const CODE_BYTES_MAX: usize = 900;

/// Endings of keys whose values are strings or numbers in any API.
const SCALAR_KEYS: &[&str] =
    &["access", "code", "email", "id", "jwt", "key", "name", "number", "refresh", "secret", "slug", "token", "url"];

/// The pattern of `value.length`. An object has none in JavaScript.
pub(super) const LENGTH: &str = "([#] | reject('mapping') | first | default([], true) | length)";

/// The pattern of `text.split(separator)`.
pub(super) const SPLIT: &str = "(# | split(#) | list)";

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Term {
    Constant(Value),
    /// The part of the response at a JSONPath.
    Json(String),
    Status,
    Header(String),
    Cookie(String),
    BodyText,
    ResponseTimeMs,
    /// A `Date` of this moment.
    Now,
    /// A pattern in the syntax of scenarios.
    Regex(String),
    /// A variable of the scenario, or a call without arguments.
    Code(String, ValueType),
    /// A template, as `pm.variables.replaceIn` gives one.
    Template(String),
    /// Strings joined.
    Concat(Vec<Term>),
    Not(Box<Term>),
    /// An operator of templates, or one of `contains`, `matches`, and `is` with the name of a type.
    Binary(&'static str, Box<Term>, Box<Term>),
    /// Whether the response has this part.
    Exists(Box<Term>),
    /// `typeof`
    TypeOf(Box<Term>),
    /// Code in which each `#` stands for the next operand.
    Apply(&'static str, Vec<Term>, ValueType),
}

impl Term {
    pub(super) fn binary(operator: &'static str, left: Self, right: Self) -> Self {
        Self::Binary(operator, Box::new(left), Box::new(right))
    }

    pub(super) fn negate(self) -> Self {
        Self::Not(Box::new(self))
    }

    /// A member or an element of this value.
    pub(super) fn member(self, key: Self) -> Option<Self> {
        Some(match (self, key) {
            (Self::Constant(Value::Array(items)), Self::Constant(key)) if key == "length" => {
                Self::Constant(items.len().into())
            }
            (value, Self::Constant(key)) if key == "length" => Self::Apply(LENGTH, vec![value], ValueType::Integer),
            (Self::Json(path), Self::Constant(Value::String(key))) => {
                let is_name = key.starts_with(|first: char| !first.is_ascii_digit())
                    && key.chars().all(|character| character.is_ascii_alphanumeric() || character == '_');
                Self::Json(if is_name { format!("{path}.{key}") } else { format!("{path}[{}]", Value::from(key)) })
            }
            (Self::Json(path), Self::Constant(index)) => Self::Json(format!("{path}[{}]", index.as_u64()?)),
            (Self::Json(path), Self::Binary("-", length, offset)) => {
                let (Self::Constant(offset), true) = (*offset, Some(*length) == Self::Json(path.clone()).length())
                else {
                    return None;
                };
                Self::Json(format!("{path}[-{}]", offset.as_u64().filter(|offset| *offset > 0)?))
            }
            (Self::Constant(Value::Object(entries)), Self::Constant(Value::String(key))) => {
                Self::Constant(entries.get(&key)?.clone())
            }
            (Self::Constant(Value::Array(items)), index) if index.value_type() == ValueType::Integer => {
                let are_scalar = items.iter().all(|item| item.is_string() || item.is_i64());
                let value_type = if are_scalar { ValueType::Scalar } else { ValueType::Any };
                Self::Apply("#[#]", vec![Self::Constant(items.into()), index], value_type)
            }
            (list @ Self::Apply(SPLIT, ..), Self::Constant(index)) if index.is_u64() => {
                Self::Apply("#[#]", vec![list, Self::Constant(index)], ValueType::Text)
            }
            _ => return None,
        })
    }

    pub(super) fn length(self) -> Option<Self> {
        self.member(Self::Constant("length".into()))
    }

    pub(super) fn value_type(&self) -> ValueType {
        match self {
            Self::Constant(Value::String(_)) | Self::Header(_) | Self::Cookie(_) | Self::BodyText => ValueType::Text,
            Self::Template(_) | Self::Concat(_) => ValueType::Text,
            Self::Constant(value) if value.is_i64() => ValueType::Integer,
            Self::Status => ValueType::Integer,
            Self::Constant(Value::Number(_)) | Self::Binary("/", ..) => ValueType::Float,
            Self::Json(path) if is_scalar_key(path) => ValueType::Scalar,
            Self::Code(_, value_type) | Self::Apply(.., value_type) => *value_type,
            Self::Binary("+" | "-" | "*" | "%", left, right) => {
                let are_integers = left.value_type() == ValueType::Integer && right.value_type() == ValueType::Integer;
                if are_integers { ValueType::Integer } else { ValueType::Float }
            }
            Self::Binary("or", left, right) => left.value_type().merge(right.value_type()),
            _ => ValueType::Any,
        }
    }

    fn operands(&self) -> Vec<&Self> {
        match self {
            Self::Concat(terms) | Self::Apply(_, terms, _) => terms.iter().collect(),
            Self::Not(term) | Self::Exists(term) | Self::TypeOf(term) => vec![term],
            Self::Binary(_, left, right) => vec![left, right],
            _ => Vec::new(),
        }
    }

    /// Whether it may have another value when it is evaluated again.
    pub(super) fn is_volatile(&self) -> bool {
        matches!(self, Self::Code(..) | Self::Template(_)) || self.operands().into_iter().any(Self::is_volatile)
    }

    pub(super) fn reads_response(&self) -> bool {
        self.source().is_some() || self.operands().into_iter().any(Self::reads_response)
    }

    /// The number of terms in it. A long constant counts as one for each kilobyte.
    pub(super) fn size(&self) -> usize {
        let constant_bytes = if let Self::Constant(value) = self { value.to_string().len() } else { 0 };
        1 + constant_bytes / 1000 + self.operands().into_iter().map(Self::size).sum::<usize>()
    }

    /// The `extract` that takes it from a response, and a word for its variable.
    pub(super) fn source(&self) -> Option<(Value, &str)> {
        Some(match self {
            Self::Json(path) => (json!({ "json": path }), path.rsplit_once('.').map_or("json", |(_, key)| key)),
            Self::Status => (json!({ "status": true }), "status"),
            Self::Header(name) => (json!({ "header": name }), name),
            Self::Cookie(name) => (json!({ "cookie": name }), name),
            Self::BodyText => (json!({ "regex": "(?s).*" }), "text"),
            _ => return None,
        })
    }
}

impl Translator<'_> {
    /// A term as the value of a `set` step.
    pub(super) fn value(&mut self, term: &Term) -> Option<Value> {
        Some(match term {
            Term::Constant(value @ (Value::Bool(_) | Value::Number(_) | Value::Null)) => value.clone(),
            Term::Constant(Value::String(_)) | Term::Concat(_) | Term::Template(_) => self.template(term)?.into(),
            _ => format!("{{{{ {} }}}}", self.expression(term)?).into(),
        })
    }

    /// A term as text. Constants stay outside of the braces, where secrets among them are found.
    pub(super) fn template(&mut self, term: &Term) -> Option<String> {
        match term {
            Term::Constant(Value::String(text)) => Some(literal(text)),
            Term::Constant(value @ (Value::Bool(_) | Value::Number(_))) => Some(value.to_string()),
            Term::Template(template) => Some(template.clone()),
            Term::Concat(parts) => parts.iter().map(|part| self.template(part)).collect(),
            _ => Some(format!("{{{{ {} }}}}", term.value_type().as_text(&self.code(term)?))),
        }
    }

    /// A term as a whole expression.
    pub(super) fn expression(&mut self, term: &Term) -> Option<String> {
        let code = self.code(term)?;
        let is_bracketed = matches!(term, Term::Binary(..) | Term::Not(_) | Term::Concat(_) | Term::Exists(_));
        Some(if is_bracketed { code[1..code.len() - 1].to_owned() } else { code })
    }

    /// A term as an operand.
    fn code(&mut self, term: &Term) -> Option<String> {
        if let Some((source, word)) = term.source() {
            return self.extract_optional(source, word);
        }
        let code = match term {
            Term::Constant(value) => constant(value)?,
            Term::Code(code, _) => code.clone(),
            Term::Concat(parts) => {
                let parts = parts.iter().map(|part| Some(part.value_type().as_text(&self.code(part)?)));
                format!("('' ~ {})", parts.collect::<Option<Vec<_>>>()?.join(" ~ "))
            }
            Term::Not(term) => format!("(not {})", self.code(term)?),
            Term::Exists(term) => format!("({} is not none)", self.code(term)?),
            Term::Binary("contains", whole, part) => format!("({} in ({} or []))", self.code(part)?, self.code(whole)?),
            Term::Binary("is", value, name) => {
                let value = self.code(value)?;
                match &**name {
                    Term::Constant(name) if name == "array" => {
                        format!("({value} is sequence and {value} is not string)")
                    }
                    Term::Constant(name) if name == "string" || name == "number" => {
                        format!("({value} is {})", name.as_str()?)
                    }
                    _ => return None,
                }
            }
            Term::Binary("matches", ..) => return None,
            Term::Binary(operator, left, right) => format!("({} {operator} {})", self.code(left)?, self.code(right)?),
            Term::Apply(pattern, operands, _) => {
                let mut operands = operands.iter();
                let mut pieces = pattern.split('#');
                let first = pieces.next()?.to_owned();
                pieces.try_fold(first, |code, piece| Some(code + &self.code(operands.next()?)? + piece))?
            }
            _ => return None,
        };
        (code.len() <= CODE_BYTES_MAX).then_some(code)
    }
}

fn constant(value: &Value) -> Option<String> {
    match value {
        Value::Null => Some("none".to_owned()),
        Value::String(text) if text.contains(['{', '}']) => None,
        Value::Array(items) => {
            Some(format!("[{}]", items.iter().map(constant).collect::<Option<Vec<_>>>()?.join(", ")))
        }
        Value::Object(_) => None,
        _ => Some(value.to_string()),
    }
}

fn is_scalar_key(path: &str) -> bool {
    let path = path.to_lowercase();
    let ends_with_any = |endings: &[&str]| endings.iter().any(|ending| path.ends_with(ending));
    ends_with_any(SCALAR_KEYS) && !ends_with_any(&["valid", "paid"])
}
