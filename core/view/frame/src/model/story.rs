//! The story of a scenario: a guided tour in steps, on the branch of the run that is shown. Its
//! "What if" is an alternative that runs on a branch of its own.

use super::{EventView, Evidence, Phrase, StepSubject, playground_types};
use flotilla_sim::StoryStep;
use serde::Serialize;

playground_types! {
    pub struct StoryView {
        pub run: StoryRun,
        /// The story's steps. On the branch of the "What if", only its step.
        pub steps: Vec<StoryStepView>,
        /// The title of the "What if".
        pub what_if: Option<String>,
        /// On the branch of the "What if", the titles of the steps before it.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub earlier: Option<Vec<String>>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub lag: Option<LagView>,
    }

    /// How far a server's log is behind, up to the last step.
    pub struct LagView {
        pub server: u32,
        pub points: Vec<LagPoint>,
    }

    pub struct LagPoint {
        pub time: u64,
        /// The last entry that the cluster has committed.
        pub committed: u64,
        /// The last entry that the server has stored.
        pub stored: u64,
    }

    #[derive(Copy)]
    pub enum StoryRun {
        /// The run is as the scenario file has it.
        Told,
        WhatIf,
        /// The reader has changed something.
        Changed,
    }

    pub struct StoryStepView {
        pub step: StoryStep,
        /// When the step happens; none if it never comes in this run.
        pub time: Option<u64>,
        /// Its place among the steps of that moment, from 0.
        pub position: u32,
        pub event: Option<EventView>,
        /// What a server compared, if the event is a decision.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub evidence: Option<Evidence>,
        /// What the step is about; none if it never comes.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub subject: Option<StepSubject>,
        /// The parts of a generated title and text that quote users' data, as phrases.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub marked: Vec<Vec<Phrase>>,
    }
}
