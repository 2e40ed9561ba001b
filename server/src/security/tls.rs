//! Connections with or without TLS. The files in `tls.dir` are read again when they change.

use crate::clients::registry::lock;
use std::error::Error;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use std::{fs, io};
use tokio::io::{AsyncRead, AsyncWrite, split};
use tokio::net::TcpStream;
use tokio_rustls::rustls::crypto::{CryptoProvider, ring};
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::{
    ClientConfig, ConfigBuilder, RootCertStore, ServerConfig, WantsVerifier,
};
use tokio_rustls::{TlsAcceptor, TlsConnector};
use tracing::{info, warn};

/// As Kubernetes names them.
pub const AUTHORITY: &str = "ca.crt";
pub const CERTIFICATE: &str = "tls.crt";
pub const KEY: &str = "tls.key";

/// The files are compared at most this often.
const READ_PAUSE: Duration = Duration::from_millis(200);

/// The first byte of a handshake.
const HANDSHAKE: u8 = 0x16;

pub type Reader = Box<dyn AsyncRead + Send + Unpin>;
/// With TLS, bytes may wait until it is flushed.
pub type Writer = Box<dyn AsyncWrite + Send + Unpin>;

type Failure = Box<dyn Error + Send + Sync>;

pub struct Tls {
    dir: PathBuf,
    loaded: Mutex<Loaded>,
}

struct Loaded {
    at: Instant,
    files: [Vec<u8>; 3],
    configs: Configs,
}

#[derive(Clone)]
struct Configs {
    for_clients: Arc<ServerConfig>,
    /// Demands a certificate of the authority.
    for_servers: Arc<ServerConfig>,
    to_servers: Arc<ClientConfig>,
}

/// Who connects.
#[derive(Clone, Copy, Debug)]
pub enum Caller {
    Client,
    Server,
}

fn read(dir: &Path, name: &str) -> Result<Vec<u8>, String> {
    let path = dir.join(name);
    let bytes = fs::read(&path).map_err(|error| {
        format!(
            "{}: {error}. `flotilla certs` makes this file",
            path.display()
        )
    })?;
    Ok(bytes
        .strip_prefix("\u{feff}".as_bytes())
        .unwrap_or(&bytes)
        .into())
}

fn read_all(dir: &Path) -> Result<[Vec<u8>; 3], String> {
    Ok([
        read(dir, AUTHORITY)?,
        read(dir, CERTIFICATE)?,
        read(dir, KEY)?,
    ])
}

fn certificates(name: &str, pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, Failure> {
    let all = CertificateDer::pem_slice_iter(pem)
        .collect::<Result<Vec<_>, _>>()
        .ok();
    Ok(all.filter(|all| !all.is_empty()).ok_or(format!(
        "{name} has no certificate in PEM, which begins with -----BEGIN CERTIFICATE-----"
    ))?)
}

fn roots(pem: &[u8]) -> Result<Arc<RootCertStore>, Failure> {
    let mut roots = RootCertStore::empty();
    certificates(AUTHORITY, pem)?
        .into_iter()
        .try_for_each(|one| roots.add(one))?;
    Ok(Arc::new(roots))
}

#[allow(
    deprecated,
    reason = "ring has no post-quantum key exchange, but the other provider takes minutes to compile"
)]
fn provider() -> Arc<CryptoProvider> {
    ring::default_provider().into()
}

fn server() -> Result<ConfigBuilder<ServerConfig, WantsVerifier>, Failure> {
    Ok(ServerConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?)
}

pub fn client() -> Result<ConfigBuilder<ClientConfig, WantsVerifier>, Failure> {
    Ok(ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?)
}

impl Configs {
    fn new([authority, certificate, key]: &[Vec<u8>; 3]) -> Result<Configs, Failure> {
        let (roots, chain) = (roots(authority)?, certificates(CERTIFICATE, certificate)?);
        let key = PrivateKeyDer::from_pem_slice(key)
            .map_err(|_| format!("{KEY} has no private key in PEM without a passphrase"))?;
        let verifier =
            WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), provider()).build()?;
        let now = UnixTime::now();
        verifier
            .verify_client_cert(&chain[0], &chain[1..], now)
            .map_err(|error| format!("the other servers would refuse {CERTIFICATE}: {error}"))?;
        let for_clients = server()?
            .with_no_client_auth()
            .with_single_cert(chain.clone(), key.clone_key());
        let for_clients =
            for_clients.map_err(|error| format!("{KEY} does not fit {CERTIFICATE}: {error}"))?;
        let for_servers = server()?
            .with_client_cert_verifier(verifier)
            .with_single_cert(chain.clone(), key.clone_key())?;
        let to_servers = client()?
            .with_root_certificates(roots)
            .with_client_auth_cert(chain, key)?;
        Ok(Configs {
            for_clients: for_clients.into(),
            for_servers: for_servers.into(),
            to_servers: to_servers.into(),
        })
    }
}

impl Tls {
    pub fn open(dir: &Path) -> Result<Tls, String> {
        let files = read_all(dir)?;
        let configs =
            Configs::new(&files).map_err(|error| format!("{}: {error}", dir.display()))?;
        Ok(Tls {
            dir: dir.into(),
            loaded: Mutex::new(Loaded {
                at: Instant::now(),
                files,
                configs,
            }),
        })
    }

    /// Files that don't fit each other may be half renewed, so the former ones stay in use.
    fn configs(&self) -> Configs {
        let mut loaded = lock(&self.loaded);
        if loaded.at.elapsed() >= READ_PAUSE {
            loaded.at = Instant::now();
            if let Ok(files) = read_all(&self.dir)
                && files != loaded.files
            {
                match Configs::new(&files) {
                    Ok(configs) => {
                        info!("uses the new certificates in {}", self.dir.display());
                        loaded.configs = configs;
                    }
                    Err(error) => warn!(
                        "keeps the former certificates: {}: {error}",
                        self.dir.display()
                    ),
                }
                loaded.files = files;
            }
        }
        loaded.configs.clone()
    }

    pub fn to_servers(&self) -> Arc<ClientConfig> {
        self.configs().to_servers
    }
}

/// For a Redis client, which needs only the authority's certificate.
pub fn of_client(dir: &Path) -> Result<Arc<ClientConfig>, Failure> {
    Ok(client()?
        .with_root_certificates(roots(&read(dir, AUTHORITY)?)?)
        .with_no_client_auth()
        .into())
}

fn plain(socket: TcpStream) -> (Reader, Writer) {
    let (reader, writer) = socket.into_split();
    (Box::new(reader), Box::new(writer))
}

fn halves(stream: impl AsyncRead + AsyncWrite + Send + 'static) -> (Reader, Writer) {
    let (reader, writer) = split(stream);
    (Box::new(reader), Box::new(writer))
}

/// Whether the other side has begun a handshake.
pub async fn is_offered(socket: &TcpStream) -> io::Result<bool> {
    let mut first = [HANDSHAKE];
    socket.peek(&mut first).await?;
    Ok(first == [HANDSHAKE])
}

pub async fn accept(
    socket: TcpStream,
    tls: Option<&Tls>,
    caller: Caller,
) -> io::Result<(Reader, Writer)> {
    // Requests and frames are small and urgent.
    socket.set_nodelay(true)?;
    let config = match (tls, caller) {
        (None, _) => return Ok(plain(socket)),
        (Some(tls), Caller::Client) => tls.configs().for_clients,
        (Some(tls), Caller::Server) => tls.configs().for_servers,
    };
    Ok(halves(TlsAcceptor::from(config).accept(socket).await?))
}

/// `address` is a host and a port. A name is looked up each time, and the certificate must have it.
pub async fn connect(
    address: &str,
    tls: Option<Arc<ClientConfig>>,
) -> io::Result<(Reader, Writer)> {
    let socket = TcpStream::connect(address).await?;
    socket.set_nodelay(true)?;
    let Some(config) = tls else {
        return Ok(plain(socket));
    };
    let host = address
        .rsplit_once(':')
        .map_or(address, |(host, _)| host)
        .trim_matches(['[', ']']);
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    Ok(halves(
        TlsConnector::from(config).connect(name, socket).await?,
    ))
}
