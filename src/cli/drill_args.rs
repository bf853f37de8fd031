//! The options of `akrida drill`.

use std::path::PathBuf;
use std::time::Duration;

use akrida_api::{Drill, MasterUrl, run_id};
use akrida_model::ids::RunId;
use clap::builder::{PossibleValuesParser, TypedValueParser};

use super::cluster_args::share;
use super::{Environment, duration};

/// What `akrida drill` takes beside the masters.
#[derive(clap::Args, Clone, Debug, PartialEq)]
pub(crate) struct DrillArgs {
    /// Drills to run [default: all, with --local]
    #[arg(value_name = "DRILL", value_parser = drills())]
    drills: Vec<Drill>,
    /// Use a temporary local cluster: three masters, four workers and a counting target
    #[arg(long, conflicts_with = "masters")]
    local: bool,
    /// The run to measure, whose worker kill-worker takes [default: the only active run]
    #[arg(long, value_name = "ID", conflicts_with = "local", value_parser = parse_run)]
    run: Option<RunId>,
    /// Number of rounds
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    rounds: u32,
    /// Write the results as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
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

/// What `akrida drill` was asked for.
#[derive(Clone, Debug, PartialEq)]
pub struct DrillCommand {
    /// What to do, in this order; at least one.
    pub drills: Vec<Drill>,
    /// To which cluster: its masters; one on this machine alone if `None`.
    pub masters: Option<Vec<MasterUrl>>,
    /// The run to measure; the only active one if `None`.
    pub run: Option<RunId>,
    /// Number of rounds.
    pub rounds: u32,
    /// Where the results go as JSON.
    pub json: Option<PathBuf>,
    /// Longest acceptable time without a leader.
    pub leader_within: Duration,
    /// Least load that is good enough, as a share of the plan.
    pub load_at_least: f64,
}

impl DrillArgs {
    /// What was asked for; without `--local` the masters are those that were named, or that of this machine.
    pub(crate) fn command(
        self,
        masters: &super::cluster_args::MastersArgs,
        environment: &Environment,
    ) -> Result<DrillCommand, String> {
        let Self { mut drills, local, run, rounds, json, leader_within, load_at_least } = self;
        if drills.is_empty() {
            if !local {
                let names: Vec<_> = Drill::ALL.iter().map(|drill| drill.as_str()).collect();
                return Err(format!("specify a drill, or --local; allowed: {}", names.join(", ")));
            }
            drills = Drill::ALL.to_vec();
        }
        let masters = if local { None } else { Some(masters.named_or_local(environment)?) };
        Ok(DrillCommand { drills, masters, run, rounds, json, leader_within, load_at_least })
    }
}
