//! `import`: copies the keys of a Redis into a running cluster, with their databases and expiries.
//!
//! `rdb.rs` and `live.rs` report what they find, member by member, and `writer.rs` sends it on. The
//! command succeeds only if the cluster has everything at the end, which `destination.rs` checks.

mod destination;
mod live;
pub mod rdb;
mod slots;
mod source;
mod stream;
mod writer;

use super::progress::Progress;
use super::redis_client::Target;
use crate::system::files::check_input;
use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use clap::Args;
use destination::Destination;
use flotilla_cache::StreamId;
use flotilla_types::file_kinds::FileKind;
use flotilla_types::words::count_in_digits;
use slots::Slots;
use source::Certificates;
use std::fmt;
use std::fs::File;
use std::io::Seek as _;
use stream::Stream;
use writer::Writer;

const FIELD_EXPIRY: &str = "Flotilla does not support hash field expiry";
const FUNCTIONS: &str = "a function library: Flotilla supports only scripts";

#[derive(Args)]
pub struct Import {
    /// An RDB file, redis://HOST:PORT, or rediss://HOST:PORT for TLS. The source's password is read
    /// from REDISCLI_AUTH.
    source: String,
    /// Accept a source that has only a part of the data, such as one shard of a Redis Cluster.
    #[arg(long)]
    partial: bool,
    /// Import into a cluster that has keys, and overwrite those with the same names.
    #[arg(long)]
    replace: bool,
    /// Continue, and exit successfully, even if the cluster evicts imported keys.
    #[arg(long)]
    allow_eviction: bool,
    #[command(flatten)]
    certificates: Certificates,
    #[command(flatten)]
    target: Target,
}

/// What a source reports, in order.
pub enum Found {
    /// Why the source has only a part of the data, and how to get all of it.
    Partial(String),
    /// What follows belongs to this key, up to the next one.
    Key(Key),
    String(Bytes),
    /// The command that adds a member to a collection, and its arguments after the key.
    Member(&'static str, Vec<Bytes>),
    /// A hash field that has its own expiry, at this time in milliseconds since 1970.
    ExpiringField(i64),
    /// A stream's metadata, which is reported before its entries.
    Stream(Stream),
    /// An entry of a stream, with alternating fields and values.
    StreamEntry(StreamId, Vec<Bytes>),
    /// Why the key can't be taken.
    Unusable(String),
    /// Something besides the keys that Flotilla lacks.
    Other(&'static str),
    /// Something odd in the source, by which nothing is lost.
    Remark(String),
}

type Each<'a> = &'a mut dyn FnMut(Found) -> Result<()>;

type Command = Vec<Bytes>;

#[derive(Clone)]
pub struct Key {
    pub database: u64,
    pub name: Bytes,
    /// The expiry, in milliseconds since 1970.
    pub expires: Option<i64>,
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (shown, rest) = self.name.split_at(self.name.len().min(1 << 10));
        let name = shown.escape_ascii();
        let more = if rest.is_empty() { "" } else { "…" };
        write!(f, "\"{name}{more}\" of database {}", self.database)
    }
}

/// Returns the time in milliseconds since 1970.
pub fn now_ms() -> i64 {
    (crate::system::clock::calendar().0 / 1_000) as i64
}

fn word(value: impl ToString) -> Bytes {
    value.to_string().into()
}

/// Builds a command from the words of `name`, then the arguments.
fn command<const N: usize>(name: &'static str, arguments: [&Bytes; N]) -> Command {
    name.split(' ')
        .map(Bytes::from)
        .chain(arguments.into_iter().cloned())
        .collect()
}

fn transaction(commands: impl IntoIterator<Item = Command>) -> Vec<Command> {
    let begun = [command("MULTI", [])].into_iter().chain(commands);
    begun.chain([command("EXEC", [])]).collect()
}

fn too_long(bytes: u64, limit: u64) -> String {
    format!("the value has {bytes} bytes, and `cache.value_bytes` allows {limit}")
}

impl Import {
    pub fn run(&self) -> Result<()> {
        self.certificates.check(&self.source)?;
        let mut destination = Destination::new(self.target.connect()?)?;
        if !self.replace
            && let keys @ 1.. = destination.count_keys()?
        {
            bail!(
                "the cluster already has {}, so nothing was imported. Pass --replace to import \
                 anyway, which overwrites the keys that the source has too",
                count_in_digits(keys, "key")
            );
        }

        let value_bytes = destination.value_bytes;
        let mut writer = Writer::new(destination, self.allow_eviction);
        let mut each = |found: Found| match found {
            Found::Partial(why) => self.accept_part(&why),
            found => writer.add(found),
        };
        let read = if let Some((scheme, address)) = self.source.split_once("://") {
            let (redis, only) = source::connect(scheme, address, &self.certificates)?;
            live::read(redis, only, value_bytes, &mut each)
        } else {
            let mut file = self.checked_file().with_context(|| self.source.clone())?;
            rdb::read(&mut file, &mut each)
        };
        writer.finish(read)
    }

    /// Opens the RDB file and validates all of it, so that nothing is imported from a corrupted
    /// one.
    fn checked_file(&self) -> Result<File> {
        const PIPE: &str = "it is read twice, so it can't be a pipe: save it as a file";
        check_input(self.source.as_ref(), &[FileKind::Rdb])?;
        let mut file = File::open(&self.source)?;
        file.rewind().context(PIPE)?;

        let mut progress = Progress::new();
        let mut keys = 0_u64;
        let mut slots = Slots::default();
        rdb::read(&mut file, &mut |found| {
            if let Found::Partial(why) = &found {
                self.accept_part(why)?;
            } else if let Found::Key(key) = &found {
                keys += 1;
                slots.add(key);
                progress.show(|| format!("checking the file: {keys} keys"));
            }
            Ok(())
        })?;

        if let Some((first, last)) = slots.gap() {
            self.accept_part(&format!(
                "it seems to be one shard of a Redis Cluster, because none of its {keys} keys is in the hash slots {first} to {last}. Import the file of each shard, with --replace"
            ))?;
        }
        file.rewind()?;
        Ok(file)
    }

    fn accept_part(&self, why: &str) -> Result<()> {
        ensure!(
            self.partial,
            "{why}. Nothing was imported: pass --partial to import what this source has"
        );
        Ok(())
    }
}
