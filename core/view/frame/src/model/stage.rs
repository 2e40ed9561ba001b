//! The data of the stage, which is the playground's drawing of the cluster: the keys and commands
//! in caches, log entries and clients, and the history of one key.

use super::{CacheRowView, ShadowView, StageNetwork, StageServer, Tone, playground_types};
use serde::{Deserialize, Serialize};

playground_types! {
    #[derive(Deserialize)]
    pub struct KeyName {
        pub database: u8,
        /// The key as text. It is quoted and escaped if it is not UTF-8, or begins with a quote.
        pub name: String,
    }

    pub struct StageView {
        /// The keys that are shown, in the order in which they are drawn.
        pub keys: Vec<StageKey>,
        /// The caches of the running servers.
        pub caches: Vec<StageCache>,
        /// The servers whose process has ended, each with the word for how: `killed`.
        pub down: Vec<(u32, &'static str)>,
        /// The newest entries of all logs.
        pub entries: Vec<StageEntry>,
        pub clients: Vec<StageClient>,
        pub subjects: Vec<EventSubject>,
        /// The last commit before the latest election.
        pub inherited: Option<StageCommit>,
        pub shadows: Vec<ShadowView>,
        /// The newest snapshot that each server has taken. Empty outside a story or walkthrough.
        pub snapshots: Vec<StageSnapshot>,
        /// All servers that exist at this moment.
        pub servers: Vec<StageServer>,
        pub network: StageNetwork,
        pub are_timers_held: bool,
        /// Whether Flotilla's additions to the paper's elections are turned off.
        pub is_as_in_paper: bool,
        /// Whether the settings have the defaults of real servers.
        pub is_as_on_real_server: bool,
        pub table: Option<StageTable>,
    }

    /// The given logs from which a run has started.
    pub struct StageTable {
        pub text: String,
        /// Whether no action has happened yet, so that the playground's analysis of these logs
        /// still holds.
        pub is_at_rest: bool,
        /// The terms of the entries that the table proves safe. An exercise hides them.
        pub safe: Option<Vec<u64>>,
        /// Says for each server whether it can win at the start, if the run has a reader's rule or
        /// an injected bug. The analysis of the logs alone assumes that it has none.
        pub altered_elections: Option<Vec<String>>,
    }

    pub struct StageSnapshot {
        pub server: u32,
        /// The last index that it covers.
        pub last: u64,
        /// Whether it was taken in an earlier cluster.
        pub is_foreign: bool,
        /// A value for each key shown. None if the snapshot lacks the key, or the value is not
        /// known.
        pub values: Vec<Option<String>>,
        /// How many keys it has in all.
        pub keys: usize,
    }

    #[derive(Default)]
    pub struct StageCommit {
        pub index: u64,
        /// The servers that had stored the entry, as far as its leader knew.
        pub servers: Vec<u32>,
    }

    pub struct StageKey {
        pub key: KeyName,
        /// The key's priority, from 0. With room for fewer keys, those with the lowest ranks stay.
        pub rank: usize,
    }

    pub struct StageCache {
        pub server: u32,
        /// `cache at entry 13`.
        pub title: String,
        /// A value for each key shown.
        pub values: Vec<StageValue>,
        /// How many keys it has in all.
        pub keys: usize,
    }

    pub struct StageValue {
        /// The value, its first members, or why there is none.
        pub text: String,
        pub exists: bool,
        /// The index of the entry that last wrote or removed the key on this server.
        pub written_by: Option<u64>,
        pub state: ValueState,
        /// The remaining share of its time to live.
        pub percent_left: Option<u64>,
        /// The remaining time to live in words: `1.6 s`.
        pub time_left: Option<String>,
    }

    #[derive(Copy)]
    pub enum ValueState {
        Current,
        /// The server has just applied it.
        New,
        /// Another server has applied a later change.
        Behind,
        /// An invariant is violated, and no entry that is still to come explains the difference.
        Wrong,
        /// The server applied the value before its entry was committed. Only an injected bug causes
        /// this.
        Uncommitted,
    }

    pub struct StageEntry {
        pub index: u64,
        pub term: u64,
        pub text: String,
        /// The first key that it names.
        pub key: Option<KeyName>,
        /// Whether it names the key that the reader has chosen to follow.
        pub is_followed: bool,
        /// Whether it is about sessions, settings or time, and has no command of a client.
        pub is_housekeeping: bool,
        /// The number of its request in the client's session.
        pub number: Option<u64>,
    }

    #[derive(Copy)]
    pub enum ClientKind {
        /// It sends commands on a connection to one server.
        Redis,
        /// The client of the Raft paper, which has a session and retries by itself.
        Paper,
    }

    #[derive(Default)]
    pub struct StageClient {
        pub id: u32,
        /// How it has sent its latest request, or has prepared to. `None` before the first.
        pub kind: Option<ClientKind>,
        /// The command that it waits for, or else its last one. Empty before the first.
        pub command: String,
        /// The open request without its value.
        pub short: String,
        /// The first key of that command.
        pub key: Option<KeyName>,
        /// The reply, or what it waits for.
        pub told: String,
        /// Whether the reply is the status `OK`, and not a value with that text.
        pub is_ok: bool,
        pub waits: bool,
        pub tone: Tone,
        /// While the client waits: the reply to its previous command, if that came just before.
        pub previous: Option<String>,
        /// In a story about a lock, what the client believes: `holds the lock`.
        pub lock: Option<String>,
        /// Whether the reply came from a cluster that another has replaced since.
        pub is_of_old_cluster: bool,
        /// Whether it has set its requests aside until the action `wake_client`.
        pub is_resting: bool,
    }

    /// The command of a recent event whose caption doesn't name it.
    pub struct EventSubject {
        pub time: u64,
        pub kind: &'static str,
        pub command: String,
    }

    #[derive(Default)]
    pub struct FoundKeys {
        pub rows: Vec<CacheRowView>,
        /// How many more keys match.
        pub more: usize,
    }

    pub struct KeyHistory {
        /// `A string, without an expiry`.
        pub about: String,
        /// The rows around the moment shown, oldest first.
        pub rows: Vec<KeyHistoryRow>,
        pub has_earlier: bool,
        pub has_later: bool,
    }

    /// A request, or a change that no known client asked for. It tells only what has happened by
    /// the moment shown.
    #[derive(Default)]
    pub struct KeyHistoryRow {
        pub time: u64,
        /// The event by which it began.
        pub event: u64,
        pub client: Option<u32>,
        /// The name or address of a recorded connection, which is shown instead of `client`.
        pub sender: Option<String>,
        pub command: String,
        pub reply: String,
        /// `entry 13`, `never applied`.
        pub outcome: String,
        pub tone: Tone,
        /// When each server applied the entry. Empty if there is no entry.
        pub servers: Vec<AppliedBy>,
    }

    pub struct AppliedBy {
        /// `n1 applied it after 22 ms.`
        pub text: String,
        pub time: Option<u64>,
    }
}
