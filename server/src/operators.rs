//! What a server tells about itself: INFO, its log, metrics, status, recordings and backups.

pub(crate) mod advice;
pub(crate) mod alerts;
pub(crate) mod backup;
pub(crate) mod catch_up;
pub(crate) mod http;
pub(crate) mod info;
pub(crate) mod journal;
pub(crate) mod limits;
pub(crate) mod log;
pub(crate) mod metrics;
pub(crate) mod output;
pub(crate) mod policies;
mod process;
pub(crate) mod queue;
pub mod record;
pub(crate) mod recorder;
mod recovery;
pub(crate) mod stats;
pub(crate) mod status;
pub(crate) mod words;
