//! The thread that speaks for a server while its loop is busy or its connection carries a large
//! entry. The core's [`Relay`] decides what it sends, and when.

use super::control_message::ControlMessage;
use super::network::Network;
use super::peer::{self, Frame, PROVEN};
use crate::security::tls::Writer;
use crate::system::clock::Clock;
use flotilla_replica::{Relay, Relayed};
use flotilla_types::NodeId;
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread;
use std::time::{Duration, Instant};
use tokio::io::AsyncWriteExt as _;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

/// How long an unused connection stays open. The other server would close a silent connection soon
/// after.
const KEEP_CONNECTION: Duration = Duration::from_secs(5);

/// How often a connection with proofs is used, so that it stays open. Opening one takes two more
/// round trips and an answer from the other server's loop, which may be in the same long step.
const KEEP_ALIVE: Duration = Duration::from_secs(2);

/// The main loop's handle to the relay thread, which ends when this is dropped.
pub struct HeartbeatRelay(Arc<Mutex<Relay>>);

struct Repeated {
    to: NodeId,
    /// The version of the protocol that the loop's connection has agreed on.
    version: u8,
    frames: Vec<Frame>,
}

fn lock(relay: &Mutex<Relay>) -> MutexGuard<'_, Relay> {
    relay
        .lock()
        .expect("nothing panics while it holds the lock")
}

impl HeartbeatRelay {
    /// Starts the thread for a server with this heartbeat `interval`.
    pub fn start(
        network: Arc<Network>,
        clock: Clock,
        interval: flotilla_types::Duration,
    ) -> io::Result<HeartbeatRelay> {
        let mut relay = Relay::default();
        relay.on_turn(clock.now());
        let relay = Arc::new(Mutex::new(relay));

        let shared = Arc::downgrade(&relay);
        let take_due = move || Some(lock(&*shared.upgrade()?).take_due(clock.now(), interval));
        let runtime = crate::runtime()?;
        thread::Builder::new()
            .name("repeater".into())
            .spawn(move || runtime.block_on(run(network, take_due)))?;
        Ok(HeartbeatRelay(relay))
    }

    pub fn lock(&self) -> MutexGuard<'_, Relay> {
        lock(&self.0)
    }
}

/// Returns the frames for the server `to`.
fn frames(due: &Relayed, to: NodeId) -> Vec<Frame> {
    let copies = due.copies.iter().filter(|copy| copy.to == to);
    let mut frames = Vec::from_iter(copies.cloned().map(Frame::Message));
    frames.extend(due.is_busy.then(|| ControlMessage::Busy.frame()));
    frames.extend((due.is_in_long_step).then(|| ControlMessage::LongStep.frame()));
    frames
}

/// Sends what is due, until `take_due` returns `None`.
async fn run(network: Arc<Network>, take_due: impl Fn() -> Option<Relayed>) {
    let mut senders = BTreeMap::new();
    let mut kept_alive = Instant::now();
    while let Some(due) = take_due() {
        let keeps_alive = kept_alive.elapsed() >= KEEP_ALIVE;
        if keeps_alive {
            kept_alive = Instant::now();
        }

        for (to, version) in network.versions() {
            let mut frames = frames(&due, to);
            if keeps_alive && version >= PROVEN {
                frames.push(ControlMessage::KeepAlive.frame());
            }
            if frames.is_empty() {
                continue;
            }

            // Each server has a task, so that a slow one delays no other.
            let sender = senders.entry(to).or_insert_with(|| {
                let (sender, messages) = mpsc::channel(1);
                tokio::spawn(send_all(Arc::clone(&network), messages));
                sender
            });
            // Drop this copy if an earlier one is still queued.
            let _ = sender.try_send(Repeated {
                to,
                version,
                frames,
            });
        }
        sleep(Duration::from_micros(due.pause.0)).await;
    }
}

/// Sends the copies for one server. It opens its own connection, because the usual ones belong to
/// the main loop's busy thread.
async fn send_all(network: Arc<Network>, mut messages: mpsc::Receiver<Repeated>) {
    let mut socket = None;
    loop {
        socket = match timeout(KEEP_CONNECTION, messages.recv()).await {
            Ok(Some(repeated)) => {
                let sent = timeout(peer::DIAL_TIMEOUT, send(&network, socket, repeated)).await;
                sent.ok().and_then(Result::ok)
            }
            Ok(None) => return,
            Err(_) => None,
        };
    }
}

/// Sends the frames, and returns the socket with the version of its greeting.
async fn send(
    network: &Network,
    open: Option<(Writer, u8)>,
    repeated: Repeated,
) -> io::Result<(Writer, u8)> {
    let Repeated {
        to,
        version,
        frames,
    } = repeated;
    if version < PROVEN && network.admission.needs_proof() {
        return Err(io::ErrorKind::PermissionDenied.into());
    }
    let mut socket = match open {
        Some((socket, greeted_in)) if greeted_in == version => socket,
        _ => peer::introduce(network, to, version).await?,
    };

    let mut bytes = Vec::new();
    for frame in &frames {
        peer::encode_in(version, frame, &mut bytes);
    }
    socket.write_all(&bytes).await?;
    socket.flush().await?;
    Ok((socket, version))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::peer::{Traffic, WITHOUT_PROOF};
    use flotilla_raft::{AppendOutcome, AppendResponse, Message};
    use flotilla_replica::{Envelope, HistoryTag, Repeatable};
    use flotilla_types::{ClusterId, Incarnation, Index, Term};
    use std::io::Read as _;
    use std::net::TcpListener;

    fn answer() -> Envelope {
        let clock = flotilla_types::Instant::ZERO;
        let outcome = AppendOutcome::Accepted { matched: Index(5) };
        Envelope {
            history: HistoryTag::unfounded(ClusterId(1)),
            from: NodeId(2),
            from_incarnation: Incarnation::FIRST,
            to: NodeId(1),
            to_incarnation: Incarnation::FIRST,
            message: Message::AppendResponse(AppendResponse {
                nonce: flotilla_raft::Nonce::None,
                term: Term(1),
                round: 3,
                clock,
                outcome,
            }),
        }
    }

    #[test]
    fn while_the_loop_is_busy_the_latest_answer_is_sent_again_in_the_agreed_version()
    -> io::Result<()> {
        let other = TcpListener::bind("127.0.0.1:0")?;
        let network = Network::new(ClusterId(1), NodeId(2), None, Default::default());
        network.set_address(NodeId(1), &other.local_addr()?.to_string());
        network.set_version(NodeId(1), WITHOUT_PROOF);
        let hello = network.hello(NodeId(1), Traffic::Messages);
        let relay = HeartbeatRelay::start(
            network,
            Clock::start(),
            flotilla_types::Duration::millis(20),
        )?;

        let answer = answer();
        relay.lock().keep(Repeatable {
            envelope: answer.clone(),
            is_due: false,
        });
        let mut expected = peer::greeting(hello, WITHOUT_PROOF);
        let frames = [Frame::Message(answer), ControlMessage::Busy.frame()];
        for frame in frames.iter().chain(&frames) {
            peer::encode_in(WITHOUT_PROOF, frame, &mut expected);
        }
        let mut bytes = vec![0; expected.len()];
        other.accept()?.0.read_exact(&mut bytes)?;
        assert_eq!(bytes, expected);
        Ok(())
    }
}
