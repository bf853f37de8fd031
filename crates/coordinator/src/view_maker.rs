//! Builds views of the run on a dedicated thread: with many endpoints, that would block the coordinator for too long.

use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Weak};
use std::thread;

use akrida_model::ids::LogIndex;
use akrida_results::view::RunView;
use akrida_state::run::Run;
use tokio::sync::watch;

use super::published::{PlacedView, PlacedViewReceiver, ViewReceiver};

/// While a view is made, only a change of phase asks for another. Beyond so many, the coordinator waits for it.
const REQUESTS_MAX: usize = 64;

/// Has views made, in the order of the log. The thread ends with it, once it has made the last one.
#[derive(Debug)]
pub(super) struct ViewMaker {
    wanted: SyncSender<ViewRequest>,
    made: PlacedViewReceiver,
    last: LogIndex,
}

/// The run as it was at an entry of the log.
struct ViewRequest {
    index: LogIndex,
    run: Option<Arc<Run>>,
}

impl ViewMaker {
    /// Starts the thread; the views appear in what this returns.
    pub(super) fn start() -> (Self, ViewReceiver, PlacedViewReceiver) {
        let (wanted, asked) = sync_channel(REQUESTS_MAX);
        let (views, views_receiver) = watch::channel(None);
        let (placed_views, made) = watch::channel(PlacedView::default());
        thread::spawn(move || make_all(&asked, &views, &placed_views));
        (Self { wanted, made: made.clone(), last: LogIndex::default() }, views_receiver, made)
    }

    /// Has a view made of the run as it is at this entry.
    pub(super) fn make(&mut self, index: LogIndex, run: Option<Arc<Run>>) {
        self.last = index;
        self.wanted.send(ViewRequest { index, run }).expect("the thread ends after this, or by a panic");
    }

    /// The entry of the last view that was wanted.
    pub(super) fn last(&self) -> LogIndex {
        self.last
    }

    /// Whether that view is there, or never will be.
    pub(super) fn is_done(&self) -> bool {
        self.made.has_changed().is_err() || self.made.borrow().index >= self.last
    }
}

fn make_all(
    asked: &Receiver<ViewRequest>,
    views: &watch::Sender<Option<Arc<RunView>>>,
    placed_views: &watch::Sender<PlacedView>,
) {
    // A change moves a run away from its weak references, and these cause no copy.
    let (mut shown, mut view) = (Weak::<Run>::new(), None);
    while let Ok(oldest) = asked.recv() {
        let ViewRequest { index, run } = asked.try_iter().last().unwrap_or(oldest);
        let wanted = run.as_ref().map_or_else(Weak::new, Arc::downgrade);
        // Most entries of a shared cluster are about other runs.
        if !wanted.ptr_eq(&shown) {
            (shown, view) = (wanted, run.map(|run| Arc::new(RunView::from_run(&run))));
        }
        views.send_replace(view.clone());
        // A client that waits for an entry may then read either channel.
        placed_views.send_replace(PlacedView { index, view: view.clone() });
    }
}
