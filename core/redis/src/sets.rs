//! Sets: distinct members. `set_operations.rs` has their unions, intersections and differences.

use crate::arguments::{Error, Outcome, at_least};
use crate::collections::{FIND_WORK, at_ranks, growth, name, random_ranks, remove, remove_ranks};
use crate::listing::{Part, list};
use crate::resp::{Shape, Value};
use bytes::Bytes;
use flotilla_cache::Encoding;
use flotilla_cache::{Collection, Keyspace, Kind::Set, OldRule};

pub(crate) fn sadd(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let members = &args[1..];
    let mut added = 0_usize;
    keyspace.charge(FIND_WORK * members.len() as u64)?;
    let growth = growth(Set, members.len(), members);
    keyspace.change_and_notify(&args[0], Set, growth, "sadd", &mut |set| {
        added = members.iter().filter(|member| set.put(member, &[])).count();
    })?;
    Ok(added.into())
}

pub(crate) fn members(keyspace: &Keyspace<'_>, set: &Collection) -> Outcome {
    Ok(list(keyspace, Shape::Set, set.iter(), &[Part::Name])?)
}

pub(crate) fn sismember(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let set = keyspace.collection(&args[0], Set)?;
    Ok(set.find(&args[1]).is_some().into())
}

pub(crate) fn smove(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let source = &args[0];
    let destination = &args[1];
    let member = &args[2];
    let set = keyspace.collection(source, Set)?;
    if !set.is_empty() {
        // This only checks the destination's type, which Redis does if the source exists.
        keyspace.collection(destination, Set)?;
    }
    let is_member = set.find(member).is_some();
    if !is_member || source == destination {
        return Ok(is_member.into());
    }

    let removal = [source.clone(), member.clone()];
    if !keyspace.follows(OldRule::MoveAddsFirst) {
        // Remove first, because Redis emits the events in that order.
        keyspace.all_or_nothing(|keyspace| {
            remove(keyspace, &removal, Set, "srem")?;
            sadd(keyspace, &args[1..])
        })?;
    } else {
        // Add before removing, so that a refusal never loses the member.
        sadd(keyspace, &args[1..])?;
        remove(keyspace, &removal, Set, "srem")?;
    }
    Ok(true.into())
}

pub(crate) fn spop(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let count = match args {
        [_] => None,
        [_, count] => Some(at_least(0, count)?),
        _ => return Err(Error::syntax()),
    };
    let set = keyspace.collection(&args[0], Set)?;
    let ranks = random_ranks(keyspace, count.unwrap_or(1), set.len())?;
    let reply = match count {
        // Redis lists a whole set as SUNION does.
        Some(_) if set.encoding().is_compact() && ranks.len() == set.len() => {
            members(keyspace, &set.reencoded(Encoding::Intset))?
        }
        Some(_) => list(keyspace, Shape::Set, at_ranks(set, &ranks), &[Part::Name])?,
        None => at_ranks(set, &ranks).next().map_or(Value::Nil, name),
    };
    remove_ranks(keyspace, &args[0], Set, "spop", &mut ranks.into_iter()).and(Ok(reply))
}

#[cfg(test)]
mod tests {
    #[test]
    fn members_are_added_once_and_moved() {
        crate::testing::check(
            r#"
            SADD s a b a => 2
            SMISMEMBER s a c => [1 0]
            SET string 1 => OK
            SMOVE s string a => WRONGTYPE…
            SMOVE s t a => 1
            SMOVE s t a => 0
            SMEMBERS t => ["a"]
            SPOP s 5 => ["b"]
            SPOP s => nil
        "#,
        );
    }
}
