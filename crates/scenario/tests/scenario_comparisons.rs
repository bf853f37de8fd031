//! `<`, `<=`, `>` and `>=` in checks, and the limits of `all`.

use crate::scenario_checks::{Response, extracted, failures, typed};

const BODY: &str = r#"{"n": 7, "big": 9007199254740993, "huge": 1000000000000000000000000000000000000000001,
    "price": "10.5", "day": "2024-02-01", "none": null, "list": [1]}"#;

#[test]
fn values_are_ordered_exactly_and_as_in_templates() {
    for check in [
        "$.n: { '>': 6.5, '>=': 7, '<=': 7.0, '<': 8 }",
        "$.n: { '<=': '{{ id }}', '<': '{{ id + 1 }}', '>': '{{ id }}e-1' }",
        "$.big: { '>': 9007199254740992, '<': 9007199254740994 }",
        "$.huge: { '>': 1000000000000000000000000000000000000000000 }",
        "$.price: { '>': 9, '>=': '9' }",
        "$.day: { '>': '2024-01-31' }",
    ] {
        assert_eq!(failures(&format!("{{ json: {{ {check} }} }}"), &Response::of(BODY)), [""; 0], "{check}");
    }
    let xml = typed("text/xml", b"<a><n>10</n><n>2</n></a>");
    let check = "{ xpath: { //n: { '>': 9 }, count(//n): { '<': 2 } } }";
    assert_eq!(failures(check, &xml), ["count(//n) was 2, expected < 2"]);
}

#[test]
fn a_value_out_of_bounds_or_without_an_order_fails() {
    for (check, failure) in [
        ("$.n: { '>': 7 }", "$.n was 7, expected > 7"),
        ("$.n: { '>=': 8 }", "$.n was 7, expected >= 8"),
        ("$.big: { '<=': 9007199254740992 }", "$.big was 9007199254740993, expected <= 9007199254740992"),
        ("$.none: { '<': 1 }", "$.none was null, expected < 1; only numbers and texts have an order"),
        ("$.list: { '>': 0 }", "$.list was [1], expected > 0; only numbers and texts have an order"),
        ("$.n: { '>': '{{ none }}' }", "$.n was 7, expected > null; only numbers and texts have an order"),
        ("$.day: { '>': 0 }", r#"$.day was "2024-02-01", expected > 0; the text is not a number"#),
        ("$.missing: { '<': 1 }", "$.missing found nothing"),
    ] {
        assert_eq!(failures(&format!("{{ json: {{ {check} }} }}"), &Response::of(BODY)), [failure]);
    }
}

#[test]
fn matches_beyond_the_limits_fail_also_with_a_default() {
    let letters = |count| Response::of("a".repeat(count));
    let all = extracted("{ regex: a, all: true }", &letters(100_000)).unwrap();
    assert_eq!(all.as_array().map(Vec::len), Some(100_000));
    let nested = || typed("text/html", ("<div>".repeat(300) + &"a".repeat(60_000)).as_bytes());
    for (source, response) in [("regex: a", letters(100_001)), ("css: div", nested()), ("xpath: //div", nested())] {
        let failure = "cannot extract v: the matches exceed the limit of 100000, or of 16 MiB of text";
        assert_eq!(extracted(&format!("{{ {source}, all: true, default: 1 }}"), &response), Err(failure.to_owned()));
    }
}
