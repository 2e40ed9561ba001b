//! A request in flight, from its first attempt until it is answered or given up.

use super::call::{CallId, Config};
use super::deadlines::Deadlines;
use flotilla_cache::{Apply, Command, Operation, Query, Sequence, SessionId};
use flotilla_replica::{Consistency, RequestBody};
use flotilla_types::{Duration, Instant, NodeId, Rng};

/// A write gets one more `Config::timeout` for each so many bytes, and for each so many operations.
const BYTES_PER_TIMEOUT: u64 = 4 << 20;
const OPERATIONS_PER_TIMEOUT: u64 = 20_000;

#[derive(Clone, Debug)]
pub(super) struct InFlight {
    pub(super) purpose: Purpose,
    /// When the program made the call.
    pub(super) since: Instant,
    /// The request cannot have changed the session before this time.
    pub(super) first_sent: Instant,
    pub(super) attempts: u64,
    /// How many attempts were answered without being applied.
    pub(super) rejections: u64,
    /// The last server that was asked.
    pub(super) last_server: NodeId,
    /// Whether the client pauses before it asks again.
    pub(super) pausing: bool,
    /// The end of the pause, or when the client stops waiting for the server.
    pub(super) wake_at: Instant,
    /// The redirects followed since the last pause. They are limited, because two servers may name
    /// each other as the leader for ever.
    pub(super) redirects: u32,
    /// Whether a server has ever named another one for it.
    pub(super) was_redirected: bool,
    /// How often it has paused. Each pause is twice as long as the one before.
    pauses: u32,
}

#[derive(Clone, Debug)]
pub(super) enum Purpose {
    OpenSession,
    KeepAlive(SessionId),
    CloseSession(SessionId),
    Write {
        call: CallId,
        session: SessionId,
        sequence: Sequence,
        operation: Operation,
    },
    Read {
        call: CallId,
        query: Query,
        consistency: Consistency,
        server: Option<NodeId>,
    },
}

impl Purpose {
    /// Returns the call that waits for the answer.
    pub(super) fn call(&self) -> Option<CallId> {
        match self {
            Purpose::Write { call, .. } | Purpose::Read { call, .. } => Some(*call),
            Purpose::OpenSession | Purpose::KeepAlive(_) | Purpose::CloseSession(_) => None,
        }
    }

    /// Returns how long one attempt may take. A large write takes longer, and each copy of it would
    /// be another large entry.
    pub(super) fn timeout(&self, config: &Config) -> Duration {
        let Purpose::Write { operation, .. } = self else {
            return config.timeout;
        };
        let extra_timeouts = operation.size() / BYTES_PER_TIMEOUT
            + operation.count() as u64 / OPERATIONS_PER_TIMEOUT;
        Duration(config.timeout.0.saturating_mul(1 + extra_timeouts))
    }

    /// Returns the only server that the client may ask.
    pub(super) fn only_server(&self) -> Option<NodeId> {
        match self {
            Purpose::Read { server, .. } => *server,
            _ => None,
        }
    }

    /// Returns the session that is open if the request succeeds.
    pub(super) fn session(&self) -> Option<SessionId> {
        match self {
            Purpose::Write { session, .. }
            | Purpose::KeepAlive(session)
            | Purpose::CloseSession(session) => Some(*session),
            Purpose::OpenSession | Purpose::Read { .. } => None,
        }
    }

    /// Builds the request's body. Repeated requests differ only in `acknowledged`. They have the
    /// same number, so an answer to any of them counts.
    pub(super) fn body(&self, acknowledged: Sequence) -> RequestBody {
        RequestBody::Command(match self {
            Purpose::OpenSession => Command::OpenSession,
            Purpose::KeepAlive(session) => Command::KeepAlive(*session),
            Purpose::CloseSession(session) => Command::CloseSession(*session),
            Purpose::Write {
                call: _,
                session,
                sequence,
                operation,
            } => Command::Apply(Apply {
                session: *session,
                sequence: *sequence,
                acknowledged,
                operation: operation.clone(),
            }),
            Purpose::Read {
                call: _,
                query,
                consistency,
                server: _,
            } => {
                return RequestBody::Read {
                    query: query.clone(),
                    consistency: *consistency,
                };
            }
        })
    }
}

impl InFlight {
    pub(super) fn new(purpose: Purpose, since: Instant) -> InFlight {
        InFlight {
            purpose,
            since,
            first_sent: since,
            attempts: 0,
            rejections: 0,
            // No server has the id 0. `sent` sets the real one.
            last_server: NodeId(0),
            pausing: false,
            wake_at: since,
            redirects: 0,
            was_redirected: false,
            pauses: 0,
        }
    }

    pub(super) fn sent(&mut self, to: NodeId, now: Instant, timeout: Duration) {
        if self.attempts == 0 {
            self.first_sent = now;
        }
        self.attempts += 1;
        self.last_server = to;
        self.pausing = false;
        self.wake_at = now + timeout;
    }

    /// Tells whether it is a write of which a copy may be in a log, or on its way to one.
    pub(super) fn may_be_applied(&self) -> bool {
        matches!(self.purpose, Purpose::Write { .. }) && self.rejections < self.attempts
    }

    /// Begins a pause before the next attempt, with exponential backoff. The random part keeps
    /// clients from returning all at once.
    pub(super) fn pause(&mut self, now: Instant, config: &Config, rng: &mut Rng) {
        let min = config.backoff_min.0;
        let max = config.backoff_max.0;
        let longest = min.saturating_mul(1 << self.pauses.min(20)).min(max);
        let pause = Duration::micros(rng.between(longest / 2, longest).max(1));
        self.pausing = true;
        self.pauses += 1;
        self.redirects = 0;
        self.wake_at = now + pause;
    }

    /// Returns when the client gives up. `None` for a request to open a session: it ends when no
    /// write waits for the session.
    pub(super) fn deadline(&self, deadlines: &Deadlines) -> Option<Instant> {
        let opens_session = matches!(self.purpose, Purpose::OpenSession);
        (!opens_session).then(|| deadlines.reply_by(self.since))
    }
}
