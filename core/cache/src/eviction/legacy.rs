//! Converts the eviction state of snapshots in the old format 3, which stored the usage history of
//! every key, whatever the policy.

use super::history::{History, Usage};
use super::{ActivePolicy, Eviction, Kept, PolicyKind, QueuePlace};
use serde::Deserialize;

#[derive(Deserialize)]
pub(crate) struct FormerEviction {
    kind: PolicyKind,
    capacity: u64,
    active: ActivePolicy,
    history: History,
}

impl From<FormerEviction> for Eviction {
    fn from(former: FormerEviction) -> Eviction {
        let FormerEviction {
            kind,
            capacity,
            active,
            history,
        } = former;
        Eviction {
            kind,
            capacity,
            active,
            history: (kind == PolicyKind::Learned).then_some(history),
        }
    }
}

#[derive(Deserialize)]
pub(crate) struct FormerKept {
    place: QueuePlace,
    usage: Usage,
}

impl From<FormerKept> for Kept {
    fn from(former: FormerKept) -> Kept {
        Kept {
            place: former.place,
            usage: Some(former.usage),
        }
    }
}
