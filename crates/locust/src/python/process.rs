//! A Locust worker: a process that is started, whose lines are logged, and whose end is told.

use std::collections::VecDeque;
use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, Read};
use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use tempfile::TempDir;
use tracing::Level;

use super::judgement::Judgement;
use super::last_words::{Listener, all_of};
use crate::limits;
use crate::log_line::LogLines;

/// How often it is looked whether a process has ended.
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// A worker that refuses what a run may not say.
const WORKER: &str = concat!(
    include_str!("as_command.py"),
    include_str!("child.py"),
    include_str!("sent_arguments.py"),
    include_str!("own_figures.py"),
    include_str!("without_workers.py"),
    include_str!("worker.py")
);

/// Variables that tell Locust what Akrida has read already, and that a worker would take for its own. Those of the load are
/// left to the code of the locustfile, and `as_command.py` keeps them from Locust.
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

/// What our own variables begin with. The secret of a cluster may be among them, which is no matter of locustfiles.
const OURS: &[u8] = b"AKRIDA_";

/// What a process is started with.
#[derive(Clone, Debug)]
pub struct Launch {
    /// The Python that has Locust.
    pub python: PathBuf,
    /// The locustfile.
    pub file: PathBuf,
    /// Further arguments of Locust.
    pub arguments: Vec<OsString>,
    /// Arguments that came with the run: values of options that the locustfile adds, and user classes. Anything else ends
    /// the process before it loads the locustfile.
    pub sent: Vec<String>,
    /// The number of the first of these processes among those of all workers.
    pub first: usize,
    /// Who hears what the code says of the run in the end, if there is only one process for all of its users. The code then
    /// sees a Locust without workers.
    pub alone: Option<Judgement>,
    /// The folder of the locustfile, if it is deleted when nobody needs it any more.
    pub folder: Option<Arc<TempDir>>,
    /// The working directory of the processes; ours if `None`.
    pub directory: Option<PathBuf>,
    /// Environment variables that the processes get in addition to ours.
    pub variables: Vec<(OsString, OsString)>,
}

/// A process that ended.
#[derive(Debug)]
pub struct Ended {
    /// Its number.
    pub number: usize,
    /// How; or why that is not known.
    pub status: io::Result<ExitStatus>,
    /// Its last lines.
    pub last_lines: Vec<String>,
}

/// A running process. It is killed when this is dropped.
#[derive(Debug)]
pub struct Process {
    /// Held as long as the process may live.
    _kill: mpsc::Sender<()>,
}

impl Launch {
    /// Starts a worker for a master at this address. Its end is told once, from another thread.
    ///
    /// # Errors
    /// If it cannot be started.
    pub fn start(
        &self,
        number: usize,
        master: SocketAddr,
        ended: impl FnOnce(Ended) + Send + 'static,
    ) -> io::Result<Process> {
        let mut command = Command::new(&self.python);
        if let Some(directory) = &self.directory {
            command.current_dir(directory);
        }
        command.envs(self.variables.iter().cloned());
        let place = if self.alone.is_some() { "alone" } else { "among others" };
        command.args(["-c", WORKER, &serde_json::to_string(&self.sent)?, &(self.first + number).to_string(), place]);
        command.args(&self.arguments);
        command.args(["--worker", "--master-host"]).arg(master.ip().to_string());
        command.arg("--master-port").arg(master.port().to_string()).arg("-f").arg(&self.file);
        let judgement = self.alone.clone();
        Process::start(&mut command, &number.to_string(), move |status, last_lines, answer| {
            judgement.iter().for_each(|judgement| judgement.hear(&answer));
            ended(Ended { number, status, last_lines });
        })
    }
}

impl Process {
    /// Starts Python with Locust, whose standard input ends with this process, and logs what it says under this name. Its
    /// end, its last lines and its standard output are told once, from another thread.
    pub(crate) fn start(
        command: &mut Command,
        name: &str,
        ended: impl FnOnce(io::Result<ExitStatus>, Vec<String>, Vec<u8>) + Send + 'static,
    ) -> io::Result<Self> {
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        // Ctrl-C in a terminal is for us alone: we stop the users, and wait for what was measured.
        command.process_group(0);
        command.args(["--loglevel", log_level()]);
        let mut child = without_settings(command).spawn()?;
        let (stderr, logged_as) = (child.stderr.take(), name.to_owned());
        let listener = Listener::start(format!("locust-{name}-log"), move |last_lines| {
            if let Some(stderr) = stderr {
                log_lines(&logged_as, stderr, last_lines);
            }
        })?;
        let answer = all_of(child.stdout.take())?;
        let (kill, killed) = mpsc::channel();
        thread::Builder::new().name(format!("locust-{name}")).spawn(move || {
            let status = wait(&mut child, &killed);
            ended(status, listener.last_words().into(), answer.last_words());
        })?;
        Ok(Self { _kill: kill })
    }
}

/// What Python is to log. It keeps all other entries to itself, of which only the first line would tell its level.
fn log_level() -> &'static str {
    let levels = [
        (tracing::enabled!(Level::DEBUG), "DEBUG"),
        (tracing::enabled!(Level::INFO), "INFO"),
        (tracing::enabled!(Level::WARN), "WARNING"),
    ];
    levels.into_iter().find(|(is_logged, _)| *is_logged).map_or("ERROR", |(_, name)| name)
}

/// Takes away what would tell Locust to be something else, and what is for us alone.
pub(super) fn without_settings(command: &mut Command) -> &mut Command {
    SETTINGS.iter().for_each(|name| _ = command.env_remove(name));
    let names = std::env::vars_os().map(|(name, _)| name);
    names.filter(|name| name.as_encoded_bytes().starts_with(OURS)).for_each(|name| _ = command.env_remove(name));
    // Lines come when they are written.
    command.env("PYTHONUNBUFFERED", "1")
}

/// Waits for the end of a process, and kills it when nobody wants it any more.
fn wait(child: &mut Child, killed: &mpsc::Receiver<()>) -> io::Result<ExitStatus> {
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(status);
        }
        if killed.recv_timeout(LOOK_EVERY) != Err(RecvTimeoutError::Timeout) {
            child.kill()?;
            return child.wait();
        }
    }
}

/// Logs what a process says, and keeps the last of it.
fn log_lines(name: &str, stderr: impl Read, last: &Mutex<VecDeque<String>>) {
    let (mut reader, mut log) = (BufReader::new(stderr), LogLines::default());
    loop {
        let mut line = Vec::new();
        match (&mut reader).take(limits::LINE_BYTES_MAX).read_until(b'\n', &mut line) {
            Ok(0) | Err(_) => return,
            Ok(_) => {}
        }
        let line = String::from_utf8_lossy(&line).trim_end().to_owned();
        log.log(name, &line);
        let Ok(mut last) = last.lock() else { return };
        last.push_back(line);
        if last.len() > limits::LAST_LINES {
            last.pop_front();
        }
    }
}
