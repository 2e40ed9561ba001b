//! Raft alone, with a state machine of one's own: three servers replicate a sum.
//!
//!     cargo run -p flotilla-raft --example replicated_sum
// For this repository's own lint, which keeps its other code away from the released names.
#![allow(deprecated)]

use bytes::Bytes;
use flotilla_raft::{Config, Membership, Message, Output, Payload, Persist};
use flotilla_raft::{Raft, Restored, Snapshot};
use flotilla_types::{Duration, Index, Instant, Level, NodeId};
use std::{collections::VecDeque, error::Error, sync::Arc};

/// Messages in flight, each with its sender and its receiver.
type Network = VecDeque<(NodeId, NodeId, Message)>;

struct Server {
    raft: Raft,
    /// The state machine, and the last entry that it has applied.
    sum: u64,
    applied: Index,
    /// These two stand for a disk.
    records: Vec<Persist>,
    snapshot: Bytes,
}

impl Server {
    fn new(id: NodeId, voters: &[NodeId]) -> Server {
        let config = Arc::new(Config::default());
        // After a restart, the other fields come from the records and the snapshot.
        let restored = Restored {
            bootstrap: Membership::of_voters(voters),
            ..Restored::default()
        };
        // The seed must differ for each server, and for each of its starts.
        let mut raft = Raft::new(id, (config, u64::from(id.0)), restored, Instant::ZERO);
        raft.set_level(Level::NEWEST);
        Server {
            raft,
            sum: 0,
            applied: Index::ZERO,
            records: Vec::new(),
            snapshot: Bytes::new(),
        }
    }

    /// The host's duties after each call of `Raft`. Some of them call it again, hence the loop.
    fn carry_out(
        &mut self,
        now: Instant,
        mut out: Output,
        network: &mut Network,
    ) -> Result<(), Box<dyn Error>> {
        loop {
            let mut next = Output::default();
            // 1. Stop if the leader contradicts a committed entry.
            if let Some(conflict) = out.conflict {
                return Err(conflict.into());
            }
            // 2. Restore the state machine from a snapshot that Raft has installed.
            if let Some(covers) = out.installed {
                let (sum, _): (u64, Membership) = postcard::from_bytes(&self.snapshot)?;
                (self.sum, self.applied) = (sum, covers.index);
                println!("{} installs a snapshot with the sum {sum}", self.raft.id());
            }
            // 3. Send the messages.
            let from = self.raft.id();
            network.extend(out.messages.into_iter().map(|(to, sent)| (from, to, sent)));
            // 4. Store a snapshot from the leader, and report it.
            if let Some(received) = out.received {
                self.snapshot = received.data.to_bytes();
                let (_, members): (u64, Membership) = postcard::from_bytes(&self.snapshot)?;
                let snapshot = Snapshot::new(received.covers, Arc::new(members), received.data);
                self.raft.on_snapshot_stored(now, snapshot, &mut next);
            }
            // 5. Store the records, and report how many are stored.
            if !out.records.is_empty() {
                self.records.extend(out.records);
                let stored = self.records.len() as u64;
                self.raft.on_durable(now, stored, &mut next);
            }
            // 6. Apply committed entries, unless the state machine has to be restored first.
            if next.installed.is_none() {
                self.apply(&mut next)?;
            }
            if next == Output::default() {
                return Ok(());
            }
            out = next;
        }
    }

    fn apply(&mut self, out: &mut Output) -> Result<(), Box<dyn Error>> {
        while self.applied < self.raft.commit() {
            self.applied = self.applied.next();
            let entry = self.raft.log().get(self.applied).ok_or("no such entry")?;
            if let Payload::Command(command) = &entry.payload {
                self.sum += u64::from_le_bytes(command[..].try_into()?);
            }
            // 7. Take a snapshot from time to time, so that Raft can drop old entries.
            if self.applied.0.is_multiple_of(30) {
                let members = Arc::clone(self.raft.membership_at(self.applied));
                self.snapshot = postcard::to_stdvec(&(self.sum, &*members))?.into();
                let snapshot = Snapshot::new(entry.position, members, self.snapshot.clone());
                self.raft.on_snapshot_taken(snapshot, out);
            }
        }
        Ok(())
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let voters = [NodeId(1), NodeId(2), NodeId(3)];
    let mut servers = voters.map(|id| Server::new(id, &voters));
    let mut network = Network::new();
    let mut numbers = (1..=100_u64).peekable();

    for millisecond in 0..2_000 {
        let now = Instant::ZERO + Duration::millis(millisecond);
        for server in &mut servers {
            let mut out = Output::default();
            server.raft.on_deadline(now, &mut out);
            // Only the leader accepts a command.
            if let Some(number) = numbers.peek() {
                let command = Bytes::copy_from_slice(&number.to_le_bytes());
                if server.raft.propose(now, &[command], &mut out).is_ok() {
                    numbers.next();
                }
            }
            server.carry_out(now, out, &mut network)?;
        }
        while let Some((from, to, message)) = network.pop_front() {
            // n3 is cut off for the first second, so it needs a snapshot to catch up.
            if millisecond < 1_000 && [from, to].contains(&NodeId(3)) {
                continue;
            }
            let (server, mut out) = (&mut servers[to.0 as usize - 1], Output::default());
            server.raft.on_message(now, from, message, &mut out);
            server.carry_out(now, out, &mut network)?;
        }
    }

    let is_reset = |record: &Persist| matches!(record, Persist::Reset(_));
    assert!(servers[2].records.iter().any(is_reset), "n3 got a snapshot");
    for server in &servers {
        println!("{} has the sum {}", server.raft.id(), server.sum);
        assert_eq!(server.sum, 5_050);
    }
    Ok(())
}

#[test]
fn runs() -> Result<(), Box<dyn Error>> {
    main()
}
