//! What a leader asks the model service, which scores keys for eviction, and what that answers.

use flotilla_cache::eviction::Sample;
use flotilla_cache::{Candidate, KeyId};
use flotilla_types::Duration;
use serde::{Deserialize, Serialize};

/// The leader's request to the model service: which of these keys should be evicted?
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ModelRequest {
    /// The run of the server that asked.
    pub run: u64,
    /// The number of the request, which the answer repeats.
    pub id: u64,
    /// Later uses of keys from earlier requests, for training.
    pub samples: Vec<Sample>,
    pub candidates: Vec<Candidate>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ModelResponse {
    /// The run of the server that asked.
    pub run: u64,
    /// The number of the request.
    pub id: u64,
    /// One score per candidate.
    pub scores: Result<Vec<Scored>, ModelError>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Scored {
    pub entry: KeyId,
    pub score: Score,
}

/// The model's score for a key: from 0, keep the key, to 1, evict it. The service may send any
/// bits, even NaN, so two scores are equal if their bits are.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Score(pub f64);

impl PartialEq for Score {
    fn eq(&self, other: &Score) -> bool {
        self.0.to_bits() == other.0.to_bits()
    }
}

impl Eq for Score {}

impl core::hash::Hash for Score {
    fn hash<H: core::hash::Hasher>(&self, state: &mut H) {
        self.0.to_bits().hash(state);
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
pub enum ModelError {
    #[error("the model service cannot be reached")]
    Unreachable,
}

/// Why the leader ignores an answer of the model service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum AnswerFlaw {
    /// It did not arrive in time.
    Late {
        waited: Duration,
    },

    Unreachable,
    /// It has no score for some candidates.
    Missing {
        scored: u64,
        asked: u64,
    },
    /// A score is NaN.
    NotANumber {
        entry: KeyId,
    },
    /// A score is not between 0 and 1.
    OutOfRange {
        entry: KeyId,
    },
    /// It scores a candidate twice.
    Repeated {
        entry: KeyId,
    },
    /// It scores a key that was not in the request.
    Unknown {
        entry: KeyId,
    },
}
