//! Setup, refresh and teardown, alone and on a cluster, against the target's own counts.

use std::process::Command;

use serde_json::{Value, json};

use crate::support::akrida::{Akrida, Ended};
use crate::support::cluster::run::{Run, await_requests, stop_run};
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http::{get, send};
use crate::support::target::Target;
use crate::support::waiting::eventually;

const SETUP: &str =
    "{ post: /token, extract: { token: $.access_token } }, { post: /fixtures, extract: { fixture: $.id } }";

const USERS: &str = "users:
  A: { wait_time: 20ms, auth: { bearer: '{{ token }}' }, tasks: { t: [ /account, '/fixtures/{{ fixture }}' ] } }";

/// How every token of `POST /token` starts.
const TOKEN: &str = "Y2xpZW50L";

/// Steps that go on until the target has this fixture, which a test creates when it is ready.
fn gate(id: u32) -> String {
    format!(
        "{{ repeat: 5000, until: '{{{{ found == 200 }}}}', steps: [ {{ wait: 20ms }}, {{ get: '/fixtures/{id}', \
         check: {{ status: [200, 404] }}, extract: {{ found: {{ status: true }} }} }} ] }}"
    )
}

fn open_gate(target: &Target) {
    assert_eq!(send(target.url(), "POST", "/fixtures", &[], b"").expect("an answer").status, 201);
}

fn received(target: &Target, path: &str) -> u64 {
    get(target.url(), "/_count").json()["by_path"][path].as_u64().unwrap_or(0)
}

fn await_received(target: &Target, path: &str, count: u64) {
    assert!(eventually(|| received(target, path) >= count), "{path} had no {count} requests");
}

fn statuses(summary: &Value) -> Value {
    json!([summary["hooks"]["setup"]["status"], summary["hooks"]["teardown"]["status"]])
}

fn run(scenario: &str, target: &Target, arguments: &[&str]) -> Ended {
    Akrida::with_scenario(scenario).run(&[&["-H", target.url()], arguments].concat())
}

/// Runs a scenario, and presses Ctrl-C once the target has had so many requests for a path.
fn interrupt(scenario: &str, target: &Target, path: &str, count: u64) -> Ended {
    let akrida = Akrida::with_scenario(scenario);
    let child = akrida.start(&["-H", target.url(), "-s", "30s"]);
    await_received(target, path, count);
    assert!(Command::new("kill").args(["-INT", &child.id().to_string()]).status().expect("kill").success());
    akrida.wait(child)
}

#[test]
fn hooks_run_once_around_the_users_and_count_nowhere() {
    let target = Target::start(&[]);
    let ended =
        interrupt(&format!("setup: [ {SETUP} ]\nteardown: [ DELETE /fixtures ]\n{USERS}"), &target, "/account", 5);
    assert_eq!((ended.code, ended.total("failures")), (Some(0), 0), "{}", ended.stderr);
    assert_eq!((received(&target, "/token"), received(&target, "/fixtures")), (1, 2));
    assert_eq!(ended.total("http_exchanges") + 3, target.received());
    assert_eq!(statuses(&ended.summary), json!(["succeeded", "succeeded"]));
}

#[test]
fn a_forwarded_signal_counts_once() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario(&format!("setup: [ {SETUP} ]\nteardown: [ DELETE /fixtures ]\n{USERS}"));
    let child = akrida.start(&["-H", target.url()]);
    await_received(&target, "/account", 1);
    // Of two kinds, which the kernel does not merge.
    let both = format!("kill -INT {0} && kill -TERM {0}", child.id());
    assert!(Command::new("sh").args(["-c", &both]).status().expect("sh").success());
    let ended = akrida.wait(child);
    assert_eq!(statuses(&ended.summary), json!(["succeeded", "succeeded"]), "{}", ended.stderr);
}

#[test]
fn a_failed_setup_starts_no_user_and_is_torn_down() {
    for (step, reason) in [
        ("/status/503", "GET /status/503: status was 503"),
        ("{ get: /json, extract: { id: $.nothing } }", "GET /json: cannot extract id: $.nothing found nothing"),
        ("{ fail: 'rejected {{ token }}' }", "rejected ***"),
        ("{ set: { big: \"{{ 'x' * 300000 }}\" } }, stop_user", "its values have 3000"),
    ] {
        let target = Target::start(&[]);
        let scenario = format!("setup: [ {SETUP}, {step}, /echo ]\nteardown: [ DELETE /fixtures ]\n{USERS}");
        let ended = run(&scenario, &target, &["-t", "1m", "--exit-code-on-error", "0"]);
        let message = format!("akrida: the run was not started, since the setup failed: {reason}");
        assert!(ended.code == Some(1) && ended.stderr.contains(&message), "{}", ended.stderr);
        assert_eq!(["/fixtures", "/echo", "/account"].map(|path| received(&target, path)), [2, 0, 0]);
        assert_eq!(ended.summary["run"]["stop_reason"], "setup_failed");
    }
}

#[test]
fn a_setup_ends_at_its_timeout_and_at_ctrl_c_and_the_teardown_has_its_values() {
    let (target, teardown) = (Target::start(&[]), "teardown: [ '/fixtures/{{ fixture }}' ]");
    let ended =
        interrupt(&format!("setup: [ {SETUP}, /echo, {{ wait: 1h }} ]\n{teardown}\n{USERS}"), &target, "/echo", 1);
    assert_eq!(statuses(&ended.summary), json!(["interrupted", "succeeded"]), "{}", ended.stderr);
    let ended = run(&format!("setup: {{ timeout: 50ms, steps: [ {{ wait: 1h }}, {SETUP} ] }}\n{USERS}"), &target, &[]);
    assert!(ended.code == Some(1) && ended.stderr.contains("exceeded its timeout of 50ms"), "{}", ended.stderr);
    assert_eq!(received(&target, "/account"), 0);
}

#[test]
fn a_teardown_follows_an_abort_goes_on_after_a_failure_and_shows_in_every_report() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario(
        "teardown: [ /status/500, { fail: again }, DELETE /fixtures ]
thresholds: [ { expr: 'requests < 2', abort: true, after: 0s } ]
users: { A: { wait_time: 20ms, tasks: { t: / } } }",
    );
    let ended = akrida.run(&["-H", target.url(), "--html", "out.html", "--junit", "out.xml"]);
    assert_eq!((ended.code, received(&target, "/fixtures")), (Some(1), 1), "{}", ended.stderr);
    let failure = "the teardown failed: GET /status/500: status was 500 (and 1 more)";
    assert!(ended.stderr.contains(&format!("thresholds missed: 1 of 1 (requests < 2); {failure}")), "{}", ended.stderr);
    assert_eq!(ended.summary["hooks"]["teardown"]["failure"], failure);
    for report in ["out.html", "out.xml"] {
        assert!(
            std::fs::read_to_string(akrida.directory().join(report)).expect("a report").contains("the teardown failed")
        );
    }
}

#[test]
fn users_read_refreshed_values_and_keep_them_when_a_refresh_fails() {
    let target = Target::start(&[]);
    let scenario = "setup:
  steps: [ { set: { round: 1 } } ]
  refresh:
    every: 1s
    steps: [ { set: { round: '{{ round + 1 }}' } }, { if: '{{ round > 2 }}', then: [ /status/503 ] } ]
users: { A: { wait_time: 20ms, tasks: { t: [ { get: /, name: 'round {{ round }}' } ] } } }";
    // The second failure proves that the first one is recorded.
    let ended = interrupt(scenario, &target, "/status/{code}", 2);
    let names: Vec<_> =
        ended.summary["endpoints"].as_array().expect("a list").iter().map(|line| &line["name"]).collect();
    assert_eq!((ended.code, json!(names)), (Some(0), json!(["round 1", "round 2"])), "{}", ended.stderr);
    assert!(ended.stderr.contains("status was 503; users keep the previous values"), "{}", ended.stderr);
}

#[test]
fn values_are_masked_in_logs_reports_and_debug_output() {
    let target = Target::start(&[]);
    let scenario = format!(
        "setup: [ {SETUP}, {{ log: 'got {{{{ token }}}}' }} ]
users:
  A:
    tasks:
      t:
        - log: 'use {{{{ token }}}}'
        - {{ get: '/?t={{{{ token }}}}', name: 'n {{{{ token }}}}', check: {{ body: {{ contains: '{{{{ token }}}}' }} }} }}
        - fail: 'bad {{{{ token }}}}'
    wait_time: 1m"
    );
    let ended = interrupt(&scenario, &target, "/", 1);
    let all = format!("{}{}", ended.stderr, ended.summary);
    let masked = ["got ***", "use ***", "n ***", "bad ***", "does not contain \"***\""];
    assert!(masked.iter().all(|text| all.contains(text)) && !all.contains(TOKEN), "{all}");
    let debugged = run(&scenario, &target, &["--debug-user"]).stdout;
    assert!(debugged.contains("== setup") && debugged.contains("?t=***") && !debugged.contains(TOKEN), "{debugged}");
    assert!(run(&scenario, &target, &["--debug-user", "--debug-secrets"]).stdout.contains(TOKEN));
}

#[test]
fn hooks_obey_allowed_hosts() {
    let (allowed, other) = (Target::start(&[]), Target::start(&[]));
    let allow = ["--allow-host", allowed.url().trim_start_matches("http://")];
    let rendered = format!("variables: {{ there: '{}' }}\nsetup: [ '{{{{ there }}}}/x' ]", other.url());
    for (hooks, code) in [(format!("teardown: [ 'GET {}/x' ]", other.url()), 2), (rendered, 1)] {
        let ended = run(&format!("{hooks}\nusers: {{ A: {{ tasks: {{ t: / }} }} }}"), &allowed, &allow);
        assert!(ended.code == Some(code) && ended.stderr.contains("host not allowed"), "{}", ended.stderr);
    }
    assert_eq!((allowed.received(), other.received()), (0, 0));
}

#[test]
fn a_change_of_leader_repeats_neither_setup_nor_teardown() {
    let (target, mut cluster) = (Target::start(&[]), Cluster::with_workers(&["worker-1", "worker-2"]));
    let (first, last) = (gate(2), gate(3));
    let scenario = format!("setup: [ {SETUP}, {first} ]\nteardown: [ /echo, {last}, DELETE /fixtures ]\n{USERS}");
    let run = Run::start_by(&cluster.addresses(), &cluster, &target, &scenario, &["-u", "4", "-r", "50", "-s", "30s"]);
    let fail_over = |cluster: &mut Cluster| {
        let old = cluster.leader();
        cluster.kill_master(old);
        cluster.leader_other_than(Some(old));
        cluster.start_master(old);
        open_gate(&target);
    };
    await_received(&target, "/fixtures", 1);
    fail_over(&mut cluster);
    await_received(&target, "/account", 50);
    stop_run(&cluster);
    await_received(&target, "/echo", 1);
    fail_over(&mut cluster);
    let ended = run.end(&cluster);
    assert!(ended.passed(), "{}\n{}", ended.text(), cluster.logs());
    // Two of those for `/fixtures` opened the gates.
    assert_eq!(["/token", "/echo", "/fixtures"].map(|path| received(&target, path)), [1, 1, 4]);
    assert_eq!(ended.exchanges(), 2 * received(&target, "/account"));
    assert_eq!(ended.summary()["incidents"]["audit"], json!({"lost": 0, "doubled": 0}));
    cluster.agreed_state();
    let logs: String = (0..3).map(|at| cluster.master_log(at) + &cluster.worker_log(at % 2)).collect();
    assert!(!format!("{logs}{}", ended.summary()).contains(TOKEN));
}

mod extended {
    use super::*;

    #[test]
    fn a_lost_setup_is_not_repeated_and_a_later_worker_gets_the_values() {
        let options =
            Options { master: "  load_distribution: { rebalance_interval: 1s }\n".to_owned(), ..Options::default() };
        let (target, mut cluster) = (Target::start(&[]), Cluster::start(&options, &["worker-1", "worker-2"]));
        let start = |cluster: &Cluster, more: &str| {
            let teardown = "teardown: [ DELETE /fixtures ]";
            let scenario = format!("setup: [ {SETUP}{more} ]\n{teardown}\n{USERS}");
            Run::start_by(&cluster.addresses(), cluster, &target, &scenario, &["-u", "4", "-r", "50"])
        };
        let run = start(&cluster, ", { wait: 1h }");
        await_received(&target, "/fixtures", 1);
        let lost = usize::from(!cluster.worker_log(0).contains("running the setup"));
        cluster.kill_worker(lost);
        let ended = run.end(&cluster);
        assert!(ended.code() == Some(1) && ended.text().contains("the setup may be incomplete"), "{}", ended.text());
        assert_eq!(["/token", "/fixtures", "/account"].map(|path| received(&target, path)), [1, 2, 0]);

        // The worker of the next setup is replaced by one that joins later, which also runs the teardown.
        let run = start(&cluster, "");
        await_received(&target, "/account", 5);
        cluster.start_worker(lost);
        cluster.await_that("the worker to join", || {
            let workers = cluster.status()?["workers"].to_string();
            (workers.matches("\"running\"").count() == 2).then_some(())
        });
        cluster.end_worker(1 - lost);
        await_requests(&target, 50);
        let ended = run.stop(&cluster);
        assert!(ended.passed(), "{}\n{}", ended.text(), cluster.logs());
        assert_eq!(ended.summary()["hooks"]["teardown"]["worker"], format!("worker-{}", lost + 1));
        assert_eq!(["/token", "/fixtures"].map(|path| received(&target, path)), [2, 4]);
    }
}
