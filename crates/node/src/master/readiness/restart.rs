//! Whether a master could start again, and take its place, with its files and its program as they are now.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;

use akrida_config::MasterConfig;
use akrida_config::network::is_every_address;
use akrida_os::disk::read_space;
use akrida_wire::readiness::Problem;
use nix::sys::statvfs::statvfs;
use nix::unistd::{AccessFlags, access};

use super::compared::{SettingChanges, list_changes};
use crate::certificates::Certificates;
use crate::master::setup::settings;
use crate::start_file::StartFile;

/// With less, the next snapshot or a run's statistics may fill the disk.
const FREE_BYTES_MIN: u64 = 32 << 20;

/// Every method reads the disk, and may block.
pub(crate) struct RestartCheck {
    node: String,
    data_dir: PathBuf,
    /// `None` without a file that can be read again.
    configuration: Option<ConfigurationCheck>,
    program: Option<ProgramCheck>,
    /// The data directory and what is in it, as far as this process could once read and write them.
    accessible: BTreeSet<PathBuf>,
    had_snapshot: bool,
}

struct ConfigurationCheck {
    file: StartFile,
    node: String,
    /// Without the command line, which stays as it is.
    first: MasterConfig,
    /// As it was read last, and how it differs from the first.
    last: Option<(MasterConfig, SettingChanges)>,
}

struct ProgramCheck {
    path: PathBuf,
    modified: Option<SystemTime>,
    fault: Option<String>,
}

impl RestartCheck {
    pub(crate) fn begin(config: &MasterConfig, file: Option<&Path>) -> Self {
        let node = config.node.name.clone();
        let configuration = file.and_then(StartFile::open).and_then(|file| {
            let first = file.read_master(&node).ok()?;
            Some(ConfigurationCheck { file, node: node.clone(), first, last: None })
        });
        let program =
            std::env::current_exe().ok().map(|path| ProgramCheck { modified: read_modified(&path), path, fault: None });
        Self {
            node,
            data_dir: config.data_dir.clone(),
            configuration,
            program,
            accessible: BTreeSet::new(),
            had_snapshot: false,
        }
    }

    /// What a restart would change of the settings that masters compare, as of the last check.
    pub(super) fn list_changes(&self) -> SettingChanges {
        self.configuration.as_ref().and_then(|check| Some(check.last.as_ref()?.1.clone())).unwrap_or_default()
    }

    /// Open files outlast a change of their owner.
    fn find_denied(&mut self) -> Option<PathBuf> {
        let entries = fs::read_dir(&self.data_dir).into_iter().flatten().flatten().map(|entry| entry.path());
        self.accessible.extend(entries.chain([self.data_dir.clone()]).filter(|path| is_writable(path)));
        self.accessible.retain(|path| path.exists());
        self.accessible.iter().find(|path| !is_writable(path)).cloned()
    }

    /// The log begins where a snapshot ends, and only a start reads that.
    fn has_lost_snapshots(&mut self) -> bool {
        let is_snapshot = |name: &str| name.starts_with("snapshot-") && name.ends_with(".akrida");
        let mut entries = fs::read_dir(&self.data_dir).into_iter().flatten().flatten();
        let has_snapshot = entries.any(|entry| entry.file_name().to_str().is_some_and(is_snapshot));
        self.had_snapshot |= has_snapshot;
        self.had_snapshot && !has_snapshot
    }

    pub(crate) fn find_problems(&mut self) -> Vec<Problem> {
        let (denied, has_lost_snapshots) = (self.find_denied(), self.has_lost_snapshots());
        let node = &self.node;
        let cannot = |why: String, remedy| {
            Problem::blocking("cannot_restart", format!("{node} could not restart: {why}"), remedy)
        };
        let mut problems = Vec::new();
        problems.extend(
            self.configuration.as_mut().and_then(|check| check.run().err()).map(|why| cannot(why, "correct its files")),
        );
        problems.extend(
            self.program
                .as_mut()
                .and_then(ProgramCheck::run)
                .map(|why| cannot(why, "install the present version again")),
        );
        let directory = self.data_dir.display();
        problems.extend(denied.map(|path| {
            cannot(format!("it may not write to {}", path.display()), "give that to the user of the service")
        }));
        problems.extend(
            has_lost_snapshots.then(|| cannot(format!("its snapshots in {directory} are gone"), "move them back")),
        );
        // A file system that creates inodes on demand reports none at all.
        let lacks_inodes = statvfs(&self.data_dir).is_ok_and(|disk| disk.files() > 0 && disk.files_available() == 0);
        if lacks_inodes || read_space(&self.data_dir).is_some_and(|space| space.free_bytes < FREE_BYTES_MIN) {
            let left =
                if lacks_inodes { "no inode".to_owned() } else { format!("less than {} MiB", FREE_BYTES_MIN >> 20) };
            let cause = format!("{node} has {left} free for {directory}");
            problems.push(Problem::blocking(
                "disk_full",
                cause,
                "free some space: a master exits when its log cannot grow",
            ));
        }
        problems
    }
}

impl ConfigurationCheck {
    fn run(&mut self) -> Result<(), String> {
        let (first, now) = (&self.first, self.file.read_master(&self.node)?);
        if self.last.as_ref().is_none_or(|(last, _)| *last != now) {
            let changes = if now == *first { SettingChanges::new() } else { list_changes(first, &now) };
            self.last = Some((now.clone(), changes));
        }
        check_named_files(&now)?;
        if now == *first {
            return Ok(());
        }
        let is_narrowed = |old: &str, new: &str| old != new && !is_every_address(new) && new != now.node.host;
        let place = |config: &MasterConfig| (config.node.host.clone(), config.node.port, config.node.web_port);
        let changes = [
            ("data_dir", now.data_dir != first.data_dir),
            ("address", place(&now) != place(first)),
            ("bind.host", is_narrowed(&first.bind.host, &now.bind.host)),
            ("bind.port", now.bind.port != first.bind.port),
            ("web.host", is_narrowed(&first.web.host, &now.web.host)),
            ("web.port", now.web.port != first.web.port),
            ("cluster.secret", now.secret != first.secret),
            ("cluster.worker_secret", now.worker_secret != first.worker_secret),
            ("cluster.tls", now.tls.is_some() != first.tls.is_some()),
            ("web.tls", now.web.tls.is_some() != first.web.tls.is_some()),
        ];
        if let Some((key, _)) = changes.iter().find(|(_, has_changed)| *has_changed) {
            return Err(format!("{} now has another {key} than the cluster expects", self.file.path.display()));
        }
        settings::check(&now).map_err(|error| format!("{error:#}"))?;
        if (&now.tls, &now.web.tls) == (&first.tls, &first.web.tls) {
            return Ok(());
        }
        Certificates::of_master(&now)
            .and_then(|certificates| certificates.verify())
            .map_err(|error| format!("{error:#}"))
    }
}

/// Files that a master opens only when it starts.
fn check_named_files(config: &MasterConfig) -> Result<(), String> {
    if let Some(file) = &config.logging.file
        && !file
            .ancestors()
            .find(|path| path.exists())
            .is_none_or(|path| is_writable(path) && (path == file || path.is_dir()))
    {
        return Err(format!("it may not write its log to {}", file.display()));
    }
    let values = config.list_shared_values();
    let unreadable = values.iter().find(|(key, file)| key.ends_with(".ca") && fs::File::open(file).is_err());
    unreadable.map_or(Ok(()), |(key, file)| Err(format!("it cannot read {file} ({key})")))
}

fn is_writable(path: &Path) -> bool {
    access(path, AccessFlags::R_OK | AccessFlags::W_OK).is_ok()
}

impl ProgramCheck {
    fn run(&mut self) -> Option<String> {
        let modified = read_modified(&self.path);
        // A package that is being installed may be incomplete for a moment.
        if std::mem::replace(&mut self.modified, modified) != modified || self.fault.is_some() {
            self.fault = self.find_fault();
        }
        self.fault.clone()
    }

    fn find_fault(&self) -> Option<String> {
        let path = self.path.display();
        let output = Command::new(&self.path).arg("--version").output();
        let Some(output) = output.ok().filter(|output| output.status.success()) else {
            return Some(format!("its program {path} is missing, or does not run"));
        };
        let text = String::from_utf8_lossy(&output.stdout);
        let installed = text.split_whitespace().find(|word| parse_release(word).is_some())?;
        (parse_release(installed) < parse_release(env!("CARGO_PKG_VERSION")))
            .then(|| format!("its program {path} is now of the older version {installed}"))
    }
}

/// The first two numbers of a version.
fn parse_release(version: &str) -> Option<(u32, u32)> {
    let mut numbers = version.split('.').map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}

fn read_modified(file: &Path) -> Option<SystemTime> {
    fs::metadata(file).and_then(|metadata| metadata.modified()).ok()
}
