//! Checks what must hold even after an operator has made a majority lose its data: a server that
//! still has committed entries keeps them, and does not follow a leader that lacks them.
//! It doesn't answer a single read for such a leader.

use flotilla_replica::{AppliedDigest, Event, Replica};
use flotilla_sim::{Place, SimEventKind, Step, World};
use flotilla_types::{Duration, Fingerprint, Index, Instant, List, NodeId, SmallMap};

/// A digest of each applied entry, from the first on.
type History = List<u64>;

/// How often the histories of followers are compared with their leader's.
const COMPARE_EVERY: Duration = Duration::millis(50);

/// The longest time for which a ready server may follow a leader that lacks its entries.
const NOTICED_WITHIN: Duration = Duration::secs(1);

#[derive(Clone, Debug, Default)]
pub(crate) struct DataLossChecker {
    /// The histories of the running servers, as far as they are known.
    applied: SmallMap<NodeId, History>,
    /// The history of every state seen so far, to recognize it after a restart or in a snapshot.
    by_digest: SmallMap<AppliedDigest, History>,
    /// Since when each server has been ready, and has followed a leader that lacks its entries.
    misled_since: SmallMap<NodeId, Instant>,
    compared_at: Instant,
    /// How often a follower's history was compared with its leader's.
    pub(crate) compared: u64,
    /// Whether servers have lost data without knowing it. No other check holds then.
    pub(crate) is_majority_wrong: bool,
}

impl DataLossChecker {
    /// Returns which server has given up what it had applied, or serves what its leader lacks.
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let mut wrong = None;
        let mut readers = Vec::new();
        for event in &step.events {
            let Place::Node(node) = event.place else {
                continue;
            };
            match &event.kind {
                SimEventKind::Initialized | SimEventKind::DiskRestored { .. } => {
                    self.is_majority_wrong = true
                }
                SimEventKind::Started { .. } => drop(self.applied.remove(&node)),
                SimEventKind::Replica(Event::Raft(flotilla_raft::Event::SnapshotInstalled {
                    ..
                })) => {
                    wrong = wrong.or(self.on_installed(world, node));
                }
                SimEventKind::Replica(Event::ReadServed {
                    staleness: None, ..
                }) => readers.push(node),
                _ => {}
            }
        }

        let running = world.nodes().iter().filter_map(|node| node.replica());
        running.for_each(|replica| self.follow(replica));
        wrong
            .or_else(|| {
                readers
                    .iter()
                    .find_map(|node| self.wrong_read(world, *node))
            })
            .or_else(|| self.misled_for_long(world))
    }

    fn wrong_read(&self, world: &World, node: NodeId) -> Option<String> {
        let replica = world.node(node).replica()?;
        let lacking = self.lacking_leader(world, replica)?;
        Some(format!("{node} answers a read, and {lacking}"))
    }

    fn misled_for_long(&mut self, world: &World) -> Option<String> {
        let now = world.now();
        if now.since(self.compared_at) < COMPARE_EVERY {
            return None;
        }
        self.compared_at = now;

        for node in world.nodes() {
            let id = node.id();
            let replica = node.replica();
            let leader = replica.and_then(|replica| leader_of(world, replica));
            self.compared += u64::from(leader.is_some_and(|leader| leader.id() != id));
            let lacking = replica.and_then(|replica| self.lacking_leader(world, replica));
            let Some(lacking) = lacking.filter(|_| world.not_ready(id).is_none()) else {
                self.misled_since.remove(&id);
                continue;
            };
            let lasting = now.since(*self.misled_since.get_or_insert_with(id, || now));
            if lasting > NOTICED_WITHIN {
                return Some(format!("{id} has been ready for {lasting}, and {lacking}"));
            }
        }
        None
    }

    /// Says which of a follower's applied entries its leader lacks, if any.
    fn lacking_leader(&self, world: &World, follower: &Replica) -> Option<String> {
        let leader = leader_of(world, follower)?;
        let last = leader.raft().log().last().index;
        let index = if follower.applied().index > last {
            last.next().0 as usize
        } else {
            let history = |replica: &Replica| self.applied.get(&replica.id());
            first_difference(history(follower)?, history(leader)?)?
        };
        Some(format!(
            "its leader {} lacks its entry {index}",
            leader.id()
        ))
    }

    fn on_installed(&mut self, world: &World, node: NodeId) -> Option<String> {
        let before = self.applied.remove(&node)?;
        let replica = world.node(node).replica()?;
        let after = self.by_digest.get(&replica.applied_digest())?;

        let index = first_difference(&before, after)?;
        Some(format!(
            "{node} gives up its committed entry {index} for a snapshot"
        ))
    }

    /// Extends the server's history to its applied index, or forgets it if the log lacks the
    /// entries.
    fn follow(&mut self, replica: &Replica) {
        let id = replica.id();
        let digest = replica.applied_digest();
        let applied = replica.applied().index;
        let before = self.applied.get(&id);
        if before.is_some_and(|history| history.len() as u64 == applied.0) {
            return;
        }

        let mut history = before
            .or(self.by_digest.get(&digest))
            .cloned()
            .unwrap_or_default();
        let new = replica
            .raft()
            .log()
            .range(Index(history.len() as u64), applied);
        history.extend(new.map(Fingerprint::of));

        if history.len() as u64 == applied.0 {
            self.by_digest.insert(digest, history.clone());
            self.applied.insert(id, history);
        } else {
            self.applied.remove(&id);
        }
    }

    /// Reports a server that still follows a leader with another history.
    pub(crate) fn unnoticed(&self, world: &World) -> Option<String> {
        let leader = world.leader()?;
        let running = world.nodes().iter().filter_map(|node| node.replica());
        let mut followers = running.filter(|replica| replica.raft().leader() == Some(leader));
        followers.find_map(|replica| {
            let lacking = self.lacking_leader(world, replica)?;
            Some(format!("{} runs, and {lacking}", replica.id()))
        })
    }
}

/// Returns the server that `follower` follows, if that still leads in the follower's term.
fn leader_of<'w>(world: &'w World, follower: &Replica) -> Option<&'w Replica> {
    let id = follower.raft().leader()?;
    let leader = world.node(id).replica()?;
    (leader.raft().leader() == Some(id) && leader.term() == follower.term()).then_some(leader)
}

fn first_difference(one: &History, other: &History) -> Option<usize> {
    let offset = one
        .iter()
        .zip(other.iter())
        .position(|(one, other)| one != other);
    offset.map(|offset| offset + 1)
}
