//! The program `flotilla`. `args.rs` has its commands.

mod admin;
pub mod args;
pub(crate) mod check;
pub mod dev;
mod export;
pub mod fuzz_entry;
mod import;
mod inspect;
mod live_view;
mod logging;
mod play;
mod progress;
mod record;
mod redis_client;
mod replay;
mod restore;
mod signals;
mod stopped_server;
mod usage;
mod web_server;
