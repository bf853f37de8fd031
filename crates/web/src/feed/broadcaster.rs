//! The picture that all live feeds of a master show.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use akrida_coordinator::PlacedViewReceiver;
use akrida_model::ids::{LogIndex, RunId};
use akrida_transport::partition_switch::PartitionSwitch;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::{Instant, MissedTickBehavior, interval};

use super::run_views;
use super::snapshot::{Event, FeedSnapshot};
use super::throttle::FeedThrottle;
use crate::cluster_handle::ClusterHandle;
use crate::limits;
use crate::setup::WebSetup;

/// Holds the snapshot that feeds send, and notifies them when to send it.
#[derive(Debug)]
pub(crate) struct Broadcaster {
    shown: Mutex<FeedState>,
    beats: watch::Sender<Tick>,
    places: Arc<Semaphore>,
    partition_switch: PartitionSwitch,
    /// The broadcasters of named runs, for as long as a feed uses each.
    of_runs: Mutex<BTreeMap<RunId, Weak<Self>>>,
}

#[derive(Debug)]
struct FeedState {
    picture: FeedSnapshot,
    /// The events built from the snapshot, by the client's last known entry: feeds at the same entry share one event.
    made: BTreeMap<Option<LogIndex>, Event>,
}

impl FeedState {
    fn event(&mut self, after: Option<LogIndex>) -> Event {
        self.made.entry(after).or_insert_with(|| self.picture.event(after)).clone()
    }
}

/// Notifies a feed that an event is due.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Tick {
    /// Whether it is the last, because this master is about to end.
    pub(super) is_last: bool,
}

impl Broadcaster {
    /// The board of a master.
    pub(crate) fn new(setup: &WebSetup) -> Self {
        let picture = FeedSnapshot::new(Arc::clone(&setup.name), setup.renderers, setup.cluster.leadership());
        let places = Arc::new(Semaphore::new(limits::WEB_FEEDS_MAX));
        let shown = Mutex::new(FeedState { picture, made: BTreeMap::new() });
        Self {
            shown,
            beats: watch::channel(Tick::default()).0,
            places,
            partition_switch: setup.cluster.partition_switch(),
            of_runs: Mutex::default(),
        }
    }

    /// The broadcaster that all feeds of one run share. A new one is kept up to date on the calling thread's runtime.
    pub(super) fn of_run(&self, run: RunId, setup: &WebSetup) -> Arc<Self> {
        let mut of_runs = self.of_runs.lock().unwrap_or_else(PoisonError::into_inner);
        of_runs.retain(|_, known| known.strong_count() > 0);
        of_runs.get(&run).and_then(Weak::upgrade).unwrap_or_else(|| {
            let broadcaster = Arc::new(Self::new(setup));
            of_runs.insert(run, Arc::downgrade(&broadcaster));
            let views = run_views::watch(setup.cluster.clone(), run);
            actix_rt::spawn(follow(Arc::downgrade(&broadcaster), views, setup.cluster.clone()));
            broadcaster
        })
    }

    /// The place of one more feed, if there is one.
    pub(super) fn take_place(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.places).try_acquire_owned().ok()
    }

    /// Subscribes to the notifications that an event is due.
    pub(super) fn beats(&self) -> watch::Receiver<Tick> {
        self.beats.subscribe()
    }

    /// The event for a client that knows everything up to an entry, or nothing.
    pub(super) fn event(&self, after: Option<LogIndex>) -> Event {
        self.shown().event(after)
    }

    /// Whether nothing leaves this master.
    pub(super) fn is_cut_off(&self) -> bool {
        self.partition_switch.is_pulled()
    }

    /// Up to where this master has applied the log.
    pub(super) fn index(&self) -> LogIndex {
        self.shown().picture.index()
    }

    fn shown(&self) -> MutexGuard<'_, FeedState> {
        self.shown.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Updates the snapshot, and returns whether the change should be sent immediately.
    fn change(&self, change: impl FnOnce(&mut FeedSnapshot) -> bool) -> bool {
        let mut shown = self.shown();
        shown.made.clear();
        change(&mut shown.picture)
    }
}

/// Keeps the snapshot up to date while the broadcaster is in use, and notifies all feeds when an event is due.
pub(crate) async fn follow(used: Weak<Broadcaster>, mut views: PlacedViewReceiver, cluster: ClusterHandle) {
    // Also process the view that was published before this task started.
    views.mark_changed();
    let mut look = interval(limits::WEB_FEED_POLL_INTERVAL);
    look.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut pace = FeedThrottle::new(Instant::now());
    while let Some(broadcaster) = used.upgrade() {
        let is_urgent = tokio::select! {
            published = views.changed() => {
                if published.is_err() {
                    return;
                }
                pace.record_change();
                let placed = views.borrow_and_update().clone();
                broadcaster.change(|picture| picture.update(placed.index, placed.view) | picture.list(cluster.current_runs()))
            }
            _ = look.tick() => broadcaster.change(|picture| picture.lead(cluster.leadership())),
        };
        let is_last = cluster.health().is_draining;
        if pace.take_due(is_urgent || is_last, Instant::now()) {
            broadcaster.beats.send_replace(Tick { is_last });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::snapshot::tests::picture;
    use super::*;

    #[test]
    fn an_event_is_made_once_for_all_that_know_the_same() {
        let mut shown = FeedState { picture: picture(), made: BTreeMap::new() };
        shown.picture.update(LogIndex(4), None);
        let of_both = [None, Some(LogIndex(3))].map(|after| shown.event(after));
        for (after, first) in [None, Some(LogIndex(3))].into_iter().zip(&of_both) {
            assert!(Arc::ptr_eq(&shown.event(after).text, &first.text), "{after:?}");
        }
    }
}
