//! The command line: from arguments, variables and files to what is run.
#![allow(clippy::unwrap_used, reason = "tests")]

mod surroundings;

mod clusters;
mod codes;
mod document;
mod every_option;
mod first_guesses;
mod never_panics;
mod of_locust;
mod option_scope;
mod precedence;
mod problems;
mod roles;
mod runs;
mod subcommands;
