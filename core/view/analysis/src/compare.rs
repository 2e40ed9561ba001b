//! Runs two variants of a scenario on many seeds.
//!
//! A [`Subject`] is a scenario or the incident of a recording, in a form that workers can be sent.
//! An [`Experiment`] makes its runs, one at a time and in any order. `plan.rs` and `roles.rs` carry
//! a scenario's actions over to other seeds. `variant.rs` makes A and B from a list of changes:
//! `fields.rs` lists what can be changed, and `cluster_size.rs`, `load.rs`, `faults.rs` and
//! `links.rs` change the plan. `meter.rs` and `tally.rs` take the measures of `measure.rs`.
//! `verdict.rs` decides whether runs differ, and `report.rs` says it.

mod cluster_size;
mod faults;
mod fields;
mod links;
mod load;
mod measure;
mod meter;
mod plan;
mod presets;
mod report;
mod roles;
mod tally;
#[cfg(test)]
mod tests;
mod variant;
mod verdict;

pub use fields::differences;
pub(crate) use meter::{Measures, of_commands};
pub use report::compare_report;

use flotilla_frame::model::{CompareSetup, CompareSubject, Measured, RunOutcome, SettingChange};
use flotilla_frame::settings::ELECTION_TIMEOUT;
use flotilla_sim::{Action, Rerun, Scenario, TimedAction, World};
use flotilla_types::{ConfigError, Instant, NodeId};
use meter::Meter;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::fmt::Display;
use variant::{Pair, Variant};

const SEEDS: u32 = 20;
const LOSS: &str = "Clients lose messages too. Unlike with TCP, only a server or a client sends a lost message again.";
/// The fields that the form of a scenario begins with.
pub const OFFERED: [&str; 5] = [
    load::LOAD,
    faults::FAULT,
    fields::NODES,
    load::READS,
    ELECTION_TIMEOUT,
];

/// A scenario packed for a worker. Its actions are stored apart, because there may be more than a
/// file allows.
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

/// A part of a recording to simulate again, with its real measures.
#[derive(Debug, Serialize, Deserialize)]
pub struct Incident {
    pub title: String,
    pub rerun: Rerun,
    pub leader: NodeId,
    pub real: Vec<Option<Measured>>,
    /// How the simulation differs from the real cluster.
    pub limits: Vec<String>,
}

/// The runs of one comparison.
#[derive(Debug)]
pub struct Experiment {
    /// The variants A and B.
    variants: [Variant; 2],
    incident: Option<Box<Incident>>,
    setup: CompareSetup,
}

fn corruption_error(error: impl Display) -> ConfigError {
    let given = format!("damaged ({error})");
    ConfigError::new("the comparison", given, "as this release made it")
}

fn encode(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("it has only texts, numbers and lists")
}

fn decode<T: DeserializeOwned>(text: &str) -> Result<T, ConfigError> {
    serde_json::from_str(text).map_err(corruption_error)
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
        let mut scenario = Scenario::parse(&self.without_actions).map_err(corruption_error)?;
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

/// Prepares a scenario or an incident for comparison. `offered` are the paths of the fields to show
/// first.
pub fn subject(
    scenario: &Scenario,
    incident: Option<Incident>,
    offered: &[&str],
) -> CompareSubject {
    let is_incident = incident.is_some();
    let base = Variant::new(scenario.clone(), is_incident);
    let fields = base.fields();
    CompareSubject {
        questions: presets::of(&base, &fields),
        fields,
        offered: offered.iter().map(|path| (*path).into()).collect(),
        toml: (!is_incident).then(|| scenario.to_toml()),
        encoded: encode(&Subject {
            scenario: Packed::of(scenario.clone()),
            incident,
        }),
    }
}

/// Returns the changes that turn `from` into `to`: settings if nothing else differs, or else the
/// whole text of `to` under `name`.
pub fn changes_to(from: &Scenario, to: &Scenario, name: &str) -> Vec<SettingChange> {
    let settings = differences(from, to);
    if flotilla_frame::settings::changed(from, &settings).is_ok_and(|result| result == *to) {
        return settings;
    }
    let named = Scenario {
        name: name.into(),
        ..to.clone()
    };
    vec![variant::change(fields::SCENARIO, &named.to_toml())]
}

/// Reads what [`Experiment::encoded_run`] has written.
pub fn decoded_run(encoded: &str) -> Result<Scenario, ConfigError> {
    decode::<Packed>(encoded)?.unpack()
}

impl Experiment {
    /// Prepares the variants A and B. `subject` is [`CompareSubject::encoded`]. B has all
    /// `changes`, and A those whose path begins with `both.`. A path is that of a
    /// [`CompareField`](flotilla_frame::model::CompareField), or `scenario` with the text of
    /// another file for B. Each scenario is simulated once for this.
    ///
    /// # Errors
    /// A setting is unknown or out of its range.
    pub fn new(subject: &str, changes: &[SettingChange]) -> Result<Experiment, ConfigError> {
        let Subject { scenario, incident } = decode(subject)?;
        let base = Variant::new(scenario.unpack()?, incident.is_some());
        let Pair {
            variants,
            sides,
            shared,
            common,
            warnings,
            length_note,
        } = Pair::new(&base, changes)?;

        let has_change = variants[0] != variants[1];
        let preset = presets::asked_by(changes, &base.fields()).filter(|_| has_change);
        let mut setup = CompareSetup {
            question: preset.map(|preset| preset.text.into()),
            lease_side: variant::lease_side(&variants),
            sides,
            shared,
            common,
            warnings,
            has_change,
            seeds: SEEDS,
            incident: None,
            real: Vec::new(),
            notes: Vec::new(),
        };
        if let Some(incident) = &incident {
            setup.incident = Some(incident.title.clone());
            setup.real = incident.real.clone();
            setup.notes = incident.limits.clone();
        }

        if variants
            .iter()
            .any(|variant| variant.scenario.network.loss_ppm > 0)
        {
            setup.notes.push(LOSS.into());
        }
        setup.notes.extend(length_note);
        let plans = variants.iter().filter_map(|variant| variant.plan.as_ref());
        for note in plans.flat_map(|plan| {
            plan.notes()
                .cloned()
                .chain(load::note(plan))
                .chain(faults::note(plan))
        }) {
            if !setup.notes.contains(&note) {
                setup.notes.push(note);
            }
        }
        Ok(Experiment {
            variants,
            incident: incident.map(Box::new),
            setup,
        })
    }

    #[must_use]
    pub fn setup(&self) -> &CompareSetup {
        &self.setup
    }

    /// Simulates and measures one run. `side` is 0 for A, and 1 for B. Seeds count from 1.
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

    /// Encodes the scenario of one run for `Session::open_compared_run`.
    #[must_use]
    pub fn encoded_run(&self, side: usize, seed: u32) -> String {
        let (world, _) = self.play(side, seed);
        let mut scenario = Scenario::clone(world.scenario());
        let end = Instant(world.now().0.next_multiple_of(1_000).max(1_000));
        scenario.end = end.min(Instant::ZERO + flotilla_sim::bounds::END);
        encode(&Packed::of(scenario))
    }

    fn play(&self, side: usize, seed: u32) -> (World, Meter) {
        let side = side.min(1);
        let scenario = Scenario {
            about: format!("Seed {seed} of a comparison. {}.", self.setup.sides[side]),
            seed: seed.into(),
            ..self.variants[side].scenario.clone()
        };

        let mut meter = Meter::default();
        let world = match (&self.variants[side].plan, &self.incident) {
            (Some(plan), _) => plan.play(scenario, &mut meter),
            (None, incident) => {
                let incident = incident.as_ref().expect("only an incident has no plan");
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
