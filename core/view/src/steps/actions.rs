//! Writes the step of a walkthrough that shows an action itself. It says what has changed, and
//! never what will follow.
//!
//! The texts are chosen by the action's events, because a recording has the same events without
//! actions.

use super::Moment;
use super::note::{Note, Rank};
use crate::explain::{actions, ends_at, entries, explain, list, weight};
use crate::model::Weight;
use crate::recovery;
use flotilla_replica::RoleKind;
use flotilla_replica::internal::Event;
use flotilla_sim::Place;
use flotilla_sim::internal::{Action, SimEvent, SimEventKind};
use flotilla_types::{Duration, NodeId};

/// Tells whether an action only makes clients send requests, as they do in a calm cluster.
pub(super) fn is_traffic(action: &Action) -> bool {
    let (place, _) = actions::place_and_marker(action);
    match action {
        Action::PauseClient { .. } => false,
        Action::Workload(_) | Action::StopWorkload { .. } => true,
        _ => matches!(place, Place::Client(_)),
    }
}

/// Says what the reader did, for a heading: `crashed n1`.
pub(super) fn done_by_reader(action: &Action) -> Option<String> {
    Some(match action {
        Action::Crash { node, .. } => format!("crashed {node}"),
        Action::Kill { node } => format!("killed {node}"),
        Action::Restart { node } => format!("restarted {node}"),
        Action::ShutDown { node } => format!("shut down {node}"),
        Action::Pause { node } => format!("paused {node}"),
        Action::Resume { node } => format!("resumed {node}"),
        Action::TimeOut { node } => format!("made {node} time out"),
        Action::HoldTimers {} => "held the timers".into(),
        Action::ReleaseTimers {} => "released the timers".into(),
        Action::Isolate { node } => format!("isolated {node}"),
        Action::Partition { .. } | Action::Cut { .. } => "cut the network".into(),
        Action::Heal {} | Action::Mend { .. } => "healed the network".into(),
        Action::TakeSnapshot { node } => format!("took a snapshot on {node}"),
        Action::AddServer { .. } => "added a server".into(),
        Action::OrderMembers { .. } | Action::ChangeMembership { .. } => {
            "changed the members".into()
        }
        _ => format!("sent {}", super::requests::command(action)?),
    })
}

pub(super) fn note(moment: &Moment, action: &Action) -> Note {
    let tells_it = |event: &SimEvent| match event.kind {
        SimEventKind::ActionRefused { .. } => true,
        SimEventKind::AlertRaised { .. } | SimEventKind::AlertCleared { .. } => false,
        _ => weight(event) == Weight::Story,
    };
    // Choose the event that describes the action. One of the whole cluster is preferred (`false`
    // sorts first) to the reactions of single servers.
    let events = moment.step.events.iter().enumerate();
    let own = events
        .filter(|(_, it)| tells_it(it))
        .min_by_key(|(_, it)| it.place != Place::World);

    let note = match own {
        Some((place, event)) => of_event(moment, event).at(Some(place)),
        None => Note::of(&actions::explain(action)),
    };
    let note = match actions::place_and_marker(action).0 {
        place @ (Place::Node(_) | Place::Client(_)) => note.mark(place),
        Place::World | Place::Model => note,
    };
    match note.text.is_empty() {
        true => note.and("The next steps show what comes of it."),
        false => note,
    }
    .ranked(Rank::Action)
}

/// Describes any event. Where its usual explanation has no reason, it says what the event means for
/// Raft.
pub(super) fn of_event(moment: &Moment, event: &SimEvent) -> Note {
    let words = explain(event);
    let note = Note::of(&words);
    match (&event.kind, event.place) {
        (SimEventKind::ActionRefused { .. }, _) => Note::new("Nothing changes", words.caption),
        // Restarting a server that has stopped itself crashes it first, in the same step. So if the
        // server runs now, describe its start instead.
        (SimEventKind::Crashed { .. }, Place::Node(node)) => {
            start(moment, node).unwrap_or_else(|| crash(moment, node))
        }
        (
            SimEventKind::Started { .. } | SimEventKind::Replica(Event::Recovery(_)),
            Place::Node(node),
        ) => start(moment, node).unwrap_or(note),
        (
            SimEventKind::TimeoutOrdered {
                waits: Some(Duration::ZERO),
                ..
            },
            Place::Node(node),
        ) => note.and(campaign(moment, node).unwrap_or_default()),
        (SimEventKind::NetworkCut { cuts }, _) => {
            let text =
                "Messages on a cut link are lost. No server is told: it only notices silence.";
            let note = Note::new(words.caption.trim_end_matches('.'), text);
            match cuts[..] {
                [(from, to)] => note.plural(format!("{from} → {to}"), "are cut", text),
                _ => note,
            }
        }
        (SimEventKind::NetworkMended { from, to }, _) => {
            let link = format!("{from} → {to}");
            note.and(HEALED).plural(link, "are healed", HEALED)
        }
        (SimEventKind::NetworkHealed { cuts: 1.. }, _) => Note::new(note.title, HEALED),
        (SimEventKind::Replica(Event::SnapshotTaken { covers, .. }), node) => {
            let purpose = "Once that is stored, the log no longer needs the entries up to there.";
            let text = format!("It saves its cache as of entry {}. {purpose}", covers.index);
            let of_all = "Each saves its cache, so that its log can drop old entries.";
            Note::new(format!("{node} takes a snapshot"), text)
                .plural(node, "take snapshots", of_all)
                .mark_entry(covers.index)
        }
        (kind, _) => note.and(meaning(kind)),
    }
}

const HEALED: &str = "Messages arrive again. Those that were lost stay lost.";

fn meaning(kind: &SimEventKind) -> &'static str {
    match kind {
        SimEventKind::ClockDrifts { .. } | SimEventKind::ClockSet { .. } => {
            "Timers and leases use this clock, but the order of the log doesn't."
        }
        SimEventKind::DiskSlowed { .. }
        | SimEventKind::DiskLimited { .. }
        | SimEventKind::DiskHangs
        | SimEventKind::DiskResumed { .. } => {
            "A server confirms an entry or a vote only when its disk has stored it."
        }
        SimEventKind::BitFlipped { .. }
        | SimEventKind::FileTorn { .. }
        | SimEventKind::FileRemoved { .. }
        | SimEventKind::DiskWiped { .. } => "The server notices only when it reads its disk.",
        SimEventKind::DiskResized { .. } | SimEventKind::SyncsWillFail { .. } => {
            "A server stops when a write to its disk fails."
        }
        SimEventKind::MessageLost { .. } | SimEventKind::MessageDelayed { .. } => {
            "Raft expects that, and repeats what gets no answer."
        }
        SimEventKind::MessageDuplicated { .. } => "Raft expects that any message may arrive twice.",
        SimEventKind::Resumed { .. } => "It knows nothing of what has happened meanwhile.",
        _ => "",
    }
}

/// Says what a server does that has just been made to time out.
fn campaign(moment: &Moment, node: NodeId) -> Option<String> {
    let term = moment.replica(node)?.term();
    match moment.role(node)? {
        RoleKind::PreCandidate => Some("It asks the others whether they would vote for it.".into()),
        RoleKind::Candidate => Some(format!(
            "It moves to term {term}, votes for itself, and asks for votes."
        )),
        _ => None,
    }
}

fn crash(moment: &Moment, node: NodeId) -> Note {
    let others = match moment.before(node).map(|it| it.role) {
        Some(RoleKind::Leader) => " The others are not told: they only miss its heartbeats.",
        _ => "",
    };
    let unstored = match moment.before(node).filter(|it| it.stored < it.last) {
        Some(it) => format!(
            " It had not finished storing {}.",
            entries(it.stored.next(), it.last)
        ),
        None => String::new(),
    };
    let text = format!("It loses its cache, and keeps only what is on its disk.{unstored}{others}");
    let of_all = "They lose their caches, and keep only what their disks have stored.";
    Note::new(format!("{node} crashes"), text).plural(node, "crash", of_all)
}

/// Describes what a server has found on its disk. Returns `None` if it has not started.
fn start(moment: &Moment, node: NodeId) -> Option<Note> {
    let raft = moment.replica(node)?.raft();
    let last = raft.log().last().index;
    let title = format!("{node} restarts, and reads its disk");

    let Some(finding) = recovery::key_event(moment.step) else {
        let text = format!(
            "It finds term {}, and a log that {}. It starts as a follower, and rebuilds its \
             cache from what it knows to be committed.",
            raft.term(),
            ends_at(last)
        );
        let of_all = "Each finds its term and its log there, and starts as a follower.";
        let note = Note::new(title, text).mark_entry(last);
        return Some(note.plural(node, "restart, and read their disks", of_all));
    };
    let log = format!("its log {}", ends_at(last));
    let vote = raft.is_vote_on_hold().then(|| "its vote is on hold".into());
    let now = list([log].into_iter().chain(vote));
    Some(Note::new(title, explain(finding).caption).and(format_args!("Now {now}.")))
}
