//! The recording of a cluster, as `flotilla record save` writes it and the page opens it.
//!
//! A replica is a function of its state and its inputs. So a recording has a [`Begin`] for each run of a server, and
//! then each [`Step`], with a digest of its effects that shows whether a replay does the same.
//!
//! The file is [`MAGIC`] and [frames](frame): a [`Header`], then [`Timed`] records in the order of one common clock, the
//! last of which is [`Record::End`]. All are in postcard's format.
//!
//! `checkpoint.rs` encodes a running replica, `scripts.rs` repeats scripts without their engine, and `notes.rs` has the
//! commands of clients.

mod checkpoint;
mod notes;
mod scripts;

pub use notes::{Note, words_digest};
pub use scripts::{RecordedScripts, ScriptRun};

use crate::{CacheOverrides, Config, Effects, Envelope, Input, Member, Replica, StartError};
use bytes::Bytes;
use flotilla_raft::Message;
use flotilla_storage::Disk;
use flotilla_types::{
    CalendarTime, ClusterId, Fingerprint, Incarnation, Instant, Level, Mutants, NodeId,
};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The last byte is the version of the format.
pub const MAGIC: &[u8; 9] = b"FLOTCLU\0\x01";

/// The largest recording that the page opens, counted with [`File::len`].
pub const MAX_PAGE_BYTES: u64 = 300_000_000;
pub const MAX_PAGE_SERVERS: u32 = 9;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    /// Of the program that saved the file.
    pub release: String,
    pub cluster: ClusterId,
    /// The highest number of a server.
    pub servers: u32,
    /// What the calendar showed at time 0.
    pub began: CalendarTime,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timed {
    /// Servers make their checkpoints at different times. All that happened before the last of them has time 0.
    pub time: Instant,
    pub node: NodeId,
    /// For each of [`Step::sent`], the microseconds until it arrived. `None` if no recorded step got it.
    pub delays: Vec<Option<u64>>,
    pub record: Record,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
}

/// One call of [`Replica::step_all`], or [notes](Step::notes).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// By the server's own clock.
    pub at: Instant,
    pub inputs: Vec<Input>,
    pub scripts: Vec<ScriptRun>,
    /// See [`digest`].
    pub digest: u32,
    /// The receivers and [keys](message_key) of its messages, after [`Effects::merge_acknowledgements`].
    pub sent: Vec<(NodeId, u32)>,
}

/// All that is needed to continue with the next step of a server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Begin {
    /// Of that server.
    pub release: String,
    /// See [`Config::named`] and [`CacheOverrides::named`].
    pub settings: Vec<(String, String)>,
    pub level: Level,
    pub cluster: ClusterId,
    pub node: NodeId,
    pub incarnation: Incarnation,
    pub voters: Vec<NodeId>,
    pub seed: u64,
    /// See [`Replica::checkpoint`]. `None` if the server starts from its files.
    pub checkpoint: Option<Bytes>,
    /// The start itself, without inputs. Of a checkpoint, only the time counts.
    pub step: Step,
    pub files: Vec<File>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    pub name: String,
    /// Zeros follow `bytes` up to here: a segment is prepared at its full size.
    pub len: u64,
    pub bytes: Bytes,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RecordingError {
    #[error("it is no file of `flotilla record save`")]
    NoRecording,
    #[error("it is compressed: unpack it first")]
    Compressed,
    #[error("it has only one server, from `--record`")]
    OneServer,
    #[error("a newer release wrote it: use that release or a later one")]
    Newer,
    #[error("it is damaged at byte {offset}")]
    Damaged { offset: u64 },
    #[error("it is cut short after {offset} bytes")]
    CutShort { offset: u64 },
}

/// Returns the header, and the offset of the first record.
///
/// # Errors
/// The file does not begin like a recording that this release reads.
pub fn header(file: &[u8]) -> Result<(Header, usize), RecordingError> {
    let [name @ .., own] = MAGIC;
    match (file.strip_prefix(name), file) {
        (Some([format, ..]), _) if format > own => Err(RecordingError::Newer),
        (Some([_, ..]), _) => {
            let (bytes, next) = frame_at(file, MAGIC.len())?;
            let offset = MAGIC.len() as u64;
            Ok((
                decode(bytes).ok_or(RecordingError::Damaged { offset })?,
                next,
            ))
        }
        (_, [0x1f, 0x8b, ..] | [0x28, 0xb5, 0x2f, 0xfd, ..] | [b'P', b'K', ..]) => {
            Err(RecordingError::Compressed)
        }
        _ if file.starts_with(b"FLOTREC") => Err(RecordingError::OneServer),
        _ => Err(RecordingError::NoRecording),
    }
}

/// Appends what `write` appends, behind its length and its CRC-32C as four little-endian bytes each.
pub fn frame(out: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
    let start = out.len() + 8;
    out.resize(start, 0);
    write(out);
    let head = [(out.len() - start) as u32, crc32c::crc32c(&out[start..])].map(u32::to_le_bytes);
    out[start - 8..start].copy_from_slice(head.as_flattened());
}

/// The content of the frame at `offset`, and the offset of the next one.
///
/// # Errors
/// The frame is incomplete, or has a wrong checksum.
pub fn frame_at(file: &[u8], offset: usize) -> Result<(&[u8], usize), RecordingError> {
    let cut_short = RecordingError::CutShort {
        offset: file.len() as u64,
    };
    let Some(([len, checksum], rest)) = file.get(offset..).and_then(frame_head) else {
        return Err(cut_short);
    };
    match rest.get(..len as usize) {
        None => Err(cut_short),
        Some(bytes) if len > 0 && crc32c::crc32c(bytes) == checksum => {
            Ok((bytes, offset + 8 + bytes.len()))
        }
        Some(_) => Err(RecordingError::Damaged {
            offset: offset as u64,
        }),
    }
}

fn frame_head(bytes: &[u8]) -> Option<([u32; 2], &[u8])> {
    let (len, rest) = bytes.split_first_chunk()?;
    let (checksum, rest) = rest.split_first_chunk()?;
    Some(([*len, *checksum].map(u32::from_le_bytes), rest))
}

pub fn encode(value: &impl Serialize, out: &mut Vec<u8>) {
    postcard::to_io(value, out).expect("a recording holds nothing that can't be encoded");
}

/// `None` also if bytes are left over.
#[must_use]
pub fn decode<T: DeserializeOwned>(mut bytes: &[u8]) -> Option<T> {
    take(&mut bytes).filter(|_| bytes.is_empty())
}

fn take<T: DeserializeOwned>(bytes: &mut &[u8]) -> Option<T> {
    let (value, rest) = postcard::take_from_bytes(bytes).ok()?;
    *bytes = rest;
    Some(value)
}

/// Of all that leaves the replica. Events don't count, because a replay builds more of them than a server.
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

/// The same for a message as a replica sends it and as it arrives, although a host may add data from its disk.
#[must_use]
pub fn message_key(envelope: &Envelope) -> u32 {
    let key = match &envelope.message {
        Message::AppendRequest(append) => {
            let is_empty = append.entries.is_empty() && append.to_read == 0;
            Fingerprint::of(&(
                append.term,
                append.round,
                append.previous.index,
                append.commit,
                is_empty,
            ))
        }
        Message::SnapshotRequest(piece) => {
            Fingerprint::of(&(piece.term, piece.round, piece.covers.index, piece.offset))
        }
        other => Fingerprint::of(other),
    };
    key as u32
}

/// See [`Step::sent`].
#[must_use]
pub fn sent(effects: &Effects) -> Vec<(NodeId, u32)> {
    let messages = &effects.messages;
    let is_merged = |at: usize| {
        messages
            .get(at + 1)
            .is_some_and(|next| next.includes(&messages[at]))
    };
    let left = (0..messages.len())
        .filter(|at| !is_merged(*at))
        .map(|at| &messages[at]);
    let all = left.chain(effects.reads.iter().map(|read| &read.envelope));
    all.map(|envelope| (envelope.to, message_key(envelope)))
        .collect()
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum BeginError {
    #[error("{0}")]
    Start(StartError),
    #[error("this release can't read its settings or its checkpoint")]
    Unreadable,
}

impl Begin {
    /// What [`encode`] would write before and after a checkpoint of `len` bytes, in the place of its own.
    #[must_use]
    pub fn around_checkpoint(&self, len: Option<u64>) -> [Vec<u8>; 2] {
        let (mut before, mut rest, mut after) = (Vec::new(), Vec::new(), Vec::new());
        encode(self, &mut before);
        encode(&(&self.checkpoint, &self.step, &self.files), &mut rest);
        before.truncate(before.len() - rest.len());
        encode(&len, &mut before);
        encode(&(&self.step, &self.files), &mut after);
        [before, after]
    }

    /// `None` if this release does not know the level or a setting, or refuses its value.
    #[must_use]
    pub fn config(&self) -> Option<Config> {
        self.all_settings().map(|(config, _)| config)
    }

    fn all_settings(&self) -> Option<(Config, CacheOverrides)> {
        let mut overrides = CacheOverrides::default();
        let mut config = Config {
            level: Level::new(self.level.number())?,
            ..Config::default()
        };
        for (path, value) in &self.settings {
            if overrides.add(path, value) {
                continue;
            }
            let (table, name) = path.split_once('.')?;
            let (_, settings) = config
                .tables()
                .into_iter()
                .find(|(known, _)| *known == table)?;
            settings.set(name, value).ok()?;
        }
        config.validate().ok().map(|()| (config, overrides))
    }

    /// The replica as it was. `disk` has [`Begin::files`], and `scripts` those of [`Begin::step`].
    ///
    /// # Errors
    /// It does not start, or its checkpoint can't be read.
    pub fn replica(
        &self,
        disk: &dyn Disk,
        scripts: &RecordedScripts,
        out: &mut Effects,
    ) -> Result<Replica, BeginError> {
        let (config, overrides) = self.all_settings().ok_or(BeginError::Unreadable)?;
        let config = Arc::new(config);
        let member = Member {
            cluster: self.cluster,
            node: self.node,
            incarnation: self.incarnation,
            voters: self.voters.clone(),
            mutants: Mutants::default(),
            snapshots_in_files: true,
        };
        let mut replica = match &self.checkpoint {
            Some(checkpoint) => Replica {
                overrides: overrides.into(),
                ..Replica::from_checkpoint(config, member, checkpoint)
                    .ok_or(BeginError::Unreadable)?
            },
            None => Replica::start_with_overrides(
                overrides,
                scripts.engine(),
                config,
                member,
                self.seed,
                disk,
                (self.step.at, out),
            )
            .map_err(BeginError::Start)?,
        };
        replica.use_scripts(scripts);
        Ok(replica)
    }
}

impl File {
    #[must_use]
    pub fn new(name: String, mut bytes: Bytes) -> File {
        let len = bytes.len() as u64;
        bytes.truncate(
            bytes
                .iter()
                .rposition(|byte| *byte != 0)
                .map_or(0, |last| last + 1),
        );
        File { name, len, bytes }
    }

    /// With its zeros. Check [`File::len`] first.
    #[must_use]
    pub fn content(&self) -> Bytes {
        let mut content = self.bytes.to_vec();
        content.resize(self.len as usize, 0);
        content.into()
    }
}

impl Replica {
    /// Does again what a recorded server did. `scripts` has those of the step. Returns whether the effects are the
    /// recorded ones.
    pub fn repeat(&mut self, step: &Step, scripts: &RecordedScripts, out: &mut Effects) -> bool {
        if step.notes().is_some() {
            return true;
        }
        if !step.scripts.is_empty() {
            self.use_scripts(scripts);
        }
        self.step_all(step.at, step.inputs.clone(), out);
        digest(out) == step.digest
    }

    pub fn use_scripts(&mut self, scripts: &RecordedScripts) {
        self.scripts = scripts.engine();
    }
}

impl Step {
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
            Some(Input::Durable(_) | Input::WriteFailed { .. } | Input::ReadFailed(_)) => {
                "a report of its disk".into()
            }
            Some(Input::Operator(_)) => "an operator's command".into(),
            Some(Input::Model(_)) => "an answer of the model".into(),
        };
        match inputs.count() {
            0 => first,
            more => format!("{first}, and {more} more"),
        }
    }
}
