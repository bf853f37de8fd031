//! The flags for the amount of load, its duration, and how the run ends.

use std::time::Duration;

use akrida_api::RunParams;
use akrida_criteria::threshold::Threshold;

use super::gate::{self, GateFlags};
use crate::cli::duration;
use crate::cli::values::{self, Autoquit, Processes};

/// How much load, for how long, and how the run ends.
#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Load")]
pub struct LoadFlags {
    /// Base URL of the target, instead of the scenario's
    #[arg(short = 'H', long, value_name = "URL", value_parser = values::host)]
    pub host: Option<String>,
    /// Peak number of concurrent users [default: 1]
    #[arg(short = 'u', long, value_name = "N", value_parser = values::users, allow_negative_numbers = true)]
    pub users: Option<u64>,
    /// Users to start per second [default: 1]
    #[arg(short = 'r', long, value_name = "RATE", value_parser = values::spawn_rate, allow_negative_numbers = true)]
    pub spawn_rate: Option<f64>,
    /// Start tasks at this rate regardless of response times, such as 200/s or 90/m; --users then limits concurrency
    #[arg(long, value_name = "RATE", value_parser = values::arrival_rate, allow_hyphen_values = true)]
    pub arrival_rate: Option<f64>,
    /// How long to run, from the start, such as 300s, 20m, 1h30m [default: until stopped]
    #[arg(short = 't', long, value_name = "SPAN", value_parser = duration::parse_positive, allow_negative_numbers = true)]
    pub run_time: Option<Duration>,
    /// How long running tasks may take to finish when the run stops [default: 0s]
    #[arg(short = 's', long, value_name = "SPAN", value_parser = duration::parse, allow_negative_numbers = true)]
    pub stop_timeout: Option<Duration>,
    /// Start at once without the web UI, and exit at the end
    #[arg(long)]
    pub headless: bool,
    /// Override 'headless' from a file or a variable
    #[arg(long, hide = true)]
    pub headful: bool,
    /// Start at once, with the web UI
    #[arg(long)]
    pub autostart: bool,
    /// With --autostart: quit this long after the run has ended; -1 to stay [default: -1]
    #[arg(long, value_name = "SECONDS", value_parser = values::autoquit, allow_negative_numbers = true)]
    pub autoquit: Option<Autoquit>,
    /// Reset the statistics when all users have started
    #[arg(long)]
    pub reset_stats: bool,
    /// Request names that the statistics keep apart; further ones count as (other) [default: 1000]
    #[arg(long, value_name = "N", value_parser = values::max_names, allow_negative_numbers = true)]
    pub max_names: Option<u32>,
    /// Event loops for users, or Locust processes; -1 for one for each core [default: -1, for a locustfile 1]
    #[arg(long, value_name = "N", value_parser = values::processes, allow_negative_numbers = true)]
    pub processes: Option<Processes>,
    /// Pass/fail criterion in addition to the scenario's thresholds, such as 'p95 < 300ms'; may be repeated
    #[arg(help_heading = gate::HEADING, long, value_name = "LIMIT", value_parser = values::threshold)]
    pub threshold: Vec<Threshold>,
    /// Whether it passes.
    #[command(flatten)]
    pub gate: GateFlags,
    /// Seed of the users' random values, to repeat those of an earlier run [default: a new one]
    #[arg(long, value_name = "N", value_parser = values::seed, allow_negative_numbers = true)]
    pub seed: Option<u64>,
}

impl LoadFlags {
    /// The parameters of a run with this label.
    pub(crate) fn to_params(&self, profile: Option<String>) -> RunParams {
        let defaults = RunParams::default();
        self.gate.add_to(RunParams {
            users: self.users.unwrap_or(defaults.users),
            spawn_rate_per_s: self.spawn_rate.unwrap_or(defaults.spawn_rate_per_s),
            run_time: self.run_time,
            stop_timeout: self.stop_timeout.unwrap_or(defaults.stop_timeout),
            reset_stats: self.reset_stats,
            profile,
            thresholds: self.threshold.iter().map(ToString::to_string).collect(),
            arrival_rate_per_s: self.arrival_rate,
            max_users: self.arrival_rate.and(self.users),
            max_names: self.max_names,
            seed: self.seed,
            ..defaults
        })
    }
}
