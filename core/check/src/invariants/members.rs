//! Checks that each server uses the latest membership in its log.

use flotilla_raft::{Entry, Membership, Payload, Raft};
use flotilla_types::{Index, Position, SmallMap, Term};
use std::sync::Arc;

/// The newest memberships that any log ever had.
#[derive(Clone, Debug, Default)]
pub(super) struct Members(SmallMap<Position, Arc<Membership>>);

/// How many memberships are kept. Older ones are in snapshots on every server.
const MAX_MEMBERSHIPS: usize = 256;

impl Members {
    /// Records a membership that a server has in its log at `index`.
    pub(super) fn on_adopted(&mut self, raft: &Raft, index: Index, membership: &Arc<Membership>) {
        // Another input of the same step may have replaced the entry, so look whether it is still
        // there.
        let is_there = |entry: &Entry| matches!(&entry.payload, Payload::Membership(logged) if logged == membership);
        if let Some(term) = raft.log().term_at(index)
            && raft.log().get(index).is_none_or(is_there)
        {
            let at = Position::new(term, index);
            self.0.insert(at, Arc::clone(membership));
        }
        if self.0.len() > MAX_MEMBERSHIPS {
            self.0.pop_first();
        }
    }

    /// Compares the membership that a server uses with the latest one among its entries in memory,
    /// or else with the latest committed one before those. `committed` gives the term of a
    /// committed entry. Returns `None` if the right membership is not known.
    pub(super) fn compare(
        &self,
        raft: &Raft,
        committed: impl Fn(Index) -> Option<Term>,
    ) -> Option<Result<(), String>> {
        let log = raft.log();
        let on_disk = log.disk_only();
        let last = log.last().index;
        let mut entries = log
            .range(on_disk, last)
            .filter_map(|entry| match &entry.payload {
                Payload::Membership(membership) => Some((entry.position.index, membership)),
                Payload::Noop | Payload::Command(_) => None,
            });
        let (at, expected) = entries
            .next_back()
            .or_else(|| self.before(on_disk, committed))?;

        let used = raft.membership();
        if used == expected {
            return Some(Ok(()));
        }

        let node = raft.id();
        let from = raft.membership_index();
        Some(Err(format!(
            "{node} uses the members {used:?} of entry {from}, and entry {at} says {expected:?}"
        )))
    }

    /// The latest committed membership up to an index.
    fn before(
        &self,
        upto: Index,
        committed: impl Fn(Index) -> Option<Term>,
    ) -> Option<(Index, &Arc<Membership>)> {
        let mut candidates: Vec<_> = self.0.iter().filter(|(at, _)| at.index <= upto).collect();
        candidates.sort_by_key(|(at, _)| core::cmp::Reverse(at.index));
        for (at, membership) in candidates {
            if committed(at.index)? == at.term {
                return Some((at.index, membership));
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::Members;
    use flotilla_raft::Membership;
    use flotilla_sim::{Scenario, World};
    use flotilla_types::{Index, Instant, NodeId, Position, Term, with_header};
    use std::sync::Arc;

    const SHRINKING: &str = with_header!(
        "name = \"shrinking\"
        end = \"5s\"
        nodes = 5
        actions = [
            { at = \"1s\", do = \"change_membership\", voters = [1, 2, 3] },
            { at = \"2s\", do = \"write\", client = 1, keys = 40, prefix = \"k\" },
        ]
        snapshot = { entries = 10 }
        raft = { trailing_entries = 0 }"
    );

    /// The log begins after the change, so only the committed entries before it say who votes.
    #[test]
    fn a_server_must_use_the_latest_committed_membership() {
        let scenario = Scenario::parse(SHRINKING).expect("well-formed");
        let mut world = World::new(Arc::new(scenario));
        while world
            .step()
            .is_some_and(|step| step.time < Instant(5_000_000))
        {}
        let raft = world.node(NodeId(1)).replica().expect("it runs").raft();
        let base = raft.log().base();
        let term = Term(1);
        assert!(base.index > raft.membership_index() || base.index > Index(20));
        let committed = |_| Some(term);
        let mut members = Members::default();
        assert_eq!(members.compare(raft, committed), None, "nothing is known");

        let at = |index| Position::new(term, Index(index));
        members.0.insert(at(5), Arc::clone(raft.membership()));
        assert_eq!(members.compare(raft, committed), Some(Ok(())));
        let replaced = Position::new(Term(0), Index(6));
        members.0.insert(replaced, Arc::default());
        assert_eq!(members.compare(raft, committed), Some(Ok(())));
        members.0.insert(at(7), Arc::new(Membership::default()));
        let wrong = members.compare(raft, committed).and_then(Result::err);
        assert!(wrong.is_some_and(|seen| seen.contains("entry 7 says")));
    }
}
