//! The program `flotilla`. `program.rs` has its commands.

pub(crate) mod check;
pub mod dev;
mod export;
pub(crate) mod files;
mod import;
mod inspect;
mod live;
mod messages;
mod operate;
mod page;
mod play;
pub mod program;
mod progress;
pub mod readers;
mod record;
mod remote;
mod restore;
pub(crate) mod settings;
mod signals;
mod usage;
