//! Names settings that are valid, but do nothing beside the others.

use super::{Given, ServerSettings};
use crate::security::passwords::Right;
use flotilla_cache::PolicyKind;
use flotilla_replica::{Config, Consistency};
use flotilla_types::Settings as _;

impl Given {
    /// Returns a warning for each setting without effect. `settings` were read from `self`.
    pub(super) fn unused(&self, settings: &ServerSettings) -> Vec<String> {
        let mut all = Vec::new();
        let mut unused = |name: &str, when: &str| {
            let given = self.texts.get(name);
            all.extend(given.map(|(_, source)| format!("{source}: `{name}` has no effect {when}")));
        };

        let core = &settings.core;
        let cache = settings.cache.of_new_cluster(&core.cache);
        if settings.tls_clients && settings.tls_dir.is_none() {
            unused("tls.clients", "without `tls.dir`");
        }
        if settings.reads == Consistency::Lease && !core.raft.check_quorum {
            unused("reads", "without `raft.check_quorum`, which leases need");
        }
        if core.raft.break_ties && !core.raft.pre_vote {
            unused("raft.break_ties", "without `raft.pre_vote`");
        }

        let without_model = match core.cache.policy {
            PolicyKind::Learned if cache.added.model_scores => None,
            PolicyKind::Learned => Some("while `cache.model_scores` is false"),
            _ => Some("unless the cluster's policy is `learned`"),
        };
        if let Some(when) = without_model {
            unused("model.url", when);
            if cache.added.model_scores {
                unused("cache.model_scores", when);
            }
            // Warn only of changed values: a file made by `flotilla settings` lists all defaults.
            let defaults = Config::for_servers().model.settings();
            for (setting, default) in core.model.settings().iter().zip(defaults) {
                if setting.given != default.given {
                    unused(&format!("model.{}", setting.name), when);
                }
            }
        }

        let as_given = |name: &str| {
            if self.texts.contains_key(name) {
                name.into()
            } else {
                format!("{name}_file")
            }
        };
        for (right, name) in Right::ALL {
            let granted = settings
                .passwords
                .granted_by(right)
                .filter(|granted| *granted > right);
            if let Some((_, other)) = Right::ALL
                .iter()
                .find(|(candidate, _)| Some(*candidate) == granted)
            {
                unused(
                    &as_given(name),
                    &format!("while it is the same as `{}`", as_given(other)),
                );
            }
        }

        if let Some((text, source)) = self.texts.get("level")
            && text
                .parse()
                .is_ok_and(|given: u8| given < core.level.number())
        {
            all.push(format!(
                "{source}: `level` is {text}, and is taken as {}, the lowest at which servers run",
                core.level
            ));
        }
        all
    }
}
