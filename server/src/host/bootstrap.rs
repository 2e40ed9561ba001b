//! Exchanges reports with the other servers until [`Bootstrap`] knows whether the cluster is new.

use crate::cluster::control_message::ControlMessage;
use crate::cluster::network::Network;
use crate::cluster::peer::Traffic;
use crate::cluster::report::Report;
use crate::inbox::{Event, Events};
use crate::observability::http::Probes;
use crate::observability::metrics;
use crate::settings::ServerSettings;
use flotilla_replica::{Bootstrap, NotReady, PeerReport};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, interval_at};
use tracing::info;

const LOG_PAUSE: Duration = Duration::from_secs(5);

/// Waits until it is known whether any server has data, and returns true if none has.
pub async fn is_new_cluster(
    settings: &ServerSettings,
    network: &Network,
    probes: Option<Probes>,
    events: &mut Events,
) -> bool {
    let mut bootstrap = Bootstrap::new(settings.node, settings.nodes());
    let not_ready = NotReady::Bootstraps.reason();
    let own = Report {
        node: settings.node.0,
        address: network.address(settings.node),
        role: "bootstrapping".into(),
        not_ready: Some(not_ready.into()),
        ..Report::of_this_release()
    };
    let mut links = BTreeMap::new();
    let mut log = interval_at(Instant::now() + LOG_PAUSE / 5, LOG_PAUSE);

    loop {
        if let Some(is_new) = bootstrap.is_new_cluster() {
            return is_new;
        }
        // The log's timer wakes this loop often enough that the liveness probe keeps passing.
        if let Some(probes) = &probes {
            probes.publish(|| Some(not_ready));
        }
        let arrived = tokio::select! {
            arrived = events.next() => arrived,
            _ = log.tick() => {
                let all = Vec::from_iter(bootstrap.missing().map(|node| format!("{node} at {}", network.address(node))));
                info!(
                    peers = all.join(", "), event = "bootstrap-waiting",
                    "data directory is empty: waiting for peers before bootstrapping"
                );
                continue;
            }
        };
        for event in arrived {
            match event {
                Event::Connected {
                    to,
                    traffic,
                    mut link,
                } => {
                    if traffic == Traffic::Messages {
                        ControlMessage::Report(own.clone().into()).send(&mut link);
                        link.flush();
                    }
                    // Keep the link, because dropping it closes the connection.
                    links.insert((to, Some(traffic)), link);
                }
                Event::Accepted { from, link, .. } => drop(links.insert((from, None), link)),
                Event::Control(from, ControlMessage::Report(report)) => {
                    bootstrap.on_report(from, &PeerReport::from(&*report))
                }
                Event::Metrics(answer) => drop(answer.send(metrics::before_start())),
                _ => {}
            }
            if bootstrap.is_new_cluster() == Some(false) {
                break;
            }
        }
    }
}
