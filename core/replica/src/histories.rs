//! Compares the disks of a cluster's servers: whether they share one history, and otherwise where
//! they fork, and which servers have each side.
//!
//! Histories fork only after a majority has lost data, usually because it was restored from old
//! copies. Such a majority uses terms and indexes again, so this module compares digests of the
//! entries themselves. It needs no cache, and writes nothing. Disks that can't be compared are
//! never assumed to agree: each is on a side of its own.
//!
//! `disk_history.rs` reads one disk. Start with [`Comparison::of`].

mod disk_history;

pub use disk_history::DiskHistory;

use flotilla_raft::ReportedEntry;
use flotilla_types::{Index, NodeId};
use serde::Serialize;
use std::cmp::Reverse;
use std::ops::RangeInclusive;

/// The result of a comparison. It names each disk by its position among the compared ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Comparison {
    /// The histories, the one with the most committed entries first.
    pub sides: Vec<Side>,
    /// The first entry at which two sides differ is in this range. `None` if none is known.
    pub fork: Option<RangeInclusive<Index>>,
    pub doubts: Vec<Doubt>,
}

/// Whether the disks share one history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    OneHistory,
    Conflict,
    CannotTell,
    /// They share one history, but lack an entry that is known to be committed.
    EntryMissing,
}

/// One history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Side {
    /// The disks that have this history or a prefix of it. A prefix may belong to several sides.
    pub disks: Vec<usize>,
    /// The disk with the most of it.
    pub most_complete: usize,
    /// The last entry that some disk records as committed.
    pub commit: Index,
    /// An entry that was reported to one of these disks as committed, and that none of them has.
    pub missing: Option<ReportedEntry>,
    /// Whether the servers with these disks would elect a leader that has all committed entries,
    /// once the servers of other sides have empty disks. Otherwise only a rescue keeps this side.
    pub can_restart: bool,
}

/// Something that the disks don't show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// These disks are on different sides only because they can't be compared: one ends before the
    /// oldest entry that the other one knows anything of.
    TooFarApart { disk: usize, other: usize },
    /// From this index on, a disk has other entries than its side, and doesn't record them as
    /// committed. That is usual in Raft, but the commit index reaches a disk a little late.
    Replaced { disk: usize, from: Index },
    /// No disk of this voter was compared.
    Missing { voter: NodeId },
}

/// How the entries of two disks relate.
enum Relation {
    /// One has a prefix of the other's entries.
    Prefix,
    /// They differ, first at an index in this range.
    Differ(RangeInclusive<Index>),
    Unknown,
}

impl Comparison {
    /// Sorts disks into sides. Disks without entries belong to none.
    #[must_use]
    pub fn of(disks: &[DiskHistory]) -> Comparison {
        let mut order = Vec::from_iter((0..disks.len()).filter(|disk| !disks[*disk].is_empty()));
        order.sort_by_key(|disk| Reverse((disks[*disk].commit, disks[*disk].last)));

        // A disk begins a side unless it is known to agree with one that has committed more.
        let mut heads: Vec<usize> = Vec::new();
        for disk in order {
            if !heads.iter().any(|head| agree(&disks[*head], &disks[disk])) {
                heads.push(disk);
            }
        }

        let pairs = heads
            .iter()
            .flat_map(|one| heads.iter().map(move |other| (*one, *other)));
        let forks = pairs.filter_map(|(one, other)| fork(&disks[one], &disks[other]));
        let is_forked = heads.len() > 1;
        let sides = Vec::from_iter(heads.iter().map(|head| Side::of(disks, *head, is_forked)));
        Comparison {
            fork: forks.min_by_key(|range| *range.end()),
            doubts: doubts(disks, &heads, &sides),
            sides,
        }
    }

    #[must_use]
    pub fn verdict(&self) -> Verdict {
        match self.fork {
            Some(_) => Verdict::Conflict,
            None if self.sides.len() > 1 => Verdict::CannotTell,
            None if self.sides.iter().any(|side| side.missing.is_some()) => Verdict::EntryMissing,
            None => Verdict::OneHistory,
        }
    }
}

impl Side {
    /// Collects the side of `head`, which has its most committed entries.
    fn of(disks: &[DiskHistory], head: usize, is_forked: bool) -> Side {
        let commit = disks[head].commit;
        let belongs = |disk: &usize| !disks[*disk].is_empty() && agree(&disks[head], &disks[*disk]);
        let members = Vec::from_iter((0..disks.len()).filter(belongs));
        let is_complete = |disk: usize| disks[disk].has_same(&disks[head], commit) == Some(true);

        // As in an election, the later last entry wins.
        let complete = members.iter().copied().filter(|disk| is_complete(*disk));
        let most_complete = complete.max_by_key(|disk| (disks[*disk].last, *disk == head));
        let most_complete = most_complete.unwrap_or(head);

        // A voter without a compared disk may be on any side, but without a fork it is on this one.
        let membership = &disks[most_complete].membership;
        let disk_of = |voter| {
            members
                .iter()
                .copied()
                .find(|disk| disks[*disk].has_vote(voter, membership))
        };
        let is_unknown = |voter| disks.iter().all(|disk| disk.identity.node != voter);
        let votes = |voter| disk_of(voter).is_some() || (!is_forked && is_unknown(voter));
        let lags = |voter| disk_of(voter).is_some_and(|disk| !is_complete(disk));
        let quorum = membership.quorum();

        let is_missing = |reported: &ReportedEntry| {
            let mut disks = members.iter().map(|disk| &disks[*disk]);
            !disks.any(|disk| disk.has(reported.entry))
        };
        let lacked = members.iter().filter_map(|disk| disks[*disk].lacked);
        let missing = (lacked.filter(is_missing)).max_by_key(|reported| reported.entry);

        Side {
            missing,
            can_restart: missing.is_none() && quorum.is_quorum(votes) && !quorum.is_quorum(lags),
            disks: members,
            most_complete,
            commit,
        }
    }
}

/// Tells whether two disks are known to differ at most in entries that Raft may replace.
fn agree(one: &DiskHistory, other: &DiskHistory) -> bool {
    match relation(one, other) {
        Relation::Prefix => true,
        Relation::Differ(_) => {
            let committed = one.commit.min(other.commit);
            one.has_same(other, committed) == Some(true) && fork(one, other).is_none()
        }
        Relation::Unknown => false,
    }
}

/// Returns where two disks fork, if they can't both be of a cluster that has kept its data.
fn fork(one: &DiskHistory, other: &DiskHistory) -> Option<RangeInclusive<Index>> {
    let Relation::Differ(range) = relation(one, other) else {
        return None;
    };

    // A disk may lack a committed entry only while its log has nothing from the term that committed
    // it, or from a later one (Leader Completeness; Raft paper, section 5.4).
    let index = *range.end();
    let contradicts = |committed: &DiskHistory, lacking: &DiskHistory| {
        index <= committed.commit
            && (index <= lacking.commit || lacking.last.term >= committed.term)
    };
    (contradicts(one, other) || contradicts(other, one)).then_some(range)
}

fn relation(one: &DiskHistory, other: &DiskHistory) -> Relation {
    let common = one.last.index.min(other.last.index);
    match one.has_same(other, common) {
        Some(true) => return Relation::Prefix,
        None => return Relation::Unknown,
        Some(false) => {}
    }

    // A digest covers all earlier entries, so a binary search finds the first known difference.
    let mut before = Index::ZERO;
    let mut differs = common;
    while before.next() < differs {
        let middle = Index(before.0.midpoint(differs.0));
        if one.has_same(other, middle) == Some(false) {
            differs = middle;
        } else {
            before = middle;
        }
    }
    let is_exact = one.has_same(other, before) == Some(true);
    Relation::Differ(if is_exact { differs } else { Index(1) }..=differs)
}

/// Lists what the disks don't show. `heads` has the disk that begins each side.
fn doubts(disks: &[DiskHistory], heads: &[usize], sides: &[Side]) -> Vec<Doubt> {
    let mut doubts = Vec::new();
    for (place, &disk) in heads.iter().enumerate() {
        for &other in &heads[..place] {
            if fork(&disks[disk], &disks[other]).is_none() {
                doubts.push(Doubt::TooFarApart { disk, other });
            }
        }
    }
    for side in sides {
        let other = side.most_complete;
        let of_disks =
            side.disks
                .iter()
                .filter_map(|&disk| match relation(&disks[disk], &disks[other]) {
                    Relation::Prefix | Relation::Unknown => None,
                    Relation::Differ(range) => Some(Doubt::Replaced {
                        disk,
                        from: *range.end(),
                    }),
                });

        let mut voters = disks[other].membership.all_voters();
        voters.retain(|voter| disks.iter().all(|disk| disk.identity.node != *voter));
        let missing = voters.into_iter().map(|voter| Doubt::Missing { voter });
        for doubt in of_disks.chain(missing) {
            if !doubts.contains(&doubt) {
                doubts.push(doubt);
            }
        }
    }
    doubts
}
