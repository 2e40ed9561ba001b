//! The result of a comparison in words, and the rows of its chart.

use super::fields::lower;
use super::verdict::{Measure, Verdict};
use crate::model::{CompareReport, CompareSetup, MeasureLine, MeasureRow, RunDot, RunOutcome};
use flotilla_types::SmallMap;
use std::cmp::Ordering;

const LABELS: [&str; 2] = ["A", "B"];
/// A longer description of B does not stand in the headline. In characters.
const MAX_IN_HEADLINE: usize = 44;
/// An axis has so many equal parts.
const PARTS: u64 = 4;
/// What the headline names first.
const BY_WEIGHT: [Measure; 5] = [
    Measure::Failed,
    Measure::LongestWait,
    Measure::Elections,
    Measure::UsualWait,
    Measure::CatchUp,
];

/// With at most one decimal, and none from 10 on.
fn number(value: f64) -> String {
    let rounded = match value < 10.0 {
        true => (value * 10.0).round() / 10.0,
        false => value.round(),
    };
    rounded.to_string()
}

impl Measure {
    fn name_and_meaning(self) -> (&'static str, &'static str) {
        match self {
            Measure::LongestWait => (
                "Longest wait of a client",
                "From sending a command to its answer, for the slowest command of a run.",
            ),
            Measure::UsualWait => (
                "Usual time to answer",
                "Half of a run's commands were answered within this time.",
            ),
            Measure::Elections => ("Elections", "New leaders after the first one."),
            Measure::Failed => (
                "Commands that failed",
                "They got an error, or never got an answer.",
            ),
            Measure::CatchUp => (
                "Time to catch up",
                "The longest time that a server was behind after it returned or joined.",
            ),
        }
    }

    fn text(self, value: f64) -> String {
        match value {
            _ if self.is_count() && value < 1.0 => ((value * 100.0).round() / 100.0).to_string(),
            _ if self.is_count() || value == 0.0 => number(value),
            ..999_500.0 => format!("{} ms", number(value / 1e3)),
            _ => format!("{} s", number(value / 1e6)),
        }
    }

    /// `clients wait 3 times as long`.
    fn claim(self, Verdict { typical, .. }: Verdict) -> String {
        let [a, b] = typical;
        let [from, to] = typical.map(|value| self.text(value));
        let longer = match b / a {
            ratio if !ratio.is_finite() || b == 0.0 => None,
            1.95..2.05 => Some("twice as long".into()),
            ratio @ 2.05.. => Some(format!("{} times as long", number(ratio))),
            ratio @ 1.0.. => Some(format!("{:.0}% longer", (ratio - 1.0) * 100.0)),
            _ => None,
        };
        let long = longer.unwrap_or_else(|| format!("{to} instead of {from}"));
        match self {
            Measure::LongestWait => format!("clients wait {long}"),
            Measure::UsualWait => format!("a usual answer takes {long}"),
            Measure::CatchUp => format!("catching up takes {long}"),
            Measure::Elections if b == 0.0 => "there is no election".into(),
            Measure::Elections if b > a => "there are more elections".into(),
            Measure::Elections => "there are fewer elections".into(),
            Measure::Failed if b == 0.0 => "no command fails".into(),
            Measure::Failed if b > a => "more commands fail".into(),
            Measure::Failed => "fewer commands fail".into(),
        }
    }

    fn verdict_text(self, verdict: Verdict) -> String {
        let words = match self.is_count() {
            true => ["B has more", "B has fewer"],
            false => ["B is longer", "B is shorter"],
        };
        let (words, seeds) = match verdict.difference() {
            Ordering::Greater => (words[0], verdict.more),
            Ordering::Less => (words[1], verdict.less),
            Ordering::Equal if verdict.more + verdict.less == 0 => return "The same".into(),
            Ordering::Equal => return "No clear difference".into(),
        };
        format!("{words} for {seeds} of {} seeds", verdict.pairs)
    }

    /// The least round length of one part of an axis that has room for `most`.
    fn tick(self, most: u64) -> u64 {
        let least = match most {
            _ if self.is_count() => 1,
            0 => 100_000,
            _ => 100,
        };
        let powers = std::iter::successors(Some(least), |it: &u64| it.checked_mul(10));
        let mut round = powers.flat_map(|it| [1, 2, 3, 5].map(|times| it.saturating_mul(times)));
        let needed = most.div_ceil(PARTS);
        round.find(|tick| *tick >= needed).unwrap_or(needed)
    }
}

struct Comparison<'a> {
    setup: &'a CompareSetup,
    outcomes: &'a [RunOutcome],
}

/// `outcomes` are the runs that are done, in any order. Nothing is claimed before all are.
#[must_use]
pub fn compare_report(setup: &CompareSetup, outcomes: &[RunOutcome]) -> CompareReport {
    let comparison = Comparison { setup, outcomes };
    let seeds = setup.seeds;
    CompareReport {
        headline: comparison.headline(),
        about: match &setup.incident {
            Some(title) => format!(
                "{title}. Its commands and faults are simulated with {seeds} seeds each, so this is an estimate."
            ),
            None => format!("The same load and faults, {seeds} seeds each."),
        },
        mismatch: comparison.mismatch(),
        rows: Measure::ALL.map(|measure| comparison.row(measure)).into(),
        notes: (setup.notes.iter().cloned().chain(comparison.remarks())).collect(),
    }
}

impl Comparison<'_> {
    fn is_done(&self, side: usize) -> bool {
        let runs = self.outcomes.iter().filter(|run| run.side == side);
        runs.count() >= self.setup.seeds as usize
    }

    /// The real value and the typical simulated one, if they are not alike.
    fn unlike(&self, measure: Measure) -> Option<[f64; 2]> {
        let real = measure.of(&self.setup.real).filter(|_| self.is_done(0))?;
        let runs = measure.runs(self.outcomes, 0);
        let values = [real.value as f64, measure.typical(&runs)?];
        (!measure.is_like(real.value, &runs)).then_some(values)
    }

    /// The usual time to answer depends on the machines, and says little about an incident.
    fn misses_incident(&self) -> bool {
        let mut telling = BY_WEIGHT.into_iter().filter(|it| *it != Measure::UsualWait);
        telling.any(|measure| self.unlike(measure).is_some())
    }

    fn mismatch(&self) -> Option<String> {
        let each = BY_WEIGHT.into_iter().filter_map(|measure| {
            let [real, simulated] = self.unlike(measure)?.map(|value| measure.text(value));
            let (name, _) = measure.name_and_meaning();
            Some(format!(
                "{name}: {real} in the recording, {simulated} in A."
            ))
        });
        let each = Vec::from_iter(each).join(" ");
        let advice = "Something that mattered is not simulated, so these runs don't tell what B would have changed.";
        self.misses_incident().then(|| format!("{each} {advice}"))
    }

    fn verdict(&self, measure: Measure) -> Option<Verdict> {
        let is_known = self.is_done(0) && self.is_done(1) && self.unlike(measure).is_none();
        measure.verdict(self.outcomes).filter(|_| is_known)
    }

    fn headline(&self) -> String {
        let other = &self.setup.sides[1];
        let other = match other.chars().count() {
            ..=MAX_IN_HEADLINE => lower(other),
            _ => "the settings of B".into(),
        };
        if self.misses_incident() {
            return "The simulation doesn't match the recording".into();
        } else if !self.is_done(0) || !self.is_done(1) {
            return match self.setup.has_change {
                true => format!("What changes with {other}?"),
                false => "What would another setting change?".into(),
            };
        }
        let claims = |direction| {
            BY_WEIGHT.into_iter().find_map(|measure| {
                let verdict = self.verdict(measure)?;
                (verdict.difference() == direction).then(|| measure.claim(verdict))
            })
        };
        match (claims(Ordering::Less), claims(Ordering::Greater)) {
            (Some(better), Some(worse)) => format!("With {other}, {better}, but {worse}"),
            (Some(claim), None) | (None, Some(claim)) => format!("With {other}, {claim}"),
            (None, None) => format!("With {other}, these runs show no clear difference"),
        }
    }

    fn row(&self, measure: Measure) -> MeasureRow {
        let real = measure
            .of(&self.setup.real)
            .map(|real| (None, vec![(0, real)]));
        let sides = [0, 1].map(|side| (Some(side), measure.runs(self.outcomes, side)));
        let line = |(side, runs): (Option<usize>, Vec<_>)| MeasureLine {
            label: side.map_or("Real", |side| LABELS[side]).into(),
            side,
            typical: (measure.typical(&runs)).map_or(String::new(), |it| measure.text(it)),
            dots: Vec::from_iter(runs.into_iter().map(|(seed, measured)| RunDot {
                seed,
                value: measured.value,
                text: measure.text(measured.value as f64),
                moment: measured.moment,
            })),
        };
        let lines = Vec::from_iter(real.into_iter().chain(sides).map(line));
        let most = lines
            .iter()
            .flat_map(|line| &line.dots)
            .map(|dot| dot.value);
        let tick = measure.tick(most.max().unwrap_or(0));
        let (name, about) = measure.name_and_meaning();
        let verdict = self.verdict(measure).filter(|_| !self.misses_incident());
        MeasureRow {
            name: name.into(),
            about: about.into(),
            verdict: match self.unlike(measure) {
                Some(_) => "A is unlike the recording".into(),
                None => verdict.map_or(String::new(), |it| measure.verdict_text(it)),
            },
            differs: verdict.is_some_and(|it| it.difference() != Ordering::Equal),
            scale: tick.saturating_mul(PARTS),
            ticks: Vec::from_iter((0..=PARTS).map(|part| measure.text(part as f64 * tick as f64))),
            lines,
        }
    }

    fn remarks(&self) -> Vec<String> {
        let mut counts = SmallMap::<&str, [u32; 2]>::new();
        for run in self.outcomes {
            for remark in &run.remarks {
                counts.get_or_default(remark)[run.side.min(1)] += 1;
            }
        }
        let sentence = |(remark, counts): (&&str, &[u32; 2])| {
            let sides = counts.iter().zip(LABELS).filter(|(count, _)| **count > 0);
            let sides = sides.map(|(count, side)| match count {
                1 => format!("one run of {side}"),
                _ => format!("{count} runs of {side}"),
            });
            format!("In {}, {remark}.", Vec::from_iter(sides).join(" and "))
        };
        counts.iter().map(sentence).collect()
    }
}
