//! INFO: what a server tells about itself, in the sections of Redis and some of its own.

use super::process::{self, RUN_ID};
use super::stats::Stats;
use crate::clients::REDIS_VERSION;
use crate::clients::registry::{ClientPort, Registry};
use crate::cluster::report::standing;
use crate::settings::no_limit::reported_maxmemory;
use crate::system::clock::calendar;
use bytes::Bytes;
use flotilla_raft::Role;
use flotilla_redis::{COMMANDS, Value};
use flotilla_replica::Replica;
use flotilla_replica::monitoring::CacheBound;
use flotilla_types::Instant;
use std::fmt::{Display, Write as _};

struct Info<'a> {
    text: String,
    port: ClientPort,
    /// The master, as Sentinel describes it.
    master: Option<String>,
    /// The time since the server started.
    now: Instant,
    replica: &'a Replica,
    stats: &'a Stats,
    clients: &'a Registry,
}

type Section = (&'static str, fn(&mut Info<'_>));

const SECTIONS: &[Section] = &[
    ("Server", server),
    ("Clients", clients),
    ("Memory", memory),
    ("Persistence", persistence),
    ("Stats", stats),
    ("Replication", replication),
    ("CPU", cpu),
    ("Commandstats", commandstats),
    ("Cluster", |info| info.add("cluster_enabled", 0)),
    ("Keyspace", keyspace),
    ("Raft", raft),
    ("Cache", cache),
    ("Work", work),
];

const SENTINEL_SECTIONS: &[Section] = &[
    ("Server", server),
    ("Clients", clients),
    ("CPU", cpu),
    ("Sentinel", sentinel),
];

#[must_use]
pub fn reply(
    asked: &[Bytes],
    (port, master): (ClientPort, Option<String>),
    now: Instant,
    replica: &Replica,
    stats: &Stats,
    clients: &Registry,
) -> Value {
    let has = |name: &str| {
        asked
            .iter()
            .any(|word| word.eq_ignore_ascii_case(name.as_bytes()))
    };
    let wants_all = has("all") || has("everything");
    let wants_default = asked.is_empty() || has("default");

    let mut info = Info {
        text: String::new(),
        port,
        master,
        now,
        replica,
        stats,
        clients,
    };
    let sections = if port.only_sentinel {
        SENTINEL_SECTIONS
    } else {
        SECTIONS
    };

    for (name, section) in sections {
        if wants_all || has(name) || (wants_default && *name != "Commandstats") {
            let gap = if info.text.is_empty() { "" } else { "\r\n" };
            info.text += &format!("{gap}# {name}\r\n");
            section(&mut info);
        }
    }
    Value::Verbatim(*b"txt", info.text.into())
}

impl Info<'_> {
    fn add(&mut self, name: impl Display, value: impl Display) {
        let _ = write!(self.text, "{name}:{value}\r\n");
    }

    fn add_bytes(&mut self, name: &str, bytes: u64) {
        self.add(name, bytes);
        // The power of 1024 that selects the unit.
        let step = (bytes.checked_ilog2().unwrap_or(0) / 10).min(4);
        let size = bytes as f64 / 1024_f64.powi(step as i32);
        let unit = ["B", "K", "M", "G", "T"][step as usize];
        self.add(
            format_args!("{name}_human"),
            format_args!("{size:.0$}{unit}", if step == 0 { 0 } else { 2 }),
        );
    }
}

fn server(info: &mut Info<'_>) {
    // This field comes first, because some clients take the first one that ends in `version`.
    info.add("redis_version", REDIS_VERSION);
    info.add("flotilla_version", env!("CARGO_PKG_VERSION"));
    info.add("redis_mode", info.port.mode());
    info.add(
        "os",
        format_args!("{} {}", std::env::consts::OS, std::env::consts::ARCH),
    );
    info.add("arch_bits", usize::BITS);
    info.add("process_id", std::process::id());
    info.add("run_id", &*RUN_ID);
    info.add("tcp_port", info.port.address.port());
    info.add("read_mode", info.clients.read_mode());
    info.add("server_time_usec", calendar().0);
    info.add("uptime_in_seconds", info.now.0 / 1_000_000);
    info.add("uptime_in_days", info.now.0 / 86_400_000_000);
}

fn clients(info: &mut Info<'_>) {
    info.add("connected_clients", info.clients.connections());
    info.add("maxclients", info.clients.maxclients);
    let all = info.clients.all();
    let blocked = all
        .iter()
        .filter(|client| client.details().state.is_blocked);
    info.add("blocked_clients", blocked.count());
    let subscribed = all.iter().filter(|client| client.is_subscribed());
    info.add("pubsub_clients", subscribed.count());
    info.add("tracking_clients", info.stats.tracking.clients);
}

fn memory(info: &mut Info<'_>) {
    let cache = info.replica.cache();
    info.add_bytes("used_memory", cache.memory());
    if let Some((resident, peak)) = process::resident_bytes() {
        info.add_bytes("used_memory_rss", resident);
        info.add_bytes("used_memory_peak", peak);
    }
    info.add("used_memory_dataset", cache.bytes());
    info.add("used_memory_scripts", cache.scripts().bytes());
    info.add("number_of_cached_scripts", cache.scripts().count());
    let maxmemory = reported_maxmemory(cache.config().maxmemory, cache.capacity());
    info.add_bytes("maxmemory", maxmemory);
    info.add("maxmemory_policy", cache.policy());
    let bound = CacheBound::of(cache);
    info.add_bytes("memory_bound", bound.bytes);
    info.add("memory_bound_setting", bound.setting);
    info.add("memory_bound_used", bound.used);
    info.add("mem_clients_normal", info.clients.budget.used());
    info.add("mem_tracking", info.stats.tracking.bytes);
}

/// Writes the section on persistence. The log stands for Redis's append-only file. Its status is
/// always `ok`, because a server that can't write it stops.
fn persistence(info: &mut Info<'_>) {
    info.add("loading", 0);
    info.add(
        "rdb_bgsave_in_progress",
        u8::from(info.replica.is_writing_snapshot()),
    );
    info.add("rdb_last_bgsave_status", "ok");
    info.add("aof_enabled", 1);
    info.add("aof_rewrite_in_progress", 0);
    info.add("aof_last_write_status", "ok");
}

fn stats(info: &mut Info<'_>) {
    let counts = &info.clients.counts;
    let keys = info.replica.key_stats();
    info.add("total_connections_received", counts.connections.get());
    info.add("total_commands_processed", counts.commands_processed());
    info.add(
        "instantaneous_ops_per_sec",
        info.stats.command_rate.per_second,
    );
    info.add("total_net_input_bytes", counts.input_bytes.get());
    info.add("total_net_output_bytes", counts.output_bytes.get());
    info.add("rejected_connections", counts.rejected_connections.get());
    let before = info.stats.keys_at_reset;
    info.add("expired_keys", keys.expired - before.expired);
    info.add("evicted_keys", keys.evicted - before.evicted);
    info.add("keyspace_hits", keys.hits - before.hits);
    info.add("keyspace_misses", keys.misses - before.misses);
    info.add("tracking_total_keys", info.stats.tracking.keys);
    info.add("tracking_total_items", info.stats.tracking.items);
    info.add("tracking_total_prefixes", info.stats.tracking.prefixes);
    info.add("total_error_replies", counts.errors.get());
}

/// Reports the role `master`, because every server takes writes and no client should look further.
fn replication(info: &mut Info<'_>) {
    info.add("role", "master");
    info.add("connected_slaves", 0);
    info.add("master_repl_offset", info.replica.applied().index);
}

fn sentinel(info: &mut Info<'_>) {
    info.add("sentinel_masters", u8::from(info.master.is_some()));
    info.add("sentinel_tilt", 0);
    if let Some(master) = info.master.take() {
        info.add("master0", master);
    }
}

fn cpu(info: &mut Info<'_>) {
    if let Some((user, system)) = process::cpu_seconds() {
        info.add("used_cpu_sys", format_args!("{system:.6}"));
        info.add("used_cpu_user", format_args!("{user:.6}"));
    }
}

fn commandstats(info: &mut Info<'_>) {
    for (row, counts) in COMMANDS.iter().zip(&info.clients.counts.commands) {
        let calls = counts.calls.get();
        let micros = counts.micros.get();
        let failed = counts.failed.get();
        if calls > 0 {
            let each = micros as f64 / calls as f64;
            info.add(format_args!("cmdstat_{}", row.name), format_args!("calls={calls},usec={micros},usec_per_call={each:.2},rejected_calls=0,failed_calls={failed}"));
        }
    }
}

fn keyspace(info: &mut Info<'_>) {
    for (database, count) in info.replica.cache().key_counts().iter().enumerate() {
        if count.keys > 0 {
            info.add(
                format_args!("db{database}"),
                format_args!("keys={},expires={},avg_ttl=0", count.keys, count.expiring),
            );
        }
    }
}

fn raft(info: &mut Info<'_>) {
    let replica = info.replica;
    let raft = info.replica.raft();
    info.add("raft_node", replica.id());
    info.add("raft_incarnation", raft.incarnation());
    info.add(
        "raft_role",
        match raft.role() {
            Role::Leader(_) => "leader",
            Role::Follower(_) => "follower",
            Role::PreCandidate(_) | Role::Candidate(_) => "candidate",
        },
    );
    info.add(
        "raft_leader",
        raft.leader()
            .map_or("none".into(), |leader| leader.to_string()),
    );
    info.add("raft_vote", standing(raft.standing()));
    info.add("raft_term", raft.term());
    info.add("raft_last", raft.log().last().index);
    info.add("raft_commit", raft.commit());
    info.add("raft_applied", replica.applied().index);
    info.add("raft_level", replica.cache().level());
    info.add(
        "raft_founding",
        replica
            .founding()
            .map_or("none".into(), |id| id.to_string()),
    );
}

fn cache(info: &mut Info<'_>) {
    let cache = info.replica.cache();
    info.add("cache_keys", cache.len());
    info.add("cache_bytes", cache.bytes());
    info.add("cache_sessions", cache.session_count());
    if let Some(parameters) = cache.parameters() {
        info.add("eviction_parameters", parameters);
    }
}

fn work(info: &mut Info<'_>) {
    let stats = info.stats;
    info.add("messages_sent", stats.messages);
    info.add("checksum_mismatches", stats.checksum_mismatches);
    info.add("reads_answered", stats.reads_answered);
    info.add("log_writes", stats.log_writes.count());
    info.add(
        "log_write_p90_us",
        stats.log_writes.percentile(90).as_micros(),
    );
    info.add("longest_step_us", stats.longest_step.as_micros());
    info.add("model_keys_chosen", stats.model_chosen);
    info.add("model_answers_unusable", stats.model_unusable);
}
