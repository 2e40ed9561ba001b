//! Writes the steps of a walkthrough in which a follower's log comes to match the leader's, by
//! entries or by a snapshot.

use crate::explain::{count, ends_at, entries};
use crate::steps::Moment;
use crate::steps::note::{Note, Rank};
use flotilla_raft::internal::Event;
use flotilla_raft::{AppendRefusal, Message};
use flotilla_sim::{Address, MessageId, Payload};
use flotilla_types::NodeId;

/// Describes an append that brings a follower entries that it has missed, and that fits its log.
pub(super) fn missed_entries(moment: &Moment, leader: NodeId, message: MessageId) -> Option<Note> {
    let sent = moment.world.network().get(message)?;
    let (Payload::Peer(envelope), Address::Node(follower)) = (&sent.payload, sent.to) else {
        return None;
    };
    let Message::AppendRequest(append) = &envelope.message else {
        return None;
    };
    let previous = append.previous;
    let last = append.entries.last()?.position.index;
    let log = moment.replica(follower)?.raft().log();
    if !is_catching_up(moment, follower) || log.term_at(previous.index) != Some(previous.term) {
        return None;
    }

    let first = previous.index.next();
    let title = format!("{leader} sends {follower} {}", entries(first, last));
    let text = format!(
        "{follower} has missed a part of the log. {leader} still has that part, and sends it from \
         where both logs agree."
    );
    let note = Note::new(title, text).about(format!("{follower} gets what it missed"));
    Some(note.mark(follower).mark_entries(first, last))
}

/// Describes the events of log repair. `Note::plural` gives the wording for several servers that
/// share a step, and `Note::about` names the topic by which repeats are recognized.
pub(super) fn repair(moment: &Moment, node: NodeId, raft: &Event) -> Option<Note> {
    Some(match raft {
        Event::AppendRejected { leader, why } => rejection(node, *leader, why),
        Event::FollowerProbed { follower, next, .. } => {
            let last = moment.replica(node)?.raft().log().last().index;
            let text = format!(
                "{follower} has rejected its message. So {node} goes back in its log, and sends \
                 the entries from {next} on."
            );
            Note::new(
                format!("{node} goes back to entry {next} for {follower}"),
                text,
            )
            .ranked(Rank::Minor)
            .plural(
                follower,
                format!("are sent earlier entries by {node}"),
                format!("They have rejected its message, so {node} goes back in its log for each."),
            )
            .mark(follower)
            .mark_entries(*next, last.min(next.plus(2)))
        }
        Event::EntriesAppended {
            leader: Some(leader),
            first,
            last,
        } if is_catching_up(moment, node) => {
            let title = format!("{node} accepts {}", entries(first.index, last.index));
            let text = format!("{leader} sends what {node} lacks, and it fits the end of its log.");
            Note::new(title, text)
                .about(format!("{node} catches up"))
                .mark_entries(first.index, last.index)
        }
        Event::LogTruncated { first, last, term } => {
            let title = format!("{node} removes {}", entries(first.index, last.index));
            let text = match first.term == *term {
                true => "The leader has the same there, so only a bug does this.".into(),
                false => format!(
                    "Its entry {} was from term {}, and the leader's is from term {term}. Where \
                     two logs differ, the leader's wins.",
                    first.index, first.term
                ),
            };
            let note = Note::new(title, text).mark_entry(first.index);
            note.ranked(Rank::Major)
        }
        _ => return None,
    })
}

fn rejection(node: NodeId, leader: NodeId, why: &AppendRefusal) -> Note {
    let note = match why {
        AppendRefusal::Missing { previous, last } => {
            let lacks = count(previous.index.since(*last), "entry", "entries");
            let gap = "A log may have no gap.";
            let text = format!(
                "{leader}'s message expects entry {}, but {node}'s log {}. {gap} So {node} rejects \
                 the message, and says where its log ends.",
                previous.index,
                ends_at(*last)
            );
            let of_all = format!("{gap} So each rejects {leader}'s message.");
            Note::new(format!("{node} is {lacks} behind"), text)
                .plural(node, "are behind", of_all)
                .mark_entry(*last)
        }
        AppendRefusal::TermConflict { previous, held } => {
            let text = format!(
                "Its entry {} is from term {held}, and {leader}'s is from term {}. So it rejects \
                 {leader}'s message.",
                previous.index, previous.term
            );
            Note::new(format!("{node}'s log differs from {leader}'s"), text)
                .plural(
                    node,
                    format!("have other entries than {leader}"),
                    "Each has another term at the index that the message names, and rejects it.",
                )
                .mark_entry(previous.index)
        }
    };
    note.about(format!("{node} rejects {leader}"))
}

pub(super) fn snapshot(node: NodeId, raft: &Event) -> Option<Note> {
    Some(match raft {
        Event::SnapshotSendStarted {
            follower,
            needs,
            covers,
            ..
        } => {
            let text = format!(
                "{follower} needs entry {needs}, which {node}'s log no longer has. The snapshot \
                 has the whole cache as of entry {}.",
                covers.index
            );
            Note::new(format!("{node} sends {follower} its snapshot"), text).mark(follower)
        }
        Event::SnapshotInstalled { covers, .. } => {
            let text = format!(
                "The snapshot replaces its cache, and its log continues after entry {}.",
                covers.index
            );
            Note::new(format!("{node} installs the snapshot"), text).ranked(Rank::Major)
        }
        Event::LogCompacted {
            entries: 1..,
            first,
            ..
        } => Note::new(
            format!("{node} drops old entries"),
            format!("Its snapshot is stored, and takes their place. The log goes on at {first}."),
        )
        .plural(
            node,
            "drop old entries",
            "Their snapshots are stored, and cover these entries.",
        )
        .may_end(),
        _ => return None,
    })
}

fn is_catching_up(moment: &Moment, node: NodeId) -> bool {
    let mut all = moment.observer.recent.catch_ups.all();
    all.any(|(id, it)| id == node && it.lacked > 0 && it.ended.is_none())
}

pub(super) fn caught_up(moment: &Moment) -> impl Iterator<Item = Note> {
    let all = moment.observer.recent.catch_ups.all();
    let done = all.filter(|(_, it)| it.ended == Some(moment.step.time) && !it.was_interrupted);
    done.filter_map(|(node, catch_up)| {
        let applied = moment.replica(node)?.applied().index;
        let got = match catch_up.lacked {
            0 => "It learns from the leader what is committed",
            _ => "It has received what it missed",
        };
        let text = format!("{got}, and has applied everything up to entry {applied}.");
        let of_all = "They have what they missed, and have applied it.";
        let note = Note::new(format!("{node} has caught up"), text);
        let note = note.plural(node, "have caught up", of_all);
        Some(
            note.ranked(Rank::Completion)
                .may_end()
                .mark(node)
                .mark_entry(applied),
        )
    })
}
