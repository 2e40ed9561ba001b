// Three servers in one process: a message is a function call, and time is a number.
//
//     cargo run -p flotilla-replica --example three_servers

use flotilla_replica::{Config, Effects, Event, Input, Member, Replica};
use flotilla_storage::Directory;
use flotilla_types::{ClusterId, Duration, Incarnation, Instant, Mutants, NodeId};
use std::{collections::VecDeque, error::Error, sync::Arc};

fn main() -> Result<(), Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let voters = vec![NodeId(1), NodeId(2), NodeId(3)];
    let config = Arc::new(Config::default());
    let mut now = Instant::ZERO;
    let mut effects = Effects::default();
    let mut servers = Vec::new();
    for node in &voters {
        let disk = Directory::open(&folder.path().join(node.to_string()))?;
        let member = Member {
            cluster: ClusterId(1),
            node: *node,
            incarnation: Incarnation::FIRST,
            voters: voters.clone(),
            mutants: Mutants::default(),
            snapshots_in_files: false,
        };
        // Each server draws its election timeouts from a seed of its own.
        let seed = u64::from(node.0);
        let start = (now, &mut effects);
        let server = Replica::start(Arc::clone(&config), member, seed, &disk, start)?;
        servers.push((server, disk));
    }

    let mut inputs: VecDeque<(NodeId, Input)> = VecDeque::new();
    while now < Instant::ZERO + Duration::secs(1) {
        let Some((node, input)) = inputs.pop_front() else {
            // Nothing is left to do at this time: go on to the earliest deadline.
            let due = servers
                .iter()
                .filter_map(|(server, _)| Some((server.deadline()?, server.id())));
            let (at, node) = due.min().expect("a running server always has a deadline");
            now = now.max(at);
            inputs.push_back((node, Input::Deadline));
            continue;
        };
        let (server, disk) = &mut servers[node.0 as usize - 1];
        server.step(now, input, &mut effects);
        for write in effects.writes.drain(..) {
            write.ops.iter().try_for_each(|op| op.execute(disk))?;
            inputs.push_back((node, Input::Durable(write.id)));
        }
        for envelope in effects.messages.drain(..) {
            inputs.push_back((envelope.to, Input::Message(envelope)));
        }
        for event in effects.events.drain(..) {
            if let Event::Raft(event) = event {
                println!("{:>7} us  {node} {event:?}", now.0);
            }
        }
    }
    Ok(())
}
