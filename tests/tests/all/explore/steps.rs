//! The steps that single servers have taken so far.
//!
//! A cluster has far more states than its servers have, so most steps are looked up. This also
//! tests the digest, which can't see private fields: a server that has reached a known digest by
//! another step does the work again, and must get the same result.

use super::cluster::Packet;
use super::digest::{self, Clocks};
use super::server::{Server, StepOutput};
use flotilla_core::types::Fingerprint;
use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Arc, Mutex};

/// A server after a step, and what came out of it.
pub struct Step {
    pub server: Arc<Server>,
    pub digest: u64,
    pub sent: Vec<Packet>,
    pub output: StepOutput,
}

impl Step {
    pub fn new(server: Server, mut output: StepOutput, clocks: Clocks) -> Step {
        let messages = output.messages.drain(..);
        let of_raft = messages.filter(|envelope| !envelope.message.is_status());
        Step {
            digest: digest::of(&server, clocks),
            server: Arc::new(server),
            sent: of_raft.map(|sent| Packet::new(sent, clocks)).collect(),
            output,
        }
    }

    fn has_result_of(&self, other: &Step) -> bool {
        self.digest == other.digest
            && self.sent == other.sent
            && self.output.answers == other.output.answers
            && self.output.broken == other.output.broken
    }
}

struct KnownStep {
    step: Arc<Step>,
    taken_by: Vec<Arc<Server>>,
}

#[derive(Default)]
pub struct Steps(Mutex<HashMap<u64, KnownStep>>);

impl Steps {
    /// Looks up a step, or computes it with `work`. `key` has the server's digest, and all that
    /// `work` gives to the server. Returns `None` if the same key has led to another result before.
    pub fn take(
        &self,
        server: &Arc<Server>,
        key: impl Hash,
        work: impl Fn() -> Step,
    ) -> Option<Arc<Step>> {
        let mut steps = self.0.lock().expect("a step catches its panics");
        let known = steps.entry(Fingerprint::of(&key));
        let known = known.or_insert_with(|| KnownStep {
            step: Arc::new(work()),
            taken_by: vec![Arc::clone(server)],
        });
        if !known.taken_by.iter().any(|by| Arc::ptr_eq(by, server)) {
            if !work().has_result_of(&known.step) {
                return None;
            }
            known.taken_by.push(Arc::clone(server));
        }
        Some(Arc::clone(&known.step))
    }
}
