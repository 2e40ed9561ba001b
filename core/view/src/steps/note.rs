//! A note: the title and the text for one event that deserves a step in the walkthrough of a run.

use crate::explain::{Explanation, sentence};
use core::fmt::Display;
use flotilla_types::Index;

/// Decides which of several notes of one moment gives the step its title. The highest does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// The note is shown only if nothing else happens at that moment.
    Minor,
    /// Repetitions of the note are only counted. Every note of a higher rank is shown.
    Usual,
    /// A catch-up or a write is complete.
    Completion,
    /// A stage of a request that the walkthrough follows.
    Request,
    /// A turning point, such as a won election or a truncated log.
    Major,
    Action,
    FailedCheck,
}

#[derive(Clone, Debug)]
pub(super) struct Note {
    pub rank: Rank,
    pub title: String,
    pub text: String,
    /// The servers, clients and entries to mark, as a story names them.
    pub marks: Vec<String>,
    /// The place of its event in the simulator's step. Some changes have no event.
    pub event: Option<usize>,
    /// What the note is about. A later note with the same subject is a repetition.
    pub subject: String,
    pub plural: Option<Plural>,
    /// Whether its step can be the last one, and also describe the cluster's final state.
    pub may_end: bool,
}

/// The wording of a step that several similar notes share. Notes are similar if their `verb` is
/// equal.
#[derive(Clone, Debug)]
pub(super) struct Plural {
    pub actors: Vec<String>,
    /// Follows the actors in the title: `vote for n2`.
    pub verb: String,
    pub text: String,
}

impl Note {
    /// Makes a note whose subject is its title without the numbers of terms and entries.
    pub fn new(title: impl Into<String>, text: impl Into<String>) -> Note {
        let title: String = title.into();
        let is_number = |word: &&str| word.starts_with(|it: char| it.is_ascii_digit());
        Note {
            rank: Rank::Usual,
            subject: title.split(' ').filter(|it| !is_number(it)).collect(),
            title,
            text: text.into(),
            marks: Vec::new(),
            event: None,
            plural: None,
            may_end: false,
        }
    }

    /// Makes a note of an event's usual words. The first clause of its caption is the title.
    pub fn of(words: &Explanation) -> Note {
        let caption = words.caption.trim_end_matches('.');
        let clauses = caption.split_once(". ").or(caption.split_once(": "));
        let note = match clauses {
            Some((title, rest)) => Note::new(title, sentence(rest)),
            None => Note::new(caption, ""),
        };
        note.and(words.reason.as_deref().unwrap_or_default())
    }

    /// Adds a sentence to the text.
    pub fn and(mut self, sentence: impl Display) -> Note {
        self.text = format!("{} {sentence}", self.text).trim().into();
        self
    }

    pub fn ranked(self, rank: Rank) -> Note {
        Note { rank, ..self }
    }

    pub fn may_end(self) -> Note {
        Note {
            may_end: true,
            ..self
        }
    }

    pub fn about(self, subject: String) -> Note {
        Note { subject, ..self }
    }

    pub fn at(self, event: Option<usize>) -> Note {
        Note { event, ..self }
    }

    pub fn mark(mut self, what: impl Display) -> Note {
        let what = what.to_string();
        if !self.marks.contains(&what) {
            self.marks.push(what);
        }
        self
    }

    pub fn mark_all(self, all: impl IntoIterator<Item = impl Display>) -> Note {
        all.into_iter().fold(self, Note::mark)
    }

    pub fn mark_entry(self, index: Index) -> Note {
        self.mark(format_args!("entry {index}"))
    }

    /// Marks the last entries of a range: as many as a phone has room for.
    pub fn mark_entries(self, first: Index, last: Index) -> Note {
        let shown = (first.0..=last.0).rev().take(3);
        shown.map(Index).fold(self, Note::mark_entry)
    }

    /// Lets similar notes of other actors share this note's step.
    pub fn plural(self, actor: impl Display, verb: impl Display, text: impl Display) -> Note {
        let plural = Some(Plural {
            actors: vec![actor.to_string()],
            verb: verb.to_string(),
            text: text.to_string(),
        });
        Note { plural, ..self }
    }
}
