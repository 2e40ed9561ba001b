//! The run as a sequence diagram: any window of it, in as much detail as there is room for.
//!
//! A replay follows the run and writes slices of some thousand steps (`slice.rs`). The newest
//! slices are kept in full, older ones are read again when a window needs them. A thinned copy of
//! every slice stays, so a window over a million steps is there at once. On another branch,
//! everything after the branch point is forgotten.

pub mod slice;
#[cfg(test)]
mod tests;

use flotilla_frame::model::{
    ArrowsView, BandView, CutSpanView, MarksView, MessageKind, Weight, WindowView,
};
use flotilla_frame::observer::RunObserver;
use flotilla_sim::{Replay, Scenario, Timeline, branch_point};
use flotilla_types::{Instant, SmallMap};
use serde::Deserialize;
use slice::{
    Arrow, Fate, LaneState, Lanes, Mark, STEPS, Slice, Writer, merge_arrows, merge_marks, thin,
    thinned,
};
use std::collections::VecDeque;
use std::sync::Arc;

/// How many slices are kept in full. They take some ten megabytes.
const MAX_FULL: usize = 40;
/// A window over more slices than this is drawn from their thinned copies.
const MAX_FULL_IN_WINDOW: usize = 32;
/// A window that would replay more steps than this is drawn from the thinned copies too.
const MAX_REPLAYED: u64 = 6 * STEPS;
/// One query reads at most this many new steps.
const STEPS_PER_QUERY: u64 = 8_000;
/// The maximum number of arrows, and of marks, in one answer.
const MAX_ITEMS: usize = 20_000;
/// A window has about this many pixels. Items closer than one are drawn in one place anyway.
const PIXELS: u64 = 2_000;

/// The maximum number of arrows that leaves room for labels.
const MAX_LABELED: usize = 400;

/// A window of the diagram, and what to leave out.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct WindowQuery {
    /// The start of the window, in microseconds, like `to`.
    pub from: u64,
    pub to: u64,
    /// The maximum number of arrows, and of marks.
    pub limit: u32,
    /// The kinds of messages to hide, as indexes into `WindowView::kinds`.
    pub without: Vec<u32>,
    /// Whether to mark disk writes, applied entries and the like, too.
    pub traces: bool,
}

#[derive(Debug, Default)]
pub struct Diagram {
    /// The scenario of the branch that was read.
    scenario: Option<Arc<Scenario>>,
    reader: Option<Reader>,
    /// A thinned copy of every complete slice.
    thinned: Vec<Arc<Slice>>,
    full: SmallMap<usize, Arc<Slice>>,
    /// The keys of `full`, the last used at the end.
    recent: VecDeque<usize>,
}

/// A replay in progress, and the slice that it is writing.
#[derive(Debug)]
struct Reader {
    replay: Replay<RunObserver>,
    writer: Writer,
}

impl Reader {
    fn at(timeline: &Timeline<RunObserver>, slice: usize) -> Reader {
        let replay = timeline.replay_from(slice as u64 * STEPS);
        let writer = Writer::after(replay.world());
        Reader { replay, writer }
    }

    /// Reads the next step. Returns false if step `upto` or the end of the run was already reached.
    fn next(&mut self, timeline: &Timeline<RunObserver>, upto: u64) -> bool {
        let Some(step) = self.replay.next(timeline, upto) else {
            return false;
        };
        let world = self.replay.world();
        let observer = self.replay.observer();
        self.writer.write(world, observer, &step);
        true
    }

    fn steps(&self) -> u64 {
        self.replay.world().steps()
    }
}

/// What a window is drawn from.
pub struct Source<'a> {
    /// The slices that overlap the window, oldest first.
    pub slices: &'a [Arc<Slice>],
    pub in_flight: &'a [Arrow],
    pub lanes: Vec<String>,
    pub servers: u32,
    pub read_to: Instant,
    pub is_thinned: bool,
}

impl WindowQuery {
    fn span(&self) -> (Instant, Instant) {
        (Instant(self.from), Instant(self.to.max(self.from)))
    }
}

impl Source<'_> {
    pub fn window(self, query: &WindowQuery) -> WindowView {
        let slices = self.slices;
        let (from, to) = query.span();
        let in_window = |arrow: &&Arrow| arrow.sent_at <= to && arrow.ended_at >= from;
        let arrows = slices
            .iter()
            .flat_map(|slice| &slice.arrows)
            .chain(self.in_flight);
        let mut counts = vec![0; MessageKind::ALL.len()];
        let mut wanted = Vec::new();
        for arrow in arrows.filter(in_window) {
            let kind = arrow.kind_index();
            counts.resize(counts.len().max(kind + 1), 0);
            counts[kind] += arrow.count;
            if !query.without.contains(&(kind as u32)) {
                wanted.push(arrow.clone());
            }
        }

        let marks = slices.iter().flat_map(|slice| &slice.marks);
        let marks = marks.filter(|mark| (from..=to).contains(&mark.time));
        let marks = marks.filter(|mark| query.traces || !matches!(mark.weight, Weight::Trace));
        let marks: Vec<Mark> = marks.cloned().collect();

        let limit = (query.limit as usize).min(MAX_ITEMS);
        let pixel = (to.0 - from.0) / PIXELS;
        let (arrows, arrows_within) = thin(wanted, limit, pixel, merge_arrows);
        let (marks, marks_within) = thin(marks, limit, pixel, merge_marks);
        let merged_within = arrows_within.max(marks_within);
        let end = to.min(self.read_to);
        WindowView {
            from: from.0,
            to: to.0,
            read_to: self.read_to.0,
            lanes: self.lanes,
            servers: self.servers,
            kinds: MessageKind::ALL.into(),
            counts,
            // 0 means that nothing was merged, so report at least 1 for thinned slices.
            merged_within: merged_within.max(u64::from(self.is_thinned)),
            arrows: arrow_columns(&arrows),
            marks: mark_columns(&marks),
            bands: bands(slices, from, end),
            cuts: cut_spans(slices, from, end),
        }
    }
}

impl Diagram {
    pub fn window(&mut self, timeline: &Timeline<RunObserver>, query: &WindowQuery) -> WindowView {
        self.read(timeline);
        let (from, to) = query.span();
        let slices = self.slices(timeline, from, to);
        let lanes = Lanes::of(timeline.world());
        let source = Source {
            slices: &slices,
            in_flight: &self.in_flight(),
            lanes: lanes.names(),
            servers: u32::from(lanes.servers),
            read_to: self.read_to(timeline),
            is_thinned: slices.iter().any(|slice| self.is_thinned(slice)),
        };
        source.window(query)
    }

    /// Reads on, up to the latest simulated moment, or as far as one query may.
    fn read(&mut self, timeline: &Timeline<RunObserver>) {
        self.follow(timeline);
        for _ in 0..STEPS_PER_QUERY {
            let number = self.thinned.len();
            let reader = self
                .reader
                .get_or_insert_with(|| Reader::at(timeline, number));
            if !reader.next(timeline, u64::MAX) {
                break;
            }
            if reader.steps().is_multiple_of(STEPS) {
                let next = Writer::after(reader.replay.world());
                let slice = std::mem::replace(&mut reader.writer, next).slice;
                self.thinned.push(Arc::new(thinned(&slice)));
                self.keep(number, Arc::new(slice));
            }
        }
    }

    /// After a change of branch, forgets slices that the branches do not share.
    fn follow(&mut self, timeline: &Timeline<RunObserver>) {
        let current = timeline.world().scenario();
        let previous = self.scenario.replace(Arc::clone(current));
        let Some(previous) = previous.filter(|previous| !Arc::ptr_eq(previous, current)) else {
            return;
        };
        // If the number of servers differs, keep nothing, because the clients' lanes have moved.
        let upto = match branch_point(&previous, current) {
            Some(time) if previous.servers() == current.servers() => {
                timeline.step_at(Instant(time.0.saturating_sub(1)))
            }
            _ => 0,
        };
        let slices = usize::try_from(upto / STEPS).unwrap_or(usize::MAX);
        self.reader = None;
        self.thinned.truncate(slices);
        self.full.retain(|number, _| *number < slices);
        self.recent.retain(|number| *number < slices);
    }

    fn keep(&mut self, number: usize, slice: Arc<Slice>) {
        self.full.insert(number, slice);
        self.recent.retain(|other| *other != number);
        self.recent.push_back(number);
        while self.recent.len() > MAX_FULL {
            if let Some(oldest) = self.recent.pop_front() {
                self.full.remove(&oldest);
            }
        }
    }

    fn read_to(&self, timeline: &Timeline<RunObserver>) -> Instant {
        let read = self.reader.as_ref().map_or(0, Reader::steps);
        if read >= timeline.head_step() {
            timeline.head()
        } else {
            timeline.time_of(read)
        }
    }

    fn in_flight(&self) -> Vec<Arrow> {
        let reader = self.reader.iter();
        let arrows = reader.flat_map(|reader| {
            let messages = reader.replay.observer().open_causes.in_flight();
            messages.map(|message| reader.writer.in_flight(message))
        });
        arrows.collect()
    }

    /// Returns the slices of the window, oldest first: in full if that does not take too long.
    fn slices(
        &mut self,
        timeline: &Timeline<RunObserver>,
        from: Instant,
        to: Instant,
    ) -> Vec<Arc<Slice>> {
        let overlaps = |slice: &Slice| slice.earliest <= to && slice.ends >= from;
        let numbers = (0..self.thinned.len()).filter(|at| overlaps(&self.thinned[*at]));
        let numbers: Vec<usize> = numbers.collect();
        let missing = numbers.iter().filter(|at| !self.full.contains_key(at));
        let replayed = missing.map(|at| {
            let begins = *at as u64 * STEPS;
            begins + STEPS - timeline.checkpoint_before(begins + 1)
        });
        let in_full = numbers.len() <= MAX_FULL_IN_WINDOW && replayed.sum::<u64>() <= MAX_REPLAYED;

        let mut slices = Vec::new();
        for number in numbers {
            slices.push(if in_full {
                self.full_slice(timeline, number)
            } else {
                Arc::clone(&self.thinned[number])
            });
        }

        let open = self.reader.iter().map(|reader| &reader.writer.slice);
        // Always add the unfinished slice: a window after the latest simulated moment needs its
        // roles.
        slices.extend(open.cloned().map(Arc::new));
        slices
    }

    fn full_slice(&mut self, timeline: &Timeline<RunObserver>, number: usize) -> Arc<Slice> {
        let slice = match self.full.get(&number) {
            Some(slice) => Arc::clone(slice),
            None => {
                let mut reader = Reader::at(timeline, number);
                while reader.next(timeline, (number as u64 + 1) * STEPS) {}
                Arc::new(reader.writer.slice)
            }
        };
        self.keep(number, Arc::clone(&slice));
        slice
    }

    fn is_thinned(&self, slice: &Arc<Slice>) -> bool {
        self.thinned.iter().any(|copy| Arc::ptr_eq(copy, slice))
    }
}

/// Returns the spans of the window in which each server keeps one role and term.
fn bands(slices: &[Arc<Slice>], from: Instant, to: Instant) -> Vec<BandView> {
    let mut bands = Vec::new();
    let Some(first) = slices
        .iter()
        .find(|slice| slice.ends >= from)
        .or(slices.last())
    else {
        return bands;
    };

    let mut open: Vec<(Instant, Option<LaneState>)> = Vec::new();
    open.extend(first.states.iter().map(|state| (from, *state)));
    let mut close = |lane: usize, (since, state): (Instant, Option<LaneState>), until: Instant| {
        let since = since.max(from);
        let until = until.min(to);
        if let Some(state) = state
            && since < until
        {
            bands.push(BandView {
                lane: lane as u32,
                from: since.0,
                to: until.0,
                role: state.role,
                term: state.term,
            });
        }
    };

    let role_changes = slices.iter().flat_map(|slice| &slice.role_changes);
    for change in role_changes.filter(|change| change.time >= first.begins && change.time <= to) {
        let lane = change.lane as usize;
        close(lane, open[lane], change.time);
        open[lane] = (change.time, Some(change.state));
    }
    for (lane, state) in open.into_iter().enumerate() {
        close(lane, state, to);
    }
    bands
}

fn cut_spans(slices: &[Arc<Slice>], from: Instant, to: Instant) -> Vec<CutSpanView> {
    let mut spans = Vec::new();
    let Some(first) = slices
        .iter()
        .find(|slice| slice.ends >= from)
        .or(slices.last())
    else {
        return spans;
    };

    let mut open: SmallMap<(u16, u16), Instant> = SmallMap::new();
    open.extend(first.cuts.iter().map(|link| (*link, from)));
    let mut close = |(from_lane, to_lane): (u16, u16), since: Instant, until: Instant| {
        let since = since.max(from);
        let until = until.min(to);
        if since < until {
            spans.push(CutSpanView {
                from_lane: u32::from(from_lane),
                to_lane: u32::from(to_lane),
                from: since.0,
                to: until.0,
            });
        }
    };

    let link_changes = slices.iter().flat_map(|slice| &slice.link_changes);
    for change in link_changes.filter(|change| change.time >= first.begins && change.time <= to) {
        if change.cut {
            open.insert(change.link, change.time);
        } else if let Some(since) = open.remove(&change.link) {
            close(change.link, since, change.time);
        }
    }
    for (link, since) in open {
        close(link, since, to);
    }
    spans
}

fn arrow_columns(arrows: &[Arrow]) -> ArrowsView {
    let mut columns = ArrowsView::default();
    for arrow in arrows {
        columns.id.push(arrow.id);
        columns.from.push(u32::from(arrow.from));
        columns.to.push(u32::from(arrow.to));
        columns.kind.push(arrow.kind_index() as u32);
        columns.sent_at.push(arrow.sent_at.0);
        columns.ended_at.push(arrow.ended_at.0);
        columns.sent_step.push(arrow.sent_step);
        columns.ended_step.push(arrow.ended_step);
        columns.fate.push(match arrow.fate {
            Fate::Arrived => 0,
            Fate::Lost => 1,
            Fate::InFlight => 2,
        });
        columns.count.push(arrow.count);
    }
    if arrows.len() <= MAX_LABELED {
        columns.label = arrows.iter().map(|arrow| arrow.label.to_string()).collect();
    }
    columns
}

fn mark_columns(marks: &[Mark]) -> MarksView {
    let mut columns = MarksView::default();
    for mark in marks {
        columns.id.push(mark.id);
        columns.time.push(mark.time.0);
        columns.lane.push(mark.lane.map_or(-1, i32::from));
        columns.kind.push(mark.kind.into());
        columns.weight.push(match mark.weight {
            Weight::Story => 2,
            Weight::Detail => 1,
            Weight::Trace => 0,
        });
        columns.count.push(mark.count);
        columns.commits.push(mark.commits.0);
    }
    columns
}
