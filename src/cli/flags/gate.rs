//! The flags that decide whether a run passes. Every command that judges a run has all of them.

use akrida_api::RunParams;
use akrida_notice::selector::Selector;
use akrida_state::gate::Gate;

use crate::cli::values;

pub(super) const HEADING: &str = "Pass/fail";

// Not a doc comment, which clap would show as the description of a command.
#[allow(missing_docs)]
#[derive(clap::Args, Clone, Debug, Default, PartialEq, Eq)]
pub struct GateFlags {
    /// Exit code of a failed run; with 0, a missed threshold passes too [default: 1]
    #[arg(help_heading = HEADING, long, value_name = "CODE", value_parser = values::exit_code, allow_negative_numbers = true)]
    pub exit_code_on_error: Option<u8>,
    /// Exit with 3 if the measurement is INVALID
    #[arg(help_heading = HEADING, long)]
    pub fail_on_invalid: bool,
    /// Also fail if load is missing, an endpoint never succeeded, or the measurement is INVALID
    #[arg(help_heading = HEADING, long)]
    pub strict: bool,
    /// Gap that --strict allows, such as name_never_succeeded=/login; may be repeated
    #[arg(help_heading = HEADING, long, value_name = "CODE[=NAME]", value_parser = Selector::parse_gap)]
    pub accept_gap: Vec<Selector>,
    /// Notice that fails the run, such as worker_lost; may be repeated. 'akrida explain' lists the codes
    #[arg(help_heading = HEADING, long, value_name = "CODE[=NAME]", value_parser = Selector::parse)]
    pub fail_on: Vec<Selector>,
}

impl GateFlags {
    /// The parameters of a run, with these flags.
    pub(crate) fn add_to(&self, params: RunParams) -> RunParams {
        let to_texts = |selectors: &[Selector]| selectors.iter().map(ToString::to_string).collect();
        RunParams {
            exit_code_on_error: self.exit_code_on_error,
            fail_on_invalid: self.fail_on_invalid,
            strict: self.strict,
            accept_gaps: to_texts(&self.accept_gap),
            fail_on: to_texts(&self.fail_on),
            ..params
        }
    }

    /// The gate of a stored run, with what these flags add for this process.
    pub(crate) fn add_to_stored(&self, gate: Gate) -> Gate {
        let join = |own: &[Selector], more: &[Selector]| {
            own.iter().chain(more.iter().filter(|one| !own.contains(one))).cloned().collect()
        };
        Gate {
            exit_code_on_error: self.exit_code_on_error.unwrap_or(gate.exit_code_on_error),
            fail_on_invalid: self.fail_on_invalid || gate.fail_on_invalid,
            is_strict: self.strict || gate.is_strict,
            accept_gaps: join(&gate.accept_gaps, &self.accept_gap),
            fail_on: join(&gate.fail_on, &self.fail_on),
            ..gate
        }
    }

    /// One that masters before 0.5.0 take only with a new run, if any is given.
    pub(crate) fn find_newer(&self) -> Option<&'static str> {
        let given = [
            ("--fail-on", !self.fail_on.is_empty()),
            ("--accept-gap", !self.accept_gap.is_empty()),
            ("--exit-code-on-error", self.exit_code_on_error.is_some()),
        ];
        given.into_iter().find_map(|(flag, is_given)| is_given.then_some(flag))
    }
}
