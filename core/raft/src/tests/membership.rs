//! Changes of the membership, stage by stage.

use super::{Cluster, N1, N2, N3, N4, at, default_config, snapshot};
use crate::paper::membership_log::Memberships;
use crate::{
    BugEffect, ChangeRefusal, Event, FollowReason, Membership, MembershipChange, Output, Raft,
    ReadId, ReadVia, Restored, Role, Snapshot, Standing,
};
use bytes::Bytes;
use flotilla_types::{Index, InjectedBug, NodeId, Term};
use std::sync::Arc;

pub(super) fn wanted(voters: &[NodeId], learners: &[NodeId]) -> MembershipChange {
    MembershipChange {
        voters: voters.to_vec(),
        learners: learners.to_vec(),
    }
}

/// Three voters, of which the first leads, and an empty fourth server.
pub(super) fn with_new_server() -> Cluster {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], default_config());
    let config = Arc::new(default_config());
    let now = cluster.now;
    cluster
        .servers
        .push(Raft::new(N4, (config, 4), Restored::default(), now));
    cluster.outputs.push(Output::default());
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();
    cluster
}

pub(super) fn change(cluster: &mut Cluster, change: MembershipChange) -> Result<(), ChangeRefusal> {
    let mut outcome = Ok(());
    cluster.with(N1, |server, now, out| {
        outcome = server.change_membership(now, change, out)
    });
    outcome
}

fn heartbeat(cluster: &mut Cluster) {
    for _ in 0..4 {
        cluster.wake(N1);
        cluster.deliver();
    }
}

/// Elects N2 while N1 is isolated, then connects N1 again.
fn replace_n1(cluster: &mut Cluster) {
    while !matches!(cluster.server(N2).role(), Role::Leader(_)) {
        cluster.wake(N2);
        cluster.deliver();
    }
    cluster.isolated.clear();
    cluster.wake(N2);
    cluster.deliver();
}

#[test]
fn a_new_server_becomes_a_voter_once_it_has_caught_up() {
    let mut cluster = with_new_server();
    cluster.isolated = vec![N4];
    assert_eq!(change(&mut cluster, wanted(&[N1, N2, N3, N4], &[])), Ok(()));
    heartbeat(&mut cluster);

    let waiting = Arc::clone(cluster.server(N1).membership());
    assert_eq!(
        waiting.standing(N4),
        Standing::Learner,
        "it has not caught up yet"
    );
    assert!(!waiting.is_joint());

    cluster.isolated.clear();
    heartbeat(&mut cluster);

    for node in [N1, N2, N3, N4] {
        let membership = cluster.server(node).membership();
        assert_eq!(membership.voters, [N1, N2, N3, N4], "{node}");
        assert!(
            !membership.is_joint() && membership.wanted.is_none(),
            "{node}"
        );
    }
    assert_eq!(cluster.server(N4).standing(), Standing::Voter);
    let caught_up = |event: &Event| matches!(event, Event::LearnerCaughtUp { learner: N4, .. });
    assert!(cluster.events(N1).iter().any(caught_up));
}

/// The removed server has left, and the remaining one needs no answer but its own.
#[test]
fn a_read_is_answered_if_the_leader_becomes_the_only_voter() {
    let mut cluster = Cluster::configured(&[&[], &[]], default_config());
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();
    assert_eq!(change(&mut cluster, wanted(&[N1], &[])), Ok(()));
    cluster.deliver_to(N2);
    cluster.with(N1, |server, now, out| {
        server.read(now, ReadId(1), ReadVia::Quorum, out);
    });
    assert_eq!(cluster.output(N1).reads, []);
    cluster.isolated = vec![N2];
    cluster.deliver_to(N1);
    assert_eq!(cluster.server(N1).membership().voters, [N1]);
    assert_eq!(cluster.output(N1).reads.len(), 1);
}

#[test]
fn a_learner_never_starts_an_election() {
    let mut cluster = with_new_server();
    assert_eq!(cluster.server(N4).deadline(), None);
    assert_eq!(change(&mut cluster, wanted(&[N1, N2, N3], &[N4])), Ok(()));
    heartbeat(&mut cluster);
    assert_eq!(cluster.server(N4).standing(), Standing::Learner);
    assert_eq!(cluster.server(N4).deadline(), None);
    assert_eq!(cluster.server(N4).commit(), cluster.server(N1).commit());
}

/// copycat #23: an earlier leader's change may still be in progress.
#[test]
fn a_change_needs_a_commit_of_the_leaders_own_term() {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], default_config());
    cluster.wake(N1);
    while !matches!(cluster.server(N1).role(), Role::Leader(_)) {
        let (from, to, message) = cluster.messages.pop_front().expect("an election");
        cluster.with(to, |server, now, out| {
            server.on_message(now, from, message, out)
        });
    }
    let refused = change(&mut cluster, wanted(&[N1, N2], &[]));
    assert_eq!(refused, Err(ChangeRefusal::NothingCommittedInTerm));
    cluster.deliver();
    assert_eq!(change(&mut cluster, wanted(&[N1, N2], &[])), Ok(()));
}

#[test]
fn changes_do_not_overlap_and_ids_are_not_reused() {
    let mut cluster = with_new_server();
    assert_eq!(change(&mut cluster, wanted(&[N1, N2], &[])), Ok(()));
    let again = change(&mut cluster, wanted(&[N1, N2, N3, N4], &[]));
    assert_eq!(again, Err(ChangeRefusal::InProgress));
    heartbeat(&mut cluster);
    let back = change(&mut cluster, wanted(&[N1, N2, N3], &[]));
    assert_eq!(back, Err(ChangeRefusal::Retired { node: N3 }));
}

#[test]
fn joint_consensus_commits_only_with_both_majorities() {
    let mut cluster = with_new_server();
    assert_eq!(change(&mut cluster, wanted(&[N1, N4], &[])), Ok(()));
    cluster.deliver();
    cluster.wake(N1);

    // N4 has caught up and the joint entry is in flight, but the old voters get no messages.
    cluster.isolated = vec![N2, N3];
    cluster.deliver();
    let server = cluster.server(N1);
    if server.membership().is_joint() {
        assert!(server.commit() < server.membership_index());
    }

    cluster.isolated.clear();
    heartbeat(&mut cluster);
    assert_eq!(cluster.server(N1).membership().voters, [N1, N4]);
    assert_eq!(cluster.server(N1).membership().retired, [N2, N3]);
}

#[test]
fn a_removed_membership_entry_no_longer_counts() {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], default_config());
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();

    cluster.isolated = vec![N1];
    assert_eq!(change(&mut cluster, wanted(&[N1, N2], &[])), Ok(()));
    assert!(
        cluster.server(N1).membership().is_joint(),
        "it counts at once"
    );

    cluster.messages.clear();
    replace_n1(&mut cluster);

    let former = Arc::new(Membership::of_voters(&[N1, N2, N3]));
    assert_eq!(*cluster.server(N1).membership(), former);
    let index = Index(2);
    let membership = former;
    let reverted = Event::MembershipReverted { index, membership };
    assert!(cluster.events(N1).contains(&reverted));
}

#[test]
fn a_removed_leader_completes_the_change_first() {
    let mut cluster = with_new_server();
    assert_eq!(change(&mut cluster, wanted(&[N2, N3], &[])), Ok(()));
    cluster.deliver();

    let why = FollowReason::Removed;
    let term = Term(1);
    assert!(
        cluster
            .events(N1)
            .contains(&Event::BecameFollower { term, why })
    );
    assert_eq!(cluster.server(N1).deadline(), None, "it starts no election");

    let leads =
        |cluster: &mut Cluster, node| matches!(cluster.server(node).role(), Role::Leader(_));
    assert!(leads(&mut cluster, N2) || leads(&mut cluster, N3));
    for node in [N1, N2, N3] {
        assert_eq!(cluster.server(node).membership().voters, [N2, N3], "{node}");
    }
}

/// The leader crashed and lost the entry that removes the other server. That server has it, so it
/// refuses to vote for the leader's shorter log. It must win the election itself to complete the
/// change (dissertation, section 4.2.2).
#[test]
fn a_removed_server_may_still_have_to_lead_the_change() {
    let mut cluster = Cluster::configured(&[&[], &[]], default_config());
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();
    assert_eq!(change(&mut cluster, wanted(&[N1], &[])), Ok(()));

    // The leader's disk stores the joint membership and nothing after it.
    let (from, to, joint) = cluster.messages.pop_front().expect("the joint stage");
    cluster.with(to, |server, now, out| {
        server.on_message(now, from, joint, out)
    });
    cluster.deliver_to(N1);

    let log = cluster.server(N1).log().clone();
    let joint = Index(2);
    let restored = Restored {
        bootstrap: Membership::of_voters(&[N1, N2]),
        term: Term(1),
        vote: Some(N1),
        commit: Index(1),
        entries: log.range(Index::ZERO, joint).cloned().collect(),
        ..Restored::default()
    };

    cluster.deliver_to(N2);
    cluster.messages.clear();
    let now = cluster.now;
    *cluster.server(N1) = Raft::new(N1, (Arc::new(default_config()), 1), restored, now);
    assert_eq!(cluster.server(N2).standing(), Standing::NonMember);

    cluster.now = now + default_config().election_timeout_min;
    cluster.wake(N2);
    cluster.deliver();

    let server = cluster.server(N1);
    assert!(
        matches!(server.role(), Role::Leader(_)),
        "it takes over once all is committed"
    );
    assert_eq!(server.membership().voters, [N1]);
    assert!(server.membership_index() <= server.commit());
    assert_eq!(
        cluster.server(N2).deadline(),
        None,
        "now it knows that it was removed"
    );
}

#[test]
fn an_installed_snapshot_replaces_the_membership() {
    let mut cluster = with_new_server();
    let members = Arc::new(Membership::of_voters(&[N1, N4]));
    let stored = Snapshot::new(at(1, 9), Arc::clone(&members), Bytes::from_static(b"state"));
    cluster.with(N4, |server, now, out| {
        server.on_snapshot_stored(now, stored, out)
    });

    assert_eq!(*cluster.server(N4).membership(), members);
    assert_eq!(cluster.server(N4).standing(), Standing::Voter);
    assert_eq!(
        reported_as_committed(&cluster, N4),
        [],
        "no entry was committed"
    );

    // The log drops its entries, but the last membership stays.
    let taken = snapshot(at(1, 1), Bytes::new());
    cluster.with(N1, |server, _, out| server.on_snapshot_taken(taken, out));
    assert_eq!(cluster.server(N1).membership().voters, [N1, N2, N3]);
}

#[test]
fn the_membership_at_an_index_is_that_of_the_newest_entry_up_to_it() {
    let mut cluster = with_new_server();
    assert_eq!(change(&mut cluster, wanted(&[N1, N2], &[])), Ok(()));
    cluster.deliver();

    let server = cluster.server(N1);
    let at_index = |index| {
        let membership = server.membership_at(Index(index));
        (membership.voters.len(), membership.is_joint())
    };
    let before = (3, false);
    let joint = (2, true);
    let after = (2, false);
    assert_eq!(
        [0, 1, 2, 3, 9].map(at_index),
        [before, before, joint, after, after]
    );
}

#[test]
fn removed_entries_leave_an_earlier_membership_in_place() {
    let mut cluster = with_new_server();
    assert_eq!(change(&mut cluster, wanted(&[N1, N2, N3], &[N4])), Ok(()));
    heartbeat(&mut cluster);
    let members = Arc::clone(cluster.server(N1).membership());
    assert_eq!(members.learners, [N4]);
    cluster.isolated = vec![N1];
    cluster.propose(N1, "never committed");
    cluster.deliver();
    replace_n1(&mut cluster);
    let cut = |event: &Event| matches!(event, Event::LogTruncated { .. });
    assert!(cluster.events(N1).iter().any(cut));
    assert_eq!(*cluster.server(N1).membership(), members);
    let reverted = |event: &Event| matches!(event, Event::MembershipReverted { .. });
    assert!(!cluster.events(N1).iter().any(reverted));
}

#[test]
fn a_compacted_log_has_the_memberships_that_a_restart_finds() {
    let mut cluster = with_new_server();
    assert_eq!(change(&mut cluster, wanted(&[N1, N2], &[])), Ok(()));
    cluster.deliver();
    cluster.propose(N1, "x");
    cluster.deliver();
    let last = cluster.server(N1).commit();
    assert_eq!(last, Index(4));

    for covered in 1..=last.0 {
        let mut server = cluster.server(N1).clone();
        let members = Arc::clone(server.membership_at(Index(covered)));
        let taken = Snapshot::new(at(1, covered), Arc::clone(&members), Bytes::new());
        server.on_snapshot_taken(taken, &mut Output::default());
        let found = Memberships::from_log(members, server.log());
        assert_eq!(server.memberships, found, "compacted to {covered}");
    }
}

/// The memberships that a server reported as committed, and whether it led then.
fn reported_as_committed(cluster: &Cluster, node: NodeId) -> Vec<(Index, bool)> {
    let told = cluster.events(node).iter();
    told.filter_map(|event| match event {
        Event::MembershipCommitted { index, leads, .. } => Some((*index, *leads)),
        _ => None,
    })
    .collect()
}

#[test]
fn a_committed_membership_is_reported_once() {
    let mut cluster = with_new_server();
    cluster.isolated = vec![N2, N3];
    assert_eq!(change(&mut cluster, wanted(&[N1, N2, N3], &[N4])), Ok(()));
    cluster.deliver();
    assert_eq!(reported_as_committed(&cluster, N1), []);

    cluster.isolated.clear();
    heartbeat(&mut cluster);
    let once = |leads| vec![(Index(2), leads)];
    assert_eq!(reported_as_committed(&cluster, N1), once(true));
    assert_eq!(reported_as_committed(&cluster, N2), once(false));

    cluster.propose(N1, "x");
    heartbeat(&mut cluster);
    assert_eq!(cluster.server(N2).commit(), Index(3));
    assert_eq!(reported_as_committed(&cluster, N1), once(true));
    assert_eq!(reported_as_committed(&cluster, N2), once(false));
}

/// The servers that the leader sends to.
fn sent_to(cluster: &mut Cluster) -> Vec<NodeId> {
    let Role::Leader(leader) = cluster.server(N1).role() else {
        panic!("N1 leads")
    };
    leader.progress.iter().map(|known| known.node).collect()
}

#[test]
fn the_leader_tells_a_removed_server_before_it_forgets_it() {
    let mut cluster = with_new_server();
    assert_eq!(change(&mut cluster, wanted(&[N1, N2], &[])), Ok(()));
    cluster.deliver();
    assert!(cluster.server(N3).commit() < cluster.server(N1).membership_index());
    assert_eq!(sent_to(&mut cluster), [N2, N3]);
    cluster.wake(N1);
    cluster.deliver();
    assert_eq!(cluster.server(N3).commit(), cluster.server(N1).commit());
    assert_eq!(sent_to(&mut cluster), [N2]);
}

#[test]
fn the_leader_forgets_a_silent_removed_server_after_the_longest_timeout() {
    let mut cluster = with_new_server();
    cluster.isolated = vec![N3];
    assert_eq!(change(&mut cluster, wanted(&[N1, N2], &[])), Ok(()));
    cluster.deliver();
    let server = cluster.server(N1);
    assert_eq!(server.membership_index(), server.commit());

    let forgotten_at = cluster.now + default_config().election_timeout_max;
    while cluster.now < forgotten_at {
        cluster.wake(N1);
        cluster.deliver();
        assert_eq!(sent_to(&mut cluster), [N2, N3], "at {}", cluster.now);
    }
    assert_eq!(cluster.now, forgotten_at, "a heartbeat falls on the bound");

    cluster.wake(N1);
    assert_eq!(sent_to(&mut cluster), [N2]);
}

#[test]
fn the_leader_forgets_no_server_before_its_removal_is_committed() {
    let mut cluster = with_new_server();
    assert_eq!(change(&mut cluster, wanted(&[N1, N2], &[])), Ok(()));
    while cluster.server(N1).membership().is_joint() {
        let (from, to, message) = cluster.messages.pop_front().expect("the joint stage");
        cluster.with(to, |server, now, out| {
            server.on_message(now, from, message, out)
        });
    }

    // The last stage reaches only the removed server.
    cluster.isolated = vec![N2];
    cluster.deliver();
    let index = cluster.server(N1).membership_index();
    assert_eq!(cluster.server(N3).log().last().index, index);
    assert!(cluster.server(N1).commit() < index);

    cluster.wake(N1);
    cluster.deliver();
    assert_eq!(sent_to(&mut cluster), [N2, N3]);

    cluster.isolated.clear();
    heartbeat(&mut cluster);
    assert_eq!(cluster.server(N1).commit(), index);
    assert_eq!(sent_to(&mut cluster), [N2]);
}

#[test]
fn the_injected_bug_that_changes_members_at_once_says_so() {
    let bug = InjectedBug::SingleStepChange;
    let mut cluster = with_new_server().with_bug(bug);
    assert_eq!(change(&mut cluster, wanted(&[N1, N4], &[])), Ok(()));
    assert!(!cluster.server(N1).membership().is_joint());
    let effect = BugEffect::MembersChangedAtOnce;
    let named = Event::InjectedBug { bug, effect };
    assert!(cluster.events(N1).contains(&named));
}
