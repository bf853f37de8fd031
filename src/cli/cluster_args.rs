//! The options of `akrida run`, `akrida runs`, `akrida cluster` and `akrida doctor`.

use std::path::PathBuf;
use std::time::Duration;

use akrida_api::masters::{Authorization, Trust, parse_list};
use akrida_api::{MasterUrl, WEB_PORT};
use akrida_setup::local::LocalAccess;
use akrida_state::command::LossPolicy;
use akrida_text::line_break::without_line_break;
use akrida_tls::master_client;

use super::access_args::AccessCommand;
use super::setup_args::{BalancerArgs, ConfigCommand, InitArgs, TokenCommand};
use super::stored_logins::LoginFile;
use super::{Environment, duration, local_master};

/// The variable that names the masters of a cluster.
pub const MASTERS_VARIABLE: &str = "AKRIDA_MASTERS";

/// The variable with the file of `--masters-ca`.
const CA_VARIABLE: &str = "AKRIDA_MASTERS_CA";

/// The variable with the API token to authenticate with.
const TOKEN_VARIABLE: &str = "AKRIDA_TOKEN";

/// The variable with a shell command that prints a token, which is run again to renew it.
const TOKEN_COMMAND_VARIABLE: &str = "AKRIDA_TOKEN_COMMAND";

/// The variable with the user name and password to sign in with; masters read their account from the same one.
const LOGIN_VARIABLE: &str = "AKRIDA_WEB_AUTH";

/// Which masters to ask.
#[derive(clap::Args, Clone, Debug, Default)]
pub(crate) struct MastersArgs {
    /// Masters of the cluster, or the URL of their load balancer; any one that responds is used [default: AKRIDA_MASTERS, or this machine]
    #[arg(long, value_name = "HOST[:PORT],...", global = true, help_heading = "Cluster")]
    pub(crate) masters: Option<String>,
    /// API token to authenticate with [default: AKRIDA_TOKEN, the output of AKRIDA_TOKEN_COMMAND, user and password from AKRIDA_WEB_AUTH, or that of 'akrida login']
    #[arg(long, value_name = "TOKEN", global = true, help_heading = "Cluster")]
    pub(crate) token: Option<String>,
    /// CA certificates (PEM) to trust for the masters' HTTPS, in addition to the system's [default: AKRIDA_MASTERS_CA]
    #[arg(long, value_name = "FILE", global = true, help_heading = "Cluster")]
    pub(crate) masters_ca: Option<PathBuf>,
    /// The configuration that the command was given, in place of that of this machine's master.
    #[arg(skip)]
    pub(crate) config: Option<PathBuf>,
}

impl MastersArgs {
    /// The masters that were named, or else those that the files of this machine's master have; `None` without either.
    pub(crate) fn named(&self, environment: &Environment) -> Result<Option<Vec<MasterUrl>>, String> {
        let masters = match (self.parse_named(environment)?, self.find_local(environment)?) {
            (Some(named), _) => named,
            (None, Some(local)) => parse_list(&local.masters.join(","))?,
            (None, None) => return Ok(None),
        };
        self.complete(masters, environment).map(Some)
    }

    /// Its login goes to no masters that were named: they may be of another cluster.
    fn find_local(&self, environment: &Environment) -> Result<Option<LocalAccess>, String> {
        if self.masters.is_some() || environment.variable(MASTERS_VARIABLE).is_some() {
            return Ok(None);
        }
        local_master::find(self.config.as_deref(), environment)
    }

    /// The masters that were named, here or in the surroundings, as they were written.
    pub(super) fn parse_named(&self, environment: &Environment) -> Result<Option<Vec<MasterUrl>>, String> {
        let (text, place) = match (&self.masters, environment.variable(MASTERS_VARIABLE)) {
            (Some(typed), _) => (typed.clone(), "--masters"),
            (None, Some(variable)) => (variable.to_string_lossy().into_owned(), MASTERS_VARIABLE),
            (None, None) => return Ok(None),
        };
        parse_list(&text).map(Some).map_err(|message| format!("{place}: {message}"))
    }

    /// Adds the certificates to trust, and what to authenticate with.
    pub(super) fn complete(
        &self,
        masters: Vec<MasterUrl>,
        environment: &Environment,
    ) -> Result<Vec<MasterUrl>, String> {
        self.signed_in(self.trusted(masters, environment)?, environment)
    }

    /// The masters with the certificates that those may have that speak HTTPS.
    fn trusted(&self, masters: Vec<MasterUrl>, environment: &Environment) -> Result<Vec<MasterUrl>, String> {
        // A load balancer on port 80 may redirect to HTTPS.
        let may_need_trust = |master: &MasterUrl| master.is_https() || master.candidates().is_some();
        if !masters.iter().any(may_need_trust) {
            return Ok(masters);
        }
        let (file, place) = match &self.masters_ca {
            Some(typed) => (Some(typed.clone()), "--masters-ca"),
            None => (environment.variable(CA_VARIABLE).map(PathBuf::from), CA_VARIABLE),
        };
        let local = self.find_local(environment)?.into_iter().flat_map(|local| local.trusted);
        let files = Vec::from_iter(file.into_iter().chain(local).map(|file| environment.current_dir.join(file)));
        let trust = match master_client::of_client(&Vec::from_iter(files.iter().map(PathBuf::as_path))) {
            Ok(trust) => Trust(trust),
            Err(error) if masters.iter().any(MasterUrl::is_https) => return Err(format!("{place}: {error}")),
            Err(_) => return Ok(masters),
        };
        let trusted =
            |master: MasterUrl| if may_need_trust(&master) { master.with_trust(trust.clone()) } else { master };
        Ok(masters.into_iter().map(trusted).collect())
    }

    /// The masters with what to sign in with there.
    fn signed_in(&self, masters: Vec<MasterUrl>, environment: &Environment) -> Result<Vec<MasterUrl>, String> {
        let authorization = self.authorization(environment)?;
        let file = LoginFile::find(environment).filter(|_| authorization.is_none());
        let logins = file.map_or(Ok(Vec::new()), |file| file.read())?;
        let masters = masters.into_iter().map(|master| master.or_with(authorization.as_ref()));
        Ok(masters.map(|master| logins.iter().fold(master, |master, login| login.apply(master))).collect())
    }

    /// The option or variable that takes precedence over a stored login.
    pub(super) fn find_explicit_credential(&self, environment: &Environment) -> Option<&'static str> {
        let mut variables = [TOKEN_COMMAND_VARIABLE, TOKEN_VARIABLE, LOGIN_VARIABLE].into_iter();
        self.token.as_ref().map(|_| "--token").or_else(|| variables.find(|name| environment.variable(name).is_some()))
    }

    /// The masters that were named, or the one of this machine, with only the certificates to trust.
    pub(super) fn without_credentials(&self, environment: &Environment) -> Result<Vec<MasterUrl>, String> {
        let named = self.parse_named(environment)?;
        self.trusted(named.map_or_else(|| MasterUrl::guess_local().map(|local| vec![local]), Ok)?, environment)
    }

    /// What to sign in with, here or in the surroundings.
    pub(crate) fn authorization(&self, environment: &Environment) -> Result<Option<Authorization>, String> {
        let variable = |name| Some(without_line_break(&environment.variable(name)?.to_string_lossy()).to_owned());
        let command = variable(TOKEN_COMMAND_VARIABLE).filter(|_| self.token.is_none());
        if let Some(command) = command {
            let authorization = match variable(TOKEN_VARIABLE) {
                Some(_) => Err(format!("{TOKEN_VARIABLE} is set too; unset one")),
                None => akrida_client::authorize_by_command(command),
            };
            return authorization.map(Some).map_err(|message| format!("{TOKEN_COMMAND_VARIABLE}: {message}"));
        }
        let (authorization, place) = match (&self.token, variable(TOKEN_VARIABLE), variable(LOGIN_VARIABLE)) {
            (Some(token), ..) => (Authorization::of_token(token), "--token"),
            (None, Some(token), _) => (Authorization::of_token(&token), TOKEN_VARIABLE),
            (None, None, Some(login)) => (Authorization::of_login(&login), LOGIN_VARIABLE),
            (None, None, None) => return Ok(self.find_local(environment)?.and_then(|local| local.authorization)),
        };
        authorization.map(Some).map_err(|message| format!("{place}: {message}"))
    }

    /// The masters that were named, or the one of this machine.
    pub(crate) fn named_or_local(&self, environment: &Environment) -> Result<Vec<MasterUrl>, String> {
        let named = self.named(environment)?;
        let local = || self.signed_in(vec![MasterUrl::guess_local()?], environment);
        named.map_or_else(local, Ok)
    }
}

/// What `akrida doctor` checks beside this host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DoctorArgs {
    /// Masters of the cluster; those of the configuration if `None`.
    pub masters: Option<Vec<MasterUrl>>,
    /// What to sign in with at those of the configuration.
    pub authorization: Option<Authorization>,
    /// The configuration of the master or worker that this host is or will be.
    pub config: Option<PathBuf>,
    /// Which of its masters this host is.
    pub node: Option<String>,
    /// The directory that holds its data directory, if it is not the one of the configuration.
    pub data_dir: Option<PathBuf>,
    /// Whether the findings are shown as JSON.
    pub json: bool,
}

/// What `akrida run` takes beside the options of a run.
#[derive(clap::Args, Clone, Debug, Default)]
#[command(next_help_heading = "Cluster")]
pub(crate) struct ClusterRunArgs {
    #[command(flatten)]
    pub(crate) masters: MastersArgs,
    /// Run on workers with all these tags only [default: all workers]
    #[arg(long, value_name = "TAG,...", value_delimiter = ',')]
    pub(crate) select_workers: Vec<String>,
    /// What to do when a worker is lost [default: as the masters are configured]
    #[arg(long, value_name = "POLICY")]
    pub(crate) on_worker_loss: Option<OnWorkerLoss>,
    /// Run on this many workers, and leave the others to other runs [default: all that are selected]
    #[arg(long, value_name = "N", value_parser = super::values::workers)]
    pub(crate) workers: Option<u32>,
    /// Print the id of the run and return; 'akrida runs follow' picks it up
    #[arg(long, conflicts_with = "keep_scenario")]
    pub(crate) detach: bool,
    /// Wait in the queue if the workers are busy, but no longer than this [default: give up at once]
    #[arg(long, value_name = "SPAN", value_parser = duration::parse)]
    pub(crate) wait_for_turn: Option<Duration>,
    /// Start nothing, but have the masters keep the scenario for runs from the web UI and /swarm
    #[arg(long)]
    pub(crate) keep_scenario: bool,
}

/// What to do when a worker is lost.
#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnWorkerLoss {
    /// The other workers take its users over
    Replace,
    /// The run continues without its users
    Continue,
    /// The run stops
    Fail,
}

impl From<OnWorkerLoss> for LossPolicy {
    fn from(policy: OnWorkerLoss) -> Self {
        match policy {
            OnWorkerLoss::Replace => Self::Replace,
            OnWorkerLoss::Continue => Self::Continue,
            OnWorkerLoss::Fail => Self::Fail,
        }
    }
}

/// What can be asked of the runs of a cluster. A run is named by its id, or as `latest` or `previous`.
#[derive(clap::Subcommand, Clone, Debug, PartialEq)]
pub enum RunsCommand {
    /// List the stored runs, newest first, and the queue
    List {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Show the statistics of a run
    Show {
        /// Id of the run, latest or previous
        #[arg(value_name = "RUN", default_value = "latest")]
        run: String,
        /// The summary as JSON
        #[arg(long)]
        json: bool,
    },
    /// Compare two runs; exit with 1 if the second is worse
    Compare {
        /// Id of the run to compare with, latest, previous, or baseline for that of B's scenario
        #[arg(value_name = "A")]
        base: String,
        /// Id of the run that must not be worse, latest or previous
        #[arg(value_name = "B")]
        new: String,
        /// How, and what to write.
        #[command(flatten)]
        options: super::CompareArgs,
    },
    /// Show the ended runs of one scenario, the oldest first
    Trend {
        /// The scenario, as 'list' shows it
        #[arg(value_name = "SCENARIO")]
        scenario: String,
        /// A run of it, if several owners use that file name [default: your last one]
        #[arg(long, value_name = "RUN")]
        run: Option<String>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Make a run the baseline of its scenario, which retention keeps
    Pin {
        /// Id of the run, latest or previous
        #[arg(value_name = "RUN", default_value = "latest")]
        run: String,
    },
    /// Make a baseline an ordinary run
    Unpin {
        /// Id of the run, latest or previous
        #[arg(value_name = "RUN")]
        run: String,
    },
    /// Delete a run that has ended, with its samples
    Delete {
        /// Id of the run
        #[arg(value_name = "RUN")]
        run: String,
    },
    /// Repeat a run with the same version of its scenario and the same parameters
    Again {
        /// Id of the run, latest or previous
        #[arg(value_name = "RUN", default_value = "latest")]
        run: String,
        /// When it starts, and whether it is followed
        #[command(flatten)]
        turn: super::TurnArgs,
    },
    /// Write the reports of a run
    Export {
        /// Id of the run, latest or previous
        #[arg(value_name = "RUN", default_value = "latest")]
        run: String,
        /// Which reports
        #[command(flatten)]
        to: ExportTo,
    },
    /// Stop a run, or cancel it if it is queued
    Stop {
        /// Id of the run; latest or previous unless several runs are active [default: the only active run]
        #[arg(value_name = "RUN")]
        run: Option<String>,
    },
    /// List the runs that wait for workers
    Queue {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Take a run out of the queue
    Cancel {
        /// Id of the run
        #[arg(value_name = "RUN")]
        run: String,
    },
    /// Wait for the end of a run, print its statistics and exit with its verdict; Ctrl-C leaves it running
    Follow(FollowArgs),
}

/// Which run is followed, and how it is judged.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct FollowArgs {
    /// Id of the run, latest or previous
    #[arg(value_name = "RUN", default_value = "latest")]
    pub run: String,
    /// Print only the summary
    #[arg(long)]
    pub only_summary: bool,
    /// What decides whether the run passes
    #[command(flatten)]
    pub gate: super::GateFlags,
}

/// Which reports to write; at least one.
#[derive(clap::Args, Clone, Debug, Default, PartialEq, Eq)]
#[group(required = true, multiple = true)]
pub struct ExportTo {
    /// Write the statistics to PREFIX_stats.csv, PREFIX_stats_history.csv, PREFIX_failures.csv,
    /// PREFIX_exceptions.csv, PREFIX_endpoint_series.csv and PREFIX_worker_series.csv
    #[arg(long, value_name = "PREFIX")]
    pub csv: Option<PathBuf>,
    /// Add a row for each endpoint to PREFIX_stats_history.csv
    #[arg(long, requires = "csv")]
    pub csv_full_history: bool,
    /// Write an HTML report
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Write a summary as JSON
    #[arg(long, value_name = "FILE")]
    pub summary_json: Option<PathBuf>,
    /// Write the statistics as JSON in Locust's form
    #[arg(long, value_name = "FILE")]
    pub json_file: Option<PathBuf>,
    /// Write thresholds and verdict as JUnit test cases, which CI servers show
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Write verdict, findings and main statistics as Markdown
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
}

/// What can be asked of a cluster.
#[derive(clap::Subcommand, Clone, Debug, PartialEq, Eq)]
pub enum ClusterCommand {
    /// Create a secure cluster with this machine as its first master; others then run 'akrida join'
    Init(InitArgs),
    /// Show whether the cluster would survive a failover, its masters, its workers and the run
    Status {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Create, list or revoke the tokens with which machines join
    #[command(subcommand)]
    Token(TokenCommand),
    /// List the nodes that have joined with a token
    Nodes {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Show or change the settings that all masters share
    #[command(subcommand)]
    Config(ConfigCommand),
    /// List or suspend the people of single sign-on, or try its settings
    #[command(subcommand)]
    Access(AccessCommand),
    /// Print the shipped configuration of nginx or HAProxy, filled in for this cluster
    Balancer(BalancerArgs),
    /// Transfer leadership to another master
    Transfer {
        /// The master that is to lead
        #[arg(value_name = "NAME")]
        to: String,
    },
    /// Add a master, which waits with an empty data directory
    Add {
        /// The name that the master has in its configuration
        #[arg(value_name = "NAME")]
        name: String,
        /// Its host, as the other masters and the workers reach it
        #[arg(value_name = "HOST")]
        host: String,
        /// Its port for masters and workers
        #[arg(long, value_name = "PORT", default_value_t = 5557)]
        port: u16,
        /// Its port for the web UI and the HTTP API
        #[arg(long, value_name = "PORT", default_value_t = WEB_PORT)]
        web_port: u16,
        /// Its priority, shown until it reports the one in its own configuration
        #[arg(long, value_name = "N", default_value_t = 0, allow_negative_numbers = true)]
        priority: i64,
    },
    /// Remove a master, or lock out a worker or balancer that has joined with a token
    Remove {
        /// The node to remove
        #[arg(value_name = "NAME")]
        name: String,
    },
    /// Replace a master that lost its data directory
    Replace {
        /// The master to replace
        #[arg(value_name = "NAME")]
        name: String,
    },
    /// Release a worker from quarantine
    Readmit {
        /// The id of the worker
        #[arg(value_name = "NAME")]
        name: String,
    },
    /// Write a backup of the replicated state to a file
    Snapshot {
        /// The backup file to write, or - for standard output
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
    /// Restore a backup as a new cluster of one master, after the quorum is permanently lost
    Restore(RestoreArgs),
}

/// What a new cluster is made of. The master must not run, and its data directory must be empty.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct RestoreArgs {
    /// The backup file to restore, or - for standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// The configuration of the masters
    #[arg(long, value_name = "FILE")]
    pub config: PathBuf,
    /// Which of the masters is the first one of the new cluster [default: AKRIDA_NODE]
    #[arg(long, value_name = "NAME")]
    pub node: Option<String>,
    /// Parent of its data directory [default: AKRIDA_DATA_DIR, or as configured]
    #[arg(long, value_name = "FOLDER")]
    pub data_dir: Option<PathBuf>,
}

/// A share, as `10%` or `0.1`.
pub(super) fn share(text: &str) -> Result<f64, String> {
    let (number, whole) = text.strip_suffix('%').map_or((text, 1.0), |percent| (percent, 100.0));
    match number.trim().parse::<f64>() {
        Ok(number) if (0.0..=whole).contains(&number) => Ok(number / whole),
        _ => Err(format!("invalid percentage \"{text}\"; allowed: 0% to 100%, or 0 to 1")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_are_percent_or_fractions() {
        assert_eq!([share("10%"), share("0.1"), share("0"), share("100 %")], [Ok(0.1), Ok(0.1), Ok(0.0), Ok(1.0)]);
        for bad in ["", "%", "10", "-1%", "101%", "nan", "inf%"] {
            assert!(share(bad).is_err(), "{bad}");
        }
    }
}
