//! Arithmetic, comparisons and boolean operators.

use std::cmp::Ordering;

use crate::translator::{Translator, VALUE_BYTES_MAX};
use crate::tree::{Node, items, kind};
use crate::value::{Kind, Part, Value};

impl<'t> Translator<'t> {
    pub(crate) fn binary(&mut self, operator: &str, left: Value, right: Value) -> Option<Value> {
        let is_text = |value: &Value| value.kind() == Kind::Text;
        match (operator, &left, &right) {
            ("Add", Value::List(_, first), Value::List(_, second)) => {
                Some(self.new_list([&first[..], second].concat()))
            }
            ("Add", ..) if is_text(&left) || is_text(&right) => {
                Some(Value::join([self.pieces(&left)?, self.pieces(&right)?].concat()))
            }
            ("Mod", ..) if is_text(&left) => self.percent_format(left.as_str()?, right),
            ("Mult", Value::Text(_) | Value::List(..), Value::Int(times)) => {
                let (left, times) = (self.freeze("item", left.clone())?, usize::try_from(*times).ok()?);
                if let Some(text) = left.as_str() {
                    self.spend(text.len().checked_mul(times).filter(|bytes| *bytes <= VALUE_BYTES_MAX)?)?;
                    return Some(Value::text(text.repeat(times)));
                }
                self.charge(&left, times)?;
                match left {
                    Value::List(_, values) => Some(self.new_list(vec![values; times].concat())),
                    _ => Some(Value::join(vec![self.pieces(&left)?; times].concat())),
                }
            }
            _ if left.is_constant() && right.is_constant() => calculate(operator, &left, &right),
            _ => {
                let signs = [("Add", "+"), ("Sub", "-"), ("Mult", "*"), ("Div", "/"), ("FloorDiv", "//"), ("Mod", "%")];
                let (_, sign) = signs.into_iter().find(|(name, _)| *name == operator)?;
                // Templates round the other way for a negative divisor.
                if matches!(sign, "//" | "%") && right.as_f64().is_some_and(|divisor| divisor < 0.0) {
                    return None;
                }
                let code = format!("({} {sign} {})", self.code(&left)?, self.code(&right)?);
                Some(match (left.kind(), right.kind()) {
                    (Kind::List, _) | (_, Kind::List) => Value::computed(format!("({code} | list)"), Kind::List),
                    (Kind::Int, Kind::Int) if sign != "/" => Value::computed(code, Kind::Int),
                    _ => Value::computed(code, Kind::Any),
                })
            }
        }
    }

    pub(crate) fn boolean(&mut self, node: &'t Node) -> Option<Value> {
        let is_and = kind(&node["op"]) == "And";
        let (first, rest) = items(&node["values"]).split_first()?;
        let mut value = self.evaluate(first)?;
        for operand in rest {
            value = match value.truth() {
                Some(truth) if truth == is_and => self.evaluate(operand)?,
                Some(_) => break,
                None => {
                    let right = self.evaluate_pure(operand)?;
                    let (left, right) = (Box::new(value.into_condition()), Box::new(right.into_condition()));
                    if is_and { Value::And(left, right) } else { Value::Or(left, right) }
                }
            };
            self.charge(&value, 1)?;
        }
        Some(value)
    }

    pub(crate) fn comparison(&mut self, node: &'t Node) -> Option<Value> {
        let mut left = self.evaluate(&node["left"])?;
        let (mut all, operators) = (None, items(&node["ops"]));
        for (at, (operator, right)) in operators.iter().zip(items(&node["comparators"])).enumerate() {
            // The order in a set does not matter here.
            let mut right = match kind(right) {
                "Set" => self.evaluate_all(&right["elts"]).map(|values| self.new_list(values))?,
                _ => self.evaluate(right)?,
            };
            if at + 1 < operators.len() {
                right = self.freeze("value", right)?;
            }
            let test = compare(kind(operator), left, right.clone())?;
            all = Some(match all.take().filter(|before| *before != Value::Bool(true)) {
                Some(Value::Bool(false)) => Value::Bool(false),
                Some(before) => Value::And(Box::new(before), Box::new(test)),
                None => test,
            });
            left = right;
        }
        all
    }
}

/// Arithmetic on constants.
fn calculate(operator: &str, left: &Value, right: &Value) -> Option<Value> {
    if let (Value::Int(left), Value::Int(right), false) = (left, right, operator == "Div") {
        let result = match operator {
            "Add" => left.checked_add(*right),
            "Sub" => left.checked_sub(*right),
            "Mult" => left.checked_mul(*right),
            "Pow" => left.checked_pow(u32::try_from(*right).ok()?),
            "FloorDiv" if *right > 0 => Some(left.div_euclid(*right)),
            "Mod" if *right > 0 => Some(left.rem_euclid(*right)),
            _ => None,
        };
        return result.map(Value::Int);
    }
    let (left, right) = (left.as_f64()?, right.as_f64()?);
    let result = match operator {
        "Add" => left + right,
        "Sub" => left - right,
        "Mult" => left * right,
        "Div" => left / right,
        _ => return None,
    };
    result.is_finite().then_some(Value::Float(result))
}

pub(crate) fn compare(operator: &str, left: Value, right: Value) -> Option<Value> {
    let is_singleton = matches!(right, Value::None | Value::Bool(_));
    let sign = match operator {
        "NotEq" => return compare("Eq", left, right).map(Value::negate),
        "IsNot" => return compare("Is", left, right).map(Value::negate),
        "NotIn" => return compare("In", left, right).map(Value::negate),
        "Eq" => "==",
        "Is" if is_singleton => "==",
        "In" => "in",
        "Lt" => "<",
        "LtE" => "<=",
        "Gt" => ">",
        "GtE" => ">=",
        _ => return None,
    };
    if let (Value::Response(exchange, Part::Headers), "in", Some(name)) = (&right, sign, left.as_str()) {
        return compare("IsNot", Value::Response(*exchange, Part::Header(name.to_owned())), Value::None);
    }
    let known = compare_constants(sign, &left, &right).map(Value::Bool);
    Some(known.unwrap_or_else(|| Value::Compare(sign, Box::new(left), Box::new(right))))
}

/// The result of a comparison, if it is known now.
pub(crate) fn compare_constants(sign: &str, left: &Value, right: &Value) -> Option<bool> {
    let order = || match (left, right) {
        (Value::Int(left), Value::Int(right)) => Some(left.cmp(right)),
        _ => (left.as_str().zip(right.as_str()).map(|(left, right)| left.cmp(right)))
            .or_else(|| left.as_f64()?.partial_cmp(&right.as_f64()?)),
    };
    match (sign, right) {
        ("in", Value::List(_, values)) => {
            values.iter().try_fold(false, |found, value| Some(found | compare_constants("==", left, value)?))
        }
        ("in", Value::Dict(_, entries)) => left.as_str().map(|key| entries.iter().any(|(known, _)| known == key)),
        ("in", _) => Some(right.as_str()?.contains(left.as_str()?)),
        ("==", Value::None) if left.truth().is_some() || matches!(left, Value::Response(_, Part::Whole)) => {
            Some(*left == Value::None)
        }
        ("==", Value::Bool(right)) => {
            matches!(left, Value::Bool(_) | Value::None).then(|| *left == Value::Bool(*right))
        }
        ("==", _) if *left == Value::None && right.is_constant() => Some(false),
        ("==", _) => order().map(Ordering::is_eq),
        ("<", _) => order().map(Ordering::is_lt),
        ("<=", _) => order().map(Ordering::is_le),
        (">", _) => order().map(Ordering::is_gt),
        _ => order().map(Ordering::is_ge),
    }
}
