//! Internal to Akrida: its interface may change in any release.
//!
//! The configuration of masters and workers: from the contents of a file ([`written`]) to the effective settings
//! ([`MasterConfig`], [`WorkerConfig`]).
//!
//! Everything here is plain data and functions of it. Files, variables and the machine come in through
//! [`ConfigContext`]; what stands on the command line comes in as [`MasterOverrides`] and [`WorkerOverrides`].

pub mod base_path;
pub mod credentials;
mod expand;
pub mod keys;
pub mod limits;
pub mod logging;
pub mod master;
pub mod monitoring;
pub mod network;
pub mod oidc;
pub mod owner_claims;
pub mod quantity;
pub mod secret;
mod settings_text;
pub mod shared;
pub mod webhook;
pub mod worker;
pub mod written;

use std::io;
use std::num::NonZeroUsize;
use std::path::Path;

use akrida_document::node::Node;
use akrida_document::problem::{Position, Problem, Problems};
use akrida_document::{Format, Source};

use crate::limits::CONFIG_BYTES_MAX;
pub use master::resolve::MasterOverrides;
pub use master::{MasterConfig, NodeConfig};
pub use worker::{WorkerConfig, WorkerOverrides};
use written::{MasterFile, WorkerFile};

/// What a configuration depends on beside its text.
pub struct ConfigContext<'a> {
    /// The value of an environment variable.
    pub variable: &'a dyn Fn(&str) -> Option<String>,
    /// Reads a file that a configuration names, up to [`CONFIG_BYTES_MAX`] bytes. It is given the path as written if
    /// that is absolute, and one from the directory of the configuration otherwise.
    pub read_file: &'a dyn Fn(&Path) -> io::Result<Vec<u8>>,
    /// The name of this machine.
    pub host_name: &'a str,
    pub process_id: u32,
    /// The cores that this process may use.
    pub cores: NonZeroUsize,
    /// The default parent of each master's data directory, and of the workers' directory for data files.
    pub data_root: &'a Path,
}

/// A parsed configuration file: values are validated, and defaults are not applied yet.
#[derive(Clone, Debug, PartialEq)]
pub enum ConfigFile {
    /// Of masters: of one or of all of a cluster.
    Master(Box<MasterFile>),
    Worker(Box<WorkerFile>),
}

/// Parses the text of a configuration file. `file` is its path: messages name it, and paths in the configuration are
/// resolved against its directory.
///
/// # Errors
/// Every problem of the file, in the order of its lines.
pub fn read(file: &Path, text: &str, surroundings: &ConfigContext<'_>) -> Result<ConfigFile, Vec<Problem>> {
    let (mut document, mut problems) = parse(&file.display().to_string(), text)?;
    expand::expand(&mut document, "", surroundings, &mut problems);
    written::decode(&document, file, surroundings, problems)
}

fn parse(name: &str, text: &str) -> Result<(Node, Problems), Vec<Problem>> {
    let mut problems = Problems::new(name);
    if text.len() > CONFIG_BYTES_MAX {
        problems.add(Position::START, "", format!("the file is too large; allowed: {CONFIG_BYTES_MAX} bytes"));
        return Err(problems.in_order());
    }
    match akrida_document::read(&Source { name, text, format: Format::Yaml }, &mut problems) {
        Some(document) => Ok((document, problems)),
        None => Err(problems.in_order()),
    }
}
