//! Functions that are kept for programs written against earlier releases. Most convert their
//! arguments and call the current code.

pub(crate) mod inspection;

use crate::command_log::{Record, What};
use crate::model::{CacheEntryView, CommandView};
use crate::session::{Session, Stops, redis_keys};
use crate::{Explanation, internal as open};
use flotilla_sim::internal::SimEventKind;
use flotilla_sim::{Action, ClientEvent, Operation, Scenario, SimEvent, Step};
use flotilla_types::{ConfigError, Instant};

#[must_use]
pub fn explain(sim_event: &SimEvent) -> Explanation {
    open::explain(&sim_event.clone().into())
}

/// Tells whether a client sends a Redis command to the cluster in this step.
#[must_use]
pub fn sends_command(step: &Step) -> bool {
    open::sends_command(&step.clone().into())
}

/// Formats an event as its place, its kind and its fields.
#[must_use]
pub fn event(sim_event: &SimEvent) -> String {
    crate::record::line(&sim_event.clone().into())
}

impl Session {
    #[must_use]
    pub fn new(scenario: Scenario) -> Session {
        Session::of(scenario.into())
    }

    /// Carries out an action at the moment shown. If the run had gone further, that history is kept
    /// as a branch, and its name is returned.
    ///
    /// # Errors
    /// If the action is impossible, or the scenario has too many actions.
    pub fn act(&mut self, action: Action) -> Result<Option<String>, ConfigError> {
        self.carry_out(action.into())
    }

    /// Returns the newest Redis commands on a key, at most `max`.
    #[must_use]
    pub fn commands_on(&self, key: &str, max: usize) -> Vec<CommandView> {
        let view = |request: &Operation, step: u64, time: Instant| {
            let time = time.0;
            let is_on_key = redis_keys(request).iter().any(|named| named == key);
            is_on_key.then(|| CommandView {
                step,
                time,
                text: request.to_string(),
            })
        };
        let records = &self.command_log().records;
        // The command log keeps only the newest records, so its oldest step may be incomplete. That
        // step and earlier ones are replayed below, if more commands are needed.
        let oldest = records.first().map_or(0, Record::step);
        let newer = records
            .iter()
            .rev()
            .take_while(|record| record.step() > oldest);
        let newer = newer.filter_map(|record| match &record.what {
            What::Asked(_, request) => view(request, record.step(), record.time),
            _ => None,
        });

        let mut found = Vec::from_iter(newer.take(max));
        let mut older = Vec::new();
        if found.len() < max {
            self.timeline().replay(0, oldest, &mut |_, step| {
                older.extend(step.events.iter().filter_map(|event| match &event.kind {
                    SimEventKind::Client(ClientEvent::Invoked(request)) => {
                        view(request, step.number, step.time)
                    }
                    _ => None,
                }));
            });
        }
        found.extend(older.into_iter().rev().take(max - found.len()));
        found
    }

    /// Like [`Session::cache_rows`] without databases and members.
    #[must_use]
    pub fn cache_entries(&self, server: u32) -> Vec<CacheEntryView> {
        let rows = self.cache_rows(server).into_iter();
        rows.map(|row| row.entry).collect()
    }

    /// Runs until `time`, but stops when a message is in flight, or after `max_steps`. Returns true
    /// at `time` or a message, so that skipping idle time misses no message.
    pub fn run_until_message(&mut self, time: Instant, max_steps: u64) -> bool {
        let stops = Stops {
            message: true,
            ..Stops::default()
        };
        self.run_until_stop(time, stops, max_steps)
    }
}
