//! `--otlp`: exports the metrics of the runs that this process follows, and on a master those of detached runs.

use akrida_kind::option_problem::{Origin, Problem};
use akrida_push::otlp::{InvalidVariable, Otlp};

use super::Environment;
use super::flags::Flags;
use super::roles::Role;

/// The configuration of the export, and a notice if this process follows no run.
///
/// # Errors
/// If an `OTEL_*` variable prevents the export.
pub(super) fn decide(flags: &Flags, environment: &Environment, role: Role) -> Result<(Otlp, Option<String>), Problem> {
    let ignored = |why: &str| Ok((Otlp::Off, Some(format!("--otlp has no effect {why}"))));
    let lookup = |name: &str| environment.variable(name).map(|value| value.to_string_lossy().into_owned());
    match role {
        _ if !flags.output.otlp => Ok((Otlp::Off, None)),
        Role::Worker => ignored("on a worker"),

        Role::Master | Role::Alone => match Otlp::from_variables(&lookup) {
            Ok(otlp) => Ok((otlp, None)),
            Err(InvalidVariable { name, message }) => Err(Problem::new(Origin::Variable(name), "otlp", message)),
        },
    }
}
