//! Ordered collections. `Map`, `Set`, `NumberMap` and `List` are copy-on-write trees with cheap
//! clones, because the simulator keeps many checkpoints of its whole state. `SmallMap` and
//! `SmallSet` are sorted vectors.

mod encoding;
mod list;
mod map;
mod number_map;
mod prefetch;
mod radix;
mod set;
mod small;

pub use list::List;
pub use map::Map;
pub use number_map::NumberMap;
pub use prefetch::prefetch;
pub use set::Set;
pub use small::{SmallMap, SmallSet};

/// Removes an item from a tree node, and shrinks the node if it is less than half full. Some spare
/// capacity stays, so that alternating inserts and removals don't copy it each time.
pub fn remove_and_shrink<T: Clone>(node: &mut ecow::EcoVec<T>, at: usize) -> T {
    let removed = node.remove(at);
    if node.len() < node.capacity() / 2 {
        let mut smaller = ecow::EcoVec::with_capacity(node.len() + node.len() / 2);
        smaller.extend(core::mem::take(node));
        *node = smaller;
    }
    removed
}
