//! What the simulator and the view know of old feature levels. `scenario/legacy.rs` opens the
//! scenario files of earlier releases.

/// The command for which the request `raise_level` stood, at the prompt of release 0.2.0.
pub const RAISE_LEVEL_COMMAND: &str = "CONFIG SET level 2";
