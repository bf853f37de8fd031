//! The lines of k6's JSON output.

use std::borrow::Cow;

use akrida_model::stats::metrics::MetricKind;
use serde_json::Value;

#[derive(Debug, PartialEq)]
pub(crate) enum OutputLine<'a> {
    /// Comes before a metric's first sample.
    Metric { name: String, kind: MetricKind, is_time: bool },
    /// `tags` is JSON, and repeats from line to line.
    Point { metric: Cow<'a, [u8]>, time: Cow<'a, [u8]>, value: f64, tags: Cow<'a, [u8]>, vu: Option<u64> },
}

impl<'a> OutputLine<'a> {
    pub(crate) fn parse(line: &'a [u8]) -> Option<Self> {
        Self::parse_usual(line).or_else(|| Self::parse_any(line))
    }

    /// A point with its fields in k6's order and no metadata but its VU. A request makes a dozen, so nothing is allocated.
    fn parse_usual(line: &'a [u8]) -> Option<Self> {
        let split = |bytes: &'a [u8], end| Some(bytes.split_at(memchr::memchr(end, bytes)?));
        let (metric, rest) = split(line.strip_prefix(br#"{"metric":""#)?, b'"')?;
        let (time, rest) = split(rest.strip_prefix(br#"","type":"Point","data":{"time":""#)?, b'"')?;
        let (value, rest) = split(rest.strip_prefix(br#"","value":"#)?, b',')?;
        let tags = rest.strip_prefix(br#","tags":"#)?.strip_suffix(b"}}\n")?;
        let (tags, vu) = split_vu(tags).map_or((tags, None), |(tags, vu)| (tags, Some(vu)));
        if memchr::memchr_iter(b'}', tags).any(|at| tags[at..].starts_with(b"},\"")) {
            return None;
        }
        Some(Self::Point {
            metric: metric.into(),
            time: time.into(),
            value: str::from_utf8(value).ok()?.parse().ok()?,
            tags: tags.into(),
            vu,
        })
    }

    fn parse_any(line: &[u8]) -> Option<Self> {
        let line: Value = serde_json::from_str(&String::from_utf8_lossy(line)).ok()?;
        let (name, data) = (line["metric"].as_str()?.to_owned(), &line["data"]);
        if line["type"] == "Point" {
            return Some(Self::Point {
                metric: name.into_bytes().into(),
                time: data["time"].as_str().unwrap_or_default().as_bytes().to_vec().into(),
                value: data["value"].as_f64()?,
                tags: data["tags"].to_string().into_bytes().into(),
                vu: data["metadata"]["vu"].as_str().and_then(|vu| vu.parse().ok()),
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

/// Takes `,"metadata":{"vu":"12"}` from the end.
fn split_vu(rest: &[u8]) -> Option<(&[u8], u64)> {
    let rest = rest.strip_suffix(br#""}"#)?;
    let (before, digits) = rest.split_at(memchr::memrchr(b'"', rest)? + 1);
    Some((before.strip_suffix(br#","metadata":{"vu":""#)?, str::from_utf8(digits).ok()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fast_path_agrees_with_the_general_one_or_declines() {
        for (tags, is_usual) in [
            (r#"{"name":"/a/${}\"x"}"#, true),
            ("null", true),
            (r#"{"a":"b"},"metadata":{"vu":"12"}"#, true),
            (r#"{"a":"b"},"metadata":{"iter":"0","vu":"1"}"#, false),
            (r#"{"a":"},"}"#, false),
        ] {
            let line =
                format!(r#"{{"metric":"m","type":"Point","data":{{"time":"t","value":-1e-3,"tags":{tags}}}}}"#) + "\n";
            let general = OutputLine::parse_any(line.as_bytes()).unwrap();
            assert_eq!(OutputLine::parse_usual(line.as_bytes()), is_usual.then_some(general), "{line}");
        }
    }
}
