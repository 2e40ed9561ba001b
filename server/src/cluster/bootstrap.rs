//! Decides whether a server with an empty folder may found a cluster.
//!
//! It may once every listed server has said that its log is empty. Whatever an earlier life of this server helped to
//! commit is also in another log, unless a majority has lost its data. If any server has entries, this one joins as a
//! server that has lost its data, or as a future member.

use super::network::Network;
use super::note::{Note, Report};
use super::peer::Traffic;
use crate::cli::settings::Settings;
use crate::host::{Event, Events};
use crate::operators::metrics;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::{Instant, interval_at};
use tracing::info;

const LOG_PAUSE: Duration = Duration::from_secs(5);
const NOT_READY: &str = "it waits for the other servers";

/// Returns whether no server has data.
pub async fn is_new_cluster(settings: &Settings, network: &Network, events: &mut Events) -> bool {
    let mut missing = BTreeSet::from_iter(settings.nodes().filter(|node| *node != settings.node));
    let own = Report {
        node: settings.node.0,
        address: network.address(settings.node),
        version: env!("CARGO_PKG_VERSION").into(),
        role: "bootstrapping".into(),
        not_ready: Some(NOT_READY.into()),
        ..Report::default()
    };
    let (mut links, mut log) = (
        BTreeMap::new(),
        interval_at(Instant::now() + LOG_PAUSE / 5, LOG_PAUSE),
    );
    while !missing.is_empty() {
        let arrived = tokio::select! {
            arrived = events.next() => arrived,
            _ = log.tick() => {
                let all = Vec::from_iter(missing.iter().map(|node| format!("{node} at {}", network.address(*node))));
                info!("the folder is empty, so this server waits for {}", all.join(" and "));
                continue;
            }
        };
        for event in arrived {
            match event {
                // Release 0.1.0 does not bootstrap.
                Event::Connected { link, .. } if !link.knows_level_two() => return false,
                Event::Connected {
                    to,
                    traffic,
                    mut link,
                } => {
                    if traffic == Traffic::Messages {
                        Note::Report(own.clone().into()).send(&mut link);
                        link.flush();
                    }
                    // A connection ends with its link.
                    links.insert((to, Some(traffic)), link);
                }
                Event::Accepted { from, link, .. } => drop(links.insert((from, None), link)),
                Event::Note(_, Note::Report(report)) if report.last > 0 => return false,
                Event::Note(from, Note::Report(_)) => drop(missing.remove(&from)),
                Event::Observe(probe, answer) => {
                    drop(answer.send(probe.answer(|| Some(NOT_READY), metrics::before_start)));
                }
                _ => {}
            }
        }
    }
    true
}
