//! The settings that a recording stores by name, so that a release can add some.

use crate::{CacheOverrides, Config};
use flotilla_types::NodeId;

/// The name under which the listed servers are stored, as their numbers.
const SERVERS: &str = "servers";

/// The parts of a [`Setup`](crate::Setup) that come from a server's settings.
#[derive(Clone, Debug)]
pub struct NamedSetup {
    pub config: Config,
    pub overrides: CacheOverrides,
    pub listed: Vec<NodeId>,
}

impl NamedSetup {
    /// Returns all settings as strings, with paths like `raft.pre_vote`.
    #[must_use]
    pub fn named(&self) -> Vec<(String, String)> {
        let numbers = Vec::from_iter(self.listed.iter().map(|node| node.0.to_string()));
        let listed = vec![(SERVERS.into(), numbers.join(" "))];
        [self.config.named(), self.overrides.named(), listed].concat()
    }

    /// Applies the result of [`NamedSetup::named`] to `config`. Returns `None` if this release
    /// doesn't know a setting, or refuses its value.
    pub fn read<'a>(
        mut config: Config,
        named: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Option<NamedSetup> {
        let mut overrides = CacheOverrides::default();
        let mut listed = Vec::new();
        for (path, value) in named {
            if path == SERVERS {
                let node = |number: &str| number.parse().ok().map(NodeId);
                listed = value.split_whitespace().map(node).collect::<Option<_>>()?;
            } else if !overrides.add(path, value) {
                let (table, name) = path.split_once('.')?;
                let mut tables = config.tables().into_iter();
                let (_, settings) = tables.find(|(known, _)| *known == table)?;
                settings.set(name, value).ok()?;
            }
        }

        config.validate().ok()?;
        Some(NamedSetup {
            config,
            overrides,
            listed,
        })
    }
}
