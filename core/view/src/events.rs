//! Turns the simulator's events into the playground's: each gets an ID and a caption, and some get
//! a mark on the timeline.

pub(crate) mod lesson_facts;
