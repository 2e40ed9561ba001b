//! The memory of one Lua state. Blocks are handed out in order and never reused.
//!
//! Lua hashes the low 32 bits of the address of a table, function or coroutine that is a key. The
//! arena begins at a multiple of 2^32, so those bits depend only on the allocations before.
#![allow(unsafe_code)]

use memmap2::{MmapMut, MmapOptions};
use std::cell::Cell;
use std::ffi::c_void;
use std::{ptr, slice};

const ALIGNMENT: usize = 1 << 32;

/// The highest value of the setting `script_bytes`.
pub const LARGEST_LIMIT_BYTES: usize = 512 << 20;

/// The meter checks the limit between instructions, so that no allocation has to fail: Lua would
/// jump over Rust's frames. This leaves room for the largest step, the growth of the largest table.
const CAPACITY_BYTES: usize = 8 * LARGEST_LIMIT_BYTES;

pub struct Arena {
    _mapping: MmapMut,
    base: *mut u8,
    used: Cell<usize>,
    /// The present `Run`, for the functions that Lua calls.
    pub run: Cell<*const c_void>,
}

impl Arena {
    pub fn reserve() -> std::io::Result<MmapMut> {
        MmapOptions::new()
            .len(ALIGNMENT + CAPACITY_BYTES)
            .no_reserve_swap()
            .map_anon()
    }

    pub fn new() -> Arena {
        let mut mapping =
            Arena::reserve().expect("scripts need 8 GiB of addresses: see `Lua::check`");
        let start = mapping.as_mut_ptr();
        Arena {
            _mapping: mapping,
            base: start.map_addr(|address| address.next_multiple_of(ALIGNMENT)),
            used: Cell::new(0),
            run: Cell::new(ptr::null()),
        }
    }

    pub fn used(&self) -> usize {
        self.used.get()
    }

    /// Forgets the last run, so that a charge before [`Arena::restore`] does not count its bytes.
    pub fn rewind(&self, used: usize) {
        self.used.set(used);
    }

    pub fn image(&self) -> Box<[u8]> {
        // SAFETY: the range is inside the mapping, and nothing writes to it during the copy.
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
        let offset = block.addr() % ALIGNMENT;
        let is_last = !block.is_null() && offset + old_size.next_multiple_of(8) == arena.used();
        let start = if is_last { offset } else { arena.used() };
        if new_size > CAPACITY_BYTES - start {
            return ptr::null_mut();
        }
        arena.used.set(start + new_size.next_multiple_of(8));
        let new_block = arena.base.wrapping_add(start);
        if !is_last && !block.is_null() {
            // SAFETY: the new block is larger, and lies after all others.
            unsafe { ptr::copy_nonoverlapping(block.cast(), new_block, old_size) };
        }
        new_block.cast()
    }
}
