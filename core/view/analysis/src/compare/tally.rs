//! Counts what reads found, the messages between servers, and the time without a leader.

use super::meter::Measures;
use flotilla_frame::cluster::connectivity::has_leader;
use flotilla_frame::cluster::key::Key;
use flotilla_frame::cluster::written_at;
use flotilla_frame::frame::stage::caches::newest;
use flotilla_frame::model::Measured;
use flotilla_sim::{
    Address, Answered, ClientEvent, OperationResult, Place, SimEventKind, Step, World,
};
use flotilla_types::{Index, Instant};
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(super) struct Tally {
    /// The times of the first step and of the last.
    span: Option<(Instant, Instant)>,
    hits: u64,
    misses: u64,
    messages: u64,
    /// The acknowledged writes to each key, in order.
    written: BTreeMap<Key, Vec<AcknowledgedWrite>>,
    /// The number of reads that missed an acknowledged write, and when the latest was sent.
    outdated: Option<Measured>,
    leaderless_since: Option<Instant>,
    leaderless: Option<Measured>,
}

#[derive(Debug)]
struct AcknowledgedWrite {
    time: Instant,
    /// The highest log index acknowledged for the key so far.
    highest_index: u64,
}

impl Tally {
    pub fn observe(&mut self, world: &World, step: &Step) {
        let since = self.leaderless_since.unwrap_or(step.time);
        let lasted = step.time.since(since).0;
        if self.leaderless.is_none_or(|longest| longest.value < lasted) {
            self.leaderless = Some(Measured::at(since, lasted));
        }
        self.leaderless_since = (!has_leader(world)).then_some(since);

        let (_, last) = self.span.get_or_insert((step.time, step.time));
        *last = step.time;

        for event in &step.events {
            match (event.place, &event.kind) {
                (_, SimEventKind::Client(ClientEvent::Answered(answer))) => self.on_answer(answer),
                (
                    Place::Node(_),
                    SimEventKind::Sent {
                        to: Address::Node(_),
                        ..
                    },
                ) => self.messages += 1,
                _ => {}
            }
        }
    }

    fn on_answer(&mut self, answer: &Answered) {
        let (hits, misses) = answer.hits_and_misses();
        self.hits += hits;
        self.misses += misses;

        let keys = || Key::all_of(&(&*answer.operation).into());
        if let Some(Index(index)) = written_at(answer) {
            for key in keys() {
                let writes = self.written.entry(key).or_default();
                let highest = writes.last().map_or(0, |write| write.highest_index);
                writes.push(AcknowledgedWrite {
                    time: answer.answered_at,
                    highest_index: highest.max(index),
                });
            }
        }

        if hits + misses > 0
            && let OperationResult::Applied { index, .. } = answer.result
        {
            let has_missed_write = |key: &Key| {
                let mut writes = self.written.get(key).into_iter().flatten();
                let last_acknowledged = writes.rfind(|write| write.time <= answer.invoked_at);
                last_acknowledged.is_some_and(|write| index < write.highest_index)
            };
            let is_outdated = keys().iter().any(has_missed_write);
            let outdated = self
                .outdated
                .get_or_insert(Measured::at(answer.invoked_at, 0));
            if is_outdated {
                *outdated = Measured::at(answer.invoked_at, outdated.value + 1);
            }
        }
    }

    pub fn add_to(&self, measures: &mut Measures, world: &World) {
        let Some((first, last)) = self.span else {
            return;
        };
        let hit_ppm = (self.hits * 1_000_000).checked_div(self.hits + self.misses);
        measures.hit_rate = hit_ppm.map(|ppm| Measured::at(first, ppm));
        measures.outdated_reads = self.outdated;
        measures.leaderless = self.leaderless;
        measures.messages = Measured::rate(self.messages, first, last);
        measures.cached = newest(world).map(|replica| Measured::at(last, replica.cache().bytes()));
    }
}
