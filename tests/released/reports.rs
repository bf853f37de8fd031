//! The files that a run writes: the columns of CSV, the keys of JSON, and the elements of JUnit's XML.

use std::fs;

use super::inventory::{Names, assert_kept};
use super::json_keys::add_keys;
use super::released_file;
use crate::support::akrida::Akrida;
use crate::support::target::Target;

#[test]
fn columns_and_keys_of_reports_stay() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario(&fs::read_to_string(released_file("scenario.yml")).expect("the scenario"));
    // With a stop timeout the first task is finished, however busy the machine is.
    let options =
        "-u 2 -r 50 -t 2s --stop-timeout 60 --csv out --json-file entries --junit junit.xml --html report.html -H";
    let ended = akrida.run(&options.split(' ').chain([target.url()]).collect::<Vec<_>>());
    let read = |file: &str| {
        fs::read_to_string(akrida.directory().join(file))
            .unwrap_or_else(|error| panic!("{file}: {error}\n{}", ended.stderr))
    };

    let mut names = Names::new();
    for file in ["out_stats.csv", "out_stats_history.csv", "out_failures.csv", "out_exceptions.csv"] {
        // Scripts also take columns by their number.
        let text = read(file);
        let columns = text.lines().next().expect("a header").split(',').zip(1..);
        names.extend(columns.map(|(column, number)| format!("{file} {number:02} {column}")));
    }
    add_keys(&mut names, "--summary-json ", &ended.summary);
    add_keys(&mut names, "--json-file ", &serde_json::from_str(&read("entries.json")).expect("JSON"));
    add_elements(&mut names, &read("junit.xml"));
    assert!(read("report.html").contains("<html"));
    assert_kept("reports.txt", &names);
}

/// Adds each element, and each of its attributes.
fn add_elements(names: &mut Names, xml: &str) {
    let tags = xml.split('<').filter(|tag| tag.starts_with(char::is_alphabetic));
    for tag in tags.filter_map(|rest| rest.split('>').next()) {
        let element = tag.split([' ', '/']).next().expect("a name");
        let attributes = tag.split('"').step_by(2).filter_map(|before| before.strip_suffix('=')?.rsplit(' ').next());
        names.extend(attributes.map(|attribute| format!("--junit <{element} {attribute}>")));
        names.insert(format!("--junit <{element}>"));
    }
}
