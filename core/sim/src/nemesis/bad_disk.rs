//! Stages the loss of data that a server can't see on its own disk: an old copy, or a damaged end
//! of the log. Random faults would hardly ever give it the past and the company that make it
//! dangerous.
//!
//! The voters get three roles. One or two have the **bad** disks. So many others **lag** that they
//! are a majority together with those. The rest are **witnesses**, which keep what the bad disks
//! lose. [`Stage`] lists what happens to them.

use super::{faults, pick, requests};
use crate::network::Payload;
use crate::node::Node;
use crate::scenario::{Action, Operation, ReadPath};
use crate::world::World;
use flotilla_raft::{Message, Raft, Standing};
use flotilla_storage::{is_stop_record, segment_sequence};
use flotilla_types::{Duration, Index, Instant, NodeId, Rng, Term};

/// How long a stage waits for its moment, beside the wait of a server that starts.
const PATIENCE: Duration = Duration::millis(1_500);

/// How many writes precede a witness's snapshot. It must drop some of them from the log.
const COMPACTED_WRITES: u64 = 20;

/// How much may go wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Limits {
    /// One disk is bad, and the witnesses report to it in time. No write may be lost.
    OneDisk,
    /// One or two disks are bad, and the witnesses return to a leader that has other entries.
    Any,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Damage {
    OldCopy,
    /// The end of the log is cut off, or has a flipped bit.
    Tail,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// A spare server is to replace a witness, and the bad disks may not know it yet.
    Joining,
    /// The disks are copied, and the change of members goes on.
    Replacing,
    /// The disks are copied, and the laggers are gone. A witness may be taking over.
    Electing,
    /// Clients write what the bad disks will forget.
    Writing,
    /// The witnesses take snapshots.
    Compacting,
    /// The witnesses are gone, and the bad servers stop.
    Stopping,
    /// The bad servers run again with the laggers, but without the witnesses.
    Forgetting,
    /// The witnesses are back.
    Meeting,
    /// All links work, until the bad servers have caught up.
    Recovering,
    Over,
}

/// When the witnesses return to a leader of another history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Return {
    /// As soon as it has committed an entry, in a term that a witness has led before. Its appends
    /// to that witness are lost, while clients read there.
    ToNewLeader,
    /// When its uncommitted entries reach as far as a witness's snapshot, and it hears only them.
    AsOnlyFollowers,
    Late,
}

#[derive(Clone, Debug)]
pub(super) struct BadDisks {
    limits: Limits,
    damage: Damage,
    bad: Vec<NodeId>,
    laggers: Vec<NodeId>,
    witnesses: Vec<NodeId>,
    /// Whether the others can't dial the first bad server after its start.
    is_undialable: bool,
    excludes_other_faults: bool,
    stops_gracefully: bool,
    /// Whether an operator takes the bad disk for a new one, and runs `init` on it instead.
    is_initialized: bool,
    returns: Return,
    stage: Stage,
    /// When the stage's time is up.
    until: Instant,
    /// The newest term that a bad server or a lagger had when the disks were copied.
    copied_term: Term,
    /// The end of the longest log, and of a witness's snapshot, when the witnesses left.
    last: Index,
    compacted: Index,
    /// When a client next reads at a witness.
    next_read: Instant,
}

impl BadDisks {
    /// Draws the roles, and returns the first actions. `None` if the cluster is not ready for them.
    /// None of the `victims` of other faults becomes a voter.
    pub(super) fn begin(
        limits: Limits,
        damage: Damage,
        victims: &[NodeId],
        world: &World,
        rng: &mut Rng,
    ) -> Option<(BadDisks, Vec<Action>)> {
        // A copy from before the founding would begin another cluster.
        let leader = world.leader()?;
        let members = raft(world, leader)?.membership();
        let mut voters = members.voters.clone();
        if voters.len() < 3 {
            return None;
        }

        // A server that has lost its data, or has never had any, would be a second bad disk.
        let are_whole =
            are_founded(world, &voters) && raft(world, leader)?.votes_on_hold().is_empty();
        if limits == Limits::OneDisk && !are_whole {
            return None;
        }

        let compacts_soon = world.scenario().server.raft.trailing_entries < COMPACTED_WRITES;
        let returns = match limits {
            Limits::OneDisk => Return::Late,
            Limits::Any if compacts_soon && rng.chance(500_000) => Return::AsOnlyFollowers,
            Limits::Any => pick(rng, &[Return::ToNewLeader, Return::Late])?,
        };
        let first = match returns {
            Return::ToNewLeader => voters.iter().position(|voter| *voter == leader)?,
            _ => rng.below(voters.len() as u64) as usize,
        };
        voters.rotate_left(first);
        let witnesses = voters.split_off(voters.len() / 2 + 1);
        let has_two = limits == Limits::Any && rng.chance(700_000);
        let laggers = voters.split_off(if has_two { 2 } else { 1 });
        let bad = voters;
        if !are_founded(world, &bad) {
            return None;
        }

        let mut actions = Vec::new();
        let excludes_other_faults = limits == Limits::OneDisk || rng.chance(500_000);
        if excludes_other_faults {
            actions = faults::undo_everything(world);
            actions.retain(|action| match action {
                // Without writes, a read index stays among the witness's few entries of its term.
                Action::StopWorkload { .. } => returns == Return::ToNewLeader,
                Action::Restart { node } => !laggers.contains(node),
                _ => true,
            });
        }

        let mut disks = BadDisks {
            limits,
            damage,
            is_undialable: rng.chance(300_000),
            excludes_other_faults,
            stops_gracefully: rng.chance(500_000),
            is_initialized: limits == Limits::OneDisk && rng.chance(100_000),
            returns,
            stage: Stage::Joining,
            until: world.now(),
            copied_term: Term::ZERO,
            last: Index::ZERO,
            compacted: Index::ZERO,
            next_read: Instant::ZERO,
            bad,
            laggers,
            witnesses,
        };

        let mut spares = world.nodes().iter().map(Node::id).filter(|node| {
            !members.is_voter(*node) && !members.retired.contains(node) && !victims.contains(node)
        });
        let may_replace = returns == Return::Late && excludes_other_faults;
        match spares.next().filter(|_| may_replace && rng.chance(700_000)) {
            Some(spare) => actions.push(disks.replace_witness(spare, world, rng)),
            None => {
                actions.extend(disks.copy());
                actions.extend(disks.lose_laggers(world, rng));
            }
        }
        Some((disks, actions))
    }

    /// Orders a spare server to replace a witness. The disks are copied before the bad servers know
    /// of that, or when they list the new server as a learner.
    fn replace_witness(&mut self, spare: NodeId, world: &World, rng: &mut Rng) -> Action {
        self.witnesses[0] = spare;
        let patience = PATIENCE.times(rng.below(2));
        self.enter(Stage::Joining, world, patience);
        Action::ChangeMembership {
            voters: self.voters(),
            learners: Vec::new(),
        }
    }

    fn voters(&self) -> Vec<NodeId> {
        let mut voters = [&self.bad[..], &self.laggers, &self.witnesses].concat();
        voters.sort();
        voters
    }

    fn copy(&self) -> Vec<Action> {
        let copied = self.bad.iter().filter(|_| self.damage == Damage::OldCopy);
        Vec::from_iter(copied.map(|&node| Action::KeepImage {
            node,
            image: image(node),
        }))
    }

    /// Takes the laggers away, and may let a witness take over.
    fn lose_laggers(&mut self, world: &World, rng: &mut Rng) -> Vec<Action> {
        let leader = world.leader();
        let has_leader = |nodes: &[NodeId]| leader.is_some_and(|leader| nodes.contains(&leader));

        // A leader that is paused believes that it still leads when it resumes.
        let mut actions = Vec::new();
        for &node in &self.laggers {
            actions.extend(leave(world, node, Some(node) == leader));
        }
        let transfers = match self.returns {
            Return::ToNewLeader => true,
            Return::AsOnlyFollowers => false,
            Return::Late => has_leader(&self.bad) && rng.chance(600_000),
        };
        let to = self.witnesses.first().copied();
        actions.extend(transfers.then_some(Action::TransferLeadership { to }));

        let is_election_due = transfers || has_leader(&self.laggers);
        self.copied_term =
            (leader.and_then(|leader| raft(world, leader))).map_or_default(Raft::term);
        self.enter(
            Stage::Electing,
            world,
            PATIENCE.times(is_election_due.into()),
        );
        actions
    }

    pub(super) fn is_over(&self) -> bool {
        self.stage == Stage::Over
    }

    /// Tells whether other faults are undone first, and then wait. They could keep a witness from
    /// reporting or from being elected, and often spoil the stages.
    pub(super) fn excludes_other_faults(&self) -> bool {
        self.excludes_other_faults
    }

    /// Returns the actions that are due after the latest step.
    pub(super) fn advance(&mut self, world: &World, rng: &mut Rng) -> Vec<Action> {
        let is_due = world.now() >= self.until;
        let leader = world.leader().and_then(|leader| raft(world, leader));
        match self.stage {
            Stage::Joining => {
                let standing = |raft: &Raft| raft.membership().standing(self.witnesses[0]);
                let is_known = raft(world, self.bad[0])
                    .is_some_and(|raft| standing(raft) != Standing::NonMember);
                if is_known || is_due {
                    self.enter(Stage::Replacing, world, PATIENCE);
                    return self.copy();
                }
            }
            Stage::Replacing if leader.is_some_and(|leader| self.has_replaced(leader)) => {
                return self.lose_laggers(world, rng);
            }
            // The roles depend on the voters.
            Stage::Replacing if is_due => self.stage = Stage::Over,
            Stage::Electing => {
                let is_elected = leader.is_some_and(|raft| raft.term() > self.copied_term);
                if is_elected || is_due {
                    return self.write(world, rng);
                }
            }
            Stage::Writing if is_due => {
                self.enter(Stage::Compacting, world, Duration::millis(150));
                if self.returns == Return::AsOnlyFollowers {
                    let running = self
                        .witnesses
                        .iter()
                        .filter(|node| is_running(world, **node));
                    return Vec::from_iter(running.map(|&node| Action::TakeSnapshot { node }));
                }
            }
            Stage::Compacting if is_due && !self.is_compacting(world) => {
                return self.stop(world, rng);
            }
            Stage::Stopping if is_due || !self.bad.iter().any(|node| is_running(world, *node)) => {
                return self.forget(world, rng);
            }
            Stage::Forgetting if is_due || self.is_moment_to_return(leader) => {
                return self.meet(world, leader, rng);
            }
            Stage::Meeting if is_due => {
                self.enter(Stage::Recovering, world, Duration::ZERO);
                return self.heal(world);
            }
            Stage::Meeting if self.returns == Return::ToNewLeader => {
                return self.read_before_repair(world, rng);
            }
            Stage::Recovering
                if self.limits == Limits::Any || self.has_recovered(world, leader) =>
            {
                self.stage = Stage::Over;
                let node = self.bad[0];
                return Vec::from_iter(self.is_undialable.then_some(Action::AllowDialing { node }));
            }
            Stage::Recovering if is_due => {
                self.enter(Stage::Recovering, world, Duration::millis(500));
                return Vec::from_iter(writes(world, 3, rng));
            }
            _ => {}
        }
        Vec::new()
    }

    fn enter(&mut self, stage: Stage, world: &World, lasts: Duration) {
        self.stage = stage;
        self.until = world.now() + lasts;
    }

    /// Tells whether the leader has committed the change of members, and is one of the new voters.
    fn has_replaced(&self, leader: &Raft) -> bool {
        let members = leader.membership();
        members.all_voters() == self.voters()
            && members.is_voter(leader.id())
            && leader.membership_index() <= leader.commit()
    }

    /// Undoes all cuts. A server that can't be dialed stays so.
    fn heal(&self, world: &World) -> Vec<Action> {
        let has_cuts = world.network().cuts().next().is_some();
        let node = self.bad[0];
        let blocked = self.is_undialable.then_some(Action::BlockDialing { node });
        Vec::from_iter(
            has_cuts
                .then_some(Action::Heal {})
                .into_iter()
                .chain(blocked),
        )
    }

    /// Lets clients write, or cuts off the witness that has just been elected, so that it commits
    /// nothing in its term.
    fn write(&mut self, world: &World, rng: &mut Rng) -> Vec<Action> {
        let (millis, keys) = match self.returns {
            Return::ToNewLeader => {
                self.enter(Stage::Writing, world, Duration::ZERO);
                let leader = world.leader().filter(|node| self.witnesses.contains(node));
                return Vec::from_iter(leader.map(|node| Action::Isolate { node }));
            }
            Return::AsOnlyFollowers => (900, COMPACTED_WRITES),
            Return::Late => (rng.between(50, 900), rng.between(2, 20)),
        };
        self.enter(Stage::Writing, world, Duration::millis(millis));
        Vec::from_iter(writes(world, keys, rng))
    }

    /// Tells whether a witness is still storing a snapshot, which would move the start of its log.
    fn is_compacting(&self, world: &World) -> bool {
        let mut running = (self.witnesses.iter()).filter_map(|node| world.node(*node).replica());
        self.returns == Return::AsOnlyFollowers
            && world.now() < self.until + PATIENCE
            && running.any(|witness| witness.is_writing_snapshot())
    }

    /// Takes the witnesses away, and stops the bad servers.
    fn stop(&mut self, world: &World, rng: &mut Rng) -> Vec<Action> {
        self.enter(Stage::Stopping, world, PATIENCE);
        let running = world
            .nodes()
            .iter()
            .filter_map(|node| raft(world, node.id()));
        self.last = running
            .map(|raft| raft.log().last().index)
            .max()
            .unwrap_or_default();
        let witnesses = self.witnesses.iter().filter_map(|node| raft(world, *node));
        self.compacted = witnesses
            .map(|raft| raft.log().base().index)
            .max()
            .unwrap_or_default();

        let mut actions = Vec::new();
        // A server that starts ignores its leader at first, and a paused one doesn't.
        let pauses = self.returns == Return::AsOnlyFollowers || rng.chance(300_000);
        for &node in &self.witnesses {
            actions.extend(leave(world, node, pauses));
        }
        let running = self.bad.iter().filter(|node| is_running(world, **node));
        actions.extend(running.map(|&node| {
            if self.stops_gracefully {
                Action::ShutDown { node }
            } else {
                Action::crash(node)
            }
        }));
        actions
    }

    /// Damages the disks, and starts their servers and the laggers.
    fn forget(&mut self, world: &World, rng: &mut Rng) -> Vec<Action> {
        let mut actions = Vec::new();
        let mut is_noticed =
            self.damage == Damage::Tail && self.stops_gracefully && !self.is_initialized;
        for &node in &self.bad {
            if is_running(world, node) {
                actions.push(Action::crash(node));
                is_noticed = false;
            }
            let disk = world.node(node).device().disk();
            is_noticed &= disk.files().any(|file| is_stop_record(&file.info.name));
            actions.extend(match self.damage {
                _ if self.is_initialized => Some(Action::Init { node }),
                Damage::OldCopy => Some(Action::RestoreImage {
                    node,
                    image: image(node),
                }),
                Damage::Tail => damage_tail(world, node, rng),
            });
        }

        if self.limits == Limits::OneDisk && rng.chance(150_000) {
            actions.extend(longer_timeouts(world, &self.witnesses, rng));
        }
        actions.extend(self.heal(world));
        let majority = [&self.bad[..], &self.laggers].concat();
        let groups = vec![majority, self.witnesses.clone()];
        actions.push(Action::Partition { groups });
        actions.extend(self.bad.iter().map(|&node| Action::Restart { node }));
        actions.extend(
            self.laggers
                .iter()
                .filter_map(|node| come_back(world, *node)),
        );

        let wait = world.scenario().server.raft.start_wait();
        let absence = match self.limits {
            Limits::Any => {
                if self.returns != Return::ToNewLeader {
                    actions.extend(writes(world, 30, rng));
                }
                wait + PATIENCE
            }
            // A server that can tell that it has lost data has no vote, however late they are.
            Limits::OneDisk if is_noticed => Duration(rng.below(2 * wait.0)),
            Limits::OneDisk if rng.chance(500_000) => Duration::ZERO,
            Limits::OneDisk => Duration(rng.below(wait.0 / 2)),
        };
        self.enter(Stage::Forgetting, world, absence);
        actions
    }

    fn is_moment_to_return(&self, leader: Option<&Raft>) -> bool {
        let leader = leader.filter(|leader| !self.witnesses.contains(&leader.id()));
        let Some(leader) = leader.filter(|_| self.limits == Limits::Any) else {
            return false;
        };
        let last = leader.log().last();
        match self.returns {
            Return::ToNewLeader => leader.log().term_at(leader.commit()) == Some(leader.term()),
            Return::AsOnlyFollowers => last.index >= self.compacted,
            Return::Late => last.index > self.last,
        }
    }

    /// Brings the witnesses back. Some links stay cut for a while.
    fn meet(&mut self, world: &World, leader: Option<&Raft>, rng: &mut Rng) -> Vec<Action> {
        let lasts = Duration::millis(rng.between(200, 900));
        self.enter(Stage::Meeting, world, lasts);

        let mut actions = self.heal(world);
        match (self.limits, leader.map(Raft::id)) {
            // The laggers don't learn the witnesses' term.
            (Limits::OneDisk, _) if rng.chance(500_000) => {
                let groups = vec![self.laggers.clone(), self.witnesses.clone()];
                actions.push(Action::Partition { groups });
            }
            (Limits::Any, Some(leader)) if self.returns == Return::AsOnlyFollowers => {
                let mut others = [&self.bad[..], &self.laggers].concat();
                others.retain(|node| *node != leader);
                let groups = vec![vec![leader], others];
                actions.push(Action::Partition { groups });
            }
            _ => {}
        }
        actions.extend(
            self.witnesses
                .iter()
                .filter_map(|node| come_back(world, *node)),
        );
        actions
    }

    /// Drops the appends that would replace a witness's entries, and lets clients read there.
    fn read_before_repair(&mut self, world: &World, rng: &mut Rng) -> Vec<Action> {
        let Some(&witness) = self.witnesses.first() else {
            return Vec::new();
        };
        let repairs = world.network().in_flight().filter(|sent| {
            matches!(&sent.payload, Payload::Peer(envelope) if envelope.to == witness
                && has_entries(&envelope.message))
        });
        let mut actions = Vec::from_iter(repairs.map(|sent| Action::Drop {
            message: sent.name(),
        }));

        if self.next_read <= world.now() {
            self.next_read = world.now() + Duration::millis(40);
            let read = Operation::Get {
                key: "old1".into(),
                node: Some(witness),
                path: ReadPath::Quorum,
            };
            let client = requests::client_without_queue(world, rng);
            actions.extend(client.map(|client| read.asked_by(client)));
        }
        actions
    }

    /// Tells whether the bad servers have all that they may have lost, and their votes are restored
    /// for good.
    fn has_recovered(&self, world: &World, leader: Option<&Raft>) -> bool {
        self.bad.iter().all(|&node| {
            let (Some(leader), Some(raft)) = (leader, raft(world, node)) else {
                return false;
            };
            let incarnation = raft.incarnation();
            let address = flotilla_types::Address { node, incarnation };
            raft.commit().min(raft.durable_last()) > self.last
                && leader.membership().counts(address)
                && leader.membership_index() <= leader.commit()
        })
    }
}

fn raft(world: &World, node: NodeId) -> Option<&Raft> {
    Some(world.node(node).replica()?.raft())
}

fn is_running(world: &World, node: NodeId) -> bool {
    raft(world, node).is_some()
}

fn has_entries(message: &Message) -> bool {
    matches!(message, Message::AppendRequest(append) if !append.entries.is_empty())
}

fn image(node: NodeId) -> String {
    format!("old-{node}")
}

fn are_founded(world: &World, nodes: &[NodeId]) -> bool {
    let founding = |node: &NodeId| world.member(*node)?.founding();
    nodes.iter().all(|node| founding(node).is_some())
}

/// Gives these servers longer election timeouts for their next start. The longest outlast several
/// waits of the other servers.
fn longer_timeouts(world: &World, nodes: &[NodeId], rng: &mut Rng) -> Vec<Action> {
    let usual = world.scenario().server.raft.election_timeout_min;
    let timeout = usual.times(pick(rng, &[4, 12, 40]).unwrap_or(1));
    Vec::from_iter(nodes.iter().map(|&node| Action::EditSetting {
        node,
        name: "raft.election_timeout".into(),
        value: timeout.to_string(),
    }))
}

/// Crashes a server, or `pauses` it and keeps all messages from it.
fn leave(world: &World, node: NodeId, pauses: bool) -> Vec<Action> {
    match is_running(world, node) {
        false => Vec::new(),
        true if pauses => vec![Action::Pause { node }, Action::Isolate { node }],
        true => vec![Action::crash(node)],
    }
}

fn come_back(world: &World, node: NodeId) -> Option<Action> {
    if !is_running(world, node) {
        return Some(Action::Restart { node });
    }
    let is_paused = world.node(node).input_queue().is_paused();
    is_paused.then_some(Action::Resume { node })
}

fn writes(world: &World, keys: u64, rng: &mut Rng) -> Option<Action> {
    Some(Action::Write {
        client: requests::client_without_queue(world, rng)?,
        keys,
        prefix: "old".into(),
        first: 1,
    })
}

/// Cuts up to 4 KiB off the log's last segment, or flips a bit in its last write.
fn damage_tail(world: &World, node: NodeId, rng: &mut Rng) -> Option<Action> {
    let files = world.node(node).device().disk().files();
    let segments = files.filter(|file| segment_sequence(&file.info.name).is_some());
    let last = segments.max_by_key(|file| segment_sequence(&file.info.name))?;
    let (file, len) = (last.info.name, last.synced);
    if last.last_append < len && rng.chance(250_000) {
        return Some(Action::Corrupt {
            node,
            file,
            offset: rng.between(last.last_append, len - 1),
            bit: rng.below(8) as u8,
        });
    }
    let bytes = (len > 0).then(|| rng.between(1, len.min(4_096)))?;
    Some(Action::Tear { node, file, bytes })
}
