//! The program as a newcomer meets it: first commands, a terminal, and a shell's completion.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::support::akrida::{Akrida, Ended, cleared, program};
use crate::support::target::Target;
use crate::support::terminal::Terminal;

const PROGRAM: &str = env!("CARGO_BIN_EXE_akrida");

const TWO_REQUESTS: &str =
    "load: { iterations: 1, users: 1 }\nusers: { Buyer: { tasks: { t: [ get: /, get: /products/7 ] } } }";

fn run(akrida: &Akrida, arguments: &[&str]) -> Ended {
    akrida.ended(program().current_dir(akrida.directory()).args(arguments).output().expect("the program starts"))
}

#[test]
fn a_quick_test_sends_its_url_as_text() {
    let akrida = Akrida::with_scenario("");
    let target = Target::start(&[]);
    let path = "/products/7?a={{7*7}}&b=${HOME}&c={%22d%22:1}";
    let ended = run(&akrida, &[&format!("{}{path}", target.url()), "-t", "1s", "--summary-json", "out.json"]);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert!((1..=10).contains(&ended.total("requests")) && ended.total("requests") == target.received());
    assert_eq!(ended.stderr.contains("this build is not optimised"), cfg!(debug_assertions), "{}", ended.stderr);

    let shown = run(&akrida, &[&format!("{}{path}", target.url()), "--debug-user"]).stdout;
    assert!(shown.contains(&format!("> GET {} HTTP/1.1", path.replace('{', "%7B"))), "{shown}");

    let missing = run(&akrida, &[&format!("{}/missing", target.url()), "-t", "1s"]);
    assert_eq!(missing.code, Some(1), "{}", missing.stderr);
}

#[test]
fn a_fixed_count_beside_weights_is_named_in_an_open_model() {
    let (akrida, target) = (Akrida::with_scenario(""), Target::start(&[]));
    for (visitor, is_named) in [("weight: 3", true), ("fixed_count: 3", false)] {
        let classes =
            format!("Visitor: {{ {visitor}, tasks: {{ t: / }} }}, Admin: {{ fixed_count: 1, tasks: {{ t: / }} }}");
        fs::write(akrida.directory().join("akrida.yml"), format!("users: {{ {classes} }}")).expect("a file");
        let ended = run(&akrida, &["--headless", "-H", target.url(), "--arrival-rate", "10/s", "-t", "1s"]);
        assert_eq!(ended.stderr.contains("class Admin: with an arrival rate"), is_named, "{}", ended.stderr);
    }
}

#[test]
fn a_class_that_is_named_like_a_url_or_a_command_still_runs() {
    let target = Target::start(&[]);
    let (akrida, url) = (Akrida::with_scenario(""), target.url());
    let classes = format!("'{url}': {{ tasks: {{ own_task: / }} }}, improt: {{ tasks: {{ own_task: / }} }}");
    fs::write(akrida.directory().join("akrida.yml"), format!("host: {url}\nusers: {{ {classes} }}")).expect("a file");
    for class in [url, "improt"] {
        let ended = run(&akrida, &[class, "--debug-user"]);
        assert!(ended.code == Some(0) && ended.stdout.contains("own_task"), "{}{}", ended.stdout, ended.stderr);
    }
    let misspelt = run(&akrida, &["chekc", "--headless"]);
    assert!(misspelt.code == Some(2) && misspelt.stderr.contains("the command 'akrida check'"), "{}", misspelt.stderr);
}

#[test]
fn two_requests_fit_a_screen_except_in_ci() {
    let (target, akrida) = (Target::start(&[]), Akrida::with_scenario(TWO_REQUESTS));
    let file = akrida.directory().join("scenario.yml");
    let show = |variables: &[(&str, &str)]| {
        let run = [PROGRAM, "run", &file.to_string_lossy(), "-H", target.url(), "--only-summary"].map(str::to_owned);
        let script =
            ["-c", "stty cols 80 rows 24; exec \"$@\"", "sh"].into_iter().chain(run.iter().map(String::as_str));
        let mut terminal = Terminal::start(Path::new("sh"), &Vec::from_iter(script), variables);
        assert_eq!(terminal.ended().code(), Some(0), "{}", terminal.seen());
        terminal.seen().to_owned()
    };
    let screen = show(&[("HOME", "/nonexistent")]);
    // A busy machine adds notices.
    let lines = screen.lines().take_while(|line| !line.starts_with("Validity")).count();
    assert!(lines <= 20 && screen.contains("Requests: 2 sent"), "{screen}");
    assert!(show(&[("HOME", "/nonexistent"), ("CI", "1")]).contains("Response time percentiles"));
}

#[test]
fn a_threshold_that_counts_unsent_requests_says_so() {
    let steps = "[ { get: /missing, extract: { id: $.id } } ], u: [ get: '/products/{{ id }}' ]";
    let class = format!("{{ sequential: true, tasks: {{ t: {steps} }} }}");
    let scenario = format!("load: {{ iterations: 1, users: 1 }}\nusers: {{ A: {class} }}");
    let target = Target::start(&[]);
    let ended = Akrida::with_scenario(&scenario).run(&["-H", target.url(), "--threshold", "fail_ratio < 1%"]);
    assert!(ended.stderr.contains("Thresholds also count unsent requests"), "{}", ended.stderr);
}

#[test]
fn bash_completes_commands_codes_and_classes() {
    let akrida = Akrida::with_scenario(TWO_REQUESTS);
    let code = "raise SystemExit\nclass Base(HttpUser):\n    abstract = True\nclass Admin(Base):\n    pass\nclass Aid(int): ...";
    fs::write(akrida.directory().join("locustfile.py"), code).expect("a file");
    let script = r#"source <("$1" completions bash); compopt() { echo FILES; }
        COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); _akrida "$1" "${!#}"; echo "${COMPREPLY[@]}""#;
    let complete = |line: &str| {
        let mut bash = cleared(Command::new("bash"));
        bash.current_dir(akrida.directory()).args(["-c", script, "bash", PROGRAM]).args(line.split(' '));
        String::from_utf8_lossy(&bash.output().expect("bash").stdout).trim().to_owned()
    };
    for (line, offered) in [
        ("ch", "check check-config"),
        ("runs --masters m1 : 8089 li", "list"),
        ("explain users_not", "users_not_reached"),
        ("--accept-gap = users_not", "users_not_reached"),
        ("--accept-gap threshold_m", ""),
        ("-u ", ""),
        ("-L W", "WARNING"),
        ("worker --master-h", "--master-host"),
        ("run ", "FILES"),
        ("-f ", "FILES"),
        ("run scenario.yml -u 5 ", "Buyer"),
        ("-H http : //a.test ", "Admin"),
    ] {
        assert_eq!(complete(line), offered, "{line}");
    }
    let first = complete("");
    assert!(first.contains("import") && first.contains("Admin") && !first.contains("--"), "{first}");
}
