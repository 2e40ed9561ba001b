//! Formats any `Serialize` value in one short line, for the transcripts of tests:
//! `no-leader(waited=282880us)`.
//!
//! Names and values come from the type itself, so a new kind of event needs nothing here. What is
//! absent or an empty list is left out.
//!
//! Ids, times and positions have short forms. Serde reveals only the name of a type, so they are
//! recognized by that. A test in `core/view/frame/src/record.rs`, which sees all those types, fails
//! if one is renamed.

use crate::{ClusterId, Duration};
use core::fmt::Display;
use serde::Serialize;
use serde::de::value::Error;
use serde::ser::{self, Serializer};

/// The number of characters after which a string is cut.
const MAX_STRING_CHARS: usize = 40;

/// Formats the fields of a struct, or of a variant without its name: `term=2 votes=(n1 n2)`.
#[must_use]
pub fn fields(of: &impl Serialize) -> String {
    let text = text(of);
    let inner = text
        .split_once('(')
        .and_then(|(_, all)| all.strip_suffix(')'));
    inner.unwrap_or_default().into()
}

/// Formats a value: `log-behind(candidate-last=3@t1 own-last=13@t2)`.
#[must_use]
pub fn text(of: &(impl Serialize + ?Sized)) -> String {
    let mut writer = Writer(String::new());
    of.serialize(&mut writer)
        .expect("events consist of what can be written, and a string takes all of it");
    writer.0
}

struct Writer(String);

type Outcome = Result<(), Error>;

impl Writer {
    fn put(&mut self, value: impl Display) -> Outcome {
        self.0 += &value.to_string();
        Ok(())
    }
}

/// Converts names such as `BecameLeader` and `own_last` to kebab case.
fn kebab_case(name: &str) -> String {
    let mut kebab_case = String::new();
    for letter in name.chars() {
        if letter.is_ascii_uppercase() && !kebab_case.is_empty() {
            kebab_case.push('-');
        }
        kebab_case.push(if letter == '_' {
            '-'
        } else {
            letter.to_ascii_lowercase()
        });
    }
    kebab_case
}

macro_rules! numbers {
    ($($method:ident $kind:ty),*) => {$(
        fn $method(self, value: $kind) -> Outcome {
            self.put(value)
        }
    )*};
}

impl<'a> Serializer for &'a mut Writer {
    type Ok = ();
    type Error = Error;
    type SerializeSeq = Parts<'a>;
    type SerializeTuple = Parts<'a>;
    type SerializeTupleStruct = Parts<'a>;
    type SerializeTupleVariant = Parts<'a>;
    type SerializeMap = Parts<'a>;
    type SerializeStruct = Parts<'a>;
    type SerializeStructVariant = Parts<'a>;

    numbers!(serialize_i8 i8, serialize_i16 i16, serialize_i32 i32, serialize_i64 i64);
    numbers!(serialize_u8 u8, serialize_u16 u16, serialize_u32 u32, serialize_u64 u64);
    numbers!(serialize_f32 f32, serialize_f64 f64, serialize_bool bool, serialize_char char);

    fn serialize_str(self, value: &str) -> Outcome {
        let plain = |c: char| !c.is_ascii() || c.is_ascii_alphanumeric() || "-_.:/#".contains(c);
        let cut: String = value.chars().take(MAX_STRING_CHARS).collect();
        let more = if cut.len() < value.len() { "…" } else { "" };
        if !cut.is_empty() && cut.chars().all(plain) {
            self.put(format_args!("{cut}{more}"))
        } else {
            self.put(format_args!("{cut:?}{more}"))
        }
    }

    fn serialize_bytes(self, value: &[u8]) -> Outcome {
        self.serialize_str(&value.escape_ascii().to_string())
    }

    fn serialize_none(self) -> Outcome {
        Ok(())
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Outcome {
        value.serialize(self)
    }

    fn serialize_unit(self) -> Outcome {
        Ok(())
    }

    fn serialize_unit_struct(self, name: &'static str) -> Outcome {
        self.put(kebab_case(name))
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, variant: &'static str) -> Outcome {
        self.put(kebab_case(variant))
    }

    /// Writes ids with their usual prefixes, and times as durations since their clock's start.
    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        value: &T,
    ) -> Outcome {
        let inner = text(value);
        let number = || inner.parse().map_err(ser::Error::custom);
        match name {
            "NodeId" => self.put(format_args!("n{inner}")),
            "ClientId" => self.put(format_args!("c{inner}")),
            "SessionId" => self.put(format_args!("s{inner}")),
            "MessageId" | "KeyId" => self.put(format_args!("#{inner}")),
            "ClusterId" => self.put(ClusterId(number()?)),
            "Instant" | "LogTime" | "TimeToLive" => self.put(Duration(number()?)),
            _ => self.put(inner),
        }
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Outcome {
        let inner = text(value);
        match name {
            "Address" => self.put(inner),
            _ if inner.starts_with('(') => self.put(kebab_case(variant) + &inner),
            _ => self.put(format_args!("{}({inner})", kebab_case(variant))),
        }
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Parts<'a>, Error> {
        Ok(Parts::of("", self))
    }

    fn serialize_tuple(self, _: usize) -> Result<Parts<'a>, Error> {
        Ok(Parts::of(TUPLE, self))
    }

    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Parts<'a>, Error> {
        Ok(Parts::of(TUPLE, self))
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Parts<'a>, Error> {
        self.0 += &kebab_case(variant);
        Ok(Parts::of("", self))
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Parts<'a>, Error> {
        Ok(Parts::of("", self))
    }

    fn serialize_struct(self, name: &'static str, _: usize) -> Result<Parts<'a>, Error> {
        Ok(Parts::of(name, self))
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Parts<'a>, Error> {
        self.0 += &kebab_case(variant);
        Ok(Parts::of("", self))
    }
}

/// Collects the formatted elements of a list, a tuple, a map or a struct.
struct Parts<'a> {
    /// The name of a struct.
    of: &'static str,
    parts: Vec<String>,
    to: &'a mut Writer,
}

/// The value of `Parts::of` that marks a tuple.
const TUPLE: &str = "(,)";

impl<'a> Parts<'a> {
    fn of(of: &'static str, to: &'a mut Writer) -> Parts<'a> {
        let parts = Vec::new();
        Parts { of, parts, to }
    }

    fn add(&mut self, value: &(impl Serialize + ?Sized)) -> Outcome {
        self.parts.push(text(value));
        Ok(())
    }

    fn add_named(&mut self, name: &str, value: &(impl Serialize + ?Sized)) -> Outcome {
        let value = text(value);
        match self.of {
            "Position" | "Address" => self.parts.push(value),
            _ if value.is_empty() || value == "()" => {}
            _ => self.parts.push(format!("{}={value}", kebab_case(name))),
        }
        Ok(())
    }

    fn finish(self) -> Outcome {
        match (self.of, self.parts.as_slice()) {
            ("Position", [term, index]) => self.to.put(format_args!("{index}@t{term}")),
            // The second part is the server's incarnation, which is left out while it is the first.
            ("Address", [node, first]) if first == "1" => self.to.put(node),
            ("Address", [node, later]) => self.to.put(format_args!("{node}#{later}")),
            (TUPLE, parts) => self.to.put(parts.join(":")),
            (_, parts) => self.to.put(format_args!("({})", parts.join(" "))),
        }
    }
}

macro_rules! lists {
    ($($kind:ident $method:ident),*) => {$(
        impl ser::$kind for Parts<'_> {
            type Ok = ();
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Outcome {
                self.add(value)
            }

            fn end(self) -> Outcome {
                self.finish()
            }
        }
    )*};
}

lists!(SerializeSeq serialize_element, SerializeTuple serialize_element);
lists!(SerializeTupleStruct serialize_field, SerializeTupleVariant serialize_field);

macro_rules! structs {
    ($($kind:ident),*) => {$(
        impl ser::$kind for Parts<'_> {
            type Ok = ();
            type Error = Error;

            fn serialize_field<T: Serialize + ?Sized>(
                &mut self,
                name: &'static str,
                value: &T,
            ) -> Outcome {
                self.add_named(name, value)
            }

            fn end(self) -> Outcome {
                self.finish()
            }
        }
    )*};
}

structs!(SerializeStruct, SerializeStructVariant);

/// Writes a map's pairs as `key:value`.
impl ser::SerializeMap for Parts<'_> {
    type Ok = ();
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Outcome {
        self.add(key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Outcome {
        let pair = self.parts.last_mut().expect("its key was written just now");
        *pair += &format!(":{}", text(value));
        Ok(())
    }

    fn end(self) -> Outcome {
        self.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::fields;

    #[test]
    fn what_is_not_there_is_left_out() {
        #[derive(serde::Serialize)]
        struct Example {
            known: Option<u64>,
            unknown: Option<u64>,
            some: Vec<u64>,
            none: Vec<u64>,
        }
        let example = Example {
            known: Some(3),
            unknown: None,
            some: vec![1, 2],
            none: Vec::new(),
        };
        assert_eq!(fields(&example), "known=3 some=(1 2)");
    }
}
