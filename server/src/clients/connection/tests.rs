//! A connection without a socket, and with the core's connections but no cluster.

use super::ClientSocket;
use super::output::MAX_UNSENT;
use crate::clients::budget::Budget;
use crate::clients::connected_client::ConnectedClient;
use crate::clients::registry::{ClientPort, Registry};
use crate::inbox::{Event, Events, FromSocket, ToSocket, inbox};
use bytes::Buf;
use flotilla_client::{ConnectionId, Connections, ConnectionsConfig};
use flotilla_replica::{Config, Effects, Member, Replica, Setup};
use flotilla_types::{ClusterId, Incarnation, Instant, NodeId, Rng};

const ID: ConnectionId = ConnectionId(1);

struct Client {
    connection: ClientSocket,
    events: Events,
    connections: Connections<ConnectedClient>,
    replica: Replica,
    _folder: tempfile::TempDir,
}

impl Client {
    fn new() -> Client {
        let (inbox, events) = inbox();
        let address = ([127, 0, 0, 1], 7001).into();
        let registry = Registry::new(
            address,
            1,
            Default::default(),
            Budget::new(1 << 30),
            Default::default(),
            inbox,
        );
        let config = Config::for_servers();
        let node = NodeId(1);
        let connections = ConnectionsConfig::new(node, 1, config.cache.clone());

        let folder = tempfile::tempdir().expect("a folder");
        let disk = flotilla_storage::Directory::open(folder.path()).expect("it is empty");
        let member = Member {
            cluster: ClusterId(1),
            node,
            incarnation: Incarnation::FIRST,
            voters: vec![node],
            mutants: Default::default(),
            snapshots_in_files: true,
        };

        let port = ClientPort {
            address,
            only_sentinel: false,
        };

        Client {
            connection: ClientSocket::new(ID, address, port, &registry),
            events,
            connections: Connections::new(&connections, Rng::new(1)),
            replica: Replica::start_from(
                Setup::new(config.into(), member, 1),
                &disk,
                Instant::ZERO,
                &mut Effects::default(),
            )
            .expect("it starts"),
            _folder: folder,
        }
    }

    fn send(&mut self, input: &str) -> &mut Client {
        let input = input.replace('\n', "\r\n");
        self.connection.input.extend_from_slice(input.as_bytes());
        self.connection.forward_commands();

        let runtime = crate::runtime().expect("a runtime");
        for event in runtime.block_on(self.events.next()) {
            match event {
                Event::Socket(_, FromSocket::Opened(connected)) => {
                    self.connections.open(ID, *connected)
                }
                Event::Socket(_, FromSocket::Commands(all)) => self.connections.receive(ID, all),
                other => panic!("{other:?}"),
            }
        }

        self.connections.advance(Instant::ZERO, &self.replica);
        for output in self.connections.take_output() {
            let needs_auth = false;
            self.connection
                .on_news(ToSocket::Output { output, needs_auth });
        }
        self
    }

    /// The replies that the socket can take at once.
    fn replies(&mut self) -> String {
        self.connection.fill_output();
        let output = &mut self.connection.output;
        String::from_utf8_lossy(&output.copy_to_bytes(output.remaining())).replace("\r\n", " ")
    }
}

#[test]
fn hello_without_a_version_keeps_it() {
    let both = Client::new().send("HELLO 3\nHELLO\n").replies();
    assert_eq!(both.matches("%8 ").count(), 2, "{both}");
    let old = Client::new().send("HELLO 3\nRESET\nHELLO\n").replies();
    assert!(old.contains("+RESET *16 "), "{old}");
}

#[test]
fn replies_wait_until_the_client_reads() {
    let line = format!("ECHO {}\n", "x".repeat(20_000));
    let mut client = Client::new();
    let first = client.send(&line.repeat(100)).replies().len();
    assert!((MAX_UNSENT..MAX_UNSENT + 30_000).contains(&first));

    let mut all = first;
    while !client.connection.replies.is_empty() {
        all += client.replies().len();
    }
    assert_eq!(all, 100 * "$20000  ".len() + 100 * 20_000);
    assert_eq!(
        (
            client.connection.reply_bytes,
            client.connection.command_bytes
        ),
        (0, 0)
    );
}
