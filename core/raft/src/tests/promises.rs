//! Leases that rest on the voters' promises, and promises that outlast a restart.

use super::membership::{change, wanted, with_new_server};
use super::rejoin::{heartbeat, leading, start_empty};
use super::{Cluster, N1, N2, N3, N4, default_config};
use crate::Role;
use flotilla_types::{Duration, Incarnation, InjectedBug, NodeId};

/// A promise that is longer than the leader needs, and one that is shorter.
const LONG: Duration = Duration::secs(4);
const SHORT: Duration = Duration::millis(100);

/// What `SHORT` leaves of a lease: 1% less for a slow clock, and 20 ms less for a jump.
const SHORT_LEASE: Duration = Duration::millis(79);

fn promise(cluster: &mut Cluster, promises: &[(NodeId, Duration)]) {
    let leader = cluster.server(N1);
    leader.count_promises(true);
    for (voter, promise) in promises {
        leader.record_promise(*voter, *promise);
    }
}

/// Returns what is left of the leader's lease.
fn lease(cluster: &mut Cluster) -> Option<Duration> {
    let now = cluster.now;
    Some(cluster.server(N1).lease_until()?.since(now))
}

fn full_lease() -> Option<Duration> {
    Some(default_config().lease())
}

#[test]
fn a_lease_lasts_as_long_as_a_majority_has_promised() {
    let mut cluster = leading();
    promise(&mut cluster, &[]);
    assert_eq!(lease(&mut cluster), None, "an answer is no promise");

    promise(&mut cluster, &[(N2, SHORT), (N3, Duration::ZERO)]);
    assert_eq!(lease(&mut cluster), Some(SHORT_LEASE));
    assert_eq!(cluster.server(N1).shortened_lease(), Some(SHORT_LEASE));

    promise(&mut cluster, &[(N3, LONG)]);
    assert_eq!(lease(&mut cluster), full_lease());
    assert_eq!(cluster.server(N1).shortened_lease(), None);
}

#[test]
fn each_promise_counts_from_the_last_round_that_its_voter_has_answered() {
    let mut cluster = leading();
    promise(&mut cluster, &[(N2, LONG), (N3, SHORT)]);
    cluster.isolated = vec![N2];

    heartbeat(&mut cluster, 2);

    assert_eq!(lease(&mut cluster), Some(SHORT_LEASE));
}

#[test]
fn a_lease_shrinks_as_soon_as_the_log_names_other_voters() {
    let mut cluster = with_new_server();
    assert_eq!(change(&mut cluster, wanted(&[N1, N2, N3], &[N4])), Ok(()));
    heartbeat(&mut cluster, 2);
    promise(&mut cluster, &[(N2, LONG), (N3, SHORT), (N4, SHORT)]);
    assert_eq!(lease(&mut cluster), full_lease());

    // The joint membership is in the leader's log only, and the old majority still has its promise.
    assert_eq!(change(&mut cluster, wanted(&[N1, N3], &[N4])), Ok(()));
    assert!(cluster.server(N1).membership().is_joint());
    assert_eq!(lease(&mut cluster), Some(SHORT_LEASE));

    cluster.deliver();
    assert_eq!(cluster.server(N1).membership().voters, [N1, N3]);
    assert_eq!(lease(&mut cluster), Some(SHORT_LEASE));
}

#[test]
fn a_joint_membership_needs_the_promises_of_the_old_majority_too() {
    let mut cluster = leading();
    promise(&mut cluster, &[(N2, SHORT), (N3, SHORT)]);

    assert_eq!(change(&mut cluster, wanted(&[N1], &[])), Ok(()));
    assert_eq!(lease(&mut cluster), Some(SHORT_LEASE));

    cluster.deliver();
    assert_eq!(lease(&mut cluster), full_lease());
}

#[test]
fn a_voter_that_lost_its_disk_counts_only_with_its_vote_and_a_new_promise() {
    let mut cluster = leading();
    promise(&mut cluster, &[(N2, LONG)]);
    start_empty(&mut cluster, N2, Incarnation(2));
    cluster.isolated = vec![N3];
    heartbeat(&mut cluster, 1);

    promise(&mut cluster, &[(N2, SHORT)]);
    assert_eq!(cluster.server(N1).votes_on_hold(), [N2]);
    assert_eq!(lease(&mut cluster), None);

    cluster.isolated.clear();
    heartbeat(&mut cluster, 3);
    assert_eq!(cluster.server(N1).votes_on_hold(), []);
    assert_eq!(lease(&mut cluster), Some(SHORT_LEASE));
}

#[test]
fn the_bugs_of_leases_act_on_the_promised_lease() {
    let late_by = Duration::millis(40);
    let lease_after_late_answers = |mut cluster: Cluster| {
        promise(&mut cluster, &[(N2, SHORT), (N3, SHORT)]);
        cluster.wake(N1);
        cluster.now = cluster.now + late_by;
        cluster.deliver();
        lease(&mut cluster).map(|left| left + late_by)
    };

    let with_bug = |bug| lease_after_late_answers(leading().with_bug(bug));
    assert_eq!(lease_after_late_answers(leading()), Some(SHORT_LEASE));
    assert_eq!(
        with_bug(InjectedBug::LeaseFromReceipt),
        Some(SHORT_LEASE + late_by)
    );
    assert_eq!(
        with_bug(InjectedBug::DriftIgnored),
        Some(Duration::millis(101))
    );
}

#[test]
fn an_earlier_promise_keeps_a_server_from_voting_and_campaigning() {
    let mut cluster = leading();
    cluster.server(N2).keep_promise(Duration::secs(1));
    heartbeat(&mut cluster, 1);
    let wait = Duration::millis(1_010);
    let promised = cluster.now + wait;
    assert_eq!(cluster.server(N2).earlier_promise(), Some(wait));

    // The others time out again and again, until one of them leads.
    cluster.isolated = vec![N1];
    let leads = |cluster: &mut Cluster, id| matches!(cluster.server(id).role(), Role::Leader(_));
    while !leads(&mut cluster, N2) && !leads(&mut cluster, N3) {
        let is_n2_next = cluster.server(N2).deadline() < cluster.server(N3).deadline();
        cluster.wake(if is_n2_next { N2 } else { N3 });
        cluster.deliver();
    }

    assert!(cluster.now >= promised, "{} < {promised}", cluster.now);
    assert_eq!(cluster.server(N2).earlier_promise(), None);
}

#[test]
fn a_promise_is_made_only_for_a_term_that_is_on_the_disk() {
    let mut cluster = leading();
    let term = cluster.server(N2).term();
    assert!(cluster.server(N2).may_promise_for(term));

    cluster.fast_disks = false;
    cluster.with(N2, |server, now, out| {
        server.campaign_for_transfer(now, N1, out)
    });

    assert!(!cluster.server(N2).may_promise_for(term));
    assert!(!cluster.server(N2).may_promise_for(term.next()));
}

#[test]
fn a_promise_that_the_present_settings_keep_binds_no_further() {
    let mut cluster = leading();
    let promise = default_config().promise();
    assert_eq!(promise, Duration::micros(148_514));

    cluster.server(N2).keep_promise(promise);

    assert_eq!(cluster.server(N2).earlier_promise(), None);
}
