//! Recordings, with the inputs and effects of release 0.3.0. These types keep the released
//! interface, and only convert to the *open* ones of `recording/records.rs`, which may still grow.

use super::{Effects, Input};
use crate::internal::{self as open};
use crate::recording::{BeginError, File, RecordedScripts, ScriptRun};
use crate::{Config, Replica};
use bytes::Bytes;
use flotilla_storage::Disk;
use flotilla_types::internal::Convert;
use flotilla_types::{ClusterId, Incarnation, Instant, Level, NodeId, released};
use serde::{Deserialize, Serialize};

released! {
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    pub struct Timed from open::recording::Timed;

    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    pub enum Record from open::recording::Record;
    to_released {
        open::recording::Record::Notes { at, encoded } => Record::Step(Step::of_notes(at, encoded)),
    }
    to_open {
        Record::Step(step) => open::recording::Record::of_stored_step(step.into()),
    }

    /// One call of [`Replica::step_all`], or [notes](Step::notes).
    #[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
    pub struct Step from open::recording::Step;

    /// All that is needed to continue with the next step of a server.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    pub struct Begin from open::recording::Begin;
}

/// Returns a hash of all that leaves the replica. Events don't count, because a replay builds more
/// of them than a server.
#[must_use]
pub fn digest(effects: &Effects) -> u32 {
    open::recording::digest(&effects.clone().into())
}

/// See [`Step::sent`].
#[must_use]
pub fn sent(effects: &Effects) -> Vec<(NodeId, u32)> {
    open::recording::sent(&effects.clone().into())
}

impl Step {
    /// Wraps notes in a step. `encoded` has one [encoded](crate::recording::encode) note after the
    /// other.
    #[must_use]
    pub fn of_notes(at: Instant, encoded: Bytes) -> Step {
        open::recording::Step::storing_notes(at, encoded)
            .convert()
            .expect("it has no inputs")
    }

    /// Returns the notes that this step wraps, or `None` for a step of a replica.
    #[must_use]
    pub fn notes(&self) -> Option<&Bytes> {
        if !self.inputs.is_empty() {
            return None;
        }
        self.scripts.first()?.carried()
    }

    /// Its inputs in a few words, like `a message from n2, and 3 more inputs`.
    #[must_use]
    pub fn inputs_in_words(&self) -> String {
        open::recording::Step::from(self.clone()).inputs_in_words()
    }
}

impl Begin {
    /// Returns the bytes that [`encode`](crate::recording::encode) would write before and after a
    /// checkpoint of `len` bytes, so that a host can write the checkpoint itself in pieces.
    #[must_use]
    pub fn around_checkpoint(&self, len: Option<u64>) -> [Vec<u8>; 2] {
        self.to_open().around_checkpoint(len)
    }

    /// Returns the recorded settings, or `None` if this release does not know the level or a
    /// setting, or refuses its value.
    #[must_use]
    pub fn config(&self) -> Option<Config> {
        self.to_open().config()
    }

    /// Rebuilds the replica as it was. `disk` has [`Begin::files`], and `scripts` those of
    /// [`Begin::step`].
    ///
    /// # Errors
    /// It does not start, or its checkpoint can't be read.
    pub fn replica(
        &self,
        disk: &dyn Disk,
        scripts: &RecordedScripts,
        out: &mut Effects,
    ) -> Result<Replica, BeginError> {
        out.fill(|out| self.to_open().replica(disk, scripts, out))
    }

    fn to_open(&self) -> open::recording::Begin {
        self.clone().into()
    }
}

impl Replica {
    /// Does again what a recorded server did. `scripts` has those of the step. Returns whether the
    /// effects are the recorded ones.
    pub fn repeat(&mut self, step: &Step, scripts: &RecordedScripts, out: &mut Effects) -> bool {
        step.notes().is_some()
            || out.fill(|out| self.repeat_step(&step.clone().into(), scripts, out))
    }
}
