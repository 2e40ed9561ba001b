//! Makes the data that the playground draws from the simulated world. It remembers nothing between
//! calls.

use super::stage::elections::is_given;
use super::{cache, disk, metrics, observed};
use crate::explain::cache::entry_text;
use crate::explain::membership::members;
use crate::explain::start_check;
use crate::explain::world::answered_text;
use crate::model::{
    ClientView, ClockView, CutView, EntryView, LeaseView, MembershipView, NodeDetail, NodeStatus,
    NodeView, PositionView, ProgressView, SnapshotProgressView, StartCheckView, StartView,
    StickinessView, TimerView, VotesView,
};
use flotilla_cache::StampedCommand;
use flotilla_raft::{
    Log, Membership, Payload as EntryPayload, Progress, ProgressState, Raft, Role, Standing,
};
use flotilla_replica::Replica;
use flotilla_replica::monitoring::RoleKind;
use flotilla_sim::{Client, Clock, Node, Status, StoredState, World};
use flotilla_types::{Index, Instant, NodeId, Position};

/// How many of the newest entries a server's details list. The rest are only counted.
const MAX_ENTRIES: usize = 200;

pub fn node(world: &World, node: &Node) -> NodeView {
    let failure = match node.status() {
        Status::Failed(failure) => Some(failure.to_string()),
        Status::Up(_) | Status::Down | Status::Observed => None,
    };
    match (node.replica(), node.observed()) {
        (Some(replica), _) => running(world, node, replica),
        (None, Some(server)) => observed::node(node, server),
        (None, None) => down(node, failure),
    }
}

/// Returns the view of a server of which nothing is known.
pub fn empty_node(id: u32) -> NodeView {
    NodeView {
        id,
        status: NodeStatus::Down,
        failure: None,
        role: RoleKind::Follower,
        standing: Standing::NonMember,
        incarnation: 1,
        membership: MembershipView::default(),
        clock: ClockView {
            drift_ppm: 0,
            changed_at: 0,
            ahead: 0,
        },
        term: 0,
        voted_for: None,
        leader: None,
        first: 1,
        last: 0,
        last_term: 0,
        recent_terms: Vec::new(),
        durable: 0,
        commit: 0,
        applied: 0,
        snapshot: None,
        timer: None,
        votes: None,
        lease: None,
        stickiness: None,
        handing_over_to: None,
        shutting_down: false,
        start_check: None,
        progress: Vec::new(),
        keys: 0,
        writes_pending: 0,
        paused: false,
        slowness: 1,
        waiting: 0,
        alerts: Vec::new(),
    }
}

/// Describes a server that is down, by the state that a restart would find on its disk.
fn down(node: &Node, failure: Option<String>) -> NodeView {
    let nothing = StoredState::default();
    let stored = node.device().stored().unwrap_or(&nothing);
    let last = stored.last();
    let covers = stored.snapshot.unwrap_or(Position::ZERO);
    let hidden = stored.entries.len().saturating_sub(RECENT_TERMS as usize);
    let recent = stored.entries[hidden..].iter();

    NodeView {
        status: match failure {
            Some(_) => NodeStatus::Failed,
            None if node.is_unrecorded() => NodeStatus::Unrecorded,
            None => NodeStatus::Down,
        },
        failure,
        clock: clock(node.clock()),
        term: stored.term.0,
        voted_for: stored.vote.map(|node| node.0),
        first: covers.index.next().0,
        last: last.index.0,
        last_term: last.term.0,
        recent_terms: recent.map(|entry| entry.term.0).collect(),
        durable: last.index.0,
        commit: stored.commit.0,
        snapshot: stored.snapshot.map(position),
        slowness: node.input_queue().slowness(),
        ..empty_node(node.id().0)
    }
}

fn running(world: &World, node: &Node, replica: &Replica) -> NodeView {
    let raft = replica.raft();
    // A server's timers are readings of its own clock. Convert them to simulated time.
    let shown_at = |reading: Instant| node.clock().when(reading).0;
    let is_timer_running = !world.are_timers_held() || node.is_timeout_ordered();
    let timer = if is_timer_running {
        raft.election_timer()
    } else {
        None
    };
    let last = raft.log().last();

    NodeView {
        id: node.id().0,
        status: NodeStatus::Up,
        failure: None,
        role: RoleKind::of(raft.role()),
        incarnation: raft.incarnation().0,
        standing: raft.standing(),
        membership: membership(raft),
        clock: clock(node.clock()),
        term: raft.term().0,
        voted_for: raft.vote().map(|node| node.0),
        leader: raft.leader().map(|node| node.0),
        first: raft.log().first().0,
        last: last.index.0,
        last_term: last.term.0,
        recent_terms: recent_terms(raft.log()),
        durable: stored_last(raft).0,
        commit: raft.commit().0,
        applied: replica.applied().index.0,
        snapshot: raft.snapshot().map(|snapshot| position(snapshot.covers)),
        timer: timer.map(|timer| TimerView {
            set_at: shown_at(timer.set_at),
            fires_at: shown_at(timer.fires_at),
        }),
        votes: votes(raft),
        lease: raft.lease_until().map(|until| LeaseView {
            until: shown_at(until),
            length: shown_at(until) - shown_at(until - replica.config().raft.lease()),
        }),
        stickiness: raft.sticks_until().map(|until| StickinessView {
            until: shown_at(until),
        }),
        handing_over_to: raft.handing_over_to().map(|node| node.0),
        shutting_down: replica.is_shutting_down(),
        start_check: start_check::state(node.id(), raft).map(|sentence| StartCheckView {
            awaits_reports: raft.awaits_reports(),
            sentence,
        }),
        progress: progress(raft),
        keys: replica.cache().len() as u64,
        writes_pending: replica.writes_pending(),
        paused: node.input_queue().is_paused(),
        slowness: node.input_queue().slowness(),
        waiting: node.input_queue().waiting() as u64,
        alerts: metrics::alerts(world, node),
    }
}

/// Returns the last index to show as stored. This includes the entries found on the disk at the
/// start, which Raft counts only once the repairs of that start are durable.
pub fn stored_last(raft: &Raft) -> Index {
    if raft.is_unsynced() {
        raft.log().last().index
    } else {
        raft.durable_last()
    }
}

/// The playground compares logs side by side over this many entries.
const RECENT_TERMS: u64 = 48;

pub(super) fn recent_terms(log: &Log) -> Vec<u64> {
    let last = log.last().index;
    let after = Index(last.0.saturating_sub(RECENT_TERMS));
    log.range(after, last)
        .map(|entry| entry.position.term.0)
        .collect()
}

fn position(position: Position) -> PositionView {
    PositionView {
        index: position.index.0,
        term: position.term.0,
    }
}

fn votes(raft: &Raft) -> Option<VotesView> {
    let votes = match raft.role() {
        Role::PreCandidate(asking) => &asking.votes,
        Role::Candidate(candidate) => &candidate.votes,
        Role::Follower(_) | Role::Leader(_) => return None,
    };
    let own_vote = (raft.id(), true);
    // Show the server's own vote at once, although Raft counts it only after it is stored.
    let is_counted = votes.iter().any(|(node, _)| *node == raft.id());
    let own_vote = (!is_counted).then_some(&own_vote);

    let voters = |answer: bool| {
        let votes = votes.iter().chain(own_vote);
        let votes = votes.filter(|(_, granted)| *granted == answer);
        votes.map(|(node, _)| node.0).collect()
    };
    Some(VotesView {
        granted: voters(true),
        refused: voters(false),
        needed: raft.membership().quorum().min_size() as u64,
    })
}

fn membership(raft: &Raft) -> MembershipView {
    MembershipView {
        index: raft.membership_index().0,
        committed: raft.membership_index() <= raft.commit(),
        votes_on_hold: ids(&raft.votes_on_hold()),
        ..members_view(raft.membership())
    }
}

fn ids(nodes: &[NodeId]) -> Vec<u32> {
    nodes.iter().map(|node| node.0).collect()
}

pub(super) fn members_view(membership: &Membership) -> MembershipView {
    MembershipView {
        committed: true,
        voters: ids(&membership.voters),
        outgoing: ids(&membership.outgoing),
        learners: ids(&membership.learners),
        next_voters: membership.wanted.as_ref().map(|wanted| ids(&wanted.voters)),
        retired: ids(&membership.retired),
        ..MembershipView::default()
    }
}

fn clock(clock: &Clock) -> ClockView {
    ClockView {
        drift_ppm: clock.drift_ppm(),
        changed_at: clock.changed_at().0,
        ahead: clock.ahead(),
    }
}

fn progress(raft: &Raft) -> Vec<ProgressView> {
    let Role::Leader(leader) = raft.role() else {
        return Vec::new();
    };
    leader.progress.iter().map(progress_view).collect()
}

fn progress_view(progress: &Progress) -> ProgressView {
    let (state, snapshot) = match &progress.state {
        ProgressState::Probe { .. } => ("probe", None),
        ProgressState::Replicate { .. } => ("replicate", None),
        ProgressState::Snapshot(transfer) => {
            let view = SnapshotProgressView {
                acknowledged: transfer.acknowledged,
                sent: transfer.sent,
                total: transfer.total,
            };
            ("snapshot", Some(view))
        }
    };
    ProgressView {
        node: progress.node.0,
        state: state.into(),
        answered: progress.has_answered(),
        matched: progress.matched.0,
        next: progress.next.0,
        inflight: progress.inflight() as u64,
        departing: progress.removed_at.is_some(),
        snapshot,
    }
}

/// Describes a client. `last_target` is the server that it asked last.
pub fn client(client: &Client, last_target: Option<NodeId>) -> ClientView {
    let current = client.current();
    let reads_from = current.and_then(|(operation, _)| operation.read()?.0);
    let last = client.last_answer();
    ClientView {
        id: client.id().0,
        session: client.session().map(|session| session.0),
        current: current.map(|(operation, _)| operation.to_string()),
        reads_from: reads_from.map(|node| node.0),
        attempts: current.map_or(0, |(_, attempts)| attempts),
        queued: client.queued() as u64,
        answered: client.answers().all,
        last_answer: last.map(|last| format!("{}: {}", last.operation, answered_text(last))),
        target: last_target.unwrap_or_else(|| client.target()).0,
        in_flight: client.in_flight() as u64,
        hits: client.hits(),
        misses: client.misses(),
        has_workload: client.has_workload(),
        paused: client.paused_until().is_some(),
    }
}

pub fn cuts(world: &World) -> Vec<CutView> {
    world
        .network()
        .cuts()
        .map(|(from, to)| CutView {
            from: from.0,
            to: to.0,
        })
        .collect()
}

pub fn node_detail(world: &World, node: &Node, now: Instant, start: StartView) -> NodeDetail {
    let (log, log_hidden) = log(world, node).unwrap_or_default();
    NodeDetail {
        id: node.id().0,
        log,
        log_hidden,
        cache: cache::cache(node),
        disk: disk::disk(node),
        saved_disks: disk::saved_disks(world),
        start,
        metrics: node.replica().map_or(Vec::new(), |replica| {
            let local_now = node.clock().at(now);
            metrics::groups(&replica.metrics(local_now))
        }),
    }
}

/// Returns the newest entries of a running server's log, and the number of older ones.
pub fn log(world: &World, node: &Node) -> Option<(Vec<EntryView>, u64)> {
    let server = node.state()?;
    let base = server.log.base().index;
    let last = server.log.last().index;
    let stored = node
        .replica()
        .map_or(last, |replica| stored_last(replica.raft()));
    let after = Index(last.0.saturating_sub(MAX_ENTRIES as u64)).max(base);

    let entries = server.log.range(after, last).map(|entry| {
        let index = entry.position.index;
        EntryView {
            index: index.0,
            term: entry.position.term.0,
            text: match &entry.payload {
                _ if is_given(world, entry.position) => "from the given logs".into(),
                EntryPayload::Noop => "empty: it starts the term".into(),
                EntryPayload::Membership(membership) => format!("members: {}", members(membership)),
                EntryPayload::Command(bytes) => match StampedCommand::decode(bytes) {
                    Ok(stamped) => entry_text(&stamped),
                    Err(error) => error.to_string(),
                },
            },
            durable: index <= stored,
            committed: index <= server.commit,
            applied: index <= server.applied.index,
        }
    });
    Some((entries.collect(), after.since(base)))
}

#[cfg(test)]
mod tests {
    use crate::model::{NodeStatus, NodeView};
    use flotilla_sim::{Scenario, World};
    use flotilla_types::{Instant, with_header};
    use std::sync::Arc;

    const SCENARIO: &str = with_header!(
        "name = \"x\"\nend = \"9s\"\nnodes = 1\n\
        actions = [\n\
          { at = \"1s\", do = \"put\", client = 1, key = \"a\", value = \"b\" },\n\
          { at = \"2800ms\", do = \"put\", client = 1, key = \"a\", value = \"c\" },\n\
          { at = \"3s\", do = \"kill\", node = 1 },\n\
          { at = \"4s\", do = \"crash\", node = 1 },\n\
          { at = \"5s\", do = \"wipe_disk\", node = 1 },\n\
          { at = \"6s\", do = \"restart\", node = 1 },\n\
        ]\n"
    );

    /// Returns what is on disk as the playground gets it.
    fn log(world: &mut World, ms: u64) -> (NodeView, [u64; 6], Vec<u64>) {
        while world
            .next_time()
            .is_some_and(|next| next <= Instant(ms * 1_000))
        {
            world.step();
        }
        let view = super::node(world, &world.nodes()[0]);
        let NodeView {
            term,
            first,
            last,
            last_term,
            durable,
            commit,
            ..
        } = view;
        let log = [term, first, last, last_term, durable, commit];
        let terms = view.recent_terms.clone();
        (view, log, terms)
    }

    #[test]
    fn a_server_that_is_down_shows_what_its_disk_has() {
        let scenario = Scenario::parse(SCENARIO).expect("a scenario");
        let mut world = World::new(Arc::new(scenario));
        let (running, log_in_memory, terms) = log(&mut world, 2_900);
        assert_eq!(log_in_memory, [1, 1, 4, 1, 4, 4]);

        // The commit index is stored with the next write, or after some idle time.
        let stored = [1, 1, 4, 1, 4, 3];
        for ms in [3_100, 4_100] {
            let (down, found, found_terms) = log(&mut world, ms);
            assert_eq!((found, &found_terms), (stored, &terms), "{ms} ms");
            assert_eq!(down.voted_for, running.voted_for);
            assert_eq!((down.applied, down.keys), (0, 0), "it was in memory");
            assert!(matches!(down.status, NodeStatus::Down));
        }

        let (_, wiped, terms) = log(&mut world, 5_100);
        assert_eq!((wiped, terms.len()), ([0, 1, 0, 0, 0, 0], 0));
    }
}
