//! A thread that writes for the loop, which must not wait for a disk or a pipe.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, mpsc};
use std::time::Duration;
use std::{io, thread};

/// A thread that needs longer for its queue counts as blocked.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(5);

/// The queue of a writing thread. Pushing never blocks: the owner decides what to drop while it is
/// full.
pub struct BackgroundWriter<T> {
    tasks: mpsc::Sender<Task<T>>,
    /// The size of the items that the thread has not begun.
    bytes: Arc<AtomicUsize>,
    max_bytes: usize,
}

enum Task<T> {
    Write { item: T, bytes: usize },
    Confirm(mpsc::Sender<()>),
}

/// A place in a queue.
pub struct Mark(mpsc::Receiver<()>);

impl Mark {
    /// Waits until all items before it are written. Returns false if the thread is blocked.
    pub fn wait(self) -> bool {
        self.0.recv_timeout(FLUSH_TIMEOUT).is_ok()
    }
}

impl<T: Send + 'static> BackgroundWriter<T> {
    pub fn start(
        name: &str,
        max_bytes: usize,
        mut write: impl FnMut(T) + Send + 'static,
    ) -> io::Result<BackgroundWriter<T>> {
        let (tasks, waiting) = mpsc::channel();
        let bytes = Arc::new(AtomicUsize::new(0));
        let queued = Arc::clone(&bytes);

        thread::Builder::new().name(name.into()).spawn(move || {
            for task in waiting {
                match task {
                    Task::Write { item, bytes } => {
                        queued.fetch_sub(bytes, Relaxed);
                        write(item);
                    }
                    Task::Confirm(reached) => drop(reached.send(())),
                }
            }
        })?;

        Ok(BackgroundWriter {
            tasks,
            bytes,
            max_bytes,
        })
    }

    pub fn is_empty(&self) -> bool {
        self.bytes.load(Relaxed) == 0
    }

    /// Tells whether the limit is reached. Below it, an item of any size fits.
    pub fn is_full(&self) -> bool {
        self.bytes.load(Relaxed) >= self.max_bytes
    }

    /// Queues an item. `bytes` is the memory that the item has allocated.
    pub fn push(&self, bytes: usize, item: T) {
        let bytes = bytes + size_of::<Task<T>>();
        self.bytes.fetch_add(bytes, Relaxed);
        // If the thread has panicked, the queue fills as if it were blocked.
        let _ = self.tasks.send(Task::Write { item, bytes });
    }

    pub fn mark(&self) -> Mark {
        let (reached, mark) = mpsc::channel();
        let _ = self.tasks.send(Task::Confirm(reached));
        Mark(mark)
    }
}
