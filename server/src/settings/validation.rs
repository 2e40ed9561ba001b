//! Checks the given settings, and reads those that are required or belong together.

use super::addresses::{Address, listening, own_node};
use super::client_timeouts::Timeouts;
use super::values::{self, path};
use super::{Given, OWN, ServerSettings, SettingsError, names, redis_names};
use crate::security::passwords::{Accepted, Passwords, Right};
use crate::system::files::has_data;
use flotilla_replica::Config;
use flotilla_types::{ConfigError, Level, NodeId, misplaced, units};
use std::fs;
use std::path::PathBuf;

impl Given {
    pub fn check(mut self) -> Result<ServerSettings, SettingsError> {
        let whole = self.clone();
        let policy_name = self.policy_name();
        let chosen_in_cache = self.chosen_in_cache();
        let cache = self.cache_overrides()?;
        let known = names();
        for (name, (_, source)) in &self.texts {
            if let Some(advice) = redis_names::advice(name).or_else(|| misplaced(name, &known)) {
                return Err(SettingsError::new(source, advice));
            }
        }

        let servers_source = self.source_of("servers").unwrap_or_default();
        let example = "for example 127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103";
        let addresses = self.required("servers", example, Address::list)?;
        let mut settings = ServerSettings {
            node: self.node(&addresses)?,
            cluster: self.required("cluster", &values::cluster_format(), values::cluster)?,
            dir: self.dir()?,
            passwords: self.passwords()?,
            servers: addresses.iter().map(|address| address.socket).collect(),
            names: (1..)
                .map(NodeId)
                .zip(addresses)
                .filter_map(|(node, address)| Some((node, address.name?)))
                .collect(),
            cache,
            chosen_in_cache,
            policy_name,
            ..ServerSettings::of_rows(&mut self)?
        };
        self.ports(&mut settings, &servers_source)?;
        for name in Timeouts::NAMES {
            self.optional(name, (), |text| settings.timeouts.set(name, text))?;
        }
        settings.core = self.core()?;

        let unused = whole.unused(&settings);
        settings.warnings = [whole.warnings, unused].concat();
        Ok(settings)
    }

    /// Reads the addresses to listen on. Other machines may reach a port only if it is protected,
    /// or with `open_to_anyone`.
    fn ports(
        &mut self,
        settings: &mut ServerSettings,
        servers_source: &str,
    ) -> Result<(), SettingsError> {
        let is_open = self.optional("open_to_anyone", false, values::switch)?;
        let has_tls = settings.tls_dir.is_some();
        let has_password = settings.passwords.are_set();
        let is_protected = has_tls && settings.tls_clients && has_password;
        let for_clients = |text: &str| listening(text, is_open || is_protected);
        settings.listen = self.required("listen", "for example 127.0.0.1:7001", for_clients)?;
        settings.sentinel_listen =
            self.optional("sentinel.listen", None, |text| for_clients(text).map(Some))?;
        if settings.sentinel_announce.is_some() && settings.sentinel_listen.is_none() {
            let why =
                "`sentinel.announce` names a port that is not open: set `sentinel.listen` too";
            return Err(SettingsError::new("settings", why));
        }
        settings.http = self.optional("http", None, |text| {
            listening(text, is_open || (has_tls && has_password)).map(Some)
        })?;

        let for_servers = |text: &str| listening(text, is_open || has_tls);
        settings.peer_listen =
            self.optional("peer_listen", None, |text| for_servers(text).map(Some))?;
        let node = settings.node;
        if settings.peer_listen.is_none()
            && let Err(accepted) = for_servers(&settings.servers[node.0 as usize - 1].to_string())
        {
            let name = format!("{node}'s address in `servers`");
            let error = ConfigError::unread(&name, &settings.address_of(node), accepted);
            return Err(SettingsError::new(servers_source, error));
        }
        Ok(())
    }

    fn source_of(&self, name: &str) -> Option<String> {
        self.texts.get(name).map(|(_, source)| source.clone())
    }

    fn node(&mut self, addresses: &[Address]) -> Result<NodeId, SettingsError> {
        if !self.texts.contains_key("node") {
            return own_node(addresses).map_err(|why| {
                SettingsError::new(
                    "settings",
                    format_args!("`node` is missing, and {why}: give this server's number"),
                )
            });
        }
        let server_count = addresses.len() as u32;
        self.required("node", "", |text| {
            let number = text
                .trim_start_matches('n')
                .parse()
                .ok()
                .filter(|node| (1..=server_count).contains(node));
            number.map(NodeId).ok_or_else(|| {
                format!("between 1 and {server_count}, because `servers` lists {server_count}")
            })
        })
    }

    /// Reads `dir`. A relative path starts at the working directory, unless it comes from a
    /// settings file and the data lies beside that file.
    fn dir(&mut self) -> Result<PathBuf, SettingsError> {
        let source = self.source_of("dir");
        let dir = self.required("dir", "the server's data directory", path)?;
        let Some((file, folder)) = self
            .file_directory
            .as_ref()
            .filter(|(file, _)| Some(file) == source.as_ref() && dir.is_relative())
        else {
            return Ok(dir);
        };

        // `dir` may begin with the file's own directory, as `data/n1` in `data/n1.toml` does. So
        // try each split of `dir` into a start that names this directory and an end inside it.
        let mut ends = (0..dir.iter().count()).map(|skipped| {
            (
                dir.iter().take(skipped).collect::<PathBuf>(),
                dir.iter().skip(skipped).collect::<PathBuf>(),
            )
        });
        let whole = fs::canonicalize(folder.join(".")).unwrap_or_default();
        let beside = ends.find_map(|(start, end)| {
            Some(folder.join(end)).filter(|beside| whole.ends_with(start) && has_data(beside))
        });

        match beside {
            Some(beside) if !has_data(&dir) => Ok(beside),
            Some(beside) if fs::canonicalize(&beside).ok() != fs::canonicalize(&dir).ok() => {
                let [here, beside] = [dir, beside].map(|dir| fs::canonicalize(&dir).unwrap_or(dir));
                Err(SettingsError::new(
                    file,
                    format_args!(
                        "`dir` is relative, and both {} and {} have data: give the absolute path \
                         of the right one",
                        here.display(),
                        beside.display()
                    ),
                ))
            }
            _ => Ok(dir),
        }
    }

    fn passwords(&mut self) -> Result<Passwords, SettingsError> {
        let mut passwords = Passwords::default();
        for (right, name) in Right::ALL {
            self.optional(&format!("{name}_file"), (), |file| {
                let file = path(file)?;
                let accepted = Accepted::of_file(&file)
                    .map_err(|why| format!("a file with a password ({why})"))?;
                passwords.add(right, &accepted, Some(file));
                Ok(())
            })?;
            if let Some((text, source)) = self.texts.remove(name) {
                let accepted = Accepted::of_text(&text)
                    .map_err(|why| SettingsError::new(source, format_args!("`{name}`: {why}")))?;
                passwords.add(right, &accepted, None);
            }
        }
        Ok(passwords)
    }

    /// Removes a setting and parses it with `read`. `accepted` says what the setting looks like,
    /// for the case that it is missing.
    fn required<T>(
        &mut self,
        name: &str,
        accepted: &str,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Result<T, SettingsError> {
        let Some((text, source)) = self.texts.remove(name) else {
            let what = format!("`{name}` is missing: {accepted}");
            return Err(SettingsError::new("settings", what));
        };
        read(&text).map_err(|accepted| {
            let error = ConfigError::unread(name, &text, accepted);
            SettingsError::new(source, error)
        })
    }

    pub(super) fn optional<T>(
        &mut self,
        name: &str,
        default: T,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Result<T, SettingsError> {
        if self.texts.contains_key(name) {
            self.required(name, "", read)
        } else {
            Ok(default)
        }
    }

    /// Reads all remaining settings as those of the core.
    fn core(mut self) -> Result<Config, SettingsError> {
        let mut config = Config {
            level: self.optional("level", Level::NEWEST, values::level)?,
            ..Config::for_servers()
        };
        for (name, (text, source)) in &self.texts {
            set_core(&mut config, name, text).map_err(|error| SettingsError::new(source, error))?;
        }
        // A rule for two settings may fail although only the other one was given.
        let source =
            |error: &ConfigError| self.source_of(&error.field).unwrap_or("settings".into());
        let valid = config.validate();
        valid.map_err(|error| SettingsError::new(source(&error), error))?;
        if !self.texts.contains_key("cache.capacity_bytes") {
            // The default capacity must not be lower than `maxmemory`.
            config.cache.capacity_bytes = config
                .cache
                .maxmemory
                .clamp(config.cache.capacity_bytes, 1 << 40);
        }
        Ok(config)
    }
}

fn set_core(config: &mut Config, name: &str, text: &str) -> Result<(), ConfigError> {
    let tables = config.tables();
    let (table, field) = name.split_once('.').unwrap_or((name, ""));
    let names: Vec<&str> = tables.iter().map(|(name, _)| *name).collect();
    for (known, settings) in tables {
        if known == table && !field.is_empty() {
            return units::set(settings, field, text).map_err(|error| error.within(table));
        }
    }
    let own = OWN.iter().map(|(name, _)| *name);
    let known: Vec<&str> = own.chain(names).collect();
    Err(ConfigError::unknown(name, &known))
}
