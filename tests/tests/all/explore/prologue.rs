//! States in which an exploration starts, reached by a few actions.

use super::cluster::{Action, Cluster, State};
use flotilla_core::raft::Message;
use flotilla_core::replica::Envelope;
use flotilla_core::types::NodeId;

pub fn nothing(_: &Cluster, _: &mut State) {}

/// Takes an action, and then finishes all disk writes.
fn act(cluster: &Cluster, state: &mut State, action: Action) {
    *state = cluster.after(state, &action);
    for node in (1..=cluster.nodes).map(NodeId) {
        while let Some(pending) = state.server(node).writes.first() {
            *state = cluster.after(state, &Action::Persist(node, pending.write.id.queue));
        }
    }
}

/// Delivers the messages that `wanted` accepts, and those that follow from them, until none is
/// left.
fn deliver(cluster: &Cluster, state: &mut State, wanted: impl Fn(&Envelope) -> bool) {
    let next = |state: &State| {
        let mut sent = state.network().iter();
        sent.find(|packet| wanted(&packet.envelope)).cloned()
    };
    while let Some(packet) = next(state) {
        act(cluster, state, Action::Deliver(packet));
    }
}

fn deliver_among(cluster: &Cluster, state: &mut State, nodes: &[NodeId]) {
    let among =
        |envelope: &Envelope| nodes.contains(&envelope.from) && nodes.contains(&envelope.to);
    deliver(cluster, state, among);
}

/// Elects `node` with these votes. Its first messages as the leader are still in flight.
fn elect(cluster: &Cluster, state: &mut State, node: NodeId, votes: &[NodeId]) {
    act(cluster, state, Action::Deadline(node));
    deliver(cluster, state, |envelope| match envelope.message {
        Message::VoteRequest(_) | Message::PreVoteRequest(_) => votes.contains(&envelope.to),
        Message::VoteResponse(_) | Message::PreVoteResponse(_) => true,
        _ => false,
    });
}

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const N3: NodeId = NodeId(3);

/// The first server led term 1 and the second leads term 2; each has an entry that no other server
/// has (Raft paper, figure 8, on three servers).
pub fn rivals(cluster: &Cluster, state: &mut State) {
    elect(cluster, state, N1, &[N3]);
    state.lose_messages();
    // Its first election fails: the third server's vote is given.
    elect(cluster, state, N2, &[]);
    state.lose_messages();
    elect(cluster, state, N2, &[N1, N3]);
    state.lose_messages();
}

/// The first server leads, and two entries are committed on the first two; the leader has
/// dropped one of them for a snapshot. The third server has nothing: an entry and the snapshot are
/// in flight to it.
pub fn third_lags(cluster: &Cluster, state: &mut State) {
    elect(cluster, state, N1, &[N2]);
    deliver_among(cluster, state, &[N1, N2]);
    act(cluster, state, Action::TakeSnapshot(N1));
    act(cluster, state, Action::Propose(N1));
    deliver_among(cluster, state, &[N1, N2]);
}

/// The first server leads, and all servers know it.
pub fn led(cluster: &Cluster, state: &mut State) {
    elect(cluster, state, N1, &cluster.voters);
    deliver(cluster, state, |_| true);
}

/// Like `led`, and the followers' responses to the first heartbeat are in flight.
pub fn confirmed_soon(cluster: &Cluster, state: &mut State) {
    led(cluster, state);
    let heartbeat_at = state.server(N1).replica.deadline();
    act(
        cluster,
        state,
        Action::TimePasses(heartbeat_at.expect("it leads")),
    );
    act(cluster, state, Action::Deadline(N1));
    deliver(cluster, state, |envelope| envelope.from == N1);
}

/// The first server leads, and a client's entry is committed on the first and the third. The second
/// has nothing but its vote; what the leader sent it is lost.
pub fn third_has_the_committed_entry(cluster: &Cluster, state: &mut State) {
    elect(cluster, state, N1, &[N2]);
    deliver_among(cluster, state, &[N1, N3]);
    act(cluster, state, Action::Propose(N1));
    deliver_among(cluster, state, &[N1, N3]);
    state.lose_messages();
}

/// The first server leads term 2, and doesn't know that the third has elected the second in term 3.
/// In flight are the first's heartbeats, and the third's acknowledgement of the first entry of
/// term 2.
pub fn two_leaders(cluster: &Cluster, state: &mut State) {
    led(cluster, state);
    // This write stores that the first entry is committed.
    act(cluster, state, Action::Propose(N1));
    deliver(cluster, state, |_| true);
    act(cluster, state, Action::Crash(N1));
    elect(cluster, state, N1, &[N2, N3]);
    deliver(cluster, state, |envelope| envelope.from == N1);
    elect(cluster, state, N2, &[N3]);
    state.lose_messages_of(N2);
    act(cluster, state, Action::Deadline(N1));
}

/// The third server has lost its disk and caught up. The entry that puts its vote on hold is in
/// flight from the first to the second.
pub fn third_is_on_hold(cluster: &Cluster, state: &mut State) {
    led(cluster, state);
    state.lost = Some(state.server(N3).clone().into());
    act(cluster, state, Action::LoseDisk(N3));
    act(cluster, state, Action::Deadline(N1));
    deliver_among(cluster, state, &[N1, N2]);
    deliver_among(cluster, state, &[N1, N3]);
}

/// Continues `third_is_on_hold` until the hold is committed. The entry that restores the vote is in
/// flight to both followers.
pub fn third_is_restored_soon(cluster: &Cluster, state: &mut State) {
    third_is_on_hold(cluster, state);
    deliver(cluster, state, |envelope| envelope.to == N2);
    deliver(cluster, state, |envelope| envelope.to == N1);
}
