//! A run that this master follows, for the operator who has started it here.

use std::cell::Cell;
use std::sync::Arc;

use akrida_cluster::coordinator::OperatorCommand;
use akrida_coordinator::ViewReceiver;
use akrida_coordinator::master_side::HostLink;
use akrida_model::ids::RunId;
use akrida_model::stop_reason::StopReason;
use akrida_results::view::{RunView, Status};
use akrida_run::run_group::RunGroup;
use akrida_state::request::Reply;
use akrida_web::{ControlError, MasterControl};
use tokio::sync::watch;

use crate::master::control::Control;

/// A run, as the master has applied it.
pub(crate) struct Followed {
    run: RunId,
    control: Arc<Control>,
    views: ViewReceiver,
    own_stop: LocalStop,
}

/// Whether the operator who follows a run has ended it.
#[derive(Debug, Default)]
struct LocalStop {
    may_have_worked: Cell<bool>,
}

impl Followed {
    pub(crate) fn new(run: RunId, control: &Arc<Control>) -> Self {
        let (sender, views) = watch::channel(None);
        actix_rt::spawn(publish(run, Arc::clone(control), sender));
        Self { run, control: Arc::clone(control), views, own_stop: LocalStop::default() }
    }

    /// Whether the run, which has ended, did so because the operator stopped it from here.
    pub(crate) fn is_stopped_from_here(&self, view: &RunView) -> bool {
        self.own_stop.has_ended(view.run.stop_reason)
    }
}

impl RunGroup for Followed {
    fn views(&self) -> ViewReceiver {
        self.views.clone()
    }

    fn is_exporter(&self) -> bool {
        self.control.raft_status().borrow().leads()
    }

    async fn host_link(&self, _: RunId) -> HostLink {
        self.control.host_link()
    }

    async fn order(&self, order: OperatorCommand) -> anyhow::Result<Result<(), String>> {
        let is_stop = matches!(order, OperatorCommand::Interrupt);
        let done = self.control.order(OperatorCommand::To(self.run, Box::new(order)), None).await;
        if is_stop {
            self.own_stop.note(&done);
        }
        Ok(match done {
            Ok(_) => Ok(()),
            Err(ControlError::NotLeader) => {
                Err("another master is the leader: 'akrida runs stop' stops the run".to_owned())
            }
            Err(error) => Err(error.to_string()),
        })
    }
}

impl LocalStop {
    /// What came of an order to stop. One without an answer may have been executed all the same.
    fn note(&self, done: &Result<Reply, ControlError>) {
        let may_have_worked = done.as_ref().err().is_none_or(ControlError::may_pass);
        self.may_have_worked.set(self.may_have_worked.get() || may_have_worked);
    }

    /// Whether it has ended a run that ended for this reason. After a refusal the run goes on, and so does a master that
    /// outlives it.
    fn has_ended(&self, reason: Option<StopReason>) -> bool {
        self.may_have_worked.get() && reason == Some(StopReason::Requested)
    }
}

/// Publishes the views of one run, to its last one, whatever other runs there are before and after it.
async fn publish(run: RunId, control: Arc<Control>, sender: watch::Sender<Option<Arc<RunView>>>) {
    let mut views = control.views();
    while !sender.is_closed() {
        let latest = views.borrow_and_update().clone();
        let view = match latest.filter(|view| view.run.id == run) {
            Some(view) => Some(view),
            None => control.run_view(run).await.ok().flatten(),
        };
        if let Some(view) = view {
            let has_ended = view.status == Status::Stopped;
            sender.send_replace(Some(view));
            if has_ended {
                return;
            }
        }
        if views.changed().await.is_err() {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use akrida_state::command::Refusal;

    use super::*;

    #[test]
    fn a_stop_has_ended_the_run_unless_it_was_refused_or_something_else_did() {
        let has_ended = |done, reason| {
            let stop = LocalStop::default();
            stop.note(&done);
            stop.has_ended(Some(reason))
        };
        assert!(has_ended(Ok(Reply::Done), StopReason::Requested));
        assert!(has_ended(Err(ControlError::Unavailable), StopReason::Requested), "it was carried out all the same");
        assert!(!has_ended(Err(ControlError::Unavailable), StopReason::RunTime));
        assert!(!has_ended(Err(ControlError::Refused(Refusal::RunIsStopping)), StopReason::Requested), "by others");
        assert!(!LocalStop::default().has_ended(Some(StopReason::Requested)), "nobody asked for it here");
    }
}
