//! The connections between servers.

pub(crate) mod bootstrap;
pub(crate) mod lookup;
pub(crate) mod network;
pub(crate) mod note;
pub mod peer;
pub(crate) mod repeater;
