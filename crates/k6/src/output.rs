//! The lines of k6's JSON output.

use std::borrow::Cow;

use akrida_model::stats::metrics::MetricKind;
use serde_json::Value;

#[derive(Debug, PartialEq)]
pub(crate) enum OutputLine<'a> {
    /// Comes before a metric's first sample.
    Metric { name: String, kind: MetricKind, is_time: bool },
    /// `tags` is JSON, and repeats from line to line.
    Point { metric: Cow<'a, [u8]>, value: f64, tags: Cow<'a, [u8]> },
}

impl<'a> OutputLine<'a> {
    pub(crate) fn parse(line: &'a [u8]) -> Option<Self> {
        Self::parse_usual(line).or_else(|| Self::parse_any(line))
    }

    /// A point with its fields in k6's order and without metadata. A request makes a dozen, so nothing is allocated.
    fn parse_usual(line: &'a [u8]) -> Option<Self> {
        let split = |bytes: &'a [u8], end| Some(bytes.split_at(memchr::memchr(end, bytes)?));
        let (metric, rest) = split(line.strip_prefix(br#"{"metric":""#)?, b'"')?;
        let (_, rest) = split(rest.strip_prefix(br#"","type":"Point","data":{"time":""#)?, b'"')?;
        let (value, rest) = split(rest.strip_prefix(br#"","value":"#)?, b',')?;
        let tags = rest.strip_prefix(br#","tags":"#)?.strip_suffix(b"}}\n")?;
        if memchr::memchr_iter(b'}', tags).any(|at| tags[at..].starts_with(b"},\"")) {
            return None;
        }
        Some(Self::Point { metric: metric.into(), value: str::from_utf8(value).ok()?.parse().ok()?, tags: tags.into() })
    }

    fn parse_any(line: &[u8]) -> Option<Self> {
        let line: Value = serde_json::from_str(&String::from_utf8_lossy(line)).ok()?;
        let (name, data) = (line["metric"].as_str()?.to_owned(), &line["data"]);
        if line["type"] == "Point" {
            return Some(Self::Point {
                metric: name.into_bytes().into(),
                value: data["value"].as_f64()?,
                tags: data["tags"].to_string().into_bytes().into(),
            });
        }
        let kinds = [MetricKind::Counter, MetricKind::Rate, MetricKind::Gauge, MetricKind::Trend];
        Some(Self::Metric {
            name,
            kind: kinds.into_iter().find(|kind| data["type"] == kind.as_str())?,
            is_time: data["contains"] == "time",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fast_path_agrees_with_the_general_one_or_declines() {
        for (tags, is_usual) in [
            (r#"{"name":"/a/${}\"x"}"#, true),
            ("null", true),
            (r#"{"a":"b"},"metadata":{"vu":"1"}"#, false),
            (r#"{"a":"},"}"#, false),
        ] {
            let line =
                format!(r#"{{"metric":"m","type":"Point","data":{{"time":"t","value":-1e-3,"tags":{tags}}}}}"#) + "\n";
            let general = OutputLine::parse_any(line.as_bytes()).unwrap();
            assert_eq!(OutputLine::parse_usual(line.as_bytes()), is_usual.then_some(general), "{line}");
        }
    }
}
