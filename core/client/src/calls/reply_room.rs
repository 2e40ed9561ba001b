//! Bounds the replies that are built before the host has counted them.
//!
//! The size of a reply is known only when it is there. So reads pause while the new replies exceed
//! their room, and go on when the host has taken those.

use super::Answers;
use flotilla_cache::Answer;
use flotilla_types::Instant;

#[derive(Clone, Debug, Default)]
pub(crate) struct ReplyRoom {
    /// In bytes. `None` if the host sets no bound.
    room: Option<u64>,
    built: u64,
    /// When it has held reads back. They are due from then on.
    pub(super) held_at: Option<Instant>,
}

impl ReplyRoom {
    pub fn set(&mut self, bytes: u64) {
        self.room = Some(bytes);
    }

    /// The host has taken the replies so far.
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
        self.room.is_some_and(|room| self.built > room)
    }
}
