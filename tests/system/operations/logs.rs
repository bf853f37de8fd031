//! Log files of real masters and workers.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use super::{MONITORING, SCENARIO, metrics, run, text, value};
use crate::support::akrida::Akrida;
use crate::support::cluster::{Cluster, Options};
use crate::support::prometheus::shipped;
use crate::support::target::Target;
use crate::support::waiting::gets_to;

/// A header that no log may show.
const TOKEN: &str = "a-token-of-the-tests";

/// What masters and workers know each other by (`support::cluster`).
const SECRET: &str = "a-secret-of-the-tests";

fn logging(name: &str) -> String {
    format!(
        "{MONITORING}  logging: {{ level: debug, format: json, file: logs/here/{name}.log, max_size: 1KB, \
         backup_count: 1000 }}\n"
    )
}

#[test]
fn a_stranger_that_speaks_no_http_leaves_no_error_in_the_log() {
    let cluster = Cluster::start(&Options { masters: 1, ..Options::default() }, &[]);
    let url = cluster.url(0);
    let mut stranger = TcpStream::connect(url.trim_start_matches("http://")).expect("the web port");
    stranger.write_all(b"\x16\x03\x01 no HTTP\r\n\r\n").expect("it listens");
    let mut answer = Vec::new();
    // To its end, when all is logged that will be. It may be reset then.
    let _ = stranger.read_to_end(&mut answer);
    assert!(answer.starts_with(b"HTTP/1.1 400"), "{}", String::from_utf8_lossy(&answer));
    let log = cluster.master_log(0);
    assert!(log.contains("this master is the leader") && !log.contains("stream error"), "{log}");
}

#[test]
fn a_hangup_does_not_end_a_service() {
    let cluster = Cluster::start(&Options { masters: 1, ..Options::default() }, &[]);
    cluster.hang_up_master(0);
    cluster.await_that("a word about it", || cluster.master_log(0).contains("SIGHUP does not reload").then_some(()));
    assert!(cluster.try_get(0, "/api/v1/runs").is_some(), "{}", cluster.logs());
}

#[test]
fn a_leader_logs_why_it_transfers_its_leadership() {
    let cluster = Cluster::with_workers(&[]);
    let to = cluster.name((cluster.leader() + 1) % 3);
    cluster.operated(&["transfer", to]);
    let line = format!(r#"transfers its leadership to="{to}" reason="an operator asked for it""#);
    cluster.await_that("the reason", || cluster.logs().contains(&line).then_some(()));
}

#[test]
fn each_master_logs_what_came_of_every_run_and_who_asked_for_it() {
    let target = Target::start(&[]);
    let options = Options { login: Some("ann:a secret of ann".to_owned()), ..Options::default() };
    let mut cluster = Cluster::start(&options, &["worker-1"]);
    // The next one begins before anybody has looked for long at the end of the last.
    for _ in 0..3 {
        let output = run(&cluster, &target, &["-u", "2", "-t", "2s", "--exit-code-on-error", "0"]).output();
        assert!(output.expect("it ends").status.success(), "{}", cluster.logs());
    }
    let runs = cluster.try_get(0, "/api/v1/runs").expect("an answer").json();
    let runs = runs.as_array().expect("a list");
    assert_eq!(runs.len(), 3);
    for (master, run) in (0..3).flat_map(|master| runs.iter().map(move |run| (master, run))) {
        let id = run["id"].as_str().expect("an id");
        let ended = format!("the run has ended run={id} ");
        let line = cluster.await_that(&ended, || {
            let log = cluster.master_log(master);
            log.lines().find(|line| line.contains(&ended)).map(str::to_owned)
        });
        let figures = format!(" requests={} failures={} ", run["requests"], run["failures"]);
        assert!(line.contains(&figures) && line.contains("reason=\"run_time\""), "{line}");
        let asked = format!("POST /api/v1/runs {id}: scenario.yml, 2 users who=ann from=127.0.0.1");
        let log = cluster.master_log(master);
        assert_eq!([&asked, &ended].map(|text| log.matches(text.as_str()).count()), [1, 1], "{log}");
    }
    let done = format!("this worker has finished its part of the run run={}", runs[0]["id"].as_str().expect("an id"));
    cluster.await_that(&done, || cluster.worker_log(0).contains(&done).then_some(()));
    let shown = cluster.try_get(0, "/logs").expect("an answer").text().to_owned();
    assert!(shown.contains("the run has ended") && !shown.contains("who=ann"), "viewers see it: {shown}");

    let begun = |cluster: &Cluster| cluster.master_log(0).matches("a run is active run=").count();
    let before = begun(&cluster);
    cluster.kill_master(0);
    cluster.start_master(0);
    cluster.agreed_state();
    assert_eq!(begun(&cluster), before, "it applies its log anew: {}", cluster.master_log(0));
}

#[test]
fn no_line_is_lost_when_files_are_put_aside_and_none_tells_a_secret() {
    let target = Target::start(&[]);
    let options = Options { masters: 1, master: logging("master"), worker: logging("worker"), ..Options::default() };
    let mut cluster = Cluster::start(&options, &["worker-1"]);
    let directory = cluster.directory().join("logs/here");
    let header = format!("Authorization: \"Bearer {TOKEN}\"");
    let mut run = run(&cluster, &target, &["-u", "2", "-t", "2s", "--exit-code-on-error", "0"]);
    let scenario = format!("users: {{ V: {{ tasks: {{ t: [ {{ get: /, headers: {{ {header} }} }} ] }} }} }}\n");
    fs::write(cluster.directory().join("scenario.yml"), scenario).expect("a file");
    let output = run.output().expect("it ends");
    assert!(output.status.success(), "{}\n{}", text(&output), cluster.logs());
    assert!(target.received() > 0);

    // Somebody moves the file away and wants a new one.
    fs::rename(directory.join("master.log"), directory.join("master.log.moved")).expect("it is there");
    cluster.hang_up_master(0);
    cluster.await_that("a new log file", || {
        fs::read_to_string(directory.join("master.log")).ok()?.contains("reopened the log file").then_some(())
    });
    let urls = [cluster.watched_master(0)[0].clone(), cluster.watched_worker(0)[0].clone()];
    let told = urls.map(|url| {
        let metrics = metrics(&url);
        assert_eq!(value(&metrics, "locust_log_lines_lost_total"), Some(0.0));
        value(&metrics, "locust_log_lines_total").expect("a counter") as usize
    });
    assert_eq!((cluster.end_worker(0), cluster.end_master(0)), (Some(0), Some(0)));
    let mapping = fs::read(shipped().join("filebeat/index-template.json")).expect("a shipped file");
    let mapping: Value = serde_json::from_slice(&mapping).expect("JSON");
    for (name, told) in ["master.log", "worker.log"].into_iter().zip(told) {
        let lines = all_lines(&directory, name);
        assert!(lines.len() >= told && told > 2, "{name}: {} of {told}", lines.len());
        assert!(directory.join(format!("{name}.1")).exists(), "{name} was never put aside");
        let mut of_run = 0;
        for line in &lines {
            let object: Value = serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"));
            for key in ["@timestamp", "log.level", "message", "ecs.version", "service.node.name"] {
                assert!(object[key].is_string(), "{key} in {line}");
            }
            for key in object.as_object().expect("an object").keys() {
                assert!(is_mapped(&mapping["template"]["mappings"], key), "{key} is in no index: {line}");
            }
            for secret in [TOKEN, SECRET] {
                assert!(!line.contains(secret), "{line}");
            }
            of_run += usize::from(object["labels"]["run"].is_string());
        }
        assert!(of_run > 0, "no line of {name} says of which run it is");
    }
    assert_eq!(cluster.master_log(0), "", "nothing goes to standard error");
}

#[test]
fn a_run_goes_on_when_its_log_file_was_moved_away() {
    let (target, akrida) = (Target::start(&[]), Akrida::with_scenario(SCENARIO));
    let log = akrida.directory().join("run.log");
    let arguments = ["-H", target.url(), "-t", "60s", "--exit-code-on-error", "0", "--logfile", "run.log"];
    let mut run = akrida.start(&arguments);
    let id = Pid::from_raw(run.id().cast_signed());
    let send = |signal| kill(id, signal).expect("a process of ours");
    assert!(gets_to(&mut run, || target.received() > 0), "it has ended");
    fs::rename(&log, log.with_extension("1")).expect("it is there");
    send(Signal::SIGHUP);
    let is_new = || fs::read_to_string(&log).is_ok_and(|text| text.contains("reopened the log file"));
    assert!(gets_to(&mut run, is_new), "it has ended");
    send(Signal::SIGTERM);
    let ended = akrida.wait(run);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert!(ended.total("requests") > 0, "{}", ended.stderr);
}

/// Whether the index has a field of this name, whose parts are objects.
fn is_mapped(mapping: &Value, name: &str) -> bool {
    let field = name.split('.').try_fold(mapping, |within, part| within["properties"].get(part));
    field.is_some_and(|field| field["type"].is_string())
}

/// The lines of a log and of all that was put aside of it.
fn all_lines(directory: &Path, name: &str) -> Vec<String> {
    let files = fs::read_dir(directory).expect("a folder").map(|entry| entry.expect("an entry").path());
    let of_log = files.filter(|file| file.file_name().is_some_and(|file| file.to_string_lossy().starts_with(name)));
    let texts = of_log.map(|file| fs::read_to_string(file).expect("text"));
    texts.flat_map(|text| text.lines().map(str::to_owned).collect::<Vec<_>>()).collect()
}

#[test]
fn a_full_disk_for_logs_ends_nothing() {
    let target = Target::start(&[]);
    let full = format!("{MONITORING}  logging: {{ level: debug, file: /dev/full, max_size: 1KB }}\n");
    let options = Options { masters: 1, master: full.clone(), worker: full, ..Options::default() };
    let cluster = Cluster::start(&options, &["worker-1"]);
    let output =
        run(&cluster, &target, &["-u", "2", "-t", "2s", "--exit-code-on-error", "0"]).output().expect("it ends");
    assert!(output.status.success(), "{}\n{}", text(&output), cluster.logs());
    for url in [&cluster.watched_master(0)[0], &cluster.watched_worker(0)[0]] {
        let lost = value(&metrics(url), "locust_log_lines_lost_total").expect("a counter");
        assert!(lost > 0.0, "{url}");
    }
}
