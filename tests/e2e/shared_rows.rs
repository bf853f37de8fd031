//! Every feeder in every kind of load: one machine and three unequal workers must meet the same expectation, by the
//! access log of the target.

use std::fs;
use std::path::Path;

use akrida::target::{TargetOptions, start};
use serde_json::Value;

use crate::support::akrida::Akrida;
use crate::support::cluster::{Cluster, Options};

/// A kind of load, and how many tasks it has if the plan determines that.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Load(&'static str, Option<u64>);

const USERS: u64 = 6;
// With iterations, `for` is the time of a test that has failed.
const PER_USER: Load = Load("{ users: 6, iterations_per_user: 10, for: 2m }", Some(60));
const TOTAL: Load = Load("{ users: 6, iterations: 60, for: 2m }", Some(60));
const TIMED: Load = Load("{ users: 6, for: 2s }", None);
const ARRIVALS: Load = Load("{ arrival_rate: 30/s, for: 2s }", Some(60));
const POISSON: Load = Load("{ arrival_rate: 30/s, for: 2s, distribution: poisson }", None);

#[derive(Clone, Copy, Debug)]
enum Pick {
    Random,
    RoundRobin,
    Unique,
    StopRun,
    Recycle,
}

#[derive(Clone, Copy, Debug)]
struct Cell {
    pick: Pick,
    is_per_user: bool,
    rows: u64,
    load: Load,
}

impl Cell {
    fn new(pick: Pick, rows: u64, load: Load) -> Self {
        Self { pick, is_per_user: false, rows, load }
    }

    /// Each row that is drawn is sent once. Users differ in speed.
    fn scenario(self) -> String {
        let pick = match self.pick {
            Pick::Random => "random",
            Pick::RoundRobin => "round_robin",
            Pick::Unique => "unique",
            Pick::StopRun => "unique, on_exhausted: stop_run",
            Pick::Recycle => "unique, on_exhausted: recycle",
        };
        let send = "'GET /products/{{ rows.id }}'";
        let pause = "{ wait: '{{ 1 + user.index % 3 * 10 }}ms' }";
        let (per, class) = if self.is_per_user {
            ("user", format!("on_start: [ {send} ], tasks: {{ only: [ GET /, {pause} ] }}"))
        } else {
            ("iteration", format!("tasks: {{ only: [ {send}, {pause} ] }}"))
        };
        let load = self.load.0;
        format!(
            "load: {load}\ndata: {{ rows: {{ file: rows.csv, pick: {pick}, per: {per} }} }}\nusers: {{ A: {{ {class} }} }}\n"
        )
    }

    /// Runs it in a directory, and checks what the target got. `run` gives the summary.
    fn check_on(self, workers: u64, directory: &Path, run: impl FnOnce(&[&str]) -> Value) {
        let rows: String = (0..self.rows).map(|row| format!("{row}\n")).collect();
        fs::write(directory.join("rows.csv"), format!("id\n{rows}")).expect("a file");
        let log = tempfile::NamedTempFile::new().expect("a file");
        let options = TargetOptions { workers: 1, access_log: Some(log.path().into()), ..TargetOptions::default() };
        let target = start(options).expect("the target starts");
        let summary = run(&["-H", &target.url(), "-s", "1m"]);
        let mut counts = vec![0; self.rows as usize];
        let log = fs::read_to_string(log).expect("the log");
        for row in log.split(' ').filter_map(|word| word.strip_prefix("/products/")) {
            counts[row.parse::<usize>().expect("a row")] += 1;
        }
        self.check_counts(workers, &counts, &summary);
    }

    fn check_counts(self, workers: u64, counts: &[u64], summary: &Value) {
        let context = format!("{self:?} on {workers}: {counts:?}\n{}", summary["validity"]);
        let sent: u64 = counts.iter().sum();
        let (least, most) = (*counts.iter().min().expect("rows"), *counts.iter().max().expect("rows"));
        // A busy machine may launch too late for the first arrivals.
        let missed = summary["arrivals"]["missed"].as_u64().unwrap_or(0);
        let wanted = if self.is_per_user {
            (self.load == PER_USER).then_some(USERS)
        } else {
            self.load.1.map(|tasks| tasks - missed)
        };
        let has_run_out =
            summary["incidents"]["users_out_of_rows"].is_array() || summary["run"]["stop_reason"] == "data_exhausted";
        let supply = if matches!(self.pick, Pick::Unique | Pick::StopRun) { self.rows } else { u64::MAX };
        assert!(sent > 0 && wanted.is_none_or(|wanted| sent == wanted.min(supply)), "{sent} rows sent: {context}");
        assert!(!has_run_out || sent == supply, "users went without a row: {context}");
        let is_unfinished = summary["run"]["loads"][0]["iterations"]["completed"] != 60;
        assert!(
            has_run_out || ![PER_USER, TOTAL].contains(&self.load) || !is_unfinished,
            "{}: {context}",
            summary["run"]
        );
        let repeats_only_after_all = most <= 1 || least >= 1;
        let follows_slots = self.load == ARRIVALS && !self.is_per_user && missed == 0;
        let holds = match self.pick {
            Pick::Random => sent < 20 || most < sent,
            Pick::Unique | Pick::StopRun => most == 1,
            Pick::Recycle => repeats_only_after_all,
            Pick::RoundRobin if workers == 1 || follows_slots => most - least <= 1,
            // The numbers of a worker that draws more than its share run ahead.
            Pick::RoundRobin if [ARRIVALS, POISSON].contains(&self.load) => sent < 20 || most < sent / 2,
            Pick::RoundRobin if self.load == TIMED && !self.is_per_user => {
                repeats_only_after_all && most - least <= workers
            }
            Pick::RoundRobin => most - least <= 1,
        };
        assert!(holds, "{context}");
    }
}

/// Workers with weights of 1, 3 and 6.
fn unequal_cluster() -> Cluster {
    let workers = [("small", "100m"), ("medium", "300m"), ("large", "600m")];
    let options = Options {
        masters: 1,
        master: "  load_distribution: { strategy: weighted }\n".to_owned(),
        worker: "  resources: { cpu_limit: \"${WEIGHT}\" }\n".to_owned(),
        variables: workers.map(|(name, weight)| [name, "WEIGHT", weight].map(str::to_owned)).to_vec(),
        ..Options::default()
    };
    Cluster::start(&options, &workers.map(|(name, _)| name))
}

fn check(cells: impl IntoIterator<Item = Cell>) {
    let cluster = unequal_cluster();
    for cell in cells {
        let alone = Akrida::with_scenario(&cell.scenario());
        cell.check_on(1, alone.directory(), |arguments| {
            let ended = alone.run(arguments);
            assert_eq!(ended.code, Some(0), "{cell:?}: {}", ended.stderr);
            ended.summary
        });
        fs::write(cluster.directory().join("cell.yml"), cell.scenario()).expect("a file");
        cell.check_on(3, cluster.directory(), |arguments| {
            let mut run = cluster.command(&["run", "--masters", &cluster.addresses(), "-f", "cell.yml"]);
            let output = run.args(["--summary-json", "out.json"]).args(arguments).output().expect("the program starts");
            assert!(output.status.success(), "{cell:?}: {}", String::from_utf8_lossy(&output.stderr));
            serde_json::from_slice(&fs::read(cluster.directory().join("out.json")).expect("a summary")).expect("JSON")
        });
    }
}

#[test]
fn as_many_unique_rows_as_arrivals_serve_them_all() {
    check([Cell::new(Pick::Unique, 60, ARRIVALS)]);
}

#[test]
fn iterations_take_rows_in_turn_and_end_although_users_wait_for_one() {
    check([Cell::new(Pick::RoundRobin, 20, TOTAL), Cell { is_per_user: true, ..Cell::new(Pick::Recycle, 4, TOTAL) }]);
}

mod extended {
    use super::*;

    /// With too few rows and with just enough for iterations, and with too few for users.
    fn check_every_load(pick: Pick) {
        let cells = |load| {
            [
                Cell::new(pick, 20, load),
                Cell::new(pick, 60, load),
                Cell { is_per_user: true, ..Cell::new(pick, 4, load) },
            ]
        };
        check([PER_USER, TOTAL, TIMED, ARRIVALS, POISSON].into_iter().flat_map(cells));
    }

    #[test]
    fn random() {
        check_every_load(Pick::Random);
    }

    #[test]
    fn round_robin() {
        check_every_load(Pick::RoundRobin);
    }

    #[test]
    fn unique() {
        check_every_load(Pick::Unique);
    }

    #[test]
    fn unique_until_the_run_stops() {
        check_every_load(Pick::StopRun);
    }

    #[test]
    fn recycled() {
        check_every_load(Pick::Recycle);
    }
}
