//! The users of a paired run. Each side has a pool of its own on the same arbiters, and both get every order.

use std::sync::Arc;

use actix::ArbiterHandle;
use akrida_cluster::worker::{LoadOrder, Sealed};
use akrida_feeders::RunFeeders;
use akrida_model::ids::UserIndex;
use akrida_model::plan::arrivals::ArrivalPlan;
use akrida_model::plan::slots::SlotSet;
use akrida_model::rows::exchange::RowReply;
use akrida_model::rows::ranges::RowRange;
use akrida_model::side::Side;
use akrida_model::stats::delta::OldSideInterval;
use akrida_users::clock::PlanClock;
use akrida_users::shared::seeds::UserSeeds;
use akrida_users::shared::user_spec::{StopMode, UserSpec};
use futures_util::future::{LocalBoxFuture, join, try_join};
use futures_util::{FutureExt, TryFutureExt};

use super::options::OldSide;
use super::user_pool::{Acknowledgement, UserPool};
use super::{Preparation, RunLinks};

#[derive(Debug)]
pub(super) struct PairedPools {
    /// The new side and the old one.
    sides: [Box<dyn UserPool>; 2],
    /// Both sides draw from these, so neither may close them.
    feeders: Arc<RunFeeders>,
}

impl PairedPools {
    pub(super) async fn prepare(
        both: Preparation,
        old_side: OldSide,
        arbiters: &[ArbiterHandle],
        links: &RunLinks,
    ) -> Result<Box<dyn UserPool>, Arc<str>> {
        old_side.unreachable.map_or(Ok(()), Err)?;
        let side = |side, mut preparation: Preparation| {
            preparation.prepared.http.lists_destinations = true;
            let feeders = both.feeders.lend(side, &preparation.prepared.scenario, &both.assignment);
            Preparation { side: Some(side), feeders: feeders.into(), ..preparation }
        };
        let old_links = RunLinks { is_hosted: false, capture: links.capture.to_old_side().into(), ..links.clone() };
        let old = Preparation {
            prepared: old_side.prepared,
            hooks: both.hooks.as_ref().and_then(|hooks| hooks.old_side.clone()),
            seeds: Arc::new(UserSeeds::from_assignment(&both.assignment)),
            tokens: Arc::default(),
            capture: Arc::clone(&old_links.capture),
            ..both.clone()
        };
        let old = side(Side::Old, old).into_pool(arbiters, &old_links);
        let old = old.map_err(|reason| format!("{}: {reason}", Side::Old.as_str()).into());
        let sides = try_join(side(Side::New, both.clone()).into_pool(arbiters, links), old).await?;
        Ok(Box::new(Self { sides: sides.into(), feeders: both.feeders }))
    }

    fn order(&self, give: impl Fn(&dyn UserPool) -> Acknowledgement) -> Acknowledgement {
        await_both(self.sides.each_ref().map(|side| give(&**side)))
    }
}

fn await_both([new, old]: [Acknowledgement; 2]) -> Acknowledgement {
    join(new, old).map(drop).boxed_local()
}

impl UserPool for PairedPools {
    fn launch(&mut self, clock: PlanClock, slots: SlotSet, from_us: u64) -> Acknowledgement {
        await_both(self.sides.each_mut().map(|side| side.launch(clock, slots.clone(), from_us)))
    }

    fn start(&self, specs: Vec<UserSpec>) -> Acknowledgement {
        self.order(|side| side.start(specs.clone()))
    }

    fn stop(&self, users: Vec<UserIndex>, mode: StopMode) -> Acknowledgement {
        self.order(|side| side.stop(users.clone(), mode))
    }

    fn move_slots(&mut self, slots: SlotSet, at_us: u64, mode: StopMode) -> Acknowledgement {
        await_both(self.sides.each_mut().map(|side| side.move_slots(slots.clone(), at_us, mode)))
    }

    fn change_arrivals(&self, arrivals: Arc<ArrivalPlan>, at_us: u64, mode: StopMode) -> Acknowledgement {
        self.order(|side| side.change_arrivals(Arc::clone(&arrivals), at_us, mode))
    }

    fn order_load(&self, load: usize, order: LoadOrder, mode: StopMode) -> Acknowledgement {
        self.order(|side| side.order_load(load, order.clone(), mode))
    }

    fn suspend(&self, mode: StopMode) -> Acknowledgement {
        self.order(|side| side.suspend(mode))
    }

    fn resume(&self, from_us: u64) -> Acknowledgement {
        self.order(|side| side.resume(from_us))
    }

    fn stop_all(&self, mode: StopMode) -> Acknowledgement {
        let feeders = Arc::clone(&self.feeders);
        self.order(|side| side.stop_all(mode)).map(move |()| feeders.close()).boxed_local()
    }

    fn give_rows(&self, feeder: u32, rows: &[RowRange]) {
        self.feeders.receive_lease(feeder, rows);
    }

    fn receive_row_reply(&self, reply: RowReply) {
        self.feeders.receive(reply);
    }

    fn memory_bytes(&self) -> u64 {
        self.sides.iter().map(|side| side.memory_bytes()).sum()
    }

    fn drain(&self, segment: u32) -> LocalBoxFuture<'static, Sealed> {
        let [new, old] = self.sides.each_ref().map(|side| side.drain(segment));
        Box::pin(async move {
            let (mut new, old) = join(new, old).await;
            new.users_out_of_rows.merge(&old.users_out_of_rows);
            Sealed {
                cpu_permille: new.cpu_permille.max(old.cpu_permille),
                old_side: Some(Box::new(OldSideInterval { users: old.users, measurements: old.measurements })),
                ..new
            }
        })
    }
}
