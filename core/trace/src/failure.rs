//! Finds the first failure of a trace, and its story: the few lines that lead to it, in words.

use crate::caption::{Topic, time};
use crate::check_list::Check;
use crate::checker::{Checker, Violation};
use crate::json::shorten;
use crate::line::{Event, Input, Role, Verdict};
use crate::rules::{self, Rule};
use crate::trace::Trace;
use flotilla_types::{Index, Position};
use std::collections::{BTreeMap, BTreeSet};

/// The values of `failed` for a program that can't be run to the end.
pub const EXITS: &str = "exits";
pub const HANGS: &str = "hangs";
pub const NEVER_STOPS: &str = "never-stops";

/// The most faults, elections and log changes that a story lists. It keeps the latest ones.
const MAX_FAULTS: usize = 6;
const MAX_ELECTIONS: usize = 3;
const MAX_CHANGES: usize = 6;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The check's id, or the verdict's name.
    pub id: String,
    pub check: Option<Check>,
    /// A short title, like `A committed entry is lost`.
    pub title: String,
    /// The check and what it saw, like `Committed is durable: entry 1 is committed, but n2 and n3
    /// lack it.`
    pub sentence: String,
    /// The sentence with the title in the place of the check, for where it stands alone.
    pub headline: String,
    pub rule: Option<Rule>,
    /// The line at which it is known.
    pub line: usize,
    /// The step to look at: that line, or the last step of the server that a verdict names.
    pub step: Option<usize>,
    /// The entry that it is about.
    pub entry: Option<Index>,
    pub story: Vec<StoryStep>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoryStep {
    pub line: usize,
    pub text: String,
}

impl Trace {
    /// Returns the first failure before any ambiguous line. Each call runs all checks again, so
    /// keep the result.
    #[must_use]
    pub fn failure(&self) -> Option<Failure> {
        let mut checker = Checker::new(&self.header().nodes, &self.checks());
        let certain = self.source.certain_lines.unwrap_or(usize::MAX);
        for (number, line) in self.lines().iter().enumerate().take(certain) {
            if let Err(violation) = checker.take(line) {
                return Some(self.failure_of_violation(violation, number));
            }
            if let Event::Failed(verdict) = &line.event {
                let is_off = self
                    .header()
                    .without
                    .iter()
                    .any(|check| check.id() == verdict.failed);
                return (!is_off).then(|| self.failure_of_verdict(verdict, number));
            }
        }
        None
    }

    fn failure_of_violation(&self, violation: Violation, line: usize) -> Failure {
        let Violation { check, entry, .. } = violation;
        let topics: &[Topic] = match check {
            Check::MatchedIsStored => &[Topic::Log, Topic::Match],
            _ if violation.rule == rules::MATCH => &[Topic::Log, Topic::Match, Topic::Commit],
            Check::AppliedInOrder | Check::AppliedWasProposed => &[Topic::Log, Topic::Apply],
            _ if violation.rule == rules::APPLY_COMMITTED => &[Topic::Log, Topic::Apply],
            _ if entry.is_some() => &[Topic::Log, Topic::Commit],
            _ => &[Topic::Term],
        };

        let mut lines = Vec::from_iter(violation.earlier);
        match entry {
            Some(index) => {
                lines.extend(self.latest(line, MAX_CHANGES, |line| self.changes_entry(line, index)))
            }
            None => lines.extend(self.votes_before(line)),
        }
        let mut story = self.story(lines, line, Some(line), topics);
        if let (Check::CommittedIsDurable | Check::MatchedIsStored, Some(index)) = (check, entry) {
            story.extend(self.answer_without(line, index));
        }
        if check == Check::ElectionSafety {
            for elected in violation.earlier.into_iter().chain([line]) {
                story.extend(self.old_votes(elected));
            }
        }

        // Name a more specific rule if earlier lines show the cause.
        let mut rule = violation.rule;
        if [rules::KEEP_AFTER_SNAPSHOT, rules::APPLY_IN_ORDER].contains(&rule)
            && let Some((fall, text)) = self.fall_of_commit(line)
        {
            story.insert(fall, text);
            rule = rules::COMMIT_GROWS;
        } else if rule == rules::MATCH && self.counts_whole_log(line) {
            rule = rules::ACKNOWLEDGE;
        }

        Failure {
            id: check.id().into(),
            check: Some(check),
            title: violation.title.into(),
            sentence: format!("{}: {}", check.name(), violation.sentence),
            headline: format!("{}: {}", violation.title, violation.sentence),
            rule: Some(rule),
            line,
            step: Some(line),
            entry,
            story: in_steps(story),
        }
    }

    /// Builds the failure for a verdict that the trace's writer has given.
    fn failure_of_verdict(&self, verdict: &Verdict, line: usize) -> Failure {
        let check = Check::with_id(&verdict.failed);
        let (title, rule) = match (check, verdict.failed.as_str()) {
            (Some(Check::Progress), _) => (
                "The cluster makes no progress",
                Some(self.rule_of_stall(line)),
            ),
            (Some(Check::LeaderStays), _) => (
                "A leader is replaced without a fault",
                Some(rules::HEARTBEATS),
            ),
            (Some(check), _) => (check.name(), None),
            (None, EXITS) => ("The program exits", Some(rules::ANSWER)),
            (None, HANGS) => ("The program hangs", Some(rules::ANSWER)),
            (None, NEVER_STOPS) => ("The program never stops", Some(rules::LIMITS)),
            (None, other) => (other, None),
        };
        let title = shorten(title, 80);
        let name = check.map_or(title.as_str(), |check| check.name());

        let is_step_of_node = |line: usize| {
            let step = self.lines()[line].step();
            step.is_some_and(|step| {
                Some(step.node) == verdict.node && !(check.is_some() && step.is_idle())
            })
        };
        let step = self.latest(line, 1, is_step_of_node).next();
        let sentence = |name: &str| match &verdict.says {
            Some(says) => format!("{name}: {}", shorten(says, 400)),
            None => format!("{name}."),
        };
        // Only the titles above are sure to sound like failures. Any other name could read like a
        // success, so its headline first says that it is a failure.
        let has_own_title = rule.is_some();

        Failure {
            id: verdict.failed.clone(),
            check,
            sentence: sentence(name),
            headline: if has_own_title {
                sentence(&title)
            } else {
                format!("The trace reports a failure. {}", sentence(name))
            },
            title,
            rule,
            line,
            step,
            entry: None,
            story: in_steps(self.story(Vec::new(), line, step, &[Topic::Term, Topic::Log])),
        }
    }

    /// At most `count` lines before `end` that pass the test, the latest first.
    fn latest(
        &self,
        end: usize,
        count: usize,
        test: impl Fn(usize) -> bool,
    ) -> impl Iterator<Item = usize> {
        (0..end).rev().filter(move |line| test(*line)).take(count)
    }

    fn changes_entry(&self, line: usize, index: Index) -> bool {
        self.lines()[line].step().is_some_and(|step| {
            let old = &self.before(step.node, line).log;
            let new = &self.after(step.node, line).log;
            !old.is_same(new) && index > new.base.index && old.get(index) != new.get(index)
        })
    }

    /// The step whose message makes a leader count an entry at `end`, if its server lacked that
    /// entry.
    fn answer_without(&self, end: usize, index: Index) -> Option<(usize, String)> {
        let message = self.received_in(end)?;
        let leader = Some(self.after(message.to, end)).filter(|server| server.leads())?;
        let term = leader.log.term_at(index)?;
        let follower = self.after(message.from, message.sent);
        if follower.log.has(Position { index, term }) {
            return None;
        }

        let matters = |topic| matches!(topic, Topic::Input | Topic::Log);
        let does = self.caption_about(message.sent, matters);
        let answer = self.label(message);
        let text = format!("{does}. It lacks entry {index} when it sends {answer}");
        Some((message.sent, text))
    }

    /// The votes in the term of the server that fails at `end`.
    fn votes_before(&self, end: usize) -> impl Iterator<Item = usize> {
        let term = self.lines()[end]
            .step()
            .map(|step| self.after(step.node, end).term);
        self.latest(end, MAX_CHANGES, move |line| {
            self.lines()[line].step().is_some_and(|step| {
                let old = self.before(step.node, line);
                let new = self.after(step.node, line);
                let is_new = (old.term, old.vote) != (new.term, new.vote);
                is_new && new.vote.is_some() && Some(new.term) == term
            })
        })
    }

    /// The votes of earlier terms that a candidate got before it won at `end`, from servers that
    /// sent it no newer one.
    fn old_votes(&self, end: usize) -> Vec<(usize, String)> {
        let node_of = |line: usize| self.lines()[line].step().map(|step| step.node);
        let Some(node) = node_of(end) else {
            return Vec::new();
        };
        let term = self.after(node, end).term;
        let is_candidate = |line: &usize| {
            let server = self.after(node, *line);
            let asks = server.role == Some(Role::Candidate) || server.vote == Some(node);
            server.term == term || (asks && !server.leads())
        };
        let candidate_steps = (0..=end).rev().filter(|line| node_of(*line) == Some(node));

        let mut story = Vec::new();
        let mut voters = BTreeSet::new();
        for line in candidate_steps.take_while(is_candidate) {
            let Some(message) = self.received_in(line) else {
                continue;
            };
            let voter = self.after(message.from, message.sent);
            let is_vote = match (self.content(message).kind, voter.vote) {
                (Some("voteResponse") | None, Some(vote)) => vote == node,
                (kind, _) => kind == Some("voteResponse"),
            };
            if !is_vote {
                continue;
            }

            let is_latest_of_voter = voters.insert(message.from);
            if is_latest_of_voter && voter.term < term {
                let matters = |topic| matches!(topic, Topic::Input | Topic::Leader);
                let gets = self.caption_about(line, matters);
                let label = self.label(message);
                story.push((
                    message.sent,
                    self.caption_about(message.sent, |topic| topic == Topic::Term),
                ));
                story.push((
                    line,
                    format!(
                        "{gets}. But {label} is of term {}, not of term {}",
                        voter.term.0, term.0
                    ),
                ));
            }
        }
        story
    }

    /// Whether `line` receives a copy, or a message that a fault delayed or a later one overtook.
    fn receives_late(&self, line: usize) -> bool {
        self.received_in(line).is_some_and(|message| {
            let later = &self.messages()[self
                .messages()
                .partition_point(|other| other.sent <= message.sent)..];
            let mut on_link = later
                .iter()
                .filter(|other| (other.from, other.to) == (message.from, message.to));
            message.fault.is_some()
                || message.received.first() != Some(&line)
                || on_link.any(|other| other.received.first().is_some_and(|first| *first < line))
        })
    }

    /// Adds the faults, restarts and elections before `end` to `lines`, and ends with the step
    /// `last`.
    fn story(
        &self,
        mut lines: Vec<usize>,
        end: usize,
        last: Option<usize>,
        topics: &[Topic],
    ) -> BTreeMap<usize, String> {
        let step = |line: usize| self.lines()[line].step();
        let restarts = |line| step(line).is_some_and(|step| self.before(step.node, line).is_down);
        let elects = |line| {
            step(line).is_some_and(|step| {
                self.after(step.node, line)
                    .is_elected_since(self.before(step.node, line))
            })
        };
        let faults = Vec::from_iter(
            self.latest(end, MAX_FAULTS, |line| self.lines()[line].fault().is_some()),
        );
        let first_fault = faults.last().copied().unwrap_or(0);
        lines.extend(self.latest(end, MAX_FAULTS, |line| line > first_fault && restarts(line)));
        lines.extend(self.latest(end, MAX_ELECTIONS, elects));
        lines.extend(faults.into_iter().chain(last));

        let mut story = BTreeMap::new();
        for line in lines {
            let is_start = step(line).is_some_and(|step| step.input == Input::Start);
            let is_late = self.receives_late(line);
            let matters = |topic| match topic {
                Topic::Input => Some(line) == last || is_start || is_late,
                Topic::Leader => true,
                other => topics.contains(&other),
            };
            let mut text = self.caption_about(line, matters);
            let message = self
                .received_in(line)
                .filter(|message| message.fault.is_none());
            if let Some(message) = message
                && is_late
            {
                text += &format!(" (it was sent at {})", time(self.lines()[message.sent].at));
            }
            story.insert(line, text);
        }
        story
    }
}

fn in_steps(story: BTreeMap<usize, String>) -> Vec<StoryStep> {
    let step = |(line, text)| StoryStep { line, text };
    story.into_iter().map(step).collect()
}
