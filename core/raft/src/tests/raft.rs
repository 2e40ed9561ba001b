//! Behavior that does not depend on the role.

use super::{Cluster, N1, N2, N3, default_config, entries};
use crate::{Membership, Raft, ReadId, ReadOutcome, ReadVia, Restored, Role};
use flotilla_types::{Index, Instant};
use std::sync::Arc;

#[test]
#[should_panic(expected = "n1: base 0 <= commit 9 <= last 0")]
fn a_broken_invariant_panics_with_its_numbers() {
    let mut cluster = Cluster::new(&[&[], &[], &[]]);
    cluster.server(N1).commit = Index(9);
    cluster.with(N1, |server, now, out| server.on_deadline(now, out));
}

/// After a process was killed, the disk returns writes that a power failure would still take.
#[test]
fn restored_data_is_unsynced_until_the_first_record_is_durable() {
    for unsynced in [true, false] {
        let restored = Restored {
            bootstrap: Membership::of_voters(&[N1, N2, N3]),
            unsynced,
            entries: entries(&[1, 1]),
            ..Restored::default()
        };
        let mut cluster = Cluster::new(&[&[], &[], &[]]);
        cluster.fast_disks = false;
        *cluster.server(N1) =
            Raft::new(N1, (Arc::new(default_config()), 1), restored, Instant::ZERO);
        let server = cluster.server(N1);
        let proven = if unsynced { Index::ZERO } else { Index(2) };
        assert_eq!(
            (server.is_unsynced(), server.durable_last()),
            (unsynced, proven)
        );
        if unsynced {
            cluster.with(N1, |server, now, out| server.on_durable(now, 1, out));
        }
        let server = cluster.server(N1);
        assert_eq!(
            (server.is_unsynced(), server.durable_last()),
            (false, Index(2))
        );
    }
}

#[test]
fn a_read_that_times_out_starts_no_election() {
    let mut cluster = Cluster::configured(&[&[], &[], &[]], default_config());
    cluster.elect(N1);
    cluster.wake(N1);
    cluster.deliver();

    cluster.with(N3, |server, now, out| {
        server.read(now, ReadId(1), ReadVia::Quorum, out);
    });
    cluster.messages.clear();

    let given_up_at = cluster.now + default_config().election_timeout_max.times(5);
    while cluster.now < given_up_at {
        assert!(cluster.output(N3).reads.is_empty());
        cluster.wake(N1);
        cluster.deliver();
    }
    assert_eq!(cluster.server(N3).deadline(), Some(given_up_at));

    cluster.wake(N3);
    let failed = (ReadId(1), ReadOutcome::Failed);
    assert_eq!(cluster.output(N3).reads, [failed]);
    assert!(matches!(cluster.server(N3).role(), Role::Follower(_)));
}
