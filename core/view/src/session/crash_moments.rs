//! Answers "What if it had crashed earlier, or later?" It repeats a crash just after each step of
//! the command that it has interrupted.
//!
//! Each row is a real run. It keeps the actions before its crash, drops the later ones, and goes on
//! until the command's fate is decided. The work is spread over several calls, so that the
//! playground can draw in between.

#[cfg(test)]
mod tests;

use super::Session;
use flotilla_frame::commands::{Effect, Seen};
use flotilla_frame::explain::number;
use flotilla_frame::model::{CrashMoment, CrashMomentsView, CrashOutcome, OpenedCrash};
use flotilla_frame::observer::RunObserver;
use flotilla_frame::observer::latest_commands::SentCommand;
use flotilla_sim::{Branch, Replay, TimedAction};
use flotilla_types::{ConfigError, Duration, Instant};
use flotilla_walkthrough::{CommandStages, Followed, Interrupted, StepSelector};

/// How long a run goes on after its crash, at most.
const LONGEST_RUN: Duration = Duration::secs(5);

#[derive(Debug)]
pub(super) struct CrashMoments {
    command: Interrupted,
    /// The run without the crash and the actions after it.
    calm: Branch,
    crash_id: u32,
    crash: TimedAction,
    /// The search for the command's steps, until it has found them.
    stages: Option<CommandStages>,
    rows: Vec<Row>,
    /// The run of the first row that has no fate yet.
    running: Option<Replay<RunObserver>>,
}

#[derive(Debug)]
struct Row {
    step: String,
    time: Instant,
    branch: Branch,
    fate: Option<Fate>,
}

#[derive(Debug)]
struct Fate {
    writes: bool,
    seen: Seen,
    effect: Effect,
}

impl Session {
    /// Begins the list for the crash that the open walkthrough follows. Returns false if that has
    /// interrupted no command.
    pub fn begin_crash_moments(&mut self) -> bool {
        let walkthrough = self.walkthrough.as_ref();
        let command = walkthrough.and_then(|open| open.interrupted()).cloned();
        let Some(command) = command.filter(|_| self.exercise.is_none()) else {
            return false;
        };

        let mut calm = self.timeline.branch();
        let (crash_id, crash) = numbered(&calm, command.crash);
        let (_, send) = numbered(&calm, command.send);
        calm.truncate(command.crash - 1);

        let before = self.timeline.step_at(Instant(send.at.0.saturating_sub(1)));
        let start = self.context_before(before);
        let followed = Followed {
            actions: vec![command.send],
            from: None,
            are_own: true,
            by_hand: Vec::new(),
            marks_script: false,
            other_writes: false,
            has_stages: false,
        };
        let selector = StepSelector::new(
            self.timeline.replay_branch_from(&calm, start),
            self.log.checks.checker_at(&self.timeline, start),
            followed,
        );

        let stages = CommandStages::new(selector, command.clone(), crash.at + LONGEST_RUN);
        self.crash_moments = Some(CrashMoments {
            command,
            calm,
            crash_id,
            crash,
            stages: Some(stages),
            rows: Vec::new(),
            running: None,
        });
        true
    }

    /// Continues the list for at most `max_steps` steps of the simulator, and returns it as far as
    /// it is known. Returns `None` if there is none, as after a restart with other settings.
    pub fn crash_moments(&mut self, max_steps: u64) -> Option<CrashMomentsView> {
        let list = self.crash_moments.as_mut()?;
        if let Some(stages) = &mut list.stages {
            if let Some(found) = stages.look_ahead(max_steps) {
                list.rows = found.into_iter().map(|stage| list.row(stage)).collect();
                list.stages = None;
            }
        } else if let Some(row) = list.rows.iter_mut().find(|row| row.fate.is_none()) {
            let replay = || self.timeline.replay_branch(&row.branch);
            let running = list.running.get_or_insert_with(replay);
            row.fate = run_on(running, &list.command, row.time + LONGEST_RUN, max_steps);
            list.running.take_if(|_| row.fate.is_some());
        }

        let shown = self.timeline.branch();
        let crash = shown.actions().find(|(id, _)| *id == list.crash_id);
        Some(list.view(crash.map(|(_, timed)| timed.at)))
    }

    /// Continues with the run of a row, as [`Session::remove_action`] does with its branch.
    ///
    /// # Errors
    /// There is no such row.
    pub fn open_crash_moment(&mut self, place: usize) -> Result<OpenedCrash, ConfigError> {
        let list = self.crash_moments.as_ref();
        let found = list.and_then(|list| Some((list, list.rows.get(place)?)));
        let (list, row) =
            found.ok_or_else(|| ConfigError::new("the moment", place, "a row of the list"))?;

        let time = row.time;
        let branch = row.branch.clone();
        let name = format!("Crash after: {}", row.step);
        let followed = branch.actions().skip(list.command.send - 1);
        let actions = followed.map(|(id, _)| id).collect();
        let at = time.min(list.crash.at);

        let is_shown = branch.scenario() == self.timeline.world().scenario();
        Ok(OpenedCrash {
            former: (!is_shown).then(|| self.change_to(&branch, at, &name)),
            actions,
            time: time.0,
        })
    }
}

/// Returns the id and the action with this number, counted from 1.
fn numbered(branch: &Branch, number: usize) -> (u32, TimedAction) {
    let found = branch.actions().nth(number - 1);
    let (id, timed) = found.expect("a walkthrough ends when its branch changes");
    (id, timed.clone())
}

/// Takes at most `max_steps` steps of a row's run. Returns the command's fate once that is decided
/// after the crash, or when the run has come to `until`.
fn run_on(
    replay: &mut Replay<RunObserver>,
    command: &Interrupted,
    until: Instant,
    max_steps: u64,
) -> Option<Fate> {
    for _ in 0..max_steps {
        let is_over = replay.next_until(until).is_none();
        let world = replay.world();
        let has_crashed = world.actions_done() == world.scenario().actions.len();
        let latest = &replay.observer().latest_commands;
        let sent = latest.find(command.request.client, command.send);

        if is_over || has_crashed && sent.is_some_and(|sent| !sent.is_unresolved()) {
            return Some(Fate::of(sent));
        }
    }
    None
}

impl Fate {
    /// `command` is `None` if it has never left its client.
    fn of(command: Option<&SentCommand>) -> Fate {
        Fate {
            writes: command.is_none_or(|command| command.writes),
            seen: command.map_or(Seen::Nothing, |command| command.seen.clone()),
            effect: command.map_or(Effect::Undecided, |command| command.effect),
        }
    }

    fn is_applied(&self) -> bool {
        matches!(self.effect, Effect::Applied(_))
    }

    fn view(&self) -> CrashOutcome {
        let seen = match self.seen {
            Seen::Nothing => "still waits",
            Seen::Result(_) => "replied",
            Seen::Refusal(_) => "refused",
            Seen::Uncertain => "UNCERTAIN",
            Seen::Closed => "no reply",
        };
        let text = match self.effect {
            _ if !self.writes => seen.into(),
            Effect::Applied(_) => format!("applied, {seen}"),
            Effect::Never => format!("not applied, {seen}"),
            Effect::Undecided => format!("undecided, {seen}"),
        };

        let has_result = matches!(self.seen, Seen::Result(_));
        CrashOutcome {
            text,
            has_result,
            is_harmless: has_result || self.effect == Effect::Never,
        }
    }
}

impl CrashMoments {
    fn row(&self, (time, step): (Instant, String)) -> Row {
        let mut branch = self.calm.clone();
        let actions = &branch.scenario().actions;
        branch.truncate(actions.partition_point(|timed| timed.at <= time));

        let crash = TimedAction {
            at: time,
            ..self.crash.clone()
        };
        // Only a time beyond the longest run is refused. That row then shows the run without it.
        let _ = branch.put_back(self.crash_id, crash);
        Row {
            step,
            time,
            branch,
            fate: None,
        }
    }

    /// `shown` is the time of the crash in the current branch.
    fn view(&self, shown: Option<Instant>) -> CrashMomentsView {
        let fates = Vec::from_iter(self.rows.iter().map_while(|row| row.fate.as_ref()));
        let is_done = self.stages.is_none() && fates.len() == self.rows.len();
        let rows = self.rows.iter().map(|row| CrashMoment {
            step: row.step.clone(),
            outcome: row.fate.as_ref().map(Fate::view),
            is_shown: shown == Some(row.time),
        });

        CrashMomentsView {
            command: self.command.request.command.clone(),
            server: self.command.server.0,
            rows: rows.collect(),
            conclusion: is_done.then(|| self.conclusion(&fates)),
        }
    }

    /// Says what the client can tell from the rows' outcomes.
    fn conclusion(&self, fates: &[&Fate]) -> String {
        let client = self.command.request.client;
        let closed = Vec::from_iter(fates.iter().filter(|fate| fate.seen == Seen::Closed));
        let applied = closed.iter().filter(|fate| fate.is_applied()).count();
        let has_result = |fate: &&Fate| matches!(fate.seen, Seen::Result(_));
        let has_bug = self.calm.scenario().mutants.any();

        let mut sentences = Vec::new();
        if closed.len() > 1 {
            let count = number(closed.len() as u64);
            sentences.push(format!(
                "In {count} of these runs, {client} sees the same thing: a closed connection."
            ));
        }
        if 0 < applied && applied < closed.len() {
            sentences.push("So it can't tell whether the write was applied.".into());
        }
        if fates.iter().all(has_result) {
            sentences.push(format!(
                "{client} gets its reply in every run, because its own server stays up, and \
                 retries for it."
            ));
        } else if !has_bug
            && fates
                .iter()
                .any(|fate| has_result(fate) && fate.is_applied())
        {
            sentences.push("Once it has a reply that is no error, the write stays.".into());
        }
        sentences.join(" ")
    }
}
