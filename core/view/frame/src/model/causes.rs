//! The playground's data about why an event happened: earlier steps of the simulation, and the
//! links between them.

use super::{ComparedEntry, EventView, KeyName, Phrase, playground_types};
use serde::Serialize;

playground_types! {
    pub struct WhyView {
        pub event: EventView,
        /// For a commit: who has stored the entry, as the leader knows.
        pub commit: Option<CommitView>,
        /// What started its step, if no earlier step did.
        pub origin: Option<String>,
        /// How earlier steps led to the event's own step.
        pub reasons: Vec<ReasonView>,
        /// All steps that led to it, newest first.
        pub causes: Vec<CauseView>,
        /// Whether there are earlier causes than those listed.
        pub more: bool,
        /// The texts of the event and of its causes as phrases, where they quote users' data.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub marked: Vec<Vec<Phrase>>,
    }

    /// The cause of a reply, of a key's state or of a failed check, found by following the data.
    pub struct Diagnosis {
        /// `Why did c2 get nil?`
        pub question: String,
        pub judgment: Judgment,
        /// The judgment in a sentence: `The right answer was "cat".` It is empty if the question
        /// says all.
        pub verdict: String,
        /// What happened and why: `n3 never applied the write, because it trusts a snapshot of
        /// another cluster.`
        pub cause: String,
        /// Like `cause`, but without any injected bug or custom rule.
        pub symptom: String,
        /// The events that the cause consists of, newest first.
        pub links: Vec<DataLink>,
        /// The key that it is about: the first one, if a command names several.
        pub key: Option<KeyName>,
        /// The entry that wrote the key or should have, in the log of the server in question.
        pub entry: Option<ComparedEntry>,
        /// Its texts and the title of its finding as phrases, where they quote users' data.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub marked: Vec<Vec<Phrase>>,
    }

    /// What the checks say.
    #[derive(Copy)]
    pub enum Judgment {
        Right,
        /// No check has judged it.
        Unchecked,
        /// The reply is wrong, or a check has failed.
        Wrong,
    }

    pub struct DataLink {
        pub event: u64,
        pub time: u64,
        /// `n3 skips entry 286, SET pet cat`.
        pub title: String,
        pub detail: String,
        /// The event itself, if an injected bug or a custom rule decided it.
        pub deviation: Option<EventView>,
    }

    pub struct CommitView {
        /// The last entry that is committed.
        pub index: u64,
        pub term: u64,
        pub voters: Vec<VoterView>,
    }

    pub struct VoterView {
        pub id: u64,
        pub stored: bool,
    }

    pub struct CauseView {
        pub step: u64,
        pub time: u64,
        /// The step in a few words: `n3 stored entry 13`.
        pub short: String,
        /// The links from this step to later ones. Never empty.
        pub leads_to: Vec<ReasonView>,
        /// The step's important events.
        pub events: Vec<EventView>,
        /// What started this step, if no earlier step did.
        pub origin: Option<String>,
    }

    /// A link from an earlier step to a later one.
    pub struct ReasonView {
        /// The number of the earlier step. `since` is its time, and `from` its place, such as `n1`.
        pub cause: u64,
        pub since: u64,
        pub from: String,
        /// The number of the later step. `until` is its time, and `to` its place.
        pub effect: u64,
        pub until: u64,
        pub to: String,
        pub kind: ReasonKind,
        /// The id of the message that links the steps, if one does.
        pub message: Option<u64>,
        /// The link in words, with the numbers.
        pub sentence: String,
    }

    #[derive(Copy)]
    pub enum ReasonKind {
        /// A message arrived or was lost.
        Message,
        /// A write became durable.
        Disk,
        /// A timer ran out.
        Timer,
        /// Votes or stored entries of other servers made a majority.
        Quorum,
        /// A server was down, cut off or not heard.
        Silence,
        /// A client sent the request, or the leader appended it to its log.
        Request,
        /// A server restarted or resumed.
        Restart,
        /// An input waited for a paused or slow server.
        Waiting,
    }

    /// A part of the event log, as text for a file.
    pub struct ExportView {
        pub text: String,
        /// The next part starts after this step; none at the end.
        pub next: Option<u64>,
    }
}
