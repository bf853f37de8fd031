//! Submits the commands of operators, and holds those that a new leader cannot date yet.

use akrida_state::request::RequestKey;

use super::{CommandError, Master};
use crate::coordinator::{Decision, Now, OperatorCommand};
use crate::limits;

/// An operator's command that is not proposed yet.
#[derive(Debug)]
pub(super) struct QueuedCommand<A> {
    command: OperatorCommand,
    request: Option<RequestKey>,
    asker: A,
    deadline_us: u64,
}

impl<A> Master<A> {
    /// Submits an operator's command. The asker is answered when it is applied.
    pub fn order(&mut self, command: OperatorCommand, request: Option<RequestKey>, asker: A, now: Now) {
        // A later edit must not overtake an earlier one.
        self.retry_held(now);
        let deadline_us = now.mono_us.saturating_add(limits::COMMAND_HOLD.as_micros() as u64);
        self.submit(QueuedCommand { command, request, asker, deadline_us }, now);
    }

    pub(super) fn retry_held(&mut self, now: Now) {
        for order in std::mem::take(&mut self.held) {
            self.submit(order, now);
        }
    }

    pub(super) fn reject_held(&mut self) {
        for order in std::mem::take(&mut self.held) {
            self.answer(Some(order.asker), Err(CommandError::NotLeading));
        }
    }

    fn submit(&mut self, QueuedCommand { command, request, asker, deadline_us }: QueuedCommand<A>, now: Now) {
        let Some(coordinator) = self.coordinator() else {
            return self.answer(Some(asker), Err(CommandError::NotLeading));
        };
        // Before anything else: what has become of the run since is no reason to refuse a repeat.
        if let Some(outcome) = request.as_ref().and_then(|request| self.state.outcome_of(request)) {
            return self.answer(Some(asker), outcome.map_err(CommandError::Refused));
        }
        let may_wait = now.mono_us < deadline_us && self.held.len() < limits::COMMANDS_HELD_MAX;
        match coordinator.order(command, now, &self.state) {
            Ok(Decision::Propose(command)) => self.propose(command, request, Some(asker), now),
            Ok(Decision::Hold(command)) if may_wait => {
                self.held.push(QueuedCommand { command, request, asker, deadline_us })
            }
            // Clients retry on this error.
            Ok(Decision::Hold(_)) => self.answer(Some(asker), Err(CommandError::Unknown)),
            Err(refusal) => self.answer(Some(asker), Err(refusal.into())),
        }
    }
}
