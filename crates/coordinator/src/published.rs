//! The data that a coordinator publishes to the rest of the process: views of the run, who leads, members and access.

use std::sync::Arc;
use std::time::Duration;

use akrida_model::bundle::Bundle;
use akrida_model::ids::{LogIndex, RunId};
use akrida_state::ClusterState;
use akrida_state::access::Access;
use akrida_state::member::Member;
use akrida_state::run::{Run, RunPhase};
use akrida_state::view::RunView;
use tokio::sync::watch;
use tokio::sync::watch::error::RecvError;

use super::view_maker::ViewMaker;
use crate::limits;

/// Receives the latest view of the run; `None` before the first run.
pub type ViewReceiver = watch::Receiver<Option<Arc<RunView>>>;

/// A view with its place in the log: every master has the same view at the same place.
#[derive(Clone, Debug, Default)]
pub struct PlacedView {
    /// The last entry of the log that it takes in.
    pub index: LogIndex,
    /// The view; `None` before the first run.
    pub view: Option<Arc<RunView>>,
}

/// Receives the latest view with its place in the log.
pub type PlacedViewReceiver = watch::Receiver<PlacedView>;

/// What a coordinator publishes.
#[derive(Clone, Debug)]
pub struct Published {
    /// The run, as far as this master has applied it.
    pub views: ViewReceiver,
    /// The same, with its place in the log.
    pub placed_views: PlacedViewReceiver,
    /// The last run that came with its scenario: the state drops that when the run ends.
    pub last_scenario: watch::Receiver<Option<(RunId, Arc<Bundle>)>>,
    /// How many workers are registered.
    pub workers: watch::Receiver<usize>,
    /// Whether this master leads, and since which term.
    pub leads: watch::Receiver<Option<u64>>,
    /// The masters that the state names.
    pub members: watch::Receiver<Vec<Member>>,
    /// Who is signed in, and which API tokens there are.
    pub access: watch::Receiver<Arc<Access>>,
    /// The entry that whoever was answered finds in the views.
    owed: watch::Receiver<LogIndex>,
}

impl Published {
    /// Waits until the views show where the run stood when the coordinator answered last. Statistics may be newer there.
    ///
    /// # Errors
    /// When the coordinator has ended before.
    pub async fn catch_up(&self) -> Result<(), RecvError> {
        let owed = *self.owed.borrow();
        let mut views = self.placed_views.clone();
        views.wait_for(|placed| placed.index >= owed).await.map(drop)
    }
}

/// The other end of it.
#[derive(Debug)]
pub(super) struct Publisher {
    maker: ViewMaker,
    /// The last entry that somebody may look for in the views. Its view may still have to be made.
    owed: watch::Sender<LogIndex>,
    last_scenario: watch::Sender<Option<(RunId, Arc<Bundle>)>>,
    workers: watch::Sender<usize>,
    leads: watch::Sender<Option<u64>>,
    members: watch::Sender<Vec<Member>>,
    access: watch::Sender<Arc<Access>>,
    /// Since when something is applied that the last view does not show.
    stale_since_us: Option<u64>,
    /// Whether that is more than workers tell all the time.
    hurries: bool,
    last_us: u64,
    last_phase: Option<RunPhase>,
}

impl Publisher {
    /// Nothing published yet.
    pub(super) fn new() -> (Self, Published) {
        let (maker, views, placed_views) = ViewMaker::start();
        let (owed, owed_receiver) = watch::channel(LogIndex::default());
        let (last_scenario, last_scenario_receiver) = watch::channel(None);
        let (workers, workers_receiver) = watch::channel(0);
        let (leads, leads_receiver) = watch::channel(None);
        let (members, members_receiver) = watch::channel(Vec::new());
        let (access, access_receiver) = watch::channel(Arc::default());
        let publisher = Self {
            maker,
            owed,
            last_scenario,
            workers,
            leads,
            members,
            access,
            stale_since_us: None,
            hurries: false,
            last_us: 0,
            last_phase: None,
        };
        let published = Published {
            views,
            placed_views,
            last_scenario: last_scenario_receiver,
            workers: workers_receiver,
            leads: leads_receiver,
            members: members_receiver,
            access: access_receiver,
            owed: owed_receiver,
        };
        (publisher, published)
    }

    /// What was applied up to this entry is more than workers tell all the time: no others are waited for, and whoever
    /// catches up from now on finds it in the views.
    pub(super) fn hurry(&mut self, index: LogIndex) {
        self.hurries = true;
        self.owed.send_replace(index);
    }

    /// Publishes who may do what, if that has changed: at once, because whoever signs in goes on at once.
    pub(super) fn publish_access(&self, state: &ClusterState) {
        self.access.send_if_modified(|known| {
            let has_changed = !Arc::ptr_eq(known, state.access());
            if has_changed {
                *known = Arc::clone(state.access());
            }
            has_changed
        });
    }

    /// Whether this master leads.
    pub(super) fn leads(&self, term: Option<u64>) {
        self.leads.send_replace(term);
    }

    /// Publishes what is new: at once when a run begins or ends, otherwise now and then, since a view of a large run
    /// costs more than an entry of the log. The statistics that workers report each second come together in one. To be
    /// called after everything that is applied, and again after a while.
    pub(super) fn publish(&mut self, state: &ClusterState, now_us: u64) {
        if state.applied() == self.maker.last() {
            return;
        }
        let stale_since_us = *self.stale_since_us.get_or_insert(now_us);
        let phase = state.run().map(Run::phase);
        let is_over = |since_us, wait: Duration| now_us.saturating_sub(since_us) >= wait.as_micros() as u64;
        let is_gathered = self.hurries || is_over(stale_since_us, limits::VIEW_GATHERS);
        let is_due = is_gathered && is_over(self.last_us, limits::VIEW_EVERY) && self.maker.is_done();
        if phase == self.last_phase && !is_due {
            return;
        }
        if phase != self.last_phase {
            self.owed.send_replace(state.applied());
        }
        (self.stale_since_us, self.hurries) = (None, false);
        (self.last_us, self.last_phase) = (now_us, phase);
        self.publish_scenario(state);
        self.maker.make(state.applied(), state.runs().next().cloned());
        let present = state.workers().filter(|(_, worker)| worker.is_present).count();
        self.workers.send_if_modified(|known| std::mem::replace(known, present) != present);
        if *self.members.borrow() != state.members() {
            self.members.send_replace(state.members().to_vec());
        }
    }

    fn publish_scenario(&self, state: &ClusterState) {
        let Some(run) = state.run() else { return };
        let is_known = self.last_scenario.borrow().as_ref().is_some_and(|(known, _)| *known == run.id());
        if let Some(bundle) = run.spec().bundle.as_ref().filter(|_| !is_known) {
            self.last_scenario.send_replace(Some((run.id(), Arc::clone(bundle))));
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[actix_rt::test]
    async fn whoever_catches_up_finds_what_was_applied_before() {
        let (mut publisher, published) = Publisher::new();
        let mut state = ClusterState::default();
        for index in 1..=100 {
            state.note(LogIndex(index));
            publisher.hurry(LogIndex(index));
            publisher.publish(&state, index * 1_000_000);
            published.catch_up().await.expect("views are made");
            assert_eq!(published.placed_views.borrow().index, LogIndex(index));
        }
    }

    #[actix_rt::test]
    async fn whoever_catches_up_waits_for_a_view_that_is_still_to_be_made() {
        let (mut publisher, published) = Publisher::new();
        let mut state = ClusterState::default();
        let mut apply = |index, now_us| {
            state.note(LogIndex(index));
            publisher.hurry(LogIndex(index));
            publisher.publish(&state, now_us);
            (publisher.maker.last(), state.applied())
        };
        apply(1, 1_000_000);
        published.catch_up().await.expect("views are made");
        assert_eq!(apply(2, 1_100_000), (LogIndex(1), LogIndex(2)), "the last view is too new");
        assert!(published.catch_up().now_or_never().is_none(), "it does not show the second entry");
        publisher.publish(&state, 1_300_000);
        published.catch_up().await.expect("views are made");
        assert_eq!(published.placed_views.borrow().index, LogIndex(2));
    }

    #[actix_rt::test]
    async fn nobody_waits_for_statistics() {
        let (mut publisher, mut published) = Publisher::new();
        let mut state = ClusterState::default();
        state.note(LogIndex(1));
        publisher.publish(&state, 1_000_000);
        assert_eq!(publisher.maker.last(), LogIndex(0), "others may follow");
        publisher.publish(&state, 2_000_000);
        assert_eq!((publisher.maker.last(), *published.owed.borrow()), (LogIndex(1), LogIndex(0)));
        published.placed_views.wait_for(|placed| placed.index == LogIndex(1)).await.expect("views are made");
    }
}
