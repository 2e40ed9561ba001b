//! Prepares a recorded incident for a comparison of settings. It supplies the cache's settings of
//! that time, and the real measures to check the simulation against.

use super::Summary;
use super::estimate::{Part, string_of_length};
use super::faults::Kind;
use crate::compare::{self, Incident, Measures};
use flotilla_cache::Cache;
use flotilla_cache::FOUNDED;
use flotilla_frame::model::{CompareSubject, Measured};
use flotilla_frame::observer::RunObserver;
use flotilla_frame::settings::ELECTION_TIMEOUT;
use flotilla_redis::join_line;
use flotilla_sim::{Rerun, Scenario, Timeline, World};
use flotilla_types::{Instant, Settings};
use std::cmp::Reverse;

/// How many of a full cache's largest strings keep their keys in the simulation, so that commands
/// can delete them.
const MAX_NAMED_KEYS: usize = 1_000;
/// The size in bytes up to which a value is copied exactly, because it may be a counter.
const MAX_WHOLE: usize = 64;
/// The largest cache, in bytes, that is reproduced. Each run has to write its content first.
const MAX_FILLED: u64 = 16 << 20;

/// Returns the cache of the server that has applied most.
fn newest_cache(world: &World) -> Option<&Cache> {
    let running = world.nodes().iter().filter_map(|node| node.replica());
    Some(
        running
            .max_by_key(|replica| replica.applied().index)?
            .cache(),
    )
}

/// Copies the cache's settings into the scenario. `CONFIG SET` may have changed them since the
/// servers started.
fn copy_settings(scenario: &mut Scenario, cache: &Cache) {
    let settings = cache.settings();
    let added = settings.added.settings().into_iter();
    let changed = added.filter(|setting| setting.given != setting.default);
    let mut overrides = Vec::from_iter(changed.map(|setting| (setting.name.into(), setting.given)));
    let policy = settings.policy();
    // `settings.config` can't express the policies that later levels added.
    if policy.is_later() {
        overrides.push(("policy".into(), policy.name().into()));
    }
    scenario.overrides.in_every_cluster = overrides;
    scenario.server.cache = settings.config;
    scenario.server.level = cache.level().max(FOUNDED);
}

/// Makes the simulation start with a cache that is as full as `cache`.
fn fill(rerun: &mut Rerun, cache: &Cache) {
    let keys = cache.iter().map(|(_, cached)| cached);
    let strings = keys.filter(|cached| cached.database() == 0 && cached.collection().is_none());
    let mut strings = Vec::from_iter(strings);
    strings.sort_by_key(|cached| Reverse(cached.value().len()));
    let named = strings.into_iter().take(MAX_NAMED_KEYS);
    let lines = named.map(|cached| match cached.value().len() {
        ..=MAX_WHOLE => join_line([b"SET", cached.key(), cached.value()].into_iter()),
        length => string_of_length(cached.key(), length as u64),
    });
    rerun.fill(lines.collect(), cache.memory());
}

impl Summary {
    /// Returns an incident as the subject of a comparison, or `None` unless the run began as a
    /// recording.
    pub fn subject(
        &self,
        timeline: &Timeline<RunObserver>,
        incident: usize,
    ) -> Option<CompareSubject> {
        let world = timeline.world();
        let mut scenario = self.recorded_scenario(world)?;
        let part = self.part(incident);
        let selected = self.incidents.get(incident);
        let replay_at = |time: Instant| timeline.replay_from(timeline.step_at(time));
        let began = replay_at(selected.map_or(part.from, |incident| incident.fault.from));
        if let Some(cache) = newest_cache(began.world()) {
            copy_settings(&mut scenario, cache);
        }

        let (mut rerun, leader) = self.rerun(world, &part, scenario.nodes);
        let is_full = selected.is_some_and(|incident| incident.fault.kind == Kind::FullCache);
        let before = is_full.then(|| replay_at(part.from));
        let content = before
            .as_ref()
            .and_then(|replay| newest_cache(replay.world()));
        let content = content.filter(|cache| cache.memory() <= MAX_FILLED);
        if let Some(cache) = content {
            fill(&mut rerun, cache);
        }

        let offered: &[&str] = match selected.map(|incident| incident.fault.kind) {
            Some(Kind::FullCache) if scenario.server.cache.maxmemory > 0 => {
                &["cache.maxmemory", "cache.policy"]
            }
            Some(Kind::FullCache) => &["cache.capacity_bytes", "cache.policy"],
            Some(Kind::CatchUp) => &["raft.inflight_bytes"],
            Some(Kind::Snapshot) => &["raft.snapshot_bytes_per_second"],
            _ => &[ELECTION_TIMEOUT],
        };
        let incident = Incident {
            title: selected.map_or("The recording has no incident".into(), |incident| {
                self.incident_view(incident, world).title
            }),
            rerun,
            leader,
            real: self.measures(&part).in_order(),
            limits: self.limits(&part, content.is_some()),
        };
        Some(compare::subject(&scenario, Some(incident), offered))
    }

    fn measures(&self, part: &Part<'_>) -> Measures {
        let is_within = |time: &Instant| (part.from..=part.until).contains(time);
        let elections = self.faults.elections.iter().map(|election| election.time);
        let elections = Vec::from_iter(elections.filter(is_within));
        let first = elections.first().copied().unwrap_or(part.from);

        let occurrences = self
            .incidents
            .iter()
            .flat_map(|incident| incident.occurrences());
        let faults = occurrences.map(|incident| &incident.fault);
        let catch_ups = faults
            .filter(|fault| {
                matches!(fault.kind, Kind::CatchUp | Kind::Snapshot) && is_within(&fault.from)
            })
            .map(|fault| {
                Measured::at(
                    fault.from,
                    fault.until.unwrap_or(self.now).since(fault.from).0,
                )
            });

        Measures {
            elections: Some(Measured::at(first, elections.len() as u64)),
            catch_up: catch_ups.max_by_key(|measured| measured.value),
            ..compare::of_commands(part.commands.iter().copied(), self.now)
        }
    }
}
