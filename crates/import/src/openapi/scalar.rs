//! Candidates for texts and numbers that have no example, and the formats of texts.

use std::net::{Ipv4Addr, Ipv6Addr};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::Value;

use super::pattern::{TEXT_CHARS_MAX, samples};
use super::schema::Schema;
use crate::node::Node;

/// Texts for a schema, the most likely first; none if its pattern is invalid. Each `variant` gives other ones.
pub(super) fn texts(schema: &Schema<'_>, variant: usize) -> Vec<Value> {
    let (least, most) = (schema.at_least("minLength").min(TEXT_CHARS_MAX), schema.at_most("maxLength"));
    let length = least.max(4).min(most);
    let fit = |text: &str| text.chars().chain(std::iter::repeat('x')).take(length).collect::<String>();
    let is_base64 = schema.first("contentEncoding").and_then(Node::str) == Some("base64");
    let format = schema.first("format").and_then(Node::str).or(is_base64.then_some("byte")).unwrap_or_default();
    let mut texts: Vec<String> = Vec::new();
    if let Some(text) = in_format(format, variant) {
        let padding = "x".repeat(least.saturating_sub(text.len()));
        texts.extend([format!("{padding}{text}"), format!("{text}{padding}")]);
        texts.extend(["a@b.co", "http://a.co"].map(str::to_owned).into_iter().filter(|_| text.len() > most));
    }
    for pattern in schema.all("pattern").filter_map(Node::str) {
        let samples = samples(pattern, length, variant);
        if samples.is_empty() {
            return Vec::new();
        }
        let padded: Vec<String> = samples.iter().map(|sample| fit(sample)).collect();
        texts.extend(samples.into_iter().chain(padded));
    }
    texts.push(if variant == 0 { fit("text") } else { fit(&format!("{variant}text")) });
    texts.into_iter().map(Value::from).collect()
}

/// Different numbers for a schema, the most likely first; enough for `variant` valid ones to be passed over.
pub(super) fn numbers(schema: &Schema<'_>, variant: usize) -> Vec<Value> {
    let least = schema.numbers("minimum").chain(schema.numbers("exclusiveMinimum")).reduce(f64::max);
    let most = schema.numbers("maximum").chain(schema.numbers("exclusiveMaximum")).reduce(f64::min);
    let step = schema.numbers("multipleOf").reduce(f64::max).filter(|step| *step > 0.0).unwrap_or(1.0);
    let start = least.unwrap_or(1.0).max(1.0).min(most.unwrap_or(f64::MAX));
    let (first, count) = ((start / step).ceil(), 12 + variant);
    let upwards = (0..count).map(|steps| (first + steps as f64) * step);
    let downwards = (1..count).map(|steps| (first - steps as f64) * step);
    let between = least.zip(most).into_iter().flat_map(|(least, most)| {
        (0..count).map(move |index| least + (most - least) / (2 + index) as f64).chain([least])
    });
    let numbers = upwards.chain(downwards).chain(between.filter(|number| (number / step).fract() != 0.0));
    let to_value = |number: f64| match number {
        whole if whole.fract() == 0.0 && whole.abs() < 9e18 => Value::from(whole as i64),
        // Without the rounding error of a product such as 3 × 0.1.
        _ => Value::from(format!("{number:.12e}").parse().unwrap_or(number)),
    };
    numbers.map(to_value).collect()
}

fn in_format(format: &str, variant: usize) -> Option<String> {
    let suffix = if variant == 0 { String::new() } else { variant.to_string() };
    let (year, small) = (2026 + variant, 1 + variant % 250);
    Some(match format {
        "date" => format!("{year}-01-01"),
        "date-time" => format!("{year}-01-01T00:00:00Z"),
        "time" => format!("{:02}:00:00Z", variant % 24),
        "duration" => format!("P{small}D"),
        "email" | "idn-email" => format!("user{suffix}@example.com"),
        "uuid" | "guid" => format!("00000000-0000-4000-8000-{variant:012x}"),
        "uri" | "url" | "iri" | "uri-reference" | "iri-reference" | "uri-template" => {
            format!("https://example.com/{suffix}")
        }
        "hostname" | "idn-hostname" => format!("example{suffix}.com"),
        "ipv4" => format!("192.0.2.{small}"),
        "ipv6" => format!("2001:db8::{small}"),
        "byte" | "base64" => BASE64.encode(format!("text{suffix}")),
        "json-pointer" => format!("/text{suffix}"),
        "int32" | "int64" | "uint32" | "uint64" | "decimal" | "double" | "float" => small.to_string(),
        _ => return None,
    })
}

/// Whether a text has a format. One that is not known allows all.
pub(super) fn has_format(text: &str, format: &str) -> bool {
    match format {
        "date" => text.len() == 10 && text.parse::<jiff::civil::Date>().is_ok(),
        "date-time" => {
            let bytes = text.as_bytes();
            let has_zone = text.ends_with(['Z', 'z']) || bytes.iter().rev().nth(2) == Some(&b':');
            matches!(bytes.get(10..17), Some([b'T' | b't', .., b':']))
                && has_zone
                && text.parse::<jiff::Timestamp>().is_ok()
        }
        "email" => text.split_once('@').is_some_and(|(name, host)| !name.is_empty() && !host.is_empty()),
        "uuid" => {
            text.split('-').map(str::len).eq([8, 4, 4, 4, 12])
                && text.bytes().all(|byte| byte == b'-' || byte.is_ascii_hexdigit())
        }
        "uri" => !text.contains([' ', '{', '<']) && url::Url::parse(text).is_ok(),
        "ipv4" => text.parse::<Ipv4Addr>().is_ok(),
        "ipv6" => text.parse::<Ipv6Addr>().is_ok(),
        "byte" => BASE64.decode(text).is_ok(),
        _ => true,
    }
}
