//! What only callers of earlier releases need.

/// The same as [`slice::sort_by_key`]: items with equal keys keep their order.
pub fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    items.sort_by_key(key);
}
