//! Checks a page of a scan against the keys of the server that has answered. The reference cache of
//! `reference_model.rs` can't do that, because it doesn't know the order of the keys.

use flotilla_cache::{Cache, Found, Query};

/// Tells whether a page has exactly the keys from its cursor up to the next cursor. Only the last
/// page has no next cursor.
pub(super) fn is_right(cache: &Cache, query: &Query, found: &Found) -> bool {
    let (Query::Scan { after, .. }, Found::Scanned { keys, next }) = (query, found) else {
        return true;
    };
    let mut later = Vec::from_iter(cache.iter().filter(|(id, _)| id > after));
    later.sort_by_key(|(id, _)| *id);
    let (page, rest) =
        later.split_at(later.partition_point(|(id, _)| next.is_none_or(|next| *id <= next)));
    let listed = page.iter().map(|(_, cached)| cached).filter(|cached| {
        cached.database() == 0 && cached.expires.is_none_or(|expires| expires > cache.time())
    });
    let is_cursor_valid = next.is_none() || !(page.is_empty() || rest.is_empty());
    is_cursor_valid
        && listed
            .map(|cached| cached.key())
            .eq(keys.iter().map(|key| &key[..]))
}
