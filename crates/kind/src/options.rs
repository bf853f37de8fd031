//! What a run is to be like: the checked options, with all defaults filled in.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use akrida_api::RunParams;
use akrida_config::logging::LoggingConfig;
use akrida_http::allowed_hosts::AllowedHost;
use akrida_http::pinned_addresses::PinnedAddresses;
use akrida_model::bundle::BundleSelection;
use akrida_model::class_change::ClassChange;
use akrida_model::http::dns::DnsPolicy;
use akrida_model::observe::ServerAccess;
use akrida_notice::Notices;
use akrida_push::otlp::Otlp;
use akrida_samples::capture::CaptureOptions;
use akrida_samples::request_log::{LogSelection, RequestLog};
use anyhow::Context as _;

use crate::given_options::GivenOptions;
use crate::option_problem::Problem;

/// The longest span that is accepted, ten years, so that no sum of instants and spans can overflow.
pub const SPAN_MAX: Duration = Duration::from_secs(87_600 * 3_600);

/// All that a run needs to know.
#[derive(Clone, Debug, PartialEq)]
pub struct RunOptions {
    /// The scenario file, as it was named, or the name of the program that brings its own users. Empty for masters and
    /// workers that name none.
    pub scenario: PathBuf,
    /// The scenario in JSON, if the command line amounts to one. `scenario` is only its name then.
    pub scenario_text: Option<String>,
    /// What Akrida has chosen where the command line is silent, to be logged before the run.
    pub introduction: Vec<String>,
    /// What only locustfiles take.
    pub locust: LocustOptions,
    pub script: ScriptOptions,
    /// What is sent with a locustfile, and what a worker does with it.
    pub project: ProjectOptions,

    /// The base URL of the target, if it is not the scenario's: `http` or `https` unless the program brings its own
    /// users.
    pub host: Option<String>,
    /// The base URL of the old side of a paired run.
    pub against: Option<String>,
    /// The load and the other parameters that the HTTP API takes, too.
    pub params: RunParams,
    pub given: GivenOptions,
    /// What happens around the run.
    pub mode: StartMode,
    /// What this process has to say before a run. Parsing, loading and packing add to them.
    pub notices: Notices,
    /// What is written.
    pub outputs: Outputs,
    /// What is printed while the run lasts.
    pub console: Console,
    /// Run only tasks with one of these tags; all if there are none.
    pub tags: Vec<String>,
    /// Leave out tasks with one of these tags.
    pub exclude_tags: Vec<String>,
    /// The user classes to run; all if there are none.
    pub user_classes: Vec<String>,
    /// Overrides of the scenario's user classes.
    pub class_changes: Vec<ClassChange>,
    /// Ignore the weights of user classes and tasks.
    pub equal_weights: bool,
    /// The number of arbiters that run users.
    pub processes: NonZeroUsize,
    /// The workers that a run waits for. A master has that in its configuration too.
    pub workers: ExpectedWorkers,
    /// How this process connects to targets.
    pub network: NetworkOptions,
    /// What is logged.
    pub log: Log,
    /// The file to which this process appends a line for each of these requests.
    pub request_log: Option<(PathBuf, LogSelection)>,
}

impl RunOptions {
    /// What of a scenario the options ask for.
    #[must_use]
    pub fn selection(&self) -> BundleSelection {
        let mut selection = BundleSelection {
            classes: self.user_classes.clone(),
            tags: self.tags.clone(),
            exclude_tags: self.exclude_tags.clone(),
            equal_weights: self.equal_weights,
            host: self.host.clone(),
            changes: Vec::new(),
            host_was_shown: false,
            against: self.against.clone(),
        };
        self.class_changes.iter().for_each(|change| selection.change(change.clone()));
        selection
    }

    /// Opens the request log, for a process that runs users.
    ///
    /// # Errors
    /// If the file cannot be opened.
    pub fn open_capture(&self) -> anyhow::Result<CaptureOptions> {
        let request_log = self.request_log.as_ref().map(|(path, selection)| {
            RequestLog::open(path, *selection).with_context(|| format!("--request-log: cannot open {}", path.display()))
        });
        Ok(CaptureOptions { no_samples: self.params.no_samples, request_log: request_log.transpose()? })
    }
}

/// What only locustfiles take.
#[derive(Clone, Debug, PartialEq)]
pub struct LocustOptions {
    /// The Python that runs a locustfile, or its virtual environment, if one is named.
    pub python: Option<PathBuf>,
    /// Options that only the locustfile knows, with their values.
    pub arguments: Vec<String>,
    /// Options that Akrida gained after 0.1.0, each with its words: they are the locustfile's if it defines them. Only a
    /// worker still has any once it runs; it offers them to its Locust processes.
    pub contested: Vec<Vec<String>>,
    /// What is wrong with the keys of files among its options if the locustfile does not know them either.
    pub unknown_keys: Vec<Problem>,
    /// Whether the Locust processes of a locustfile use OpenTelemetry.
    pub otel: bool,
    /// The number of Locust processes that run the users of a locustfile.
    pub processes: NonZeroUsize,
    /// Who sends the requests of a locustfile's `self.client`.
    pub client: LocustClient,
    /// Whether the program was started as `locust`, and so follows Locust where their command lines conflict.
    pub is_drop_in: bool,
    /// What the file has set in `locust.stats`.
    pub stats_settings: StatsSettings,
    /// Whether no option names the file. A worker that has only found one runs scenario files, too.
    pub is_default_file: bool,
}

/// Settings of `locust.stats`; `None` where they have their defaults.
#[derive(Clone, Debug, Default, PartialEq, serde::Deserialize)]
pub struct StatsSettings {
    /// The percentiles of the console and the CSV files, from 0 to 1.
    pub percentiles: Option<Vec<f64>>,
    pub console_interval_s: Option<f64>,
    pub csv_interval_s: Option<f64>,
}

/// How this process connects to targets.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NetworkOptions {
    /// How certificates are judged and shown.
    pub tls: Tls,
    /// When names are resolved. Overrides the scenario.
    pub dns: Option<DnsPolicy>,
    /// The hosts that requests may go to; any if there are none.
    pub allowed_hosts: Vec<AllowedHost>,
    /// Servers whose addresses are given.
    pub pinned_addresses: Vec<PinnedAddresses>,
    /// The Unix socket that every connection goes to. Overrides the scenario.
    pub unix_socket: Option<Arc<str>>,
    /// `--observe-url`, with its login.
    pub observed_server: Option<ServerAccess>,
}

/// How the program behaves around the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartMode {
    /// Waits in the web UI until an operator starts a run, and stays after it.
    WebUi,
    /// Starts at once, ends with the run. On one machine there is no web UI then.
    Headless,
    /// Starts at once with the web UI, stays after the run.
    Autostart {
        /// How long to keep running; `None` means until a request to quit.
        autoquit: Option<Duration>,
    },
}

/// Who sends the requests of a locustfile's `self.client`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LocustClient {
    /// Akrida, wherever it can do the same as Locust.
    #[default]
    Native,
    /// Locust.
    Stock,
}

/// The workers that a run waits for, as far as the options specify them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ExpectedWorkers {
    pub count: Option<u64>,
    /// How long it waits for them; zero without end.
    pub max_wait: Option<Duration>,
}

/// The options for Python projects.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProjectOptions {
    /// The directory that is sent with a locustfile; only its local modules if `None`.
    pub directory: Option<PathBuf>,
    /// Whether nothing is sent, because the users run on this machine.
    pub stays_here: bool,
    /// Whether a worker installs the requirements of the projects that it receives.
    pub installs_requirements: bool,
    /// The data directory of a worker, in which it caches environments.
    pub data_dir: Option<PathBuf>,
}

/// What is written when.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outputs {
    /// The start of the names of the CSV files.
    pub csv_prefix: Option<PathBuf>,
    /// Whether the history holds each entry; only with a prefix.
    pub csv_full_history: bool,
    /// The HTML report. `{u}`, `{r}` and `{t}` stand for users, spawn rate and run time of the run.
    pub html: Option<PathBuf>,
    /// Whether the final statistics go to standard output as JSON.
    pub json_stdout: bool,
    /// The file for the final statistics as JSON.
    pub json_file: Option<PathBuf>,
    /// The file for the summary as JSON.
    pub summary_json: Option<PathBuf>,
    /// The file for thresholds and verdict as JUnit test cases.
    pub junit: Option<PathBuf>,
    /// Verdict, findings and main statistics as Markdown.
    pub markdown: Option<PathBuf>,
    /// Where metrics are exported to.
    pub otlp: Otlp,
}

impl Outputs {
    /// `NAME.json` for `NAME`, also if it has a dot in it; `NAME.json` stays as it is.
    #[must_use]
    pub fn add_json_extension(name: PathBuf) -> PathBuf {
        if name.extension().is_some_and(|extension| extension == "json") {
            return name;
        }
        let mut name = name.into_os_string();
        name.push(".json");
        PathBuf::from(name)
    }
}

/// What is printed while the run lasts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Console {
    /// Nothing until the end.
    pub only_summary: bool,
    /// The table from time to time also beside the web UI.
    pub print_stats: bool,
}

/// How certificates are judged and shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tls {
    /// Accept any certificate.
    pub insecure: bool,
    /// A PEM file with a further certificate authority.
    pub ca: Option<PathBuf>,
    /// Our own certificate.
    pub client: Option<ClientCertificate>,
}

/// The certificate that the target may ask for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientCertificate {
    /// The PEM file with the certificate chain.
    pub certificate: PathBuf,
    /// The PEM file with its key.
    pub key: PathBuf,
}

/// What is logged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Log {
    /// How and where to.
    pub config: LoggingConfig,
    /// Leave logging alone.
    pub skip: bool,
    /// Suppresses the master's log lines in a single-machine run, unless something is wrong with it.
    pub is_for_one_machine: bool,
}

/// How a script is run that has a program of its own.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScriptOptions {
    /// That program, instead of the one on the search path.
    pub program: Option<PathBuf>,
    /// Each is `KEY=VALUE`, or the name of a variable of this process.
    pub variables: Vec<String>,
    /// Options of that program, with their values.
    pub arguments: Vec<String>,
}
