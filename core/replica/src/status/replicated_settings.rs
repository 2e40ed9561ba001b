//! The cache's settings are in the log. A server's own settings change them only if they are new
//! since its last start, and all voters name the same value.
//!
//! The log remembers what each server was last started with. So a restart with unchanged settings
//! does not undo what a client has set meanwhile.
//!
//! *Overrides* (`config/cache_overrides.rs`) are values that `Config::cache` lacks. Some are higher
//! default limits for new clusters only, because an upgraded cluster keeps its limits.
//!
//! Level 11 changes defaults in every cluster, so servers report other values once it is reached.
//! That is no edit: such a value replaces only the one that the server reported before. What a
//! client has set therefore stays, unless it is that former value. Such a change waits until the
//! new defaults are in force: see `status/level_upgrade.rs`.

mod legacy;

use super::Statuses;
use crate::config::cache_overrides::are_overridden;
use crate::config::settings_version::version_at;
use crate::io::Effects;
use crate::io::event::Event;
use crate::log_identity::founding::BootstrapState;
use crate::shared::Shared;
use flotilla_cache::{
    AddedConfig, Command, NamedSettings, Operation, ReportedSettings, Restarted, StampedCommand,
    known_at, level_of_list, level_of_table,
};
use flotilla_raft::Payload;
use flotilla_types::{Level, NodeId};

fn has_defaults_of_level_eleven(settings: &ReportedSettings) -> bool {
    settings.version >= Some(Level::ELEVEN)
}

/// Completes a list of a lower level with the defaults of the settings that it lacks.
fn with_added_defaults(mut settings: NamedSettings) -> NamedSettings {
    let mut lacking = AddedConfig::default().named();
    lacking.retain(|(name, _)| settings.iter().all(|(listed, _)| listed != name));
    settings.extend(lacking);
    settings
}

/// Returns the settings that a client's command changes. Such a change has an entry of its own.
fn changed_settings(command: &Command) -> Option<&NamedSettings> {
    if let Command::Apply(apply) = command
        && let Operation::Configure(changes) = &apply.operation
    {
        return Some(changes);
    }
    None
}

impl BootstrapState {
    /// Returns the settings that a server was last started with, according to the log.
    fn settings_of(&self, node: NodeId) -> &ReportedSettings {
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
    /// which new values all voters share. `None` if nothing has changed. `used` has the cluster's
    /// present settings.
    pub(crate) fn changes<'a>(
        &self,
        reported: impl Iterator<Item = (NodeId, &'a ReportedSettings)>,
        voters: &[NodeId],
        used: &NamedSettings,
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
            // the defaults of the settings that it lacks, and spell the new values as it would.
            let mut before = legacy::settings_before_first_report(self, *node, settings)
                .unwrap_or_else(|| self.settings_of(*node).clone());
            before.named = with_added_defaults(before.named);
            let as_before = legacy::spelled_as_in(before.version, settings.named.clone());

            // A new default replaces only the former default.
            let has_new_defaults =
                has_defaults_of_level_eleven(settings) && !has_defaults_of_level_eleven(&before);
            let may_replace = |name: &String| {
                let earlier = before.named.iter().find(|(listed, _)| listed == name);
                !has_new_defaults || earlier.is_some_and(|earlier| used.contains(earlier))
            };

            for (setting, as_before) in settings.named.iter().zip(as_before) {
                let (name, _) = setting;
                let is_new = !before.named.contains(&as_before) && !agreed.contains(setting);
                let is_shared = voters
                    .iter()
                    .all(|voter| present(voter).named.contains(setting));
                if is_new && is_shared && voters.contains(node) && may_replace(name) {
                    agreed.push(setting.clone());
                }
            }
        }

        if servers.is_empty() {
            return None;
        }
        Some(Restarted { servers, agreed })
    }
}

/// Returns the command with which the leader writes to the log which servers have other
/// settings than at their last start.
pub(crate) fn restarts_to_record(shared: &Shared, status: &Statuses) -> Option<Restarted> {
    let voters = shared.raft.membership().all_voters();
    let bootstrap_state = shared.bootstrap_state.as_ref();

    // Leave out the lists that were made for a lower level than the cluster's: they lack the
    // overrides, the version or later settings, so their values would look like edits.
    let has_overrides = shared.overrides.apply_at(shared.level());
    let reported = status.settings(shared.member.node);
    let table = has_overrides.then(|| level_of_table(shared.level()));
    let reported = reported.filter(|(_, list)| {
        are_overridden(&list.named).then(|| level_of_list(&list.named)) == table
            && list.version == version_at(shared.level(), &list.named)
    });

    let used = shared.cache.settings().named();
    let changes = bootstrap_state.and_then(|state| state.changes(reported, &voters, &used));
    // `used` lacks a client's change that is still on its way, so wait for the next round.
    changes.filter(|restarted| restarted.agreed.is_empty() || !has_unapplied_setting(shared))
}

fn has_unapplied_setting(shared: &Shared) -> bool {
    let log = shared.raft.log();
    let mut unapplied = log.range(shared.applied.index, log.last().index);
    unapplied.any(|entry| match &entry.payload {
        Payload::Command(bytes) => StampedCommand::decode(bytes)
            .is_ok_and(|stamped| changed_settings(&stamped.command).is_some()),
        Payload::Noop | Payload::Membership(_) => false,
    })
}

/// Returns a voter whose outstanding report for level 11 would undo `command`, because that
/// sets a former default.
pub(crate) fn voter_that_would_undo(shared: &Shared, command: &Command) -> Option<NodeId> {
    let changes = changed_settings(command)?;
    let state = shared.bootstrap_state.as_ref()?;
    let after = shared.cache.settings().with(shared.level(), changes);
    let mut at_risk = after.ok()?.named();
    at_risk.retain(|(name, _)| changes.iter().any(|(changed, _)| changed == name));

    // A new default takes effect only if all voters have it, and so this one too.
    let own = started_with(shared);
    at_risk.retain(|setting| !own.contains(setting));

    let mut voters = voters_with_former_defaults(shared).into_iter();
    voters.find(|voter| {
        let former = with_added_defaults(state.settings_of(*voter).named.clone());
        at_risk.iter().any(|setting| former.contains(setting))
    })
}

/// Returns the voters whose settings the log lacks for level 11, once the cluster has that
/// level. Its defaults take effect when none is left.
pub(crate) fn voters_with_former_defaults(shared: &Shared) -> Vec<NodeId> {
    let has_new_defaults =
        shared.level() >= Level::ELEVEN && shared.overrides.apply_at(shared.level());
    let Some(state) = shared.bootstrap_state.as_ref().filter(|_| has_new_defaults) else {
        return Vec::new();
    };
    let mut voters = shared.raft.membership().all_voters();
    voters.retain(|voter| !has_defaults_of_level_eleven(state.settings_of(*voter)));
    voters
}

/// Reports each setting of this server that differs from the cluster's. It is called once in
/// each run, when the server has applied all that its leader had committed.
pub(crate) fn report_own_settings(shared: &Shared, out: &mut Effects) {
    let used = shared.cache.settings().named();
    // A restored cluster counts as an upgraded one, but its backup may have a new cluster's
    // higher defaults. The operator did not cause that difference, so it is not reported.
    let as_new = shared
        .overrides
        .of_new_cluster_at(shared.level(), &shared.config.cache)
        .named();

    for (own, used) in started_with(shared).into_iter().zip(used) {
        let is_expected = shared.overrides.apply_at(shared.level()) && as_new.contains(&used);
        if own != used && !is_expected {
            let (name, own) = own;
            let (_, used) = used;
            out.events.push(Event::SettingDiffers { name, own, used });
        }
    }
}

/// This server's own settings, as they count in its cluster.
pub(crate) fn started_with(shared: &Shared) -> NamedSettings {
    let overrides = &shared.overrides;
    let config = &shared.config.cache;
    let settings = match &shared.bootstrap_state {
        _ if !overrides.apply_at(shared.level()) => config.named(),
        // The founding settings have overrides, so the cluster is a new one.
        Some(state) if are_overridden(&state.settings.named) => {
            overrides.of_new_cluster_at(shared.level(), config).named()
        }
        _ => overrides
            .of_older_cluster_at(shared.level(), config)
            .named(),
    };
    known_at(shared.level(), settings)
}

#[cfg(test)]
mod tests {
    use super::BootstrapState;
    use crate::config::settings_version::versioned;
    use crate::log_identity::founding::IS_FIRST;
    use flotilla_cache::{ClusterSettings, Config, Founding, NamedSettings, known_at};
    use flotilla_types::{CalendarTime, Index, Level, NodeId};

    /// The one server starts with each of these levels and policies. Returns the policies that the
    /// cluster is given.
    fn changes(starts: &[(Level, &str)]) -> Vec<String> {
        changes_after_founding(IS_FIRST, starts)
    }

    fn changes_after_founding(id: u64, starts: &[(Level, &str)]) -> Vec<String> {
        let founding = Founding::new(id, CalendarTime(0), &Config::default());
        let mut state = BootstrapState::new(Index(1), &founding);
        let mut agreed = Vec::new();
        for &(level, policy) in starts {
            let policy = [("policy".into(), policy.into())];
            let own = ClusterSettings::default().with(Level::NEWEST, &policy);
            let own = versioned(level, known_at(level, own.unwrap().named()));
            let reported = [(NodeId(1), &own)].into_iter();
            if let Some(restarted) = state.changes(reported, &[NodeId(1)], &Vec::new()) {
                state.apply(&restarted);
                agreed.extend(restarted.agreed.into_iter().map(|(_, value)| value));
            }
        }
        agreed
    }

    /// Raises a cluster with the policy `used` to level 11. Each voter has its policies before and
    /// after, and they report one at a time. Returns the changes of the cluster's settings.
    fn raise(used: &str, voters: &[[&str; 2]]) -> NamedSettings {
        let with = |policy: &str| {
            let policy = [("policy".into(), policy.into())];
            let settings = ClusterSettings::default().with(Level::NEWEST, &policy);
            settings.unwrap().named()
        };
        let founding = Founding::new(0, CalendarTime(0), &Config::default());
        let mut state = BootstrapState::new(Index(1), &founding);
        let nodes = Vec::from_iter((1..).map(NodeId).take(voters.len()));
        for (node, [before, _]) in nodes.iter().zip(voters) {
            state
                .servers
                .push((*node, versioned(Level::TEN, with(before))));
        }

        let mut agreed = Vec::new();
        for (node, [_, after]) in nodes.iter().zip(voters) {
            let own = versioned(Level::ELEVEN, with(after));
            let restarted = state.changes([(*node, &own)].into_iter(), &nodes, &with(used));
            let restarted = restarted.expect("the version has changed");
            state.apply(&restarted);
            agreed.extend(restarted.agreed);
        }
        agreed
    }

    #[test]
    fn a_new_default_replaces_only_the_former_one_and_only_if_no_voter_names_that() {
        let unnamed = ["s3-fifo", "noeviction"];
        let named = ["s3-fifo", "s3-fifo"];
        let new_default = [("policy".into(), "noeviction".into())];
        assert_eq!(raise("s3-fifo", &[unnamed; 3]), new_default);
        assert_eq!(raise("lru", &[unnamed; 3]), []);
        assert_eq!(raise("s3-fifo", &[unnamed, named, unnamed]), []);
    }

    #[test]
    fn the_first_report_after_level_1_is_no_edit_and_a_later_one_is() {
        let starts = ["lru", "lru", "learned"].map(|policy| (Level::OLDEST, policy));
        assert_eq!(changes_after_founding(0, &starts), ["learned"]);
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
