//! Finds the keys of database 0 that a command may write, without knowing what it does with them.

use bytes::Bytes;
use flotilla_redis::{Family, Run, find, split_line};
use flotilla_types::Map;
use sha1_smol::Sha1;

/// The most loaded scripts that are remembered. Any other one may write every key.
const MAX_SCRIPTS: usize = 256;

/// Sees the commands of a run in order. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub(crate) struct OtherWrites {
    /// The scripts that were loaded, by their SHA-1.
    scripts: Map<Bytes, Bytes>,
}

/// What a command may write.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Written {
    /// Keys of database 0.
    pub keys: Vec<Bytes>,
    /// Whether it may write any key of database 0.
    pub is_all: bool,
    /// Whether it may write to another database.
    pub is_elsewhere: bool,
}

impl OtherWrites {
    pub fn of(&mut self, words: &[Bytes], database: u32) -> Written {
        let mut written = Written::default();
        self.add_command(words, database, &mut written);
        written
    }

    fn add_command(&mut self, words: &[Bytes], database: u32, written: &mut Written) {
        let Some(row) = words.first().and_then(|_| find(words).ok()) else {
            return;
        };
        match row.name {
            "eval" => return self.add_script(&words[1], database, written),
            "evalsha" => {
                let source = self.scripts.get(&words[1]).cloned();
                return self.add_script(&source.unwrap_or_default(), database, written);
            }
            "script" if words.len() == 3 && self.scripts.len() < MAX_SCRIPTS => {
                let digest = Sha1::from(&words[2]).digest().to_string();
                self.scripts.insert(digest.into(), words[2].clone());
            }
            _ => {}
        }
        if !matches!(row.run, Run::Write(_))
            || matches!(row.family, Family::PubSub | Family::Scripting)
        {
            return;
        }

        let names_0 = |words: &[Bytes]| words.iter().any(|word| word == "0");
        let (is_here, may_cross) = match row.name {
            "flushall" => (true, false),
            "swapdb" => (names_0(&words[1..]), true),
            "copy" | "move" => (database == 0 || names_0(&words[2..]), true),
            _ => (database == 0, false),
        };
        written.is_elsewhere |= may_cross || database != 0;
        if is_here {
            // A write without keys, such as FLUSHDB, may change any key.
            written.is_all |= row.keys(words).len() == 0;
            written.keys.extend(row.keys(words).cloned());
        }
    }

    /// Adds the keys of a simulated script, which lists its calls. Any other script can write keys
    /// that it doesn't name, in any database.
    fn add_script(&mut self, source: &[u8], database: u32, written: &mut Written) {
        // Quotes mean nothing in that list, unlike in a command line.
        let source = String::from_utf8_lossy(source);
        let is_plain = !source.contains(['"', '\'']) && !source.to_lowercase().contains("select");
        let Some(calls) = source.strip_prefix("calls:").filter(|_| is_plain) else {
            written.is_all = true;
            return;
        };
        for call in calls.split(';') {
            let words = split_line(call.as_bytes()).unwrap_or_default();
            self.add_command(&words, database, written);
        }
    }
}
