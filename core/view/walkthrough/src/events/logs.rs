//! Makes the drafts in which a follower's log comes to match the leader's, by entries or by a
//! snapshot. Their numbers come from the real logs, because a leader only guesses what a follower
//! has.

use crate::Moment;
use crate::fact::{Content, Entries, Fact, Message};
use crate::moment::compacted_next;
use crate::step_draft::{Rank, StepDraft};
use flotilla_frame::cluster::connectivity::are_linked;
use flotilla_raft::{AppendRefusal, Event, Message as RaftMessage};
use flotilla_replica::monitoring::RoleKind;
use flotilla_sim::{Address, MessageId, Payload};
use flotilla_types::{Index, NodeId, Position};

/// Describes a message that brings a follower what it has missed, if it can arrive and will fit.
pub(super) fn repair_message(moment: &Moment, id: MessageId) -> Option<StepDraft> {
    let sent = moment.world.network().get(id)?;
    let (Address::Node(leader), Address::Node(follower)) = (sent.from, sent.to) else {
        return None;
    };
    let Payload::Peer(envelope) = &sent.payload else {
        return None;
    };
    let follower_raft = moment.replica(follower)?.raft();
    if !are_linked(moment.world, leader, follower) {
        return None;
    }

    let message = Message::of(sent);
    match (&envelope.message, message.content) {
        (RaftMessage::AppendRequest(append), Content::Entries(_)) => {
            let has = |position: Position| {
                follower_raft.log().term_at(position.index) == Some(position.term)
            };
            let has_new_entries = !has(append.entries.last()?.position);
            if !is_catching_up(moment, follower) || !has(append.previous) || !has_new_entries {
                return None;
            }
            let draft = StepDraft::new(Fact::SendsMissing { message });
            Some(draft.about(format!("{follower} gets what it missed")))
        }
        (_, Content::Snapshot { offset: 0, .. }) => {
            let draft = StepDraft::new(Fact::SendsSnapshot { message });
            Some(draft.and_all(needed_entry(moment, leader, follower)))
        }
        _ => None,
    }
}

/// Says which entry a follower needs next, if the leader has dropped it. For a follower that is
/// down, its disk tells.
fn needed_entry(moment: &Moment, leader: NodeId, follower: NodeId) -> Option<Fact> {
    let node = moment.node(follower)?;
    let last = match node.replica() {
        Some(replica) => replica.raft().log().last(),
        None if moment.world.is_replay() => return None,
        None => node.device().stored()?.last(),
    };
    let index = compacted_next(moment.replica(leader)?, last)?;
    Some(Fact::Needs {
        follower,
        leader,
        index,
    })
}

pub(super) fn repair(moment: &Moment, server: NodeId, raft: &Event) -> Option<StepDraft> {
    let log = moment.replica(server)?.raft().log();
    Some(match raft {
        Event::AppendRejected { leader, why } => {
            let fact = rejection(moment, server, *leader, why)?;
            StepDraft::new(fact).about(format!("{server} rejects {leader}"))
        }
        Event::FollowerProbed {
            follower,
            next,
            refused,
            ..
        } if (log.first()..=refused.index).contains(next) => {
            let fact = Fact::GoesBack {
                leader: server,
                follower: *follower,
                next: *next,
            };
            StepDraft::new(fact).ranked(Rank::Minor)
        }
        Event::EntriesAppended {
            leader: Some(leader),
            first,
            last,
        } if is_catching_up(moment, server) => {
            let fact = Fact::Accepts {
                follower: server,
                leader: *leader,
                entries: Entries {
                    first: first.index,
                    last: last.index,
                },
            };
            StepDraft::new(fact).about(format!("{server} catches up"))
        }
        Event::LogTruncated { first, last, term } => {
            let fact = Fact::Truncates {
                follower: server,
                entries: Entries {
                    first: first.index,
                    last: last.index,
                },
                held: first.term,
                replaced_by: *term,
            };
            StepDraft::new(fact).ranked(Rank::Major)
        }
        Event::SnapshotInstalled { covers, .. } => {
            let fact = Fact::Installs {
                follower: server,
                covers: covers.index,
            };
            StepDraft::new(fact).ranked(Rank::Major)
        }
        Event::LogCompacted {
            entries: 1..,
            first,
            ..
        } => compaction(moment, server, *first)?,
        _ => return None,
    })
}

fn rejection(
    moment: &Moment,
    follower: NodeId,
    leader: NodeId,
    why: &AppendRefusal,
) -> Option<Fact> {
    match *why {
        AppendRefusal::Missing { last, .. } => {
            let leader_last = moment.replica(leader)?.raft().log().last().index;
            if last >= leader_last {
                return None;
            }
            Some(Fact::IsBehind {
                follower,
                leader,
                last,
                leader_last,
            })
        }
        AppendRefusal::TermConflict { previous, held } => Some(Fact::LogDiffers {
            follower,
            leader,
            expected: previous,
            held,
        }),
        AppendRefusal::Uncompared { .. } => None,
    }
}

/// Describes a compaction. For a leader, it names the followers that will need its snapshot.
fn compaction(moment: &Moment, server: NodeId, first: Index) -> Option<StepDraft> {
    let draft = StepDraft::new(Fact::Compacts { server, first }).may_end();
    if moment.role(server) != Some(RoleKind::Leader) {
        return Some(draft);
    }
    let members = moment.replica(server)?.raft().membership().members();
    let needs = members
        .into_iter()
        .filter_map(|id| needed_entry(moment, server, id));
    Some(draft.and_all(needs))
}

fn is_catching_up(moment: &Moment, server: NodeId) -> bool {
    let mut catch_ups = moment.observer.recent.catch_ups.all();
    catch_ups.any(|(id, catch_up)| id == server && catch_up.lacked > 0 && catch_up.ended.is_none())
}

pub(super) fn caught_up(moment: &Moment) -> impl Iterator<Item = StepDraft> {
    let catch_ups = moment.observer.recent.catch_ups.all();
    let done = catch_ups.filter(|(_, catch_up)| {
        catch_up.ended == Some(moment.step.time) && !catch_up.was_interrupted
    });
    done.filter_map(|(server, _)| {
        let applied = moment.replica(server)?.applied().index;
        let draft = StepDraft::new(Fact::HasCaughtUp { server, applied });
        Some(draft.ranked(Rank::Completion).may_end())
    })
}
