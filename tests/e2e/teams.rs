//! Named scenarios, owners, repeats and baselines on masters and workers as real processes.
#![allow(clippy::unwrap_used, reason = "tests")]

mod extended;
mod roles;

use std::fs;
use std::process::Output;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http::{Reply, send};
use crate::support::target::Target;

/// A cluster with an operator, two testers and a viewer, whose passwords are their names.
fn shared_cluster(masters: usize) -> Cluster {
    let accounts = [("root", "operator"), ("ann", "tester"), ("bob", "tester"), ("eve", "viewer")];
    let people = accounts.map(|(name, role)| format!("{{ name: {name}, password: {name}, role: {role} }}")).join(", ");
    let options = Options { masters, people, login: Some("root:root".to_owned()), ..Options::default() };
    Cluster::start(&options, &["worker-1"])
}

fn basic(who: &str) -> String {
    format!("Basic {}", BASE64_STANDARD.encode(format!("{who}:{who}")))
}

fn request(url: &str, who: &str, (method, path): (&str, &str), body: &Value) -> Reply {
    let login = basic(who);
    let headers = [("authorization", login.as_str()), ("content-type", "application/json")];
    send(url, method, path, &headers, body.to_string().as_bytes()).unwrap()
}

/// Runs a command line of words without blanks.
fn akrida(cluster: &Cluster, who: &str, line: &str) -> Output {
    let mut command = cluster.command(&line.split(' ').collect::<Vec<_>>());
    command.env("AKRIDA_MASTERS", cluster.addresses()).env("AKRIDA_WEB_AUTH", format!("{who}:{who}"));
    command.env("USER", who).env("SHOP_KEY", "key-1").output().unwrap()
}

/// What a command prints that must end with this exit code.
#[track_caller]
fn expect(cluster: &Cluster, who: &str, line: &str, code: i32) -> String {
    let output = akrida(cluster, who, line);
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(code), "{line}: {text}");
    text
}

fn printed_json(cluster: &Cluster, line: &str) -> Value {
    let output = akrida(cluster, "root", line);
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{line}: {output:?}"))
}

fn await_idle(cluster: &Cluster) {
    let is_idle = || cluster.status().filter(|status| status["run"]["status"] == "stopped");
    cluster.await_that("the end of the run", is_idle);
}

/// Writes a scenario of three requests below this path, to the number in a secret.
fn write_shop(cluster: &Cluster, path: &str) {
    let text = format!(
        "variables: {{ key: '${{SHOP_KEY}}' }}\nload: {{ iterations: 3 }}\n\
         users: {{ A: {{ tasks: {{ t: 'GET {path}/{{{{ key[4:] }}}}' }} }} }}\n"
    );
    fs::write(cluster.directory().join("shop.yml"), text).unwrap();
}

#[test]
fn a_run_is_repeated_with_its_own_version_after_the_name_and_the_leader_have_changed() {
    let log = tempfile::NamedTempFile::new().unwrap();
    let target = Target::start(&["--access-log", log.path().to_str().unwrap()]);
    let mut cluster = shared_cluster(3);
    let save = format!("scenarios save shop -f shop.yml -H {} -u 1 --profile nightly", target.url());
    write_shop(&cluster, "/products");
    expect(&cluster, "ann", &save, 0);
    let report = expect(&cluster, "ann", "scenarios start shop", 0);
    assert!(report.contains("Started by         ann"), "{report}");
    expect(&cluster, "ann", "runs pin latest", 0);

    // The second version gets status 404.
    write_shop(&cluster, "/gone");
    assert!(expect(&cluster, "bob", &save, 1).contains("scenario shop belongs to ann"));
    expect(&cluster, "ann", &save, 0);
    let leader = cluster.leader();
    cluster.kill_master(leader);
    cluster.leader_other_than(Some(leader));
    expect(&cluster, "bob", "scenarios start shop", 1);
    assert!(expect(&cluster, "eve", "runs compare baseline latest", 1).contains("REGRESSED"));
    expect(&cluster, "bob", "runs again previous", 0);

    let requests = || fs::read_to_string(log.path()).unwrap();
    let counts = || ["/products/1 ", "/gone/1 "].map(|path| requests().matches(path).count());
    cluster.await_that("the target's log", || (counts().iter().sum::<usize>() >= 9).then_some(()));
    assert_eq!(counts(), [6, 3], "{}", requests());
    let trend = printed_json(&cluster, "runs trend shop --json");
    let column = |key: &str| trend["runs"].as_array().unwrap().iter().map(|run| run[key].clone()).collect::<Vec<_>>();
    assert_eq!(
        (column("owner"), &trend["baseline"]),
        (vec![json!("ann"), json!("bob"), json!("bob")], &column("id")[0])
    );
    assert_eq!(
        (column("fail_ratio"), column("profile")),
        (vec![json!(0.0), json!(1.0), json!(0.0)], vec![json!("nightly"); 3])
    );
    let (versions, shown) = (column("version"), printed_json(&cluster, "scenarios show shop --json"));
    assert!(versions[0] == versions[2] && versions[0] != versions[1] && versions[1] == shown["version"], "{trend}");
    let summary = printed_json(&cluster, "runs show latest --json");
    assert_eq!(column("p95_us")[2], summary["totals"]["latency_us"]["p95"], "{summary}");

    assert!(expect(&cluster, "ann", "scenarios save a/b -f shop.yml", 2).contains("invalid scenario name"));
    expect(&cluster, "ann", "scenarios delete shop", 0);
    assert!(expect(&cluster, "ann", "scenarios start shop", 2).contains("there is no scenario named shop"));
    assert!(expect(&cluster, "ann", "runs again", 1).contains("its secrets are not stored: ${SHOP_KEY}"));
    cluster.agreed_state();
}
