//! Compares the contents of caches. An applied index proves nothing about them: a server that has
//! trusted a stale snapshot claims entries that it never ran.

use super::fact::Fact;
use flotilla_cache::{Cache, CachedKey};
use flotilla_frame::cluster::key::Key;
use flotilla_frame::frame::stage::caches::newest;
use flotilla_replica::Replica;
use flotilla_sim::World;

fn key_of(cached: &CachedKey) -> Key {
    Key {
        database: cached.database(),
        bytes: cached.key().to_vec().into(),
    }
}

fn have_same_value(one: &CachedKey, other: &CachedKey) -> bool {
    one.value() == other.value() && one.collection() == other.collection()
}

/// Returns the keys of `cache` that `other` lacks, or holds with another value.
fn unmatched<'a>(cache: &'a Cache, other: &'a Cache) -> impl Iterator<Item = &'a CachedKey> {
    let keys = cache.iter().map(|(_, cached)| cached);
    keys.filter(|cached| {
        let held = other.get_in(cached.database(), cached.key());
        held.is_none_or(|held| !have_same_value(held, cached))
    })
}

fn have_same_data(one: &Replica, other: &Replica) -> bool {
    one.cache().len() == other.cache().len()
        && unmatched(one.cache(), other.cache()).next().is_none()
}

/// Finds a key in which two caches differ, although the one that lacks its newest value claims to
/// have applied the entry that wrote it. It prefers the key that was written last.
fn wrong_key(server: &Replica, reference: &Replica) -> Option<Key> {
    let applied = server.applied().index;
    let missed = unmatched(reference.cache(), server.cache());
    let claimed = missed.filter(|cached| cached.version <= applied.0);
    if let Some(cached) = claimed.max_by_key(|cached| cached.version) {
        return Some(key_of(cached));
    }

    // A further key is wrong only if no entry is left that could still remove it.
    if applied < reference.applied().index {
        return None;
    }
    unmatched(server.cache(), reference.cache())
        .next()
        .map(key_of)
}

/// Says in which key a server's cache is wrong, if any. `members` are all members that run, of
/// `size` in all.
fn wrong_data(
    server: &Replica,
    reference: &Replica,
    members: &[&Replica],
    size: usize,
) -> Option<Fact> {
    let key = wrong_key(server, reference)?;
    let expected = key.get(reference.cache());
    let agreeing = members
        .iter()
        .filter(|member| match (key.get(member.cache()), expected) {
            (Some(held), Some(expected)) => have_same_value(held, expected),
            (held, expected) => held.is_none() && expected.is_none(),
        });
    Some(Fact::WrongData {
        server: server.id(),
        applied: server.applied().index,
        other: reference.id(),
        key: key.name(),
        is_outvoted: 2 * agreeing.count() > size,
    })
}

/// Says whether the caches of `members` agree. Those are all members that run, of `size` in all.
pub(super) fn compare(world: &World, members: &[&Replica], size: usize) -> Vec<Fact> {
    let Some(reference) = reference(world, members) else {
        return Vec::new();
    };
    let differing = members
        .iter()
        .filter(|member| !have_same_data(member, reference));

    let mut facts = Vec::new();
    let mut lagging = Vec::new();
    for server in differing {
        match wrong_data(server, reference, members, size) {
            Some(fact) => facts.push(fact),
            None => lagging.push(server.id()),
        }
    }

    if !lagging.is_empty() {
        facts.push(Fact::CachesLag {
            servers: lagging,
            ahead: reference.id(),
        });
    }
    if facts.is_empty() && members.len() > 1 {
        facts.push(Fact::SameData {
            servers: members.iter().map(|member| member.id()).collect(),
            are_all: members.len() == world.nodes().len(),
        });
    }
    facts
}

/// Picks the cache to compare the others with: of the most advanced ones, that which most others
/// agree with.
fn reference<'w>(world: &World, members: &[&'w Replica]) -> Option<&'w Replica> {
    let highest_applied = newest(world)?.applied().index;
    let plausible = members
        .iter()
        .filter(|member| member.applied().index <= highest_applied);
    let reference = plausible.max_by_key(|member| {
        let agreeing = members.iter().filter(|other| have_same_data(member, other));
        let leads = world.leader() == Some(member.id());
        (member.applied().index, agreeing.count(), leads)
    });
    reference.copied()
}

/// Tells whether a server's cache shows what a write has done to `key` in the leader's.
pub(super) fn has_result(server: &Replica, leader: &Replica, key: &Key) -> bool {
    let applied = server.applied().index.0;
    match key.get(leader.cache()) {
        Some(expected) if expected.version <= applied => key
            .get(server.cache())
            .is_some_and(|held| have_same_value(held, expected)),
        _ => true,
    }
}
