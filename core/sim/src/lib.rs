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
pub mod legacy;
pub mod log_table;
mod model_service;
mod nemesis;
mod network;
mod node;
mod replay;
mod scenario;
mod timeline;
mod world;

pub use actions::machine_faults::SavedDisk;
pub use client::display::operation as shown_operation;
pub use client::{
    Answered, Answers, Client, ClientConfig, ClientEvent, ClientOutput, OperationResult,
    RetryReason,
};
pub use connections::{CallList, ClosedBy, ConnectionEvent, ServerChoice, Traffic};
pub use disk::capacity::Capacity;
pub use disk::timing::{Device, Progress};
pub use disk::{
    CrashReport, DamageError, DiskImage, FileState, FileSurvival, LostData, NameChange, PieceState,
    SimDisk, Survivors, Unsynced, UnsyncedAppend,
};
pub use expect::derive_expectations::observed_expectations;
pub use expect::{Expectation, check_expect, expectations};
pub use model_service::{ModelService, ServiceConfig, ServiceMode};
pub use nemesis::{
    Checks, Endurance, FaultKind, FaultyRun, IDLE_WITHIN, RuleRun, RunMode, all_faults_undone,
};
pub use network::latency::Latency;
pub use network::message_kind::MessageKind;
pub use network::message_name::MessageName;
pub use network::{
    Address, Bandwidth, InFlight, LinkLimits, LinkUsage, MessageId, Network, NetworkConfig,
    Payload, Route, STALL_LASTS, Sites,
};
pub use node::alerts::RaisedAlert;
pub use node::clock::Clock;
pub use node::input_queue::InputQueue;
pub use node::persisted_state::StoredState;
pub use node::start::LastStart;
pub use node::throttle::Throttle;
pub use node::{Failure, LastCrash, Node, Status};
pub use replay::{OpenError, Recording, Rerun, RerunResult};
pub use scenario::{
    Action, Answer, Application, AsCommand, CommandLine, DiskConfig, DiskPart, Distribution,
    Exercise, Expect, Field, FieldKind, Gaps, Keep, LinkChange, Operation, Origin, Question,
    ReadPath, Scenario, ScenarioError, ScenarioFile, Story, StoryStage, StoryStep, SyntaxError,
    Task, TimedAction, VERSION, Verb, Warning, WhatIf, Workload, WrittenScenario, bounds, editing,
    is_transaction, own_actions,
};
pub use timeline::branch::{Branch, branch_point};
pub use timeline::{Checkpoints, Observer, Replay, StepTimes, Timeline};
pub use world::World;
pub use world::active_faults::{Fault, LinkFault, Prevents, ServerFault};
pub use world::hit_history::{HitCount, HitHistory};
pub use world::step::{
    ActionRefusal, Cause, DuplicationReason, LossReason, Place, SimEvent, SimEventKind, Step,
};
