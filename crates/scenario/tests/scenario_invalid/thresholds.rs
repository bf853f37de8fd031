//! Thresholds.

use akrida_scenario::Format;

use super::problems;

#[test]
fn thresholds_that_are_none_say_where_and_why() {
    let text = r#"thresholds:
  - p95(/a) < 300
  - [p95]
  - { expr: rps > x, abort: yes, after: 1.5s }
  - { abort: true }
  - { expr: "failures == 0", after: 5s }
  - { expr: "fail_ratio < 1%", aborts: true }
  - avg < 1s
users: { A: { tasks: { t: / } } }
"#;
    let expected: &[&str] = &[
        r#"2:5: thresholds[0]: "300" has no unit, expected one such as 300ms or 300s (character 11 of the threshold)"#,
        "3:5: thresholds[1]: found a list, expected a threshold such as `p95(/path) < 300ms`",
        r#"4:13: thresholds[2].expr: invalid rate "x", expected one up to 1000000000/s such as 1000 or 2.5/s (character 7 of the threshold)"#,
        r#"4:29: thresholds[2].abort: found the string "yes", expected `true` or `false`"#,
        "4:41: thresholds[2].after: thresholds are evaluated once a second, expected a duration in whole seconds \
         such as `10s`",
        "5:5: thresholds[3]: expected the key `expr`",
        "6:13: thresholds[4].expr: `after` applies only with `abort: true` or `for`; this threshold is evaluated at \
         the end (character 1 of the threshold)",
        "7:32: thresholds[5].aborts: unknown key `aborts`, did you mean `abort`? (allowed: expr, abort, after)",
        "8:5: thresholds[6]: unknown metric `avg`, did you mean `mean`? (allowed: p95, p99.9 and other percentiles, median, mean, min, max, fail_ratio, rps, failures_per_s, requests, failures, missed_arrivals) (character 1 of the threshold)",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
    let text = "thresholds: { p95: 1s }\nusers: { A: { tasks: { t: / } } }";
    assert_eq!(problems(text, Format::Yaml), ["1:13: thresholds: found an object, expected a list of thresholds"]);
}
