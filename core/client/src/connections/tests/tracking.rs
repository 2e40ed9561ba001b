//! The order of replies and invalidations, and the bound on tracked keys.

use super::{Client, ID, replies};
use crate::ConnectionsConfig;
use flotilla_cache::internal::{LogCommand, StampedCommand};
use flotilla_cache::{Answer, Apply, Cache, Config, Notice, Operation, Sequence};
use flotilla_redis::Version;
use flotilla_types::{Index, LogTime, NodeId};

/// Returns a client that speaks RESP3, and tracks the keys that it reads.
fn tracking_client() -> Client {
    let mut config = ConnectionsConfig::new(NodeId(1), 1, Config::default());
    config.has_tracking = true;
    let mut client = Client::with(&config);
    (client.connections).change(ID, |connection, _| connection.version = Version::Resp3);
    assert_eq!(client.send("CLIENT TRACKING ON\n").replies(), "+OK ");
    client
}

impl Client {
    /// Lets the client's server apply an entry that changes the key `k`.
    fn apply_change(&mut self, index: u64) -> &mut Client {
        let put = Operation::Put {
            key: "k".into(),
            value: "v".into(),
            ttl: None,
        };
        let mut cache = Cache::new(Config::default());
        let Answer::SessionOpened(session) = apply(&mut cache, 1, LogCommand::OpenSession) else {
            unreachable!("the cache has room for a session");
        };
        let write = Apply {
            session,
            sequence: Sequence(1),
            acknowledged: Sequence(0),
            operation: put,
        };
        apply(&mut cache, index, LogCommand::Apply(write));
        let changes = cache.take_changes().expect("the key is new");
        self.connections.invalidate_for(&Notice::Changed(changes));
        self.send("")
    }

    fn answer_read(&mut self, index: u64, reply: &str) -> &mut Client {
        self.connections.change(ID, |connection, shared| {
            connection.track_answers(Index(index), 0..1, shared);
        });
        self.answer(Ok(replies(reply)))
    }
}

fn apply(cache: &mut Cache, index: u64, command: LogCommand) -> Answer {
    cache.collect_changes(Index(index), &command);
    let stamped = StampedCommand {
        time: LogTime::ZERO,
        reads: Vec::new(),
        command,
    };
    cache.apply_entry(Index(index), &stamped).answer
}

const INVALIDATION: &str = ">2 $10 invalidate *1 $1 k ";

/// The leader has answered at entry 5, and its reply is slower than the entries.
#[test]
fn an_invalidation_follows_the_reply_that_it_makes_stale() {
    let mut client = tracking_client();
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
    let mut client = tracking_client();
    client.send("GET k\n").apply_change(5);
    assert_eq!(client.answer_read(5, ":1").replies(), ":1 ");

    client.send("STRLEN k\n").apply_change(6);
    assert_eq!(
        client.answer_read(6, ":2").replies(),
        format!(":2 {INVALIDATION}")
    );
}

#[test]
fn at_the_bound_on_memory_all_keys_are_invalidated_after_the_open_reads() {
    let mut client = tracking_client();
    for number in 0..64_u8 {
        let read = vec!["GET".into(), vec![number; 1 << 20].into()];
        client.connections.receive(ID, vec![read]);
        client.connections.advance_touched();
        client.connections.advance_tracking();
        let expected = if number < 63 {
            ":0 "
        } else {
            ":0 >2 $10 invalidate _ "
        };
        assert_eq!(client.answer_read(1, ":0").replies(), expected);
    }
    let stats = client.connections.tracking_stats();
    assert_eq!((stats.bytes, stats.overflows), (0, 1));
}

/// Such a host would never report changed keys.
#[test]
fn a_host_without_tracking_gets_the_command_itself() {
    let mut client = Client::new();
    assert_eq!(client.send("CLIENT TRACKING ON\n").replies(), "");
    assert_eq!(client.connections.tracking_stats().clients, 0);
}
