//! Options of Locust that are others' matter here, or always on.

use serde_json::json;

use super::surroundings::Surroundings;

#[test]
fn opentelemetry_is_for_locust_processes_that_are_started_here() {
    let on_host = || Surroundings::with_scenario().variable("LOCUST_ENABLE_OPENTELEMETRY", "true");
    let why = "it applies only to Locust processes, and none are started here";
    let of_scenario = on_host().run(&["--headless"]);
    assert_eq!((of_scenario.locust.otel, of_scenario.notices.to_codes()), (false, vec![]), "a variable of the host");
    assert_eq!(Surroundings::with_scenario().problems(&["--otel"]), [format!("--otel: {why}")]);
    assert!(
        on_host().run(&["-f", "l.py"]).locust.otel && Surroundings::empty().run(&["-f", "l.py", "--otel"]).locust.otel
    );
    assert!(on_host().worker(&["--worker", "-f", "-"]).options.locust.otel);
    for elsewhere in [&["--master", "-f", "l.py"][..], &["--master"]] {
        assert!(!Surroundings::empty().master(&[elsewhere, &["--otel"]].concat()).options.locust.otel, "{elsewhere:?}");
    }
}

#[test]
fn rebalancing_is_always_on() {
    let notices = Surroundings::with_scenario().run(&["--headless", "--enable-rebalancing"]).notices;
    assert_eq!(notices.to_codes(), [], "it does what was asked for");
}

#[test]
fn what_locust_reads_otherwise_is_a_note() {
    let find = |line: &str| {
        let arguments = [&["-f", "l.py", "--headless", "--processes=1"], &*Vec::from_iter(line.split(' '))].concat();
        Surroundings::empty().run(&arguments).notices.to_texts()
    };
    assert_eq!(find("-Ta --tags=b -E c"), ["--tags is repeated, and all its tags apply; Locust takes only the last"]);
    assert_eq!(find("-T a b --tags-file c -E d"), [""; 0]);
    assert_eq!(find("-T a --profile=-Tb"), [""; 0]);
}

#[test]
fn user_classes_are_configured_by_texts_and_by_files() {
    let buyers =
        r#"[{"user_class_name": "Buyer", "fixed_count": 3}, {"user_class_name": "Admin", "host": "http://a"}]"#;
    let surroundings = Surroundings::with_scenario().file("here/buyers.json", buyers);
    let visitor = r#"{"user_class_name": "Visitor", "weight": 2.5, "plan": "big"}"#;
    let changes = surroundings.run(&["--config-users", visitor, "buyers.json"]).class_changes;
    assert_eq!(changes.iter().map(|change| &*change.class).collect::<Vec<_>>(), ["Visitor", "Buyer", "Admin"]);
    assert_eq!((changes[0].weight_milli, &changes[0].attributes["plan"]), (Some(2_500), &json!("big")));
    assert_eq!((changes[1].fixed_count, changes[2].host.as_deref()), (Some(3), Some("http://a")));
    for set in [buyers, "buyers.json", "[buyers.json]"] {
        let surroundings = Surroundings::with_scenario().file("here/buyers.json", buyers);
        assert_eq!(surroundings.variable("LOCUST_CONFIG_USERS", set).run(&[]).class_changes, changes[1..], "{set}");
    }
    for (wrong, why) in [
        ("Buyer", "Buyer: invalid JSON: "),
        ("none.json", "none.json: cannot be read: "),
        (r#"{"weight": 2}"#, r#"{"weight": 2}: missing field `user_class_name`"#),
    ] {
        let problems = surroundings.problems(&["--config-users", wrong]);
        let is_told = problems[0].starts_with(&format!("--config-users: {why}")) && problems[0].contains("; allowed: ");
        assert!(problems.len() == 1 && is_told, "{problems:?}");
    }
}

#[test]
fn only_a_headless_master_does_without_defaults_and_never_without_what_it_was_given() {
    for (arguments, expected) in [
        (&["--headless"][..], (true, true)),
        (&["--headless", "--data-dir=d"], (false, true)),
        (&["--headless", "--web-port=8089"], (true, false)),
        (&["--autostart"], (false, false)),
    ] {
        let role = Surroundings::with_scenario().master(&[&["--master"], arguments].concat());
        assert!(role.keeps_data, "{arguments:?}");
        assert_eq!((role.optional.data_dir, role.optional.web_port), expected, "{arguments:?}");
    }
}
