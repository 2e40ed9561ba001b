//! Builds what the playground draws of the moment shown: the servers with their caches, disks,
//! logs and metrics, the messages in flight, and the stage.

pub(crate) mod cache;
pub(crate) mod disk;
pub(crate) mod logs;
pub(crate) mod messages;
pub(crate) mod metrics;
pub(crate) mod node_views;
mod observed;
pub(crate) mod recovery;
pub(crate) mod series;
pub(crate) mod stage;
