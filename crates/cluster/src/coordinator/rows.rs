//! Sends the replies about rows. Recalls and retries are derived from the state, and repeated while they are due.

use akrida_model::rows::exchange::{RowAction, RowReply};
use akrida_state::command::Command;
use akrida_state::run::Run;
use akrida_wire::ToWorker;

use super::due::is_over;
use super::{At, Coordinator, Intent, Output, to};
use crate::limits::{LEASES_IN_FLIGHT_MAX, ROW_PROMPT_EVERY};

impl Coordinator {
    /// Proposes a request for rows or iterations, unless too many of its worker and feeder are under way.
    pub(super) fn propose_lease(&mut self, command: Command) -> Vec<Output> {
        if let Intent::LeaseRows(run, worker, feeder, _) = Intent::from_command(&command) {
            let numbered = |request| Intent::LeaseRows(run, worker.clone(), feeder, request);
            if self.under_way.range(numbered(0)..=numbered(u64::MAX)).count() >= LEASES_IN_FLIGHT_MAX {
                return Vec::new();
            }
        }
        self.propose(command)
    }

    pub(super) fn answer_exchange(&mut self, run: &Run, reply: RowReply, at: At<'_>) -> Vec<Output> {
        let has_rows = matches!(&reply.action, RowAction::Grant(rows) if !rows.is_empty());
        if has_rows && run.ends_with_last_row_of(reply.id.feeder) {
            self.control(run.id(), at).rows_moved_us = at.now.mono_us;
        }
        [send(run, reply)].into_iter().chain(self.prompt_for_rows(run, at)).collect()
    }

    pub(super) fn prompt_for_rows(&mut self, run: &Run, at: At<'_>) -> Vec<Output> {
        let sent = &mut self.control(run.id(), at).row_prompts_us;
        sent.retain(|_, sent_us| !is_over(*sent_us, ROW_PROMPT_EVERY, at));
        let key = |prompt: &RowReply| (prompt.id, prompt.action == RowAction::Recall);
        let mut prompts = run.row_prompts();
        prompts.retain(|prompt| !sent.contains_key(&key(prompt)));
        sent.extend(prompts.iter().map(|prompt| (key(prompt), at.now.mono_us)));
        prompts.into_iter().map(|prompt| send(run, prompt)).collect()
    }
}

fn send(run: &Run, reply: RowReply) -> Output {
    to(&run.participants()[reply.id.position].worker, ToWorker::RowReply { run: run.id(), reply })
}
