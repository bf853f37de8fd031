//! How a task goes on after a step.

/// How steps ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flow {
    /// By themselves.
    Continue,
    /// The rest of the task is pointless.
    EndTask,
    /// An `interrupt` step leaves the task set.
    Interrupt,
    /// A `stop_user` step ends the user.
    StopUser,
    /// The user was ordered to stop.
    Cut,
}
