//! Visits all steps of a scenario, however deeply they are nested.

use crate::model::{Step, TaskBody, TaskSet};
use crate::websocket::WebSocketStep;

impl Step {
    /// Visits this step and all in it.
    pub fn walk<'s>(&'s self, visit: &mut impl FnMut(&'s Self)) {
        visit(self);
        match self {
            Self::If { then, otherwise, .. } => then.iter().chain(otherwise).for_each(|step| step.walk(visit)),
            Self::Repeat { steps, .. } | Self::Group { steps, .. } => steps.iter().for_each(|step| step.walk(visit)),
            Self::WebSocket(socket) => socket.steps.iter().for_each(|step| step.walk(visit)),
            _ => {}
        }
    }

    /// Whether it is a `submit`, or has one in it.
    #[must_use]
    pub fn submits(&self) -> bool {
        let mut is_found = false;
        self.walk(&mut |step| is_found |= matches!(step, Self::Submit(_)));
        is_found
    }
}

impl WebSocketStep {
    fn walk<'s>(&'s self, visit: &mut impl FnMut(&'s Step)) {
        match self {
            Self::If { then, otherwise, .. } => then.iter().chain(otherwise).for_each(|step| step.walk(visit)),
            Self::Repeat { steps, .. } | Self::Group { steps, .. } => steps.iter().for_each(|step| step.walk(visit)),
            Self::Other(step) => step.walk(visit),
            Self::Send(_) | Self::SendJson(_) | Self::SendBinary(_) | Self::Expect(_) => {}
        }
    }
}

impl TaskSet {
    /// The outermost steps of its tasks, and of those of its nested sets.
    #[must_use]
    pub fn steps(&self) -> Vec<&Step> {
        let lists = self.tasks.iter().map(|task| match &task.body {
            TaskBody::Steps(steps) => steps.iter().collect(),
            TaskBody::Set(set) => set.steps(),
            TaskBody::Native(_) => Vec::new(),
        });
        lists.flatten().collect()
    }
}
