//! The settings of a server, from a TOML file, from the environment and from flags.
//!
//! Every value is first a string with a name, wherever it comes from. So a file and a flag accept
//! the same values and get the same errors. Start with `table.rs`. The core declares its own
//! settings.

mod addresses;
pub(crate) mod client_timeouts;
pub(crate) mod limits;
pub(crate) mod no_limit;
mod overrides;
pub(crate) mod policies;
mod redis_file;
pub(crate) mod redis_names;
mod sources;
mod table;
mod to_toml;
pub(crate) mod units;
mod unused;
mod validation;
pub(crate) mod values;
pub(crate) mod warnings;

pub use crate::security::passwords::Passwords;
pub(crate) use addresses::listening;
pub use addresses::loopback;
pub(crate) use overrides::described_tables;
pub use sources::Given;
pub(crate) use sources::{names, variables};
use std::fmt;
pub use table::OWN;
pub use table::ServerSettings;
pub(crate) use to_toml::described_defaults;
pub(crate) use units::from_redis;

/// An error that says where the wrong setting is.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{source_name}: {what}")]
pub struct SettingsError {
    /// A file or `the command line`.
    source_name: String,
    what: String,
}

impl SettingsError {
    fn new(source_name: impl Into<String>, what: impl fmt::Display) -> SettingsError {
        SettingsError {
            source_name: source_name.into(),
            what: what.to_string(),
        }
    }
}

#[cfg(test)]
mod tests;
