//! What only the npm package needs: the state of a run without building a frame, waiting for
//! several clients at once, a server's log and whole values, and the limits of a real server.

use super::Session;
use bytes::Bytes;
use flotilla_cache::{CachedKey, Collection, ItemRef, Kind};
use flotilla_frame::events::RecordedKind;
use flotilla_frame::frame::node_views;
use flotilla_frame::model::{CachedKeyView, EntryView, SettingChange};
use flotilla_redis::{Value, Version, double_text};
use flotilla_replica::{CacheOverrides, ClientId, Config};
use flotilla_sim::SimEventKind;
use flotilla_types::{Instant, Settings};

/// The settings of the cache that limit a command's keys, values, batches and TTLs.
const LIMITS: [&str; 6] = [
    "key_bytes",
    "value_bytes",
    "batch_operations",
    "batch_bytes",
    "found_bytes",
    "ttl_max",
];

/// Returns the changes that give a simulated cluster the limits of a new cluster of real servers.
#[must_use]
pub fn server_limits() -> Vec<SettingChange> {
    let cluster = CacheOverrides::for_servers().of_new_cluster(&Config::for_servers().cache);
    let settings = cluster.config.settings().into_iter();
    settings
        .filter(|setting| LIMITS.contains(&setting.name))
        .map(|setting| SettingChange {
            path: format!("cache.{}", setting.name),
            value: setting.given,
        })
        .collect()
}

impl Session {
    /// Returns the time of the moment shown.
    #[must_use]
    pub fn time(&self) -> Instant {
        self.timeline.cursor()
    }

    /// Returns the number of the step shown.
    #[must_use]
    pub fn step(&self) -> u64 {
        self.timeline.world().steps()
    }

    /// Returns why the simulator refused the action of the step shown, if it did.
    #[must_use]
    pub fn refusal(&self) -> Option<String> {
        let (events, shown) = (&self.log.events, self.step());
        let later = &events[events.partition_point(|event| event.step < shown)..];
        let mut of_step = later.iter().take_while(|event| event.step == shown);
        let refusal = of_step.find(|recorded| {
            matches!(&recorded.event, RecordedKind::Event(event)
                if matches!(event.kind, SimEventKind::ActionRefused { .. }))
        })?;
        Some(refusal.view().caption)
    }

    /// Like [`Session::run_until`], but also stops, and returns true, once one of `clients` gets a
    /// reply or something else changes at its prompt.
    pub fn run_until_reply(&mut self, time: Instant, clients: &[u32], max_steps: u64) -> bool {
        for _ in 0..max_steps {
            if self.skip_to_if_no_event(time) {
                return true;
            }
            let Some(step) = self.next_step() else {
                return true;
            };
            if clients.iter().any(|id| self.is_reply(ClientId(*id), &step)) {
                return true;
            }
        }
        false
    }

    /// Returns the newest entries of a server's log, oldest first, or none while it is down.
    #[must_use]
    pub fn log_entries(&self, server: u32) -> Vec<EntryView> {
        let world = self.timeline.world();
        let node = world.nodes().iter().find(|node| node.id().0 == server);
        let log = node.and_then(|node| node_views::log(world, node));
        log.map_or_else(Vec::new, |(entries, _)| entries)
    }

    /// Returns all keys of a server's cache with their whole values, or none while it is down.
    #[must_use]
    pub fn cached_keys(&self, server: u32) -> Vec<CachedKeyView> {
        let Some(cache) = self.cache_of(server) else {
            return Vec::new();
        };
        let view = |cached: &CachedKey| CachedKeyView {
            database: cached.database(),
            key: encoded(&bulk(cached.key())),
            kind: cached
                .collection()
                .map_or("string", |collection| collection.kind().name()),
            value: encoded(
                &cached
                    .collection()
                    .map_or_else(|| bulk(cached.value()), members),
            ),
            expires_in: cached.expires.map(|at| at.since(cache.time()).as_micros()),
        };
        cache.iter().map(|(_, cached)| view(cached)).collect()
    }
}

/// Lists a collection as HGETALL, LRANGE, SMEMBERS, ZRANGE WITHSCORES or XRANGE does.
fn members(collection: &Collection) -> Value {
    let values = |item: ItemRef<'_>| match collection.kind() {
        Kind::Hash => vec![bulk(item.name()), bulk(item.value())],
        Kind::SortedSet => vec![bulk(item.name()), Value::text(double_text(item.score()))],
        Kind::Stream => {
            let id = Value::text(item.id().to_string());
            let fields = item.fields().into_iter().map(Value::Bulk).collect();
            vec![Value::Array(vec![id, Value::Array(fields)])]
        }
        _ => vec![bulk(item.name())],
    };
    Value::Array(collection.iter().flat_map(values).collect())
}

fn bulk(bytes: &[u8]) -> Value {
    Value::Bulk(Bytes::copy_from_slice(bytes))
}

/// Encodes a value in RESP2, with one character for each byte.
fn encoded(value: &Value) -> String {
    let bytes = value.encoded(Version::Resp2);
    bytes.iter().copied().map(char::from).collect()
}
