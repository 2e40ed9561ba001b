//! The connections between servers.

pub mod peer;
pub(crate) mod repeater;
