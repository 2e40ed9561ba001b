//! Repeats a server's latest heartbeats, or its answers to them, while its loop is busy or its connection carries a
//! large entry.
//!
//! Some steps take longer than an election timeout: a new policy for millions of keys, or a lower capacity. The other
//! servers would take that for a failure. A network may duplicate any message, so the copies break no rule. They have
//! old rounds, and extend no lease.

use super::network::Network;
use super::peer::{self, Frame, Traffic};
use crate::security::tls::Writer;
use flotilla_raft::{AppendOutcome, Message};
use flotilla_replica::Envelope;
use flotilla_types::{NodeId, Term};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::thread;
use std::time::{Duration, Instant};
use tokio::io::AsyncWriteExt as _;
use tokio::time::{sleep, timeout};

/// A loop that is busy for longer may never continue, so the others should elect a leader.
const LONGEST_STEP: Duration = Duration::from_secs(10);

/// Its thread ends with it.
pub struct Repeater(Arc<Mutex<Latest>>);

struct Latest {
    /// The loop runs at least once in each heartbeat interval.
    turn: Instant,
    leader: (Term, Option<NodeId>),
    /// Each with whether a later one waits behind a large entry.
    messages: BTreeMap<NodeId, (Envelope, bool)>,
}

fn lock(latest: &Mutex<Latest>) -> MutexGuard<'_, Latest> {
    latest
        .lock()
        .expect("nothing panics while it holds the lock")
}

impl Repeater {
    pub fn start(network: Arc<Network>, interval: Duration) -> io::Result<Repeater> {
        let latest = Arc::new(Mutex::new(Latest {
            turn: Instant::now(),
            leader: Default::default(),
            messages: BTreeMap::new(),
        }));
        let sender = Sender {
            network,
            interval,
            sockets: BTreeMap::new(),
        };
        let shared = Arc::downgrade(&latest);
        let runtime = crate::runtime()?;
        thread::Builder::new()
            .name("repeater".into())
            .spawn(move || runtime.block_on(sender.run(&shared)))?;
        Ok(Repeater(latest))
    }

    /// The loop has run. This is its term and its leader now.
    pub fn turn(&self, leader: (Term, Option<NodeId>)) {
        let mut latest = lock(&self.0);
        latest.turn = Instant::now();
        if std::mem::replace(&mut latest.leader, leader) != leader {
            latest.messages.clear();
        }
    }

    /// The server sends this message.
    pub fn note(&self, envelope: &Envelope, is_delayed: bool) {
        let shows_life = match &envelope.message {
            Message::AppendRequest(request) => request.entries.is_empty(),
            Message::AppendResponse(response) => {
                !matches!(response.outcome, AppendOutcome::Rejected(_))
            }
            _ => false,
        };
        if !shows_life {
            return;
        }
        let messages = &mut lock(&self.0).messages;
        if !is_delayed {
            messages.insert(envelope.to, (envelope.clone(), false));
        } else if let Some((_, is_due)) = messages.get_mut(&envelope.to) {
            // The earlier one is sent again. This one names the entry that it would overtake, and would be rejected.
            *is_due = true;
        }
    }
}

/// It has connections of its own, because the loop's thread serves the others.
struct Sender {
    network: Arc<Network>,
    interval: Duration,
    sockets: BTreeMap<NodeId, Writer>,
}

impl Sender {
    async fn run(mut self, latest: &Weak<Mutex<Latest>>) {
        let mut used = Instant::now();
        while let Some(late) = latest
            .upgrade()
            .map(|latest| self.late_messages(&mut lock(&latest)))
        {
            for envelope in late {
                let to = envelope.to;
                if !matches!(
                    timeout(4 * self.interval, self.send(envelope)).await,
                    Ok(Ok(()))
                ) {
                    self.sockets.remove(&to);
                }
                used = Instant::now();
            }
            // Before the other server closes a silent connection.
            if used.elapsed() > LONGEST_STEP / 2 {
                self.sockets.clear();
            }
            sleep(self.interval).await;
        }
    }

    fn late_messages(&self, latest: &mut Latest) -> Vec<Envelope> {
        let is_late = (self.interval * 3 / 2..LONGEST_STEP).contains(&latest.turn.elapsed());
        latest
            .messages
            .values_mut()
            .filter_map(|(envelope, is_due)| {
                (std::mem::take(is_due) || is_late).then(|| envelope.clone())
            })
            .collect()
    }

    async fn send(&mut self, envelope: Envelope) -> io::Result<()> {
        let (to, mut bytes) = (envelope.to, Vec::new());
        let socket = match self.sockets.entry(to) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(place) => {
                bytes = peer::greeting(
                    self.network.hello(to, Traffic::Messages),
                    *peer::READABLE.end(),
                );
                place.insert(self.network.dial(to).await?.1)
            }
        };
        peer::encode(&Frame::Message(envelope), &mut bytes);
        socket.write_all(&bytes).await?;
        socket.flush().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::BytesMut;
    use flotilla_raft::AppendResponse;
    use flotilla_types::{ClusterId, Incarnation, Index};
    use std::io::Read as _;
    use std::net::TcpListener;

    #[test]
    fn while_the_loop_is_busy_the_latest_answer_is_sent_again() -> io::Result<()> {
        let other = TcpListener::bind("127.0.0.1:0")?;
        let network = Network::new(ClusterId(1), NodeId(2), None);
        network.set_address(NodeId(1), &other.local_addr()?.to_string());
        let repeater = Repeater::start(network, Duration::from_millis(20))?;
        let (clock, outcome) = (
            flotilla_types::Instant::ZERO,
            AppendOutcome::Accepted { matched: Index(5) },
        );
        let answer = Envelope {
            cluster: ClusterId(1),
            from: NodeId(2),
            from_incarnation: Incarnation::FIRST,
            to: NodeId(1),
            to_incarnation: Incarnation::FIRST,
            message: Message::AppendResponse(AppendResponse {
                term: Term(1),
                round: 3,
                clock,
                outcome,
            }),
        };
        repeater.note(&answer, false);
        let (mut socket, mut bytes) = (other.accept()?.0, [0; 100]);
        socket.read_exact(&mut bytes)?;
        let mut input = BytesMut::from(&bytes[peer::MAGIC.len()..]);
        assert!(matches!(
            peer::decode(&mut input),
            Ok(Some(Frame::Hello(_)))
        ));
        for _ in 0..2 {
            assert_eq!(
                peer::decode(&mut input),
                Ok(Some(Frame::Message(answer.clone())))
            );
        }
        // What waits behind a large entry never replaces it.
        let cluster = ClusterId(2);
        repeater.note(
            &Envelope {
                cluster,
                ..answer.clone()
            },
            true,
        );
        assert_eq!(lock(&repeater.0).messages[&NodeId(1)].0, answer);
        repeater.turn((Term(2), None));
        assert!(lock(&repeater.0).messages.is_empty());
        Ok(())
    }
}
