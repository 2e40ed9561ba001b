//! The flight recorder: a server keeps the recent steps of its replica in the directory
//! `recording`, within a size.
//!
//! The recording is divided into numbered parts. A part usually has a beginning from which a replay
//! can start, so older parts can be removed. That is either the server's start or a checkpoint, a
//! copy of the replica's state. The data files of a beginning are hard links: the core only appends
//! to a file, so a link and a length keep it as it was.
//!
//! The loop only encodes steps, and `writer.rs` takes them from a queue. If that is full or a write
//! fails, the recording has a gap until the next checkpoint. A missing number between two parts
//! shows it.
//!
//! `directory.rs` has the files, `reader.rs` reads them, and `merge.rs` makes one recording of all
//! servers. `clients.rs` and `scripts.rs` make the notes.

mod clients;
pub mod directory;
pub mod merge;
pub mod reader;
mod scripts;
mod writer;

pub use clients::ClientNotes;

use crate::disk::DiskThreads;
use crate::record::Start;
use crate::settings::values::MIN_RECORD_SIZE;
use crate::system::background_writer::{BackgroundWriter, Mark};
use crate::system::clock::{Clock, calendar};
use bytes::Bytes;
use directory::{Folder, Head};
use flotilla_redis::ScriptEngine;
use flotilla_replica::recording::{
    Begin, ChangeTracker, File as KeptFile, MAX_PAGE_BYTES, Note, Record, Step, checkpoint_pieces,
    digest, encode, frame, sent,
};
use flotilla_replica::{CacheOverrides, Effects, Input, Replica};
use flotilla_storage::{Directory, Disk as _, FileInfo};
use flotilla_types::{Duration, Instant};
use scripts::WatchedScripts;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Once, mpsc};
use tracing::warn;
use writer::{Piece, Writer};

/// A part has at least so many bytes of steps.
const MIN_PART: u64 = MIN_RECORD_SIZE / PARTS;

/// A new part begins when the current one has reached the recording's size divided by this.
const PARTS: u64 = 16;

/// The limit of the writer's queue, unless the recording's size is smaller.
const MAX_QUEUED_BYTES: u64 = 64 << 20;

/// How long the log's thread pauses while a checkpoint's files are linked. If it resumes earlier
/// and removes one, that checkpoint fails.
const LINK_TIMEOUT: std::time::Duration = std::time::Duration::from_millis(100);

/// How long recording pauses after the disk has refused a write.
const RETRY_PAUSE: Duration = Duration::secs(10);

/// The bytes of steps between checkpoints, for each byte of state. It is a compromise: a checkpoint
/// costs as much as writing its bytes several times, but a saved file needs all steps since one.
const STEPS_PER_STATE: u64 = 16;
const MAX_INTERVAL: u64 = 32 << 20;

const TOO_LARGE: &str = "the playground can't open the recording, because all servers' files and state exceed 300 \
     MB. `flotilla replay` can";

/// The interval after a checkpoint that is still being written.
const UNKNOWN: u64 = u64::MAX;

pub struct FlightRecorder {
    keeper: Keeper,
    clock: Clock,
    /// The number of the current part.
    number: u64,
    queue: BackgroundWriter<Piece>,
    failures: mpsc::Receiver<io::Error>,
    gap: Option<Gap>,
    /// The bytes of steps in the current part.
    bytes: u64,
    /// The bytes of steps since the last checkpoint. The next one is due when they reach
    /// `interval`.
    since_checkpoint: u64,
    interval: Arc<AtomicU64>,
    pub clients: ClientNotes,
    scripts: Arc<WatchedScripts>,
    changes: ChangeTracker,
    buffer: Vec<u8>,
    /// The channel to the keeper's thread. For `None`, the keeper only makes room.
    checkpoints: mpsc::Sender<Option<Checkpoint>>,
    /// The data files for the first beginning, held until the replica has started.
    first_files: Option<Files>,
}

struct Gap {
    retry_at: Instant,
    dropped_bytes: usize,
}

type Files = io::Result<Vec<KeptFile>>;

struct Checkpoint {
    number: u64,
    at: Instant,
    replica: Replica,
    files: mpsc::Receiver<Vec<FileInfo>>,
    /// The log waits until this is dropped.
    keeping: mpsc::Sender<()>,
}

/// The encoded replica of a checkpoint.
struct State {
    len: u64,
    pieces: Box<dyn Iterator<Item = Bytes>>,
}

impl State {
    /// Encodes the replica twice, first only for the length. That costs less than buffering all of
    /// it.
    fn of(replica: &Replica) -> Option<State> {
        let lengths = checkpoint_pieces(replica)?.map(|piece| piece.len() as u64);
        Some(State {
            len: lengths.sum(),
            pieces: Box::new(checkpoint_pieces(replica)?),
        })
    }
}

/// Writes beginnings, and removes old parts.
#[derive(Clone)]
struct Keeper {
    /// The server's directory.
    dir: PathBuf,
    folder: Folder,
    size: u64,
    /// The template for each beginning, without files and checkpoint.
    begin: Begin,
    /// The warnings of `write_begin`, each of which is logged once in a run.
    warnings: Arc<[Once; 3]>,
}

impl FlightRecorder {
    /// Opens the recording and starts its threads. Call it before the replica starts.
    pub fn open(
        start: &Start,
        overrides: &CacheOverrides,
        disk: &Directory,
        size: u64,
        clock: Clock,
    ) -> io::Result<FlightRecorder> {
        let folder = Folder::of(disk.path());
        let number = folder.create()? + 1;
        let begin = Begin {
            release: env!("CARGO_PKG_VERSION").into(),
            settings: start.named(overrides),
            level: start.config.level,
            cluster: start.cluster,
            node: start.node,
            incarnation: start.incarnation,
            voters: start.voters.clone(),
            seed: start.seed,
            checkpoint: None,
            step: Step {
                at: start.at,
                ..Step::default()
            },
            files: Vec::new(),
        };

        let (checkpoints, waiting) = mpsc::channel();
        let keeper = Keeper {
            dir: disk.path().into(),
            folder,
            size,
            begin,
            warnings: Arc::new([const { Once::new() }; 3]),
        };
        let interval = Arc::new(AtomicU64::new(MIN_PART));
        let own = keeper.clone();
        let bytes = Arc::clone(&interval);
        std::thread::Builder::new()
            .name("recorder".into())
            .spawn(move || waiting.iter().for_each(|next| own.work(next, &bytes)))?;

        let (failed, failures) = mpsc::channel();
        let mut writer = Writer {
            folder: keeper.folder.clone(),
            failures: failed,
            keeper: checkpoints.clone(),
            number: None,
            file: None,
        };

        let max_bytes = size.min(MAX_QUEUED_BYTES) as usize;
        Ok(FlightRecorder {
            first_files: Some(keeper.keep_files(number, disk.list())),
            keeper,
            clock,
            number,
            queue: BackgroundWriter::start("steps", max_bytes, move |piece| writer.write(piece))?,
            failures,
            gap: None,
            bytes: 0,
            interval,
            scripts: Arc::default(),
            changes: ChangeTracker::default(),
            clients: ClientNotes::default(),
            since_checkpoint: 0,
            buffer: Vec::new(),
            checkpoints,
        })
    }

    pub fn scripts(&self) -> Arc<dyn ScriptEngine> {
        self.scripts.clone()
    }

    /// Records the replica's start, which had these `effects`.
    pub fn started(&mut self, effects: &Effects) {
        let digest = digest(effects);
        let at = self.keeper.begin.step.at;
        let step = Step {
            at,
            inputs: Vec::new(),
            scripts: self.scripts.take(&mut Vec::new()),
            digest,
            sent: sent(effects),
            changes: None,
        };
        if let Some(files) = self.first_files.take() {
            self.keeper.write_begin(self.number, files, step, None);
        }
        self.begin_part(true);
        // Wait for the write, so that the recording can be opened as soon as the server serves.
        self.mark().wait();
    }

    /// Runs and records one step. Effects for the disk leave at once, so their step is queued at
    /// once. Other steps wait for [`Self::flush`].
    pub fn step(
        &mut self,
        replica: &mut Replica,
        at: Instant,
        inputs: Vec<Input>,
        effects: &mut Effects,
    ) {
        self.frame_notes(at);

        frame(&mut self.buffer, |out| {
            Record::begin_step(at, &inputs, out);
            replica.step_all(at, inputs, effects);
            let scripts = self.scripts.take(&mut self.clients.notes);
            Record::end_step(&scripts, effects, &self.changes.changes(replica), out);
        });

        self.frame_notes(at);
        if !effects.writes.is_empty() {
            self.write(at);
        }
    }

    /// Notes that the step just recorded took long.
    pub fn note_long_step(&mut self, at: Instant, took: Duration) {
        encode(&Note::LongStep { took }, &mut self.clients.notes);
        self.frame_notes(at);
    }

    /// Queues the buffered steps. Call it before messages and replies leave, so that a kill loses
    /// few steps that another process has seen.
    pub fn flush(&mut self) {
        let now = self.clock.now();
        self.frame_notes(now);
        self.write(now);
    }

    /// Returns a mark in the queue behind the steps of all replies and messages that have left.
    pub fn mark(&self) -> Mark {
        self.queue.mark()
    }

    /// Adds the pending notes as a frame.
    fn frame_notes(&mut self, at: Instant) {
        if self.clients.notes.is_empty() {
            return;
        }
        let encoded = self.clients.notes.clone().into();
        frame(&mut self.buffer, |out| {
            encode(&Record::Notes { at, encoded }, out)
        });
        self.clients.clear();
    }

    fn write(&mut self, now: Instant) {
        if self.buffer.is_empty() {
            return;
        }

        if let Ok(error) = self.failures.try_recv() {
            self.begin_gap(now + RETRY_PAUSE, &error.to_string());
        } else if self.queue.is_full() {
            self.begin_gap(now, "its disk is blocked or too slow");
        }

        let len = self.buffer.len();
        if let Some(gap) = &mut self.gap {
            gap.dropped_bytes += len;
        } else {
            self.bytes += len as u64;
            self.since_checkpoint += len as u64;
            // Hand a large buffer over. Copy a small one, to reuse its allocation.
            let frames = if len > MIN_PART as usize {
                std::mem::take(&mut self.buffer)
            } else {
                self.buffer.clone()
            };
            self.queue.push(frames.capacity(), Piece::Frames(frames));
        }

        self.buffer.clear();
        self.buffer.shrink_to(MIN_PART as usize);
    }

    fn begin_gap(&mut self, retry_at: Instant, why: &str) {
        if self.gap.is_some() {
            return;
        }
        warn!(
            dir = %self.keeper.folder, reason = why.to_string(), event = "recording-gap",
            "recording has a gap"
        );
        self.gap = Some(Gap {
            retry_at,
            dropped_bytes: 0,
        });
        // Skip a number and begin an empty part, which shows the gap even if no checkpoint follows.
        self.number += 2;
        self.begin_part(false);
    }

    fn begin_part(&mut self, is_start: bool) {
        let Begin {
            cluster,
            node,
            seed: run,
            ..
        } = self.keeper.begin;
        let calendar = calendar();
        let head = Head {
            format: directory::FORMAT,
            cluster,
            node,
            run,
            is_start,
            at: self.clock.now(),
            calendar,
        };
        let number = self.number;
        self.queue.push(0, Piece::Part { number, head });
        self.bytes = 0;
    }

    /// Begins a new part, and perhaps a checkpoint, if one is due. Call it between two steps, when
    /// all writes so far are in the queues of the disk.
    pub fn begin_part_if_due(&mut self, now: Instant, replica: &Replica, disk: &DiskThreads) {
        self.flush();
        let interval = self.interval.load(Relaxed);
        let is_wanted =
            self.since_checkpoint >= interval || (self.gap.is_some() && interval != UNKNOWN);
        let can_begin = is_wanted && replica.has_checkpoint();
        let is_due = match &self.gap {
            None => can_begin || self.bytes >= self.keeper.size / PARTS,
            Some(gap) => can_begin && now >= gap.retry_at && self.queue.is_empty(),
        };
        if !is_due {
            return;
        }

        if let Some(Gap { dropped_bytes, .. }) = self.gap.take() {
            warn!(
                dropped_bytes,
                event = "recording-resumed",
                "recording resumed"
            );
            self.number += 1;
        }
        self.number += 1;
        self.begin_part(false);
        if can_begin {
            self.begin_checkpoint(now, replica, disk);
        }
    }

    fn begin_checkpoint(&mut self, now: Instant, replica: &Replica, disk: &DiskThreads) {
        let (listed, files) = mpsc::channel();
        let (keeping, kept) = mpsc::channel();
        disk.between_writes(move |directory| {
            let _ = listed.send(directory.list());
            let _ = kept.recv_timeout(LINK_TIMEOUT);
        });
        self.interval.store(UNKNOWN, Relaxed);
        self.since_checkpoint = 0;
        self.clients.begin_again();
        self.changes.repeat_status();
        let _ = self.checkpoints.send(Some(Checkpoint {
            number: self.number,
            at: now,
            replica: replica.clone(),
            files,
            keeping,
        }));
    }
}

impl Drop for FlightRecorder {
    /// Writes the remaining steps. After a panic in a step, the last frame is unfinished, as it may
    /// be after a kill.
    fn drop(&mut self) {
        self.write(self.clock.now());
        if !self.mark().wait() {
            warn!(
                event = "recording-truncated",
                "recording truncated: its disk is blocked or too slow"
            );
        }
    }
}

impl Keeper {
    /// Links the data files into part `number`, unless they are too large, and returns their list.
    fn keep_files(&self, number: u64, files: Vec<FileInfo>) -> Files {
        if self.fits(files.iter().map(|file| file.len).sum()) {
            // Remove as little as possible here, because the log is paused meanwhile: `make_room`
            // has usually freed enough. An eighth stays free for the steps until it runs again.
            self.folder.shrink_to(self.size / 8 * 7, &files);
            for file in &files {
                self.folder
                    .keep(number, &self.dir.join(&file.name), &file.name)?;
            }
        }
        let named = |file: FileInfo| KeptFile {
            name: file.name,
            len: file.len,
            bytes: Default::default(),
        };
        Ok(files.into_iter().map(named).collect())
    }

    fn work(&self, checkpoint: Option<Checkpoint>, interval: &AtomicU64) {
        let Some(Checkpoint {
            number,
            at,
            replica,
            files,
            keeping,
        }) = checkpoint
        else {
            return self.make_room(0);
        };

        let files = files
            .recv()
            .map_err(|_| io::Error::other("the disk I/O thread exited"))
            .and_then(|files| self.keep_files(number, files));
        drop(keeping);

        let state = files
            .as_ref()
            .ok()
            .filter(|files| self.fits(bytes_of(files)))
            .and_then(|_| State::of(&replica));
        drop(replica);

        let next = match (&files, &state) {
            (Ok(files), Some(state)) => self.interval(bytes_of(files), state.len),
            _ => self.size / PARTS,
        };
        self.write_begin(
            number,
            files,
            Step {
                at,
                ..Step::default()
            },
            state,
        );
        interval.store(next, Relaxed);
    }

    /// Tells whether a beginning is small enough. It may take half of the recording's size.
    fn fits(&self, bytes: u64) -> bool {
        bytes <= self.size / 2
    }

    /// Returns the bytes of steps from a checkpoint to the next one. Two beginnings and their steps
    /// should have room.
    fn interval(&self, files: u64, state: u64) -> u64 {
        // A beginning and its steps get half of the three quarters that `make_room` allows.
        let room = (self.size / 8 * 3).saturating_sub(files + state);
        let most = room
            .min(MAX_INTERVAL)
            .max((2 * state).min(self.size / PARTS));
        (STEPS_PER_STATE * state).min(most).max(MIN_PART)
    }

    /// Removes old parts until `bytes` more fit into three quarters of the size. The last quarter
    /// is for what grows until the next part: its steps, and the segment of the log.
    fn make_room(&self, bytes: u64) {
        self.folder
            .shrink_to((self.size / 4 * 3).saturating_sub(bytes), &[]);
    }

    fn write_begin(&self, number: u64, files: Files, step: Step, checkpoint: Option<State>) {
        let len = checkpoint.as_ref().map(|state| state.len);
        let state = len.unwrap_or(0);
        let [too_small, too_large, failed] = &*self.warnings;

        let written = files.and_then(|files| {
            let bytes = state + bytes_of(&files);
            if !self.fits(bytes) {
                self.make_room(0);
                too_small.call_once(|| self.warn_of_size(bytes));
                return Ok(());
            }
            if bytes * self.begin.voters.len() as u64 > MAX_PAGE_BYTES {
                too_large.call_once(|| warn!(event = "checkpoint-too-large", "{TOO_LARGE}"));
            }

            self.make_room(state);
            let begin = Begin {
                step,
                files,
                ..self.begin.clone()
            };
            let [before, after] = begin
                .around_checkpoint(len)
                .map(|bytes| [Bytes::from(bytes)]);
            let pieces = checkpoint.into_iter().flat_map(|state| state.pieces);
            self.folder
                .write_begin(number, before.into_iter().chain(pieces).chain(after))
        });

        if let Err(error) = written {
            failed.call_once(|| {
                warn!(
                    dir = %self.folder, %error, event = "checkpoint-failed",
                    "can't write a checkpoint of the recording"
                )
            });
        }
    }

    /// Warns that `record_size` is too small. The log grows and shrinks with each snapshot, so the
    /// advice has room for its largest size.
    fn warn_of_size(&self, bytes: u64) {
        let log = self
            .begin
            .config()
            .map_or(0, |config| config.snapshot.log_bytes.saturating_mul(8));
        // Double the estimate, since a beginning may take half, and round up to a multiple of 64
        // MiB.
        let enough = log.saturating_add(2 * bytes).div_ceil(32 << 20) * 64;
        warn!(
            event = "record-size-too-small",
            "the recording can't be opened while the server's files and state need more than half of `record_size`: set record_size={enough}mb"
        );
    }
}

fn bytes_of(files: &[KeptFile]) -> u64 {
    files.iter().map(|file| file.len).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use flotilla_types::{ClusterId, Incarnation, Level, NodeId};
    use std::fs;

    #[test]
    fn room_is_made_before_files_are_kept() -> anyhow::Result<()> {
        let dir = tempfile::tempdir()?;
        let mut disk = Directory::open(dir.path())?;
        disk.append("wal-00000001.log", &[1; 7_000])?;
        let keeper = Keeper {
            dir: dir.path().into(),
            folder: Folder::of(dir.path()),
            size: 16_000,
            begin: Begin {
                release: String::new(),
                settings: Vec::new(),
                level: Level::NEWEST,
                cluster: ClusterId(1),
                node: NodeId(1),
                incarnation: Incarnation::FIRST,
                voters: Vec::new(),
                seed: 0,
                checkpoint: None,
                step: Step::default(),
                files: Vec::new(),
            },
            warnings: Arc::new([const { Once::new() }; 3]),
        };

        keeper.folder.create()?;
        for number in 1..=12 {
            fs::write(keeper.folder.steps(number), [1; 1_000])?;
        }
        let oldest = || (1..=12).find(|number| keeper.folder.steps(*number).exists());

        keeper.keep_files(11, disk.list())?;
        assert_eq!(oldest(), Some(6));

        // The same file needs no further room.
        keeper.keep_files(12, disk.list())?;
        assert_eq!(oldest(), Some(6));
        Ok(())
    }
}
