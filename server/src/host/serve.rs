//! Starts one server, and starts it again if the cluster continues without its incarnation. An
//! incarnation is a server's identity until it loses data.

use super::admin::Admin;
use super::bootstrap::is_new_cluster;
use super::data_dir;
use super::eviction_model::ModelThread;
use super::instrumented_replica::InstrumentedReplica;
use super::ports::Port;
use crate::clients::budget::Budget;
use crate::clients::connected_client::ConnectedClient;
use crate::clients::listener::{self, Listener};
use crate::clients::registry::{ClientPort, Registry};
use crate::cluster::announce::SentinelReport;
use crate::cluster::heartbeat_relay::HeartbeatRelay;
use crate::cluster::network::Network;
use crate::disk::DiskThreads;
use crate::flight_recorder::FlightRecorder;
use crate::host::{End, Host, Threads};
use crate::inbox::{Event, Inbox, inbox};
use crate::observability::http::Probes;
use crate::record::{QueuedRecorder, Recorder, Start};
use crate::security::renewal::Renewal;
use crate::security::tls::Tls;
use crate::settings::ServerSettings;
use crate::settings::limits::reserve_for_scripts;
use crate::settings::warnings::warnings;
use crate::system::accept;
use crate::system::clock::Clock;
use crate::system::files::has_data;
use flotilla_cache::HashSecret;
use flotilla_client::{Connections, ConnectionsConfig};
use flotilla_raft::EventLevel;
use flotilla_replica::monitoring::{Alert, Monitor};
use flotilla_replica::{Config, Founders, Replica, RollCall, StartError};
use flotilla_storage::{Directory, DirectoryError, DiskError, DiskOp, Identity, RecoveryError};
use flotilla_types::{ClusterId, Incarnation, Index, Level, NodeId, Rng};
use std::io;
use std::net::SocketAddr;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;
use tokio::sync::{oneshot, watch};
use tracing::{info, warn};

#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    #[error(
        "can't listen on {address}: {error}. Choose another address for `{setting}`, or stop the program that uses it"
    )]
    Listen {
        setting: &'static str,
        address: SocketAddr,
        error: io::Error,
    },
    #[error("{0}")]
    Directory(#[from] DirectoryError),
    #[error("{0}")]
    Disk(#[from] DiskError),
    #[error("{0}")]
    Start(StartError),
    #[error("{0}")]
    Recovery(RecoveryError),
    #[error("{} already contains data. `init` is only for the servers of a new cluster: start this \
         one with `flotilla serve`", .path.display())]
    NotEmpty { path: PathBuf },
    #[error("`servers` lists {given}, but {} belongs to a cluster of {found}. List all of them, n1 \
         first, including those that were removed", .path.display())]
    OtherCount {
        path: PathBuf,
        found: String,
        given: usize,
    },
    #[error("can't record to {}: {error}", .path.display())]
    Record { path: PathBuf, error: io::Error },
    #[error("{} already exists: remove it, or record to another file", .path.display())]
    Recorded { path: PathBuf },
    #[error("the server stopped: {0}")]
    Stopped(String),
    #[error("{0}")]
    System(#[from] io::Error),
    #[error("{0}")]
    Tls(String),
}

/// Prepares the directory of a new server in a new cluster: it has never voted and lost nothing. An
/// empty directory alone does not show that. At its start, a [`RollCall`] checks this claim.
///
/// # Errors
/// The directory is not empty, or the disk fails.
pub(crate) fn init(settings: &ServerSettings) -> Result<(), ServeError> {
    init_directory(settings, &mut data_dir::open_empty(settings)?)
        .map_err(|error| in_directory(error, settings))
}

/// Adds the directory to a disk error, because the core names only the file.
fn in_directory(error: ServeError, settings: &ServerSettings) -> ServeError {
    match error {
        ServeError::Disk(error) => {
            ServeError::Stopped(format!("{error}, in {}", settings.dir.display()))
        }
        other => other,
    }
}

fn init_directory(settings: &ServerSettings, disk: &mut Directory) -> Result<(), ServeError> {
    data_dir::set_founders(disk, settings.servers.len() as u32)?;
    let identity = Identity {
        cluster: settings.cluster,
        node: settings.node,
        incarnation: Incarnation::FIRST,
    };
    let recovered = flotilla_storage::recover(disk, identity, &settings.core.storage);
    let mut log = recovered.map_err(ServeError::Recovery)?.wal;
    // The header of the first segment names the incarnation.
    Ok(execute(&log.append(&[]), disk)?)
}

fn execute(ops: &[DiskOp], disk: &mut Directory) -> Result<(), DiskError> {
    ops.iter().try_for_each(|op| op.execute(disk))
}

/// Runs the server until `stop` becomes true.
///
/// # Errors
/// The server can't start or continue.
pub(crate) fn serve(
    settings: &ServerSettings,
    record: Option<&Path>,
    stop: &watch::Receiver<bool>,
) -> Result<(), ServeError> {
    Port::all(settings)?;
    reserve_for_scripts()?;
    for warning in warnings(settings) {
        warn!(event = "configuration-warning", "{warning}");
    }
    serve_in_directory(settings, record, stop).map_err(|error| in_directory(error, settings))
}

/// Runs `task` in a new runtime, and then ends all of that runtime's tasks and connections. It does
/// not wait for name lookups, which may take long.
fn in_runtime<T>(task: impl Future<Output = Result<T, ServeError>>) -> Result<T, ServeError> {
    let runtime = crate::runtime()?;
    let result = runtime.block_on(task);
    runtime.shutdown_background();
    result
}

fn serve_in_directory(
    settings: &ServerSettings,
    mut record: Option<&Path>,
    stop: &watch::Receiver<bool>,
) -> Result<(), ServeError> {
    let tls = settings.open_tls().map_err(ServeError::Tls)?;
    if let Some(Err(why)) = tls.as_ref().map(|tls| tls.serves_own_name()) {
        warn!(event = "certificate-mismatch", "{why}");
    }
    let renewal = Renewal::start(tls.clone(), settings.passwords.clone())?;

    let mut disk = Directory::open(&settings.dir)?;
    data_dir::make_private(&settings.dir);
    if settings.bootstrap && !has_data(&settings.dir) {
        match in_runtime(bootstrap(settings, tls.clone(), stop.clone()))? {
            None => return Ok(()),
            Some(true) => {
                info!(
                    node = %settings.node, cluster = %settings.cluster, event = "bootstrapping",
                    "bootstrapping a new cluster: no server in `servers` has data"
                );
                init_directory(settings, &mut disk)?;
            }
            Some(false) => info!(
                node = %settings.node, event = "joining",
                "joining the existing cluster"
            ),
        }
    }

    // The alerts outlive each replica, so that the end of one is logged even if a restart ends it.
    let mut logged_alerts = Vec::new();
    loop {
        let founders = data_dir::founders(settings, &mut disk)?;
        let end;
        (end, disk) = in_runtime(run(
            settings,
            (disk, founders),
            tls.clone(),
            renewal.clone(),
            record.take(),
            &mut logged_alerts,
            stop.clone(),
        ))?;
        match end {
            End::ShutDown => return Ok(()),
            End::Failed(why) => return Err(ServeError::Stopped(why)),
            End::Superseded(by) => {
                warn!(
                    node = %settings.node, event = "restarting",
                    "restarting as a new incarnation"
                );
                execute(&flotilla_storage::supersede(by), &mut disk)?;
            }
            End::OtherFounders(count) => data_dir::set_founders(&mut disk, count)?,
            End::ClusterExists(peer) => {
                info!(
                    node = %settings.node, %peer, event = "joining",
                    "joining the existing cluster: a peer has data, so the cluster is not new"
                );
                data_dir::remove_unused_log(&mut disk)?;
            }
        }
        drop(disk);
        disk = Directory::open(&settings.dir)?;
    }
}

/// Asks the other servers whether the cluster is new. `None` if the server is stopped first.
async fn bootstrap(
    settings: &ServerSettings,
    tls: Option<Arc<Tls>>,
    mut stop: watch::Receiver<bool>,
) -> Result<Option<bool>, ServeError> {
    let (inbox, mut events) = inbox();
    let (network, probes) = connect(settings, tls, &inbox)?;
    network
        .admission
        .start_at(settings.core.level, network.tls.is_some());
    tokio::select! {
      is_new = is_new_cluster(settings, &network, probes, &mut events) => Ok(Some(is_new)),
      Ok(_) = stop.wait_for(|stop| *stop) => Ok(None),
    }
}

/// Opens the ports for other servers and for monitoring.
fn connect(
    settings: &ServerSettings,
    tls: Option<Arc<Tls>>,
    inbox: &Inbox,
) -> Result<(Arc<Network>, Option<Probes>), ServeError> {
    let peers = Port::for_servers(settings).listen()?;
    let probes = match Port::for_monitoring(settings) {
        Some(port) => Some(Probes::start(port.listen()?, inbox.clone())?),
        None => None,
    };
    Ok((Network::start(settings, tls, peers, inbox), probes))
}

fn listen(port: Port, only_sentinel: bool) -> Result<Listener, ServeError> {
    let address = port.address;
    Ok((
        port.listen()?,
        ClientPort {
            address,
            only_sentinel,
        },
    ))
}

/// Opens the ports, starts the replica and the threads, and runs the main loop until it ends.
async fn run(
    settings: &ServerSettings,
    (disk, founders): (Directory, u32),
    tls: Option<Arc<Tls>>,
    renewal: Renewal,
    record: Option<&Path>,
    logged_alerts: &mut Vec<Alert>,
    mut stop: watch::Receiver<bool>,
) -> Result<(End, Directory), ServeError> {
    let (inbox, events) = inbox();
    let (network, probes) = connect(settings, tls.clone(), &inbox)?;
    let clients = listen(Port::for_clients(settings), false)?;
    let sentinel = Port::for_sentinel(settings).map(|port| listen(port, true));
    let sentinel = sentinel.transpose()?;

    let clock = Clock::start();
    let mut start = start(settings, founders, clock);
    let recorder = match record {
        None => None,
        Some(path) => {
            start.add_files(&disk)?;
            let recorder =
                Recorder::create(path, &start, &settings.cache).and_then(QueuedRecorder::start);
            let path = path.into();
            Some(recorder.map_err(|error| match error.kind() {
                io::ErrorKind::AlreadyExists => ServeError::Recorded { path },
                _ => ServeError::Record { path, error },
            })?)
        }
    };
    let flight_recorder = settings
        .record_size
        .map(|size| FlightRecorder::open(&start, &settings.cache, &disk, size, clock))
        .transpose();
    let flight_recorder = flight_recorder.map_err(|error| ServeError::Record {
        path: settings.dir.clone(),
        error,
    })?;
    let replica = InstrumentedReplica::start(
        &start,
        &settings.cache,
        &disk,
        clock,
        recorder,
        flight_recorder,
    );
    let replica = replica.map_err(ServeError::Start)?;
    let level = starting_level(settings, replica.replica());
    network.admission.start_at(level, network.tls.is_some());
    network.follow_level(replica.replica());
    announce_raise(replica.replica());
    let connections = connections(settings);

    let disk = DiskThreads::start(disk, &inbox, settings.core.storage.segment_bytes)?;

    let servers = settings.servers.len();
    let registry = Registry::new(
        settings.listen,
        accept::room_for_clients(settings.maxclients, servers),
        settings.reads,
        Budget::new(settings.maxmemory_clients as usize),
        settings.passwords.clone(),
        inbox.clone(),
    );
    registry.set_timeouts(settings.timeouts);
    let accept = listener::accept(
        settings.node,
        clients,
        sentinel,
        if settings.tls_clients { tls } else { None },
        Arc::clone(&registry),
    );
    let (admits_clients, admitted) = oneshot::channel();
    tokio::spawn(async move {
        if admitted.await.is_ok() {
            accept.await;
        }
    });
    let interval = settings.core.raft.heartbeat_interval;
    let threads = Threads {
        model: ModelThread::start(settings.model_url.clone(), inbox.clone())?,
        relay: HeartbeatRelay::start(Arc::clone(&network), clock, interval)?,
        probes,
    };
    let monitor = Monitor::new(replica.replica(), clock.now());
    let mut admin = Admin::new(settings, network, inbox.clone(), founders, monitor, renewal)?;
    let roll_call = RollCall::begin(
        replica.replica(),
        Founders::new(founders),
        settings.nodes(),
        clock.now(),
    );
    admin.wait_for(roll_call, admits_clients);
    admin.logged_alerts.append(logged_alerts);
    admin.observe(replica.replica(), clock.now());
    tokio::spawn(async move {
        // An error means that no request to stop can come any more.
        if stop.wait_for(|stop| *stop).await.is_ok() {
            inbox.send(Event::ShutDown);
        }
    });
    info!(
        event = "listening",
        "{} of cluster {} serves Redis clients on {}",
        settings.node,
        settings.cluster,
        settings.listen
    );
    if let Some(address) = settings.sentinel_listen {
        info!(
            event = "sentinel-listening",
            "{} is a Sentinel on {address}", settings.node
        );
    }
    let host = Host::new(
        settings.cluster,
        replica,
        clock,
        (disk, threads),
        (connections, SentinelReport::new(settings)),
        registry,
        admin,
    );
    // Run the loop as a task, which runs right after the task that wakes it. The runtime's own
    // future would wait until the sockets are polled again.
    let ended = tokio::spawn(host.run(events)).await;
    let (end, disk, alerts) = ended.unwrap_or_else(|failed| resume_unwind(failed.into_panic()));
    *logged_alerts = alerts;
    Ok((end, disk.close()))
}

/// Returns the level in the server's log, or the one in its settings if it has no entries.
fn starting_level(settings: &ServerSettings, replica: &Replica) -> Level {
    let is_new = replica.raft().log().last().index == Index::ZERO;
    if is_new {
        settings.core.level
    } else {
        replica.level_in_log()
    }
}

/// Warns if the server's data is below the oldest level, so that its cluster will raise itself.
fn announce_raise(replica: &Replica) {
    let level = replica.level_in_log();
    if replica.raft().log().last().index > Index::ZERO && level < Level::OLDEST {
        warn!(
            feature_level = level.number(),
            event = "level-raise-pending",
            "the data is at feature level {level}. Once a majority runs this release, the cluster \
             raises itself to level {oldest}. This can't be undone: releases without level \
             {oldest} can't use the data afterward",
            oldest = Level::OLDEST
        );
    }
}

/// Collects the parameters with which the replica starts.
pub(crate) fn start(settings: &ServerSettings, founders: u32, clock: Clock) -> Start {
    let ServerSettings { cluster, node, .. } = *settings;
    Start {
        listed: settings.nodes().collect(),
        ..start_as(cluster, node, &settings.core, founders, clock)
    }
}

/// Like [`start`], for a server whose configuration file is not at hand.
pub(crate) fn start_as(
    cluster: ClusterId,
    node: NodeId,
    config: &Config,
    founders: u32,
    clock: Clock,
) -> Start {
    // This incarnation is used only if the disk is empty or lacks data. Then it must be higher than
    // all earlier ones. If the clock was set back, the cluster says so.
    let since_1970 = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    let incarnation = Incarnation(since_1970.as_millis() as u64);

    Start {
        config: Config {
            hash_secret: HashSecret([crate::random(), crate::random()]),
            ..config.clone()
        },
        cluster,
        node,
        incarnation: incarnation.max(Incarnation(Incarnation::FIRST.0 + 1)),
        voters: Founders::new(founders).voters(),
        seed: crate::random(),
        at: clock.now(),
        events: if tracing::enabled!(tracing::Level::TRACE) {
            EventLevel::All
        } else {
            EventLevel::Rare
        },
        files: Default::default(),
        listed: Vec::new(),
    }
}

fn connections(settings: &ServerSettings) -> Connections<ConnectedClient> {
    let servers = settings.servers.len() as u32;
    let limits = settings.core.cache.clone();
    let config = ConnectionsConfig {
        reads: settings.reads,
        request_timeout: settings.request_timeout,
        master_name: settings.master_name.clone(),
        has_reliable_links: true,
        has_tracking: true,
        ..ConnectionsConfig::new(settings.node, servers, limits)
    };
    Connections::new(&config, Rng::new(crate::random()))
}
