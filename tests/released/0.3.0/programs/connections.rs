// One server at level 3 whose host serves Redis clients with `Connections`.

use bytes::Bytes;
use flotilla_cache::{NamedSettings, Operation, RedisCommand};
use flotilla_client::{
    Caller, Closing, CommandNumber, ConnectionHost, ConnectionId, Connections, ConnectionsConfig,
    Finished, Handled, Sent,
};
use flotilla_redis::{Command, Error, ServerCommand, Value, quoted, split_line};
use flotilla_replica::{CacheOverrides, Config, Consistency, Effects, Input, Inputs, Member, Replica};
use flotilla_storage::Directory;
use flotilla_types::{
    CalendarTime, ClusterId, Duration, Incarnation, Instant, Level, Mutants, NodeId, Rng,
};
use std::sync::Arc;

const NAMES: [&str; 4] = ["worker", "consumer", "listener", "producer"];

/// The millisecond, the connection and its commands.
const LINES: &[(u64, i64, &[&str])] = &[
    (1_000, 0, &["BLPOP jobs 0"]),
    (1_000, 1, &["XGROUP CREATE events team $ MKSTREAM", "XREADGROUP GROUP team ann BLOCK 0 STREAMS events >"]),
    (1_000, 2, &["SUBSCRIBE news"]),
    (1_200, 3, &["MULTI", "RPUSH jobs resize", "XADD events 1-1 job crop", "PUBLISH news hello", "EXEC"]),
    (1_300, 3, &["FLUSHALL", "INFO", "CONFIG SET subscriptions 1", "CONFIG GET subscriptions"]),
    (1_400, 0, &["SUBSCRIBE more"]),
    (1_400, 3, &["MULTI", "SET color blue", "LPOP color", "EXEC", "QUIT"]),
];

#[derive(Default)]
struct Host {
    asks_for_info: Option<CommandNumber>,
    replies: usize,
}

impl ConnectionHost for Host {
    fn run(&mut self, command: ServerCommand, args: &[Bytes], caller: &mut Caller) -> Result<Handled, Error> {
        match (command, args) {
            (ServerCommand::Info, _) => {
                self.asks_for_info = Some(caller.command);
                Ok(Handled::Later)
            }
            (ServerCommand::Config, [_get, name]) => Ok(Handled::Settings(vec![name.clone()])),
            (ServerCommand::Config, [_set, name, value]) => {
                Ok(Handled::Configure(Operation::Configure(vec![(quoted(name), quoted(value))])))
            }
            _ => Ok(Handled::Reply(Value::OK)),
        }
    }

    fn settings(&self, patterns: &[Bytes], _: Level, all: &NamedSettings) -> Value {
        let asked = all.iter().filter(|(name, _)| patterns[0] == name.as_bytes());
        asked.map(|(name, value)| Value::text(format!("{name} is {value}"))).collect()
    }

    fn admit(&mut self, row: &'static Command, _: &RedisCommand) -> Result<(), Error> {
        match row.name {
            "flushall" => Err(Error::new("this host keeps its keys")),
            _ => Ok(()),
        }
    }

    fn finished(&mut self, finished: Finished<'_>) {
        self.replies += usize::from(finished.command.is_some());
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let folder = tempfile::tempdir()?;
    let mut disk = Directory::open(folder.path())?;
    let node = NodeId(1);
    let member = Member {
        cluster: ClusterId(1),
        node,
        incarnation: Incarnation::FIRST,
        voters: vec![node],
        mutants: Mutants::default(),
        snapshots_in_files: false,
    };
    let mut config = Config::for_servers();
    config.level = Level::THREE;
    let mut serving = ConnectionsConfig::new(node, 1, config.cache.clone());
    serving.reads = Consistency::Lease;
    serving.request_timeout = Duration::secs(2);
    let mut connections = Connections::new(&serving, Rng::new(1));
    let ids = [0, 1, 2, 3].map(ConnectionId);
    for id in ids {
        connections.open(id, Host::default());
    }
    let (mut effects, mut inputs) = (Effects::default(), Inputs::default());
    let (overrides, start) = (CacheOverrides::for_servers(), (Instant(0), &mut effects));
    let mut server = Replica::start_with_overrides(overrides, None, Arc::new(config), member, 1, &disk, start)?;
    let mut unread = NAMES.map(|_| Vec::new());

    for millisecond in 0..2_000 {
        let now = Instant(millisecond * 1_000);
        let calendar = CalendarTime(1_800_000_000_000_000 + now.0);
        for (_, id, lines) in LINES.iter().filter(|(at, ..)| *at == millisecond) {
            let commands = lines.iter().filter_map(|line| split_line(line.as_bytes()));
            connections.receive(ConnectionId(*id), commands.collect());
        }
        if millisecond == 1_600 {
            connections.kill(ids[2]);
            connections.end_input(ids[1]);
        }
        for id in ids {
            if let Some(command) = connections.host_mut(id).and_then(|host| host.asks_for_info.take()) {
                connections.reply(command, &Value::text("a later reply"));
            }
        }

        for write in effects.writes.drain(..) {
            inputs.push(match write.ops.iter().try_for_each(|op| op.execute(&mut disk)) {
                Ok(()) => Input::Durable(write.id),
                Err(error) => Input::WriteFailed { write: write.id, error },
            });
        }
        for response in effects.answers.drain(..) {
            connections.on_response(now, node, response);
        }
        effects.clear();
        connections.advance(now, calendar, &server);
        connections.take_events();
        for (_, request) in connections.take_requests() {
            inputs.push(Input::Request(request));
        }
        for output in connections.take_output() {
            let id = output.connection;
            let (name, bytes) = (NAMES[id.0 as usize], &mut unread[id.0 as usize]);
            for sent in output.sent {
                let is_last_piece = !matches!(sent, Sent::Piece(_));
                bytes.extend_from_slice(&sent.into_bytes());
                if is_last_piece {
                    println!("{name}: {}", Value::decode(&mut &bytes[..]).ok_or("no reply")?);
                    bytes.clear();
                }
            }
            if let Some(closing) = output.closing {
                let replies = connections.host_mut(id).map_or(0, |host| host.replies);
                match closing {
                    Closing::Finished => println!("{name} leaves after {replies} replies"),
                    _ => println!("{name} is closed"),
                }
                connections.remove(id);
            }
        }
        if server.deadline().is_some_and(|at| at <= now) {
            inputs.push(Input::Deadline);
        }
        for input in inputs.take(&server, now, calendar) {
            server.step(now, input, &mut effects);
            let notices = server.take_notices();
            connections.follow(now, &server, &notices);
        }
    }
    println!("level {}", server.level());
    Ok(())
}
