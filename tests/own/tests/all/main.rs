//! `test-raft` with the servers of `own-raft-server`, and fixed seeds.

mod bad_programs;
#[path = "../common/mod.rs"]
mod common;
mod files;
mod rafts;

const SERVER: &str = env!("CARGO_BIN_EXE_own-raft-server");
