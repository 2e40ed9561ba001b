//! The memory of one Lua state. Blocks are handed out in order and never reused.
//!
//! Lua hashes the low 32 bits of the address of a table, function or coroutine that is a key. The
//! arena begins at a multiple of 2^32, so those bits depend only on the allocations before.
#![allow(unsafe_code)]

use crate::reservation::Reservation;
use std::cell::Cell;
use std::ffi::c_void;
use std::io::{self, Write as _};
use std::{process, ptr, slice};

const ALIGNMENT: usize = 1 << 32;
const BLOCK_ALIGNMENT: usize = 8;

/// The highest value of the setting `script_bytes`.
pub const LARGEST_LIMIT_BYTES: usize = 512 << 20;

/// The size of the arena. The meter checks the limit between instructions, and no allocation may
/// fail, because Lua would then `longjmp` over Rust's frames. So the arena has room beyond the
/// limit for the most that one instruction allocates, when it grows the largest table.
const CAPACITY_BYTES: usize = 8 * LARGEST_LIMIT_BYTES;

/// The arena becomes writable in steps of this size, which is a multiple of every system's page.
const STEP_BYTES: usize = 2 << 20;

pub struct Arena {
    reservation: Reservation,
    base: *mut u8,
    used: Cell<usize>,
    /// How many bytes from `base` on are writable. It never shrinks, and `used <= writable`.
    writable: Cell<usize>,
    /// The present `Run`, for the functions that Lua calls.
    pub run: Cell<*const c_void>,
}

impl Arena {
    pub fn reserve() -> io::Result<Reservation> {
        Reservation::new(ALIGNMENT + CAPACITY_BYTES)
    }

    pub fn new() -> Arena {
        let reservation =
            Arena::reserve().expect("scripts need 8 GiB of addresses: see `Lua::check`");
        let start = reservation.start();
        Arena {
            reservation,
            base: start.map_addr(|address| address.next_multiple_of(ALIGNMENT)),
            used: Cell::new(0),
            writable: Cell::new(0),
            run: Cell::new(ptr::null()),
        }
    }

    pub fn used(&self) -> usize {
        self.used.get()
    }

    /// Makes all used bytes writable. Ends the process if the system has no memory left. Lua would
    /// turn a failed allocation into an error of the script, which the other servers don't get.
    #[cold]
    fn grow(&self) {
        let from = self.writable.get();
        let to = self.used().next_multiple_of(STEP_BYTES);
        let start = self.base.wrapping_add(from);
        if let Err(error) = self.reservation.make_writable(start, to - from) {
            let _ = writeln!(
                io::stderr(),
                "error: the system refuses {} MiB of memory for a script: {error}. The server stops, because its result \
                 must not differ from that of the others. Raise `ulimit -d` or the system's limit on committed memory, \
                 and start it again",
                to >> 20
            );
            process::abort();
        }
        self.writable.set(to);
    }

    /// Forgets the last run, so that a charge before [`Arena::restore`] does not count its bytes.
    pub fn rewind(&self, used: usize) {
        self.used.set(used);
    }

    /// Copies the used part of the arena. `restore` brings Lua back to the state of such an image.
    pub fn image(&self) -> Box<[u8]> {
        // SAFETY: the range is writable, and nothing writes to it during the copy.
        unsafe { slice::from_raw_parts(self.base, self.used()) }.into()
    }

    /// # Safety
    /// The image is of this arena, Lua is not running, and no value from before is used afterwards.
    pub unsafe fn restore(&self, image: &[u8]) {
        // SAFETY: the image fits where it came from.
        unsafe { ptr::copy_nonoverlapping(image.as_ptr(), self.base, image.len()) };
        self.used.set(image.len());
    }

    /// Lua's `lua_Alloc`.
    ///
    /// # Safety
    /// `arena` points to an arena, and `block` is null or one of its blocks, of `old_size` bytes.
    pub unsafe extern "C" fn allocate(
        arena: *mut c_void,
        block: *mut c_void,
        old_size: usize,
        new_size: usize,
    ) -> *mut c_void {
        if new_size == 0 {
            return ptr::null_mut();
        }
        if new_size <= old_size {
            return block;
        }

        // SAFETY: the caller's promise.
        let arena = unsafe { &*arena.cast::<Arena>() };

        // The newest block grows in place. Any other is copied to the end.
        let offset = block.addr() % ALIGNMENT;
        let is_last =
            !block.is_null() && offset + old_size.next_multiple_of(BLOCK_ALIGNMENT) == arena.used();
        let start = if is_last { offset } else { arena.used() };
        if new_size > CAPACITY_BYTES - start {
            return ptr::null_mut();
        }

        arena
            .used
            .set(start + new_size.next_multiple_of(BLOCK_ALIGNMENT));
        if arena.used() > arena.writable.get() {
            arena.grow();
        }

        let new_block = arena.base.wrapping_add(start);
        if !is_last && !block.is_null() {
            // SAFETY: the new block is larger, and lies after all others.
            unsafe { ptr::copy_nonoverlapping(block.cast(), new_block, old_size) };
        }
        new_block.cast()
    }
}
