//! The tests that cross crates. They are one program, because each program is linked with the whole
//! core.
//!
//! `cargo test --test all golden` runs one module.
#![cfg(not(target_arch = "wasm32"))]

mod bootstrap;
mod connections;
mod corpus;
mod crash_points;
mod custom_logs;
mod disk_use;
mod documents;
mod explore;
mod frames;
mod golden;
mod histories;
mod lessons;
mod practice;
mod quotations;
mod released;
mod replay;
mod rolling_restart;
mod save_as_test;
mod scenario_files;
#[path = "../../../core/examples/simulated_cluster.rs"]
mod simulated_cluster;

/// A fast allocator, because the exploration mostly copies states.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
