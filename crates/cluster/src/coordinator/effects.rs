//! Executes the effects of an applied command.

use akrida_model::ids::{RunId, WorkerId};
use akrida_state::Effect;
use akrida_state::run::Run;
use akrida_wire::ToWorker;

use super::plan_clock::PlanClock;
use super::run_control::RunControl;
use super::{At, Coordinator, Output, to};

impl Coordinator {
    pub(super) fn execute(&mut self, effect: Effect, at: At<'_>) -> Vec<Output> {
        match effect {
            Effect::Welcome { worker, .. } => self.greet(&worker, at),
            Effect::BeginRun(run, positions) => self.begin_run(run, &positions, at),
            Effect::LaunchRun(run, positions) => self.launch_run(run, &positions, at),
            Effect::UpdateRun(run) => self.update_run(run, at),
            Effect::Slots(run, positions) => {
                at.run(run).map(|run| self.send_slots(run, &positions, at)).unwrap_or_default()
            }
            Effect::Acknowledge { run, safe } => {
                safe.iter().map(|(worker, seq)| to(worker, ToWorker::Acknowledge { run, seq: *seq })).collect()
            }
            Effect::Rows { run, worker, feeder, request, rows } => {
                // Other data may go round for ever: a run that ends with its last row does not wait for it.
                if !rows.is_empty() && at.run(run).is_some_and(|run| run.ends_with_last_row_of(feeder)) {
                    self.control(run, at).rows_moved_us = at.now.mono_us;
                }
                vec![to(&worker, ToWorker::Rows { run, feeder, request, rows })]
            }
            Effect::RowReply(run, reply) => {
                at.run(run).map(|run| self.answer_exchange(run, reply, at)).unwrap_or_default()
            }
            Effect::Leave { run, worker } => {
                if let Some(session) = self.sessions.get_mut(&worker) {
                    session.leave();
                }
                vec![to(&worker, ToWorker::Leave { run })]
            }
            Effect::RunEnded(run) => {
                self.control(run, at).deltas.forget();
                self.queue.checked_us = None;
                Vec::new()
            }
        }
    }

    fn begin_run(&mut self, id: RunId, positions: &[usize], at: At<'_>) -> Vec<Output> {
        let Some(run) = at.run(id) else { return Vec::new() };
        if positions.first() == Some(&0) {
            self.runs.insert(id, RunControl::new(self.led_us, at.now));
        }
        // A spare has as long to get ready as the others had.
        self.control(id, at).preparing_since_us = at.now.mono_us;
        let place = |position: &usize| run.participants().get(*position).map(|known| (*position, &known.worker));
        let places: Vec<(usize, &WorkerId)> = positions.iter().filter_map(place).collect();
        places.into_iter().flat_map(|(position, worker)| self.begin(worker, run, position, at)).collect()
    }

    fn launch_run(&mut self, id: RunId, positions: &[usize], at: At<'_>) -> Vec<Output> {
        let Some(run) = at.run(id) else { return Vec::new() };
        let control = self.control(id, at);
        if !control.clock.is_of(id) {
            control.clock = PlanClock::launched(id, at.now);
            control.balanced_us = at.now.mono_us;
        }
        let mut outputs = Vec::new();
        for &position in positions {
            let Some(participant) = run.participants().get(position) else { continue };
            if let Some(session) = self.sessions.get_mut(&participant.worker) {
                session.progress_us = at.now.mono_us;
            }
            outputs.extend(self.set_off(&participant.worker, run, position, at));
        }
        outputs
    }

    fn update_run(&mut self, id: RunId, at: At<'_>) -> Vec<Output> {
        let Some(run) = at.run(id) else { return Vec::new() };
        let there = run.participants().iter().filter(|participant| participant.is_in());
        there.map(|participant| self.update(&participant.worker, run, at)).collect()
    }

    fn send_slots(&mut self, run: &Run, positions: &[usize], at: At<'_>) -> Vec<Output> {
        let place = |position: &usize| run.participants().get(*position).map(|known| (*position, known));
        let there = positions.iter().filter_map(place).filter(|(_, participant)| participant.is_live());
        there.map(|(position, participant)| self.slots(&participant.worker, run, position, at)).collect()
    }
}
