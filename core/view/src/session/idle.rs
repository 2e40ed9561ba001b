//! Finds the reasons why a cluster is not idle yet, for `Session::run_until_idle`.

use flotilla_frame::model::MessageKind;
use flotilla_raft::Role;
use flotilla_replica::{ClientId, Replica};
use flotilla_sim::World;
use flotilla_types::{Index, NodeId};

/// A reason why the cluster is not idle.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Busy {
    NoLeader,
    Leaders(Vec<NodeId>),
    /// A member has not applied the whole log of the leader.
    Behind {
        node: NodeId,
        applied: Index,
        last: Index,
    },
    /// How many messages are in flight that may change something.
    Messages(u64),
    /// A server waits for its disk.
    Writing(NodeId),
    /// A client waits for an answer, or has more requests.
    Waiting(ClientId),
}

/// Lists the work that is still in progress. The list is empty when the cluster is idle.
pub(super) fn reasons(world: &World) -> Vec<Busy> {
    let running = || world.nodes().iter().filter_map(|node| node.replica());
    let mut busy = lagging_members(running().collect());

    // Don't count heartbeats, status requests and their answers: they never stop, and change
    // nothing once all logs agree.
    let messages = world.network().in_flight().filter(|message| {
        let routine_kinds = [
            MessageKind::Heartbeat,
            MessageKind::AppendResponse,
            MessageKind::Status,
            MessageKind::StatusResponse,
            MessageKind::Report,
            MessageKind::ReportResponse,
        ];
        !routine_kinds.contains(&message.payload.kind())
    });
    match messages.count() as u64 {
        0 => {}
        messages => busy.push(Busy::Messages(messages)),
    }

    let writing = running().filter(|replica| replica.writes_pending() > 0);
    busy.extend(writing.map(|replica| Busy::Writing(replica.id())));

    let waiting = world.clients().iter().filter(|client| {
        let draws_requests = client.has_workload() && !client.is_resting();
        draws_requests || client.in_flight() > 0 || client.queued() > 0
    });
    busy.extend(waiting.map(|client| Busy::Waiting(client.id())));
    busy
}

/// Lists the members that have not caught up with the leader, or reports that there is no single
/// leader.
fn lagging_members(running: Vec<&Replica>) -> Vec<Busy> {
    let leads = |replica: &&&Replica| matches!(replica.raft().role(), Role::Leader(_));
    let leaders: Vec<&Replica> = running.iter().filter(leads).copied().collect();
    let [leader] = leaders[..] else {
        return vec![match leaders[..] {
            [] => Busy::NoLeader,
            _ => Busy::Leaders(leaders.iter().map(|leader| leader.id()).collect()),
        }];
    };

    let last = leader.raft().log().last().index;
    let members = leader.raft().membership().members();
    let members = running
        .into_iter()
        .filter(|replica| members.contains(&replica.id()));
    members
        .filter(|replica| replica.applied().index < last)
        .map(|replica| Busy::Behind {
            node: replica.id(),
            applied: replica.applied().index,
            last,
        })
        .collect()
}
