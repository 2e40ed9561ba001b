//! Bounds the replies that are built before the host has counted them.
//!
//! The size of a reply is known only when it is there. So reads pause while the new replies exceed
//! their budget, and go on when the host has taken those.

use super::Answers;
use flotilla_cache::Answer;
use flotilla_types::Instant;

#[derive(Clone, Debug, Default)]
pub(crate) struct ReplyBudget {
    /// The most bytes of new replies, or `None` if the host sets no bound.
    budget: Option<u64>,
    /// The bytes of the replies that the host has not taken yet.
    built: u64,
    /// When reads were last held back for lack of budget. The host is woken at once to send them.
    pub(super) held_at: Option<Instant>,
}

impl ReplyBudget {
    pub fn set(&mut self, bytes: u64) {
        self.budget = Some(bytes);
    }

    /// Frees the budget, after the host has taken the replies.
    pub fn clear(&mut self) {
        self.built = 0;
    }

    pub(super) fn add(&mut self, answers: &Answers) {
        self.built += answers
            .iter()
            .flatten()
            .map(Answer::found_bytes)
            .sum::<u64>();
    }

    pub(super) fn is_exceeded(&self) -> bool {
        self.budget.is_some_and(|budget| self.built > budget)
    }
}
