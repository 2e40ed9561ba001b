//! Reads the files with certificates and passwords again. It has a thread of its own, because a
//! read may block.

use super::passwords::Passwords;
use super::tls::Tls;
use crate::system::lock;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{io, thread};

const PAUSE: Duration = Duration::from_millis(500);

/// A handle to the reloading thread, which ends when the last clone is dropped.
#[derive(Clone, Default)]
pub struct Renewal(Arc<Mutex<Option<String>>>);

impl Renewal {
    pub fn start(tls: Option<Arc<Tls>>, passwords: Passwords) -> io::Result<Renewal> {
        let renewal = Renewal::default();
        if tls.is_none() && !passwords.are_set() {
            return Ok(renewal);
        }
        let shared = Arc::downgrade(&renewal.0);
        thread::Builder::new()
            .name("renewal".into())
            .spawn(move || {
                while let Some(failure) = shared.upgrade() {
                    let mut all = passwords.reload();
                    all.extend(tls.as_ref().and_then(|tls| tls.reload().err()));
                    *lock(&failure) = (!all.is_empty()).then(|| all.join("; "));
                    thread::sleep(PAUSE);
                }
            })?;
        Ok(renewal)
    }

    /// Returns why the latest reload has failed, if it has.
    pub fn failure(&self) -> Option<String> {
        lock(&self.0).clone()
    }
}
