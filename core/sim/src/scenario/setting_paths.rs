//! Finds the settings of a scenario by their paths: `raft.heartbeat_interval` is
//! `heartbeat_interval` in the table `[raft]`.

use super::aliases::{known_settings, plain_settings};
use super::cache_settings::set_cache_setting;
use super::model::Scenario;
use flotilla_replica::Config;
use flotilla_types::{ConfigError, Instant, Setting, SettingValue, Settings, similar, units};

const TABLES: usize = 12;

/// Sets a setting that each server has for itself, such as `raft.pre_vote`, and checks its range.
/// It doesn't check whether the settings fit together.
pub(crate) fn set_own_setting(
    config: &mut Config,
    path: &str,
    text: &str,
) -> Result<(), ConfigError> {
    let (table, name) = path.split_once('.').unwrap_or((path, ""));
    let mut tables = Vec::from(config.tables());
    tables.retain(|(name, _)| *name != "cache");
    let names = Vec::from_iter(tables.iter().map(|(name, _)| *name));
    let known = tables.into_iter().find(|(name, _)| *name == table);
    let (_, settings) = known.ok_or_else(|| ConfigError::unknown(path, &names))?;

    let mut set = || {
        for (name, value) in plain_settings(&settings.settings(), name, text)? {
            units::set(settings, name, &value)?;
        }
        settings.check_ranges()
    };
    set().map_err(|error| error.within(table))
}

impl Scenario {
    /// Lists the tables of settings, in the order of the file.
    #[must_use]
    pub fn tables(&self) -> [(&'static str, &dyn Settings); TABLES] {
        [
            ("raft", &self.server.raft),
            ("storage", &self.server.storage),
            ("cache", &self.server.cache),
            ("snapshot", &self.server.snapshot),
            ("log_time", &self.server.log_time),
            ("digest", &self.server.digest),
            ("model", &self.server.model),
            ("alerts", &self.server.alerts),
            ("network", &self.network),
            ("disk", &self.disk),
            ("clients", &self.clients),
            ("model_service", &self.service),
        ]
    }

    /// Lists all settings by table, each with the default that it has in this scenario.
    #[must_use]
    pub fn settings(&self) -> [(&'static str, Vec<Setting>); TABLES] {
        let declared = |scenario: &Scenario| {
            scenario.tables().map(|(name, table)| match name {
                "cache" => (name, scenario.cache_settings()),
                _ => (name, table.settings()),
            })
        };

        let mut tables = declared(self);
        if self.is_as_on_real_server {
            let settings = tables.iter_mut().flat_map(|(_, settings)| settings);
            let defaults = declared(&self.defaults()).into_iter();
            for (setting, default) in settings.zip(defaults.flat_map(|(_, settings)| settings)) {
                setting.default = default.given;
            }
        }
        tables
    }

    pub(super) fn table_mut(&mut self, name: &str) -> Option<&mut dyn Settings> {
        Some(match name {
            "raft" => &mut self.server.raft,
            "storage" => &mut self.server.storage,
            "cache" => &mut self.server.cache,
            "snapshot" => &mut self.server.snapshot,
            "log_time" => &mut self.server.log_time,
            "digest" => &mut self.server.digest,
            "model" => &mut self.server.model,
            "alerts" => &mut self.server.alerts,
            "network" => &mut self.network,
            "disk" => &mut self.disk,
            "clients" => &mut self.clients,
            "model_service" => &mut self.service,
            _ => return None,
        })
    }

    /// Changes settings, each given by its path and its value as text. They are checked together,
    /// so that settings that depend on each other can change at once.
    ///
    /// # Errors
    /// The first setting that is unknown, can't be read, or is out of its range.
    pub fn with_settings<'a>(
        &self,
        changes: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Scenario, ConfigError> {
        let mut scenario = self.clone();
        for (path, value) in changes {
            if path == Scenario::AS_ON_REAL_SERVER {
                let is_on = bool::read(value);
                let is_on = is_on.map_err(|accepted| ConfigError::unread(path, value, accepted))?;
                scenario.set_as_on_real_server(is_on);
                continue;
            }
            let (table, name) = path.split_once('.').unwrap_or((path, ""));
            let known = scenario.table_mut(table);
            let settings = known.ok_or_else(|| self.unknown_table(path))?;
            let plain = plain_settings(&known_settings(table, settings), name, value);
            for (name, value) in plain.map_err(|e| e.within(table))? {
                let set = scenario.set_plain(table, name, &value);
                set.map_err(|e| e.within(table))?;
            }
        }
        scenario.validate()?;
        scenario.check_clients_asked()?;
        Ok(scenario)
    }

    /// Creates the error for a path whose table is mistyped or left out. It suggests a whole path,
    /// or else a table.
    fn unknown_table(&self, path: &str) -> ConfigError {
        let mut paths = Vec::new();
        for (table, settings) in self.tables() {
            let known = known_settings(table, settings).into_iter();
            paths.extend(known.map(|setting| format!("{table}.{}", setting.name)));
        }
        match similar(path, paths.iter().map(String::as_str)) {
            Some(meant) => ConfigError::unknown(path, &[meant]),
            None => ConfigError::unknown(path, &self.tables().map(|(table, _)| table)),
        }
    }

    /// Sets one result of [`plain_settings`].
    pub(super) fn set_plain(
        &mut self,
        table: &str,
        name: &str,
        text: &str,
    ) -> Result<(), ConfigError> {
        if table == "cache" {
            return set_cache_setting(&mut self.server.cache, &mut self.overrides, name, text);
        }
        let settings = self.table_mut(table).expect("it has that setting");
        units::set(settings, name, text)
    }

    /// Checks that the actions are still possible with the new number of clients.
    fn check_clients_asked(&self) -> Result<(), ConfigError> {
        let nodes = self.servers();
        let count = self.clients.count;
        for (timed, number) in self.actions.iter().zip(1..) {
            timed.validate(nodes, count).map_err(|error| {
                let at = timed.at.since(Instant::ZERO);
                let needed = error.given;
                let accepted =
                    format!("at least {needed}: action {number} (at {at}) uses that client");
                ConfigError::new("clients.count", count, accepted)
            })?;
        }
        Ok(())
    }
}
