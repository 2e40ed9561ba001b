//! Renders the facts about keys, caches and missing voters, with which walkthroughs end.

use super::{Words, agree, quoted, share};
use flotilla_cache::RemovalReason;
use flotilla_frame::explain::eviction::deciding_policy;
use flotilla_frame::explain::{list, number, size, span};
use flotilla_frame::model::KeyName;
use flotilla_types::{Duration, Index, NodeId};

pub(super) fn removal(
    server: NodeId,
    index: Index,
    keys: &[KeyName],
    count: usize,
    why: RemovalReason,
    setting: &str,
    limit: u64,
) -> Words {
    let mut names = Vec::from_iter(keys.iter().map(|key| quoted(&key.name)));
    if count > keys.len() {
        names.push(format!("{} more", number((count - keys.len()) as u64)));
    }
    let names = list(names);
    let them = agree(count, "it", "them");

    let words = match why {
        RemovalReason::Expired => Words::new(
            format!(
                "The {} {names} {}",
                agree(count, "key", "keys"),
                agree(count, "expires", "expire")
            ),
            format!(
                "Keys expire by the time that the leader writes into the log, and never by one \
                 server's clock. Entry {index} has a time past the expiry, so {server} removes \
                 {them}."
            ),
        ),
        RemovalReason::Evicted(policy) => Words::new(
            format!("{server} evicts {names}"),
            format!(
                "The setting {setting} limits the cache to {}, so entry {index} needs room. The \
                 policy {} picks {them}.",
                size(limit),
                deciding_policy(policy)
            ),
        ),
        RemovalReason::EvictedByModel => Words::new(
            format!("{server} evicts {names}"),
            format!("The model has suggested {them}, and entry {index} records that choice."),
        ),
    };
    words.and("Every server does the same when it applies that entry.")
}

pub(super) fn expiry(server: NodeId, key: &KeyName, left: Duration) -> Words {
    let key = quoted(&key.name);
    if left == Duration::ZERO {
        return Words::new(
            format!("By {server}'s clock, {key} is due to expire"),
            "It stays until a committed entry says so.",
        );
    }
    Words::title(format!("The key {key} expires in {}", span(left)))
}

pub(super) fn too_few(working: &[NodeId], voters: usize, missing: usize) -> Words {
    if working.is_empty() {
        return Words::title("No voter works, so none can win");
    }
    Words::new(
        format!(
            "{} voters {} missing, so {} can't win",
            share(voters - working.len(), voters),
            agree(voters - working.len(), "is", "are"),
            list(working)
        ),
        format!("A majority needs {} more.", number(missing as u64)),
    )
}

pub(super) fn wrong_data(
    server: NodeId,
    applied: Index,
    other: NodeId,
    key: &KeyName,
    is_outvoted: bool,
) -> Words {
    let key = quoted(&key.name);
    let title = if is_outvoted {
        format!("{server}'s cache is wrong")
    } else {
        format!("The caches of {server} and {other} disagree")
    };
    Words::new(
        title,
        format!(
            "{server} claims to have applied the log up to entry {applied}, but it differs from \
             {other} in the key {key}."
        ),
    )
}
