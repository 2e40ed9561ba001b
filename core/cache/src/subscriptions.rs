//! Who has subscribed to what, on all servers.
//!
//! A subscription belongs to the session that made it, and ends with it. The connections themselves
//! are known only to their servers, which follow the [notices](crate::Notice).

use super::command::SessionId;
use super::refusal::Refusal;
use bytes::Bytes;
use flotilla_types::{Map, NodeId};
use serde::{Deserialize, Serialize};

/// The most bytes of subscribed names in the whole cluster. These limits decide answers, so they
/// change only with the cluster's level.
const MAX_NAME_BYTES: usize = 32 << 20;
/// The most distinct patterns. Each message is compared with all of them.
const MAX_PATTERNS: usize = 10_000;

/// The bytes of a session's number and a subscriber's.
const OWNER_BYTES: usize = 16;

/// What kind of name a subscription has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Scope {
    Channel,
    Pattern,
    /// A channel of SPUBLISH.
    Shard,
}

/// A change of one session's subscriptions. A `subscriber` is a number that a server has drawn for
/// one of its connections.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum SubscriptionChange {
    /// Subscribes to all names, or to none if that would exceed a limit.
    Add {
        server: NodeId,
        subscriber: u64,
        scope: Scope,
        names: Vec<Bytes>,
    },
    /// Unsubscribes from the names. Without names, it covers the whole scope, and without a scope,
    /// all of the subscriber's subscriptions.
    Remove {
        subscriber: u64,
        scope: Option<Scope>,
        names: Vec<Bytes>,
    },
    /// Removes all subscriptions of a session whose server has restarted or is no longer a member.
    End(SessionId),
}

impl SubscriptionChange {
    #[must_use]
    pub fn names(&self) -> &[Bytes] {
        match self {
            SubscriptionChange::Add { names, .. } | SubscriptionChange::Remove { names, .. } => {
                names
            }
            SubscriptionChange::End(_) => &[],
        }
    }

    #[must_use]
    pub fn subscriber(&self) -> Option<u64> {
        match self {
            SubscriptionChange::Add { subscriber, .. }
            | SubscriptionChange::Remove { subscriber, .. } => Some(*subscriber),
            SubscriptionChange::End(_) => None,
        }
    }
}

/// All subscriptions of the cluster. Cloning is cheap. The keys of both maps are concatenated
/// bytes, so a common prefix is one range.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Subscriptions {
    /// The server of each subscription, by session, subscriber, scope and name.
    servers: Map<Bytes, u64>,
    /// The number of subscribers, by scope and name.
    counts: Map<Bytes, u64>,
    patterns: usize,
    name_bytes: usize,
}

fn owner(session: SessionId, subscriber: u64) -> Vec<u8> {
    [session.0.to_be_bytes(), subscriber.to_be_bytes()].concat()
}

fn key(start: &[u8], scope: Scope, name: &[u8]) -> Bytes {
    [start, &[scope as u8], name].concat().into()
}

/// Decodes the first 8 bytes. In a key of `servers`, they are the session's id.
fn number(bytes: &[u8]) -> u64 {
    u64::from_be_bytes(bytes.first_chunk().copied().unwrap_or_default())
}

fn with_prefix(map: &Map<Bytes, u64>, prefix: Bytes) -> impl Iterator<Item = (&Bytes, &u64)> {
    map.range(prefix.clone()..)
        .take_while(move |(key, _)| key.starts_with(&prefix))
}

impl Subscriptions {
    /// Returns how many subscribers the name has.
    #[must_use]
    pub fn count(&self, scope: Scope, name: &[u8]) -> u64 {
        self.counts
            .get(&key(&[], scope, name))
            .map_or(0, |count| *count)
    }

    /// Lists the subscribed names in order, with the numbers of their subscribers.
    pub fn names(&self, scope: Scope) -> impl Iterator<Item = (Bytes, u64)> {
        with_prefix(&self.counts, key(&[], scope, &[])).map(|(key, count)| (key.slice(1..), *count))
    }

    /// Counts the distinct patterns.
    #[must_use]
    pub fn patterns(&self) -> usize {
        self.patterns
    }

    /// Returns the sessions that have subscriptions, with their servers.
    #[must_use]
    pub fn sessions(&self) -> Vec<(SessionId, NodeId)> {
        let mut all = Vec::new();
        let mut from = Some(0);
        while let Some((key, server)) = from.and_then(|id| self.first_from(owner(SessionId(id), 0)))
        {
            all.push((SessionId(number(key)), NodeId(server as u32)));
            from = number(key).checked_add(1);
        }
        all
    }

    /// Lists the subscribers of a session, once for each subscription.
    pub fn subscribers(&self, session: SessionId) -> impl Iterator<Item = u64> {
        let prefix = Bytes::copy_from_slice(&session.0.to_be_bytes());
        with_prefix(&self.servers, prefix).map(|(key, _)| number(&key[size_of::<u64>()..]))
    }

    /// Returns the first subscription at or after `key`, with its server, for snapshots and
    /// digests.
    pub(crate) fn first_from(&self, key: Vec<u8>) -> Option<(&[u8], u64)> {
        let (key, server) = self.servers.range(Bytes::from(key)..).next()?;
        Some((key, *server))
    }

    /// Restores a subscription of a snapshot. Returns its session, or `None` if it is invalid.
    pub(crate) fn restore(&mut self, key: &[u8], server: u64) -> Option<SessionId> {
        let has_scope = *key.get(OWNER_BYTES)? <= Scope::Shard as u8;
        if !has_scope {
            return None;
        }
        let is_new = self.insert(Bytes::copy_from_slice(key), server);
        is_new.then(|| SessionId(number(key)))
    }

    /// Applies a change. Returns how many subscriptions it has looked at. After a refusal, nothing
    /// has changed.
    pub(crate) fn change(
        &mut self,
        session: SessionId,
        change: &SubscriptionChange,
        limit: u64,
    ) -> Result<usize, Refusal> {
        let owner = owner(session, change.subscriber().unwrap_or(0));
        match change {
            SubscriptionChange::Add {
                server,
                scope,
                names,
                ..
            } => {
                let mut changed = self.clone();
                for name in names {
                    changed.insert(key(&owner, *scope, name), server.0.into());
                }
                changed.check_limits(limit)?;
                *self = changed;
            }
            SubscriptionChange::Remove { scope: None, .. } => {
                return Ok(self.remove_all(owner.into()));
            }
            SubscriptionChange::Remove {
                scope: Some(scope),
                names,
                ..
            } => {
                if names.is_empty() {
                    return Ok(self.remove_all(key(&owner, *scope, &[])));
                }
                for name in names {
                    self.remove(&key(&owner, *scope, name));
                }
            }
            SubscriptionChange::End(session) => return Ok(self.end(*session)),
        }
        Ok(change.names().len())
    }

    /// Removes all subscriptions of a session, and returns their number.
    pub(crate) fn end(&mut self, session: SessionId) -> usize {
        self.remove_all(Bytes::copy_from_slice(&session.0.to_be_bytes()))
    }

    fn check_limits(&self, all: u64) -> Result<(), Refusal> {
        let fits = self.servers.len() as u64 <= all
            && self.patterns <= MAX_PATTERNS
            && self.name_bytes <= MAX_NAME_BYTES;
        fits.then_some(()).ok_or(Subscriptions::too_many(all))
    }

    /// Returns the refusal of a change that exceeds a limit, if `all` subscriptions are allowed.
    pub(crate) fn too_many(all: u64) -> Refusal {
        Refusal::TooManySubscriptions {
            all,
            patterns: MAX_PATTERNS as u64,
            bytes: MAX_NAME_BYTES as u64,
        }
    }

    /// Adds a subscription. Returns whether it is new.
    fn insert(&mut self, key: Bytes, server: u64) -> bool {
        // `name` begins with one byte for the scope, which `name_bytes` doesn't count.
        let name = key.slice(OWNER_BYTES..);
        let is_new = self.servers.insert(key, server).is_none();
        if is_new {
            let before = self.counts.get(&name).map_or(0, |count| *count);
            self.name_bytes += name.len() - 1;
            self.patterns += usize::from(before == 0 && name[0] == Scope::Pattern as u8);
            self.counts.insert(name, before + 1);
        }
        is_new
    }

    fn remove(&mut self, key: &Bytes) {
        if self.servers.remove(key).is_none() {
            return;
        }
        let name = key.slice(OWNER_BYTES..);
        self.name_bytes -= name.len() - 1;
        match self.counts.remove(&name) {
            Some(before @ 2..) => drop(self.counts.insert(name, before - 1)),
            _ => self.patterns -= usize::from(name[0] == Scope::Pattern as u8),
        }
    }

    fn remove_all(&mut self, prefix: Bytes) -> usize {
        let before = self.servers.clone();
        for (key, _) in with_prefix(&before, prefix) {
            self.remove(key);
        }
        before.len() - self.servers.len()
    }
}
