//! Keeps a connection to another server, and says why there is none.

use super::greeting::{self, UNPROVEN, too_old_for};
use super::incoming::{Incoming, WRONG_KIND};
use super::proof::{self, PROVEN};
use super::{
    DIAL_TIMEOUT, Damaged, ECHO_INTERVAL, Frame, Hello, Link, Reader, SILENCE_CONNECTED, Traffic,
    WITHOUT_PROOF, is_refusal, report_corruption, start_writer,
};
use crate::cluster::control_message::ControlMessage;
use crate::cluster::network::{Network, NoConnection};
use crate::cluster::older_releases::UPGRADE_STEP;
use crate::inbox::{Event, Inbox};
use crate::security::tls;
use flotilla_types::NodeId;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tracing::warn;

const RECONNECT_PAUSE: Duration = Duration::from_millis(50);
/// The pause after the other server has refused the connection. Its address or its certificate may
/// be about to change.
const REFUSED_PAUSE: Duration = Duration::from_millis(500);
/// The pause after many failures, which limits the lookups for a server that is gone for good.
const LONGEST_PAUSE: Duration = Duration::from_millis(250);
/// Servers don't start at the same moment, so a shorter absence is not reported.
const SHORT_ABSENCE: Duration = Duration::from_secs(1);
/// How many recent reasons for failure are not logged again. One is too few: they can alternate.
const REMEMBERED_REASONS: usize = 4;
/// How often a server looks whether its passwords need comparing with another server's.
const COMPARISON_PAUSE: Duration = Duration::from_secs(1);

enum Failure {
    /// Settings or certificates are wrong.
    Refused(String),
    Unreachable(String),
    /// The connection or the attempt has ended. This is not logged, because the next attempt shows
    /// whether anything is wrong.
    Interrupted,
    /// A checksum did not match.
    Damaged,
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Failure {
        if Damaged::is_cause_of(&error) {
            Failure::Damaged
        } else if is_refusal(&error) {
            Failure::Refused(error.to_string())
        } else {
            Failure::Unreachable(error.to_string())
        }
    }
}

impl Failure {
    /// Tells whether the two servers have no password in common.
    fn refuses_proof(&self) -> bool {
        matches!(self, Failure::Refused(why) if why == proof::REFUSAL)
    }

    /// Tells whether the other server is too old for the version that was sent. If it names another
    /// one, the greeting was corrupted.
    fn refuses_version(&self, sent: u8) -> bool {
        matches!(self, Failure::Refused(why) if why.contains(&too_old_for(sent)))
    }
}

/// Keeps a connection to another server open, and reconnects after every failure.
pub(crate) async fn connect(hello: Hello, network: Arc<Network>, inbox: Inbox) {
    let Hello { to, traffic, .. } = hello;
    // Only one of the two connections to a server reports failures, so that each appears once.
    let reports = traffic == Traffic::Messages;
    let mut logged = Vec::new();
    let mut failures = 0_u64;
    let mut since = Instant::now();

    loop {
        let opened = open_newest(hello, &network).await;
        failures += 1;
        let failure = match opened {
            Ok((mut link, mut reader)) => {
                reader.watcher = Some((Arc::clone(&network), to));
                if reports {
                    network.set_failure(to, None);
                    network.set_version(to, link.version);
                    ControlMessage::ReadsMessages.send(&mut link);
                }
                if !inbox.send(Event::Connected { to, traffic, link }) {
                    return;
                }
                let failure = receive(hello, reader, &network, &inbox).await;
                if !inbox.send(Event::Disconnected { to, traffic }) {
                    return;
                }
                if !matches!(failure, Failure::Refused(_)) {
                    logged.clear();
                }
                failures = 0;
                since = Instant::now();
                failure
            }
            Err(failure) => failure,
        };

        let what = match &failure {
            Failure::Refused(why) => Some(format!("refused the connection: {why}")),
            Failure::Unreachable(why) if since.elapsed() >= SHORT_ABSENCE => {
                Some(format!("can't be reached: {why}"))
            }
            Failure::Unreachable(_) | Failure::Interrupted => None,
            Failure::Damaged => {
                report_corruption(to, &inbox);
                None
            }
        };
        if reports && let Some(what) = what {
            let text = format!("{to} at {} {what}", network.address(to));
            if !logged.contains(&text) {
                warn!(
                    peer = %to, address = %network.address(to), event = "peer-unreachable",
                    "peer {what}"
                );
                logged.insert(0, text.clone());
                logged.truncate(REMEMBERED_REASONS);
            }
            let is_refusal = matches!(failure, Failure::Refused(_));
            network.set_failure(
                to,
                Some(NoConnection {
                    why: text,
                    is_refusal,
                }),
            );
        }

        let pause = match failure {
            Failure::Refused(_) => REFUSED_PAUSE,
            _ if failures < 100 => RECONNECT_PAUSE,
            _ => LONGEST_PAUSE,
        };
        sleep(pause).await;
    }
}

/// Checks that `to` shares a password with this server whenever this server's passwords change, and
/// then until it does. Open connections outlast a change, so they don't show it.
pub(crate) async fn compare_passwords(to: NodeId, network: Arc<Network>) {
    let admission = &network.admission;
    // This server's passwords, if the latest comparison has found nothing wrong.
    let mut settled = Some(admission.passwords.highest_ranking());
    loop {
        sleep(COMPARISON_PAUSE).await;
        let present = Some(admission.passwords.highest_ranking());
        if present == settled && !admission.without_common_password().contains(&to) {
            continue;
        }

        let hello = network.hello(to, Traffic::Messages);
        settled = match open_with_proof(hello, &network).await {
            Err(failure) if !failure.refuses_version(PROVEN) => None,
            _ => present,
        };
    }
}

/// Opens a connection with proofs, and records whether it has failed for lack of a common password.
async fn open_with_proof(hello: Hello, network: &Network) -> Result<(Link, Reader), Failure> {
    let opened = open(hello, network, PROVEN).await;
    let is_refused = opened.as_ref().is_err_and(Failure::refuses_proof);
    network.admission.note_proof(hello.to, is_refused);
    opened
}

/// Opens a connection in the newest version that both servers have. It does without a proof only
/// where this server would accept that too.
async fn open_newest(hello: Hello, network: &Network) -> Result<(Link, Reader), Failure> {
    let admission = &network.admission;
    if admission.passwords.are_set() {
        match open_with_proof(hello, network).await {
            Err(failure) if failure.refuses_version(PROVEN) && admission.needs_proof() => {
                return Err(Failure::Refused(UNPROVEN.into()));
            }
            Err(failure) if failure.refuses_version(PROVEN) => {}
            Err(failure) if failure.refuses_proof() && !admission.needs_proof() => {}
            opened => return opened,
        }
    }

    match open(hello, network, WITHOUT_PROOF).await {
        Err(failure) if failure.refuses_version(WITHOUT_PROOF) => Err(Failure::Refused(format!(
            "its release is too old for a rolling upgrade: {UPGRADE_STEP}"
        ))),
        opened => opened,
    }
}

/// Dials the other server and greets it.
async fn open(hello: Hello, network: &Network, version: u8) -> Result<(Link, Reader), Failure> {
    let silent = |_| Failure::Unreachable("it is not responding".into());
    let dialed = timeout(DIAL_TIMEOUT, network.dial(hello.to)).await;
    let (socket, writer, address) =
        dialed
            .map_err(silent)?
            .map_err(|error| match error.kind() {
                ErrorKind::InvalidData => Failure::Refused(format!("TLS failed: {error}")),
                ErrorKind::Interrupted => Failure::Interrupted,
                _ => Failure::Unreachable(error.to_string()),
            })?;

    let round_trips = if version >= PROVEN { 3 } else { 1 };
    let patience = ECHO_INTERVAL * SILENCE_CONNECTED * round_trips;
    let greeted = timeout(patience, greet(hello, network, version, socket, writer)).await;
    let greeted = greeted.map_err(silent)?;

    // Try the host's other addresses first next time, unless this one only needs an older version.
    if let Err(failure @ (Failure::Refused(_) | Failure::Unreachable(_))) = &greeted
        && !failure.refuses_version(version)
    {
        network.on_refused(hello.to, address);
    }
    greeted
}

/// Greets the other server, and waits until it has accepted the connection.
async fn greet(
    hello: Hello,
    network: &Network,
    version: u8,
    socket: tls::Reader,
    mut writer: tls::Writer,
) -> Result<(Link, Reader), Failure> {
    let mut reader = greeting::begin(network, hello, version, socket, &mut writer).await?;
    let mut link = start_writer(writer, true, &mut reader);
    link.send(&Frame::Echo);
    link.flush();
    reader.silence = Some(SILENCE_CONNECTED);
    match reader.first_answer().await? {
        Some(Frame::Echo) => Ok((link, reader)),
        Some(Frame::Refused(why)) => Err(Failure::Refused(why)),
        Some(_) => Err(Failure::Refused(WRONG_KIND.into())),
        None => Err(Failure::Unreachable("it closed the connection".into())),
    }
}

/// Passes on what the other server sends until the connection ends, and returns why it did.
async fn receive(hello: Hello, mut reader: Reader, network: &Network, inbox: &Inbox) -> Failure {
    let Hello { to, traffic, .. } = hello;
    let mut incoming = Incoming::new(to, traffic, network, inbox);
    loop {
        match reader.next().await {
            Ok(Some(Frame::Response(response))) => {
                inbox.send(Event::Response { from: to, response });
            }
            Ok(Some(Frame::Echo)) => {}
            Ok(Some(Frame::Refused(why))) => return Failure::Refused(why),
            Ok(Some(frame @ (Frame::Message(_) | Frame::Note(_)))) => {
                let passed = match incoming.event_of(frame) {
                    Ok(event) => event.map_or(Ok(()), |event| incoming.pass_on(event)),
                    Err(error) => Err(error.to_string()),
                };
                if let Err(why) = passed {
                    return Failure::Refused(why);
                }
            }
            Ok(Some(
                Frame::Hello(_) | Frame::Request(_) | Frame::Challenge(_) | Frame::Proof(_),
            )) => return Failure::Refused(WRONG_KIND.into()),
            Err(error) if Damaged::is_cause_of(&error) => return Failure::Damaged,
            Err(error) if is_refusal(&error) => return Failure::Refused(error.to_string()),
            Ok(None) | Err(_) => return Failure::Interrupted,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::peer::{encode, encode_in};
    use flotilla_types::ClusterId;
    use std::io::{Read as _, Write as _};
    use std::net::TcpListener;

    /// Dials a server which reads versions up to `newest`, and to which each version seems higher
    /// by `damage`. Returns the reason if it refuses.
    fn refusal(newest: u8, damage: u8) -> io::Result<Option<String>> {
        let other = TcpListener::bind("127.0.0.1:0")?;
        let network = Network::new(ClusterId(1), NodeId(2), None, Default::default());
        network.set_address(NodeId(1), &other.local_addr()?.to_string());
        std::thread::spawn(move || -> io::Result<()> {
            loop {
                let mut socket = other.accept()?.0;
                let mut greeting = [0; 9];
                socket.read_exact(&mut greeting)?;
                let version = greeting[8] + damage;
                let why = format!("n1 is too old for version {version} of the protocol: upgrade");
                let mut answer = Vec::new();
                if version > newest {
                    encode(&Frame::Refused(why), &mut answer)
                } else {
                    encode_in(version, &Frame::Echo, &mut answer)
                }
                socket.write_all(&answer)?;
                socket.read_to_end(&mut Vec::new())?;
            }
        });

        let hello = network.hello(NodeId(1), Traffic::Messages);
        let opened = crate::runtime()?.block_on(open_newest(hello, &network));
        match opened {
            Ok(_) => Ok(None),
            Err(Failure::Refused(why)) => Ok(Some(why)),
            Err(_) => Err(io::Error::other("it has neither accepted nor refused")),
        }
    }

    #[test]
    fn the_upgrade_step_is_advised_if_a_refusal_names_the_offered_version() -> io::Result<()> {
        let advises = |why: String| why.ends_with(UPGRADE_STEP);
        assert_eq!(refusal(4, 0)?, None);
        assert_eq!(refusal(3, 0)?.map(advises), Some(true));
        assert_eq!(refusal(4, 8)?.map(advises), Some(false));
        assert_eq!(
            refusal(4, 40)?.map(advises),
            Some(false),
            "44 only begins like 4"
        );
        Ok(())
    }
}
