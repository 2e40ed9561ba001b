//! Defines the charts of metrics over time, and computes their values from what each server did in
//! each span of time.

use super::{Counts, Span, State};
use crate::model::{ChartSubject, ChartView};
use flotilla_types::Duration;

/// How many spans a rate or share is averaged over. Over a single one, it would jump up and down.
const AVERAGING_SPANS: usize = 8;

/// A server at the end of a span.
struct Moment {
    state: State,
    /// What it did in the last spans.
    recent: Counts,
    /// The total length of those spans.
    seconds: f64,
}

struct Chart {
    id: &'static str,
    name: &'static str,
    unit: &'static str,
    help: &'static str,
    value: fn(&Moment) -> Option<f64>,
}

const CHARTS: [Chart; 10] = [
    Chart {
        id: "term",
        name: "Term",
        unit: "",
        help: "It rises with every election",
        value: |moment| Some(moment.state.term as f64),
    },
    Chart {
        id: "committed",
        name: "Committed entries",
        unit: "",
        help: "Up to this entry, the server knows that a majority has stored the log",
        value: |moment| Some(moment.state.commit as f64),
    },
    Chart {
        id: "requests",
        name: "Requests per second",
        unit: "",
        help: "Answers that reached their clients",
        value: |moment| ratio(moment.recent.answers, moment.seconds),
    },
    Chart {
        id: "messages",
        name: "Messages per second",
        unit: "",
        help: "Sent to servers, clients and the model service",
        value: |moment| ratio(moment.recent.sent, moment.seconds),
    },
    Chart {
        id: "hits",
        name: "Hit rate",
        unit: "%",
        help: "Share of reads that find their key",
        value: |moment| {
            let reads = moment.recent.hits + moment.recent.misses;
            ratio(100 * moment.recent.hits, reads as f64)
        },
    },
    Chart {
        id: "cache",
        name: "Cache size",
        unit: "bytes",
        help: "All keys and values",
        value: |moment| Some(moment.state.cache_bytes as f64),
    },
    Chart {
        id: "answer",
        name: "Time to answer",
        unit: "ms",
        help: "From a client's request to the server's answer, for the slowest one",
        value: |moment| match moment.recent.answers {
            0 => None,
            _ => ratio(moment.recent.waited, 1_000.0),
        },
    },
    Chart {
        id: "waiting",
        name: "Not applied yet",
        unit: "",
        help: "Committed entries that the cache has not carried out",
        value: |moment| Some(moment.state.commit.saturating_sub(moment.state.applied) as f64),
    },
    Chart {
        id: "writes",
        name: "Disk writes per second",
        unit: "",
        help: "Of the log, snapshots and the server's identity",
        value: |moment| ratio(moment.recent.disk_writes, moment.seconds),
    },
    Chart {
        id: "disk",
        name: "Disk time",
        unit: "ms",
        help: "From the start of a write until the disk has stored it, on average",
        value: |moment| {
            ratio(
                moment.recent.disk_time,
                1_000.0 * moment.recent.stored as f64,
            )
        },
    },
];

fn ratio(numerator: u64, denominator: f64) -> Option<f64> {
    (denominator > 0.0).then(|| numerator as f64 / denominator)
}

/// Makes the chart of the longest wait of any client in each span.
pub(super) fn wait_chart(longest: impl Iterator<Item = Duration>) -> ChartView {
    ChartView {
        id: "wait".into(),
        name: "Clients' wait".into(),
        unit: "ms".into(),
        help: "The longest time that a client has been waiting for an answer".into(),
        subject: ChartSubject::Clients,
        servers: vec![longest.map(|wait| ratio(wait.0, 1_000.0)).collect()],
    }
}

/// Computes how far each server's commit index is behind the highest one. A server that is down
/// keeps the index that it had, so its lag goes on growing.
fn lag_chart(servers: &[Vec<Span>]) -> ChartView {
    let commit = |span: &Span| span.state.map(|state| state.commit);
    let highest = |at: usize| servers.iter().filter_map(|spans| commit(&spans[at])).max();
    let row = |spans: &Vec<Span>| {
        let mut own = None;
        let lags = spans.iter().enumerate().map(|(at, span)| {
            own = commit(span).or(own);
            Some(highest(at)?.saturating_sub(own?) as f64)
        });
        lags.collect()
    };
    ChartView {
        id: "lag".into(),
        name: "Followers' lag, in entries".into(),
        unit: String::new(),
        help: "Entries that another server has committed, and this one has not".into(),
        subject: ChartSubject::Followers,
        servers: servers.iter().map(row).collect(),
    }
}

/// Computes the charts of the servers. `until` says when each span ends, in microseconds.
pub(super) fn charts(servers: &[Vec<Span>], until: &[u64]) -> Vec<ChartView> {
    let lag = lag_chart(servers);
    let moments = |spans: &Vec<Span>| {
        let indexes = 0..spans.len();
        indexes.map(|at| moment(spans, until, at)).collect()
    };
    let servers: Vec<Vec<Option<Moment>>> = servers.iter().map(moments).collect();
    let view = |chart: &Chart| {
        let row = |of: &Vec<Option<Moment>>| {
            let values = of.iter().map(|at| at.as_ref().and_then(chart.value));
            values.collect()
        };
        ChartView {
            id: chart.id.into(),
            name: chart.name.into(),
            unit: chart.unit.into(),
            help: chart.help.into(),
            subject: ChartSubject::Servers,
            servers: servers.iter().map(row).collect(),
        }
    };
    [lag].into_iter().chain(CHARTS.iter().map(view)).collect()
}

/// Returns a server's values at the end of span `at`, or `None` if it was down.
fn moment(spans: &[Span], until: &[u64], at: usize) -> Option<Moment> {
    let first = (at + 1).saturating_sub(AVERAGING_SPANS);
    let began = first.checked_sub(1).map_or(0, |before| until[before]);
    Some(Moment {
        state: spans[at].state?,
        recent: spans[first..=at].iter().map(|span| span.counts).sum(),
        seconds: (until[at] - began) as f64 / 1e6,
    })
}
