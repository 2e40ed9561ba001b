//! Reads the keys of an RDB file. `rdb.h` and `rdb.c` of Redis describe the format.
//!
//! The crate `rdb` would end at the first stream.

use super::packed::{Form, Node, Packed};
use super::{Each, FIELD_EXPIRY, FUNCTIONS, Found, Key, MAX_BYTES, too_long};
use anyhow::{Context, Error, Result, anyhow, bail, ensure};
use bytes::Bytes;
use crc::{CRC_64_REDIS, Crc, Digest};
use std::io::{BufReader, Read};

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

struct Reader<'a> {
    each: Each<'a>,
    file: BufReader<&'a mut dyn Read>,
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

/// How a sorted set has its scores.
#[derive(Clone, Copy)]
enum Scores {
    Text,
    Binary,
}

pub fn read(file: &mut dyn Read, each: Each<'_>) -> Result<()> {
    let mut reader = Reader {
        each,
        file: BufReader::new(file),
        offset: 0,
        checksum: CHECKSUM.digest(),
        is_valkey: false,
        database: 0,
        expires: None,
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
    fn damage(&self, what: &str) -> Error {
        anyhow!("it is damaged before byte {}: {what}", self.offset)
    }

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

    fn item(&mut self, kind: u8) -> Result<()> {
        match kind {
            code::DATABASE => self.database = self.length()?,
            code::EXPIRY_MS => self.expires = Some(i64::from_le_bytes(self.array()?)),
            code::EXPIRY_SECONDS => {
                self.expires = Some(i64::from(i32::from_le_bytes(self.array()?)) * 1_000)
            }
            code::SLOT => self.pass("lll")?,
            code::FUNCTION => {
                self.pass("s")?;
                (self.each)(Found::Other(FUNCTIONS))?;
            }
            code::MODULE => {
                self.pass("lllm")?;
                (self.each)(Found::Other(
                    "the data of a module: Flotilla has no modules",
                ))?;
            }
            code::IDLE => self.pass("l")?,
            code::FREQUENCY => self.pass("1")?,
            code::FIELD => self.pass("ss")?,
            code::SIZES => self.pass("ll")?,
            kind => {
                let name = self.string()?;
                (self.each)(Found::Key(Key {
                    database: self.database,
                    name: name.clone().unwrap_or("(a long key)".into()),
                    expires: self.expires.take(),
                }))?;
                name.map_or_else(|bytes| (self.each)(too_long(bytes)), |_| Ok(()))?;
                self.value(kind)?;
            }
        }
        Ok(())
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
                std::io::ErrorKind::UnexpectedEof => {
                    anyhow!("it is cut short or damaged after byte {}", self.offset)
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
            Length::Encoding(_) => Err(self.damage("a length is missing")),
        }
    }

    /// The inner error is the length of one that is too long.
    fn string(&mut self) -> Result<Result<Bytes, u64>> {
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
            Length::Encoding(_) => return Err(self.damage("a string has an unknown encoding")),
        };
        let longest = stored.max(whole.unwrap_or(0));
        if longest > MAX_BYTES {
            return self.skip(stored).map(|()| Err(longest));
        }
        let mut bytes = vec![0; stored as usize];
        self.fill(&mut bytes)?;
        match whole {
            None => Ok(Ok(bytes.into())),
            Some(whole) => Ok(Ok(lzf(&bytes, whole as usize)
                .ok_or_else(|| self.damage("a string can't be decompressed"))?
                .into())),
        }
    }

    /// Passes items by a layout: `l` is a length, `s` a string, `m` the data of a module, a digit that
    /// many bytes, and `(…)` a length with that many of the layout in it.
    fn pass(&mut self, mut layout: &str) -> Result<()> {
        while let Some(item) = layout.chars().next() {
            let mut len = 1;
            match item {
                'l' => drop(self.length()?),
                's' => drop(self.string()?),
                'm' => {
                    while let kind @ 1.. = self.length()? {
                        self.pass(
                            ["l", "l", "4", "8", "s"]
                                .get(kind as usize - 1)
                                .ok_or_else(|| {
                                    self.damage("a module's data has an unknown type")
                                })?,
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

    fn value(&mut self, kind: u8) -> Result<()> {
        match kind {
            0 => {
                let found = self.string()?.map_or_else(too_long, Found::String);
                (self.each)(found)
            }
            1 => self.counted(|reader| reader.member("RPUSH", 1)),
            2 => self.counted(|reader| reader.member("SADD", 1)),
            3 => self.counted(|reader| reader.scored(Scores::Text)),
            4 => self.counted(|reader| reader.member("HSET", 2)),
            5 => self.counted(|reader| reader.scored(Scores::Binary)),
            7 => self.leave_out("lm", "Flotilla has no modules"),
            9 => self.leave_out(
                "s",
                "it has an encoding of Redis 2.4: import from the running Redis",
            ),
            10 => self.packed(Form::Ziplist, "RPUSH"),
            11 => self.packed(Form::Intset, "SADD"),
            12 => self.packed(Form::Ziplist, "ZADD"),
            13 => self.packed(Form::Ziplist, "HSET"),
            14 => self.counted(|reader| reader.packed(Form::Ziplist, "RPUSH")),
            15 => self.stream("", "sll(888l)(s8(88))"),
            16 => self.packed(Form::Listpack, "HSET"),
            17 => self.packed(Form::Listpack, "ZADD"),
            18 => self.counted(|reader| match reader.length()? {
                1 => reader.member("RPUSH", 1),
                2 => reader.packed(Form::Listpack, "RPUSH"),
                _ => Err(reader.damage("a part of a list has an unknown encoding")),
            }),
            19 => self.stream("lllll", "slll(888l)(s8(88))"),
            20 => self.packed(Form::Listpack, "SADD"),
            21 => self.stream("lllll", "slll(888l)(s88(88))"),
            22 if self.is_valkey => self.leave_out("(ss8)", FIELD_EXPIRY),
            24 if !self.is_valkey => self.leave_out("8(lss)", FIELD_EXPIRY),
            25 if !self.is_valkey => self.leave_out("8s", FIELD_EXPIRY),
            _ => bail!(
                "the type {kind} before byte {} is unknown, so the file is damaged or of a newer release: import from the running Redis",
                self.offset
            ),
        }
    }

    fn leave_out(&mut self, layout: &str, why: &str) -> Result<()> {
        self.pass(layout)?;
        (self.each)(Found::Unusable(why.into()))
    }

    /// A length, and that many items.
    fn counted(&mut self, item: impl Fn(&mut Self) -> Result<()>) -> Result<()> {
        (0..self.length()?).try_for_each(|_| item(self))
    }

    fn member(&mut self, command: &'static str, strings: usize) -> Result<()> {
        let strings: Vec<_> = (0..strings).map(|_| self.string()).collect::<Result<_>>()?;
        let words: Result<_, u64> = strings.into_iter().collect();
        (self.each)(words.map_or_else(too_long, |words| Found::Member(command, words)))
    }

    fn scored(&mut self, scores: Scores) -> Result<()> {
        let member = self.string()?;
        let score = match scores {
            Scores::Binary => format!("{:e}", f64::from_le_bytes(self.array()?)).into(),
            Scores::Text => match self.byte()? {
                253 => "nan".into(),
                254 => "inf".into(),
                255 => "-inf".into(),
                len => {
                    let mut text = vec![0; len.into()];
                    self.fill(&mut text).map(|()| text)?.into()
                }
            },
        };
        (self.each)(member.map_or_else(too_long, |member| {
            Found::Member("ZADD", vec![score, member])
        }))
    }

    fn packed(&mut self, form: Form, command: &'static str) -> Result<()> {
        const WHAT: &str = "the members of a key can't be unpacked";
        let mut packed = match self.string()? {
            Ok(bytes) => Packed::new(form, bytes).ok_or_else(|| self.damage(WHAT))?,
            Err(bytes) => return (self.each)(too_long(bytes)),
        };
        while !packed.is_at_end() {
            let mut next = || packed.element().ok_or_else(|| self.damage(WHAT));
            let first = next()?;
            let words = match command {
                "HSET" => vec![first, next()?],
                "ZADD" => vec![next()?, first],
                _ => vec![first],
            };
            (self.each)(Found::Member(command, words))?;
        }
        Ok(())
    }

    /// The layouts are those of the numbers after the last id, and of a consumer group.
    fn stream(&mut self, numbers: &str, group: &str) -> Result<()> {
        self.counted(Self::stream_node)?;
        let (_len, milliseconds, sequence) = (self.length()?, self.length()?, self.length()?);
        (self.each)(Found::LastId(format!("{milliseconds}-{sequence}").into()))?;
        self.pass(numbers)?;
        let groups = self.length()?;
        (0..groups).try_for_each(|_| self.pass(group))?;
        (self.each)(Found::ConsumerGroups(groups))
    }

    fn stream_node(&mut self) -> Result<()> {
        const WHAT: &str = "the entries of a stream can't be unpacked";
        let mut node = match (self.string()?.unwrap_or_default(), self.string()?) {
            (id, Ok(bytes)) => Node::new(&id, bytes).ok_or_else(|| self.damage(WHAT))?,
            (_, Err(bytes)) => return (self.each)(too_long(bytes)),
        };
        while !node.is_at_end() {
            let entry = node.entry().ok_or_else(|| self.damage(WHAT))?;
            if !entry.is_deleted {
                (self.each)(Found::Member("XADD", entry.words))?;
            }
        }
        Ok(())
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

#[cfg(test)]
mod tests {
    use super::read;

    /// Without a checksum, only the decoding stands between damage and the cluster.
    #[test]
    fn a_changed_byte_gives_members_or_an_error_and_a_cut_gives_an_error() {
        for file in [
            &include_bytes!("../../../tests/dumps/redis-6.rdb")[..],
            include_bytes!("../../../tests/dumps/redis-7.2.rdb"),
        ] {
            let decode = |mut bytes: &[u8]| read(&mut bytes, &mut |_| Ok(()));
            let unchecked = [&file[..file.len() - 8], &[0; 8]].concat();
            decode(&unchecked).expect("it is sound");
            let mut unpacking = 0;
            for at in (9..file.len()).step_by(5) {
                let mut changed = unchecked.clone();
                changed[at] ^= [0xff, 0x80, 0x40, 0x01][at % 4];
                if let Err(error) = decode(&changed) {
                    let error = error.to_string();
                    assert!(
                        error.contains("damaged") || error.contains("more follows"),
                        "{error}"
                    );
                    unpacking += usize::from(error.contains("unpacked"));
                }
                assert!(at % 20 != 9 || decode(&file[..at]).is_err());
            }
            assert!(unpacking > 20, "{unpacking}");
        }
    }
}
