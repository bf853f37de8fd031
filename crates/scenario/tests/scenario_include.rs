//! Scenarios in several files.

use std::io;
use std::sync::Arc;

use akrida_scenario::model::Scenario;
use akrida_scenario::{Format, Source, load_with};

/// The files that tests may include.
fn file(name: &str) -> io::Result<Vec<u8>> {
    let text = match name {
        "search.yml" => "variables: { word: shoes }\nusers:\n  Searcher: { tasks: { t: { use: login } } }\n",
        "sets.json" => r#"{ "task_sets": { "login": { "tasks": { "t": "/login/{{ word }}" } } } }"#,
        "wrong.yml" => "\nhost: http://a.test\nusers:\n  Buyer: { tasks: { t: / } }\n  Other: { task: 1 }\n",
        "broken.yml" => "users: [",
        "list.yml" => "- 1",
        "long.yml" => return Ok(format!("variables: {{ long: 1 }}\n# {}", "x".repeat(3 << 20)).into()),
        _ => return Err(io::Error::new(io::ErrorKind::NotFound, "no such file")),
    };
    Ok(text.into())
}

fn loaded(include: &str) -> Result<Arc<Scenario>, Vec<String>> {
    let text = format!("include: {include}\nusers: {{ Buyer: {{ tasks: {{ t: / }} }} }}");
    let loaded = load_with(&Source { name: "shop.yml", text: &text, format: Format::Yaml }, |_| (), &file);
    loaded.map_err(|problems| problems.iter().map(ToString::to_string).collect())
}

#[test]
fn what_other_files_say_is_added() {
    let scenario = loaded("[ search.yml, sets.json ]").expect("a scenario");
    let classes: Vec<_> = scenario.classes.iter().map(|class| (&*class.name, class.variables.len())).collect();
    assert_eq!(classes, [("Buyer", 1), ("Searcher", 1)]);
}

#[test]
fn problems_have_the_places_of_their_files() {
    let problems = loaded("[ wrong.yml, gone.yml, shop.txt ]").expect_err("problems");
    let expected = [
        r#"shop.yml:1:23: include: cannot read "gone.yml": no such file"#,
        r#"shop.yml:1:33: include: cannot read "shop.txt": its name does not end in .yml, .yaml, .json or .toml"#,
        "wrong.yml:2:1: host: unknown key `host` (allowed: users, task_sets, variables, headers, data, metrics)",
        "wrong.yml:4:3: users.Buyer: another file of the scenario has this name already",
    ];
    assert_eq!(problems[..4], expected);
    assert!(problems[4].starts_with("wrong.yml:5:"), "{problems:?}");
}

#[test]
fn a_file_that_is_no_part_of_a_scenario_is_refused() {
    assert!(loaded("broken.yml").is_err_and(|problems| problems[0].starts_with("broken.yml:")));
    assert!(loaded("list.yml").is_err_and(|problems| problems[0].starts_with("list.yml:1:1: found a list")));
    assert!(loaded("long.yml").is_ok());
    assert!(loaded("[ long.yml, long.yml ]").is_err_and(|problems| problems[0].ends_with("bytes together")));
    assert!(loaded("{ a: 1 }").is_err_and(|problems| problems[0].contains("expected the name of a file")));
}

#[test]
fn users_of_a_file_that_cannot_be_read_are_not_missed() {
    let source = Source { name: "shop.yml", text: "host: http://a.test\ninclude: gone.yml", format: Format::Yaml };
    let problems = load_with(&source, |_| (), &file).expect_err("there is no such file");
    let messages: Vec<_> = problems.iter().map(ToString::to_string).collect();
    assert_eq!(messages, [r#"shop.yml:2:10: include: cannot read "gone.yml": no such file"#]);
}
