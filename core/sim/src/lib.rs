//! A deterministic simulation of servers, disks, network and clients.
//!
//! One scenario gives one run, on every target. The simulation knows nothing of the playground and
//! checks no invariants.
//!
//! A *scenario* has a seed, settings and timed *actions*, such as a crash or a write. A *world*
//! runs it in *steps*, each of which handles one action, message or timer, and reports *events*.
//! Start with `scenario.rs` and `world.rs`.
//!
//! - The world's parts: `node`, `disk`, `network`, `client`, Redis `connections`, `model_service`.
//! - Its inputs: a `scenario`, random faults from the `nemesis`, the `replay` of a real cluster's
//!   recording, or a user's `log_table`. `actions` carries out each action.
//! - Its results: `expect` compares a run with its expectations, and `timeline` goes back in time.

mod actions;
mod client;
mod connections;
mod disk;
mod expect;
mod log_table;
mod model_service;
mod nemesis;
mod network;
mod node;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod replay;
mod scenario;
mod timeline;
mod world;

pub use actions::machine_faults::SavedDisk;
pub use client::{
    Answered, Answers, Client, ClientConfig, ClientEvent, ClientOutput, OperationResult,
    RetryReason,
};
pub use connections::{CallList, ClosedBy, ConnectionEvent, Traffic};
pub use disk::capacity::Capacity;
pub use disk::timing::{Device, Progress};
pub use disk::{
    CrashReport, DamageError, DiskImage, FileState, FileSurvival, LostData, NameChange, PieceState,
    SimDisk, Survivors, Unsynced, UnsyncedAppend,
};
pub use expect::derive_expectations::observed_expectations;
pub use expect::{Expectation, check_expect, expectations};
pub use model_service::{ModelService, ServiceConfig, ServiceMode};
pub use nemesis::{Endurance, FaultyRun, IDLE_WITHIN, RuleRun, RunMode, all_faults_undone};
pub use network::latency::Latency;
pub use network::message_kind::MessageKind;
pub use network::{Address, InFlight, MessageId, Network, NetworkConfig, Payload};
pub use node::clock::Clock;
pub use node::input_queue::InputQueue;
pub use node::persisted_state::StoredState;
pub use node::start::LastStart;
pub use node::{Failure, LastCrash, Node, Status};
#[allow(deprecated)]
pub use released::{
    ActionRefusal, Cause, RaisedAlert, SimEvent, SimEventKind, Step,
    actions::{Action, ConnectionAction, TimedAction},
    modes::{FaultKind, Mode},
    scenario::{Scenario, Story, WhatIf, branch_point, own_actions},
    timeline::{Branch, Observer, Replay, Timeline},
};
pub use replay::{OpenError, Recording, Rerun, RerunResult};
pub use scenario::{
    Answer, Application, DiskConfig, Distribution, Exercise, Expect, Field, FieldKind, Gaps, Keep,
    Operation, Question, ReadPath, ScenarioError, ScenarioFile, StoryStage, StoryStep, SyntaxError,
    Task, VERSION, Verb, Warning, Workload, bounds,
};
pub use timeline::{Checkpoints, StepTimes};
pub use world::World;
pub use world::hit_history::{HitCount, HitHistory};
pub use world::step::{DuplicationReason, LossReason, Place};

/// For the other crates of this workspace. It is outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::client::display::{WORD_BYTES, operation as shown_operation};
    pub use crate::log_table::{
        Assumption, Fate, Leadership, LogTable, Loss, TableEntry, TableError, TableRow, TypedTable,
        Unplayable,
    };
    pub use crate::nemesis::FaultKind;
    pub use crate::network::{Bandwidth, LinkLimits, LinkUsage, Route, STALL_LASTS, Sites};
    pub use crate::node::alerts::RaisedAlert;
    pub use crate::node::throttle::Throttle;
    pub use crate::scenario::editing;
    pub use crate::scenario::{
        Action, AsCommand, DiskPart, LinkChange, Scenario, Story, TimedAction, WhatIf, own_actions,
    };
    pub use crate::timeline::branch::{Branch, branch_point};
    pub use crate::timeline::{Observer, Replay, Timeline};
    pub use crate::world::active_faults::{Fault, LinkFault, Prevents, ServerFault};
    pub use crate::world::step::{ActionRefusal, Cause, SimEvent, SimEventKind, Step};
}
