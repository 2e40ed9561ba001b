//! Builds a walkthrough of any run: it chooses the steps to explain to the reader, by one rule.
//!
//! This crate builds on `flotilla-frame`, whose model has the types of its steps. It knows nothing
//! of the session that shows them, or of `flotilla-analysis`. Start with [`Fact`], which lists all
//! that a step can say, and continue with [`StepSelector`].
//!
//! A step is something that a calm cluster doesn't do (`events.rs`, `actions.rs`), or a stage of
//! something that an action has touched: a request (`requests.rs`), a message (`messages.rs`) or a
//! key (`keys.rs`). Each gives a [`StepDraft`] of typed [`Fact`]s, from which `narration/` renders
//! the text. `step_list.rs` merges the drafts of one moment, similar drafts and repetitions. The
//! [`StepSelector`] does all that on a copy of the run, so looking ahead changes no history.
//!
//! Several modules use the chosen steps. `consequences.rs` lists those that follow an action, and
//! its outcome (`ending.rs`) with what to try next (`next_experiments.rs`, `tour.rs`). `fates.rs`
//! adds what has become of the Redis clients' commands, and `answers.rs` shortens the steps for the
//! tour. `command_stages.rs` lists those of one command. The session in `flotilla-view` goes to the
//! next or previous step.
//!
//! The simulator also calls the handling of one input a step. Here, that is a [`Moment`]. The tests
//! that check each fact against the simulator need a session, so they are in `flotilla-view`.

mod actions;
mod answers;
mod caches;
mod command_stages;
mod consequences;
mod ending;
mod events;
pub mod fact;
mod fates;
mod keys;
mod messages;
mod moment;
mod narration;
mod next_experiments;
pub mod repairs;
mod requests;
mod step_draft;
mod step_list;
mod subject;
mod tour;

pub use command_stages::CommandStages;
pub use consequences::Walkthrough;
pub use fact::Fact;
pub use fates::Interrupted;
pub use step_list::StepId;
pub use subject::Scene;

use fact::Interest;
use flotilla_check::{Checker, Violation};
use flotilla_frame::model::StoryStepView;
use flotilla_frame::observer::RunObserver;
use flotilla_frame::observer::open_requests::OpenRequests;
use flotilla_sim::{Action, Observer, Replay, World};
use flotilla_types::{Duration, Instant};
use keys::WatchedKeys;
use messages::WatchedMessages;
use moment::{Before, Moment};
use requests::Request;
use step_draft::{Rank, StepDraft};
use step_list::{ChosenStep, StepList};

/// How often the world is copied, in moments. Showing what a server compared needs the state before
/// its decision, which is replayed from the latest copy.
const COPY_EVERY: u64 = 32;
/// The maximum number of open requests that are followed. The oldest is dropped first.
const MAX_REQUESTS: usize = 8;

/// Returns the time in which a cluster reacts to a fault. A leader takes up to two election
/// timeouts to notice that it has lost its majority.
pub fn reaction_time(world: &World) -> Duration {
    Duration(3 * world.scenario().server.raft.election_timeout_max.0)
}

/// Which requests and keys get steps.
#[derive(Clone, Debug)]
pub struct Followed {
    /// The numbers of actions in the scenario, from 1.
    pub actions: Vec<usize>,
    /// The moment at which a walkthrough begins, if not at the first of these actions.
    pub from: Option<Instant>,
    /// Whether the reader did these, and is addressed as "you".
    pub are_own: bool,
    /// The numbers of all actions that the reader did. Their keys are watched too.
    pub by_hand: Vec<usize>,
    /// Whether the other actions are marked as the scenario's, so that they don't seem to follow
    /// from the reader's.
    pub marks_script: bool,
    /// Whether other clients' writes are followed too, one at a time.
    pub other_writes: bool,
    /// Whether a recovery is told in stages. They would give away an exercise's bug.
    pub has_stages: bool,
}

/// Reads a copy of the run, moment by moment, and collects its steps.
#[derive(Debug)]
pub struct StepSelector {
    replay: Replay<RunObserver>,
    checker: Checker,
    earlier: World,
    earlier_requests: OpenRequests,
    followed: Followed,
    watched: Watched,
    steps: StepList,
    other_write: Option<Request>,
    /// The stages of other clients' writes. They count only where nothing else happens.
    other_steps: StepList,
}

/// What actions have touched. Each is followed until its fate is known.
#[derive(Debug)]
struct Watched {
    requests: Vec<Request>,
    messages: WatchedMessages,
    keys: WatchedKeys,
}

impl StepSelector {
    /// Begins where `replay` stands. `checker` has seen the run up to there.
    pub fn new(replay: Replay<RunObserver>, checker: Checker, followed: Followed) -> StepSelector {
        let writers = followed.actions.iter().chain(&followed.by_hand);
        let watched = Watched {
            requests: Vec::new(),
            messages: WatchedMessages::of_delayed(replay.world(), replay.observer()),
            keys: WatchedKeys::of_actions(replay.world(), writers),
        };
        StepSelector {
            earlier: replay.world().clone(),
            earlier_requests: replay.observer().open_requests.clone(),
            replay,
            checker,
            followed,
            watched,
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
        // An action can destroy what its step must name, such as a message or a server's log.
        if self.is_action_due() || self.world().steps() >= self.earlier.steps() + COPY_EVERY {
            self.earlier = self.world().clone();
            self.earlier_requests = self.replay.observer().open_requests.clone();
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
            open_requests: &self.earlier_requests,
        };

        let mut drafts = failed_checks(&mut self.checker, &moment);
        if let Some(action) = moment.action()
            && let Some(draft) = self.watched.on_action(&moment, action, &self.followed)
        {
            // After a fault or a repair, a repeated event may have another outcome, so it gets a
            // step again.
            self.steps.forget_repetitions();
            drafts.push(draft);
        }
        drafts.extend(events::drafts(&moment));
        if self.followed.has_stages {
            replace_start(&mut drafts, actions::recovery_stages(&moment));
        }
        for draft in &mut drafts {
            draft
                .details
                .splice(..0, actions::awaited_commit(&moment, &draft.headline));
            draft
                .details
                .extend(events::deposed_leaders(&moment, &draft.headline));
        }
        self.watched.follow(&moment, &mut drafts);
        self.steps.add(&moment, drafts);

        let is_idle = self.other_write.is_none() && self.watched.requests.is_empty();
        if self.followed.other_writes && is_idle {
            self.other_write = Request::of_any_write(&moment);
        }
        if let Some(write) = &mut self.other_write {
            self.other_steps.add(&moment, write.follow(&moment));
        }
        self.other_write
            .take_if(|write| write.is_over(moment.world));
        true
    }

    /// Tells whether the next moment may be that of an action.
    fn is_action_due(&self) -> bool {
        let world = self.world();
        let next = world.scenario().actions.get(world.actions_done());
        next.is_some_and(|timed| Some(timed.at) <= world.next_time())
    }

    /// Returns the ids of all steps so far, in no order. Those within a [`reaction_time`] of the
    /// last moment read may still change.
    pub fn ids(&self) -> impl Iterator<Item = StepId> {
        let steps = self.steps.all();
        let reaction = reaction_time(self.world());

        // Leave out a write's stage between two steps that are close together, because it would
        // interrupt what those explain.
        let is_calm = move |write: &&ChosenStep| {
            let (earlier, later) = steps.split_at(steps.partition_point(|step| step.id < write.id));
            let around = earlier.last().zip(later.first());
            around.is_none_or(|(last, next)| next.id.time.since(last.id.time) > reaction)
        };
        let writes = self.other_steps.all().iter().filter(is_calm);
        steps.iter().chain(writes).map(|step| step.id)
    }

    pub fn step(&self, id: StepId) -> Option<StoryStepView> {
        let mut steps = self.steps.all().iter().chain(self.other_steps.all());
        Some(steps.find(|step| step.id == id)?.view(&[]))
    }
}

impl Watched {
    /// Begins to follow what an action touches. Returns the draft for the action itself, unless it
    /// is a request, or belongs to the usual traffic.
    fn on_action(
        &mut self,
        moment: &Moment,
        action: &Action,
        followed: &Followed,
    ) -> Option<StepDraft> {
        let is_followed = followed.actions.contains(&moment.world.actions_done());
        let interest = if followed.are_own {
            Interest::Own
        } else {
            Interest::Example
        };
        if is_followed && let Some(request) = Request::of_action(moment, action, interest) {
            self.add_request(request);
            return None;
        }
        if !is_followed && actions::is_traffic(action) {
            return None;
        }

        let message = self.messages.on_action(moment);
        let mut draft =
            actions::draft(moment, action).and_all(message.and_then(messages::introduction));
        let number = moment.world.actions_done();
        if followed.marks_script && !is_followed && !followed.by_hand.contains(&number) {
            draft = draft.and(Fact::IsScripted);
        }
        if !self.requests.iter().any(Request::is_open_write)
            && let Some(write) = Request::adopt(moment, message)
        {
            self.add_request(write);
        }
        let write = self.requests.iter().find(|request| request.is_open_write());
        Some(draft.and_all(write.and_then(|write| write.open_fact(moment.world))))
    }

    fn add_request(&mut self, request: Request) {
        if self.requests.len() == MAX_REQUESTS {
            self.requests.remove(0);
        }
        self.requests.push(request);
    }

    /// Adds a draft for each stage that something reaches at this moment.
    fn follow(&mut self, moment: &Moment, drafts: &mut Vec<StepDraft>) {
        for request in &mut self.requests {
            drafts.extend(request.follow(moment));
        }
        drafts.extend(self.keys.removals(moment, &self.requests));
        self.messages.follow(moment, drafts);
        self.requests
            .retain(|request| !request.is_over(moment.world));
    }
}

/// Puts a recovery's stages, if any, in the place of the drafts about the start and its findings.
/// The first stage keeps what the action's draft has added.
fn replace_start(drafts: &mut Vec<StepDraft>, mut stages: Vec<StepDraft>) {
    let Some(first) = stages.first_mut() else {
        return;
    };
    let is_about_start =
        |draft: &mut StepDraft| draft.rank <= Rank::Usual || draft.rank == Rank::Action;
    for draft in drafts.extract_if(.., is_about_start) {
        first.details.extend(draft.details);
    }
    drafts.extend(stages);
}

fn failed_checks(checker: &mut Checker, moment: &Moment) -> Vec<StepDraft> {
    checker.observe(moment.world, moment.step);
    let new = first_failures(checker).filter(|violation| violation.step == moment.step.number);
    new.map(|violation| {
        let fact = Fact::CheckFails {
            check: violation.check,
            servers: violation.nodes.clone(),
            seen: violation.seen.clone(),
        };
        StepDraft::new(fact).ranked(Rank::FailedCheck)
    })
    .collect()
}

/// Returns the first failure of each invariant. One cause can violate it again for every later
/// entry.
fn first_failures(checker: &Checker) -> impl Iterator<Item = &Violation> {
    let mut seen = Vec::new();
    checker.violations().iter().filter(move |violation| {
        let is_first = !seen.contains(&violation.check);
        if is_first {
            seen.push(violation.check);
        }
        is_first
    })
}
