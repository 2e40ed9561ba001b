//! PUBLISH and PUBSUB. Subscribing is a matter of connections, so a server has those commands.

use crate::arguments::{Error, Outcome};
use crate::interpreter::check_reply_size;
use crate::keys::is_match;
use crate::resp::Value;
use bytes::Bytes;
use flotilla_cache::{Keyspace, Scope};

/// The work charged for handing a message to one subscriber.
const DELIVERY_WORK: u64 = 20;
/// The work charged for each channel or pattern that is examined.
const NAME_WORK: u64 = 5;

fn matches(keyspace: &Keyspace<'_>, pattern: &[u8], channel: &[u8]) -> Result<bool, Error> {
    keyspace.charge(NAME_WORK)?;
    is_match(keyspace, pattern, channel)
}

pub(crate) fn publish(keyspace: &mut Keyspace<'_>, args: &[Bytes], scope: Scope) -> Outcome {
    let channel = &args[0];
    let message = &args[1];
    let subscriptions = keyspace.subscriptions();
    keyspace.check_value(message.len() as u64)?;

    let mut receivers = subscriptions.count(scope, channel);
    let mut patterns = Vec::new();
    if scope == Scope::Channel {
        for (pattern, count) in subscriptions.names(Scope::Pattern) {
            if matches(keyspace, &pattern, channel)? {
                receivers += count;
                patterns.push(pattern);
            }
        }
    }

    if receivers > 0 {
        // A server keeps one copy for the channel and one for each pattern. At a unit for each
        // byte, the limit of work also bounds that memory.
        let bytes = channel.len() + message.len();
        let copies = patterns
            .iter()
            .map(|pattern| (pattern.len() + bytes) as u64);
        keyspace.charge(DELIVERY_WORK * receivers + bytes as u64 + copies.sum::<u64>())?;
        keyspace.publish(scope, channel, patterns, message);
    }
    Ok(Value::Integer(receivers as i64))
}

pub(crate) fn pubsub(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let name = args[0].to_ascii_uppercase();
    let subscriptions = keyspace.subscriptions();
    let (scope, name) = match name.strip_prefix(b"SHARD") {
        Some(rest) => (Scope::Shard, rest),
        None => (Scope::Channel, &name[..]),
    };

    let mut reply = Vec::new();
    match (name, &args[1..]) {
        (b"CHANNELS", pattern @ ([] | [_])) => {
            let pattern = pattern.first().map_or(&b"*"[..], |pattern| pattern);
            for (channel, _) in subscriptions.names(scope) {
                if matches(keyspace, pattern, &channel)? {
                    reply.push(Value::Bulk(channel));
                }
            }
        }
        (b"NUMSUB", channels) => {
            for channel in channels {
                keyspace.charge(DELIVERY_WORK)?;
                let count = subscriptions.count(scope, channel) as i64;
                reply.extend([Value::Bulk(channel.clone()), count.into()]);
            }
        }
        (b"NUMPAT", []) if scope == Scope::Channel => return Ok(subscriptions.patterns().into()),
        _ => return Err(Error::subcommand("pubsub", &args[0])),
    }

    let reply = Value::Array(reply);
    check_reply_size(keyspace, reply.size())?;
    Ok(reply)
}
