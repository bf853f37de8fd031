//! What of a project directory is not sent.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use akrida_kind::options::RunOptions;
use akrida_report::csv;
use anyhow::Context;
use ignore::Match;
use ignore::gitignore::{Gitignore, GitignoreBuilder};

use super::layout::parent;

/// The ignore files, of which the first one that has a rule for a path decides.
const IGNORE_FILES: [&str; 2] = [".akridaignore", ".gitignore"];

/// Version control, byte code, and the default data directory of masters and workers.
const NEVER_SENT: [&str; 5] = [".git", ".hg", ".svn", "__pycache__", "akrida-data"];

/// What `python -m venv .` adds to a directory.
const OF_ENVIRONMENT: [&str; 6] = ["pyvenv.cfg", "bin", "include", "lib", "lib64", "share"];

/// Why a path is never sent, regardless of the ignore files.
pub(super) fn built_in_reason(path: &Path) -> Option<&'static str> {
    let name = path.file_name()?.to_string_lossy();
    if NEVER_SENT.contains(&&*name) {
        return Some("never sent");
    }
    let is_of_environment = OF_ENVIRONMENT.contains(&&*name) && parent(path).join("pyvenv.cfg").is_file();
    let markers = ["pyvenv.cfg", "conda-meta", "bin/activate_this.py"];
    if is_of_environment || markers.iter().any(|marker| path.join(marker).exists()) {
        return Some("virtual environment");
    }
    if path.join("log.redb").exists() && path.join("FORMAT").exists() {
        return Some("data directory of a master");
    }
    is_dotenv(&name).then_some("may hold secrets")
}

/// `.env`, `.env.local`, `.env-prod`, `.envrc`, `staging.env`.
fn is_dotenv(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let is_variant = |rest: &str| rest == "rc" || !rest.starts_with(char::is_alphabetic);
    name.ends_with(".env") || name.strip_prefix(".env").is_some_and(is_variant)
}

/// What this process writes itself. Sent along, it would make the project another one with every run.
pub(super) fn own_outputs(options: &RunOptions) -> Vec<PathBuf> {
    let outputs = &options.outputs;
    let csv = outputs.csv_prefix.iter().flat_map(|prefix| csv::list_files(prefix));
    let request_log = options.request_log.iter().map(|(path, _)| path.clone());
    let files = [
        &outputs.html,
        &outputs.json_file,
        &outputs.summary_json,
        &outputs.junit,
        &outputs.markdown,
        &options.log.config.file,
    ];
    files.into_iter().flatten().cloned().chain(csv).chain(request_log).collect()
}

/// The rules of the ignore files in a directory and above it.
#[derive(Debug, Default)]
pub(super) struct IgnoreRules {
    /// Outermost first.
    levels: Vec<[Gitignore; 2]>,
    /// About invalid patterns.
    pub(super) warnings: Vec<String>,
}

impl IgnoreRules {
    /// The rules above a project: those of its git repository, unless that ignores the whole project.
    pub(super) fn above(root: &Path) -> anyhow::Result<Self> {
        let mut rules = Self::default();
        let Some(depth) = root.ancestors().position(|directory| directory.join(".git").exists()) else {
            return Ok(rules);
        };
        let directories: Vec<_> = root.ancestors().take(depth).collect();
        for directory in directories.into_iter().rev() {
            rules.enter(parent(directory))?;
            if rules.ignored_by(directory, true).is_some() {
                return Ok(Self::default());
            }
        }
        Ok(rules)
    }

    /// Adds the rules of a directory.
    pub(super) fn enter(&mut self, directory: &Path) -> anyhow::Result<()> {
        let [first, second] = IGNORE_FILES.map(|name| read_rules(&directory.join(name), &mut self.warnings));
        self.levels.push([first?, second?]);
        Ok(())
    }

    /// Removes the rules that were added last.
    pub(super) fn leave(&mut self) {
        self.levels.pop();
    }

    /// The name of the ignore file that excludes a path.
    pub(super) fn ignored_by(&self, path: &Path, is_dir: bool) -> Option<&'static str> {
        for (kind, name) in IGNORE_FILES.into_iter().enumerate() {
            for rules in self.levels.iter().rev() {
                match rules[kind].matched(path, is_dir) {
                    Match::None => {}
                    Match::Ignore(_) => return Some(name),
                    Match::Whitelist(_) => return None,
                }
            }
        }
        None
    }
}

/// An ignore file that cannot be read is an error: it may name secrets.
fn read_rules(file: &Path, warnings: &mut Vec<String>) -> anyhow::Result<Gitignore> {
    let bytes = match std::fs::metadata(file) {
        Ok(metadata) if metadata.is_file() => std::fs::read(file),
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        Ok(_) | Err(_) => return Ok(Gitignore::empty()),
    };
    let bytes = bytes.with_context(|| format!("cannot read {}", file.display()))?;
    let mut builder = GitignoreBuilder::new(parent(file));
    for (number, line) in (1..).zip(String::from_utf8_lossy(&bytes).trim_start_matches('\u{feff}').lines()) {
        if let Err(error) = builder.add_line(None, &with_literal_braces(line)) {
            warnings.push(format!("{}:{number}: the pattern matches nothing: {error}", file.display()));
        }
    }
    builder.build().with_context(|| file.display().to_string())
}

/// Braces are ordinary characters to git, and alternatives to the `ignore` crate.
fn with_literal_braces(pattern: &str) -> String {
    let (mut result, mut is_escaped) = (String::new(), false);
    for char in pattern.chars() {
        if matches!(char, '{' | '}') && !is_escaped {
            result.push('\\');
        }
        is_escaped = char == '\\' && !is_escaped;
        result.push(char);
    }
    result
}
