//! The types for the lines of a trace. A server is identified by its index in [`Header::nodes`].

use crate::check_list::Check;
use crate::json::Json;
use flotilla_types::{Duration, Index, Instant, Position, Term};
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Header {
    pub nodes: Vec<String>,
    /// The run's title, like `python3 raft.py, run 2`.
    pub name: Option<String>,
    /// Checks that are off.
    pub without: BTreeSet<Check>,
    /// The planned commands and faults, from which `test-raft --again` repeats the run. With a
    /// plan, only `without` turns checks off: a missing field does not, because the run may have
    /// failed before the field first appeared.
    pub plan: Option<Json>,
    /// The command that repeats the run.
    pub repeat: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    pub at: Instant,
    pub event: Event,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    Step(Step),
    Fault(Fault),
    Failed(Verdict),
}

impl Line {
    #[must_use]
    pub fn step(&self) -> Option<&Step> {
        match &self.event {
            Event::Step(step) => Some(step),
            Event::Fault(_) | Event::Failed(_) => None,
        }
    }

    #[must_use]
    pub fn fault(&self) -> Option<&Fault> {
        match &self.event {
            Event::Fault(fault) => Some(fault),
            Event::Step(_) | Event::Failed(_) => None,
        }
    }
}

/// One input of a server, and its answer.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    pub node: usize,
    pub input: Input,
    pub send: Vec<Sent>,
    pub apply: Vec<Applied>,
    pub change: Change,
    /// The other lines that the program printed.
    pub notes: Vec<String>,
}

impl Step {
    /// Tells whether the step is a wake-up that did nothing. It may have notes.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.input == Input::Wake
            && self.send.is_empty()
            && self.apply.is_empty()
            && self.change == Change::default()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    Start,
    Wake,
    /// A message arrives, with its id if the trace has ids.
    Receive(Option<u64>),
    Propose(Command),
}

impl Input {
    /// The value of `do`.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Input::Start => "start",
            Input::Wake => "wake",
            Input::Receive(_) => "receive",
            Input::Propose(_) => "propose",
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Sent {
    pub id: Option<u64>,
    pub to: usize,
    /// One of [`KINDS`].
    pub kind: Option<&'static str>,
    /// The body to display: the message's `show` if it has one, and otherwise its `body`.
    pub body: Option<Json>,
}

/// The names of the simulator's `MessageKind`s that Raft has, each with its words in a sentence.
pub const KINDS: [(&str, &str); 13] = [
    ("preVoteRequest", "pre-vote request"),
    ("preVoteResponse", "pre-vote response"),
    ("timeoutNow", "TimeoutNow"),
    ("voteRequest", "vote request"),
    ("voteResponse", "vote response"),
    ("append", "append"),
    ("heartbeat", "heartbeat"),
    ("heartbeatResponse", "heartbeat response"),
    ("appendResponse", "append response"),
    ("snapshot", "snapshot"),
    ("snapshotResponse", "snapshot response"),
    ("readIndex", "read index request"),
    ("readIndexResponse", "read index response"),
];

/// A string without its quotes, or other JSON with sorted fields.
pub type Command = Arc<str>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub term: Term,
    pub command: Option<Command>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Applied {
    Entry(Index, Option<Command>),
    Snapshot(Index),
}

impl Applied {
    #[must_use]
    pub fn index(&self) -> Index {
        match self {
            Applied::Entry(index, _) | Applied::Snapshot(index) => *index,
        }
    }
}

/// The state that a step reports. `None` is unchanged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Change {
    pub term: Option<Term>,
    pub role: Option<Role>,
    /// The server voted for. `Some(None)` reports that there is no vote.
    pub vote: Option<Option<usize>>,
    pub commit: Option<Index>,
    pub base: Option<Position>,
    pub log: Option<Arc<[Entry]>>,
    pub matched: Option<Vec<(usize, Index)>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

impl Role {
    pub const ALL: [Role; 4] = [
        Role::Follower,
        Role::PreCandidate,
        Role::Candidate,
        Role::Leader,
    ];

    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Role::Follower => "follower",
            Role::PreCandidate => "pre-candidate",
            Role::Candidate => "candidate",
            Role::Leader => "leader",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    pub kind: FaultKind,
    pub on: Vec<usize>,
    /// How long it lasts, or how far a clock jumps. Without it, a crash lasts until the server's
    /// next step, and a fault of the network until [`FaultKind::Heal`].
    pub span: Option<Duration>,
    /// The message that is delayed or copied.
    pub id: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultKind {
    Crash,
    /// The servers in `on` are cut off from the others.
    Partition,
    /// One link loses its messages. `on` is the sender and the receiver.
    Cut,
    Delay,
    Copy,
    /// Any message may be lost, delayed or copied.
    Flaky,
    Clock,
    Heal,
}

impl FaultKind {
    pub const ALL: [FaultKind; 8] = [
        FaultKind::Crash,
        FaultKind::Partition,
        FaultKind::Cut,
        FaultKind::Delay,
        FaultKind::Copy,
        FaultKind::Flaky,
        FaultKind::Clock,
        FaultKind::Heal,
    ];

    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            FaultKind::Crash => "crash",
            FaultKind::Partition => "partition",
            FaultKind::Cut => "cut",
            FaultKind::Delay => "delay",
            FaultKind::Copy => "copy",
            FaultKind::Flaky => "flaky",
            FaultKind::Clock => "clock",
            FaultKind::Heal => "heal",
        }
    }
}

/// A failure that the trace's writer reports because the steps don't show it, such as a hang.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// A check's id, or any other name.
    pub failed: String,
    pub node: Option<usize>,
    pub says: Option<String>,
}
