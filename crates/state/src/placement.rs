//! Chooses the workers of a run.
//!
//! A run without [requirements](crate::requirements) is placed by its tags alone, so that logs of 0.2.0 replay unchanged.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use akrida_model::ids::WorkerId;

use crate::command::{Refusal, RunSpec};
use crate::requirements::Mismatch;
use crate::worker::{Unavailability, Worker};

/// A connected worker.
#[derive(Clone, Copy, Debug)]
pub(super) struct Candidate<'a> {
    pub(super) id: &'a WorkerId,
    pub(super) worker: &'a Worker,
    /// Whether an active run holds or claims it.
    pub(super) is_busy: bool,
    /// Whether an earlier queued run could use it.
    pub(super) is_reserved: bool,
}

/// Workers are named by their positions among the candidates.
#[derive(Debug)]
pub(super) struct Placement {
    /// Those that the run could use, free or not.
    pub(super) eligible: Vec<usize>,
    /// Those that it gets now, the best first.
    pub(super) chosen: Result<Vec<usize>, Refusal>,
}

pub(super) fn place(spec: &RunSpec, candidates: &[Candidate<'_>]) -> Placement {
    let policy = &spec.distribution;
    let least = policy.workers.unwrap_or(1).max(1) as usize;
    let (mut eligible, mismatches) = filter(spec, candidates);
    if eligible.len() < least {
        if policy.requirements.is_some() && policy.queue.is_some() {
            return Placement { chosen: Err(describe_shortage(least, eligible.len(), &mismatches)), eligible };
        }
        // The run cannot wait for better workers. Those that are tried report exactly what they lack.
        let may_try = |worker: &Worker| {
            worker.profile.has_tags(&policy.select_tags) && worker.unavailability != Some(Unavailability::Draining)
        };
        eligible = (0..candidates.len()).filter(|at| may_try(candidates[*at].worker)).collect();
    }
    let mut chosen = match eligible.len() {
        0 => Err(Refusal::NoWorkers),
        connected if connected < least => {
            Err(Refusal::TooFewWorkers { needed: least as u64, connected: connected as u64 })
        }
        connected => choose(spec, candidates, &mut eligible, policy.workers.map_or(connected, |_| least)),
    };
    // A segment on a worker that declines it would fail the run.
    if let (None, false, Ok(chosen)) = (policy.workers, spec.is_segmented(), &mut chosen) {
        let others = (0..candidates.len()).filter(|at| eligible.binary_search(at).is_err());
        chosen.extend(others.filter(|at| is_also_tried(spec, &candidates[*at])));
    }
    Placement { eligible, chosen }
}

/// A run on all workers names each free one that it cannot use, with that worker's own reason.
fn is_also_tried(spec: &RunSpec, Candidate { worker, is_busy, is_reserved, .. }: &Candidate<'_>) -> bool {
    // Behind a queue, low memory is what the run before has left.
    let may_answer = |reason| reason == Unavailability::LowMemory && spec.distribution.queue.is_none();
    !is_busy
        && !is_reserved
        && worker.profile.has_tags(&spec.distribution.select_tags)
        && worker.unavailability.is_none_or(may_answer)
}

fn filter(spec: &RunSpec, candidates: &[Candidate<'_>]) -> (Vec<usize>, BTreeMap<Mismatch, usize>) {
    let (policy, mut eligible, mut mismatches) = (&spec.distribution, Vec::new(), BTreeMap::new());
    for (at, Candidate { worker, is_busy, .. }) in candidates.iter().enumerate() {
        // The end of its run will free a busy worker's memory.
        let lasts = |reason: &Unavailability| {
            policy.requirements.is_some() && !(*is_busy && *reason == Unavailability::LowMemory)
        };
        match policy.find_mismatch(worker).or(worker.unavailability.filter(lasts).map(Mismatch::Unavailable)) {
            Some(mismatch) => *mismatches.entry(mismatch).or_default() += 1,
            None => eligible.push(at),
        }
    }
    (eligible, mismatches)
}

fn describe_shortage(needed: usize, fitting: usize, mismatches: &BTreeMap<Mismatch, usize>) -> Refusal {
    let others = mismatches.iter().map(|(mismatch, count)| format!(", {count} {}", mismatch.describe())).collect();
    Refusal::TooFewFitting { needed: needed as u64, fitting: fitting as u64, others }
}

/// Also removes from `eligible` the workers that are too small, whichever others run beside them.
fn choose(
    spec: &RunSpec,
    candidates: &[Candidate<'_>],
    eligible: &mut Vec<usize>,
    needed: usize,
) -> Result<Vec<usize>, Refusal> {
    let peak = peak_users(spec);
    let room = |at: &usize| candidates[*at].worker.profile.users_max.unwrap_or(peak).min(peak);
    let mut rooms: Vec<u64> = eligible.iter().map(room).collect();
    let (largest, next, _) = rooms.select_nth_unstable_by_key(needed - 1, |room| Reverse(*room));
    let of_others: u64 = largest.iter().sum();
    // If no choice has room for the peak, waiting is of no use; the run reports the users that it could not start.
    let users = if of_others + *next >= peak { peak } else { 0 };
    eligible.retain(|at| of_others + room(at) >= users);

    let is_free = |at: &usize| !candidates[*at].is_busy && !candidates[*at].is_reserved;
    let mut chosen: Vec<usize> = eligible.iter().copied().filter(is_free).collect();
    let free = chosen.len();
    if free >= needed {
        let rank = ranking(spec);
        chosen.sort_by_cached_key(|at| rank(candidates[*at].worker));
        chosen.truncate(needed);
        if chosen.iter().map(room).sum::<u64>() >= users {
            return Ok(chosen);
        }
    }
    Err(if free >= needed || eligible.len() < rooms.len() {
        Refusal::WorkersTooSmall { users }
    } else {
        Refusal::WorkersBusy { needed: needed as u64, free: free as u64 }
    })
}

fn peak_users(spec: &RunSpec) -> u64 {
    if spec.distribution.requirements.is_some() { spec.plan.users_max() } else { 0 }
}

/// The lowest is chosen first. The last three fields leave special workers to the runs that need them.
#[derive(Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    is_unfit: bool,
    lacking_users: u64,
    may_differ: bool,
    tags: usize,
    kinds: usize,
    users_max: u64,
}

pub(super) fn ranking(spec: &RunSpec) -> impl Fn(&Worker) -> Rank {
    let policy = &spec.distribution;
    let share = peak_users(spec).div_ceil(policy.workers.unwrap_or(1).max(1).into());
    move |worker| {
        let (tags, support) = (worker.profile.tags.len(), worker.profile.support.as_ref());
        if policy.requirements.is_none() {
            return Rank { tags, ..Rank::default() };
        }
        let users_max = worker.profile.users_max.unwrap_or(u64::MAX);
        Rank {
            is_unfit: !policy.selects(worker) || worker.unavailability.is_some(),
            lacking_users: share.saturating_sub(users_max),
            may_differ: support.is_none_or(|support| support.has_own_copy),
            tags,
            kinds: support.map_or(0, |support| support.kinds.len()),
            users_max,
        }
    }
}
