//! Whether a master could start again, and take its place, with its files and its program as they are now.

use std::collections::BTreeMap;
use std::fs;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;

use akrida_config::limits::CONFIG_BYTES_MAX;
use akrida_config::{ConfigContext, ConfigFile, MasterConfig, MasterOverrides};
use akrida_os::disk::read_space;
use akrida_os::file::read_up_to;
use akrida_text::text_file;
use akrida_wire::readiness::Problem;
use nix::unistd::{AccessFlags, access};

use crate::certificates::Certificates;
use crate::master::setup::settings;

/// The shipped units read their variables from this file beside the configuration.
const VARIABLES: &str = "akrida.env";

/// With less, the next snapshot or a run's statistics may fill the disk.
const FREE_BYTES_MIN: u64 = 32 << 20;

type Variables = BTreeMap<String, String>;

/// Every method reads the disk, and may block.
pub(crate) struct RestartCheck {
    node: String,
    data_dir: PathBuf,
    /// `None` without a file that can be read again.
    configuration: Option<ConfigurationCheck>,
    program: Option<ProgramCheck>,
}

struct ConfigurationCheck {
    file: PathBuf,
    node: String,
    first_variables: Variables,
    /// Without the command line, which stays as it is.
    first: MasterConfig,
}

struct ProgramCheck {
    path: PathBuf,
    modified: Option<SystemTime>,
    fault: Option<String>,
}

impl RestartCheck {
    pub(crate) fn begin(config: &MasterConfig, file: Option<&Path>) -> Self {
        let node = config.node.name.clone();
        let configuration = file.filter(|file| file.is_file()).and_then(|file| {
            let first_variables = read_variables(file);
            let first = read_config(file, &node, &first_variables, &first_variables).ok()?;
            Some(ConfigurationCheck { file: file.to_owned(), node: node.clone(), first_variables, first })
        });
        let program =
            std::env::current_exe().ok().map(|path| ProgramCheck { modified: read_modified(&path), path, fault: None });
        Self { node, data_dir: config.data_dir.clone(), configuration, program }
    }

    pub(crate) fn find_problems(&mut self) -> Vec<Problem> {
        let node = &self.node;
        let cannot = |why: String, remedy| {
            Problem::blocking("cannot_restart", format!("{node} could not restart: {why}"), remedy)
        };
        let mut problems = Vec::new();
        problems.extend(
            self.configuration.as_ref().and_then(|check| check.run().err()).map(|why| cannot(why, "correct its files")),
        );
        problems.extend(
            self.program
                .as_mut()
                .and_then(ProgramCheck::run)
                .map(|why| cannot(why, "install the present version again")),
        );
        let directory = self.data_dir.display();
        if self.data_dir.exists()
            && access(&self.data_dir, AccessFlags::R_OK | AccessFlags::W_OK | AccessFlags::X_OK).is_err()
        {
            problems.push(cannot(
                format!("it may not write to {directory}"),
                "give the directory to the user of the service",
            ));
        }
        if read_space(&self.data_dir).is_some_and(|space| space.free_bytes < FREE_BYTES_MIN) {
            let cause = format!("{node} has less than {} MiB free for {directory}", FREE_BYTES_MIN >> 20);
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
    fn run(&self) -> Result<(), String> {
        let (first, now) =
            (&self.first, read_config(&self.file, &self.node, &self.first_variables, &read_variables(&self.file))?);
        if now == *first {
            return Ok(());
        }
        let place = |config: &MasterConfig| (config.node.host.clone(), config.node.port, config.node.web_port);
        let changes = [
            ("data_dir", now.data_dir != first.data_dir),
            ("address", place(&now) != place(first)),
            ("cluster.secret", now.secret != first.secret),
            ("cluster.worker_secret", now.worker_secret != first.worker_secret),
            ("cluster.tls", now.tls.is_some() != first.tls.is_some()),
            ("web.tls", now.web.tls.is_some() != first.web.tls.is_some()),
        ];
        if let Some((key, _)) = changes.iter().find(|(_, has_changed)| *has_changed) {
            return Err(format!("{} now has another {key} than the cluster expects", self.file.display()));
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

/// The variables that the service would be started with.
fn read_variables(config_file: &Path) -> Variables {
    let is_service = std::env::var_os("INVOCATION_ID").is_some();
    let text = is_service.then(|| fs::read_to_string(config_file.with_file_name(VARIABLES)).ok()).flatten();
    let parse = |line: &str| {
        let (name, value) = line.trim().split_once('=').filter(|(name, _)| !name.starts_with(['#', ';']))?;
        Some((name.trim().to_owned(), value.trim().trim_matches(['"', '\'']).to_owned()))
    };
    text.unwrap_or_default().lines().filter_map(parse).collect()
}

/// A variable that was in the file at first, and no longer is, would not be set.
fn read_config(file: &Path, node: &str, first: &Variables, now: &Variables) -> Result<MasterConfig, String> {
    let variable =
        |name: &str| now.get(name).cloned().or_else(|| std::env::var(name).ok().filter(|_| !first.contains_key(name)));
    let read_file = |path: &Path| read_up_to(path, CONFIG_BYTES_MAX);
    let host_name = nix::unistd::gethostname().unwrap_or_default();
    let surroundings = ConfigContext {
        variable: &variable,
        read_file: &read_file,
        host_name: &host_name.to_string_lossy(),
        process_id: 0,
        cores: NonZeroUsize::MIN,
        data_root: Path::new(""),
    };
    let name = file.display();
    let bytes = read_file(file).map_err(|error| format!("{name} cannot be read: {error}"))?;
    let text = text_file::decode(&bytes).map_err(|error| format!("{name}: {error}"))?;
    // Viewers see readiness, and a message about a wrong value might quote a secret.
    let locate = |problems: Vec<_>| {
        let place = problems
            .first()
            .map(|problem: &akrida_document::problem::Problem| format!(":{} ({})", problem.line, problem.path));
        format!("{name}{} is invalid, as 'akrida check-config' explains", place.unwrap_or_default())
    };
    let ConfigFile::Master(written) = akrida_config::read(file, &text, &surroundings).map_err(locate)? else {
        return Err(format!("{name} is now the configuration of a worker"));
    };
    let overrides = MasterOverrides { node: Some(node.to_owned()), ..MasterOverrides::default() };
    written.resolve(overrides, &surroundings).map_err(|error| format!("{name}: {error}"))
}
