//! Marks a server's list of settings with the level for which it was made.

use super::cache_overrides::are_overridden;
use flotilla_cache::{EvictionPolicy, NamedSettings};
use flotilla_types::Level;

/// The name of the pair with which a server's list of settings begins from level 4 on. Its value is
/// the latest level that changed what such a list says. Below level 4, a server reports the policy
/// `volatile-lru` as `volatile-ttl`, and below level 11 it reports other defaults. Without the
/// mark, raising the level would look as if the operator had changed those settings.
pub(crate) const MARK_NAME: &str = "level";

/// Returns the [mark](MARK_NAME) that a list needs at `level`. Only overrides change at level 11.
pub(crate) fn mark_at(level: Level, settings: &NamedSettings) -> Option<Level> {
    if level >= Level::ELEVEN && are_overridden(settings) {
        return Some(Level::ELEVEN);
    }
    (level >= EvictionPolicy::LATER_LEVEL).then_some(EvictionPolicy::LATER_LEVEL)
}

/// Puts the [mark](MARK_NAME) before the settings if the level needs it.
pub(crate) fn marked(level: Level, mut settings: NamedSettings) -> NamedSettings {
    if let Some(mark) = mark_at(level, &settings) {
        settings.insert(0, (MARK_NAME.into(), mark.to_string()));
    }
    settings
}

pub(crate) fn mark_of(settings: &NamedSettings) -> Option<Level> {
    let (_, number) = settings.first().filter(|(name, _)| name == MARK_NAME)?;
    Level::new(number.parse().ok()?)
}
