//! How the settings that a log recorded at an old level compare with those that servers report now.
//!
//! Level 1 recorded no settings. Below level 4, a list has no version, and names the policy
//! `volatile-lru` as `volatile-ttl`.

use super::has_defaults_of_level_eleven;
use crate::legacy::{FOUNDED, UNFOUNDED};
use crate::log_identity::founding::BootstrapState;
use flotilla_cache::{NamedSettings, ReportedSettings, known_at, with_policy_of};
use flotilla_types::{Level, NodeId};

/// The settings of level 1 whose defaults level 11 changes.
const CHANGED_AT_ELEVEN: [&str; 2] = ["policy", "batch_operations"];

/// Spells the values of `settings` as a list of this version does.
pub(super) fn spelled_as_in(version: Option<Level>, settings: NamedSettings) -> NamedSettings {
    match version {
        Some(_) => settings,
        None => with_policy_of(FOUNDED, settings),
    }
}

/// Returns the list against which a server's first report after level 1 counts as edits, or `None`
/// for any other report.
///
/// The settings of the founding that ends level 1 can differ from every server's own. So that
/// report edits no setting of level 1.
pub(super) fn settings_before_first_report(
    state: &BootstrapState,
    node: NodeId,
    reported: &ReportedSettings,
) -> Option<ReportedSettings> {
    let is_recorded = state.servers.iter().any(|(server, _)| *server == node);
    if is_recorded || !state.follows_unfounded_entries() {
        return None;
    }
    let mut named = known_at(UNFOUNDED, reported.named.clone());

    // If level 11 has come first, its defaults must still replace the founding's.
    if has_defaults_of_level_eleven(reported) {
        let is_changed = |(name, _): &(String, String)| CHANGED_AT_ELEVEN.contains(&&**name);
        named.retain(|setting| !is_changed(setting));
        let of_founding = state
            .settings
            .named
            .iter()
            .filter(|setting| is_changed(setting));
        named.extend(of_founding.cloned());
    }
    Some(ReportedSettings {
        version: None,
        named,
    })
}
