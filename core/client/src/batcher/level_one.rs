//! What commands that name a calendar time become at level 1, where the log does not know the
//! calendar.

use flotilla_cache::{Expiry, Operation, Query, TimeToLive};
use flotilla_types::CalendarTime;

/// Replaces an operation's calendar times by durations from `now`, this server's calendar time.
pub(super) fn operation(operation: &mut Operation, now: CalendarTime) {
    match operation {
        Operation::Batch(all) => all.iter_mut().for_each(|part| self::operation(part, now)),
        Operation::Read(read) => query(read),
        Operation::PutWhen { expiry, .. } => {
            if let Expiry::At(at) = *expiry {
                *expiry = Expiry::After(TimeToLive(at.since(now).0.max(1)));
            }
        }
        Operation::ExpireAt { key, at } => {
            let key = key.clone();
            *operation = match at.since(now).0 {
                0 => Operation::Delete { key },
                left => Operation::Touch {
                    key,
                    ttl: Some(TimeToLive(left)),
                },
            };
        }
        _ => {}
    }
}

/// Replaces a query for the time of expiry by one for the time that is left.
pub(super) fn query(query: &mut Query) {
    if let Query::Expiry { key } = query {
        *query = Query::Describe {
            keys: vec![key.clone()],
        };
    }
}
