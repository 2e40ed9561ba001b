//! Reads the keys of an RDB file. It decodes strings, and only passes the other types.
//!
//! The crate `rdb` would decode those too, and ends at the first stream.

use super::{Key, MAX_BYTES, other_type, too_long};
use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use crc::{CRC_64_REDIS, Crc, Digest};
use std::fs::File;
use std::io::{BufReader, Read as _};
use std::path::Path;

static CHECKSUM: Crc<u64> = Crc::<u64>::new(&CRC_64_REDIS);

/// The first version with a checksum.
const CHECKED: u32 = 5;

/// What a byte in the place of a type may say instead.
mod code {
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

struct Reader {
    file: BufReader<File>,
    offset: u64,
    checksum: Digest<'static, u64>,
    is_valkey: bool,
    /// Of the next key.
    database: u64,
    expires: Option<i64>,
}

enum Length {
    Plain(u64),
    /// A string is stored in another way.
    Encoding(u8),
}

pub fn read(path: &Path, each: &mut dyn FnMut(Key) -> Result<()>) -> Result<()> {
    let mut reader = Reader {
        file: BufReader::new(File::open(path)?),
        offset: 0,
        checksum: CHECKSUM.digest(),
        is_valkey: false,
        database: 0,
        expires: None,
    };
    let version = reader.version()?;
    loop {
        let begin = reader.offset;
        match reader.byte()? {
            code::END => return reader.end(version),
            kind => reader
                .item(kind)
                .with_context(|| format!("at byte {begin}"))?
                .map_or(Ok(()), &mut *each)?,
        }
    }
}

impl Reader {
    fn version(&mut self) -> Result<u32> {
        let head: [u8; 9] = self.array().context("it is no RDB file")?;
        self.is_valkey = head.starts_with(b"VALKEY");
        let digits = match &head {
            [b'R', b'E', b'D', b'I', b'S', digits @ ..] => &digits[..],
            _ if self.is_valkey => &head[6..],
            [0x1f, 0x8b, ..] | [0x28, 0xb5, 0x2f, 0xfd, ..] | [b'P', b'K', ..] => {
                bail!("it is compressed: unpack it first")
            }
            [b'*', ..] => {
                bail!("it is an append-only file: load it into Redis, and import from there")
            }
            _ if head.starts_with(b"FLOTBAK") => {
                bail!("it is a backup of Flotilla: use `flotilla restore`")
            }
            _ => bail!("it is no RDB file, which begins with REDIS"),
        };
        String::from_utf8_lossy(digits)
            .parse()
            .context("it is no RDB file: it has no version")
    }

    fn item(&mut self, kind: u8) -> Result<Option<Key>> {
        match kind {
            code::DATABASE => self.database = self.length()?,
            code::EXPIRY_MS => self.expires = Some(i64::from_le_bytes(self.array()?)),
            code::EXPIRY_SECONDS => {
                self.expires = Some(i64::from(i32::from_le_bytes(self.array()?)) * 1_000)
            }
            code::SLOT => self.pass("lll")?,
            code::FUNCTION => self.pass("s")?,
            code::MODULE => self.pass("lllm")?,
            code::IDLE => self.pass("l")?,
            code::FREQUENCY => self.pass("1")?,
            code::FIELD => self.pass("ss")?,
            code::SIZES => self.pass("ll")?,
            kind => {
                let (name, value) = match (self.string()?, self.value(kind)?) {
                    (Ok(name), value) => (name, value),
                    (Err(why), _) => ("(a long key)".into(), Err(why)),
                };
                return Ok(Some(Key {
                    database: self.database,
                    name,
                    value,
                    expires: self.expires.take(),
                }));
            }
        }
        Ok(None)
    }

    fn end(mut self, version: u32) -> Result<()> {
        if version >= CHECKED {
            let expected = self.checksum.clone().finalize();
            // Redis writes 0 with `rdbchecksum no`.
            ensure!(
                [0, expected].contains(&u64::from_le_bytes(self.array()?)),
                "it is damaged: its checksum is wrong"
            );
        }
        ensure!(
            self.byte().is_err(),
            "more follows its end, as in an append-only file: load it into Redis, and import from there"
        );
        Ok(())
    }

    fn fill(&mut self, bytes: &mut [u8]) -> Result<()> {
        self.file
            .read_exact(bytes)
            .map_err(|error| match error.kind() {
                std::io::ErrorKind::UnexpectedEof => anyhow::anyhow!("it is cut short or damaged"),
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

    fn skip(&mut self, mut bytes: u64) -> Result<()> {
        let mut piece = [0; 1 << 10];
        while bytes > 0 {
            let len = bytes.min(piece.len() as u64);
            self.fill(&mut piece[..len as usize])?;
            bytes -= len;
        }
        Ok(())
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
            Length::Encoding(_) => bail!("it is damaged: a length is missing"),
        }
    }

    /// The inner error says that it is too long.
    fn string(&mut self) -> Result<Result<Bytes, String>> {
        let (stored, whole) = match self.length_or_encoding()? {
            Length::Plain(length) => (length, None),
            Length::Encoding(0xc0) => {
                return Ok(Ok(i8::from_le_bytes(self.array()?).to_string().into()));
            }
            Length::Encoding(0xc1) => {
                return Ok(Ok(i16::from_le_bytes(self.array()?).to_string().into()));
            }
            Length::Encoding(0xc2) => {
                return Ok(Ok(i32::from_le_bytes(self.array()?).to_string().into()));
            }
            Length::Encoding(0xc3) => (self.length()?, Some(self.length()?)),
            Length::Encoding(_) => bail!("it is damaged: a string has an unknown encoding"),
        };
        let longest = stored.max(whole.unwrap_or(0));
        if longest > MAX_BYTES {
            return self.skip(stored).map(|()| Err(too_long(longest)));
        }
        let mut bytes = vec![0; stored as usize];
        self.fill(&mut bytes)?;
        match whole {
            None => Ok(Ok(bytes.into())),
            Some(whole) => Ok(Ok(lzf(&bytes, whole as usize)
                .context("it is damaged: a string can't be decompressed")?
                .into())),
        }
    }

    /// Passes items by a layout: `l` is a length, `s` a string, `d` a number as text, `m` the data of a module, a digit that
    /// many bytes, and `(…)` a length with that many of the layout in it.
    fn pass(&mut self, mut layout: &str) -> Result<()> {
        while let Some(item) = layout.chars().next() {
            let mut len = 1;
            match item {
                'l' => drop(self.length()?),
                's' => drop(self.string()?),
                // The three highest lengths stand for NaN and the infinities.
                'd' => self
                    .byte()
                    .and_then(|len| self.skip(if len < 253 { len.into() } else { 0 }))?,
                'm' => {
                    while let kind @ 1.. = self.length()? {
                        self.pass(
                            ["l", "l", "4", "8", "s"]
                                .get(kind as usize - 1)
                                .context("it is damaged: a module's data has an unknown type")?,
                        )?;
                    }
                }
                '(' => {
                    let mut depth = 0;
                    len += layout
                        .chars()
                        .position(|item| {
                            depth += i32::from(item == '(') - i32::from(item == ')');
                            depth == 0
                        })
                        .expect("a layout closes its parentheses");
                    for _ in 0..self.length()? {
                        self.pass(&layout[1..len - 1])?;
                    }
                }
                digit => self.skip(
                    digit
                        .to_digit(10)
                        .expect("a layout has no other letters")
                        .into(),
                )?,
            }
            layout = &layout[len..];
        }
        Ok(())
    }

    fn value(&mut self, kind: u8) -> Result<Result<Bytes, String>> {
        let (name, layout) = match kind {
            0 => return self.string(),
            1 | 14 => ("list", "(s)"),
            10 => ("list", "s"),
            18 => ("list", "(ls)"),
            2 => ("set", "(s)"),
            11 | 20 => ("set", "s"),
            3 => ("zset", "(sd)"),
            5 => ("zset", "(s8)"),
            12 | 17 => ("zset", "s"),
            4 => ("hash", "(ss)"),
            9 | 13 | 16 => ("hash", "s"),
            22 if self.is_valkey => ("hash", "(ss8)"),
            24 if !self.is_valkey => ("hash", "8(lss)"),
            25 if !self.is_valkey => ("hash", "8s"),
            7 => ("modules", "lm"),
            15 => ("stream", "(ss)lll(sll(888l)(s8(88)))"),
            19 => ("stream", "(ss)llllllll(slll(888l)(s8(88)))"),
            21 => ("stream", "(ss)llllllll(slll(888l)(s88(88)))"),
            _ => bail!(
                "the type {kind} is unknown, so the file is damaged or of a newer release: import from the running Redis"
            ),
        };
        self.pass(layout).map(|()| Err(other_type(name)))
    }
}

/// Each run is some literal bytes, or a copy of earlier ones (<http://oldhome.schmorp.de/marc/liblzf.html>).
fn lzf(mut input: &[u8], whole: usize) -> Option<Vec<u8>> {
    let mut output = Vec::with_capacity(whole);
    while output.len() <= whole
        && let Some(control) = input.split_off_first().map(|byte| usize::from(*byte))
    {
        if control < 32 {
            output.extend_from_slice(input.split_off(..=control)?);
            continue;
        }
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
    (output.len() == whole).then_some(output)
}
