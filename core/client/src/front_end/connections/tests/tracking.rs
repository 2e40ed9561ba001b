//! The order of replies and invalidations, and the bounds on memory and work.

use super::{Client, Host, ID, replies};
use crate::front_end::connections::tracking::Arrived;
use crate::testing::{Cluster, command};
use crate::{Closing, ConnectionId, ConnectionsConfig, Sent};
use bytes::Bytes;
use flotilla_cache::{
    Answer, Apply, Cache, Command, Config, Notice, Operation, Sequence, StampedCommand,
};
use flotilla_redis::Version;
use flotilla_types::{Index, LogTime, NodeId};

/// The limit on the keys of one command.
const MAX_KEYS: u64 = 200;

/// Returns a client that speaks RESP3, and has turned on tracking with these options.
fn tracking_client(options: &str) -> Client {
    let limits = Config {
        batch_operations: MAX_KEYS,
        batch_bytes: 8 << 20,
        ..Config::default()
    };
    let mut config = ConnectionsConfig::new(NodeId(1), 1, limits);
    config.has_tracking = true;
    let mut client = Client::with(&config);
    client.track(ID, options);
    client
}

impl Client {
    fn track(&mut self, id: ConnectionId, options: &str) {
        let connections = &mut self.connections;
        connections.open(id, Host);
        connections.change(id, |connection, _| connection.version = Version::Resp3);
        let line = format!("CLIENT TRACKING ON {options}");
        let words = line.split_whitespace().map(|word| word.to_owned().into());
        connections.receive(id, vec![words.collect()]);
        assert_eq!(self.send("").replies(), "+OK ");
    }

    /// Lets the client's server apply an entry that changes the key `k`.
    fn apply_change(&mut self, index: u64) -> &mut Client {
        let notice = changes(index, vec!["k".into()]);
        self.connections.invalidate_for(&notice, Index(index));
        self.send("")
    }

    fn answer_read(&mut self, index: u64, reply: &str) -> &mut Client {
        let arrived = Arrived {
            answers: Ok(replies(reply)),
            index: Index(index),
            position: 0,
        };
        (self.connections).change(ID, |connection, shared| {
            connection.on_arrived(arrived, shared)
        });
        self.send("")
    }
}

/// Returns the notice of an entry that writes these keys.
fn changes(index: u64, keys: Vec<Bytes>) -> Notice {
    let mut cache = Cache::new(Config {
        key_bytes: 1 << 20,
        batch_bytes: 64 << 20,
        capacity_bytes: 64 << 20,
        ..Config::default()
    });
    let Answer::SessionOpened(session) = apply(&mut cache, 1, Command::OpenSession) else {
        unreachable!("the cache has room for a session");
    };
    let puts = keys.into_iter().map(|key| Operation::Put {
        key,
        value: "v".into(),
        ttl: None,
    });
    let write = Apply {
        session,
        sequence: Sequence(1),
        acknowledged: Sequence(0),
        operation: Operation::Batch(puts.collect()),
    };
    apply(&mut cache, index, Command::Apply(write));
    Notice::Changed(cache.take_changes().expect("the request has run"))
}

fn apply(cache: &mut Cache, index: u64, command: Command) -> Answer {
    cache.collect_changes(Index(index), &command);
    let stamped = StampedCommand {
        time: LogTime::ZERO,
        reads: Vec::new(),
        command,
    };
    cache.apply(Index(index), &stamped).answer
}

const INVALIDATION: &str = ">2 $10 invalidate *1 $1 k ";

/// The leader has answered at entry 5, and its reply is slower than the entries.
#[test]
fn an_invalidation_follows_the_reply_that_it_makes_stale() {
    let mut client = tracking_client("");
    client.send("GET k\n").apply_change(4).apply_change(6);
    assert_eq!(client.replies(), "");
    assert_eq!(
        client.answer_read(5, ":1").replies(),
        format!(":1 {INVALIDATION}")
    );
    assert_eq!(client.apply_change(7).replies(), "");
    assert_eq!(client.connections.tracking_stats().bytes, 0);
}

#[test]
fn a_change_that_a_reply_includes_invalidates_only_earlier_replies() {
    let mut client = tracking_client("");
    client.send("GET k\n").apply_change(5);
    assert_eq!(client.answer_read(5, ":1").replies(), ":1 ");

    client.send("STRLEN k\n").apply_change(6);
    assert_eq!(
        client.answer_read(8, ":2").replies(),
        format!("{INVALIDATION}:2 ")
    );
    assert_eq!(client.apply_change(8).replies(), "");
    assert_eq!(client.apply_change(9).replies(), INVALIDATION);
}

/// Otherwise each partial answer would have all remaining keys registered again.
#[test]
fn a_pipeline_of_many_keys_is_registered_piece_by_piece() {
    let line = |first: u32| {
        format!(
            "MGET{}\n",
            String::from_iter((first..first + 200).map(|key| format!(" {key}")))
        )
    };
    let mut client = tracking_client("");
    client.send(&[0, 200, 400].map(line).concat());
    assert_eq!(client.connections.tracking_stats().items, 400);
}

#[test]
fn at_the_bound_on_memory_some_keys_are_named_and_a_closed_connection_counts_for_nothing() {
    let mut client = tracking_client("");
    for number in 0..64_u8 {
        let read = vec!["GET".into(), vec![number; 1 << 20].into()];
        client.connections.receive(ID, vec![read]);
        client.connections.advance_touched();
        client.connections.advance_tracking();
        let named = client.answer_read(1, ":0").replies();
        let count = named.matches("invalidate *1 $1048576 ").count();
        assert_eq!(count, if number < 63 { 0 } else { 3 });
    }
    let stats = client.connections.tracking_stats();
    assert_eq!((stats.items, stats.overflows), (61, 1));

    client.track(ConnectionId(2), "");
    client.send("GET k\n").connections.remove(ID);
    let stats = client.connections.tracking_stats();
    assert_eq!((stats.clients, stats.keys, stats.bytes), (1, 0, 0));
}

#[test]
fn an_entry_with_too_many_keys_names_all_tracked_ones_and_closes_broadcast_clients() {
    let mut client = tracking_client("");
    client.track(ConnectionId(2), "BCAST");
    client.send("GET k\n").answer_read(1, ":1").replies();

    let keys = (0..9).map(|number| vec![number; 1 << 20].into());
    let connections = &mut client.connections;
    connections.invalidate_for(&changes(2, keys.collect()), Index(2));
    connections.advance_touched();
    let outputs = connections.take_output().into_iter().map(|output| {
        let last = output.sent.last().cloned().map(Sent::into_bytes);
        (last, matches!(output.closing, Some(Closing::CutOff(_))))
    });
    let expected = [("*1\r\n$1\r\nk\r\n", false), ("_\r\n", true)];
    assert!(outputs.eq(expected.map(|(keys, is_closed)| (Some(keys.into()), is_closed))));
}

#[test]
fn an_entry_with_too_many_keys_spares_a_prefix_whose_keys_are_all_listed() {
    let mut client = tracking_client("BCAST PREFIX k");
    let others = (0..9).map(|number| vec![number; 1 << 20].into());
    let notice = changes(2, ["k".into()].into_iter().chain(others).collect());
    client.connections.invalidate_for(&notice, Index(2));

    assert_eq!(client.send("").replies(), INVALIDATION);
    assert_eq!(client.apply_change(3).replies(), INVALIDATION);
}

#[test]
fn a_read_above_the_limit_on_keys_registers_none_of_them() {
    let keys = " k".repeat(1 + MAX_KEYS as usize);
    let line = format!("MGET{keys}\n");
    let mut client = tracking_client("");
    assert_eq!(client.send(&line).connections.tracking_stats().items, 0);
    assert_eq!(client.answer_read(1, "-ERR").replies(), "-ERR ");

    // The cluster's limit is higher than this server knows.
    client.send(&line).asks();
    assert!(client.answer_read(1, "*0").asks().starts_with("write MGET"));
}

/// Returns a client that has the reply to its script in entry 5, which its server still lacks.
fn after_late_script() -> Client {
    let mut client = tracking_client("");
    client.send("EVAL script 0\n").answer_read(5, ":1");
    client.connections.release_held();
    assert_eq!(client.send("").replies(), ":1 ");
    client
}

#[test]
fn the_undeclared_keys_of_a_late_script_are_tracked_from_its_entry_on() {
    let mut client = after_late_script();
    assert_eq!(client.apply_change(4).replies(), "");

    // This entry reads what the script would.
    let mut cluster = Cluster::new();
    let request = cluster.request(Operation::Redis(command("GET k")));
    cluster.cache.collect_changes(Index(5), &request);
    cluster.apply(request);
    let notice = Notice::Changed(cluster.cache.take_changes().expect("it has run"));
    client.connections.invalidate_for(&notice, Index(5));

    assert_eq!(client.apply_change(6).replies(), INVALIDATION);
}

#[test]
fn a_late_script_whose_entry_shows_no_keys_invalidates_everything() {
    let mut client = after_late_script();
    for (applied, message) in [(4, ""), (5, ">2 $10 invalidate _ "), (6, "")] {
        client.connections.shared.applied = Index(applied);
        client.connections.give_up_late_reads();
        assert_eq!(client.send("").replies(), message);
    }
}

#[test]
fn clients_of_a_prefix_share_one_message_and_others_are_not_touched() {
    let mut client = tracking_client("BCAST PREFIX a");
    client.track(ConnectionId(2), "BCAST PREFIX b");
    client.track(ConnectionId(3), "BCAST PREFIX a NOLOOP");

    let connections = &mut client.connections;
    let keys = ["a2", "c", "a1", "a2"].map(Bytes::from);
    connections.invalidate_for(&changes(2, keys.into()), Index(2));
    assert_eq!(connections.touched, [ID, ConnectionId(3)]);
    connections.advance_touched();
    let outputs = connections.take_output().into_iter();
    let keys = Vec::from_iter(outputs.map(|output| output.sent[1].clone().into_bytes()));
    assert_eq!(keys[0], "*2\r\n$2\r\na1\r\n$2\r\na2\r\n");
    assert_eq!(keys[0].as_ptr(), keys[1].as_ptr());
}

/// Such a host would never report changed keys.
#[test]
fn a_host_without_tracking_gets_the_command_itself() {
    let mut client = Client::new();
    assert_eq!(client.send("CLIENT TRACKING ON\n").replies(), "");
    assert_eq!(client.connections.tracking_stats().clients, 0);
}
