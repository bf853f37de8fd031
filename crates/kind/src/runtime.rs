//! What the programs that run users for Akrida have in common.

use std::fmt;
use std::process::Command;

/// A failure of such a program. Akrida exits with its code, so that pipelines stay unchanged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RuntimeError {
    /// The code with which the program alone would exit.
    pub exit_code: u8,
    /// What happened, with the program's file and line.
    pub message: String,
}

impl RuntimeError {
    /// A failure that is not the test's, such as a crash.
    pub fn from_cause(cause: impl fmt::Display) -> Self {
        Self { exit_code: 1, message: cause.to_string() }
    }
}

impl fmt::Display for RuntimeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for RuntimeError {}

/// Keeps Akrida's own variables, such as the cluster's secret, from a test's code.
pub fn remove_own_variables(command: &mut Command) {
    let own = std::env::vars_os().map(|(name, _)| name).filter(|name| name.as_encoded_bytes().starts_with(b"AKRIDA_"));
    own.for_each(|name| _ = command.env_remove(name));
}
