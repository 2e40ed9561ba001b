//! The directory of the flight recorder. Part 17 is these files:
//!
//! | name | content |
//! |---|---|
//! | `00000017.steps` | frames: a [`Head`], and the `Record` of each step, or of notes |
//! | `00000017.begin` | one frame: a `Begin`, whose files have only names and lengths |
//! | `00000017.file.NAME` | each of those files |
//!
//! A kill may leave the last step unfinished. The `Begin` may be missing, or corrupted by a power
//! failure.

use crate::system::files::Unfinished;
use bytes::Bytes;
use flotilla_redis::{Error, Outcome, Value, integer};
use flotilla_storage::FileInfo;
use flotilla_types::{CalendarTime, ClusterId, Instant, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt::{self, Display};
use std::fs::{self, DirBuilder, File};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};

pub const FORMAT: u8 = 2;

/// The format of releases up to 0.10.0, whose frames have a bare `Step` in place of a `Record`.
pub const LEGACY_FORMAT: u8 = 1;

/// The name of the recording's directory, inside the data directory.
pub const NAME: &str = "recording";

/// The most that a server sends in one reply.
pub const PIECE_BYTES: u64 = 1 << 20;

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Head {
    pub format: u8,
    pub cluster: ClusterId,
    pub node: NodeId,
    /// An identifier that differs for each start of the server.
    pub run: u64,
    pub is_start: bool,
    /// The server's two clocks at the same moment.
    pub at: Instant,
    pub calendar: CalendarTime,
}

#[derive(Clone, Debug)]
pub struct Folder(PathBuf);

impl Display for Folder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.display().fmt(f)
    }
}

pub fn name(number: u64, ending: &str) -> String {
    format!("{number:08}.{ending}")
}

/// Splits a file name into the number of its part and its ending.
pub fn split(name: &str) -> Option<(u64, &str)> {
    let (number, ending) = name.split_once('.')?;
    let is_plain = ending
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    if !is_plain {
        return None;
    }
    Some((number.parse().ok()?, ending))
}

impl Folder {
    /// Returns the recording's directory within the server's directory `dir`.
    pub fn of(dir: &Path) -> Folder {
        Folder(dir.join(NAME))
    }

    pub fn exists(&self) -> bool {
        self.0.is_dir()
    }

    /// Creates the directory if needed, and returns the number of the last part.
    pub(super) fn create(&self) -> io::Result<u64> {
        let mut builder = DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        builder.recursive(true).create(&self.0)?;
        Ok(self
            .list()?
            .iter()
            .filter_map(|(name, _)| Some(split(name)?.0))
            .max()
            .unwrap_or(0))
    }

    pub(super) fn steps(&self, number: u64) -> PathBuf {
        self.0.join(name(number, "steps"))
    }

    /// Keeps a data file for a part, as a hard link or, where those are not supported, as a copy.
    pub(super) fn keep(&self, number: u64, path: &Path, file: &str) -> io::Result<()> {
        let kept = self.0.join(name(number, &format!("file.{file}")));
        fs::hard_link(path, &kept).or_else(|_| fs::copy(path, &kept).map(drop))?;
        // Fail if the original was removed meanwhile, because its content may then have been
        // truncated or overwritten.
        fs::metadata(path).map(drop)
    }

    /// Writes the pieces as one [frame](flotilla_replica::recording::frame). It does not sync,
    /// because that would delay the log's syncs.
    pub(super) fn write_begin(
        &self,
        number: u64,
        pieces: impl Iterator<Item = Bytes>,
    ) -> io::Result<()> {
        let mut new = Unfinished::create(&self.0.join(name(number, "begin")))
            .map_err(|error| io::Error::other(error.root_cause().to_string()))?;
        let mut len = 0;
        let mut checksum = 0;
        // Leave room for the length and the checksum, which are known only at the end.
        new.file.seek(SeekFrom::Start(8))?;
        for piece in pieces {
            new.file.write_all(&piece)?;
            len += piece.len();
            checksum = crc32c::crc32c_append(checksum, &piece);
        }
        let head = [u32::try_from(len).map_err(io::Error::other)?, checksum];
        new.file.rewind()?;
        new.file
            .write_all(head.map(u32::to_le_bytes).as_flattened())?;
        new.rename()
    }

    /// Removes the oldest parts until the rest and `to_keep` fit into `max` bytes, but never the
    /// newest part. A data file that several parts link to counts once.
    pub(super) fn shrink_to(&self, max: u64, to_keep: &[FileInfo]) {
        let mut files = self.list().unwrap_or_default();
        files.sort_by_key(|(name, _)| split(name).map(|(number, _)| std::cmp::Reverse(number)));

        let mut kept = BTreeSet::from_iter(to_keep.iter().map(|file| &*file.name));
        let mut bytes: u64 = to_keep.iter().map(|file| file.len).sum();
        let mut newest = None;
        let mut too_old = None;
        for (name, len) in &files {
            let Some((number, ending)) = split(name) else {
                continue;
            };
            let is_uncounted = ending
                .strip_prefix("file.")
                .is_none_or(|file| kept.insert(file));
            if is_uncounted {
                bytes += len;
            }
            let is_newest = *newest.get_or_insert(number) == number;
            if !is_newest && bytes > max {
                too_old = Some(number);
                break;
            }
        }

        for (name, _) in files
            .iter()
            .filter(|(name, _)| split(name).map(|(number, _)| number) <= too_old)
        {
            let _ = fs::remove_file(self.0.join(name));
        }
    }

    /// Lists the names and lengths of the files.
    pub fn list(&self) -> io::Result<Vec<(String, u64)>> {
        let entries = fs::read_dir(&self.0)?.flatten();
        let files = entries.filter_map(|entry| {
            Some((
                entry.file_name().into_string().ok()?,
                entry.metadata().ok()?.len(),
            ))
        });
        Ok(files.filter(|(name, _)| split(name).is_some()).collect())
    }

    /// Reads a range of a file, but at most [`PIECE_BYTES`].
    pub fn read(&self, name: &str, offset: u64, len: u64) -> io::Result<Bytes> {
        split(name).ok_or(io::ErrorKind::NotFound)?;
        let mut file = File::open(self.0.join(name))?;
        let mut bytes = Vec::new();
        file.seek(SeekFrom::Start(offset))?;
        file.take(len.min(PIECE_BYTES)).read_to_end(&mut bytes)?;
        Ok(bytes.into())
    }

    /// `FLOTILLA RECORD` lists the files, and `FLOTILLA RECORD name offset length` reads one.
    pub fn command(&self, args: &[Bytes]) -> Outcome {
        let failed = |error| Error::new(format_args!("can't read {self}: {error}"));
        match args {
            [] => Ok(self
                .list()
                .map_err(failed)?
                .into_iter()
                .flat_map(|(name, len)| [Value::text(name), (len as i64).into()])
                .collect()),
            [name, offset, len] => {
                let read = self.read(
                    &String::from_utf8_lossy(name),
                    integer(offset)? as u64,
                    integer(len)? as u64,
                );
                read.map(Value::Bulk).map_err(failed)
            }
            _ => Err(Error::syntax()),
        }
    }
}
