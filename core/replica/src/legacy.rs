//! Events in the form of release 0.3.0, which stored digests cover: those in files of
//! `flotilla serve --record`, and the fingerprints of that release's scenarios.

use crate::{Effects, Event};
use flotilla_cache::eviction::Parameters;
use flotilla_cache::{Command, RemovalReason};
use flotilla_raft::Event as RaftEvent;
use flotilla_types::Fingerprint;
use flotilla_types::legacy::{is_among_first, is_in_0_3};
use std::borrow::Cow;

// How many variants each enum had in 0.3.0, and the last of them.
const EVENTS: usize = 39; // Diverged
const BUG_EFFECTS: usize = 11; // SnapshotNotSynced
const RAFT_EVENTS: usize = 43; // RuleDiffers
const RAFT_BUG_EFFECTS: usize = 25; // EarlierAnswerTaken

/// Returns the digest that a file of `--record` stores for a step, whichever release writes it.
#[must_use]
pub fn effects_digest(effects: &Effects) -> u64 {
    let Effects {
        messages,
        reads,
        writes,
        answers,
        questions,
        events,
        discarded,
    } = effects;
    let events = Vec::from_iter(events.iter().filter_map(event_in_0_3));
    Fingerprint::of(&(
        messages, reads, writes, answers, questions, events, discarded,
    ))
}

/// Returns the event as release 0.3.0 reported it, or `None` if it had no such event.
#[must_use]
pub fn event_in_0_3(event: &Event) -> Option<Cow<'_, Event>> {
    if let Some(former) = former_form(event) {
        return Some(Cow::Owned(former));
    }
    let is_known = match event {
        Event::Raft(RaftEvent::KnownBug { mutant, effect }) => {
            is_in_0_3(*mutant) && is_among_first(RAFT_BUG_EFFECTS, effect)
        }
        Event::Raft(event) => is_among_first(RAFT_EVENTS, event),
        Event::KnownBug { mutant, effect } => {
            is_in_0_3(*mutant) && is_among_first(BUG_EFFECTS, effect)
        }
        Event::ForeignSnapshotTrusted { mutant, .. } => is_in_0_3(*mutant),
        event => is_among_first(EVENTS, event),
    };
    is_known.then_some(Cow::Borrowed(event))
}

/// Converts the events that release 0.3.0 reported in another form. Returns `None` for all others.
fn former_form(event: &Event) -> Option<Event> {
    Some(match event {
        Event::Applied {
            index,
            command: command @ (Command::Compare | Command::SetParameters(_)),
            taken,
        } => Event::Applied {
            index: *index,
            command: command.stored().into_owned(),
            taken: *taken,
        },
        Event::KeysRemoved { index, removed } => {
            let mut removed = removed.clone();
            for key in &mut removed {
                if let RemovalReason::Evicted(policy) = &mut key.why {
                    *policy = policy.nearest().into();
                }
            }
            Event::KeysRemoved {
                index: *index,
                removed,
            }
        }
        Event::ParametersChanged { parameters } => Event::SettingChanged {
            name: Parameters::SETTING.into(),
            value: parameters.to_string(),
        },
        &Event::ContentsDiffer { server, index } => Event::ServerDiffers { server, index },
        _ => return None,
    })
}
