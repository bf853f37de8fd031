use akrida_state::cluster_version::RELEASE_0_5;

use super::*;

#[test]
fn the_earlier_lease_stays_recorded_while_a_worker_renews_it_without_having_greeted() {
    let settings =
        |lease_s| Settings { lease: Some(SECOND * lease_s), lost_after: SECOND * (lease_s + 6), ..Settings::default() };
    let recorded_ms = |leader: &Leader| leader.state.leases().longest.map(|terms| terms.lease_ms);
    let mut leader = Leader::running_with(&["a"], settings(20), endless());
    leader.proposals.push_back(Command::RaiseVersion(RELEASE_0_5));
    leader.advance_with(&["a"], 2);
    leader.settings = settings(3);
    leader.fail_over();
    leader.advance_with(&["a"], 60);
    assert_eq!(recorded_ms(&leader), Some(20_000));
    leader.hello("a", 1, in_run(None));
    leader.advance_with(&["a"], 60);
    assert_eq!(recorded_ms(&leader), Some(3_000));
}
