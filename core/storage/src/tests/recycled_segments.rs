//! A segment whose file had the records of a removed one.

use super::server::{IDENTITY, RESTARTED, Server, recovered};
use crate::{Completeness, Record, segment_file};

#[test]
fn old_records_behind_the_last_write_count_for_nothing() {
    let mut server = Server::with_history(IDENTITY);
    let old = server.disk.bytes(&segment_file(1)).to_vec();
    server.trim();
    let before = recovered(&server.disk, RESTARTED);
    let newest = server.disk.named(".log").pop().expect("it has a log");

    // The header was overwritten in any case.
    let (_, mut offset) = Record::decode(&old).expect("a header");
    while let Ok((record, len)) = Record::decode(&old[offset..]) {
        let mut disk = server.disk.clone();
        disk.edit(&newest, |bytes| bytes.extend(&old[offset..]));
        let state = recovered(&disk, RESTARTED);

        assert_eq!(
            state.completeness,
            Completeness::Complete,
            "from {record:?} on"
        );
        assert_eq!(
            (state.hard_state, state.commit),
            (before.hard_state, before.commit)
        );
        assert_eq!(
            (&state.snapshot, &state.entries),
            (&before.snapshot, &before.entries)
        );
        offset += len;
    }

    assert_eq!(offset, old.len());
}
