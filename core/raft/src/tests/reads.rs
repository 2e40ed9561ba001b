//! Reads that a quorum confirms.

use super::{Cluster, N1, N2, N3, paper_config};
use crate::{
    Event, HostCheck, Message, Nonce, ReadId, ReadIndexResponse, ReadOutcome, ReadTag, ReadVia,
    Role,
};
use flotilla_types::{Address, Duration, Incarnation, Index, NodeId, Term};

fn read(cluster: &mut Cluster, node: NodeId, read: u64) {
    cluster.with(node, |server, now, out| {
        server.read(now, ReadId(read), ReadVia::Quorum, out);
    });
}

#[test]
fn a_lost_read_fails_after_five_election_timeouts() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();

    let asked = cluster.now;
    let timeout = paper_config().election_timeout_max.times(5);
    for (read_id, later) in [(1, 0), (2, 100)] {
        while cluster.now < asked + Duration::millis(later) {
            cluster.wake(N1);
            cluster.deliver();
        }
        read(&mut cluster, N3, read_id);
        cluster.messages.clear();
    }

    for (reads, later) in [(1, 0), (2, 100)] {
        let due = asked + Duration::millis(later) + timeout;
        while cluster.now < due {
            assert_eq!(cluster.output(N3).reads.len(), reads - 1);
            cluster.wake(N1);
            cluster.deliver();
        }
        assert_eq!(cluster.server(N3).deadline(), Some(due));
        cluster.wake(N3);
        let failed: Vec<_> = (1..=reads as u64)
            .map(|read| (ReadId(read), ReadOutcome::Failed))
            .collect();
        assert_eq!(cluster.output(N3).reads, failed);
    }

    assert!(matches!(cluster.server(N3).role(), Role::Follower(_)));
}

#[test]
fn a_voter_on_hold_confirms_no_read() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    read(&mut cluster, N1, 1);
    cluster.deliver_to(N2);
    cluster.deliver_to(N3);
    let answers: Vec<_> = cluster.messages.drain(..).collect();

    for (speaker, confirmed) in [(N2, false), (N3, true)] {
        for (from, _, message) in answers.iter().filter(|(from, ..)| *from == speaker) {
            let incarnation = if *from == N2 {
                Incarnation(Incarnation::FIRST.0 + 1)
            } else {
                Incarnation::FIRST
            };
            let node = *from;
            let message = message.clone();
            cluster.with(N1, |server, now, out| {
                server.on_message(now, Address { node, incarnation }, message, out);
            });
        }
        let outcome = (ReadId(1), ReadOutcome::At(Index(1)));
        let expected: &[_] = if confirmed { &[outcome] } else { &[] };
        assert_eq!(cluster.output(N1).reads, expected, "{speaker} answered");
    }

    let reads = 1;
    let index = Index(1);
    let by = vec![N1, N3];
    let confirmed = Event::ReadsConfirmed { reads, index, by };
    assert!(cluster.events(N1).contains(&confirmed));
}

#[test]
fn a_read_waits_for_a_majority_to_confirm_the_leader() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.with(N1, |server, now, out| {
        server.read(now, ReadId(1), ReadVia::Quorum, out)
    });
    assert!(cluster.output(N1).reads.is_empty());
    cluster.with(N1, |server, now, out| {
        server.read(now, ReadId(2), ReadVia::Quorum, out)
    });
    cluster.deliver();
    let both = [1, 2].map(|read| (ReadId(read), ReadOutcome::At(Index(1))));
    assert_eq!(cluster.output(N1).reads, both);
}

#[test]
fn a_leader_in_the_minority_answers_no_read() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.isolated = vec![N1];
    cluster.with(N1, |server, now, out| {
        server.read(now, ReadId(1), ReadVia::Quorum, out)
    });
    cluster.deliver();
    cluster.elect(N2);
    assert!(cluster.output(N1).reads.is_empty());
    cluster.isolated.clear();
    cluster.wake(N2);
    cluster.deliver();
    assert_eq!(cluster.output(N1).reads, [(ReadId(1), ReadOutcome::Failed)]);
}

#[test]
fn a_read_waits_for_the_first_commit_of_the_term() {
    let mut cluster = Cluster::new(&[&[1], &[1], &[1]]);
    cluster.wake(N1);
    while !matches!(cluster.server(N1).role(), Role::Leader(_)) {
        let (from, to, message) = cluster.messages.pop_front().expect("an election");
        cluster.with(to, |server, now, out| {
            server.on_message(now, from, message, out)
        });
    }

    cluster.with(N1, |server, now, out| {
        server.read(now, ReadId(1), ReadVia::Quorum, out)
    });
    assert!(
        cluster
            .events(N1)
            .contains(&Event::ReadsDelayed { term: Term(2) })
    );
    assert!(cluster.output(N1).reads.is_empty());

    cluster.deliver();
    assert_eq!(
        cluster.output(N1).reads,
        [(ReadId(1), ReadOutcome::At(Index(2)))]
    );
}

#[test]
fn a_follower_reads_at_the_index_that_its_leader_names() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();
    cluster.with(N3, |server, now, out| {
        server.read(now, ReadId(9), ReadVia::Quorum, out)
    });
    cluster.deliver();
    assert_eq!(
        cluster.output(N3).reads,
        [(ReadId(9), ReadOutcome::At(Index(1)))]
    );
}

#[test]
fn a_read_is_confirmed_by_its_own_round_even_if_a_heartbeat_follows() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.with(N1, |server, now, out| {
        server.read(now, ReadId(1), ReadVia::Quorum, out);
    });
    let of_the_read: Vec<_> = cluster.messages.drain(..).collect();
    cluster.wake(N1);
    cluster.messages = of_the_read.into();
    cluster.deliver();
    assert_eq!(
        cluster.output(N1).reads,
        [(ReadId(1), ReadOutcome::At(Index(1)))]
    );
}

/// N1, the leader of term 2, names `index` for a read of N2. Returns N2's commit index.
fn commit_after_read_index(cluster: &mut Cluster, index: u64) -> u64 {
    cluster.with(N2, |server, now, out| {
        let response = ReadIndexResponse {
            nonce: Nonce::Forgotten,
            term: Term(2),
            read: ReadTag {
                run: server.run,
                number: 1,
            },
            index: Some(Index(index)),
        };
        server.on_message(now, N1, Message::ReadIndexResponse(response), out);
    });
    cluster.server(N2).commit().0
}

#[test]
fn a_read_index_commits_only_entries_that_are_known_to_be_the_leaders() {
    let table: [(&[u64], HostCheck, u64); 5] = [
        (&[1, 2, 2], HostCheck::Passed, 2),
        (&[1, 1, 1], HostCheck::Passed, 0),
        (&[1], HostCheck::Passed, 0),
        (&[1, 2, 2], HostCheck::DiffersFrom(Index(1)), 0),
        (&[1, 2, 2], HostCheck::Inconclusive, 0),
    ];
    for (log, check, commit) in table {
        let mut cluster = Cluster::new(&[&[1, 2, 2], log]);
        cluster.server(N2).set_host_check(check);
        assert_eq!(
            commit_after_read_index(&mut cluster, 2),
            commit,
            "{log:?} {check:?}"
        );
    }
}
