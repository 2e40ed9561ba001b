//! The playground's data about a server's cache, and about the model service, which a leader can
//! ask which keys to evict.

use super::{KeyName, playground_types};
use flotilla_cache::{EvictionPolicy, PolicyKind};
use flotilla_sim::ServiceMode;
use serde::Serialize;

playground_types! {
    pub struct CacheView {
        /// The size of all keys and values.
        pub bytes: u64,
        pub capacity: u64,
        /// The number of keys, including expired ones that are not removed yet.
        pub keys: u64,
        /// The kind of eviction policy. [`PolicyView`] also tells `volatile-lru` from
        /// `volatile-ttl`.
        pub policy: PolicyKind,
        /// The time of the newest applied entry, by which keys expire.
        pub log_time: u64,
        /// The log index of the newest write, and its key.
        pub last_written: Option<(u64, String)>,
        pub sessions: Vec<SessionView>,
        /// What this server knows of the model; none unless the model chooses what to evict.
        pub model: Option<ModelView>,
    }

    pub struct PolicyView {
        pub used: EvictionPolicy,
    }

    pub struct CacheEntryView {
        /// The key, as text if it is UTF-8. The same holds for the value.
        pub key: String,
        pub value: String,
        /// The log index of its last write.
        pub version: u64,
        /// Bytes of key and value.
        pub size: u64,
        /// How many uses the eviction policy has counted: up to three for S3-FIFO, always 0 for
        /// LRU.
        pub uses: u8,
        /// Its position in the policy's queue. With LRU, a higher one means a more recent use.
        pub place: u64,
        /// Its rank among the next keys to be evicted, from 1. Only the first few keys have one.
        pub eviction_rank: Option<usize>,
        /// The time to live, in microseconds of log time; 0 if it has expired and is not removed
        /// yet.
        pub expires_in: Option<u64>,
    }

    /// A key in the list of a server's cache.
    pub struct CacheRowView {
        /// Tells keys apart whose names look the same.
        pub id: u64,
        pub database: u8,
        /// The key's full name.
        pub key: KeyName,
        pub entry: CacheEntryView,
        /// The key's members; none for a string.
        pub collection: Option<CollectionView>,
    }

    pub struct CollectionView {
        /// The type, as `TYPE` names it.
        #[cfg_attr(feature = "typescript", tsify(type = "'hash' | 'list' | 'set' | 'zset' | 'stream'"))]
        pub kind: &'static str,
        pub len: u64,
        /// The first few members.
        pub items: Vec<ItemView>,
        /// A line for each of a stream's first consumer groups.
        pub groups: Vec<ItemView>,
    }

    pub struct ItemView {
        /// A hash's field, a sorted set's score, or a stream's ID.
        pub label: Option<String>,
        pub text: String,
    }

    pub struct SessionView {
        /// The log index that opened it.
        pub id: u64,
        /// The newest sequence number that was applied.
        pub newest: u64,
        /// Answers kept for repeated requests.
        pub remembered: u64,
        /// The log time of its last request, in microseconds.
        pub active: u64,
    }

    /// What a leader knows of the model service.
    pub struct ModelView {
        /// The number of requests to the service since the server started.
        pub requests: u64,
        pub waiting: bool,
        /// How many requests in a row got no usable answer.
        pub failures: u32,
        /// Until when the leader does not ask.
        pub paused_until: Option<u64>,
    }

    /// A shadow cache, in which the learned policy tries out one set of parameters.
    pub struct ShadowView {
        pub parameters: String,
        /// The misses, as a percentage of its recent requests.
        pub miss_percent: u32,
        /// Whether the real cache has these parameters.
        pub is_used: bool,
    }

    pub struct ServiceView {
        pub mode: ServiceMode,
        /// The mode in words, to complete a sentence that begins with "the model service".
        pub description: String,
        pub modes: Vec<ServiceModeView>,
        /// Whether any server evicts by its answers.
        pub used: bool,
        pub asked: u64,
        pub answered: u64,
        /// Questions without an answer yet.
        pub pending: u64,
    }

    /// How many keys the clients' reads found over time. `hits` and `misses` have one count for
    /// each span of time.
    pub struct HitsView {
        /// The length of each span, in microseconds.
        pub span: u64,
        pub hits: Vec<u64>,
        pub misses: Vec<u64>,
    }

    pub struct ServiceModeView {
        pub mode: ServiceMode,
        /// The mode in words, to complete a sentence that begins with "the model service".
        pub description: String,
    }
}
