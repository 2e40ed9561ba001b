//! Reads the keys of a running Redis with SCAN, and their members page by page. Of a key that is written meanwhile, it may
//! get any mixture of former and new members.

use super::{Each, FIELD_EXPIRY, FUNCTIONS, Found, Key, MAX_BYTES, too_long};
use crate::cli::remote::Remote;
use crate::host::timed::calendar;
use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use flotilla_redis::Value;
use std::collections::HashSet;

/// How many members are asked for at first. Later pages aim at a number of bytes.
const FIRST_PAGE: usize = 32;
const MAX_PAGE: usize = 2_000;
const PAGE_BYTES: usize = 1 << 20;

struct Database<'a> {
    redis: &'a mut Remote,
    number: u64,
    /// Possible from Redis 7.4 and Valkey 9 on.
    has_expiring_fields: bool,
    each: Each<'a>,
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Hash,
    List,
    Set,
    SortedSet,
    Stream,
}

pub fn read(address: &str, each: Each<'_>) -> Result<()> {
    ensure!(
        !address.contains('@'),
        "give the password of Redis in REDISCLI_AUTH, as PASSWORD or USER:PASSWORD, not in the address"
    );
    let (address, only) = address.split_once('/').unwrap_or((address, ""));
    let only = (!only.is_empty())
        .then(|| only.parse::<u64>())
        .transpose()
        .context("a database's number may follow the address")?;
    let mut redis = Remote::connect(
        &if address.ends_with(']') || !address.contains(':') {
            format!("{address}:6379")
        } else {
            address.into()
        },
        None,
    )?;
    if let Ok(given) = std::env::var("REDISCLI_AUTH")
        && let Err(error) = redis.ask(&["AUTH", &given])
    {
        let (user, password) = given.split_once(':').ok_or(error)?;
        redis.ask(&["AUTH", user, password])?;
    }
    let Value::Bulk(info) = redis
        .ask(&["INFO", "keyspace"])
        .context("can't read Redis; its password belongs in REDISCLI_AUTH")?
    else {
        bail!("{address} is no Redis")
    };
    // From Redis 7.0 on.
    if only.is_none()
        && let Ok(Value::Array(libraries)) = redis.ask(&["FUNCTION", "LIST"])
    {
        libraries
            .iter()
            .try_for_each(|_| each(Found::Other(FUNCTIONS)))?;
    }
    for line in String::from_utf8_lossy(&info).lines() {
        let Some((Ok(number), counts)) = line
            .strip_prefix("db")
            .and_then(|rest| rest.split_once(':'))
            .map(|(number, counts)| (number.parse(), counts))
        else {
            continue;
        };
        if only.is_none_or(|only| only == number) {
            let mut counts = counts.split(',').filter_map(|count| count.split_once('='));
            let mut database = Database {
                redis: &mut redis,
                number,
                has_expiring_fields: counts.any(|(name, count)| {
                    matches!(name, "subexpiry" | "keys_with_volatile_items") && count != "0"
                }),
                each,
            };
            database.read()?;
        }
    }
    Ok(())
}

impl Database<'_> {
    fn read(&mut self) -> Result<()> {
        self.redis.ask(&["SELECT", &self.number.to_string()])?;
        // SCAN may return a key twice.
        let (mut cursor, mut seen) = ("0".to_owned(), HashSet::new());
        loop {
            let page = self.redis.ask(&["SCAN", &cursor, "COUNT", "100"])?;
            let (next, mut names) = scanned(&page).with_context(|| format!("SCAN got {page}"))?;
            names.retain(|name| seen.insert(name.clone()));
            self.read_keys(&names)?;
            cursor = String::from_utf8_lossy(&next).into();
            if cursor == "0" {
                return Ok(());
            }
        }
    }

    fn read_keys(&mut self, names: &[Bytes]) -> Result<()> {
        // A byte more than is accepted shows that a value is too long, without all of it.
        let last = MAX_BYTES.to_string();
        let commands = |name: &Bytes| {
            [
                command(&["TYPE"], name, &[]),
                command(&["STRLEN"], name, &[]),
                command(&["GETRANGE"], name, &["0", &last]),
                command(&["PTTL"], name, &[]),
            ]
        };
        let now = (calendar().0 / 1_000) as i64;
        let replies = self
            .redis
            .ask_all(&Vec::from_iter(names.iter().flat_map(commands)))?;
        let mut collections = Vec::new();
        for (name, [kind, bytes, value, left]) in names.iter().zip(replies.as_chunks().0) {
            let key = Key {
                database: self.number,
                name: name.clone(),
                expires: match left {
                    Value::Integer(-2) => continue,
                    Value::Integer(left @ 0..) => Some(now.saturating_add(*left)),
                    _ => None,
                },
            };
            let found = match (kind, bytes, value) {
                _ if matches!(left, Value::Error(_)) => Found::Unusable(left.to_string()),
                (_, Value::Integer(bytes), _) if *bytes as u64 > MAX_BYTES => {
                    too_long(*bytes as u64)
                }
                (_, _, Value::Bulk(value)) => Found::String(value.clone()),
                (Value::Status(kind), _, _) if kind != "string" => match Kind::named(kind) {
                    Some(kind) => {
                        collections.push((key, kind));
                        continue;
                    }
                    None => Found::Unusable(format!(
                        "Flotilla has no modules, and no type {}",
                        kind.escape_ascii()
                    )),
                },
                (_, _, refusal) => Found::Unusable(refusal.to_string()),
            };
            (self.each)(Found::Key(key))?;
            (self.each)(found)?;
        }
        let first = |(key, kind): &(Key, Kind)| kind.request(&key.name, "0", FIRST_PAGE);
        let pages = self
            .redis
            .ask_all(&Vec::from_iter(collections.iter().map(first)))?;
        for ((key, kind), page) in collections.into_iter().zip(pages) {
            let name = key.name.clone();
            (self.each)(Found::Key(key))?;
            self.read_members(&name, kind, page)?;
        }
        Ok(())
    }

    /// `page` is the first.
    fn read_members(&mut self, name: &Bytes, kind: Kind, mut page: Value) -> Result<()> {
        let (mut count, mut read) = (FIRST_PAGE, 0);
        loop {
            let Some((cursor, members)) = kind.members(&page) else {
                return (self.each)(Found::Unusable(page.to_string()));
            };
            if kind == Kind::Hash && self.has_expiring_fields && self.any_expires(name, &members)? {
                return (self.each)(Found::Unusable(FIELD_EXPIRY.into()));
            }
            read += members.len();
            let next = match kind {
                Kind::Hash | Kind::Set | Kind::SortedSet => cursor.filter(|cursor| cursor != "0"),
                _ if members.len() < count => None,
                Kind::List => Some(read.to_string()),
                Kind::Stream => members.last().and_then(|entry| id_after(&entry[0])),
            };
            for words in members {
                (self.each)(Found::Member(kind.adding(), words))?;
            }
            let Some(from) = next else { break };
            count = (count * PAGE_BYTES / page.size()).clamp(1, MAX_PAGE.min(4 * count));
            page = self.ask(kind.request(name, &from, count))?;
        }
        match kind {
            Kind::Stream => self.read_stream_info(name),
            _ => Ok(()),
        }
    }

    fn any_expires(&mut self, name: &Bytes, members: &[Vec<Bytes>]) -> Result<bool> {
        let mut request = command(&["HPTTL"], name, &["FIELDS", &members.len().to_string()]);
        request.extend(members.iter().map(|words| words[0].clone()));
        Ok(matches!(self.ask(request)?, Value::Array(times)
            if times.iter().any(|left| matches!(left, Value::Integer(0..)))))
    }

    /// A source without XINFO, such as Flotilla, has no consumer groups, and does not tell the last id.
    fn read_stream_info(&mut self, name: &Bytes) -> Result<()> {
        let Value::Array(info) = self.ask(command(&["XINFO", "STREAM"], name, &[]))? else {
            return Ok(());
        };
        for pair in info.as_chunks().0 {
            match pair {
                [Value::Bulk(field), Value::Bulk(id)] if field == "last-generated-id" => {
                    (self.each)(Found::LastId(id.clone()))?
                }
                [Value::Bulk(field), Value::Integer(count)] if field == "groups" => {
                    (self.each)(Found::ConsumerGroups(*count as u64))?
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn ask(&mut self, command: Vec<Bytes>) -> Result<Value> {
        Ok(self.redis.ask_all(&[command])?.remove(0))
    }
}

impl Kind {
    fn named(name: &[u8]) -> Option<Kind> {
        Some(match name {
            b"hash" => Kind::Hash,
            b"list" => Kind::List,
            b"set" => Kind::Set,
            b"zset" => Kind::SortedSet,
            b"stream" => Kind::Stream,
            _ => return None,
        })
    }

    fn adding(self) -> &'static str {
        match self {
            Kind::Hash => "HSET",
            Kind::List => "RPUSH",
            Kind::Set => "SADD",
            Kind::SortedSet => "ZADD",
            Kind::Stream => "XADD",
        }
    }

    /// Asks for about `count` members. `from` is a cursor, an index or an id.
    fn request(self, name: &Bytes, from: &str, count: usize) -> Vec<Bytes> {
        let scan = |scan| command(&[scan], name, &[from, "COUNT", &count.to_string()]);
        match self {
            Kind::Hash => scan("HSCAN"),
            Kind::Set => scan("SSCAN"),
            Kind::SortedSet => scan("ZSCAN"),
            Kind::List => {
                let last = from.parse::<usize>().unwrap_or_default() + count - 1;
                command(&["LRANGE"], name, &[from, &last.to_string()])
            }
            Kind::Stream => command(&["XRANGE"], name, &[from, "+", "COUNT", &count.to_string()]),
        }
    }

    /// The cursor of a page if it has one, and the arguments that add each member. `None` if the reply is no page.
    fn members(self, page: &Value) -> Option<(Option<String>, Vec<Vec<Bytes>>)> {
        let (cursor, words) = match (self, page) {
            (Kind::Stream, Value::Array(entries)) => {
                let entry = |entry| scanned(entry).map(|(id, words)| [vec![id], words].concat());
                return Some((None, entries.iter().map(entry).collect::<Option<_>>()?));
            }
            (Kind::List, _) => (None, strings(page)?),
            _ => scanned(page)
                .map(|(cursor, words)| (Some(String::from_utf8_lossy(&cursor).into()), words))?,
        };
        let members = match self {
            Kind::Hash => words.chunks_exact(2).map(<[_]>::to_vec).collect(),
            Kind::SortedSet => (words.as_chunks().0.iter())
                .map(|[member, score]| vec![score.clone(), member.clone()])
                .collect(),
            _ => words.into_iter().map(|word| vec![word]).collect(),
        };
        Some((cursor, members))
    }
}

fn command(before: &[&str], key: &Bytes, after: &[&str]) -> Vec<Bytes> {
    let word = |word: &&str| Bytes::copy_from_slice(word.as_bytes());
    let begin = before.iter().map(word).chain([key.clone()]);
    begin.chain(after.iter().map(word)).collect()
}

fn strings(reply: &Value) -> Option<Vec<Bytes>> {
    let Value::Array(items) = reply else {
        return None;
    };
    let string = |item: &Value| match item {
        Value::Bulk(bytes) => Some(bytes.clone()),
        _ => None,
    };
    items.iter().map(string).collect()
}

/// A string and a list of strings, as in a page of SCAN or an entry of a stream.
fn scanned(reply: &Value) -> Option<(Bytes, Vec<Bytes>)> {
    let Value::Array(parts) = reply else {
        return None;
    };
    let [Value::Bulk(first), rest] = &parts[..] else {
        return None;
    };
    Some((first.clone(), strings(rest)?))
}

/// XRANGE of Redis 6.0 can't exclude the start of its range.
fn id_after(id: &[u8]) -> Option<String> {
    let (milliseconds, sequence) = std::str::from_utf8(id).ok()?.split_once('-')?;
    let id = u128::from(milliseconds.parse::<u64>().ok()?) << 64;
    let next = (id | u128::from(sequence.parse::<u64>().ok()?)).checked_add(1)?;
    Some(format!("{}-{}", next >> 64, next as u64))
}
