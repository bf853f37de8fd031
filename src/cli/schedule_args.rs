//! The options of `akrida schedules`.

use std::time::Duration;

use akrida_api::scenarios::scenario_name;
use akrida_api::schedules::schedule_name;

use super::{StartChanges, duration};

/// What can be asked of the schedules of a cluster.
#[derive(clap::Subcommand, Clone, Debug, PartialEq)]
pub enum SchedulesCommand {
    /// Start a named scenario at regular times
    Add(Box<AddScheduleArgs>),
    /// List the schedules, with their next and last occurrences
    List {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Skip the occurrences of a schedule until it is resumed
    Pause {
        /// The name of the schedule
        #[arg(value_name = "NAME", value_parser = schedule_name)]
        name: String,
    },
    /// Resume a paused schedule
    Resume {
        /// The name of the schedule
        #[arg(value_name = "NAME", value_parser = schedule_name)]
        name: String,
    },
    /// Delete a schedule; its runs stay
    Delete {
        /// The name of the schedule
        #[arg(value_name = "NAME", value_parser = schedule_name)]
        name: String,
    },
}

/// A new schedule.
#[derive(clap::Args, Clone, Debug, PartialEq)]
pub struct AddScheduleArgs {
    /// Its name: letters, digits, '.', '_' and '-'
    #[arg(value_name = "NAME", value_parser = schedule_name)]
    pub name: String,
    /// The named scenario
    #[arg(long, value_name = "NAME", value_parser = scenario_name)]
    pub scenario: String,
    /// Minute, hour, day, month and weekday, as in a crontab
    #[arg(long, value_name = "EXPRESSION")]
    pub cron: String,
    /// Time zone of the expression, such as Europe/Berlin [default: UTC]
    #[arg(long, value_name = "ZONE")]
    pub timezone: Option<String>,
    /// What differs from the saved load
    #[command(flatten)]
    pub changes: StartChanges,
    /// How long an occurrence may wait for workers [default: 1h]
    #[arg(long, value_name = "SPAN", value_parser = duration::parse)]
    pub wait_for_turn: Option<Duration>,
    /// What decides whether the run passes
    #[command(flatten)]
    pub gate: super::GateFlags,
}
