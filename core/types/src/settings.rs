//! Settings with their description: one declaration has a setting's type, default, accepted range,
//! unit and documentation.
//!
//! [`settings`] declares a table of them. Rules that tie several fields together are in the table's
//! own `validate`.

use super::{ConfigError, Duration, check_range};
use core::fmt::Display;
use core::ops::RangeInclusive;
use serde::Serialize;

/// One setting with its description. Values are texts as a scenario file has them: `50ms`, `65536`,
/// `true`, `2ms to 8ms`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub struct Setting {
    pub name: &'static str,
    pub about: String,
    pub kind: SettingKind,
    /// What a number counts; empty if the value names its own unit.
    pub unit: &'static str,
    /// The current value.
    pub given: String,
    pub default: String,
    pub low: String,
    pub high: String,
    /// The accepted words, if the setting is a choice.
    pub choices: Vec<&'static str>,
}

/// The kind of a setting's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub enum SettingKind {
    Duration,
    /// A distribution of durations.
    Latency,
    Bytes,
    /// A share, in millionths.
    Ppm,
    Count,
    Switch,
    Choice,
    /// A case-sensitive string. The setting's unit describes its format.
    String,
}

impl Setting {
    /// Describes a setting by its declaration: its name, comment and unit, its value and the
    /// default, and the accepted range.
    pub fn new<T: SettingValue>(
        (name, comment, unit): (&'static str, &str, &'static str),
        (given, default): (&T, &T),
        accepted: RangeInclusive<T::Bound>,
    ) -> Setting {
        Setting {
            name,
            about: prose(comment),
            kind: T::kind(unit),
            unit,
            given: given.to_string(),
            default: default.to_string(),
            low: accepted.start().to_string(),
            high: accepted.end().to_string(),
            choices: T::choices(),
        }
    }
}

impl SettingKind {
    #[must_use]
    pub fn of_number(unit: &str) -> SettingKind {
        match unit {
            "bytes" => SettingKind::Bytes,
            "ppm" => SettingKind::Ppm,
            _ => SettingKind::Count,
        }
    }
}

/// A type that a setting can have. [`SettingValue::read`] reads what `Display` writes.
pub trait SettingValue: Display + Sized {
    type Bound: Display;

    /// Returns the kind of a setting that is declared with this type and `unit`.
    fn kind(unit: &str) -> SettingKind;

    /// Parses a value. The error describes what a value looks like.
    fn read(text: &str) -> Result<Self, String>;

    fn check(&self, field: &str, accepted: RangeInclusive<Self::Bound>) -> Result<(), ConfigError>;

    /// Replaces the value of the setting `name` by what the text says.
    fn set(&mut self, name: &str, text: &str) -> Result<(), ConfigError> {
        *self = Self::read(text).map_err(|format| ConfigError::unread(name, text, format))?;
        Ok(())
    }

    /// Returns the accepted words, if the type is a choice.
    #[must_use]
    fn choices() -> Vec<&'static str> {
        Vec::new()
    }
}

/// A table of settings, declared with [`settings!`](crate::settings!).
pub trait Settings {
    fn about(&self) -> String;

    /// Describes all settings, in the order of their declaration.
    fn settings(&self) -> Vec<Setting>;

    /// Sets one setting by its name. [`Settings::check_ranges`] checks the value later.
    fn set(&mut self, name: &str, text: &str) -> Result<(), ConfigError>;

    /// Fails for the first setting outside its range.
    fn check_ranges(&self) -> Result<(), ConfigError>;
}

/// Declares a table of settings: the struct, its `Default`, and [`Settings`].
///
/// ```text
/// settings! {
///     /// Sizes of what is written.
///     pub struct Config {
///         /// A segment that has grown beyond this is closed.
///         segment_bytes: u64 = 64 << 10, in 256..=1 << 30, "bytes";
///         /// How long to wait.
///         pause: Duration = Duration::millis(20), in Duration::ZERO..=Duration::secs(1);
///         /// Whether to wait at all.
///         patient: bool = true;
///     }
/// }
/// ```
///
/// A number names its unit; a duration needs none, and a switch neither unit nor range. The
/// documentation of a field is shown to people, so it is plain prose, and says neither default nor
/// range: both are added where it is read.
///
/// Stored data has the settings of release 0.1.0 by position, so a later one ends with `=> skip`
/// and is not encoded. It is 0 by default, which means what that release did.
#[macro_export]
macro_rules! settings {
    (
        $(#[doc = $about:literal])*
        pub struct $table:ident {$(
            $(#[doc = $doc:literal])*
            $field:ident: $type:ty = $default:expr $(, in $range:expr)? $(, $unit:literal)? $(=> $serde:ident)?;
        )*}
    ) => {
        $(#[doc = $about])*
        #[derive(Clone, Debug, PartialEq, Eq, Hash, ::serde::Serialize, ::serde::Deserialize)]
        pub struct $table {$(
            $(#[doc = $doc])*
            #[doc = concat!(
                "\n\nDefault: `", stringify!($default), "`",
                $("; accepted: `", stringify!($range), "`",)? "."
            )]
            $(#[serde($serde)])?
            pub $field: $type,
        )*}

        impl Default for $table {
            fn default() -> $table {
                $table { $($field: $default,)* }
            }
        }

        impl $crate::Settings for $table {
            fn about(&self) -> String {
                $crate::prose(concat!($($about, "\n",)*))
            }

            fn settings(&self) -> Vec<$crate::Setting> {
                let default = $table::default();
                vec![$($crate::Setting::new(
                    (stringify!($field), concat!($($doc, "\n",)*), concat!($($unit)?)),
                    (&self.$field, &default.$field),
                    $crate::settings!(@range $($range)?),
                ),)*]
            }

            fn set(&mut self, name: &str, text: &str) -> Result<(), $crate::ConfigError> {
                match name {
                    $(stringify!($field) => $crate::SettingValue::set(&mut self.$field, name, text),)*
                    _ => Err($crate::ConfigError::unknown(name, &[$(stringify!($field)),*])),
                }
            }

            fn check_ranges(&self) -> Result<(), $crate::ConfigError> {
                $($crate::SettingValue::check(
                    &self.$field,
                    stringify!($field),
                    $crate::settings!(@range $($range)?),
                )?;)*
                Ok(())
            }
        }
    };
    (@range $range:expr) => { $range };
    (@range) => { false..=true };
}

/// Joins the lines of a doc comment into one paragraph.
#[must_use]
pub fn prose(comment: &str) -> String {
    let words: Vec<&str> = comment.split_whitespace().collect();
    words.join(" ")
}

impl SettingValue for Duration {
    type Bound = Duration;

    fn kind(_: &str) -> SettingKind {
        SettingKind::Duration
    }

    /// Accepts only the spellings of release 0.1.0, because log entries hold settings as text, and
    /// servers of all releases must accept the same ones.
    fn read(text: &str) -> Result<Duration, String> {
        let text = text.trim();
        let unit = text.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.' || c == '_');
        let number = text[..text.len() - unit.len()].replace('_', "");
        let (whole, fraction) = number.split_once('.').unwrap_or((&number, ""));
        // Each unit allows only so many decimals that the result is whole microseconds.
        let is_plain = matches!(
            (unit.trim(), fraction.len()),
            ("us" | "µs", 0) | ("ms", ..=3) | ("s" | "min", ..=6)
        );
        if !is_plain || whole.is_empty() {
            return Err(Duration::FORMAT.into());
        }
        text.parse().map_err(|_| Duration::FORMAT.into())
    }

    fn check(&self, field: &str, accepted: RangeInclusive<Duration>) -> Result<(), ConfigError> {
        let (low, high) = accepted.into_inner();
        check_range(field, *self, low, high)
    }
}

macro_rules! number {
    ($($type:ty),*) => {$(
        impl SettingValue for $type {
            type Bound = $type;

            fn kind(unit: &str) -> SettingKind {
                SettingKind::of_number(unit)
            }

            fn read(text: &str) -> Result<$type, String> {
                let digits = text.trim().replace('_', "");
                let plain = digits.bytes().all(|byte| byte.is_ascii_digit());
                match digits.parse() {
                    Ok(number) if plain => Ok(number),
                    _ => Err(format!("a whole number, at most {}", <$type>::MAX)),
                }
            }

            fn check(&self, field: &str, accepted: RangeInclusive<$type>) -> Result<(), ConfigError> {
                let (low, high) = accepted.into_inner();
                check_range(field, *self, low, high)
            }
        }
    )*};
}

number!(u32, u64);

impl SettingValue for bool {
    type Bound = bool;

    fn kind(_: &str) -> SettingKind {
        SettingKind::Switch
    }

    fn read(text: &str) -> Result<bool, String> {
        text.trim().parse().map_err(|_| "true or false".into())
    }

    fn check(&self, _: &str, _: RangeInclusive<bool>) -> Result<(), ConfigError> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{Setting, SettingKind, Settings};
    use crate::Duration;

    settings! {
        /// A table
        /// of two lines.
        pub struct Table {
            /// How long
            /// to wait.
            pause: Duration = Duration::millis(20), in Duration::ZERO..=Duration::secs(1);
            /// How much.
            amount: u64 = 64 << 10, in 256..=1 << 40, "bytes";
            /// How often.
            often: u32 = 3, in 1..=9, "times";
            /// Whether.
            patient: bool = true;
        }
    }

    #[test]
    fn a_declaration_describes_each_setting() {
        let table = Table {
            pause: Duration::millis(1_500),
            ..Table::default()
        };

        let described = table.settings();
        let names: Vec<_> = described
            .iter()
            .map(|setting| (setting.name, setting.kind))
            .collect();
        let kinds = [
            ("pause", SettingKind::Duration),
            ("amount", SettingKind::Bytes),
            ("often", SettingKind::Count),
            ("patient", SettingKind::Switch),
        ];
        assert_eq!(names, kinds);

        let pause = Setting {
            name: "pause",
            about: "How long to wait.".into(),
            kind: SettingKind::Duration,
            unit: "",
            given: "1500ms".into(),
            default: "20ms".into(),
            low: "0ms".into(),
            high: "1s".into(),
            choices: Vec::new(),
        };
        assert_eq!(described[0], pause);

        let bounds = (described[1].low.as_str(), described[1].high.as_str());
        assert_eq!(
            (described[1].unit, bounds),
            ("bytes", ("256", "1099511627776"))
        );
        assert_eq!(table.about(), "A table of two lines.");
    }

    #[test]
    fn ranges_are_checked_to_the_edge() {
        for (amount, accepted) in [(255, false), (256, true), (1 << 40, true), (2 << 40, false)] {
            let table = Table {
                amount,
                ..Table::default()
            };
            assert_eq!(table.check_ranges().is_ok(), accepted, "{amount}");
        }
    }

    #[test]
    fn settings_read_back_what_they_write() {
        let mut table = Table::default();
        for (name, text) in [
            ("pause", "7ms"),
            ("amount", "1_000"),
            ("often", "9"),
            ("patient", "false"),
        ] {
            table.set(name, text).expect(text);
        }

        let changed = Table {
            pause: Duration::millis(7),
            amount: 1_000,
            often: 9,
            patient: false,
        };
        assert_eq!(table, changed);

        for setting in changed.settings() {
            table.set(setting.name, &setting.given).expect("as written");
        }
        assert_eq!(table, changed);
    }

    #[test]
    fn an_unreadable_value_is_named_and_changes_nothing() {
        let mut table = Table::default();
        let mut refused = |name, text| table.set(name, text).expect_err(text).to_string();

        assert_eq!(
            refused("pause", "20"),
            "pause is \"20\", but must be a number and its unit, one of us, ms, s, min: 150ms, 1.5s"
        );
        assert_eq!(
            refused("often", "+4"),
            "often is \"+4\", but must be a whole number, at most 4294967295"
        );
        assert_eq!(
            refused("patient", "maybe"),
            "patient is \"maybe\", but must be true or false"
        );
        assert_eq!(
            refused("puase", "1"),
            "puase is not a setting. Did you mean `pause`?"
        );
        for later in ["1m", "1h", "1S", ".5s", "+1s", "1.0us", "1.0000ms", "1m_s"] {
            refused("pause", later);
        }

        assert_eq!(table, Table::default());
    }
}
