//! Generates completion scripts and the man page from the definition of the command line.

use std::io;

use clap::{Args, Command};
use clap_complete::Shell;

use super::{Flags, completion};

/// The synopsis of the man page. Clap's own names every option.
const SYNOPSIS: &str =
    "akrida URL [OPTIONS]\nakrida run FILE [OPTIONS]\nakrida [OPTIONS] [USER_CLASS]...\nakrida COMMAND ...";

/// The completion script for `shell`.
#[must_use]
pub fn completions(shell: Shell) -> Vec<u8> {
    if shell == Shell::Bash {
        return completion::BASH_SCRIPT.into();
    }
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut completion::with_codes(with_options_of_roles()), "akrida", &mut script);
    script
}

/// The command line with what may follow the roles, which the parser takes as options of a run and does not name.
pub(super) fn with_options_of_roles() -> Command {
    ["master", "worker", "bridge"].into_iter().fold(super::command(), |line, role| {
        line.mut_subcommand(role, |known| {
            Flags::augment_args(Command::new(role)).about(known.get_about().cloned().unwrap_or_default())
        })
    })
}

/// The man page, in roff.
///
/// # Errors
/// None in practice, since it is written to memory.
pub fn man_page() -> io::Result<Vec<u8>> {
    let mut page = Vec::new();
    clap_mangen::Man::new(super::command().override_usage(SYNOPSIS)).render(&mut page)?;
    Ok(String::from_utf8_lossy(&page).lines().map(|line| with_command(line) + "\n").collect::<String>().into_bytes())
}

/// A line of the man page. Where it refers to a page of a command, which there is not, it has the command.
fn with_command(line: &str) -> String {
    if line == ".SH EXTRA" {
        return ".SH NOTES".to_owned();
    }
    let command = line.strip_prefix("akrida\\-").and_then(|rest| rest.strip_suffix("(1)"));
    command.map_or_else(|| line.to_owned(), |command| format!("\\fBakrida {command}\\fR"))
}
