//! Invalid scenario files: every problem is reported, in the order of the lines, with line, column and path.

mod classes;
mod documents;
mod metrics;
mod requests;
mod steps;
mod streams;
mod task_sets;
mod thresholds;

use akrida_scenario::{Format, Source, load};

/// The problems of a file, one a line, without the name of the file.
fn problems(text: &str, format: Format) -> Vec<String> {
    match load(&Source { name: "f", text, format }, |_| ()) {
        Ok(_) => Vec::new(),
        Err(problems) => {
            problems.iter().map(|problem| problem.to_string().strip_prefix("f:").unwrap().to_owned()).collect()
        }
    }
}

#[test]
fn unknown_keys_name_the_allowed_ones_and_the_likely_one() {
    let text = r#"hots: http://x
users:
  A:
    wieght: 3
    tasks:
      t: { steps: [ { gett: / }, { get: /, chek: 1 } ] }
"#;
    let expected: &[&str] = &[
        "1:1: hots: unknown key `hots`, did you mean `host`? (allowed: host, users, setup, teardown, task_sets, variables, headers, auth, timeout, redirects, on_start, on_stop, on_unauthorized, connection, load, data, metrics, thresholds, strict, validity, observe, include, secret, accept_gaps, fail_on)",
        "4:5: users.A.wieght: unknown key `wieght`, did you mean `weight`? (allowed: weight, fixed_count, host, wait_time, variables, headers, auth, timeout, redirects, on_start, on_stop, order, sequential, tags, tasks, data, connection, on_unauthorized, load)",
        "6:23: users.A.tasks.t.steps[0].gett: unknown key `gett`, did you mean `get`? (allowed: get, post, put, patch, delete, head, options, request, submit, websocket, wait, if, repeat, group, parallel, log, set, record, fail, clear_cookies, interrupt, stop_user)",
        "6:44: users.A.tasks.t.steps[1].chek: unknown key `chek`, did you mean `check`? (allowed: get, post, put, patch, delete, head, options, request, name, headers, query, json, form, multipart, body, auth, timeout, redirects, stream, check, extract)",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn all_problems_are_found_at_once_and_ordered_by_line() {
    let text = r#"users:
  A:
    weight: -1
    wait_time: soon
    tasks:
      t: { weight: 1.5, steps: [ { get: /, wait: 1s }, { post: /x, json: 1, form: { a: 1 } } ] }
host: localhost:8000
timeout: 0
redirects: -1
"#;
    let expected: &[&str] = &[
        "3:13: users.A.weight: found the number -1, expected a number from 0 to 1000000",
        r#"4:16: users.A.wait_time: "soon" has an unknown unit (us, ms, s, m, h), expected `2s`, `1s..5s`, `pacing 5s`, `throughput 10/s` or `poisson 2/s`"#,
        "6:20: users.A.tasks.t.weight: found the number 1.5, expected a whole number from 0 to 1000000",
        "6:44: users.A.tasks.t.steps[0]: a step does one thing, found `get` and `wait`",
        "6:83: users.A.tasks.t.steps[1].form: a request has one body, found `json` and `form`",
        r#"7:7: host: "localhost:8000" does not begin with http:// or https://, expected a URL such as `http://127.0.0.1:8000`"#,
        "8:10: timeout: a timeout must be greater than 0",
        "9:12: redirects: found the number -1, expected a whole number from 0 to 1000",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn wrong_types_say_what_was_found() {
    let text = r#"users: [ A ]
headers: x
variables: [ 1 ]
task_sets: 5
"#;
    let expected: &[&str] = &[
        "1:8: users: found a list, expected an object of user classes",
        r#"2:10: headers: found the string "x", expected an object of header names and values"#,
        "3:12: variables: found a list, expected an object of variables and their values",
        "4:12: task_sets: found the number 5, expected an object of named task sets",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn problems_are_counted_beyond_the_bound() {
    let max = akrida_document::limits::SCENARIO_PROBLEMS_MAX;
    let keys: String = (0..max + 5).map(|index| format!("key_{index}: 1\n")).collect();
    let found = problems(&format!("{keys}users: {{ A: {{ tasks: {{ t: / }} }} }}\n"), Format::Yaml);
    assert_eq!(found.len(), max);
    assert!(found[max - 1].ends_with("(and 5 more problems)"), "{}", found[max - 1]);
}
