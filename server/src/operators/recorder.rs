//! The flight recorder: a server keeps the recent steps of its replica in the folder `recording`, within a size.
//!
//! The steps stand in parts. A part usually has a beginning, a start or a checkpoint, so older ones can be removed.
//! The files that belong to a beginning are hard links: the core only appends to a file, so a link and a length keep
//! it as it was.
//!
//! `parts.rs` has the folder, `reader.rs` reads it, and `merge.rs` makes one recording of all servers.

pub mod merge;
pub mod parts;
pub mod reader;

use super::record::Start;
use crate::cli::files::create_private;
use crate::host::disk::DiskThreads;
use crate::host::timed::{Clock, calendar};
use flotilla_redis::{Script, ScriptContext, ScriptEngine, ScriptError, Value};
use flotilla_replica::recording::{
    self, Begin, File as KeptFile, MAX_PAGE_BYTES, ScriptRun, Step, encode, frame,
};
use flotilla_replica::{CacheOverrides, Effects, Input, Replica};
use flotilla_storage::{Directory, Disk as _};
use flotilla_types::{Duration, Instant};
use parts::{Folder, Head};
use std::fs::File;
use std::io::{self, Write as _};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, mpsc};
use tracing::warn;

pub const MIN_SIZE: u64 = 16 << 20;

/// A part has at least so many bytes of steps, and twice as many as the checkpoint before it.
const MIN_PART: u64 = MIN_SIZE / PARTS;

/// A part has at most this share of the size.
const PARTS: u64 = 16;

/// After the disk has refused a write.
const RETRY_PAUSE: Duration = Duration::secs(10);

/// The size of a checkpoint that is still being written.
const UNKNOWN: u64 = u64::MAX;

pub struct FlightRecorder {
    keeper: Keeper,
    clock: Clock,
    number: u64,
    /// After a failure, when to try again.
    steps: Result<File, Instant>,
    bytes: u64,
    checkpoint_bytes: Arc<AtomicU64>,
    scripts: Arc<WatchedScripts>,
    buffer: Vec<u8>,
    checkpoints: mpsc::Sender<Option<Checkpoint>>,
    /// Until the replica has started.
    first_files: Option<Files>,
}

/// `None` if they are too large.
type Files = io::Result<Option<Vec<KeptFile>>>;

struct Checkpoint {
    number: u64,
    at: Instant,
    replica: Replica,
    files: mpsc::Receiver<Files>,
}

/// Writes beginnings, and removes old parts.
#[derive(Clone)]
struct Keeper {
    folder: Folder,
    size: u64,
    /// Without files and checkpoint.
    begin: Begin,
    /// The warning that is still true.
    said: &'static str,
}

#[derive(Debug)]
struct WatchedScripts {
    engine: flotilla_lua::Lua,
    runs: Mutex<Vec<ScriptRun>>,
}

impl WatchedScripts {
    fn note<T>(&self, (result, run): (T, ScriptRun)) -> T {
        self.runs
            .lock()
            .expect("nothing panics with the lock")
            .push(run);
        result
    }

    fn take(&self) -> Vec<ScriptRun> {
        std::mem::take(&mut self.runs.lock().expect("nothing panics with the lock"))
    }
}

impl ScriptEngine for WatchedScripts {
    fn compile(&self, source: &[u8], context: &mut dyn ScriptContext) -> Result<(), ScriptError> {
        self.note(ScriptRun::of_compiling(&self.engine, source, context))
    }

    fn run(
        &self,
        script: &Script<'_>,
        context: &mut dyn ScriptContext,
    ) -> Result<Value, ScriptError> {
        self.note(ScriptRun::of(&self.engine, script, context))
    }
}

impl FlightRecorder {
    /// Before the replica starts.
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
            settings: [start.config.named(), overrides.named()].concat(),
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
        let (keeper, checkpoint_bytes) = (
            Keeper {
                folder,
                size,
                begin,
                said: "",
            },
            Arc::new(AtomicU64::new(0)),
        );
        let (mut own, bytes) = (keeper.clone(), Arc::clone(&checkpoint_bytes));
        std::thread::Builder::new()
            .name("recorder".into())
            .spawn(move || waiting.iter().for_each(|next| own.work(next, &bytes)))?;
        Ok(FlightRecorder {
            first_files: Some(keeper.keep_files(number, disk)),
            keeper,
            clock,
            number,
            steps: Err(Instant::ZERO),
            bytes: 0,
            checkpoint_bytes,
            scripts: Arc::new(WatchedScripts {
                engine: flotilla_lua::Lua,
                runs: Mutex::default(),
            }),
            buffer: Vec::new(),
            checkpoints,
        })
    }

    pub fn scripts(&self) -> Arc<dyn ScriptEngine> {
        self.scripts.clone()
    }

    /// `effects` are those of the start.
    pub fn started(&mut self, effects: &Effects) {
        let digest = recording::digest(effects);
        let at = self.keeper.begin.step.at;
        let step = Step {
            at,
            inputs: Vec::new(),
            scripts: self.scripts.take(),
            digest,
            sent: recording::sent(effects),
        };
        if let Some(files) = self.first_files.take() {
            self.keeper.write_begin(self.number, files, step, None);
        }
        self.begin_part(at, true);
    }

    /// Writes the step before its effects leave, so that a kill loses none that another server has seen.
    pub fn step(
        &mut self,
        replica: &mut Replica,
        (at, inputs): (Instant, Vec<Input>),
        effects: &mut Effects,
    ) {
        self.buffer.clear();
        // The fields of a `Step`, without a copy of the inputs.
        frame(&mut self.buffer, |out| {
            encode(&(at, &inputs), out);
            replica.step_all(at, inputs, effects);
            encode(&(self.scripts.take(), recording::digest(effects)), out);
            encode(&recording::sent(effects), out);
        });
        self.write(at);
    }

    fn write(&mut self, now: Instant) {
        if let Ok(file) = &mut self.steps {
            self.bytes += self.buffer.len() as u64;
            if let Err(error) = file.write_all(&self.buffer) {
                self.fail(now, &error);
            }
        }
        self.buffer.clear();
        self.buffer.shrink_to(MIN_PART as usize);
    }

    fn fail(&mut self, now: Instant, error: &io::Error) {
        warn!("the recording in {} has a gap: {error}", self.keeper.folder);
        // A missing number shows the gap.
        (self.steps, self.number) = (Err(now + RETRY_PAUSE), self.number + 1);
    }

    fn begin_part(&mut self, at: Instant, is_start: bool) {
        let Begin {
            cluster,
            node,
            seed: run,
            ..
        } = self.keeper.begin;
        match create_private(&self.keeper.folder.steps(self.number)) {
            Ok(file) => (self.steps, self.bytes) = (Ok(file), 0),
            Err(error) => return self.fail(at, &error),
        }
        let calendar = calendar();
        let head = Head {
            format: parts::FORMAT,
            cluster,
            node,
            run,
            is_start,
            at: self.clock.now(),
            calendar,
        };
        frame(&mut self.buffer, |out| encode(&head, out));
        self.write(at);
    }

    /// Between two steps, when all writes so far are in the queues of the disk.
    pub fn begin_part_if_due(&mut self, now: Instant, replica: &Replica, disk: &DiskThreads) {
        let former = self.checkpoint_bytes.load(Relaxed);
        let can_begin = former != UNKNOWN && replica.has_checkpoint();
        let is_due = match self.steps {
            Ok(_) => {
                self.bytes >= self.keeper.size / PARTS
                    || (can_begin && self.bytes >= MIN_PART.max(2 * former))
            }
            Err(retry_at) => can_begin && now >= retry_at,
        };
        if !is_due {
            return;
        }
        self.number += 1;
        self.begin_part(now, false);
        let checkpoint = can_begin.then(|| {
            let (number, keeper, (kept, files)) =
                (self.number, self.keeper.clone(), mpsc::channel());
            disk.between_writes(move |directory| {
                drop(kept.send(keeper.keep_files(number, directory)))
            });
            self.checkpoint_bytes.store(UNKNOWN, Relaxed);
            Checkpoint {
                number,
                at: now,
                replica: replica.clone(),
                files,
            }
        });
        let _ = self.checkpoints.send(checkpoint);
    }
}

impl Keeper {
    /// A beginning may take half of the size.
    fn keep_files(&self, number: u64, disk: &Directory) -> Files {
        let files = disk.list();
        if files.iter().map(|file| file.len).sum::<u64>() > self.size / 2 {
            return Ok(None);
        }
        // The log waits for this, so `make_room` usually removes enough. The last eighth is for the steps until then.
        self.folder.shrink_to(self.size / 8 * 7, &files);
        let keep = |file: flotilla_storage::FileInfo| {
            self.folder
                .keep(number, &disk.path().join(&file.name), &file.name)?;
            Ok(KeptFile {
                name: file.name,
                len: file.len,
                bytes: Default::default(),
            })
        };
        files
            .into_iter()
            .map(keep)
            .collect::<io::Result<_>>()
            .map(Some)
    }

    fn work(&mut self, checkpoint: Option<Checkpoint>, bytes: &AtomicU64) {
        let Some(Checkpoint {
            number,
            at,
            replica,
            files,
        }) = checkpoint
        else {
            return self.make_room(0);
        };
        let files = files.recv().unwrap_or(Ok(None));
        let state = match files {
            Ok(Some(_)) => replica.checkpoint(),
            Ok(None) | Err(_) => None,
        };
        let len = state.as_ref().map_or(self.size, |state| state.len() as u64);
        drop(replica);
        self.write_begin(
            number,
            files,
            Step {
                at,
                ..Step::default()
            },
            state,
        );
        bytes.store(len, Relaxed);
    }

    /// The last quarter is for what grows until the next part: its steps, and the segment of the log.
    fn make_room(&self, bytes: u64) {
        self.folder
            .shrink_to((self.size / 4 * 3).saturating_sub(bytes), &[]);
    }

    fn write_begin(&mut self, number: u64, files: Files, step: Step, checkpoint: Option<Vec<u8>>) {
        let state = checkpoint.as_ref().map_or(0, Vec::len) as u64;
        let bytes = |files: &[KeptFile]| state + files.iter().map(|file| file.len).sum::<u64>();
        let written = files.and_then(|files| {
            let Some(files) = files.filter(|files| bytes(files) <= self.size / 2) else {
                self.make_room(0);
                return Ok("the recording can't be opened, because the server's files and state need more than half of `record_size`: raise it");
            };
            let is_too_large = bytes(&files) * self.begin.voters.len() as u64 > MAX_PAGE_BYTES;
            self.make_room(state);
            let checkpoint = checkpoint.map(Into::into);
            self.folder.write_begin(number, &Begin { checkpoint, step, files, ..self.begin.clone() })?;
            Ok(match is_too_large {
                true => "the page can't open the recording, because all servers' files and state exceed 300 MB. `flotilla replay` can",
                false => "",
            })
        });
        match written {
            Ok(warning)
                if std::mem::replace(&mut self.said, warning) == warning || warning.is_empty() => {}
            Ok(warning) => warn!("{warning}"),
            Err(error) => warn!("can't write a checkpoint to {}: {error}", self.folder),
        }
    }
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
            said: "",
        };
        keeper.folder.create()?;
        for number in 1..=12 {
            fs::write(keeper.folder.steps(number), [1; 1_000])?;
        }
        let oldest = || (1..=12).find(|number| keeper.folder.steps(*number).exists());
        keeper.keep_files(11, &disk)?;
        assert_eq!(oldest(), Some(6));
        // The same file needs no further room.
        keeper.keep_files(12, &disk)?;
        assert_eq!(oldest(), Some(6));
        Ok(())
    }
}
