//! The users of a run, over all arbiters.

use std::sync::Arc;

use actix::dev::ToEnvelope;
use actix::{Actor, Addr, Handler, MailboxError, Message};
use akrida_cluster::worker::Sealed;
use akrida_feeders::RunFeeders;
use akrida_model::ids::UserIndex;
use akrida_model::plan::arrivals::ArrivalPlan;
use akrida_model::plan::mixed;
use akrida_model::plan::slots::SlotSet;
use akrida_model::rows::exchange::RowReply;
use akrida_model::rows::ranges::RowRange;
use akrida_model::stats::measurements::STATISTICS_LOST;
use akrida_users::clock::PlanClock;
use akrida_users::shared::user_spec::{StopMode, UserSpec};
use futures_util::future::{LocalBoxFuture, join_all};

use super::host::UserHost;
use super::host_orders::{
    ChangeArrivals, Launch, MoveSlots, Resume, StartUsers, StopAllUsers, StopUsers, SuspendUsers,
};
use super::stats_collector::{Drain, Drained, StatsCollector};
use super::user_pool::{Acknowledgement, UserPool};

#[derive(Debug)]
pub(super) struct RunningUsers {
    arbiters: Vec<ArbiterActors>,
    feeders: Arc<RunFeeders>,
    slots: SlotSet,
}

/// The two actors of an arbiter in a run.
#[derive(Clone, Debug)]
pub(super) struct ArbiterActors {
    pub(super) host: Addr<UserHost>,
    pub(super) collector: Addr<StatsCollector>,
}

impl RunningUsers {
    /// Users of these slots, none of which has started.
    pub(super) fn new(arbiters: Vec<ArbiterActors>, feeders: Arc<RunFeeders>, slots: SlotSet) -> Self {
        Self { arbiters, feeders, slots }
    }

    fn hosts(&self) -> impl Iterator<Item = &Addr<UserHost>> {
        self.arbiters.iter().map(|arbiter| &arbiter.host)
    }
}

impl UserPool for RunningUsers {
    fn launch(&mut self, clock: PlanClock, slots: SlotSet, from_us: u64) -> Acknowledgement {
        self.slots = slots.clone();
        to_each(self.hosts(), std::iter::repeat_with(move || Launch { clock, slots: slots.clone(), from_us }))
    }

    fn start(&self, specs: Vec<UserSpec>) -> Acknowledgement {
        let count = self.arbiters.len().max(1) as u64;
        let mut orders: Vec<Vec<UserSpec>> = (0..count).map(|_| Vec::new()).collect();
        for spec in specs {
            // By its place among the users of the worker, so that no choice of slots leaves an arbiter idle.
            let place = self.slots.users_below(spec.index.0);
            orders[mixed::place_of(place, count) as usize].push(spec);
        }
        to_each(self.hosts(), orders.into_iter().map(StartUsers))
    }

    fn stop(&self, users: Vec<UserIndex>, mode: StopMode) -> Acknowledgement {
        // Slots may have moved since they started: each arbiter knows its own.
        let users: Arc<[UserIndex]> = users.into();
        to_each(self.hosts(), std::iter::repeat_with(move || StopUsers { users: Arc::clone(&users), mode }))
    }

    fn move_slots(&mut self, slots: SlotSet, at_us: u64, mode: StopMode) -> Acknowledgement {
        self.slots = slots.clone();
        to_each(self.hosts(), std::iter::repeat_with(move || MoveSlots { slots: slots.clone(), at_us, mode }))
    }

    fn change_arrivals(&self, arrivals: Arc<ArrivalPlan>, at_us: u64, mode: StopMode) -> Acknowledgement {
        let order = move || ChangeArrivals { arrivals: Arc::clone(&arrivals), at_us, mode };
        to_each(self.hosts(), std::iter::repeat_with(order))
    }

    fn suspend(&self, mode: StopMode) -> Acknowledgement {
        to_each(self.hosts(), std::iter::repeat_with(move || SuspendUsers(mode)))
    }

    fn resume(&self, from_us: u64) -> Acknowledgement {
        to_each(self.hosts(), std::iter::repeat_with(move || Resume { from_us }))
    }

    fn stop_all(&self, mode: StopMode) -> Acknowledgement {
        let gone = to_each(self.hosts(), std::iter::repeat_with(move || StopAllUsers(mode)));
        let feeders = Arc::clone(&self.feeders);
        Box::pin(async move {
            gone.await;
            feeders.close();
        })
    }

    fn receive_row_reply(&self, reply: RowReply) {
        self.feeders.receive(reply);
    }

    fn give_rows(&self, feeder: u32, rows: &[RowRange]) {
        self.feeders.receive_lease(feeder, rows);
    }

    fn drain(&self, _segment: u32) -> LocalBoxFuture<'static, Sealed> {
        let drained = join_all(self.arbiters.iter().map(|arbiter| arbiter.collector.send(Drain)));
        let feeders = Arc::clone(&self.feeders);
        Box::pin(async move {
            let drained = drained.await;
            // This thread starts users on schedule.
            let added = tokio::task::spawn_blocking(move || add_up(drained)).await;
            let mut sealed = added.unwrap_or_else(|_| Sealed::lost());
            sealed.users_out_of_rows = feeders.take_users_out_of_rows(&mut sealed.measurements);
            sealed
        })
    }
}

fn add_up(arbiters: Vec<Result<Drained, MailboxError>>) -> Sealed {
    let mut sealed = Sealed::default();
    for drained in arbiters {
        let Ok(drained) = drained else {
            tracing::error!("{STATISTICS_LOST} to a panic");
            sealed.measurements.merge(&Sealed::lost().measurements);
            continue;
        };
        sealed.users.resize(sealed.users.len().max(drained.users.len()), 0);
        sealed.users.iter_mut().zip(&drained.users).for_each(|(sum, users)| *sum += users);
        sealed.cpu_permille = sealed.cpu_permille.max(drained.cpu_permille);
        sealed.measurements.merge(&drained.into_measurements());
    }
    sealed
}

/// Sends one message to each actor and waits until all are handled.
fn to_each<'a, A, M>(actors: impl Iterator<Item = &'a Addr<A>>, messages: impl Iterator<Item = M>) -> Acknowledgement
where
    A: Actor + Handler<M>,
    A::Context: ToEnvelope<A, M>,
    M: Message<Result = ()> + Send + 'static,
{
    let sent = join_all(actors.zip(messages).map(|(actor, message)| actor.send(message)).collect::<Vec<_>>());
    Box::pin(async move {
        for outcome in sent.await {
            if let Err(error) = outcome {
                tracing::error!(%error, "an event loop does not accept commands");
            }
        }
    })
}
