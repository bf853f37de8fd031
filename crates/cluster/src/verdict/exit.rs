//! The exit codes of the program.

use std::process::ExitCode;

/// Why the program ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// 0: everything asked for was done, and no request failed.
    Passed,
    /// Requests failed, a user raised an exception, or a threshold was missed: 1, or what `--exit-code-on-error` says.
    /// Also 1 when the system refused a port or the data folder to a master or worker: it may do better when it is
    /// started again.
    Failed {
        /// The exit code.
        code: i32,
    },
    /// 2: an option, a configuration file or a scenario is wrong.
    Usage,
    /// 3: the measurement is INVALID and `--fail-on-invalid` was given.
    Invalid,
}

/// How the result of a run maps to an exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExitPolicy {
    /// The exit code of a failed run; 0 lets it pass.
    pub exit_code_on_error: i32,
    /// Whether an INVALID measurement has an exit code of its own.
    pub fail_on_invalid: bool,
}

impl Exit {
    /// How a run ends. A measurement that cannot be trusted outranks the failures that it counted.
    #[must_use]
    pub fn of_run(failed: bool, invalid: bool, policy: impl Into<ExitPolicy>) -> Self {
        let policy = policy.into();
        if invalid && policy.fail_on_invalid {
            Self::Invalid
        } else if failed && policy.exit_code_on_error != 0 {
            Self::Failed { code: policy.exit_code_on_error }
        } else {
            Self::Passed
        }
    }

    /// The same run after the code of its locustfile has given it an exit code, too. A measurement that cannot be trusted
    /// outranks that, and a run that has failed otherwise does not pass by it.
    #[must_use]
    pub fn and_by_locustfile(self, code: u8) -> Self {
        if self == Self::Invalid || code == 0 { self } else { Self::Failed { code: code.into() } }
    }

    /// The exit code.
    #[must_use]
    pub fn code(self) -> i32 {
        match self {
            Self::Passed => 0,
            Self::Failed { code } => code,
            Self::Usage => 2,
            Self::Invalid => 3,
        }
    }
}

impl From<Exit> for ExitCode {
    /// The process's exit code. One that does not fit a byte becomes 1, never a success.
    fn from(exit: Exit) -> Self {
        Self::from(u8::try_from(exit.code()).unwrap_or(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_locustfile_may_fail_a_run_but_not_save_it() {
        let failed = |code| Exit::Failed { code };
        let judged = [(Exit::Passed, 0), (Exit::Passed, 7), (failed(1), 0), (failed(1), 7), (Exit::Invalid, 7)];
        let exits = judged.map(|(exit, code)| exit.and_by_locustfile(code));
        assert_eq!(exits, [Exit::Passed, failed(7), failed(1), failed(7), Exit::Invalid]);
    }
}
