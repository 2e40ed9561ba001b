//! Two servers return from old disks and use a term again, while N3 has the first history.

use super::{Cluster, N1, N2, N3, at, paper_config, snapshot};
use crate::{
    AppendOutcome, AppendRefusal, AppendResponse, Event, Fit, Lineage, Membership, Message, Nonce,
    Payload, Raft, ReadId, ReadVia, Restored, Snapshot,
};
use bytes::Bytes;
use flotilla_types::{Index, InjectedBug, Level, NodeId, Term};
use std::sync::Arc;

/// N1 has led term 1, and N3 has its entries 1 to 4, of which it knows `commit` to be committed.
fn first_history(commit: u64) -> Cluster {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    for text in ["a", "b", "c"] {
        cluster.propose(N1, text);
    }
    cluster.deliver();
    cluster.server(N3).commit = Index(commit);
    cluster
}

/// N1 and N2 lose everything without noticing. N1 leads term 1 again, and commits entries 1 to 3.
fn begin_again(cluster: &mut Cluster) {
    for id in [N1, N2] {
        let restored = Restored {
            bootstrap: Membership::of_voters(&[N1, N2, N3]),
            ..Restored::default()
        };
        let (now, mutants) = (cluster.now, cluster.server(id).mutants);
        let setup = (Arc::new(paper_config()), 8);
        *cluster.server(id) = Raft::new(id, setup, restored, now).with_mutants(mutants);
    }
    cluster.isolated = vec![N3];
    cluster.elect(N1);
    cluster.propose(N1, "x");
    cluster.propose(N1, "y");
    cluster.deliver();
    assert_eq!(cluster.server(N1).log().last(), at(1, 3));
}

fn snapshot_of(server: &Raft) -> Snapshot {
    let covers = at(1, server.commit().0);
    snapshot(covers, Bytes::from_static(b"state")).with_lineage(server.log().lineage().clone())
}

fn compact(cluster: &mut Cluster, id: NodeId) {
    cluster.with(id, |server, _, out| {
        server.on_snapshot_taken(snapshot_of(server), out)
    });
}

/// N2 crashes, N1 appends entry 4, and N3 returns. Returns N1's commit index.
fn commit_with_n3(cluster: &mut Cluster) -> u64 {
    cluster.isolated = vec![N2];
    cluster.propose(N1, "alone");
    for _ in 0..3 {
        cluster.wake(N1);
        cluster.deliver();
    }
    cluster.server(N1).commit().0
}

#[test]
fn a_follower_whose_snapshot_has_another_history_stops_and_acknowledges_nothing() {
    for leader_compacts in [false, true] {
        let mut cluster = first_history(4);
        compact(&mut cluster, N3);
        begin_again(&mut cluster);
        if leader_compacts {
            compact(&mut cluster, N1);
        }

        assert_eq!(commit_with_n3(&mut cluster), 3);
        assert!(cluster.output(N3).conflict.is_some());
    }
}

#[test]
fn the_bug_that_acknowledges_a_whole_snapshot_commits_an_entry_with_one_copy() {
    for leader_compacts in [false, true] {
        let mut cluster = first_history(4).with_bug(InjectedBug::AcknowledgesWholeSnapshot);
        compact(&mut cluster, N3);
        begin_again(&mut cluster);
        if leader_compacts {
            compact(&mut cluster, N1);
        }
        assert_eq!(commit_with_n3(&mut cluster), 4);
    }
}

#[test]
fn an_append_that_is_too_old_to_compare_is_rejected_and_is_no_conflict() {
    let mut cluster = first_history(4);
    let now = cluster.now;
    let restored = Restored {
        term: Term(1),
        snapshot: Some(snapshot(at(1, 9), Bytes::new())),
        ..Restored::default()
    };
    *cluster.server(N3) = Raft::new(N3, (Arc::new(paper_config()), 9), restored, now);
    cluster.wake(N1);
    cluster.deliver();

    let why = AppendRefusal::Uncompared { previous: at(1, 4) };
    let rejected = Event::AppendRejected { leader: N1, why };
    assert!(cluster.events(N3).contains(&rejected));
    assert_eq!(cluster.output(N3).conflict, None);
}

/// N3 remembers nothing before its snapshot, and N1 has begun another log.
#[test]
fn an_append_from_the_very_beginning_is_not_acknowledged_uncompared() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    let restored = Restored {
        term: Term(1),
        snapshot: Some(snapshot(at(1, 9), Bytes::new())),
        ..Restored::default()
    };
    let now = cluster.now;
    *cluster.server(N3) = Raft::new(N3, (Arc::new(paper_config()), 9), restored, now);
    cluster.wake(N1);
    cluster.deliver_to(N2);
    cluster.deliver_to(N1);
    cluster.messages.clear();
    assert_eq!(commit_with_n3(&mut cluster), 0);
}

#[test]
fn uncommitted_entries_of_a_reused_term_are_replaced() {
    let mut cluster = first_history(0);
    begin_again(&mut cluster);
    assert_eq!(commit_with_n3(&mut cluster), 4);

    let logs = [N1, N3].map(|id| cluster.server(id).log().clone());
    assert_eq!(logs[0], logs[1]);
    assert_eq!(cluster.output(N3).conflict, None);
}

/// Every append is lost, and a client reads at N3.
#[test]
fn a_read_index_commits_no_entry_of_an_earlier_leader_of_its_term() {
    for (bug, commit) in [(None, 0), (Some(InjectedBug::ReadIndexCommitsByTerm), 3)] {
        let mut cluster = first_history(0);
        if let Some(bug) = bug {
            cluster = cluster.with_bug(bug);
        }
        begin_again(&mut cluster);

        cluster.with(N3, |server, now, out| {
            server.read(now, ReadId(1), ReadVia::Quorum, out)
        });
        for id in [N1, N2, N1] {
            cluster.deliver_to(id);
        }
        let is_answer = |message: &Message| matches!(message, Message::ReadIndexResponse(_));
        cluster.messages.retain(|(.., message)| is_answer(message));
        assert_eq!(cluster.messages.len(), 1);
        cluster.deliver_to(N3);
        assert_eq!(cluster.server(N3).commit(), Index(commit));
    }
}

#[test]
fn a_leader_counts_no_acknowledgement_of_another_entry_at_its_index() {
    let mut cluster = first_history(0);
    let earlier = cluster.server(N3).log().nonce_at(Index(4));
    begin_again(&mut cluster);
    cluster.isolated = vec![N2, N3];
    cluster.propose(N1, "alone");

    let own = cluster.server(N1).log().nonce_at(Index(4));
    for (nonce, commit) in [(earlier, 3), (Nonce::None, 3), (own, 4)] {
        cluster.with(N1, |server, now, out| {
            let response = AppendResponse {
                term: Term(1),
                round: 1,
                clock: now,
                outcome: AppendOutcome::Accepted { matched: Index(4) },
                nonce,
            };
            server.on_message(now, N3, Message::AppendResponse(response), out);
        });
        assert_eq!(cluster.server(N1).commit(), Index(commit), "{nonce:?}");
    }
}

#[test]
fn a_later_snapshot_of_another_history_is_a_conflict_only_with_its_lineage() {
    for has_lineage in [true, false] {
        let mut cluster = first_history(2);
        begin_again(&mut cluster);
        let mut stored = snapshot_of(cluster.server(N1));
        stored.lineage.take_if(|_| !has_lineage);

        cluster.with(N3, |server, now, out| {
            server.on_snapshot_stored(now, stored, out)
        });
        let output = cluster.output(N3);
        assert_eq!(output.conflict.is_some(), has_lineage);
        assert_eq!(output.installed.is_none(), has_lineage);
    }
}

#[test]
fn a_second_leader_of_the_term_is_reported_and_not_followed() {
    let mut cluster = first_history(0);
    cluster.wake(N1);
    let (.., heartbeat) = cluster.messages.pop_front().expect("one for N2");
    for id in [N1, N2] {
        cluster.with(id, |server, now, out| {
            server.on_message(now, N3, heartbeat.clone(), out)
        });
        let reported = Event::RivalLeader {
            leader: N1,
            rival: N3,
            term: Term(1),
        };
        assert!(cluster.events(id).contains(&reported));
        assert_eq!(cluster.server(id).leader(), Some(N1));
    }
}

#[test]
fn a_leader_draws_a_nonce_once_it_has_level_11_and_its_successors_do_too() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    for server in &mut cluster.servers {
        server.set_level(Level::TEN);
    }
    cluster.elect(N1);
    cluster.server(N1).set_level(Level::ELEVEN);
    cluster.wake(N1);
    cluster.propose(N1, "a");
    cluster.deliver();
    cluster.elect(N2);

    let log = cluster.server(N3).log();
    let entries = log.range(Index::ZERO, log.last().index);
    let seen = entries.map(|entry| (entry.payload == Payload::Noop, entry.nonce.is_drawn()));
    let expected = [(true, false), (true, true), (false, false), (true, true)];
    assert_eq!(Vec::from_iter(seen), expected);
    let [none, first, inherited, second] = [1, 2, 3, 4].map(|index| log.nonce_at(Index(index)));
    assert!(none == Nonce::None && first == inherited && first != second);
}

#[test]
fn a_log_remembers_a_bounded_number_of_terms_before_its_base() {
    let terms = Vec::from_iter(1..=300);
    let mut log = crate::Log::new(at(0, 0), super::entries(&terms));
    log.compact(Index(290));
    let oldest = 291 - Lineage::REMEMBERED as u64;
    assert_eq!(log.fit(at(oldest, oldest)), Fit::Matches);
    assert_eq!(log.fit(at(1, oldest)), Fit::Conflict(Term(oldest)));
    assert_eq!(log.fit(at(oldest - 1, oldest - 1)), Fit::Unknown);
}

#[test]
fn entries_and_messages_keep_their_nonces_when_encoded() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.wake(N1);
    let mut with_nonce = 0;
    while let Some((from, to, message)) = cluster.messages.pop_front() {
        let bytes = postcard::to_vec(&message).expect("it can be encoded");
        assert_eq!(postcard::from_bytes(&bytes).as_ref(), Ok(&message));
        with_nonce +=
            usize::from(matches!(&message, Message::AppendResponse(it) if it.nonce.is_drawn()));
        cluster.with(to, |server, now, out| {
            server.on_message(now, from, message, out)
        });
    }
    assert_eq!(with_nonce, 2);
}

#[test]
fn a_late_acknowledgement_ends_a_needless_snapshot() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.propose(N1, "a");
    cluster.deliver_to(N3);
    let late = cluster.messages.pop_back().expect("N3's acknowledgement");
    cluster.deliver();

    // The leader takes the append for lost, and has dropped the entry.
    compact(&mut cluster, N1);
    cluster.with(N1, |server, now, out| {
        server
            .progress_mut(N3)
            .expect("a follower")
            .probe_from(Index(2));
        server.complete(now, out);
    });
    cluster.messages = [late].into();
    cluster.deliver();

    let canceled = Event::SnapshotSendCanceled {
        follower: N3,
        matched: Index(2),
    };
    assert!(cluster.events(N1).contains(&canceled));
    cluster.wake(N1);
    let is_append = |message: &Message| matches!(message, Message::AppendRequest(_));
    assert!(cluster.messages.iter().all(|(.., sent)| is_append(sent)));
}
