//! A deterministic simulation of servers, disks, network and clients.
//!
//! One scenario gives one run, on every target. The simulation knows nothing of the playground and
//! checks no invariants.
//!
//! A *scenario* has a seed, settings and timed *actions*, such as a crash or a write. A *world*
//! runs it in *steps*, each of which handles one action, message or timer, and reports *events*.
//! Start with `scenario/mod.rs` and `world.rs`.
//!
//! - A server's machine: `node.rs`, with `host.rs` around the replica, `disk.rs` and `device.rs`
//!   for the disk's contents and timing, `clock.rs` and `input_queue.rs`.
//! - Around the servers: `network.rs`, `client.rs`, `connections.rs` for Redis clients, and
//!   `service.rs` for the eviction model.
//! - Actions: `actions.rs` dispatches them, to `faults.rs`, `growth.rs`, `operators.rs`,
//!   `timers.rs` and others. `nemesis/` draws random ones from a seed. `active_faults.rs` says
//!   what is broken now, and how to repair it.
//! - Results: `step.rs` declares the events, `expect.rs` compares a run with its expectations, and
//!   `timeline.rs` goes back in time.
//! - Other sources: `recorded.rs` replays what a real cluster did. `log_table/` reads logs that a
//!   person typed, and says what Raft can do with them.

mod actions;
mod active_faults;
mod alerts;
mod branch;
mod capacity;
mod carried;
mod client;
mod clock;
mod connections;
mod device;
mod disk;
mod distinct;
mod expect;
mod faults;
mod foreign_snapshot;
mod growth;
mod hit_history;
mod host;
mod input_queue;
mod latency;
mod log_table;
mod message_kind;
mod nemesis;
mod network;
mod node;
mod observed;
mod operators;
mod orders;
mod recorded;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod scenario;
mod service;
mod start;
mod step;
mod stored;
mod throttle;
mod timeline;
mod timers;
mod world;

pub use capacity::Capacity;
pub use client::{
    Answered, Answers, Client, ClientConfig, ClientEvent, ClientOutput, OperationResult,
    RetryReason,
};
pub use clock::Clock;
pub use connections::{CallList, ClosedBy, ConnectionEvent, Traffic};
pub use device::{Device, Progress};
pub use disk::{
    CrashReport, DamageError, DiskImage, FileState, FileSurvival, LostData, NameChange, PieceState,
    SimDisk, Survivors, Unsynced, UnsyncedAppend,
};
pub use expect::{Expectation, check_expect, expectations};
pub use faults::SavedDisk;
pub use hit_history::{HitCount, HitHistory};
pub use input_queue::InputQueue;
pub use latency::Latency;
pub use message_kind::MessageKind;
pub use nemesis::{Endurance, FaultyRun, IDLE_WITHIN, RuleRun, RunMode, all_faults_undone};
pub use network::{Address, InFlight, MessageId, Network, NetworkConfig, Payload};
pub use node::{Failure, LastCrash, Node, Status};
pub use observed::observed_expectations;
pub use recorded::{OpenError, Recording, Rerun, RerunResult};
#[allow(deprecated)]
pub use released::{
    ActionRefusal, Cause, RaisedAlert, SimEvent, SimEventKind, Step,
    actions::{Action, ConnectionAction, TimedAction},
    modes::{FaultKind, Mode},
    scenario::{Scenario, Story, WhatIf, branch_point, own_actions},
    timeline::{Branch, Observer, Replay, Timeline},
};
pub use scenario::{
    Answer, Application, DiskConfig, Distribution, Exercise, Expect, Field, FieldKind, Gaps, Keep,
    Operation, Question, ReadPath, ScenarioError, ScenarioFile, StoryStage, StoryStep, SyntaxError,
    Task, VERSION, Verb, Warning, Workload, bounds,
};
pub use service::{ModelService, ServiceConfig, ServiceMode};
pub use start::LastStart;
pub use step::{DuplicationReason, LossReason, Place};
pub use stored::StoredState;
pub use timeline::{Checkpoints, StepTimes};
pub use world::World;

/// For the other crates of this workspace. It is outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::active_faults::{Fault, LinkFault, Prevents, ServerFault};
    pub use crate::alerts::RaisedAlert;
    pub use crate::branch::{Branch, branch_point};
    pub use crate::client::shown::{WORD_BYTES, operation as shown_operation};
    pub use crate::log_table::{
        Assumption, Fate, Leadership, LogTable, Loss, TableEntry, TableError, TableRow, TypedTable,
        Unplayable,
    };
    pub use crate::nemesis::FaultKind;
    pub use crate::network::{Bandwidth, LinkLimits, LinkUsage, Route, STALL_LASTS, Sites};
    pub use crate::scenario::editing;
    pub use crate::scenario::{
        Action, AsCommand, DiskPart, LinkChange, Scenario, Story, TimedAction, WhatIf, own_actions,
    };
    pub use crate::step::{ActionRefusal, Cause, SimEvent, SimEventKind, Step};
    pub use crate::throttle::Throttle;
    pub use crate::timeline::{Observer, Replay, Timeline};
}
