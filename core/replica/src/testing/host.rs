//! One replica with its clock and its disk.

use crate::recording::digest;
use crate::recording::{decode_checkpoint, encode_checkpoint};
use crate::{Config, Effects, Input, Member, Replica, Setup, Write};
use flotilla_raft::Message;
use flotilla_storage::{MemoryDisk, read_snapshot_piece};
use flotilla_types::{ClusterId, Incarnation, Instant, Mutants, NodeId};
use std::sync::Arc;

pub(crate) const CLUSTER: ClusterId = ClusterId(7);

/// Describes n1 in a new cluster with this many voters.
pub(crate) fn setup(voters: u32, config: Config) -> Setup {
    let member = Member {
        cluster: CLUSTER,
        node: NodeId(1),
        incarnation: Incarnation::FIRST,
        voters: (1..=voters).map(NodeId).collect(),
        mutants: Mutants::default(),
        snapshots_in_files: false,
    };
    Setup::new(Arc::new(config), member, 1)
}

/// Hosts one run of a replica. Its owner decides when time passes, when a write is executed, and
/// where messages go.
#[derive(Clone)]
pub(crate) struct TestHost {
    pub(crate) replica: Replica,
    /// What its monotonic clock shows.
    pub(crate) now: Instant,
    pub(crate) disk: MemoryDisk,
    /// The effects that nobody has taken yet. The messages already contain what they need from the
    /// disk.
    pub(crate) output: Effects,
    setup: Setup,
    /// A copy that repeats the replica's steps, from a checkpoint.
    replay: Option<Replica>,
}

impl TestHost {
    pub(crate) fn start(setup: Setup, disk: MemoryDisk, now: Instant) -> TestHost {
        let mut effects = Effects::default();
        let replica = Replica::start_from(setup.clone(), &disk, now, &mut effects);

        let mut host = TestHost {
            replica: replica.expect("its disk is whole"),
            now,
            disk,
            output: Effects::default(),
            setup,
            replay: None,
        };
        host.collect(effects);
        host
    }

    /// Lets the replica take one step, and adds its effects to `output`.
    pub(crate) fn step_all(&mut self, inputs: Vec<Input>) {
        let repeated = self.replay.as_mut().map(|replay| {
            let mut effects = Effects::default();
            replay.step_all(self.now, inputs.clone(), &mut effects);
            (effects, replay.deadline())
        });

        let mut effects = Effects::default();
        self.replica.step_all(self.now, inputs, &mut effects);
        if let Some((again, deadline)) = repeated {
            assert_eq!(digest(&again), digest(&effects), "{again:?}\n{effects:?}");
            assert_eq!(deadline, self.replica.deadline());
        }
        self.collect(effects);
    }

    /// Executes a write, and returns the input that reports it.
    pub(crate) fn persist(&mut self, write: &Write) -> Input {
        self.disk.execute(&write.ops);
        Input::Durable(write.id)
    }

    /// Returns a copy of the replica that went through a checkpoint, if it can write one now.
    pub(crate) fn through_checkpoint(&mut self) -> Option<Replica> {
        let checkpoint = encode_checkpoint(&self.replica)?;
        let copy = decode_checkpoint(self.setup.clone(), &checkpoint);
        Some(copy.expect("it was just written"))
    }

    /// Repeats all further steps from a new checkpoint, where they must have the same effects.
    /// While the replica can't write one, the replay from the previous checkpoint goes on.
    pub(crate) fn replay_from_here(&mut self) {
        if let Some(copy) = self.through_checkpoint() {
            self.replay = Some(copy);
        }
    }

    fn collect(&mut self, mut effects: Effects) {
        for read in effects.reads {
            let append = read.complete(&self.disk).expect("the disk has the entries");
            effects.messages.push(append);
        }
        for envelope in &mut effects.messages {
            if let Message::SnapshotRequest(piece) = &mut envelope.message
                && piece.to_read > 0
            {
                let whole = (piece.covers, piece.total);
                let part = (piece.offset, piece.to_read);
                let data = read_snapshot_piece(&self.disk, whole, part);
                piece.data = data.expect("the disk has the snapshot");
                piece.to_read = 0;
            }
        }

        self.output.messages.extend(effects.messages);
        self.output.writes.extend(effects.writes);
        self.output.answers.extend(effects.answers);
        self.output.questions.extend(effects.questions);
        self.output.events.extend(effects.events);
    }
}
