//! Lets the memory of the core grow in large steps, and not much beyond a limit.
//!
//! The allocator asks for one page of 64 KiB whenever it needs one, and each time the browser's
//! engine creates its view of the memory again. That took half the time of a busy run.

use cap::Cap;
#[cfg(not(target_arch = "wasm32"))]
use std::alloc::System;
#[cfg(target_arch = "wasm32")]
use talc::wasm::{WasmDynamicTalc, new_wasm_dynamic_allocator};

/// Counts the bytes in use: a wasm module can't return memory, so its size does not shrink. Talc is
/// faster than the standard library's allocator for WebAssembly.
#[cfg(target_arch = "wasm32")]
#[global_allocator]
static ALLOCATOR: Cap<WasmDynamicTalc> = Cap::new(new_wasm_dynamic_allocator(), usize::MAX);

#[cfg(not(target_arch = "wasm32"))]
#[global_allocator]
static ALLOCATOR: Cap<System> = Cap::new(System, usize::MAX);

/// The bytes in use above which the core keeps less of the run's distant past.
const LIMIT: usize = 200 << 20;

/// Whether memory must be saved.
pub(crate) fn is_over_limit() -> bool {
    ALLOCATOR.allocated() > LIMIT
}

/// Grows the memory in one step, ahead of work that allocates. If it has grown since the last call,
/// this reserves an eighth more, less near the limit, and at least 2 MiB.
#[cfg(target_arch = "wasm32")]
pub(crate) fn make_room() {
    use core::arch::wasm32::memory_size;
    use std::hint::black_box;
    use std::sync::atomic::{AtomicUsize, Ordering};

    const PAGE_BYTES: usize = 64 << 10;
    const MIN_RESERVE: usize = 2 << 20;
    static PAGES: AtomicUsize = AtomicUsize::new(0);

    if memory_size::<0>() == PAGES.load(Ordering::Relaxed) {
        return;
    }

    let size = memory_size::<0>() * PAGE_BYTES;
    // Allocating a block grows the memory, and freeing it leaves the space to the allocator.
    // `black_box` keeps the compiler from removing both.
    let room = MIN_RESERVE.max(size.min(LIMIT.saturating_sub(size)) / 8);
    drop(black_box(Vec::<u8>::with_capacity(room)));
    PAGES.store(memory_size::<0>(), Ordering::Relaxed);
}

#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn make_room() {}
