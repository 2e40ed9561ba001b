//! A key that the leader asks the eviction model to score.

use super::command::KeyId;
use super::eviction::Features;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Candidate {
    pub entry: KeyId,
    pub version: u64,
    /// Bytes of key and value.
    pub size: u64,
    pub features: Features,
}
