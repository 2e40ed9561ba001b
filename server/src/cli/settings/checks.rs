//! Turns the texts of settings into values, and checks them.

use super::addresses::{Address, listening, own_place};
use super::units::{self, bytes};
use super::{Given, OWN, Settings, SettingsError, core_defaults, redis_names};
use crate::host::folder;
use crate::security::passwords::{Accepted, Passwords, Right};
use flotilla_client::ConnectionsConfig;
use flotilla_replica::{Config, Consistency};
use flotilla_types::{ClusterId, ConfigError, Duration, Level, NodeId};
use std::fs;
use std::path::{Path, PathBuf};

impl Given {
    /// Checks all settings, and returns the released part of [`Given::all_settings`].
    pub fn settings(self) -> Result<Settings, SettingsError> {
        Ok(self.all_settings()?.released)
    }

    pub(super) fn released(mut self) -> Result<Settings, SettingsError> {
        for (name, (_, source)) in &self.texts {
            if let Some(advice) = redis_names::advice(name) {
                return Err(SettingsError::new(source, advice));
            }
        }
        let servers_source = self
            .texts
            .get("servers")
            .map(|(_, source)| source.clone())
            .unwrap_or_default();
        let addresses = self.required(
            "servers",
            "for example 127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103",
            Address::list,
        )?;
        let node = self.node(&addresses)?;
        let cluster = self.required("cluster", &cluster_format(), |text| {
            parse_cluster(text).ok_or_else(cluster_format)
        })?;
        let dir = self.dir()?;
        let (passwords, tls_dir) = (
            self.passwords()?,
            self.optional("tls.dir", None, |text| path(text).map(Some))?,
        );
        let (tls_clients, is_open) = (
            self.optional("tls.clients", true, switch)?,
            self.optional("open_to_anyone", false, switch)?,
        );
        let (servers_are_safe, clients_are_safe) = (
            is_open || tls_dir.is_some(),
            is_open || (tls_dir.is_some() && tls_clients && passwords.are_set()),
        );
        let listen = self.required("listen", "for example 127.0.0.1:7001", |text| {
            listening(text, clients_are_safe)
        })?;
        let http = self.optional("http", None, |text| {
            listening(text, is_open || (servers_are_safe && passwords.are_set())).map(Some)
        })?;
        let peer_listen = self.optional("peer_listen", None, |text| {
            listening(text, servers_are_safe).map(Some)
        })?;
        if peer_listen.is_none() {
            let own = &addresses[node.0 as usize - 1];
            listening(&own.socket.to_string(), servers_are_safe).map_err(|accepted| {
                SettingsError::new(
                    &servers_source,
                    ConfigError::unread(
                        &format!("{node}'s address in `servers`"),
                        &own.to_string(),
                        accepted,
                    ),
                )
            })?;
        }
        let bootstrap = self.optional("bootstrap", false, switch)?;
        let logs_json = self.optional("log_format", false, |text| {
            match &*text.to_ascii_lowercase() {
                "text" => Ok(false),
                "json" => Ok(true),
                _ => Err("text or json".into()),
            }
        })?;
        let reads = self.optional("reads", Consistency::Quorum, |text| {
            match &*text.to_ascii_lowercase() {
                "quorum" => Ok(Consistency::Quorum),
                "lease" => Ok(Consistency::Lease),
                "stale" => Ok(Consistency::Stale),
                _ => Err("quorum, lease or stale".into()),
            }
        })?;
        // Below the 5 s after which redis-py gives up, and may send the command again.
        let request_timeout = self.optional(
            "request_timeout",
            ConnectionsConfig::REQUEST_TIMEOUT,
            |text| {
                let given = units::duration(text)
                    .parse()
                    .map_err(|_| Duration::FORMAT.to_owned())?;
                let accepted = Duration::millis(10)..=Duration::secs(3_600);
                let fits = accepted.contains(&given).then_some(given);
                fits.ok_or_else(|| "between 10ms and 3600s".into())
            },
        )?;
        let level = self.optional("level", Level::NEWEST, |text| {
            let level = text.parse().ok().and_then(Level::new);
            level.ok_or_else(|| format!("between 1 and {}", Level::NEWEST))
        })?;
        let maxclients = self.optional("maxclients", 10_000, |text| {
            text.parse()
                .ok()
                .filter(|clients| (1..=1_000_000).contains(clients))
                .ok_or_else(|| "between 1 and 1000000".into())
        })?;
        let maxmemory_clients = self.optional("maxmemory-clients", 512 << 20, |text| {
            bytes(text)
                .filter(|bytes| *bytes >= 1 << 20)
                .ok_or_else(|| "at least 1mb, as bytes or with kb, mb or gb".into())
        })?;
        let model_url = self.optional("model.url", None, |text| text.parse().map(Some))?;
        let record_size = self.optional("record_size", None, |text| match bytes(text) {
            Some(0) => Ok(None),
            size @ Some(crate::operators::recorder::MIN_SIZE..) => Ok(size),
            _ => Err("0, or at least 16mb, as bytes or with kb, mb or gb".into()),
        })?;
        Ok(Settings {
            cluster,
            record_size,
            maxclients,
            maxmemory_clients,
            model_url,
            node,
            dir,
            listen,
            servers: addresses.iter().map(|address| address.socket).collect(),
            names: (1..)
                .map(NodeId)
                .zip(addresses)
                .filter_map(|(node, address)| Some((node, address.name?)))
                .collect(),
            peer_listen,
            bootstrap,
            http,
            logs_json,
            passwords,
            tls_dir,
            tls_clients,
            reads,
            request_timeout,
            core: self.core(level)?,
        })
    }

    fn node(&mut self, addresses: &[Address]) -> Result<NodeId, SettingsError> {
        if !self.texts.contains_key("node") {
            return own_place(addresses).map_err(|why| {
                SettingsError::new(
                    "settings",
                    format_args!("`node` is missing, and {why}: give this server's number"),
                )
            });
        }
        let most = addresses.len() as u32;
        self.required("node", "", |text| {
            let number = text
                .trim_start_matches('n')
                .parse()
                .ok()
                .filter(|node| (1..=most).contains(node));
            number
                .map(NodeId)
                .ok_or_else(|| format!("between 1 and {most}, because `servers` lists {most}"))
        })
    }

    /// A relative folder follows the working directory. If a file names it, its data may lie beside that file instead.
    fn dir(&mut self) -> Result<PathBuf, SettingsError> {
        let source = self.texts.get("dir").map(|(_, source)| source.clone());
        let dir = self.required("dir", "the folder for the server's data", path)?;
        let Some((file, folder)) = self
            .file_folder
            .as_ref()
            .filter(|(file, _)| Some(file) == source.as_ref() && dir.is_relative())
        else {
            return Ok(dir);
        };
        // The path may lead through the file's folder, as that of `flotilla dev` does.
        let mut ends = (0..dir.iter().count()).map(|skipped| {
            (
                dir.iter().take(skipped).collect::<PathBuf>(),
                dir.iter().skip(skipped).collect::<PathBuf>(),
            )
        });
        let whole = fs::canonicalize(folder.join(".")).unwrap_or_default();
        let beside = ends.find_map(|(start, end)| {
            Some(folder.join(end))
                .filter(|beside| whole.ends_with(start) && folder::has_data(beside))
        });
        match beside {
            Some(beside) if !folder::has_data(&dir) => Ok(beside),
            Some(beside) if fs::canonicalize(&beside).ok() != fs::canonicalize(&dir).ok() => {
                let [here, beside] = [dir, beside].map(|dir| fs::canonicalize(&dir).unwrap_or(dir));
                Err(SettingsError::new(
                    file,
                    format_args!(
                        "`dir` is relative, and both {} and {} have data: write the whole path of the right one",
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

    /// `accepted` says what the setting looks like, for the case that it is missing.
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
        match self.texts.contains_key(name) {
            true => self.required(name, "", read),
            false => Ok(default),
        }
    }

    /// Everything that is left belongs to the core.
    fn core(self, level: Level) -> Result<Config, SettingsError> {
        let mut config = Config {
            level,
            ..core_defaults()
        };
        for (name, (text, source)) in &self.texts {
            set_core(&mut config, name, text).map_err(|error| SettingsError::new(source, error))?;
        }
        // A rule for two settings may fail although only the other one was given.
        let source = |error: &ConfigError| match self.texts.get(&error.field) {
            Some((_, source)) => source.clone(),
            None => "settings".into(),
        };
        let valid = config.validate();
        valid.map_err(|error| SettingsError::new(source(&error), error))?;
        if !self.texts.contains_key("cache.capacity_bytes") {
            // Its default must not be the lower limit.
            config.cache.capacity_bytes = config
                .cache
                .maxmemory
                .clamp(config.cache.capacity_bytes, 1 << 40);
        }
        Ok(config)
    }
}

pub(crate) fn set_core(config: &mut Config, name: &str, text: &str) -> Result<(), ConfigError> {
    let tables = config.tables();
    let (table, field) = name.split_once('.').unwrap_or((name, ""));
    let names: Vec<&str> = tables.iter().map(|(name, _)| *name).collect();
    for (known, settings) in tables {
        if known == table && !field.is_empty() {
            return settings
                .set(field, text)
                .map_err(|error| error.within(table));
        }
    }
    let own = OWN.iter().map(|(name, _)| *name);
    let known: Vec<&str> = own.chain(names).collect();
    Err(ConfigError::unknown(name, &known))
}

fn switch(text: &str) -> Result<bool, String> {
    match &*text.to_ascii_lowercase() {
        "true" | "yes" | "on" | "1" => Ok(true),
        "false" | "no" | "off" | "0" => Ok(false),
        _ => Err("true or false".into()),
    }
}

/// No shell has replaced `~` in a file, or behind `=`.
fn path(text: &str) -> Result<PathBuf, String> {
    match (Path::new(text).strip_prefix("~"), std::env::home_dir()) {
        _ if text.is_empty() => Err("a path".into()),
        (Ok(rest), Some(home)) => Ok(home.join(rest)),
        (Ok(_), None) => Err("a path without ~, because HOME is not set".into()),
        (Err(_), _) => Ok(text.into()),
    }
}

fn parse_cluster(text: &str) -> Option<ClusterId> {
    let digits = text.len() == 16 && text.bytes().all(|b| b.is_ascii_hexdigit());
    let number = u64::from_str_radix(text, 16).ok().filter(|_| digits);
    number.map(ClusterId)
}

/// Suggests a new id, because a new cluster needs one that no other has.
fn cluster_format() -> String {
    let new = ClusterId(crate::random());
    format!(
        "16 hexadecimal digits, the same for all servers of the cluster. For a new cluster: {new}"
    )
}
