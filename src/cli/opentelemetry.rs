//! `--otel`: only Locust processes export traces and metrics to OpenTelemetry through this option.

use akrida_kind::option_problem::{Origin, Problem};

use super::flags::Flags;
use super::layers::Effective;
use super::roles::Role;

const KEY: &str = "otel";

const WHY: &str = "it applies only to Locust processes, and none are started here";

/// Whether this process passes the option to its Locust processes.
///
/// # Errors
/// If the command line sets the option for a scenario that Locust does not run.
pub(super) fn decide(flags: &Flags, effective: &Effective, role: Role, runs_locustfile: bool) -> Result<bool, Problem> {
    let starts_locust = runs_locustfile && role != Role::Master && flags.cluster.listen.is_none();
    if !flags.output.otel || starts_locust {
        return Ok(flags.output.otel);
    }
    let origin = effective.origin(KEY);
    // The Locust processes of a master or a bridge are elsewhere, and variables and files are there for whatever runs on a
    // host.
    if runs_locustfile || role == Role::Master || origin != Origin::CommandLine {
        return Ok(false);
    }
    Err(Problem::new(origin, KEY, WHY))
}
