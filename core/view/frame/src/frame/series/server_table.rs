//! All servers side by side, with a row for each measure.

use super::Series;
use crate::frame::metrics::text;
use crate::model::{CellView, ComparisonRow, ComparisonView};
use flotilla_replica::monitoring::Metrics;
use flotilla_replica::monitoring::metric::{self, Metric, Value};
use flotilla_sim::{Node, Status, World};
use flotilla_types::{Instant, NodeId};

/// A server and its simulated machine.
struct Server {
    id: NodeId,
    status: &'static str,
    metrics: Option<Metrics>,
    snapshot: Option<u64>,
    disk_bytes: u64,
    unstored_bytes: u64,
    /// The messages that it has sent, counted across restarts like `received`.
    sent: u64,
    received: u64,
    waiting: u64,
    /// How far its clock is ahead of simulated time, in microseconds.
    ahead: i128,
}

pub fn compare(series: &Series, world: &World, now: Instant) -> ComparisonView {
    let nodes = world.nodes().iter();
    let servers: Vec<Server> = nodes.map(|node| Server::new(series, node, now)).collect();
    let leader = world.leader();
    let row = |(name, unit, help): (&str, &str, &str), values: Vec<Value>| {
        let leader_value = match leader.map(|id| &values[id.0 as usize - 1]) {
            Some(Value::Number(number)) => Some(*number),
            _ => None,
        };
        ComparisonRow {
            name: name.into(),
            unit: unit.into(),
            hint: help.into(),
            cells: values
                .into_iter()
                .map(|value| cell(value, leader_value))
                .collect(),
        }
    };

    let reported = REPORTED.iter().map(|metric| {
        let value = |server: &Server| {
            let metrics = server.metrics.as_ref();
            metrics.map_or(Value::None, metric.value)
        };
        let title = (metric.name, metric.unit, metric.help);
        row(title, servers.iter().map(value).collect())
    });
    let simulated = SIMULATED.iter().map(|metric| {
        let title = (metric.name, metric.unit, metric.help);
        row(title, servers.iter().map(metric.value).collect())
    });
    let status = servers.iter().map(|server| Value::Word(server.status));
    let status = row(("Status", "", ""), status.collect());
    ComparisonView {
        servers: servers.iter().map(|server| server.id.0).collect(),
        leader: leader.map(|id| id.0),
        rows: [status]
            .into_iter()
            .chain(reported)
            .chain(simulated)
            .collect(),
    }
}

/// The metrics that a server reports itself.
const REPORTED: &[Metric<Metrics>] = &[
    metric::TERM,
    metric::LAST,
    metric::STORED,
    metric::COMMITTED,
    metric::APPLIED,
    metric::LOG_ENTRIES,
    metric::LOG_BYTES,
    metric::CACHE_KEYS,
    metric::CACHE_BYTES,
];

/// The metrics that only the simulator knows.
const SIMULATED: &[Metric<Server>] = &[
    Metric {
        name: "Snapshot",
        unit: "",
        help: "covers the log up to this entry",
        value: |server| server.snapshot.map_or(Value::None, Value::Number),
    },
    Metric {
        name: "Disk",
        unit: "bytes",
        help: "all files, stored or not",
        value: |server| Value::Number(server.disk_bytes),
    },
    Metric {
        name: "Not stored yet",
        unit: "bytes",
        help: "what a crash would lose",
        value: |server| Value::Number(server.unstored_bytes),
    },
    Metric {
        name: "Messages sent",
        unit: "",
        help: "to servers, clients and the model service",
        value: |server| Value::Number(server.sent),
    },
    Metric {
        name: "Messages received",
        unit: "",
        help: "from servers, clients and the model service",
        value: |server| Value::Number(server.received),
    },
    Metric {
        name: "Inputs waiting",
        unit: "",
        help: "while it is paused or slow",
        value: |server| Value::Number(server.waiting),
    },
    Metric {
        name: "Clock offset",
        unit: "ms",
        help: "from simulated time",
        value: |server| {
            let sign = if server.ahead < 0 { "−" } else { "" };
            let us = server.ahead.unsigned_abs();
            Value::Text(format!("{sign}{}.{:03}", us / 1_000, us % 1_000))
        },
    },
];

impl Server {
    fn new(series: &Series, node: &Node, now: Instant) -> Server {
        let (sent, received) = series.messages(node.id());
        let local_now = node.clock().at(now);
        let metrics = node.replica().map(|replica| replica.metrics(local_now));
        let snapshot = node.replica().and_then(|replica| replica.raft().snapshot());
        let disk = node.device().disk();
        let status = match (node.status(), &metrics) {
            (Status::Failed(_), _) => "failed",
            (_, None) => "down",
            (_, Some(metrics)) => metrics.role.name(),
        };

        Server {
            id: node.id(),
            status,
            metrics,
            snapshot: snapshot.map(|snapshot| snapshot.covers.index.0),
            disk_bytes: disk.used(),
            unstored_bytes: disk
                .unsynced()
                .appends
                .iter()
                .map(|append| append.bytes)
                .sum(),
            sent,
            received,
            waiting: node.input_queue().waiting() as u64,
            ahead: i128::from(local_now.0) - i128::from(now.0),
        }
    }
}

fn cell(value: Value, leader: Option<u64>) -> CellView {
    let beside_leader = match &value {
        Value::Number(number) => leader
            .map(|leader| i128::from(*number) - i128::from(leader))
            .and_then(|difference| i64::try_from(difference).ok())
            .filter(|difference| *difference != 0),
        Value::None | Value::Word(_) | Value::Text(_) | Value::Span(_) => None,
    };
    CellView {
        text: text(value).unwrap_or_else(|| "–".into()),
        beside_leader,
    }
}
