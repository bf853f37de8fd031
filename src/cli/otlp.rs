//! `--otlp`: exports the metrics of the runs that this process follows, and on a master those of detached runs.

use akrida_kind::option_problem::{Origin, Problem};
use akrida_push::otlp::{InvalidVariable, Otlp};

use super::Environment;
use super::flags::Flags;
use super::roles::Role;

/// The configuration of the export. A worker follows no run.
///
/// # Errors
/// If an `OTEL_*` variable prevents the export.
pub(super) fn decide(flags: &Flags, environment: &Environment, role: Role) -> Result<Otlp, Problem> {
    if !flags.output.otlp || role == Role::Worker {
        return Ok(Otlp::Off);
    }
    let lookup = |name: &str| environment.variable(name).map(|value| value.to_string_lossy().into_owned());
    let describe = |InvalidVariable { name, message }| Problem::new(Origin::Variable(name), "otlp", message);
    Otlp::from_variables(&lookup).map_err(describe)
}
