//! Connections with or without TLS.

use super::credentials::{AUTHORITY, Credentials, Files, certificates, fault, read, roots};
use crate::format::date;
use crate::system::dns::{connect_to_any, host_of};
use crate::system::lock;
use std::error::Error;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncRead, AsyncWrite, join, split};
use tokio::net::{TcpStream, lookup_host};
use tokio_rustls::rustls::crypto::{CryptoProvider, ring};
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::{self, ClientConfig, ConfigBuilder, WantsVerifier};
use tokio_rustls::{TlsAcceptor, TlsConnector};
use tracing::info;

/// The first byte of a handshake.
const HANDSHAKE: u8 = 0x16;

pub type Reader = Box<dyn AsyncRead + Send + Unpin>;
/// The sending half of a connection. With TLS, bytes may stay buffered until it is flushed.
pub type Writer = Box<dyn AsyncWrite + Send + Unpin>;

pub type Failure = Box<dyn Error + Send + Sync>;

pub struct Tls {
    dir: PathBuf,
    /// The host name by which the other servers reach this one.
    host: String,
    in_use: Mutex<Arc<Credentials>>,
}

/// Who connects.
#[derive(Clone, Copy, Debug)]
pub enum Caller {
    Client,
    Server,
}

#[allow(
    deprecated,
    reason = "ring has no post-quantum key exchange, but the other provider takes minutes to compile"
)]
pub(super) fn provider() -> Arc<CryptoProvider> {
    ring::default_provider().into()
}

pub fn client() -> Result<ConfigBuilder<ClientConfig, WantsVerifier>, Failure> {
    Ok(ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?)
}

impl Tls {
    /// Loads the certificates in `dir`, for the server that its peers reach at `address`.
    pub fn open(dir: &Path, address: &str) -> Result<Arc<Tls>, String> {
        let files = Files::read(dir).map_err(|why| {
            format!("{why}. Copy it from the output directory of `flotilla certs`")
        })?;
        let credentials =
            Credentials::new(files).map_err(|why| format!("{}: {why}", dir.display()))?;
        Ok(Arc::new(Tls {
            dir: dir.into(),
            host: host_of(address).into(),
            in_use: Mutex::new(credentials.into()),
        }))
    }

    pub fn credentials(&self) -> Arc<Credentials> {
        Arc::clone(&lock(&self.in_use))
    }

    pub fn serves_own_name(&self) -> Result<(), String> {
        let served = self.credentials().serves(&self.host);
        served.map_err(|why| format!("{}: {why}", self.dir.display()))
    }

    /// Reloads the certificates. If they are half renewed or not valid yet, the former ones stay in
    /// use.
    pub fn reload(&self) -> Result<(), String> {
        let files = Files::read(&self.dir)?;
        let dir = self.dir.display();
        if files == self.credentials().files {
            return Ok(());
        }
        let new = Credentials::new(files).map_err(|why| format!("{dir}: {why}"))?;
        // Refuse a renewal that loses this server's name. A single server may never have had it.
        if self.serves_own_name().is_ok() {
            new.serves(&self.host)
                .map_err(|why| format!("{dir}: {why}"))?;
        }
        let end = date(new.end);
        *lock(&self.in_use) = new.into();
        info!(%dir, expires = end, event = "certificates-reloaded", "certificates reloaded");
        Ok(())
    }

    pub fn to_servers(&self) -> Arc<ClientConfig> {
        Arc::clone(&self.credentials().to_servers)
    }
}

/// A failed handshake, in words for an operator of this cluster.
#[derive(Debug, thiserror::Error)]
#[error("{}", fault(.0))]
struct Refusal(rustls::Error);

/// Returns why the other side's certificate was refused, if that is what ended a handshake.
pub fn refused_certificate(error: &io::Error) -> Option<&rustls::Error> {
    let Refusal(cause) = error.get_ref()?.downcast_ref()?;
    matches!(cause, rustls::Error::InvalidCertificate(_)).then_some(cause)
}

fn explained(error: io::Error) -> io::Error {
    match error.get_ref().and_then(|cause| cause.downcast_ref()) {
        Some(cause) => io::Error::new(error.kind(), Refusal(rustls::Error::clone(cause))),
        None => error,
    }
}

/// Returns the TLS configuration for a Redis client, which needs only the CA's certificate.
pub fn of_client(dir: &Path) -> Result<Arc<ClientConfig>, Failure> {
    Ok(client()?
        .with_root_certificates(roots(&certificates(AUTHORITY, &read(dir, AUTHORITY)?)?)?)
        .with_no_client_auth()
        .into())
}

/// Splits a socket into its halves, without TLS.
pub fn plain(socket: TcpStream) -> (Reader, Writer) {
    let (reader, writer) = socket.into_split();
    (Box::new(reader), Box::new(writer))
}

fn halves(stream: impl AsyncRead + AsyncWrite + Send + 'static) -> (Reader, Writer) {
    let (reader, writer) = split(stream);
    (Box::new(reader), Box::new(writer))
}

/// Tells whether the other side has begun a handshake.
pub async fn is_offered(socket: &TcpStream) -> io::Result<bool> {
    // A connection that closes without a byte leaves this value, and then fails in the handshake.
    let mut first = [HANDSHAKE];
    socket.peek(&mut first).await?;
    Ok(first == [HANDSHAKE])
}

pub async fn accept(
    (reader, writer): (Reader, Writer),
    tls: Option<&Tls>,
    caller: Caller,
) -> io::Result<(Reader, Writer)> {
    let config = match (tls, caller) {
        (None, _) => return Ok((reader, writer)),
        (Some(tls), Caller::Client) => Arc::clone(&tls.credentials().for_clients),
        (Some(tls), Caller::Server) => Arc::clone(&tls.credentials().for_servers),
    };
    Ok(halves(
        TlsAcceptor::from(config)
            .accept(join(reader, writer))
            .await
            .map_err(explained)?,
    ))
}

/// Connects to `address`, a host and a port, with TLS if that is given.
pub async fn connect(
    address: &str,
    tls: Option<Arc<ClientConfig>>,
) -> io::Result<(Reader, Writer)> {
    let found = Vec::from_iter(lookup_host(address).await?);
    begin(connect_to_any(&found).await?, address, tls).await
}

/// Performs the TLS handshake, if any, on a new connection. The certificate must name the host of
/// `address`.
pub async fn begin(
    socket: TcpStream,
    address: &str,
    tls: Option<Arc<ClientConfig>>,
) -> io::Result<(Reader, Writer)> {
    socket.set_nodelay(true)?;
    let Some(config) = tls else {
        return Ok(plain(socket));
    };
    let name = ServerName::try_from(host_of(address).to_owned()).map_err(io::Error::other)?;
    Ok(halves(
        TlsConnector::from(config)
            .connect(name, socket)
            .await
            .map_err(explained)?,
    ))
}
