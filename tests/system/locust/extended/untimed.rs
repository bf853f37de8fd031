//! Requests without a response time are reported as Locust reports them.

use std::fs;
use std::process::Command;

use serde_json::Value;

use crate::system::locust::locustfiles::{run, with_locustfile};
use crate::system::locust::python_locust::environment;

const LOCUSTFILE: &str = r#"
from locust import User, events, task


class Listener(User):
    @task
    def listen(self):
        for name, ms, error in [("mixed", 400, None), ("mixed", None, "lost"), ("mixed", None, None)] * 2:
            events.request.fire(request_type="WS", name=name, response_time=ms, response_length=6, exception=error)
        for error in [None, None, "lost"]:
            events.request.fire(request_type="WS", name="pushed", response_time=None, response_length=3, exception=error)
        self.environment.runner.quit()
"#;

/// Locust's own CSV file lacks the last second of a run.
const FINAL_CSV: &str = r#"
import csv

from locust import events, stats


@events.quitting.add_listener
def write(environment, **_):
    with open("theirs_stats.csv", "w") as file:
        stats.StatsCSV(environment, stats.PERCENTILES_TO_REPORT).requests_csv(csv.writer(file))
"#;

#[test]
fn csv_and_json_equal_those_of_locust() {
    let akrida = with_locustfile(LOCUSTFILE);
    let ended = run(&akrida, &["--csv", "ours", "--json-file", "ours"]);
    fs::write(akrida.directory().join("final_csv.py"), FINAL_CSV).unwrap();
    let mut locust = Command::new(environment().join("bin/locust"));
    locust
        .args(["-f", "locustfile.py,final_csv.py", "--headless", "--json-file", "theirs"])
        .current_dir(akrida.directory());
    assert_eq!(ended.code, locust.output().unwrap().status.code(), "{}", ended.stderr);

    let read = |name: String| fs::read_to_string(akrida.directory().join(name)).unwrap();
    let rows = |prefix: &str| -> Vec<Vec<Option<f64>>> {
        let is_rate = |column: usize| [9, 10].contains(&column);
        let figures = |line: &str| {
            line.split(',').enumerate().filter(|(at, _)| !is_rate(*at)).map(|(_, cell)| cell.parse().ok()).collect()
        };
        read(format!("{prefix}_stats.csv")).lines().skip(1).map(figures).collect()
    };
    assert_eq!(rows("ours").len(), 3);
    assert_eq!(rows("ours"), rows("theirs"));

    let entries = |prefix: &str| -> Vec<[Option<f64>; 5]> {
        let keys = ["num_requests", "num_none_requests", "num_failures", "total_response_time", "min_response_time"];
        let entries: Vec<Value> = serde_json::from_str(&read(format!("{prefix}.json"))).unwrap();
        entries.iter().map(|entry| keys.map(|key| entry[key].as_f64())).collect()
    };
    assert_eq!(entries("ours"), entries("theirs"));
}
