//! The threads that use the disk. Each queue of writes has its own, so the log, which clients
//! wait for, never waits for the sync of a snapshot.

mod freeing;

use crate::inbox::{Event, Inbox};
use flotilla_raft::Message;
use flotilla_replica::{DiskQueue, EntryRead, Envelope, Write};
use flotilla_storage::{Directory, DiskOp};
use flotilla_types::Duration;
use freeing::Freeing;
use std::io;
use std::sync::mpsc;
use std::thread::{self, JoinHandle};
use std::time::Instant;

pub struct DiskThreads {
    log: DiskThread,
    snapshots: DiskThread,
    /// Reads snapshots and old entries for other servers.
    reads: DiskThread,
    segment: u64,
    /// The bytes of small writes to the log since the last `Task::Prepare`.
    logged: u64,
}

/// The size from which a write gains less from a zero-filled segment than filling that costs.
const LARGE_WRITE: u64 = 128 << 10;

enum Task {
    Write(Write),
    /// Fill a file of this length with zeros, to become the log's next segment.
    Prepare(u64),
    /// The message needs bytes of a snapshot.
    Read(Envelope),
    ReadEntries(EntryRead),
    Run(Box<dyn FnOnce(&Directory) + Send>),
}

struct DiskThread {
    tasks: mpsc::Sender<Task>,
    thread: JoinHandle<Directory>,
}

impl DiskThreads {
    /// Starts the threads. `segment` is the length of a full segment of the log.
    pub fn start(directory: Directory, inbox: &Inbox, segment: u64) -> io::Result<DiskThreads> {
        let start = |name| DiskThread::start(name, directory.handle(), inbox.clone());
        let snapshots = start("snapshots")?;
        let reads = start("reads")?;
        let log = DiskThread::start("log", directory.with_zeros_ahead(), inbox.clone())?;
        Ok(DiskThreads {
            log,
            snapshots,
            reads,
            segment,
            logged: 0,
        })
    }

    /// Queues a write. If its thread has died, [`DiskThreads::have_ended`] reports that.
    pub fn write(&mut self, write: Write) {
        if write.id.queue == DiskQueue::Log {
            let bytes = write.ops.iter().map(appended).sum::<u64>();
            self.logged += if bytes < LARGE_WRITE { bytes } else { 0 };
            // Prepare the next segment only after half a segment of small writes, so that a server
            // with little to write saves that work.
            if self.logged > self.segment / 2 {
                self.logged = 0;
                let _ = self.snapshots.tasks.send(Task::Prepare(self.segment));
            }
        }
        let thread = match write.id.queue {
            DiskQueue::Log => &self.log,
            DiskQueue::Snapshot => &self.snapshots,
        };
        let _ = thread.tasks.send(Task::Write(write));
    }

    /// Reads the bytes of the snapshot that a message lacks. The result is [`Event::Complete`] or
    /// [`Event::SnapshotUnreadable`].
    pub fn read(&self, envelope: Envelope) {
        let _ = self.reads.tasks.send(Task::Read(envelope));
    }

    /// Reads old entries for a follower. The result is [`Event::Complete`] or
    /// [`Event::ReadFailed`].
    pub fn read_entries(&self, read: EntryRead) {
        let _ = self.reads.tasks.send(Task::ReadEntries(read));
    }

    /// Runs `work` after the writes so far, and before all later ones. No snapshot may be in
    /// progress.
    pub fn between_writes(&self, work: impl FnOnce(&Directory) + Send + 'static) {
        // The snapshot thread blocks on `done` until the log thread has run `work` and drops
        // `running`.
        let (running, done) = mpsc::channel::<()>();
        let _ = self
            .snapshots
            .tasks
            .send(Task::Run(Box::new(move |_| done.iter().for_each(drop))));
        let _ = self.log.tasks.send(Task::Run(Box::new(move |directory| {
            work(directory);
            drop(running);
        })));
    }

    /// Tells whether any thread has ended. Only a panic ends a thread before
    /// [`DiskThreads::close`].
    #[must_use]
    pub fn have_ended(&self) -> bool {
        let mut all = [&self.log, &self.snapshots, &self.reads].into_iter();
        all.any(|worker| worker.thread.is_finished())
    }

    /// Waits for the queued writes, and ends the threads.
    #[must_use]
    pub fn close(self) -> Directory {
        drop((self.snapshots.close(), self.reads.close()));
        self.log.close()
    }
}

impl DiskThread {
    fn start(name: &str, directory: Directory, inbox: Inbox) -> io::Result<DiskThread> {
        let (tasks, waiting) = mpsc::channel();
        let thread = thread::Builder::new().name(name.into());
        let thread = thread.spawn(move || work(directory, &waiting, &inbox))?;
        Ok(DiskThread { tasks, thread })
    }

    fn close(self) -> Directory {
        drop(self.tasks);
        self.thread
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

fn appended(op: &DiskOp) -> u64 {
    match op {
        DiskOp::Append { bytes, .. } => bytes.len() as u64,
        _ => 0,
    }
}

/// Executes the tasks in order.
fn work(mut directory: Directory, tasks: &mpsc::Receiver<Task>, inbox: &Inbox) -> Directory {
    let mut freeing = Freeing::default();
    for task in tasks {
        let write = match task {
            Task::Write(write) => write,
            Task::Prepare(segment) => {
                // The log works without a prepared segment. If the disk has failed, the next write
                // reports it.
                let _ = directory.prepare_segment(segment);
                continue;
            }
            Task::Run(work) => {
                work(&directory);
                continue;
            }
            Task::Read(envelope) => {
                read(envelope, &directory, inbox);
                continue;
            }
            Task::ReadEntries(read) => {
                let read = read.complete(&directory);
                inbox.send(read.map_or_else(Event::ReadFailed, Event::Complete));
                continue;
            }
        };

        let begin = Instant::now();
        let result = freeing.execute(&write.ops, &mut directory);
        inbox.send(Event::Written {
            write: write.id,
            result,
            took: Duration::micros(begin.elapsed().as_micros() as u64),
        });
    }

    freeing.finish();
    directory
}

/// Adds the bytes that a piece of a snapshot lacks.
fn read(mut envelope: Envelope, directory: &Directory, inbox: &Inbox) {
    let Message::SnapshotRequest(piece) = &mut envelope.message else {
        return;
    };
    let wanted = (piece.offset, piece.to_read);
    match directory.read_snapshot_piece(piece.covers, piece.total, wanted) {
        Ok(data) => {
            piece.data = data;
            piece.to_read = 0;
            inbox.send(Event::Complete(envelope));
        }
        Err(error) => {
            tracing::warn!(
                %error, event = "snapshot-unreadable",
                "can't send a snapshot; replacing it with a new one"
            );
            inbox.send(Event::SnapshotUnreadable(piece.covers.index, error));
        }
    }
}
