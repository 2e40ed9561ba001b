//! What a server tells about itself: INFO, its log, and recordings.

pub(crate) mod info;
pub(crate) mod log;
mod process;
pub mod record;
pub(crate) mod stats;
