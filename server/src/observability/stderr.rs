//! The standard error of the program. A server prints through a queue, because a file or a pipe may
//! block.

use super::journald::with_priority;
use crate::system::background_writer::BackgroundWriter;
use std::backtrace::{Backtrace, BacktraceStatus};
use std::io::{self, Write};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::{panic, thread};
use tracing::{Level, warn};

const MAX_QUEUED_BYTES: usize = 1 << 20;

static QUEUE: OnceLock<BackgroundWriter<Vec<u8>>> = OnceLock::new();
static DROPPED: AtomicU64 = AtomicU64::new(0);

/// A writer to the standard error. Each write must be a whole line.
pub struct Output;

impl Write for Output {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let Some(queue) = QUEUE.get() else {
            return io::stderr().write(line);
        };
        // Once a line is dropped, keep dropping until the queue is empty. The warning about the
        // dropped lines then has room, and appears where they are missing.
        if queue.is_full() || (DROPPED.load(Relaxed) > 0 && !queue.is_empty()) {
            DROPPED.fetch_add(1, Relaxed);
        } else {
            queue.push(line.len(), line.into());
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Starts the thread that prints, so that no other thread blocks on output. The program must
/// [`drain`] the queue before it ends.
pub fn start_queue() -> io::Result<()> {
    let queue = BackgroundWriter::start("output", MAX_QUEUED_BYTES, |line: Vec<u8>| print(&line))?;
    let queue = QUEUE.get_or_init(|| queue);
    // Print panics through the queue too. The default hook would print ahead of queued lines, and
    // hang if the output is blocked.
    panic::set_hook(Box::new(|panic| {
        let thread = thread::current();
        let trace = Backtrace::capture();
        let mut text = format!("thread '{}' {panic}\n", thread.name().unwrap_or_default());
        if trace.status() == BacktraceStatus::Captured {
            text += &trace.to_string();
        }
        let text = with_priority(Level::ERROR, text);
        queue.push(text.len(), text.into());
        drain();
    }));
    Ok(())
}

fn print(line: &[u8]) {
    // The reader of the output may have closed it.
    let _ = io::stderr().write_all(line);
    if QUEUE.get().is_some_and(BackgroundWriter::is_empty)
        && let count @ 1.. = DROPPED.swap(0, Relaxed)
    {
        warn!(
            count,
            event = "log-lines-dropped",
            "log lines dropped: standard error was blocked or too slow"
        );
    }
}

/// Waits until all lines are printed, unless the output is blocked.
pub fn drain() {
    if let Some(queue) = QUEUE.get()
        && queue.mark().wait()
    {
        // Wait again, because printing the last line may have queued the warning about dropped
        // lines.
        queue.mark().wait();
    }
}
