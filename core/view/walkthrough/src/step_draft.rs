//! The draft of a step: the facts about one event that deserves a step in the walkthrough of a run.

use super::fact::Fact;
use flotilla_frame::explain::user_text::without_code;
use flotilla_sim::SimEvent;

/// Decides which of several drafts of one moment gives the step its title. The highest does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// The draft is shown only if nothing else happens at that moment.
    Minor,
    /// Repetitions of the draft are only counted. Every draft of a higher rank is shown.
    Usual,
    /// A catch-up or a write is complete.
    Completion,
    /// A stage of a request, a message or a key that the walkthrough follows.
    Followed,
    /// A turning point, such as a won election or a truncated log.
    Major,
    Action,
    FailedCheck,
}

#[derive(Clone, Debug)]
pub(super) struct StepDraft {
    pub rank: Rank,
    /// The fact that gives the step its title.
    pub headline: Fact,
    /// Further facts, which follow in the step's text.
    pub details: Vec<Fact>,
    /// The headlines of other drafts of the same moment, which the text only mentions.
    pub mentions: Vec<Fact>,
    /// The index of its event in the simulator's step. Some changes have no event.
    pub event: Option<usize>,
    /// A later draft with the same topic is a repetition. Topics are only compared with each other,
    /// so that the reader doesn't get the same sentence twice.
    pub topic: String,
    /// Whether it gets its own step, even if other drafts have the same moment.
    pub stands_alone: bool,
    /// Whether its step can be the last one, and also describe the cluster's final state.
    pub may_end: bool,
}

impl StepDraft {
    /// Makes a draft whose topic is its title without the numbers of terms and entries.
    pub fn new(headline: Fact) -> StepDraft {
        let title = without_code(&headline.words().title);
        let is_number = |word: &&str| word.starts_with(|letter: char| letter.is_ascii_digit());
        StepDraft {
            rank: Rank::Usual,
            headline,
            details: Vec::new(),
            mentions: Vec::new(),
            event: None,
            topic: title.split(' ').filter(|word| !is_number(word)).collect(),
            stands_alone: false,
            may_end: false,
        }
    }

    pub fn of_event(event: &SimEvent) -> StepDraft {
        StepDraft::new(Fact::Happens(event.clone().into()))
    }

    pub fn and(self, detail: Fact) -> StepDraft {
        self.and_all([detail])
    }

    pub fn and_all(mut self, details: impl IntoIterator<Item = Fact>) -> StepDraft {
        self.details.extend(details);
        self
    }

    pub fn ranked(self, rank: Rank) -> StepDraft {
        StepDraft { rank, ..self }
    }

    pub fn alone(self) -> StepDraft {
        StepDraft {
            stands_alone: true,
            ..self
        }
    }

    pub fn may_end(self) -> StepDraft {
        StepDraft {
            may_end: true,
            ..self
        }
    }

    pub fn about(self, topic: String) -> StepDraft {
        StepDraft { topic, ..self }
    }

    pub fn at(self, event: Option<usize>) -> StepDraft {
        StepDraft { event, ..self }
    }
}
