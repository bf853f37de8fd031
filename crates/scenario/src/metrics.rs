//! The values that a `record` step gives to custom metrics.

use std::sync::Arc;

use akrida_model::stats::metrics::{Fixed, InvalidNumber, MetricKind};
use akrida_template::value::number;
use minijinja::Value;
use minijinja::value::ValueKind;

use crate::model::ValueTemplate;

/// An entry of a `record` step.
#[derive(Clone, Debug)]
pub struct Recording {
    /// The name of the metric.
    pub name: Arc<str>,
    /// Its kind, as declared.
    pub kind: MetricKind,
    pub value: ValueTemplate,
}

/// What is recorded for a number, or for a string that spells one, as a header does. A rate takes booleans, too.
///
/// # Errors
/// Why a metric of this kind cannot take the value.
pub fn metric_value(kind: MetricKind, value: &Value) -> Result<Fixed, InvalidNumber> {
    let number = match value.as_str() {
        None if kind == MetricKind::Rate && value.kind() == ValueKind::Bool => Fixed::whole(value.is_true().into()),
        Some(text) if kind == MetricKind::Rate && text.eq_ignore_ascii_case("true") => Fixed::whole(1),
        Some(text) if kind == MetricKind::Rate && text.eq_ignore_ascii_case("false") => Fixed(0),
        Some(text) => text.parse()?,
        None if number::is_number(value) => number::strip_spelling(value).to_string().parse()?,
        None => return Err(InvalidNumber::NotANumber),
    };
    kind.accept(number)?.within_range()
}
