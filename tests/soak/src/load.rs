//! Clients that write and read all the time, and note what they asked and what they got.
//!
//! Half of the requests write a key that no other client writes. At the end all these keys are
//! read, so every lost write shows. The other half compete for a few keys, some of them with MSET,
//! MULTI and WATCH.

use crate::client::{Client, Reply};
use crate::cluster::PATIENCE;
use flotilla_cache::Answer;
use flotilla_replica::ClientId;
use flotilla_sim::{Answered, Operation, OperationResult, ReadPath};
use flotilla_types::{Instant, Rng};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::thread::{self, JoinHandle};
use std::time;

/// Keys that all clients use.
const SHARED_KEYS: u64 = 12;

/// Pairs of keys that they write and read together.
const PAIRS: u64 = 4;
/// After this time a client asks the next server.
const SERVER_TIMEOUT: time::Duration = time::Duration::from_secs(1);
const RECONNECT_PAUSE: time::Duration = time::Duration::from_millis(20);
/// The pause between a client's requests. It keeps the history small enough to be checked.
const PAUSE: time::Duration = time::Duration::from_millis(4);
/// How many keys to read at once.
const PIPELINE: usize = 64;

#[derive(Clone, Debug)]
pub struct Noted {
    pub at: Instant,
    pub client: ClientId,
    pub what: What,
}

#[derive(Clone, Debug)]
pub enum What {
    Asked(Arc<Operation>),
    Got(Arc<Answered>),
}

impl Noted {
    /// Whether the cluster answered.
    #[must_use]
    pub fn is_answer(&self) -> bool {
        let given_up =
            |answered: &Answered| matches!(answered.result, OperationResult::GivenUp { .. });
        matches!(&self.what, What::Got(answered) if !given_up(answered))
    }
}

/// One clock for all clients.
#[derive(Clone, Copy, Debug)]
pub struct Clock(time::Instant);

impl Clock {
    #[must_use]
    pub fn start() -> Clock {
        Clock(time::Instant::now())
    }

    #[must_use]
    pub fn now(self) -> Instant {
        Instant(self.0.elapsed().as_micros() as u64)
    }
}

pub struct Load {
    clients: Vec<JoinHandle<Worker>>,
    stop: Arc<AtomicBool>,
    /// Counts the calls of [`Load::spread`].
    spreads: Arc<AtomicU32>,
}

struct Worker {
    id: ClientId,
    clock: Clock,
    ports: Vec<u16>,
    /// The index of the server to ask.
    server: usize,
    connection: Option<Client>,
    rng: Rng,
    /// Names the keys of this load.
    name: String,
    /// How many keys of its own it has written.
    own_keys: u64,
    notes: Vec<Noted>,
}

impl Load {
    /// Starts the clients. `name` must differ between loads on the same cluster: the history begins
    /// without its keys.
    #[must_use]
    pub fn start(ports: &[u16], clients: u32, name: &str, clock: Clock) -> Load {
        let stop = Arc::new(AtomicBool::new(false));
        let spreads = Arc::new(AtomicU32::new(0));
        let start = |id: u32| {
            let mut worker = Worker {
                id: ClientId(id),
                clock,
                ports: ports.to_vec(),
                server: id as usize % ports.len(),
                connection: None,
                rng: Rng::new(u64::from(id)),
                name: name.into(),
                own_keys: 0,
                notes: Vec::new(),
            };
            let stop = Arc::clone(&stop);
            let spreads = Arc::clone(&spreads);
            thread::spawn(move || {
                let first = worker.server;
                let mut spreads_seen = 0;
                while !stop.load(Ordering::Relaxed) {
                    if spreads_seen < spreads.load(Ordering::Relaxed) {
                        spreads_seen += 1;
                        worker.server = first;
                        worker.connection = None;
                    }
                    worker.request_any();
                    thread::sleep(PAUSE);
                }
                worker
            })
        };

        let clients = (1..=clients).map(start).collect();
        Load {
            clients,
            stop,
            spreads,
        }
    }

    /// Sends each client back to its first server. Otherwise all use the same one after a few
    /// faults.
    pub fn spread(&self) {
        self.spreads.fetch_add(1, Ordering::Relaxed);
    }

    /// Stops the clients, reads all keys back, and returns everything in its order.
    #[must_use]
    pub fn finish(self) -> Vec<Noted> {
        self.stop.store(true, Ordering::Relaxed);
        let ended = |client: JoinHandle<Worker>| client.join().expect("a client has a bug");
        let workers: Vec<Worker> = self.clients.into_iter().map(ended).collect();
        let readers = workers.into_iter().map(|mut worker| {
            thread::spawn(move || {
                worker.read_back();
                worker.notes
            })
        });
        let readers: Vec<_> = readers.collect();
        let notes = readers
            .into_iter()
            .map(|reader| reader.join().expect("a client has a bug"));
        let mut notes: Vec<Noted> = notes.flatten().collect();
        // If a request and an answer have the same time, the request may have been first.
        notes.sort_by_key(|noted| (noted.at, matches!(noted.what, What::Got(_))));
        notes
    }
}

/// Creates a command whose words have no spaces. A read counts as one through the log, because its
/// reply doesn't tell the checker at which index it has read.
pub(crate) fn command(line: &str) -> Operation {
    Operation::Redis {
        command: line.into(),
        database: 0,
        node: None,
        path: ReadPath::Log,
    }
}

fn get(key: &str) -> Operation {
    command(&format!("GET {key}"))
}

impl Worker {
    fn own_key(&self, number: u64) -> String {
        format!("{}:{}:{number}", self.name, self.id)
    }

    fn request_any(&mut self) {
        let pair = self.rng.below(PAIRS);
        let [a, b] = ["a", "b"].map(|side| format!("{}:pair:{pair}:{side}", self.name));
        let value = self.new_value();
        let set = |key: &str| command(&format!("SET {key} {value}"));
        let operation = match self.rng.below(23) {
            0 => command(&format!("MSET {a} {value} {b} {value}")),
            1 => Operation::Batch {
                operations: vec![get(&a), set(&b), get(&b)],
            },
            2 => return self.watch_and_write(&a, set(&a)),
            _ => self.draw(),
        };
        self.request(operation);
    }

    fn new_value(&self) -> String {
        format!("{}-{}", self.id, self.notes.len())
    }

    /// Reads a key under WATCH, and writes it in a transaction. If EXEC succeeds, the key still had
    /// the value that was read, so the history gets a batch of that read and the write.
    fn watch_and_write(&mut self, key: &str, write: Operation) {
        let mut ask =
            |words: [&str; 2]| self.connection().and_then(|client| client.ask(&words)).ok();
        let read = match (ask(["WATCH", key]), ask(["GET", key])) {
            (Some(Reply::Status(_)), Some(read @ (Reply::Bulk(_) | Reply::Nil))) => read,
            _ => return self.leave_server(),
        };
        let commands = transaction(std::slice::from_ref(&write));
        let operations = vec![get(key), write];
        self.send(
            Operation::Batch { operations },
            &commands,
            |reply| match reply {
                Reply::Array(replies) => Reply::Array([read].into_iter().chain(replies).collect()),
                other => other,
            },
        );
    }

    fn draw(&mut self) -> Operation {
        let kind = self.rng.below(20);
        let index = self.rng.below(SHARED_KEYS);
        // Numbers and strings have keys of their own, so that no request fails.
        let number = format!("{}:number:{index}", self.name);
        let key = format!("{}:text:{index}", self.name);
        let value = self.new_value();

        command(&match kind {
            0..10 => {
                self.own_keys += 1;
                format!("SET {} {value}", self.own_key(self.own_keys))
            }
            10 | 11 => format!("INCR {number}"),
            12 => format!("GET {number}"),
            13 => format!("DEL {key}"),
            14 => format!("SET {key} {value} NX"),
            15 => format!("APPEND {key} {value}"),
            16 => format!("SET {key} {value}"),
            _ => format!("GET {key}"),
        })
    }

    fn note(&mut self, at: Instant, what: What) {
        let client = self.id;
        self.notes.push(Noted { at, client, what });
    }

    fn request(&mut self, operation: Operation) {
        let commands = commands(&operation);
        self.send(operation, &commands, |reply| reply);
    }

    /// Sends the commands of an operation, and records its result: the last reply, mapped by
    /// `complete`.
    fn send(
        &mut self,
        operation: Operation,
        commands: &[Vec<String>],
        complete: impl FnOnce(Reply) -> Reply,
    ) {
        let invoked_at = self.clock.now();
        self.note(invoked_at, What::Asked(operation.clone().into()));
        let result = match self.connection() {
            Ok(client) => {
                let reply = last_reply(client, commands).map(complete);
                if reply.is_err() {
                    self.leave_server();
                }
                result(&operation, reply.ok())
            }
            Err(_) => {
                self.leave_server();
                thread::sleep(RECONNECT_PAUSE);
                OperationResult::GivenUp {
                    may_have_been_applied: false,
                }
            }
        };
        self.answered(operation, invoked_at, result);
    }

    fn leave_server(&mut self) {
        self.connection = None;
        self.server = (self.server + 1) % self.ports.len();
    }

    fn answered(&mut self, operation: Operation, invoked_at: Instant, result: OperationResult) {
        let answered_at = self.clock.now();
        let answered = Answered {
            operation: operation.into(),
            invoked_at,
            answered_at,
            result,
            staleness: None,
        };
        self.note(answered_at, What::Got(answered.into()));
    }

    fn connection(&mut self) -> io::Result<&mut Client> {
        if self.connection.is_none() {
            let client = Client::connect(self.ports[self.server], SERVER_TIMEOUT)?;
            self.connection = Some(client);
        }
        self.connection
            .as_mut()
            .ok_or_else(|| io::ErrorKind::NotConnected.into())
    }

    /// Reads all keys that only this client has written.
    fn read_back(&mut self) {
        let connection = Client::connect(self.ports[self.server], PATIENCE);
        let mut client = connection.expect("the cluster is whole");
        let keys: Vec<String> = (1..=self.own_keys)
            .map(|number| self.own_key(number))
            .collect();
        for keys in keys.chunks(PIPELINE) {
            let mut pending = Vec::new();
            for key in keys {
                let operation = get(key);
                let at = self.clock.now();
                self.note(at, What::Asked(operation.clone().into()));
                client.send(&["GET", key]).expect("the cluster is whole");
                pending.push((operation, at));
            }
            for (operation, at) in pending {
                let reply = client.receive().expect("the cluster is whole");
                let result = result(&operation, Some(reply));
                self.answered(operation, at, result);
            }
        }
    }
}

fn last_reply(client: &mut Client, commands: &[Vec<String>]) -> io::Result<Reply> {
    for words in commands {
        client.send(&words.iter().map(String::as_str).collect::<Vec<_>>())?;
    }
    commands
        .iter()
        .try_fold(Reply::Nil, |_, _| client.receive())
}

/// Lists the commands to send for an operation.
fn commands(operation: &Operation) -> Vec<Vec<String>> {
    match operation {
        Operation::Batch { operations } => transaction(operations),
        one => vec![words(one)],
    }
}

fn transaction(operations: &[Operation]) -> Vec<Vec<String>> {
    let [multi, exec] = ["MULTI", "EXEC"].map(|word| vec![word.to_owned()]);
    [multi]
        .into_iter()
        .chain(operations.iter().map(words))
        .chain([exec])
        .collect()
}

fn words(operation: &Operation) -> Vec<String> {
    let Operation::Redis { command, .. } = operation else {
        unreachable!("no client draws {operation:?}");
    };
    command.split(' ').map(str::to_owned).collect()
}

/// Converts a reply into a result for the checker. `None` stands for a lost connection.
fn result(operation: &Operation, reply: Option<Reply>) -> OperationResult {
    let given_up = |may_have_been_applied| OperationResult::GivenUp {
        may_have_been_applied,
    };
    let answer = match (operation, reply) {
        (_, None) => return given_up(true),
        // Both errors count as an unknown outcome, because release 0.1.0 says CLUSTERDOWN for both.
        (_, Some(Reply::Error(error)))
            if error.starts_with("CLUSTERDOWN") || error.starts_with("UNCERTAIN") =>
        {
            return given_up(true);
        }
        // A watched key has changed.
        (Operation::Batch { .. }, Some(Reply::Nil)) => return given_up(false),
        (Operation::Batch { .. }, Some(Reply::Array(replies))) => {
            let answers = replies.into_iter().map(|reply| answer(operation, reply));
            Answer::Batch(answers.collect())
        }
        (_, Some(reply)) => answer(operation, reply),
    };
    OperationResult::Applied { index: 0, answer }
}

/// Encodes a reply again, as the server has sent it.
fn answer(operation: &Operation, reply: Reply) -> Answer {
    Answer::Reply(match reply {
        Reply::Status(status) => format!("+{status}\r\n").into(),
        Reply::Integer(number) => format!(":{number}\r\n").into(),
        Reply::Nil => "$-1\r\n".into(),
        Reply::Bulk(value) => {
            let header = format!("${}\r\n", value.len());
            [header.as_bytes(), &value, b"\r\n"].concat().into()
        }
        other => panic!("{operation:?} got {other:?}"),
    })
}
