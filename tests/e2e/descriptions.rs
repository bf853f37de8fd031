//! The descriptions that the OpenAPI document and the schemas publish say more than their keys.

use serde_json::Value;

use crate::support::akrida::program;
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http;

/// Words that say nothing by themselves.
const FILLERS: [&str; 16] =
    ["a", "an", "how", "is", "it", "its", "many", "of", "the", "their", "them", "what", "where", "which", "who", "why"];

fn says_nothing(key: &str, description: &str) -> bool {
    let (key, description) = (key.to_lowercase(), description.to_lowercase());
    let mut words = description.split(|at: char| !at.is_alphanumeric()).filter(|word| !word.is_empty());
    words.all(|word| FILLERS.contains(&word) || key.split('_').any(|part| part == word))
}

/// Counts the descriptions of a document, and collects those that say nothing.
fn visit(key: &str, value: &Value, empty: &mut Vec<String>) -> usize {
    let own = value["description"].as_str();
    empty.extend(own.filter(|text| says_nothing(key, text)).map(|text| format!("{key}: {text}")));
    let members = value.as_object().into_iter().flatten().map(|(key, value)| (key.as_str(), value));
    let items = value.as_array().into_iter().flatten().map(|item| (item["name"].as_str().unwrap_or(key), item));
    usize::from(own.is_some()) + members.chain(items).map(|(key, value)| visit(key, value, empty)).sum::<usize>()
}

#[test]
fn no_published_description_only_repeats_its_key() {
    assert!(says_nothing("web_port", "Its web port.") && says_nothing("user", "Who."));
    let cluster = Cluster::start(&Options { masters: 1, ..Options::default() }, &[]);
    let of_scenarios = program().arg("schema").output().expect("the program starts").stdout;
    // The OpenAPI document embeds the schema of the summary.
    let documents = [
        raw_http::get(&cluster.url(0), "/api/v1/openapi.json").json(),
        serde_json::from_slice(&of_scenarios).expect("JSON"),
    ];
    for document in documents {
        let mut empty = Vec::new();
        assert!(visit("", &document, &mut empty) > 50);
        assert!(empty.is_empty(), "{empty:#?}");
    }
}

#[test]
fn every_option_has_a_help_text_that_says_something() {
    let mut commands = vec![akrida::cli::command()];
    while let Some(command) = commands.pop() {
        for argument in command.get_arguments().filter(|argument| !argument.is_hide_set()) {
            let (name, help) = (argument.get_id().as_str(), argument.get_help().map(ToString::to_string));
            assert!(!says_nothing(name, &help.unwrap_or_default()), "{name} of {}", command.get_name());
        }
        commands.extend(command.get_subcommands().cloned());
    }
}
