//! Internal to Akrida: its interface may change in any release.
//!
//! Decides whether a cluster would survive the loss of any one master, and a rolling restart. Every node reports whether
//! it could lead, restart, and follow another leader; [`judge`] reduces the reports to one sentence.

mod balancers;
pub mod certificates;
mod masters;
mod settings;
#[cfg(test)]
mod tests;
mod workers;

use std::sync::Arc;

use akrida_api::readiness::{Readiness, ReadinessProblem};
use akrida_state::enrollment::Enrollment;
use akrida_wire::readiness::{MasterReport, Problem};

pub use self::settings::{ENCRYPTION_KEY, WORKER_SECRET};

/// The summary of a cluster without a blocking problem.
pub const SURVIVES: &str = "Survives the loss of any one master";

/// How many nodes one problem names.
const NAMES_SHOWN_MAX: usize = 3;

/// A cluster, as one master sees it.
#[derive(Clone, Debug, Default)]
pub struct Observation {
    pub leader: Option<Arc<str>>,
    /// The members of the group.
    pub masters: Vec<MasterObservation>,
    /// The workers that are present.
    pub workers: Vec<WorkerObservation>,
    pub enrollment: Arc<Enrollment>,
    /// Whether the cluster has shared settings in its log.
    pub shares_settings: bool,
    pub now_unix_s: i64,
}

#[derive(Clone, Debug, Default)]
pub struct MasterObservation {
    pub name: Arc<str>,
    pub is_voter: bool,
    pub is_reachable: bool,
    /// `None` if there is no recent one.
    pub report: Option<Arc<MasterReport>>,
    /// Whether its program is too old to report.
    pub is_before_reports: bool,
    pub clock_ahead_ms: i64,
}

#[derive(Clone, Debug, Default)]
pub struct WorkerObservation {
    pub name: Arc<str>,
    pub version: Arc<str>,
    pub problems: Vec<Problem>,
}

impl Observation {
    /// The masters that answer and report.
    fn reports(&self) -> impl Iterator<Item = (&Arc<str>, &MasterReport)> + Clone {
        let reachable = self.masters.iter().filter(|master| master.is_reachable);
        reachable.filter_map(|master| Some((&master.name, &**master.report.as_ref()?)))
    }
}

#[must_use]
pub fn judge(cluster: &Observation) -> Readiness {
    let mut problems = masters::find_problems(cluster);
    problems.extend(settings::find_problems(cluster));
    problems.extend(workers::find_problems(cluster));
    problems.extend(balancers::find_problems(cluster));
    problems.sort_by_key(|problem| !problem.is_blocking);
    let first = problems.first().filter(|problem| problem.is_blocking);
    let summary = first.map_or_else(
        || SURVIVES.to_owned(),
        |problem| format!("{}: {}; {}", describe_consequence(problem, cluster), problem.cause, problem.remedy),
    );
    let survives = first.is_none();
    let to_listed =
        |Problem { code, is_blocking, cause, remedy }| ReadinessProblem { code, is_blocking, cause, remedy };
    Readiness { survives, summary, problems: problems.into_iter().map(to_listed).collect() }
}

fn describe_consequence(problem: &Problem, cluster: &Observation) -> String {
    let leader = cluster.leader.as_deref().unwrap_or_default();
    let event = match problem.code.as_str() {
        "no_leader" => return "Cannot start or stop runs".to_owned(),
        "not_reported" => return "May not survive the loss of a master".to_owned(),
        "too_few_masters" | "worker_unlinked" => &format!("the loss of {leader}"),
        "master_down" => "the loss of another master",
        "cannot_restart" | "cannot_reconnect" | "certificate_expired" => "a rolling restart",
        _ => "a failover",
    };
    format!("Would not survive {event}")
}

/// The first few, and how many more there are.
fn list_names<T: AsRef<str>>(names: impl IntoIterator<Item = T>) -> String {
    let mut names = names.into_iter();
    let mut shown = Vec::from_iter(names.by_ref().take(NAMES_SHOWN_MAX).map(|name| name.as_ref().to_owned()));
    shown.extend(Some(names.count()).filter(|more| *more > 0).map(|more| format!("{more} more")));
    match shown.split_last() {
        Some((last, first)) if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => shown.concat(),
    }
}

fn choose_verb(count: usize, singular: &'static str, plural: &'static str) -> &'static str {
    if count == 1 { singular } else { plural }
}
