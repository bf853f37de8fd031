//! The user's `k6`.

use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use akrida_kind::runtime::{RuntimeError, remove_own_variables};
use anyhow::{Context, ensure};
use serde_json::Value;

use crate::archive::Archive;
use crate::log::{LogLine, explain_exit};
use crate::variables::Role;

pub(crate) struct Program {
    path: PathBuf,
    pub(crate) version: String,
    /// Major and minor.
    release: (u32, u32),
}

impl Program {
    pub(crate) fn find(named: Option<&Path>) -> anyhow::Result<Self> {
        let path = named.unwrap_or(Path::new("k6")).to_owned();
        let name = path.display();
        let mut command = Command::new(&path);
        Role::Ignored.names().for_each(|name| _ = command.env_remove(name));
        let output = command.arg("version").stdin(Stdio::null()).output().with_context(|| {
            format!("a k6 script needs k6 1.0 or later, on the search path, in AKRIDA_K6 or as --k6 PATH: cannot start {name}")
        })?;
        let text = String::from_utf8_lossy(&output.stdout);
        let parse = |word: &str| {
            let mut numbers = word.strip_prefix('v')?.split('.').map(|number| number.parse().ok());
            Some((word.to_owned(), (numbers.next()??, numbers.next()??)))
        };
        let (version, release) = text
            .split_whitespace()
            .find_map(parse)
            .with_context(|| format!("{name} is not k6: it prints no version"))?;
        ensure!(release >= (1, 0), "{name} is k6 {version}; 1.0 or later is needed");
        Ok(Self { path, version, release })
    }

    pub(crate) fn no_summary_flag(&self) -> &'static str {
        if self.release < (1, 3) { "--no-summary" } else { "--summary-mode=disabled" }
    }

    pub(crate) fn command(&self, subcommand: &str) -> Command {
        let mut command = Command::new(&self.path);
        command.args([subcommand, "--quiet", "--log-format=json", "--log-output=stderr", "--include-system-env-vars"]);
        remove_own_variables(&mut command);
        Role::Ignored.names().chain(Role::Option.names()).for_each(|name| _ = command.env_remove(name));
        command.envs(Role::Download.names().filter(|name| env::var_os(name).is_none()).map(|name| (name, "false")));
        command.env("K6_NO_USAGE_REPORT", "true").env("K6_LINGER", "false").stdin(Stdio::null());
        command
    }

    /// The variables are in the archive, where the process list does not show them.
    pub(crate) fn command_on(&self, subcommand: &str, archive: &Archive, metadata: &Value) -> std::io::Result<Command> {
        let mut command = self.command(subcommand);
        let given = metadata["env"].as_object().into_iter().flatten();
        // The environment would win over the archive. An equal value stays, since k6 may read it too, as for a proxy.
        let differing = given.filter(|(name, value)| env::var(name).ok().as_deref() != value.as_str());
        differing
            .map(|(name, _)| name.as_str())
            .chain(Role::Load.names())
            .chain(["K6_CONFIG"])
            .for_each(|name| _ = command.env_remove(name));
        // Since 1.4, k6 ignores the archive's.
        command.args(metadata["compatibilityMode"].as_str().map(|mode| format!("--compatibility-mode={mode}")));
        command.args(["--type=archive", "-"]).stdin(archive.to_file(metadata)?);
        Ok(command)
    }
}

/// Whether k6 may download another k6. It runs that as its child, and forwards no signal to it.
pub(crate) fn may_download() -> bool {
    let is_true = |value: String| ["true", "t", "1"].contains(&value.to_lowercase().as_str());
    Role::Download.names().any(|name| env::var(name).is_ok_and(is_true))
}

/// Runs k6 to its end, and returns its output and its log.
pub(crate) fn complete(command: &mut Command) -> Result<(Vec<u8>, Vec<LogLine>), RuntimeError> {
    let output =
        command.output().map_err(|error| RuntimeError::from_cause(format_args!("cannot start k6: {error}")))?;
    let log: Vec<_> = output.stderr.split_inclusive(|byte| *byte == b'\n').map(LogLine::parse).collect();
    if output.status.success() {
        return Ok((output.stdout, log));
    }
    Err(explain_exit(output.status, log.iter().rfind(|line| line.is_own_error()).map(LogLine::to_text)))
}
