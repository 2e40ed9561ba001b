//! Builds a walkthrough of any run: it chooses the steps to explain to the reader, by one rule.
//!
//! A step is something that a calm cluster doesn't do (`events.rs`, `actions.rs`), or a stage of a
//! request that is followed (`requests.rs`). Each gives a [`Note`], and `list.rs` merges the notes
//! of one moment, similar notes and repetitions. The [`Chooser`] does that on a copy of the run, so
//! looking ahead changes no history.
//!
//! Two modules use the chosen steps. `sequel.rs` lists those that follow an action, and its outcome
//! (`ending.rs`). `session/steps.rs` goes to the next or previous step.
//!
//! The simulator also calls the handling of one input a step. Here, that is a [`Moment`].

mod actions;
mod ending;
mod events;
mod list;
mod note;
mod requests;
mod sequel;
#[cfg(test)]
mod tests;

pub(crate) use sequel::Sequel;

use crate::causes::RunObserver;
use crate::explain::sentence;
use crate::model::StoryStepView;
use flotilla_check::Checker;
use flotilla_replica::{Replica, RoleKind};
use flotilla_sim::internal::{Action, Cause, Observer, Replay, Step};
use flotilla_sim::{Node, World};
use flotilla_types::{Duration, Index, Instant, NodeId};
use list::{Chosen, StepList};
use note::{Note, Rank};
use requests::Request;

/// How often the world is copied, in moments. Showing what a server compared needs the state before
/// its decision, which is replayed from the latest copy.
const COPY_EVERY: u64 = 32;
/// The maximum number of open requests that are followed. The oldest is dropped first.
const MAX_REQUESTS: usize = 8;

/// Returns the time in which a cluster reacts to a fault. A leader takes up to two election
/// timeouts to notice that it has lost its majority.
pub(crate) fn reaction_time(world: &World) -> Duration {
    Duration(3 * world.current_scenario().server.raft.election_timeout_max.0)
}

/// Which requests get steps.
#[derive(Clone, Debug)]
pub(crate) struct Followed {
    /// The numbers of actions in the scenario, from 1.
    pub actions: Vec<usize>,
    /// Whether the reader did these, and is addressed as "you".
    pub are_own: bool,
    /// Whether other clients' writes are followed too, one at a time.
    pub other_writes: bool,
}

/// One step of the simulator, with the state after it.
struct Moment<'a> {
    step: &'a Step,
    world: &'a World,
    observer: &'a RunObserver,
    before: &'a [Option<Before>],
    /// A state shortly before the step.
    earlier: &'a World,
}

/// What a running server was before a moment. Events say only what it has become.
#[derive(Clone, Copy, Debug)]
struct Before {
    role: RoleKind,
    last: Index,
    stored: Index,
}

impl Before {
    fn of(node: &Node) -> Option<Before> {
        let raft = node.replica()?.raft();
        Some(Before {
            role: RoleKind::of(raft.role()),
            last: raft.log().last().index,
            stored: raft.durable_last(),
        })
    }
}

impl Moment<'_> {
    fn before(&self, node: NodeId) -> Option<Before> {
        *self.before.get(node.0 as usize - 1)?
    }

    /// Returns a server's replica. Returns `None` for a server that is down, or that a recording
    /// only names.
    fn replica(&self, node: NodeId) -> Option<&Replica> {
        let mut nodes = self.world.nodes().iter();
        nodes.find(|it| it.id() == node)?.replica()
    }

    fn role(&self, node: NodeId) -> Option<RoleKind> {
        Some(RoleKind::of(self.replica(node)?.raft().role()))
    }

    fn action(&self) -> Option<&Action> {
        match &self.step.cause {
            Cause::Action(action) => Some(action),
            _ => None,
        }
    }
}

/// Reads a copy of the run, moment by moment, and collects its steps.
#[derive(Debug)]
pub(crate) struct Chooser {
    replay: Replay<RunObserver>,
    checker: Checker,
    earlier: World,
    followed: Followed,
    requests: Vec<Request>,
    steps: StepList,
    other_write: Option<Request>,
    /// The stages of other clients' writes. They count only where nothing else happens.
    other_steps: StepList,
}

impl Chooser {
    /// Begins where `replay` stands. `checker` has seen the run up to there.
    pub fn new(replay: Replay<RunObserver>, checker: Checker, followed: Followed) -> Chooser {
        Chooser {
            earlier: replay.world().clone(),
            replay,
            checker,
            followed,
            requests: Vec::new(),
            steps: StepList::default(),
            other_write: None,
            other_steps: StepList::default(),
        }
    }

    /// Returns the state after the last moment that was read.
    pub fn world(&self) -> &World {
        self.replay.world()
    }

    /// Reads the next moment. Returns false if none comes until `until`.
    pub fn read(&mut self, until: Instant) -> bool {
        if self.world().steps() >= self.earlier.steps() + COPY_EVERY {
            self.earlier = self.world().clone();
        }
        let before = Vec::from_iter(self.world().nodes().iter().map(Before::of));
        let Some(step) = self.replay.next_until(until) else {
            return false;
        };
        let moment = Moment {
            step: &step,
            world: self.replay.world(),
            observer: self.replay.observer(),
            before: &before,
            earlier: &self.earlier,
        };

        let mut notes = failed_checks(&mut self.checker, &moment);
        if let Some(action) = moment.action() {
            let number = moment.world.actions_done();
            let is_followed = self.followed.actions.contains(&number);
            let request = Request::of_action(&moment, action, self.followed.are_own);
            if let Some(request) = request.filter(|_| is_followed) {
                self.requests.push(request);
            } else if is_followed || !actions::is_traffic(action) {
                // After a fault or a repair, a repeated event may have another outcome, so it gets
                // a step again.
                self.steps.forget_repetitions();
                notes.push(actions::note(&moment, action));
            }
        }
        notes.extend(events::notes(&moment));

        if self.requests.len() > MAX_REQUESTS {
            self.requests.remove(0);
        }
        for request in &mut self.requests {
            notes.extend(request.follow(&moment));
        }
        self.requests.retain(|it| !it.is_over());
        self.steps.add(&moment, notes);

        if self.followed.other_writes && self.other_write.is_none() && self.requests.is_empty() {
            self.other_write = Request::of_any_write(&moment);
        }
        if let Some(write) = &mut self.other_write {
            self.other_steps.add(&moment, write.follow(&moment));
        }
        self.other_write.take_if(|it| it.is_over());
        true
    }

    /// Returns the times of all steps so far, in no order. Those within a [`reaction_time`] of the
    /// last moment read may still change.
    pub fn times(&self) -> impl Iterator<Item = Instant> {
        let steps = self.steps.all();
        let reaction = reaction_time(self.world());

        // Leave out a write's stage between two steps that are close together, because it would
        // interrupt what those explain.
        let is_calm = move |write: &&Chosen| {
            let (earlier, later) = steps.split_at(steps.partition_point(|it| it.time < write.time));
            let around = earlier.last().zip(later.first());
            around.is_none_or(|(last, next)| next.time.since(last.time) > reaction)
        };
        let writes = self.other_steps.all();
        let all = steps.iter().chain(writes.iter().filter(is_calm));
        all.map(|it| it.time)
    }

    pub fn step_at(&self, time: Instant) -> Option<StoryStepView> {
        let mut all = self.steps.all().iter().chain(self.other_steps.all());
        all.find(|it| it.time == time).map(Chosen::view)
    }
}

fn failed_checks(checker: &mut Checker, moment: &Moment) -> Vec<Note> {
    checker.observe(moment.world, moment.step);
    let failed = checker.failed().iter();
    let new = failed.filter(|it| it.step == moment.step.number);
    new.map(|it| {
        let title = format!("A check fails: {}", it.check.name());
        let note = Note::new(title, sentence(&it.seen));
        note.ranked(Rank::FailedCheck).mark_all(&it.nodes)
    })
    .collect()
}
