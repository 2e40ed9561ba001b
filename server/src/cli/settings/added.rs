//! The settings that came after release 0.2.0, whose [`Settings`] can't get further fields.
//!
//! A new one needs a row in [`OWN`](super::OWN), a field here, and a line in `Given::added`.

use super::{Given, Settings, SettingsError};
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
pub struct AddedSettings {}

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
        Ok(AddedSettings {})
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
