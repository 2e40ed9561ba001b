//! Recordings of a replica: everything that it started with, and the inputs of each step with its
//! time.
//!
//! The core draws on nothing else, so [`Recording::replay`] gets the same effects. After each step
//! the file has a digest of them, which shows whether that is so.
//!
//! A later release may have other effects. It then follows the steps without repeating them, with
//! [`Recording::observe`].
//!
//! A recording is [`MAGIC`], then frames: a length of eight little-endian bytes, and values in
//! postcard's format. The first frame has a [`Start`], the release, the level of a new cluster and
//! all settings by name, since those after release 0.1.0 have no position. Each other one has a
//! [`Step`], and from format 6 on its [`Changes`]. A server that was killed leaves the last one
//! unfinished.

use crate::system::background_writer::BackgroundWriter;
use flotilla_raft::EventLevel;
use flotilla_replica::recording::{
    ChangeTracker, Changes, Evidence, Files, NamedSetup, ObservedServer, digest,
};
use flotilla_replica::{
    CacheOverrides, Config, Effects, Input, Member, Replica, Setup, StartError,
};
use flotilla_storage::{Disk, DiskError};
use flotilla_types::{ClusterId, Incarnation, Instant, Mutants, NodeId};
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;
use std::sync::Arc;

/// The last byte is the version of the format.
const MAGIC: &[u8; 9] = b"FLOTREC\0\x06";

/// The oldest format, that of release 0.1.0. It has no level, and fewer kinds of inputs.
const FIRST_FORMAT: u8 = 4;

/// The release that is assumed for a recording that names none.
const FIRST_RELEASE: &str = "0.1.0";

/// The limit of the writer's queue. It is large, because a full queue ends the recording.
const MAX_QUEUED_BYTES: usize = 256 << 20;

/// What [`Replica::start`] got.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Start {
    pub config: Config,
    pub cluster: ClusterId,
    pub node: NodeId,
    pub incarnation: Incarnation,
    pub voters: Vec<NodeId>,
    pub seed: u64,
    pub at: Instant,
    pub events: EventLevel,
    /// The files in the data directory. Empty unless this is a recording.
    pub files: Files,
    /// See [`Setup::listed`]. It is stored by name.
    #[serde(skip)]
    pub listed: Vec<NodeId>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Step<T> {
    at: Instant,
    inputs: T,
    /// The [`digest`] of the step's effects. Formats 4 and 5 have another one, which never matches.
    effects: u64,
}

impl Start {
    #[must_use]
    pub fn member(&self) -> Member {
        Member {
            cluster: self.cluster,
            node: self.node,
            incarnation: self.incarnation,
            voters: self.voters.clone(),
            mutants: Mutants::default(),
            snapshots_in_files: true,
        }
    }

    /// Returns a replica's setup with Lua.
    pub(crate) fn setup(&self, overrides: &CacheOverrides) -> Setup {
        Setup {
            scripts: Some(Arc::new(flotilla_lua::Lua)),
            overrides: overrides.clone(),
            listed: self.listed.clone(),
            ..Setup::new(Arc::new(self.config.clone()), self.member(), self.seed)
        }
    }

    /// Returns the settings that a recording stores by name.
    pub(crate) fn named(&self, overrides: &CacheOverrides) -> Vec<(String, String)> {
        let setup = NamedSetup {
            config: self.config.clone(),
            overrides: overrides.clone(),
            listed: self.listed.clone(),
        };
        setup.named()
    }

    pub(crate) fn replica_with(
        &self,
        setup: Setup,
        disk: &dyn Disk,
        out: &mut Effects,
    ) -> Result<Replica, StartError> {
        let replica = Replica::start_from(setup, disk, self.at, out)?;
        Ok(replica.with_event_level(self.events))
    }

    /// Adds the files of the disk, for a recording.
    pub(crate) fn add_files(&mut self, disk: &dyn Disk) -> Result<(), DiskError> {
        self.files = Files::read_from(disk)?;
        Ok(())
    }
}

/// Writes a recording. After a failure it writes nothing more.
#[derive(Debug)]
pub struct Recorder {
    file: Option<BufWriter<File>>,
}

impl Recorder {
    /// Creates a recording. Fails if the file exists: it may be an earlier recording.
    pub fn create(path: &Path, start: &Start, overrides: &CacheOverrides) -> io::Result<Recorder> {
        let mut file =
            BufWriter::with_capacity(1 << 20, crate::system::files::create_private(path)?);
        file.write_all(MAGIC)?;
        let named = start.named(overrides);
        write(
            &mut file,
            &(start, env!("CARGO_PKG_VERSION"), start.config.level, named),
        )?;
        Ok(Recorder { file: Some(file) })
    }

    pub fn flush(&mut self) {
        self.attempt(BufWriter::flush);
    }

    fn attempt(&mut self, action: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>) {
        let result = self.file.as_mut().map_or(Ok(()), action);
        if let Err(error) = result {
            tracing::error!(%error, event = "recording-stopped", "recording stopped");
            self.file = None;
        }
    }
}

/// A [`Recorder`] on a thread of its own. The file has no checkpoints, so it ends where a step is
/// dropped.
pub(crate) struct QueuedRecorder {
    queue: BackgroundWriter<Vec<u8>>,
    /// The frames since the last flush. `None` once the recording has ended.
    frames: Option<Vec<u8>>,
    changes: ChangeTracker,
}

impl QueuedRecorder {
    pub fn start(mut recorder: Recorder) -> io::Result<QueuedRecorder> {
        recorder.flush();
        let queue = BackgroundWriter::start("record", MAX_QUEUED_BYTES, move |frames: Vec<u8>| {
            recorder.attempt(|file| file.write_all(&frames));
            recorder.flush();
        })?;
        Ok(QueuedRecorder {
            queue,
            frames: Some(Vec::new()),
            changes: ChangeTracker::default(),
        })
    }

    /// Adds the step that `replica` has just taken.
    pub fn add_step(
        &mut self,
        at: Instant,
        inputs: &[Input],
        effects: &Effects,
        replica: &Replica,
    ) {
        if let Some(frames) = &mut self.frames {
            let effects = digest(effects).into();
            let step = Step {
                at,
                inputs,
                effects,
            };
            let changes = self.changes.changes(replica);
            write(frames, &(step, changes)).expect("every step can be encoded");
        }
    }

    pub fn flush(&mut self) {
        let Some(frames) = self.frames.take_if(|frames| !frames.is_empty()) else {
            return;
        };
        if self.queue.is_full() {
            return tracing::error!(
                event = "recording-stopped",
                "recording stopped: its disk is blocked or too slow"
            );
        }
        self.queue.push(frames.capacity(), frames);
        self.frames = Some(Vec::new());
    }
}

impl Drop for QueuedRecorder {
    fn drop(&mut self) {
        self.flush();
        if !self.queue.mark().wait() {
            tracing::error!(
                event = "recording-truncated",
                "recording truncated: its disk is blocked or too slow"
            );
        }
    }
}

fn write(file: &mut impl Write, value: &impl Serialize) -> io::Result<()> {
    let bytes = postcard::to_vec(value).map_err(io::Error::other)?;
    // The length has 64 bits, because the first frame holds all files of the server.
    let len = bytes.len() as u64;
    file.write_all(&len.to_le_bytes())?;
    file.write_all(&bytes)
}

#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    #[error("the server does not start: {0}")]
    Start(StartError),
    #[error("step {number} at {at} has different effects than in the recording")]
    Different { number: u64, at: Instant },
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("it is not a recording of any release")]
    NoRecording,
    #[error("a newer release wrote it: replay it with that release or a later one")]
    Newer,
    #[error("its header is corrupt or truncated")]
    DamagedStart,
    #[error("step {number} is corrupt")]
    DamagedStep { number: u64 },
}

/// A recording in which every step can be read.
#[derive(Debug)]
pub struct Recording<'a> {
    release: &'a str,
    start: Start,
    overrides: CacheOverrides,
    /// The steps, still encoded, because decoded steps take several times the memory.
    frames: &'a [u8],
    steps: u64,
}

impl<'a> Recording<'a> {
    pub fn read(file: &'a [u8]) -> Result<Recording<'a>, ReadError> {
        let [name @ .., own] = MAGIC;
        let mut frames = match file.strip_prefix(name) {
            Some([format, frames @ ..]) if (FIRST_FORMAT..=*own).contains(format) => frames,
            Some([format, ..]) if format > own => return Err(ReadError::Newer),
            _ => return Err(ReadError::NoRecording),
        };

        let first = next_frame(&mut frames).and_then(decode_start);
        let first = first.filter(|(start, ..)| start.config.validate().is_ok());
        let (start, overrides, release) = first.ok_or(ReadError::DamagedStart)?;

        let mut number = 0;
        for step in decode_steps(frames) {
            number += 1;
            step.ok_or(ReadError::DamagedStep { number })?;
        }

        Ok(Recording {
            release,
            start,
            overrides,
            frames,
            steps: number,
        })
    }

    /// The release that wrote it, like `0.1.0`.
    #[must_use]
    pub fn release(&self) -> &str {
        self.release
    }

    #[must_use]
    pub fn start(&self) -> &Start {
        &self.start
    }

    #[must_use]
    pub fn steps(&self) -> u64 {
        self.steps
    }

    /// Repeats the steps up to the first that has other effects. `watch` gets the effects of the
    /// start and of each step before that one. Returns the replica at the end.
    pub fn replay(&self, mut watch: impl FnMut(&mut Effects)) -> Result<Replica, ReplayError> {
        let mut effects = Effects::default();
        let setup = self.start.setup(&self.overrides);
        let replica = self
            .start
            .replica_with(setup, &self.start.files, &mut effects);
        let mut replica = replica.map_err(ReplayError::Start)?;
        watch(&mut effects);

        for (step, number) in decode_steps(self.frames).zip(1..) {
            let (step, _) = step.expect("`read` has decoded every step");
            effects.clear();
            let stepped = catch_panic(|| replica.step_all(step.at, step.inputs, &mut effects));
            if stepped.is_none() || u64::from(digest(&effects)) != step.effects {
                let at = step.at;
                return Err(ReplayError::Different { number, at });
            }
            watch(&mut effects);
        }
        Ok(replica)
    }

    /// Follows all steps without repeating them. `watch` gets the server and the effects that are
    /// known after each. Returns the server at the end, or `None` if its files can't be read.
    pub fn observe(
        &self,
        mut watch: impl FnMut(&ObservedServer, Effects),
    ) -> Option<ObservedServer> {
        let start = &self.start;
        let evidence = Evidence::of_one_server(Arc::new(flotilla_lua::Lua));
        let config = Arc::new(start.config.clone());
        let mut server = ObservedServer::start(config, &start.member(), &start.files, &evidence)?;

        for (step, changes) in decode_steps(self.frames).flatten() {
            let mut effects = Effects::default();
            server.step(&step.inputs, &[], changes.as_ref(), &evidence, &mut effects);
            watch(&server, effects);
        }
        Some(server)
    }
}

/// Runs `step`, and returns `None` if it panics. A replica trusts its host and the other servers,
/// and asserts what Raft guarantees. A corrupted recording can have a step that breaks this, which
/// is a difference like any other. The replica must not be used afterwards.
pub(crate) fn catch_panic<T>(step: impl FnOnce() -> T) -> Option<T> {
    std::panic::catch_unwind(std::panic::AssertUnwindSafe(step)).ok()
}

/// Takes the next frame. Returns `None` at the end, or if the frame is unfinished.
fn next_frame<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (len, after) = rest.split_first_chunk()?;
    let (frame, after) = after.split_at_checked(u64::from_le_bytes(*len) as usize)?;
    *rest = after;
    Some(frame)
}

/// Decodes the first frame, and returns the release last. In older recordings, the frame ends
/// before the release or before the settings.
fn decode_start(frame: &[u8]) -> Option<(Start, CacheOverrides, &str)> {
    let mut overrides = CacheOverrides::default();
    let (mut start, rest) = postcard::take_from_bytes::<Start>(frame).ok()?;
    if rest.is_empty() {
        return Some((start, overrides, FIRST_RELEASE));
    }
    let (release, rest) = postcard::take_from_bytes(rest).ok()?;
    if !rest.is_empty() {
        let (level, named): (_, Vec<(&str, &str)>) = decode_all(rest)?;
        start.config.level = level;
        let recorded = NamedSetup::read(start.config, named)?;
        start.config = recorded.config;
        start.listed = recorded.listed;
        overrides = recorded.overrides;
    }
    Some((start, overrides, release))
}

type DecodedStep = (Step<Vec<Input>>, Option<Changes>);

/// Decodes each step, and yields `None` for a corrupted one.
fn decode_steps(mut frames: &[u8]) -> impl Iterator<Item = Option<DecodedStep>> {
    let decode = |frame| match postcard::take_from_bytes(frame).ok()? {
        (step, []) => Some((step, None)),
        (step, changes) => Some((step, Some(decode_all(changes)?))),
    };
    std::iter::from_fn(move || next_frame(&mut frames)).map(decode)
}

/// Decodes a value that must fill `bytes`: any rest shows that it was misread.
fn decode_all<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Option<T> {
    let (value, rest) = postcard::take_from_bytes(bytes).ok()?;
    rest.is_empty().then_some(value)
}
