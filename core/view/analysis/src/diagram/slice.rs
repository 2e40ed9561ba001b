//! A slice of the sequence diagram: some thousand steps as arrows (messages), marks (events) and
//! roles. Thinning a slice merges items that are close in time.

use flotilla_frame::explain::explain;
use flotilla_frame::frame::messages::{labeled, sent_in};
use flotilla_frame::model::{BandRole, MessageKind, Weight};
use flotilla_frame::observer::RunObserver;
use flotilla_frame::observer::causal_link::SentMessage;
use flotilla_raft::Event as RaftEvent;
use flotilla_replica::Event as ReplicaEvent;
use flotilla_replica::monitoring::RoleKind;
use flotilla_sim::{Address, MessageId, Node, Place, SimEvent, SimEventKind, Status, Step, World};
use flotilla_types::{Index, Instant, SmallMap, SmallSet};
use std::sync::Arc;

/// The lanes in order: servers, also those that are added later, clients, the model service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Lanes {
    pub servers: u16,
    pub clients: u16,
}

impl Lanes {
    pub fn of(world: &World) -> Lanes {
        Lanes {
            servers: world.scenario().servers() as u16,
            clients: world.clients().len() as u16,
        }
    }

    fn of_place(self, place: Place) -> Option<u16> {
        match place {
            Place::Node(node) => Some(node.0 as u16 - 1),
            Place::Client(client) => Some(self.servers + client.0 as u16 - 1),
            Place::Model => Some(self.servers + self.clients),
            Place::World => None,
        }
    }

    fn of_address(self, address: Address) -> u16 {
        let lane = self.of_place(address.into());
        lane.expect("every address has a lane")
    }

    pub fn names(self) -> Vec<String> {
        let servers = (1..=self.servers).map(|id| format!("n{id}"));
        let clients = (1..=self.clients).map(|id| format!("c{id}"));
        servers.chain(clients).chain(["model".into()]).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fate {
    Arrived,
    Lost,
    InFlight,
}

/// A message, or several that are drawn as one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Arrow {
    pub id: u64,
    pub from: u16,
    pub to: u16,
    /// The kind of message. A message of a trace may have none.
    pub kind: Option<MessageKind>,
    pub fate: Fate,
    pub sent_at: Instant,
    pub ended_at: Instant,
    pub sent_step: u64,
    pub ended_step: u64,
    /// How many messages it stands for.
    pub count: u64,
    pub label: Arc<str>,
}

impl Arrow {
    /// Returns the index of the arrow's kind among all kinds, or one past the last if it has none.
    pub(crate) fn kind_index(&self) -> usize {
        self.kind
            .map_or(MessageKind::ALL.len(), |kind| kind as usize)
    }

    fn new(
        lanes: Lanes,
        message: &SentMessage,
        label: Arc<str>,
        fate: Fate,
        ended_step: u64,
        ended_at: Instant,
    ) -> Arrow {
        Arrow {
            id: message.id.0,
            from: lanes.of_address(message.from),
            to: lanes.of_address(message.to),
            kind: Some(message.kind),
            fate,
            sent_at: message.sent_at,
            ended_at,
            sent_step: message.sent_step,
            ended_step,
            count: 1,
            label,
        }
    }
}

/// An event, or several that are drawn as one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mark {
    pub id: u64,
    pub time: Instant,
    /// The event's lane; none for the network and for manual faults.
    pub lane: Option<u16>,
    pub kind: &'static str,
    pub weight: Weight,
    pub count: u64,
    /// The new commit index if the event is a commit, or else 0.
    pub commits: Index,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoleChange {
    pub lane: u16,
    pub time: Instant,
    pub state: LaneState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LaneState {
    pub role: BandRole,
    pub term: u64,
}

impl LaneState {
    fn of(node: &Node) -> LaneState {
        let (role, term) = match (node.state(), node.status()) {
            (Some(server), _) => {
                let role = match server.role {
                    RoleKind::Follower => BandRole::Follower,
                    RoleKind::PreCandidate => BandRole::PreCandidate,
                    RoleKind::Candidate => BandRole::Candidate,
                    RoleKind::Leader => BandRole::Leader,
                };
                (role, server.term.0)
            }
            (None, Status::Failed(_)) => (BandRole::Failed, 0),
            (None, _) if node.is_unrecorded() => (BandRole::Unrecorded, 0),
            (None, _) => (BandRole::Down, 0),
        };
        LaneState { role, term }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkChange {
    pub link: (u16, u16),
    pub time: Instant,
    pub cut: bool,
}

/// The number of steps in one slice.
pub(super) const STEPS: u64 = 4_096;

/// A part of the run. A message belongs to the slice in which it arrives or is lost.
#[derive(Clone, Debug)]
pub struct Slice {
    pub begins: Instant,
    pub ends: Instant,
    /// When the first of its messages was sent.
    pub earliest: Instant,
    /// Each server's state at the start of the slice, which `cuts` also describes. None for a
    /// server that is added later.
    pub states: Vec<Option<LaneState>>,
    pub cuts: SmallSet<(u16, u16)>,
    pub arrows: Vec<Arrow>,
    pub marks: Vec<Mark>,
    pub role_changes: Vec<RoleChange>,
    pub link_changes: Vec<LinkChange>,
}

impl Slice {
    /// Returns an empty slice that starts at the world's present moment.
    pub fn after(world: &World) -> Slice {
        let lanes = Lanes::of(world);
        Slice {
            begins: world.now(),
            ends: world.now(),
            earliest: world.now(),
            states: (0..lanes.servers)
                .map(|lane| world.nodes().get(usize::from(lane)).map(LaneState::of))
                .collect(),
            cuts: cuts(lanes, world),
            arrows: Vec::new(),
            marks: Vec::new(),
            role_changes: Vec::new(),
            link_changes: Vec::new(),
        }
    }
}

fn cuts(lanes: Lanes, world: &World) -> SmallSet<(u16, u16)> {
    let cuts = world.network().cuts();
    cuts.map(|(from, to)| {
        let lane = |node| lanes.of_address(Address::Node(node));
        (lane(from), lane(to))
    })
    .collect()
}

/// Adds the steps of a run to a slice.
#[derive(Clone, Debug)]
pub(super) struct Writer {
    pub slice: Slice,
    lanes: Lanes,
    states: Vec<Option<LaneState>>,
    cuts: SmallSet<(u16, u16)>,
    /// The labels of messages in flight.
    labels: SmallMap<MessageId, Arc<str>>,
}

impl Writer {
    pub fn after(world: &World) -> Writer {
        let slice = Slice::after(world);
        Writer {
            lanes: Lanes::of(world),
            states: slice.states.clone(),
            cuts: slice.cuts.clone(),
            labels: world
                .network()
                .in_flight()
                .map(|message| labeled(world, message))
                .collect(),
            slice,
        }
    }

    /// Returns the arrow of a message that has not arrived.
    pub fn in_flight(&self, message: &SentMessage) -> Arrow {
        let label = self.labels.get(&message.id).cloned().unwrap_or_default();
        // No step has ended the message yet, which the step number 0 stands for.
        Arrow::new(
            self.lanes,
            message,
            label,
            Fate::InFlight,
            0,
            message.arrives_at,
        )
    }

    pub fn write(&mut self, world: &World, observer: &RunObserver, step: &Step) {
        self.slice.ends = step.time;
        for ended in observer.open_causes.ended() {
            let fate = match ended.lost {
                None => Fate::Arrived,
                Some(_) => Fate::Lost,
            };
            let label = self.labels.remove(&ended.message.id).unwrap_or_default();
            let arrow = Arrow::new(
                self.lanes,
                &ended.message,
                label,
                fate,
                step.number,
                step.time,
            );
            self.slice.earliest = self.slice.earliest.min(arrow.sent_at);
            self.slice.arrows.push(arrow);
        }

        self.labels
            .extend(sent_in(world, step).map(|message| labeled(world, message)));
        for (index, event) in step.events.iter().enumerate() {
            self.mark(step, index, event);
        }
        self.record_changes(world, step.time);
    }

    fn mark(&mut self, step: &Step, index: usize, event: &SimEvent) {
        // These events get no mark, because arrows show them.
        if matches!(
            event.kind,
            SimEventKind::Sent { .. } | SimEventKind::Delivered { .. }
        ) {
            return;
        }

        let explanation = explain(event);
        let commits = match &event.kind {
            SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::CommitAdvanced { to, .. })) => *to,
            _ => Index(0),
        };
        self.slice.marks.push(Mark {
            id: flotilla_frame::events::event_id(step.number, index),
            time: step.time,
            lane: self.lanes.of_place(event.place),
            kind: explanation.kind,
            weight: if step.is_of_throttle(event) {
                Weight::Trace
            } else {
                explanation.weight
            },
            count: 1,
            commits,
        });
    }

    fn record_changes(&mut self, world: &World, time: Instant) {
        for (lane, node) in world.nodes().iter().enumerate() {
            let state = LaneState::of(node);
            if self.states[lane] != Some(state) {
                self.states[lane] = Some(state);
                let lane = lane as u16;
                self.slice
                    .role_changes
                    .push(RoleChange { lane, time, state });
            }
        }

        let cuts = cuts(self.lanes, world);
        if cuts == self.cuts {
            return;
        }
        for (links, former, cut) in [(&cuts, &self.cuts, true), (&self.cuts, &cuts, false)] {
            let changed = links.iter().filter(|link| !former.contains(*link));
            let link_changes = changed.map(|link| LinkChange {
                link: *link,
                time,
                cut,
            });
            self.slice.link_changes.extend(link_changes);
        }
        self.cuts = cuts;
    }
}

/// Merges arrows of one kind and link if both ends are closer than `within` microseconds.
pub(super) fn merge_arrows(arrows: &[Arrow], within: u64) -> Vec<Arrow> {
    let mut merged: Vec<Arrow> = Vec::new();
    let mut newest: SmallMap<_, usize> = SmallMap::new();
    for arrow in arrows {
        let key = (arrow.from, arrow.to, arrow.kind_index(), arrow.fate);
        let near = newest.get(&key).copied();
        let near = near.filter(|index| {
            let earlier = &merged[*index];
            earlier.sent_at.0.abs_diff(arrow.sent_at.0) < within
                && earlier.ended_at.0.abs_diff(arrow.ended_at.0) < within
        });
        match near {
            Some(index) => merged[index].count += arrow.count,
            None => {
                newest.insert(key, merged.len());
                merged.push(arrow.clone());
            }
        }
    }
    merged
}

/// Merges marks of one kind and lane that are closer than `within` microseconds.
pub(super) fn merge_marks(marks: &[Mark], within: u64) -> Vec<Mark> {
    let mut merged: Vec<Mark> = Vec::new();
    let mut newest: SmallMap<_, usize> = SmallMap::new();
    for mark in marks {
        let key = (mark.lane, mark.kind);
        let near = newest.get(&key).copied();
        let near = near.filter(|index| mark.time.0 - merged[*index].time.0 < within);
        match near {
            Some(index) => merged[index].count += mark.count,
            None => {
                newest.insert(key, merged.len());
                merged.push(mark.clone());
            }
        }
    }
    merged
}

/// Keeps only the last of a server's role changes that are closer than `within` microseconds.
fn merge_role_changes(role_changes: &[RoleChange], within: u64) -> Vec<RoleChange> {
    let mut merged: Vec<RoleChange> = Vec::new();
    let mut newest: SmallMap<_, usize> = SmallMap::new();
    for change in role_changes {
        let near = newest.get(&change.lane).copied();
        let near = near.filter(|index| change.time.0 - merged[*index].time.0 < within);
        match near {
            Some(index) => merged[index].state = change.state,
            None => {
                newest.insert(change.lane, merged.len());
                merged.push(*change);
            }
        }
    }
    merged
}

/// Merges with wider and wider gaps until at most `max` items are left. Returns the last gap, too.
pub(super) fn thin<T>(
    items: Vec<T>,
    max: usize,
    first_gap: u64,
    merge: impl Fn(&[T], u64) -> Vec<T>,
) -> (Vec<T>, u64) {
    let mut merged = items;
    let mut within = 0;
    while merged.len() > max {
        let before = merged.len();
        within = if within == 0 {
            first_gap.max(1)
        } else {
            within * 2
        };
        merged = merge(&merged, within);
        // Give up before the gap overflows. Items of different kinds or lanes never merge, so more
        // than `max` may remain.
        if merged.len() == before && within > u64::MAX / 4 {
            break;
        }
    }
    (merged, within)
}

/// The maximum number of arrows, and of marks, in a thinned slice.
const MAX_THINNED: usize = 160;
/// A thinned slice keeps about this many role changes of each server at most.
const ROLE_CHANGES: u64 = 64;

/// Returns a copy of the slice that is small enough to keep for the whole run.
pub(super) fn thinned(slice: &Slice) -> Slice {
    let span = slice.ends.0 - slice.begins.0;
    let marks = slice.marks.iter();
    let marks = marks.filter(|mark| !matches!(mark.weight, Weight::Trace));
    let marks: Vec<Mark> = marks.cloned().collect();

    let first_gap = span / 256;
    let (arrows, _) = thin(slice.arrows.clone(), MAX_THINNED, first_gap, merge_arrows);
    let (marks, _) = thin(marks, MAX_THINNED, first_gap, merge_marks);
    Slice {
        arrows,
        marks,
        role_changes: merge_role_changes(&slice.role_changes, span / ROLE_CHANGES),
        states: slice.states.clone(),
        cuts: slice.cuts.clone(),
        link_changes: slice.link_changes.clone(),
        ..*slice
    }
}
