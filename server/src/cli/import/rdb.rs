//! Reads the keys of an RDB file. `rdb.h` and `rdb.c` of Redis describe the format.
//!
//! It refuses a file only where Redis and Valkey would. They don't look into a listpack while they
//! load it, so corruption in there costs only its key.
//!
//! The crate `rdb` is not used, because it stops at the first stream.

pub mod packed;
mod streams;
mod values;

use super::{Each, FUNCTIONS, Found, Key, word};
use anyhow::{Context, Error, Result, anyhow, bail, ensure};
use bytes::Bytes;
use crc::{CRC_64_REDIS, Crc, Digest, Table};
use std::collections::HashMap;
use std::io::{BufReader, Read};

pub static CHECKSUM: Crc<u64, Table<16>> = Crc::<u64, Table<16>>::new(&CRC_64_REDIS);

/// The most that Redis packs into one string. By default, it accepts values of half as much.
const MAX_STRING_BYTES: u64 = 1 << 30;

const PIECE_BYTES: usize = 16 << 10;

const MODULE_DATA: &str = "module data: Flotilla does not support modules";
const SHARD: &str = "it is one shard of a Redis Cluster. Import the file of each shard";
const MOVING_SLOTS: &str = "it is one shard of a Redis Cluster, and was saved while slots were moving to it. Save it again afterwards";

/// The first version with a checksum.
const CHECKED: u32 = 5;

/// The opcodes that may stand where the type of a value is expected.
pub mod code {
    pub const TEMPLATE: u8 = 0xf2;
    /// Redis and Valkey have each given this number a meaning.
    pub const KEY_METADATA: u8 = 0xf3;
    pub const SLOT_IMPORT: u8 = 0xf3;
    pub const SLOT: u8 = 0xf4;
    pub const FUNCTION: u8 = 0xf5;
    pub const MODULE: u8 = 0xf7;
    pub const IDLE: u8 = 0xf8;
    pub const FREQUENCY: u8 = 0xf9;
    pub const FIELD: u8 = 0xfa;
    pub const SIZES: u8 = 0xfb;
    pub const EXPIRY_MS: u8 = 0xfc;
    pub const EXPIRY_SECONDS: u8 = 0xfd;
    pub const DATABASE: u8 = 0xfe;
    pub const END: u8 = 0xff;
}

struct Reader<'a> {
    each: Each<'a>,
    file: BufReader<&'a mut dyn Read>,
    offset: u64,
    checksum: Digest<'static, u64, Table<16>>,
    is_valkey: bool,
    /// From Redis 8.10 on, hashes can share the names of their fields.
    templates: HashMap<u64, Vec<Bytes>>,
    /// The database of the next key.
    database: u64,
    expires: Option<i64>,
    /// The latest key, for error messages.
    key: Option<Key>,
    is_in_value: bool,
}

enum Length {
    Plain(u64),
    /// A string is stored in another way.
    Encoding(u8),
}

pub fn read(file: &mut dyn Read, each: Each<'_>) -> Result<()> {
    let mut reader = Reader {
        each,
        file: BufReader::new(file),
        offset: 0,
        checksum: CHECKSUM.digest(),
        is_valkey: false,
        templates: HashMap::new(),
        database: 0,
        expires: None,
        key: None,
        is_in_value: false,
    };
    let version = reader.version()?;
    loop {
        match reader.byte()? {
            code::END => return reader.end(version),
            kind => reader.item(kind)?,
        }
    }
}

impl Reader<'_> {
    fn corruption(&self, what: &str) -> Error {
        anyhow!("it is corrupt before {}: {what}", self.position())
    }

    fn position(&self) -> String {
        let within = if self.is_in_value { "in" } else { "after" };
        let key = self.key.as_ref();
        let key = key.map_or(String::new(), |key| format!(", {within} the key {key}"));
        format!("byte {}{key}", self.offset)
    }

    fn version(&mut self) -> Result<u32> {
        let head: [u8; 9] = self.array().context("it is not an RDB file")?;
        self.is_valkey = head.starts_with(b"VALKEY");
        let digits = match &head {
            [b'R', b'E', b'D', b'I', b'S', digits @ ..] => &digits[..],
            _ if self.is_valkey => &head[6..],
            [b'*', ..] => {
                bail!("it is an append-only file: load it into Redis, and import from there")
            }
            _ => bail!("it is not an RDB file: it does not begin with REDIS"),
        };
        String::from_utf8_lossy(digits)
            .parse()
            .context("it is not an RDB file: it has no version")
    }

    fn item(&mut self, kind: u8) -> Result<()> {
        match kind {
            code::DATABASE => self.database = self.length()?,
            code::EXPIRY_MS => self.expires = Some(self.time()?),
            code::EXPIRY_SECONDS => {
                self.expires = Some(i64::from(i32::from_le_bytes(self.array()?)) * 1_000)
            }
            code::SLOT => {
                self.skip("lll")?;
                (self.each)(Found::Partial(SHARD.into()))?;
            }
            code::FUNCTION => {
                self.skip("s")?;
                (self.each)(Found::Other(FUNCTIONS))?;
            }
            code::MODULE => {
                self.skip("lllm")?;
                (self.each)(Found::Other(MODULE_DATA))?;
            }
            code::SLOT_IMPORT if self.is_valkey => {
                // The name of the move, and its ranges of slots.
                self.skip("s")?;
                self.counted(|reader| reader.skip("ll"))?;
                (self.each)(Found::Partial(MOVING_SLOTS.into()))?;
            }
            code::KEY_METADATA => {
                self.counted(|reader| reader.skip("4m"))?;
                (self.each)(Found::Other(MODULE_DATA))?;
            }
            code::TEMPLATE if !self.is_valkey => {
                let number = self.length()?;
                let fields = self.list(Self::string)?;
                self.templates.insert(number, fields);
            }
            code::IDLE => self.skip("l")?,
            code::FREQUENCY => self.skip("1")?,
            code::FIELD => self.auxiliary_field()?,
            code::SIZES => self.skip("ll")?,
            0x80.. => return Err(self.unknown(kind)),
            kind => {
                let name = self.string()?;
                let expires = self.expires.take();
                let key = Key {
                    database: self.database,
                    name,
                    expires,
                };
                self.key = Some(key.clone());
                self.is_in_value = true;
                (self.each)(Found::Key(key))?;
                self.value(kind)?;
                self.is_in_value = false;
            }
        }
        Ok(())
    }

    fn auxiliary_field(&mut self) -> Result<()> {
        let why = match (&self.string()?[..], &self.string()?[..]) {
            (b"slot-info", _) => SHARD,
            (b"aof-base", b"1") => {
                "it is the base of an append-only file, and lacks the later writes. Load its \
                 directory into Redis, and import from there"
            }
            _ => return Ok(()),
        };
        (self.each)(Found::Partial(why.into()))
    }

    fn end(mut self, version: u32) -> Result<()> {
        if version >= CHECKED {
            let expected = self.checksum.clone().finalize();
            // Redis writes 0 with `rdbchecksum no`.
            ensure!(
                [0, expected].contains(&u64::from_le_bytes(self.array()?)),
                "it is corrupt: checksum mismatch"
            );
        }
        let end = self.offset;
        let found = match self.byte() {
            Err(_) => return Ok(()),
            Ok(b'*' | b'#') => Found::Partial(
                "commands follow its end, as in an append-only file. Load it into Redis, and import from there".into(),
            ),
            Ok(b'R' | b'V') => Found::Partial(format!(
                "another file seems to follow after byte {end}. Import each separately"
            )),
            // `redis-cli --rdb -` leaves the mark that ends a transfer.
            Ok(_) => Found::Remark(format!(
                "the bytes after byte {end} are ignored, as Redis ignores them"
            )),
        };
        (self.each)(found)
    }

    fn fill(&mut self, bytes: &mut [u8]) -> Result<()> {
        self.file
            .read_exact(bytes)
            .map_err(|error| match error.kind() {
                std::io::ErrorKind::UnexpectedEof => {
                    anyhow!("it is truncated or corrupt after {}", self.position())
                }
                _ => error.into(),
            })?;
        self.checksum.update(bytes);
        self.offset += bytes.len() as u64;
        Ok(())
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N]> {
        let mut bytes = [0; N];
        self.fill(&mut bytes).map(|()| bytes)
    }

    fn byte(&mut self) -> Result<u8> {
        self.array().map(|[byte]| byte)
    }

    /// In milliseconds since 1970.
    fn time(&mut self) -> Result<i64> {
        self.array().map(i64::from_le_bytes)
    }

    /// Reads `len` bytes in pieces, so that a corrupted length can't cause a huge allocation.
    fn bytes(&mut self, len: u64) -> Result<Bytes> {
        if len > MAX_STRING_BYTES {
            return self.skip_long_string(len, len);
        }
        let len = len as usize;
        let mut bytes = Vec::<u8>::new();
        while bytes.len() < len {
            let read = bytes.len();
            bytes.resize(len.min(read + PIECE_BYTES), 0);
            self.fill(&mut bytes[read..])?;
        }
        Ok(bytes.into())
    }

    /// Skips an oversized string, reports its key as unusable, and returns an empty string.
    fn skip_long_string(&mut self, mut stored: u64, full_len: u64) -> Result<Bytes> {
        let why =
            format!("it has a string of {full_len} bytes, and at most {MAX_STRING_BYTES} are read");
        ensure!(self.is_in_value, self.corruption(&why));
        let mut piece = vec![0; PIECE_BYTES];
        while let len @ 1.. = stored.min(PIECE_BYTES as u64) {
            self.fill(&mut piece[..len as usize])?;
            stored -= len;
        }
        (self.each)(Found::Unusable(why)).map(|()| Bytes::new())
    }

    fn length_or_encoding(&mut self) -> Result<Length> {
        Ok(Length::Plain(match self.byte()? {
            short @ 0..0x40 => short.into(),
            high @ 0x40..0x80 => u16::from_be_bytes([high & 0x3f, self.byte()?]).into(),
            0x80 => u32::from_be_bytes(self.array()?).into(),
            0x81 => u64::from_be_bytes(self.array()?),
            other => return Ok(Length::Encoding(other)),
        }))
    }

    fn length(&mut self) -> Result<u64> {
        match self.length_or_encoding()? {
            Length::Plain(length) => Ok(length),
            Length::Encoding(_) => Err(self.corruption("a length is missing")),
        }
    }

    fn string(&mut self) -> Result<Bytes> {
        match self.length_or_encoding()? {
            Length::Plain(len) => self.bytes(len),
            Length::Encoding(0xc0) => Ok(word(i8::from_le_bytes(self.array()?))),
            Length::Encoding(0xc1) => Ok(word(i16::from_le_bytes(self.array()?))),
            Length::Encoding(0xc2) => Ok(word(i32::from_le_bytes(self.array()?))),
            Length::Encoding(0xc3) => {
                let stored = self.length()?;
                let full_len = self.length()?;
                if full_len > MAX_STRING_BYTES {
                    return self.skip_long_string(stored, full_len);
                }
                let bytes = lzf(&self.bytes(stored)?, full_len as usize).map(Bytes::from);
                bytes.ok_or_else(|| self.corruption("a string can't be decompressed"))
            }
            Length::Encoding(_) => Err(self.corruption("a string has an unknown encoding")),
        }
    }

    /// Skips items by a layout: `l` is a length, `s` a string, `m` the data of a module, and a
    /// digit that many bytes.
    fn skip(&mut self, layout: &str) -> Result<()> {
        layout.bytes().try_for_each(|item| match item {
            b'l' => self.length().map(drop),
            b's' => self.string().map(drop),
            b'm' => self.skip_module_data(),
            digit => self.bytes((digit - b'0').into()).map(drop),
        })
    }

    fn skip_module_data(&mut self) -> Result<()> {
        while let kind @ 1.. = self.length()? {
            // Kinds 1 to 5 are a signed and an unsigned integer, a float, a double and a string.
            let layout = ["l", "l", "4", "8", "s"].get(kind as usize - 1);
            self.skip(
                layout.ok_or_else(|| self.corruption("a module's data has an unknown type"))?,
            )?;
        }
        Ok(())
    }

    /// Reads a length, and that many items.
    fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        (0..self.length()?).map(|_| item(self)).collect()
    }

    fn counted(&mut self, item: impl FnMut(&mut Self) -> Result<()>) -> Result<()> {
        self.list(item).map(drop)
    }
}

/// Decompresses LZF data to `full_len` bytes. Each run is some literal bytes, or a copy of earlier
/// ones (<http://oldhome.schmorp.de/marc/liblzf.html>).
fn lzf(mut input: &[u8], full_len: usize) -> Option<Vec<u8>> {
    let mut output = Vec::with_capacity(input.len());
    while output.len() <= full_len
        && let Some(control) = input.split_off_first().map(|byte| usize::from(*byte))
    {
        if control < 32 {
            output.extend_from_slice(input.split_off(..=control)?);
            continue;
        }
        // The top three bits are a copy's length minus 2, and 7 means that the next byte adds to
        // it. The low five bits and a further byte are its distance minus 1.
        let more = if control >> 5 == 7 {
            usize::from(*input.split_off_first()?)
        } else {
            0
        };
        let from = output
            .len()
            .checked_sub(((control & 31) << 8) + usize::from(*input.split_off_first()?) + 1)?;
        // A copy may include its own bytes.
        (from..from + (control >> 5) + more + 2).for_each(|at| output.push(output[at]));
    }
    (output.len() == full_len).then_some(output)
}

#[cfg(test)]
mod tests;
