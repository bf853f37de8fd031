//! Variables whose values come from the environment of whoever loads a scenario.

use std::io;

use akrida_scenario::model::ValueTemplate;
use akrida_scenario::{Format, Source, load_with};

/// What is set where tests load a scenario.
fn set(name: &str) -> io::Result<Vec<u8>> {
    match name {
        "${SECRET}" => Ok("a{{ b\n".into()),
        "${EMPTY}" => Ok(Vec::new()),
        "${LONG}" => Ok(vec![b'a'; 4 << 20]),
        _ => Err(io::Error::other("it is not set")),
    }
}

/// The variables of the first class, or the problems.
fn variables(text: &str) -> Result<Vec<String>, Vec<String>> {
    let text = format!("variables: {{ {text} }}\nusers: {{ A: {{ tasks: {{ t: / }} }} }}");
    let scenario = load_with(&Source { name: "f", text: &text, format: Format::Yaml }, |_| (), &set)
        .map_err(|problems| problems.iter().map(ToString::to_string).collect::<Vec<_>>())?;
    let written = |value: &ValueTemplate| match value {
        ValueTemplate::Literal(value) => akrida_template::value::json::to_string(value),
        other => format!("{other:?}"),
    };
    Ok(scenario.classes[0].variables.iter().map(|(name, value)| format!("{name}={}", written(value))).collect())
}

#[test]
fn a_variable_has_the_value_of_the_environment_or_a_default() {
    let text = "a: '${SECRET}', b: '${EMPTY:-none}', c: '${GONE:-x:-y}', d: 'a ${secret}'";
    let expected = [r#"a="a{{ b""#, r#"b="none""#, r#"c="x:-y""#, r#"d="a ${secret}""#];
    assert_eq!(variables(text).expect("a scenario"), expected);
}

#[test]
fn a_variable_that_is_not_set_is_a_problem_of_the_file() {
    for (name, why) in [("GONE", "it is not set"), ("EMPTY", "it is empty")] {
        let value = format!("f:1:17: variables.a: the variable {name} has no value: {why}");
        let message = format!("{value}; `${{{name}:-default}}` gives it a default");
        assert_eq!(variables(&format!("a: '${{{name}}}'")), Err(vec![message]));
    }
}

#[test]
fn a_variable_that_would_be_sent_by_its_name_is_a_problem_of_the_file() {
    let texts = [
        "a: 'x ${SECRET}'",
        "a: ['${SECRET}']",
        "a: 1 }\nheaders: { X-Key: '${SECRET}'",
        "a: 1 }\nauth: { bearer: '${SECRET}'",
    ];
    for text in texts {
        let problems = variables(text).expect_err("sent as it stands");
        let message = "`${SECRET}` is looked up only as a whole value under `variables`";
        assert!(problems[0].contains(message), "{text}: {problems:?}");
    }
    assert_eq!(variables("a: \"{{ '$' }}{SECRET}\"").map(|found| found.len()), Ok(1), "who means just this text");
}

#[test]
fn a_long_value_is_not_repeated_without_end() {
    let variables: String = (0..20).map(|n| format!("v{n}: '${{LONG}}', ")).collect();
    let classes: String = (0..20).map(|n| format!("C{n}: {{ tasks: {{ t: / }} }}, ")).collect();
    for text in [
        format!("variables: {{ {variables} }}\nusers: {{ A: {{ tasks: {{ t: / }} }} }}"),
        format!("variables: {{ v: '${{LONG}}' }}\nusers: {{ {classes} }}"),
    ] {
        let source = Source { name: "f", text: &text, format: Format::Yaml };
        let problems = load_with(&source, |_| (), &set).expect_err("too much");
        assert!(problems[0].message.contains("are repeated"), "{problems:?}");
    }
}
