//! The records of a recording, and how a replica repeats them.

use super::{
    BeginError, Changes, File, NamedSetup, RecordedScripts, ScriptRun, decode_checkpoint, encode,
    message_key,
};
use crate::{Config, Effects, Input, Member, Replica, Setup};
use bytes::Bytes;
use flotilla_storage::Disk;
use flotilla_types::{ClusterId, Fingerprint, Incarnation, Instant, Level, Mutants, NodeId};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A record, with its server and its time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timed {
    /// The time on the recording's common clock. Servers make their checkpoints at different
    /// times. All that happened before the last of them has time 0.
    pub time: Instant,
    pub node: NodeId,
    /// For each of [`Step::sent`], the microseconds until it arrived. `None` if no recorded
    /// step got it.
    pub delays: Vec<Option<u64>>,
    pub record: Record,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Record {
    Step(Step),
    Begin(Box<Begin>),
    /// The process has ended, unless the replica had stopped itself.
    Killed,
    /// What the server did from here on was not recorded.
    Missing,
    Paused,
    Resumed,
    End,
    /// One [encoded](encode) [`Note`](super::Note) after the other.
    Notes {
        /// The time by the server's own clock.
        at: Instant,
        encoded: Bytes,
    },
}

/// One call of [`Replica::step_all`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// The time by the server's own clock.
    pub at: Instant,
    pub inputs: Vec<Input>,
    pub scripts: Vec<ScriptRun>,
    /// See [`digest`](crate::recording::digest).
    pub digest: u32,
    /// The receivers and [keys](crate::recording::message_key) of its messages, after
    /// [`Effects::merge_acknowledgements`].
    pub sent: Vec<(NodeId, u32)>,
    /// `None` in a [`Begin`], and in the steps of old recordings. `codec.rs` encodes it.
    #[serde(skip)]
    pub changes: Option<Changes>,
}

/// All that is needed to continue with the next step of a server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Begin {
    /// The release that the server runs.
    pub release: String,
    /// See [`NamedSetup::named`].
    pub settings: Vec<(String, String)>,
    pub level: Level,
    pub cluster: ClusterId,
    pub node: NodeId,
    pub incarnation: Incarnation,
    pub voters: Vec<NodeId>,
    pub seed: u64,
    /// See [`encode_checkpoint`](super::encode_checkpoint). `None` if the server starts from its
    /// files.
    pub checkpoint: Option<Bytes>,
    /// The start itself, without inputs. Of a checkpoint, only the time counts.
    pub step: Step,
    pub files: Vec<File>,
}

/// Returns a hash of all that leaves the replica. Events don't count, because a replay builds more
/// of them than a server.
#[must_use]
pub fn digest(effects: &Effects) -> u32 {
    let Effects {
        messages,
        reads,
        writes,
        answers,
        questions,
        events: _,
        discarded: _,
    } = effects;
    Fingerprint::of(&(messages, reads, writes, answers, questions)) as u32
}

/// See [`Step::sent`].
#[must_use]
pub fn sent(effects: &Effects) -> Vec<(NodeId, u32)> {
    let messages = &effects.messages;
    let is_merged = |index: usize| {
        messages
            .get(index + 1)
            .is_some_and(|next| next.includes(&messages[index]))
    };

    let unmerged = (0..messages.len())
        .filter(|index| !is_merged(*index))
        .map(|index| &messages[index]);
    let envelopes = unmerged.chain(effects.reads.iter().map(|read| &read.envelope));
    envelopes
        .map(|envelope| (envelope.to, message_key(envelope)))
        .collect()
}

impl Record {
    /// Returns the call of the replica that this record has, if any.
    #[must_use]
    pub fn step(&self) -> Option<&Step> {
        match self {
            Record::Step(step) => Some(step),
            Record::Begin(begin) => Some(&begin.step),
            _ => None,
        }
    }
}

impl Begin {
    /// Returns the bytes that [`encode`] would write before and after a checkpoint of `len` bytes,
    /// so that a host can write the checkpoint itself in pieces.
    #[must_use]
    pub fn around_checkpoint(&self, len: Option<u64>) -> [Vec<u8>; 2] {
        let mut before = Vec::new();
        let mut rest = Vec::new();
        let mut after = Vec::new();
        // Encode everything, and cut off the last three fields to keep those before the checkpoint.
        encode(self, &mut before);
        encode(&(&self.checkpoint, &self.step, &self.files), &mut rest);
        before.truncate(before.len() - rest.len());
        encode(&len, &mut before);
        encode(&(&self.step, &self.files), &mut after);
        [before, after]
    }

    /// Returns the recorded settings, or `None` if this release does not know the level or a
    /// setting, or refuses its value.
    #[must_use]
    pub fn config(&self) -> Option<Config> {
        self.all_settings().map(|recorded| recorded.config)
    }

    fn all_settings(&self) -> Option<NamedSetup> {
        let config = Config {
            level: Level::new(self.level.number())?,
            ..Config::default()
        };
        let named = self.settings.iter();
        NamedSetup::read(config, named.map(|(path, value)| (&**path, &**value)))
    }

    pub(super) fn member(&self) -> Member {
        Member {
            cluster: self.cluster,
            node: self.node,
            incarnation: self.incarnation,
            voters: self.voters.clone(),
            mutants: Mutants::default(),
            snapshots_in_files: true,
        }
    }

    /// Rebuilds the replica as it was. `disk` has [`Begin::files`], and `scripts` those of
    /// [`Begin::step`].
    ///
    /// # Errors
    /// It does not start, or its checkpoint is corrupt or of another release.
    pub fn replica(
        &self,
        disk: &dyn Disk,
        scripts: &RecordedScripts,
        out: &mut Effects,
    ) -> Result<Replica, BeginError> {
        let NamedSetup {
            config,
            overrides,
            listed,
        } = self.all_settings().ok_or(BeginError::Unreadable)?;
        let setup = Setup {
            scripts: scripts.engine(),
            overrides,
            listed,
            ..Setup::new(Arc::new(config), self.member(), self.seed)
        };

        match &self.checkpoint {
            Some(_) if self.release != env!("CARGO_PKG_VERSION") => Err(BeginError::Unreadable),
            Some(checkpoint) => decode_checkpoint(setup, checkpoint).ok_or(BeginError::Unreadable),
            None => Replica::start_from(setup, disk, self.step.at, out).map_err(BeginError::Start),
        }
    }
}

impl Step {
    /// Does again what a recorded server did. `scripts` has those of the step. Returns whether the
    /// effects are the recorded ones.
    pub fn repeat(
        &self,
        replica: &mut Replica,
        scripts: &RecordedScripts,
        out: &mut Effects,
    ) -> bool {
        if !self.scripts.is_empty() {
            replica.set_script_engine(scripts.engine());
        }
        replica.step_all(self.at, self.inputs.clone(), out);
        digest(out) == self.digest
    }

    /// Its inputs in a few words, like `a message from n2, and 3 more inputs`.
    #[must_use]
    pub fn inputs_in_words(&self) -> String {
        let mut inputs = self
            .inputs
            .iter()
            .filter(|input| !matches!(input, Input::Calendar(_)));
        let first = match inputs.next() {
            None => "its start".into(),
            Some(Input::Message(envelope)) => format!("a message from {}", envelope.from),
            Some(Input::Request(request)) => format!("a request of {}", request.client),
            Some(Input::Deadline | Input::Calendar(_)) => "its timer".into(),
            Some(
                Input::Durable(_)
                | Input::WriteFailed { .. }
                | Input::ReadFailed(_)
                | Input::SnapshotUnreadable { .. },
            ) => "a report of its disk".into(),
            Some(Input::PeerProgress { from, .. } | Input::PeerBusy { from }) => {
                format!("a report of {from}")
            }
            Some(Input::LowDiskSpace) => "a report of low disk space".into(),
            Some(Input::Operator(_)) => "an operator's command".into(),
            Some(Input::Model(_)) => "an answer of the model".into(),
        };
        match inputs.count() {
            0 => first,
            more => format!("{first}, and {more} more"),
        }
    }
}
