//! From level 2 on, the cache's settings are in the log. A server's own settings change them only
//! if they are new since its last start, and all voters name the same value.
//!
//! The log remembers what each server was last started with. So a restart with unchanged settings
//! does not undo what a client has set meanwhile.
//!
//! *Overrides* (`cache_overrides.rs`) are values that count only from level 3 on. Some are higher
//! default limits for new clusters only, because an upgraded cluster keeps its limits.

use super::cache_overrides::are_overridden;
use crate::bootstrap::bootstrap_id::BootstrapState;
use crate::io::Effects;
use crate::io::event::Event;
use crate::server::Replica;
use flotilla_cache::internal::{
    EvictionPolicy, LogCommand, known_at, level_of_list, level_of_table, with_policy_of,
};
use flotilla_cache::{AddedConfig, NamedSettings, Restarted};
use flotilla_types::{Instant, Level, NodeId};

/// The pair with which a server's list of settings begins from level 4 on. Below that level, a
/// server reports the policy `volatile-lru` as `volatile-ttl`. Without the mark, raising the level
/// would look as if the operator had changed the policy.
const MARK_NAME: &str = "level";
const MARK_LEVEL: Level = EvictionPolicy::LATER_LEVEL;

/// Puts the [mark](MARK_NAME) before the settings if the level needs it.
pub(crate) fn marked(level: Level, mut settings: NamedSettings) -> NamedSettings {
    if level >= MARK_LEVEL {
        settings.insert(0, (MARK_NAME.into(), MARK_LEVEL.number().to_string()));
    }
    settings
}

fn is_marked(settings: &NamedSettings) -> bool {
    settings.first().is_some_and(|(name, _)| name == MARK_NAME)
}

impl BootstrapState {
    /// Returns the settings that a server was last started with, according to the log.
    fn settings_of(&self, node: NodeId) -> &NamedSettings {
        let recorded = self.servers.iter().find(|(server, _)| *server == node);
        recorded.map_or(&self.settings, |(_, settings)| settings)
    }

    pub(crate) fn apply(&mut self, restarted: &Restarted) {
        for (node, settings) in &restarted.servers {
            self.servers.retain(|(server, _)| server != node);
            if *settings != self.settings {
                self.servers.push((*node, settings.clone()));
            }
        }
    }

    /// Returns the command that records which servers report other settings than the log has, and
    /// which new values all voters share. `None` if nothing has changed.
    pub(crate) fn changes<'a>(
        &self,
        reported: impl Iterator<Item = (NodeId, &'a NamedSettings)>,
        voters: &[NodeId],
    ) -> Option<Restarted> {
        let changed = reported.filter(|(node, settings)| self.settings_of(*node) != *settings);
        let servers: Vec<_> = changed
            .map(|(node, settings)| (node, settings.clone()))
            .collect();
        let present = |voter: &NodeId| {
            let reported = servers.iter().find(|(node, _)| node == voter);
            reported.map_or(self.settings_of(*voter), |(_, settings)| settings)
        };

        let mut agreed = NamedSettings::new();
        for (node, settings) in &servers {
            // The earlier list may be from a lower level, which must not count as an edit. So add
            // the defaults of the settings that it lacks, and spell the new policy as it would.
            let mut before = self.settings_of(*node).clone();
            let mut lacking = AddedConfig::default().named();
            lacking.retain(|(name, _)| before.iter().all(|(listed, _)| listed != name));
            before.extend(lacking);
            let as_before = if is_marked(&before) {
                settings.clone()
            } else {
                with_policy_of(Level::THREE, settings.clone())
            };

            // Compare each setting but the mark.
            let both = settings.iter().zip(as_before);
            for (setting, as_before) in both.skip(is_marked(settings).into()) {
                let is_new = !before.contains(&as_before) && !agreed.contains(setting);
                let is_shared = voters.iter().all(|voter| present(voter).contains(setting));
                if is_new && is_shared && voters.contains(node) {
                    agreed.push(setting.clone());
                }
            }
        }

        if servers.is_empty() {
            return None;
        }
        Some(Restarted::new(servers, agreed))
    }
}

impl Replica {
    /// The leader writes to the log which servers have other settings than at their last start.
    pub(crate) fn record_restarts(&mut self, now: Instant) {
        let voters = self.shared.raft.membership().all_voters();
        let bootstrap_state = self.shared.bootstrap_state.as_ref();

        // Leave out the lists that were made for a lower level than the cluster's: they lack the
        // overrides, the mark or later settings, so their values would look like edits.
        let has_overrides = self.shared.overrides.apply_at(self.level());
        let reported = self.status.settings(self.shared.member.node);
        let table = has_overrides.then(|| level_of_table(self.level()));
        let reported = reported.filter(|(_, list)| {
            are_overridden(list).then(|| level_of_list(list)) == table
                && is_marked(list) == (self.level() >= MARK_LEVEL)
        });

        let changes = bootstrap_state.and_then(|state| state.changes(reported, &voters));
        if let Some(restarted) = changes {
            self.propose_own(now, LogCommand::Restarted(Box::new(restarted)));
        }
    }

    /// Reports each setting of this server that differs from the cluster's. It is called once in
    /// each run, when the server has applied all that its leader had committed.
    pub(crate) fn report_own_settings(&self, out: &mut Effects) {
        let used = self.shared.cache.settings().named();
        // A restored cluster counts as an upgraded one, but its backup may have a new cluster's
        // higher defaults. The operator did not cause that difference, so it is not reported.
        let as_new = self
            .shared
            .overrides
            .of_new_cluster(&self.shared.config.cache)
            .named();

        for (own, used) in self.started_with().into_iter().zip(used) {
            let is_expected =
                self.shared.overrides.apply_at(self.level()) && as_new.contains(&used);
            if own != used && !is_expected {
                let (name, own) = own;
                let (_, used) = used;
                out.events.push(Event::SettingDiffers { name, own, used });
            }
        }
    }

    /// This server's own settings, as they count in its cluster.
    pub(crate) fn started_with(&self) -> NamedSettings {
        let overrides = &self.shared.overrides;
        let config = &self.shared.config.cache;
        let settings = match &self.shared.bootstrap_state {
            _ if !overrides.apply_at(self.level()) => config.named(),
            // The founding settings have overrides, so the cluster began at level 3 or later.
            Some(state) if are_overridden(&state.settings) => {
                overrides.of_new_cluster(config).named()
            }
            _ => overrides.of_older_cluster(config).named(),
        };
        known_at(self.level(), settings)
    }
}

#[cfg(test)]
mod tests {
    use super::{BootstrapState, marked};
    use flotilla_cache::internal::known_at;
    use flotilla_cache::{ClusterSettings, Config, Founding};
    use flotilla_types::{CalendarTime, Index, Level, NodeId};

    /// The one server starts with each of these levels and policies. Returns the policies that the
    /// cluster is given.
    fn changes(starts: &[(Level, &str)]) -> Vec<String> {
        let founding = Founding::new(0, CalendarTime(0), &Config::default());
        let mut state = BootstrapState::new(Index(1), &founding);
        let mut agreed = Vec::new();
        for &(level, policy) in starts {
            let policy = [("policy".into(), policy.into())];
            let own = ClusterSettings::default().with(Level::NEWEST, &policy);
            let own = marked(level, known_at(level, own.unwrap().named()));
            if let Some(restarted) = state.changes([(NodeId(1), &own)].into_iter(), &[NodeId(1)]) {
                state.apply(&restarted);
                agreed.extend(restarted.agreed.into_iter().map(|(_, value)| value));
            }
        }
        agreed
    }

    /// The default would undo a CONFIG SET that has followed the raise.
    #[test]
    fn a_raised_level_does_not_set_its_new_settings_to_their_defaults() {
        assert_eq!(
            changes(&[(Level::SIX, "lru"), (Level::SEVEN, "lru")]),
            ["lru"]
        );
    }

    #[test]
    fn an_edited_file_brings_volatile_lru_and_a_raised_level_does_not() {
        let three = Level::THREE;
        let four = Level::FOUR;
        let ttl = "volatile-ttl";
        let lru = "volatile-lru";
        assert_eq!(changes(&[(three, lru), (four, lru), (four, lru)]), [ttl]);
        assert_eq!(
            changes(&[(three, ttl), (four, ttl), (four, lru)]),
            [ttl, lru]
        );
        assert_eq!(
            changes(&[(three, "lru"), (four, lru), (four, ttl)]),
            ["lru", lru, ttl]
        );
    }
}
