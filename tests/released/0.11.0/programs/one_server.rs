// The smallest host: one server on a real disk, with the machine's clock and one client.
//
//     cargo run -p flotilla-replica --example one_server

use flotilla_cache::{Answer, Apply, Command, Operation, Sequence};
use flotilla_replica::{
    ClientId, Config, Effects, Input, Member, Outcome, Replica, Request, RequestBody,
};
use flotilla_storage::Directory;
use flotilla_types::{ClusterId, Duration, Incarnation, Instant, Mutants, NodeId};
use std::{error::Error, sync::Arc, thread, time};

fn main() -> Result<(), Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let mut disk = Directory::open(folder.path())?;
    let clock = time::Instant::now();
    let now = || Instant(clock.elapsed().as_micros() as u64);

    let member = Member {
        cluster: ClusterId(1),
        node: NodeId(1),
        incarnation: Incarnation::FIRST,
        voters: vec![NodeId(1)],
        mutants: Mutants::default(),
        snapshots_in_files: false,
    };
    let mut effects = Effects::default();
    let start = (now(), &mut effects);
    let mut server = Replica::start(Arc::new(Config::default()), member, 1, &disk, start)?;

    let request = |id, command| {
        let client = ClientId(1);
        let body = RequestBody::Command(command);
        Input::Request(Request { client, id, body })
    };
    let mut asked = false;
    loop {
        // Carry out what the last step asked for. A server alone sends no messages.
        let mut inputs = Vec::new();
        for write in effects.writes.drain(..) {
            let result = write.ops.iter().try_for_each(|op| op.execute(&mut disk));
            inputs.push(match result {
                Ok(()) => Input::Durable(write.id),
                Err(error) => Input::WriteFailed {
                    write: write.id,
                    error,
                },
            });
        }
        for response in effects.answers.drain(..) {
            match response.outcome {
                Outcome::Applied {
                    answer: Answer::SessionOpened(session),
                    ..
                } => {
                    let key = "color".into();
                    let value = "blue".into();
                    let operation = Operation::Put {
                        key,
                        value,
                        ttl: None,
                    };
                    let sequence = Sequence(1);
                    let acknowledged = Sequence(1);
                    let set = Apply {
                        session,
                        sequence,
                        acknowledged,
                        operation,
                    };
                    inputs.push(request(2, Command::Apply(set)));
                }
                outcome => {
                    println!("{outcome:?}");
                    return Ok(());
                }
            }
        }
        effects.clear();

        // Then tell it what happened, or wait until it wants to be called.
        if server.raft().leader() == Some(NodeId(1)) && !asked {
            asked = true;
            inputs.push(request(1, Command::OpenSession));
        }
        if inputs.is_empty() {
            let wait = server
                .deadline()
                .map_or(Duration::ZERO, |at| at.since(now()));
            thread::sleep(time::Duration::from_micros(wait.as_micros()));
            inputs.push(Input::Deadline);
        }
        for input in inputs {
            server.step(now(), input, &mut effects);
        }
    }
}
