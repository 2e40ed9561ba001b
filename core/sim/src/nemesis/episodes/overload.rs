//! Episodes in which a few clients fill the links, the disks or the processors, and then ten times
//! as many write.

use super::Episode;
use super::cluster::pairs;
use crate::network::{Bandwidth, LinkLimits, Route};
use crate::scenario::{Action, Application, ReadPath};
use flotilla_client::ConnectionsConfig;
use flotilla_replica::ClientId;
use flotilla_types::{Duration, NodeId};

/// The number of connections that keeps a link, a disk or a processor busy.
const SATURATING_CONNECTIONS: u32 = 4;
const LOW_LOAD: Duration = Duration::secs(3);
const HIGH_LOAD: Duration = Duration::secs(10);

/// Saturates one resource, and then multiplies the load by ten. In a third of the runs, a fault
/// makes some writes uncertain.
pub(super) fn overload(episode: &mut Episode) {
    // One value takes 80 to 200 ms.
    let bandwidth = Bandwidth(episode.rng.between(8, 20) * 100_000);
    let (application, slow_down): (_, fn(&mut Episode, Bandwidth)) = match episode.rng.below(4) {
        0 => (Application::Bulk, limit_links),
        1 => (Application::Bulk, limit_disks),
        2 => (Application::LargeReplies, limit_links),
        _ => (Application::CostlyScripts, limit_links),
    };
    slow_down(episode, bandwidth);

    let loaded = match episode.rng.below(3) {
        // Only the replies for a follower's clients cross a link, so large replies need a follower.
        _ if application == Application::LargeReplies => vec![episode.follower()],
        0 => vec![episode.leader],
        1 => vec![episode.follower()],
        _ => vec![episode.leader, episode.follower()],
    };
    write(
        episode,
        application,
        &loaded,
        SATURATING_CONNECTIONS,
        LOW_LOAD,
    );
    episode.at = episode.at + LOW_LOAD;
    write(
        episode,
        application,
        &loaded,
        10 * SATURATING_CONNECTIONS,
        HIGH_LOAD,
    );

    episode.wait_millis(1_000, 4_000);
    let node = episode.leader;
    match episode.rng.below(9) {
        0 => episode.act(Action::crash(node)),
        1 => episode.act(Action::TransferLeadership { to: None }),
        2 => {
            slow_down(episode, Bandwidth(bandwidth.0 / 5));
            episode.wait_millis(4_000, 5_000);
            slow_down(episode, bandwidth);
        }
        _ => {}
    }
}

fn limit_links(episode: &mut Episode, bandwidth: Bandwidth) {
    let limits = LinkLimits {
        bandwidth: Some(bandwidth),
        ..LinkLimits::default()
    };
    for route in pairs(&episode.servers(), Route::Link) {
        episode.act(Action::limit(route, limits.clone()));
    }
}

pub(super) fn limit_disks(episode: &mut Episode, bandwidth: Bandwidth) {
    let bandwidth = Some(bandwidth);
    for node in episode.servers() {
        episode.act(Action::LimitDisk { node, bandwidth });
    }
}

/// Spreads the writers over the servers. Each server also gets a connection with small writes.
fn write(
    episode: &mut Episode,
    application: Application,
    servers: &[NodeId],
    writers: u32,
    duration: Duration,
) {
    let timeout = match application {
        // Simulated scripts are short, so only a short timeout lets their queue outlast it.
        Application::CostlyScripts => Duration::millis(900),
        _ => ConnectionsConfig::REQUEST_TIMEOUT,
    };
    for node in servers {
        episode.act(Action::RunApplication {
            client: ClientId(node.0),
            application,
            duration,
            connections: 1 + writers / servers.len() as u32,
            node: Some(*node),
            path: ReadPath::Quorum,
            timeout,
            pause: Duration::millis(200),
            burst: None,
        });
    }
}
