//! 2 000 seeds, and every planted bug. Too slow without optimisation: `scripts/test.sh --full` runs them in release.

use akrida_sim::{Bug, Counts, TraceMode, live};

use super::run_seeds;

/// Seeds of each of the tests below.
const SEEDS: u64 = 250;

/// Within so many seeds each known bug is caught.
const SEEDS_PER_BUG: u64 = 1_000;

/// Seeds hold the invariants, and what could go wrong has happened in them.
fn hold(part: u64) {
    let counts = run_seeds(part * SEEDS..(part + 1) * SEEDS);
    let Counts { requests, deltas, refused_batches, leads, snapshots, moves, drains, losses, .. } = counts;
    let Counts { repeats, member_changes, rows, arrivals, .. } = counts;
    let rare = [refused_batches, snapshots, moves, drains, losses, repeats, member_changes, rows, arrivals];
    assert!(rare.iter().all(|count| *count > 0), "something never happens: {counts:?}");
    let decisions = [counts.acknowledged_changes, counts.autostarts, counts.failed_verdicts, counts.chunks];
    assert!(decisions.iter().all(|count| *count > 0), "a decision is never taken: {counts:?}");
    assert!(counts.host_actions > 0 && counts.takeovers > 0, "no host acts or takes over: {counts:?}");
    assert!(counts.rounded > 0 && counts.widened > 0, "no leader is overloaded: {counts:?}");
    assert!(counts.settings_changes > 0, "settings never change: {counts:?}");
    assert!(counts.hooks > 0, "no run has a setup: {counts:?}");
    assert!(counts.flushes > 0, "no worker returns after a timeout: {counts:?}");
    assert!(counts.large_shortfalls > 0, "no run lacks much of its load: {counts:?}");
    assert!(counts.iterations > 0 && counts.exact_loads > 0, "no load runs all its iterations: {counts:?}");
    let shared = [counts.concurrent_starts, counts.queued_starts, counts.expiries];
    assert!(shared.iter().all(|count| *count > 0), "the cluster is never shared: {counts:?}");
    assert!(requests > 50_000 && deltas > 5_000 && leads > SEEDS && counts.runs > SEEDS, "{counts:?}");
}

#[test]
fn seeds_hold_1_of_8() {
    hold(0);
}

#[test]
fn seeds_hold_2_of_8() {
    hold(1);
}

#[test]
fn seeds_hold_3_of_8() {
    hold(2);
}

#[test]
fn seeds_hold_4_of_8() {
    hold(3);
}

#[test]
fn seeds_hold_5_of_8() {
    hold(4);
}

#[test]
fn seeds_hold_6_of_8() {
    hold(5);
}

#[test]
fn seeds_hold_7_of_8() {
    hold(6);
}

#[test]
fn seeds_hold_8_of_8() {
    hold(7);
}

/// Faults that are too rare for the seeds above: delayed reports of plan time, and load missing in long intervals.
#[test]
fn seeds_with_rare_faults_hold() {
    for seed in [1_444, 7_477, 9_029, 10_752, 10_862, 12_369, 15_121, 15_129, 19_569] {
        run_seeds(seed..seed + 1);
    }
}

/// A bug is caught, by an invariant that it breaks.
fn is_caught(bug: Bug) {
    let found = (0..SEEDS_PER_BUG).find_map(|seed| live(seed, Some(bug), TraceMode::Off).violation);
    let violation = found.unwrap_or_else(|| panic!("{bug} is not caught in {SEEDS_PER_BUG} seeds"));
    assert!(bug.breaks().contains(&violation.invariant), "{bug}: {violation}");
}

#[test]
fn a_leader_that_acknowledges_before_the_commit_is_caught() {
    is_caught(Bug::AckBeforeCommit);
}

#[test]
fn a_batch_that_is_applied_in_part_is_caught() {
    is_caught(Bug::PartialMerge);
}

#[test]
fn requests_that_are_credited_to_another_worker_are_caught() {
    is_caught(Bug::MisattributeRequests);
}

#[test]
fn a_worker_that_releases_slots_before_their_users_have_stopped_is_caught() {
    is_caught(Bug::EarlyRelease);
}

#[test]
fn users_that_go_on_after_a_pause_without_a_lease_are_caught() {
    is_caught(Bug::BlindWake);
}

#[test]
fn a_power_cut_that_plan_time_leaves_out_is_caught() {
    is_caught(Bug::EraseOutage);
}

#[test]
fn a_leader_that_trusts_its_wrong_clock_is_caught() {
    is_caught(Bug::TrustOwnClock);
}

#[test]
fn commands_that_are_dated_back_into_an_outage_are_caught() {
    is_caught(Bug::BackdateCommands);
}

#[test]
fn a_disk_that_lies_is_caught() {
    is_caught(Bug::ForgetFsync);
}

#[test]
fn a_leader_that_does_not_hear_that_it_was_deposed_is_caught() {
    is_caught(Bug::DeafLeader);
}

#[test]
fn masters_that_apply_entries_with_their_own_clocks_are_caught() {
    is_caught(Bug::OwnClock);
}

#[test]
fn clients_that_repeat_actions_without_a_key_are_caught() {
    is_caught(Bug::NoKey);
}

#[test]
fn a_worker_that_gives_back_rows_that_its_users_had_is_caught() {
    is_caught(Bug::ReturnUsedRows);
}

#[test]
fn a_worker_that_keeps_rows_while_others_have_none_is_caught() {
    is_caught(Bug::HideRows);
}

#[test]
fn a_worker_that_serves_arrivals_of_slots_that_it_has_lost_is_caught() {
    is_caught(Bug::KeepArrivals);
}

#[test]
fn a_worker_that_serves_no_arrivals_once_its_slots_have_changed_is_caught() {
    is_caught(Bug::LoseArrivals);
}

#[test]
fn a_replacement_that_keeps_the_lost_voter_is_caught() {
    is_caught(Bug::KeepLostVoter);
}

#[test]
fn a_membership_change_that_is_acknowledged_too_early_is_caught() {
    is_caught(Bug::EarlyChangeAck);
}

#[test]
fn a_master_that_autostarts_without_asking_the_others_is_caught() {
    is_caught(Bug::LoneAutostart);
}

#[test]
fn a_verdict_before_the_end_of_the_run_is_caught() {
    is_caught(Bug::EarlyVerdict);
}

#[test]
fn a_reader_that_ignores_the_stored_gate_is_caught() {
    is_caught(Bug::ForgetGate);
}

#[test]
fn a_chunk_that_is_acknowledged_without_a_majority_is_caught() {
    is_caught(Bug::AssumeChunk);
}

#[test]
fn a_run_that_starts_without_its_chunks_is_caught() {
    is_caught(Bug::SkipUpload);
}

#[test]
fn an_action_of_a_lost_host_is_caught() {
    is_caught(Bug::StaleHost);
}

#[test]
fn a_hook_that_runs_again_for_a_new_leader_is_caught() {
    is_caught(Bug::RepeatHook);
}

#[test]
fn a_run_that_begins_on_the_workers_of_another_is_caught() {
    is_caught(Bug::BeginEverywhere);
}

#[test]
fn a_batch_with_the_deltas_of_another_run_is_caught() {
    is_caught(Bug::SharedBatch);
}

#[test]
fn a_detached_run_that_expires_with_its_client_is_caught() {
    is_caught(Bug::ForgetDetach);
}

#[test]
fn a_run_that_overtakes_an_earlier_one_is_caught() {
    is_caught(Bug::NarrowReservation);
}

#[test]
fn a_second_setup_is_caught() {
    is_caught(Bug::SecondSetup);
}

#[test]
fn a_worker_that_hides_an_outage_is_caught() {
    is_caught(Bug::HideOutage);
}

#[test]
fn a_worker_that_runs_returned_iterations_is_caught() {
    is_caught(Bug::KeepReturnedIterations);
}

#[test]
fn a_run_that_waits_for_free_workers_is_caught() {
    is_caught(Bug::StayUnavailable);
}

#[test]
fn a_repeated_occurrence_is_caught() {
    is_caught(Bug::RepeatOccurrence);
}

#[test]
fn an_unreported_missed_occurrence_is_caught() {
    is_caught(Bug::HideMissed);
}

#[test]
fn a_removal_that_loses_the_quorum_is_caught() {
    is_caught(Bug::StaleContact);
}

#[test]
fn a_leader_that_ignores_the_lease_of_an_earlier_one_is_caught() {
    is_caught(Bug::ForgetLease);
}
