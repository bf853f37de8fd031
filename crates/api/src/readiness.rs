//! Whether a cluster would survive its next failover.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Whether the cluster would survive the loss of any one master, and a rolling restart.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Readiness {
    /// Whether no problem is blocking.
    pub survives: bool,
    /// The result in one sentence. Unless the cluster survives, it has the cause and the remedy of the first problem.
    pub summary: String,
    /// The blocking ones first.
    pub problems: Vec<ReadinessProblem>,
}

/// Something that would make a failover fail, or that needs attention before it does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReadinessProblem {
    /// Stable, such as `certificate_expired`.
    pub code: String,
    /// Whether a failover or a rolling restart would fail because of it.
    pub is_blocking: bool,
    /// What is wrong, and on which nodes.
    pub cause: String,
    /// What to do about it.
    pub remedy: String,
}

impl Readiness {
    /// The problems that the summary does not have.
    #[must_use]
    pub fn further_problems(&self) -> &[ReadinessProblem] {
        self.problems.get(usize::from(!self.survives)..).unwrap_or_default()
    }

    /// The summary, and a line for each further problem. Nodes wrote parts of it, so it is made safe for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        let further = self.further_problems().iter().map(|problem| {
            format!("  {}: {}; {}", if problem.is_blocking { "Also" } else { "Warning" }, problem.cause, problem.remedy)
        });
        let lines = std::iter::once(self.summary.clone()).chain(further);
        lines.map(|line| line.replace(char::is_control, "?") + "\n").collect()
    }

    /// Whether a warning of the status only repeats a problem.
    #[must_use]
    pub fn covers(&self, warning: &str) -> bool {
        self.problems.iter().any(|problem| warning == format!("{}; {}", problem.cause, problem.remedy))
    }
}
