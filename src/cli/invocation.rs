//! What a command line amounts to.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use akrida_api::MasterUrl;
use akrida_drill_runner::DrillCommand;
use akrida_notice::Code;
use akrida_state::command::LossPolicy;

use super::{
    ClusterCommand, CompareArgs, DoctorArgs, ImportArgs, LoginCommand, MasterRole, RunOptions, RunsCommand,
    ScenariosCommand, SchedulesCommand, Setup, TargetArgs, WorkerRole,
};

/// What the program was asked to do.
#[derive(Clone, Debug, PartialEq)]
pub enum Invocation {
    /// Run a scenario on this machine, at once and without the web UI.
    Run(Box<RunOptions>),
    /// Be a master, of a cluster or of a run on this machine.
    Master(Box<MasterRole>),
    /// Be a worker.
    Worker(Box<WorkerRole>),
    /// Run one user and print all that it does.
    DebugUser {
        /// Whether secrets are printed too.
        secrets: bool,
        /// Bytes of each body that are printed; as many as usual if `None`.
        body_bytes: Option<u64>,
        /// Which scenario and class, and how long.
        options: Box<RunOptions>,
    },
    /// Print the names of the user classes of a scenario.
    List(Box<RunOptions>),
    /// Print what a replay would send.
    DryRun(Box<RunOptions>),
    /// Print the shares of the tasks of a scenario.
    TaskRatio {
        /// As JSON instead of a table.
        json: bool,
        /// Which scenario, classes, tags and number of users.
        options: Box<RunOptions>,
    },
    /// Run a scenario on a cluster.
    RunOnCluster {
        /// Where, and on which workers.
        cluster: ClusterRun,
        /// The same as of a run on this machine.
        options: Box<RunOptions>,
    },
    /// Do something about the runs of a cluster.
    Runs {
        /// The masters; at least one.
        masters: Vec<MasterUrl>,
        /// What.
        command: RunsCommand,
    },
    /// Do something about the named scenarios of a cluster.
    Scenarios {
        /// The masters; at least one.
        masters: Vec<MasterUrl>,
        /// What.
        command: ScenariosCommand,
    },
    /// Do something about the schedules of a cluster.
    Schedules {
        /// The masters; at least one.
        masters: Vec<MasterUrl>,
        /// What.
        command: SchedulesCommand,
    },
    /// Do something about a cluster.
    Cluster {
        /// The masters; at least one.
        masters: Vec<MasterUrl>,
        /// What.
        command: ClusterCommand,
    },
    /// Make this machine a node of a cluster.
    Setup(Box<Setup>),
    /// Check a host and a cluster.
    Doctor(DoctorArgs),
    /// Run the built-in demonstration.
    Demo,
    /// Do drills on a cluster.
    Drill(DrillCommand),
    /// Write a first scenario.
    Init {
        /// The file to write, which must not exist.
        file: PathBuf,
    },
    /// Make a scenario of a file of another tool.
    Import(ImportArgs),
    /// Check scenario files without running them.
    Check {
        /// The files; at least one.
        files: Vec<PathBuf>,
        /// The Python that has Locust, if one is named.
        python: Option<PathBuf>,
    },
    /// Check configuration files of masters and workers and print the effective settings.
    CheckConfig {
        /// The files; at least one.
        files: Vec<PathBuf>,
        /// The master whose settings are meant; the first one if `None`.
        node: Option<String>,
    },
    /// Sign in to a cluster or out of it, or show as whom.
    Login {
        /// The masters to ask.
        masters: Vec<MasterUrl>,
        /// What to do there.
        command: LoginCommand,
    },
    /// Read a password and print its hash.
    HashPassword,
    /// Print what a code means, or list all.
    Explain(Option<Code>),
    /// Run a command, with Akrida in place of Locust.
    Exec(Vec<OsString>),
    /// Print the JSON Schema of scenario files.
    Schema,
    /// Compare summaries.
    Compare {
        /// The baselines, then the new run.
        paths: Vec<PathBuf>,
        /// How, and what to write.
        options: CompareArgs,
    },
    /// Run the built-in target server.
    Target(TargetArgs),
    /// Print a completion script.
    Completions(clap_complete::Shell),
    /// Print this answer to a completion script.
    Complete(String),
    /// Print the man page.
    Man,
}

impl Invocation {
    /// The options of a run that it has, unless it is a worker or has none.
    pub fn options_mut(&mut self) -> Option<&mut RunOptions> {
        match self {
            Self::Master(role) => Some(&mut role.options),
            Self::Run(options)
            | Self::List(options)
            | Self::DryRun(options)
            | Self::DebugUser { options, .. }
            | Self::TaskRatio { options, .. }
            | Self::RunOnCluster { options, .. } => Some(options),
            _ => None,
        }
    }
}

/// Where and how a run uses a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterRun {
    /// The masters; at least one.
    pub masters: Vec<MasterUrl>,
    /// The name under which the scenario is kept; it is the masters' own if `None`.
    pub save_as: Option<String>,
    /// Only workers with all these tags take part; all if there are none.
    pub select_workers: Vec<String>,
    /// What happens when a worker is lost; as the masters are configured if `None`.
    pub on_loss: Option<LossPolicy>,
    /// How many workers it owns; all that are selected if `None`.
    pub workers: Option<u32>,
    /// Whether the program returns once the run is started or queued.
    pub detaches: bool,
    /// How long it waits for busy workers.
    pub wait_for_turn: Duration,
    /// Whether the masters are given the scenario for later runs, and nothing is started.
    pub keeps_scenario: bool,
}
