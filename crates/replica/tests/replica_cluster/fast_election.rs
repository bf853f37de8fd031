//! A group without a leader elects one long before an election timeout, and a group with a leader keeps it.

use akrida_model::ids::RaftId;
use akrida_replica::limits::FAST_ELECTION_GRACE_TICKS as GRACE;

use super::world::World;

/// An election timeout of 30 s and a heartbeat every 5 s, in the program's ticks.
const TIMEOUT: u64 = 1_500;
const HEARTBEAT: usize = 250;
/// Enough for probes, a pre-vote, a vote and the first entry.
const SOON: u64 = 40;

/// Masters 1 to `count`, which have just started; master 1 has the highest priority.
fn start(seed: u64, count: u64) -> World {
    let masters: Vec<(u64, i64)> = (1..=count).map(|id| (id, 100 - id as i64)).collect();
    let mut world = World::new(seed, &masters);
    for node in world.nodes.values_mut() {
        (node.config.election_ticks, node.config.heartbeat_ticks) = (TIMEOUT as usize, HEARTBEAT);
    }
    world.set_fail_back(TIMEOUT, 10 * TIMEOUT);
    world.delay = 2;
    world
}

/// Master 1 leads, and all logs are equal.
fn start_led(seed: u64, count: u64) -> World {
    let mut world = start(seed, count);
    world.await_lead_of(1, SOON);
    world.commit(1, 3);
    world.run(SOON);
    world
}

fn leader_and_term(world: &mut World) -> Option<(u64, u64)> {
    let leader = world.leader()?;
    Some((leader, world.replica(leader).status().term))
}

#[test]
fn the_first_election_is_won_by_the_highest_priority_at_once() {
    for (seed, count) in (0..20).flat_map(|seed| [1, 2, 3, 5].map(|count| (seed, count))) {
        let mut world = start(seed, count);
        world.run_until("a leader", SOON, |world| world.leader().is_some());
        let first = leader_and_term(&mut world);
        assert_eq!(world.leader(), Some(1), "seed {seed}, {count} masters");
        world.run(2 * GRACE);
        assert_eq!(leader_and_term(&mut world), first, "seed {seed}, {count} masters");
    }
}

#[test]
fn a_cluster_that_restarts_waits_a_moment_for_its_best_master() {
    for seed in 0..20 {
        let mut world = start_led(seed, 3);
        (1..=3).for_each(|id| world.crash(id));
        for id in [3, 2] {
            world.start(id);
            world.run(GRACE - 10);
        }
        assert_eq!(world.leader(), None, "seed {seed}");
        world.start(1);
        world.await_lead_of(1, SOON);
    }
}

#[test]
fn the_best_master_leads_after_a_restart_even_if_its_log_was_behind() {
    for (seed, is_run_active) in (0..20).flat_map(|seed| [(seed, false), (seed, true)]) {
        let mut world = start_led(seed, 3);
        world.replica(1).hand_over();
        world.execute(1);
        world.await_lead_of(2, SOON);
        world.crash(1);
        world.commit(2, 3);
        world.run(SOON);
        for id in 1..=3 {
            world.crash(id);
            world.start(id);
            world.replica(id).set_run_active(is_run_active);
        }
        world.run(2 * SOON);
        assert_eq!(world.leader(), Some(if is_run_active { 2 } else { 1 }), "seed {seed}");
    }
}

#[test]
fn a_quorum_that_comes_back_elects_the_best_of_its_masters() {
    for (seed, (back, best)) in (0..10).flat_map(|seed| [(seed, (1, 1)), (seed, (2, 2))]) {
        let mut world = start_led(seed, 3);
        [1, 2].into_iter().for_each(|id| world.crash(id));
        world.replica(3).ended(RaftId(1));
        world.run(GRACE + seed * 100);
        world.start(back);
        world.await_lead_of(best, GRACE + SOON);
    }
}

#[test]
fn masters_that_were_all_cut_off_elect_the_best_as_soon_as_they_meet() {
    for seed in 0..3 {
        let mut world = start_led(seed, 3);
        (1..=3).for_each(|id| world.isolate(id));
        world.run(2 * TIMEOUT);
        assert_eq!(world.leader(), None);
        world.heal();
        world.await_lead_of(1, SOON);
    }
}

#[test]
fn followers_that_restart_together_keep_their_leader_although_they_are_better() {
    for seed in 0..20 {
        let mut world = start_led(seed, 3);
        world.replica(1).transfer(RaftId(3));
        world.execute(1);
        world.await_lead_of(3, SOON);
        world.run(SOON + seed * 13);
        let before = leader_and_term(&mut world);
        // The leader needs 2 s to reconnect, and its next heartbeat may be 5 s away.
        world.isolate(3);
        [1, 2].into_iter().for_each(|id| world.crash(id));
        [1, 2].into_iter().for_each(|id| world.start(id));
        world.run(100);
        world.heal();
        world.run(3 * GRACE);
        assert_eq!(leader_and_term(&mut world), before, "seed {seed}");
    }
}

#[test]
fn a_master_that_cannot_hear_the_leader_does_not_depose_it() {
    let mut world = start_led(1, 3);
    world.replica(1).transfer(RaftId(3));
    world.execute(1);
    world.await_lead_of(3, SOON);
    world.run(SOON);
    let before = leader_and_term(&mut world);
    world.cut.insert((3, 1));
    world.crash(1);
    world.start(1);
    world.run(3 * TIMEOUT);
    assert_eq!(leader_and_term(&mut world), before);
}

#[test]
fn a_transfer_that_waits_for_slow_disks_is_not_overtaken() {
    for seed in 0..10 {
        let mut world = start_led(seed, 5);
        let term = world.replica(1).status().term;
        world.replica(1).transfer(RaftId(5));
        world.execute(1);
        // The best master has voted, and is free to campaign; the votes of the others are late.
        world.stuck_disks.extend([2, 3, 4]);
        world.run(3 * GRACE);
        world.stuck_disks.clear();
        world.run(SOON);
        assert_eq!(leader_and_term(&mut world), Some((5, term + 1)), "seed {seed}");
    }
}

#[test]
fn a_best_master_that_nobody_can_answer_delays_the_election_only_until_the_timeout() {
    let mut world = start(1, 3);
    world.cut.extend([(2, 1), (3, 1)]);
    world.await_lead_of(2, 2 * TIMEOUT + SOON);
}

#[test]
fn fail_back_waits_until_no_run_is_active() {
    let mut world = start_led(1, 3);
    world.replica(2).set_run_active(true);
    world.replica(1).hand_over();
    world.execute(1);
    world.await_lead_of(2, SOON);
    let before = leader_and_term(&mut world);
    world.run(3 * TIMEOUT);
    assert_eq!(leader_and_term(&mut world), before);
    world.replica(2).set_run_active(false);
    world.await_lead_of(1, SOON);
}
