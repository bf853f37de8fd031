//! The setup, refreshes and teardown of a run, as users see them: without their values.

use akrida_model::hooks::{Hook, HookEnd};
use akrida_model::ids::WorkerId;
use akrida_state::hooks::HookState;
use akrida_state::run::Run;
use serde::{Deserialize, Serialize};

/// The hooks of a run. Each is `None` if the run does not have it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HooksView {
    pub setup: Option<HookView>,
    /// The refreshes so far.
    pub refreshes: Option<Refreshes>,
    pub teardown: Option<HookView>,
}

/// A setup or a teardown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HookView {
    /// Its progress.
    pub status: HookStatus,
    /// Where it runs or ran.
    pub worker: Option<WorkerId>,
    /// What went wrong, as one line that names the hook.
    pub failure: Option<String>,
}

/// The progress of a setup or a teardown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HookStatus {
    /// It is still to run.
    Pending,
    /// A worker runs it.
    Running,
    /// All of its steps passed.
    Succeeded,
    /// It failed, or had no worker to its end.
    Failed,
    /// The run was stopped during it.
    Interrupted,
    /// The run ended before it was needed.
    Skipped,
}

impl HookStatus {
    /// The word in reports.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Running => "running",
            Self::Succeeded => "succeeded",
            Self::Failed => "failed",
            Self::Interrupted => "interrupted",
            Self::Skipped => "skipped",
        }
    }
}

/// How many refreshes have ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refreshes {
    /// With new values.
    pub succeeded: u64,
    /// Without.
    pub failed: u64,
}

impl HooksView {
    #[must_use]
    pub fn from_run(run: &Run) -> Self {
        let Some(hooks) = run.hooks() else { return Self::default() };
        let plan = run.spec().hooks;
        let refreshes = Refreshes { succeeded: hooks.refreshes, failed: hooks.failed_refreshes };
        Self {
            setup: plan.timeout(Hook::Setup).map(|_| HookView::new(Hook::Setup, hooks)),
            refreshes: plan.timeout(Hook::Refresh).map(|_| refreshes),
            teardown: plan.timeout(Hook::Teardown).map(|_| HookView::new(Hook::Teardown, hooks)),
        }
    }

    /// Whether the run has no hook.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Why the setup failed, if it did.
    #[must_use]
    pub fn setup_failure(&self) -> Option<&str> {
        self.setup.as_ref()?.failure.as_deref()
    }

    /// Why the teardown failed, if it did.
    #[must_use]
    pub fn teardown_failure(&self) -> Option<&str> {
        self.teardown.as_ref()?.failure.as_deref()
    }
}

impl HookView {
    fn new(hook: Hook, hooks: &HookState) -> Self {
        let Some(record) = (if hook == Hook::Setup { &hooks.setup } else { &hooks.teardown }) else {
            let worker = hooks.job.as_ref().filter(|job| job.hook == hook).map(|job| job.worker.clone());
            let status = match worker {
                Some(_) => HookStatus::Running,
                None if hooks.is_over => HookStatus::Skipped,
                None => HookStatus::Pending,
            };
            return Self { status, worker, failure: None };
        };
        let status = match record.end {
            HookEnd::Succeeded => HookStatus::Succeeded,
            HookEnd::Interrupted => HookStatus::Interrupted,
            HookEnd::Failed(_) | HookEnd::Lost => HookStatus::Failed,
        };
        Self { status, worker: record.worker.clone(), failure: record.failure(hook) }
    }
}
