// Raft alone, with a state machine of one's own: three servers replicate a sum.
//
// One server is cut off and catches up by a snapshot. Then all restart from their disks. At last
// one loses its disk, and returns as a new incarnation.
//
//     cargo run -p flotilla-raft --example replicated_sum

use bytes::Bytes;
use flotilla_raft::{Config, Membership, Message, Output, Payload, Persist};
use flotilla_raft::{Raft, Restored, Snapshot, Standing};
use flotilla_types::{Address, Duration, Incarnation, Index, Instant, NodeId};
use std::collections::{BTreeMap, VecDeque};
use std::{error::Error, sync::Arc};

const VOTERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// Messages in flight, each with its sender and its receiver. The sender's address includes its
/// incarnation, from which the others learn that it has lost data.
type Network = VecDeque<(Address, NodeId, Message)>;

/// All that survives a restart. A real host keeps it in files, and syncs them.
#[derive(Clone)]
struct Disk {
    state: Restored,
    /// Snapshots that are stored, but that no record names yet, by their last index.
    new_snapshots: BTreeMap<Index, Snapshot>,
}

impl Disk {
    fn empty(incarnation: Incarnation) -> Disk {
        let state = Restored {
            bootstrap: Membership::of_voters(&VOTERS),
            incarnation,
            ..Restored::default()
        };
        Disk {
            state,
            new_snapshots: BTreeMap::new(),
        }
    }

    fn write_snapshot(&mut self, snapshot: &Snapshot) {
        let index = snapshot.covers.index;
        self.new_snapshots.insert(index, snapshot.clone());
    }

    fn write_record(&mut self, record: Persist) {
        let state = &mut self.state;
        match record {
            Persist::HardState { term, vote } => {
                state.term = term;
                state.vote = vote;
            }
            Persist::Entry(entry) => {
                let index = entry.position.index;
                state.entries.retain(|old| old.position.index < index);
                state.entries.push(entry);
            }
            Persist::Snapshot(covers) => {
                let index = covers.index;
                state.snapshot = self.new_snapshots.remove(&index);
                state.entries.retain(|old| old.position.index > index);
            }
            Persist::Reset(covers) => {
                state.snapshot = self.new_snapshots.remove(&covers.index);
                state.entries.clear();
            }
        }
    }
}

struct Server {
    raft: Raft,
    disk: Disk,
    /// How many records the disk has stored since this start.
    stored: u64,
    /// The state machine.
    sum: u64,
    /// The last entry that the state machine has applied.
    applied: Index,
}

impl Server {
    /// Starts a server from its disk, for the first time or again.
    fn start(id: NodeId, disk: Disk, now: Instant) -> Result<Server, Box<dyn Error>> {
        // The seed must differ for each server and each start. A real host takes a random one.
        let seed = now.0 + u64::from(id.0);
        let config = Arc::new(Config::default());
        let raft = Raft::new(id, (config, seed), disk.state.clone(), now);

        // The entries after the snapshot are applied again once they are known to be committed.
        let mut server = Server {
            raft,
            disk,
            stored: 0,
            sum: 0,
            applied: Index::ZERO,
        };
        server.load_snapshot()?;
        Ok(server)
    }

    /// Replaces the state machine by the newest snapshot, if there is one.
    fn load_snapshot(&mut self) -> Result<(), Box<dyn Error>> {
        if let Some(snapshot) = self.raft.snapshot() {
            let (sum, _): (u64, Membership) = postcard::from_bytes(&snapshot.data.to_bytes())?;
            self.sum = sum;
            self.applied = snapshot.covers.index;
            println!("{} loads a snapshot with the sum {sum}", self.raft.id());
        }
        Ok(())
    }

    /// Does the host's duties after a call of `Raft`. Some of them call it again, hence the loop.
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
            if out.installed.is_some() {
                self.load_snapshot()?;
            }

            // 3. Send the messages.
            let from = Address {
                node: self.raft.id(),
                incarnation: self.raft.incarnation(),
            };
            network.extend(out.messages.into_iter().map(|(to, sent)| (from, to, sent)));

            // 4. Store a snapshot from the leader, and report it.
            if let Some(received) = out.received {
                let bytes = received.data.to_bytes();
                let (_, members): (u64, Membership) = postcard::from_bytes(&bytes)?;
                let snapshot = Snapshot::new(received.covers, Arc::new(members), received.data);
                self.disk.write_snapshot(&snapshot);
                self.raft.on_snapshot_stored(now, snapshot, &mut next);
            }

            // 5. Store the records, and report how many are stored.
            if !out.records.is_empty() {
                for record in out.records {
                    self.disk.write_record(record);
                    self.stored += 1;
                }
                self.raft.on_durable(now, self.stored, &mut next);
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
                let bytes = Bytes::from(postcard::to_vec(&(self.sum, &*members))?);
                let snapshot = Snapshot::new(entry.position, members, bytes);
                self.disk.write_snapshot(&snapshot);
                self.raft.on_snapshot_taken(snapshot, out);
            }
        }
        Ok(())
    }
}

#[derive(Default)]
struct Cluster {
    servers: Vec<Server>,
    now: Instant,
    /// The numbers that wait for a leader.
    numbers: VecDeque<u64>,
    /// A server whose messages are all lost.
    cut_off: Option<NodeId>,
}

impl Cluster {
    /// Lets one second of simulated time pass.
    fn run(&mut self) -> Result<(), Box<dyn Error>> {
        let mut network = Network::new();
        for _ in 0..1_000 {
            let now = self.now + Duration::millis(1);
            self.now = now;

            for server in &mut self.servers {
                let mut out = Output::default();
                server.raft.on_deadline(now, &mut out);
                // Only the leader accepts a command.
                if let Some(number) = self.numbers.front() {
                    let command = Bytes::copy_from_slice(&number.to_le_bytes());
                    if server.raft.propose(now, &[command], &mut out).is_ok() {
                        self.numbers.pop_front();
                    }
                }
                server.carry_out(now, out, &mut network)?;
            }

            while let Some((from, to, message)) = network.pop_front() {
                if self.cut_off.is_some_and(|id| id == from.node || id == to) {
                    continue;
                }
                let server = &mut self.servers[to.0 as usize - 1];
                let mut out = Output::default();
                server.raft.on_message(now, from, message, &mut out);
                server.carry_out(now, out, &mut network)?;
            }
        }
        Ok(())
    }

    fn sums(&self) -> Vec<u64> {
        self.servers.iter().map(|server| server.sum).collect()
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let mut cluster = Cluster::default();
    for id in VOTERS {
        let disk = Disk::empty(Incarnation::FIRST);
        cluster.servers.push(Server::start(id, disk, cluster.now)?);
    }

    println!("n3 is cut off while the others add the numbers from 1 to 100");
    cluster.cut_off = Some(NodeId(3));
    cluster.numbers.extend(1..=100);
    cluster.run()?;
    assert_eq!(cluster.sums(), [5_050, 5_050, 0]);
    cluster.cut_off = None;
    cluster.run()?;
    assert_eq!(cluster.sums(), [5_050; 3]);

    println!("All servers restart");
    for server in &mut cluster.servers {
        *server = Server::start(server.raft.id(), server.disk.clone(), cluster.now)?;
    }
    cluster.run()?;
    assert_eq!(cluster.sums(), [5_050; 3]);

    // The new incarnation must be higher than all earlier ones, which the empty disk doesn't
    // know. So it is taken from the time: on a real host, from the wall clock.
    let follows = |server: &Server| server.raft.leader() != Some(server.raft.id());
    let wiped = cluster
        .servers
        .iter()
        .position(follows)
        .ok_or("no follower")?;
    println!("{} loses its disk", VOTERS[wiped]);
    let disk = Disk::empty(Incarnation(cluster.now.0));
    cluster.servers[wiped] = Server::start(VOTERS[wiped], disk, cluster.now)?;
    assert_eq!(cluster.servers[wiped].raft.standing(), Standing::VoteOnHold);

    // The leader sends it all data, and only then restores its vote.
    cluster.run()?;
    assert_eq!(cluster.sums(), [5_050; 3]);
    assert_eq!(cluster.servers[wiped].raft.standing(), Standing::Voter);
    println!("The sums are {:?}", cluster.sums());
    Ok(())
}
