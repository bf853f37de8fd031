//! The exit codes, each from a process that has the reason for it.

use std::fs;
use std::net::TcpListener;
use std::process::{Child, Stdio};

use super::inventory::{Names, assert_kept};
use crate::support::akrida::program;
use crate::support::cluster::free_ports;
use crate::support::target::Target;

const FILES: [(&str, &str); 7] = [
    ("passes.yml", "users: { A: { wait_time: 100ms, tasks: { t: [ get: / ] } } }"),
    ("fails.yml", "users: { A: { wait_time: 100ms, tasks: { t: [ get: /missing ] } } }"),
    ("raises.yml", "users: { A: { wait_time: 100ms, tasks: { t: [ get: /, fail: broken ] } } }"),
    (
        "drops.yml",
        "load: { arrival_rate: 100/s, max_users: 1, late_arrivals: drop }\n\
         users: { A: { tasks: { t: [ get: /, wait: 500ms ] } } }",
    ),
    ("wrong.yml", "users: 5"),
    ("wrong-master.yml", "master: { no_such_key: 1 }"),
    ("master.yml", "master: { data_dir: data }"),
];

#[test]
fn exit_codes_stay() {
    let target = Target::start(&[]);
    let directory = tempfile::tempdir().expect("a temporary directory");
    for (file, text) in FILES {
        fs::write(directory.path().join(file), text).expect("a file");
    }
    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let (taken_port, free_port) = (taken.local_addr().expect("an address").port(), free_ports(1)[0]);
    let run = |options: &str| format!("--headless -H {} -t 2s --stop-timeout 60 {options}", target.url());
    let master = "master --config master.yml --master-bind-host 127.0.0.1 --web-host 127.0.0.1";
    let cases = [
        ("the help is printed", "--help".to_owned()),
        ("a run passes", run("-f passes.yml")),
        ("a request fails", run("-f fails.yml")),
        ("a request fails, with --exit-code-on-error 7", run("-f fails.yml --exit-code-on-error 7")),
        ("a request fails, within a threshold", run("-f fails.yml --threshold failures<1000")),
        ("a user raises an exception", run("-f raises.yml")),
        ("a threshold is missed", run("-f passes.yml --threshold requests>1000")),
        ("a run is invalid", run("-f drops.yml")),
        ("a run is invalid, with --fail-on-invalid", run("-f drops.yml --fail-on-invalid")),
        (
            "a run is invalid and fails, with --fail-on-invalid",
            run("-f drops.yml --fail-on-invalid --threshold requests>1000"),
        ),
        ("an option is wrong", run("-f passes.yml --users many")),
        ("a scenario is wrong", run("-f wrong.yml")),
        ("check finds a wrong scenario", "check wrong.yml".to_owned()),
        ("check-config finds a wrong key", "check-config wrong-master.yml".to_owned()),
        ("the port of a master is taken", format!("{master} --master-bind-port {taken_port} --web-port {free_port}")),
    ];

    let start = |(case, arguments): (&'static str, String)| {
        let mut command = program();
        command.current_dir(directory.path()).args(arguments.split(' ')).stdout(Stdio::null()).stderr(Stdio::null());
        (case, command.spawn().expect("the program starts"))
    };
    let wait = |(case, mut child): (&str, Child)| {
        format!("{} when {case}", child.wait().expect("the program exits").code().unwrap_or(-1))
    };
    assert_kept("exit-codes.txt", &Names::from(cases.map(start).map(wait)));
}
