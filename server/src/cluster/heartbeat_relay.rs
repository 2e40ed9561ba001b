//! Repeats a server's latest heartbeats, or its answers to them, while its loop is busy or its
//! connection carries a large entry.
//!
//! Some steps take longer than an election timeout: a new policy for millions of keys, or a lower
//! capacity. The other servers would take that for a failure. A network may duplicate any message,
//! so the copies break no rule. They have old rounds, and extend no lease. A step can't block,
//! because the core does no I/O. A loop that stands outside its steps may be blocked, so it gets
//! only the patience that any leader without progress gets.
//!
//! A term may begin with a long step, before there is anything to repeat. So the relay also says
//! that the server is busy, which `core/raft/src/extensions/busy_peers.rs` handles.

use super::control_message::ControlMessage;
use super::network::Network;
use super::peer::{self, Frame, PROVEN};
use crate::inbox::LONGEST_STEP;
use crate::security::tls::Writer;
use flotilla_replica::{Envelope, PATIENCE};
use flotilla_types::{NodeId, Term};
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::thread;
use std::time::{Duration, Instant};
use tokio::io::AsyncWriteExt as _;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

/// Once a step has run this long, the other servers are told why they get no report and no echo.
const LONG_STEP: Duration = Duration::from_millis(250);

/// How long an unused connection stays open. The other server would close a silent connection soon
/// after.
const KEEP_CONNECTION: Duration = Duration::from_secs(5);

/// How often a connection with proofs is used, so that it stays open. Opening one takes two more
/// round trips and an answer from the other server's loop, which may be in the same long step.
const KEEP_ALIVE: Duration = Duration::from_secs(2);

/// The main loop's handle to the relay thread, which ends when this is dropped.
pub struct HeartbeatRelay(Arc<Mutex<Latest>>);

struct Latest {
    /// When the main loop last let the sockets run. It does so at least once per heartbeat
    /// interval.
    turn: Instant,
    /// When its latest step began or ended.
    moved_at: Instant,
    is_in_step: bool,
    /// When the connections were last kept open.
    kept_alive: Instant,
    leader: (Term, Option<NodeId>),
    /// The message to repeat for each server, and whether it is due even if the loop is not busy.
    messages: BTreeMap<NodeId, (Envelope, bool)>,
}

struct Repeated {
    to: NodeId,
    /// The version of the protocol that the loop's connection has agreed on.
    version: u8,
    frames: Vec<Frame>,
}

fn lock(latest: &Mutex<Latest>) -> MutexGuard<'_, Latest> {
    latest
        .lock()
        .expect("nothing panics while it holds the lock")
}

impl HeartbeatRelay {
    pub fn start(network: Arc<Network>, interval: Duration) -> io::Result<HeartbeatRelay> {
        let latest = Arc::new(Mutex::new(Latest {
            turn: Instant::now(),
            moved_at: Instant::now(),
            is_in_step: false,
            kept_alive: Instant::now(),
            leader: Default::default(),
            messages: BTreeMap::new(),
        }));
        let shared = Arc::downgrade(&latest);
        let runtime = crate::runtime()?;
        thread::Builder::new()
            .name("repeater".into())
            .spawn(move || runtime.block_on(run(network, interval, shared)))?;
        Ok(HeartbeatRelay(latest))
    }

    /// Notes that the main loop has let the sockets send, which it does only once per turn.
    pub fn turn(&self) {
        lock(&self.0).turn = Instant::now();
    }

    pub fn begin_step(&self) {
        let mut latest = lock(&self.0);
        latest.moved_at = Instant::now();
        latest.is_in_step = true;
    }

    /// Notes the end of a step. A new term or leader discards the stored messages.
    pub fn follow(&self, leader: (Term, Option<NodeId>)) {
        let mut latest = lock(&self.0);
        latest.moved_at = Instant::now();
        latest.is_in_step = false;
        if latest.leader != leader {
            latest.leader = leader;
            latest.messages.clear();
        }
    }

    /// Stores a message to repeat. It must be one that may overtake others. `is_due` sends it even
    /// if the loop is not busy.
    pub fn note(&self, envelope: Envelope, is_due: bool) {
        let messages = &mut lock(&self.0).messages;
        let was_due = messages
            .get(&envelope.to)
            .is_some_and(|(_, is_due)| *is_due);
        messages.insert(envelope.to, (envelope, is_due || was_due));
    }
}

impl Latest {
    /// Returns what to send now to the servers in `versions`, and when to look again.
    fn take_due(
        &mut self,
        versions: BTreeMap<NodeId, u8>,
        interval: Duration,
    ) -> (Vec<Repeated>, Duration) {
        // `busy` is how long the sockets have not run, and `standing` how long no step has begun or
        // ended either. Heartbeats are repeated once they are half an interval overdue.
        let busy = self.turn.elapsed();
        let late = interval * 3 / 2;
        let standing = busy.min(self.moved_at.elapsed());
        let may_run = self.is_in_step || standing < Duration::from_micros(PATIENCE.0);
        let is_late = (late..LONGEST_STEP).contains(&busy) && may_run;
        let is_in_long_step = self.is_in_step && standing > LONG_STEP && busy < LONGEST_STEP;
        let keeps_alive = self.kept_alive.elapsed() >= KEEP_ALIVE;
        if keeps_alive {
            self.kept_alive = Instant::now();
        }

        let due = versions.into_iter().filter_map(|(to, version)| {
            let mut frames = Vec::new();
            if let Some((envelope, is_due)) = self.messages.get_mut(&to) {
                let was_due = std::mem::take(is_due);
                if was_due || is_late {
                    frames.push(Frame::Message(envelope.clone()));
                }
            }
            frames.extend(is_late.then(|| ControlMessage::Busy.frame()));
            frames.extend(is_in_long_step.then(|| ControlMessage::LongStep.frame()));
            if keeps_alive && version >= PROVEN {
                frames.push(ControlMessage::KeepAlive.frame());
            }
            (!frames.is_empty()).then_some(Repeated {
                to,
                version,
                frames,
            })
        });

        let until_late = late.checked_sub(busy).unwrap_or(interval);
        (due.collect(), until_late.min(interval).min(LONG_STEP))
    }
}

async fn run(network: Arc<Network>, interval: Duration, latest: Weak<Mutex<Latest>>) {
    let mut senders = BTreeMap::new();
    while let Some((due, pause)) = latest
        .upgrade()
        .map(|latest| lock(&latest).take_due(network.versions(), interval))
    {
        for repeated in due {
            // Each server has a task, so that a slow one delays no other.
            let sender = senders.entry(repeated.to).or_insert_with(|| {
                let (sender, messages) = mpsc::channel(1);
                tokio::spawn(send_all(Arc::clone(&network), messages));
                sender
            });
            // Drop this copy if an earlier one is still queued.
            let _ = sender.try_send(repeated);
        }
        sleep(pause).await;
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
    use flotilla_types::{ClusterId, Incarnation, Index};
    use std::io::Read as _;
    use std::net::TcpListener;

    fn answer() -> Envelope {
        let clock = flotilla_types::Instant::ZERO;
        let outcome = AppendOutcome::Accepted { matched: Index(5) };
        Envelope {
            cluster: ClusterId(1),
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
        let relay = HeartbeatRelay::start(network, Duration::from_millis(20))?;

        let answer = answer();
        relay.note(answer.clone(), false);
        let mut expected = peer::greeting(hello, WITHOUT_PROOF);
        let frames = [Frame::Message(answer), ControlMessage::Busy.frame()];
        for frame in frames.iter().chain(&frames) {
            peer::encode_in(WITHOUT_PROOF, frame, &mut expected);
        }
        let mut bytes = vec![0; expected.len()];
        other.accept()?.0.read_exact(&mut bytes)?;
        assert_eq!(bytes, expected);

        relay.follow((Term(2), None));
        assert!(lock(&relay.0).messages.is_empty());
        Ok(())
    }

    #[test]
    fn only_a_loop_in_a_step_is_vouched_for_beyond_the_patience() {
        let repeats = |seconds, is_in_step| {
            let then = Instant::now() - Duration::from_secs(seconds);
            let mut latest = Latest {
                turn: then,
                moved_at: then,
                is_in_step,
                kept_alive: then,
                leader: Default::default(),
                messages: [(NodeId(1), (answer(), false))].into(),
            };
            let (due, _) = latest.take_due([(NodeId(1), 4)].into(), Duration::from_millis(20));
            due.first()
                .map(|repeat| repeat.frames.contains(&ControlMessage::LongStep.frame()))
        };
        let all = [
            repeats(1, false),
            repeats(4, false),
            repeats(4, true),
            repeats(11, true),
        ];
        assert_eq!(all, [Some(false), None, Some(true), None]);
    }
}
