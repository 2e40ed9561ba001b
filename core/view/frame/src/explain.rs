//! Turns typed events into words.
//!
//! Each event gets a caption, which says what happened. Most also get a reason with the deciding
//! numbers, and the rule behind it with its source. Start in `world.rs`, which passes the events of
//! a replica to `server.rs`, and that passes Raft's to `consensus.rs`.

pub mod actions;
pub(crate) mod alerts;
pub mod cache;
mod connections;
mod consensus;
mod consistency_check;
pub mod custom_rules;
pub mod eviction;
pub(crate) mod faults;
pub mod harm;
mod injected_bugs;
mod leases;
mod links;
pub mod membership;
mod operators;
pub mod prompt;
pub mod question;
mod recording;
pub(crate) mod recovery;
mod rejoin;
pub mod requests;
pub mod server;
pub mod shorten;
mod stalls;
pub(crate) mod start_check;
pub mod transaction;
pub mod user_text;
pub mod world;

pub use faults::disk_part;

use crate::model::{Phrase, Rule, Weight};
use flotilla_cache::Execution;
use flotilla_raft::{CommitReason, Event as RaftEvent};
use flotilla_replica::Event as ReplicaEvent;
use flotilla_sim::{ClientEvent, SimEvent, SimEventKind};
use flotilla_types::words::tenths;
pub use flotilla_types::words::{count, ends, entries, entry, list, number, sentence};
use flotilla_types::{Duration, Index, Instant};

/// The maximum number of words in a caption, which is read at a glance while the run goes on.
pub const CAPTION_WORDS: usize = 14;

/// An event in words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// The event's type, such as `vote-granted`, for icons and filters.
    pub kind: &'static str,
    pub weight: Weight,
    /// What happened, in at most [`CAPTION_WORDS`] words.
    pub caption: String,
    /// Why it happened, with the numbers; none where the caption says it all.
    pub reason: Option<String>,
    /// The rule that decided it.
    pub rule: Option<Rule>,
    /// The caption and the reason as phrases, where they quote users' data.
    pub marked: Vec<Vec<Phrase>>,
}

#[must_use]
pub fn explain(sim_event: &SimEvent) -> Explanation {
    world::explain(sim_event.place, &sim_event.kind)
}

/// Returns the weight of an event's explanation. For the most frequent events, it does so without
/// building any text.
#[must_use]
pub fn weight(event: &SimEvent) -> Weight {
    match &event.kind {
        SimEventKind::Connection(event) if connections::is_overload_refusal(event) => Weight::Story,
        SimEventKind::Sent { .. }
        | SimEventKind::Delivered { .. }
        | SimEventKind::WriteIssued { .. }
        | SimEventKind::WriteDurable { .. }
        | SimEventKind::InputQueued { .. }
        | SimEventKind::MessageQueued { .. }
        | SimEventKind::MessageStuck { .. }
        | SimEventKind::HeartbeatOvertakes { .. }
        | SimEventKind::Connection(_)
        | SimEventKind::Replica(
            ReplicaEvent::ReadServed { .. }
            | ReplicaEvent::Applied {
                taken: Execution::Done,
                ..
            }
            | ReplicaEvent::Raft(
                RaftEvent::EntriesAppended { .. }
                | RaftEvent::CommitAdvanced {
                    why: CommitReason::LeaderCommit { .. },
                    ..
                },
            ),
        ) => Weight::Trace,
        SimEventKind::Client(ClientEvent::Invoked(_) | ClientEvent::Answered(_))
        | SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::CommitAdvanced {
            why: CommitReason::Quorum { .. },
            ..
        })) => Weight::Detail,
        _ => explain(event).weight,
    }
}

impl Explanation {
    /// Adds the rule that decided the event, and where it is written.
    fn by(mut self, name: &str, source: &str) -> Explanation {
        self.rule = Some(Rule {
            name: name.into(),
            source: source.into(),
        });
        self
    }

    /// Returns the caption and reason as one text.
    #[must_use]
    pub fn text(&self) -> String {
        match &self.reason {
            Some(reason) => format!("{} {reason}", self.caption),
            None => self.caption.clone(),
        }
    }
}

/// Makes an explanation of weight `Story`. `detail` and `trace` do the same for the lesser weights.
fn story(kind: &'static str, mut caption: String, mut reason: Option<String>) -> Explanation {
    Explanation {
        marked: user_text::unmark([&mut caption].into_iter().chain(&mut reason)),
        kind,
        weight: Weight::Story,
        caption,
        reason,
        rule: None,
    }
}

fn detail(kind: &'static str, caption: String, reason: Option<String>) -> Explanation {
    Explanation {
        weight: Weight::Detail,
        ..story(kind, caption, reason)
    }
}

fn trace(kind: &'static str, caption: String, reason: Option<String>) -> Explanation {
    Explanation {
        weight: Weight::Trace,
        ..story(kind, caption, reason)
    }
}

/// Cites sections of the Raft paper, given as `5.2`, or `5.3 and 5.4.2`.
fn paper(section: &str) -> String {
    let sections = if section.contains(" and ") {
        "sections"
    } else {
        "section"
    };
    format!("Raft paper, {sections} {section}")
}

fn dissertation(section: &str) -> String {
    format!("Raft dissertation, section {section}")
}

/// Formats a duration for a reason: `12.3 ms`.
pub fn ms(us: u64) -> String {
    tenths(us / 100, "ms")
}

/// Formats a duration for a caption: `12 ms`, `2.1 s`.
pub fn span(span: Duration) -> String {
    match span.as_micros() {
        us @ ..1_000 => format!("{us} µs"),
        us @ ..1_000_000 => format!("{} ms", us / 1_000),
        us => tenths(us / 100_000, "s"),
    }
}

/// Formats a moment for a caption: `1.250 s`.
fn moment(at: Instant) -> String {
    format!("{}.{:03} s", at.0 / 1_000_000, at.0 % 1_000_000 / 1_000)
}

/// Formats a size: `128 bytes`, `16 MiB`.
pub fn size(bytes: u64) -> String {
    const KIB: u64 = 1 << 10;
    const MIB: u64 = 1 << 20;
    match bytes {
        1 => "1 byte".into(),
        0 | 2..10_000 => format!("{bytes} bytes"),
        ..MIB => format!("{} KiB", bytes / KIB),
        _ => format!("{} MiB", bytes / MIB),
    }
}

/// Says where a log ends: `ends at 3`, `is empty`.
pub fn ends_at(last: Index) -> String {
    match last {
        Index::ZERO => "is empty".into(),
        _ => format!("ends at {last}"),
    }
}

/// Shortens a string to at most `words` words. Also returns the whole text if it was cut.
fn quote(text: String, words: usize) -> (String, Option<String>) {
    if text.split_whitespace().count() <= words {
        return (text, None);
    }

    // Keep the spaces between the words, which may be part of a user's value.
    let mut rest = text.as_str();
    for _ in 1..words {
        rest = rest
            .trim_start()
            .trim_start_matches(|letter: char| !letter.is_whitespace());
    }
    (
        format!("{} …", &text[..text.len() - rest.len()]),
        Some(text),
    )
}

/// Like `quote`, for a user's text, which it marks as code.
fn quote_code(text: String, words: usize) -> (String, Option<String>) {
    let (short, whole) = quote(text, words);
    (
        user_text::code(&short),
        whole.as_deref().map(user_text::code),
    )
}

/// Like `quote`, but returns only the shortened string.
fn truncate_words(text: String, words: usize) -> String {
    let (short, _) = quote(text, words);
    short
}

/// Adds a period to a caption, unless it ends in an ellipsis.
fn end(caption: String) -> String {
    if caption
        .trim_end_matches(user_text::DELIMITER)
        .ends_with('…')
    {
        caption
    } else {
        caption + "."
    }
}

#[cfg(test)]
mod tests;
