//! Builds the playground's views of a server's cache, and of the model service, which a leader can
//! ask which keys to evict.

mod collection;

use crate::model::{
    CacheEntryView, CacheRowView, CacheView, FoundKeys, HitsView, KeyName, ModelView, PolicyView,
    ServiceModeView, ServiceView, SessionView, ShadowView,
};
use flotilla_cache::{Cache, CachedKey, EvictionPolicy, KeyId, text};
use flotilla_replica::Replica;
use flotilla_sim::{Node, ServiceMode, World};

/// The maximum number of keys, and of sessions, that are listed.
const MAX_KEYS: usize = 300;
/// How many of the next keys to be evicted get a rank.
const MAX_VICTIMS: usize = 8;

/// Describes a server's cache. Returns `None` while the server is down.
pub(crate) fn cache(node: &Node) -> Option<CacheView> {
    let cache = node.state()?.cache;
    let with_model = node.replica().filter(|replica| asks_model(replica));
    let sessions = cache
        .sessions()
        .take(MAX_KEYS)
        .map(|(id, session)| SessionView {
            id: id.0,
            newest: session.newest(),
            remembered: session.remembered(),
            active: session.active().0,
        });
    Some(CacheView {
        bytes: cache.bytes(),
        capacity: cache.capacity(),
        keys: cache.len() as u64,
        policy: cache.policy().nearest(),
        log_time: cache.time().0,
        last_written: cache
            .last_written()
            .map(|cached| (cached.version, text(cached.key()))),
        sessions: sessions.collect(),
        model: with_model.map(|replica| model(node, replica)),
    })
}

pub fn policy(cache: &Cache) -> PolicyView {
    PolicyView {
        used: cache.policy(),
    }
}

pub fn rows(cache: &Cache) -> Vec<CacheRowView> {
    find(cache, "", MAX_KEYS).rows
}

/// Returns the first `max` keys that contain `substring`, and counts the rest.
pub fn find(cache: &Cache, substring: &str, max: usize) -> FoundKeys {
    let victims = cache.next_victims(MAX_VICTIMS);
    let row = |(id, held): (KeyId, &CachedKey)| CacheRowView {
        id: id.0,
        database: held.database(),
        key: KeyName::new(held.database(), held.key()),
        entry: key_view(cache, id, held, &victims),
        collection: held.collection().map(collection::view),
    };
    let matches = |held: &CachedKey| {
        substring.is_empty() || String::from_utf8_lossy(held.key()).contains(substring)
    };
    let mut found = cache.iter().filter(|(_, held)| matches(held));
    FoundKeys {
        rows: found.by_ref().take(max).map(row).collect(),
        more: found.count(),
    }
}

/// Returns the beginning of a string, or the first members of another type.
pub fn value_text(cached: &CachedKey) -> String {
    cached
        .collection()
        .map_or_else(|| text(cached.value()), collection::line)
}

fn key_view(cache: &Cache, id: KeyId, cached: &CachedKey, victims: &[KeyId]) -> CacheEntryView {
    let expires = cached.expires.map(|expires| expires.since(cache.time()));
    let (uses, place) = cache.usage(id).unwrap_or_default();
    CacheEntryView {
        key: text(cached.key()),
        value: text(cached.value()),
        version: cached.version,
        size: cached.size(),
        uses,
        place,
        eviction_rank: victims
            .iter()
            .position(|victim| *victim == id)
            .map(|at| at + 1),
        expires_in: expires.map(|expires| expires.as_micros()),
    }
}

/// Tells whether eviction relies on the model service. With parameters, the learned policy decides
/// without it.
fn asks_model(replica: &Replica) -> bool {
    replica.cache().policy() == EvictionPolicy::Learned && replica.cache().parameters().is_none()
}

/// Describes the leader's shadow caches: simulated caches with which the learned policy measures
/// how many reads would miss under each set of parameters.
pub fn shadows(world: &World) -> Option<Vec<ShadowView>> {
    let leader = world.node(world.leader()?).replica()?;
    let views = leader
        .shadows()?
        .miss_ratios()
        .map(|(parameters, per_mille)| ShadowView {
            parameters: parameters.to_string(),
            miss_percent: (per_mille + 5) / 10,
            is_used: leader.cache().parameters() == Some(parameters),
        });
    Some(views.collect())
}

fn model(node: &Node, replica: &Replica) -> ModelView {
    let state = replica.model_state();
    ModelView {
        requests: state.requests,
        waiting: state.waiting,
        failures: state.failures,
        paused_until: state.paused_until.map(|until| node.clock().when(until).0),
    }
}

/// Returns how many keys reads found, over time.
pub fn hits(world: &World) -> HitsView {
    let history = world.hit_history();
    HitsView {
        span: history.span().as_micros(),
        hits: history.counts().map(|reads| reads.hits).collect(),
        misses: history.counts().map(|reads| reads.misses).collect(),
    }
}

pub fn service(world: &World) -> ServiceView {
    let service = world.service();
    let mut running = world.nodes().iter().filter_map(Node::replica);
    let modes = ServiceMode::ALL.iter().map(|mode| ServiceModeView {
        mode: *mode,
        description: mode.description().into(),
    });
    ServiceView {
        mode: service.mode(),
        description: service.mode().description().into(),
        modes: modes.collect(),
        used: running.any(asks_model),
        asked: service.asked(),
        answered: service.answered(),
        pending: service.thinking(),
    }
}
