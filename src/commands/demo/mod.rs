//! `akrida demo`: three masters, two workers and a target on loopback, with nothing configured. The leader is killed
//! half-way, and the result is held against what the target counted. For an operator who watches it on a terminal, the
//! pages stay until Ctrl-C.

mod failover;
mod pages;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;

use akrida_client::{ClusterClient, RetryPolicy};
use akrida_cluster::exit::Exit;
use akrida_drill_runner::local::cluster::{Layout, LocalCluster, scenario_for};
use akrida_kind::bundle_file::no_large_files;
use akrida_kind::logging;
use akrida_kind::options::RunOptions;
use akrida_os::shutdown::unless_interrupted;
use akrida_os::stdio::print_to_stderr;
use akrida_report::live::LogLines;
use akrida_results::view::RunView;
use akrida_run::kinds;
use akrida_target_server::{TargetOptions, start};
use anyhow::bail;

use self::failover::Failover;
use self::pages::Pages;
use super::run;
use crate::cli::{self, Environment, Invocation};

/// What the demo's users do; its host is the built-in target.
const SCENARIO: &str = include_str!("scenario.yml");

/// Users of the demo.
const USERS: &str = "50";

/// How long the demo lasts.
const RUN_TIME: &str = "15s";

/// Time that the target takes to answer.
const LATENCY: &str = "normal 20ms 6ms";

/// Starts a target and a cluster, loads the one with the other, kills the leader, and shows the result beside what the
/// target counted.
pub(super) fn run() -> anyhow::Result<Exit> {
    let options = options()?;
    logging::start(&options.log, LogLines)?;
    actix_rt::System::new().block_on(async {
        let target = start(TargetOptions { latency: LATENCY.parse()?, workers: 1, ..TargetOptions::default() })?;
        let layout = Layout { masters: 3, workers: 2, master: "", worker: "", has_login: false };
        let cluster = Rc::new(unless_interrupted(LocalCluster::start(layout)).await?);
        print_to_stderr(&format!(
            "{USERS} users on two workers against the built-in target at {} for {RUN_TIME}; three masters, of which the \
             leader is killed half-way\n",
            target.url()
        ));
        let pages = Pages::from_cluster(&cluster).await?;
        if let Some(pages) = &pages {
            print_to_stderr(&pages.invitation());
        }
        print_to_stderr("\n");
        let bundle = Arc::new(scenario_for("demo.yml", SCENARIO, &target.url()));
        let scenario = kinds::unpack(&bundle, &no_large_files())?;
        let client = Rc::new(ClusterClient::new(cluster.masters(), RetryPolicy::default()));
        let failover = actix_rt::spawn(Failover::watch(Rc::clone(&cluster), target.counter()));
        let request = run::start_run(&options, bundle);
        let test = kinds::for_file(&options.scenario).create_test();
        let ended = run::run_scenario(client, &request, &[], (&test, &scenario, None), &options).await;
        failover.abort();
        let failover = failover.await.ok().transpose()?;
        let counted = target.stop().await.received;
        let ended = ended?;
        let Some(view) = ended.view else { return Ok(ended.exit) };
        if let Some(failover) = failover {
            print_to_stderr(&format!("\n{failover}\n"));
        }
        let agree = compare(&view, counted);
        if let Some(pages) = pages.filter(|_| !ended.is_stopped_from_here) {
            print_to_stderr(&pages.describe_exit());
            pages.stay().await;
        }
        Ok(if agree { ended.exit } else { Exit::Failed { code: 1 } })
    })
}

/// Prints and returns whether the report's request count matches the target's.
fn compare(view: &RunView, counted: u64) -> bool {
    let reported = view.http_exchanges;
    let agree = (reported..=reported + view.interrupted).contains(&counted);
    let verdict = if agree { "they agree" } else { "THEY DIFFER" };
    print_to_stderr(&format!("The target counted {counted} requests, the report has {reported}: {verdict}.\n"));
    agree
}

/// The options as if they had been typed; variables and files of the environment do not matter to the demo.
fn options() -> anyhow::Result<Box<RunOptions>> {
    let typed = ["akrida", "-f", "demo.yml", "--headless", "--processes", "1", "-u", USERS, "-r", "25", "-t", RUN_TIME];
    match cli::parse(typed.map(OsString::from), &surroundings()) {
        Ok(Invocation::Run(mut options)) => {
            // An operator may stop the run from the web UI.
            options.params.may_be_stopped = true;
            Ok(options)
        }
        Ok(_) => bail!("the demo's options do not ask for a run"),
        Err(error) => bail!("the demo's options are wrong: {}", error.text()),
    }
}

fn surroundings() -> Environment {
    Environment {
        variables: BTreeMap::new(),
        home: None,
        current_dir: PathBuf::from("/dev/null"),
        cores: NonZeroUsize::MIN,
        host_name: "demo".to_owned(),
        process_id: 0,
        data_root: PathBuf::from("/dev/null"),
        is_named_locust: false,
    }
}

#[cfg(test)]
mod tests {
    use akrida_model::stop_reason::StopReason;
    use akrida_results::verdict::evaluate;

    use super::*;

    #[test]
    fn a_demo_that_is_stopped_on_its_pages_has_not_failed() {
        let mut view = RunView::before_the_first();
        (view.run.stop_reason, view.run.run_time_s) = (Some(StopReason::Requested), Some(15.0));
        view.run.ended_unix_ms = Some(4_700);
        let options = options().expect("they are right");
        assert!(evaluate(&view, &options.params.to_gate(), None).has_passed());
    }
}
