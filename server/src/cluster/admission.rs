//! Which other servers must prove that they know a password, and which have failed to.

use crate::security::passwords::Passwords;
use crate::system::lock;
use flotilla_types::{Level, NodeId};
use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// The level from which a certificate alone no longer admits a server. Release 0.10.0 can't prove
/// anything, so a rolling upgrade needs unproven connections until then.
const PROOF_LEVEL: Level = Level::ELEVEN;

#[derive(Default)]
pub struct Admission {
    pub(super) passwords: Passwords,
    /// Whether a certificate still suffices. It does not until the server knows its level.
    trusts_certificates: AtomicBool,
    without_common_password: Mutex<BTreeSet<NodeId>>,
}

impl Admission {
    pub fn new(passwords: Passwords) -> Admission {
        Admission {
            passwords,
            ..Admission::default()
        }
    }

    /// Notes the level at which the server starts, and whether peers must show a certificate.
    pub fn start_at(&self, level: Level, has_tls: bool) {
        let trusts = has_tls && level < PROOF_LEVEL;
        self.trusts_certificates.store(trusts, Ordering::Relaxed);
    }

    /// Notes that the cluster has at least the level with this number, which this release may lack.
    pub fn on_level(&self, level: u8) {
        if level >= PROOF_LEVEL.number() {
            self.trusts_certificates.store(false, Ordering::Relaxed);
        }
    }

    /// Tells whether a connection without a proof must be refused, or closed.
    pub fn needs_proof(&self) -> bool {
        self.passwords.are_set() && !self.trusts_certificates.load(Ordering::Relaxed)
    }

    /// Records whether the latest attempt to reach `node` failed for lack of a common password.
    pub(super) fn note_proof(&self, node: NodeId, is_refused: bool) {
        let mut failed = lock(&self.without_common_password);
        if is_refused {
            failed.insert(node);
        } else {
            failed.remove(&node);
        }
    }

    pub fn without_common_password(&self) -> Vec<NodeId> {
        Vec::from_iter(lock(&self.without_common_password).iter().copied())
    }
}
