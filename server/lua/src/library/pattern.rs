//! Matches Lua's patterns by backtracking, and charges for every step.
//! <https://www.lua.org/manual/5.1/manual.html#5.4.1>

use crate::error::{Error, Result};
use crate::meter::Meter;
use std::ops::Range;

const MAX_CAPTURES: usize = 32;

/// The most repetitions and captures that one match may have open. It bounds the use of the stack.
const MAX_DEPTH: usize = 200;

#[derive(Clone)]
pub enum Capture {
    Open(usize),
    Closed(Range<usize>),
    /// The position that `()` captures.
    Position(usize),
}

pub struct Matcher<'a, 'r> {
    meter: &'a Meter<'r>,
    pub subject: &'a [u8],
    pub captures: Vec<Capture>,
}

/// What matches one byte.
#[derive(Clone, Copy)]
enum Class<'a> {
    Any,
    Byte(u8),
    /// The byte after `%`.
    Escaped(u8),
    /// What stands between the brackets.
    Set(&'a [u8]),
}

/// The end of a match, or `None` if there is no match.
type End = Result<Option<usize>>;

impl<'a, 'r> Matcher<'a, 'r> {
    pub fn new(meter: &'a Meter<'r>, subject: &'a [u8]) -> Matcher<'a, 'r> {
        let captures = Vec::new();
        Matcher {
            meter,
            subject,
            captures,
        }
    }

    /// Finds the first match that begins in `starts`.
    pub fn search(
        &mut self,
        pattern: &[u8],
        starts: impl Iterator<Item = usize>,
    ) -> Result<Option<Range<usize>>> {
        for start in starts {
            self.captures.clear();
            if let Some(end) = self.matches(start, pattern, 0)? {
                return Ok(Some(start..end));
            }
        }
        Ok(None)
    }

    fn matches(&mut self, mut at: usize, mut pattern: &[u8], depth: usize) -> End {
        if depth > MAX_DEPTH {
            return Err(Error::message("pattern too complex"));
        }
        loop {
            self.meter.charge(1)?;
            let (end, rest) = match pattern {
                [] => return Ok(Some(at)),
                [b'$'] => return Ok((at == self.subject.len()).then_some(at)),
                [b'(', b')', rest @ ..] => {
                    return self.open(Capture::Position(at), at, rest, depth);
                }
                [b'(', rest @ ..] => return self.open(Capture::Open(at), at, rest, depth),
                [b')', rest @ ..] => return self.close(at, rest, depth),
                [b'%', b'b', open, close, rest @ ..] => (self.balanced(at, *open, *close)?, rest),
                [b'%', b'b', ..] => return Err(Error::message("unbalanced pattern")),
                [b'%', b'f', rest @ ..] => self.frontier(at, rest)?,
                [b'%', digit @ b'0'..=b'9', rest @ ..] => (self.back_reference(at, *digit)?, rest),
                _ => match self.class(pattern)? {
                    (class, [kind @ (b'?' | b'*' | b'+' | b'-'), rest @ ..]) => {
                        return self.repetition(at, class, *kind, rest, depth);
                    }
                    (class, rest) => (self.class_matches_at(at, class)?.then_some(at + 1), rest),
                },
            };
            let Some(end) = end else { return Ok(None) };
            at = end;
            pattern = rest;
        }
    }

    fn repetition(&mut self, at: usize, class: Class, kind: u8, rest: &[u8], depth: usize) -> End {
        let mut end = at;
        // `-` tries the shortest repetition first. The others take the longest, and then back off.
        if kind == b'-' {
            loop {
                let found = self.matches(end, rest, depth + 1)?;
                if found.is_some() || !self.class_matches_at(end, class)? {
                    return Ok(found);
                }
                end += 1;
            }
        }
        while (kind != b'?' || end == at) && self.class_matches_at(end, class)? {
            end += 1;
        }
        for end in (at + usize::from(kind == b'+')..=end).rev() {
            if let Some(found) = self.matches(end, rest, depth + 1)? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    fn open(&mut self, capture: Capture, at: usize, rest: &[u8], depth: usize) -> End {
        if self.captures.len() == MAX_CAPTURES {
            return Err(Error::message("too many captures"));
        }
        self.captures.push(capture);
        let end = self.matches(at, rest, depth + 1)?;
        if end.is_none() {
            self.captures.pop();
        }
        Ok(end)
    }

    fn close(&mut self, at: usize, rest: &[u8], depth: usize) -> End {
        for index in (0..self.captures.len()).rev() {
            if let Capture::Open(start) = self.captures[index] {
                self.captures[index] = Capture::Closed(start..at);
                let end = self.matches(at, rest, depth + 1)?;
                if end.is_none() {
                    self.captures[index] = Capture::Open(start);
                }
                return Ok(end);
            }
        }
        Err(Error::message("invalid pattern capture"))
    }

    /// Matches `%b()`: a string between balanced delimiters.
    fn balanced(&self, at: usize, open: u8, close: u8) -> End {
        if self.subject.get(at) != Some(&open) {
            return Ok(None);
        }
        let mut unclosed = 1;
        for (index, &byte) in self.subject.iter().enumerate().skip(at + 1) {
            self.meter.charge(1)?;
            if byte == close {
                unclosed -= 1;
            } else if byte == open {
                unclosed += 1;
            }
            if unclosed == 0 {
                return Ok(Some(index + 1));
            }
        }
        Ok(None)
    }

    /// Matches `%f[set]`: a position where the previous byte is outside the set, and the next
    /// inside. A zero byte stands before and after the subject.
    fn frontier<'p>(&self, at: usize, pattern: &'p [u8]) -> Result<(Option<usize>, &'p [u8])> {
        if !pattern.starts_with(b"[") {
            return Err(Error::message("missing '[' after '%f' in pattern"));
        }
        let (set, rest) = self.class(pattern)?;
        let has = |index: usize| set.contains(*self.subject.get(index).unwrap_or(&0));
        Ok(((!has(at.wrapping_sub(1)) && has(at)).then_some(at), rest))
    }

    /// Matches a back reference like `%1`.
    fn back_reference(&self, at: usize, digit: u8) -> End {
        match self.captures.get(usize::from(digit.wrapping_sub(b'1'))) {
            Some(Capture::Closed(range)) => {
                self.meter.charge_bytes(range.len())?;
                let is_equal = self.subject[at..].starts_with(&self.subject[range.clone()]);
                Ok(is_equal.then_some(at + range.len()))
            }
            Some(Capture::Position(_)) => Ok(None),
            Some(Capture::Open(_)) | None => Err(Error::message("invalid capture index")),
        }
    }

    fn class_matches_at(&self, at: usize, class: Class) -> Result<bool> {
        self.meter.charge(match class {
            Class::Set(set) => 1 + set.len() / 4,
            _ => 1,
        })?;
        Ok(self
            .subject
            .get(at)
            .is_some_and(|&byte| class.contains(byte)))
    }

    /// Splits the first class from the rest.
    fn class<'p>(&self, pattern: &'p [u8]) -> Result<(Class<'p>, &'p [u8])> {
        match pattern {
            [] | [b'%'] => Err(Error::message("malformed pattern (ends with '%')")),
            [b'%', byte, rest @ ..] => Ok((Class::Escaped(*byte), rest)),
            [b'.', rest @ ..] => Ok((Class::Any, rest)),
            [b'[', rest @ ..] => {
                // Skip one member before looking for the closing bracket, because the first may be
                // `]` itself.
                let mut end = usize::from(rest.starts_with(b"^"));
                while let Some(&byte) = rest.get(end) {
                    end += if byte == b'%' { 2 } else { 1 };
                    if rest.get(end) == Some(&b']') {
                        self.meter.charge(end / 4)?;
                        return Ok((Class::Set(&rest[..end]), &rest[end + 1..]));
                    }
                }
                Err(Error::message("malformed pattern (missing ']')"))
            }
            [byte, rest @ ..] => Ok((Class::Byte(*byte), rest)),
        }
    }
}

impl Class<'_> {
    fn contains(self, byte: u8) -> bool {
        match self {
            Class::Any => true,
            Class::Byte(expected) => byte == expected,
            Class::Escaped(name) => is_in_named_class(byte, name),
            Class::Set([b'^', members @ ..]) => !is_in_set(byte, members),
            Class::Set(members) => is_in_set(byte, members),
        }
    }
}

fn is_in_set(byte: u8, mut members: &[u8]) -> bool {
    loop {
        let (is_member, rest) = match members {
            [] => return false,
            [b'%', name, rest @ ..] => (is_in_named_class(byte, *name), rest),
            [low, b'-', high, rest @ ..] => ((*low..=*high).contains(&byte), rest),
            [member, rest @ ..] => (byte == *member, rest),
        };
        if is_member {
            return true;
        }
        members = rest;
    }
}

fn is_in_named_class(byte: u8, name: u8) -> bool {
    let is_member = match name.to_ascii_lowercase() {
        b'a' => byte.is_ascii_alphabetic(),
        b'c' => byte.is_ascii_control(),
        b'd' => byte.is_ascii_digit(),
        b'l' => byte.is_ascii_lowercase(),
        b'p' => byte.is_ascii_punctuation(),
        b's' => matches!(byte, b' ' | b'\t'..=b'\r'),
        b'u' => byte.is_ascii_uppercase(),
        b'w' => byte.is_ascii_alphanumeric(),
        b'x' => byte.is_ascii_hexdigit(),
        b'z' => byte == 0,
        _ => return byte == name,
    };
    // A capital letter, as in `%D`, negates the class.
    is_member == name.is_ascii_lowercase()
}
