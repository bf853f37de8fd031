//! The flags, as close to what was typed as the types allow: nothing is defaulted and nothing is judged against
//! anything else. The fields bear the names of the options.

mod analysis;
pub mod capture;
pub mod cluster;
pub mod connection;
pub mod gate;
pub mod load;
pub mod logging;
pub mod output;
pub mod removed;
pub mod scenario;

use std::ffi::OsString;
use std::path::PathBuf;

use akrida_notice::Code;
use clap::builder::Resettable;
use clap::{Arg, ArgAction, CommandFactory};

use super::cluster_args::{ClusterCommand, ClusterRunArgs, MastersArgs, RunsCommand};
use super::drill_args::DrillArgs;
use super::import_args::ImportArgs;
use super::scenario_args::ScenariosCommand;
use super::{SchedulesCommand, TargetArgs};

/// The scenario that is run if none is named.
pub(super) const DEFAULT_SCENARIO: &str = "akrida.yml";

/// The flags of a run, by topic.
#[derive(clap::Args, Clone, Debug)]
pub struct Flags {
    /// Which scenario, and which part of it.
    #[command(flatten)]
    pub scenario: scenario::ScenarioFlags,
    /// How much load for how long.
    #[command(flatten)]
    pub load: load::LoadFlags,
    /// What is printed and written.
    #[command(flatten)]
    pub output: output::OutputFlags,
    /// Baselines and queries.
    #[command(flatten)]
    pub analysis: analysis::AnalysisFlags,
    /// How the target is reached.
    #[command(flatten)]
    pub connection: connection::ConnectionFlags,
    /// What is captured of single requests.
    #[command(flatten)]
    pub capture: capture::CaptureFlags,
    /// Masters and workers.
    #[command(flatten)]
    pub cluster: cluster::ClusterFlags,
    /// What is logged.
    #[command(flatten)]
    pub logging: logging::LoggingFlags,
}

/// Load testing with Locust's workflow.
#[derive(clap::Parser, Clone, Debug)]
#[command(
    name = "akrida",
    version = env!("AKRIDA_VERSION"),
    args_conflicts_with_subcommands = true,
    args_override_self = true,
    max_term_width = 120,
    after_help = "Options can also be given in files (~/.locust.conf, locust.conf, pyproject.toml, --config) and as \
                  LOCUST_* or AKRIDA_* variables, such as AKRIDA_SPAWN_RATE; the command line wins. A first argument \
                  that names a command is that command; after '--' it is a user class.\n\nExit codes of a run: 0 it \
                  passed; 1 it failed; 2 an option, a file or the scenario is wrong; 3 the measurement is INVALID, with \
                  --strict or --fail-on-invalid. A k6 script has the codes of k6."
)]
pub(crate) struct CommandLine {
    #[command(flatten)]
    pub(crate) flags: Flags,
    #[command(subcommand)]
    pub(crate) command: Option<Subcommand>,
}

/// What stands beside the flags.
#[derive(clap::Subcommand, Clone, Debug)]
pub(crate) enum Subcommand {
    /// Run a test on this machine, or on a cluster with --masters, and exit with its verdict
    Run {
        #[command(flatten)]
        cluster: ClusterRunArgs,
        #[command(flatten)]
        flags: Box<Flags>,
    },
    /// Send the requests of access logs to a target, at their own pace
    Replay {
        #[command(flatten)]
        replay: Box<super::replay_args::ReplayArgs>,
        #[command(flatten)]
        cluster: ClusterRunArgs,
        #[command(flatten)]
        flags: Box<Flags>,
    },
    /// List, show, compare, export or stop runs of a cluster
    Runs {
        #[command(flatten)]
        masters: MastersArgs,
        #[command(subcommand)]
        command: RunsCommand,
    },
    /// Save, list, show, start or delete named scenarios of a cluster
    Scenarios {
        #[command(flatten)]
        masters: MastersArgs,
        #[command(subcommand)]
        command: ScenariosCommand,
    },
    /// Add, list, pause, resume or delete schedules of named scenarios
    Schedules {
        #[command(flatten)]
        masters: MastersArgs,
        #[command(subcommand)]
        command: SchedulesCommand,
    },
    /// Create a cluster, show its status, or change its masters and settings
    Cluster {
        #[command(flatten)]
        masters: MastersArgs,
        #[command(subcommand)]
        command: ClusterCommand,
    },
    /// Sign in to a cluster by confirming a code in any browser
    Login(MastersArgs),
    /// End the session of 'akrida login', and delete its credential
    Logout(MastersArgs),
    /// Show as whom, and with which role, commands reach a cluster
    Whoami {
        #[command(flatten)]
        masters: MastersArgs,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Make this machine a master or worker of a cluster, with a token
    Join(super::setup_args::JoinArgs),
    /// Check whether this host and a cluster are ready for a test, and suggest fixes
    Doctor {
        #[command(flatten)]
        masters: MastersArgs,
        /// Configuration of the master or worker that this host is or will be
        #[arg(long, value_name = "FILE")]
        config: Option<PathBuf>,
        /// Which of its masters this host is [default: AKRIDA_NODE, the only one, or the one named like this machine]
        #[arg(long, value_name = "NAME")]
        node: Option<String>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Show a test that survives a failover, on a local cluster and a built-in target
    Demo,
    /// Run a failover drill and measure its impact; exit with 1 if a goal is missed
    Drill {
        #[command(flatten)]
        masters: MastersArgs,
        #[command(flatten)]
        drill: DrillArgs,
    },
    /// Write a commented first scenario
    Init {
        /// File to write; it must not exist
        #[arg(value_name = "FILE", default_value = DEFAULT_SCENARIO)]
        file: PathBuf,
    },
    /// Create a scenario from a HAR, OpenAPI, Postman, a locustfile or an access log
    Import(ImportArgs),
    /// Check a test without running it, and list all errors
    Check {
        /// Scenario files, k6 scripts or locustfiles [default: the file that 'akrida' runs]
        #[arg(value_name = "FILE")]
        files: Vec<PathBuf>,
        /// The Python that has Locust, or its virtual environment [env: AKRIDA_PYTHON]
        #[arg(long, value_name = "PATH")]
        python: Option<PathBuf>,
    },
    /// Run as a master of a cluster; takes the options of a run, as --master does
    #[command(disable_help_flag = true)]
    Master(RoleArguments),
    /// Run as a worker of a cluster; takes the options of a run, as --worker does
    #[command(disable_help_flag = true)]
    Worker(RoleArguments),
    /// Run as a worker whose users run in the Locust workers that connect; takes the options of --worker
    #[command(disable_help_flag = true)]
    Bridge(RoleArguments),
    /// Check configuration files of masters and workers and print the effective settings
    CheckConfig {
        /// Configuration files
        #[arg(value_name = "FILE", required = true)]
        files: Vec<PathBuf>,
        /// The master to print the settings of [default: the first]
        #[arg(long, value_name = "NAME")]
        node: Option<String>,
    },
    /// Read a password and print its hash, for master.web.auth_hash
    HashPassword,
    /// Print what the code of a notice means and what to do, or list all codes
    Explain {
        /// A code, such as users_not_reached
        #[arg(value_name = "CODE")]
        code: Option<Code>,
    },
    /// Run a project's own launcher, with Akrida in place of Locust
    Exec {
        /// A command that starts Locust, such as: make load-test
        #[arg(value_name = "COMMAND", last = true, required = true)]
        command: Vec<OsString>,
    },
    /// Print the JSON Schema of scenario files
    Schema,
    /// Compare summaries of runs; exit with 1 if the last has regressed
    #[command(override_usage = "akrida compare [OPTIONS] <BASE>... <NEW>")]
    Compare {
        /// Files of --summary-json, or directories of them: the baselines, then the new run
        #[arg(value_name = "PATH", required = true)]
        paths: Vec<PathBuf>,
        /// How, and what to write.
        #[command(flatten)]
        options: super::CompareArgs,
    },
    /// Run a target server for trying things out
    Target(TargetArgs),
    /// Print a completion script for a shell
    Completions {
        /// The shell to write the completions for
        #[arg(value_name = "SHELL")]
        shell: clap_complete::Shell,
        /// The words that the script for bash wants completed
        #[arg(last = true, hide = true)]
        words: Vec<String>,
    },
    /// Print the man page
    Man,
}

/// What follows the name of a role: read as the options of a run.
#[derive(clap::Args, Clone, Debug)]
pub(crate) struct RoleArguments {
    /// Options of a run
    #[arg(value_name = "OPTION", allow_hyphen_values = true, trailing_var_arg = true)]
    pub(crate) options: Vec<std::ffi::OsString>,
}

/// The whole command line as clap knows it, with the options that Locust has removed.
#[must_use]
pub fn command() -> clap::Command {
    CommandLine::command().disable_help_flag(true).arg(help_option().global(true)).args(removed::arguments())
}

/// The complete help, one line for each option. `help` answers `-h` first where that would fill several screens.
pub(super) fn help_option() -> Arg {
    let help = Arg::new("help").short('h').long("help").action(ArgAction::HelpShort).help("Print help");
    help.help_heading(Resettable::Reset)
}
