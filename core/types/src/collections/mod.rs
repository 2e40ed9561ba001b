//! Collections with cheap clones, because the simulation keeps a copy of the whole world for many
//! moments of a run; and small ones.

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

/// Removes an item of a tree's node, which gives back room when it uses less than half. Some stays,
/// so that a length which swings does not copy the node each time.
pub fn remove_and_shrink<T: Clone>(node: &mut ecow::EcoVec<T>, at: usize) -> T {
    let gone = node.remove(at);
    if node.len() < node.capacity() / 2 {
        let mut smaller = ecow::EcoVec::with_capacity(node.len() + node.len() / 2);
        smaller.extend(core::mem::take(node));
        *node = smaller;
    }
    gone
}
