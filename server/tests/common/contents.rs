//! All that a server has, in a form that is the same for Flotilla and for Redis.

use super::Connection;
use anyhow::{Result, bail, ensure};
use bytes::Bytes;
use flotilla_redis::Value;
use std::collections::BTreeMap;

/// By database and key: the type, the expiry, and the members.
pub type Contents = BTreeMap<(u8, Bytes), (String, i64, Vec<Vec<Bytes>>)>;

/// Expiries are compared in such steps, because a running Redis tells only the time that is left.
const EXPIRY_STEP_MS: i64 = 100_000;

/// Later times of delivery count as the same, because they depend on when a file was saved.
const RECENT_MS: i64 = 1_600_000_000_000;

/// Adds a hash, a list, a set, a sorted set and a stream, each with this many members. All but the
/// list expire.
pub fn add_collections(server: &mut Connection, members: u32) -> Result<()> {
    let script = "for n = 1, ARGV[1] do \
        redis.call('hset', 'large:hash', 'f' .. n, n) redis.call('rpush', 'large:list', n % 7) \
        redis.call('sadd', 'large:set', 'm' .. n) redis.call('zadd', 'large:zset', n % 10 / 4, 'm' .. n) \
        redis.call('xadd', 'large:stream', math.floor(n / 3) .. '-' .. n, 'n', n) end \
        for _, name in ipairs({'hash', 'set', 'zset', 'stream'}) do redis.call('pexpireat', 'large:' .. name, '4102444850000') end";
    let reply = server.ask(&format!("EVAL \"{script}\" 0 {members}"))?;
    ensure!(reply == Value::Nil, "{reply}");
    Ok(())
}

pub fn contents(port: u16) -> Result<Contents> {
    let mut server = Connection::to(port)?;
    let mut all = Contents::new();
    for database in 0..16 {
        server.ask(&format!("SELECT {database}"))?;
        for key in strings(server.ask("KEYS *")?)? {
            let mut ask = |name: &'static str, rest: &[&'static str]| {
                let rest = rest.iter().map(|word| Bytes::from(*word));
                server.ask_words(&Vec::from_iter(
                    [name.into(), key.clone()].into_iter().chain(rest),
                ))
            };

            let kind = ask("TYPE", &[])?.to_string();
            let expiry = ask("PEXPIRETIME", &[])?.to_string().parse::<i64>()?;
            let mut members = match (&kind[..], &mut ask) {
                ("string", ask) => vec![strings(ask("GET", &[])?)?],
                ("list", ask) => groups(ask("LRANGE", &["0", "-1"])?, 1)?,
                ("set", ask) => sorted(groups(ask("SMEMBERS", &[])?, 1)?),
                ("hash", ask) => sorted(groups(ask("HGETALL", &[])?, 2)?),
                ("zset", ask) => (groups(ask("ZRANGE", &["0", "-1", "WITHSCORES"])?, 2)?
                    .into_iter())
                .map(with_shortest_score)
                .collect::<Result<_>>()?,
                (_, ask) => match ask("XRANGE", &["-", "+"])? {
                    Value::Array(entries) => {
                        entries.into_iter().map(strings).collect::<Result<_>>()?
                    }
                    other => bail!("XRANGE got {other}"),
                },
            };
            if kind == "stream" {
                members.extend(consumer_groups(&mut server, &key)?);
            }

            all.insert((database, key), (kind, expiry / EXPIRY_STEP_MS, members));
        }
    }
    Ok(all)
}

/// A row for the last id, and for each group, consumer and pending entry.
fn consumer_groups(server: &mut Connection, key: &Bytes) -> Result<Vec<Vec<Bytes>>> {
    let info = server.ask(&format!(
        "XINFO STREAM \"{}\" FULL COUNT 0",
        key.escape_ascii()
    ))?;
    let mut rows: Vec<String> = vec![field(&info, "last-generated-id").to_string()];
    for group in items(field(&info, "groups")) {
        rows.push(format!(
            "{} {}",
            field(group, "name"),
            field(group, "last-delivered-id")
        ));
        for consumer in items(field(group, "consumers")) {
            rows.push(format!("{:?}", field(consumer, "name")));
            for pending in items(field(consumer, "pending")) {
                let [id, Value::Integer(time), deliveries] = items(pending) else {
                    bail!("{pending} is no pending entry");
                };
                rows.push(format!(
                    "{id} {} {deliveries}",
                    RECENT_MS.min(*time) / EXPIRY_STEP_MS
                ));
            }
        }
    }
    Ok(rows.into_iter().map(|row| vec![row.into()]).collect())
}

/// Returns the counts of the streams in database 0, which Redis 6 lacks.
pub fn stream_counts(port: u16) -> Result<BTreeMap<String, String>> {
    let mut server = Connection::to(port)?;
    let mut all = BTreeMap::new();
    for key in strings(server.ask("KEYS *stream*")?)? {
        let key = key.escape_ascii().to_string();
        let info = server.ask(&format!("XINFO STREAM {key} FULL"))?;
        let own = [
            "entries-added",
            "max-deleted-entry-id",
            "recorded-first-entry-id",
        ]
        .map(|name| field(&info, name));
        let read = items(field(&info, "groups"))
            .iter()
            .map(|group| field(group, "entries-read"));
        all.insert(
            key,
            Value::from_iter(own.into_iter().chain(read).cloned()).to_string(),
        );
    }
    Ok(all)
}

fn items(reply: &Value) -> &[Value] {
    match reply {
        Value::Array(items) => items,
        other => panic!("{other} is no list"),
    }
}

fn field<'a>(reply: &'a Value, name: &str) -> &'a Value {
    let found = items(reply)
        .chunks(2)
        .find(|pair| pair[0] == Value::text(name.to_owned()));
    &found.unwrap_or_else(|| panic!("{reply} lacks {name}"))[1]
}

/// Names the first key that differs, and not all the data.
#[track_caller]
pub fn assert_same(found: &Contents, expected: &Contents) {
    assert_eq!(
        Vec::from_iter(found.keys()),
        Vec::from_iter(expected.keys())
    );
    for ((key, found), expected) in found.iter().zip(expected.values()) {
        let head = |(kind, expiry, members): &(String, i64, Vec<_>)| {
            (kind.clone(), *expiry, members.len())
        };
        assert_eq!(head(found), head(expected), "{key:?}");
        let mut pairs = found.2.iter().zip(&expected.2);
        assert_eq!(
            pairs.find(|(found, expected)| found != expected),
            None,
            "{key:?}"
        );
    }
}

/// All strings of a reply, however they are nested.
fn strings(reply: Value) -> Result<Vec<Bytes>> {
    match reply {
        Value::Bulk(bytes) => Ok(vec![bytes]),
        Value::Array(items) => Ok(items
            .into_iter()
            .map(strings)
            .collect::<Result<Vec<_>>>()?
            .concat()),
        other => bail!("{other} is no string"),
    }
}

fn groups(reply: Value, len: usize) -> Result<Vec<Vec<Bytes>>> {
    Ok(strings(reply)?.chunks(len).map(<[_]>::to_vec).collect())
}

fn sorted(mut members: Vec<Vec<Bytes>>) -> Vec<Vec<Bytes>> {
    members.sort();
    members
}

/// Rewrites a score in its shortest form, because Redis 7.0 prints 17 digits.
fn with_shortest_score(mut pair: Vec<Bytes>) -> Result<Vec<Bytes>> {
    pair[1] = format!("{:e}", std::str::from_utf8(&pair[1])?.parse::<f64>()?).into();
    Ok(pair)
}
