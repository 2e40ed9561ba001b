//! The switch `as_on_real_server`, which gives a scenario the defaults of real servers.
//!
//! No value is listed here. They all come from [`Config::for_servers`] and
//! [`CacheOverrides::for_servers`], which the server itself starts from.

use super::cache_settings::set_cache_setting;
use super::model::Scenario;
use flotilla_replica::{CacheOverrides, Config};

impl Scenario {
    /// The name of the switch in a file, and its path for [`Scenario::with_settings`].
    pub const AS_ON_REAL_SERVER: &str = "as_on_real_server";

    /// Returns a scenario without actions, whose settings are the defaults of this one.
    #[must_use]
    pub fn defaults(&self) -> Scenario {
        let mut defaults = Scenario::new("", 0, 1);
        let level = self.server.level;
        if self.is_as_on_real_server {
            defaults.server = Config::for_servers();
            defaults.disk.snapshots_in_files = true;

            let cache = &mut defaults.server.cache;
            let of_cluster = CacheOverrides::for_servers().of_new_cluster_at(level, cache);
            for (name, value) in of_cluster.in_force(level) {
                set_cache_setting(cache, &mut defaults.overrides, &name, &value)
                    .expect("a server accepts its own defaults");
            }
        }
        defaults.server.level = level;
        defaults
    }

    /// Turns the switch on or off. Each setting whose default changes by that gets its new default,
    /// and the others keep their values.
    pub(super) fn set_as_on_real_server(&mut self, is_on: bool) {
        let before = self.settings();
        self.is_as_on_real_server = is_on;
        for ((table, before), (_, after)) in before.into_iter().zip(self.settings()) {
            for (before, after) in before.into_iter().zip(after) {
                if before.default != after.default {
                    self.set_plain(table, after.name, &after.default)
                        .expect("a default is valid");
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{Scenario, World};
    use flotilla_replica::{CacheOverrides, Config};
    use flotilla_types::{HEADER, Instant, Level, NodeId};
    use std::sync::Arc;

    fn parsed(lines: &str) -> Scenario {
        let text = format!("{HEADER}\nname = 'x'\nend = '2s'\nnodes = 3\n{lines}");
        Scenario::parse(&text).expect("a scenario")
    }

    #[test]
    fn one_line_gives_a_cluster_all_defaults_of_a_real_one() {
        let mut world = World::new(Arc::new(parsed("as_on_real_server = true")));
        while world.now() < Instant(2_000_000) {
            world.step().expect("heartbeats go on");
        }
        let replica = world.node(NodeId(1)).replica().expect("it runs");

        let real = Config::for_servers();
        let cache = CacheOverrides::for_servers().of_new_cluster_at(Level::NEWEST, &real.cache);
        let in_force = replica.cache().settings().in_force(Level::NEWEST);
        assert_eq!(in_force, cache.in_force(Level::NEWEST));
        let simulated = Config {
            cache: real.cache.clone(),
            ..world.scenario().server.clone()
        };
        assert_eq!(simulated, real);
    }

    #[test]
    fn tables_override_the_switch_and_only_they_are_written() {
        // These are the defaults without the switch.
        let tables = "\n[raft]\nsnapshot_inflight = 4\n\n[cache]\nmodel_scores = true\n";
        let scenario = parsed(&format!("as_on_real_server = true\n{tables}"));
        assert_eq!(scenario.server.raft.snapshot_inflight, 4);

        let text = scenario.to_toml();
        let lines = format!("nodes = 3\nas_on_real_server = true\n{tables}");
        assert!(text.ends_with(&lines), "{text}");
        assert_eq!(Scenario::parse(&text), Ok(scenario));
    }

    #[test]
    fn the_switch_leaves_alone_what_real_servers_have_no_other_default_for() {
        let switched = |scenario: Scenario, value| {
            let change = [(Scenario::AS_ON_REAL_SERVER, value)];
            scenario.with_settings(change).expect("a switch")
        };
        let kept = "[raft]\npre_vote = false";
        let on = switched(parsed(&format!("{kept}\nsnapshot_inflight = 7")), "true");
        assert_eq!(on, parsed(&format!("as_on_real_server = true\n{kept}")));
        assert_eq!(switched(on, "false"), parsed(kept));
    }
}
