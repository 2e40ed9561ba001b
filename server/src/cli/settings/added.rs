//! The settings that came after release 0.2.0, whose [`Settings`] can't get further fields.
//!
//! A new one needs a row in [`OWN`](super::OWN), a field here, and a line in `Given::added`.

use super::{Given, Settings, SettingsError};
use crate::clients::announce;
use crate::clients::timeouts::Timeouts;
use flotilla_client::ConnectionsConfig;
use flotilla_replica::CacheOverrides;
use std::ops::Deref;

/// All settings of a server. It dereferences to the released ones.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AllSettings {
    pub released: Settings,
    pub added: AddedSettings,
    pub cache: CacheOverrides,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AddedSettings {
    /// A host, and maybe a port.
    pub(crate) announce: Option<(String, Option<u16>)>,
    pub(crate) master_name: String,
    pub(crate) timeouts: Timeouts,
}

impl Given {
    /// Checks all settings.
    pub fn all_settings(mut self) -> Result<AllSettings, SettingsError> {
        Ok(AllSettings {
            added: self.added()?,
            cache: self.cache_overrides()?,
            released: self.released()?,
        })
    }

    fn added(&mut self) -> Result<AddedSettings, SettingsError> {
        let mut timeouts = Timeouts::default();
        for name in Timeouts::NAMES {
            self.optional(name, (), |text| timeouts.set(name, text))?;
        }
        Ok(AddedSettings {
            announce: self.optional("announce", None, |text| announce::parse(text).map(Some))?,
            master_name: self.optional(
                "sentinel.name",
                ConnectionsConfig::MASTER_NAME.into(),
                announce::master_name,
            )?,
            timeouts,
        })
    }
}

/// The added settings get their defaults.
impl From<Settings> for AllSettings {
    fn from(released: Settings) -> AllSettings {
        let added = Given::default().added();
        AllSettings {
            released,
            cache: CacheOverrides::default(),
            added: added.expect("each added setting has a default"),
        }
    }
}

impl Deref for AllSettings {
    type Target = Settings;

    fn deref(&self) -> &Settings {
        &self.released
    }
}
