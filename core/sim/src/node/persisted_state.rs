//! What a server that does not run has on its disk.

use crate::disk::{SimDisk, Survivors};
use flotilla_storage::{Config, Identity, recover, survey};
use flotilla_types::{Incarnation, Index, NodeId, Position, Term};

/// The state that a restart would find, without anything that a crash could still remove. Recovery
/// decides what counts of a corrupt disk.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoredState {
    pub term: Term,
    pub vote: Option<NodeId>,
    pub commit: Index,
    /// The last entry that the snapshot covers.
    pub snapshot: Option<Position>,
    /// The entries after the snapshot, without gaps.
    pub entries: Vec<Position>,
}

impl StoredState {
    /// Runs recovery on a copy of the disk. Returns `None` if no server has written to the disk, or
    /// if none could start with it.
    pub(crate) fn on(disk: &SimDisk) -> Option<StoredState> {
        let mut disk = disk.clone();
        disk.crash(&Survivors::default());
        let owner = survey(&disk).ok()?.owner()?;
        // Recovery uses the new incarnation only if data is missing.
        let incarnation = Incarnation(owner.incarnation.0.saturating_add(1));
        let identity = Identity {
            incarnation,
            ..owner
        };
        let found = recover(&disk, identity, &Config::default()).ok()?;
        Some(StoredState {
            term: found.hard_state.term,
            vote: found.hard_state.vote,
            commit: found.commit,
            snapshot: found.snapshot.map(|file| file.mark.position),
            entries: found.entries.iter().map(|entry| entry.position).collect(),
        })
    }

    /// Returns the position of the log's last entry.
    #[must_use]
    pub fn last(&self) -> Position {
        let last = self.entries.last().copied();
        last.or(self.snapshot).unwrap_or(Position::ZERO)
    }
}
