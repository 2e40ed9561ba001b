//! Whether a server with an empty directory may bootstrap a cluster, and who the first voters are.
//!
//! It may do so once every server that its settings list has reported an empty log. Whatever an
//! earlier life of this server helped to commit is also in another log, unless a majority has lost
//! its data. If any server has entries, this one joins as a server that has lost its data, or as a
//! future member.
//!
//! All of this comes before the first entry. `log_identity/founding.rs` continues from there.
//! `restore.rs` bootstraps from a backup instead, and `seed_log.rs` from a scenario's log.
//! `roll_call.rs` checks a directory that an operator has prepared with `init` or `restore`.

pub(crate) mod restore;
pub(crate) mod roll_call;
pub(crate) mod seed_log;

use crate::monitoring::peer_report::PeerReport;
use flotilla_storage::{is_snapshot_file, is_stop_record, segment_sequence};
use flotilla_types::{Index, NodeId};
use std::collections::BTreeSet;

/// A server without data that waits for the reports of the others.
#[derive(Clone, Debug)]
pub struct Bootstrap {
    missing: BTreeSet<NodeId>,
    cluster_exists: bool,
}

impl Bootstrap {
    /// Whether a file of this name shows that its server has run. Files like `.keep` don't.
    #[must_use]
    pub fn is_data(name: &str) -> bool {
        segment_sequence(name).is_some()
            || is_snapshot_file(name)
            || is_stop_record(name)
            || name.contains(".quarantine")
            || name.starts_with("superseded")
            || name.starts_with("diverged")
    }

    #[must_use]
    pub fn new(own: NodeId, listed: impl IntoIterator<Item = NodeId>) -> Bootstrap {
        Bootstrap {
            missing: listed.into_iter().filter(|node| *node != own).collect(),
            cluster_exists: false,
        }
    }

    pub fn on_report(&mut self, from: NodeId, report: &PeerReport) {
        self.cluster_exists |= report.has_entries();
        self.missing.remove(&from);
    }

    /// The listed servers that have not reported.
    pub fn missing(&self) -> impl Iterator<Item = NodeId> {
        self.missing.iter().copied()
    }

    /// Tells whether the cluster is new, or returns `None` while reports are missing. Only in a new
    /// cluster may the server start as [`Incarnation::FIRST`](flotilla_types::Incarnation::FIRST).
    #[must_use]
    pub fn is_new_cluster(&self) -> Option<bool> {
        if self.cluster_exists {
            Some(false)
        } else {
            self.missing.is_empty().then_some(true)
        }
    }
}

/// How many servers bootstrapped the cluster. Until a log or a snapshot says otherwise, they are
/// its members. With another number, servers would disagree on what a majority is. So the first
/// start decides, and the host stores the number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(alias = "bootstrap")]
pub struct Founders(u32);

impl Founders {
    #[must_use]
    pub fn new(count: u32) -> Founders {
        Founders(count)
    }

    /// Reads a stored number.
    #[must_use]
    pub fn parse(text: &str) -> Option<Founders> {
        let count = text.parse().ok();
        count
            .filter(|count| (1..=1_000).contains(count))
            .map(Founders)
    }

    #[must_use]
    pub fn count(self) -> u32 {
        self.0
    }

    /// Returns the founders' IDs, for [`Member::voters`](crate::Member::voters).
    #[must_use]
    pub fn voters(self) -> Vec<NodeId> {
        (1..=self.0).map(NodeId).collect()
    }

    /// Whether a list of so many servers has all founders. It may have grown since the founding.
    #[must_use]
    pub fn are_among(self, listed: usize) -> bool {
        self.0 as usize <= listed
    }

    /// Returns another server's number of founders if it must replace this one. A server whose log
    /// is empty has its number only from its list, so a server with entries knows better. The host
    /// then passes no further message to the replica, stores the number, and starts the server
    /// again.
    #[must_use]
    pub fn corrected_by(self, report: &PeerReport, own_last: Index) -> Option<Founders> {
        let knows_better = own_last == Index::ZERO && report.has_entries();
        if !knows_better || report.founders == self.0 {
            return None;
        }
        Some(Founders(report.founders))
    }
}

#[cfg(test)]
mod tests {
    use super::{Bootstrap, Founders, PeerReport};
    use flotilla_types::{Index, NodeId};

    fn report(last: u64) -> PeerReport {
        PeerReport {
            last: Index(last),
            founders: 3,
            ..PeerReport::default()
        }
    }

    fn first_of(listed: u32) -> Bootstrap {
        Bootstrap::new(NodeId(1), (1..=listed).map(NodeId))
    }

    #[test]
    fn a_cluster_is_new_once_every_listed_server_is_empty() {
        assert_eq!(first_of(1).is_new_cluster(), Some(true));
        let mut bootstrap = first_of(3);
        for from in [2, 2, 4] {
            bootstrap.on_report(NodeId(from), &report(0));
            assert_eq!(bootstrap.is_new_cluster(), None);
        }
        assert!(bootstrap.missing().eq([NodeId(3)]));
        bootstrap.on_report(NodeId(3), &report(0));
        assert_eq!(bootstrap.is_new_cluster(), Some(true));
    }

    #[test]
    fn one_server_with_entries_shows_that_the_cluster_exists() {
        let mut bootstrap = first_of(3);
        bootstrap.on_report(NodeId(2), &report(1));
        assert_eq!(bootstrap.is_new_cluster(), Some(false));
        bootstrap.on_report(NodeId(2), &report(0));
        bootstrap.on_report(NodeId(3), &report(0));
        assert_eq!(bootstrap.is_new_cluster(), Some(false));
    }

    #[test]
    fn only_a_server_without_entries_takes_the_founders_of_one_with_entries() {
        let corrected = |count, own_last, their_last| {
            Founders::new(count).corrected_by(&report(their_last), Index(own_last))
        };
        assert_eq!(corrected(5, 0, 1), Some(Founders::new(3)));
        assert_eq!(corrected(3, 0, 1), None);
        assert_eq!(corrected(5, 1, 1), None);
        assert_eq!(corrected(5, 0, 0), None);
    }

    #[test]
    fn stored_founders_are_a_possible_number_and_all_listed() {
        for text in ["", "0", "1001", "three"] {
            assert_eq!(Founders::parse(text), None, "{text}");
        }
        let three = Founders::parse("3").unwrap();
        assert_eq!(three.voters(), [1, 2, 3].map(NodeId));
        assert_eq!([2, 3, 4].map(|n| three.are_among(n)), [false, true, true]);
    }
}
