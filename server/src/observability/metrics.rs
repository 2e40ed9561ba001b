//! Metrics in the text format of Prometheus: the core's table, and what the host measures.
//! <https://prometheus.io/docs/instrumenting/exposition_formats/>

use super::stats::Stats;
use super::{alerts, process};
use crate::clients::registry::Registry;
use crate::cluster::report::Report;
use crate::counters::Histogram;
use flotilla_redis::COMMANDS;
use flotilla_replica::Replica;
use flotilla_replica::monitoring::metric::{EXPORTED, EXPORTED_PER_FOLLOWER, Metric, Value};
use flotilla_replica::monitoring::{AlertKind, CacheBound, ClientWrites};
use flotilla_types::Instant;
use flotilla_types::words::sentence;
use std::fmt::{Display, Write as _};

#[derive(Default)]
struct Text(String);

impl Text {
    /// Writes a metric with its samples. A name that ends in `_total` is that of a counter. Labels
    /// have no quotes or line ends.
    fn family<T: Display>(
        &mut self,
        name: &str,
        help: &str,
        samples: impl IntoIterator<Item = (String, T)>,
    ) {
        self.describe(
            name,
            help,
            if name.ends_with("_total") {
                "counter"
            } else {
                "gauge"
            },
        );
        for (labels, value) in samples {
            self.sample(name, &labels, value);
        }
    }

    fn one(&mut self, name: &str, help: &str, value: impl Display) {
        self.family(name, help, [(String::new(), value)]);
    }

    fn ready(&mut self, is_ready: bool) {
        self.one(
            "ready",
            "1 if the server is ready, as reported by /readyz",
            u8::from(is_ready),
        );
    }

    fn describe(&mut self, name: &str, help: &str, kind: &str) {
        let _ = writeln!(
            self.0,
            "# HELP flotilla_{name} {help}\n# TYPE flotilla_{name} {kind}"
        );
    }

    fn sample(&mut self, name: &str, labels: &str, value: impl Display) {
        let labels = if labels.is_empty() {
            String::new()
        } else {
            format!("{{{labels}}}")
        };
        let _ = writeln!(self.0, "flotilla_{name}{labels} {value}");
    }

    fn histogram(&mut self, name: &str, help: &str, histogram: &Histogram) {
        self.describe(name, help, "histogram");
        let mut count = 0;
        for (bound, more) in histogram.buckets() {
            count += more;
            self.sample(
                &format!("{name}_bucket"),
                &format!(
                    "le=\"{}\"",
                    bound.map_or("+Inf".into(), |bound| bound.to_string())
                ),
                count,
            );
        }
        self.sample(&format!("{name}_sum"), "", histogram.seconds());
        self.sample(&format!("{name}_count"), "", count);
    }

    /// Writes a metric of the core's table. A value that is a word becomes a label.
    fn of_table<T>(&mut self, name: &str, metric: &Metric<T>, subjects: &[(String, &T)]) {
        let samples =
            subjects
                .iter()
                .filter_map(|(labels, subject)| match (metric.value)(subject) {
                    Value::Number(number) => Some((labels.clone(), number as f64)),
                    Value::Span(time) => Some((labels.clone(), time.0 as f64 / 1e6)),
                    Value::Word(text) => Some((format!("{name}=\"{text}\""), 1.0)),
                    Value::Text(text) if metric.unit.is_empty() => {
                        Some((format!("{name}=\"{text}\""), 1.0))
                    }
                    // The first number of a string like "5 of 9".
                    Value::Text(text) => {
                        Some((labels.clone(), text.split(' ').next()?.parse().ok()?))
                    }
                    Value::None => None,
                });

        let help = sentence(metric.help);
        self.family(name, help.trim_end_matches('.'), samples);
    }
}

/// Returns the metrics of a server that bootstraps.
pub fn before_start() -> String {
    let mut text = Text::default();
    text.ready(false);
    text.0
}

pub fn text(
    now: Instant,
    replica: &Replica,
    report: &Report,
    stats: &Stats,
    clients: &Registry,
    writes: ClientWrites,
) -> String {
    let mut text = Text::default();
    let core = replica.metrics(now);
    let keys = replica.key_stats();
    for (name, metric) in EXPORTED {
        text.of_table(name, metric, &[(String::new(), &core)]);
    }
    let followers = Vec::from_iter(
        core.followers
            .iter()
            .map(|follower| (format!("follower=\"{}\"", follower.node), follower)),
    );
    for (name, metric) in EXPORTED_PER_FOLLOWER {
        text.of_table(name, metric, &followers);
    }

    let alert = |kind: AlertKind| {
        let is_raised = report.alerts.iter().any(|alert| alert.name == kind.name());
        (
            format!(
                "alert=\"{}\",severity=\"{}\"",
                kind.name(),
                alerts::severity(kind)
            ),
            u8::from(is_raised),
        )
    };
    text.family(
        "alert",
        "1 while the alert is raised, by `alert` and `severity`",
        AlertKind::ALL.iter().copied().map(alert),
    );

    text.family(
        "info",
        "Always 1. Its labels are `node`, `version` and the feature `level`",
        [(
            format!(
                "node=\"n{}\",version=\"{}\",level=\"{}\"",
                report.node, report.version, report.level
            ),
            1,
        )],
    );
    text.ready(report.not_ready.is_none());
    text.one("voters", "Number of voting members", report.voters.len());
    text.family(
        "certificate_end_timestamp_seconds",
        "Unix time at which the server's certificate or its CA expires, whichever is earlier",
        report.certificate_end.map(|end| (String::new(), end)),
    );
    let bound = CacheBound::of(replica.cache());
    text.family(
        "memory_bound_bytes",
        "Effective cache limit: maxmemory or cache.capacity_bytes, whichever is reached first",
        [(format!("setting=\"{}\"", bound.setting), bound.bytes)],
    );

    let counts = &clients.counts;
    let calls = COMMANDS
        .iter()
        .zip(&counts.commands)
        .map(|(row, counts)| (format!("command=\"{}\"", row.name), counts.calls.get()));
    text.family(
        "commands_total",
        "Commands received from this server's clients, by `command`",
        calls.filter(|(_, calls)| *calls > 0),
    );
    text.histogram(
        "command_duration_seconds",
        "Command latency, from arrival to reply",
        &counts.durations,
    );
    text.histogram(
        "log_sync_duration_seconds",
        "Latency of log writes, including fsync",
        &stats.log_syncs,
    );

    let reads = replica.read_counts();
    let paths = [
        ("quorum", reads.quorum),
        ("lease", reads.lease),
        ("lease_fallback", reads.lease_fallback),
        ("stale", reads.stale),
    ];
    text.family(
        "read_requests_total",
        "Read requests outside the log, by `path`. A request may be a batch of commands",
        paths.map(|(path, count)| (format!("path=\"{path}\""), count)),
    );

    for (name, help, value) in [
        (
            "shed_writes_total",
            "Writes refused because the cluster was overloaded",
            writes.shed,
        ),
        (
            "uncertain_writes_total",
            "Writes that failed with an unknown outcome (UNCERTAIN)",
            writes.uncertain,
        ),
        (
            "model_failures_total",
            "Requests to the eviction model whose reply was missing, late or invalid",
            stats.model_unusable,
        ),
        (
            "error_replies_total",
            "Error replies sent to clients",
            counts.errors.get(),
        ),
        (
            "keyspace_hits_total",
            "Reads that found their key",
            keys.hits,
        ),
        (
            "keyspace_misses_total",
            "Reads that did not find their key",
            keys.misses,
        ),
        (
            "evicted_keys_total",
            "Keys evicted because the cache was full",
            keys.evicted,
        ),
        (
            "expired_keys_total",
            "Keys removed because they expired",
            keys.expired,
        ),
        (
            "clients",
            "Open client connections",
            clients.connections() as u64,
        ),
        (
            "rejected_clients_total",
            "Connections rejected because of maxclients",
            counts.rejected_connections.get(),
        ),
        (
            "tracking_bytes",
            "Memory used to track keys for client-side caching",
            stats.tracking.bytes as u64,
        ),
        (
            "tracking_resets_total",
            "Times that keys in clients' caches were invalidated as a precaution, because too many were tracked, or the server lagged or couldn't tell which had changed",
            stats.tracking.overflows + stats.tracking.lag_resets + stats.tracking.gap_resets,
        ),
        (
            "checksum_mismatches_total",
            "Peer connections closed because of a checksum mismatch",
            stats.checksum_mismatches,
        ),
        (
            "memory_bytes",
            "Cache memory that counts toward maxmemory",
            replica.cache().memory(),
        ),
        (
            "maxmemory_bytes",
            "The maxmemory setting. If it is 0, cache.capacity_bytes still limits the cache",
            replica.cache().config().maxmemory,
        ),
        (
            "resident_memory_bytes",
            "Resident set size of the process; 0 except on Linux",
            process::resident_bytes().map_or(0, |(now, _)| now),
        ),
        (
            "disk_used_bytes",
            "Used space on the data directory's file system",
            report.disk_used_bytes,
        ),
        (
            "disk_capacity_bytes",
            "Usable capacity of the data directory's file system",
            report.disk_capacity_bytes,
        ),
    ] {
        text.one(name, help, value);
    }
    text.0
}
