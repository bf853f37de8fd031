//! Texts that are no YAML, JSON or TOML, or hold more than a document may.

use akrida_scenario::Format;

use super::problems;

#[test]
fn an_empty_file_is_said_to_be_empty() {
    let text = "";
    let expected: &[&str] = &["1:1: the file is empty"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn a_document_is_an_object() {
    let text = r#"hello
"#;
    let expected: &[&str] = &[
        r#"1:1: found the string "hello", expected an object with the keys host, users, setup, teardown, task_sets, variables, headers, auth, timeout, redirects, on_start, on_stop, on_unauthorized, connection, load, data, metrics, thresholds, strict, validity, observe, include, secret, accept_gaps, fail_on"#,
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn a_file_that_is_too_large_is_not_read() {
    let text = " ".repeat(akrida_document::limits::SCENARIO_BYTES_MAX + 1);
    let expected = format!("1:1: the file has {} bytes, at most {} are read", text.len(), text.len() - 1);
    for format in [Format::Yaml, Format::Json, Format::Toml] {
        assert_eq!(problems(&text, format), [expected.as_str()]);
    }
}

#[test]
fn yaml_syntax_errors_have_a_place() {
    let text = r#"users:
  A:
    tasks: [
"#;
    let expected: &[&str] = &["4:1: not valid YAML: while parsing a node, did not find expected node content"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn tabs_do_not_indent() {
    let text = r#"users:
	A: 1
"#;
    let expected: &[&str] = &["2:2: not valid YAML: tabs disallowed within this context (block indentation)"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn json_in_yaml_that_ends_too_far_left_is_explained() {
    let text = "users:\n  A: {\n    tasks: { t: / }\n }\n";
    let hint = "in { } and [ ], no line begins further left than the key in front of them";
    assert_eq!(problems(text, Format::Yaml), [format!("4:2: not valid YAML: invalid indentation; {hint}")]);
}

#[test]
fn a_variable_of_the_environment_within_braces_needs_quotes() {
    let text = "variables: { password: ${SHOP_PASSWORD}, n: 1 }\nusers: { A: { tasks: { t: / } } }\n";
    let found = problems(text, Format::Yaml).join("\n");
    assert!(found.ends_with("; in { } and [ ], a string that contains ${…} needs quotes"), "{found}");
}

#[test]
fn syntax_errors_that_people_make_are_explained() {
    for (step, hint) in [
        ("{ get: /, headers: { Accept: */* } }", "a string that begins with *, &, %, @ or ` needs quotes"),
        ("log: @home", "a string that begins with *, &, %, @ or ` needs quotes"),
        ("log: Failed: 1", "is the line indented too far, or does a string with a colon in it need quotes?"),
        (
            "get: /\n            name: a",
            "is the line indented too far, or does a string with a colon in it need quotes?",
        ),
        ("get: /\n         name: a", "items of one list or object must start in the same column"),
    ] {
        let text = format!("users:\n  A:\n    tasks:\n      t:\n        - {step}\n");
        let found = problems(&text, Format::Yaml).join("\n");
        assert!(found.ends_with(&format!("; {hint}")), "{step}: {found}");
    }
}

#[test]
fn a_second_document_is_refused() {
    let text = r#"users: { A: { tasks: { t: / } } }
---
a: 1
"#;
    let expected: &[&str] = &["2:1: a file holds one document, here a second one begins"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn duplicate_keys_are_refused() {
    let text = r#"users:
  A:
    tasks: { t: / }
  A:
    tasks: { t: / }
"#;
    let expected: &[&str] = &["4:3: the key `A` is already given on line 2"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn merge_keys_merge_objects() {
    let text = r#"users: { A: { <<: 5, tasks: { t: / } } }
"#;
    let expected: &[&str] = &["1:19: `<<` merges objects, found the number 5"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn unknown_tags_and_keys_that_are_no_text_are_refused() {
    let text = r#"users: { A: { tasks: { t: !x / } }, ? [ 1 ] : 2 }
"#;
    let expected: &[&str] = &["1:27: the tag `!x` is not supported", "1:39: a key must be a string, found a list"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn templates_without_their_quotes_are_recognised() {
    let text = "users: { A: { tasks: { t: [ { post: /, json: {{ x }} } ] } } }\n";
    let expected: &[&str] = &["1:47: a key must be a string, found an object; a template {{ … }} needs quotes"];
    assert_eq!(problems(text, Format::Yaml), expected);
    let broken = problems("users: { A: { tasks: { t: [ GET /{{ x }} ] } } }\n", Format::Yaml).join("\n");
    assert!(broken.ends_with("; a string that contains {{ … }} may need quotes"), "{broken}");
}

#[test]
fn aliases_do_not_multiply_without_end() {
    let text = r#"a: &a [x, x, x, x, x, x, x, x, x, x]
b: &b [*a, *a, *a, *a, *a, *a, *a, *a, *a, *a]
c: &c [*b, *b, *b, *b, *b, *b, *b, *b, *b, *b]
d: &d [*c, *c, *c, *c, *c, *c, *c, *c, *c, *c]
e: &e [*d, *d, *d, *d, *d, *d, *d, *d, *d, *d]
"#;
    let expected: &[&str] = &["5:32: anchors and aliases repeat more than 100000 values"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn aliases_are_bounded_in_bytes() {
    let long = "0".repeat(1_000_000);
    for value in [format!("x{long}"), format!("0.{long}"), format!("\n  ? x{long}\n  : 1")] {
        let found = problems(&format!("a: &a {value}\nb: [{}]", "*a, ".repeat(70)), Format::Yaml);
        assert!(found.len() == 1 && found[0].ends_with("aliases repeat more than 67108864 bytes"), "{found:?}");
    }
}

#[test]
fn a_carriage_return_alone_ends_a_line_in_every_format() {
    for (text, format) in
        [("# a\rhost: 1\rusers: [\r", Format::Yaml), ("{\r\"a\":\r}", Format::Json), ("# a\rhost = 1\r", Format::Toml)]
    {
        assert_eq!(problems(text, format), problems(&text.replace('\r', "\n"), format), "{text:?}");
    }
}

#[test]
fn text_that_was_pasted_from_a_page_names_the_cause() {
    for (text, cause) in
        [("host:\u{a0}a\nusers: {}", "line 1 has a no-break space"), ("```yaml\nusers: {}\n```", "code fence")]
    {
        let found = problems(text, Format::Yaml).join("\n");
        assert!(found.contains(cause), "{found}");
    }
}

#[test]
fn an_alias_cannot_contain_itself() {
    let text = r#"users: &u
  A: *u
"#;
    let expected: &[&str] = &["2:6: this alias is inside the value that it refers to"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn nesting_is_bounded() {
    let text = r#"a: [[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]
"#;
    let expected: &[&str] = &["1:67: nested more than 64 levels deep"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn json_is_read_strictly() {
    let text = r#"{"users": {"A": {"tasks": {"t": "/"}}},}"#;
    let expected: &[&str] = &["1:40: not valid JSON: key must be a string"];
    assert_eq!(problems(text, Format::Json), expected);
}

#[test]
fn json_problems_have_a_place() {
    let text = r#"{"users":
 {"A": {"taks": 1},
  "B": {"tasks": {"t": "/"}}, "B": 1}}"#;
    let expected: &[&str] = &[
        "2:8: users.A: expected the key `tasks`",
        "2:9: users.A.taks: unknown key `taks`, did you mean `tasks`? (allowed: weight, fixed_count, host, wait_time, variables, headers, auth, timeout, redirects, on_start, on_stop, order, sequential, tags, tasks, data, connection, on_unauthorized, load)",
        "3:31: the key `B` is already given on line 3",
    ];
    assert_eq!(problems(text, Format::Json), expected);
}

#[test]
fn json_cannot_be_empty() {
    let text = "";
    let expected: &[&str] = &["1:1: not valid JSON: EOF while parsing a value"];
    assert_eq!(problems(text, Format::Json), expected);
}

#[test]
fn toml_syntax_errors_have_a_place() {
    let text = r#"[users.A]
weight = 1
[users.A]
"#;
    let expected: &[&str] = &["3:8: not valid TOML: duplicate key"];
    assert_eq!(problems(text, Format::Toml), expected);
}

#[test]
fn toml_problems_have_a_place() {
    let text = r#"[users.A]
wieght = 1
tasks = { t = 5 }
[[users.B.tasks.x.steps]]
gte = '/'
"#;
    let expected: &[&str] = &[
        "2:1: users.A.wieght: unknown key `wieght`, did you mean `weight`? (allowed: weight, fixed_count, host, wait_time, variables, headers, auth, timeout, redirects, on_start, on_stop, order, sequential, tags, tasks, data, connection, on_unauthorized, load)",
        "3:15: users.A.tasks.t: found the number 5, expected a task: an object, a list of steps or a string such as \
         `GET /`",
        "5:1: users.B.tasks.x.steps[0].gte: unknown key `gte`, did you mean `get`? (allowed: get, post, put, patch, delete, head, options, request, submit, websocket, wait, if, repeat, group, parallel, log, set, record, fail, clear_cookies, interrupt, stop_user)",
    ];
    assert_eq!(problems(text, Format::Toml), expected);
}
