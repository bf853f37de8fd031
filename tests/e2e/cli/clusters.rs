//! The commands that talk to a cluster.

use std::time::Duration;

use akrida::api::MasterUrl;
use akrida::cli::run_options::{Log, ProjectOptions};
use akrida::cli::{ClusterCommand, ClusterRun, Exit, ExportTo, Invocation, RunOptions, RunsCommand, StartMode};
use akrida_api::RunParams;
use akrida_state::command::LossPolicy;

use super::surroundings::Surroundings;

fn masters(named: &[&str]) -> Vec<MasterUrl> {
    named.iter().map(|name| name.parse().unwrap()).collect()
}

fn guessed() -> Vec<MasterUrl> {
    vec![MasterUrl::guess_local().unwrap()]
}

#[test]
fn a_run_on_a_cluster_takes_the_options_of_a_run() {
    let surroundings = Surroundings::with_scenario().variable("LOCUST_USERS", "7");
    let parse = |arguments: &[&str]| surroundings.parse(arguments).unwrap();
    let options = |arguments: &[&str]| {
        let options = surroundings.run(arguments);
        let log = Log { is_for_one_machine: false, ..options.log.clone() };
        Box::new(RunOptions {
            mode: StartMode::Headless,
            params: RunParams { may_be_stopped: false, ..options.params.clone() },
            notices: Default::default(),
            log,
            project: ProjectOptions::default(),
            ..options
        })
    };
    let cluster = ClusterRun {
        masters: masters(&["a", "b:80"]),
        save_as: None,
        select_workers: Vec::new(),
        on_loss: None,
        workers: None,
        detaches: false,
        wait_for_turn: Duration::ZERO,
        keeps_scenario: false,
    };
    for arguments in [
        &["run", "--masters", "a,b:80", "-r", "2", "-t", "60s", "--csv", "out"][..],
        &["run", "-r", "2", "-t", "60s", "--masters=a,b:80", "--csv", "out"],
    ] {
        let mut options = options(&["-r", "2", "-t", "60s", "--csv", "out"]);
        options.given.add("masters", true);
        assert_eq!(parse(arguments), Invocation::RunOnCluster { cluster: cluster.clone(), options }, "{arguments:?}");
    }
    let tagged = ["run", "--masters", "a,b:80", "--select-workers", "eu,big", "--on-worker-loss=fail"];
    let tagged = [&tagged[..], &["--keep-scenario", "--wait-for-turn", "30m", "--", "run"]].concat();
    let cluster = ClusterRun {
        select_workers: vec!["eu".to_owned(), "big".to_owned()],
        on_loss: Some(LossPolicy::Fail),
        wait_for_turn: Duration::from_secs(1_800),
        keeps_scenario: true,
        ..cluster
    };
    let Invocation::RunOnCluster { cluster: parsed, options: of_run } = parse(&tagged) else { panic!("not a run") };
    assert_eq!((parsed, of_run.user_classes), (cluster, options(&["--", "run"]).user_classes));
    assert_eq!(of_run.params, options(&["--", "run"]).params);
    assert!(matches!(parse(&["run", "--masters", "a", "--list"]), Invocation::List(_)));
}

#[test]
fn masters_come_from_a_variable_too() {
    let surroundings = Surroundings::with_scenario().variable("AKRIDA_MASTERS", "m1 m2:90");
    let Ok(Invocation::RunOnCluster { cluster, .. }) = surroundings.parse(&["run"]) else { panic!("no run") };
    assert_eq!(cluster.masters, masters(&["m1:8089", "m2:90"]));
    let status = ClusterCommand::Status { json: false };
    assert_eq!(
        surroundings.parse(&["cluster", "status"]),
        Ok(Invocation::Cluster { masters: masters(&["m1", "m2:90"]), command: status.clone() })
    );
    for arguments in [["cluster", "status", "--masters", "m3"], ["cluster", "--masters", "m3", "status"]] {
        let named = Invocation::Cluster { masters: masters(&["m3"]), command: status.clone() };
        assert_eq!(surroundings.parse(&arguments), Ok(named));
    }
    assert_eq!(guessed()[0].to_string(), "127.0.0.1:8089");
    let local = Invocation::Cluster { masters: guessed(), command: status };
    assert_eq!(Surroundings::empty().parse(&["cluster", "status"]), Ok(local));
}

#[test]
fn a_line_break_after_a_login_or_token_in_a_variable_is_no_part_of_it() {
    for (name, value) in [("AKRIDA_WEB_AUTH", "ann:pass"), ("AKRIDA_TOKEN", "akrida_x")] {
        let parse = |value: &str| Surroundings::empty().variable(name, value).parse(&["cluster", "status"]);
        assert!(parse(value).is_ok());
        assert_eq!(parse(&format!("{value}\n")), parse(value), "{name}");
    }
}

#[test]
fn commands_about_runs_and_masters_are_recognised() {
    let empty = Surroundings::empty();
    let runs = |arguments: &[&str]| match empty.parse(arguments) {
        Ok(Invocation::Runs { command, .. }) => command,
        other => panic!("{arguments:?}: {other:?}"),
    };
    let latest = || "latest".to_owned();
    assert_eq!(runs(&["runs", "list", "--json"]), RunsCommand::List { json: true });
    assert_eq!(runs(&["runs", "show"]), RunsCommand::Show { run: latest(), json: false });
    assert_eq!(runs(&["runs", "stop"]), RunsCommand::Stop { run: None });
    let (base, new) = ("previous".to_owned(), latest());
    let mut options = akrida::cli::CompareArgs::default();
    options.rules.tolerance = Some(0.05);
    let compare = RunsCommand::Compare { base, new, options };
    assert_eq!(runs(&["runs", "compare", "previous", "latest", "--tolerance", "5%"]), compare);
    let to = ExportTo { html: Some("a.html".into()), csv: Some("p".into()), ..ExportTo::default() };
    assert_eq!(runs(&["runs", "export", "--html", "a.html", "--csv", "p"]), RunsCommand::Export { run: latest(), to });
    let add = ClusterCommand::Add {
        name: "m4".to_owned(),
        host: "10.0.0.4".to_owned(),
        port: 5557,
        web_port: 90,
        priority: -1,
    };
    let parsed = empty.parse(&["cluster", "add", "m4", "10.0.0.4", "--web-port", "90", "--priority", "-1"]);
    assert_eq!(parsed, Ok(Invocation::Cluster { masters: guessed(), command: add }));
    let readmit = ClusterCommand::Readmit { name: "w1".to_owned() };
    let parsed = empty.parse(&["cluster", "readmit", "w1"]);
    assert_eq!(parsed, Ok(Invocation::Cluster { masters: guessed(), command: readmit }));
}

#[test]
fn what_is_wrong_is_a_usage_error() {
    let surroundings = Surroundings::with_scenario();
    let problems = |arguments: &[&str]| surroundings.problems(arguments);
    assert!(problems(&["run"])[0].contains("needs --masters or AKRIDA_MASTERS"));
    assert!(problems(&["run", "--masters", "a:0"])[0].starts_with("--masters: invalid master address \"a:0\""));
    assert!(problems(&["run", "--masters", "a", "--users", "ten"])[0].starts_with("--users"));
    assert!(problems(&["run", "--masters", "a", "--workers", "two"])[0].contains("allowed: 1 to 10000"));
    assert!(problems(&["--workers", "2"])[0].contains("it is for 'akrida run'"));
    assert!(
        problems(&["--request-log", "./out", "--summary-json", "out"])[0].contains("--summary-json names the same")
    );
    assert!(problems(&["--request-log", "akrida.yml"])[0].contains("--locustfile names the same"));
    for arguments in [
        &["run", "--masters"][..],
        &["run", "--masters", "a", "--on-worker-loss", "cry"],
        &["run", "--masters", "a", "--wait-for-turn", "soon"],
        &["run", "--masters", "a", "--workers", "0"],
        &["run", "--masters", "a", "--detach", "--keep-scenario"],
        &["run", "--masters", "a", "--select-workers", "eu,,big"],
        &["runs"],
        &["runs", "compare", "latest"],
        &["runs", "compare", "a", "b", "--tolerance", "much"],
        &["runs", "export"],
        &["cluster"],
        &["cluster", "restore", "file"],
        &["cluster", "status", "--masters", "https://a", "--masters-ca", "no/such.pem"],
    ] {
        assert_eq!(surroundings.parse(arguments).expect_err("accepted").exit(), Exit::Usage, "{arguments:?}");
    }
}

#[test]
fn help_names_the_options_of_the_cluster_and_of_the_run() {
    let help = Surroundings::empty().parse(&["run", "-u", "5", "--help"]).expect_err("help");
    assert_eq!(help.exit(), Exit::Passed);
    for option in ["--masters", "--select-workers", "--on-worker-loss", "--users", "--summary-json"] {
        assert!(help.text().contains(option), "{option}: {}", help.text());
    }
}
