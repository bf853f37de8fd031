//! The options of `akrida drill`.

use std::path::PathBuf;
use std::time::Duration;

use akrida_api::{Drill, MasterUrl, run_id};
use akrida_drill::Goals;
use akrida_drill_runner::local::shipped_balancer::BalancerKind;
use akrida_drill_runner::{DrillCommand, DrillSite};
use akrida_model::ids::RunId;
use clap::builder::{PossibleValuesParser, TypedValueParser};

use super::cluster_args::{MastersArgs, share};
use super::{Environment, duration};

/// What `akrida drill` takes beside the masters.
#[derive(clap::Args, Clone, Debug, PartialEq)]
pub(crate) struct DrillArgs {
    /// Drills to run [default with --local: all but quorum-loss and restore]
    #[arg(value_name = "DRILL", value_parser = drills())]
    drills: Vec<Drill>,
    /// Use a temporary local cluster: three masters, four workers and a counting target
    #[arg(long, conflicts_with = "masters")]
    local: bool,
    /// The run to measure, whose worker kill-worker takes [default: the only active run]
    #[arg(long, value_name = "ID", conflicts_with = "local", value_parser = parse_run)]
    run: Option<RunId>,
    /// Also measure through this load balancer; with --local, nginx or haproxy, which is started
    #[arg(long, value_name = "URL")]
    balancer: Option<String>,
    /// The backup that the restore drill restores [default: a new one]
    #[arg(long, value_name = "FILE")]
    backup: Option<PathBuf>,
    /// Number of rounds
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    rounds: u32,
    /// Write the results as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Write a report with a timeline of each drill
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    /// Write the results as JUnit XML
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// Longest acceptable time without a leader
    #[arg(long, value_name = "SPAN", default_value = "2s", value_parser = duration::parse_positive)]
    leader_within: Duration,
    /// Lowest acceptable load during the drill, as a share of the planned load
    #[arg(long, value_name = "SHARE", default_value = "98%", value_parser = share)]
    load_at_least: f64,
}

fn parse_run(text: &str) -> Result<RunId, String> {
    run_id(text).ok_or_else(|| "expected the id of a run, as `akrida runs list` shows it".to_owned())
}

fn drills() -> impl TypedValueParser<Value = Drill> {
    let names = PossibleValuesParser::new(Drill::ALL.map(Drill::as_str));
    names.try_map(|name| name.parse::<Drill>())
}

impl DrillArgs {
    /// What was asked for; without `--local` the masters are those that were named, or that of this machine.
    pub(crate) fn command(self, masters: &MastersArgs, environment: &Environment) -> Result<DrillCommand, String> {
        let Self { mut drills, local, run, balancer, backup, rounds, json, html, junit, leader_within, load_at_least } =
            self;
        if drills.is_empty() {
            if !local {
                let names: Vec<_> = Drill::ALL.iter().map(|drill| drill.as_str()).collect();
                return Err(format!("specify a drill, or --local; allowed: {}", names.join(", ")));
            }
            drills = Drill::ALL.into_iter().filter(|drill| !Drill::OPTIONAL.contains(drill)).collect();
        }
        if backup.is_some() && !drills.contains(&Drill::Restore) {
            return Err("--backup needs the drill restore".to_owned());
        }
        let site = if local {
            DrillSite::Local(balancer.as_deref().map(parse_local_balancer).transpose()?)
        } else {
            let balancer = balancer.as_deref().map(|url| parse_balancer(url, masters, environment)).transpose()?;
            DrillSite::Cluster { masters: masters.named_or_local(environment)?, balancer }
        };
        let goals = Goals { leader_within, load_at_least };
        let command = DrillCommand { drills, site, run, backup, rounds, json, html, junit, goals };
        match (command.has_faults(), balancer.is_some(), run.is_some()) {
            (false, true, _) => Err("--balancer has no effect on the drill restore".to_owned()),
            (false, _, true) => Err("--run has no effect on the drill restore".to_owned()),
            _ => Ok(command),
        }
    }
}

fn parse_local_balancer(name: &str) -> Result<BalancerKind, String> {
    let kind = BalancerKind::ALL.into_iter().find(|kind| kind.as_str() == name);
    kind.ok_or_else(|| "invalid --balancer; allowed with --local: nginx, haproxy".to_owned())
}

fn parse_balancer(url: &str, masters: &MastersArgs, environment: &Environment) -> Result<MasterUrl, String> {
    let has_path = |place: &str| place.trim_end_matches('/').contains('/');
    if url.split_once("://").is_none_or(|(_, place)| place.rsplit('@').next().is_some_and(has_path)) {
        return Err(
            "invalid --balancer; allowed: a URL without a path, such as https://akrida.example, or with --local nginx or haproxy"
                .to_owned(),
        );
    }
    let url = url.parse().map_err(|message| format!("--balancer: {message}"))?;
    Ok(masters.complete(vec![url], environment)?.swap_remove(0))
}
