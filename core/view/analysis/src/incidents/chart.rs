//! When commands waited and failed: the bars of the chart, and the marks of the timeline.

use super::Summary;
use super::cards::counted;
use super::incident::{FAILED, Incident, MAX_INCIDENTS};
use flotilla_frame::explain::list;
use flotilla_frame::model::{Affected, FailureSpan, SummaryBar};
use flotilla_types::Instant;

const BARS: u64 = 120;

impl Summary {
    pub(super) fn ended(&self, id: usize) -> Instant {
        self.commands.all[id].ended.unwrap_or(self.now)
    }

    /// Divides the time until `end` into bars, each with its longest wait and its number of
    /// failures.
    pub(super) fn bars(&self, end: Instant) -> Vec<SummaryBar> {
        let mut bars = vec![SummaryBar::default(); BARS as usize];
        let bar_index = |time: Instant| (time.0 * BARS / (end.0 + 1)).min(BARS - 1) as usize;
        for command in self.commands.all.iter().filter(|command| !command.blocks) {
            let bar = &mut bars[bar_index(command.sent)];
            // At least 1, because 0 means that no command was sent.
            bar.slowest = bar.slowest.max(command.took(self.now).0.max(1));
        }

        for (at, incident) in self.incidents.iter().enumerate() {
            let number = (at < MAX_INCIDENTS).then_some(at);
            for id in incident.affected(Affected::Waited) {
                let command = &self.commands.all[id];
                let bar = &mut bars[bar_index(command.sent)];
                if bar.slowest == command.took(self.now).0 {
                    bar.incident = number;
                }
            }
            for id in FAILED.into_iter().flat_map(|how| incident.affected(how)) {
                let bar = &mut bars[bar_index(self.ended(id))];
                bar.failed += 1;
                bar.failed_by = bar.failed_by.or(number);
            }
        }
        bars
    }

    pub(super) fn failures(&self) -> Vec<FailureSpan> {
        let occurrences = self.incidents.iter().flat_map(Incident::occurrences);
        occurrences
            .filter_map(|incident| self.failure_span(incident))
            .collect()
    }

    fn failure_span(&self, incident: &Incident) -> Option<FailureSpan> {
        let failed = incident
            .commands
            .iter()
            .filter(|(how, _)| FAILED.contains(how));
        let times = failed.clone().map(|(_, id)| self.ended(*id).0);
        let errors = failed
            .clone()
            .filter(|(how, _)| *how == Affected::Failed)
            .count();
        let counts = [
            (failed.count() - errors, "lost reply", "lost replies"),
            (errors, "error", "errors"),
        ];
        let counts = counts.into_iter().filter(|(count, ..)| *count > 0);
        Some(FailureSpan {
            from: times.clone().min()?,
            until: times.max()?,
            label: list(counts.map(|(count, one, many)| counted(count, one, many))),
        })
    }
}
