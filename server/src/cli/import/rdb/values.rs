//! The value of a key in an RDB file, by the number of its type. Above 21, Redis and Valkey use the
//! numbers differently.

use super::Reader;
use super::packed::{Form, Packed};
use super::streams::Format;
use crate::cli::import::Found;
use anyhow::{Error, Result, anyhow};
use bytes::Bytes;

pub(super) const UNPACKING: &str = "its members can't be unpacked";

impl Reader<'_> {
    /// Reads and reports a value. `kind` is one of the `RDB_TYPE_*` constants in Redis's `rdb.h`.
    pub(super) fn value(&mut self, kind: u8) -> Result<()> {
        match kind {
            0 => {
                let value = self.string()?;
                (self.each)(Found::String(value))
            }
            1 => self.counted(|reader| reader.member("RPUSH")),
            2 => self.counted(|reader| reader.member("SADD")),
            3 => self.counted(|reader| reader.scored(Self::text_score)),
            4 => self.counted(|reader| {
                let pair = [reader.string()?, reader.string()?];
                reader.field(pair, None)
            }),
            5 => self.counted(|reader| reader.scored(Self::binary_score)),
            7 => self.leave_out("lm", "Flotilla does not support modules"),
            9 => self.packed_members(Form::Zipmap, "HSET"),
            10 => self.packed_members(Form::Ziplist, "RPUSH"),
            11 => self.packed_members(Form::Intset, "SADD"),
            12 => self.packed_members(Form::Ziplist, "ZADD"),
            13 => self.packed_members(Form::Ziplist, "HSET"),
            14 => self.counted(|reader| reader.packed_members(Form::Ziplist, "RPUSH")),
            15 => self.stream(Format::First),
            16 => self.packed_members(Form::Listpack, "HSET"),
            17 => self.packed_members(Form::Listpack, "ZADD"),
            18 => self.counted(|reader| match reader.length()? {
                1 => reader.member("RPUSH"),
                2 => reader.packed_members(Form::Listpack, "RPUSH"),
                _ => Err(reader.corruption("a list node has an unknown encoding")),
            }),
            19 => self.stream(Format::Counts),
            20 => self.packed_members(Form::Listpack, "SADD"),
            21 => self.stream(Format::ActiveTime),
            22 if self.is_valkey => self.counted(|reader| {
                let pair = [reader.string()?, reader.string()?];
                let expires = reader.time()?;
                reader.field(pair, (expires != -1).then_some(expires))
            }),
            _ if self.is_valkey => Err(self.unknown(kind)),
            // Types 22 and 23, of the release candidates of Redis 7.4, store absolute expiries. An
            // `earliest` of 1 leaves those unchanged.
            22 => self.hash_with_expiries(1),
            23 => self.packed_hash_with_expiries(),
            24 => self
                .time()
                .and_then(|earliest| self.hash_with_expiries(earliest)),
            25 => self.time().and_then(|_| self.packed_hash_with_expiries()),
            26 => self.stream(Format::Producers),
            27 => self.stream(Format::Released),
            28 => self.sparse_array(),
            30 => self.packed_hash_of_template(),
            32 => {
                let template = self.length()?;
                self.hash_of_template(template, Self::string)
            }
            _ => Err(self.unknown(kind)),
        }
    }

    pub(super) fn unknown(&self, kind: u8) -> Error {
        anyhow!(
            "it has the unknown type {kind} before {}, so it is corrupt or from a newer release: \
             import from the running Redis",
            self.position()
        )
    }

    /// Skips the items of `layout`, and reports the key as unusable. In a layout, `l` is a length,
    /// `s` a string, `m` a module's data, and a digit that many bytes.
    pub(super) fn leave_out(&mut self, layout: &str, why: &str) -> Result<()> {
        self.skip(layout)?;
        (self.each)(Found::Unusable(why.into()))
    }

    fn member(&mut self, command: &'static str) -> Result<()> {
        let member = self.string()?;
        (self.each)(Found::Member(command, vec![member]))
    }

    fn scored(&mut self, score: fn(&mut Self) -> Result<Bytes>) -> Result<()> {
        let member = self.string()?;
        let score = score(self)?;
        (self.each)(Found::Member("ZADD", vec![score, member]))
    }

    fn binary_score(&mut self) -> Result<Bytes> {
        Ok(format!("{:e}", f64::from_le_bytes(self.array()?)).into())
    }

    fn text_score(&mut self) -> Result<Bytes> {
        match self.byte()? {
            253 => Ok("nan".into()),
            254 => Ok("inf".into()),
            255 => Ok("-inf".into()),
            len => self.bytes(len.into()),
        }
    }

    pub(super) fn packed(&mut self, form: Form) -> Result<Packed> {
        Packed::new(form, self.string()?).ok_or_else(|| self.corruption(UNPACKING))
    }

    fn element(&self, packed: &mut Packed) -> Result<Bytes> {
        packed.element().ok_or_else(|| self.corruption(UNPACKING))
    }

    /// Reports what `next` makes of the elements, up to their end.
    fn unpack(&mut self, form: Form, next: impl Fn(&mut Packed) -> Option<Found>) -> Result<()> {
        let mut packed = self.packed(form)?;
        while !packed.is_at_end() {
            match (next(&mut packed), form) {
                (Some(found), _) => (self.each)(found)?,
                (None, Form::Listpack) => return self.leave_out("", UNPACKING),
                (None, _) => return Err(self.corruption(UNPACKING)),
            }
        }
        Ok(())
    }

    fn packed_members(&mut self, form: Form, command: &'static str) -> Result<()> {
        self.unpack(form, |packed| {
            let first = packed.element()?;
            let words = match command {
                "HSET" => vec![first, packed.element()?],
                "ZADD" => vec![packed.element()?, first],
                _ => vec![first],
            };
            Some(Found::Member(command, words))
        })
    }

    fn field(&mut self, pair: [Bytes; 2], expires: Option<i64>) -> Result<()> {
        (self.each)(field(pair, expires))
    }

    /// Reads a hash whose fields may expire. Each stores 0 for never, or else 1 plus the time from
    /// `earliest` to its expiry.
    fn hash_with_expiries(&mut self, earliest: i64) -> Result<()> {
        self.counted(|reader| {
            let later = reader.length()?.checked_sub(1);
            let pair = [reader.string()?, reader.string()?];
            reader.field(
                pair,
                later.map(|later| earliest.saturating_add_unsigned(later)),
            )
        })
    }

    /// Reads a listpack of fields, values and expiries, where 0 means never. A hash keeps this
    /// encoding after its last expiry is removed.
    fn packed_hash_with_expiries(&mut self) -> Result<()> {
        self.unpack(Form::Listpack, |packed| {
            let pair = [packed.element()?, packed.element()?];
            let expires = packed.integer()?;
            Some(field(pair, (expires != 0).then_some(expires)))
        })
    }

    fn packed_hash_of_template(&mut self) -> Result<()> {
        let mut packed = self.packed(Form::Listpack)?;
        let template = packed.integer().ok_or_else(|| self.corruption(UNPACKING))?;
        self.hash_of_template(template as u64, |reader| reader.element(&mut packed))?;
        if !packed.is_at_end() {
            return Err(self.corruption(UNPACKING));
        }
        Ok(())
    }

    /// Reads a hash that stores only values. Its field names are in a template, which hashes share
    /// from Redis 8.10 on.
    fn hash_of_template(
        &mut self,
        template: u64,
        mut value: impl FnMut(&mut Self) -> Result<Bytes>,
    ) -> Result<()> {
        let fields = self.templates.get(&template).cloned();
        for field in fields.ok_or_else(|| self.corruption("a hash has an unknown template"))? {
            let pair = [field, value(self)?];
            self.field(pair, None)?;
        }
        Ok(())
    }

    /// Skips an array of Redis 8.8: a count, perhaps where to insert next, and each element's
    /// index, type and value.
    fn sparse_array(&mut self) -> Result<()> {
        let count = self.length()?;
        if self.length()? != 0 {
            self.skip("l")?;
        }
        for _ in 0..count {
            match (self.length()?, self.length()?) {
                (_, 0 | 3) => self.skip("s")?,
                (_, 1 | 2) => self.skip("8")?,
                _ => return Err(self.corruption("an element of an array has an unknown type")),
            }
        }
        self.leave_out("", "Flotilla does not support the type array")
    }
}

fn field(pair: [Bytes; 2], expires: Option<i64>) -> Found {
    expires.map_or_else(|| Found::Member("HSET", pair.into()), Found::ExpiringField)
}
