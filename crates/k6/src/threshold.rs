//! Reads thresholds in k6's syntax.

use std::time::Duration;

use akrida_criteria::threshold::quantity::Quantity;
use akrida_criteria::threshold::script::Aggregate;
use akrida_criteria::threshold::{Judged, Metric, Operator, Threshold};
use akrida_model::stats::metrics::Fixed;

/// Reads a word such as `avg` or `p(99.9)`.
pub(crate) fn parse_aggregate(word: &str, is_counter: bool) -> Option<Aggregate> {
    Some(match word {
        "count" => Aggregate::Count,
        "rate" if is_counter => Aggregate::PerSecond,
        "rate" => Aggregate::Share,
        "value" => Aggregate::Value,
        "avg" => Aggregate::Mean,
        "min" => Aggregate::Min,
        "max" => Aggregate::Max,
        "med" => Aggregate::Quantile(500_000),
        _ => {
            let percent: Fixed = word.strip_prefix("p(")?.strip_suffix(')')?.parse().ok()?;
            Aggregate::Quantile(u32::try_from(percent.0 / 100).ok().filter(|ppm| *ppm <= 1_000_000)?)
        }
    })
}

/// Reads an expression such as `p(95)<200` on a metric, whose name may have tags.
///
/// # Errors
/// If it is none, or its limit cannot be represented.
pub(crate) fn parse(
    metric: &str,
    expression: &str,
    is_counter: bool,
    abort_after: Option<Duration>,
) -> Result<Threshold, String> {
    let text = format!("{metric}: {expression}");
    let invalid = |expected: &str| format!("threshold `{text}`: expected {expected}");
    let is_sign = |character| "<>=!".contains(character);
    let (word, rest) = expression.split_at(expression.find(is_sign).unwrap_or(0));
    let number = rest.trim_start_matches(is_sign);
    let operator = match &rest[..rest.len() - number.len()] {
        "<" => Operator::Less,
        "<=" => Operator::LessOrEqual,
        ">" => Operator::Greater,
        ">=" => Operator::GreaterOrEqual,
        "==" | "===" => Operator::Equal,
        "!=" => Operator::NotEqual,
        _ => return Err(invalid("<, <=, >, >=, ==, === or !=")),
    };
    let aggregate = parse_aggregate(word.trim(), is_counter)
        .ok_or_else(|| invalid("count, rate, value, avg, min, med, max or p(0) to p(100)"))?;
    let limit = number.parse().ok().filter(|limit: &Fixed| limit.0 != 0 || number.trim().parse() == Ok(0.0));
    Ok(Threshold {
        limit: Quantity::decimal(limit.ok_or_else(|| invalid("a finite limit, in steps of 0.000001"))?),
        text: text.into(),
        metric: Metric::Script(aggregate),
        target: Some(metric.into()),
        operator,
        judged: if abort_after.is_some() { Judged::Continuously } else { Judged::AtEnd },
        abort: abort_after.is_some(),
        after_s: abort_after.map_or(0, |delay| u32::try_from(delay.as_secs() + 1).unwrap_or(u32::MAX)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_word_and_sign_is_read() {
        for (text, aggregate, operator) in [
            ("count!=1", Aggregate::Count, Operator::NotEqual),
            ("rate>1", Aggregate::PerSecond, Operator::Greater),
            ("rate<1", Aggregate::Share, Operator::Less),
            ("value<=1", Aggregate::Value, Operator::LessOrEqual),
            ("avg>=1", Aggregate::Mean, Operator::GreaterOrEqual),
            ("min==1", Aggregate::Min, Operator::Equal),
            ("max===1", Aggregate::Max, Operator::Equal),
            ("p(99.9)<1", Aggregate::Quantile(999_000), Operator::Less),
        ] {
            let read = parse("m", text, aggregate == Aggregate::PerSecond, None).expect(text);
            let limit = Quantity::decimal(Fixed::whole(1));
            assert_eq!((read.metric, read.operator, read.limit), (Metric::Script(aggregate), operator, limit));
        }
    }
}
