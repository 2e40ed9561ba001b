//! How an append carries the proof of its leader's history.
//!
//! A host must keep working without knowing of proofs, so a proof travels in the one field that
//! every host delivers and none interprets: [`Envelope::cluster`](crate::Envelope::cluster). Other
//! messages name the founding there (`bootstrap/bootstrap_id.rs`). An append adds no byte:
//!
//! | bits | content |
//! |---|---|
//! | 48 to 63 | the complement of the bits that all foundings of this cluster have there |
//! | 16 to 47 | the low half of the digest |
//! | 0 to 15 | the same bits of the founding |

use crate::bootstrap::bootstrap_id::part_of;
use flotilla_types::ClusterId;

/// Identifies a leader's history up to one entry.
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

    /// Returns the identity of the leader's founding: `own` if it agrees with the proof, or else as
    /// much as the proof has of it.
    pub(crate) fn founding(self, own: Option<u64>) -> u64 {
        let agreeing = own.filter(|own| *own as u16 == self.founding);
        agreeing.unwrap_or(self.founding.into())
    }

    pub(crate) fn encode(self, cluster: ClusterId) -> ClusterId {
        ClusterId(marker(cluster) << 48 | u64::from(self.digest) << 16 | u64::from(self.founding))
    }

    /// Returns `None` if `name` is anything but a proof of this cluster.
    pub(crate) fn decode(name: ClusterId, cluster: ClusterId) -> Option<Proof> {
        let is_proof = name != cluster && name.0 >> 48 == marker(cluster);
        is_proof.then(|| Proof::new(name.0, name.0 >> 16))
    }
}

fn marker(cluster: ClusterId) -> u64 {
    !part_of(cluster) >> 48
}
