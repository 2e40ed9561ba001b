//! Answers questions about a whole run (causes, incidents, the sequence diagram), and about many
//! runs (comparisons, the failure search, tests of custom rules).
//!
//! This crate builds on `flotilla-frame`, whose model has the types of its answers. It is given a
//! timeline or a scenario, and knows nothing of the session that asks, or of walkthroughs.
//!
//! Start with [`causes::why`], which follows an event back to what caused it. The other modules
//! each begin with an overview. [`command_log`] follows the clients' commands through a run, for
//! [`incidents`], [`compare`] and [`causes`].

pub mod causes;
pub mod command_log;
pub mod compare;
pub mod custom_rules;
pub mod diagram;
pub mod failure_search;
pub mod incidents;
mod legacy;
