//! The settings of what a server adds to eviction: the read digest and the model service.

use flotilla_types::{Duration, settings};

settings! {
    /// The read digest: a list of recently read keys (not a hash), which the leader replicates so
    /// that all servers know which keys are in use.
    pub struct DigestConfig {
        /// The sampling rate: the leader records one in this many reads.
        one_in: u32 = 1, in 1..=1_000_000, "reads";
        /// The maximum number of recently read keys that are attached to a log entry. 0 disables
        /// the read digest. The limit applies to each command in the entry once the cache is half
        /// full. When the cache is nearly full, the leader may exceed the limit to replicate its
        /// buffered keys sooner.
        keys_per_entry: u32 = 32, in 0..=4_096, "keys";
        /// The number of recently read keys that a server buffers for the next log entry. When the
        /// buffer is full, reads of other keys are not recorded. When the cache is nearly full, a
        /// server sends the buffered keys as soon as the buffer is half full, and the buffer may
        /// exceed this size until they are sent.
        keys_waiting: u32 = 512, in 0..=1_000_000, "keys";
    }
}

settings! {
    /// How the leader asks the model service which keys to evict.
    pub struct ModelConfig {
        /// The number of eviction candidates in each request to the model service.
        candidates: u32 = 64, in 1..=4_096, "keys";
        /// The number of cache accesses before the leader starts querying the model. Until then,
        /// the model has too little training data, and the fallback policy performs better.
        warm_up: u64 = 4_000, in 0..=1_000_000_000, "uses";
        /// The share of the capacity that the leader tries to keep free, so that writes don't
        /// trigger eviction by the fallback policy.
        reserve_ppm: u32 = 20_000, in 0..=500_000, "ppm";
        /// The timeout for a request to the model service.
        deadline: Duration = Duration::millis(50),
            in Duration::millis(1)..=Duration::secs(60);
        /// The number of consecutive unusable replies after which the leader pauses its requests.
        failures: u32 = 3, in 1..=1_000, "answers";
        /// How long the leader pauses its requests after failures. It then sends one trial request,
        /// and resumes if the reply is usable.
        pause: Duration = Duration::secs(2),
            in Duration::millis(1)..=Duration::secs(3_600);
    }
}
