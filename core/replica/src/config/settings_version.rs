//! The [version](ReportedSettings::version) with which a server reports its settings.

use super::cache_overrides::are_overridden;
use crate::legacy;
use flotilla_cache::{NamedSettings, ReportedSettings};
use flotilla_types::Level;

/// Returns the version that a list has at `level`. Only overrides change at level 11.
pub(crate) fn version_at(level: Level, settings: &NamedSettings) -> Option<Level> {
    if level >= Level::ELEVEN && are_overridden(settings) {
        return Some(Level::ELEVEN);
    }
    legacy::settings_version_at(level)
}

/// Adds the version with which a server reports these settings at `level`.
pub(crate) fn versioned(level: Level, named: NamedSettings) -> ReportedSettings {
    let version = version_at(level, &named);
    ReportedSettings { version, named }
}
