//! What is not compared, because the Redis at hand is not 7.2 or lacks an option.

use super::has_word;
use crate::common::Connection;
use crate::programs::{Redis, note};
use anyhow::{Context, Result};
use bytes::Bytes;
use flotilla_redis::Value;
use std::cell::RefCell;
use std::collections::BTreeSet;

/// The release whose replies Flotilla gives.
const CLAIMED: [u32; 2] = [7, 2];

/// The version of the oracle. At its end, it prints the cases that were left out.
pub struct Release {
    number: [u32; 2],
    patch: u32,
    left_out: RefCell<BTreeSet<&'static str>>,
}

impl Release {
    pub fn of(redis: &Redis) -> Result<Release> {
        let Value::Bulk(info) = Connection::to(redis.1)?.ask("INFO server")? else {
            anyhow::bail!("Redis does not answer INFO");
        };
        let info = String::from_utf8_lossy(&info);
        // Every Valkey says that it is Redis 7.2, and has its own version in a further field.
        let found = info
            .split_once("valkey_version:")
            .or(info.split_once("redis_version:"));
        let mut parts = found.context("INFO has a version")?.1.split(['.', '\r']);
        let mut part = || parts.next().unwrap_or_default().parse::<u32>();
        Ok(Release {
            number: [part()?, part()?],
            patch: part()?,
            left_out: RefCell::default(),
        })
    }

    fn note(&self, is_left_out: bool, case: &'static str) -> bool {
        self.left_out
            .borrow_mut()
            .extend(is_left_out.then_some(case));
        is_left_out
    }

    pub fn is_too_old_for(&self, case: &'static str) -> bool {
        self.note(self.number < CLAIMED, case)
    }

    pub fn is_too_new_for(&self, case: &'static str) -> bool {
        self.note(self.number > CLAIMED, case)
    }

    pub fn is_other_for(&self, case: &'static str) -> bool {
        self.note(self.number != CLAIMED, case)
    }

    pub fn leaves_out(&self, name: &str, words: &[Bytes]) -> bool {
        let has = |word: &str| has_word(words, word);
        match name {
            "hscan" if has("NOVALUES") => self.note(self.number < [7, 4], "NOVALUES"),
            "zrank" | "zrevrank" if words.len() > 3 => self.is_too_old_for("WITHSCORE"),
            // The rules for `lag` differ between the patches of 7.2, and later releases have more
            // fields.
            "xinfo" => self.note(self.number != CLAIMED || self.patch < 11, "XINFO"),
            "xsetid" => self.is_too_old_for("XSETID"),
            "bitcount" | "bitpos" => self.is_too_new_for("BITCOUNT and BITPOS"),
            "xgroup" if has("CREATECONSUMER") => self.is_too_old_for("XGROUP CREATECONSUMER"),
            _ => false,
        }
    }
}

impl Drop for Release {
    fn drop(&mut self) {
        let [major, minor] = self.number;
        let cases = Vec::from_iter(self.left_out.take()).join("; ");
        if !cases.is_empty() {
            note(&format!(
                "the oracle is Redis {major}.{minor}.{}, so these cases were left out: {cases}",
                self.patch
            ));
        }
    }
}
