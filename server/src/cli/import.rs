//! `import`: copies the strings of a Redis into a running cluster, with their databases and expiries.

mod live;
mod rdb;

use super::program::print;
use super::progress::Progress;
use super::remote::{Remote, Target};
use crate::host::timed::calendar;
use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use flotilla_cache::DATABASES;
use flotilla_redis::Value;
use std::path::Path;

/// How many keys are sent together, unless they have this many bytes before.
const TOGETHER: usize = 500;
const TOGETHER_BYTES: usize = 4 << 20;

/// No setting allows a longer key or value.
const MAX_BYTES: u64 = 16 << 20;

struct Key {
    database: u64,
    name: Bytes,
    /// The error says why it can't be taken.
    value: Result<Bytes, String>,
    /// In milliseconds since 1970.
    expires: Option<i64>,
}

fn other_type(name: &str) -> String {
    format!("Flotilla has no {name}")
}

fn too_long(bytes: u64) -> String {
    format!("it has {bytes} bytes, and at most {MAX_BYTES} are accepted")
}

struct Import {
    remote: Remote,
    waiting: Vec<Key>,
    waiting_bytes: usize,
    taken: u64,
    expired: u64,
    left_out: u64,
    progress: Progress,
}

pub fn import(source: &str, target: &Target) -> Result<()> {
    let mut import = Import {
        remote: target.connect()?,
        waiting: Vec::new(),
        waiting_bytes: 0,
        taken: 0,
        expired: 0,
        left_out: 0,
        progress: Progress::new(),
    };
    import.remote.ask(&["DBSIZE"])?;
    match source.split_once("://") {
        Some(("redis" | "valkey", address)) => live::read(address, &mut |key| import.add(key))?,
        Some((other, _)) => bail!(
            "{other}:// is not supported: use redis://, or save a file with `redis-cli --rdb`"
        ),
        None => {
            // Nothing is taken from a damaged file.
            let mut count = 0;
            rdb::read(Path::new(source), &mut |_| {
                count += 1;
                import
                    .progress
                    .show(|| format!("checking the file: {count} keys"));
                Ok(())
            })
            .with_context(|| source.to_owned())?;
            rdb::read(Path::new(source), &mut |key| import.add(key))?;
        }
    }
    import.send()?;
    let Import {
        taken,
        expired,
        left_out,
        progress,
        ..
    } = import;
    drop(progress);
    print(&format!("Imported {taken} keys. {expired} had expired.\n"));
    ensure!(
        left_out == 0,
        "{left_out} keys were not imported; they are listed above"
    );
    Ok(())
}

impl Import {
    fn add(&mut self, key: Key) -> Result<()> {
        match &key.value {
            _ if key
                .expires
                .is_some_and(|at| at <= (calendar().0 / 1_000) as i64) =>
            {
                self.expired += 1
            }
            Err(why) => self.leave_out(&key, why),
            Ok(_) if key.database >= DATABASES.into() => {
                self.leave_out(&key, "Flotilla has the databases 0 to 15")
            }
            Ok(value) => {
                self.waiting_bytes += key.name.len() + value.len();
                self.waiting.push(key);
            }
        }
        match self.waiting.len() >= TOGETHER || self.waiting_bytes >= TOGETHER_BYTES {
            true => self.send(),
            false => Ok(()),
        }
    }

    fn leave_out(&mut self, key: &Key, why: &str) {
        self.left_out += 1;
        print(&format!(
            "not imported: \"{}\" of database {}: {why}\n",
            key.name.escape_ascii(),
            key.database
        ));
    }

    fn send(&mut self) -> Result<()> {
        self.waiting_bytes = 0;
        for keys in
            std::mem::take(&mut self.waiting).chunk_by(|one, next| one.database == next.database)
        {
            self.remote
                .ask(&["SELECT", &keys[0].database.to_string()])?;
            let set = |key: &Key| {
                let expiry = key
                    .expires
                    .into_iter()
                    .flat_map(|at| ["PXAT".into(), at.to_string().into()]);
                [
                    "SET".into(),
                    key.name.clone(),
                    key.value.clone().unwrap_or_default(),
                ]
                .into_iter()
                .chain(expiry)
                .collect()
            };
            for (key, reply) in keys
                .iter()
                .zip(self.remote.ask_all(&Vec::from_iter(keys.iter().map(set)))?)
            {
                match reply {
                    Value::Error(error) if error.starts_with("ERR ") => {
                        self.leave_out(key, &error[4..])
                    }
                    Value::Error(error) => bail!(
                        "stopped after {} keys, and can be repeated: {error}",
                        self.taken
                    ),
                    _ => self.taken += 1,
                }
            }
        }
        self.progress
            .show(|| format!("imported {} keys", self.taken));
        Ok(())
    }
}
