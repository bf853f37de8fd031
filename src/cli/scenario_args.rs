//! The options of `akrida scenarios`, and of the starts that bring no scenario file.

use std::ffi::OsString;
use std::time::Duration;

use akrida_api::RunParams;
use akrida_api::scenarios::scenario_name;

use super::duration;

/// What can be asked of the named scenarios of a cluster.
#[derive(clap::Subcommand, Clone, Debug, PartialEq)]
pub enum ScenariosCommand {
    /// Store a scenario with its files and its load under a name; takes the options of 'run'
    Save {
        /// Its name: letters, digits, '.', '_' and '-'
        #[arg(value_name = "NAME", value_parser = scenario_name)]
        name: String,
        /// Options of a run, such as -f shop.yml -u 100 -t 10m
        #[arg(value_name = "OPTION", allow_hyphen_values = true, trailing_var_arg = true)]
        options: Vec<OsString>,
    },
    /// List the named scenarios
    List {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Show the version, the files, the load and the text of a scenario
    Show {
        /// The name of the scenario
        #[arg(value_name = "NAME", value_parser = scenario_name)]
        name: String,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Run a scenario, and show and judge it here
    Start {
        /// The name of the scenario
        #[arg(value_name = "NAME", value_parser = scenario_name)]
        name: String,
        /// What differs from the saved load
        #[command(flatten)]
        changes: StartChanges,
        /// When it starts, and whether it is followed
        #[command(flatten)]
        turn: Box<TurnArgs>,
    },
    /// Delete a scenario; its runs stay
    Delete {
        /// The name of the scenario
        #[arg(value_name = "NAME", value_parser = scenario_name)]
        name: String,
    },
}

/// What a start by name changes.
#[derive(clap::Args, Clone, Debug, Default, PartialEq)]
pub struct StartChanges {
    /// Peak number of users [default: as saved]
    #[arg(short, long, value_name = "N")]
    pub users: Option<u64>,
    /// Users started per second [default: as saved]
    #[arg(short = 'r', long, value_name = "RATE")]
    pub spawn_rate: Option<f64>,
    /// How long the run lasts [default: as saved]
    #[arg(short = 't', long, value_name = "SPAN", value_parser = duration::parse)]
    pub run_time: Option<Duration>,
    /// Base URL of the target [default: as saved]
    #[arg(short = 'H', long, value_name = "URL")]
    pub host: Option<String>,
    /// Base URL of the old build of a paired run, or "" for none [default: as saved]
    #[arg(long, value_name = "URL")]
    pub against: Option<String>,
    /// Label of the run [default: as saved]
    #[arg(long, value_name = "LABEL")]
    pub profile: Option<String>,
    /// Run on this many workers [default: all that match]
    #[arg(long, value_name = "N", value_parser = super::values::workers)]
    pub workers: Option<u32>,
    /// Run on workers with all these tags only [default: all workers]
    #[arg(long, value_name = "TAG,...", value_delimiter = ',')]
    pub select_workers: Vec<String>,
    /// Fail on a regression against the pinned baseline, or do not compare
    #[arg(long, value_name = "WHICH", value_parser = [RunParams::PINNED, RunParams::NO_BASELINE])]
    pub baseline: Option<String>,
    /// Tolerated regression of a statistic, such as 5% or 0.05
    #[arg(long, value_name = "SHARE", value_parser = super::cluster_args::share)]
    pub tolerance: Option<f64>,
}

/// When a stored scenario starts, and whether its run is followed.
#[derive(clap::Args, Clone, Debug, Default, PartialEq, Eq)]
pub struct TurnArgs {
    /// Wait in the queue if the workers are busy, but no longer than this [default: give up at once]
    #[arg(long, value_name = "SPAN", value_parser = duration::parse)]
    pub wait_for_turn: Option<Duration>,
    /// Print the id of the run and return
    #[arg(long)]
    pub detach: bool,
    /// Print only the summary
    #[arg(long)]
    pub only_summary: bool,
    /// What decides whether the run passes
    #[command(flatten)]
    pub gate: super::GateFlags,
}
