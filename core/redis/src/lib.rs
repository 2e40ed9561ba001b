//! The commands of Redis: [one table](COMMANDS), and one function for each.
//!
//! A command travels through the log as its arguments. When its entry is applied, [`execute`] runs
//! its function against the cache's [`Keyspace`](flotilla_cache::Keyspace). One that only reads may
//! also run outside the log, with [`read`]. The functions know nothing of versions, eviction,
//! sessions or connections.
//!
//! Commands are limited by *work*, a count of their cost that is the same on every server. A
//! cluster's *level* is the version of its replicated behavior: a released level never changes its
//! results. Start reading at `table.rs`, and go on with `interpreter.rs`.
//!
//! Most files hold one family of commands. Beside them, `arguments.rs` and `inline_parser.rs` parse
//! input, `resp.rs` and `listing.rs` encode replies, and `oom.rs` and `levels.rs` decide which
//! commands may run. Modules named `legacy` have what only earlier levels need.
//!
//! To add a command, add a row to `table.rs`, and its function and test to the file of its family,
//! such as `strings.rs`. `COMMAND`, `docs/reference/commands.md` and random commands follow from
//! the row.

mod arguments;
mod bitfield;
mod bits;
mod blocking;
mod collections;
mod command;
mod command_info;
mod consumer_groups;
mod decimal;
mod double;
#[cfg(test)]
mod encoding_tests;
mod expiry;
mod hashes;
mod hit_stats;
mod hyperloglog;
mod inline_parser;
mod interpreter;
mod keys;
mod lcs;
mod legacy;
mod levels;
mod listing;
mod lists;
#[cfg(test)]
mod long_string_tests;
#[cfg(test)]
mod notification_tests;
mod numbers;
mod oom;
mod pattern;
#[cfg(test)]
mod policy_tests;
mod pubsub;
mod ranges;
mod resp;
mod script_engine;
mod scripts;
mod server;
mod set_operations;
mod sets;
mod sort;
mod sorted_sets;
mod streams;
mod strings;
mod syntax;
mod table;
#[cfg(test)]
mod testing;

pub use arguments::{Error, Outcome, database, integer, number, quoted, setting_value};
pub use blocking::{Blocking, blocking};
pub use command::{Command, Family, Flag, Run, ServerCommand, commands_at, find};
pub use double::double_text;
pub use flotilla_cache::{MAX_WORK, OldRule};
pub use inline_parser::{is_config_set, join_line, split_line};
pub use interpreter::{execute, expires_by, keys_of, read, read_with_scripts};
pub use levels::{operation_level, query_level};
pub use pattern::{matches, matches_with_work};
pub use resp::{Value, Version};
pub use script_engine::{Script, ScriptContext, ScriptEngine, ScriptError, Stopped};
pub use scripts::{is_eval, is_reading_script};
pub use streams::id as stream_id;
pub use syntax::random_word;
pub use table::legacy::ALL_COMMANDS;
pub use table::{COMMANDS, lacking_commands};
