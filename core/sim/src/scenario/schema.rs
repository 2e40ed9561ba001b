//! The macro `described!`, which declares each action and request once, with its fields' names,
//! types, defaults and comments. The parser, the writer, error messages, the playground's forms and
//! the manual all derive from that.

use super::action::ReadPath;
use super::aliases::{plain_value, unit_of};
use super::application::Application;
use super::value::{Table, Value};
use super::workload::{Distribution, Gaps};
use crate::model_service::ServiceMode;
use flotilla_cache::PolicyKind;
use flotilla_replica::ClientId;
use flotilla_types::{Duration, NodeId, SmallMap, did_you_mean, prose};
use serde::Serialize;
use serde::ser::{SerializeStruct, Serializer};
use strum::{VariantArray, VariantNames};

/// The description of one kind of action, which a file names in `do`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub struct Verb {
    /// The name, as in a file: `crash`.
    pub name: &'static str,
    /// What it does, in a sentence.
    pub about: String,
    /// The fields that the action has besides `do`.
    pub fields: Vec<Field>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub struct Field {
    /// The name, as in a file.
    pub name: &'static str,
    /// What the name does not say; may be empty.
    pub about: String,
    pub kind: FieldKind,
    /// Whether it can be left out.
    pub optional: bool,
}

/// A field as it is declared: its name, comment and kind, and whether it can be left out.
pub(super) type Declared = (&'static str, &'static str, FieldKind, bool);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub enum FieldKind {
    Server,
    Servers,
    Groups,
    Client,
    Message,
    Duration,
    Text,
    Texts,
    /// A text for each key.
    Values,
    Count,
    Number,
    Switch,
    /// One of these words.
    Choice(&'static [&'static str]),
    /// The requests of a batch.
    Operations,
    Keep,
}

impl FieldKind {
    /// Returns what a value looks like in a file, with an example.
    #[must_use]
    pub fn example(self) -> String {
        let example = match self {
            FieldKind::Server => "a server, such as 2",
            FieldKind::Servers => "a list of servers, such as [1, 2]",
            FieldKind::Groups => "lists of servers, such as [[1], [2, 3]]",
            FieldKind::Client => "a client, such as 1",
            FieldKind::Message => {
                "a message, such as { from = \"n1\", to = \"n2\", kind = \"append\", number = 3 }"
            }
            FieldKind::Duration => "a duration, such as \"50ms\"",
            FieldKind::Text => "a string, such as \"blue\"",
            FieldKind::Texts => "a list of strings, such as [\"a\", \"b\"]",
            FieldKind::Values => "a string for each key, such as { a = \"1\", b = \"2\" }",
            FieldKind::Count => "a whole number from 0",
            FieldKind::Number => "a whole number",
            FieldKind::Switch => "true or false",
            FieldKind::Choice(words) => return format!("one of {}", words.join(", ")),
            FieldKind::Operations => {
                "a list of requests, such as [{ do = \"put\", key = \"a\", value = \"1\" }]"
            }
            FieldKind::Keep => {
                "\"nothing\", \"everything\", { first = { bytes = 100 } } or { only = { appends = [2] } }"
            }
        };
        example.into()
    }
}

/// An error in the fields of an action, a request or a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FieldError {
    /// The word to point at, if the error is about one.
    pub(super) word: Option<String>,
    pub(super) message: String,
}

impl FieldError {
    pub(super) fn new(word: &str, message: String) -> FieldError {
        let word = Some(word.into());
        FieldError { word, message }
    }
}

/// Why a value can't be read.
pub(super) enum ReadError {
    /// It does not look like [`FieldValue::KIND`].
    OtherKind,
    /// Something inside of it is wrong.
    Inside(String),
}

impl From<FieldError> for ReadError {
    fn from(error: FieldError) -> ReadError {
        ReadError::Inside(error.message)
    }
}

/// A type that a field can have.
pub(super) trait FieldValue: Sized {
    const KIND: FieldKind;
    /// The kind of a list of this type.
    const LIST: FieldKind = FieldKind::Texts;

    fn read(value: &Value) -> Result<Self, ReadError>;

    /// Converts the field to a TOML value. Returns `None` if there is nothing to write.
    fn write(&self) -> Option<Value>;
}

/// Implements `FieldValue`. Each line: a type, its kind and that of a list, how to read it and how
/// to write it. A type of which no field has a list gives `Texts` as a placeholder.
macro_rules! field_values {
    ($($type:ty, $kind:ident, $list:ident: $read:expr, $write:expr;)*) => {$(
        impl FieldValue for $type {
            const KIND: FieldKind = FieldKind::$kind;
            const LIST: FieldKind = FieldKind::$list;

            fn read(value: &Value) -> Result<$type, ReadError> {
                let read: fn(&Value) -> Option<$type> = $read;
                read(value).ok_or(ReadError::OtherKind)
            }

            fn write(&self) -> Option<Value> {
                let write: fn(&$type) -> Value = $write;
                Some(write(self))
            }
        }
    )*};
}

/// Converts a number. The cast is safe, because all numbers of a scenario are below 2^53.
fn integer(number: u64) -> Value {
    Value::Integer(number as i64)
}

fn count<T: TryFrom<i64>>(value: &Value) -> Option<T> {
    value.as_integer()?.try_into().ok()
}

/// Reads a server or a client, by its number or as the playground names it: `2` or `"n2"`.
fn numbered(value: &Value, letter: char) -> Option<u32> {
    count(value).or_else(|| value.as_str()?.strip_prefix(letter)?.parse().ok())
}

field_values! {
    NodeId, Server, Servers: |value| numbered(value, 'n').map(NodeId), |node| integer(node.0.into());
    ClientId, Client, Texts: |value| numbered(value, 'c').map(ClientId), |client| integer(client.0.into());
    u8, Count, Texts: count, |number| integer((*number).into());
    u32, Count, Texts: count, |number| integer((*number).into());
    // Only `keep` has lists of numbers.
    u64, Count, Keep: count, |number| integer(*number);
    i64, Number, Texts: Value::as_integer, |number| Value::Integer(*number);
    bool, Switch, Texts: Value::as_bool, |switch| Value::Boolean(*switch);
    String, Text, Texts: |value| value.as_str().map(Into::into), |text| Value::String(text.clone());
    Duration, Duration, Texts: |value| value.as_str()?.parse().ok(),
        |duration| Value::String(duration.to_string());
}

/// Implements `FieldValue` for enums, which a file spells by the names of their variants.
macro_rules! choices {
    ($($type:ty),*) => {$(
        impl FieldValue for $type {
            const KIND: FieldKind = FieldKind::Choice(<$type as VariantNames>::VARIANTS);

            fn read(value: &Value) -> Result<$type, ReadError> {
                let mut all = <$type as VariantArray>::VARIANTS.iter();
                let named = all.find(|choice| value.text().eq_ignore_ascii_case((**choice).into()));
                named.copied().ok_or(ReadError::OtherKind)
            }

            fn write(&self) -> Option<Value> {
                let name: &str = (*self).into();
                Some(name.into())
            }
        }
    )*};
}

choices!(
    ReadPath,
    ServiceMode,
    PolicyKind,
    Gaps,
    Distribution,
    Application,
    super::DiskPart
);

impl<T: FieldValue> FieldValue for Option<T> {
    const KIND: FieldKind = T::KIND;

    fn read(value: &Value) -> Result<Option<T>, ReadError> {
        T::read(value).map(Some)
    }

    fn write(&self) -> Option<Value> {
        self.as_ref().and_then(T::write)
    }
}

impl<T: FieldValue> FieldValue for Vec<T> {
    const KIND: FieldKind = T::LIST;
    const LIST: FieldKind = FieldKind::Groups;

    fn read(value: &Value) -> Result<Vec<T>, ReadError> {
        let items = value.as_array().ok_or(ReadError::OtherKind)?;
        items.iter().map(T::read).collect()
    }

    fn write(&self) -> Option<Value> {
        Some(Value::Array(self.iter().filter_map(T::write).collect()))
    }
}

impl FieldValue for SmallMap<String, String> {
    const KIND: FieldKind = FieldKind::Values;

    fn read(value: &Value) -> Result<SmallMap<String, String>, ReadError> {
        let table = value.as_table().ok_or(ReadError::OtherKind)?;
        let texts = table
            .iter()
            .map(|(key, value)| Ok((key.clone(), String::read(value)?)));
        texts.collect()
    }

    fn write(&self) -> Option<Value> {
        let texts = self
            .iter()
            .map(|(key, text)| (key.clone(), text.as_str().into()));
        Some(Value::Table(texts.collect()))
    }
}

/// The fields of an action, a request or a table of a file.
#[derive(Clone, Copy)]
pub(super) struct Row<'a> {
    /// The value of `do`; empty for a table.
    pub(super) verb: &'a str,
    pub(super) fields: &'a Table,
}

impl<'a> Row<'a> {
    pub(super) fn table(fields: &'a Table) -> Row<'a> {
        Row { verb: "", fields }
    }

    /// Creates the row of an action or a request, which must have `do`.
    pub(super) fn acting(fields: &'a Table) -> Result<Row<'a>, FieldError> {
        match fields.get("do") {
            Some(Value::String(verb)) => Ok(Row { verb, fields }),
            Some(_) => {
                let message = "`do` must be a string, such as \"crash\"";
                Err(FieldError::new("do", message.into()))
            }
            None => Err(FieldError {
                word: None,
                message: "`do` is missing: the action, such as \"crash\"".into(),
            }),
        }
    }

    /// Reads a field, or takes its default.
    pub(super) fn field<T: FieldValue>(
        self,
        name: &str,
        default: Option<T>,
    ) -> Result<T, FieldError> {
        let Some(value) = self.fields.get(name) else {
            return default.ok_or_else(|| self.missing(name, T::KIND));
        };
        let plain = value.as_str().and_then(|text| plain_value(name, text));
        T::read(plain.as_ref().unwrap_or(value))
            .map_err(|why| self.invalid_value(name, value, why, T::KIND))
    }

    fn invalid_value(
        self,
        name: &str,
        value: &Value,
        why: ReadError,
        kind: FieldKind,
    ) -> FieldError {
        let message = match why {
            ReadError::Inside(message) => message,
            ReadError::OtherKind => {
                let given = shorten(&value.to_string());
                let example = match (kind, unit_of(name)) {
                    (FieldKind::Count | FieldKind::Number, Some((_, example))) => example.into(),
                    _ => kind.example(),
                };
                let of = match self.verb {
                    "" => String::new(),
                    verb => format!(" of `{verb}`"),
                };
                format!("`{name}`{of} is {given}, but must be {example}")
            }
        };
        FieldError::new(name, message)
    }

    fn missing(self, name: &str, kind: FieldKind) -> FieldError {
        let example = kind.example();
        match self.verb {
            "" => FieldError {
                word: None,
                message: format!("`{name}` is missing: {example}"),
            },
            verb => FieldError::new(verb, format!("`{verb}` needs `{name}`: {example}")),
        }
    }

    /// Refuses fields with other names.
    pub(super) fn check_names<'k>(
        self,
        known: impl IntoIterator<Item = &'k str>,
    ) -> Result<(), FieldError> {
        let known: Vec<&str> = known.into_iter().collect();
        let mut given = self.fields.keys();
        let is_unknown = |name: &&String| *name != "do" && !known.contains(&name.as_str());
        let Some(given) = given.find(is_unknown) else {
            return Ok(());
        };
        let advice = advice(given, &known);
        let short = shorten(given);
        let message = match self.verb {
            "" => format!("there is no field `{short}`{advice}"),
            verb if known.is_empty() => format!("`{verb}` has no fields"),
            verb => format!("`{verb}` has no field `{short}`{advice}"),
        };
        Err(FieldError::new(given, message))
    }

    /// Returns the error for a `do` that names no action or request.
    pub(super) fn unknown_verb(self, known: &[&str]) -> FieldError {
        let advice = advice(self.verb, known);
        let given = shorten(self.verb);
        let message = format!("`do` can't be `{given}`{advice}");
        FieldError::new(self.verb, message)
    }
}

/// Suggests a similar name, or else lists the first names, which are the most common.
fn advice(given: &str, known: &[&str]) -> String {
    let advice = did_you_mean(given, known.iter().copied());
    match known.get(..11) {
        Some(first) if advice.is_empty() => {
            format!(". There are `{}` and more", first.join("`, `"))
        }
        _ => advice,
    }
}

/// Fields with their values, in the order of their declaration.
pub(crate) type Written = Vec<(&'static str, Value)>;

/// Adds a field unless it has its default.
pub(super) fn write<T: FieldValue + PartialEq>(
    fields: &mut Written,
    name: &'static str,
    value: &T,
    default: Option<T>,
) {
    if default.as_ref() != Some(value)
        && let Some(value) = value.write()
    {
        fields.push((name, value));
    }
}

/// Serializes the fields as if they were the fields of a struct.
pub(super) fn serialize<S: Serializer>(fields: &Written, serializer: S) -> Result<S::Ok, S::Error> {
    let mut output = serializer.serialize_struct("", fields.len())?;
    for (name, value) in fields {
        output.serialize_field(name, value)?;
    }
    output.end()
}

pub(crate) fn table(fields: Written) -> Table {
    let fields = fields.into_iter().map(|(name, value)| (name.into(), value));
    fields.collect()
}

/// Declares an enum whose variants are verbs, or a struct whose fields they share. A field with a
/// default can be left out in a file. `as` names a field whose name in a file is a Rust keyword.
///
/// ```text
/// described! {
///     pub enum Action {
///         /// Pauses a client.
///         Pause {
///             client: ClientId,
///             /// How long; until it is resumed if omitted.
///             duration as "for": Option<Duration> = None,
///         },
///     }
/// }
/// ```
macro_rules! described {
    ($(#[$of_type:meta])* pub enum $name:ident { $(
        $(#[doc = $about:literal])* $(#[cfg_attr($($also:tt)*)])? $verb:ident
            $({ $(
                $(#[doc = $doc:literal])*
                $field:ident $(as $named:literal)?: $type:ty $(= $default:expr)?
            ),* $(,)? })?
            $(($inner:ident))?
    ),* $(,)? }) => {
        $(#[$of_type])*
        pub enum $name { $(
            $(#[doc = $about])* $(#[cfg_attr($($also)*)])? $verb
                $({ $(
                    $(#[doc = $doc])*
                    $(#[doc = concat!("\n\nDefault: `", stringify!($default), "`")]
                    #[cfg_attr(feature = "typescript", tsify(optional))])?
                    $field: $type
                ),* })?
                $(($inner))?,
        )* }

        impl $name {
            /// The comment of each variant, and its fields.
            const DECLARED: &[(&str, &[$crate::scenario::schema::Declared])] = {
                use $crate::scenario::schema::{FieldValue, described_as};
                &[$((
                    concat!($($about, "\n"),*),
                    described_as!(@fields
                        $({ $([$($doc),*] $field $($named)?: $type $(= $default)?,)* })?
                        $(($inner))?),
                )),*]
            };

            #[must_use]
            pub fn verbs() -> Vec<$crate::scenario::Verb> {
                let names = <$name as ::strum::VariantNames>::VARIANTS;
                $crate::scenario::schema::verbs(names, Self::DECLARED)
            }

            /// Reads the variant that `row.verb` names.
            pub(super) fn read_fields(
                row: $crate::scenario::schema::Row<'_>,
            ) -> Result<$name, $crate::scenario::schema::FieldError> {
                use $crate::scenario::schema::described_as;
                let names = <$name as ::strum::VariantNames>::VARIANTS;
                let given = names.iter().position(|name| *name == row.verb);
                if let Some(given) = given {
                    row.check_names(Self::DECLARED[given].1.iter().map(|(name, ..)| *name))?;
                }
                // A macro can't number its repetitions, so count the variants at run time.
                let mut indexes = 0..;
                $(if indexes.next() == given {
                    return described_as!(@read row $name::$verb
                        $({ $($field $($named)?: $type $(= $default)?,)* })? $(($inner))?);
                })*
                Err(row.unknown_verb(names))
            }

            /// Adds everything but `do`.
            pub(super) fn write_fields(&self, row: &mut $crate::scenario::schema::Written) {
                use $crate::scenario::schema::described_as;
                match self {$(
                    $name::$verb { $($($field),*)? $(0: described_as!(@bound inner $inner))? } => {
                        $($(described_as!(@write row $field $($named)?: $type $(= $default)?);)*)?
                        $(<$inner>::write_fields(inner, row);)?
                    }
                )*}
            }
        }
    };
    ($(#[$of_type:meta])* pub struct $name:ident { $(
        $(#[doc = $doc:literal])*
        pub $field:ident $(as $named:literal)?: $type:ty $(= $default:expr)?
    ),* $(,)? }) => {
        $(#[$of_type])*
        pub struct $name {$(
            $(#[doc = $doc])*
            $(#[doc = concat!("\n\nDefault: `", stringify!($default), "`")]
            #[cfg_attr(feature = "typescript", tsify(optional))])?
            $(#[cfg_attr(feature = "typescript", serde(rename = $named))])?
            pub $field: $type
        ),*}

        impl ::serde::Serialize for $name {
            /// Serializes the struct without fields that have their defaults.
            fn serialize<S: ::serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                use ::serde::ser::SerializeStruct;
                use $crate::scenario::schema::described_as;
                let mut out = serializer.serialize_struct(stringify!($name), Self::FIELDS.len())?;
                $({
                    let default: Option<$type> = described_as!(@default $($default)?);
                    if default.as_ref() != Some(&self.$field) {
                        out.serialize_field(described_as!(@name $field $($named)?), &self.$field)?;
                    }
                })*
                out.end()
            }
        }

        impl $name {
            pub(super) const FIELDS: &[$crate::scenario::schema::Declared] = {
                use $crate::scenario::schema::{FieldValue, described_as};
                described_as!(@fields { $([$($doc),*] $field $($named)?: $type $(= $default)?,)* })
            };

            pub(super) fn read_fields(
                row: $crate::scenario::schema::Row<'_>,
            ) -> Result<$name, $crate::scenario::schema::FieldError> {
                use $crate::scenario::schema::described_as;
                row.check_names(Self::FIELDS.iter().map(|(name, ..)| *name))?;
                described_as!(@read row $name { $($field $($named)?: $type $(= $default)?,)* })
            }

            pub(super) fn write_fields(&self, row: &mut $crate::scenario::schema::Written) {
                use $crate::scenario::schema::described_as;
                let $name { $($field),* } = self;
                $(described_as!(@write row $field $($named)?: $type $(= $default)?);)*
            }
        }
    };
}
pub(super) use described;

/// The parts of [`described`].
macro_rules! described_as {
    (@fields) => { &[] };
    (@fields ($inner:ident)) => { $inner::FIELDS };
    (@fields { $([$($doc:literal),*] $field:ident $($named:literal)?: $type:ty $(= $default:expr)?,)* }) => {
        &[$((
            described_as!(@name $field $($named)?),
            concat!($($doc, "\n"),*),
            <$type as FieldValue>::KIND,
            described_as!(@optional $($default)?),
        )),*]
    };
    (@read $row:ident $($made:ident)::+) => { Ok($($made)::+) };
    (@read $row:ident $($made:ident)::+ ($inner:ident)) => {
        $inner::read_fields($row).map($($made)::+)
    };
    (@read $row:ident $($made:ident)::+ { $($field:ident $($named:literal)?: $type:ty $(= $default:expr)?,)* }) => {
        Ok($($made)::+ {$(
            $field: $row.field::<$type>(
                described_as!(@name $field $($named)?),
                described_as!(@default $($default)?),
            )?,
        )*})
    };
    (@write $row:ident $field:ident $($named:literal)?: $type:ty $(= $default:expr)?) => {
        $crate::scenario::schema::write::<$type>(
            $row,
            described_as!(@name $field $($named)?),
            $field,
            described_as!(@default $($default)?),
        )
    };
    (@name $field:ident) => { stringify!($field) };
    (@name $field:ident $named:literal) => { $named };
    (@default) => { None };
    (@default $default:expr) => { Some($default) };
    (@optional) => { false };
    (@optional $default:expr) => { true };
    // `$inner` is unused. Naming it makes the caller's repetition expand only for tuple variants.
    (@bound $bound:ident $inner:ident) => { $bound };
}
pub(super) use described_as;

pub(super) fn verbs(names: &[&'static str], declared: &[(&str, &[Declared])]) -> Vec<Verb> {
    let field = |(name, comment, kind, optional): &Declared| Field {
        name,
        about: prose(comment),
        kind: *kind,
        optional: *optional,
    };
    let verbs = names.iter().zip(declared);
    let verbs = verbs.map(|(name, (comment, fields))| Verb {
        name,
        about: prose(comment),
        fields: fields.iter().map(field).collect(),
    });
    verbs.collect()
}

/// Shortens a string of any length for an error.
pub(super) fn shorten(text: &str) -> String {
    text.chars().take(40).collect()
}
