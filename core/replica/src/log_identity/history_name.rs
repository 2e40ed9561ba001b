//! What a message says about its sender's history, and how that is encoded.
//!
//! A message carries it as a [`HistoryTag`] of 64 bits, in the place of its cluster's ID:
//!
//! - `Unfounded` is the cluster's id.
//! - `Founding` is the founding's identity. Its lowest bit says whether it binds the sender.
//! - `Proof` has 16 bits with which no founding of this cluster begins, then the low 32 bits of the
//!   digest, and the low 16 of the founding.

use super::founding::{OF_CLUSTER, part_of};
use flotilla_types::ClusterId;
use serde::{Deserialize, Serialize};

/// The bit that is clear in every founding's identity.
pub(super) const BINDS: u64 = 1;

/// Identifies the cluster of a message's sender, and its history within that cluster. Only a server
/// of that cluster can decode it, so a host passes it on unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct HistoryTag(u64);

impl HistoryTag {
    /// Returns the tag of a server of `cluster` whose log has no founding yet.
    #[must_use]
    pub fn unfounded(cluster: ClusterId) -> HistoryTag {
        HistoryName::Unfounded.encode(cluster)
    }

    /// Returns the ID under which a server reports a tag that it can't decode. It is the ID of the
    /// sender's cluster only if the sender has no founding.
    pub(crate) fn foreign_cluster(self) -> ClusterId {
        ClusterId(self.0)
    }
}

/// What a [`HistoryTag`] says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HistoryName {
    /// The sender's log has no founding.
    Unfounded,
    /// The founding in the sender's log, which binds the sender once it is committed.
    Founding { id: u64, binds: bool },
    /// The leader's history up to the entry before an append.
    Proof(Proof),
}

impl HistoryName {
    pub(crate) fn encode(self, cluster: ClusterId) -> HistoryTag {
        match self {
            HistoryName::Unfounded => HistoryTag(cluster.0),
            HistoryName::Founding { id, binds } => HistoryTag(if binds { id | BINDS } else { id }),
            HistoryName::Proof(Proof { founding, digest }) => HistoryTag(
                proof_marker(cluster) << 48 | u64::from(digest) << 16 | u64::from(founding),
            ),
        }
    }

    /// Returns `None` if the tag is not of this cluster.
    pub(crate) fn decode(tag: HistoryTag, cluster: ClusterId) -> Option<HistoryName> {
        if tag.0 == cluster.0 {
            Some(HistoryName::Unfounded)
        } else if tag.0 & OF_CLUSTER == part_of(cluster) {
            Some(HistoryName::Founding {
                id: tag.0 & !BINDS,
                binds: tag.0 & BINDS != 0,
            })
        } else if tag.0 >> 48 == proof_marker(cluster) {
            Some(HistoryName::Proof(Proof::new(tag.0, tag.0 >> 16)))
        } else {
            None
        }
    }

    /// Returns the identity of the sender's founding. A proof has only a part of it, and stands for
    /// the receiver's founding `own` if it agrees with that.
    pub(crate) fn founding(self, own: Option<u64>) -> Option<u64> {
        match self {
            HistoryName::Unfounded => None,
            HistoryName::Founding { id, .. } => Some(id),
            HistoryName::Proof(proof) => {
                let agreeing = own.filter(|own| *own as u16 == proof.founding);
                agreeing.or(Some(proof.founding.into()))
            }
        }
    }

    /// Tells whether a founding binds the sender.
    pub(crate) fn is_bound(self) -> bool {
        match self {
            HistoryName::Unfounded => false,
            HistoryName::Founding { binds, .. } => binds,
            HistoryName::Proof(_) => true,
        }
    }
}

/// Identifies a leader's history up to one entry. See `consistency_check/history_proof.rs`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Proof {
    /// Enough of the founding's identity to report a second bootstrap as such. The digest covers
    /// all of it.
    founding: u16,
    digest: u32,
}

impl Proof {
    pub(crate) fn new(founding: u64, digest: u64) -> Proof {
        Proof {
            founding: founding as u16,
            digest: digest as u32,
        }
    }

    pub(crate) fn is_of(self, digest: u64) -> bool {
        self.digest == digest as u32
    }
}

fn proof_marker(cluster: ClusterId) -> u64 {
    !part_of(cluster) >> 48
}
