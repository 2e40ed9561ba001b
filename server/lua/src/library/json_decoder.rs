//! `cjson.decode`. Unlike a JSON library, it accepts any bytes in strings, and C's forms of
//! numbers.

use super::cjson::{self, Settings, Switch};
use super::max_nesting;
use crate::error::{Error, Result};
use crate::state::State;
use crate::value::Value;

pub fn decode(lua: &State) -> Result {
    let settings = cjson::begin(lua)?;
    let text = lua.text_at(1)?;
    lua.meter.charge(text.len() / 2)?;
    let mut decoder = Decoder {
        lua,
        settings,
        text: &text,
        at: 0,
    };
    let value = decoder.value(0)?;
    match decoder.peek() {
        None => lua.give(value),
        Some(_) => Err(decoder.expected("the end")),
    }
}

struct Decoder<'a, 'r> {
    lua: &'a State<'r>,
    settings: Settings,
    text: &'a [u8],
    at: usize,
}

impl Decoder<'_, '_> {
    fn expected(&self, what: &str) -> Error {
        let position = self.at + 1;
        Error::Message(format!(
            "Expected {what} but found invalid token at character {position}"
        ))
    }

    fn too_deep(&self, depth: usize) -> Error {
        let position = self.at + 1;
        Error::Message(format!(
            "Found too many nested data structures ({depth}) at character {position}"
        ))
    }

    /// Skips white space, and returns the next byte without consuming it.
    fn peek(&mut self) -> Option<u8> {
        while let Some(b' ' | b'\t' | b'\n' | b'\r') = self.text.get(self.at) {
            self.at += 1;
        }
        self.text.get(self.at).copied()
    }

    fn consume(&mut self, byte: u8) -> bool {
        let is_there = self.peek() == Some(byte);
        self.at += usize::from(is_there);
        is_there
    }

    fn value(&mut self, depth: usize) -> Result<Value> {
        match self.peek() {
            Some(b'[' | b'{')
                if depth >= self.settings.decode_max_depth.min(max_nesting(self.lua)) =>
            {
                Err(self.too_deep(depth + 1))
            }
            Some(b'[') => self.array(depth + 1),
            Some(b'{') => self.object(depth + 1),
            Some(b'"') => self.string(),
            _ => self.word(),
        }
    }

    fn array(&mut self, depth: usize) -> Result<Value> {
        self.at += 1;
        let array = self.lua.table(0, 0)?;
        let mut length = 0;
        while !self.consume(b']') {
            if length > 0 && !self.consume(b',') {
                return Err(self.expected("comma or array end"));
            }
            length += 1;
            self.lua.set(array, length, self.value(depth)?)?;
        }
        Ok(array.into())
    }

    fn object(&mut self, depth: usize) -> Result<Value> {
        self.at += 1;
        let object = self.lua.table(0, 0)?;
        let mut is_first = true;
        while !self.consume(b'}') {
            if !is_first && !self.consume(b',') {
                return Err(self.expected("comma or object end"));
            }
            is_first = false;
            self.lua.set(object, self.key()?, self.value(depth)?)?;
        }
        Ok(object.into())
    }

    fn key(&mut self) -> Result<Value> {
        if self.peek() != Some(b'"') {
            return Err(self.expected("object key string"));
        }
        let key = self.string()?;
        if !self.consume(b':') {
            return Err(self.expected("colon"));
        }
        Ok(key)
    }

    /// Parses a literal or a number.
    fn word(&mut self) -> Result<Value> {
        let rest = &self.text[self.at..];
        let is_part = |byte: &&u8| byte.is_ascii_alphanumeric() || b"+-.".contains(byte);
        let word = &rest[..rest.iter().take_while(is_part).count()];
        let value = match word {
            b"true" => true.into(),
            b"false" => false.into(),
            b"null" => Value::Null,
            _ => self
                .number(word)?
                .ok_or_else(|| self.expected("value"))?
                .into(),
        };
        self.at += word.len();
        Ok(value)
    }

    fn number(&self, word: &[u8]) -> Result<Option<f64>> {
        let is_standard = match word.strip_prefix(b"-").unwrap_or(word) {
            [b'0', b'0'..=b'9' | b'x' | b'X', ..] => false,
            digits => digits.first().is_some_and(u8::is_ascii_digit),
        };
        let is_refused = self.settings.decode_invalid_numbers == Switch::Off;
        if word.starts_with(b".") || (is_refused && !is_standard) {
            return Ok(None);
        }
        self.lua.meter.charge(word.len())?;
        match str::from_utf8(word).ok().and_then(|word| word.parse().ok()) {
            Some(number) => Ok(Some(number)),
            // Fall back on Lua's parser, which also reads hexadecimal numbers.
            None => self.lua.to_number(self.lua.string(word)?.into()),
        }
    }

    fn string(&mut self) -> Result<Value> {
        self.at += 1;
        let mut bytes = Vec::new();
        loop {
            let rest = &self.text[self.at..];
            let length = memchr::memchr3(b'"', b'\\', 0, rest).unwrap_or(rest.len());
            bytes.extend_from_slice(&rest[..length]);
            self.at += length;
            match rest.get(length) {
                Some(b'"') => break,
                Some(b'\\') => {
                    let character = self.escape().ok_or_else(|| self.expected("escape code"))?;
                    bytes.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
                }
                _ => return Err(self.expected("string end")),
            }
        }
        self.at += 1;
        Ok(self.lua.string(bytes)?.into())
    }

    fn escape(&mut self) -> Option<char> {
        let character = match *self.text.get(self.at + 1)? {
            b'b' => '\x08',
            b't' => '\t',
            b'n' => '\n',
            b'f' => '\x0c',
            b'r' => '\r',
            byte @ (b'"' | b'\\' | b'/') => byte.into(),
            // Anything else must be `\uXXXX`. The decoder is lazy, and reads a second such escape
            // only after a high surrogate.
            _ => {
                return char::decode_utf16(std::iter::from_fn(|| self.code_unit()))
                    .next()?
                    .ok();
            }
        };
        self.at += 2;
        Some(character)
    }

    /// Parses `\u` and four hexadecimal digits.
    fn code_unit(&mut self) -> Option<u16> {
        let digits = self.text[self.at..].strip_prefix(b"\\u")?.get(..4)?;
        let add = |unit, &digit| Some(16 * unit + char::from(digit).to_digit(16)? as u16);
        let unit = digits.iter().try_fold(0, add)?;
        self.at += 6;
        Some(unit)
    }
}
