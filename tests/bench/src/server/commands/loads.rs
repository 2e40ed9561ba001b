//! The requests that `bench commands` sends, and the data that they find.

use anyhow::{Context, Result, anyhow};
use flotilla_core::redis::{Family, find, split_line};
use flotilla_core::types::Rng;

/// The channel that has one subscriber.
pub const CHANNEL: &str = "channel";

/// The loads, with `;` between the commands of one request. No load lets its data grow or shrink
/// for long. See [`Load::fill_in`] for the placeholders, and [`Load::data`] for the keys.
pub const LOADS: &[&str] = &[
    "GET key:$rank",
    "SET key:$rank $value",
    "SET key:$rank $value EX 600",
    "MGET key:$rank key:0 key:1 key:2 key:3",
    "INCR counter:$rank",
    "GETBIT bits $rank",
    "SETBIT bits $rank 1; SETBIT bits $rank 0",
    "BITCOUNT bits",
    "BITPOS last-bit 1",
    "BITOP AND result bits last-bit",
    "PFADD sketch member:$rank",
    "PFCOUNT sketch",
    "PFCOUNT sketch sketch2",
    "PFMERGE result sketch sketch2",
    "HGET hash member:$rank",
    "HSET hash member:$rank $rank",
    "HGETALL hash",
    "RPUSH list member:$rank; LPOP list",
    "LRANGE list 0 -1",
    "LPOS list member:$rank",
    "SISMEMBER set member:$rank",
    "SREM set member:$rank; SADD set member:$rank",
    "SMEMBERS set",
    "SINTER set set2",
    "SUNIONSTORE result set set2",
    "ZSCORE zset member:$rank",
    "ZINCRBY zset 1.5 member:$rank",
    "ZRANGE zset 0 -1 WITHSCORES",
    "ZUNIONSTORE result 2 zset zset2",
    "XADD stream MAXLEN $size * field member:$rank",
    "XRANGE stream - +",
    "XGROUP SETID stream group $rank; XREADGROUP GROUP group worker COUNT 1 STREAMS stream >",
    "EXPIRE key:$rank 600",
    "SCAN 0 MATCH key:* COUNT $size",
    "HSCAN hash 0 COUNT $size",
    "SORT list ALPHA",
    "MULTI; INCR counter:$rank; SET key:$rank $value; EXEC",
    "EVAL 'return redis.call(\"SET\", KEYS[1], ARGV[1])' 1 key:$rank $value",
    "EVAL 'local sum = 0 for i = 1, $size do sum = sum + i end return sum' 0",
    "PUBLISH channel $value",
    "ECHO $value",
    "DBSIZE",
];

/// Commands, each as its words.
pub type Commands = Vec<Vec<String>>;

pub struct Load<'a> {
    pub text: &'a str,
    /// The number of members in each collection.
    pub size: u64,
    /// The family of the first command.
    pub family: Family,
    templates: Commands,
}

impl Load<'_> {
    pub fn parse(text: &str, size: u64) -> Result<Load<'_>> {
        let mut families = Vec::new();
        let mut templates = Vec::new();
        for line in text.split(';') {
            let words = split_line(line.as_bytes()).filter(|words| !words.is_empty());
            let words = words.context("a command is empty, or lacks a closing quote")?;
            families.push(find(&words).map_err(|error| anyhow!(error.0))?.family);
            let words = words
                .iter()
                .map(|word| String::from_utf8_lossy(word).into());
            templates.push(words.collect());
        }
        Ok(Load {
            text,
            size,
            family: families[0],
            templates,
        })
    }

    /// Replaces `$rank`, `$size`, and `$value`, which stands for ten bytes per unit of the size.
    fn fill_in(&self, word: &str, rank: u64) -> String {
        if word == "$value" {
            return "0123456789".repeat(self.size as usize);
        }
        word.replace("$rank", &rank.to_string())
            .replace("$size", &self.size.to_string())
    }

    /// Yields requests without end, each for a random rank below the size.
    pub fn requests(&self) -> impl Iterator<Item = Commands> {
        let mut rng = Rng::new(1);
        std::iter::repeat_with(move || {
            let rank = rng.below(self.size);
            let command = |words: &Vec<String>| {
                Vec::from_iter(words.iter().map(|word| self.fill_in(word, rank)))
            };
            self.templates.iter().map(command).collect()
        })
    }

    /// Returns the commands that replace all data. A key that ends in 2 shares half of its members
    /// with its namesake. Bitmaps have 1,000 bits per unit of the size, and HyperLogLogs 20
    /// elements.
    pub fn data(&self) -> Commands {
        let size = self.size;
        let mut lines = vec![
            "FLUSHALL".into(),
            format!("SET bits {}", "flotilla".repeat(125 * size as usize / 8)),
            format!("SETBIT last-bit {} 1", 1_000 * size - 1),
            "XGROUP CREATE stream group 0 MKSTREAM".into(),
        ];

        let value = self.fill_in("$value", 0);
        let elements = |rank| String::from_iter((0..20).map(|at| format!(" {rank}:{at}")));
        for rank in 0..size {
            let other = rank + size / 2;
            lines.extend([
                format!("SET key:{rank} {value}"),
                format!("PFADD sketch{}", elements(rank)),
                format!("PFADD sketch2{}", elements(other)),
                format!("HSET hash member:{rank} {rank}"),
                format!("RPUSH list member:{rank}"),
                format!("SADD set member:{rank}"),
                format!("SADD set2 member:{other}"),
                format!("ZADD zset {rank} member:{rank}"),
                format!("ZADD zset2 {rank}.5 member:{other}"),
                format!("XADD stream {}-0 field member:{rank}", rank + 1),
            ]);
        }
        let words = |line: &String| line.split(' ').map(String::from).collect();
        lines.iter().map(words).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{LOADS, Load};
    use flotilla_core::redis::COMMANDS;

    #[test]
    fn every_family_in_the_command_table_has_a_load() {
        let family = |text: &&str| Load::parse(text, 1).expect(text).family;
        let measured = Vec::from_iter(LOADS.iter().map(family));

        for command in COMMANDS {
            assert!(measured.contains(&command.family), "{:?}", command.family);
        }
    }
}
