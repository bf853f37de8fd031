//! User classes and their tasks.

use akrida_scenario::Format;

use super::problems;

#[test]
fn classes_must_leave_someone_to_spawn() {
    let text = r#"users: { A: { weight: 0, tasks: { t: / } } }
"#;
    let expected: &[&str] = &["1:8: users: every class has weight 0 and no fixed_count, so there is no user to spawn"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn weights_must_leave_something_to_run() {
    let text = r#"users:
  A: { weight: 0, tasks: { t: { weight: 0, steps: [ / ] } } }
"#;
    let expected: &[&str] = &["2:26: users.A.tasks: every task has weight 0, so there is none to run"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn numbers_have_bounds() {
    let text = r#"users:
  A: { weight: .nan, tasks: { t: / } }
  B: { weight: 0.0001, fixed_count: 1e99, tasks: { t: / } }
  C: { weight: 1e7, timeout: 2h, wait_time: 25h, tasks: { t: / } }
  D: { wait_time: throughput 0/s, tasks: { t: { tasks: { x: / }, iterations: 0 } } }
"#;
    let expected: &[&str] = &[
        "2:16: users.A.weight: found the number .nan, expected a number from 0 to 1000000",
        "3:16: users.B.weight: a weight is 0 or at least 0.001",
        "3:37: users.B.fixed_count: found the number 1e99, expected a whole number from 0 to 10000000",
        "4:16: users.C.weight: found the number 1e7, expected a number from 0 to 1000000",
        r#"4:30: users.C.timeout: "2h" is too long, at most 3600s are allowed"#,
        r#"4:45: users.C.wait_time: "25h" is longer than 86400s, expected `2s`, `1s..5s`, `pacing 5s`, `throughput 10/s` or `poisson 2/s`"#,
        r#"5:19: users.D.wait_time: the rate "0/s" is not between 1 in 86400s and 1000000/s, expected `2s`, `1s..5s`, `pacing 5s`, `throughput 10/s` or `poisson 2/s`"#,
        "5:78: users.D.tasks.t.iterations: found the number 0, expected a whole number from 1 to 1000000",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn names_are_not_empty() {
    let text = r#"users:
  "": { tasks: { "": / } }
"#;
    let expected: &[&str] =
        &["2:7: users.: a user class has an empty name", "2:22: users..tasks.: a task has an empty name"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn tasks_say_one_thing() {
    let text = r#"users:
  A:
    order: any
    tasks:
      a: { steps: [ / ], order: random }
      b: { tasks: {} }
      c: {}
      d: { steps: [ / ], use: x }
      e:
      f: []
      g: { tasks: { x: / }, order: random, sequential: true }
  B: {}
"#;
    let expected: &[&str] = &[
        r#"3:12: users.A.order: found the string "any", expected `random` or `sequential`"#,
        "5:33: users.A.tasks.a.order: `order` applies only with `tasks` or `use`",
        "6:19: users.A.tasks.b.tasks: expected at least one task",
        "7:10: users.A.tasks.c: expected exactly one of `steps`, `tasks` and `use`",
        "8:10: users.A.tasks.d: expected exactly one of `steps`, `tasks` and `use`",
        "9:8: users.A.tasks.e: found nothing, expected a task: an object, a list of steps or a string such as `GET /`",
        "10:10: users.A.tasks.f: found an empty list, expected at least one step",
        "11:56: users.A.tasks.g.sequential: `order` and `sequential` are synonyms, expected only one of them",
        "12:6: users.B: expected the key `tasks`",
    ];
    assert_eq!(problems(text, Format::Yaml), expected);
}
