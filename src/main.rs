//! The `akrida` command.

use std::process::ExitCode;

use akrida_allocator as _;

fn main() -> ExitCode {
    akrida::main(std::env::args_os())
}
