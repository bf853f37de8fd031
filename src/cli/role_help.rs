//! The help of `run`, `replay`, `master`, `worker` and `bridge`. They take all options of a run, so that one command line fits each
//! of them; their help has those that have an effect there.

use std::ffi::OsString;

use akrida_kind::option_scope::{Mode, applies_in};
use clap::{Arg, Args, Command};

use super::cluster_args::ClusterRunArgs;
use super::flags::{Flags, command, help_option};
use super::replay_args::ReplayArgs;

/// What the help of a command has: the options that apply in its mode.
struct Role {
    name: &'static str,
    mode: Mode,
}

/// They apply, and say only what the command says itself.
const IMPLIED: [&str; 2] = ["master", "worker"];
const IMPLIED_BY_RUN: [&str; 2] = ["headless", "print-stats"];

const RUN: Role = Role { name: "run", mode: Mode::Client };
const REPLAY: Role = Role { name: "replay", mode: Mode::Headless };

/// The help of options that mean something else to `run`.
const OF_RUN: [(&str, &str); 3] = [
    ("masters", "Masters of the cluster; any one that responds is used [default: AKRIDA_MASTERS]"),
    ("expect_workers", "Workers that the run waits for [default: none]"),
    ("expect_workers_max_wait", "How long to wait for them; 0 for no limit [default: 0]"),
];

const OF_REPLAY: [(&str, &str); 4] = [
    ("stop_timeout", "Time for the last requests to finish [default: 30s]"),
    ("host", "Base URL of the target, which gets all requests"),
    ("users", "Most requests in flight at a time [default: 1000]"),
    ("masters", "Replay on the cluster of these masters"),
];

/// A replay has no scenario and no ramp, so its help has only these headings, and these options of other ones.
const HEADINGS_OF_REPLAY: [&str; 5] = ["Replay", "Connection", "Output", "Samples and traces", "Logging"];
const OTHERS_OF_REPLAY: [&str; 10] =
    ["host", "against", "users", "run-time", "stop-timeout", "processes", "masters", "token", "workers", "detach"];

const ROLES: [Role; 5] = [
    RUN,
    REPLAY,
    Role { name: "master", mode: Mode::Master },
    Role { name: "worker", mode: Mode::Worker },
    Role { name: "bridge", mode: Mode::Bridge },
];

/// The help that is asked for, if it is that of one of these commands: by `akrida run ... --help` or `akrida help run`.
pub(super) fn asked_for(arguments: &[OsString]) -> Option<String> {
    let word = |at: usize| arguments.get(at).and_then(|word| word.to_str());
    let name = if word(1) == Some("help") { word(2) } else { word(1).filter(|_| has_help_option(arguments)) };
    ROLES.iter().find(|role| Some(role.name) == name).map(Role::help)
}

fn has_help_option(arguments: &[OsString]) -> bool {
    arguments.iter().take_while(|argument| *argument != "--").any(|argument| argument == "-h" || argument == "--help")
}

impl Role {
    fn help(&self) -> String {
        let known = command();
        let about = known.find_subcommand(self.name).and_then(Command::get_about).cloned().unwrap_or_default();
        let line = Command::new("akrida").bin_name(format!("akrida {}", self.name));
        let line = match self.name {
            "run" => ClusterRunArgs::augment_args(line),
            "replay" => ReplayArgs::augment_args(ClusterRunArgs::augment_args(line))
                .override_usage("akrida replay <LOG>... -H <URL> [OPTIONS]"),
            _ => line,
        };
        // The options bring a description of their own.
        let line = Flags::augment_args(line).about(about).disable_help_flag(true).arg(help_option());
        line.mut_args(|option| if self.has(&option) { self.describe(option) } else { option.hide(true) })
            .max_term_width(120)
            .after_help(if self.name == REPLAY.name {
                "It takes the other options of a run too; 'akrida --help' lists them."
            } else {
                "Other options of a run are accepted and have no effect; 'akrida --help' lists them."
            })
            .render_help()
            .to_string()
    }

    /// The option with the words that are true of it here.
    fn describe(&self, option: Arg) -> Arg {
        let all = if self.name == RUN.name { &OF_RUN[..] } else { &OF_REPLAY };
        let own = all.iter().find(|(id, _)| [RUN.name, REPLAY.name].contains(&self.name) && option.get_id() == id);
        match own {
            Some((_, help)) => option.help(*help),
            None => option,
        }
    }

    fn has(&self, option: &Arg) -> bool {
        let key = option.get_long().map_or_else(|| option.get_id().as_str().replace('_', "-"), str::to_owned);
        let Some(heading) = option.get_help_heading() else { return true };
        if self.name == REPLAY.name {
            return HEADINGS_OF_REPLAY.contains(&heading) && key != "otel" || OTHERS_OF_REPLAY.contains(&&*key);
        }
        let is_implied = IMPLIED.contains(&&*key) || self.name == RUN.name && IMPLIED_BY_RUN.contains(&&*key);
        applies_in(&key, self.mode) && !is_implied
    }
}
