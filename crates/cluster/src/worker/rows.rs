//! Requests to the leader for rows that only one user may have.

use std::collections::BTreeMap;

use akrida_model::ids::RunId;
use akrida_model::rows::exchange::{RowAction, RowExchange, RowReply};
use akrida_model::rows::ranges::RowRange;
use akrida_wire::FromWorker;

/// The requests of a run that are not answered, by feeder. One at a time each, numbered, so that a repeat is harmless.
#[derive(Debug, Default)]
pub(super) struct RowRequests {
    feeders: BTreeMap<u32, FeederRequests>,
    exchanges: BTreeMap<u32, Box<RowExchange>>,
    position: usize,
}

#[derive(Debug, Default)]
struct FeederRequests {
    /// The number of the last request.
    last: u64,
    pending: Option<PendingRequest>,
    /// What was not used, once the feeder is done with.
    unused: Option<Vec<RowRange>>,
}

#[derive(Debug)]
struct PendingRequest {
    used: Vec<RowRange>,
    want: u64,
}

impl RowRequests {
    pub(super) fn new(position: usize) -> Self {
        Self { position, ..Self::default() }
    }

    /// `None` for a request from when the worker was in this run before.
    pub(super) fn exchange(&mut self, run: RunId, request: Box<RowExchange>) -> Option<FromWorker> {
        (request.id.position == self.position).then(|| {
            self.exchanges.insert(request.id.feeder, request.clone());
            FromWorker::ExchangeRows { run, request }
        })
    }

    /// Stops repeating the exchange that this answers.
    pub(super) fn receive(&mut self, reply: &RowReply) {
        if matches!(reply.action, RowAction::Grant(_) | RowAction::Wait) {
            self.exchanges.retain(|_, request| request.id != reply.id);
        }
    }

    /// Users want more rows. The number of the request is higher than that of any before.
    pub(super) fn ask(&mut self, run: RunId, feeder: u32, request: u64, used: Vec<RowRange>, want: u64) -> FromWorker {
        let requests = self.feeders.entry(feeder).or_default();
        let message = FromWorker::LeaseRows { run, feeder, request, used: used.clone(), want };
        (requests.last, requests.pending) = (request, Some(PendingRequest { used, want }));
        message
    }

    /// A leader has answered. False for an answer that came before.
    pub(super) fn answered(&mut self, feeder: u32, request: u64) -> bool {
        let asked = self.feeders.get_mut(&feeder).filter(|requests| requests.last == request);
        asked.is_some_and(|requests| requests.pending.take().is_some())
    }

    /// The users are done with a feeder. The first report of unused rows counts: users may be stopped twice, and the
    /// second time nothing is left to return.
    pub(super) fn close(&mut self, run: RunId, feeder: u32, unused: Vec<RowRange>) -> FromWorker {
        let requests = self.feeders.entry(feeder).or_default();
        requests.pending = None;
        let unused = requests.unused.get_or_insert(unused).clone();
        FromWorker::CloseRows { run, feeder, unused }
    }

    /// The requests that no leader is known to have received.
    pub(super) fn unanswered(&self, run: RunId) -> Vec<FromWorker> {
        let message = |(&feeder, requests): (&u32, &FeederRequests)| match (&requests.pending, &requests.unused) {
            (_, Some(unused)) => Some(FromWorker::CloseRows { run, feeder, unused: unused.clone() }),
            (Some(PendingRequest { used, want }), None) => {
                let (request, used) = (requests.last, used.clone());
                Some(FromWorker::LeaseRows { run, feeder, request, used, want: *want })
            }
            (None, None) => None,
        };
        let exchanges =
            self.exchanges.values().map(|request| FromWorker::ExchangeRows { run, request: request.clone() });
        self.feeders.iter().filter_map(message).chain(exchanges).collect()
    }
}
