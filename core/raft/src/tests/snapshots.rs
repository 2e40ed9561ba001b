//! Snapshots between servers, and the entries that they replace.

use super::{Cluster, N1, N2, N3, N4, N5, at, paper_config, snapshot};
use crate::{
    Config, Event, HostCheck, InstalledLog, Message, Nonce, ProgressState, Role, SnapshotOutcome,
    SnapshotRequest, SnapshotResponse, SnapshotTransfer,
};
use bytes::Bytes;
use flotilla_types::{Duration, Index, InjectedBug, Instant, Position, Rope, Term};
use std::sync::Arc;

/// A bandwidth that is high enough that no piece waits.
const UNBOUNDED: u64 = 1 << 40;

/// A leader that starts to send a snapshot, in pieces of 1,024 bytes.
fn sending(bytes: usize, snapshot_bytes_per_second: u64) -> Cluster {
    let config = Config {
        snapshot_chunk_bytes: 1_024,
        snapshot_inflight: 4,
        snapshot_bytes_per_second,
        ..paper_config()
    };
    let mut cluster = Cluster::configured(&[&[], &[], &[]], config);
    cluster.elect(N1);

    cluster.isolated = vec![N3];
    for _ in 0..5 {
        cluster.propose(N1, "x");
        cluster.deliver();
    }
    take_snapshot(&mut cluster, at(1, 6), bytes);

    cluster.isolated.clear();
    // The follower rejects the heartbeat, so the leader knows that it needs the snapshot.
    cluster.wake(N1);
    cluster.deliver_to(N2);
    cluster.deliver_to(N3);
    cluster.deliver_to(N1);
    cluster
}

fn take_snapshot(cluster: &mut Cluster, covers: Position, bytes: usize) {
    let taken = snapshot(covers, Bytes::from(vec![7; bytes]));
    cluster.with(N1, |server, _, out| server.on_snapshot_taken(taken, out));
}

/// The offset and length of each piece in flight.
fn pieces(cluster: &Cluster) -> Vec<(u64, usize)> {
    let messages = cluster.messages.iter();
    messages
        .filter_map(|(.., message)| match message {
            Message::SnapshotRequest(piece) => Some((piece.offset, piece.data.len())),
            _ => None,
        })
        .collect()
}

fn transfer(cluster: &mut Cluster) -> SnapshotTransfer {
    let Role::Leader(leader) = cluster.server(N1).role() else {
        panic!("N1 leads")
    };
    let mut states = leader.progress.iter().map(|known| &known.state);
    let found = states.find_map(|state| match state {
        ProgressState::Snapshot(transfer) => Some(transfer.clone()),
        ProgressState::Probe { .. } | ProgressState::Replicate { .. } => None,
    });
    found.expect("a snapshot is in flight")
}

#[test]
fn each_answer_lets_the_next_piece_leave() {
    let mut cluster = sending(5_000, UNBOUNDED);
    let window = [(0, 1_024), (1_024, 1_024), (2_048, 1_024), (3_072, 1_024)];
    assert_eq!(pieces(&cluster), window);
    cluster.deliver_to(N3);
    let (from, to, answer) = cluster.messages.pop_front().expect("four answers");
    cluster.with(to, |server, now, out| {
        server.on_message(now, from, answer, out);
    });
    assert_eq!(pieces(&cluster), [(4_096, 904)], "the last one is shorter");
    cluster.deliver();
    assert_eq!(transfer(&mut cluster).acknowledged, 5_000);
    assert_eq!(transfer(&mut cluster).in_flight(), 0);
    assert!(cluster.output(N3).received.is_some());
}

/// The offset of each piece in flight, and how many bytes the host must read for it.
#[test]
fn the_host_reads_the_bytes_of_a_snapshot_that_is_only_in_a_file() {
    let mut cluster = sending(1_500, UNBOUNDED);
    cluster.messages.clear();
    cluster.with(N1, |server, _, _| {
        server
            .snapshot
            .as_mut()
            .expect("it was taken")
            .data
            .forget();
    });

    // The first heartbeats may overtake pieces that the host still reads, so their answers show no
    // loss.
    let began = cluster.now;
    while pieces(&cluster).is_empty() {
        assert!(
            cluster.now < began + Duration::secs(1),
            "no piece is repeated"
        );
        cluster.wake(N1);
        for server in [N2, N3, N1] {
            cluster.deliver_to(server);
        }
    }

    assert_eq!(cluster.now, began + paper_config().election_timeout_min);
    let sent = cluster.messages.iter().filter_map(|(.., message)| {
        let Message::SnapshotRequest(piece) = message else {
            return None;
        };
        assert!(piece.data.is_empty());
        Some((piece.offset, piece.to_read))
    });
    assert_eq!(sent.collect::<Vec<_>>(), [(0, 1_024), (1_024, 476)]);
}

#[test]
fn pieces_leave_as_fast_as_the_bandwidth_allows() {
    // 1,024 bytes take 15.625 ms.
    let mut cluster = sending(1_500, 64 << 10);
    assert_eq!(pieces(&cluster), [(0, 1_024)]);
    let next_at = cluster.now + Duration::micros(15_625);
    assert_eq!(cluster.server(N1).deadline(), Some(next_at));
    cluster.messages.clear();
    cluster.wake(N1);
    assert_eq!(cluster.now, next_at);
    assert_eq!(pieces(&cluster), [(1_024, 476)]);
    let Role::Leader(leader) = cluster.server(N1).role() else {
        panic!("N1 leads")
    };
    let carried_at = next_at + Duration::micros(476 * 1_000_000 / (64 << 10));
    assert_eq!(leader.snapshot_paced_until, carried_at);
}

/// A server that is down would use up the bandwidth, because its pieces are repeated.
#[test]
fn a_silent_follower_leaves_the_bandwidth_to_others() {
    let silent = N4;
    let returned = N5;
    let config = Config {
        snapshot_bytes_per_second: 1_024,
        ..paper_config()
    };
    let mut cluster = Cluster::configured(&[&[], &[], &[], &[], &[]], config);
    cluster.elect(N1);

    cluster.isolated = vec![silent, returned];
    for _ in 0..5 {
        cluster.propose(N1, "x");
        cluster.deliver();
    }
    take_snapshot(&mut cluster, at(1, 6), 500);

    // Both reject a heartbeat, so the leader knows that they need the snapshot.
    cluster.isolated.clear();
    cluster.wake(N1);
    for server in [silent, returned, N1] {
        cluster.deliver_to(server);
    }

    cluster.isolated = vec![silent];
    while cluster
        .server(returned)
        .incoming()
        .is_none_or(|incoming| !incoming.is_complete())
    {
        assert!(cluster.now < Instant(4_000_000), "it gets no piece");
        cluster.wake(N1);
        cluster.deliver();
    }
}

/// Without heartbeats, the follower would start an election, again and again.
#[test]
fn an_empty_piece_replaces_the_heartbeat_while_bandwidth_is_short() {
    // One piece takes a second.
    let mut cluster = sending(3_000, 1_024);
    let next_at = cluster.now + Duration::secs(1);
    cluster.deliver();

    while cluster.now < next_at {
        cluster.wake(N1);
        let piece = if cluster.now < next_at { 0 } else { 1_024 };
        assert_eq!(
            pieces(&cluster).last(),
            Some(&(1_024, piece)),
            "at {}",
            cluster.now
        );
        cluster.deliver();
        let now = cluster.now;
        assert_eq!(cluster.server(N3).silence(now), Some(Duration::ZERO));
    }

    assert_eq!(transfer(&mut cluster).acknowledged, 2_048);
}

#[test]
fn pieces_are_repeated_only_when_the_answer_to_a_later_heartbeat_lacks_them() {
    let mut cluster = sending(3_000, UNBOUNDED);
    cluster.isolated = vec![N2];
    cluster.messages.truncate(1);
    cluster.wake(N1);
    cluster.wake(N1);
    assert_eq!(pieces(&cluster), [(0, 1_024), (3_000, 0), (3_000, 0)]);

    cluster.deliver_to(N3);
    cluster.deliver_to(N1);
    assert_eq!(pieces(&cluster), [(1_024, 1_024), (2_048, 952)]);

    let follower = N3;
    let sent = 3_000;
    let received = 1_024;
    assert!(cluster.events(N1).contains(&Event::SnapshotPiecesLost {
        follower,
        sent,
        received
    }));
}

/// The disk keeps two snapshots.
#[test]
fn a_leader_goes_on_sending_its_snapshot_until_it_has_taken_two_newer_ones() {
    let mut cluster = sending(5_000, UNBOUNDED);
    for (index, in_flight) in [(7, 6), (8, 8)] {
        cluster.propose(N1, "y");
        cluster.deliver_to(N2);
        cluster.deliver_to(N1);
        take_snapshot(&mut cluster, at(1, index), 5_000);
        cluster.wake(N1);
        assert_eq!(transfer(&mut cluster).covers, at(1, in_flight));
        assert_eq!(cluster.server(N1).log().base(), at(1, in_flight));
    }
}

#[test]
fn answers_about_an_older_snapshot_do_not_count_for_a_newer_one() {
    let mut cluster = sending(5_000, UNBOUNDED);
    cluster.deliver_to(N3);
    let answers: Vec<_> = cluster.messages.drain(..).collect();

    cluster.propose(N1, "y");
    cluster.deliver_to(N2);
    cluster.deliver_to(N1);
    take_snapshot(&mut cluster, at(1, 7), 5_000);
    cluster.server(N1).drop_snapshot_before(Index(7));
    cluster.propose(N1, "z");
    assert_eq!(transfer(&mut cluster).covers, at(1, 7));

    cluster.messages.clear();
    for (from, to, answer) in answers {
        cluster.with(to, |server, now, out| {
            server.on_message(now, from, answer, out);
        });
    }
    assert_eq!(transfer(&mut cluster).acknowledged, 0);
}

#[test]
fn a_leader_reports_a_snapshot_answer_beyond_its_own_log_and_does_not_count_it() {
    for beyond in [0, 1] {
        let mut cluster = sending(5_000, UNBOUNDED);
        let last = cluster.server(N1).log().last().index;
        let response = SnapshotResponse {
            nonce: Nonce::Forgotten,
            term: Term(1),
            round: 0,
            covers: transfer(&mut cluster).covers,
            outcome: SnapshotOutcome::Installed {
                matched: Index(last.0 + beyond),
            },
        };

        cluster.with(N1, |server, now, out| {
            server.on_message(now, N3, Message::SnapshotResponse(response), out);
        });

        let finished = |event: &Event| matches!(event, Event::SnapshotSendFinished { .. });
        let reported = |event: &Event| matches!(event, Event::ForeignAcknowledgement { .. });
        assert_eq!(cluster.events(N1).iter().any(finished), beyond == 0);
        assert_eq!(cluster.events(N1).iter().any(reported), beyond == 1);
    }
}

/// The snapshot of the tests below.
const WHOLE: &[u8] = b"0123456789";

/// `total` and `checksum` are those of the whole snapshot.
fn piece(covers: Position, (total, checksum): (u64, u32), offset: u64, data: &[u8]) -> Message {
    Message::SnapshotRequest(SnapshotRequest {
        nonce: Nonce::Forgotten,
        term: Term(1),
        round: 0,
        covers,
        offset,
        total,
        checksum,
        data: Bytes::copy_from_slice(data),
        to_read: 0,
    })
}

fn whole() -> (u64, u32) {
    (10, Rope::from(Bytes::from_static(WHOLE)).checksum())
}

/// Returns how many bytes the follower reports.
fn receive(cluster: &mut Cluster, message: Message) -> u64 {
    cluster.with(N3, |server, now, out| {
        server.on_message(now, N1, message, out);
    });
    match cluster.messages.pop_back() {
        Some((N3, N1, Message::SnapshotResponse(response))) => match response.outcome {
            SnapshotOutcome::Received { bytes } => bytes,
            SnapshotOutcome::Installed { matched } => panic!("nothing of {matched} is committed"),
        },
        other => panic!("an answer to the leader, not {other:?}"),
    }
}

/// A follower that has the first half of a snapshot.
fn receiving() -> Cluster {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    assert_eq!(
        receive(&mut cluster, piece(at(1, 6), whole(), 0, &WHOLE[..5])),
        5
    );
    cluster
}

#[test]
fn pieces_of_different_snapshots_are_never_joined() {
    let (total, checksum) = whole();
    let others = [
        (at(1, 7), (total, checksum)),
        (at(1, 6), (total - 1, checksum)),
        (at(1, 6), (total, checksum ^ 1)),
    ];
    for (covers, other) in others {
        let mut cluster = receiving();
        assert_eq!(receive(&mut cluster, piece(covers, other, 5, b"56")), 0);
        assert_eq!(receive(&mut cluster, piece(covers, other, 0, b"abc")), 3);
        let incoming = cluster.server(N3).incoming().expect("it began anew");
        assert_eq!((incoming.covers, incoming.total), (covers, other.0));
        assert_eq!(incoming.data.to_bytes(), Bytes::from_static(b"abc"));
    }
}

#[test]
fn a_follower_accepts_only_the_next_piece_within_the_snapshot() {
    let refused: [(u64, &[u8]); 4] = [(0, b"01234"), (4, b"4"), (7, b"789"), (5, b"567890")];
    for (offset, data) in refused {
        let mut cluster = receiving();
        let message = piece(at(1, 6), whole(), offset, data);
        assert_eq!(receive(&mut cluster, message), 5, "{offset}");
        let incoming = cluster.server(N3).incoming().expect("half of it");
        assert_eq!(incoming.data.to_bytes(), Bytes::from_static(&WHOLE[..5]));
    }
}

#[test]
fn a_complete_snapshot_is_passed_on_once() {
    let mut cluster = receiving();
    let last = piece(at(1, 6), whole(), 5, &WHOLE[5..]);
    assert_eq!(cluster.output(N3).received, None);
    assert_eq!(receive(&mut cluster, last.clone()), 10);
    let received = cluster.outputs[2].received.take().expect("it is whole");
    assert_eq!(received.covers, at(1, 6));
    assert_eq!(received.data.to_bytes(), Bytes::from_static(WHOLE));
    assert_eq!(receive(&mut cluster, last), 10);
    assert_eq!(cluster.output(N3).received, None);
}

#[test]
fn a_follower_reports_an_installed_snapshot_to_the_leader() {
    let mut cluster = receiving();
    let stored = snapshot(at(1, 6), Bytes::from_static(WHOLE));
    cluster.with(N3, |server, now, out| {
        server.on_snapshot_stored(now, stored, out);
    });
    let matched = Index(6);
    let response = SnapshotResponse {
        nonce: Nonce::Forgotten,
        term: Term(1),
        round: 0,
        covers: at(1, 6),
        outcome: SnapshotOutcome::Installed { matched },
    };
    let told = (N3, N1, Message::SnapshotResponse(response));
    assert_eq!(cluster.messages, [told]);
}

#[test]
fn compaction_leaves_the_trailing_entries() {
    // Trailing entries, the first entry that remains, and how many were dropped.
    let table = [(0, 6, 5), (2, 4, 3), (4, 2, 1), (5, 1, 0), (9, 1, 0)];
    for (trailing_entries, first, entries) in table {
        let config = Config {
            trailing_entries,
            ..paper_config()
        };
        let mut cluster = Cluster::configured(&[&[]], config);
        cluster.elect(N1);
        for _ in 0..5 {
            cluster.propose(N1, "x");
        }
        let covers = at(1, 5);
        let first = Index(first);
        take_snapshot(&mut cluster, covers, 10);
        assert_eq!(cluster.server(N1).log().first(), first);
        assert_eq!(cluster.server(N1).log().last(), at(1, 6));
        let compacted = Event::LogCompacted {
            first,
            covers,
            entries,
        };
        assert!(cluster.events(N1).contains(&compacted), "{compacted:?}");
    }
}

#[test]
fn a_lost_piece_of_a_snapshot_is_sent_again() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.elect(N1);
    cluster.isolated = vec![N3];
    for _ in 0..5 {
        cluster.propose(N1, "x");
        cluster.deliver();
    }

    let data = Bytes::from(vec![7; 10_000]);
    let taken = snapshot(at(1, 6), data.clone());
    cluster.with(N1, |server, _, out| server.on_snapshot_taken(taken, out));
    assert_eq!(cluster.server(N1).log().first(), Index(7));

    cluster.isolated.clear();
    let mut lost = false;
    for _ in 0..8 {
        cluster.wake(N1);
        while let Some((from, to, message)) = cluster.messages.pop_front() {
            let piece = matches!(&message, Message::SnapshotRequest(m) if m.offset > 0);
            if piece && !lost {
                lost = true;
                continue;
            }
            cluster.with(to, |server, now, out| {
                server.on_message(now, from, message, out)
            });
        }
    }
    assert!(lost);

    let received = cluster.outputs[2]
        .received
        .take()
        .expect("it arrived whole");
    let expected = (at(1, 6), Rope::from(data.clone()));
    assert_eq!((received.covers, received.data), expected);

    let stored = snapshot(received.covers, data);
    cluster.with(N3, |server, now, out| {
        server.on_snapshot_stored(now, stored, out)
    });
    cluster.deliver();
    cluster.wake(N1);
    cluster.deliver();

    assert_eq!(cluster.server(N3).commit(), Index(6));
    let Role::Leader(leader) = cluster.server(N1).role() else {
        panic!("N1 leads")
    };
    let streams = |state: &ProgressState| matches!(state, ProgressState::Replicate { .. });
    assert!(
        leader
            .progress
            .iter()
            .all(|progress| streams(&progress.state))
    );
}

/// Raft paper, section 7.
#[test]
fn an_installed_snapshot_keeps_later_entries_only_if_the_log_matches() {
    let table: [(&[u64], Position, InstalledLog, Position); 3] = [
        (
            &[1, 1, 1, 1],
            at(1, 2),
            InstalledLog::SuffixKept { last: Index(4) },
            at(1, 4),
        ),
        (
            &[1, 1, 1, 1],
            at(2, 2),
            InstalledLog::Replaced { last: Index(4) },
            at(2, 2),
        ),
        (
            &[1],
            at(2, 9),
            InstalledLog::Replaced { last: Index(1) },
            at(2, 9),
        ),
    ];

    for (log, covers, expected, last) in table {
        let mut cluster = Cluster::new(&[log, &[], &[]]);
        let stored = snapshot(covers, Bytes::new());
        cluster.with(N1, |server, now, out| {
            server.on_snapshot_stored(now, stored, out)
        });

        let installed = Event::SnapshotInstalled {
            covers,
            log: expected,
        };
        assert!(
            cluster.events(N1).contains(&installed),
            "{log:?} and {covers}"
        );
        assert_eq!(cluster.server(N1).log().last(), last);
        assert_eq!(cluster.server(N1).commit(), covers.index);
    }
}

#[test]
fn a_snapshot_replaces_a_log_whose_matching_entry_is_foreign() {
    let mut cluster = Cluster::new(&[&[1, 1, 1, 1], &[], &[]]);
    cluster.with(N1, |server, now, out| {
        server.set_host_check(HostCheck::DiffersFrom(Index(2)));
        server.on_snapshot_stored(now, snapshot(at(1, 2), Bytes::new()), out)
    });
    assert_eq!(cluster.server(N1).log().last(), at(1, 2));
}

#[test]
fn a_host_takes_each_byte_of_an_incoming_snapshot_once() {
    let mut cluster = receiving();
    let mut take = || cluster.server(N3).take_incoming_bytes().to_bytes();
    assert_eq!([take(), take()], [&WHOLE[..5], &[]]);
}

#[test]
fn the_window_grows_only_for_a_snapshot_that_does_not_fit_into_it() {
    for (kib, window_kib) in [(64, 64), (1_024, 128)] {
        let mut cluster = sending(kib << 10, UNBOUNDED);
        cluster.with(N1, |server, now, out| {
            Arc::make_mut(&mut server.config).snapshot_chunk_bytes = 64 << 10;
            server.complete(now, out);
        });

        cluster.wake(N1);
        cluster.deliver_to(N3);
        cluster.deliver_to(N1);

        let link = cluster.server(N1).flow.links.get(N3).expect("it is in use");
        assert_eq!(link.window.bytes() >> 10, window_kib);
    }
}

#[test]
fn a_follower_that_has_installed_an_older_snapshot_still_gets_the_present_one() {
    let mut cluster = sending(5_000, UNBOUNDED);
    cluster.messages.clear();

    cluster.with(N1, |server, now, out| {
        let response = SnapshotResponse {
            nonce: Nonce::Forgotten,
            term: server.term(),
            round: 0,
            covers: at(1, 3),
            outcome: SnapshotOutcome::Installed { matched: Index(3) },
        };
        server.on_message(now, N3, Message::SnapshotResponse(response), out);
    });

    assert_eq!(
        (transfer(&mut cluster).sent, pieces(&cluster)),
        (4_096, vec![])
    );
}

/// A silent follower gets only an empty piece.
#[test]
fn the_injected_bug_that_restarts_snapshots_repeats_pieces_with_each_heartbeat() {
    let mut cluster = sending(1_000, UNBOUNDED).with_bug(InjectedBug::SnapshotRestarts);

    let sent = [(); 3].map(|()| {
        cluster.messages.clear();
        cluster.wake(N1);
        pieces(&cluster)
    });
    assert_eq!(sent, [[(0, 1_000)], [(0, 1_000)], [(0, 0)]]);
}
