//! What `flotilla-frame` draws and says of a run.

mod captions;
mod decision;
mod disk;
mod logs;
mod metrics;
mod node_views;
mod partition;
mod series;
