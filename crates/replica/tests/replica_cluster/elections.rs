//! Elections: who leads, and when another master takes over.

use akrida_model::ids::RaftId;
use akrida_replica::status::Role;

use super::world::{ELECTION, World};

const THREE: [(u64, i64); 3] = [(1, 1), (2, 2), (3, 3)];

#[test]
fn a_fresh_group_with_priorities_and_pre_vote_elects_a_leader() {
    for seed in 0..60 {
        let mut world = World::new(seed, &THREE);
        let leader = world.await_leader();
        world.commit(leader, 5);
        world.settle();
    }
}

#[test]
fn after_a_crash_the_higher_priority_of_those_left_leads() {
    for seed in 0..30 {
        let mut world = World::new(seed, &THREE);
        let leader = world.await_leader();
        world.commit(leader, 1);
        world.run(4);
        world.crash(leader);
        let next = world.await_leader();
        let expected = if leader == 3 { 2 } else { 3 };
        assert_eq!(next, expected, "seed {seed}: after {leader}");
        world.settle();
    }
}

#[test]
fn a_master_that_its_leader_cannot_reach_is_not_healthy_however_often_it_asks_for_votes() {
    let mut world = World::new(1, &THREE);
    let leader = world.await_leader();
    world.commit(leader, 1);
    let unreached = (1..=3).find(|id| *id != leader).unwrap();
    world.cut.insert((leader, unreached));
    world.run(3 * ELECTION as u64);
    for _ in 0..10 * ELECTION {
        world.run(1);
        let status = world.replica(leader).status();
        let member = status.members.iter().find(|member| member.id == RaftId(unreached)).unwrap();
        assert!(status.leads && !member.is_healthy, "{status:?}");
    }
    world.settle();
}

#[test]
fn what_a_member_lacks_is_not_known_before_it_has_answered_the_leader() {
    let mut world = World::new(1, &THREE);
    let gone = world.await_leader();
    world.commit(gone, 5);
    world.crash(gone);
    let leader = world.await_leader();
    world.run(ELECTION as u64);
    let status = world.replica(leader).status();
    for member in &status.members {
        let expected = if member.id == RaftId(gone) { (None, None) } else { (Some(status.last_index), Some(0)) };
        assert_eq!((member.matched, member.lag), expected, "{status:?}");
    }
}

#[test]
fn a_leader_knows_the_priority_that_each_master_gives_itself() {
    let mut world = World::new(1, &THREE);
    let leader = world.await_leader();
    world.commit(leader, 1);
    world.run(ELECTION as u64);
    let known = world.replica(leader).status().members.into_iter().map(|member| (member.id.0, member.priority));
    assert_eq!(known.collect::<Vec<_>>(), THREE.map(|(id, priority)| (id, Some(priority))));
}

#[test]
fn a_leader_whose_process_has_ended_is_replaced_sooner_than_a_silent_one() {
    let ticks_until_led = |is_known: bool| -> u64 {
        let of_seed = |seed| {
            let mut world = World::new(seed, &THREE);
            let leader = world.await_leader();
            world.commit(leader, 1);
            world.run(2);
            world.crash(leader);
            let crashed = world.now;
            for id in (1..=3).filter(|id| *id != leader && is_known) {
                world.replica(id).ended(RaftId(leader));
            }
            while world.leader().is_none() {
                world.run(1);
                // Whoever hears it again and again does not wait longer for that.
                for id in (1..=3).filter(|id| *id != leader && is_known) {
                    world.replica(id).ended(RaftId(leader));
                }
            }
            let ticks = world.now - crashed;
            world.settle();
            ticks
        };
        (0..60).map(of_seed).sum()
    };
    let (known, silent) = (ticks_until_led(true), ticks_until_led(false));
    assert!(known * 4 <= silent * 3, "{known} and {silent} ticks");
}

#[test]
fn one_master_that_is_wrong_about_the_end_of_the_leader_changes_nothing() {
    for seed in 0..30 {
        let mut world = World::new(seed, &THREE);
        let leader = world.await_leader();
        world.commit(leader, 1);
        world.run(4);
        let term = world.replica(leader).status().term;
        let wrong = (1..=3).find(|id| *id != leader).unwrap();
        world.replica(wrong).ended(RaftId(leader));
        world.run(5 * ELECTION as u64);
        assert_eq!((world.leader(), world.replica(leader).status().term), (Some(leader), term), "seed {seed}");
    }
}

#[test]
fn the_same_seed_gives_the_same_history() {
    let trace = |seed| {
        let mut world = World::new(seed, &THREE);
        (world.loss, world.delay) = (20, 4);
        for _ in 0..20 {
            world.run(20);
            if let Some(leader) = world.leader() {
                world.propose(leader);
            }
        }
        world.trace
    };
    for seed in 0..5 {
        assert_eq!(trace(seed), trace(seed), "seed {seed}");
    }
    assert_ne!(trace(1), trace(2));
}

#[test]
fn masters_of_equal_priority_do_not_collide_for_ever() {
    for seed in 0..60 {
        let mut world = World::new(seed, &[(1, 0), (2, 0)]);
        world.await_leader();
    }
}

#[test]
fn a_follower_that_was_cut_off_does_not_depose_the_leader() {
    let mut world = World::new(4, &THREE);
    let leader = world.await_leader();
    let term = world.replica(leader).status().term;
    let follower = (1..=3).find(|id| *id != leader).unwrap();
    world.isolate(follower);
    world.run(30 * ELECTION as u64);
    world.heal();
    world.run(10 * ELECTION as u64);
    assert_eq!(world.leader(), Some(leader));
    assert_eq!(world.replica(leader).status().term, term);
}

#[test]
fn a_leader_without_a_quorum_steps_down_and_answers_no_read() {
    let mut world = World::new(5, &THREE);
    let old = world.await_leader();
    world.isolate(old);
    let reads: Vec<u64> = (0..5 * ELECTION)
        .map(|_| {
            let read = world.read(old);
            world.run(1);
            read
        })
        .collect();
    assert!(world.leader().is_some_and(|leader| leader != old));
    assert!(world.nodes[&old].leads.is_none());
    assert!(reads.iter().all(|read| !world.nodes[&old].readable.contains(read)), "a read without a quorum");
    let lost = world.propose(old);
    assert!(world.nodes[&old].dropped.contains(&lost), "a follower takes no proposals");
    world.settle();
}

#[test]
fn reads_see_what_was_committed_before_them() {
    let mut world = World::new(6, &THREE);
    let leader = world.await_leader();
    for _ in 0..20 {
        world.commit(leader, 1);
        let read = world.read(leader);
        world.run_until("readable", 20, |world| world.nodes[&leader].readable.contains(&read));
    }
    let follower = (1..=3).find(|id| *id != leader).unwrap();
    let read = world.read(follower);
    world.run(20);
    assert!(!world.nodes[&follower].readable.contains(&read), "a follower proves no lead");
}

#[test]
fn a_read_does_not_wait_for_what_the_others_write() {
    let mut world = World::new(7, &THREE);
    let leader = world.await_leader();
    world.commit(leader, 1);
    world.run(4);
    world.stuck_disks.extend((1..=3).filter(|id| *id != leader));
    let unwritten = world.propose(leader);
    world.run(2);
    let read = world.read(leader);
    world.run_until("readable", 4, |world| world.nodes[&leader].readable.contains(&read));
    assert!(!world.acknowledged.contains(&unwritten), "what nobody else has written is not committed");
    world.stuck_disks.clear();
    world.settle();
}

#[test]
fn a_master_may_forget_the_term_of_a_heartbeat_that_it_has_answered() {
    for seed in 0..30 {
        let mut world = World::new(seed, &THREE);
        let old = world.await_leader();
        world.commit(old, 1);
        world.run(4);
        let (next, behind) = (old % 3 + 1, (old + 1) % 3 + 1);
        // It learns of the next term from a heartbeat alone, whose answer completes the quorum for a read.
        world.stopped_clocks.insert(behind);
        world.isolate(behind);
        world.replica(old).transfer(RaftId(next));
        world.execute(old);
        world.await_lead_of(next, 100);
        let term = world.replica(next).status().term;
        world.stuck_disks.insert(behind);
        world.crash(old);
        world.heal();
        let read = world.read(next);
        world.run_until("readable", 8, |world| world.nodes[&next].readable.contains(&read));
        assert!(world.nodes[&behind].disk.hard_state.term < term, "seed {seed}: its disk has not written");
        world.crash(behind);
        world.stuck_disks.clear();
        world.stopped_clocks.clear();
        // `World` holds that there is one leader a term, and that nothing is lost.
        world.isolate(next);
        world.start(old);
        world.start(behind);
        world.run_until("one of them leads", 600, |world| {
            [old, behind].iter().any(|id| world.nodes[id].leads.is_some())
        });
        world.settle();
    }
}

#[test]
fn a_better_master_that_votes_but_never_campaigns_blocks_the_others_unless_its_priority_is_low() {
    for (priority, is_elected) in [(3, false), (-5, true)] {
        let mut world = World::new(8, &THREE);
        let leader = world.await_leader();
        world.commit(leader, 1);
        world.run(10);
        [1, 2, 3].into_iter().for_each(|id| world.crash(id));
        world.start(2);
        world.start(3);
        world.replica(3).set_priority(priority);
        // The clock of master 3 is stalled; it hears and votes.
        world.stopped_clocks.insert(3);
        world.run(60 * ELECTION as u64);
        assert_eq!(world.leader() == Some(2), is_elected, "priority {priority}");
    }
}

#[test]
fn a_log_of_a_later_term_wins_against_one_of_a_better_master_that_is_as_long() {
    let mut world = World::new(10, &THREE);
    world.set_fail_back(50, 100);
    world.await_lead_of(3, 2_000);
    world.commit(3, 1);
    world.run(10);
    // An entry that reaches nobody, and in its place one with which the next leader begins.
    world.isolate(3);
    world.propose(3);
    world.await_lead_of(2, 600);
    world.run(5);
    world.crash(2);
    let last_index = |world: &mut World, id| world.replica(id).status().last_index;
    assert_eq!(last_index(&mut world, 1), last_index(&mut world, 3));
    world.heal();
    world.await_lead_of(1, 600);
    world.commit(1, 1);
}

#[test]
fn an_operator_gives_the_lead_to_another_and_it_stays_there() {
    let mut world = World::new(9, &THREE);
    world.set_fail_back(50, 100);
    let leader = world.await_leader();
    world.commit(leader, 3);
    world.await_lead_of(3, 2_000);
    world.run(10);
    world.replica(3).transfer(RaftId(1));
    world.execute(3);
    world.await_lead_of(1, 20);
    world.run(1_000);
    assert_eq!(world.leader(), Some(1), "the lead went back without an election");
    world.crash(1);
    world.await_leader();
    world.start(1);
    world.await_lead_of(3, 2_000);
}

#[test]
fn a_master_that_ends_gives_the_lead_to_the_best_of_the_others_and_gets_it_back() {
    for seed in 0..30 {
        let mut world = World::new(seed, &[(1, 2), (2, 1), (3, 3)]);
        world.set_fail_back(50, 100);
        world.await_lead_of(3, 2_000);
        world.commit(3, 1);
        world.run(10);
        world.replica(3).hand_over();
        world.execute(3);
        world.run_until("another one leads", 20, |world| world.leader() != Some(3) && world.leader().is_some());
        assert_eq!(world.leader(), Some(1), "seed {seed}");
        world.crash(3);
        world.run(10);
        world.start(3);
        world.await_lead_of(3, 2_000);
        world.settle();
    }
}

#[test]
fn a_better_master_that_comes_back_gets_the_lead_after_a_while() {
    let mut world = World::new(10, &THREE);
    world.set_fail_back(100, 100);
    world.await_lead_of(3, 2_000);
    world.crash(3);
    let other = world.await_leader();
    assert_eq!(other, 2);
    world.start(3);
    world.run(90);
    assert_eq!(world.leader(), Some(2), "too early");
    world.await_lead_of(3, 100);
    assert_eq!(world.replica(3).status().role, Role::Leader);
    world.settle();
}

/// Three masters that do not wait for the disk of a leader for ever, and the one that leads.
fn with_little_patience(seed: u64) -> (World, u64) {
    let mut world = World::new(seed, &THREE);
    for id in 1..=3 {
        world.nodes.get_mut(&id).unwrap().config.disk_timeout_ticks = Some(3 * ELECTION as u64);
        world.start(id);
    }
    let leader = world.await_leader();
    world.commit(leader, 1);
    world.run(4);
    (world, leader)
}

#[test]
fn a_leader_whose_disk_hangs_gives_the_lead_to_one_whose_disk_answers() {
    for seed in 0..30 {
        let (mut world, old) = with_little_patience(seed);
        world.stuck_disks.insert(old);
        let unwritten = world.propose(old);
        world.run(2 * ELECTION as u64);
        assert_eq!(world.leader(), Some(old), "seed {seed}: a slow disk is no reason");
        world.run_until("another one leads", 4 * ELECTION as u64, |world| {
            world.leader().is_some_and(|leader| leader != old)
        });
        let next = world.leader().unwrap();
        world.commit(next, 3);
        world.run(10 * ELECTION as u64);
        assert_eq!(world.leader(), Some(next), "seed {seed}: the one without a disk disturbs nobody");
        world.stuck_disks.clear();
        world.settle();
        assert!(world.acknowledged.contains(&unwritten), "seed {seed}");
    }
}

#[test]
fn a_leader_whose_disk_hangs_keeps_the_lead_if_nobody_else_could_be_elected() {
    for (seed, has_written) in (0..15).flat_map(|seed| [(seed, false), (seed, true)]) {
        let (mut world, leader) = with_little_patience(seed);
        world.stuck_disks.insert(leader);
        let unwritten = world.propose(leader);
        // The one that goes down has written the entry, or has never seen it.
        world.run(if has_written { 6 } else { 0 });
        world.crash((1..=3).find(|id| *id != leader).unwrap());
        world.run(10 * ELECTION as u64);
        assert_eq!(world.leader(), Some(leader), "seed {seed}");
        world.stuck_disks.clear();
        world.run_until("the disk answers", 10, |world| world.acknowledged.contains(&unwritten));
        world.settle();
    }
}

#[test]
fn a_master_alone_leads_at_once_and_survives_a_restart() {
    let mut world = World::new(11, &[(7, 0)]);
    world.await_lead_of(7, 100);
    world.commit(7, 200);
    let read = world.read(7);
    assert!(world.nodes[&7].readable.contains(&read));
    world.crash(7);
    world.start(7);
    world.settle();
    (0..5).for_each(|_| world.commit(7, 40));
    assert!(world.nodes[&7].disk.entries.len() < 200, "the log is compacted");
}
