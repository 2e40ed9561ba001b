//! Simulated applications, which generate Redis traffic. Each of their connections runs a
//! [`Program`]: it sends a pipeline (a *turn*), waits for all replies, rests, and decides on the
//! next one.
//!
//! Programs don't check their replies. They choose keys and values so that `flotilla-check` can do
//! that from the traffic alone.

mod bulk;
mod cache_aside;
mod consumer_groups;
mod discovery;
mod jobs;
mod lists;
mod load;
mod local_cache;
mod locks;
mod long_scripts;
mod long_strings;
mod notifications;
mod pubsub;
mod random_commands;
mod scans;
mod scripted_replies;
mod transfers;
mod wakeups;

pub(crate) use wakeups::WAITERS;

use crate::scenario::{Action, Application};
use flotilla_redis::Value;
use flotilla_replica::ClientId;
use flotilla_types::{Duration, Instant, Rng};
use local_cache::LocalCache;

/// How often a program tries its last reads.
const FINAL_READ_ATTEMPTS: u32 = 3;
/// After its connection has ended, a program waits at least this long.
const RECONNECT_DELAY: Duration = Duration::millis(20);
/// How long a program waits for the reply to a change of subscriptions. At a server that gets no
/// entries, none comes for as long as a session lasts.
const SUBSCRIBER_TIMEOUT: Duration = Duration::secs(10);

#[derive(Clone, Debug)]
pub(super) struct Program {
    application: Application,
    draw: Draw,
    until: Instant,
    pause: Duration,
    /// If set, the program alternates between sending and silence, each for this long.
    burst: Option<Duration>,
    /// What it remembers from its latest pipeline.
    memory: Memory,
    /// The replies to the latest pipeline so far.
    replies: Vec<Value>,
    pending_replies: usize,
    /// When the program acts next. If it still awaits replies then, it closes the connection.
    wakes_at: Option<Instant>,
    rest: Option<Duration>,
    final_read_attempts: u32,
    uses_sentinel_port: bool,
    has_long_strings: bool,
    cache: LocalCache,
}

/// What a program needs to make up commands.
#[derive(Clone, Debug)]
struct Draw {
    rng: Rng,
    /// The run's seed, for what all of its programs must draw alike.
    seed: u64,
    client: ClientId,
    /// The program's unique name.
    name: String,
    /// The program's position among the programs of its application and client, from 0.
    index: u32,
    /// How many unique values the program has made.
    values: u64,
    now: Instant,
}

/// What a program did in its last turn, if the next one depends on that.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
enum Memory {
    #[default]
    Nothing,
    /// It has watched and read these accounts.
    Accounts(usize, usize),
    /// It has watched and read this key.
    Watched(String),
    /// It has tried to take this lock with this value.
    Tried(String, String),
    /// It has watched and read this lock, which it took with this value.
    Releasing(String, String),
    /// The words before the cursor of an unfinished scan.
    Scanning(&'static str),
    /// It has asked to turn on keyspace notifications.
    Configured,
    Subscribed,
    /// It has read the keys with these numbers.
    Read(Vec<u64>),
    /// It has seen that the templates of jobs are stored.
    HasTemplates,
    /// The rest of a dialogue.
    Unsent(Vec<String>),
}

/// One pipeline of commands, and what the program does after sending it.
#[derive(Clone, Debug, Default)]
struct Turn {
    lines: Vec<String>,
    memory: Memory,
    /// Whether the program closes its sending side at once.
    ends_input: bool,
    /// How long the program waits for all replies before it closes the connection.
    reply_timeout: Option<Duration>,
    /// A command may block for ever, so it closes the connection when its time is over.
    blocks: bool,
    /// How long it rests after the replies, instead of its usual pause.
    rest: Option<Duration>,
}

pub(super) enum Move {
    Send {
        lines: Vec<String>,
        ends_input: bool,
    },
    Rest,
    Close,
    /// It closes its connection for good.
    End,
}

impl Turn {
    fn of(lines: impl IntoIterator<Item = impl Into<String>>) -> Turn {
        Turn {
            lines: lines.into_iter().map(Into::into).collect(),
            ..Turn::default()
        }
    }

    fn remembering(self, memory: Memory) -> Turn {
        Turn { memory, ..self }
    }
}

fn transaction(lines: impl IntoIterator<Item = String>) -> Vec<String> {
    let all = ["MULTI".into()].into_iter().chain(lines);
    all.chain(["EXEC".into()]).collect()
}

/// Builds an EVAL that makes these calls, in the syntax of [`CallList`](super::CallList).
fn script(calls: &[String]) -> String {
    format!("EVAL 'calls: {}' 0", calls.join("; "))
}

fn is_error(reply: &Value) -> bool {
    matches!(reply, Value::Error(_))
}

impl Draw {
    /// Returns a value that is unique in the run: the program's name and a counter.
    fn value(&mut self) -> String {
        self.values += 1;
        format!("{}:{}", self.name, self.values)
    }

    fn percent(&mut self, chance: u32) -> bool {
        self.rng.chance(chance * 10_000)
    }

    fn one_of<T: Copy, const N: usize>(&mut self, choices: [T; N]) -> T {
        choices[self.rng.below(N as u64) as usize]
    }

    fn millis(&mut self, least: u64, most: u64) -> Duration {
        Duration::micros(self.rng.between(1_000 * least, 1_000 * most))
    }
}

impl Program {
    /// Creates the program for connection `number`. Returns `None` if the action runs no
    /// application.
    pub(super) fn new(
        now: Instant,
        action: &Action,
        number: u32,
        index: u32,
        mut rng: Rng,
        seed: u64,
    ) -> Option<Program> {
        let &Action::RunApplication {
            client,
            application,
            duration,
            pause,
            burst,
            ..
        } = action
        else {
            return None;
        };

        Some(Program {
            application,
            until: now + duration,
            pause,
            burst,
            memory: Memory::Nothing,
            replies: Vec::new(),
            pending_replies: 0,
            wakes_at: Some(now + Duration(rng.below(pause.0))),
            rest: None,
            final_read_attempts: 0,
            cache: LocalCache::default(),
            // Every other run has long strings, on one connection. More would fill a small cache.
            has_long_strings: seed % 2 == 1 && index == 0,
            uses_sentinel_port: application == Application::Discovery
                && discovery::uses_sentinel_port(index, &mut rng),
            draw: Draw {
                rng,
                seed,
                client,
                name: format!("{client}.{number}"),
                index,
                values: 0,
                now,
            },
        })
    }

    pub(super) fn uses_sentinel_port(&self) -> bool {
        self.uses_sentinel_port
    }

    pub(super) fn wakes_at(&self) -> Option<Instant> {
        self.wakes_at
    }

    pub(super) fn on_reply(&mut self, now: Instant, reply: &[u8]) {
        let reply = Value::decode(&mut &reply[..]).unwrap_or(Value::Nil);
        self.pending_replies = self.pending_replies.saturating_sub(1);
        if self.pending_replies == 0 {
            let usual = Duration(self.draw.rng.below(self.pause.0));
            self.wakes_at = Some(now + self.rest.unwrap_or(usual));
        }
        self.cache.on_reply(&reply);
        self.replies.push(reply);
    }

    pub(super) fn on_message(&mut self, message: &[u8]) {
        self.cache.on_message(message);
    }

    /// Schedules a reconnect after the connection has closed, or could not be opened.
    pub(super) fn on_closed(&mut self, now: Instant) {
        self.memory = Memory::Nothing;
        self.pending_replies = 0;
        self.replies.clear();
        self.cache = LocalCache::default();
        self.wakes_at = Some(now + RECONNECT_DELAY + Duration(self.draw.rng.below(self.pause.0)));
    }

    /// Decides what the program does now that its timer has fired.
    pub(super) fn wake(&mut self, now: Instant) -> Move {
        self.draw.now = now;
        let memory = std::mem::take(&mut self.memory);
        let replies = std::mem::take(&mut self.replies);

        if self.pending_replies > 0 {
            return Move::Close;
        }

        let keeps_cache = self.application == Application::LocalCache && self.draw.index > 0;
        let quiet = self.until..self.until + local_cache::QUIET;
        if keeps_cache && quiet.contains(&now) {
            self.wakes_at = Some(quiet.end);
            return Move::Rest;
        }

        let turn = if now >= self.until {
            let has_read = self.final_read_attempts > 0
                && !replies.is_empty()
                && !replies.iter().any(is_error);
            self.final_read_attempts += 1;
            let lines = self.last_reads();
            if has_read || lines.is_empty() || self.final_read_attempts > FINAL_READ_ATTEMPTS {
                return Move::End;
            }
            Turn::of(["UNWATCH".into()].into_iter().chain(lines))
        } else if let Some(end) = self.silent_until(now)
            && !self.is_busy(&memory)
        {
            self.wakes_at = Some(end + Duration(self.draw.rng.below(self.pause.0)));
            return Move::Rest;
        } else if let Some(turn) = self.turn(memory, &replies) {
            turn
        } else {
            return Move::End;
        };
        if turn.lines.is_empty() {
            return Move::Close;
        }

        let subscribes = turn.lines.iter().any(|line| line.contains("SUBSCRIBE"));
        let reply_deadline = turn
            .reply_timeout
            .or(subscribes.then_some(SUBSCRIBER_TIMEOUT))
            .map(|reply_timeout| now + reply_timeout);
        self.wakes_at = reply_deadline.or(turn.blocks.then_some(self.until));
        self.memory = turn.memory;
        self.pending_replies = turn.lines.len();
        self.rest = turn.rest;
        let lines = turn.lines;
        let ends_input = turn.ends_input;
        Move::Send { lines, ends_input }
    }

    /// Returns the end of the current silence, if the program sends in bursts and is between two.
    fn silent_until(&self, now: Instant) -> Option<Instant> {
        let burst = self.burst?.0;
        let period = now.0 / burst;
        let is_silent = period % 2 == 1;
        is_silent.then_some(Instant((period + 1) * burst))
    }

    /// Tells whether the program keeps sending between bursts. Workers go on waiting for jobs while
    /// all others are silent.
    fn is_busy(&self, memory: &Memory) -> bool {
        let is_worker = match self.application {
            Application::Jobs | Application::Groups => jobs::is_worker(&self.draw),
            Application::Workers | Application::Wakeups => true,
            _ => false,
        };
        is_worker || *memory != Memory::Nothing
    }

    /// Draws the next pipeline, or `None` if the program is done. An empty one makes it reconnect.
    fn turn(&mut self, memory: Memory, replies: &[Value]) -> Option<Turn> {
        let draw = &mut self.draw;
        Some(match self.application {
            Application::Lists => lists::turn(draw),
            Application::Transfers => transfers::turn(draw, memory, replies),
            Application::Jobs => jobs::turn(draw),
            Application::Groups => consumer_groups::turn(draw, replies),
            Application::Workers => jobs::one_after_the_other(draw),
            Application::Messages => pubsub::turn(draw, &memory),
            Application::Notifications => notifications::turn(draw, &memory, replies),
            Application::Discovery => discovery::turn(draw, &memory, self.uses_sentinel_port),
            Application::LocalCache => self.cache.turn(draw),
            Application::Locks => locks::turn(draw, memory, replies),
            Application::Scans => scans::turn(draw, &memory, replies),
            Application::Load => load::turn(draw),
            Application::Commands => random_commands::turn(draw),
            Application::CacheAside => cache_aside::turn(draw, memory, replies),
            Application::Bulk => bulk::turn(draw, bulk::large_request),
            Application::LargeReplies => bulk::take_job(draw, &memory, replies),
            Application::CostlyScripts => bulk::turn(draw, bulk::costly_script),
            Application::LongScripts => long_scripts::turn(draw),
            Application::Wakeups => wakeups::turn(draw, replies)?,
            Application::Dialogues if self.has_long_strings => {
                scripted_replies::turn(draw, memory, scripted_replies::fixed_or_long)
            }
            Application::Dialogues => scripted_replies::turn(draw, memory, scripted_replies::fixed),
        })
    }

    /// Returns the final reads, which show the checks what the cluster has kept.
    fn last_reads(&self) -> Vec<String> {
        if self.draw.index > 0 {
            return Vec::new();
        }
        match self.application {
            Application::Lists => lists::read_all(self.until),
            Application::Transfers => transfers::audit(),
            Application::Bulk | Application::LargeReplies | Application::CostlyScripts => {
                bulk::audit()
            }
            Application::Jobs => jobs::audit(),
            Application::LocalCache => local_cache::audit(),
            Application::Groups => consumer_groups::audit(),
            _ => Vec::new(),
        }
    }
}
