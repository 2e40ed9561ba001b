//! Sends each command to Flotilla and to Redis, and keeps their data the same.

use super::events::Events;
use super::has_word;
use super::order::{is_compact, is_definite, lists_members};
use super::replies::{
    are_alike, are_in_same_order, float, is_declared, is_near, with_short_floats,
};
use super::versions::Release;
use crate::common::Connection;
use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use flotilla_redis::{Command, Value, find};
use std::cell::RefCell;

/// One client, with a connection to each.
pub struct Pair<'a> {
    pub ours: Connection,
    pub theirs: Connection,
    release: &'a Release,
    pub is_in_multi: bool,
    /// The commands since MULTI.
    queued: Vec<Queued>,
    /// The subscribers, if keyspace notifications are compared too.
    pub events: Option<&'a RefCell<Events>>,
    is_full: bool,
}

struct Queued {
    row: &'static Command,
    words: Vec<Bytes>,
    /// How many commands of [`Pair::probe`] follow it in Redis's transaction.
    probes: usize,
}

impl Pair<'_> {
    pub fn new(ours: u16, theirs: u16, release: &Release) -> Result<Pair<'_>> {
        Ok(Pair {
            ours: Connection::to(ours)?,
            theirs: Connection::to(theirs)?,
            release,
            is_in_multi: false,
            queued: Vec::new(),
            events: None,
            is_full: false,
        })
    }

    /// Makes both caches full, or lifts the limit. They count memory differently, so it is one
    /// byte.
    pub fn set_full(&mut self, is_full: bool) -> Result<()> {
        self.is_full = is_full;
        self.both(&format!(
            "CONFIG SET maxmemory-policy noeviction maxmemory {}",
            u8::from(is_full)
        ))?;
        let reply = self.compare(&["APPEND", "filler", "x"].map(Bytes::from))?;
        ensure!(is_oom(&reply) == is_full, "{reply}");
        Ok(())
    }

    /// What Flotilla counts for the keys of a command, in a full cache.
    fn memory(&mut self, words: &[Bytes]) -> Result<i64> {
        let row = if self.is_full { find(words).ok() } else { None };
        let mut sum = 0;
        for key in std::collections::BTreeSet::from_iter(row.iter().flat_map(|row| row.keys(words)))
        {
            if let Value::Integer(bytes) =
                self.ours
                    .ask_words(&["MEMORY".into(), "USAGE".into(), key.clone()])?
            {
                sum += bytes;
            }
        }
        Ok(sum)
    }

    /// Sends a command to Redis. `memory` is from before Flotilla has run the command.
    fn ask_redis(&mut self, words: &[Bytes], ours: &Value, memory: i64) -> Result<Value> {
        if let [name, key] = words
            && name.eq_ignore_ascii_case(b"PFCOUNT")
        {
            // With a single key, Redis would store the count in the value.
            return self.theirs.ask_words(&[name, key, key].map(Bytes::clone));
        }
        let theirs = self.theirs.ask_words(words)?;
        if !is_oom(&theirs) || is_oom(ours) {
            return Ok(theirs);
        }
        // Flotilla also accepts a write that needs no room.
        ensure!(
            self.memory(words)? <= memory,
            "{words:?} adds to a full cache"
        );
        self.with_room(|pair| pair.theirs.ask_words(words))
    }

    /// Runs `ask` while Redis has no memory limit.
    fn with_room<T>(&mut self, ask: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        self.theirs.ask("CONFIG SET maxmemory 0")?;
        let answer = ask(self);
        let limit = u8::from(self.is_full);
        self.theirs
            .ask(&format!("CONFIG SET maxmemory {limit}"))
            .and(answer)
    }

    fn is_alike(&self, row: Option<&Command>, ours: &Value, theirs: &Value) -> bool {
        let is_error = |reply: &Value| matches!(reply, Value::Error(_));
        are_alike(row, ours, theirs)
            || are_alike(row, &with_short_floats(ours), &with_short_floats(theirs))
                && self.release.is_too_old_for("the digits of floats")
            || is_error(ours)
                && is_error(theirs)
                && self
                    .release
                    .is_too_new_for("which of several errors a command gets")
    }

    pub fn both(&mut self, line: &str) -> Result<()> {
        self.ours.ask(line).and(self.theirs.ask(line))?;
        self.with_events(Events::compare)
    }

    /// Runs `action` if keyspace notifications are compared.
    fn with_events<T: Default>(&self, action: impl FnOnce(&mut Events) -> Result<T>) -> Result<T> {
        self.events
            .map_or(Ok(T::default()), |events| action(&mut events.borrow_mut()))
    }

    pub fn compares_order(&self) -> bool {
        !self.release.is_other_for("the order of small collections")
    }

    /// Asks Redis for the encodings of the keys whose members a command lists. It also looks at the
    /// key of SET, so that Redis reports an expiry in the past at once.
    fn probe(&mut self, row: &Command, words: &[Bytes]) -> Result<Vec<Value>> {
        if !lists_members(row) && row.name != "set" {
            return Ok(Vec::new());
        }
        row.keys(words)
            .map(|key| {
                self.theirs
                    .ask_words(&["OBJECT".into(), "ENCODING".into(), key.clone()])
            })
            .collect()
    }

    /// Compares the order of two replies, if all `encodings` of the command's keys are compact.
    fn check_order(
        &self,
        words: &[Bytes],
        encodings: &[Value],
        ours: &Value,
        theirs: &Value,
    ) -> Result<()> {
        if let Ok(row) = find(words)
            && encodings.iter().all(is_compact)
            && is_definite(row, words, theirs)
            && self.compares_order()
        {
            ensure!(
                are_in_same_order(row, ours, theirs),
                "{words:?}: Flotilla lists {ours}, and Redis {theirs}"
            );
        }
        Ok(())
    }

    /// Compares the replies to EXEC, of which Redis's includes those to the probes.
    fn is_same_transaction(&mut self, ours: &[Value], mut theirs: &[Value]) -> Result<bool> {
        let mut is_alike = ours.len() == self.queued.len();
        let mut floats_differ = false;
        for (Queued { row, words, probes }, ours) in self.queued.iter().zip(ours) {
            let Some([theirs, encodings @ ..]) = theirs.split_off(..=*probes) else {
                return Ok(false);
            };
            self.check_order(words, encodings, ours, theirs)?;
            is_alike &= self.is_alike(Some(row), ours, theirs) || is_near(row, ours, theirs);
            floats_differ |= ours != theirs && row.name.ends_with("incrbyfloat");
        }
        self.settle(floats_differ)?;
        Ok(is_alike && theirs.is_empty())
    }

    /// Sends a command to both, compares the replies, and returns Flotilla's.
    pub fn compare(&mut self, words: &[Bytes]) -> Result<Value> {
        let memory = self.memory(words)?;
        let row = find(words).ok();
        let ours = self.ours.ask_words(words)?;
        let name = row.map_or("", |row| row.name);
        if is_declared(&ours) && name != "exec" {
            return Ok(ours);
        }
        if is_declared(&ours) {
            return self.undone(&ours).map(|()| ours);
        }
        if name == "spop" && !matches!(ours, Value::Error(_)) {
            return self
                .with_room(|pair| pair.pop_the_same(words, &ours))
                .map(|()| ours);
        }
        let theirs = self.ask_redis(words, &ours, memory)?;
        let encodings = match row {
            Some(row) => self.probe(row, words)?,
            None => Vec::new(),
        };
        self.check_order(words, &encodings, &ours, &theirs)?;

        let is_alike = match (name, &ours, &theirs) {
            ("exec", Value::Array(ours), Value::Array(theirs)) => {
                self.is_same_transaction(ours, theirs)?
            }
            ("scan" | "hscan" | "sscan" | "zscan", Value::Array(_), Value::Array(_)) => {
                scan(&mut self.ours, words)? == scan(&mut self.theirs, words)?
            }
            // Redis counts a key that has expired until something looks at it.
            ("dbsize", Value::Integer(_), Value::Integer(_)) => {
                scan(&mut self.theirs, &["SCAN".into(), "0".into()])?;
                ours == self.theirs.ask("DBSIZE")?
            }
            _ if ours != theirs && row.is_some_and(|row| is_near(row, &ours, &theirs)) => {
                self.settle(true).is_ok()
            }
            _ => self.is_alike(row, &ours, &theirs),
        };
        ensure!(
            is_alike,
            "{words:?}: Flotilla says {ours:?}, and Redis {theirs:?}"
        );
        self.with_events(Events::compare)
            .with_context(|| format!("{words:?}"))?;

        match row {
            Some(row) if ours == Value::status("QUEUED") => self.queued.push(Queued {
                row,
                words: words.to_vec(),
                probes: encodings.len(),
            }),
            _ if name == "multi" && ours == Value::OK => self.queued.clear(),
            _ => {}
        }
        Ok(ours)
    }

    /// Redis pops from a copy, for the form of its reply, and then loses the members that Flotilla
    /// has chosen.
    fn pop_the_same(&mut self, words: &[Bytes], ours: &Value) -> Result<()> {
        let members = |reply: &Value| match reply {
            Value::Array(all) | Value::Set(all) => all.clone(),
            Value::Nil => Vec::new(),
            item => vec![item.clone()],
        };
        self.theirs
            .ask_words(&["COPY".into(), words[1].clone(), "copy".into()])?;
        self.with_events(Events::take_theirs)?;
        let encoding = self.theirs.ask("OBJECT ENCODING copy")?;
        let theirs = self
            .theirs
            .ask_words(&[&[words[0].clone(), "copy".into()], &words[2..]].concat())?;
        self.check_order(words, &[encoding], ours, &theirs)?;

        let key = String::from_utf8_lossy(&words[1]);
        let of_copy = self.with_events(Events::take_theirs)?;
        let expected = Vec::from_iter(of_copy.iter().map(|message| message.replace("copy", &key)));
        self.with_events(|events| events.expect(&expected))?;

        self.theirs.ask("DEL copy")?;
        let shape = |reply| (std::mem::discriminant(reply), members(reply).len());
        ensure!(
            shape(ours) == shape(&theirs),
            "{words:?}: {ours:?} and {theirs:?}"
        );
        for member in members(ours) {
            let Value::Bulk(member) = member else {
                anyhow::bail!("{ours:?}");
            };
            let removed = self
                .theirs
                .ask_words(&["SREM".into(), words[1].clone(), member])?;
            ensure!(removed == Value::Integer(1), "{words:?}: {ours:?}");
        }
        self.with_events(Events::take_theirs).map(drop)
    }

    /// Makes a key's scores equal, if there is room. Redis leaves open what a range of names
    /// selects if scores differ.
    pub fn level_scores(&mut self, key: &Bytes) -> Result<bool> {
        let words = ["ZINTERSTORE", "", "1", "", "WEIGHTS", "0"];
        let words = words.map(|word| {
            if word.is_empty() {
                key.clone()
            } else {
                word.into()
            }
        });
        Ok(!is_oom(&self.compare(&words)?))
    }

    /// Where Flotilla has undone a transaction, Redis must have an error in it, unless the reason
    /// is a limit.
    fn undone(&mut self, ours: &Value) -> Result<()> {
        if ours
            .to_string()
            .split_once(": ")
            .is_some_and(|(_, why)| is_declared(&Value::Error(why.into())))
        {
            return self.theirs.ask("DISCARD").map(drop);
        }
        let theirs = self.theirs.ask("EXEC")?;
        // Flotilla must publish none of these events.
        self.with_events(Events::take_theirs)?;
        let has_error = matches!(&theirs, Value::Array(all) if all.iter().any(|reply| matches!(reply, Value::Error(_))));
        // An invalid SELECT ends a transaction before its watched keys are tested.
        ensure!(
            has_error
                || ours.to_string().contains("DB index")
                || ours.to_string().contains("not an integer"),
            "Flotilla says {ours}, and Redis {theirs}"
        );
        self.both("SELECT 0").and_then(|()| self.settle(true))
    }

    /// After a declared difference, both begin again.
    pub fn settle(&mut self, differ: bool) -> Result<()> {
        if differ {
            self.both("FLUSHALL").and(self.both("SCRIPT FLUSH"))
        } else {
            Ok(())
        }
    }
}

fn is_oom(reply: &Value) -> bool {
    matches!(reply, Value::Error(text) if text.starts_with("OOM"))
}

/// The keys of all pages.
fn scan(connection: &mut Connection, words: &[Bytes]) -> Result<Vec<String>> {
    let mut words = words.to_vec();
    let mut keys = Vec::new();
    let (at, width) = match words[0][0].to_ascii_lowercase() {
        _ if words[0].len() == 4 => (1, 1),
        b's' => (2, 1),
        _ if has_word(&words, "NOVALUES") => (2, 1),
        _ => (2, 2),
    };

    words[at] = "0".into();
    while let Value::Array(page) = connection.ask_words(&words)?
        && let [Value::Bulk(cursor), Value::Array(found)] = &page[..]
    {
        keys.extend(found.chunks(width).map(|item| match &item[1..] {
            [second] if float(second).is_some() => {
                format!("{} {:?}", item[0], float(second).map(|score| score + 0.0))
            }
            _ => format!("{item:?}"),
        }));
        if cursor == "0" {
            break;
        }
        words[at] = cursor.clone();
    }

    keys.sort();
    keys.dedup();
    Ok(keys)
}
