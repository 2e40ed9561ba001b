//! The extensions from Ongaro's dissertation. Raft is safe without them.
//!
//! - `pre_vote` and `stickiness` keep a server that was cut off from deposing a working leader.
//! - `check_quorum` makes a leader that is cut off step down.
//! - `lease` lets a leader answer reads without asking its followers.
//! - `transfer` transfers leadership to a chosen server.

pub(crate) mod check_quorum;
pub(crate) mod lease;
pub(crate) mod pre_vote;
pub(crate) mod stickiness;
pub(crate) mod transfer;
