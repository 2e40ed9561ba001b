//! The result of a comparison in words, and the rows of its chart.

use super::fields::lower;
use super::measure::{Measure, Unit};
use super::presets::{self, Preset};
use super::verdict::Verdict;
use flotilla_frame::model::{
    CompareReport, CompareSetup, MeasureLine, MeasureRow, Measured, RunDot, RunOutcome,
};
use flotilla_types::SmallMap;
use std::cmp::Ordering;

const LABELS: [&str; 2] = ["A", "B"];
/// The maximum length of B's description in the headline, in characters.
const MAX_IN_HEADLINE: usize = 44;
/// The number of equal parts of an axis.
const AXIS_INTERVALS: u64 = 4;
/// The measures that clients notice. The headline prefers the earlier ones.
const PRIMARY_MEASURES: [Measure; 10] = [
    Measure::FailedChecks,
    Measure::Failed,
    Measure::OutdatedReads,
    Measure::WriteWait,
    Measure::ReadWait,
    Measure::LongestWait,
    Measure::Leaderless,
    Measure::HitRate,
    Measure::Elections,
    Measure::Answers,
];
/// The measures that the headline names only if clients see no clear difference.
const SECONDARY_MEASURES: [Measure; 4] = [
    Measure::CatchUp,
    Measure::UsualWait,
    Measure::Messages,
    Measure::Cached,
];
/// The measures in which a simulation must match a recorded incident. The others depend on the
/// machines.
const INCIDENT_MEASURES: [Measure; 4] = [
    Measure::Failed,
    Measure::LongestWait,
    Measure::Elections,
    Measure::CatchUp,
];

impl Measure {
    /// Tells whether a difference still shows after rounding.
    fn is_visible(self, verdict: Verdict) -> bool {
        let [a, b] = verdict.typical.map(|value| self.text(value));
        verdict.difference().is_ne() && a != b
    }

    fn verdict_text(self, verdict: Verdict) -> String {
        let (verb, more, less) = match self.unit() {
            Unit::Micros => ("is", "longer", "shorter"),
            Unit::Count | Unit::PerSecond => ("has", "more", "fewer"),
            Unit::Ppm => ("is", "higher", "lower"),
            Unit::Bytes => ("has", "more", "less"),
        };
        let (word, seeds) = match verdict.difference() {
            Ordering::Greater => (more, verdict.more),
            Ordering::Less => (less, verdict.less),
            Ordering::Equal if verdict.more + verdict.less == 0 => return "The same".into(),
            Ordering::Equal => return "No clear difference".into(),
        };
        let degree = if verdict.is_large() { "" } else { "slightly " };
        format!(
            "B {verb} {degree}{word} for {seeds} of {} seeds",
            verdict.pairs
        )
    }

    /// Returns the smallest round distance between ticks with which the axis reaches `max_value`.
    fn tick(self, max_value: u64) -> u64 {
        let min_tick = match self.unit() {
            Unit::Ppm => return 1_000_000 / AXIS_INTERVALS,
            Unit::Bytes => return max_value.div_ceil(AXIS_INTERVALS).next_power_of_two(),
            Unit::Count => 1,
            Unit::Micros if max_value == 0 => 100_000,
            Unit::Micros | Unit::PerSecond => 100,
        };
        let powers = std::iter::successors(Some(min_tick), |power: &u64| power.checked_mul(10));
        let mut round =
            powers.flat_map(|power| [1, 2, 3, 5].map(|times| power.saturating_mul(times)));
        let needed = max_value.div_ceil(AXIS_INTERVALS);
        round.find(|tick| *tick >= needed).unwrap_or(needed)
    }
}

struct Comparison<'a> {
    setup: &'a CompareSetup,
    outcomes: &'a [RunOutcome],
}

/// Builds the report from the finished runs, in any order. It claims no difference until all runs
/// are done.
#[must_use]
pub fn compare_report(setup: &CompareSetup, outcomes: &[RunOutcome]) -> CompareReport {
    let comparison = Comparison { setup, outcomes };
    let seeds = setup.seeds;
    let method = match &setup.incident {
        Some(title) => format!(
            "{title}. Its commands and faults are simulated with {seeds} seeds each, so this is an estimate."
        ),
        None if setup.shared.is_empty() => {
            format!("A and B differ only as shown, and run with {seeds} seeds each.")
        }
        None => format!(
            "A and B both have {}. Each runs with {seeds} seeds.",
            setup.shared
        ),
    };
    CompareReport {
        headline: comparison.headline(),
        about: Vec::from_iter(comparison.lease_gain().into_iter().chain([method])).join(" "),
        mismatch: comparison.mismatch(),
        advice: comparison.advice(),
        rows: Measure::ALL
            .iter()
            .map(|measure| comparison.row(*measure))
            .collect(),
        notes: setup
            .notes
            .iter()
            .cloned()
            .chain(comparison.remarks())
            .collect(),
    }
}

impl Comparison<'_> {
    fn is_done(&self, side: usize) -> bool {
        let runs = self.outcomes.iter().filter(|run| run.side == side);
        runs.count() >= self.setup.seeds as usize
    }

    /// Returns the real value and the typical simulated one, if they are not alike.
    fn deviation_from_real(&self, measure: Measure) -> Option<[f64; 2]> {
        if !self.is_done(0) {
            return None;
        }

        let real = measure.of(&self.setup.real)?;
        let runs = measure.runs(self.outcomes, 0);
        let values = [real.value as f64, measure.typical(&runs)?];
        (!measure.is_like(real.value, &runs)).then_some(values)
    }

    /// Tells whether A, which has the recorded settings, fails to reproduce the real incident.
    fn misses_incident(&self) -> bool {
        INCIDENT_MEASURES
            .iter()
            .any(|measure| self.deviation_from_real(*measure).is_some())
    }

    /// Tells whether each seed has given A and B the same values.
    fn is_same(&self) -> bool {
        let is_same =
            |measure: &Measure| measure.runs(self.outcomes, 0) == measure.runs(self.outcomes, 1);
        self.is_done(0) && self.is_done(1) && Measure::ALL.iter().all(is_same)
    }

    /// Tells whether the side with the higher hit rate has also had many more requests to fill its
    /// cache. The hit rates then say little about the change itself.
    fn is_one_warmer(&self) -> bool {
        let both = self
            .verdict(Measure::HitRate)
            .zip(self.verdict(Measure::Answers));
        both.is_some_and(|(hits, answers)| {
            answers.is_large() && hits.difference() == answers.difference()
        })
    }

    /// Says where the gain of lease reads comes from, because its factor depends on the network.
    fn lease_gain(&self) -> Option<String> {
        let side = self.setup.lease_side?;
        let verdict = self.verdict(Measure::ReadWait).filter(Verdict::is_large)?;
        let lease = verdict.typical[side];
        let gain = verdict.typical[1 - side] - lease;
        let [gain_text, rest] = [gain, lease].map(|time| Measure::ReadWait.text(time));
        (gain > 0.0).then(|| {
            format!(
                "The gain of {gain_text} is the leader's round trip to a majority, which a lease \
                 saves. The other {rest} is the client's own round trip. So the factor depends on \
                 the network: it grows with distant servers and a nearby client."
            )
        })
    }

    fn advice(&self) -> Option<String> {
        let advice = "Many settings matter only with a fault, a high load or a full cache. Give that to both A and B.";
        let can_advise = self.setup.has_change && self.setup.incident.is_none();
        let is_done = self.is_done(0) && self.is_done(1);
        (can_advise && is_done && self.claims().is_none()).then(|| advice.into())
    }

    fn mismatch(&self) -> Option<String> {
        let deviations = INCIDENT_MEASURES.into_iter().filter_map(|measure| {
            let [real, simulated] = self
                .deviation_from_real(measure)?
                .map(|value| measure.text(value));
            let (name, _) = measure.name_and_meaning();
            Some(format!(
                "{name}: {real} in the recording, {simulated} in A."
            ))
        });
        let deviations = Vec::from_iter(deviations).join(" ");
        let advice = "Something that mattered is not simulated, so these runs don't tell what B would have changed.";
        self.misses_incident()
            .then(|| format!("{deviations} {advice}"))
    }

    fn verdict(&self, measure: Measure) -> Option<Verdict> {
        let is_known =
            self.is_done(0) && self.is_done(1) && self.deviation_from_real(measure).is_none();
        if !is_known {
            return None;
        }
        measure.verdict(self.outcomes)
    }

    fn headline(&self) -> String {
        let other = &self.setup.sides[1];
        let other = match other.chars().count() {
            ..=MAX_IN_HEADLINE => lower(other),
            _ => "the changes of B".into(),
        };
        if self.misses_incident() {
            return "The simulation doesn't match the recording".into();
        } else if !self.is_done(0) || !self.is_done(1) {
            return if self.setup.has_change {
                format!("What changes with {other}?")
            } else {
                "What do you want to compare?".into()
            };
        }
        let (answer, claims) = self.answer().unwrap_or_else(|| ("", self.claims()));
        let claims = claims.unwrap_or_else(|| {
            if self.is_same() {
                "every run has the same result".into()
            } else {
                "these runs show no clear difference".into()
            }
        });
        format!("{answer} With {other}, {claims}")
            .trim_start()
            .into()
    }

    fn preset(&self) -> Option<&'static Preset> {
        presets::named(self.setup.question.as_deref()?)
    }

    /// Answers a preset's question, and describes the first of its measures that differs.
    fn answer(&self) -> Option<(&'static str, Option<String>)> {
        let preset = self.preset()?;
        let deciding = self.verdict(preset.measures[0])?;
        let [less, same, more] = preset.answers;
        let answer = match deciding.difference() {
            Ordering::Less if deciding.is_large() => less,
            Ordering::Greater if deciding.is_large() => more,
            _ => same,
        };

        let claim = preset.measures.iter().find_map(|measure| {
            let verdict = self.verdict(*measure)?;
            measure
                .is_visible(verdict)
                .then(|| measure.claim(verdict.typical))
        });
        Some((answer, claim.or_else(|| self.claims())))
    }

    /// Describes the most important gain and loss, or else a lesser difference.
    fn claims(&self) -> Option<String> {
        let differing = |measure| {
            let verdict = self.verdict(measure)?;
            verdict.difference().is_ne().then_some((measure, verdict))
        };
        let claim = |(measure, verdict): (Measure, Verdict)| measure.claim(verdict.typical);
        let mut noticed = Vec::from_iter(PRIMARY_MEASURES.into_iter().filter_map(differing));
        noticed.retain(|(measure, _)| *measure != Measure::HitRate || !self.is_one_warmer());

        // In a short run, most commands may wait for one election. So ignore a median wait that is
        // at least half the time without a leader: it only repeats that outage.
        if let Some(outage) = self.verdict(Measure::Leaderless).filter(Verdict::is_large) {
            let longer = |verdict: &Verdict| verdict.typical[0].max(verdict.typical[1]);
            noticed.retain(|(measure, verdict)| {
                !matches!(measure, Measure::ReadWait | Measure::WriteWait)
                    || 2.0 * longer(verdict) < longer(&outage)
            });
        }

        // Move the less telling measures to the end: the answer rate, and times that change by a
        // factor below 1.5, or below a fifth of the factor of the longest wait.
        let ratio = |verdict: &Verdict| {
            let [a, b] = verdict.typical;
            a.max(b) / a.min(b)
        };
        let longest = differing(Measure::LongestWait).map_or(0.0, |(_, verdict)| ratio(&verdict));
        noticed.sort_by_key(|(measure, verdict)| {
            *measure == Measure::Answers
                || (verdict.unit == Unit::Micros && ratio(verdict) < (longest / 5.0).max(1.5))
        });

        let [better, worse] = [true, false].map(|is_better| {
            let found = noticed.iter().find(|(measure, verdict)| {
                let is_more_better = matches!(measure, Measure::HitRate | Measure::Answers);
                verdict.is_large() && (verdict.difference().is_gt() == is_more_better) == is_better
            });
            found.copied()
        });
        match (better, worse) {
            // If the hit rate and the answer rate disagree, name only the hit rate: clients write
            // the keys that they miss, so a worse cache yields more answers.
            (Some(one @ (Measure::HitRate, _)), Some((Measure::Answers, _)))
            | (Some((Measure::Answers, _)), Some(one @ (Measure::HitRate, _)))
            | (Some(one), None)
            | (None, Some(one)) => Some(claim(one)),
            (Some(better), Some(worse)) => Some(format!("{}, but {}", claim(better), claim(worse))),
            (None, None) => {
                let candidates = noticed
                    .into_iter()
                    .chain(SECONDARY_MEASURES.into_iter().filter_map(differing));
                let visible = candidates.filter(|(measure, verdict)| measure.is_visible(*verdict));
                // Prefer a large difference in catching up (`false` sorts first).
                let found = visible.min_by_key(|(measure, verdict)| {
                    *measure != Measure::CatchUp || !verdict.is_large()
                })?;
                let (measure, _) = found;
                Some(match measure {
                    Measure::Messages | Measure::Cached => {
                        format!("clients notice nothing, but {}", claim(found))
                    }
                    _ => claim(found),
                })
            }
        }
    }

    /// Tells whether a measure's row is shown unfolded. The longest wait always is, so that there
    /// are runs to open. So are failures, even if both sides have them. A preset shows only its
    /// own measures, and what must never happen.
    fn is_informative(&self, measure: Measure, max_value: u64) -> bool {
        if let Some(preset) = self.preset()
            && !matches!(measure, Measure::FailedChecks | Measure::OutdatedReads)
        {
            return preset.measures.contains(&measure);
        }

        let verdict = self.verdict(measure);
        match measure {
            Measure::LongestWait => true,
            Measure::UsualWait | Measure::SlowWait | Measure::Cached => false,
            Measure::Failed | Measure::FailedChecks | Measure::OutdatedReads => max_value > 0,
            _ if INCIDENT_MEASURES.contains(&measure)
                && self.deviation_from_real(measure).is_some() =>
            {
                true
            }
            Measure::HitRate | Measure::ReadWait | Measure::WriteWait => {
                verdict.is_some_and(|verdict| measure.is_visible(verdict))
            }
            _ => verdict.is_some_and(|verdict| verdict.is_large()),
        }
    }

    fn row(&self, measure: Measure) -> MeasureRow {
        let real = measure
            .of(&self.setup.real)
            .map(|real| Self::line(measure, None, vec![(0, real)]));
        let sides =
            [0, 1].map(|side| Self::line(measure, Some(side), measure.runs(self.outcomes, side)));
        let lines = Vec::from_iter(real.into_iter().chain(sides));

        let max_value = lines
            .iter()
            .flat_map(|line| &line.dots)
            .map(|dot| dot.value);
        let max_value = max_value.max().unwrap_or(0);
        let tick = measure.tick(max_value);

        let (name, about) = measure.name_and_meaning();
        let verdict = if self.misses_incident() {
            None
        } else {
            self.verdict(measure)
        };
        let runs_with_any = |side| {
            measure
                .runs(self.outcomes, side)
                .iter()
                .filter(|(_, measured)| measured.value > 0)
                .count()
        };
        let caveat = match measure {
            Measure::HitRate if self.is_one_warmer() => ". More answers fill a cache sooner".into(),
            // Count the runs with failures, which matter even if they are too rare to make a clear
            // difference.
            Measure::Failed | Measure::FailedChecks | Measure::OutdatedReads if max_value > 0 => {
                format!(
                    ". Runs with any: {} of A, {} of B",
                    runs_with_any(0),
                    runs_with_any(1)
                )
            }
            _ => String::new(),
        };
        MeasureRow {
            name: name.into(),
            about: about.into(),
            verdict: match self.deviation_from_real(measure) {
                Some(_) => "A is unlike the recording".into(),
                None => verdict.map_or(String::new(), |verdict| {
                    measure.verdict_text(verdict) + caveat.as_str()
                }),
            },
            differs: verdict.is_some_and(|verdict| verdict.is_large()),
            is_folded: !self.is_informative(measure, max_value),
            scale: tick.saturating_mul(AXIS_INTERVALS),
            ticks: Vec::from_iter(
                (0..=AXIS_INTERVALS).map(|part| measure.text(part as f64 * tick as f64)),
            ),
            lines,
        }
    }

    /// Builds the line of one side, or of the real incident if `side` is `None`.
    fn line(measure: Measure, side: Option<usize>, runs: Vec<(u32, Measured)>) -> MeasureLine {
        MeasureLine {
            label: side.map_or("Real", |side| LABELS[side]).into(),
            side,
            typical: measure
                .typical(&runs)
                .map_or(String::new(), |typical| measure.text(typical)),
            dots: Vec::from_iter(runs.into_iter().map(|(seed, measured)| RunDot {
                seed,
                value: measured.value,
                text: measure.text(measured.value as f64),
                moment: measured.moment,
            })),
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
