//! The values of a scenario, from a file or from the playground.
//!
//! The crate `toml` parses a file. Unlike its own `Value`, this one keeps a fraction, a date or a
//! number that is too large as it was written, so that the error can name the field and quote it.

use core::fmt;
use flotilla_types::SmallMap;
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use toml::de::{DeTable, DeValue};
use toml_writer::TomlWrite;

pub(crate) type Table = SmallMap<String, Value>;

#[derive(Clone, Serialize)]
#[serde(untagged)]
pub(crate) enum Value {
    String(String),
    Integer(i64),
    Boolean(bool),
    Array(Vec<Value>),
    Table(Table),
    /// A fraction, a date, or a number that is too large, kept as written for the error message.
    Other(String),
}

pub(crate) fn parse(text: &str) -> Result<Table, toml::de::Error> {
    Ok(table_of(DeTable::parse(text)?.get_ref(), text))
}

fn table_of(table: &DeTable<'_>, text: &str) -> Table {
    let mut fields = Table::new();
    for (name, value) in table {
        fields.insert(name.get_ref()[..].into(), value_of(value, text));
    }
    fields
}

fn value_of(value: &toml::Spanned<DeValue<'_>>, text: &str) -> Value {
    let other = || Value::Other(text.get(value.span()).unwrap_or_default().into());
    match value.get_ref() {
        DeValue::String(text) => text[..].into(),
        DeValue::Integer(digits) => i64::from_str_radix(digits.as_str(), digits.radix())
            .map_or_else(|_| other(), Value::Integer),
        DeValue::Boolean(switch) => Value::Boolean(*switch),
        DeValue::Array(items) => {
            Value::Array(items.iter().map(|item| value_of(item, text)).collect())
        }
        DeValue::Table(table) => Value::Table(table_of(table, text)),
        DeValue::Float(_) | DeValue::Datetime(_) => other(),
    }
}

impl Value {
    pub(super) fn as_str(&self) -> Option<&str> {
        let Value::String(text) = self else {
            return None;
        };
        Some(text)
    }

    /// Returns a string without its quotes, and any other value as TOML.
    pub(super) fn text(&self) -> String {
        self.as_str().map_or_else(|| self.to_string(), Into::into)
    }

    pub(super) fn as_integer(&self) -> Option<i64> {
        let Value::Integer(number) = self else {
            return None;
        };
        Some(*number)
    }

    pub(super) fn as_bool(&self) -> Option<bool> {
        let Value::Boolean(switch) = self else {
            return None;
        };
        Some(*switch)
    }

    pub(super) fn as_array(&self) -> Option<&[Value]> {
        let Value::Array(items) = self else {
            return None;
        };
        Some(items)
    }

    /// Returns the items of a list. A single value counts as a list of one.
    pub(super) fn rows(&self) -> &[Value] {
        self.as_array().unwrap_or(core::slice::from_ref(self))
    }

    pub(crate) fn as_table(&self) -> Option<&Table> {
        let Value::Table(table) = self else {
            return None;
        };
        Some(table)
    }

    /// Returns a field, if this is a table.
    pub(super) fn get(&self, name: &str) -> Option<&Value> {
        self.as_table()?.get(name)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Value {
        Value::String(text.into())
    }
}

/// Writes the value as TOML.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::String(text) => f.value(text),
            Value::Integer(number) => f.value(number),
            Value::Boolean(switch) => f.value(switch),
            Value::Array(items) => {
                let items: Vec<String> = items.iter().map(Value::to_string).collect();
                write!(f, "[{}]", items.join(", "))
            }
            Value::Table(table) if table.is_empty() => f.write_str("{}"),
            Value::Table(table) => {
                for (index, (name, value)) in table.iter().enumerate() {
                    f.write_str(if index == 0 { "{ " } else { ", " })?;
                    f.key(name)?;
                    write!(f, " = {value}")?;
                }
                f.write_str(" }")
            }
            Value::Other(text) => f.write_str(text),
        }
    }
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Value, D::Error> {
        from.deserialize_any(AnyValue)
    }
}

struct AnyValue;

impl<'de> Visitor<'de> for AnyValue {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string, a number, true, false, a list or a table")
    }

    fn visit_str<E>(self, text: &str) -> Result<Value, E> {
        Ok(text.into())
    }

    fn visit_i64<E>(self, number: i64) -> Result<Value, E> {
        Ok(Value::Integer(number))
    }

    fn visit_u64<E>(self, number: u64) -> Result<Value, E> {
        Ok(i64::try_from(number).map_or_else(|_| Value::Other(number.to_string()), Value::Integer))
    }

    fn visit_f64<E>(self, number: f64) -> Result<Value, E> {
        Ok(Value::Other(number.to_string()))
    }

    fn visit_bool<E>(self, switch: bool) -> Result<Value, E> {
        Ok(Value::Boolean(switch))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, items: A) -> Result<Value, A::Error> {
        Vec::deserialize(SeqAccessDeserializer::new(items)).map(Value::Array)
    }

    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Result<Value, A::Error> {
        Table::deserialize(MapAccessDeserializer::new(fields)).map(Value::Table)
    }
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn values_are_written_as_the_crate_toml_writes_them() {
        let values = [
            r#"["a", 'say "b"', "two\nlines", "\u0007", ""]"#,
            "[0x10, -1_000, +7, true, [], {}]",
            r#"{ b = { "c d" = [1] }, a = 2 }"#,
            "[1.5, 2026-01-02]",
        ];
        for value in values {
            let text = format!("x = {value}");
            let ours = parse(&text).expect("it is TOML");
            let theirs: toml::Table = text.parse().expect("it is TOML");
            assert_eq!(ours["x"].to_string(), theirs["x"].to_string());
        }
    }

    #[test]
    fn a_number_that_is_too_large_is_quoted_and_not_used() {
        let file = parse("x = 9223372036854775808").expect("it is TOML");
        assert_eq!(file["x"].as_integer(), None);
        assert_eq!(file["x"].to_string(), "9223372036854775808");
    }
}
