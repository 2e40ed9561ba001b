//! The extensions from Ongaro's dissertation. Raft is safe without them.

pub(crate) mod check_quorum;
pub(crate) mod lease;
pub(crate) mod pre_vote;
pub(crate) mod stickiness;
pub(crate) mod transfer;
