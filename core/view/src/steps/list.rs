//! Turns notes, which each describe one event, into the steps of a walkthrough. A moment has at
//! most one step, consecutive similar notes share one, and a repetition is only counted. A moment
//! is one step of the simulator.

use super::note::{Note, Rank};
use super::{Moment, reaction_time};
use crate::explain::list;
use crate::model::{EventView, Evidence, StoryStepView};
use crate::session::{evidence_at, views};
use flotilla_sim::StoryStep;
use flotilla_types::{Duration, Instant};

/// How long a subject is remembered, in multiples of `reaction_time`. After that, it counts as new
/// again.
const REMEMBERED_FOR: u64 = 4;

/// A step, and the moment that shows it.
#[derive(Clone, Debug)]
pub(super) struct Chosen {
    pub note: Note,
    pub time: Instant,
    event: Option<EventView>,
    evidence: Option<Evidence>,
    repetitions: u64,
}

#[derive(Debug, Default)]
pub(super) struct StepList {
    /// The steps, in the order of their times.
    steps: Vec<Chosen>,
    told: Vec<Told>,
}

/// A subject that has its step already.
#[derive(Debug)]
struct Told {
    subject: String,
    first: Instant,
    last: Instant,
    /// Its latest repetition.
    repetition: Option<Chosen>,
}

impl StepList {
    pub fn all(&self) -> &[Chosen] {
        &self.steps
    }

    pub fn forget_repetitions(&mut self) {
        self.told.clear();
    }

    /// Drops the steps so far, but still recognizes repetitions of their subjects.
    pub fn clear(&mut self) {
        self.steps.clear();
    }

    /// Adds the notes of one moment.
    pub fn add(&mut self, moment: &Moment, notes: Vec<Note>) {
        let Some(note) = joined(notes) else { return };
        let is_usual = note.rank <= Rank::Usual;
        if is_usual && self.count_repetition(moment, &note) {
            return;
        }
        if is_usual || note.rank == Rank::Major {
            self.restore_repetitions(moment, &note);
        }

        let mut step = Chosen::new(moment, note);
        step.evidence = step
            .event
            .as_ref()
            .and_then(|event| evidence_at(moment.earlier.clone(), event));

        let raft = &moment.world.current_scenario().server.raft;
        let last = self.steps.last();
        let recent = last.filter(|it| step.time.since(it.time) < raft.election_timeout_min);
        if let Some(shared) = recent.and_then(|it| shared(&it.note, &step.note)) {
            if let Some(event) = &mut step.event {
                event.caption = format!("{}.", shared.title);
            }
            step.note = shared;
            self.steps.pop();
        }
        self.steps.push(step);
    }

    /// Counts a note that repeats a recent subject. Returns false if the subject is new, and
    /// remembers it.
    fn count_repetition(&mut self, moment: &Moment, note: &Note) -> bool {
        let now = moment.step.time;
        let remembered = Duration(REMEMBERED_FOR * reaction_time(moment.world).0);
        self.told.retain(|it| now.since(it.last) < remembered);

        let Some(told) = self.told.iter_mut().find(|it| it.subject == note.subject) else {
            self.told.push(Told {
                subject: note.subject.clone(),
                first: now,
                last: now,
                repetition: None,
            });
            return false;
        };
        told.last = now;

        // Don't count a repetition within one heartbeat interval: several messages in flight can
        // each cause the same event, and are still one attempt.
        let raft = &moment.world.current_scenario().server.raft;
        if now.since(told.first) < raft.heartbeat_interval {
            return true;
        }
        told.repetition = Some(Chosen::new(moment, note.clone()));
        if let Some(step) = step_of(&mut self.steps, told) {
            step.repetitions += 1;
        }
        true
    }

    /// Turns a counted repetition into a step after all, if `news`, a new note that marks the same
    /// server or entry, follows it at once. So an election that succeeds at the second attempt
    /// shows that attempt.
    fn restore_repetitions(&mut self, moment: &Moment, news: &Note) {
        let Some(last) = self.steps.last().map(|it| it.time) else {
            return;
        };
        let raft = &moment.world.current_scenario().server.raft;
        let leads_to_it = |it: &mut Chosen| {
            it.time > last
                && moment.step.time.since(it.time) < raft.heartbeat_interval
                && it.note.marks.iter().any(|mark| news.marks.contains(mark))
        };

        for told in &mut self.told {
            let Some(repetition) = told.repetition.take_if(leads_to_it) else {
                continue;
            };
            if let Some(step) = step_of(&mut self.steps, told) {
                step.repetitions = step.repetitions.saturating_sub(1);
            }
            told.first = repetition.time;
            let place = self.steps.partition_point(|it| it.time < repetition.time);
            self.steps.insert(place, repetition);
        }
    }
}

/// Finds the step that first showed a subject, unless that was dropped. It may be later than
/// `told.first`, because a shared step has the time of its last note.
fn step_of<'a>(steps: &'a mut [Chosen], told: &Told) -> Option<&'a mut Chosen> {
    let step = steps.get_mut(steps.partition_point(|it| it.time < told.first))?;
    (step.note.rank <= Rank::Usual).then_some(step)
}

/// Joins the notes of one moment. The highest in rank keeps its text, and other important ones add
/// their titles.
fn joined(mut notes: Vec<Note>) -> Option<Note> {
    notes.sort_by_key(|it| core::cmp::Reverse(it.rank));
    notes.into_iter().reduce(|mut first, other| {
        if other.rank <= Rank::Usual || other.title == first.title {
            return first;
        }
        first.plural = None;
        first.may_end |= other.may_end;
        let named = first.and(format_args!("{}.", other.title));
        named.mark_all(other.marks)
    })
}

/// Returns one note for two that are alike.
fn shared(earlier: &Note, later: &Note) -> Option<Note> {
    let first = earlier.plural.as_ref()?;
    let mut plural = later.plural.clone()?;
    let is_alike = first.verb == plural.verb && earlier.rank == later.rank;
    if !is_alike || plural.actors.iter().any(|it| first.actors.contains(it)) {
        return None;
    }
    plural.actors.extend_from_slice(&first.actors);
    plural.actors.sort();

    let note = Note {
        title: format!("{} {}", list(&plural.actors), plural.verb),
        text: plural.text.clone(),
        plural: Some(plural),
        ..later.clone()
    };
    Some(note.mark_all(&earlier.marks))
}

impl Chosen {
    fn new(moment: &Moment, note: Note) -> Chosen {
        // A note without an event takes the moment's first one, for the panel Why? to explain.
        let mut event = views(moment.step).nth(note.event.unwrap_or(0));
        if let Some(event) = event.as_mut().filter(|_| note.event.is_none()) {
            event.caption = format!("{}.", note.title);
        }
        Chosen {
            event,
            ..Chosen::without_event(note, moment.step.time)
        }
    }

    pub fn without_event(note: Note, time: Instant) -> Chosen {
        Chosen {
            note,
            time,
            event: None,
            evidence: None,
            repetitions: 0,
        }
    }

    pub fn view(&self) -> StoryStepView {
        let note = self.note.clone().and(match self.repetitions {
            0 => "",
            1 => "This happens again later.",
            _ => "This happens again and again.",
        });
        let at = self.time.since(Instant::ZERO);
        let mut step = StoryStep::at_moment(at, &note.title, &note.text);
        step.mark = note.marks;
        StoryStepView {
            step,
            time: Some(self.time.0),
            event: self.event.clone(),
            evidence: self.evidence.clone(),
        }
    }
}
