//! The encoding of a [`RedisCommand`]. Its flags share one byte, whose lowest bit is `resp3`. So a
//! command without the other flags has the same bytes and hash in every release.

use crate::RedisCommand;
use bytes::Bytes;
use core::hash::{Hash, Hasher};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use std::sync::Arc;

const RESP3: u8 = 1;
const NO_TOUCH: u8 = 2;
const PROBE: u8 = 4;

/// The representation for formats with names, such as JSON.
#[derive(Serialize, Deserialize)]
#[serde(remote = "RedisCommand")]
struct Named {
    database: u8,
    resp3: bool,
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    no_touch: bool,
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    is_probe: bool,
    words: Arc<[Bytes]>,
}

impl RedisCommand {
    fn flags(&self) -> u8 {
        u8::from(self.resp3) * RESP3
            + u8::from(self.no_touch) * NO_TOUCH
            + u8::from(self.is_probe) * PROBE
    }
}

impl Hash for RedisCommand {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.database, self.flags(), &self.words).hash(state);
    }
}

impl Serialize for RedisCommand {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            return Named::serialize(self, serializer);
        }
        (self.database, self.flags(), &self.words).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for RedisCommand {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<RedisCommand, D::Error> {
        if deserializer.is_human_readable() {
            return Named::deserialize(deserializer);
        }
        let (database, flags, words) = <(_, u8, _)>::deserialize(deserializer)?;
        if flags > RESP3 + NO_TOUCH + PROBE {
            return Err(D::Error::custom("a command has an unknown switch"));
        }
        Ok(RedisCommand {
            database,
            resp3: flags & RESP3 != 0,
            no_touch: flags & NO_TOUCH != 0,
            is_probe: flags & PROBE != 0,
            words,
        })
    }
}
