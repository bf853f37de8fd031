//! Steps, and the variables that they set and use.

use akrida_scenario::Format;

use super::problems;

#[test]
fn a_submit_is_checked() {
    let text = "users:
  A:
    tasks:
      t:
        - submit:
        - { submit: 'form[' }
        - { submit: form, form: { a: 1 } }
        - { submit: form, fields: { a: null, b: { name: x } }, button: [a] }
        - { parallel: [{ submit: form }] }
";
    let expected: &[&str] = &[
        r##"5:17: users.A.tasks.t[0].submit: found nothing, expected a CSS selector such as `form` or `"#login"`"##,
        r#"6:21: users.A.tasks.t[1].submit: invalid CSS selector "form[": Unexpected EOL"#,
        "7:27: users.A.tasks.t[2].form: unknown key `form` (allowed: submit, fields, button, name, headers, query, auth, \
         timeout, redirects, check, extract)",
        "8:40: users.A.tasks.t[3].fields.a: found nothing, expected a string or an object with `content` or `file`",
        "8:49: users.A.tasks.t[3].fields.b: expected one of the keys `content`, `file` and `base64`",
        "8:51: users.A.tasks.t[3].fields.b.name: unknown key `name` (allowed: content, file, base64, template, \
         file_name, content_type)",
        "8:72: users.A.tasks.t[3].button: found a list, expected the name, value or text of a button",
        "9:24: users.A.tasks.t[4].parallel[0]: `parallel` takes only plain HTTP requests; put this step before or after it",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn steps_are_checked() {
    let text = r#"users:
  A:
    tasks:
      t:
        - interrupt
        - { repeat: -1, steps: [] }
        - { repeat: 1000001, steps: [ / ] }
        - { if: a >, then: [] }
        - { group: "" }
        - wait: pacing 1s
        - wait: 5s..1s
        - log: [ 1 ]
        - stop_user: false
        - {}
        - name: x
        - 5
        - { repeat: 2, until: a >, steps: [ / ] }
"#;
    let expected: &[&str] = &[
        "5:11: users.A.tasks.t[0]: `interrupt` leaves a nested task set, and there is none around this step",
        "6:21: users.A.tasks.t[1].repeat: found the number -1, expected a whole number from 0 to 1000000",
        "6:32: users.A.tasks.t[1].steps: found an empty list, expected at least one step",
        "7:21: users.A.tasks.t[2].repeat: found the number 1000001, expected a whole number from 0 to 1000000",
        r#"8:17: users.A.tasks.t[3].if: invalid template "a >": syntax error: unexpected end of input, expected expression"#,
        "8:28: users.A.tasks.t[3].then: found an empty list, expected at least one step",
        "9:11: users.A.tasks.t[4]: expected the key `steps`",
        "9:20: users.A.tasks.t[4].group: a group has an empty name",
        "10:17: users.A.tasks.t[5].wait: a step cannot be paced: `wait` takes `2s`, `1s..5s` or `poisson 2/s`",
        r#"11:17: users.A.tasks.t[6].wait: the range "5s..1s" ends before it begins, expected `2s`, `1s..5s` or `poisson 2/s`"#,
        "12:16: users.A.tasks.t[7].log: found a list, expected a text",
        "13:22: users.A.tasks.t[8].stop_user: found `false`, expected `true`",
        "14:11: users.A.tasks.t[9]: the step does nothing, expected one of get, post, put, patch, delete, head, options, request, submit, websocket, wait, if, repeat, group, parallel, log, set, record, fail, clear_cookies, interrupt, stop_user",
        "15:11: users.A.tasks.t[10]: the step does nothing, expected one of get, post, put, patch, delete, head, options, request, submit, websocket, wait, if, repeat, group, parallel, log, set, record, fail, clear_cookies, interrupt, stop_user",
        "16:11: users.A.tasks.t[11]: found the number 5, expected a step: an object such as `{ get: / }` or a string \
         such as `GET /`",
        r#"17:31: users.A.tasks.t[12].until: invalid template "a >": syntax error: unexpected end of input, expected expression"#,
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn a_step_in_the_place_of_a_task_is_told() {
    let text =
        "users:\n  A:\n    tasks:\n      t:\n        weight: 2\n        get: /\n        check: { status: 200 }\n";
    let expected = "6:9: users.A.tasks.t.get: a step, and a task has a list of them: `steps: [ { get: … } ]`";
    assert_eq!(problems(text, Format::Yaml), [expected]);
}

#[test]
fn variables_have_names() {
    let text = r#"variables: { 1a: 2, user: 3 }
users: { A: { tasks: { t: [ { get: /, extract: { "a-b": $.a } }, { set: { loop_index: 1 } } ] } } }
"#;
    let expected: &[&str] = &[
        "1:18: variables.1a: invalid variable name `1a`; allowed: letters from a to z, digits and `_`, no digit first",
        "1:27: variables.user: `user` is reserved and cannot be set",
        "2:57: users.A.tasks.t[0].extract.a-b: invalid variable name `a-b`; allowed: letters from a to z, digits and \
         `_`, no digit first",
        "2:87: users.A.tasks.t[1].set.loop_index: `loop_index` is reserved and cannot be set",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn names_that_nothing_sets_are_found() {
    let text = r#"users:
  A:
    variables: { token: 1 }
    tasks:
      t:
        - get: "/{{ tokn }}/{{ token }}/{{ user.index }}"
        - if: "{{ nothing }}"
          then: [ { log: "{{ id }}" } ]
        - { get: /, extract: { id: $.id } }
        - { post: /, json: [ "{{ missing() }}" ] }
"#;
    let expected: &[&str] = &[
        "6:16: users.A.tasks.t[0].get: no variable or function `tokn`, did you mean `token`?",
        "7:15: users.A.tasks.t[1].if: no variable or function `nothing`",
        "10:30: users.A.tasks.t[3].json[0]: no variable or function `missing`",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}
