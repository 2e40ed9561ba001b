//! What Redis's string, counter and expiry commands mean, for the linearizability search and the
//! naive cache. It follows the Redis documentation, and takes only names and the positions of keys
//! from `core/redis`. So these two checks also find a mistake inside a command's own function.
//!
//! A [`StringCommand`] is a [`KeyCommand`] for each of its keys. `parse.rs` reads the words,
//! `reply.rs` the replies, and `other_writes.rs` finds the keys that any other command may write.
//!
//! The commands are GET, GETEX, GETDEL, GETSET, GETRANGE, SUBSTR, STRLEN, MGET, SET, SETNX, SETEX,
//! PSETEX, SETRANGE, APPEND, MSET, MSETNX, INCR, INCRBY, DECR, DECRBY, DEL, UNLINK, EXISTS, TOUCH,
//! PERSIST and the families of EXPIRE and TTL, in database 0.

mod other_writes;
mod parse;
mod reply;
#[cfg(test)]
mod tests;

pub(crate) use other_writes::OtherWrites;
pub(crate) use reply::{Reply, excerpt};

use bytes::Bytes;

/// A command of this module, with well-formed arguments.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StringCommand<'a> {
    /// The keys, each followed by its value if the command sets several.
    keys: &'a [Bytes],
    pub form: Form<'a>,
}

/// How a command combines its keys.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Form<'a> {
    /// It has one key.
    One(KeyCommand<'a>),
    /// MGET replies with a list of the values.
    List,
    /// DEL and EXISTS reply with the sum for all keys.
    Sum(KeyCommand<'a>),
    /// MSET sets all keys.
    SetAll,
    /// MSETNX sets all keys if none exists.
    SetAllIfNew,
}

/// What a command does with one key.
#[derive(Clone, Copy, Debug)]
pub(crate) enum KeyCommand<'a> {
    /// GET, or GETEX with a new expiry.
    Get(Lifetime),
    GetAndDelete,
    GetRange(i64, i64),
    Length,
    Exists,
    Delete,
    Set {
        value: &'a Bytes,
        /// Whether the key must exist or must be absent.
        exists: Option<bool>,
        lifetime: Lifetime,
        returns: Returns,
    },
    SetRange(usize, &'a Bytes),
    Append(&'a Bytes),
    Add(i64),
    Expire(Lifetime, ExpireIf),
    Persist,
    /// TTL and its relatives. They count in units of so many microseconds.
    Expiry {
        unit: u64,
        from_now: bool,
    },
}

/// What a `SET` replies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Returns {
    OkOrNil,
    OneOrZero,
    FormerValue,
}

/// The conditions of an `EXPIRE`.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ExpireIf {
    /// NX or XX: whether the key must have an expiry.
    has_expiry: Option<bool>,
    /// GT or LT: whether the new expiry must be later, or else earlier.
    is_later: Option<bool>,
}

/// The expiry that a command gives a key. Times are in microseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lifetime {
    Kept,
    Forever,
    For(i64),
    /// A calendar time.
    Until(i64),
}

/// An existing key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Held<'a> {
    pub value: &'a Bytes,
    /// The calendar time of its expiry, in microseconds.
    pub expires: Option<u64>,
}

/// What becomes of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    Nothing,
    Delete,
    Write(Bytes, Lifetime),
    Expire(Lifetime),
}

impl<'a> StringCommand<'a> {
    /// Lists the keys in order, with what the command does with each.
    pub fn steps(self) -> impl Iterator<Item = (&'a Bytes, KeyCommand<'a>)> {
        let sets_pairs = matches!(self.form, Form::SetAll | Form::SetAllIfNew);
        let all = self.keys.chunks(1 + usize::from(sets_pairs));
        all.map(move |words| {
            let command = match self.form {
                Form::One(command) | Form::Sum(command) => command,
                Form::List => KeyCommand::Get(Lifetime::Kept),
                Form::SetAll => KeyCommand::set(&words[1], Lifetime::Forever),
                Form::SetAllIfNew => KeyCommand::Set {
                    value: &words[1],
                    exists: Some(false),
                    lifetime: Lifetime::Forever,
                    returns: Returns::OneOrZero,
                },
            };
            (&words[0], command)
        })
    }

    /// Returns the `MSET` that an `MSETNX` is if none of its keys exists.
    pub fn unconditional(self) -> Self {
        let form = Form::SetAll;
        StringCommand { form, ..self }
    }
}

impl Lifetime {
    /// Returns the calendar time at which a key expires that gets this lifetime `now`. It is `None`
    /// for `Kept` too.
    pub fn end(self, now: u64) -> Option<u64> {
        match self {
            Lifetime::Kept | Lifetime::Forever => None,
            Lifetime::For(span) => Some(now.saturating_add_signed(span)),
            Lifetime::Until(time) => Some(time.max(0).unsigned_abs()),
        }
    }
}

impl<'a> KeyCommand<'a> {
    fn set(value: &'a Bytes, lifetime: Lifetime) -> KeyCommand<'a> {
        KeyCommand::Set {
            value,
            exists: None,
            lifetime,
            returns: Returns::OkOrNil,
        }
    }

    /// Returns the reply and the effect of a single cache that holds this for the key. `now` is the
    /// calendar time in microseconds.
    pub fn run(self, held: Option<Held<'_>>, now: u64) -> (Reply, Change) {
        let (reply, change) = self.run_without_deadline(held, now);
        match change {
            // An expiry that is not in the future removes the key at once.
            Change::Write(_, lifetime) | Change::Expire(lifetime)
                if lifetime.end(now).is_some_and(|end| end <= now) =>
            {
                (reply, Change::Delete)
            }
            change => (reply, change),
        }
    }

    fn run_without_deadline(self, held: Option<Held<'_>>, now: u64) -> (Reply, Change) {
        let found = || held.map_or(Reply::Nil, |held| Reply::Bulk(held.value.clone()));
        let value = held.map_or(&[][..], |held| held.value);
        let expires = held.and_then(|held| held.expires);
        let rewrite = |value: Vec<u8>| {
            let length = Reply::Integer(value.len() as i64);
            (length, Change::Write(value.into(), Lifetime::Kept))
        };

        match self {
            KeyCommand::Get(lifetime) => {
                let changes = match lifetime {
                    Lifetime::Kept => false,
                    Lifetime::Forever => expires.is_some(),
                    Lifetime::For(_) | Lifetime::Until(_) => held.is_some(),
                };
                (found(), Change::Expire(lifetime).only_if(changes))
            }
            KeyCommand::GetAndDelete => (found(), Change::Delete),
            KeyCommand::GetRange(start, end) => {
                let part = Bytes::copy_from_slice(substring(value, start, end));
                (Reply::Bulk(part), Change::Nothing)
            }
            KeyCommand::Length => (Reply::Integer(value.len() as i64), Change::Nothing),
            KeyCommand::Exists => (Reply::flag(held.is_some()), Change::Nothing),
            KeyCommand::Delete => (Reply::flag(held.is_some()), Change::Delete),
            KeyCommand::Set {
                value,
                exists,
                lifetime,
                returns,
            } => {
                let sets = exists.is_none_or(|exists| exists == held.is_some());
                let reply = match returns {
                    Returns::OkOrNil if sets => Reply::Ok,
                    Returns::OkOrNil => Reply::Nil,
                    Returns::OneOrZero => Reply::flag(sets),
                    Returns::FormerValue => found(),
                };
                (reply, Change::Write(value.clone(), lifetime).only_if(sets))
            }
            KeyCommand::SetRange(_, part) if part.is_empty() => KeyCommand::Length.run(held, now),
            KeyCommand::SetRange(offset, part) => {
                let mut whole = value.to_vec();
                whole.resize(whole.len().max(offset + part.len()), 0);
                whole[offset..][..part.len()].copy_from_slice(part);
                rewrite(whole)
            }
            KeyCommand::Append(part) => rewrite([value, part].concat()),
            KeyCommand::Add(amount) => {
                let Some(number) = held.map_or(Some(0), |held| integer(held.value)) else {
                    return (Reply::NotANumber, Change::Nothing);
                };
                let Some(sum) = number.checked_add(amount) else {
                    return (Reply::Overflow, Change::Nothing);
                };
                let written = Change::Write(sum.to_string().into(), Lifetime::Kept);
                (Reply::Integer(sum), written)
            }
            KeyCommand::Expire(lifetime, condition) => {
                let applies = held.is_some() && condition.holds(expires, lifetime.end(now));
                (
                    Reply::flag(applies),
                    Change::Expire(lifetime).only_if(applies),
                )
            }
            KeyCommand::Persist => {
                let removed = Change::Expire(Lifetime::Forever).only_if(expires.is_some());
                (Reply::flag(expires.is_some()), removed)
            }
            KeyCommand::Expiry { unit, from_now } => {
                let origin = if from_now { now } else { 0 };
                let rounded = |time: u64| (time.saturating_sub(origin) + unit / 2) / unit;
                let without_time = if held.is_some() { -1 } else { -2 };
                let time = expires.map_or(without_time, |time| rounded(time) as i64);
                (Reply::Integer(time), Change::Nothing)
            }
        }
    }

    /// Tells whether the command may change its key.
    pub fn writes(self) -> bool {
        !matches!(
            self,
            KeyCommand::Get(Lifetime::Kept)
                | KeyCommand::GetRange(..)
                | KeyCommand::Length
                | KeyCommand::Exists
                | KeyCommand::Expiry { .. }
        )
    }

    /// Tells whether it replaces its key, whatever that has held.
    pub fn is_blind(self) -> bool {
        matches!(
            self,
            KeyCommand::Set { exists: None, lifetime, returns: Returns::OkOrNil, .. }
                if lifetime != Lifetime::Kept
        )
    }

    /// Tells whether its reply depends on the value of an existing key.
    pub fn reads_value(self) -> bool {
        match self {
            KeyCommand::Set { returns, .. } => returns == Returns::FormerValue,
            KeyCommand::Exists
            | KeyCommand::Delete
            | KeyCommand::Expire(..)
            | KeyCommand::Persist
            | KeyCommand::Expiry { .. } => false,
            _ => true,
        }
    }

    /// Tells whether its reply or its effect depends on the expiry of an existing key.
    pub fn reads_expiry(self) -> bool {
        match self {
            KeyCommand::Expire(_, condition) => {
                condition.has_expiry.is_some() || condition.is_later.is_some()
            }
            KeyCommand::Get(lifetime) => lifetime == Lifetime::Forever,
            KeyCommand::Persist | KeyCommand::Expiry { .. } => true,
            _ => false,
        }
    }

    /// Returns the value that the key must have had, if the reply shows it.
    pub fn former_value(self, reply: &Reply) -> Option<Bytes> {
        match (self, reply) {
            (KeyCommand::GetRange(..), _) => None,
            (_, Reply::Bulk(value)) => Some(value.clone()),
            (KeyCommand::Add(amount), Reply::Integer(sum)) => {
                Some(sum.checked_sub(amount)?.to_string().into())
            }
            _ => None,
        }
    }
}

impl ExpireIf {
    /// Compares a key's expiry with the new one. No expiry counts as later than any.
    fn holds(self, present: Option<u64>, new: Option<u64>) -> bool {
        let [old, new] = [present, new].map(|time| time.unwrap_or(u64::MAX));
        let is_in_order = |is_later| if is_later { new > old } else { new < old };
        self.has_expiry.is_none_or(|has| has == present.is_some())
            && self.is_later.is_none_or(is_in_order)
    }
}

impl Change {
    fn only_if(self, happens: bool) -> Change {
        if happens { self } else { Change::Nothing }
    }
}

/// Returns the bytes from `start` to `end`, inclusive. A negative position counts from the end.
fn substring(value: &[u8], start: i64, end: i64) -> &[u8] {
    if start < 0 && start > end {
        return &[];
    }
    let position = |given: i64| match usize::try_from(given) {
        Ok(position) => position,
        Err(_) => value.len().saturating_sub(given.unsigned_abs() as usize),
    };
    let after_end = position(end).saturating_add(1).min(value.len());
    value.get(position(start)..after_end).unwrap_or_default()
}

/// Parses an integer, if an increment would write it the same way.
fn integer(word: &[u8]) -> Option<i64> {
    let number: i64 = str::from_utf8(word).ok()?.parse().ok()?;
    (number.to_string().as_bytes() == word).then_some(number)
}
