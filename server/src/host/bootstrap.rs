//! Exchanges reports with the other servers until [`Bootstrap`] knows whether the cluster is new.

use crate::cluster::control_message::ControlMessage;
use crate::cluster::links::Links;
use crate::cluster::network::Network;
use crate::cluster::report::Report;
use crate::inbox::{Event, Events};
use crate::observability::http::Probes;
use crate::observability::metrics;
use crate::settings::ServerSettings;
use flotilla_replica::{Bootstrap, NotReady, PeerReport};
use flotilla_types::NodeId;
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
    let mut links = Links::default();
    let mut log = interval_at(Instant::now() + LOG_PAUSE / 5, LOG_PAUSE);

    loop {
        if let Some(is_new) = bootstrap.is_new_cluster() {
            return is_new;
        }
        // The log's timer wakes this loop often enough that the liveness probe keeps passing.
        let not_ready = NotReady::AwaitsReports(bootstrap.missing().collect());
        if let Some(probes) = &probes {
            probes.publish(|| Some(not_ready.clone()));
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
        let greet = |links: &mut Links, to: NodeId| {
            let own = Report {
                node: settings.node.0,
                address: network.address(settings.node),
                role: "bootstrapping".into(),
                not_ready: Some(not_ready.to_string()),
                ..Report::of_this_release()
            };
            if let Some(link) = links.for_messages(to) {
                ControlMessage::Report(own.into()).send(link);
                link.flush();
            }
        };
        for event in arrived {
            match event {
                Event::Connected { to, traffic, link } => {
                    links.on_connected(to, traffic, link);
                    greet(&mut links, to);
                }
                Event::Disconnected { to, traffic } => links.on_disconnected(to, traffic),
                Event::Accepted {
                    from,
                    traffic,
                    connection,
                    link,
                } => {
                    links.on_accepted(from, traffic, connection, link);
                    greet(&mut links, from);
                }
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
