//! Reads the keys of a running Redis, with SCAN. A key that is written meanwhile may have its former value.

use super::{Key, MAX_BYTES, other_type, too_long};
use crate::cli::remote::Remote;
use crate::host::timed::calendar;
use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use flotilla_redis::Value;
use std::collections::HashSet;

pub fn read(address: &str, each: &mut dyn FnMut(Key) -> Result<()>) -> Result<()> {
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
    let info = String::from_utf8_lossy(&info);
    let databases = info.lines().filter_map(|line| {
        line.strip_prefix("db")?
            .split_once(':')?
            .0
            .parse::<u64>()
            .ok()
    });
    for database in databases.filter(|database| only.is_none_or(|only| only == *database)) {
        redis.ask(&["SELECT", &database.to_string()])?;
        // SCAN may return a key twice.
        let (mut cursor, mut seen) = ("0".to_owned(), HashSet::new());
        loop {
            let page = redis.ask(&["SCAN", &cursor, "COUNT", "100"])?;
            let Value::Array(page) = &page else {
                bail!("SCAN got {page}")
            };
            let [Value::Bulk(next), Value::Array(names)] = &page[..] else {
                bail!("SCAN got no page")
            };
            let names = names.iter().filter_map(|name| {
                if let Value::Bulk(name) = name {
                    Some(name.clone())
                } else {
                    None
                }
            });
            read_keys(
                &mut redis,
                database,
                &Vec::from_iter(names.filter(|name| seen.insert(name.clone()))),
                each,
            )?;
            cursor = String::from_utf8_lossy(next).into();
            if cursor == "0" {
                break;
            }
        }
    }
    Ok(())
}

fn read_keys(
    redis: &mut Remote,
    database: u64,
    names: &[Bytes],
    each: &mut dyn FnMut(Key) -> Result<()>,
) -> Result<()> {
    // A byte more than is accepted shows that a value is too long, without all of it.
    let commands = |name: &Bytes| {
        [
            vec!["TYPE".into(), name.clone()],
            vec!["STRLEN".into(), name.clone()],
            vec![
                "GETRANGE".into(),
                name.clone(),
                "0".into(),
                MAX_BYTES.to_string().into(),
            ],
            vec!["PTTL".into(), name.clone()],
        ]
    };
    let now = (calendar().0 / 1_000) as i64;
    let replies = redis.ask_all(&Vec::from_iter(names.iter().flat_map(commands)))?;
    for (name, replies) in names.iter().zip(replies.as_chunks().0) {
        let (value, left) = match replies {
            [_, _, _, Value::Integer(-2)] => continue,
            [_, Value::Integer(bytes), _, Value::Integer(left)] if *bytes as u64 > MAX_BYTES => {
                (Err(too_long(*bytes as u64)), *left)
            }
            [_, _, Value::Bulk(value), Value::Integer(left)] => (Ok(value.clone()), *left),
            [Value::Status(kind), _, _, Value::Integer(left)] if kind != "string" => {
                (Err(other_type(&String::from_utf8_lossy(kind))), *left)
            }
            [_, _, refusal, _] => (Err(refusal.to_string()), -1),
        };
        each(Key {
            database,
            name: name.clone(),
            value,
            expires: (left >= 0).then(|| now.saturating_add(left)),
        })?;
    }
    Ok(())
}
