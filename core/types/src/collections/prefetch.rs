//! Prefetching for batches of lookups.
//!
//! A lookup in a large map costs a cache miss for each pointer. If many lookups advance in turn and
//! prefetch their next node, those misses overlap.

use prefetch_index::prefetch_index;

/// The bytes of a cache line.
const CACHE_LINE: usize = 64;
/// The most cache lines to prefetch. The processor loads the rest of a longer slice by itself.
const MAX_LINES: usize = 8;

/// Begins to load `items` into the processor's cache, and does not wait. It does nothing in
/// WebAssembly.
#[inline]
pub fn prefetch<T>(items: &[T]) {
    let step = (CACHE_LINE / size_of::<T>().max(1)).max(1);
    for at in (0..items.len()).step_by(step).take(MAX_LINES) {
        prefetch_index(items, at);
    }
    // The last item may reach into another line, so prefetch the slice's end too. A prefetch out of
    // bounds is harmless.
    prefetch_index(items, items.len());
}
