//! What clients and operators send to a cluster.

use super::TestCluster;
use crate::{ClientId, Consistency, Input, OperatorCommand, Outcome, Request, RequestBody};
use flotilla_cache::{Answer, Apply, Command, Operation, Query, RedisCommand, Sequence, SessionId};
use flotilla_types::{Duration, NodeId};

impl TestCluster {
    pub(crate) fn let_lead(&mut self, id: u32) {
        let to = Some(NodeId(id));
        self.operate(self.leader(), OperatorCommand::TransferLeadership { to });
        self.wait(Duration::millis(200));
        assert_eq!(self.leader(), id);
    }

    pub(crate) fn operate(&mut self, id: u32, command: OperatorCommand) {
        self.server(id).inputs.push(Input::Operator(command));
        self.settle();
    }

    /// Gives a server a request for its next step.
    pub(crate) fn send(&mut self, id: u32, body: RequestBody) {
        self.requests += 1;
        let request = Request {
            client: ClientId(1),
            id: self.requests,
            body,
        };
        self.server(id).inputs.push(Input::Request(request));
    }

    /// Sends a request that is answered without any time passing.
    pub(crate) fn request(&mut self, id: u32, body: RequestBody) -> Outcome {
        self.send(id, body);
        self.settle();
        self.answers.pop().expect("it answers at once").outcome
    }

    /// Sends a request, and takes single steps until it is answered.
    pub(crate) fn request_in_steps(&mut self, id: u32, body: RequestBody) -> Outcome {
        self.send(id, body);
        let place = |cluster: &TestCluster| {
            let mut answers = cluster.answers.iter();
            answers.position(|answer| answer.id == cluster.requests)
        };
        self.step_until(|cluster| place(cluster).is_some());
        let place = place(self).expect("it was just found");
        self.answers.remove(place).outcome
    }

    pub(crate) fn open_session(&mut self) -> SessionId {
        match self.request_in_steps(self.leader(), RequestBody::Command(Command::OpenSession)) {
            Outcome::Applied {
                answer: Answer::SessionOpened(session),
                ..
            } => session,
            other => panic!("{other:?}"),
        }
    }

    /// Applies an operation through the leader.
    fn apply(&mut self, operation: Operation) -> Outcome {
        let apply = Command::Apply(Apply {
            session: self.session,
            sequence: Sequence(self.requests),
            acknowledged: Sequence(self.requests),
            operation,
        });
        self.request(self.leader(), RequestBody::Command(apply))
    }

    pub(crate) fn configure(&mut self, settings: &[(&str, &str)]) {
        let named = settings
            .iter()
            .map(|&(name, value)| (name.into(), value.into()));
        let outcome = self.apply(Operation::Configure(named.collect()));
        assert!(
            matches!(
                outcome,
                Outcome::Applied {
                    answer: Answer::Configured,
                    ..
                }
            ),
            "{outcome:?}"
        );
    }

    pub(crate) fn write(&mut self, words: &[&str]) {
        let outcome = self.apply(Operation::Redis(command(words)));
        assert!(
            matches!(&outcome, Outcome::Applied { answer: Answer::Reply(reply), .. } if reply[0] != b'-'),
            "{outcome:?}"
        );
    }

    /// Sends a command through the log, and then repeats it with the same sequence number.
    pub(crate) fn write_twice(&mut self, words: &[&str]) {
        self.write(words);
        self.requests -= 1;
        self.write(words);
    }

    /// The reply, or `None` if the server passes the read on.
    pub(crate) fn read(&mut self, id: u32, via: Consistency, words: &[&str]) -> Option<String> {
        let query = Query::Redis(vec![command(words)]);
        let consistency = via;
        match self.request(id, RequestBody::Read { query, consistency }) {
            Outcome::Read {
                found: flotilla_cache::Found::Replies(replies),
                ..
            } => Some(String::from_utf8_lossy(&replies[0].concat()).trim().into()),
            Outcome::NotLeader { .. } => None,
            other => panic!("{other:?}"),
        }
    }
}

fn command(words: &[&str]) -> RedisCommand {
    let words = words.iter().map(|word| word.as_bytes().to_vec().into());
    RedisCommand::new(words.collect())
}
