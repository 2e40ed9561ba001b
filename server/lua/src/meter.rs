//! Counts the work and the memory of one run, and remembers why it was stopped.

use crate::arena::{Arena, LARGEST_LIMIT_BYTES};
use crate::error::{Error, Result};
use bytes::Bytes;
use flotilla_redis::{ScriptContext, ScriptError, Stopped, Value as Reply, Version};
use std::cell::{Cell, OnceCell, RefCell};

/// The most bytes that one run may allocate, unless [its script](flotilla_redis::Script) says
/// otherwise. Freed bytes count too.
pub const MAX_MEMORY_BYTES: usize = 128 << 20;

/// Allocating, copying or comparing this many bytes is one unit of work.
pub const BYTES_PER_UNIT: usize = 8;

const IMAGE_BYTES_PER_UNIT: usize = 64;

/// Work is reported to the context in batches of this size, before a command, and at the end.
const BATCH_UNITS: usize = 1000;

pub struct Meter<'a> {
    context: RefCell<&'a mut dyn ScriptContext>,
    arena: &'a Arena,
    max_bytes: usize,
    unreported_units: Cell<usize>,
    reported_bytes: Cell<usize>,
    /// The bytes allocated outside the arena: buffers, the words of commands, the reply.
    outside_bytes: Cell<usize>,
    stop: OnceCell<ScriptError>,
}

impl<'a> Meter<'a> {
    /// Creates a meter. The first `free_bytes` of the arena cost no work.
    pub fn new(
        context: &'a mut dyn ScriptContext,
        arena: &'a Arena,
        free_bytes: usize,
        max_bytes: u64,
    ) -> Self {
        Meter {
            context: RefCell::new(context),
            arena,
            max_bytes: LARGEST_LIMIT_BYTES.min(max_bytes as usize),
            unreported_units: Cell::new(0),
            reported_bytes: Cell::new(free_bytes),
            outside_bytes: Cell::new(0),
            stop: OnceCell::new(),
        }
    }

    /// Charges the bytes that are not reported yet at a lower rate, because they were restored in
    /// one copy from the memory image of a compiled script.
    pub fn charge_as_image(&self) -> Result {
        let bytes = self.allocated_bytes();
        let new_bytes = bytes - self.reported_bytes.replace(bytes);
        self.charge(new_bytes / IMAGE_BYTES_PER_UNIT)
    }

    pub fn allocated_bytes(&self) -> usize {
        self.arena.used() + self.outside_bytes.get()
    }

    /// Counts `units` of work. Fails once the run is found to exceed a limit.
    #[inline]
    pub fn charge(&self, units: usize) -> Result {
        let units = self.unreported_units.get() + units;
        self.unreported_units.set(units);
        if units >= BATCH_UNITS || self.allocated_bytes() > self.max_bytes {
            return self.report();
        }
        Ok(())
    }

    /// Charges for one pass over `bytes` that allocates nothing.
    pub fn charge_bytes(&self, bytes: usize) -> Result {
        self.charge(1 + bytes / BYTES_PER_UNIT)
    }

    /// Stops the run unless `bytes` more would fit.
    pub fn require_room(&self, bytes: usize) -> Result {
        if bytes.saturating_add(self.allocated_bytes()) > self.max_bytes {
            let limit = self.max_bytes as u64;
            return Err(self.stop(ScriptError::TooMuchMemory { limit }));
        }
        Ok(())
    }

    /// Counts bytes that are about to be allocated outside the arena.
    pub fn allocate(&self, bytes: usize) -> Result {
        self.require_room(bytes)?;
        self.outside_bytes.set(self.outside_bytes.get() + bytes);
        self.charge(1)
    }

    #[cold]
    pub fn report(&self) -> Result {
        if self.stop.get().is_some() {
            return Err(Error::Stop);
        }
        let bytes = self.allocated_bytes();
        let new_bytes = bytes - self.reported_bytes.replace(bytes);
        let units = self.unreported_units.take() + new_bytes / BYTES_PER_UNIT;
        let charged = self.context.borrow_mut().charge(units as u64);
        charged.map_err(|Stopped| self.stop(ScriptError::TooMuchWork))?;
        // Check that what is allocated already is within the limit.
        self.require_room(0)
    }

    pub fn call(&self, words: &[Bytes], version: Version) -> Result<Reply> {
        self.report()?;
        let reply = self.context.borrow_mut().call(words, version);
        reply.map_err(|Stopped| self.stop(ScriptError::TooMuchWork))
    }

    /// Reports the remaining work, and tells whether the run stayed within the limits.
    pub fn finish(&self) -> std::result::Result<(), ScriptError> {
        self.report().map_err(|_| {
            let reason = self.stop.get();
            reason.expect("only a stop fails a report").clone()
        })
    }

    fn stop(&self, reason: ScriptError) -> Error {
        self.stop.get_or_init(|| reason);
        // From now on, every charge goes to `report`, which fails.
        self.unreported_units.set(BATCH_UNITS);
        Error::Stop
    }
}
