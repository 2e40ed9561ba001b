//! The story of a scenario, on the branch that is shown.

use super::{EventView, border};
use flotilla_sim::StoryStep;
use serde::Serialize;

border! {
    #[non_exhaustive]
    pub struct StoryView {
        pub run: StoryRun,
        /// On the branch of the "What if", only its step.
        pub steps: Vec<StoryStepView>,
        /// The title of the "What if".
        pub what_if: Option<String>,
    }

    #[derive(Copy)]
    #[non_exhaustive]
    pub enum StoryRun {
        /// As the file has it.
        Told,
        WhatIf,
        /// The reader has changed something.
        Changed,
    }

    #[non_exhaustive]
    pub struct StoryStepView {
        pub step: StoryStep,
        /// None if it never comes in this run.
        pub time: Option<u64>,
        pub event: Option<EventView>,
    }
}
