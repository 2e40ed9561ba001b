//! A time window of the sequence diagram. Arrows and marks are stored by column: one vector for
//! each property.

use super::playground_types;
use serde::Serialize;

playground_types! {
    pub struct WindowView {
        pub from: u64,
        pub to: u64,
        /// The diagram is complete up to this time. Ask again if the window ends later and the run
        /// goes further.
        pub read_to: u64,
        /// The names of the lanes: servers, then clients, then the model service.
        pub lanes: Vec<String>,
        /// How many lanes are servers.
        pub servers: u32,
        /// What the numbers in `arrows.kind` mean.
        pub kinds: Vec<super::MessageKind>,
        /// How many messages of each kind the window has, including hidden ones.
        pub counts: Vec<u64>,
        /// Arrows and marks of one kind are drawn as one if they are closer than this, in
        /// microseconds; 0 if nothing was merged.
        pub merged_within: u64,
        pub arrows: ArrowsView,
        pub marks: MarksView,
        /// The servers' roles over time.
        pub bands: Vec<BandView>,
        /// Cut links over time.
        pub cuts: Vec<CutSpanView>,
    }

    /// Messages; all columns have the same length.
    #[derive(Default)]
    pub struct ArrowsView {
        pub id: Vec<u64>,
        /// The sender's lane.
        pub from: Vec<u32>,
        pub to: Vec<u32>,
        /// An index into `kinds`, or `kinds.len()` for a message of a trace that has no kind.
        pub kind: Vec<u32>,
        pub sent_at: Vec<u64>,
        /// When it arrived or was lost, or will arrive.
        pub ended_at: Vec<u64>,
        pub sent_step: Vec<u64>,
        /// The step in which it arrived or was lost; 0 while it is in flight.
        pub ended_step: Vec<u64>,
        /// 0: arrived, 1: lost, 2: in flight.
        pub fate: Vec<u32>,
        /// How many messages it stands for.
        pub count: Vec<u64>,
        /// The message's label. The column is empty if there are too many arrows to leave room for
        /// labels.
        pub label: Vec<String>,
    }

    /// Events; all columns have the same length.
    #[derive(Default)]
    pub struct MarksView {
        pub id: Vec<u64>,
        pub time: Vec<u64>,
        /// The event's lane; -1 for the network and for manual faults.
        pub lane: Vec<i32>,
        pub kind: Vec<String>,
        /// 2: story, 1: detail, 0: trace (see `Weight`).
        pub weight: Vec<u32>,
        /// How many events it stands for.
        pub count: Vec<u64>,
        /// The new commit index if the event is a commit, or else 0.
        pub commits: Vec<u64>,
    }

    pub struct BandView {
        pub lane: u32,
        pub from: u64,
        pub to: u64,
        pub role: BandRole,
        /// The server's term; 0 while it is down.
        pub term: u64,
    }

    #[derive(Copy)]
    pub enum BandRole {
        Down,
        /// It could not start, or its disk failed.
        Failed,
        Follower,
        /// It asks for pre-votes.
        PreCandidate,
        Candidate,
        Leader,
        /// The recording doesn't cover the server at this time.
        Unrecorded,
    }

    pub struct CutSpanView {
        pub from_lane: u32,
        pub to_lane: u32,
        pub from: u64,
        pub to: u64,
    }
}
