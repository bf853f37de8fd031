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
    /// The options that `-h` shows.
    common: &'static str,
}

/// They apply, and say only what the command says itself.
const IMPLIED: [&str; 2] = ["master", "worker"];
const IMPLIED_BY_RUN: [&str; 2] = ["headless", "print-stats"];

const RUN: Role = Role { name: "run", mode: Mode::Client, common: "masters token host users spawn-rate run-time" };
const REPLAY: Role =
    Role { name: "replay", mode: Mode::Headless, common: "speed busiest only dry-run host against html masters" };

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
const HEADINGS_OF_REPLAY: [&str; 6] = ["Replay", "Pass/fail", "Connection", "Output", "Samples and traces", "Logging"];
const OTHERS_OF_REPLAY: [&str; 10] =
    ["host", "against", "users", "run-time", "stop-timeout", "processes", "masters", "token", "workers", "detach"];

const ROLES: [Role; 5] = [
    RUN,
    REPLAY,
    Role {
        name: "master",
        mode: Mode::Master,
        common: "config node locustfile web-port master-bind-port data-dir headless expect-workers",
    },
    Role {
        name: "worker",
        mode: Mode::Worker,
        common: "config master-host master-port locustfile processes worker-tags allow-host",
    },
    Role { name: "bridge", mode: Mode::Bridge, common: "config master-host master-port listen worker-tags" },
];

/// The help that is asked for, if it is that of one of these commands: by `akrida run ... --help` or `akrida help run`.
pub(super) fn asked_for(arguments: &[OsString]) -> Option<String> {
    let word = |at: usize| arguments.get(at).and_then(|word| word.to_str());
    let name = if word(1) == Some("help") { word(2) } else { word(1).filter(|_| has_help_option(arguments)) };
    let is_short = word(1) != Some("help") && arguments.iter().all(|argument| argument != "--help");
    ROLES.iter().find(|role| Some(role.name) == name).map(|role| role.help(is_short))
}

fn has_help_option(arguments: &[OsString]) -> bool {
    arguments.iter().take_while(|argument| *argument != "--").any(|argument| argument == "-h" || argument == "--help")
}

impl Role {
    fn help(&self, is_short: bool) -> String {
        let known = command();
        let about = known.find_subcommand(self.name).and_then(Command::get_about).cloned().unwrap_or_default();
        let line = Command::new("akrida").bin_name(format!("akrida {}", self.name));
        let line = match self.name {
            "run" => ClusterRunArgs::augment_args(line).override_usage("akrida run [OPTIONS] [FILE] [USER_CLASS]..."),
            "replay" => ReplayArgs::augment_args(ClusterRunArgs::augment_args(line))
                .override_usage("akrida replay <LOG>... -H <URL> [OPTIONS]"),
            _ => line,
        };
        // The options bring a description of their own.
        let line = Flags::augment_args(line).about(about).disable_help_flag(true).arg(help_option());
        if is_short {
            let is_common = |option: &Arg| self.common.split(' ').any(|key| option.get_long() == Some(key));
            let show = |option| self.describe(option).help_heading("Common options");
            let line = line.mut_args(|option| if is_common(&option) { show(option) } else { option.hide(true) });
            let more = format!("'akrida {} --help' lists all options.", self.name);
            return line.max_term_width(120).after_help(more).render_help().to_string();
        }
        line.mut_args(|option| if self.has(&option) { self.describe(option) } else { option.hide(true) })
            .max_term_width(120)
            .after_help(if self.name == REPLAY.name {
                "It takes the other options of a run too; 'akrida --help' lists them."
            } else if self.name == RUN.name {
                "On this machine it also takes the options of connections; 'akrida --help' lists them."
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
