//! Picks the expiries and evictions that get a step, and announces those that are still to come.
//!
//! A key that the reader wrote, or displaced with a write, always gets its step. Other keys get one
//! where their removal is the run's subject: every eviction, since only a small cache has any, and
//! an expiry if most keys had one.

use super::Moment;
use super::fact::Fact;
use super::requests::Request;
use super::step_draft::{Rank, StepDraft};
use bytes::Bytes;
use flotilla_cache::{Cache, RemovalReason, Removed};
use flotilla_frame::cluster::cache_limit::nearest_limit;
use flotilla_frame::cluster::key::Key;
use flotilla_frame::frame::stage::caches::newest;
use flotilla_frame::model::KeyName;
use flotilla_replica::Event;
use flotilla_replica::monitoring::RoleKind;
use flotilla_sim::{Action, Operation, Place, SimEventKind, World};
use flotilla_types::{Index, NodeId};
use std::collections::BTreeSet;

/// The maximum number of keys that a step names.
pub(super) const NAMED_KEYS: usize = 3;
/// In a cache with at most so many keys, the removal of each is news.
const FEW_KEYS: usize = 5;

/// The keys that some actions write. They have no database, because removals name none.
#[derive(Debug)]
pub(super) struct WatchedKeys(BTreeSet<Bytes>);

impl WatchedKeys {
    /// Collects the keys of the actions with these numbers.
    pub fn of_actions<'a>(world: &World, numbers: impl Iterator<Item = &'a usize>) -> WatchedKeys {
        let actions = &world.scenario().actions;
        let operations = numbers.flat_map(|number| operations(&actions[number - 1].action));
        let writes = operations.filter(Operation::writes);
        let keys = writes.flat_map(|write| Key::all_of(&(&write).into()));
        WatchedKeys(keys.map(|key| key.bytes).collect())
    }

    /// Returns the drafts for the keys that a leader removes at this moment. Followers do the same
    /// later, which needs no further step.
    pub fn removals(&self, moment: &Moment, requests: &[Request]) -> Vec<StepDraft> {
        let mut drafts = Vec::new();
        for (event_index, event) in moment.step.events.iter().enumerate() {
            if let SimEventKind::Replica(Event::KeysRemoved { index, removed }) = &event.kind
                && let Place::Node(server) = event.place
                && moment.role(server) == Some(RoleKind::Leader)
            {
                let displaces = requests.iter().any(|request| request.wrote(*index));
                for group in removed.chunk_by(|one, next| one.why == next.why) {
                    let draft = self.removal(moment, server, *index, group, displaces);
                    drafts.extend(draft.map(|draft| draft.at(Some(event_index))));
                }
            }
        }
        drafts
    }

    /// Describes keys that are removed for one reason. `displaces` says whether the entry is the
    /// reader's write.
    fn removal(
        &self,
        moment: &Moment,
        server: NodeId,
        index: Index,
        removed: &[Removed],
        displaces: bool,
    ) -> Option<StepDraft> {
        let cache = moment.replica(server)?.cache();
        let why = removed.first()?.why;
        let is_eviction = why != RemovalReason::Expired;
        let (watched, others): (Vec<_>, Vec<_>) = removed
            .iter()
            .partition(|removal| self.0.contains(&removal.key));

        let rank = if !watched.is_empty() || (displaces && is_eviction) {
            Rank::Followed
        } else if is_eviction || is_about_expiry(cache, removed.len()) {
            Rank::Usual
        } else {
            return None;
        };

        let named = watched.iter().chain(&others).take(NAMED_KEYS);
        let limit = nearest_limit(cache);
        let draft = StepDraft::new(Fact::RemovesKeys {
            server,
            index,
            keys: named.map(|removal| KeyName::new(0, &removal.key)).collect(),
            count: removed.len(),
            why,
            limit: (limit.name, limit.bytes),
        });
        let draft = draft.ranked(rank).alone();

        // In a large cache, one step stands for all such removals.
        if cache.len() <= FEW_KEYS {
            return Some(draft);
        }
        let topic = if is_eviction { "eviction" } else { "expiry" };
        Some(draft.about(topic.into()))
    }

    /// Announces the watched key that expires next, by the most advanced cache.
    pub fn next_expiry(&self, world: &World) -> Option<Fact> {
        let replica = newest(world)?;
        let server = replica.id();
        let now = replica.log_time(world.node(server).clock().at(world.now()));

        let expiries = self.0.iter().filter_map(|key| {
            let expires = replica.cache().get(key)?.expires?;
            Some((expires, key))
        });
        let (expires, key) = expiries.min()?;
        Some(Fact::WillExpire {
            server,
            key: KeyName::new(0, key),
            left: expires.max(now).since(now),
        })
    }
}

/// Returns what an action asks of the cache.
fn operations(action: &Action) -> Vec<Operation> {
    match action {
        Action::Ask { operation, .. } => vec![operation.clone()],
        Action::Send { lines, .. } => lines.iter().cloned().map(Operation::redis).collect(),
        _ => Vec::new(),
    }
}

/// Tells whether most keys had an expiry, before `expired` of them were removed.
fn is_about_expiry(cache: &Cache, expired: usize) -> bool {
    let counts = cache.key_counts().iter();
    let expiring: usize = counts.map(|count| count.expiring as usize).sum();
    2 * (expiring + expired) > cache.len() + expired
}
