//! What changed on the screen: [`Session`] remembers what the playground has, and sends only the
//! difference.

use super::{Session, checks};
use flotilla_frame::events::{Recorded, views, violation};
use flotilla_frame::frame::recovery::card;
use flotilla_frame::frame::{cache, messages, node_views};
use flotilla_frame::model::{EventView, Frame, LogsView, MessageView, NodeDetail, PageUpdate};
use flotilla_frame::observer::open_causes::OpenCauses;
use flotilla_sim::{Step, World};
use flotilla_types::{Fingerprint, SmallMap};
use serde::Serialize;

/// How many important events the playground gets after a jump.
const EVENTS_AFTER_JUMP: usize = 300;
/// Messages, disk writes and the like are sent for this many steps before the moment shown.
const TRACE_STEPS: u64 = 40;
/// The maximum number of new events to append to the playground's list. If there are more, the list
/// is replaced, as after a jump.
const MAX_NEW_EVENTS: usize = 600;
/// How many of the newest events replace the list during playback. The others follow when playback
/// stops.
const EVENTS_AT_A_GLANCE: usize = 40;

/// What the playground wants to know besides the frame.
#[derive(Clone, Copy, Debug, Default)]
#[doc(alias = "detail query")]
pub struct Look {
    /// How many changed servers get their details sent. Those that have waited longest come first.
    pub servers: usize,
    /// The server whose panel is open. Its details are always kept up to date.
    pub server: Option<u32>,
    /// The message that the reader has opened.
    pub message: Option<u64>,
    /// Whether playback continues at once. A replaced list of events then gets only the newest
    /// ones.
    pub glance: bool,
}

/// What has been sent to the playground so far.
#[derive(Debug)]
pub(super) struct FrameDiff {
    nodes: SentViews,
    details: SentViews,
    /// The index of the server whose details are compared next.
    next_detail: usize,
    clients: SentViews,
    /// Messages in flight, oldest first.
    messages: Vec<MessageView>,
    events: NewEvents,
    /// Whether the playground lacks older events, after an update with `Look::glance`.
    partial_events: bool,
    /// How many marks have been sent; none if they must be replaced.
    sent_markers: Option<usize>,
    logs: Option<LogsView>,
    /// `Session::changes`, the step shown and the latest simulated step, as of the last reading of
    /// the logs. While all three stay the same, the logs are not read again.
    pub logs_read_at: Option<[u64; 3]>,
}

#[derive(Debug)]
enum NewEvents {
    /// Events to append to the playground's list.
    Following(Vec<Recorded>),
    /// The list must be replaced, because time went back or jumped, or because too much has
    /// happened. The number counts the events since then, or since the last frame.
    Replacing(usize),
}

impl Default for FrameDiff {
    fn default() -> FrameDiff {
        FrameDiff {
            nodes: SentViews::default(),
            details: SentViews::default(),
            next_detail: 0,
            clients: SentViews::default(),
            messages: Vec::new(),
            events: NewEvents::Replacing(0),
            partial_events: false,
            sent_markers: None,
            logs: None,
            logs_read_at: None,
        }
    }
}

impl FrameDiff {
    pub(super) fn add_events(&mut self, step: &Step) {
        match &mut self.events {
            NewEvents::Replacing(new) => *new += step.events.len(),
            NewEvents::Following(new) if new.len() + step.events.len() > MAX_NEW_EVENTS => {
                self.events = NewEvents::Replacing(new.len() + step.events.len());
            }
            NewEvents::Following(new) => new.extend(Recorded::all(step)),
        }
    }

    pub(super) fn replace_events(&mut self) {
        self.events = NewEvents::Replacing(0);
    }

    /// Like `replace_events`, but for a jump that is still in progress. It counts as a flood of
    /// events, so that during playback the following frame replaces the list too.
    pub(super) fn overrun(&mut self) {
        self.events = NewEvents::Replacing(MAX_NEW_EVENTS);
    }

    pub(super) fn replace_markers(&mut self) {
        self.sent_markers = None;
    }
}

impl Session {
    /// Returns everything that changed since the last update, and the details that `look` asks for.
    pub fn update(&mut self, look: &Look) -> PageUpdate {
        // After going back in time, the playground drops the servers that don't exist yet. Forget
        // them here too, so that they are sent again when they reappear.
        let servers = self.timeline.world().nodes().len() as u32;
        for sent in [&mut self.frame_diff.nodes, &mut self.frame_diff.details] {
            sent.0.retain(|id, _| *id <= servers);
        }
        let open = look.server.and_then(|id| id.checked_sub(1));
        let open = open.and_then(|index| self.changed_detail(index as usize));
        let details = self.details(look.servers);
        PageUpdate {
            frame: self.next_frame(look.glance),
            details: open.into_iter().chain(details).collect(),
            message: look.message.and_then(|id| self.message(id)),
        }
    }

    /// Returns [`Session::logs`], unless the last call has returned the same.
    pub fn changed_logs(&mut self) -> Option<&LogsView> {
        let version = [
            self.changes,
            self.timeline.world().steps(),
            self.timeline.head_step(),
        ];
        if self.frame_diff.logs_read_at == Some(version) {
            return None;
        }
        self.frame_diff.logs_read_at = Some(version);
        let logs = self.logs();
        if self.frame_diff.logs.as_ref() == Some(&logs) {
            return None;
        }
        Some(self.frame_diff.logs.insert(logs))
    }

    pub fn frame(&mut self) -> Frame {
        self.next_frame(false)
    }

    fn next_frame(&mut self, glance: bool) -> Frame {
        let (events_replaced, events) = self.new_events(glance);
        let markers = &self.log.markers;
        let sent = self.frame_diff.sent_markers.replace(markers.len());

        let world = self.timeline.world();
        let nodes = world
            .nodes()
            .iter()
            .map(|node| node_views::node(world, node));
        let nodes = nodes.filter(|view| self.frame_diff.nodes.update(view.id, view));
        let nodes = nodes.collect();
        let causes = &self.timeline.observer().open_causes;
        let clients = world.clients().iter();
        let clients = clients.map(|client| node_views::client(client, causes.asked(client.id())));
        let clients = clients.filter(|view| self.frame_diff.clients.update(view.id, view));
        let clients = clients.collect();
        let (messages, messages_gone) = changed_messages(
            &mut self.frame_diff.messages,
            messages_in_flight(world, causes),
        );

        let end = world
            .recording()
            .map_or(world.scenario().end, |recording| recording.end());
        Frame {
            time: self.timeline.cursor().0,
            step: world.steps(),
            head_time: self.timeline.head().0,
            head_step: self.timeline.head_step(),
            end_time: end.0,
            searched_to: self.searched_to().map(|time| time.0),
            thinned_before: self.timeline.thinned_before().map(|time| time.0),
            service: cache::service(world),
            hits: cache::hits(world),
            messages,
            messages_gone,
            cuts: node_views::cuts(world),
            events_replaced,
            events,
            markers_replaced: sent.is_none(),
            markers: markers[sent.unwrap_or(0).min(markers.len())..].to_vec(),
            violations: self
                .log
                .checks
                .violations(world.steps())
                .map(violation)
                .collect(),
            checks: checks::states(&self.log.checks, world),
            expectations: self.expectations(),
            nodes,
            clients,
        }
    }

    /// Returns whether the playground must replace its list of events, and the events to send.
    fn new_events(&mut self, glance: bool) -> (bool, Vec<EventView>) {
        let logged = &self.log.events;
        let context = &self.timeline.observer().context;
        let view = |event: &Recorded| context.complete(event.view());
        let shown = self.timeline.world().steps();
        let next = NewEvents::Following(Vec::new());
        match std::mem::replace(&mut self.frame_diff.events, next) {
            NewEvents::Following(new) if glance || !self.frame_diff.partial_events => {
                return (false, new.iter().map(view).collect());
            }
            NewEvents::Replacing(new) if glance => {
                self.frame_diff.partial_events = true;
                // Events come too fast to list, so don't collect them for the next frame either.
                if new >= MAX_NEW_EVENTS {
                    self.frame_diff.events = NewEvents::Replacing(0);
                }
                let past = logged.partition_point(|event| event.step <= shown);
                let newest = &logged[past.saturating_sub(EVENTS_AT_A_GLANCE)..past];
                return (true, newest.iter().map(view).collect());
            }
            NewEvents::Following(_) | NewEvents::Replacing(_) => {}
        }
        self.frame_diff.partial_events = false;

        let recent = shown.saturating_sub(TRACE_STEPS);
        let past = logged.partition_point(|event| event.step <= recent);
        let past = &logged[past.saturating_sub(EVENTS_AFTER_JUMP)..past];
        let mut events: Vec<EventView> = past.iter().map(view).collect();
        self.timeline.replay(recent, shown, &mut |_, step| {
            events.extend(views(step).map(|event| context.complete(event)));
        });
        (true, events)
    }

    /// Returns the details of at most `max` servers that changed. Servers take turns, so that none
    /// waits forever.
    pub fn details(&mut self, max: usize) -> Vec<NodeDetail> {
        let servers = self.timeline.world().nodes().len();
        let mut new = Vec::new();
        for _ in 0..servers {
            if new.len() >= max {
                break;
            }
            let next = self.frame_diff.next_detail;
            self.frame_diff.next_detail = (next + 1) % servers;
            new.extend(self.changed_detail(next));
        }
        new
    }

    /// Returns a server's details, or `None` if there is no such server or the playground has them
    /// already.
    fn changed_detail(&mut self, index: usize) -> Option<NodeDetail> {
        let detail = self.detail(index)?;
        let is_new = self.frame_diff.details.update(detail.id, &detail);
        is_new.then_some(detail)
    }

    pub(super) fn detail(&mut self, index: usize) -> Option<NodeDetail> {
        let hides_bug = self.hides_bug();
        let world = self.timeline.world();
        let node = world.nodes().get(index)?;
        let start = card::of(world, node, self.logs.recovery(node), hides_bug);
        Some(node_views::node_detail(
            world,
            node,
            self.timeline.cursor(),
            start,
        ))
    }
}

/// A digest of what the playground has of each server or client.
#[derive(Debug, Default)]
struct SentViews(SmallMap<u32, u64>);

impl SentViews {
    /// Remembers a view as sent. Returns false if the playground has this view already.
    fn update(&mut self, id: u32, view: &impl Serialize) -> bool {
        let digest = Fingerprint::of(&serde_json::to_string(view).expect("views are JSON"));
        let previous = self.0.insert(id, digest);
        previous != Some(digest)
    }
}

/// Returns the messages that are new or changed, and the numbers of those that are gone. Both lists
/// are sorted by number.
fn changed_messages(
    sent: &mut Vec<MessageView>,
    current: Vec<MessageView>,
) -> (Vec<MessageView>, Vec<u64>) {
    let find = |list: &[MessageView], id: u64| list.binary_search_by_key(&id, |view| view.id);
    let is_unchanged = |view: &&MessageView| find(sent, view.id).is_ok_and(|at| sent[at] == **view);
    let new = current
        .iter()
        .filter(|view| !is_unchanged(view))
        .cloned()
        .collect();
    let gone = sent.iter().map(|view| view.id);
    let gone = gone.filter(|id| find(&current, *id).is_err()).collect();
    *sent = current;
    (new, gone)
}

pub(super) fn messages_in_flight(world: &World, causes: &OpenCauses) -> Vec<MessageView> {
    let messages = world.network().in_flight();
    messages
        .map(|message| messages::message(world, message, causes.kind(message)))
        .collect()
}
