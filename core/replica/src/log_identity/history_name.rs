//! What a message says about its sender's history, and how that is encoded in
//! [`Envelope::cluster`](crate::Envelope::cluster), which every host passes on unchanged.
//!
//! - `Unfounded` is the cluster's id.
//! - `Founding` is the founding's identity. Its lowest bit says whether it binds the sender.
//! - `Proof` has 16 bits with which no founding of this cluster begins, then the low 32 bits of the
//!   digest, and the low 16 of the founding.

use super::founding::{OF_CLUSTER, part_of};
use flotilla_types::ClusterId;

/// The bit that is clear in every founding's identity.
pub(super) const BINDS: u64 = 1;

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
    pub(crate) fn encode(self, cluster: ClusterId) -> ClusterId {
        match self {
            HistoryName::Unfounded => cluster,
            HistoryName::Founding { id, binds } => ClusterId(if binds { id | BINDS } else { id }),
            HistoryName::Proof(Proof { founding, digest }) => ClusterId(
                proof_marker(cluster) << 48 | u64::from(digest) << 16 | u64::from(founding),
            ),
        }
    }

    /// Returns `None` if the name is not of this cluster.
    pub(crate) fn decode(name: ClusterId, cluster: ClusterId) -> Option<HistoryName> {
        if name == cluster {
            Some(HistoryName::Unfounded)
        } else if name.0 & OF_CLUSTER == part_of(cluster) {
            Some(HistoryName::Founding {
                id: name.0 & !BINDS,
                binds: name.0 & BINDS != 0,
            })
        } else if name.0 >> 48 == proof_marker(cluster) {
            Some(HistoryName::Proof(Proof::new(name.0, name.0 >> 16)))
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
