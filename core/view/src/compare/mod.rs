//! Runs the same load and faults with two settings, on many seeds.
//!
//! A [`Subject`] is a scenario or the incident of a recording, in a form that workers can be sent. An [`Experiment`] makes
//! its runs, one at a time and in any order. `fields.rs` has what can be changed, `plan.rs` and `roles.rs` carry a scenario's
//! actions over to other seeds, and `meter.rs` measures a run. `verdict.rs` decides whether runs differ, and `report.rs` says it.

mod fields;
mod meter;
mod plan;
mod report;
mod roles;
#[cfg(test)]
mod tests;
mod verdict;

pub(crate) use fields::{ELECTION_TIMEOUT, differences};
pub(crate) use meter::{Measures, of_commands};
pub use report::compare_report;

use crate::model::{CompareSetup, CompareSubject, Measured, RunOutcome, SettingChange};
use fields::Changed;
use flotilla_sim::internal::{Action, Scenario, TimedAction};
use flotilla_sim::{Rerun, World};
use flotilla_types::{ConfigError, Instant, NodeId};
use meter::Meter;
use plan::Plan;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::fmt::Display;

const SEEDS: u32 = 20;

/// A scenario that may be larger than a file can be.
#[derive(Debug, Serialize, Deserialize)]
struct Packed {
    without_actions: String,
    actions: Vec<(Instant, Action)>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Subject {
    scenario: Packed,
    incident: Option<Incident>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Incident {
    pub title: String,
    pub rerun: Rerun,
    pub leader: NodeId,
    pub real: Vec<Option<Measured>>,
    /// How the simulation differs from the real cluster.
    pub limits: Vec<String>,
}

#[derive(Debug)]
enum Source {
    Scenario([Plan; 2]),
    Incident(Box<Incident>),
}

/// The runs of one comparison.
#[derive(Debug)]
pub struct Experiment {
    /// Of A and B.
    settings: [Scenario; 2],
    source: Source,
    setup: CompareSetup,
}

fn damaged(error: impl Display) -> ConfigError {
    let given = format!("damaged ({error})");
    ConfigError::new("the comparison", given, "as this release made it")
}

fn encode(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("it has only texts, numbers and lists")
}

fn decode<T: DeserializeOwned>(text: &str) -> Result<T, ConfigError> {
    serde_json::from_str(text).map_err(damaged)
}

impl Packed {
    fn of(mut scenario: Scenario) -> Packed {
        let actions = std::mem::take(&mut scenario.actions).into_iter();
        Packed {
            actions: actions.map(|timed| (timed.at, timed.action)).collect(),
            without_actions: scenario.to_toml(),
        }
    }

    fn unpack(self) -> Result<Scenario, ConfigError> {
        let mut scenario = Scenario::parse(&self.without_actions).map_err(damaged)?;
        let actions = self.actions.into_iter();
        scenario.actions = Vec::from_iter(actions.map(|(at, action)| TimedAction { at, action }));
        scenario.actions.sort_by_key(|timed| timed.at);
        let servers = scenario.servers();
        for timed in &scenario.actions {
            timed.validate(servers, scenario.clients.count)?;
        }
        Ok(scenario)
    }
}

/// `offered` are the paths of the fields to show first.
pub(crate) fn subject(
    scenario: &Scenario,
    incident: Option<Incident>,
    offered: &[&str],
) -> CompareSubject {
    let is_incident = incident.is_some();
    CompareSubject {
        fields: fields::all(scenario, is_incident),
        offered: offered.iter().map(|path| (*path).into()).collect(),
        toml: (!is_incident).then(|| scenario.to_toml()),
        encoded: encode(&Subject {
            scenario: Packed::of(scenario.clone()),
            incident,
        }),
    }
}

/// Reads what [`Experiment::encoded_run`] has written.
pub(crate) fn decoded_run(encoded: &str) -> Result<Scenario, ConfigError> {
    decode::<Packed>(encoded)?.unpack()
}

impl Experiment {
    /// `subject` is [`CompareSubject::encoded`]. A has its settings, and B those with `changes`. A scenario is simulated once
    /// for this.
    ///
    /// # Errors
    /// A setting is unknown or out of its range.
    pub fn new(subject: &str, changes: &[SettingChange]) -> Result<Experiment, ConfigError> {
        let Subject { scenario, incident } = decode(subject)?;
        let scenario = scenario.unpack()?;
        let changed = Changed::new(&scenario, incident.is_some(), changes)?;
        let mut setup = CompareSetup {
            sides: changed.sides(),
            has_change: changed.is_other(),
            seeds: SEEDS,
            incident: None,
            real: Vec::new(),
            notes: Vec::new(),
        };
        let source = match incident {
            Some(incident) => {
                setup.incident = Some(incident.title.clone());
                (setup.real, setup.notes) = (incident.real.clone(), incident.limits.clone());
                Source::Incident(incident.into())
            }
            None => {
                let (plan, notes) = Plan::of(&scenario);
                setup.notes = notes;
                let other = plan.with_links(&changed.links);
                Source::Scenario([plan, other])
            }
        };
        Ok(Experiment {
            settings: [scenario, changed.scenario],
            source,
            setup,
        })
    }

    #[must_use]
    pub fn setup(&self) -> &CompareSetup {
        &self.setup
    }

    /// `side` is 0 for A, and 1 for B. Seeds count from 1.
    #[must_use]
    pub fn run(&self, side: usize, seed: u32) -> RunOutcome {
        let (world, meter) = self.play(side, seed);
        let (measures, remarks) = meter.finish(&world);
        RunOutcome {
            side: side.min(1),
            seed,
            measured: measures.in_order(),
            remarks,
        }
    }

    /// The same run for [`Session::open_compared_run`](crate::Session::open_compared_run).
    #[must_use]
    pub fn encoded_run(&self, side: usize, seed: u32) -> String {
        let (world, _) = self.play(side, seed);
        let mut scenario = Scenario::clone(world.current_scenario());
        let end = Instant(world.now().0.next_multiple_of(1_000).max(1_000));
        scenario.end = end.min(Instant::ZERO + flotilla_sim::bounds::END);
        encode(&Packed::of(scenario))
    }

    fn play(&self, side: usize, seed: u32) -> (World, Meter) {
        let side = side.min(1);
        let scenario = Scenario {
            about: format!("Seed {seed} of a comparison. {}.", self.setup.sides[side]),
            seed: seed.into(),
            actions: Vec::new(),
            expect: flotilla_sim::Expect::default(),
            ..self.settings[side].clone()
        };
        let mut meter = Meter::default();
        let world = match &self.source {
            Source::Scenario(plans) => plans[side].play(scenario, &mut meter),
            Source::Incident(incident) => {
                let leader = NodeId(incident.leader.0.clamp(1, scenario.nodes));
                let observe = &mut |world: &World, step: &_| meter.observe(world, step);
                let (world, result) = incident.rerun.observe(scenario, leader, observe);
                if result.is_none() {
                    meter.remark(meter::TOO_LONG.into());
                }
                world
            }
        };
        (world, meter)
    }
}
