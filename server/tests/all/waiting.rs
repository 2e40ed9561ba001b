//! Clients that wait: `blocking` for elements, `messages` as subscribers.

mod blocking;
mod messages;

use crate::common::waiting::{Client, wait_for_blocked};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::Cluster;

/// Lets the others write so much while a follower is paused that it catches up by a snapshot. On a
/// busy machine, that takes longer than a request usually may.
const SHORT_LOG: [&str; 3] = [
    "snapshot.entries=20",
    "raft.trailing_entries=1",
    "request_timeout=60s",
];

fn skip_entries(cluster: &mut Cluster, follower: usize, meanwhile: &str) -> Result<()> {
    let mut other = Client::to(cluster.port(follower % 3 + 1))?;
    cluster.signal(follower, "STOP")?;
    for number in 0..120 {
        let reply = other.ask(if number == 20 {
            meanwhile
        } else {
            "INCR counter"
        })?;
        ensure!(reply.parse::<u64>().is_ok(), "{reply}");
    }
    cluster.signal(follower, "CONT")
}
