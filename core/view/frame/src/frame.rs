//! Builds what the playground draws of the moment shown: the servers with their caches, disks,
//! logs and metrics, the messages in flight, and the stage.

pub mod cache;
pub(crate) mod disk;
pub mod logs;
pub mod messages;
pub(crate) mod metrics;
pub mod node_views;
mod observed;
pub mod recovery;
pub mod series;
pub mod stage;
