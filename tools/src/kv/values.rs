//! A single correct store, for one key: what each operation does, and which answers it may get.

use super::{Answer, Call, Operation, Value};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The number of a value in [`Values`].
pub(super) type State = u32;

pub(super) const ABSENT: State = 0;
/// Any value that no answer can name, whatever is appended to it. The search need not tell them
/// apart.
const UNSEEN: State = 1;

/// An operation with its answer; values are numbers, because a search compares them very often.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Step {
    Get(State),
    Put(State),
    Append {
        text: State,
        length: Option<i64>,
    },
    CompareAndSet {
        from: State,
        to: State,
        changed: Option<bool>,
    },
    Delete {
        changed: Option<bool>,
    },
    Add {
        by: i64,
        sum: Option<i64>,
    },
}

impl Step {
    /// Whether it never changes the key, given its answer.
    pub(super) fn only_reads(self) -> bool {
        matches!(
            self,
            Step::Get(_)
                | Step::CompareAndSet {
                    changed: Some(false),
                    ..
                }
                | Step::Delete {
                    changed: Some(false)
                }
        )
    }

    /// Whether its answer fits every value.
    pub(super) fn fits_always(self) -> bool {
        matches!(
            self,
            Step::Put(_) | Step::Append { length: None, .. } | Step::Delete { changed: None }
        )
    }

    /// Whether the value before it makes no difference.
    pub(super) fn overwrites(self) -> bool {
        matches!(self, Step::Put(_) | Step::Delete { changed: None })
    }

    /// Whether it can change the key at all.
    fn may_change(self) -> bool {
        match self {
            Step::CompareAndSet { from, to, .. } => from != to,
            _ => !self.only_reads(),
        }
    }
}

/// All values that a key may have.
#[derive(Debug)]
pub(super) struct Values<'a> {
    strings: Vec<Cow<'a, str>>,
    numbers: BTreeMap<Cow<'a, str>, State>,
    appended: BTreeMap<(State, State), State>,
    /// Values that answers can tell from others; `None` if lengths or numbers matter too.
    named: Option<BTreeSet<&'a str>>,
    /// Values that the key did not have at some time, as an answer says.
    denied: BTreeSet<State>,
}

impl<'a> Values<'a> {
    /// The steps of all calls, as if only some of them had an answer.
    pub(super) fn new(calls: &[&'a Call], is_answered: &[bool]) -> (Values<'a>, Vec<Step>) {
        let answers = calls
            .iter()
            .zip(is_answered)
            .map(|(call, is_answered)| match &call.ended {
                Some((_, answer)) if *is_answered => (*call, Some(answer)),
                _ => (*call, None),
            });
        let mut values = Values {
            // Placeholders for `ABSENT` and `UNSEEN`.
            strings: vec![Cow::default(); 2],
            numbers: BTreeMap::new(),
            appended: BTreeMap::new(),
            named: named(answers.clone()),
            denied: BTreeSet::new(),
        };

        let steps = answers.map(|(call, answer)| values.step(&call.operation, answer));
        let steps: Vec<Step> = steps.collect();
        values
            .denied
            .extend(steps.iter().filter_map(|step| match step {
                Step::CompareAndSet {
                    from,
                    changed: Some(false),
                    ..
                } => Some(*from),
                Step::Delete {
                    changed: Some(true),
                } => Some(ABSENT),
                _ => None,
            }));
        (values, steps)
    }

    /// Whether a write without an answer could explain an answer by this change. A value that no
    /// answer names explains only that the key did not have another value.
    pub(super) fn may_matter(&self, from: State, to: State) -> bool {
        to != UNSEEN || self.denied.contains(&from)
    }

    /// Tells whether a step without an answer could explain an answer, from any value.
    pub(super) fn may_ever_matter(&self, step: Step) -> bool {
        match step {
            Step::Put(UNSEEN) => !self.denied.is_empty(),
            Step::CompareAndSet { from, to, .. } if !self.may_matter(from, to) => false,
            _ => step.may_change(),
        }
    }

    fn number(&mut self, text: Cow<'a, str>) -> State {
        if let Some(cached) = self.numbers.get(&text) {
            return *cached;
        }
        let number = self.strings.len() as State;
        self.strings.push(text.clone());
        self.numbers.insert(text, number);
        number
    }

    fn state(&mut self, text: Cow<'a, str>) -> State {
        match &self.named {
            Some(named) if !is_prefix_of_any(named, &text) => UNSEEN,
            _ => self.number(text),
        }
    }

    fn state_of(&mut self, value: &'a Value) -> State {
        value
            .as_ref()
            .map_or(ABSENT, |text| self.state(text.into()))
    }

    fn step(&mut self, operation: &'a Operation, answer: Option<&'a Answer>) -> Step {
        let changed = match answer {
            Some(Answer::Changed(changed)) => Some(*changed),
            _ => None,
        };
        let number = match answer {
            Some(Answer::Number(number)) => Some(*number),
            _ => None,
        };
        match (operation, answer) {
            (Operation::Get, Some(Answer::Found(value))) => Step::Get(self.state_of(value)),
            (Operation::Get, _) => Step::Get(UNSEEN),
            (Operation::Put(text), _) => Step::Put(self.state(text.into())),
            (Operation::Append(text), _) => Step::Append {
                text: self.number(text.into()),
                length: number,
            },
            (Operation::CompareAndSet { from, to }, _) => Step::CompareAndSet {
                from: self.state_of(from),
                to: self.state(to.into()),
                changed,
            },
            (Operation::Delete, _) => Step::Delete { changed },
            (Operation::Add(by), _) => Step::Add {
                by: *by,
                sum: number,
            },
        }
    }

    /// The value after this step; `None` if its answer is wrong here.
    pub(super) fn after(&mut self, state: State, step: Step) -> Option<State> {
        match step {
            Step::Get(found) => (found == state).then_some(state),
            Step::Put(to) => Some(to),
            Step::Append { text, length } => {
                let after = self.append(state, text);
                let fits =
                    length.is_none_or(|length| self.strings[after as usize].len() as i64 == length);
                fits.then_some(after)
            }
            Step::CompareAndSet { from, to, changed } => {
                let fits = state == from;
                let after = if fits { to } else { state };
                changed
                    .is_none_or(|changed| changed == fits)
                    .then_some(after)
            }
            Step::Delete { changed } => {
                let fits = changed.is_none_or(|changed| changed == (state != ABSENT));
                fits.then_some(ABSENT)
            }
            Step::Add { by, sum } => {
                let before = match state {
                    ABSENT => Some(0),
                    state => self.strings[state as usize].parse::<i64>().ok(),
                };
                let after = before.and_then(|before| before.checked_add(by));
                match (after, sum) {
                    (None, None) => Some(state),
                    (Some(after), sum) if sum.is_none_or(|sum| sum == after) => {
                        Some(self.state(after.to_string().into()))
                    }
                    _ => None,
                }
            }
        }
    }

    fn append(&mut self, state: State, text: State) -> State {
        if state == UNSEEN {
            return UNSEEN;
        }
        if let Some(cached) = self.appended.get(&(state, text)) {
            return *cached;
        }
        let whole = [
            &self.strings[state as usize][..],
            &self.strings[text as usize],
        ]
        .concat();
        let after = self.state(whole.into());
        self.appended.insert((state, text), after);
        after
    }
}

/// All values that answers can tell from others; `None` if lengths or numbers matter too.
fn named<'a>(
    answers: impl Iterator<Item = (&'a Call, Option<&'a Answer>)> + Clone,
) -> Option<BTreeSet<&'a str>> {
    let mut named = BTreeSet::new();
    // What a compare and set expects makes a difference if its new value does.
    let mut causes = Vec::new();
    for (call, answer) in answers {
        match (&call.operation, answer) {
            (Operation::Add(_), _) | (_, Some(Answer::Number(_))) => return None,
            (_, Some(Answer::Found(Some(text)))) => {
                named.insert(text.as_str());
            }
            (
                Operation::CompareAndSet {
                    from: Some(from), ..
                },
                Some(Answer::Changed(_)),
            ) => {
                named.insert(from);
            }
            (
                Operation::CompareAndSet {
                    from: Some(from),
                    to,
                },
                _,
            ) => causes.push((from, to)),
            _ => {}
        }
    }

    // A cause usually comes before its effect, so one pass backwards follows a whole chain.
    causes.reverse();
    loop {
        let before = named.len();
        causes.retain(|(from, to)| {
            let matters = is_prefix_of_any(&named, to);
            if matters {
                named.insert(from);
            }
            !matters
        });
        if named.len() == before {
            return Some(named);
        }
    }
}

/// Whether a named value begins with this text.
fn is_prefix_of_any(named: &BTreeSet<&str>, text: &str) -> bool {
    let next = named.range(text..).next();
    next.is_some_and(|next| next.starts_with(text))
}
