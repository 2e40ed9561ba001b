//! Describes sites and links for the drawing of the cluster: their delay, bandwidth and loss, and
//! how busy they are.

use super::catch_up::progress;
use super::partition;
use crate::explain::{list, span};
use crate::model::{LinkEnds, LinkValues, StageLink, StageNetwork, StageSite};
use flotilla_raft::ProgressState;
use flotilla_sim::{Latency, LinkLimits, LinkUsage, Route, World};
use flotilla_types::{Duration, Instant};

/// The utilization from which a link counts as full. Flow control keeps a link's queue short, so a
/// transfer leaves small gaps.
const FULL_PERCENT: u64 = 80;

pub fn view(world: &World, now: Instant) -> StageNetwork {
    let network = world.network();
    let config = &world.scenario().network;
    let mut sites = Vec::from_iter(network.sites().iter().map(|(name, nodes)| StageSite {
        name: name.clone(),
        servers: nodes.iter().map(|id| id.0).collect(),
        labels: Vec::new(),
    }));
    sites.sort_by_key(|site| site.servers.iter().min().copied());
    let sides = partition::of_world(world, now);
    let labeled = |site: &StageSite| StageSite {
        labels: partition::site_labels(site, &sites, &sides),
        ..site.clone()
    };

    let connections = sites.iter().enumerate().flat_map(|(index, site)| {
        let others = sites[index + 1..].iter();
        others.map(|other| Route::Connection(site.name.clone(), other.name.clone()))
    });
    let limited = network.limited_routes();
    // List a link that is limited in both directions only once.
    let is_first = |route: &&Route| match route {
        Route::Link(from, to) => from < to || !limited.contains_key(&route.reversed()),
        Route::Connection(..) => false,
    };
    let routes = connections.chain(limited.keys().filter(is_first).cloned());

    let usual = LinkLimits {
        latency: Some(config.latency.clone()),
        bandwidth: None,
        loss_ppm: Some(config.loss_ppm),
    };
    StageNetwork {
        links: routes.map(|route| link(world, route, now)).collect(),
        usual: values(&usual),
        sites: sites.iter().map(labeled).collect(),
        sides,
        blocked: crate::frame::messages::blocked(world),
    }
}

fn link(world: &World, route: Route, now: Instant) -> StageLink {
    let network = world.network();
    let mut directions = [route.reversed(), route];
    let limited = network.limited_routes();
    // `directions[1]` is the direction that is described. If only one has limits, make it that one.
    if !limited.contains_key(&directions[1]) && limited.contains_key(&directions[0]) {
        directions.reverse();
    }

    let usage = directions
        .iter()
        .filter_map(|direction| network.usage(direction, now));
    let usage = usage.max_by_key(|usage| (usage.busy_percent, usage.bytes));
    let [back, forward] = directions
        .each_ref()
        .map(|direction| limited.get(direction).cloned().unwrap_or_default());
    let own = values(&forward);
    let lost = |ppm: u32| format!("{}% lost", f64::from(ppm) / 10_000.0);
    let words = [
        own.latency.clone(),
        forward.bandwidth.map(|bandwidth| bandwidth.to_string()),
        forward.loss_ppm.filter(|ppm| *ppm > 0).map(lost),
    ];

    let [_, route] = directions;
    StageLink {
        ends: match route {
            Route::Link(from, to) => LinkEnds::Servers {
                from: from.0,
                to: to.0,
            },
            Route::Connection(from, to) => LinkEnds::Sites { from, to },
        },
        own,
        words: words.into_iter().flatten().collect(),
        is_one_way: forward != back,
        busy_percent: usage.as_ref().map_or(0, |usage| usage.busy_percent),
        filled_by: usage
            .as_ref()
            .filter(|usage| usage.busy_percent >= FULL_PERCENT)
            .map(|usage| load(world, usage)),
        usage: usage.as_ref().map(usage_text).unwrap_or_default(),
    }
}

fn values(limits: &LinkLimits) -> LinkValues {
    let median = |latency: &Latency| match latency {
        Latency::Constant(delay) | Latency::LongTail { median: delay, .. } => delay.0,
        Latency::Uniform(low, high) => low.0.midpoint(high.0),
    };
    LinkValues {
        latency: limits.latency.as_ref().map(spaced),
        delay: limits.latency.as_ref().map(median),
        bandwidth: limits.bandwidth.map(|bandwidth| bandwidth.0),
        loss_ppm: limits.loss_ppm,
    }
}

/// Formats a latency with a space before each unit.
fn spaced(latency: &Latency) -> String {
    let word = |word: &str| match word.find(char::is_alphabetic) {
        Some(unit @ 1..) if word != "99th" => format!("{} {}", &word[..unit], &word[unit..]),
        _ => word.into(),
    };
    Vec::from_iter(latency.to_string().split(' ').map(word)).join(" ")
}

/// Names the traffic that fills a link: `the snapshot for n5`.
fn load(world: &World, usage: &LinkUsage) -> String {
    let mut states = usage.receivers.iter().filter_map(|id| progress(world, *id));
    let what = if usage.is_of_requests {
        "requests"
    } else if states.any(|progress| matches!(progress.state, ProgressState::Snapshot(_))) {
        "the snapshot"
    } else {
        "entries"
    };
    match &usage.receivers[..] {
        few @ ([_] | [_, _]) => format!("{what} for {}", list(few)),
        _ => what.into(),
    }
}

fn usage_text(usage: &LinkUsage) -> String {
    let (amount, unit) = decimal_unit(usage.bytes);
    let waited = match usage.longest_wait {
        Duration::ZERO => "No message had to wait.".into(),
        longest => format!("A message waited up to {}.", span(longest)),
    };
    format!(
        "In the last second, it carried {} {unit}. {waited}",
        amount(usage.bytes)
    )
}

/// Chooses a decimal unit for `bytes`. Returns a function that formats amounts in that unit, and
/// the unit's name.
pub(super) fn decimal_unit(bytes: u64) -> (impl Fn(u64) -> String, &'static str) {
    let (size, name) = match bytes {
        ..1_000 => (1, "bytes"),
        1_000..1_000_000 => (1_000, "kB"),
        _ => (1_000_000, "MB"),
    };
    let amount = move |part: u64| match part * 10 / size % 10 {
        tenths @ 1.. if bytes < 100 * size => format!("{}.{tenths}", part / size),
        _ => (part / size).to_string(),
    };
    (amount, name)
}
