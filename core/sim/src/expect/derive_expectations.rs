//! Turns a run into a test: the expectations that it meets.

use super::{check_expect, count_answers, leader, running};
use crate::scenario::{Action, Expect};
use crate::world::World;
use flotilla_types::{SmallMap, SmallSet};

/// The most keys whose values a test lists. With more, it expects only their number.
const MAX_VALUES: usize = 12;
/// The longest key or value that a test lists, in bytes.
const MAX_VALUE_BYTES: usize = 64;

/// Returns the strictest expectations that the world meets now. Failed checks are not among them;
/// the checker adds those.
#[must_use]
pub fn observed_expectations(world: &World) -> Expect {
    let mut observed = Expect::default();

    // Adds an expectation only if the world meets it.
    let mut try_out = |fill: &dyn Fn(&mut Expect)| {
        let mut tried = observed.clone();
        fill(&mut tried);
        if check_expect(&tried, world)
            .iter()
            .all(|expectation| expectation.met)
        {
            observed = tried;
        }
    };

    try_out(&|expect| expect.leader = true);
    try_out(&|expect| expect.answered = true);
    try_out(&|expect| expect.equal = true);
    let keys = running(world).next();
    let keys = keys.map(|(_, replica)| replica.cache().len() as u64);
    try_out(&|expect| expect.keys = keys.filter(|keys| *keys > 0));
    try_out(&|expect| expect.values = values(world));

    let found = count_answers(world, |answers| answers.found);
    let absent = count_answers(world, |answers| answers.not_found);
    try_out(&|expect| expect.reads_found = non_zero(found));
    try_out(&|expect| expect.reads_absent = non_zero(absent));
    try_out(&|expect| {
        expect.elections = non_zero(world.elections());
        expect.elections_at_most = expect.elections;
    });
    try_out(&|expect| expect.lease_reads = non_zero(world.lease_reads()));
    try_out(&|expect| expect.repeated_at_least = non_zero(world.repeated_requests()));

    try_out(&|expect| {
        let nodes = world.nodes().iter();
        let installed = nodes.filter(|node| node.snapshots_installed() > 0);
        expect.snapshot_installed = installed.map(|node| node.id()).collect();
    });
    try_out(&|expect| {
        let all = running(world).flat_map(|(node, _)| node.alerts());
        let kinds: SmallSet<&str> = all.map(|raised| raised.alert.key().kind.name()).collect();
        expect.alerts = kinds.into_iter().map(String::from).collect();
    });
    let mut actions = world.scenario().actions.iter();
    if actions.any(|timed| matches!(timed.action, Action::ChangeMembership { .. })) {
        try_out(&|expect| {
            let leader = leader(world);
            expect.voters =
                leader.map_or_else(Vec::new, |leader| leader.raft().membership().voters.clone());
        });
    }
    observed
}

/// Returns `None` for zero, which is not worth expecting.
fn non_zero(count: u64) -> Option<u64> {
    (count > 0).then_some(count)
}

/// Returns the strings of a small cache, if all are text. Empty otherwise.
fn values(world: &World) -> SmallMap<String, String> {
    let Some((_, replica)) = running(world).next() else {
        return SmallMap::new();
    };
    let cache = replica.cache();
    if cache.len() > MAX_VALUES {
        return SmallMap::new();
    }

    let text = |bytes: &[u8]| {
        let text = core::str::from_utf8(bytes).ok()?;
        if text.len() > MAX_VALUE_BYTES || text.chars().any(char::is_control) {
            return None;
        }
        Some(text.to_string())
    };
    let pairs = cache
        .iter()
        .filter(|(_, cached)| cached.collection().is_none());
    let pairs: Option<_> = pairs
        .map(|(_, cached)| Some((text(cached.key())?, text(cached.value())?)))
        .collect();
    pairs.unwrap_or_default()
}
