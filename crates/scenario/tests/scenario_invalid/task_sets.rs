//! Task sets that have a name, and the tasks that use them.

use akrida_scenario::Format;

use super::problems;

#[test]
fn an_unknown_set_names_the_known_ones() {
    let text = r#"users: { A: { tasks: { t: { use: brwse } } } }
task_sets: { browse: { tasks: { x: / } } }
"#;
    let expected: &[&str] =
        &["1:34: users.A.tasks.t.use: no set `brwse` under `task_sets`, did you mean `browse`? (there are browse)"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn a_set_that_uses_itself_is_a_circle() {
    let text = r#"task_sets: { a: { tasks: { x: { use: a } } } }
users: { A: { tasks: { t: { use: a } } } }
"#;
    let expected: &[&str] = &["1:38: task_sets.a.tasks.x.use: task sets form a cycle: a -> a"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn sets_that_use_each_other_are_spelled_out() {
    let text = r#"users: { A: { tasks: { t: { use: a } } } }
task_sets:
  a: { tasks: { x: { use: b } } }
  b: { tasks: { x: { use: c } } }
  c: { tasks: { x: { use: a } } }
"#;
    let expected: &[&str] = &["5:27: task_sets.c.tasks.x.use: task sets form a cycle: a -> b -> c -> a"];
    assert_eq!(problems(text, Format::Yaml), expected);
}

#[test]
fn sets_cannot_nest_without_end_through_their_uses() {
    let sets: String = (0..1_000).map(|n| format!("  s{n}: {{ tasks: {{ t: {{ use: s{} }} }} }}\n", n + 1)).collect();
    let text = format!(
        "users: {{ A: {{ tasks: {{ t: {{ use: s0 }} }} }} }}\ntask_sets:\n{sets}  s1000: {{ tasks: {{ t: / }} }}\n"
    );
    let found = problems(&text, Format::Yaml);
    assert!(!found.is_empty());
    assert!(found.iter().all(|problem| problem.ends_with("task sets are nested more than 32 deep")), "{found:?}");
}

#[test]
fn sets_cannot_multiply_without_end_through_their_uses() {
    let uses = |n: usize| (0..20).map(|task| format!("t{task}: {{ use: s{n} }}")).collect::<Vec<_>>().join(", ");
    let sets: String = (1..20).map(|n| format!("  s{n}: {{ tasks: {{ {} }} }}\n", uses(n - 1))).collect();
    let text = format!(
        "users: {{ A: {{ tasks: {{ t: {{ use: s19 }} }} }} }}\ntask_sets:\n  s0: {{ tasks: {{ t: / }} }}\n{sets}"
    );
    let found = problems(&text, Format::Yaml);
    assert!(!found.is_empty());
    assert!(found.iter().all(|problem| problem.contains("bytes of sets and defaults are repeated")), "{found:?}");
}
