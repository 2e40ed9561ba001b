//! From level 2 on, the cache's settings are in the log. A server's own settings change them only if they
//! are new since its last start, and all voters name the same value.
//!
//! The log remembers what each server was last started with. So a restart with unchanged settings does
//! not undo what a client has set meanwhile.

use super::event::Event;
use super::founding::Founded;
use super::io::Effects;
use super::server::Replica;
use flotilla_cache::{Command, NamedSettings, Restarted};
use flotilla_types::{Instant, NodeId};

impl Founded {
    fn settings_of(&self, node: NodeId) -> &NamedSettings {
        let known = self.servers.iter().find(|(server, _)| *server == node);
        known.map_or(&self.settings, |(_, settings)| settings)
    }

    pub(super) fn apply(&mut self, restarted: &Restarted) {
        for (node, settings) in &restarted.servers {
            self.servers.retain(|(server, _)| server != node);
            if *settings != self.settings {
                self.servers.push((*node, settings.clone()));
            }
        }
    }

    /// `None` if the log knows all that these servers have said.
    pub(super) fn changes<'a>(
        &self,
        said: impl Iterator<Item = (NodeId, &'a NamedSettings)>,
        voters: &[NodeId],
    ) -> Option<Restarted> {
        let changed = said.filter(|(node, settings)| self.settings_of(*node) != *settings);
        let servers: Vec<_> = changed
            .map(|(node, settings)| (node, settings.clone()))
            .collect();
        let present = |voter: &NodeId| {
            let said = servers.iter().find(|(node, _)| node == voter);
            said.map_or(self.settings_of(*voter), |(_, settings)| settings)
        };
        let mut agreed = NamedSettings::new();
        for (node, settings) in &servers {
            for setting in settings {
                let is_new =
                    !self.settings_of(*node).contains(setting) && !agreed.contains(setting);
                let is_shared = voters.iter().all(|voter| present(voter).contains(setting));
                if is_new && is_shared && voters.contains(node) {
                    agreed.push(setting.clone());
                }
            }
        }
        (!servers.is_empty()).then(|| Restarted::new(servers, agreed))
    }
}

impl Replica {
    /// The leader writes to the log which servers have other settings than at their last start.
    pub(super) fn record_restarts(&mut self, now: Instant) {
        let voters = self.raft.membership().all_voters();
        let founded = self.founded.as_ref();
        let changes =
            founded.and_then(|it| it.changes(self.status.settings(self.member.node), &voters));
        if let Some(restarted) = changes {
            self.propose_own(now, Command::Restarted(Box::new(restarted)));
        }
    }

    /// Once in each run, when the server has applied all that its leader had committed.
    pub(super) fn report_own_settings(&self, out: &mut Effects) {
        let (own, used) = (&self.config.cache, self.cache.config());
        let both = own.differences(used).into_iter().zip(used.differences(own));
        out.events
            .extend(both.map(|((name, own), (_, used))| Event::SettingDiffers { name, own, used }));
    }
}
