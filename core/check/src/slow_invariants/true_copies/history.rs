//! A server's whole log as a chain of hashes, including the entries that snapshots have replaced.

use flotilla_raft::{Entry, Nonce};
use flotilla_replica::{Replica, decode_entry};
use flotilla_sim::World;
use flotilla_storage::recover;
use flotilla_types::{Fingerprint, Index, List, NodeId, Position, SmallMap};

/// Stands for an entry and all before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct HistoryEntry {
    pub index: Index,
    hash: u64,
    /// Whether it, or an entry before it, has brought a nonce.
    pub has_nonce: bool,
}

/// All entries from the first on. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub(super) struct History(List<HistoryEntry>);

impl History {
    pub(super) fn last(&self) -> Index {
        Index(self.0.len() as u64)
    }

    pub(super) fn get(&self, index: Index) -> Option<HistoryEntry> {
        self.0.get(index.prev()?.0 as usize).copied()
    }

    pub(super) fn has(&self, entry: HistoryEntry) -> bool {
        self.get(entry.index) == Some(entry)
    }

    pub(super) fn truncate_from(&mut self, first: Index) {
        self.0.truncate(first.0.saturating_sub(1) as usize);
    }

    fn up_to(&self, last: Index) -> History {
        let mut prefix = self.clone();
        prefix.truncate_from(last.next());
        prefix
    }

    /// Adds the entry, if it is the next one.
    fn push(&mut self, entry: &Entry) {
        if entry.position.index != self.last().next() {
            return;
        }
        let previous = self.0.back().copied().unwrap_or_default();
        self.0.push_back(HistoryEntry {
            index: entry.position.index,
            hash: Fingerprint::of(&(previous.hash, entry)),
            has_nonce: previous.has_nonce || entry.nonce != Nonce::None,
        });
    }
}

/// The history behind each snapshot.
#[derive(Clone, Debug, Default)]
pub(super) struct Histories {
    /// By a snapshot's last entry and the checksum of its bytes.
    complete: SmallMap<(Position, u32), History>,
    /// By the server that has begun to write a snapshot. It may start from that file without ever
    /// having seen its write complete.
    begun: SmallMap<(NodeId, Position), History>,
}

impl Histories {
    /// Notes that a server whose log is `history` has begun a snapshot.
    pub(super) fn begin(&mut self, node: NodeId, covers: Position, history: &History) {
        self.begun
            .insert((node, covers), history.up_to(covers.index));
    }

    /// Extends `history` to the end of the server's log.
    ///
    /// # Errors
    /// If the server has entries whose origin was not seen.
    pub(super) fn read(
        &mut self,
        world: &World,
        replica: &Replica,
        history: &mut History,
    ) -> Result<(), String> {
        let log = replica.raft().log();

        // The first server that has a snapshot has taken it.
        if let Some(snapshot) = replica.raft().snapshot() {
            let covers = snapshot.covers;
            let name = (covers, snapshot.data.checksum());
            if history.last() < covers.index {
                let unknown = || format!("has a snapshot of {covers} that no server has taken");
                let own = || self.begun.get(&(replica.id(), covers));
                let taken = self.complete.get(&name).or_else(own);
                *history = taken.ok_or_else(unknown)?.clone();
            }
            (self.complete).get_or_insert_with(name, || history.up_to(covers.index));
        }

        // After a start, older entries may be on the disk only.
        if history.last() < log.disk_only()
            && let Some(start) = world.node(replica.id()).last_start()
            && let Ok(found) = recover(&start.disk, start.identity, &replica.config().storage)
        {
            for entry in found.entries.into_iter().filter_map(decode_entry) {
                history.push(&entry);
            }
        }
        for entry in log.range(history.last(), log.last().index) {
            history.push(entry);
        }

        if history.last() != log.last().index {
            let (last, known) = (log.last(), history.last());
            return Err(format!(
                "has a log up to {last}, of which {known} entries were seen"
            ));
        }
        Ok(())
    }
}
