//! Problems of the command line, and how they are reported.

use akrida::cli::Exit;

use super::surroundings::Surroundings;

#[test]
fn an_unknown_option_gets_a_suggestion() {
    let problems = Surroundings::empty().problems(&["--userss", "5", "--spwan-rate=3", "-y"]);
    let expected = [
        "unknown option --userss; did you mean --users?",
        "unknown option --spwan-rate; did you mean --spawn-rate?",
        "unknown option -y",
    ];
    assert_eq!(problems, expected);
}

#[test]
fn an_unknown_key_gets_a_suggestion() {
    let surroundings = Surroundings::with_scenario()
        .file("home/.locust.conf", "# mine\nspawn_rate = 5\n")
        .file("here/locust.conf", "qqq = 1\nconfig = x\n")
        .file("here/pyproject.toml", "[tool.locust]\nusrs = 5\n");
    let expected = [
        "~/.locust.conf:2: spawn_rate: unknown key; did you mean spawn-rate?",
        "pyproject.toml:2: usrs: unknown key; did you mean users?",
        "locust.conf:1: qqq: unknown key; allowed: the long names of the options, see 'akrida --help'",
        "locust.conf:2: config: only allowed on the command line",
    ];
    assert_eq!(surroundings.problems(&[]), expected);
}

#[test]
fn a_wrong_value_is_named_with_its_place_and_what_is_allowed() {
    let surroundings = Surroundings::with_scenario()
        .file("here/locust.conf", "users = ten\nheadless = maybe\nhost = [a]\n")
        .file("here/pyproject.toml", "[tool.locust]\nusers = [1, 2]\nrun-time = 0\ntags = {a = 1}\n")
        .variable("LOCUST_DNS", "ignored")
        .variable("AKRIDA_DNS", "always")
        .variable("LOCUST_PRINT_STATS", "on");
    let problems = surroundings.problems(&["-r", "-1", "-L", "loud"]);
    let expected = [
        "pyproject.toml:2: users: takes one value, not a list",
        "pyproject.toml:4: tags: takes a value, not a table",
        "locust.conf:2: headless: invalid boolean \"maybe\"; allowed: true, false, 1, 0, yes, no",
        "LOCUST_PRINT_STATS: invalid boolean \"on\"; allowed: true, false, 1, 0, yes, no",
        "pyproject.toml:3: run-time: invalid duration \"0\"; allowed: more than 0s",
        "locust.conf:1: users: \"ten\" is not a whole number in range; allowed: 1 to 10000000",
        "locust.conf:3: host: \"[a]\" has no scheme; allowed: a base URL such as http://127.0.0.1:8000",
        "AKRIDA_DNS: found \"always\"; allowed: once, connection, or a duration such as 30s",
        "--spawn-rate: \"-1\" is not a spawn rate; allowed: more than 0, up to 1000000 users per second",
        "--loglevel: \"loud\" is not known; allowed: DEBUG, INFO, WARNING, ERROR, CRITICAL",
    ];
    assert_eq!(problems, expected);
}

#[test]
fn a_wrong_threshold_is_named_with_its_text_and_what_is_allowed() {
    let surroundings = Surroundings::with_scenario().variable("AKRIDA_THRESHOLD", "rps > 1, speed < 1s");
    let problems = surroundings.problems(&["--threshold", "rps > 1", "--threshold", "p95 < 300"]);
    assert_eq!(problems.len(), 2, "{problems:?}");
    let of_variable = "AKRIDA_THRESHOLD: \"speed < 1s\": unknown metric `speed`";
    assert!(problems[0].starts_with(of_variable) && problems[0].contains("(allowed: p95, "), "{problems:?}");
    let typed = "--threshold: \"p95 < 300\": \"300\" has no unit, expected one such as 300ms or 300s (character 7 of the \
                 threshold)";
    assert_eq!(problems[1], typed);
}

#[test]
fn an_overridden_mistake_is_still_one() {
    let surroundings = Surroundings::with_scenario().file("here/locust.conf", "users = ten\n");
    assert_eq!(surroundings.problems(&["-u", "5"]).len(), 1);
}

#[test]
fn a_missing_or_surplus_value_is_told() {
    let surroundings = Surroundings::with_scenario();
    assert_eq!(surroundings.problems(&["-u"]), ["a value is required for '--users <N>' but none was supplied"]);
    assert_eq!(
        surroundings.problems(&["--headless=3"]),
        ["unexpected value '3' for '--headless' found; no more were expected"]
    );
    assert_eq!(surroundings.problems(&["--csv="]), ["--csv: the value is missing"]);
    let surroundings = surroundings.file("here/locust.conf", "csv =\n");
    assert_eq!(surroundings.problems(&[]), ["locust.conf:1: csv: the value is missing"]);
}

#[test]
fn options_that_need_others() {
    let surroundings = Surroundings::with_scenario().file("here/locust.conf", "csv-full-history = true\n");
    let expected = [
        "locust.conf:1: csv-full-history: needs --csv",
        "--autoquit: needs --autostart",
        "--client-key: needs --client-cert",
    ];
    assert_eq!(surroundings.problems(&["--autoquit", "5", "--client-key", "k"]), expected);
}

#[test]
fn a_run_without_a_scenario_points_at_init() {
    let problems = Surroundings::empty().problems(&["-u", "ten"]);
    assert_eq!(problems.len(), 2, "{problems:?}");
    assert!(
        problems[1].contains("neither akrida.yml nor locustfile.py here") && problems[1].contains("'akrida init'"),
        "{problems:?}"
    );
}

#[test]
fn a_misspelt_or_late_command_is_recognised() {
    let empty = Surroundings::empty();
    assert!(empty.problems(&["chekc", "a.yml"])[0].contains("did you mean the command 'akrida check'?"));
    assert!(empty.problems(&["-u", "5", "demo"])[0].contains("did you mean the command 'akrida demo'?"));
}

#[test]
fn a_scenario_without_its_option_is_no_user_class() {
    let two = Surroundings::with_scenario().file("here/shop.yml", "");
    let expected = "shop.yml is a file, not a user class; 'akrida run shop.yml' runs a file, and 'akrida -f shop.yml' \
                    opens it in the web UI";
    assert_eq!(two.problems(&["shop.yml"]), [expected]);
    assert_eq!(two.problems(&["--master", "shop.yml"]), [expected]);
    assert!(two.problems(&["chekc", "shop.yml"])[0].contains("did you mean the command 'akrida check'?"));
    assert_eq!(two.run(&["-f", "shop.yml", "--headless", "a.yml"]).user_classes, ["a.yml"]);
}

#[test]
fn files_that_cannot_be_used() {
    let long = "#".repeat(1024 * 1024 + 1);
    let surroundings = Surroundings::with_scenario()
        .file("home/.locust.conf", b"users = 5\nhost = \xff\n")
        .file("here/locust.conf", &long)
        .file("here/pyproject.toml", "[tool.locust\n")
        .file("here/empty.toml", "[tool.other]\n");
    let problems = surroundings.problems(&["--config", "empty.toml"]);
    assert_eq!(problems[0], "~/.locust.conf:2: not valid UTF-8; save the file as UTF-8");
    assert_eq!(problems[2], "locust.conf:1: cannot be read: too large; allowed: 1048576 bytes");
    assert!(problems[1].starts_with("pyproject.toml:1: not valid TOML: "), "{problems:?}");
    assert_eq!(problems[3], "empty.toml:1: has no section [tool.locust]");
    assert_eq!(problems.len(), 4);
}

#[test]
fn a_home_folder_that_is_closed_to_us_sets_nothing() {
    assert_eq!(Surroundings::with_scenario().closed_home().run(&["-u", "3"]).params.users, 3);
}

#[test]
fn a_named_file_must_exist_and_be_ours() {
    let surroundings = Surroundings::with_scenario();
    assert!(surroundings.problems(&["--config", "none.conf"])[0].starts_with("--config: none.conf: cannot be read: "));
    for name in ["cluster.yml", "cluster.yaml"] {
        assert!(
            surroundings
                .problems(&["--config", name])
                .last()
                .unwrap()
                .starts_with(&format!("--config: {name}: cannot be read: "))
        );
    }
}

#[test]
fn a_key_given_twice_is_told() {
    let surroundings =
        Surroundings::with_scenario().file("here/locust.conf", "locustfile = a\nusers = 1\nscenario = b\n");
    assert_eq!(surroundings.problems(&[]), ["locust.conf:3: scenario: given twice, first in line 1"]);
}

#[test]
fn other_programs_variables_are_left_alone() {
    let surroundings = Surroundings::with_scenario()
        .variable("LOCUST_SKIP_MONKEY_PATCH", "1")
        .variable("AKRIDA_SERVICE_HOST", "10.0.0.1")
        .variable("USERS", "5");
    assert_eq!(surroundings.run(&[]), Surroundings::with_scenario().run(&[]));
}

#[cfg(unix)]
#[test]
fn bytes_that_are_no_text_are_told() {
    use std::ffi::OsString;
    use std::os::unix::ffi::OsStringExt;

    let bytes = || OsString::from_vec(vec![b'a', 0xff]);
    let surroundings = Surroundings::with_scenario().variable("LOCUST_TAGS", bytes()).variable("LOCUST_HOST", bytes());
    let expected = ["LOCUST_TAGS: the value is not valid UTF-8", "LOCUST_HOST: the value is not valid UTF-8"];
    assert_eq!(surroundings.problems(&[]), expected);
    let error = Surroundings::with_scenario().parse(&["--tags".into(), bytes()]).expect_err("no text");
    assert_eq!((error.exit(), error.text().contains("not valid UTF-8")), (Exit::Usage, true));
    assert!(Surroundings::empty().parse(&["-f".into(), bytes()]).is_ok(), "a file may have any name");
}
