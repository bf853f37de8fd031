//! The errors of the command line, and the texts of `--help` and `--version`.

use std::ffi::OsString;
use std::fmt;

use akrida_cluster::exit::Exit;
use akrida_kind::option_problem::Problem;

const MORE: &str = "\nFor more, try 'akrida --help'.\n";

/// Help, version, or everything that is wrong. It is printed as it is, and the program ends with its exit code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CliError {
    exit: Exit,
    text: String,
    /// The rejected options, with those of files and variables.
    pub(crate) arguments: Vec<OsString>,
}

impl CliError {
    /// One block that lists all problems.
    pub(crate) fn of_problems(problems: &[Problem]) -> Self {
        let mut text = match problems {
            [one] => format!("error: {one}\n"),
            many => {
                let mut text = format!("error: {} problems\n", many.len());
                for problem in many {
                    text.push_str(&format!("  {problem}\n"));
                }
                text
            }
        };
        text.push_str(MORE);
        Self { exit: Exit::Usage, text, arguments: Vec::new() }
    }

    /// Text that was asked for.
    pub(crate) fn of_answer(text: String) -> Self {
        Self { exit: Exit::Passed, text, arguments: Vec::new() }
    }

    /// The same for options that came to these arguments.
    pub(super) fn with_arguments(self, arguments: &[OsString]) -> Self {
        Self { arguments: arguments.to_vec(), ..self }
    }

    /// The same with advice after its problems, unless one of them has it.
    pub(super) fn with_advice(self, advice: Option<String>) -> Self {
        let Some(advice) = advice.filter(|advice| !self.text.contains(advice)) else { return self };
        Self { text: self.text.replace(MORE, &format!("\nhint: {advice}\n{MORE}")), ..self }
    }

    /// The problems in one line.
    pub(super) fn summary(&self) -> String {
        let problems = self.text.trim_start_matches("error: ").lines().take_while(|line| !line.is_empty());
        problems.map(str::trim).collect::<Vec<_>>().join("; ")
    }

    /// The exit code: [`Exit::Passed`] for help and version, else [`Exit::Usage`].
    #[must_use]
    pub fn exit(&self) -> Exit {
        self.exit
    }

    /// The text, ending in a line break. It belongs on standard output if the exit code is 0, else on standard error.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.text
    }
}

impl From<clap::Error> for CliError {
    fn from(error: clap::Error) -> Self {
        let exit = if error.use_stderr() { Exit::Usage } else { Exit::Passed };
        Self { exit, text: error.render().to_string(), arguments: Vec::new() }
    }
}

impl fmt::Display for CliError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text.trim_end())
    }
}

impl std::error::Error for CliError {}
