//! The subcommands.

use std::path::PathBuf;

use akrida::cli::{ClusterCommand, DoctorArgs, Exit, Invocation, TargetArgs, generate};
use clap_complete::Shell;

use super::surroundings::Surroundings;

#[test]
fn each_command_is_recognised() {
    let empty = Surroundings::empty();
    let parse = |arguments: &[&str]| empty.parse(arguments).unwrap();
    assert_eq!(parse(&["demo"]), Invocation::Demo);
    assert_eq!(parse(&["init"]), Invocation::Init { file: PathBuf::from("akrida.yml") });
    assert_eq!(parse(&["init", "a.yml"]), Invocation::Init { file: PathBuf::from("a.yml") });
    let (files, python) = (vec!["a".into(), "b".into()], Some("p".into()));
    assert_eq!(parse(&["check", "a", "b", "--python", "p"]), Invocation::Check { files, python });
    assert_eq!(
        parse(&["check-config", "a", "--node", "n"]),
        Invocation::CheckConfig { files: vec!["a".into()], node: Some("n".to_owned()) }
    );
    assert_eq!(parse(&["schema"]), Invocation::Schema);
    assert_eq!(parse(&["completions", "bash"]), Invocation::Completions(Shell::Bash));
    assert_eq!(parse(&["man"]), Invocation::Man);
}

#[test]
fn doctor_knows_from_the_surroundings_which_master_this_is() {
    let surroundings = Surroundings::empty().variable("AKRIDA_NODE", "m2");
    for (arguments, node) in [(&["doctor"][..], "m2"), (&["doctor", "--node", "m3"], "m3")] {
        let expected = DoctorArgs { node: Some(node.to_owned()), ..DoctorArgs::default() };
        assert_eq!(surroundings.parse(arguments), Ok(Invocation::Doctor(expected)));
    }
}

#[test]
fn a_backup_is_restored_to_where_the_master_would_look_for_its_data() {
    let surroundings = Surroundings::empty().variable("AKRIDA_NODE", "m2").variable("AKRIDA_DATA_DIR", "/data");
    let restore = ["cluster", "restore", "backup", "--config", "masters.yml"];
    let typed = ["--node", "m3", "--data-dir", "new"];
    for (more, node, data_dir) in [(&typed[..0], "m2", "/data"), (&typed[..], "m3", "new")] {
        match surroundings.parse(&[&restore[..], more].concat()) {
            Ok(Invocation::Cluster { command: ClusterCommand::Restore(arguments), .. }) => {
                assert_eq!((arguments.node, arguments.data_dir), (Some(node.to_owned()), Some(data_dir.into())));
            }
            other => panic!("{other:?}"),
        }
    }
    let Ok(Invocation::Doctor(doctor)) = surroundings.parse(&["doctor"]) else { panic!("no doctor") };
    assert_eq!(doctor.data_dir, Some("/data".into()));
}

#[test]
fn the_target_has_defaults() {
    let defaults = TargetArgs {
        host: [127, 0, 0, 1].into(),
        port: 8_000,
        latency: None,
        stall: None,
        error_rate: 0.0,
        first_token: None,
        token_gap: None,
        capacity: None,
        workers: 1.try_into().unwrap(),
        access_log: None,
    };
    let empty = Surroundings::empty();
    assert_eq!(empty.parse(&["target"]), Ok(Invocation::Target(defaults.clone())));
    let typed = ["target", "--port", "0", "--latency", "normal 20ms 5ms", "--error-rate", "0.01", "--workers", "2"];
    let expected = TargetArgs {
        port: 0,
        latency: Some("normal 20ms 5ms".to_owned()),
        error_rate: 0.01,
        workers: 2.try_into().unwrap(),
        ..defaults
    };
    assert_eq!(empty.parse(&typed), Ok(Invocation::Target(expected)));
}

#[test]
fn wrong_arguments_of_commands_are_usage_errors() {
    let empty = Surroundings::empty();
    for arguments in [
        &["check"][..],
        &["demo", "--users", "5"],
        &["init", "a", "b"],
        &["completions", "tcsh"],
        &["target", "--error-rate", "2"],
        &["target", "--port", "65536"],
        &["target", "--workers", "0"],
        &["target", "--host", "localhost"],
        &["target", "--latencyy", "5ms"],
    ] {
        let error = empty.parse(arguments).expect_err("accepted");
        assert_eq!(error.exit(), Exit::Usage, "{arguments:?}");
        assert!(error.text().starts_with("error: "), "{error}");
    }
}

#[test]
fn commands_do_not_look_at_the_options_of_runs() {
    let surroundings = Surroundings::empty()
        .file("here/locust.conf", "nonsense\n")
        .variable("LOCUST_USERS", "ten")
        .variable("LOCUST_MODE_MASTER", "1");
    assert_eq!(surroundings.parse(&["schema"]), Ok(Invocation::Schema));
}

#[test]
fn a_user_class_may_bear_the_name_of_a_command() {
    let surroundings = Surroundings::with_scenario();
    assert_eq!(surroundings.run(&["--", "demo"]).user_classes, ["demo"]);
    assert_eq!(surroundings.run(&["Buyer", "demo"]).user_classes, ["Buyer", "demo"]);
    assert_eq!(surroundings.run(&["-u", "5", "demo"]).user_classes, ["demo"]);
}

#[test]
fn a_program_with_users_of_its_own_has_one_command_and_says_so() {
    let empty = Surroundings::empty();
    let on_cluster = empty.parse_for_program(&["run", "--masters", "a", "-H", "tcp://b.test:7", "Visitor"]);
    let Ok(Invocation::RunOnCluster { options, .. }) = &on_cluster else { panic!("no run: {on_cluster:?}") };
    assert_eq!((options.scenario.to_str(), &options.user_classes[..]), (Some("shop"), &["Visitor".to_owned()][..]));
    for arguments in [&["runs", "list"][..], &["cluster", "status"], &["demo"]] {
        let error = empty.parse_for_program(arguments).expect_err("accepted");
        let expected = format!("'{}' is a command of akrida, and this program has only 'run'", arguments[0]);
        assert!(error.exit() == Exit::Usage && error.text().contains(&expected), "{error}");
    }
    for arguments in [&["-u", "5"][..], &["-u", "5", "demo"], &["--", "demo"]] {
        let parsed = empty.parse_for_program(arguments);
        assert!(matches!(parsed, Ok(Invocation::Master(role)) if role.runs_users), "{arguments:?}");
    }
}

#[test]
fn help_and_version_are_no_errors() {
    let empty = Surroundings::empty();
    for (arguments, pointer) in [(&["-h"][..], "'akrida --help'"), (&["run", "-h"], "'akrida run --help'")] {
        let help = empty.parse(arguments).expect_err("help");
        assert_eq!(help.exit(), Exit::Passed, "{arguments:?}");
        assert!(help.text().lines().count() < 24 && help.text().contains(pointer), "{help}");
    }
    for arguments in [&["--help"][..], &["help"], &["-u", "ten", "--help"]] {
        let help = empty.parse(arguments).expect_err("help");
        assert_eq!(help.exit(), Exit::Passed, "{arguments:?}");
        assert!(help.text().contains("--spawn-rate <RATE>"), "{help}");
        let words = help.text().split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(words.contains("possible values: DEBUG, INFO, WARNING, ERROR, CRITICAL"), "{help}");
        assert!(!help.text().contains("--enable-rebalancing"), "what changes nothing is not offered: {help}");
    }
    for arguments in [&["target", "--help"][..], &["help", "target"]] {
        assert!(empty.parse(arguments).expect_err("help").text().contains("--access-log <FILE>"));
    }
    let version = empty.parse(&["-V"]).expect_err("version");
    assert_eq!(version.exit(), Exit::Passed);
    // A commit may follow.
    assert!(version.text().starts_with(concat!("akrida ", env!("CARGO_PKG_VERSION"))), "{}", version.text());
}

#[test]
fn completions_and_man_page_know_the_options() {
    for shell in [Shell::Zsh, Shell::Fish, Shell::PowerShell, Shell::Elvish] {
        let script = String::from_utf8(generate::completions(shell)).unwrap();
        assert!(script.contains("spawn-rate") && script.contains("access-log"), "{shell}");
        assert!(script.contains("users_not_reached") || ![Shell::Zsh, Shell::Fish].contains(&shell), "{shell}");
    }
    let page = String::from_utf8(generate::man_page().unwrap()).unwrap();
    assert!(page.contains("spawn\\-rate"), "{page}");
    assert!(
        page.contains("\\fBakrida check\\-config\\fR") && !page.contains("(1)"),
        "there are no other pages: {page}"
    );
    let synopsis = page.split(".SH ").find(|section| section.starts_with("SYNOPSIS")).unwrap();
    assert!(synopsis.lines().count() < 10, "{synopsis}");
    let notes = page.split(".SH ").find(|section| section.starts_with("NOTES")).expect("notes");
    assert!(notes.contains("Exit codes"), "{notes}");
}

#[test]
fn help_begins_with_what_a_newcomer_needs() {
    let help = |option| Surroundings::empty().parse(&[option]).expect_err("help").text().to_owned();
    let (short, full) = (help("-h"), help("--help"));
    assert!(["akrida run FILE", "--debug-user", "--strict"].iter().all(|word| short.contains(word)), "{short}");
    let places =
        ["akrida run FILE", "\n  init ", "--users <", "--threshold <", "--html <", "--master ", "\n  cluster "]
            .map(|word| full.find(word).expect(word));
    assert!(places.is_sorted(), "{full}");
}

#[test]
fn the_help_of_a_role_has_the_options_that_have_an_effect_there() {
    let help = |arguments: &[&str]| Surroundings::empty().parse(arguments).expect_err("help").text().to_owned();
    assert!(help(&["worker", "--help"]).starts_with("Run as a worker of a cluster"));
    for (role, has, lacks) in [
        ("run", ["--masters", "--users", "--expect-workers"], ["--web-port", "--master-host", "--insecure"]),
        ("master", ["--web-port", "--users", "--node"], ["--master-host", "--insecure", "--masters"]),
        ("worker", ["--master-host", "--insecure", "--locustfile"], ["--web-port", "--users", "--tags"]),
        ("bridge", ["--listen", "--node-id", "--config"], ["--web-port", "--spawn-rate", "--csv"]),
    ] {
        let text = help(&[role, "--help"]);
        assert_eq!(text, help(&["help", role]));
        assert!(help(&[role, "-h"]).lines().count() < 24, "{role}");
        assert!(text.contains(&format!("Usage: akrida {role} [OPTIONS]")), "{text}");
        let named = |option: &&str| text.split([' ', '\n', ',']).any(|word| word == *option);
        assert!(has.iter().all(named), "{text}");
        assert!(!lacks.iter().any(named), "{text}");
    }
    let run = help(&["run", "--help"]);
    assert!(run.contains("Workers that the run waits for [default: none]"), "{run}");
    assert!(!run.contains("or this machine"), "it has to be told the masters: {run}");
}
