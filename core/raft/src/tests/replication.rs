//! How logs become equal, and when an entry is committed.

use super::{Cluster, N1, N2, N3, at, entries, paper_config, snapshot};
use crate::{
    AppendOutcome, AppendRequest, AppendResponse, BugEffect, CommittedConflict, Config, Event,
    Lineage, Membership, Message, Nonce, Raft, Restored, Role,
};
use bytes::Bytes;
use flotilla_types::{Index, InjectedBug, Instant, NodeId, Term};
use std::sync::Arc;

#[test]
fn a_leader_reports_an_acknowledgement_beyond_its_log_and_does_not_count_it() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);

    cluster.with(N1, |server, now, out| {
        let response = AppendResponse {
            nonce: Nonce::Forgotten,
            term: server.term(),
            round: server.round(),
            clock: now,
            outcome: AppendOutcome::Accepted { matched: Index(9) },
        };
        server.on_message(now, N2, Message::AppendResponse(response), out);
    });

    let server = cluster.server(N1);
    assert_eq!(server.commit(), Index(1));
    let Role::Leader(leader) = server.role() else {
        panic!("N1 leads")
    };
    let known = leader.progress.iter().find(|progress| progress.node == N2);
    let known = known.expect("it is a member");
    assert_eq!((known.matched, known.next), (Index(1), Index(2)));
    let reported = Event::ForeignAcknowledgement {
        follower: N2,
        matched: Index(9),
        last: Index(1),
    };
    assert!(cluster.events(N1).contains(&reported));
}

/// Returns a server that has only a snapshot, which ends at entry 9 of term 2.
fn with_snapshot(id: NodeId) -> Raft {
    let restored = Restored {
        term: Term(2),
        snapshot: Some(snapshot(at(2, 9), Bytes::new())),
        commit: Index(9),
        ..Restored::default()
    };
    Raft::new(id, (Arc::new(paper_config()), 7), restored, Instant::ZERO)
}

#[test]
fn a_follower_whose_snapshot_is_ahead_of_its_leader_stops() {
    let mut cluster = Cluster::new(&[&[1, 1, 2], &[1, 1, 2], &[]]);
    cluster.isolated = vec![N3];
    cluster.elect(N1);
    *cluster.server(N3) = with_snapshot(N3);

    // N3 can't compare the entry of the first heartbeat, so the second names the leader's last.
    cluster.isolated.clear();
    for _ in 0..2 {
        cluster.wake(N1);
        cluster.deliver();
    }

    let conflict = CommittedConflict {
        leader: N1,
        sent: at(3, 4),
        held: at(2, 9),
        commit: Index(9),
    };
    assert_eq!(cluster.output(N3).conflict, Some(conflict));
}

/// A deposed leader may have had other entries where the snapshot now is, even of a later term.
#[test]
fn a_late_append_of_a_deposed_leader_stops_no_server() {
    for (term, previous, stops) in [
        (3, at(3, 4), false),
        (4, at(2, 4), false),
        (4, at(3, 4), true),
    ] {
        let mut cluster = Cluster::new(&[&[], &[], &[]]);
        *cluster.server(N3) = with_snapshot(N3);
        let append = |term, previous| {
            Message::AppendRequest(AppendRequest {
                nonce: Nonce::Forgotten,
                term: Term(term),
                previous,
                entries: Vec::new(),
                commit: Index::ZERO,
                to_read: 0,
                round: 1,
            })
        };

        cluster.with(N3, |server, now, out| {
            server.on_message(now, N1, append(4, at(2, 9)), out);
            let from = if term == 4 { N1 } else { N2 };
            server.on_message(now, from, append(term, previous), out);
        });

        let has_stopped = cluster.output(N3).conflict.is_some();
        assert_eq!(has_stopped, stops, "term {term}, {previous}");
    }
}

/// Raft paper, end of section 5.3. The follower has more entries of a common term, or entries of a
/// term that the leader's log lacks, or a short log.
#[test]
fn a_leader_goes_back_to_the_last_index_where_the_logs_can_match() {
    let table: [(&[u64], &[u64], u64); 4] = [
        (&[1, 2, 2, 2, 4, 4, 4, 4], &[1, 2, 2, 2, 2, 2, 2, 2], 5),
        (&[1, 1, 1, 1, 1, 1, 4, 4], &[1, 1, 2, 2, 2, 2, 2, 2], 3),
        (&[1, 1, 1, 3, 3, 3, 3, 3], &[2, 2, 2, 2, 2, 2, 2, 2], 1),
        (&[1, 1, 1, 3, 3, 3, 3, 3], &[1, 1], 3),
    ];
    for (own, other, expected) in table {
        let mut cluster = Cluster::new(&[own, own, other]);
        cluster.elect(N1);
        let probes = cluster.events(N1).iter().filter_map(|event| match event {
            Event::FollowerProbed {
                follower: N3, next, ..
            } => Some(next.0),
            _ => None,
        });
        let probes: Vec<u64> = probes.collect();
        assert_eq!(probes, [expected], "{own:?} and {other:?}");
        let terms = cluster.terms(N1);
        assert_eq!(cluster.terms(N3), terms);
    }
}

/// Two of three servers have lost the ends of their logs without noticing.
#[test]
fn a_follower_keeps_committed_entries_that_its_leader_contradicts() {
    let table: [(&[u64], _, _); 2] = [
        (&[1, 1], at(2, 3), at(1, 3)),
        (&[1, 1, 1, 1, 3], at(3, 5), at(2, 5)),
    ];
    for (left, sent, held) in table {
        let mut whole = Cluster::new(&[&[1, 1, 1, 1][..]; 3]);
        whole.elect(N1);
        whole.wake(N1);
        whole.deliver();
        assert_eq!(whole.server(N3).commit(), Index(5));
        let mut cluster = Cluster::new(&[left, left, &[]]);
        core::mem::swap(cluster.server(N3), whole.server(N3));
        cluster.elect(N1);
        let conflict = CommittedConflict {
            leader: N1,
            sent,
            held,
            commit: Index(5),
        };
        assert_eq!(cluster.output(N3).conflict, Some(conflict));
        assert_eq!(cluster.terms(N3), [1, 1, 1, 1, 2]);
    }
}

#[test]
fn an_entry_is_committed_once_it_is_durable_on_a_majority_of_disks() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.isolated = vec![N3];
    cluster.elect(N1);
    cluster.fast_disks = false;

    cluster.propose(N1, "x");
    // Replication does not wait for the leader's own disk.
    assert_eq!(cluster.messages.len(), 1);
    cluster.deliver();
    assert_eq!(
        cluster.server(N1).commit(),
        Index(1),
        "no disk has stored it"
    );

    let newest = cluster.server(N2).records_issued();
    cluster.with(N2, |server, now, out| server.on_durable(now, newest, out));
    cluster.deliver();
    assert_eq!(
        cluster.server(N1).commit(),
        Index(1),
        "one of three disks has stored it"
    );

    let newest = cluster.server(N1).records_issued();
    cluster.with(N1, |server, now, out| server.on_durable(now, newest, out));
    assert_eq!(cluster.server(N1).commit(), Index(2));
}

/// Raft paper, figure 7: a leader brings followers with missing and extra entries into line.
#[test]
fn logs_of_figure_7_converge() {
    let leader: &[u64] = &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
    let followers: [&[u64]; 6] = [
        &[1, 1, 1, 4, 4, 5, 5, 6, 6],
        &[1, 1, 1, 4],
        &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
        &[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
        &[1, 1, 1, 4, 4, 4, 4],
        &[1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
    ];
    let mut logs = vec![leader];
    logs.extend(followers);
    let mut cluster = Cluster::new(&logs);

    // As the paper says, it can win with the votes of (a), (b), (e) and (f).
    cluster.isolated = vec![NodeId(4), NodeId(5)];
    cluster.elect(N1);
    cluster.isolated.clear();
    for _ in 0..3 {
        cluster.wake(N1);
        cluster.deliver();
    }

    let mut expected = leader.to_vec();
    expected.push(8);
    for id in 1..=7 {
        assert_eq!(cluster.terms(NodeId(id)), expected, "n{id}");
        assert_eq!(cluster.server(NodeId(id)).commit(), Index(11), "n{id}");
    }
}

/// Raft paper, end of section 5.3: one request for each conflicting term, not for each entry.
#[test]
fn backtracking_skips_whole_terms() {
    let long: Vec<u64> = [vec![1; 3], vec![2; 400]].concat();
    let other: Vec<u64> = [vec![1; 3], vec![3; 300]].concat();
    let mut cluster = Cluster::new(&[&other, &other, &long]);
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();
    let probes = |event: &&Event| matches!(event, Event::FollowerProbed { follower: N3, .. });
    assert_eq!(cluster.events(N1).iter().filter(probes).count(), 1);
    let expected: Vec<u64> = [other.as_slice(), &[4]].concat();
    assert_eq!(cluster.terms(N3), expected);
}

/// A majority has stored entry 2 of term 2, and N1, which leads term 3, has just learned that.
fn with_an_older_entry_on_a_majority(mut cluster: Cluster) -> Cluster {
    cluster.isolated = vec![N3];
    cluster.wake(N1);
    while !matches!(cluster.server(N1).role(), Role::Leader(_)) {
        let (from, to, message) = cluster.messages.pop_front().expect("an election");
        cluster.with(to, |server, now, out| {
            server.on_message(now, from, message, out)
        });
    }
    // The entry of its own term is lost on the way; the heartbeat finds index 2 on both.
    cluster.messages.clear();
    cluster.wake(N1);
    let (from, to, heartbeat) = cluster.messages.pop_front().expect("a heartbeat");
    cluster.with(to, |server, now, out| {
        server.on_message(now, from, heartbeat, out)
    });
    let (from, to, response) = cluster.messages.pop_back().expect("its answer");
    cluster.with(to, |server, now, out| {
        server.on_message(now, from, response, out)
    });
    cluster
}

/// Raft paper, section 5.4.2 and figure 8.
#[test]
fn a_majority_does_not_commit_an_entry_of_an_earlier_term() {
    let cluster = Cluster::new(&[&[1, 2], &[1, 2], &[1]]);
    let mut cluster = with_an_older_entry_on_a_majority(cluster);
    assert_eq!(cluster.server(N1).commit(), Index::ZERO);
    let withheld = Event::CommitWithheld {
        entry: at(2, 2),
        term: Term(3),
    };
    assert!(cluster.events(N1).contains(&withheld));
    cluster.deliver();
    assert_eq!(
        cluster.server(N1).commit(),
        Index(3),
        "its own entry commits both"
    );
}

#[test]
fn an_old_append_removes_no_newer_entries() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.propose(N1, "a");
    let (_, _, old) = cluster.messages.front().cloned().expect("an append");
    cluster.deliver();
    cluster.propose(N1, "b");
    cluster.deliver();
    assert_eq!(cluster.terms(N2), [1, 1, 1]);
    cluster.with(N2, |server, now, out| server.on_message(now, N1, old, out));
    assert_eq!(cluster.terms(N2), [1, 1, 1]);
}

#[test]
fn the_next_heartbeat_reveals_a_lost_append() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.propose(N1, "lost");
    cluster.messages.clear();
    assert_eq!(cluster.server(N1).commit(), Index(1));
    cluster.wake(N1);
    cluster.deliver();
    assert_eq!(cluster.server(N1).commit(), Index(2));
}

#[test]
fn a_leader_does_not_ask_a_follower_that_lost_its_log_in_a_loop() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.propose(N1, "x");
    cluster.deliver();

    let term = cluster.server(N2).term();
    let empty = Restored {
        bootstrap: Membership::of_voters(&[N1, N2, N3]),
        term,
        ..Restored::default()
    };
    let now = cluster.now;
    *cluster.server(N2) = Raft::new(N2, (Arc::new(paper_config()), 1), empty, now);

    cluster.wake(N1);
    cluster.deliver();
    assert!(cluster.server(N2).log().is_empty());
}

#[test]
fn the_window_limits_the_appends_in_flight() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    let config = Config {
        inflight_appends: 3,
        ..paper_config()
    };
    cluster.server(N1).config = Arc::new(config);
    cluster.elect(N1);

    for _ in 0..10 {
        cluster.propose(N1, "x");
    }

    let Role::Leader(leader) = cluster.server(N1).role() else {
        panic!("N1 leads")
    };
    assert!(
        leader
            .progress
            .iter()
            .all(|progress| progress.inflight() == 3)
    );

    cluster.deliver();
    assert_eq!(cluster.server(N1).commit(), Index(11));
}

#[test]
fn a_leader_of_an_older_term_steps_down_and_loses_its_uncommitted_entries() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.isolated = vec![N1];
    cluster.propose(N1, "never committed");
    cluster.messages.clear();
    cluster.elect(N2);
    cluster.propose(N2, "committed");
    cluster.deliver();
    cluster.isolated.clear();
    cluster.wake(N1);
    cluster.wake(N2);
    cluster.deliver();
    assert!(matches!(cluster.server(N1).role(), Role::Follower(_)));
    assert_eq!(cluster.terms(N1), [1, 2, 2]);
}

#[test]
fn an_append_before_the_base_skips_entries_that_the_snapshot_covers() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    let lineage = Lineage::of(at(1, 3), [at(1, 1).into()]);
    let stored = snapshot(at(1, 3), Bytes::new()).with_lineage(lineage);
    cluster.with(N1, |server, now, out| {
        server.on_snapshot_stored(now, stored, out)
    });

    let request = AppendRequest {
        nonce: Nonce::Forgotten,
        term: Term(1),
        previous: at(1, 1),
        entries: entries(&[1, 1, 1, 1, 1]).split_off(1),
        to_read: 0,
        commit: Index(4),
        round: 0,
    };
    let message = Message::AppendRequest(request);
    cluster.with(N1, |server, now, out| {
        server.on_message(now, N2, message, out)
    });

    let server = cluster.server(N1);
    assert_eq!(
        (server.log().first(), server.log().last()),
        (Index(4), at(1, 5))
    );
    assert_eq!(server.commit(), Index(4));
}

#[test]
fn the_injected_bug_that_commits_older_terms_names_the_entry() {
    let bug = InjectedBug::CommitsOlderTerms;
    let cluster = Cluster::new(&[&[1, 2], &[1, 2], &[1]]).with_bug(bug);
    let mut cluster = with_an_older_entry_on_a_majority(cluster);
    assert_eq!(cluster.server(N1).commit(), Index(2));
    let effect = BugEffect::CommittedOlderTerm { entry: at(2, 2) };
    let named = Event::InjectedBug { bug, effect };
    assert!(cluster.events(N1).contains(&named));
}

/// N2's disk stores an entry of N1 only when N3 leads already.
#[test]
fn the_injected_bug_that_answers_a_new_leader_for_an_old_one_says_so() {
    let bug = InjectedBug::StaleDiskAcknowledgement;
    let mut cluster = Cluster::new(&[&[], &[], &[]]).with_bug(bug);
    cluster.fast_disks = false;

    for (leader, term, last) in [(N1, 1, 1), (N3, 2, 0)] {
        let request = AppendRequest {
            nonce: Nonce::Forgotten,
            term: Term(term),
            previous: at(0, 0),
            entries: entries(&[1])[..last].to_vec(),
            to_read: 0,
            commit: Index::ZERO,
            round: 1,
        };
        let request = Message::AppendRequest(request);
        cluster.with(N2, |server, now, out| {
            server.on_message(now, leader, request, out)
        });
    }

    let newest = cluster.server(N2).records_issued();
    cluster.with(N2, |server, now, out| server.on_durable(now, newest, out));

    let leader = N3;
    let term = Term(1);
    let effect = BugEffect::OldAnswerSent { leader, term };
    let named = Event::InjectedBug { bug, effect };
    assert!(cluster.events(N2).contains(&named));
}

/// How many entries such a message has depends on what the host reads, so the next one waits for
/// the answer. A copy of an answer starts no further message; a lost one is repeated after a
/// heartbeat.
#[test]
fn entries_that_are_only_on_the_disk_leave_in_one_message_at_a_time() {
    let config = Config {
        memory_bytes: 0,
        append_entries: 3,
        ..paper_config()
    };
    let mut cluster = Cluster::configured(&[&[], &[], &[]], config);
    cluster.elect(N1);

    cluster.isolated = vec![N3];
    for text in ["a", "b", "c", "d", "e"] {
        cluster.propose(N1, text);
        cluster.deliver();
    }
    cluster.server(N1).unload_log(Index(6));
    assert_eq!(cluster.server(N1).log().disk_only(), Index(6));

    cluster.isolated.clear();
    cluster.wake(N1);
    let mut reads = Vec::new();
    while let Some((from, to, mut message)) = cluster.messages.pop_front() {
        if let Message::AppendRequest(append) = &mut message
            && append.to_read > 0
        {
            let before = append.previous.index;
            reads.push((before.0, append.to_read));
            if reads.len() == 2 {
                cluster.wake(N1);
                continue;
            }
            // It may read fewer.
            let stored = cluster.server(N2).log().range(before, before.plus(2));
            append.entries = stored.cloned().collect();
        }
        cluster.with(to, |server, now, out| {
            if to == N1 {
                server.on_message(now, from, message.clone(), out);
            }
            server.on_message(now, from, message, out)
        });
    }

    assert_eq!(reads, [(1, 3), (3, 3), (3, 3), (5, 1)]);
    assert_eq!(cluster.server(N3).log().last(), at(1, 6));
}

#[test]
fn the_answers_that_wait_for_a_hanging_disk_are_bounded() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.fast_disks = false;
    cluster.propose(N1, "never stored");
    let append = cluster.messages.pop_front().expect("the append for N2");
    for _ in 0..=crate::paper::durability::MAX_WAITING {
        cluster.messages.push_back(append.clone());
        cluster.deliver();
    }
    let waiting = cluster.server(N2).waiting_messages().count();
    assert_eq!(waiting, crate::paper::durability::MAX_WAITING);
}

#[test]
fn a_snapshot_ahead_of_the_leader_is_a_conflict() {
    assert!(
        with_snapshot(N3)
            .conflict_with(N1, at(3, 4).into())
            .is_some()
    );
}

#[test]
fn the_injected_bug_that_answers_before_the_disk_commits_an_unstored_entry() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]).with_bug(InjectedBug::AcknowledgesBeforeFsync);
    cluster.elect(N1);
    cluster.fast_disks = false;

    cluster.propose(N1, "a");
    cluster.deliver();

    assert_eq!(cluster.server(N1).commit(), Index(2));
}
