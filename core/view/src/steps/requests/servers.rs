//! Describes the stages of a followed request at the servers: a write in the logs, and a read at
//! the leader.

use super::Request;
use crate::explain::list;
use crate::stage::command_of;
use crate::steps::Moment;
use crate::steps::ending::{served, share};
use crate::steps::note::{Note, Rank};
use flotilla_cache::Execution;
use flotilla_cache::internal::LogCommand;
use flotilla_raft::CommitReason;
use flotilla_raft::internal::Event as RaftEvent;
use flotilla_replica::RoleKind;
use flotilla_replica::internal::Event;
use flotilla_sim::internal::{SimEvent, SimEventKind};
use flotilla_sim::{Address, MessageKind, Node};
use flotilla_types::{Index, NodeId, Position};

impl Request {
    /// Returns a note if a leader has just appended the request to its log. No event reports that.
    pub(super) fn added(&mut self, moment: &Moment) -> Option<Note> {
        let is_own = |command: LogCommand| match (&command, self.number) {
            (LogCommand::Apply(it), Some(number)) => (it.session, it.sequence) == number,
            // A recording may lack the message that had the request's number. Then match the entry
            // by its keys.
            _ => moment.world.is_replay() && self.entries.is_empty() && self.has_keys_of(&command),
        };
        let running = moment.world.nodes().iter().filter_map(Node::replica);
        let mut leaders = running.filter(|it| moment.role(it.id()) == Some(RoleKind::Leader));
        let (node, entry) = leaders.find_map(|leader| {
            let log = leader.raft().log();
            let mut new = log.range(moment.before(leader.id())?.last, log.last().index);
            let entry = new.find(|it| command_of(it).is_some_and(is_own))?;
            Some((leader.id(), entry.position))
        })?;

        let index = entry.index;
        let note = match self.entries.is_empty() {
            true => Note::new(
                format!("{node} adds {} as entry {index}", self.command),
                "It begins to store the entry, and sends it to the followers. No cache changes \
                 until a majority has stored it.",
            ),
            false => Note::new(
                format!("{node} adds {} again, as entry {index}", self.command),
                "A request that is sent again gets a new entry. Its number in the session keeps it \
                 from being applied twice.",
            ),
        };

        let mut others = moment.replica(node)?.raft().membership().members();
        others.retain(|it| {
            moment
                .world
                .network()
                .is_cut(Address::Node(node), Address::Node(*it))
        });
        let note = match others.is_empty() {
            true => note,
            false => note.and(format_args!(
                "But its messages don't reach {}.",
                list(others)
            )),
        };

        let is_repeated = self.entries.iter().any(|it| it.term == entry.term);
        self.entries.push(entry);
        let rank = if is_repeated {
            Rank::Usual
        } else {
            Rank::Request
        };
        Some(note.ranked(rank).mark(node).mark_entry(index))
    }

    /// Finds the request's first entry from `first` to `last` in a server's log.
    fn entry_in(&self, moment: &Moment, node: NodeId, first: Index, last: Index) -> Option<Index> {
        let log = moment.replica(node)?.raft().log();
        let mut within = self
            .entries
            .iter()
            .filter(|it| (first..=last).contains(&it.index));
        let held = within.find(|it| log.term_at(it.index) == Some(it.term))?;
        Some(held.index)
    }

    /// Describes what a server does with the request's entry.
    pub(super) fn in_log(
        &mut self,
        moment: &Moment,
        node: NodeId,
        event: &SimEvent,
    ) -> Option<Note> {
        let SimEventKind::Replica(event) = &event.kind else {
            return None;
        };
        let is_open = self.committed.is_none();
        match event {
            Event::Raft(RaftEvent::EntriesAppended {
                leader: Some(leader),
                first,
                last,
            }) if is_open => {
                let index = self.entry_in(moment, node, first.index, last.index)?;
                let then = match moment.replica(*leader) {
                    None if !moment.world.is_replay() => {
                        format!("{leader} had sent it before it stopped.")
                    }
                    _ => "A follower confirms an entry only once its disk has stored it.".into(),
                };
                let does = format!("has the entry before it, so the new one fits. {then}");
                let note = Note::new(
                    format!("{node} accepts entry {index}"),
                    format!("It {does}"),
                );
                let note = note.plural(
                    node,
                    format!("accept entry {index}"),
                    format!("Each {does}"),
                );
                Some(note.mark_entry(index))
            }
            Event::Raft(RaftEvent::CommitAdvanced {
                from,
                to,
                why: CommitReason::Quorum { matched, .. },
            }) if is_open => {
                let Some(index) = self.entry_in(moment, node, from.next(), *to) else {
                    return self.lost(moment, node);
                };
                self.committed = Some(index);
                self.commit(moment, node, index, matched)
            }
            Event::Applied {
                index,
                taken: Execution::Duplicate,
                ..
            } if !self.is_answered && moment.role(node) == Some(RoleKind::Leader) => {
                self.entry_in(moment, node, *index, *index)?;
                let text = "That entry is the same request, sent again. Its number shows that it is \
                            applied already, so only the first answer is repeated.";
                Some(Note::new(format!("{node} skips entry {index}"), text).mark_entry(*index))
            }
            _ => None,
        }
    }

    /// Returns a note if a later leader commits a log that lacks the request's entries.
    fn lost(&mut self, moment: &Moment, leader: NodeId) -> Option<Note> {
        let term = moment.replica(leader)?.term();
        let Position { index, .. } = *self.entries.last().filter(|it| it.term < term)?;
        self.entries.clear();
        let text = format!(
            "The former leader never committed it as entry {index}, and {leader} lacks it. Raft may \
             lose such a write, because no client was told that it had succeeded."
        );
        let title = format!("{leader} commits its log without {}", self.command);
        Some(Note::new(title, text).mark_entry(index))
    }

    fn commit(
        &self,
        moment: &Moment,
        node: NodeId,
        index: Index,
        matched: &[(NodeId, Index)],
    ) -> Option<Note> {
        let command = &self.command;
        let voters = |has_it: bool| {
            let those = matched.iter().filter(|it| (it.1 >= index) == has_it);
            Vec::from_iter(those.map(|it| it.0))
        };
        let mut others = voters(false);
        others.retain(|it| *it != node);
        let without = match others.is_empty() {
            true => String::new(),
            false => format!(" without waiting for {}", list(others)),
        };

        let raft = moment.replica(node)?.raft();
        let text = match raft.log().term_at(index) == Some(raft.term()) {
            true => format!(
                "A majority has stored it: {}. So {node} applies {command}{without}.",
                list(voters(true))
            ),
            false => format!(
                "{node} has kept {command} from the former leader. A majority has now stored an \
                 entry of {node}'s own term, which commits all before it."
            ),
        };
        Some(Note::new(format!("{node} commits entry {index}"), text).mark_entry(index))
    }

    /// Describes what a server does with the request, if it is a read.
    pub(super) fn read(&self, moment: &Moment, node: NodeId, event: &SimEvent) -> Option<Note> {
        self.operation.as_ref().filter(|it| !it.writes())?;
        let find = |wanted: fn(&Event) -> bool| {
            let mut events = moment.step.events.iter();
            events.position(|it| matches!(&it.kind, SimEventKind::Replica(it) if wanted(it)))
        };
        let is_asked = |server| moment.observer.open_causes.asked(self.client) == Some(server);
        match event.kind {
            SimEventKind::Delivered { kind, from, .. } => {
                let is_own = match (kind, from) {
                    (MessageKind::Request, Address::Client(id)) => id == self.client,
                    (MessageKind::ReadIndex, Address::Node(server)) => is_asked(server),
                    _ => false,
                };
                // A leader that answers or refuses at once reports an event. So if this step has no
                // replica event at all, the read waits for a majority.
                let waits = is_own && find(|_| true).is_none();
                let text = "A newer leader could have newer values. So it asks a majority before \
                            the read is answered. A read needs no entry.";
                (waits && moment.role(node) == Some(RoleKind::Leader)).then(|| {
                    Note::new(format!("{node} checks that it still leads"), text)
                        .about(format!("{node} confirms the read of {}", self.sent))
                })
            }
            SimEventKind::Replica(Event::ReadServed {
                client,
                index,
                staleness,
            }) if client == self.client => {
                let lease = find(|it| matches!(it, Event::Raft(RaftEvent::LeaseRead { .. })));
                let majority =
                    find(|it| matches!(it, Event::Raft(RaftEvent::ReadsConfirmed { .. })));
                let why = match (staleness, lease, majority) {
                    (Some(_), ..) => "A stale read asks no other server, so it may be outdated.",
                    (_, Some(_), _) => "Its lease still holds, so it asks no other server.",
                    (_, _, Some(_)) => "A majority has confirmed that it still leads.",
                    _ if moment.role(node) == Some(RoleKind::Leader) => "",
                    _ => "The leader has said how much of the log this read needs.",
                };
                let note = Note::new(format!("{node} reads its cache"), why).at(lease.or(majority));
                let note = note.and(format_args!("Its cache has applied entry {index}."));
                Some(note.ranked(Rank::Request))
            }
            _ => None,
        }
    }

    pub(super) fn applied_everywhere(&mut self, moment: &Moment) -> Option<Note> {
        let index = self.committed.filter(|_| !self.is_everywhere)?;
        let leader = moment.replica(moment.world.leader()?)?;
        if served(moment.world, leader).any(|it| it.applied().index < index) {
            return None;
        }
        self.is_everywhere = true;

        let members = leader.raft().membership().members();
        let has_it = |id: &&NodeId| {
            moment
                .replica(**id)
                .is_some_and(|it| it.applied().index >= index)
        };
        let holders = Vec::from_iter(members.iter().filter(has_it));
        (holders.len() > 1).then(|| {
            let title = format!(
                "{} caches have applied entry {index}",
                share(holders.len(), members.len())
            );
            let text = format!(
                "A follower applies {} once it hears of the commit.",
                self.command
            );
            let note = Note::new(title, text).ranked(Rank::Completion).may_end();
            note.mark_all(holders).mark_entry(index)
        })
    }
}
