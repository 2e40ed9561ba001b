//! A server's metrics and alerts as rows: names, values, units and hints.

use crate::cluster::connectivity::NoWinner;
use crate::explain::alerts::explain;
use crate::model::{AlertView, MetricGroup, MetricRow};
use flotilla_replica::monitoring::metric::{GROUPS, Metric, OF_FOLLOWER, Value};
use flotilla_replica::monitoring::{AlertKind, Metrics};
use flotilla_sim::{Node, RaisedAlert, World};

/// Returns a server's raised alerts, worst first.
pub(crate) fn alerts(world: &World, node: &Node) -> Vec<AlertView> {
    let mut raised: Vec<_> = node.alerts().iter().collect();
    raised.sort_by_key(|raised| core::cmp::Reverse(raised.alert.key().kind.severity()));
    raised
        .into_iter()
        .map(|alert| alert_view(world, node, alert))
        .collect()
}

fn alert_view(world: &World, node: &Node, raised: &RaisedAlert) -> AlertView {
    let key = raised.alert.key();
    let (caption, mut reason) = explain(node.id(), &raised.alert);
    if key.kind == AlertKind::NoLeader
        && let Some(why) = NoWinner::find(world)
    {
        reason = format!("{} {reason}", why.reason());
    }
    AlertView {
        name: key.kind.name().into(),
        title: key.kind.title().into(),
        follower: key.follower.map(|id| id.0),
        severity: key.kind.severity(),
        since: raised.at.0,
        caption,
        reason,
    }
}

/// Returns the metrics of a server and, if it leads, of its followers.
pub(crate) fn groups(metrics: &Metrics) -> Vec<MetricGroup> {
    let own = GROUPS
        .iter()
        .map(|(name, table)| group((*name).into(), table, metrics));
    let followers = metrics.followers.iter();
    let followers = followers.map(|of| group(format!("Follower {}", of.node), OF_FOLLOWER, of));
    own.chain(followers).collect()
}

fn group<T>(name: String, table: &[Metric<T>], of: &T) -> MetricGroup {
    let row = |metric: &Metric<T>| {
        Some(MetricRow {
            name: metric.name.into(),
            value: text((metric.value)(of))?,
            unit: metric.unit.into(),
            hint: metric.help.into(),
        })
    };
    let rows = table.iter().filter_map(row).collect();
    MetricGroup { name, rows }
}

/// Formats a metric's value, with durations in milliseconds. Returns `None` if it has no value now.
pub(crate) fn text(value: Value) -> Option<String> {
    match value {
        Value::None => None,
        Value::Word(word) => Some(word.into()),
        Value::Text(text) => Some(text),
        Value::Number(number) => Some(number.to_string()),
        Value::Span(span) => {
            let us = span.as_micros();
            Some(format!("{}.{}", us / 1_000, us % 1_000 / 100))
        }
    }
}
