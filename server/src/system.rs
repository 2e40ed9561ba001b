//! The operating system's services: clocks, files, sockets, name resolution and threads.

pub(crate) mod accept;
pub(crate) mod background_writer;
pub(crate) mod clock;
pub(crate) mod dns;
pub(crate) mod files;

use std::sync::{Mutex, MutexGuard};

pub fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared
        .lock()
        .expect("nothing panics while it holds the lock")
}
