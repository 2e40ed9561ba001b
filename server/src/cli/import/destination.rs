//! The cluster that an import writes to: what it accepts, and whether it has kept what it got.

use super::source::Info;
use super::{Command, Key, command, now_ms, transaction};
use crate::cli::progress::Progress;
use crate::cli::redis_client::RedisClient;
use anyhow::{Result, bail};
use flotilla_cache::DATABASES;
use flotilla_redis::Value;

/// The size limit assumed if the cluster does not report one. The cluster still enforces its own.
const ASSUMED_VALUE_BYTES: u64 = 16 << 20;

/// Keys that expire within this time are not verified: by the cluster's clock they may be gone.
const SOON_MS: i64 = 60_000;

/// The most keys that one EXISTS names, and the most bytes of their names.
const EXISTS_KEYS: usize = 100;
const EXISTS_BYTES: usize = 128 << 10;
/// How many keys are verified in one pipeline.
const BATCH_KEYS: usize = 5_000;

pub struct Destination {
    client: RedisClient,
    pub value_bytes: u64,
    evicted_before: u64,
}

impl Destination {
    pub fn new(mut client: RedisClient) -> Result<Destination> {
        // Fail early if the cluster can't serve a read, or wants a password.
        client.ask(&["DBSIZE"])?;
        let info = Info::of(&mut client)?;
        let limit: Option<u64> = match client.ask(&["CONFIG", "GET", "cache.value_bytes"]) {
            Ok(Value::Array(pair)) => match &pair[..] {
                [_, Value::Bulk(digits)] => String::from_utf8_lossy(digits).parse().ok(),
                _ => None,
            },
            _ => None,
        };
        Ok(Destination {
            client,
            value_bytes: limit.unwrap_or(ASSUMED_VALUE_BYTES),
            evicted_before: info.number("evicted_keys").unwrap_or(0),
        })
    }

    pub fn ask(&mut self, database: u64, commands: &[Command]) -> Result<Vec<Value>> {
        self.client.ask(&["SELECT", &database.to_string()])?;
        self.client.ask_all(commands)
    }

    /// Counts the keys of all databases. It asks in transactions, because those never read stale
    /// data.
    pub fn count_keys(&mut self) -> Result<u64> {
        let mut keys = 0_u64;
        for database in 0..DATABASES.into() {
            let replies = self.ask(database, &transaction([command("DBSIZE", [])]))?;
            if let Some(Value::Array(counts)) = replies.last()
                && let [Value::Integer(count)] = counts[..]
            {
                keys += count as u64;
            } else {
                bail!("can't count the cluster's keys: {}", Value::Array(replies));
            }
        }
        Ok(keys)
    }

    /// Counts the evictions since the import began. A follower may count too few, if it lags or
    /// installs a snapshot.
    pub fn evicted(&mut self) -> Result<u64> {
        let evicted = Info::of(&mut self.client)?.number("evicted_keys");
        Ok(evicted.unwrap_or(0).saturating_sub(self.evicted_before))
    }

    /// Counts the `keys` that are gone, other than by expiry. It asks in transactions, because
    /// those never read stale data.
    pub fn missing(&mut self, keys: &[Key], progress: &mut Progress) -> Result<u64> {
        let mut missing = 0_u64;
        let mut checked = 0_usize;
        let databases = keys.chunk_by(|key, next| key.database == next.database);
        for batch in databases.flat_map(|keys| keys.chunks(BATCH_KEYS)) {
            let soon = now_ms() + SOON_MS;
            let not_expiring = batch
                .iter()
                .filter(|key| key.expires.is_none_or(|at| at > soon));
            let names = Vec::from_iter(not_expiring.map(|key| key.name.clone()));

            let longest = names
                .iter()
                .fold(1, |longest, name| name.len().max(longest));
            let commands = names
                .chunks((EXISTS_BYTES / longest).clamp(1, EXISTS_KEYS))
                .flat_map(|names| transaction([[&command("EXISTS", []), names].concat()]));

            let mut present = 0_u64;
            for reply in self.ask(batch[0].database, &Vec::from_iter(commands))? {
                match &reply {
                    Value::Status(_) => {}
                    Value::Array(counts) => match counts[..] {
                        [Value::Integer(count)] => present += count as u64,
                        _ => bail!("unexpected reply to EXISTS: {reply}"),
                    },
                    _ => bail!("the keys were written, but can't be verified: {reply}"),
                }
            }

            missing += (names.len() as u64).saturating_sub(present);
            checked += batch.len();
            progress.show(|| format!("verifying: {checked} of {} keys", keys.len()));
        }
        Ok(missing)
    }
}
