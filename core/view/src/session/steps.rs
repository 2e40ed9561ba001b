//! Lists the steps that follow an action, and goes to the next or previous step of a run.
//!
//! A step here is a notable moment that is explained to the reader, and `steps/` has the rule that
//! chooses them. The simulator's steps are far more numerous. Both tasks are spread over several
//! calls, so that the page can draw in between.

use super::Session;
use crate::model::{SequelView, StoryStepView};
use crate::steps::{Chooser, Followed, Sequel, reaction_time};
use flotilla_sim::World;
use flotilla_types::Instant;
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
}

/// The steps of a part of the run. They are kept, so that going back meets the same ones.
#[derive(Debug)]
pub(super) struct KnownSteps {
    chooser: Chooser,
    /// The part begins after this step of the simulator.
    from: u64,
    /// The chooser has read everything up to this time.
    until: Instant,
    /// Whether ordinary writes get steps. It follows the query, because a search that passes over
    /// writes would otherwise pile up their steps.
    with_writes: bool,
}

/// A search for a step that is in progress or has just ended.
#[derive(Debug)]
pub(super) struct StepSearch {
    query: StepQuery,
    /// The step must come after this time, or before it.
    beyond: Instant,
    /// The time of the best candidate so far, and how many simulator steps had been read when it
    /// was found.
    best: Option<(Instant, u64)>,
    found: Option<Instant>,
}

impl Session {
    /// Begins to look for what follows these actions, by their ids. With `are_own`, the steps
    /// address the reader as the one who acted.
    ///
    /// The run must have been simulated up to the first action. There are no steps if this branch
    /// has none of the actions, or while they would answer the questions of an exercise.
    #[doc(hidden)]
    pub fn follow_actions(&mut self, ids: &[u32], are_own: bool) {
        let branch = self.timeline.branch();
        let all = branch.actions().zip(1..);
        let followed = Vec::from_iter(all.filter(|((id, _), _)| ids.contains(id)));
        let first = followed.first().filter(|_| !self.has_open_questions());
        self.sequel = first.map(|((_, timed), _)| {
            let before = match timed.at.0.checked_sub(1) {
                Some(time) => self.timeline.step_at(Instant(time)),
                None => 0,
            };
            let followed = Followed {
                actions: followed.iter().map(|it| it.1).collect(),
                are_own,
                other_writes: false,
            };
            Sequel::new(self.chooser(before, followed))
        });
    }

    /// Looks further, for at most `max_steps` steps of the simulator. Returns true when it is done.
    #[doc(hidden)]
    pub fn look_ahead(&mut self, max_steps: u64) -> bool {
        let sequel = self.sequel.as_mut();
        sequel.is_none_or(|it| it.look_ahead(max_steps))
    }

    /// Returns the steps that follow the actions of `follow_actions`, or `None` until `look_ahead`
    /// is done.
    #[doc(hidden)]
    #[must_use]
    pub fn sequel(&self) -> Option<SequelView> {
        let mut view = self.sequel.as_ref()?.view()?;
        for step in &mut view.steps {
            step.evidence.take_if(|_| self.hides_rules());
        }
        Some(view)
    }

    fn has_open_questions(&self) -> bool {
        let file = self.exercise_file();
        file.is_some_and(|it| it.answer.predictions.len() < it.questions.len())
    }

    /// Returns the simulator's step from which the run is read, in order to know the steps after
    /// `step`.
    fn context_before(&self, step: u64) -> u64 {
        let reaction = reaction_time(self.timeline.world());
        let time = Instant(self.timeline.time_of(step).0.saturating_sub(reaction.0));
        let earlier = self.timeline.step_at(time).saturating_sub(1);
        earlier.clamp(step.saturating_sub(MAX_CONTEXT), step)
    }

    fn chooser(&mut self, after: u64, followed: Followed) -> Chooser {
        let start = self.context_before(after);
        let checker = self.log.checks.checker_at(&self.timeline, start);
        Chooser::new(self.timeline.replay_from(start), checker, followed)
    }

    /// Begins to read the steps after this step of the simulator.
    fn steps_after(&mut self, from: u64, with_writes: bool) -> KnownSteps {
        let count = self.timeline.world().current_scenario().actions.len();
        let followed = Followed {
            actions: Vec::from_iter((1..=count).filter(|it| self.timeline.is_by_hand(*it))),
            are_own: true,
            other_writes: with_writes,
        };
        let chooser = self.chooser(from, followed);
        KnownSteps {
            until: chooser.world().now(),
            chooser,
            from,
            with_writes,
        }
    }

    /// Begins to search for the step after or before the moment shown.
    #[doc(hidden)]
    pub fn begin_step_search(&mut self, query: StepQuery) {
        let shown = self.timeline.world().steps();
        let recorded = |world: &World| world.recording().map(|it| it.end());
        self.known_steps.take_if(|known| {
            let read = known.chooser.world().steps();
            let has_grown = recorded(known.chooser.world()) != recorded(self.timeline.world());
            let fits =
                known.with_writes == query.with_writes && (known.from..=read).contains(&shown);
            has_grown || !fits || read > known.from + MAX_KEPT
        });
        self.step_search = Some(StepSearch {
            query,
            beyond: self.timeline.cursor(),
            best: None,
            found: None,
        });
    }

    /// Continues that search for at most `max_steps` steps of the simulator. Returns true when it
    /// has gone to the step, or if there is none.
    #[doc(hidden)]
    pub fn seek_step(&mut self, max_steps: u64) -> bool {
        let Some(mut search) = self.step_search.take() else {
            return true;
        };
        let is_done = match search.found {
            Some(time) => self.go_towards(time, max_steps),
            None => !self.continue_step_search(&mut search, max_steps),
        };
        self.step_search = Some(search);
        is_done
    }

    /// Reads more of the run, or sets `search.found`. Returns false if there is no such step.
    fn continue_step_search(&mut self, search: &mut StepSearch, max_steps: u64) -> bool {
        let StepQuery {
            forward,
            with_writes,
        } = search.query;
        let mut known = match self.known_steps.take() {
            Some(known) => known,
            None => self.steps_after(self.timeline.world().steps(), with_writes),
        };
        let reaction = reaction_time(self.timeline.world());
        let horizon = match forward {
            true => self.search_end(search.beyond),
            false => search.beyond,
        };

        let start = self.timeline.time_of(known.from);
        let times = known.chooser.times();
        let nearest = match forward {
            true => times.filter(|it| *it > search.beyond).min(),
            false => times.filter(|it| (start..search.beyond).contains(it)).max(),
        };

        // Later events can still move or replace the nearest step. So it is certain only after
        // reading on for one reaction time, or for `MAX_CONTEXT` simulator steps.
        let decides = nearest.filter(|_| forward).unwrap_or(horizon);
        let read = known.chooser.world().steps();
        search
            .best
            .take_if(|it| it.0 != decides || known.until < decides);
        let (_, since) = *search.best.get_or_insert((decides, read));
        let is_certain = known.until >= decides + reaction || read >= since + MAX_CONTEXT;

        if !is_certain {
            known.read(decides + reaction, max_steps);
        } else if nearest.is_some() {
            search.found = nearest;
        } else if forward || known.from == 0 {
            return false;
        } else {
            // This part has no earlier step, so read the part before it.
            search.beyond = start.min(search.beyond);
            known = self.steps_after(known.from.saturating_sub(2 * MAX_CONTEXT), with_writes);
        }
        self.known_steps = Some(known);
        true
    }

    /// Returns the step to which the last search has gone.
    #[doc(hidden)]
    #[must_use]
    pub fn found_step(&self) -> Option<StoryStepView> {
        let time = self.step_search.as_ref()?.found?;
        let mut step = self.known_steps.as_ref()?.chooser.step_at(time)?;
        step.evidence.take_if(|_| self.hides_rules());
        Some(step)
    }
}

impl KnownSteps {
    fn read(&mut self, until: Instant, max_steps: u64) {
        let has_more = (0..max_steps.min(MAX_CONTEXT)).all(|_| self.chooser.read(until));
        self.until = match has_more {
            true => self.chooser.world().now(),
            false => until,
        };
    }
}
