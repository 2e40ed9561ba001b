//! Runs Redis commands on the naive cache, and compares the results with the real replies.

use crate::string_commands::{
    Change, Form, Held, KeyCommand, Lifetime, OtherWrites, Reply, StringCommand,
};
use bytes::Bytes;
use flotilla_cache::RedisCommand;
use flotilla_cache::naive::{NaiveCache, NaiveKeyspace};
use flotilla_types::{CalendarTime, LogTime};

/// The naive cache's meaning of commands.
#[derive(Clone, Debug, Default)]
pub(super) struct Commands {
    other_writes: OtherWrites,
    /// How many replies were compared.
    pub compared: u64,
}

/// What a command does with one key. `None` if that depends on a key which is unknown.
type Outcome = Option<(Reply, Change)>;

impl Commands {
    /// Runs a command of the log. See [`flotilla_cache::naive::Judge`].
    pub fn apply(
        &mut self,
        keyspace: &mut NaiveKeyspace<'_>,
        command: &RedisCommand,
        encoded: Option<&Bytes>,
    ) -> Result<(), String> {
        let now = keyspace.cache().time();
        let Some(parsed) = StringCommand::of(command) else {
            // It may be a read of all keys, which changes nothing.
            self.read(keyspace.cache(), command, now, || encoded.cloned())?;
            self.forget_written(keyspace, command);
            return Ok(());
        };

        let reply = encoded.map(Reply::decode);
        if let Some(refusal) = reply.as_ref().filter(|reply| reply.is_refusal()) {
            return check_refusal(keyspace.cache(), parsed, refusal);
        }
        if let Form::SetAllIfNew = parsed.form {
            return self.set_all_if_new(keyspace, parsed, reply.as_ref());
        }

        let mut replies = Vec::new();
        for (key, step) in parsed.steps() {
            let (reply, change) = outcome(keyspace.cache(), key, step, now).unzip();
            match change {
                Some(change) => carry_out(keyspace, key, change)?,
                None if step.writes() => keyspace.forget(key),
                None => {}
            }
            replies.push(reply);
        }
        self.compare(joined(parsed.form, replies, reply.as_ref()), reply.as_ref())
    }

    /// Checks the reply to a command that only reads, at log time `now`.
    pub fn read(
        &mut self,
        cache: &NaiveCache,
        command: &RedisCommand,
        now: LogTime,
        encoded: impl FnOnce() -> Option<Bytes>,
    ) -> Result<(), String> {
        let parsed = StringCommand::of(command);
        let counts_keys = command.database == 0
            && matches!(&command.words[..], [name] if name.eq_ignore_ascii_case(b"DBSIZE"));
        if parsed.is_none() && !counts_keys {
            return Ok(());
        }

        let reply = encoded().as_ref().map(Reply::decode);
        let expected = match parsed {
            _ if reply == Some(Reply::OverLimit) => None,
            Some(parsed) => {
                let steps = parsed.steps();
                let replies = steps.map(|(key, step)| Some(outcome(cache, key, step, now)?.0));
                joined(parsed.form, replies.collect(), reply.as_ref())
            }
            None => (cache.knows_all_keys()).then(|| Reply::Integer(cache.keys().len() as i64)),
        };
        self.compare(expected, reply.as_ref())
    }

    fn forget_written(&mut self, keyspace: &mut NaiveKeyspace<'_>, command: &RedisCommand) {
        let written = (self.other_writes).of(&command.words, command.database.into());
        if written.is_all {
            keyspace.forget_all();
        }
        if written.is_elsewhere {
            keyspace.note_other_database();
        }
        for key in &written.keys {
            keyspace.forget(key);
        }
    }

    fn set_all_if_new(
        &mut self,
        keyspace: &mut NaiveKeyspace<'_>,
        command: StringCommand<'_>,
        reply: Option<&Reply>,
    ) -> Result<(), String> {
        let cache = keyspace.cache();
        let known = Option::<Vec<_>>::from_iter(command.steps().map(|(key, _)| cache.known(key)));
        let sets = known.map(|all| all.iter().all(Option::is_none));

        for (key, step) in command.steps() {
            match sets {
                Some(true) => carry_out(keyspace, key, step.run(None, 0).1)?,
                Some(false) => {}
                None => keyspace.forget(key),
            }
        }
        self.compare(sets.map(Reply::flag), reply)
    }

    /// Compares the real reply with the expected one, if that is known.
    fn compare(&mut self, expected: Option<Reply>, real: Option<&Reply>) -> Result<(), String> {
        let Some(expected) = expected else {
            return Ok(());
        };

        self.compared += u64::from(real.is_some());
        match real {
            Some(real) if *real != expected => {
                Err(format!("the reply is \"{real}\", and not \"{expected}\""))
            }
            None if expected.is_failure() => Err(format!("it succeeds, although {expected}")),
            _ => Ok(()),
        }
    }
}

/// Joins the replies for a command's keys. Returns `None` if the result is unknown. A list takes
/// the items for unknown keys from the `real` reply.
fn joined(form: Form<'_>, replies: Vec<Option<Reply>>, real: Option<&Reply>) -> Option<Reply> {
    if replies.iter().all(Option::is_none) {
        return None;
    }
    match (form, real) {
        (Form::List, Some(Reply::List(items))) if items.len() == replies.len() => {
            let known = replies.into_iter().zip(items);
            let items = known.map(|(known, real)| known.unwrap_or_else(|| real.clone()));
            Some(Reply::List(items.collect()))
        }
        (Form::List, _) => Some(Reply::List(replies.into_iter().flatten().collect())),
        (Form::Sum(_), _) => {
            let count = |reply: Option<Reply>| Some(i64::from(reply? == Reply::flag(true)));
            let sum: Option<i64> = replies.into_iter().map(count).sum();
            sum.map(Reply::Integer)
        }
        _ => replies.into_iter().next()?,
    }
}

fn outcome(cache: &NaiveCache, key: &Bytes, step: KeyCommand<'_>, now: LogTime) -> Outcome {
    let cached = cache.known(key).or(step.is_blind().then_some(None))?;
    let held = cached.map(|cached| Held {
        value: &cached.value,
        expires: cached.expires.map(|time| cache.calendar_time(time).0),
    });
    Some(step.run(held, cache.calendar_time(now).0))
}

fn carry_out(keyspace: &mut NaiveKeyspace<'_>, key: &Bytes, change: Change) -> Result<(), String> {
    let cache = keyspace.cache();
    let expires = |lifetime| match lifetime {
        Lifetime::Kept => cache.keys().get(key)?.expires,
        new => {
            let now = cache.calendar_time(cache.time());
            Some(cache.log_time(CalendarTime(new.end(now.0)?)))
        }
    };
    match change {
        Change::Nothing => {}
        Change::Delete => keyspace.delete(key),
        Change::Write(value, lifetime) => return keyspace.set(key, value, expires(lifetime)),
        Change::Expire(lifetime) => keyspace.set_expiry(key, expires(lifetime)),
    }
    Ok(())
}

/// Checks that a write of one key is refused for lack of room only if there may be none.
fn check_refusal(
    cache: &NaiveCache,
    command: StringCommand<'_>,
    refusal: &Reply,
) -> Result<(), String> {
    let (Form::One(_), Reply::NoRoom) = (command.form, refusal) else {
        return Ok(());
    };
    let may_lack_room =
        command.steps().any(
            |(key, step)| match outcome(cache, key, step, cache.time()) {
                Some((_, Change::Write(value, _))) => cache.may_lack_room(key, &value),
                known => known.is_none(),
            },
        );
    if may_lack_room {
        return Ok(());
    }
    Err("it is refused, although the cache has room".into())
}
