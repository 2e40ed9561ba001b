//! Commands at a server whose cluster has yet to raise itself to `Level::OLDEST`.

use super::{Client, Host};
use crate::{CallError, Connections};
use flotilla_cache::{Cache, Config};
use flotilla_types::{Index, Instant, Level};

const WAITS: &str = "-CLUSTERDOWN this server waits until the cluster has raised its level to 10, \
                     which needs a majority: the command had no effect ";

const ASKING: [&str; 5] = [
    "GET k",
    "SET k v",
    "WATCH k",
    "WAIT 0 0",
    "MULTI\nINCR k\nEXEC",
];

fn at(level: Level, applied: u64) -> Client {
    let mut client = Client::new();
    let batcher = &mut client.connections.shared.batcher;
    batcher.follow_level(level, Index(applied));
    client
}

/// Sends what was asked, and returns the number of requests.
fn requests(connections: &mut Connections<Host>) -> usize {
    connections.shared.batcher.send(Instant::ZERO);
    connections.take_requests().len()
}

fn time_out(client: &mut Client) -> String {
    let late = Instant::ZERO + super::ConnectionsConfig::REQUEST_TIMEOUT;
    client.connections.shared.batcher.on_deadline(late);
    client.connections.dispatch_answers();
    client.send("").replies()
}

#[test]
fn a_command_waits_for_the_raise() {
    for command in ASKING {
        let mut client = at(Level::NINE, 5);
        assert_eq!(requests(&mut client.send(command).connections), 0);

        let batcher = &mut client.connections.shared.batcher;
        batcher.follow_level(Level::OLDEST, Index(6));
        assert_eq!(requests(&mut client.connections), 1, "{command}");
    }
}

#[test]
fn a_command_that_has_waited_in_vain_may_be_repeated() {
    for command in ASKING {
        let mut client = at(Level::ONE, 5);
        client.send(command).replies();
        assert_eq!(requests(&mut client.connections), 0);
        assert_eq!(time_out(&mut client), WAITS, "{command}");
    }
}

/// The write left before this server had applied anything, and so before it knew the level.
#[test]
fn a_write_that_may_have_been_applied_stays_uncertain() {
    let mut client = at(Level::NINE, 5);
    let may_have_been_applied = true;
    let error = CallError::DeadlineExceeded {
        may_have_been_applied,
    };
    let reply = client.send("SET k v").answer(Err(error)).replies();
    assert!(reply.starts_with("-UNCERTAIN"), "{reply}");
}

#[test]
fn commands_that_would_wait_for_entries_are_refused_at_once() {
    for command in ["BLPOP k 0", "XREAD BLOCK 0 STREAMS s $", "SUBSCRIBE news"] {
        let mut client = at(Level::NINE, 5);
        assert_eq!(client.send(command).replies(), WAITS, "{command}");
        assert_eq!(client.send("PING").replies(), "+PONG ");
    }
}

#[test]
fn clients_of_sentinel_may_subscribe() {
    let mut client = at(Level::NINE, 5);
    assert_ne!(client.send("SUBSCRIBE +switch-master").replies(), WAITS);
}

#[test]
fn a_new_cluster_is_asked_at_once() {
    let level = Cache::new(Config::default()).level();
    for command in ASKING {
        let mut client = at(level, 0);
        assert_eq!(requests(&mut client.send(command).connections), 1);
    }
}
