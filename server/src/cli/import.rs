//! `import`: copies the keys of a Redis into a running cluster, with their databases and expiries.
//!
//! `rdb.rs` and `live.rs` report what they find, member by member, and `writer.rs` sends it on. So no value is in memory whole.

mod live;
mod packed;
mod rdb;
mod writer;

use super::progress::Progress;
use super::remote::Target;
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use std::fmt;
use std::fs::File;
use writer::Writer;

/// No setting allows a longer key or value.
const MAX_BYTES: u64 = 16 << 20;

const FIELD_EXPIRY: &str = "Flotilla has no expiry of single fields";
const FUNCTIONS: &str = "a library of functions: Flotilla has only scripts";

/// What a source reports, in order.
enum Found {
    /// What follows belongs to this key, up to the next one.
    Key(Key),
    String(Bytes),
    /// The command that adds a member to a collection, and its arguments after the key.
    Member(&'static str, Vec<Bytes>),
    /// After the entries of a stream: the highest id that it has ever had.
    LastId(Bytes),
    /// The stream has this many.
    ConsumerGroups(u64),
    /// Why the key can't be taken.
    Unusable(String),
    /// Something besides the keys that Flotilla lacks.
    Other(&'static str),
}

type Each<'a> = &'a mut dyn FnMut(Found) -> Result<()>;

struct Key {
    database: u64,
    name: Bytes,
    /// In milliseconds since 1970.
    expires: Option<i64>,
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.name.escape_ascii();
        write!(f, "\"{name}\" of database {}", self.database)
    }
}

fn too_long(bytes: u64) -> Found {
    Found::Unusable(format!(
        "it has a string of {bytes} bytes, and at most {MAX_BYTES} are accepted"
    ))
}

pub fn import(source: &str, target: &Target) -> Result<()> {
    let mut remote = target.connect()?;
    remote.ask(&["DBSIZE"])?;
    let mut writer = Writer::new(remote);
    match source.split_once("://") {
        Some(("redis" | "valkey", address)) => live::read(address, &mut |found| writer.add(found))?,
        Some((other, _)) => bail!(
            "{other}:// is not supported: use redis://, or save a file with `redis-cli --rdb`"
        ),
        None => {
            // Nothing is taken from a damaged file.
            check(source).with_context(|| source.to_owned())?;
            rdb::read(&mut File::open(source)?, &mut |found| writer.add(found))?;
        }
    }
    writer.finish()
}

fn check(file: &str) -> Result<()> {
    let (mut progress, mut keys) = (Progress::new(), 0_u64);
    rdb::read(&mut File::open(file)?, &mut |found| {
        if let Found::Key(_) = found {
            keys += 1;
            progress.show(|| format!("checking the file: {keys} keys"));
        }
        Ok(())
    })
}
