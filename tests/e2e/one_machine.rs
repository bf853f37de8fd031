//! `akrida -f FILE` on one machine: the web UI is open, as with Locust.

use std::net::TcpListener;
use std::process::Command;
use std::time::Instant;
use std::{fs, thread};

use nix::sys::signal::Signal;
use serde_json::json;

use crate::support::akrida::{cleared, program};
use crate::support::cluster::free_ports;
use crate::support::cluster::run::{SCENARIO, await_requests, exchanges};
use crate::support::example::example;
use crate::support::raw_http;
use crate::support::target::Target;
use crate::support::waiting::PATIENCE;
use crate::support::with_pages::WithPages;

/// The scenario that runs if none is named.
const FILE: (&str, &str) = ("akrida.yml", SCENARIO);

#[test]
fn runs_are_started_from_outside_and_count_what_the_target_got() {
    let target = Target::start(&[]);
    let mut akrida = WithPages::start(program(), FILE, &["-H", target.url(), "-u", "7", "-r", "3"]);
    if cfg!(feature = "ui") {
        assert_eq!(raw_http::get(akrida.url(), "/").status, 200, "{}", akrida.log());
    }
    let offered = akrida.get("/api/v1/scenario");
    assert_eq!((&offered["host"], &offered["load"]["users"]), (&target.url().into(), &7.into()), "{offered}");
    assert_eq!(target.received(), 0, "nobody has started anything");
    assert!(!akrida.log().contains(" INFO "), "the address is what matters: {}", akrida.log());
    for _ in 0..2 {
        akrida.swarm("user_count=5&spawn_rate=50");
        await_requests(&target, 50);
        akrida.stop_run();
    }
    let runs = akrida.get("/api/v1/runs");
    let requests = runs.as_array().expect("a list").iter().filter_map(|run| run["requests"].as_u64());
    assert_eq!(requests.sum::<u64>(), target.received(), "{runs}");
    assert_eq!(akrida.end(Signal::SIGTERM), Some(0), "{}", akrida.log());
    assert_eq!(Some(exchanges(&akrida.summary())), runs[0]["requests"].as_u64(), "{}", akrida.log());
    assert!(akrida.log().contains("Aggregated") && akrida.log().contains("a run is active"), "{}", akrida.log());
    assert_eq!(akrida.left_behind().len(), 0, "{:?}", akrida.left_behind());
}

#[test]
fn a_run_that_starts_by_itself_decides_the_exit_code() {
    let target = Target::start(&[]);
    let failing = SCENARIO.replace("404", "200");
    let run = ["-H", target.url(), "-u", "5", "-r", "50", "-t", "1s", "--autostart", "--autoquit", "0"];
    for (scenario, code) in [(SCENARIO, 0), (failing.as_str(), 7)] {
        let before = target.received();
        let arguments = [&run[..], &["--exit-code-on-error", "7"]].concat();
        let mut akrida = WithPages::start(program(), ("akrida.yml", scenario), &arguments);
        assert_eq!(akrida.ended(), Some(code), "{}", akrida.log());
        assert_eq!(exchanges(&akrida.summary()), target.received() - before, "{}", akrida.log());
    }
}

#[test]
fn a_run_that_a_script_starts_as_soon_as_the_port_is_open_is_followed_too() {
    let (target, port) = (Target::start(&[]), free_ports(1)[0].to_string());
    let url = format!("http://127.0.0.1:{port}");
    let script = thread::spawn(move || {
        let form_type = [("content-type", "application/x-www-form-urlencoded")];
        let form = b"user_count=5&spawn_rate=50";
        let deadline = Instant::now() + PATIENCE;
        let answer = loop {
            let reply = raw_http::send(&url, "POST", "/swarm", &form_type, form);
            if let Some(reply) = reply.ok().filter(|reply| reply.status == 200) {
                break reply.json();
            }
            assert!(Instant::now() < deadline, "nobody answers");
        };
        assert_eq!(answer["success"], true, "{answer}");
    });
    let failing = SCENARIO.replace("404", "200");
    let arguments = ["--web-port", &port, "-H", target.url(), "--exit-code-on-error", "7"];
    let mut akrida = WithPages::start(program(), ("akrida.yml", failing.as_str()), &arguments);
    script.join().expect("a run has started");
    await_requests(&target, 50);
    assert_eq!(akrida.end(Signal::SIGTERM), Some(7), "{}", akrida.log());
    assert_eq!(exchanges(&akrida.summary()), target.received(), "{}", akrida.log());
}

#[test]
fn the_report_is_about_the_run_and_not_about_the_options() {
    let target = Target::start(&[]);
    let arguments = ["-H", target.url(), "-u", "9", "--html", "r_{u}_{r}.html"];
    let mut akrida = WithPages::start(program(), FILE, &arguments);
    let edited = SCENARIO.replace("Visitor", "Buyer");
    let edited = json!({"text": edited, "users": 3, "spawn_rate_per_s": 50.0}).to_string();
    let headers = [("content-type", "application/json")];
    let reply = raw_http::send(akrida.url(), "POST", "/api/v1/runs", &headers, edited.as_bytes()).expect("an answer");
    assert_eq!(reply.status, 201, "{}", reply.text());
    await_requests(&target, 50);
    akrida.stop_run();
    assert_eq!(akrida.end(Signal::SIGTERM), Some(0), "{}", akrida.log());
    let report = akrida.file("r_3_50.html");
    assert!(report.contains("Buyer") && !report.contains("Visitor"), "{report}");
}

#[test]
fn the_tasks_of_a_run_that_is_over_stay_as_they_were_when_the_scenario_is_edited() {
    let target = Target::start(&[]);
    let akrida = WithPages::start(program(), FILE, &["-H", target.url()]);
    akrida.swarm("user_count=5&spawn_rate=50");
    await_requests(&target, 50);
    akrida.stop_run();
    let ratio_of_home = || akrida.get("/tasks")["per_class"]["Visitor"]["tasks"]["home"]["ratio"].clone();
    assert_eq!(ratio_of_home(), 0.75);
    let edited = json!({"text": SCENARIO.replace("weight: 3", "weight: 1")}).to_string();
    let headers = [("content-type", "application/json")];
    let reply = raw_http::send(akrida.url(), "POST", "/api/v1/scenario", &headers, edited.as_bytes());
    assert_eq!(reply.expect("an answer").status, 200);
    assert_eq!(ratio_of_home(), 0.75, "those of the next run are others");
}

#[test]
fn ctrl_c_stops_the_run_and_ends_with_its_result() {
    let target = Target::start(&[]);
    for by_itself in [true, false] {
        let before = target.received();
        let load = if by_itself { &["-u", "5", "-r", "50", "--autostart"][..] } else { &[] };
        let mut akrida = WithPages::start(program(), FILE, &[&["-H", target.url()][..], load].concat());
        if !by_itself {
            akrida.swarm("user_count=5&spawn_rate=50");
        }
        await_requests(&target, 50);
        assert_eq!(akrida.end(Signal::SIGINT), Some(0), "{}", akrida.log());
        assert_eq!(exchanges(&akrida.summary()), target.received() - before, "{}", akrida.log());
    }
}

#[test]
fn a_data_folder_remembers_a_run_that_was_cut_off_and_does_not_resume_it() {
    let (target, data) = (Target::start(&[]), tempfile::tempdir().expect("a temporary folder"));
    let directory = data.path().to_str().expect("text");
    let start = |more: &[&str]| {
        let arguments = [&["-H", target.url(), "--data-dir", directory][..], more].concat();
        WithPages::start(program(), FILE, &arguments)
    };
    let mut first = start(&["-u", "5", "-r", "50", "--autostart"]);
    await_requests(&target, 50);
    assert_eq!(first.end(Signal::SIGKILL), None);
    let mut second = start(&[]);
    let before = target.received();
    let runs = second.get("/api/v1/runs");
    assert_eq!((runs.as_array().map(Vec::len), &runs[0]["status"]), (Some(1), &"stopped".into()), "{runs}");
    assert_eq!(second.end(Signal::SIGTERM), Some(0), "{}", second.log());
    assert_eq!(target.received(), before, "{}", second.log());
}

#[test]
fn a_program_with_users_of_its_own_has_the_web_ui_too() {
    let target = Target::start(&[]);
    let shop = cleared(Command::new(example("shop")));
    let mut shop = WithPages::start(shop, FILE, &["-H", target.url(), "-s", "2s"]);
    shop.swarm("user_count=4&spawn_rate=100");
    await_requests(&target, 4);
    shop.stop_run();
    assert_eq!(shop.end(Signal::SIGTERM), Some(0), "{}", shop.log());
    let summary = shop.summary();
    let (reported, interrupted) = (exchanges(&summary), summary["totals"]["interrupted"].as_u64().expect("a number"));
    // The setup and the teardown have sent one request each.
    assert!((reported..=reported + interrupted).contains(&(target.received() - 2)), "{summary}");
}

#[test]
fn a_busy_web_port_is_one_clear_error() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    fs::write(directory.path().join("akrida.yml"), SCENARIO).expect("a file");
    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = taken.local_addr().expect("an address").port().to_string();
    let mut command = program();
    let output = command.current_dir(directory.path()).args(["--web-host", "127.0.0.1", "--web-port", &port]).output();
    let output = output.expect("the program starts");
    let expected = format!(
        "akrida: the web port (--web-port) cannot be opened: 127.0.0.1:{port}: Address already in use (os error 98)\n"
    );
    assert_eq!((String::from_utf8_lossy(&output.stderr), output.status.code()), (expected.into(), Some(1)));
}
