//! Sentences for the results of searching the timeline for a key event, and of running until the
//! cluster is idle.

use crate::session::idle::Busy;
use flotilla_check::Check;
use flotilla_frame::explain::{count, list, number, sentence, span};
use flotilla_types::{Duration, Instant};

pub(crate) const END: &str = "This is the end of the run.";
pub(crate) const NONE_BEFORE: &str = "No key event before this moment.";

pub(crate) fn broken(rule: Check, seen: &str) -> String {
    format!("Check failed: {}. {}", rule.name(), sentence(seen))
}

pub(crate) fn none_until(until: Instant) -> String {
    format!("No key event until {}.", span(Duration(until.0)))
}

pub(crate) fn idle(waited: Duration) -> String {
    match waited {
        Duration::ZERO => "Already idle".into(),
        waited => format!("Idle after {}", span(waited)),
    }
}

pub(crate) fn busy(waited: Duration, waits: &[Busy]) -> String {
    const MAX_LISTED: usize = 3;
    let more = waits.len().saturating_sub(MAX_LISTED) as u64;
    let more = (more > 0).then(|| format!("{} more", number(more)));
    let busy = list(waits.iter().take(MAX_LISTED).map(busy_text).chain(more));
    format!("Still busy after {}: {busy}", span(waited))
}

fn busy_text(busy: &Busy) -> String {
    match busy {
        Busy::NoLeader => "there is no leader".into(),
        Busy::Leaders(nodes) => format!("{} all lead", list(nodes)),
        Busy::Behind {
            node,
            applied,
            last,
        } => {
            let applied = number(applied.0);
            let last = number(last.0);
            format!("{node} has applied {applied} of {last} entries")
        }
        Busy::Messages(messages) => {
            format!(
                "{} in flight",
                count(*messages, "message is", "messages are")
            )
        }
        Busy::Writing(node) => format!("{node} writes to its disk"),
        Busy::Waiting(client) => format!("{client} has open requests"),
    }
}
