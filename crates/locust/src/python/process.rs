//! A Python process with the runtime of this crate: it is started, its lines are logged, and its exit is reported.

use std::io::{self, Write};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use akrida_kind::runtime::remove_own_variables;
use akrida_model::side::Side;
use akrida_samples::mask::Masker;
use bytes::BytesMut;
use serde_json::{Value, json};

use super::output::Output;
use super::{frames, sources};
use crate::client::{ClientOptions, ClientThread};
use crate::limits;
use crate::log_line::LogLines;

/// How often to poll whether a process has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

const BOOTSTRAP: &str = include_str!("../../python/bootstrap.py");

/// The package `akrida`, which locustfiles may import.
const PUBLIC: &str = include_str!("../../python/akrida/__init__.py");

/// Environment variables for Locust settings that Akrida has read already, and that a worker would apply to itself.
/// Variables that define the load stay visible to the locustfile's code; `arguments.py` hides them from Locust.
const SETTINGS: [&str; 22] = [
    "LOCUST_AUTOQUIT",
    "LOCUST_AUTOSTART",
    "LOCUST_CONFIG_USERS",
    "LOCUST_CSV",
    "LOCUST_CSV_FULL_HISTORY",
    "LOCUST_ENABLE_OPENTELEMETRY",
    "LOCUST_EXCLUDE_TAGS",
    "LOCUST_HEADFUL",
    "LOCUST_HEADLESS",
    "LOCUST_HTML",
    "LOCUST_LOCUSTFILE",
    "LOCUST_LOGFILE",
    "LOCUST_MASTER_NODE_HOST",
    "LOCUST_MASTER_NODE_PORT",
    "LOCUST_MODE_MASTER",
    "LOCUST_MODE_WORKER",
    "LOCUST_PRINT_STATS",
    "LOCUST_PROCESSES",
    "LOCUST_RESET_STATS",
    "LOCUST_TAGS",
    "LOCUST_USER_CLASSES",
    "LOCUST_WEB_AUTH",
];

/// What a process prints and logs, and where.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Console {
    /// The least level of its log, by Python's name.
    pub log_level: &'static str,
    /// Whether `print` goes to our standard output. Otherwise it goes to the log.
    pub shares_stdout: bool,
    /// Whether Locust's own lines of progress are logged as such. Otherwise they are for debugging.
    pub shows_progress: bool,
    /// Whether the locustfile sets up logging itself. Its lines then keep their form.
    pub skips_log_setup: bool,
}

impl Default for Console {
    fn default() -> Self {
        Self { log_level: "INFO", shares_stdout: false, shows_progress: false, skips_log_setup: false }
    }
}

impl Console {
    /// Locust's options for it.
    pub(super) fn list_arguments<'a>(self) -> impl Iterator<Item = &'a str> {
        ["--loglevel", self.log_level].into_iter().chain(self.skips_log_setup.then_some("--skip-log-setup"))
    }
}

/// How a process ended.
#[derive(Debug)]
pub struct Exited {
    /// Its status; or why that is not known.
    pub status: io::Result<ExitStatus>,
    pub last_lines: Vec<String>,
}

/// A running process. It is killed when this is dropped, and exits by itself when we are killed.
#[derive(Debug)]
pub struct Process {
    /// Its standard input.
    pub(crate) socket: UnixStream,
    output: Output,
    _kill: mpsc::Sender<()>,
    _client: Option<ClientThread>,
}

impl Process {
    /// Starts the runtime with a configuration. `python` is the interpreter, without arguments. Its lines are logged under
    /// `name` from [`Self::release_output`] on. `on_exit` is called once, from another thread.
    pub(super) fn start(
        mut python: Command,
        name: &str,
        console: Console,
        client: &ClientOptions,
        configuration: &Value,
        on_exit: impl FnOnce(Exited) + Send + 'static,
    ) -> io::Result<Self> {
        let name = &if client.side == Some(Side::Old) { format!("old-{name}") } else { name.to_owned() };
        let ((mut socket, theirs), (lines, stderr)) = (UnixStream::pair()?, io::pipe()?);
        if !console.shares_stdout {
            python.stdout(stderr.try_clone()?);
        }
        // Ctrl-C in a terminal is for us alone: we stop the users, and wait for what was measured.
        python.args(["-c", BOOTSTRAP]).stdin(OwnedFd::from(theirs)).stderr(stderr).process_group(0);
        let (_client, inherited) = (!client.is_stock).then(|| ClientThread::start(name, client)).transpose()?.unzip();
        let mut configuration = configuration.clone();
        configuration["typed"] = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
        configuration["is_paired"] = client.side.is_some().into();
        configuration["client"] = json!({
            "descriptor": inherited.as_ref().map(AsRawFd::as_raw_fd),
            "allowed": client.allowed.as_ref().map(|hosts| Vec::from_iter(hosts.iter().map(ToString::to_string))),
            "pinned": Vec::from_iter(client.pinned.iter().map(|entry| json!([entry.host, entry.port, entry.addresses]))),
        });
        let mut child = without_settings(&mut python).spawn()?;
        // They hold the child's ends open.
        drop((python, inherited));
        let masker = Masker::from_environment(list_options(&configuration));
        let log = LogLines::new(console.shows_progress, console.skips_log_setup);
        let (output, closed) = Output::read(name, log, masker, lines)?;
        let ((kill, killed), last) = (mpsc::channel(), output.clone());
        thread::Builder::new().name(format!("locust-{name}")).spawn(move || {
            let status = wait(&mut child, &killed);
            // Programs that it has started may hold the pipe open for as long as they like.
            let _ = closed.recv_timeout(limits::LAST_LINES_WAIT);
            on_exit(Exited { status, last_lines: last.last_lines() });
        })?;

        let mut first = BytesMut::new();
        frames::put_control(
            &mut first,
            &json!({"sources": sources::runtime(), "public": PUBLIC, "configuration": configuration}),
        );
        // This fails only if the process has exited, which is reported with its last lines.
        let _ = socket.write_all(&first);
        Ok(Self { socket, output, _kill: kill, _client })
    }

    /// Masks these values in its lines.
    pub(super) fn mask_output<'v>(&self, secrets: impl IntoIterator<Item = &'v str>) {
        self.output.mask(secrets);
    }

    /// Logs its lines from now on, and those so far.
    pub(crate) fn release_output(&self) {
        self.output.release();
    }
}

/// Removes the environment variables that would change Locust's role, and those meant only for Akrida.
fn without_settings(command: &mut Command) -> &mut Command {
    SETTINGS.iter().for_each(|name| _ = command.env_remove(name));
    remove_own_variables(command);
    // Lines come when they are written.
    command.env("PYTHONUNBUFFERED", "1")
}

/// Waits for a process to exit, and kills it once its owner no longer needs it.
fn wait(child: &mut Child, killed: &mpsc::Receiver<()>) -> io::Result<ExitStatus> {
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(status);
        }
        if killed.recv_timeout(POLL_INTERVAL) != Err(RecvTimeoutError::Timeout) {
            child.kill()?;
            return child.wait();
        }
    }
}

/// The names and values of the options that a process gets, parsed or as arguments.
fn list_options(configuration: &Value) -> Vec<(String, String)> {
    let parsed = configuration["options"]
        .as_object()
        .into_iter()
        .flatten()
        .filter_map(|(name, value)| Some((name.as_str(), value.as_str()?)));
    let lists = ["arguments", "own_arguments"].into_iter().filter_map(|key| configuration[key].as_array());
    let words: Vec<_> = lists.flatten().filter_map(Value::as_str).chain([""]).collect();
    let written = words.windows(2).filter_map(|pair| {
        let option = pair[0].strip_prefix("--")?;
        option.split_once('=').or((!pair[1].starts_with('-')).then_some((option, pair[1])))
    });
    parsed.chain(written).map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}
