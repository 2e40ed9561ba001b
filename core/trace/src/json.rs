//! Reads the fields of a JSON object, with errors that name the field and what would be right.

use crate::warning::Warnings;
use flotilla_types::similar;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use std::fmt;

/// The largest number accepted. Larger numbers are not exact in JavaScript. Sums of two don't
/// overflow.
const MAX_NUMBER: u64 = 1 << 53;

/// Any JSON value, exactly as it was written.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Json(Box<RawValue>);

impl Json {
    #[must_use]
    pub fn text(&self) -> &str {
        self.0.get()
    }
}

/// The order of an object's fields does not count.
impl PartialEq for Json {
    fn eq(&self, other: &Json) -> bool {
        let value = |json: &Json| serde_json::from_str::<serde_json::Value>(json.text()).ok();
        self.text() == other.text()
            || value(self).is_some_and(|parsed| Some(parsed) == value(other))
    }
}

/// A term, an index or an id.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "u64")]
pub struct Integer(pub u64);

impl TryFrom<u64> for Integer {
    type Error = &'static str;

    fn try_from(number: u64) -> Result<Integer, Self::Error> {
        if number > MAX_NUMBER {
            return Err("too large");
        }
        Ok(Integer(number))
    }
}

pub const INTEGER: &str = "a whole number from 0 to 2^53";

#[derive(Default)]
pub struct Object<'a> {
    fields: BTreeMap<String, &'a RawValue>,
    /// Warnings about duplicate fields. The later value counts.
    pub duplicates: Warnings,
}

impl<'a> Deserialize<'a> for Object<'a> {
    fn deserialize<D: Deserializer<'a>>(deserializer: D) -> Result<Object<'a>, D::Error> {
        deserializer.deserialize_map(Object::default())
    }
}

impl<'a> Visitor<'a> for Object<'a> {
    type Value = Object<'a>;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<M: MapAccess<'a>>(mut self, mut map: M) -> Result<Object<'a>, M::Error> {
        while let Some((field, raw)) = map.next_entry::<String, &RawValue>()? {
            if let Some(first) = self.raw(&field) {
                let twice = format!("`{}` is given twice", shorten(&field, 40));
                if first.get() == raw.get() {
                    self.duplicates.warn(twice)
                } else {
                    self.duplicates
                        .doubt(twice + ", with different values. Keep one")
                }
            }
            self.fields.insert(field, raw);
        }
        Ok(self)
    }
}

impl<'a> Object<'a> {
    pub fn parse(text: &'a str) -> Result<Object<'a>, String> {
        serde_json::from_str(text)
            .map_err(|error| format!("it is not valid JSON at column {}", error.column()))
    }

    pub fn raw(&self, field: &str) -> Option<&'a RawValue> {
        self.fields.get(field).copied()
    }

    pub fn has(&self, field: &str) -> bool {
        self.fields.contains_key(field)
    }

    /// Whether it has the field with another value than null.
    pub fn has_non_null(&self, field: &str) -> bool {
        self.raw(field).is_some_and(|raw| raw.get() != "null")
    }

    pub fn iter(&self) -> impl Iterator<Item = (&str, &'a RawValue)> {
        self.fields
            .iter()
            .map(|(field, raw)| (field.as_str(), *raw))
    }

    pub fn first_unknown(&self, known: &[&[&str]]) -> Option<&str> {
        let mut fields = self.fields.keys().map(String::as_str);
        fields.find(|field| !known.iter().any(|some| some.contains(field)))
    }

    /// Fails if the object has a field that is not in `known`.
    pub fn reject_unknown(&self, known: &[&[&str]]) -> Result<(), String> {
        match self.first_unknown(known) {
            Some(field) => Err(unknown_among("field", field, &known.concat())),
            None => Ok(()),
        }
    }

    /// Parses a field, or returns `None` if it is missing or null. `expected` describes a valid
    /// value, for the error.
    pub fn get<T: Deserialize<'a>>(
        &self,
        field: &str,
        expected: &str,
    ) -> Result<Option<T>, String> {
        self.raw(field)
            .map_or(Ok(None), |raw| parse(field, raw, expected))
    }

    pub fn require<T: Deserialize<'a>>(&self, field: &str, expected: &str) -> Result<T, String> {
        self.get(field, expected)?
            .ok_or_else(|| format!("`{field}` is missing: it must be {expected}"))
    }

    /// Reads a field of milliseconds, and returns microseconds.
    pub fn millis(&self, field: &str) -> Result<Option<u64>, String> {
        const EXPECTED: &str = "a number of milliseconds from 0 to 9e12";
        match self.get::<f64>(field, EXPECTED)? {
            Some(millis) if !(0.0..=9e12).contains(&millis) => {
                Err(format!("`{field}` is {millis:e}, but must be {EXPECTED}"))
            }
            millis => Ok(millis.map(|millis| (millis * 1e3).round() as u64)),
        }
    }

    /// Returns the one of `choices` whose name is the field's value.
    pub fn choice<T: Copy>(
        &self,
        field: &str,
        choices: &[T],
        name: impl Fn(T) -> &'static str,
    ) -> Result<Option<T>, String> {
        let Some(raw) = self.raw(field).filter(|raw| raw.get() != "null") else {
            return Ok(None);
        };
        let given = text(raw);
        let found = choices
            .iter()
            .copied()
            .find(|choice| name(*choice) == given);
        let names = || Vec::from_iter(choices.iter().map(|choice| name(*choice)));
        found
            .map(Some)
            .ok_or_else(|| unknown_among(&format!("`{field}`"), &given, &names()))
    }
}

pub fn parse<'a, T: Deserialize<'a>>(
    field: &str,
    raw: &'a RawValue,
    expected: &str,
) -> Result<T, String> {
    serde_json::from_str(raw.get()).map_err(|_| {
        let given = shorten(raw.get(), 60);
        format!("`{field}` is {given}, but must be {expected}")
    })
}

/// A string without its quotes, or else the JSON itself.
pub fn text(raw: &RawValue) -> String {
    serde_json::from_str(raw.get()).unwrap_or_else(|_| raw.get().into())
}

pub fn unknown_among(what: &str, given: &str, known: &[&str]) -> String {
    let guess = similar(given, known.iter().copied());
    format!(
        "there is no {what} \"{}\".{} All are: {}",
        shorten(given, 40),
        guess.map_or_else(String::new, |name| format!(" Did you mean \"{name}\"?")),
        known.join(", ")
    )
}

/// At most `chars` characters, and an ellipsis if there were more.
#[must_use]
pub fn shorten(text: &str, chars: usize) -> String {
    match text.char_indices().nth(chars) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into(),
    }
}
