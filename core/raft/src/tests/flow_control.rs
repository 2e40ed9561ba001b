//! How much a leader sends, and what it does about slow links.

use super::{Cluster, N1, N2, N3, N4, N5, at, default_config, paper_config};
use crate::{
    AppendOutcome, AppendRequest, AppendResponse, Config, Event, Message, Nonce, StoredEntries,
};
use bytes::Bytes;
use flotilla_types::{Duration, Index, NodeId, Term};
use std::ops::RangeInclusive;

fn leading(servers: usize, config: Config) -> Cluster {
    let mut cluster = Cluster::configured(&vec![&[][..]; servers], config);
    cluster.elect(N1);
    cluster
}

/// Empties the network, and returns the appends that were in flight to N3.
fn take_appends(cluster: &mut Cluster) -> Vec<AppendRequest> {
    let mut appends = Vec::new();
    for sent in cluster.messages.drain(..) {
        if let (_, N3, Message::AppendRequest(append)) = sent {
            appends.push(append);
        }
    }
    appends
}

/// N1 sends heartbeats. The `far` followers answer after `round_trip`, and the others at once.
fn heartbeat(cluster: &mut Cluster, far: &[NodeId], round_trip: Duration) {
    cluster.wake(N1);
    let (late, early) = cluster
        .messages
        .drain(..)
        .partition(|(_, to, _)| far.contains(to));
    cluster.messages = early;
    cluster.deliver();
    cluster.now = cluster.now + round_trip;
    cluster.messages = late;
    cluster.deliver();
}

/// The first window has 64 KiB, in two messages. The settings allow 1 MiB, in messages of 64 KiB.
#[test]
fn appends_stay_within_the_window() {
    let mut cluster = leading(3, paper_config());
    let commands = vec![Bytes::from(vec![0; 16 << 10]); 12];
    cluster.with(N1, |server, now, out| {
        server.propose(now, &commands, out).expect("it leads");
    });
    let appends = take_appends(&mut cluster);
    let sent = Vec::from_iter(appends.iter().map(|append| append.entries.len()));
    assert_eq!(sent, [2, 2]);
}

/// Returns five servers, of which N3 has missed the committed entries 2 to 11. N1 has those up to 5
/// only on its disk.
fn n3_behind(config: Config) -> Cluster {
    let mut cluster = leading(5, config);
    cluster.isolated = vec![N3];
    for _ in 2..=11 {
        cluster.propose(N1, "a");
        cluster.deliver();
    }
    cluster.server(N1).unload_applied(Index(5));
    cluster.isolated.clear();
    cluster
}

/// Like `n3_behind`, but N1's host reads ahead, and N1 has found where N3's log ends.
/// The first heartbeat starts a probe, and the second one ends it.
fn n3_probed(config: Config) -> Cluster {
    let mut cluster = n3_behind(config);
    cluster.server(N1).expect_read_ahead();
    for _ in 0..2 {
        cluster.wake(N1);
        cluster.deliver();
    }
    cluster
}

/// Returns the entries that N1's host must read for each append to N3. It reads four entries in one
/// piece.
fn read_ahead(cluster: &mut Cluster, entry_bytes: u64) -> Vec<RangeInclusive<u64>> {
    let locate = |index: Index| {
        let last = index.0.next_multiple_of(4);
        StoredEntries {
            first: Index(last - 3),
            last: Index(last),
            bytes: 4 * entry_bytes,
        }
    };
    cluster.with(N1, |server, _, out| server.read_ahead(&locate, out));
    let read = |append: &AppendRequest| {
        assert_eq!(append.entries, []);
        let previous = append.previous.index.0;
        previous + 1..=previous + append.to_read
    };
    take_appends(cluster).iter().map(read).collect()
}

#[test]
fn entries_from_the_disk_leave_until_the_window_is_full() {
    for (entry_bytes, reads) in [
        (1, vec![2..=4, 5..=8, 9..=11]),
        (16 << 10, vec![2..=3, 4..=4, 5..=6]),
        (40 << 10, vec![2..=2, 3..=3]),
    ] {
        let mut cluster = n3_probed(paper_config());
        assert_eq!(read_ahead(&mut cluster, entry_bytes), reads);
        assert_eq!(read_ahead(&mut cluster, entry_bytes), []);
    }
}

#[test]
fn eight_reads_count_as_one_append_in_flight() {
    let mut cluster = n3_probed(Config {
        append_entries: 1,
        inflight_appends: 1,
        ..paper_config()
    });
    let reads = Vec::from_iter((2..=9).map(|index| index..=index));
    assert_eq!(read_ahead(&mut cluster, 1), reads);
}

/// Entries from memory would overtake those that the host still reads. Later entries don't prolong
/// the reads.
#[test]
fn reads_go_on_through_what_was_stored_when_they_began() {
    let mut cluster = n3_probed(paper_config());
    assert_eq!(read_ahead(&mut cluster, 16 << 10).pop(), Some(5..=6));
    cluster.propose(N1, "later");
    cluster.deliver();
    cluster.with(N1, |server, now, out| {
        let response = AppendResponse {
            nonce: Nonce::Forgotten,
            term: server.term(),
            round: server.round(),
            clock: now,
            outcome: AppendOutcome::Accepted { matched: Index(4) },
        };
        server.on_message(now, N3, Message::AppendResponse(response), out);
    });
    assert_eq!(read_ahead(&mut cluster, 1), [7..=8, 9..=11]);
}

#[test]
fn an_uncommitted_entry_is_not_read_ahead() {
    let mut cluster = n3_probed(paper_config());
    cluster.propose(N1, "stored only by the leader");
    assert_eq!(cluster.server(N1).durable_last(), Index(12));
    assert_eq!(read_ahead(&mut cluster, 1).pop(), Some(9..=11));
}

#[test]
fn an_entry_that_the_leader_has_not_stored_is_not_read_ahead() {
    let mut cluster = n3_probed(paper_config());
    cluster.fast_disks = false;
    cluster.propose(N1, "stored only by followers");
    for node in [N2, N4, N5, N1] {
        cluster.fast_disks = node != N1;
        cluster.deliver_to(node);
    }
    assert_eq!(cluster.server(N1).commit(), Index(12));
    assert_eq!(read_ahead(&mut cluster, 1).pop(), Some(9..=11));
}

/// From entry 2 on, `inflight_appends` entries have left, and the next one waits.
#[test]
fn reading_ahead_needs_a_host_that_announced_it_and_an_entry_that_is_only_on_the_disk() {
    for (inflight_appends, is_announced, reads) in [
        (1, false, vec![]),
        (3, true, vec![5..=8, 9..=11]),
        (4, true, vec![]),
    ] {
        let mut cluster = n3_behind(Config {
            inflight_appends,
            ..paper_config()
        });
        if is_announced {
            cluster.server(N1).expect_read_ahead();
        }
        assert_eq!(
            read_ahead(&mut cluster, 1),
            reads,
            "{inflight_appends} in flight"
        );
    }
}

#[test]
fn a_repeatable_heartbeat_overtakes_entries_and_extends_no_lease() {
    let mut cluster = leading(3, default_config());
    cluster.propose(N1, "delayed");
    cluster.wake(N1);
    cluster.messages.clear();
    let lease = cluster
        .server(N1)
        .lease_until()
        .expect("a majority has answered");
    let repeatable = cluster
        .server(N1)
        .repeatable_heartbeat(N3)
        .expect("N3 has answered");
    cluster
        .messages
        .push_back((N1, N3, Message::AppendRequest(repeatable)));
    cluster.deliver();

    let timer = cluster.server(N3).election_timer().expect("it is a voter");
    assert_eq!(timer.set_at, cluster.now);
    let rejected = |event: &Event| matches!(event, Event::AppendRejected { .. });
    assert!(!cluster.events(N3).iter().any(rejected));
    assert_eq!(cluster.server(N1).lease_until(), Some(lease));
}

#[test]
fn a_repeatable_heartbeat_names_what_the_follower_has_acknowledged() {
    let config = Config {
        append_entries: 1,
        ..paper_config()
    };
    let mut cluster = Cluster::configured(&[&[1, 1], &[1, 1], &[]], config);
    cluster.isolated = vec![N3];
    cluster.elect(N1);
    cluster.wake(N1);

    // N3 rejects the heartbeat, and then accepts entry 1.
    for node in [N3, N1, N3, N1] {
        assert_eq!(cluster.server(N1).repeatable_heartbeat(N3), None);
        cluster.deliver_to(node);
    }

    let expected = AppendRequest {
        nonce: Nonce::None,
        term: Term(2),
        previous: at(1, 1),
        entries: Vec::new(),
        to_read: 0,
        commit: Index(3),
        round: cluster.server(N1).round(),
    };
    cluster.propose(N1, "uncommitted");
    assert_eq!(cluster.server(N1).repeatable_heartbeat(N3), Some(expected));
    assert_eq!(cluster.server(N2).repeatable_heartbeat(N3), None);
}

/// A heartbeat that named them would overtake them, and be rejected. But a read may have failed, so
/// after an election timeout without progress, the heartbeat asks for them.
#[test]
fn a_heartbeat_does_not_name_entries_that_the_host_still_reads() {
    let mut cluster = n3_probed(paper_config());
    assert_eq!(read_ahead(&mut cluster, 1).pop(), Some(9..=11));

    let named = [(); 3].map(|()| {
        cluster.wake(N1);
        take_appends(&mut cluster)[0].previous.index.0
    });
    assert_eq!(named, [1, 1, 11]);
}

#[test]
fn only_applied_entries_beyond_the_limit_leave_memory() {
    let mut cluster = n3_behind(Config {
        memory_bytes: 2,
        ..paper_config()
    });
    let leader = cluster.server(N1);
    for (applied, disk_only) in [(7, 7), (11, 9)] {
        leader.unload_log(Index(applied));
        assert_eq!(leader.log().disk_only(), Index(disk_only));
    }
}

#[test]
fn a_single_entry_that_is_only_on_the_disk_is_read_ahead() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.isolated = vec![N3];
    cluster.elect(N1);
    cluster.server(N1).unload_applied(Index(1));
    cluster.server(N1).expect_read_ahead();
    cluster.isolated.clear();
    heartbeat(&mut cluster, &[], Duration::ZERO);

    assert_eq!(read_ahead(&mut cluster, 1), [RangeInclusive::new(1, 1)]);
}

#[test]
fn a_read_is_over_once_it_is_acknowledged_or_the_leader_has_gone_back() {
    let mut cluster = n3_probed(paper_config());
    assert_eq!(read_ahead(&mut cluster, 1).pop(), Some(9..=11));
    let leader = cluster.server(N1);
    let link = leader.flow.links.get(N3).expect("it has sent appends");
    let mut follower = leader.progress(N3).expect("it leads").clone();

    for (matched, next, is_reading) in [(10, 12, true), (11, 12, false), (10, 11, false)] {
        follower.matched = Index(matched);
        follower.next = Index(next);
        assert_eq!(
            leader.is_reading(&follower, link),
            is_reading,
            "{matched}, {next}"
        );
    }
}
