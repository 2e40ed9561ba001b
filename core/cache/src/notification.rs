//! Keyspace notifications: the events that a key can have, and the setting that selects them.
//!
//! Every server derives the same events from the log, as [notices](crate::Notice). They are not
//! state: they cost no work, and no reply, snapshot or digest depends on them. `state/output.rs`
//! collects them, and each server matches them against its own subscribers.

use crate::Kind;
use bytes::Bytes;
use core::fmt;
use core::ops::RangeInclusive;
use flotilla_types::{ConfigError, SettingKind, SettingValue};
use serde::{Deserialize, Serialize};

/// The letters of the setting, in the order in which Redis prints them. Each has the bit of its
/// position. `d` selects the events of modules, so it is accepted and has no effect.
const LETTERS: &[u8] = b"g$lshzxetdnKE";

/// The value of `notify-keyspace-events`: classes of events, and the channels that get them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NotifyFlags(u16);

impl NotifyFlags {
    pub(crate) const NONE: NotifyFlags = NotifyFlags(0);
    /// What the letter `A` stands for: all classes before `n`.
    const ALL_CLASSES: NotifyFlags = NotifyFlags(NotifyFlags::of(b'n').0 - 1);
    const KEYSPACE: NotifyFlags = NotifyFlags::of(b'K');
    const KEYEVENT: NotifyFlags = NotifyFlags::of(b'E');

    /// Returns the flag of one of the [`LETTERS`].
    const fn of(letter: u8) -> NotifyFlags {
        let mut position = 0;
        while LETTERS[position] != letter {
            position += 1;
        }
        NotifyFlags(1 << position)
    }

    fn contains(self, other: NotifyFlags) -> bool {
        self.0 & other.0 == other.0
    }

    /// Tells whether the event is published on any channel.
    pub(crate) fn selects(self, event: KeyEvent) -> bool {
        (self.contains(NotifyFlags::KEYSPACE) || self.contains(NotifyFlags::KEYEVENT))
            && self.contains(NotifyFlags::of(event.class))
    }
}

impl fmt::Display for NotifyFlags {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut rest = *self;
        if self.contains(NotifyFlags::ALL_CLASSES) {
            f.write_str("A")?;
            rest.0 -= NotifyFlags::ALL_CLASSES.0;
        }
        for &letter in LETTERS {
            if rest.contains(NotifyFlags::of(letter)) {
                write!(f, "{}", char::from(letter))?;
            }
        }
        Ok(())
    }
}

/// Any combination of letters is valid, so the setting has no range.
impl SettingValue for NotifyFlags {
    type Bound = NotifyFlags;

    fn kind(_: &str) -> SettingKind {
        SettingKind::String
    }

    fn read(text: &str) -> Result<NotifyFlags, String> {
        let mut flags = NotifyFlags::NONE;
        for letter in text.bytes() {
            flags.0 |= match letter {
                b'A' => NotifyFlags::ALL_CLASSES.0,
                b'm' => return Err(
                    "without `m`: key-miss events are not supported, because reads bypass the log"
                        .into(),
                ),
                _ if LETTERS.contains(&letter) => NotifyFlags::of(letter).0,
                _ => return Err("empty, or letters of KEAg$lshzxetdn, such as Ex or KEA".into()),
            };
        }
        Ok(flags)
    }

    fn check(&self, _: &str, _: RangeInclusive<NotifyFlags>) -> Result<(), ConfigError> {
        Ok(())
    }
}

/// Something that can happen to a key, by its name in Redis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyEvent {
    /// The letter of the setting that selects the event.
    class: u8,
    name: &'static str,
}

impl KeyEvent {
    pub const NEW: KeyEvent = KeyEvent::new(b'n', "new");
    pub const SET: KeyEvent = KeyEvent::string("set");
    pub const APPEND: KeyEvent = KeyEvent::string("append");
    pub const INCRBY: KeyEvent = KeyEvent::string("incrby");
    pub(crate) const DEL: KeyEvent = KeyEvent::generic("del");
    pub(crate) const EXPIRE: KeyEvent = KeyEvent::generic("expire");
    pub(crate) const PERSIST: KeyEvent = KeyEvent::generic("persist");
    pub(crate) const EXPIRED: KeyEvent = KeyEvent::new(b'x', "expired");
    pub(crate) const EVICTED: KeyEvent = KeyEvent::new(b'e', "evicted");

    const fn new(class: u8, name: &'static str) -> KeyEvent {
        KeyEvent { class, name }
    }

    /// Creates an event that a key of any type can have.
    #[must_use]
    pub const fn generic(name: &'static str) -> KeyEvent {
        KeyEvent::new(b'g', name)
    }

    #[must_use]
    pub const fn string(name: &'static str) -> KeyEvent {
        KeyEvent::new(b'$', name)
    }

    /// Creates an event of a collection.
    #[must_use]
    pub const fn of(kind: Kind, name: &'static str) -> KeyEvent {
        let class = match kind {
            Kind::Hash => b'h',
            Kind::List => b'l',
            Kind::Set => b's',
            Kind::SortedSet => b'z',
            Kind::Stream => b't',
        };
        KeyEvent::new(class, name)
    }
}

/// An event that has happened to a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notification {
    pub database: u8,
    pub key: Bytes,
    /// The event's name, such as `hset` or `expired`.
    pub event: &'static str,
    /// The setting at the time of the event. It may change before a server delivers the event.
    flags: NotifyFlags,
}

impl Notification {
    /// The common prefix of all channels that get notifications.
    pub const CHANNEL_PREFIX: &str = "__key";

    pub(crate) fn new(
        event: KeyEvent,
        database: u8,
        key: &[u8],
        flags: NotifyFlags,
    ) -> Notification {
        Notification {
            database,
            key: Bytes::copy_from_slice(key),
            event: event.name,
            flags,
        }
    }

    /// Returns each channel with the message to publish on it: the event on the key's channel, and
    /// then the key on the event's channel.
    pub fn messages(&self) -> impl Iterator<Item = (Bytes, Bytes)> {
        let event = Bytes::from(self.event);
        let families = [
            (
                NotifyFlags::KEYSPACE,
                "keyspace",
                self.key.clone(),
                event.clone(),
            ),
            (NotifyFlags::KEYEVENT, "keyevent", event, self.key.clone()),
        ];
        let selected = families
            .into_iter()
            .filter(|(flag, ..)| self.flags.contains(*flag));
        selected.map(|(_, family, subject, message)| {
            let prefix = format!("__{family}@{}__:", self.database);
            ([prefix.as_bytes(), &subject].concat().into(), message)
        })
    }
}
