//! Where each option of a run applies, and the notice for one that does not.
//!
//! What depends on a value, such as `--spawn-rate` with arrivals, is decided where that is known, and worded by [`ignore`].

use akrida_notice::{Code, Notice, Notices};

use self::Kind::{K6, Locustfile, Scenario};
use self::Mode::{Bridge, Client, Detached, Headless, Keeping, Master, Saving, WebUi, Worker};
use crate::given_options::GivenOptions;

/// What a process does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// A run on one machine, without the web UI.
    Headless,
    /// One machine with the web UI.
    WebUi,
    Master,
    Worker,
    Bridge,
    /// `akrida run`, which follows its run.
    Client,
    /// `akrida run --detach`.
    Detached,
    /// `akrida scenarios save`, which stores a test with its load and its gate.
    Saving,
    /// `akrida run --keep-scenario`, which stores only the test.
    Keeping,
}

/// A kind of test. Users in Rust count as a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Scenario,
    Locustfile,
    K6,
}

impl Kind {
    pub const ALL: &[Self] = &[Scenario, Locustfile, K6];
}

const EVERYWHERE: &[Mode] = &[Headless, WebUi, Master, Worker, Bridge, Client, Detached, Saving, Keeping];
/// Where a test is read.
const OF_TESTS: &[Mode] = &[Headless, WebUi, Master, Client, Detached, Saving, Keeping];
/// Where a run is defined.
const OF_RUNS: &[Mode] = &[Headless, WebUi, Master, Client, Detached, Saving];
/// Where users run.
const OF_USERS: &[Mode] = &[Headless, WebUi, Worker];
/// Where a run is followed to its end.
const OF_REPORTS: &[Mode] = &[Headless, WebUi, Master, Client];
const ALL_BUT_BRIDGE: &[Mode] = &[Headless, WebUi, Master, Worker, Client, Detached, Saving, Keeping];
const ALL_BUT_K6: &[Kind] = &[Scenario, Locustfile];

const ON_EACH_WORKER: &str = "give it to each worker that runs users";
const WITH_THE_RUN: &str = "give it to the command that starts the run";
const BY_EXPORT: &str = "'akrida runs export' writes the reports of a run";

/// Options that apply in these modes, to these kinds of test. An option with several rows applies where any of them does.
struct Row {
    options: &'static str,
    modes: &'static [Mode],
    kinds: &'static [Kind],
    /// Whether it may be meant for another process: a file or a variable is there for whatever runs on a host, and Locust's
    /// workers get the command line of their master.
    is_shared: bool,
    /// What to do in another mode.
    hint: &'static str,
}

const fn own(modes: &'static [Mode], kinds: &'static [Kind], hint: &'static str, options: &'static str) -> Row {
    Row { options, modes, kinds, is_shared: false, hint }
}

const fn shared(modes: &'static [Mode], kinds: &'static [Kind], hint: &'static str, options: &'static str) -> Row {
    Row { is_shared: true, ..own(modes, kinds, hint, options) }
}

#[rustfmt::skip]
const TABLE: &[Row] = &[
    own(EVERYWHERE, Kind::ALL, "", "config loglevel log-format logfile skip-log-setup master worker headful \
        enable-rebalancing no-samples slave expect-slaves legacy-ui"),
    own(OF_TESTS, Kind::ALL, "", "locustfile list show-task-ratio show-task-ratio-json debug-user debug-secrets debug-body"),
    own(&[Worker, Bridge], &[Locustfile], "", "locustfile"),
    shared(ALL_BUT_BRIDGE, &[Locustfile], "", "python"),
    shared(ALL_BUT_BRIDGE, &[K6], "", "k6"),
    own(ALL_BUT_BRIDGE, &[Locustfile], "", "locust-client"),
    own(&[Master, Client, Detached, Saving, Keeping], &[Locustfile], "", "project"),
    own(OF_TESTS, &[K6], WITH_THE_RUN, "env"),
    shared(OF_TESTS, Kind::ALL, WITH_THE_RUN, "user-classes tags exclude-tags equal-weights config-users host"),
    shared(OF_RUNS, Kind::ALL, WITH_THE_RUN, "users spawn-rate run-time reset-stats profile exit-code-on-error"),
    // Such a test is stored with what it makes of them.
    shared(&[Keeping], &[Locustfile, K6], "", "users spawn-rate run-time"),
    shared(OF_TESTS, Kind::ALL, "", "headless only-summary print-stats"),
    shared(OF_RUNS, ALL_BUT_K6, WITH_THE_RUN, "stop-timeout"),
    shared(OF_RUNS, Kind::ALL, WITH_THE_RUN, "arrival-rate max-names seed threshold fail-on-invalid strict accept-gap \
        fail-on baseline tolerance higher-is-better ignore observe observe-url"),
    own(OF_TESTS, Kind::ALL, WITH_THE_RUN, "against"),
    own(OF_RUNS, ALL_BUT_K6, WITH_THE_RUN, "trace-context trace-sampled trace-url"),
    shared(OF_REPORTS, Kind::ALL, BY_EXPORT, "csv csv-full-history html json json-file summary-json junit markdown"),
    own(OF_REPORTS, Kind::ALL, "masters with --otlp export the metrics of detached runs", "otlp"),
    shared(OF_USERS, Kind::ALL, ON_EACH_WORKER, "processes"),
    shared(OF_USERS, &[Locustfile], ON_EACH_WORKER, "otel"),
    own(OF_USERS, Kind::ALL, ON_EACH_WORKER, "allow-host resolve unix-socket"),
    own(OF_USERS, &[Scenario, K6], ON_EACH_WORKER, "insecure cacert"),
    own(OF_USERS, &[Scenario], ON_EACH_WORKER, "client-cert client-key"),
    own(OF_USERS, ALL_BUT_K6, ON_EACH_WORKER, "request-log request-log-lines"),
    own(OF_USERS, ALL_BUT_K6, "give it to each worker, or give a scenario `connection: { dns: ... }`", "dns"),
    shared(&[WebUi, Master], Kind::ALL, "", "autostart autoquit web-host web-host-display-name web-port web-base-path \
        class-picker build-path tls-cert tls-key web-login web-auth data-dir"),
    shared(&[WebUi, Master, Worker, Bridge], Kind::ALL, "", "metrics-port health-check-port"),
    shared(&[Master], Kind::ALL, "", "node master-bind-host master-bind-port"),
    shared(&[Master, Client, Detached], Kind::ALL, "", "expect-workers expect-workers-max-wait"),
    shared(&[Worker, Bridge], Kind::ALL, "", "master-host master-port node-id worker-tags listen"),
    own(&[Worker], &[Locustfile], "give it to each worker with -f -", "install-requirements"),
    own(&[Client, Detached, Saving, Keeping], Kind::ALL, "", "masters token masters-ca detach keep-scenario"),
    own(&[Client, Detached], Kind::ALL, "give it with each start", "select-workers on-worker-loss workers wait-for-turn"),
];

fn find_rows(key: &str) -> impl Iterator<Item = &'static Row> + Clone {
    TABLE.iter().filter(move |row| row.options.split(' ').any(|option| option == key))
}

/// Whether the table has this option.
#[must_use]
pub fn has_row(key: &str) -> bool {
    find_rows(key).next().is_some()
}

/// Whether an option applies in a mode, to any kind of test.
#[must_use]
pub fn applies_in(key: &str, mode: Mode) -> bool {
    find_rows(key).any(|row| row.modes.contains(&mode))
}

/// The notice for an option without effect, such as `ignore("users", "with a load shape")`.
#[must_use]
pub fn ignore(key: &str, when: &str) -> Notice {
    let name = if key == "user-classes" { "USER_CLASS".to_owned() } else { format!("--{key}") };
    Notice::new(Code::OptionIgnored, format!("{name} has no effect {when}")).about(name)
}

/// The given options that have no effect on a process, which may run these kinds of test.
#[must_use]
pub fn find_ignored(given: &GivenOptions, mode: Mode, kinds: &[Kind]) -> Notices {
    let has_masters_words = mode == Worker && kinds.contains(&Locustfile);
    let describe = |(key, is_typed)| {
        let first = find_rows(key).next().filter(|row| !row.is_shared || (is_typed && !has_masters_words))?;
        let has_kind = |row: &Row| row.kinds.iter().any(|kind| kinds.contains(kind));
        let mut of_mode = find_rows(key).filter(|row| row.modes.contains(&mode));
        if of_mode.clone().any(has_kind) {
            return None;
        }
        Some(match of_mode.next().filter(|_| !find_rows(key).any(has_kind)) {
            Some(row) => ignore(key, describe_kinds(row, kinds)),
            None if first.hint.is_empty() => ignore(key, describe_mode(key, mode)),
            None => ignore(key, &format!("{}: {}", describe_mode(key, mode), first.hint)),
        })
    };
    given.iter().filter_map(describe).collect()
}

/// The same for one run of a process that may run other kinds, too: those that a scenario would heed, and this kind not.
#[must_use]
pub fn find_unsupported(given: &GivenOptions, kind: Kind) -> Notices {
    let is_unsupported = |row: &&Row| row.kinds.contains(&Scenario) && !row.kinds.contains(&kind);
    let describe = |(key, _)| find_rows(key).find(is_unsupported).map(|row| ignore(key, describe_kinds(row, &[kind])));
    given.iter().filter_map(describe).collect()
}

fn describe_mode(key: &str, mode: Mode) -> &'static str {
    match mode {
        Headless if applies_in(key, WebUi) => "with --headless",
        Headless | WebUi => "on one machine",
        Master => "on a master",
        Worker => "on a worker",
        Bridge => "on a bridge",
        Detached if applies_in(key, Client) => "with --detach",
        Client | Detached => "with 'akrida run'",
        Saving => "on a saved scenario",
        Keeping => "with --keep-scenario",
    }
}

fn describe_kinds(row: &Row, running: &[Kind]) -> &'static str {
    match row.kinds {
        [Locustfile] => "without a locustfile",
        [K6] => "without a k6 script",
        _ if running.contains(&Locustfile) => "on the requests of a locustfile",
        _ => "on a k6 script",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find(key: &str, is_typed: bool, mode: Mode, kinds: &[Kind]) -> Vec<String> {
        let mut given = GivenOptions::default();
        given.add(key, is_typed);
        find_ignored(&given, mode, kinds).to_texts()
    }

    #[test]
    fn every_mode_says_the_same_of_an_option_of_another_kind() {
        for mode in OF_RUNS {
            assert_eq!(find("env", true, *mode, &[Scenario]), ["--env has no effect without a k6 script"]);
            assert_eq!(find("env", true, *mode, &[K6]), [""; 0]);
            assert_eq!(
                find("locust-client", true, *mode, &[K6]),
                ["--locust-client has no effect without a locustfile"]
            );
        }
    }

    #[test]
    fn an_option_of_another_mode_says_where_it_belongs() {
        let text = "--resolve has no effect with 'akrida run': give it to each worker that runs users";
        assert_eq!(find("resolve", false, Client, &[Scenario]), [text]);
        assert!(find("junit", true, Detached, &[Scenario])[0].starts_with("--junit has no effect with --detach: "));
    }

    #[test]
    fn a_locustfile_has_its_own_tls_settings() {
        for key in ["insecure", "cacert", "client-cert", "client-key"] {
            let text = format!("--{key} has no effect on the requests of a locustfile");
            assert_eq!(find(key, true, Headless, &[Locustfile]), [text]);
            assert_eq!(find(key, true, Headless, &[Scenario]), [""; 0]);
        }
        assert_eq!(find("client-cert", true, Headless, &[K6]), ["--client-cert has no effect on a k6 script"]);
    }

    #[test]
    fn a_kept_scenario_has_no_gate() {
        for key in ["fail-on", "strict", "threshold", "users"] {
            assert!(find(key, true, Keeping, &[Scenario])[0].contains("has no effect with --keep-scenario"), "{key}");
            assert_eq!(find(key, true, Saving, &[Scenario]), [""; 0]);
        }
        assert_eq!(find("tags", true, Keeping, &[Scenario]), [""; 0]);
    }

    #[test]
    fn what_may_be_meant_for_another_process_is_quiet() {
        assert_eq!(find("metrics-port", true, Headless, &[Scenario]), ["--metrics-port has no effect with --headless"]);
        assert_eq!(find("metrics-port", false, Headless, &[Scenario]), [""; 0]);
        assert_eq!(find("users", true, Worker, &[Scenario, Locustfile]), [""; 0]);
        assert_eq!(find("users", true, Worker, &[Scenario]).len(), 1);
    }

    #[test]
    fn a_worker_of_all_kinds_names_only_what_this_run_cannot_have() {
        let given = GivenOptions::from_iter(["python", "dns", "insecure"]);
        assert_eq!(find_ignored(&given, Worker, Kind::ALL), Notices::default());
        assert_eq!(find_unsupported(&given, K6).to_texts(), ["--dns has no effect on a k6 script"]);
    }
}
