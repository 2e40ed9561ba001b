//! Reads the keys of a running Redis with SCAN, and their members page by page. A key that is
//! written meanwhile may come out as any mixture of its old and new members.

mod replies;
mod streams;

use super::source::Info;
use super::{Command, Each, FIELD_EXPIRY, FUNCTIONS, Found, Key, command, now_ms, too_long, word};
use crate::cli::redis_client::RedisClient;
use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use flotilla_redis::Value;
use replies::{Unexpected, headed, items, string, strings};
use std::collections::{BTreeSet, HashSet};
use std::ops::Range;

/// How many members are asked for at first. Later pages aim at a number of bytes.
const FIRST_PAGE: usize = 32;
const MAX_PAGE: usize = 2_000;
const PAGE_BYTES: usize = 1 << 20;

struct Database<'a> {
    redis: &'a mut RedisClient,
    number: u64,
    value_bytes: u64,
    has_groups: bool,
    /// Whether any hash field has an expiry, which is possible from Redis 7.4 and Valkey 9 on.
    has_expiring_fields: bool,
    each: Each<'a>,
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Hash,
    List,
    Set,
    SortedSet,
}

/// Reports the keys of all databases, or of the database `only`, to `each`. It fetches at most
/// `value_bytes + 1` bytes of a string.
pub fn read(
    mut redis: RedisClient,
    only: Option<u64>,
    value_bytes: u64,
    each: Each<'_>,
) -> Result<()> {
    let info = Info::of(&mut redis)
        .context("can't read from Redis; if it needs a password, set REDISCLI_AUTH")?;
    if let Some(why) = why_partial(&mut redis, &info)? {
        each(Found::Partial(why))?;
    }
    if only.is_none() {
        (0..info.number("number_of_libraries").unwrap_or(0))
            .try_for_each(|_| each(Found::Other(FUNCTIONS)))?;
    }

    let listed = info
        .fields()
        .filter_map(|(name, _)| name.strip_prefix("db")?.parse().ok());
    // Always read database 0, because a proxy's INFO may list no database.
    let all: BTreeSet<u64> = listed.chain([0]).collect();
    for number in only.map_or(all, |only| [only].into()) {
        let counts = info.get(&format!("db{number}")).unwrap_or_default();
        let mut counts = counts.split(',').filter_map(|count| count.split_once('='));
        let mut database = Database {
            redis: &mut redis,
            number,
            value_bytes,
            has_groups: info.has_groups(),
            has_expiring_fields: counts.any(|(name, count)| {
                matches!(name, "subexpiry" | "keys_with_volatile_items") && count != "0"
            }),
            each,
        };
        database.read()?;
    }
    Ok(())
}

/// Returns why the source has only a part of the data, if so. Fails if it has none to read.
fn why_partial(redis: &mut RedisClient, info: &Info) -> Result<Option<String>> {
    ensure!(
        info.get("redis_mode").or(info.get("server_mode")) != Some("sentinel"),
        "the source is a Sentinel, which has no keys: import from its master"
    );
    ensure!(
        info.get("loading") != Some("1"),
        "the source is still loading its data: try again later"
    );
    if info.get("master_link_status") == Some("down") {
        return Ok(Some("the source is a replica without a link to its master, so it may lack keys. Import from the master".into()));
    }
    if info.get("cluster_enabled") != Some("1") {
        return Ok(None);
    }

    let mut why = String::from(
        "the source is one shard of a Redis Cluster. Import from the master of each shard",
    );
    if let Ok(Value::Bulk(nodes)) = redis.ask(&["CLUSTER", "NODES"]) {
        let nodes = String::from_utf8_lossy(&nodes);
        let mut masters: Vec<&str> = Vec::new();
        for line in nodes.lines() {
            match Vec::from_iter(line.split(' '))[..] {
                // The source has all hash slots, and so all keys.
                [_, _, flags, .., "0-16383"] if flags.contains("myself") => return Ok(None),
                // Slots begin in the ninth column, so a node with that many columns is a master.
                [_, address, _, _, _, _, _, _, _, ..] => masters.extend(address.split('@').next()),
                _ => {}
            }
        }
        masters.sort_unstable();
        why += &format!(" ({})", masters.join(", "));
    }
    Ok(Some(why))
}

/// Returns how many members to ask for after this page of `count`.
fn next_count(count: usize, page: &Value) -> usize {
    (count * PAGE_BYTES / page.size().max(1)).clamp(1, MAX_PAGE.min(4 * count))
}

impl Database<'_> {
    fn read(&mut self) -> Result<()> {
        self.redis.ask(&["SELECT", &self.number.to_string()])?;
        // SCAN may return a key twice.
        let mut cursor = "0".to_owned();
        let mut seen = HashSet::new();
        loop {
            let page = self.redis.ask(&["SCAN", &cursor, "COUNT", "100"])?;
            let (next, mut names) = headed(&page, string).context("SCAN")?;
            names.retain(|name| seen.insert(name.clone()));
            self.read_keys(&names)?;
            cursor = String::from_utf8_lossy(&next).into();
            if cursor == "0" {
                return Ok(());
            }
        }
    }

    fn read_keys(&mut self, names: &[Bytes]) -> Result<()> {
        let range = [0, self.value_bytes].map(word);
        let commands = |name: &Bytes| {
            [
                command("TYPE", [name]),
                command("STRLEN", [name]),
                command("GETRANGE", [name, &range[0], &range[1]]),
                command("PTTL", [name]),
            ]
        };
        let now = now_ms();
        let replies = self
            .redis
            .ask_all(&Vec::from_iter(names.iter().flat_map(commands)))?;

        let mut collections = Vec::new();
        for (name, [kind, bytes, value, left]) in names.iter().zip(replies.as_chunks().0) {
            let key = Key {
                database: self.number,
                name: name.clone(),
                expires: match left {
                    // PTTL says that the key has gone since the SCAN.
                    Value::Integer(-2) => continue,
                    Value::Integer(left @ 0..) => Some(now.saturating_add(*left)),
                    _ => None,
                },
            };
            let found = match (kind, bytes, value) {
                _ if matches!(left, Value::Error(_)) => Found::Unusable(left.to_string()),
                (_, Value::Integer(bytes), _) if *bytes as u64 > self.value_bytes => {
                    Found::Unusable(too_long(*bytes as u64, self.value_bytes))
                }
                (_, _, Value::Bulk(value)) => Found::String(value.clone()),
                (Value::Status(kind), _, _) if kind == "stream" => {
                    self.read_key(key, Self::read_stream)?;
                    continue;
                }
                (Value::Status(kind), _, _) if kind != "string" => match Kind::named(kind) {
                    Some(kind) => {
                        collections.push((key, kind));
                        continue;
                    }
                    None => Found::Unusable(format!(
                        "Flotilla does not support the type {}",
                        kind.escape_ascii()
                    )),
                },
                (_, _, refusal) => Found::Unusable(refusal.to_string()),
            };
            (self.each)(Found::Key(key))?;
            (self.each)(found)?;
        }

        // Fetch the first page of all collections in one round trip.
        let first = |(key, kind): &(Key, Kind)| kind.request(&key.name, &word(0), 0..FIRST_PAGE);
        let pages = self
            .redis
            .ask_all(&Vec::from_iter(collections.iter().map(first)))?;
        for ((key, kind), page) in collections.into_iter().zip(pages) {
            self.read_key(key, |database, name| {
                database.read_members(name, kind, page)
            })?;
        }
        Ok(())
    }

    /// Reports `key`, and calls `read` for its value. An unexpected reply makes only this key
    /// unusable. Any other error ends the import.
    fn read_key(
        &mut self,
        key: Key,
        read: impl FnOnce(&mut Self, &Bytes) -> Result<()>,
    ) -> Result<()> {
        let name = key.name.clone();
        (self.each)(Found::Key(key))?;
        read(self, &name).or_else(|error| {
            (self.each)(Found::Unusable(error.downcast::<Unexpected>()?.to_string()))
        })
    }

    /// Reports all members of a collection, given its first `page`.
    fn read_members(&mut self, name: &Bytes, kind: Kind, mut page: Value) -> Result<()> {
        let mut count = FIRST_PAGE;
        let mut read = 0;
        loop {
            let (cursor, members) = kind.members(&page)?;
            if kind == Kind::Hash && self.any_expires(name, &members)? {
                return (self.each)(Found::Unusable(FIELD_EXPIRY.into()));
            }
            read += members.len();
            let is_last = if kind == Kind::List {
                members.len() < count
            } else {
                cursor == "0"
            };
            for words in members {
                (self.each)(Found::Member(kind.adding(), words))?;
            }
            if is_last {
                return Ok(());
            }
            count = next_count(count, &page);
            page = self.ask(kind.request(name, &cursor, read..read + count))?;
        }
    }

    fn any_expires(&mut self, name: &Bytes, members: &[Vec<Bytes>]) -> Result<bool> {
        if !self.has_expiring_fields || members.is_empty() {
            return Ok(false);
        }
        let mut request = command("HPTTL", [name, &word("FIELDS"), &word(members.len())]);
        request.extend(members.iter().map(|words| words[0].clone()));
        let times = self.ask(request)?;
        Ok(items(&times)?
            .iter()
            .any(|left| matches!(left, Value::Integer(0..))))
    }

    fn ask(&mut self, command: Command) -> Result<Value> {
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
            _ => return None,
        })
    }

    fn adding(self) -> &'static str {
        match self {
            Kind::Hash => "HSET",
            Kind::List => "RPUSH",
            Kind::Set => "SADD",
            Kind::SortedSet => "ZADD",
        }
    }

    /// Builds the command for one page: these ranks of a list, or about as many members of another
    /// kind from the cursor on.
    fn request(self, name: &Bytes, cursor: &Bytes, ranks: Range<usize>) -> Command {
        let scan = |scan| command(scan, [name, cursor, &word("COUNT"), &word(ranks.len())]);
        match self {
            Kind::Hash => scan("HSCAN"),
            Kind::Set => scan("SSCAN"),
            Kind::SortedSet => scan("ZSCAN"),
            Kind::List => command("LRANGE", [name, &word(ranks.start), &word(ranks.end - 1)]),
        }
    }

    /// Returns the cursor of a page, which is empty for a list, and the arguments that add each
    /// member.
    fn members(self, page: &Value) -> Result<(Bytes, Vec<Vec<Bytes>>)> {
        let (cursor, words) = match self {
            Kind::List => (Bytes::new(), strings(page)?),
            Kind::Hash | Kind::Set | Kind::SortedSet => headed(page, string)?,
        };
        let members = match self {
            Kind::Hash => words.as_chunks::<2>().0.iter().map(Vec::from).collect(),
            Kind::SortedSet => words
                .as_chunks()
                .0
                .iter()
                .map(|[member, score]| vec![score.clone(), member.clone()])
                .collect(),
            Kind::List | Kind::Set => words.into_iter().map(|word| vec![word]).collect(),
        };
        Ok((cursor, members))
    }
}
