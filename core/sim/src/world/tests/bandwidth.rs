//! Links with their own delay, bandwidth and loss, and sites.

use crate::actions::act;
use crate::{Action, ActionRefusal, Address, Payload, Scenario, SimEventKind, World};
use bytes::Bytes;
use flotilla_raft::{Message, SnapshotRequest};
use flotilla_replica::{Envelope, HistoryTag};
use flotilla_types::{Incarnation, NodeId, Position, Term, with_header};
use std::sync::Arc;

const HEAD: &str =
    with_header!("name = \"x\"\nend = \"1s\"\nnodes = 4\nnetwork = { latency = \"1ms\" }\n");

fn action(row: &str) -> Result<Action, String> {
    let text = format!("{HEAD}actions = [{{ at = \"0s\", {row} }}]");
    let mut scenario = Scenario::parse(&text).map_err(|error| error.to_string())?;
    assert_eq!(Scenario::parse(&scenario.to_toml()).as_ref(), Ok(&scenario));
    Ok(scenario.actions.remove(0).action)
}

/// n1 and n2 stand in one site, and n3 and n4 in another.
fn world(rows: &[&str]) -> World {
    let text = format!("{HEAD}sites = {{ west = [1, 2], east = [3, 4] }}");
    let scenario = Scenario::parse(&text).unwrap();
    assert_eq!(Scenario::parse(&scenario.to_toml()).as_ref(), Ok(&scenario));
    let mut world = World::new(Arc::new(scenario));
    for row in rows {
        act(&mut world, &action(row).unwrap());
    }
    world
}

/// A message whose encoding has `bytes`.
fn send(world: &mut World, (from, to): (u32, u32), bytes: u64) {
    let of = |length: u64| {
        Payload::Peer(Envelope {
            history: HistoryTag::unfounded(world.cluster()),
            from: NodeId(from),
            from_incarnation: Incarnation::FIRST,
            to: NodeId(to),
            to_incarnation: Incarnation::FIRST,
            message: Message::SnapshotRequest(SnapshotRequest {
                nonce: flotilla_raft::Nonce::None,
                term: Term(1),
                round: 1,
                covers: Position::ZERO,
                offset: 0,
                total: 0,
                checksum: 0,
                data: Bytes::from(vec![0; length as usize]),
                to_read: 0,
            }),
        })
    };
    let payload = of(2 * bytes - of(bytes).size());
    world.send(
        Address::Node(NodeId(from)),
        Address::Node(NodeId(to)),
        payload,
    );
}

/// Returns the arrival times in milliseconds, in the order of sending.
fn arrivals(world: &World) -> Vec<u64> {
    let in_flight = world.network().in_flight();
    in_flight
        .map(|message| message.arrives_at.0 / 1_000)
        .collect()
}

const SITES: &str = r#"do = "set_connection", from = "west", to = "east", latency = "40ms", bandwidth = "8 Mbit/s""#;

#[test]
fn the_links_between_two_sites_share_their_connection_unless_they_have_their_own_bandwidth() {
    let mut world = world(&[
        SITES,
        r#"do = "set_link", from = 2, to = 4, bandwidth = "4 Mbit/s", one_way = true"#,
    ]);
    for link in [(1, 3), (2, 3), (1, 4), (2, 4), (4, 2), (1, 2)] {
        send(&mut world, link, 10_000);
    }
    assert_eq!(arrivals(&world), [50, 60, 70, 60, 50, 1]);
}

#[test]
fn messages_that_wait_use_a_new_bandwidth() {
    let mut world = world(&[SITES]);
    (0..3).for_each(|_| send(&mut world, (1, 3), 10_000));
    for (change, expected) in [
        (r#", bandwidth = "80 Mbit/s""#, [41, 42, 43]),
        ("", [40, 40, 40]),
    ] {
        let row = format!(r#"do = "set_connection", from = "east", to = "west"{change}"#);
        act(&mut world, &action(&row).unwrap());
        assert_eq!(arrivals(&world), expected);
    }
}

#[test]
fn a_link_has_its_own_loss() {
    let mut world = world(&[r#"do = "set_link", from = 1, to = 2, loss_ppm = 1000000"#]);
    [(1, 2), (1, 3)]
        .into_iter()
        .for_each(|link| send(&mut world, link, 1_000));
    let lost = world
        .network()
        .in_flight()
        .map(|message| message.will_be_lost);
    assert_eq!(Vec::from_iter(lost), [true, false]);
}

#[test]
fn a_sender_drops_messages_while_too_much_waits_for_one_link() {
    let mut world = world(&[SITES]);

    for (link, bytes) in [
        ((1, 3), 20 << 20),
        ((1, 3), 12 << 20),
        ((1, 4), 1_000),
        ((1, 3), 1_000),
    ] {
        send(&mut world, link, bytes);
    }

    assert_eq!(arrivals(&world).len(), 3);
    let last = &world.events.last().unwrap().kind;
    assert!(
        matches!(last, SimEventKind::SendQueueFull { unsent, .. } if *unsent == 32 << 20),
        "{last:?}"
    );
}

#[test]
fn wrong_links_and_sites_say_what_would_be_right() {
    for (fields, expected) in [
        (
            "to = 2, bandwidth = \"1 MB/s\"",
            "`bandwidth` is \"1 MB/s\", but must be a number with kbit/s",
        ),
        (
            "to = 2, bandwidth = \"0 kbit/s\"",
            "is 0 bit/s, but must be",
        ),
        (
            "to = 2, latency = 45",
            "`latency` is 45, but must be a delay with its unit",
        ),
        (
            "to = 2, latency = \"9ms to 2ms\"",
            "ordered from the shortest to the longest",
        ),
        ("to = 1", "another server than `from`"),
    ] {
        let error = action(&format!("do = \"set_link\", from = 1, {fields}")).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }

    for (sites, expected) in [
        ("a = [1], b = [1]", "in no other site"),
        ("a = [5]", "1 to 4"),
        ("a = 1", "a list of servers"),
        ("a = []", "a list of servers"),
    ] {
        let error = Scenario::parse(&format!("{HEAD}sites = {{ {sites} }}")).unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
    }

    let why = ActionRefusal::NoSuchSite {
        site: "north".into(),
    };
    let events = world(&[r#"do = "set_connection", from = "west", to = "north""#]).events;
    assert_eq!(events[0].kind, SimEventKind::ActionRefused { why });
}
