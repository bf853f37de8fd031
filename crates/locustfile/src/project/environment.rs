//! Virtual environments with the requirements of projects, cached by a hash of everything that they depend on.
//!
//! An environment counts once its `ready` file exists. It is built under a file lock that pip inherits, so neither a
//! second worker nor the successor of a killed one touches it meanwhile.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use akrida_model::chunks::ChunkHash;
use akrida_os::durable_directory;
use anyhow::{Context, anyhow, bail, ensure};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use super::layout::parent;
use super::requirements::{Installation, Requirements};
use crate::limits::{ENVIRONMENT_KEPT_UNUSED, INSTALL_TIMEOUT};

/// Marks a complete environment. Its time is that of the last use.
const READY: &str = "ready";

/// How often a running installer is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Last lines of an installer's output that an error quotes.
const QUOTED_LINES: usize = 15;

/// Prints a [`Base`].
const DESCRIBE: &str = "import json, os, sys
sites = [path for path in sys.path if os.path.basename(path) in ('site-packages', 'dist-packages') and os.path.isdir(path)]
packages = sorted(name for site in sites for name in os.listdir(site) if name.endswith('-info'))
print(json.dumps(dict(python=sys.executable, version=sys.version, sites=sites, packages=packages)))";

/// Appends the directories in its arguments to the module search path of its environment.
const INHERIT: &str = "import os, sys, sysconfig
with open(os.path.join(sysconfig.get_path('purelib'), 'worker.pth'), 'w') as file:
    file.writelines('import site; site.addsitedir(%a)\\n' % site for site in sys.argv[1:])";

/// An environment that is needed.
#[derive(Debug)]
pub(super) struct Request {
    /// The worker's Python, whose packages the environment sees behind its own.
    pub(super) python: PathBuf,
    /// The directory of all environments.
    pub(super) cache: PathBuf,
    pub(super) requirements: Requirements,
    /// Keeps the project's files for an installation that outlasts its run.
    pub(super) project: Arc<TempDir>,
}

/// The worker's Python. pip does not install what that has, so an environment is only good while this is the same.
#[derive(Debug, Serialize, Deserialize)]
struct Base {
    python: String,
    version: String,
    sites: Vec<String>,
    packages: Vec<String>,
}

/// Returns the directory of a virtual environment. An installation that is not done by the deadline continues.
pub(super) fn provide(request: Request, deadline: Instant) -> anyhow::Result<PathBuf> {
    let (done, result) = mpsc::channel();
    let started = Instant::now();
    thread::Builder::new().name("install".to_owned()).spawn(move || {
        if let Err(mpsc::SendError(Err(error))) = done.send(find_or_build(&request)) {
            tracing::error!("cannot install {}: {error:#}", request.requirements.name());
        }
        drop(request.project);
    })?;
    result.recv_timeout(deadline.saturating_duration_since(started)).map_err(|_| {
        anyhow!(
            "not finished after {} s; the installation continues on the worker and is cached: start the run again once \
             the worker logs \"requirements installed\"",
            started.elapsed().as_secs()
        )
    })?
}

fn find_or_build(request: &Request) -> anyhow::Result<PathBuf> {
    let Request { python, cache, requirements, .. } = request;
    let (installation, base) = (requirements.installation()?, describe(python)?);
    let directory = cache.join(key(&requirements.root, &installation, &base)?);
    let unwritable = || format!("cannot write to {}", cache.display());
    durable_directory::make(cache).with_context(unwritable)?;
    let lock = open_lock(&directory).with_context(unwritable)?;
    lock.lock().with_context(unwritable)?;
    if File::open(directory.join(READY)).and_then(|ready| ready.set_modified(SystemTime::now())).is_ok() {
        tracing::info!("{} is already installed in {}", requirements.name(), directory.display());
        return Ok(directory.join("venv"));
    }
    tracing::info!("installing {} into {}", requirements.name(), directory.display());
    remove_unused(cache);
    // What an interrupted installation has left.
    remove(&directory).with_context(unwritable)?;
    let built = Build { directory: &directory, lock: &lock }.run(request, &installation, &base);
    if built.is_err() {
        let _ = remove(&directory);
    }
    built?;
    tracing::info!("requirements installed: {}", requirements.name());
    Ok(directory.join("venv"))
}

fn describe(python: &Path) -> anyhow::Result<Base> {
    // From `/`: Python imports from its working directory first.
    let output = command(python).args(["-c", DESCRIBE]).current_dir("/").stdin(Stdio::null()).output();
    let output = output.with_context(|| format!("cannot start {}", python.display()))?;
    let failure = || format!("{} failed: {}", python.display(), String::from_utf8_lossy(&output.stderr).trim());
    let last_line = output.stdout.trim_ascii().rsplit(|byte| *byte == b'\n').next().unwrap_or_default();
    serde_json::from_slice(last_line).with_context(failure)
}

fn key(root: &Path, installation: &Installation, base: &Base) -> anyhow::Result<String> {
    let mut inputs = Vec::new();
    for path in &installation.inputs {
        inputs.push((path.to_string_lossy(), ChunkHash::compute(&fs::read(root.join(path))?)));
    }
    let all = serde_json::to_vec(&(base, &installation.arguments, installation.directory.to_string_lossy(), inputs))?;
    // Short, because the first lines of installed scripts contain it.
    Ok(ChunkHash::compute(&all).to_string()[..24].to_owned())
}

/// Lock files stay: removing one would let two processes lock different files of one name.
fn open_lock(directory: &Path) -> io::Result<File> {
    OpenOptions::new().read(true).append(true).create(true).open(directory.with_extension("lock"))
}

fn remove(directory: &Path) -> io::Result<()> {
    // The marker first, in case the removal is interrupted.
    let _ = fs::remove_file(directory.join(READY));
    fs::remove_dir_all(directory)
        .or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

fn remove_unused(cache: &Path) {
    let Ok(entries) = fs::read_dir(cache) else { return };
    for directory in entries.flatten().map(|entry| entry.path()).filter(|path| path.is_dir()) {
        let Some(_lock) = open_lock(&directory).ok().filter(|lock| lock.try_lock().is_ok()) else { continue };
        let used = fs::metadata(directory.join(READY)).and_then(|ready| ready.modified()).ok();
        let is_unused = used.is_none_or(|used| used.elapsed().is_ok_and(|unused| unused > ENVIRONMENT_KEPT_UNUSED));
        if is_unused && let Err(error) = remove(&directory) {
            tracing::warn!(%error, "cannot remove the unused environment {}", directory.display());
        }
    }
}

/// Packages run code while they are built, which must not see the secret of the cluster.
fn command(python: &Path) -> Command {
    let mut command = Command::new(python);
    let names = std::env::vars_os().map(|(name, _)| name);
    names.filter(|name| name.as_encoded_bytes().starts_with(b"AKRIDA_")).for_each(|name| _ = command.env_remove(name));
    command
}

struct Build<'a> {
    directory: &'a Path,
    lock: &'a File,
}

impl Build<'_> {
    fn run(&self, request: &Request, installation: &Installation, base: &Base) -> anyhow::Result<()> {
        // pip gets a copy of the hashed files: an editable package needs its source after this run, too.
        let source = self.directory.join("source");
        fs::create_dir_all(source.join(&installation.directory))?;
        for path in &installation.inputs {
            fs::create_dir_all(parent(&source.join(path)))?;
            fs::copy(request.requirements.root.join(path), source.join(path))?;
        }
        let venv = self.directory.join("venv");
        let python = || command(&venv.join("bin/python"));
        let here = self.directory;
        self.step("venv", command(&request.python).args(["-m", "venv", "--without-pip"]).arg(&venv), here)?;
        self.step("python", python().args(["-c", INHERIT]).args(&base.sites), here)?;
        if !base.packages.iter().any(|package| package.starts_with("pip-")) {
            let bootstrapped = self.step("ensurepip", python().args(["-m", "ensurepip"]), here);
            bootstrapped.with_context(|| format!("{} has no pip", base.python))?;
        }
        let mut pip = python();
        pip.args(["-m", "pip", "install", "--no-input", "--disable-pip-version-check"]).args(&installation.arguments);
        self.step("pip", &mut pip, &source.join(&installation.directory))?;
        Ok(File::create(self.directory.join(READY)).map(drop)?)
    }

    fn step(&self, name: &str, command: &mut Command, current_dir: &Path) -> anyhow::Result<()> {
        let log_path = self.directory.join("install.log");
        let log = File::create(&log_path)?;
        // The lock file is empty. As the child's standard input, it holds the lock until the child exits.
        command.stdin(self.lock.try_clone()?).stdout(log.try_clone()?).stderr(log).current_dir(current_dir);
        let mut child = command.spawn().with_context(|| format!("cannot start {name}"))?;
        let started = Instant::now();
        let status = loop {
            if let Some(status) = child.try_wait()? {
                break status;
            }
            if started.elapsed() > INSTALL_TIMEOUT {
                child.kill().and_then(|()| child.wait())?;
                bail!("{name} timed out after {} minutes", INSTALL_TIMEOUT.as_secs() / 60);
            }
            thread::sleep(POLL_INTERVAL);
        };
        ensure!(status.success(), "{name} failed ({status}):\n{}", quoted(&fs::read(log_path)?));
        Ok(())
    }
}

/// The end of an installer's output.
fn quoted(output: &[u8]) -> String {
    let output = String::from_utf8_lossy(output);
    let lines: Vec<_> = output.lines().filter(|line| !line.trim().is_empty()).collect();
    lines[lines.len().saturating_sub(QUOTED_LINES)..].join("\n")
}
