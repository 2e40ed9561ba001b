//! What a leader observes for its model in a checkpoint of a recording, as release 0.2.0 encodes it: by position. These types never
//! change. Each type that a field names is public and closed, or is encoded as one of these.

use super::{Features, feedback};
use flotilla_types::{Map, Set};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub(super) struct Feedback {
    pub(super) last_number: u64,
    pub(super) pending: Map<(u64, u64), feedback::Observation>,
    pub(super) ends: Set<(u64, u64, u64)>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Observation {
    pub(super) began: u64,
    pub(super) ends: u64,
    pub(super) features: Features,
}
