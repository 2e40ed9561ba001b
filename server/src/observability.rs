//! What a server tells about itself: INFO, its log, metrics, probes, alerts and status.

pub(crate) mod advice;
pub(crate) mod alerts;
pub(crate) mod http;
pub(crate) mod info;
pub(crate) mod journald;
pub(crate) mod log;
pub(crate) mod metrics;
mod process;
mod recovery;
pub(crate) mod stats;
pub(crate) mod status;
pub(crate) mod stderr;
