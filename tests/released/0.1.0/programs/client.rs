use flotilla_cache::{Answer, Found, Operation, Query};
use flotilla_client::{Call, CallId, CallResult, Client, Event, Output, Reply};
use flotilla_replica::{ClientId, Config, Consistency, Effects, Input, Member, Outcome, Replica};
use flotilla_storage::Directory;
use flotilla_types::{ClusterId, Duration, Incarnation, Instant, Mutants, NodeId, Rng};
use std::{collections::VecDeque, error::Error, path::Path, sync::Arc};

/// Three servers and one client in one process.
struct Cluster {
    now: Instant,
    /// `None` for a server that is down.
    servers: Vec<Option<(Replica, Directory)>>,
    inputs: VecDeque<(NodeId, Input)>,
    client: Client,
    output: Output,
}

impl Cluster {
    fn start(folder: &Path) -> Result<Cluster, Box<dyn Error>> {
        let voters = vec![NodeId(1), NodeId(2), NodeId(3)];
        let config = flotilla_client::Config {
            window: 4,
            timeout: Duration::millis(500),
            deadline: Duration::secs(30),
            backoff_min: Duration::millis(10),
            backoff_max: Duration::millis(200),
            keep_alive: Duration::secs(1),
        };
        let mut cluster = Cluster {
            now: Instant::ZERO,
            servers: Vec::new(),
            inputs: VecDeque::new(),
            client: Client::new(ClientId(1), config, 3, Rng::new(7)),
            output: Output::default(),
        };
        for node in &voters {
            let disk = Directory::open(&folder.join(node.to_string()))?;
            let member = Member {
                cluster: ClusterId(1),
                node: *node,
                incarnation: Incarnation::FIRST,
                voters: voters.clone(),
                mutants: Mutants::default(),
                snapshots_in_files: false,
            };
            let mut effects = Effects::default();
            let (seed, start) = (u64::from(node.0), (cluster.now, &mut effects));
            let server = Replica::start(Arc::new(Config::default()), member, seed, &disk, start)?;
            cluster.servers.push(Some((server, disk)));
            cluster.carry_out(*node, effects)?;
        }
        Ok(cluster)
    }

    fn carry_out(&mut self, node: NodeId, effects: Effects) -> Result<(), Box<dyn Error>> {
        let (_, disk) = self.servers[node.0 as usize - 1].as_mut().ok_or("it is down")?;
        for write in effects.writes {
            write.ops.iter().try_for_each(|op| op.execute(disk))?;
            self.inputs.push_back((node, Input::Durable(write.id)));
        }
        for read in effects.reads {
            self.inputs.push_back(match read.complete(disk) {
                Ok(envelope) => (envelope.to, Input::Message(envelope)),
                Err(error) => (node, Input::ReadFailed(error)),
            });
        }
        for envelope in effects.messages {
            self.inputs.push_back((envelope.to, Input::Message(envelope)));
        }
        for response in effects.answers {
            // A host may match every outcome, so none can be added.
            let outcome = match &response.outcome {
                Outcome::Applied { .. } => "applied",
                Outcome::Read { .. } => "read",
                Outcome::NotLeader { .. } => "not the leader",
                Outcome::Refused(_) => "refused",
                Outcome::Busy(_) => "busy",
                Outcome::Unknown => "unknown",
            };
            println!("{node}: {outcome}");
            self.client.on_response(self.now, node, response, &mut self.output);
        }
        Ok(())
    }

    /// Handles one input, or goes on to the earliest deadline.
    fn step(&mut self) -> Result<(), Box<dyn Error>> {
        for (node, request) in self.output.requests.drain(..) {
            self.inputs.push_back((node, Input::Request(request)));
        }
        if let Some((node, input)) = self.inputs.pop_front() {
            if let Some((server, _)) = &mut self.servers[node.0 as usize - 1] {
                let mut effects = Effects::default();
                server.step_all(self.now, vec![input], &mut effects);
                self.carry_out(node, effects)?;
            }
            return Ok(());
        }
        let servers = self.servers.iter().flatten();
        let due = servers.filter_map(|(server, _)| Some((server.deadline()?, Some(server.id()))));
        let due = due.chain(self.client.deadline().map(|at| (at, None)));
        let (at, node) = due.min().ok_or("nobody has a deadline")?;
        self.now = self.now.max(at);
        match node {
            Some(node) => self.inputs.push_back((node, Input::Deadline)),
            None => self.client.on_deadline(self.now, &mut self.output),
        }
        Ok(())
    }

    fn result(&mut self, wanted: CallId) -> Option<CallResult> {
        self.output.events.drain(..).find_map(|event| match event {
            Event::Answered { call, result } if call == wanted => Some(result),
            _ => None,
        })
    }

    fn call(&mut self, call: Call) -> Result<Reply, Box<dyn Error>> {
        let id = self.client.call(self.now, call, &mut self.output);
        loop {
            if let Some(result) = self.result(id) {
                return Ok(result?);
            }
            self.step()?;
        }
    }

    fn write(&mut self, operation: Operation) -> Result<Answer, Box<dyn Error>> {
        match self.call(Call::Write(operation))? {
            Reply::Applied { answer, .. } => Ok(answer),
            other => Err(format!("a write got {other:?}").into()),
        }
    }

    fn get(&mut self, key: &'static str) -> Result<Option<String>, Box<dyn Error>> {
        let read = Call::Read {
            query: Query::Get { key: key.into() },
            consistency: Consistency::Quorum,
            server: None,
        };
        match self.call(read)? {
            Reply::Found { found: Found::Value(found), .. } => {
                Ok(found.map(|found| String::from_utf8_lossy(&found.value).into_owned()))
            }
            other => Err(format!("a read got {other:?}").into()),
        }
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let mut cluster = Cluster::start(folder.path())?;
    let put = Operation::Put { key: "color".into(), value: "blue".into(), ttl: None };
    let Answer::Written { version } = cluster.write(put)? else {
        return Err("the key was not written".into());
    };
    let count = Operation::Increment { key: "visits".into(), by: 2 };
    cluster.write(count.clone())?;

    let leader = cluster.client.target();
    cluster.servers[leader.0 as usize - 1] = None;
    assert!(matches!(cluster.write(count)?, Answer::Counted { value: 4, .. }));
    assert_ne!(cluster.client.target(), leader);

    let swap = Operation::CompareAndSwap {
        key: "color".into(),
        expected: Some(version),
        value: "green".into(),
        ttl: None,
    };
    assert!(matches!(cluster.write(swap.clone())?, Answer::Written { .. }));
    assert!(matches!(cluster.write(swap)?, Answer::NotSwapped { .. }));
    cluster.write(Operation::Batch(vec![
        Operation::Append { key: "color".into(), value: "ish".into() },
        Operation::Delete { key: "visits".into() },
    ]))?;
    for key in ["color", "visits"] {
        let value = cluster.get(key)?;
        println!("{key} is {}", value.as_deref().unwrap_or("absent"));
    }

    cluster.client.shut_down(cluster.now, &mut cluster.output);
    while !cluster.client.has_shut_down() {
        cluster.step()?;
    }
    Ok(())
}
