//! The sequel of an action: a walkthrough of its consequences until the cluster is calm again, with
//! the final state. A "moment" is one step of the simulator.

use super::ending::{Ending, is_settled};
use super::list::Chosen;
use super::note::Rank;
use super::requests::Request;
use super::{Chooser, actions, reaction_time};
use crate::explain::actions::label;
use crate::explain::{sentence, span};
use crate::model::SequelView;
use flotilla_sim::{Node, World};
use flotilla_types::{Duration, Index, Instant};

/// The maximum number of moments that are read after an action.
const MAX_MOMENTS: u64 = 30_000;
/// The maximum number of steps that are listed after the last action.
const MAX_STEPS: usize = 20;
/// How long an unsettled cluster is watched after its last step, in multiples of `reaction_time`.
const PATIENCE: u64 = 10;

#[derive(Debug)]
pub(crate) struct Sequel {
    chooser: Chooser,
    /// How many moments and steps there were at the latest of the followed actions.
    moments_before: u64,
    steps_before: usize,
    /// The entry that all reachable members must have before the cluster counts as settled.
    awaited: Index,
    /// The final state, unless another step comes.
    end: Option<End>,
    stop: Option<Stop>,
    key: Option<String>,
}

#[derive(Debug)]
struct End {
    ending: Ending,
    time: Instant,
    is_settled: bool,
}

/// Why looking ahead has stopped.
#[derive(Clone, Copy, Debug)]
enum Stop {
    /// No further step comes until this time.
    Calm(Instant),
    /// `MAX_MOMENTS` or `MAX_STEPS` was reached.
    Bound,
}

/// Tells whether a server has a fault that takes the cluster seconds to notice.
fn has_slow_fault(world: &World) -> bool {
    world.nodes().iter().any(|node| {
        let disk = node.device();
        disk.hangs()
            || !disk.hanging_parts().is_empty()
            || disk.slowness() > 1
            || node.throttle().is_some()
            || world.network().message_limit_at(node.id()).is_some()
    })
}

impl Sequel {
    /// Starts a sequel. `chooser` must stand before the first of its followed actions.
    pub fn new(chooser: Chooser) -> Sequel {
        Sequel {
            moments_before: chooser.world().steps(),
            chooser,
            steps_before: 0,
            awaited: Index::ZERO,
            end: None,
            stop: None,
            key: None,
        }
    }

    /// Reads at most `moments` moments. Returns true once all steps are known.
    pub fn look_ahead(&mut self, moments: u64) -> bool {
        for _ in 0..moments {
            if self.stop.is_some() {
                break;
            }
            self.stop = self.read();
        }
        self.stop.is_some()
    }

    /// Reads one moment, or says why it stops.
    fn read(&mut self) -> Option<Stop> {
        let chooser = &mut self.chooser;
        let done = chooser.world().actions_done();
        // The moments before the first followed action are read only as context.
        if chooser.followed.actions.iter().all(|it| *it > done) {
            chooser.steps.clear();
        }
        let awaits_action = chooser.followed.actions.iter().any(|it| *it > done);

        let reactions = match &self.end {
            Some(end) if end.is_settled && !has_slow_fault(chooser.world()) => 1,
            _ => PATIENCE,
        };
        let until = match chooser.steps.all().last() {
            Some(last) if !awaits_action => {
                last.time + Duration(reactions * reaction_time(chooser.world()).0)
            }
            _ => Instant(u64::MAX),
        };
        if !chooser.read(until) {
            return Some(Stop::Calm(until));
        }

        if self.key.is_none() {
            self.key = chooser.requests.iter().find_map(Request::key);
        }
        let moments = chooser.world().steps();
        let steps = chooser.steps.all().len();
        if chooser.world().actions_done() > done && chooser.followed.actions.contains(&(done + 1)) {
            self.moments_before = moments;
        }
        if awaits_action {
            self.steps_before = steps;
        }
        self.update_end();
        let is_long = moments >= self.moments_before + MAX_MOMENTS;
        (is_long || steps >= self.steps_before + MAX_STEPS).then_some(Stop::Bound)
    }

    /// Sets `end` to the first moment after the last step at which the cluster is settled. Until
    /// there is one, `end` is the moment at which one `reaction_time` had passed.
    fn update_end(&mut self) {
        let Chooser {
            steps,
            requests,
            replay,
            ..
        } = &self.chooser;
        let Some(last) = steps.all().last() else {
            return;
        };
        let world = replay.world();
        if last.time == world.now() {
            self.end = None;
            let running = world.nodes().iter().filter_map(Node::replica);
            let commits = running.map(|it| it.raft().commit());
            self.awaited = commits.max().unwrap_or(Index::ZERO);
            if !last.note.may_end {
                return;
            }
        }
        if self.end.as_ref().is_some_and(|it| it.is_settled) {
            return;
        }

        let mut catch_ups = replay.observer().recent.catch_ups.all();
        let is_settled = !requests.iter().any(Request::is_busy)
            && catch_ups.all(|(_, it)| it.ended.is_some())
            && is_settled(world, self.awaited);
        let has_reacted = world.now().since(last.time) >= reaction_time(world);
        if is_settled || has_reacted && self.end.is_none() {
            let ending = match is_settled {
                true => Ending::of_settled(world),
                false => Ending::of_unsettled(world),
            };
            self.end = Some(End {
                ending: self.with_open_requests(ending),
                time: world.now(),
                is_settled,
            });
        }
    }

    fn with_open_requests(&self, ending: Ending) -> Ending {
        let waiting = self.chooser.requests.iter().filter_map(Request::waits);
        Ending {
            note: waiting.fold(ending.note, |note, waits| note.and(waits)),
            ..ending
        }
    }

    /// Returns the steps and the final state, or `None` until looking ahead is done.
    pub fn view(&self) -> Option<SequelView> {
        let stop = self.stop?;
        let now = self.chooser.world().now();
        let mut steps = self.chooser.steps.all().to_vec();
        let (Ending { note, needs_rescue }, time) = match &self.end {
            Some(end) => (end.ending.clone(), end.time),
            None => (
                self.with_open_requests(Ending::of_unsettled(self.chooser.world())),
                now,
            ),
        };

        let is_settled = self.end.as_ref().is_some_and(|it| it.is_settled);
        let note = note.and(match stop {
            Stop::Calm(_) if is_settled && steps.iter().all(|it| it.note.rank == Rank::Action) => {
                "The cluster carries on, because a leader and a majority are enough.".into()
            }
            Stop::Calm(_) if is_settled => String::new(),
            Stop::Calm(until) => format!(
                "The steps have looked {} ahead, and nothing changes.",
                span(until.since(time))
            ),
            Stop::Bound => format!(
                "The steps look no further than {}. Play on to see the rest.",
                span(now.since(Instant::ZERO))
            ),
        });

        // A moment can have only one step. If the last step is at the time of the ending, append
        // the ending to its text.
        match steps.last_mut().filter(|it| it.time == time) {
            Some(last) => last.note = last.note.clone().and(sentence(note.title)).and(note.text),
            None => steps.push(Chosen::without_event(note, time)),
        }
        Some(SequelView {
            title: self.title()?,
            steps: steps.iter().map(Chosen::view).collect(),
            key: self.key.clone(),
            needs_rescue,
            has_open_request: !self.chooser.requests.is_empty(),
        })
    }

    fn title(&self) -> Option<String> {
        let followed = &self.chooser.followed;
        let scenario = self.chooser.world().current_scenario();
        let action = |number: &usize| &scenario.actions[number - 1].action;
        let first = action(followed.actions.first()?);
        let last = action(followed.actions.last()?);

        let done = [first, last].map(|it| actions::done_by_reader(it).filter(|_| followed.are_own));
        Some(match done {
            [Some(first), Some(last)] if first != last => format!("You {first}, and {last}"),
            [Some(first), _] => format!("You {first}"),
            [None, _] => sentence(label(first)).trim_end_matches('.').into(),
        })
    }
}
