//! Which membership counts on a server: the latest one in its log (Raft paper, section 6).
//!
//! A membership counts as soon as its entry is appended, committed or not. If a new leader replaces
//! that entry, the membership before it counts again. So a server keeps all that its log has.

use crate::{Event, Log, Membership, Output, Payload, Raft, Role};
use flotilla_types::{Index, NodeId};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The memberships in the log, each with the index of its entry. The first is that of the log's
/// base. The last one counts, committed or not.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Memberships {
    entries: Vec<MembershipEntry>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct MembershipEntry {
    index: Index,
    membership: Arc<Membership>,
}

impl Memberships {
    pub(crate) fn from_log(base: Arc<Membership>, log: &Log) -> Memberships {
        let mut entries = vec![MembershipEntry {
            index: log.base().index,
            membership: base,
        }];
        for entry in log.range(log.base().index, log.last().index) {
            if let Payload::Membership(membership) = &entry.payload {
                entries.push(MembershipEntry {
                    index: entry.position.index,
                    membership: Arc::clone(membership),
                });
            }
        }
        Memberships { entries }
    }

    fn latest(&self) -> &MembershipEntry {
        self.entries.last().expect("that of the base stays")
    }

    fn previous(&self) -> Option<&Arc<Membership>> {
        let second_last = self.entries.len().checked_sub(2)?;
        self.entries.get(second_last).map(|entry| &entry.membership)
    }

    /// Returns the membership that counts at `index`.
    fn at(&self, index: Index) -> &Arc<Membership> {
        let reached = self.entries.iter().rev().find(|entry| entry.index <= index);
        reached.map_or(&self.entries[0].membership, |entry| &entry.membership)
    }

    fn adopt(&mut self, index: Index, membership: Arc<Membership>) {
        assert!(
            index > self.latest().index,
            "memberships come in the order of the log"
        );
        self.entries.push(MembershipEntry { index, membership });
    }

    /// Removes the memberships from `index` on. Returns the index of the latest one if it is gone.
    fn truncate(&mut self, index: Index) -> Option<Index> {
        let latest = self.latest().index;
        let kept = self.entries.partition_point(|entry| entry.index < index);
        self.entries.truncate(kept.max(1));
        (self.latest().index < latest).then_some(latest)
    }

    /// Forgets the memberships before the one that counts at the log's new `base`.
    pub(crate) fn compact(&mut self, base: Index) {
        let reached = self.entries.partition_point(|entry| entry.index <= base);
        self.entries.drain(..reached.saturating_sub(1));
        self.entries[0].index = self.entries[0].index.max(base);
    }
}

impl Raft {
    /// The membership of the latest entry that has one, committed or not.
    #[must_use]
    pub fn membership(&self) -> &Arc<Membership> {
        &self.memberships.latest().membership
    }

    /// The index of the entry that [`Raft::membership`] comes from.
    #[must_use]
    pub fn membership_index(&self) -> Index {
        self.memberships.latest().index
    }

    /// Whether this server starts elections. It needs a vote that counts. It may also have lost its
    /// vote by an entry that is not committed yet: then it may be the only server with a log
    /// complete enough to finish the change (dissertation, section 4.2.2).
    #[must_use]
    pub fn may_campaign(&self) -> bool {
        let committed = self.membership_index() <= self.commit;
        let former = self.memberships.previous();
        let has_former_vote = !committed && former.is_some_and(|former| self.has_vote_in(former));
        has_former_vote || self.has_vote_in(self.membership())
    }

    /// Returns the membership that counts at `index`, which a snapshot up to there must store. The
    /// log must reach back to `index`.
    #[must_use]
    pub fn membership_at(&self, index: Index) -> &Arc<Membership> {
        self.memberships.at(index)
    }

    /// Adopts the membership of an entry that was just appended, if it has one.
    pub(crate) fn adopt_membership(&mut self, index: Index, payload: &Payload, out: &mut Output) {
        if let Payload::Membership(membership) = payload {
            self.memberships.adopt(index, Arc::clone(membership));
            let membership = Arc::clone(membership);
            out.events
                .push(Event::MembershipAdopted { index, membership });
        }
    }

    /// Goes back to an earlier membership if the latest was among the entries removed from `cut`
    /// on.
    pub(crate) fn revert_membership(&mut self, cut: Index, out: &mut Output) {
        if let Some(index) = self.memberships.truncate(cut) {
            let membership = Arc::clone(self.membership());
            out.events
                .push(Event::MembershipReverted { index, membership });
        }
    }

    /// Reports the latest membership if it was committed since `from`.
    pub(crate) fn report_committed_membership(&self, from: Index, out: &mut Output) {
        let MembershipEntry { index, membership } = self.memberships.latest();
        if from < *index && *index <= self.commit && *index > self.log.base().index {
            let index = *index;
            let membership = Arc::clone(membership);
            let leads = matches!(self.role, Role::Leader(_));
            out.events.push(Event::MembershipCommitted {
                index,
                membership,
                leads,
            });
        }
    }

    /// Returns the servers that a candidate asks for their votes.
    pub(crate) fn other_voters(&self) -> Vec<NodeId> {
        let mut voters = self.membership().all_voters();
        voters.extend(self.bug_asking_removed());
        voters.retain(|voter| *voter != self.id);
        voters
    }
}
