//! A lookup in a large map waits for memory several times, once for each pointer. If many lookups
//! follow their pointers in turn and announce what they need next, the processor waits for all of
//! them at once.

use prefetch_index::prefetch_index;

/// The bytes of a cache line.
const LINE: usize = 64;
/// Of a longer slice, the processor loads the rest by itself while it is read.
const MOST_LINES: usize = 8;

/// Begins to load `items` into the processor's cache, and does not wait. It does nothing in
/// WebAssembly.
#[inline]
pub fn prefetch<T>(items: &[T]) {
    let step = (LINE / size_of::<T>().max(1)).max(1);
    for at in (0..items.len()).step_by(step).take(MOST_LINES) {
        prefetch_index(items, at);
    }
    // The last item may reach into another line.
    prefetch_index(items, items.len());
}
