//! The manual, `akrida explain` and the Python code agree with the table of codes.

use std::path::Path;
use std::{env, fs};

use akrida::cli::Invocation;
use akrida_notice::{Code, Level};

use super::surroundings::Surroundings;

const BEGIN: &str = "<!-- Generated from the table of codes, up to the next comment. -->\n";
const END: &str = "<!-- End of the generated part. -->\n";

fn render_tables() -> String {
    let mut rows = Vec::from_iter(Code::ALL.iter().map(|code| code.row()));
    rows.sort_by_key(|row| row.name);
    let mut text = String::new();
    for level in Level::ALL {
        text += &format!("\n## Level `{}`\n\nSuch a notice {}.\n\n", level.as_str(), level.effect());
        text += "| Code | Evidence | Subject | Meaning | Remedy |\n|---|---|---|---|---|\n";
        for row in rows.iter().filter(|row| row.level == level) {
            let (name, evidence, subject) = (row.name, row.evidence.title(), row.subject.unwrap_or_default());
            text += &format!("| `{name}` | {evidence} | {subject} | {} | {} |\n", row.meaning, row.remedy);
        }
    }
    text + "\n"
}

#[test]
fn the_manual_has_the_table_of_codes() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reference/checks.md");
    let manual = fs::read_to_string(&page).unwrap();
    let (before, after) = (manual.split_once(BEGIN).unwrap().0, manual.split_once(END).unwrap().1);
    let expected = [before, BEGIN, &render_tables(), END, after].concat();
    if env::var_os("UPDATE_GOLDEN").is_some() {
        return fs::write(page, expected).unwrap();
    }
    assert!(manual == expected, "docs/reference/checks.md is outdated: run this test with UPDATE_GOLDEN=1");
}

fn read_python(directory: &Path) -> String {
    let read = |entry: fs::DirEntry| match entry.path() {
        path if path.is_dir() => read_python(&path),
        path if path.extension().is_some_and(|extension| extension == "py") => fs::read_to_string(path).unwrap(),
        _ => String::new(),
    };
    fs::read_dir(directory).unwrap().map(Result::unwrap).map(read).collect()
}

#[test]
fn every_code_that_python_raises_has_a_row() {
    let source = read_python(&Path::new(env!("CARGO_MANIFEST_DIR")).join("crates/locust/python"));
    let calls = ["notices.warn(", "notices.count("].into_iter().flat_map(|call| source.split(call).skip(1));
    let codes = Vec::from_iter(calls.map(|rest| rest.trim_start().split(',').next().unwrap().trim_matches('"')));
    assert!(codes.len() > 20, "{codes:?}");
    assert_eq!(Vec::from_iter(codes.into_iter().filter(|code| code.parse::<Code>().is_err())), [""; 0]);
}

#[test]
fn an_unknown_code_is_an_error_that_suggests_the_nearest() {
    let surroundings = Surroundings::with_scenario();
    assert_eq!(surroundings.parse(&["explain", "worker_lost"]).unwrap(), Invocation::Explain(Some(Code::WorkerLost)));
    for command in [&["explain"][..], &["--fail-on"], &["runs", "follow", "--fail-on"]] {
        let error = surroundings.parse(&[command, &["worker-lots"]].concat()).unwrap_err();
        assert!(error.text().contains("did you mean `worker_lost`?"), "{}", error.text());
    }
}
