//! Serializes the leader's shadow caches, for the checkpoints of a recording. As in a snapshot, the
//! queues are not stored, but rebuilt from the keys' places.

use super::{COUNT, Key, MAX_HALVINGS, Scores, Shadows};
use crate::KeyId;
use crate::eviction::s3_fifo::S3Fifo;
use crate::eviction::{Parameters, Policy, Remnant};
use flotilla_types::Map;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub(super) struct Stored {
    halvings: u8,
    keys: Map<u64, Key>,
    policies: [S3Fifo<Parameters>; COUNT],
    ghosts: [Vec<Remnant>; COUNT],
    scores: Scores,
}

impl From<Shadows> for Stored {
    fn from(
        Shadows {
            halvings,
            keys,
            policies,
            scores,
        }: Shadows,
    ) -> Stored {
        let ghosts = policies.each_ref().map(|policy| {
            let all = core::iter::successors(policy.remnant_from(0), |(next, _)| {
                policy.remnant_from(*next)
            });
            all.map(|(_, ghost)| ghost).collect()
        });
        Stored {
            halvings,
            keys,
            policies,
            ghosts,
            scores,
        }
    }
}

impl TryFrom<Stored> for Shadows {
    type Error = &'static str;

    fn try_from(mut stored: Stored) -> Result<Shadows, &'static str> {
        let mut is_consistent = stored.halvings <= MAX_HALVINGS && stored.scores.chosen < COUNT;
        for (shadow, policy) in stored.policies.iter_mut().enumerate() {
            for (hash, key) in &stored.keys {
                let restore = |place| policy.restore(KeyId(*hash), key.size.into(), place);
                is_consistent &= key.places[shadow].is_none_or(restore);
            }
            is_consistent &= stored.ghosts[shadow]
                .iter()
                .all(|ghost| policy.remember(ghost))
                && policy.is_consistent();
        }

        if !is_consistent {
            return Err("the shadow caches contradict each other");
        }
        Ok(Shadows {
            halvings: stored.halvings,
            keys: stored.keys,
            policies: stored.policies,
            scores: stored.scores,
        })
    }
}
