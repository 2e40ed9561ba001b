//! Summarizes what happened to the clients of a whole run, recorded or simulated, as a list of
//! incidents. An incident is a fault together with its effects on commands.
//!
//! `Commands` follows the commands of the steps, and `faults.rs`, `saturated_links.rs` and
//! `full_cache.rs` their faults. `merging.rs` makes one incident of faults with one cause, and
//! `incident.rs` finds the commands that each affected. `cards.rs` tells that, with the sentences
//! of `causes.rs` and the story of `steps.rs`. `chart.rs` places it in time.
//! `unfinished_scripts.rs` has the scripts that may still run when a recording ends.
//!
//! `command_search.rs` searches the commands, `command_text.rs` shows their words, and
//! `value_location.rs` finds a value at the end. `estimate.rs` plays the commands with other
//! settings, and `what_if.rs` makes a comparison of that.

mod cards;
mod causes;
mod chart;
mod command_search;
mod command_text;
mod conditions;
mod elections;
mod estimate;
mod faults;
mod full_cache;
mod incident;
mod majority;
mod merging;
mod saturated_links;
mod sites;
mod snapshot_limit;
mod steps;
#[cfg(test)]
mod tests;
mod unfinished_scripts;
mod value_location;
mod what_if;

pub use cards::{counted, rounded_size};
use faults::Faults;
use flotilla_cache::Cache;
use flotilla_frame::commands::Commands;
use flotilla_frame::commands::Reader;
use flotilla_frame::explain::{explain, sentence};
use flotilla_frame::model::AlertRow;
use flotilla_replica::monitoring::AlertKey;
use flotilla_replica::recording::Note;
use flotilla_sim::{Place, SimEventKind, Step, World};
use flotilla_types::{Duration, Instant};
use full_cache::FullCaches;
use incident::Incident;
pub(crate) use incident::has_failed;

/// The longest time that a real cluster's request is assumed to stay in the network.
const IN_FLIGHT: Duration = Duration::secs(1);

#[derive(Debug, Default)]
pub struct Summary {
    /// The number of steps observed. `now` is the time of the last one.
    pub steps: u64,
    now: Instant,
    notes_read: usize,
    /// Whether the replay has stopped because it differs from the recording.
    has_diverged: bool,
    reader: Reader,
    pub commands: Commands,
    faults: Faults,
    full_caches: FullCaches,
    /// Each alert with the server that raised it, oldest first.
    alerts: Vec<((Place, AlertKey), AlertRow)>,
    /// A step, and the most up-to-date cache after it. It is filled only when a search needs it.
    pub last_cache: (u64, Option<Cache>),
    /// At the end of a recording: the first scripts in the log that no server has applied.
    unapplied_scripts: Vec<String>,
    /// The incidents as of the latest view, the worst first.
    incidents: Vec<Incident>,
    /// The threshold above which a command counts as having waited.
    wait_threshold: Duration,
}

impl Summary {
    /// Adds a step, unless it is not the next one in order. `world` is the state after it.
    pub fn observe(&mut self, world: &World, step: &Step) {
        if step.number != self.steps + 1 {
            return;
        }
        self.steps = step.number;
        self.now = step.time;

        while let Some((time, node, notes)) = world.recorded_notes(self.notes_read) {
            self.notes_read += 1;
            for note in Note::decode_all(notes) {
                match note {
                    Note::LongStep { took } if time > Instant::ZERO => {
                        let took = took.min(flotilla_sim::bounds::END);
                        self.faults
                            .on_long_step(time, node, took, self.commands.suspects(took));
                    }
                    note => self.commands.on_note(world, time, node, note),
                }
            }
        }
        self.has_diverged |= step
            .events
            .iter()
            .any(|event| matches!(event.kind, SimEventKind::ReplayDiffers { .. }));

        self.count_alerts(step);

        let applied = self.faults.applied;
        self.reader.read(world, step, |record| {
            self.full_caches.on_record(&record);
            self.commands.on_record(world, record);
        });
        self.faults.observe(world, step);
        if self.faults.applied != applied {
            self.full_caches.after_entries(world, &self.commands);
        }
        self.commands.on_step(step);
        self.commands.settle(world, self.overtaken());

        if step
            .events
            .iter()
            .any(|event| matches!(event.kind, SimEventKind::RecordingEnds))
        {
            self.unapplied_scripts =
                unfinished_scripts::scripts_after(world, self.faults.applied.index);
        }
    }

    fn count_alerts(&mut self, step: &Step) {
        for event in &step.events {
            let SimEventKind::AlertRaised { alert } = &event.kind else {
                continue;
            };
            let key = (event.place, alert.key());
            if let Some((_, row)) = self.alerts.iter_mut().find(|(known, _)| *known == key) {
                row.times += 1;
                continue;
            }
            let caption = explain(event).caption;
            let row = AlertRow {
                time: step.time.0,
                caption: sentence(caption.trim_start_matches("Alert: ").trim_end_matches('.')),
                times: 1,
            };
            self.alerts.push((key, row));
        }
    }

    /// Returns a time such that a recorded request that ended earlier can no longer get an entry.
    /// It is the later of two: the last election after which an entry was applied, and `IN_FLIGHT`
    /// before the last entry was applied.
    pub fn overtaken(&self) -> Instant {
        let applied = self.faults.applied.time;
        let elected = self
            .faults
            .elections
            .iter()
            .map(|election| election.time)
            .rfind(|time| *time < applied);
        elected
            .unwrap_or(Instant::ZERO)
            .max(Instant(applied.0.saturating_sub(IN_FLIGHT.0)))
    }
}

/// Sorts pairs of a rank and a number by rank, and returns the numbers.
fn ranked<Rank: Ord>(mut all: Vec<(Rank, usize)>) -> Vec<usize> {
    all.sort_unstable();
    all.into_iter().map(|(_, number)| number).collect()
}
