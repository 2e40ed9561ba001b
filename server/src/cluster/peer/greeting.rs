//! How a connection begins: its version, the dialer's [`Hello`], and the proofs of a password.

use super::framing::{Damaged, decode_version, greeting};
use super::proof::{self, PROVEN};
use super::{Frame, HELLO_TIMEOUT, Hello, READABLE, Reader, Traffic, send_now};
use crate::cluster::network::Network;
use crate::cluster::older_releases::UPGRADE_STEP;
use crate::security::tls;
use flotilla_types::NodeId;
use std::io;
use tokio::io::AsyncWriteExt as _;
use tokio::time::timeout;

/// Why a server with a password ends a connection in a version without proofs.
pub(super) const UNPROVEN: &str = "it has not proved that it knows the password: it has none, or \
    runs a release before 0.11.0";

/// Returns the words in which every release refuses a newer version.
pub(super) fn too_old_for(version: u8) -> String {
    format!("is too old for version {version} of the protocol")
}

/// Begins a connection that this server has dialed, and returns its reader. It waits for the other
/// server only if the version has proofs.
pub(super) async fn begin(
    network: &Network,
    hello: Hello,
    version: u8,
    socket: tls::Reader,
    writer: &mut tls::Writer,
) -> io::Result<Reader> {
    let mut reader = Reader::new(socket, version);
    writer.write_all(&greeting(hello, version)).await?;
    writer.flush().await?;
    if version >= PROVEN {
        proof::as_dialer(hello, &network.admission.passwords, &mut reader, writer).await?;
    }
    Ok(reader)
}

/// Dials a connection that only sends messages, in a version that another one has agreed on.
pub(crate) async fn introduce(
    network: &Network,
    to: NodeId,
    version: u8,
) -> io::Result<tls::Writer> {
    let (socket, mut writer, _) = network.dial(to).await?;
    let hello = network.hello(to, Traffic::Messages);
    begin(network, hello, version, socket, &mut writer).await?;
    Ok(writer)
}

/// Why a connection is not accepted.
struct Refusal {
    /// The reason for this server's log.
    error: io::Error,
    /// What the dialer is told instead, if it must not learn the reason.
    told: Option<String>,
}

impl From<io::Error> for Refusal {
    fn from(error: io::Error) -> Refusal {
        Refusal { error, told: None }
    }
}

impl Refusal {
    fn unproven(why: String) -> Refusal {
        Refusal {
            error: io::Error::other(why),
            told: Some(proof::REFUSAL.into()),
        }
    }
}

/// Waits for a dialer's greeting and its proof. If it is refused, it is told so.
pub(super) async fn accept(
    network: &Network,
    reader: &mut Reader,
    writer: &mut tls::Writer,
) -> io::Result<Hello> {
    let Refusal { error, told } =
        match timeout(HELLO_TIMEOUT, check(network, reader, writer)).await? {
            Ok(hello) => return Ok(hello),
            Err(refusal) => refusal,
        };
    if !Damaged::is_cause_of(&error) {
        let refusal = Frame::Refused(told.unwrap_or_else(|| error.to_string()));
        // The other server may have disconnected already.
        let _ = send_now(writer, reader.version, &refusal).await;
    }
    Err(error)
}

/// Reads a greeting, and refuses it unless its sender is admitted and wants to reach this server.
async fn check(
    network: &Network,
    reader: &mut Reader,
    writer: &mut tls::Writer,
) -> Result<Hello, Refusal> {
    read_version(reader).await?;
    let Some(Frame::Hello(hello)) = reader.next().await? else {
        return Err(io::Error::other("it did not introduce itself").into());
    };

    let passwords = &network.admission.passwords;
    let from = hello.from;
    let is_proven = reader.version >= PROVEN;
    if is_proven && !proof::as_acceptor(hello, passwords, reader, writer).await? {
        return Err(Refusal::unproven(if passwords.are_set() {
            format!("{from} shares no highest-ranking password with this server")
        } else {
            format!("{from} has a password, and this server has none")
        }));
    }
    if !is_proven && network.admission.needs_proof() {
        return Err(Refusal::unproven(format!(
            "it says that it is {from}, but {UNPROVEN}"
        )));
    }

    let own = network.hello(network.node, hello.traffic);
    if (hello.cluster, hello.to) != (own.cluster, own.to) {
        const ADVICE: &str = "compare `cluster` and `servers` in their settings";
        let why = format!(
            "{from} of cluster {} wants to reach {}, but this is {} of cluster {}: {ADVICE}",
            hello.cluster, hello.to, own.to, own.cluster
        );
        let is_stranger = passwords.are_set() && !is_proven;
        return Err(Refusal {
            error: io::Error::other(why),
            told: is_stranger.then(|| format!("it is another server: {ADVICE}")),
        });
    }
    Ok(hello)
}

/// Reads the dialer's version, which the reader uses from then on.
async fn read_version(reader: &mut Reader) -> io::Result<()> {
    let version = loop {
        if let Some(version) = decode_version(&mut reader.input)? {
            break version;
        }
        if !reader.read().await? {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    };

    // Both servers log these texts.
    let why = if version > *READABLE.end() {
        format!(
            "the accepting server {}: upgrade it first",
            too_old_for(version)
        )
    } else if version < *READABLE.start() {
        format!(
            "the accepting server no longer reads version {version} of the protocol, so a rolling \
             upgrade is not possible: {UPGRADE_STEP}"
        )
    } else {
        reader.version = version;
        return Ok(());
    };
    Err(io::Error::other(why))
}
