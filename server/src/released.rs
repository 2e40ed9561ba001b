//! What only callers of released versions need: their views of [`ServerSettings`], and the
//! functions that take them.

pub(crate) mod record;

use crate::host::serve::{self as host, ServeError};
use crate::security::passwords::Passwords;
use crate::settings::values::ModelUrl;
use crate::settings::{Given, ServerSettings, SettingsError};
use flotilla_replica::{CacheOverrides, Config, Consistency};
use flotilla_types::{ClusterId, Duration, NodeId};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use tokio::sync::watch;

/// Declares [`Settings`] with these fields of [`ServerSettings`], and the conversions between the
/// two.
macro_rules! released_settings {
    ($($(#[$doc:meta])* pub $field:ident: $type:ty,)*) => {
        /// What a server needs to start.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct Settings {
            $($(#[$doc])* pub $field: $type,)*
        }

        fn split(all: ServerSettings) -> AllSettings {
            let empty = ServerSettings::empty();
            let rest = ServerSettings { $($field: empty.$field,)* cache: empty.cache, ..all };
            let released = Settings { $($field: all.$field,)* };
            AllSettings { released, added: AddedSettings { rest }, cache: all.cache }
        }

        fn join(all: AllSettings) -> ServerSettings {
            ServerSettings { $($field: all.released.$field,)* cache: all.cache, ..all.added.rest }
        }
    };
}

released_settings! {
    pub cluster: ClusterId,
    pub node: NodeId,
    pub dir: PathBuf,
    /// The address for Redis clients.
    pub listen: SocketAddr,
    /// Where each server listens for the others, n1 first. Of a server in `names`, only the port
    /// counts.
    pub servers: Vec<SocketAddr>,
    pub reads: Consistency,
    /// How long a request waits, for example during an election.
    pub request_timeout: Duration,
    pub core: Config,
    pub maxclients: u64,
    /// The memory limit of all clients together, in bytes.
    pub maxmemory_clients: u64,
    /// The model service, or `None` for a model in a thread of the server.
    pub model_url: Option<ModelUrl>,
    /// The servers that are listed by a host name.
    pub names: BTreeMap<NodeId, String>,
    /// The address to listen on for other servers, if it is not this server's own in `servers`.
    pub peer_listen: Option<SocketAddr>,
    pub bootstrap: bool,
    /// The address for metrics and probes.
    pub http: Option<SocketAddr>,
    pub logs_json: bool,
    pub passwords: Passwords,
    pub tls_dir: Option<PathBuf>,
    /// Whether clients need TLS too, if there is a `tls_dir`.
    pub tls_clients: bool,
    /// The size of the flight recording, in bytes. `None` without the flight recorder.
    pub record_size: Option<u64>,
}

/// All settings of a server. It dereferences to the released ones.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AllSettings {
    pub released: Settings,
    pub added: AddedSettings,
    pub cache: CacheOverrides,
}

/// The settings that [`Settings`] lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AddedSettings {
    /// The fields that [`AllSettings`] has elsewhere are empty here.
    rest: ServerSettings,
}

/// The added settings get their defaults.
impl From<Settings> for AllSettings {
    fn from(released: Settings) -> AllSettings {
        AllSettings {
            released,
            ..split(ServerSettings::empty())
        }
    }
}

impl Deref for AllSettings {
    type Target = Settings;

    fn deref(&self) -> &Settings {
        &self.released
    }
}

impl Settings {
    /// Formats the settings that every server needs, as a file.
    #[must_use]
    pub fn to_toml(&self) -> String {
        join(self.clone().into()).to_toml()
    }
}

impl Given {
    /// Checks all settings.
    pub fn all_settings(self) -> Result<AllSettings, SettingsError> {
        self.check().map(split)
    }

    /// Checks all settings, and returns the released part of [`Given::all_settings`].
    pub fn settings(self) -> Result<Settings, SettingsError> {
        Ok(self.all_settings()?.released)
    }
}

/// See [`Config::for_servers`].
#[must_use]
pub fn core_defaults() -> Config {
    Config::for_servers()
}

/// [`Config::tables`] without `model`.
pub fn core_tables(config: &mut Config) -> [(&'static str, &mut dyn flotilla_types::Settings); 7] {
    let [tables @ .., _] = config.tables();
    tables
}

/// Prepares the directory of a new server in a new cluster.
///
/// # Errors
/// The directory is not empty, or the disk fails.
pub fn init(settings: &Settings) -> Result<(), ServeError> {
    host::init(&join(settings.clone().into()))
}

/// Like [`serve_with`], with the defaults of the settings that [`Settings`] lacks.
///
/// # Errors
/// The server can't start or continue.
pub fn serve(
    settings: &Settings,
    record: Option<&Path>,
    stop: &watch::Receiver<bool>,
) -> Result<(), ServeError> {
    serve_with(&settings.clone().into(), record, stop)
}

/// Runs the server until `stop` becomes true.
///
/// # Errors
/// The server can't start or continue.
pub fn serve_with(
    settings: &AllSettings,
    record: Option<&Path>,
    stop: &watch::Receiver<bool>,
) -> Result<(), ServeError> {
    host::serve(&join(settings.clone()), record, stop)
}

#[cfg(test)]
mod tests {
    use super::{AllSettings, Given, join};

    #[test]
    fn a_view_keeps_all_settings_and_what_its_caller_changes() {
        let mut given = Given::default();
        let file = "cluster = '00000000000000ff'\nnode = 1\ndir = 'n1'\nlisten = ':1'\nservers = ':2'\nsentinel.name = 'mine'";
        given.parse("n1.toml", file).expect("it is TOML");
        let mut expected = given.clone().check().expect("it is valid");
        let mut all = given.all_settings().expect("it is valid");
        all.released.maxclients = 7;
        expected.maxclients = 7;
        assert_eq!(join(all.clone()), expected);

        (expected.master_name, expected.cache) = ("flotilla".into(), Default::default());
        assert_eq!(join(AllSettings::from(all.released)), expected);
    }
}
