//! The exit codes of the program.

use std::process::ExitCode;

/// Why the program ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// 0: everything asked for was done, and no request failed.
    Passed,
    /// A run has failed, with the code of its verdict.
    /// Also 1 when the system refused a port or the data directory to a master or worker: it may do better when it is
    /// started again.
    Failed { code: i32 },
    /// 2: an option, a configuration file or a scenario is wrong.
    Usage,
}

impl Exit {
    /// That of a verdict, or of a locustfile.
    #[must_use]
    pub fn from_code(code: u8) -> Self {
        if code == 0 { Self::Passed } else { Self::Failed { code: code.into() } }
    }

    #[must_use]
    pub fn code(self) -> i32 {
        match self {
            Self::Passed => 0,
            Self::Failed { code } => code,
            Self::Usage => 2,
        }
    }
}

impl From<Exit> for ExitCode {
    /// The process's exit code. One that does not fit a byte becomes 1, never a success.
    fn from(exit: Exit) -> Self {
        Self::from(u8::try_from(exit.code()).unwrap_or(1))
    }
}
