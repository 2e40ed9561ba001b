//! Lists the steps that follow an action, and goes to the next or previous step of a run.
//!
//! A step here is a notable moment that is explained to the reader, and `walkthrough/` has the rule
//! that chooses them. The simulator's steps are far more numerous. Both tasks are spread over
//! several calls, so that the playground can draw in between.

use super::Session;
use flotilla_frame::model::{SequelView, StoryStepView, TourSubject};
use flotilla_sim::World;
use flotilla_types::Instant;
use flotilla_walkthrough::{Followed, StepId, StepSelector, Walkthrough, reaction_time};
use serde::Deserialize;

/// The maximum number of simulator steps that are read as context. To know what repeats and what is
/// open at a moment, the run is otherwise read for one `reaction_time` around it.
const MAX_CONTEXT: u64 = 4_000;
/// After this many simulator steps, the known steps are dropped to bound their memory.
const MAX_KEPT: u64 = 100_000;

/// Which step to go to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub struct StepQuery {
    pub forward: bool,
    /// Whether the stages of ordinary writes count where nothing else happens.
    pub with_writes: bool,
    /// The position of the step that is shown, among those of its moment. Without one, the search
    /// passes over all steps of the moment shown.
    #[serde(default)]
    #[cfg_attr(feature = "typescript", tsify(optional))]
    pub position: Option<u32>,
}

/// The steps of a part of the run. They are kept, so that going back meets the same ones.
#[derive(Debug)]
pub(super) struct KnownSteps {
    selector: StepSelector,
    /// The part begins after this step of the simulator.
    from: u64,
    /// The selector has read everything up to this time.
    until: Instant,
    /// Whether ordinary writes get steps. It follows the query, because a search that passes over
    /// writes would otherwise pile up their steps.
    with_writes: bool,
}

/// A search for a step that is in progress or has just ended.
#[derive(Debug)]
pub(super) struct StepSearch {
    query: StepQuery,
    /// The step must come after this one, or before it.
    beyond: StepId,
    best: Option<Candidate>,
    found: Option<StepId>,
}

/// The best step that a search has so far.
#[derive(Debug)]
struct Candidate {
    time: Instant,
    /// How many simulator steps had been read when it was found.
    found_after: u64,
}

impl Session {
    /// Begins to look for what follows these actions, by their ids. With `are_own`, the steps
    /// address the reader as the one who acted. They may begin earlier, `from` the moment of a
    /// recovery, which need not be that of an action.
    ///
    /// The run must have been simulated up to the first action. There are no steps if this branch
    /// has none of the actions, or while they would answer the questions of an exercise.
    pub fn follow_actions(&mut self, from: Option<Instant>, ids: &[u32], are_own: bool) {
        let branch = self.timeline.branch();
        let numbered = branch.actions().zip(1..);
        let followed = Vec::from_iter(numbered.filter(|((id, _), _)| ids.contains(id)));
        let first_action = followed.first().map(|((_, timed), _)| timed.at);

        self.walkthrough = None;
        let Some(beginning) = from.or(first_action) else {
            return;
        };
        if self.has_open_questions() {
            return;
        }

        let before = match beginning.0.checked_sub(1) {
            Some(time) => self.timeline.step_at(Instant(time)),
            None => 0,
        };
        let followed = Followed {
            actions: followed.iter().map(|(_, number)| *number).collect(),
            from,
            are_own,
            by_hand: self.actions_by_hand(),
            marks_script: are_own,
            other_writes: false,
            has_stages: !self.hides_bug(),
        };
        self.walkthrough = Some(Walkthrough::new(self.selector(before, followed)));
    }

    /// Looks further, for at most `max_steps` steps of the simulator. Returns true when it is done.
    pub fn look_ahead(&mut self, max_steps: u64) -> bool {
        let walkthrough = self.walkthrough.as_mut();
        walkthrough.is_none_or(|walkthrough| walkthrough.look_ahead(max_steps))
    }

    /// Lets `look_ahead` go on from where it has stopped at its bound.
    pub fn continue_sequel(&mut self) {
        if let Some(walkthrough) = &mut self.walkthrough {
            walkthrough.resume();
        }
    }

    #[cfg(test)]
    pub(crate) fn walkthrough(&self) -> Option<&Walkthrough> {
        self.walkthrough.as_ref()
    }

    /// Returns the steps that follow the actions of `follow_actions`, or `None` until `look_ahead`
    /// is done. They are told as the answer to a question of the tour, if they are one.
    #[must_use]
    pub fn sequel(&self, question: Option<TourSubject>) -> Option<SequelView> {
        let mut view = self.walkthrough.as_ref()?.view(question)?;
        if self.hides_rules() {
            for step in &mut view.steps {
                step.evidence = None;
            }
        }
        Some(view)
    }

    /// Returns the numbers of the actions that the reader has done.
    fn actions_by_hand(&self) -> Vec<usize> {
        let count = self.timeline.world().scenario().actions.len();
        Vec::from_iter((1..=count).filter(|number| self.timeline.is_by_hand(*number)))
    }

    fn has_open_questions(&self) -> bool {
        let file = self.exercise_file();
        file.is_some_and(|file| file.answer.predictions.len() < file.questions.len())
    }

    /// Returns the simulator's step from which the run is read, in order to know the steps after
    /// `step`.
    pub(super) fn context_before(&self, step: u64) -> u64 {
        let reaction = reaction_time(self.timeline.world());
        let time = Instant(self.timeline.time_of(step).0.saturating_sub(reaction.0));
        let earlier = self.timeline.step_at(time).saturating_sub(1);
        earlier.clamp(step.saturating_sub(MAX_CONTEXT), step)
    }

    fn selector(&mut self, after: u64, followed: Followed) -> StepSelector {
        let start = self.context_before(after);
        let checker = self.log.checks.checker_at(&self.timeline, start);
        StepSelector::new(self.timeline.replay_from(start), checker, followed)
    }

    /// Begins to read the steps after this step of the simulator.
    fn steps_after(&mut self, from: u64, with_writes: bool) -> KnownSteps {
        let followed = Followed {
            actions: self.actions_by_hand(),
            from: None,
            are_own: true,
            by_hand: Vec::new(),
            marks_script: false,
            other_writes: with_writes,
            has_stages: !self.hides_bug(),
        };
        let selector = self.selector(from, followed);
        KnownSteps {
            until: selector.world().now(),
            selector,
            from,
            with_writes,
        }
    }

    /// Begins to search for the step after or before the moment shown.
    pub fn begin_step_search(&mut self, query: StepQuery) {
        let shown = self.timeline.world().steps();
        let recording_end = |world: &World| world.recording().map(|recording| recording.end());
        self.known_steps.take_if(|cached| {
            let steps_read = cached.selector.world().steps();
            let has_grown =
                recording_end(cached.selector.world()) != recording_end(self.timeline.world());
            let fits = cached.with_writes == query.with_writes
                && (cached.from..=steps_read).contains(&shown);
            has_grown || !fits || steps_read > cached.from + MAX_KEPT
        });

        let past_all = if query.forward { u32::MAX } else { 0 };
        self.step_search = Some(StepSearch {
            query,
            beyond: StepId {
                time: self.timeline.cursor(),
                position: query.position.unwrap_or(past_all),
            },
            best: None,
            found: None,
        });
    }

    /// Continues that search for at most `max_steps` steps of the simulator. Returns true when it
    /// has gone to the step, or if there is none.
    pub fn seek_step(&mut self, max_steps: u64) -> bool {
        let Some(mut search) = self.step_search.take() else {
            return true;
        };
        let is_done = match search.found {
            Some(found) => self.go_towards(found.time, max_steps),
            None => {
                let may_exist = self.continue_step_search(&mut search, max_steps);
                !may_exist
            }
        };
        self.step_search = Some(search);
        is_done
    }

    /// Reads more of the run, or sets `search.found`. Returns false if there is no such step.
    fn continue_step_search(&mut self, search: &mut StepSearch, max_steps: u64) -> bool {
        let StepQuery {
            forward,
            with_writes,
            ..
        } = search.query;
        let mut cached = match self.known_steps.take() {
            Some(cached) => cached,
            None => self.steps_after(self.timeline.world().steps(), with_writes),
        };
        let reaction = reaction_time(self.timeline.world());
        let start = StepId {
            time: self.timeline.time_of(cached.from),
            position: 0,
        };
        let ids = cached.selector.ids();
        let nearest = if forward {
            ids.filter(|id| *id > search.beyond).min()
        } else {
            ids.filter(|id| (start..search.beyond).contains(id)).max()
        };

        // Later events can still move or replace the nearest step. So it is certain only after
        // reading on for one reaction time, or for `MAX_CONTEXT` simulator steps.
        let target = match nearest {
            _ if !forward => search.beyond.time,
            Some(nearest) => nearest.time,
            None => self.search_end(search.beyond.time),
        };
        let steps_read = cached.selector.world().steps();
        search
            .best
            .take_if(|best| best.time != target || cached.until < target);
        let best = search.best.get_or_insert(Candidate {
            time: target,
            found_after: steps_read,
        });
        let is_certain =
            cached.until >= target + reaction || steps_read >= best.found_after + MAX_CONTEXT;

        if !is_certain {
            cached.read(target + reaction, max_steps);
        } else if nearest.is_some() {
            search.found = nearest;
        } else if forward || cached.from == 0 {
            return false;
        } else {
            // This part has no earlier step, so read the part before it.
            search.beyond = start.min(search.beyond);
            cached = self.steps_after(cached.from.saturating_sub(2 * MAX_CONTEXT), with_writes);
        }
        self.known_steps = Some(cached);
        true
    }

    /// Returns the step to which the last search has gone.
    #[must_use]
    pub fn found_step(&self) -> Option<StoryStepView> {
        let id = self.step_search.as_ref()?.found?;
        let mut step = self.known_steps.as_ref()?.selector.step(id)?;
        if self.hides_rules() {
            step.evidence = None;
        }
        Some(step)
    }
}

impl KnownSteps {
    fn read(&mut self, until: Instant, max_steps: u64) {
        for _ in 0..max_steps.min(MAX_CONTEXT) {
            let has_read = self.selector.read(until);
            if !has_read {
                self.until = until;
                return;
            }
        }
        self.until = self.selector.world().now();
    }
}
