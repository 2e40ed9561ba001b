//! What one disk says about its server's history.

use crate::codec;
use crate::io::error::StartError;
use crate::legacy::{FOUNDED, UNFOUNDED};
use crate::log_identity::applied_digest::AppliedDigest;
use crate::log_identity::founding::FoundingEntry;
use crate::log_identity::term_history::TermHistory;
use crate::monitoring::readiness::NotReady;
use crate::persistence::reported_entry::marked_entry;
use crate::persistence::snapshots::read_head;
use flotilla_cache::{Command, StampedCommand};
use flotilla_raft::{Entry, EntryId, Lineage, Membership, Nonce, Payload, ReportedEntry};
use flotilla_storage::{Config, Disk, Identity, ReportedMarker, recover};
use flotilla_types::{Address, Incarnation, Index, LogTime, NodeId, Position, Term};

/// The entries on a disk, reduced to what a comparison needs.
#[derive(Clone, Debug)]
pub struct DiskHistory {
    /// The server, with the incarnation under which it would start.
    pub identity: Identity,
    /// The last entry that the disk records as committed.
    pub commit: Index,
    pub last: Position,
    /// The log time of the last write of a client. `None` if the log has none after the snapshot.
    pub last_write: Option<LogTime>,
    /// A committed entry that another server has reported, and that this disk lacks.
    pub(super) lacked: Option<ReportedEntry>,
    pub(super) term: Term,
    /// The members after the last entry.
    pub(super) membership: Membership,
    /// The last entry of the snapshot, or 0.
    base: Index,
    /// The digest of all entries up to each index, from `base` on.
    digests: Vec<u64>,
    /// `None` if the log has no founding yet.
    founding: Option<FoundingEntry>,
    /// The terms and nonces of the snapshot's entries, as far as it remembers them.
    compacted: Lineage,
    /// The identity of each entry, from `base` on.
    ids: Vec<EntryId>,
    /// Reaches back before the snapshot, for entries without a nonce.
    terms: TermHistory,
}

impl DiskHistory {
    /// Reads the disk of the server `owner`, as its next start would. `voters` are the cluster's
    /// first voters, or empty if they are not known.
    ///
    /// # Errors
    /// A server would not start with this disk.
    pub fn read(
        disk: &dyn Disk,
        owner: Identity,
        voters: &[NodeId],
    ) -> Result<DiskHistory, StartError> {
        // Recovery takes this incarnation only if the disk has lost data.
        let identity = Identity {
            incarnation: Incarnation(owner.incarnation.0.saturating_add(1)),
            ..owner
        };
        let recovered =
            recover(disk, identity, &Config::default()).map_err(StartError::Recovery)?;
        let mut history = DiskHistory {
            identity: recovered.identity,
            commit: recovered.commit,
            last: Position::ZERO,
            last_write: None,
            lacked: None,
            term: recovered.hard_state.term,
            membership: Membership::of_voters(voters),
            base: Index::ZERO,
            digests: Vec::new(),
            founding: None,
            compacted: Lineage::of(Position::ZERO, []),
            ids: Vec::new(),
            terms: TermHistory::default(),
        };

        let mut digest = AppliedDigest::default();
        if let Some(file) = recovered.snapshot_before_repairs() {
            let head = read_head(disk, &file)?;
            digest = head.digest;
            history.last = file.mark.position;
            history.base = file.mark.position.index;
            history.compacted = head.lineage(file.mark.position);
            history.membership = head.membership;
            if let Some(state) = head.bootstrap_state {
                history.founding = Some(state.entry);
                history.terms = state.terms.clone();
            }
        }
        history.digests.push(digest.entries);
        let base = history.compacted.id_at(history.base);
        history.ids.push(base.unwrap_or(history.last.into()));

        for stored in recovered.entries {
            let position = stored.position;
            let entry = codec::entry(stored).ok_or(StartError::UnknownEntry { position })?;
            history.add(&entry, &mut digest);
        }

        let founding = history.founding.map(|entry| entry.id);
        let marked = marked_entry(ReportedMarker::find(disk), founding);
        history.lacked = marked.filter(|reported| !history.has(reported.entry));
        Ok(history)
    }

    /// Returns why this disk's server would withhold its vote after a start.
    #[must_use]
    pub fn withheld_vote(&self) -> Option<NotReady> {
        let node = self.identity.node;
        let is_on_hold = self.membership.is_voter(node) && !self.has_vote(node, &self.membership);
        (is_on_hold.then_some(NotReady::VoteOnHold)).or(self.lacked.map(NotReady::LacksEntry))
    }

    /// Tells whether the disk has this entry, or a snapshot that is too new to tell.
    pub(super) fn has(&self, entry: Position) -> bool {
        let own = self.id_at(entry.index);
        entry.index <= self.last.index && own.is_none_or(|own| own.position == entry)
    }

    /// Extends the history by an entry, with the digest and the marks that applying it would give.
    fn add(&mut self, entry: &Entry, digest: &mut AppliedDigest) {
        digest.add_entry(entry, self.founding.map_or(UNFOUNDED, |_| FOUNDED));
        if self.founding.is_none()
            && let Some(founding) = FoundingEntry::of(entry)
        {
            self.founding = Some(founding);
            digest.entries = founding.id;
        }
        let id = self.ids[self.ids.len() - 1].followed_by(entry);
        if self.founding.is_some() && id.nonce == Nonce::None && self.terms.marks(entry) {
            self.terms.add(entry, digest.entries);
        }
        self.digests.push(digest.entries);
        self.ids.push(id);
        self.last = entry.position;

        match &entry.payload {
            Payload::Membership(membership) => self.membership = Membership::clone(membership),
            Payload::Command(bytes) => {
                if let Ok(stamped) = StampedCommand::decode(bytes)
                    && matches!(stamped.command, Command::Apply(_))
                {
                    self.last_write = Some(stamped.time);
                }
            }
            Payload::Noop => {}
        }
    }

    /// Whether the voters after the last entry are known.
    #[must_use]
    pub fn knows_voters(&self) -> bool {
        !self.membership.voters.is_empty()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.last == Position::ZERO
    }

    /// Tells whether this is the disk of `voter`, and its vote would count in `membership`.
    pub(super) fn has_vote(&self, voter: NodeId, membership: &Membership) -> bool {
        let Identity {
            node, incarnation, ..
        } = self.identity;
        node == voter && membership.counts(Address { node, incarnation })
    }

    /// Tells whether both disks have the same entries up to `index`. `None` if one of them no
    /// longer knows anything of that entry.
    pub(super) fn has_same(&self, other: &DiskHistory, index: Index) -> Option<bool> {
        if index == Index::ZERO {
            return Some(true);
        }
        if index > self.last.index.min(other.last.index)
            || self.identity.cluster != other.identity.cluster
        {
            return Some(false);
        }
        let founding = |disk: &DiskHistory| disk.founding.filter(|entry| entry.index <= index);
        if founding(self) != founding(other) {
            return Some(false);
        }

        if let (Some(one), Some(two)) = (self.digest_at(index), other.digest_at(index)) {
            return Some(one == two);
        }
        if founding(self).is_some_and(|entry| entry.index == index) {
            return Some(true);
        }

        // A snapshot has replaced the entry on one of the disks.
        let ids = [self.id_at(index)?, other.id_at(index)?];
        match ids.map(|id| id.nonce) {
            _ if ids[0].position != ids[1].position => Some(false),
            [Nonce::Forgotten, _] | [_, Nonce::Forgotten] => None,
            [Nonce::None, Nonce::None] => {
                let mark = self.terms.mark_at(index)?;
                if mark != other.terms.mark_at(index)? {
                    return Some(false);
                }
                mark.stands_for(index).then_some(true)
            }
            [one, two] => Some(one == two),
        }
    }

    fn digest_at(&self, index: Index) -> Option<u64> {
        self.digests.get(self.offset_of(index)?).copied()
    }

    fn id_at(&self, index: Index) -> Option<EntryId> {
        match self.offset_of(index) {
            Some(offset) => self.ids.get(offset).copied(),
            None => self.compacted.id_at(index),
        }
    }

    /// Returns how many entries `index` is after the snapshot, or `None` if it is inside it.
    fn offset_of(&self, index: Index) -> Option<usize> {
        usize::try_from(index.0.checked_sub(self.base.0)?).ok()
    }
}
