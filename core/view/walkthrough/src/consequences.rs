//! The walkthrough of an action: its consequences, until the cluster is calm again and the fate of
//! all that it touched is known. A "moment" is one step of the simulator.

use super::ending::{Ending, is_settled};
use super::fact::{Asked, Fact, LatestWrite, Message, Progress};
use super::fates::{self, Fates, Interrupted, Outlook};
use super::keys::WatchedKeys;
use super::moment::running;
use super::requests::{Request, command};
use super::step_draft::{Rank, StepDraft};
use super::step_list::{ChosenStep, StepId};
use super::subject::snapshots;
use super::{
    Followed, StepSelector, actions, answers, first_failures, next_experiments, reaction_time,
    repairs, tour,
};
use flotilla_frame::cluster::key::Key;
use flotilla_frame::explain::actions::label;
use flotilla_frame::explain::sentence;
use flotilla_frame::frame::stage::Recent;
use flotilla_frame::model::{
    KeyName, NextExperiment, Pitfall, RepairView, RetryView, SequelView, StepSnapshot,
    StoryStepView, TourOffer, TourSubject, TourView,
};
use flotilla_sim::{Action, Prevents, World};
use flotilla_types::{Duration, Index, Instant};

/// The maximum number of moments that are read after an action, or after the reader has continued.
const MAX_MOMENTS: u64 = 30_000;
/// The maximum number of steps that are listed after an action, or after the reader has continued.
const MAX_STEPS: usize = 20;
/// How long an unsettled cluster is watched after its last step, in multiples of `reaction_time`.
const UNSETTLED_TIMEOUT: u64 = 10;
/// A key that expires within this many `reaction_time`s is awaited. A later expiry is announced.
const AWAITED_EXPIRY: u64 = 3;

#[derive(Debug)]
pub struct Walkthrough {
    selector: StepSelector,
    /// Where the bounds of looking ahead count from: the latest followed action, or the place at
    /// which the reader has continued.
    start: Start,
    /// The entry that all reachable members must have before the cluster counts as settled.
    awaited: Index,
    /// The final state, unless another step comes.
    end: Option<FinalState>,
    stop: Option<Stop>,
    /// The keys of the followed actions.
    keys: WatchedKeys,
    first_key: Option<String>,
    /// What the drawing showed when the walkthrough began.
    at_beginning: Option<Recent>,
    /// The command that the latest followed crash has interrupted.
    interrupted: Option<Interrupted>,
}

#[derive(Debug)]
struct Start {
    moments: u64,
    steps: usize,
    time: Instant,
}

#[derive(Clone, Debug)]
struct FinalState {
    time: Instant,
    is_settled: bool,
    ending: Ending,
    repairs: Vec<RepairView>,
    /// The requests and messages whose fate is not known yet.
    open: Vec<Fact>,
    fates: Fates,
    expiry: Option<Fact>,
    tour: Vec<TourOffer>,
    latest_write: Option<LatestWrite>,
    /// The snapshot that a cache with wrong data has come from, if any.
    trusted: Option<StepSnapshot>,
    failed_checks: Vec<Fact>,
    experiments: Vec<NextExperiment>,
}

/// Why looking ahead has stopped.
#[derive(Clone, Copy, Debug)]
enum Stop {
    /// No further step comes until this time.
    Calm(Instant),
    /// `MAX_MOMENTS` or `MAX_STEPS` was reached.
    Bound,
}

/// All steps of a walkthrough, before they are put into words.
#[derive(Debug)]
pub struct Outline {
    pub steps: Vec<ChosenStep>,
    /// The facts about the final state that the last step adds to its own.
    pub ending: Vec<Fact>,
    repairs: Vec<RepairView>,
    needs_rescue: bool,
    tour: TourView,
    can_continue: bool,
    experiments: Vec<NextExperiment>,
    retry: Option<RetryView>,
    pitfall: Option<Pitfall>,
}

/// Tells whether a fault is active that can take the cluster seconds to notice.
fn has_slow_fault(world: &World) -> bool {
    world.faults().iter().any(|fault| match fault.prevents() {
        Prevents::Persistence | Prevents::TimelyProgress => true,
        Prevents::Delivery | Prevents::Participation | Prevents::Elections | Prevents::Nothing => {
            false
        }
    })
}

impl Walkthrough {
    /// Starts a walkthrough. `selector` must stand before its beginning, and reads up to there as
    /// context.
    pub fn new(selector: StepSelector) -> Walkthrough {
        Walkthrough {
            start: Start::at(&selector),
            keys: WatchedKeys::of_actions(selector.world(), selector.followed.actions.iter()),
            selector,
            awaited: Index::ZERO,
            end: None,
            stop: None,
            first_key: None,
            at_beginning: None,
            interrupted: None,
        }
    }

    #[must_use]
    pub fn interrupted(&self) -> Option<&Interrupted> {
        self.interrupted.as_ref()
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

    /// Lets `look_ahead` go as far again, from where it has stopped.
    pub fn resume(&mut self) {
        self.start = Start::at(&self.selector);
        self.stop = None;
    }

    /// Reads one moment, or says why it stops.
    fn read(&mut self) -> Option<Stop> {
        let done = self.selector.world().actions_done();
        let Followed { actions, from, .. } = &self.selector.followed;
        let is_context = match from {
            Some(from) => self.selector.world().now() < *from,
            None => actions.iter().all(|number| *number > done),
        };
        let awaits_action = is_context || actions.iter().any(|number| *number > done);
        if is_context {
            self.selector.steps.clear();
        } else if self.at_beginning.is_none() {
            self.at_beginning = Some(self.selector.replay.observer().recent.clone());
        }

        let until = if awaits_action {
            Instant(u64::MAX)
        } else {
            self.horizon()
        };
        let has_read = self.selector.read(until);
        if !has_read {
            return Some(Stop::Calm(until));
        }

        if awaits_action {
            let steps = self.selector.steps.all().len().saturating_sub(1);
            self.start = Start {
                steps,
                ..Start::at(&self.selector)
            };
        }
        let StepSelector {
            replay, followed, ..
        } = &self.selector;
        if replay.world().actions_done() > done && followed.actions.contains(&(done + 1)) {
            let latest = &replay.observer().latest_commands;
            let interrupted = fates::interrupted(replay.world(), latest, followed);
            self.interrupted = interrupted.or(self.interrupted.take());
        }
        if self.first_key.is_none() {
            self.first_key = self.selector.watched.requests.iter().find_map(Request::key);
        }
        self.update_end();

        let is_long = self.selector.world().steps() >= self.start.moments + MAX_MOMENTS;
        let is_full = self.selector.steps.all().len() >= self.start.steps + MAX_STEPS;
        (is_long || is_full).then_some(Stop::Bound)
    }

    /// Returns the time until which a further step would still belong to this walkthrough.
    fn horizon(&self) -> Instant {
        let world = self.selector.world();
        let reaction = reaction_time(world);
        let last = self.selector.steps.all().last().map(|step| step.id.time);
        let last = last.unwrap_or(Instant::ZERO).max(self.start.time);

        let is_calm = self.end.as_ref().is_some_and(|end| end.is_settled) && !has_slow_fault(world);
        let mut horizon = last + reaction.times(if is_calm { 1 } else { UNSETTLED_TIMEOUT });
        if let Some(due) = self.selector.watched.messages.due(world) {
            // The simulator runs one event in a microsecond, so a message can be a little late.
            horizon = horizon.max(due + Duration::millis(1));
        }
        if let Some(end) = &self.end
            && let Some(Fact::WillExpire { left, .. }) = end.expiry
            && left <= reaction.times(AWAITED_EXPIRY)
        {
            horizon = horizon.max(end.time + left + reaction);
        }
        horizon
    }

    /// Sets `end` to the first moment after the last step at which the cluster is settled. Until
    /// there is one, `end` is the moment at which one `reaction_time` had passed.
    fn update_end(&mut self) {
        let Some(last) = self.selector.steps.all().last() else {
            return;
        };
        let world = self.selector.world();
        if last.id.time == world.now() {
            self.end = None;
            let commits = running(world).map(|replica| replica.raft().commit());
            self.awaited = commits.max().unwrap_or(Index::ZERO);
            if !last.draft.may_end {
                return;
            }
        }
        if self.end.as_ref().is_some_and(|end| end.is_settled) {
            return;
        }

        let observer = self.selector.replay.observer();
        let mut catch_ups = observer.recent.catch_ups.all();
        let mut commands = observer.latest_commands.all().flat_map(|own| &own.sent);
        let is_settled = !self.selector.watched.requests.iter().any(Request::is_busy)
            && !commands.any(|sent| sent.seen.is_unknown() && sent.is_unresolved())
            && catch_ups.all(|(_, catch_up)| catch_up.ended.is_some())
            && is_settled(world, self.awaited);
        let has_reacted = world.now().since(last.id.time) >= reaction_time(world);
        if is_settled || (has_reacted && self.end.is_none()) {
            self.end = Some(FinalState {
                is_settled,
                ..self.current_state()
            });
        }
    }

    /// Describes the state after the last moment that was read.
    fn current_state(&self) -> FinalState {
        let world = self.selector.world();
        let watched = &self.selector.watched;
        let first_step = self.selector.steps.all().first();
        let outlook = Outlook {
            world,
            followed: &self.selector.followed,
            since: first_step.map_or(world.now(), |step| step.id.time),
        };
        let fates = Fates::of(&self.selector.replay.observer().latest_commands, &outlook);

        // A command's fate says all about it, except which logs have its entry.
        let requests = watched.requests.iter();
        let requests = requests.filter_map(|request| match request.open_fact(world)? {
            Fact::IsOpen {
                request: Asked { client, .. },
                progress: Progress::Unanswered | Progress::Blocked | Progress::Committed(_),
            } if fates.clients.contains(&client) && request.is_on_connection(world) => None,
            open => Some(open),
        });
        let mut open = Vec::from_iter(requests);
        let messages = watched.messages.in_flight(world).map(Message::of);
        open.extend(messages.map(Fact::IsInFlight));

        let failed = first_failures(&self.selector.checker);
        let failed_checks = failed.map(|violation| Fact::CheckHasFailed {
            check: violation.check,
            at: violation.time,
        });

        let ending = Ending::of(world);
        let mut caches = ending.caches.iter();

        FinalState {
            time: world.now(),
            is_settled: false,
            trusted: caches.find_map(|fact| snapshots::of_fact(world, fact)),
            ending,
            repairs: repairs::all(world),
            open,
            fates,
            expiry: self.keys.next_expiry(world),
            tour: tour::offers(world),
            latest_write: answers::latest_write(world, &self.selector.followed),
            failed_checks: failed_checks.collect(),
            experiments: next_experiments::offered(world),
        }
    }

    /// Returns the steps with their ending, or `None` until looking ahead is done. They are told as
    /// the answer to `question`, if they are one.
    pub fn outline(&self, question: Option<TourSubject>) -> Option<Outline> {
        let stop = self.stop?;
        let mut steps = self.selector.steps.all().to_vec();
        tour::summarize_missed_write(&mut steps);
        let present = self.current_state();

        // An unsettled state is shown from when it first held, provided that it still does.
        let holds = |end: &&FinalState| {
            let is_calm = matches!(stop, Stop::Calm(_));
            is_calm && (end.is_settled || end.ending.cluster == present.ending.cluster)
        };
        let end = self.end.as_ref().filter(holds).unwrap_or(&present);
        let is_waiting = self.selector.watched.requests.iter().any(Request::is_busy);
        let mut ending = self.ending_facts(end, stop, &steps);

        let world = self.selector.world();
        let shown = tour::shown(world, &steps);
        let answer = question.and_then(|question| {
            let write = end.latest_write.as_ref()?;
            let is_bug = question == TourSubject::SkippedWrite;
            if !end.is_settled || !end.open.is_empty() || end.failed_checks.is_empty() == is_bug {
                return None;
            }
            answers::tell(question, world, &steps, write, end.time)
        });

        // An ending without bad news shares the last step, if that has the same moment.
        let id = StepId::after(&steps, end.time);
        let has_bad_news = !end.failed_checks.is_empty() || !end.fates.surprises.is_empty();
        let shares_last_step = id.position > 0 && end.is_settled && !has_bad_news;
        if let Some(told) = answer {
            steps = told;
            ending.clear();
        } else if !shares_last_step {
            let draft = StepDraft::new(ending.remove(0));
            let last = ChosenStep::without_event(draft, id);
            steps.push(last.with_snapshot(end.trusted.clone()));
        }

        let answered_for = steps.last().and_then(|last| match &last.draft.headline {
            Fact::Answers(answer) => Some(answer.server.0),
            _ => None,
        });
        Some(Outline {
            steps,
            ending,
            repairs: end.repairs.clone(),
            needs_rescue: end.ending.needs_rescue,
            tour: TourView {
                shown,
                offers: end.tour.clone(),
                answered_for,
            },
            can_continue: matches!(stop, Stop::Bound) || is_waiting,
            experiments: end.experiments.clone(),
            retry: end.fates.retry.clone(),
            pitfall: end.fates.pitfall,
        })
    }

    /// Puts the facts of an ending in order, the gravest first.
    fn ending_facts(&self, end: &FinalState, stop: Stop, steps: &[ChosenStep]) -> Vec<Fact> {
        let world = self.selector.world();
        let caches = end.ending.caches.iter().cloned();
        let (mut facts, caches): (Vec<_>, Vec<_>) =
            caches.partition(|fact| matches!(fact, Fact::WrongData { .. }));
        facts.extend_from_slice(&end.failed_checks);
        facts.extend_from_slice(&end.fates.surprises);
        facts.extend_from_slice(&end.ending.cluster);

        let has_absent = end.ending.cluster.len() > 1;
        let has_only_actions = steps.iter().all(|step| step.draft.rank == Rank::Action);
        let read_until = match stop {
            Stop::Calm(until) => until,
            Stop::Bound => end.time,
        };
        if end.is_settled && has_absent && has_only_actions {
            let rule = "The cluster carries on, because a leader and a majority are enough";
            facts.push(Fact::Rule(rule));
        } else if !end.is_settled && end.time < world.now() && !world.is_replay() {
            facts.push(Fact::Lasts(read_until.since(end.time)));
        }

        let began = steps.first().map_or(end.time, |step| step.id.time);
        facts.extend_from_slice(&end.ending.minor_faults);
        facts.extend_from_slice(&end.open);
        facts.extend(self.selector.watched.messages.not_resent(began, read_until));
        facts.extend(caches);
        facts.extend_from_slice(&end.fates.usual);
        facts.extend(end.expiry.clone());
        if matches!(stop, Stop::Bound) {
            facts.push(Fact::LookAheadEnds(end.time));
        }
        facts
    }

    /// Renders the walkthrough, or returns `None` until looking ahead is done.
    pub fn view(&self, question: Option<TourSubject>) -> Option<SequelView> {
        let outline = self.outline(question)?;
        let (last, earlier) = outline.steps.split_last()?;
        let mut steps = Vec::from_iter(earlier.iter().map(|step| step.view(&[])));
        steps.push(last.view(&outline.ending));

        let mut requests = self.selector.watched.requests.iter();
        Some(SequelView {
            title: self.title().or_else(|| title_of_recovery(&outline.steps))?,
            rows: self.rows(&steps),
            steps,
            experiments: outline.experiments,
            retry: outline.retry,
            pitfall: outline.pitfall,
            crashed: self.interrupted.as_ref().map(|command| command.server.0),
            key: self.first_key.clone(),
            repairs: outline.repairs,
            needs_rescue: outline.needs_rescue,
            has_open_request: requests.any(|request| !request.is_adopted()),
            can_continue: outline.can_continue,
            tour: outline.tour,
        })
    }

    /// Returns the caches' rows: those of the beginning, with the keys that the steps name.
    fn rows(&self, steps: &[StoryStepView]) -> Vec<KeyName> {
        let subjects = steps.iter().filter_map(|step| step.subject.as_ref());
        let named = Vec::from_iter(subjects.flat_map(|subject| &subject.keys).map(Key::named));
        let rows = self
            .at_beginning
            .iter()
            .flat_map(|recent| recent.shown_keys(&[], &named));
        rows.map(|(key, _)| key.name()).collect()
    }

    fn title(&self) -> Option<String> {
        let followed = &self.selector.followed;
        let scenario = self.selector.world().scenario();
        let numbers = followed.actions.iter();
        let mut all = Vec::from_iter(numbers.map(|number| &scenario.actions[number - 1].action));
        if let [Action::Connect { .. }, _, ..] = all[..] {
            all.remove(0);
        }

        let together = actions::done_to_group(&all, self.selector.world());
        if let Some(done) = together.filter(|_| followed.are_own) {
            return Some(format!("You {done}"));
        }

        // Name what happens while a server is down, rather than the crash that only prepares it.
        let (first, last) = match all[..] {
            [
                Action::Crash { .. },
                added @ Action::AddForeignSnapshot { .. },
                _,
                ref later @ ..,
            ] => (added, *later.last().unwrap_or(&added)),
            [
                Action::Crash { .. },
                ..,
                between,
                restart @ Action::Restart { .. },
            ] if actions::done_by_reader(between).is_some() => (between, restart),
            [
                ..,
                snapshot @ Action::TakeSnapshot { .. },
                restart @ Action::Restart { .. },
            ] => (snapshot, restart),
            // Of several commands, a fault interrupts the last.
            [first, .., last] if command(first).is_some() && command(last).is_none() => {
                let mut commands = all.iter().filter(|action| command(action).is_some());
                (*commands.next_back()?, last)
            }
            [.., exec @ Action::Send { .. }] if all.len() > 1 && is_transaction(&all) => {
                (exec, exec)
            }
            _ => (*all.first()?, *all.last()?),
        };

        Some(match [first, last].map(actions::done_by_reader) {
            [Some(first), Some(last)] if followed.are_own && first != last => {
                format!("You {first}, and {last}")
            }
            [Some(first), _] if followed.are_own => format!("You {first}"),
            _ => sentence(label(first)).trim_end_matches('.').into(),
        })
    }
}

/// Tells whether these actions send one transaction, from its MULTI or WATCH on.
fn is_transaction(actions: &[&Action]) -> bool {
    let name = |action: Option<&&Action>| {
        let line = command(action?)?.to_ascii_uppercase();
        line.split(' ').next().map(String::from)
    };
    matches!(name(actions.first()).as_deref(), Some("MULTI" | "WATCH"))
        && name(actions.last()).as_deref() == Some("EXEC")
}

fn title_of_recovery(steps: &[ChosenStep]) -> Option<String> {
    match steps.first()?.draft.headline {
        Fact::Recovers { server, .. } => Some(format!("{server} starts from its disk")),
        _ => None,
    }
}

impl Start {
    fn at(selector: &StepSelector) -> Start {
        Start {
            moments: selector.world().steps(),
            steps: selector.steps.all().len(),
            time: selector.world().now(),
        }
    }
}
