//! Custom metrics.

use akrida_scenario::Format;

use super::problems;

#[test]
fn misused_metrics_are_found_with_their_lines() {
    let text = r#"metrics: { orders: counter, cart: trend }
thresholds: [ "count(order) > 1", "p95(cart) < 5ms" ]
users:
  A:
    tasks:
      t:
        - record: { oders: 1, cart: cheap, orders: -1 }
        - { get: /, name: orders }
        - { group: cart, steps: [ / ] }
"#;
    let expected: &[&str] = &[
        "2:15: thresholds[0]: undeclared metric `order` (did you mean `orders`?); requests are counted by `requests`",
        "2:35: thresholds[1]: `cart` is a trend; allowed: a percentile, median, mean, min, max, sum or count, with a number without a unit",
        "7:21: users.A.tasks.t[0].record.oders: undeclared metric `oders` (did you mean `orders`?)",
        "7:37: users.A.tasks.t[0].record.cart: the value is not a number",
        "7:52: users.A.tasks.t[0].record.orders: the value is negative, and a counter only grows; a trend has a sum, too",
        "8:27: users.A.tasks.t[1].name: `orders` is the name of a metric, and a request needs another one",
        "9:20: users.A.tasks.t[2].group: `cart` is the name of a metric, and a group needs another one",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn an_invalid_declaration_is_one_error() {
    let uses = "thresholds: [ 'count(a) > 1' ]\nusers: { A: { tasks: { t: [ record: { a: 1 } ] } } }";
    let many: Vec<_> = (0..101).map(|at| format!("m{at}: rate")).collect();
    for (metrics, reason) in [
        ("a: histogram", "found \"histogram\", expected one of counter, rate, gauge, trend"),
        ("a b: rate", "invalid metric name `a b`"),
        (&many.join(", "), "found 101 metrics, at most 100 are allowed"),
    ] {
        let found = problems(&format!("metrics: {{ {metrics} }}\n{uses}"), Format::Yaml);
        assert!(matches!(&found[..], [only] if only.starts_with("1:") && only.contains(reason)), "{found:?}");
    }
}
