//! Evaluates expressions of a script to terms. `None` is one without a counterpart in scenarios.

use serde_json::{Value, json};

use super::parser::Expression;
use super::term::{SPLIT, Term};
use super::{Translator, variable_scope};
use crate::postman::variables::{RequestPart, Scope, ValueType};

/// `Math.random()`
const RANDOM: &str = "(random_int(0, 999999999) / 1000000000)";

impl Translator<'_> {
    pub(super) fn evaluate(&mut self, expression: &Expression) -> Option<Term> {
        if let Some(term) = expression.dotted_name().and_then(|name| self.global(&name)) {
            return Some(term);
        }
        match expression {
            Expression::Constant(value) => Some(Term::Constant(value.clone())),
            Expression::Regex(pattern, flags) => {
                let flags = flags.replace(['g', 'u'], "");
                let pattern = if flags.is_empty() { pattern.clone() } else { format!("(?{flags}){pattern}") };
                regex::Regex::new(&pattern).is_ok().then_some(Term::Regex(pattern))
            }
            Expression::Name(name) => self.locals.get(name).cloned(),
            Expression::Template(parts) => self.evaluate_all(parts).map(concat),
            Expression::Array(items) => {
                items.iter().map(|item| self.constant(item)).collect::<Option<Value>>().map(Term::Constant)
            }
            Expression::Object(entries) => {
                let entries = entries.iter().map(|(key, value)| Some((key.clone(), self.constant(value)?)));
                Some(Term::Constant(Value::Object(entries.collect::<Option<_>>()?)))
            }
            Expression::Member(object, key) => self.evaluate(object)?.member(self.evaluate(key)?),
            Expression::Call(callee, arguments) => self.call(callee, arguments),
            Expression::Unary("!", operand) => Some(self.evaluate(operand)?.negate()),
            Expression::Unary("typeof", operand) => Some(Term::TypeOf(Box::new(self.evaluate(operand)?))),
            Expression::Unary("-", operand) => Some(Term::Constant((-self.constant(operand)?.as_i64()?).into())),
            Expression::Binary(operator, left, right) => binary(operator, self.evaluate(left)?, self.evaluate(right)?),
            Expression::Conditional(parts) => {
                let [condition, then, otherwise] = self.evaluate_all(&**parts)?.try_into().ok()?;
                let value_type = then.value_type().merge(otherwise.value_type());
                Some(Term::Apply("(# if # else #)", vec![then, condition, otherwise], value_type))
            }
            Expression::Unary(..) | Expression::New(_) | Expression::Assign(..) | Expression::Function(_) => None,
        }
    }

    pub(super) fn evaluate_all(&mut self, expressions: &[Expression]) -> Option<Vec<Term>> {
        expressions.iter().map(|expression| self.evaluate(expression)).collect()
    }

    pub(super) fn constant(&mut self, expression: &Expression) -> Option<Value> {
        match self.evaluate(expression)? {
            Term::Constant(value) => Some(value),
            _ => None,
        }
    }

    /// What Postman's sandbox has under a name.
    fn global(&mut self, name: &str) -> Option<Term> {
        let (object, key) = name.split_once('.').unwrap_or((name, ""));
        match name {
            _ if object == "tests" => self.locals.get(name).cloned(),
            _ if self.locals.contains_key(object) => None,
            "pm.response.code" | "responseCode.code" => Some(Term::Status),
            "pm.response.responseTime" | "responseTime" => Some(Term::ResponseTimeMs),
            "responseBody" => Some(Term::BodyText),
            _ if key.is_empty() || key.contains('.') => None,
            _ if object == "environment" => self.read_variable(key, Scope::Environment),
            _ if object == "globals" => self.read_variable(key, Scope::Globals),
            _ => None,
        }
    }

    fn read_variable(&mut self, name: &str, scope: Scope) -> Option<Term> {
        let (variable, value_type) = self.variables.read(name, scope, self.at)?;
        self.origins.insert(variable.clone(), name.to_owned());
        Some(Term::Code(variable, value_type))
    }

    fn call(&mut self, callee: &Expression, arguments: &[Expression]) -> Option<Term> {
        let arguments = self.evaluate_all(arguments)?;
        if let Some(term) = callee.dotted_name().and_then(|name| self.function(&name, &arguments)) {
            return Some(term);
        }
        match callee {
            Expression::New(class) if class == "Date" && arguments.is_empty() => Some(Term::Now),
            Expression::Member(object, name) => method(self.evaluate(object)?, name.as_str()?, &arguments),
            _ => None,
        }
    }

    fn function(&mut self, name: &str, arguments: &[Term]) -> Option<Term> {
        let apply = |pattern, operand: &Term, value_type| Term::Apply(pattern, vec![operand.clone()], value_type);
        Some(match (name, arguments) {
            ("pm.response.json", []) | ("JSON.parse", [Term::BodyText]) => Term::Json("$".to_owned()),
            ("pm.response.text", []) => Term::BodyText,
            ("pm.response.headers.get" | "postman.getResponseHeader", [name]) => Term::Header(header_name(name)?),
            ("pm.response.headers.has", [name]) => Term::Exists(Box::new(Term::Header(header_name(name)?))),
            ("pm.cookies.get", [name]) => Term::Cookie(header_name(name)?),
            ("Array.isArray", [value]) => Term::binary("is", value.clone(), Term::Constant("array".into())),
            ("Date.now", []) => now_ms(),
            ("Math.random", []) => Term::Code(RANDOM.to_owned(), ValueType::Float),
            ("_.random", [Term::Constant(low), Term::Constant(high)]) => random_int(low.as_i64()?, high.as_i64()?)?,
            ("Math.floor", [value]) => floor(value)?,
            ("Math.round", [value]) if is_number(value) => apply("(# | round | int)", value, ValueType::Integer),
            ("parseInt", [value]) => apply("(# | int)", value, ValueType::Integer),
            ("parseInt", [value, Term::Constant(radix)]) if radix == 10 => {
                apply("(# | int)", value, ValueType::Integer)
            }
            ("Number" | "parseFloat", [value]) => apply("(# | float)", value, ValueType::Float),
            ("String", [value]) => concat(vec![value.clone()]),
            ("JSON.stringify", [Term::Constant(value)]) => Term::Constant(value.to_string().into()),
            ("JSON.stringify", [value]) => apply("(# | tojson)", value, ValueType::Text),
            ("encodeURIComponent", [value]) if !matches!(value, Term::Constant(_)) => {
                apply("(# | urlencode | replace('/', '%2F'))", value, ValueType::Text)
            }
            (_, [Term::Constant(Value::String(text))]) => match variable_scope(name)? {
                (scope, "get") => self.read_variable(text, scope)?,
                (scope, "has") => self.read_variable(text, scope)?.negate().negate(),
                (_, "replaceIn") => {
                    Term::Template(self.variables.template(text, RequestPart::Text, self.at, self.notes))
                }
                _ => return None,
            },
            _ => return None,
        })
    }
}

/// The name of a header or cookie.
pub(super) fn header_name(term: &Term) -> Option<String> {
    let Term::Constant(Value::String(name)) = term else { return None };
    akrida_text::http_token::is_token(name).then(|| name.clone())
}

fn method(object: Term, name: &str, arguments: &[Term]) -> Option<Term> {
    let text = |pattern, operand| Term::Apply(pattern, vec![operand], ValueType::Text);
    Some(match (object, name, arguments) {
        (Term::Now, "getTime" | "valueOf", []) => now_ms(),
        (Term::Now, "toISOString" | "toJSON", []) => text("(# | date('%FT%T%.3fZ'))", now_ms()),
        (Term::Now, ..) => return None,
        (object, "toString", []) => concat(vec![object]),
        (object @ Term::Json(_), "hasOwnProperty", [key]) => Term::Exists(Box::new(object.member(key.clone())?)),
        (object, "includes" | "has", [part]) => Term::binary("contains", object, part.clone()),
        (object @ Term::Regex(_), "test", [text]) => Term::binary("matches", text.clone(), object),
        (Term::Constant(_), ..) => return None,
        (Term::Apply(SPLIT, operands, _), "pop", []) => Term::Apply("(# | split(#) | last)", operands, ValueType::Text),
        (object, "toLowerCase", []) => text("(# | lower)", object),
        (object, "toUpperCase", []) => text("(# | upper)", object),
        (object, "trim", []) => text("(# | trim)", object),
        (object, "split", [separator @ Term::Constant(Value::String(text))]) if !text.is_empty() => {
            Term::Apply(SPLIT, vec![object, separator.clone()], ValueType::Any)
        }
        (object, "replace", [old @ Term::Constant(Value::String(_)), new @ Term::Constant(Value::String(_))]) => {
            Term::Apply("(# | split(#, 1) | join(#))", vec![object, old.clone(), new.clone()], ValueType::Text)
        }
        _ => return None,
    })
}

fn binary(operator: &'static str, left: Term, right: Term) -> Option<Term> {
    Some(match (operator, &left, &right) {
        // Guards against missing parts, which a JSONPath does not need.
        ("||" | "??", Term::Json(_), Term::Constant(empty)) if *empty == json!({}) || *empty == json!([]) => left,
        ("&&", Term::Json(outer), Term::Json(inner)) if is_within(inner, outer) => right,
        ("&&", ..) => Term::binary("and", left, right),
        ("||", ..) => Term::binary("or", left, right),
        ("??", ..) => {
            let value_type = left.value_type().merge(right.value_type());
            Term::Apply("(# if # is not none else #)", vec![left.clone(), left, right], value_type)
        }
        ("===" | "==", ..) => equals(left, right),
        ("!==" | "!=", ..) => equals(left, right).negate(),
        ("<" | "<=" | ">" | ">=", ..) => Term::binary(operator, left, right),
        ("in", _, Term::Json(_)) => Term::Exists(Box::new(right.member(left)?)),
        ("+", ..) if [&left, &right].iter().any(|term| term.value_type() == ValueType::Text) => {
            concat(vec![left, right])
        }
        ("+" | "-" | "*" | "/" | "%", ..) if is_number(&left) && is_number(&right) => {
            Term::binary(operator, left, right)
        }
        _ => return None,
    })
}

fn equals(left: Term, right: Term) -> Term {
    match (&left, &right) {
        (_, Term::Constant(Value::Null)) if left.source().is_some() => Term::Exists(Box::new(left)).negate(),
        (Term::TypeOf(value), Term::Constant(name)) if name == "undefined" => {
            equals((**value).clone(), Term::Constant(Value::Null))
        }
        (Term::TypeOf(value), Term::Constant(name)) if name != "object" => Term::binary("is", (**value).clone(), right),
        // A variable without a value is an empty string in the scenario.
        (Term::Code(..), Term::Constant(Value::Null)) => left.negate(),
        (Term::Constant(_), _) => Term::binary("==", right, left),
        _ => Term::binary("==", left, right),
    }
}

fn is_within(inner: &str, outer: &str) -> bool {
    inner.strip_prefix(outer).is_some_and(|rest| rest.starts_with(['.', '[']))
}

fn is_number(term: &Term) -> bool {
    matches!(term.value_type(), ValueType::Integer | ValueType::Float)
}

fn concat(parts: Vec<Term>) -> Term {
    let mut joined: Vec<Term> = Vec::new();
    for part in parts {
        match part {
            Term::Concat(inner) => joined.extend(inner),
            Term::Constant(text) if text == "" => {}
            part => joined.push(part),
        }
    }
    let texts = joined.iter().map(|part| if let Term::Constant(value) = part { value.as_str() } else { None });
    texts.collect::<Option<String>>().map_or(Term::Concat(joined), |text| Term::Constant(text.into()))
}

fn now_ms() -> Term {
    Term::Code("now()".to_owned(), ValueType::Integer)
}

fn random_int(low: i64, high: i64) -> Option<Term> {
    (low <= high).then(|| Term::Code(format!("random_int({low}, {high})"), ValueType::Integer))
}

fn floor(value: &Term) -> Option<Term> {
    if let Term::Binary("*", random, count) = value
        && let (Term::Code(code, _), Term::Constant(count)) = (&**random, &**count)
        && let (RANDOM, Some(count)) = (code.as_str(), count.as_i64())
    {
        return random_int(0, count.checked_sub(1)?);
    }
    is_number(value).then(|| Term::Apply("((# // 1) | int)", vec![value.clone()], ValueType::Integer))
}
