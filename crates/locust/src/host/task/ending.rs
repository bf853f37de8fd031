//! The end of a run and of the process: who judges the run, and what happens if the process is lost.

use std::time::Instant;

use akrida_kind::host::Ending;
use akrida_notice::{Code, Notices};
use akrida_state::master_side::{HostAction, HostKind};
use tokio::sync::oneshot;

use super::Task;
use crate::host::NOT_JUDGED;
use crate::host::hosted_run::Standing;
use crate::host::protocol::{Command, StopCause};
use crate::limits;
use crate::python::controller::Role;
use crate::python::process::Exited;

/// Python's exit code if its standard output has been closed.
const PYTHON_FLUSH_FAILED: u8 = 120;

/// A caller that waits for an exit code.
pub(super) struct Waiter {
    ending: Ending,
    stage: Stage,
    pub(super) deadline: Instant,
    answer: oneshot::Sender<Option<u8>>,
}

/// What is awaited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// The verdict of another host, or that this one takes the run over.
    Ownership,
    /// The event `Ended`.
    Ending,
    /// Nothing; the code is done with the run.
    Ended,
    /// The exit of the process.
    Quitting,
    /// That the leader records this exit code.
    Recording(Option<u8>),
    /// Nothing; this is the answer.
    Done(Option<u8>),
}

impl Waiter {
    fn for_run(ending: Ending, answer: oneshot::Sender<Option<u8>>) -> Self {
        Self { ending, stage: Stage::Ownership, deadline: Instant::now() + limits::VERDICT_WAIT, answer }
    }

    pub(super) fn mark_ended(&mut self) {
        if self.stage == Stage::Ending {
            self.stage = Stage::Ended;
        }
    }
}

impl Task {
    /// Ends the run for the code. A quit that is under way does that as well, and its caller gets the exit code.
    pub(super) fn wait_for_run(&mut self, ending: Ending, answer: oneshot::Sender<Option<u8>>) {
        if self.waiter.as_ref().is_some_and(|waiter| waiter.ending == Ending::Quit && !waiter.answer.is_closed()) {
            let _ = answer.send(None);
        } else {
            self.waiter = Some(Waiter::for_run(ending, answer));
        }
    }

    /// Has the process quit, once its code is done with a run that has just ended.
    pub(super) fn wait_for_quit(&mut self, answer: oneshot::Sender<Option<u8>>) {
        let stage = match self.waiter.as_ref().map(|waiter| waiter.stage) {
            Some(stage @ (Stage::Ending | Stage::Quitting)) => stage,
            None if self.owned_run().is_some() => Stage::Ownership,
            _ => Stage::Ended,
        };
        self.waiter = Some(Waiter { stage, ..Waiter::for_run(Ending::Quit, answer) });
    }

    /// Takes the waiter as far as it can go.
    pub(super) fn advance_ending(&mut self) {
        while let Some(mut waiter) = self.waiter.take() {
            let is_late = Instant::now() >= waiter.deadline;
            match self.next_stage(waiter.stage, waiter.ending, is_late) {
                Some(Stage::Done(code)) => {
                    (self.attached, self.old_side) = (None, None);
                    self.notices = Notices::default();
                    // The caller that asked may have been interrupted.
                    let _ = waiter.answer.send(code);
                }
                Some(stage) => {
                    let wait =
                        if matches!(stage, Stage::Recording(_)) { limits::FINISH_WAIT } else { limits::VERDICT_WAIT };
                    (waiter.stage, waiter.deadline) = (stage, Instant::now() + wait);
                    self.waiter = Some(waiter);
                }
                None => return self.waiter = Some(waiter),
            }
        }
    }

    fn next_stage(&mut self, stage: Stage, ending: Ending, is_late: bool) -> Option<Stage> {
        let is_gone = self.process.connection.is_none();
        match stage {
            Stage::Ownership if !is_late && self.end_old_side() => None,
            Stage::Ownership => self.await_ownership(ending, is_late),
            Stage::Ending | Stage::Ended | Stage::Quitting if is_gone => {
                Some(self.record(self.process.exit.unwrap_or(Some(NOT_JUDGED))))
            }
            Stage::Ending | Stage::Quitting if is_late => {
                let wait_s = limits::VERDICT_WAIT.as_secs();
                tracing::error!("the locustfile has not ended within {wait_s} s; its process is killed");
                self.process.connection = None;
                Some(stage)
            }
            Stage::Ending | Stage::Quitting => None,
            Stage::Ended if ending == Ending::Stay || !self.process.is_initialized => Some(self.record(None)),
            Stage::Ended => {
                self.command(&Command::Quit);
                Some(Stage::Quitting)
            }
            Stage::Recording(code) => {
                let run = self.owned_run().filter(|run| !run.is_unknown);
                let is_pending =
                    run.and_then(|run| run.session.status()).is_some_and(|status| status.finished.is_none());
                (is_late || !is_pending).then_some(Stage::Done(code))
            }
            Stage::Done(_) => None,
        }
    }

    fn await_ownership(&mut self, ending: Ending, is_late: bool) -> Option<Stage> {
        let Some(attached) = &self.attached else { return Some(Stage::Done(None)) };
        let Some(run) = &attached.run else { return Some(Stage::Done(self.process.exit.unwrap_or(Some(NOT_JUDGED)))) };
        let is_unhosted = ending == Ending::Replay;
        if run.standing == Standing::Owner || is_unhosted {
            let (figures, settings) = ((attached.attachment.figures)(), run.settings().clone());
            if is_unhosted {
                self.command(&Command::Begin { settings, is_open: false });
            }
            self.command(&Command::End { figures, is_unhosted });
            return Some(Stage::Ending);
        }
        if let Some(finished) = run.session.status().and_then(|status| status.finished) {
            return Some(Stage::Done(finished.exit_code));
        }
        if ending == Ending::Stay {
            return Some(Stage::Done(None));
        }
        (is_late || run.is_unknown).then(|| {
            tracing::error!("the host of the master-side code did not report an exit code");
            Stage::Done(Some(NOT_JUDGED))
        })
    }

    /// Records the exit code for the other masters.
    fn record(&mut self, exit_code: Option<u8>) -> Stage {
        self.owned_run().into_iter().for_each(|run| run.session.act(HostAction::Finish { exit_code }));
        Stage::Recording(exit_code)
    }

    pub(super) async fn take_exit(&mut self, exited: Exited) {
        self.process.connection = None;
        self.routes.clear();
        // With `os._exit`, code chooses the exit code as well.
        let code = exited.status.as_ref().ok().and_then(std::process::ExitStatus::code).map(|code| code as u8);
        if let Some(reported) = &mut self.process.exit {
            // An exit handler may still fail the run.
            *reported = code.filter(|code| ![0, PYTHON_FLUSH_FAILED].contains(code)).or(*reported);
            return;
        }
        let status = exited.status.map_or_else(|error| error.to_string(), |status| status.to_string());
        if code.is_none() && self.request.role == Role::Master {
            tracing::error!("the process of the master-side code was lost ({status})");
            return self.replace_process().await;
        }
        self.raise(Code::LocustProcessFault, format!("the Locust process has ended abruptly ({status})"));
        self.process.exit = Some(code.or(Some(NOT_JUDGED)));
        self.reports.send_modify(|reports| reports.mark_stopped(false));
        self.owned_run().into_iter().for_each(|run| run.stop(StopCause::Quit));
    }

    /// Gives up the process and its epoch; the load goes on. A master offers to host the run with a new process.
    pub(super) async fn replace_process(&mut self) {
        self.process.connection = None;
        let Some(attached) = &mut self.attached else { return };
        attached.run = None;
        attached.reloads += 1;
        if self.options.kind == HostKind::Master && attached.reloads <= limits::RELOADS_MAX {
            self.begin_session().await;
            self.waiter.iter_mut().for_each(|waiter| waiter.stage = Stage::Ownership);
        }
    }
}
