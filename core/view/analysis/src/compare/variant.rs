//! One side of a comparison: a scenario with changes, and how it differs from another side in
//! words.

use super::faults::{self, FAULT};
use super::fields::{self, BUGS, NODES, NONE, SCENARIO, phrase};
use super::load::{self, LOAD, READS, STEADY, WORKLOAD};
use super::plan::{Plan, is_of_client};
use super::{cluster_size, links};
use flotilla_frame::explain::{actions, list, span};
use flotilla_frame::model::{CompareField, SettingChange};
use flotilla_frame::settings;
use flotilla_sim::{Expect, ReadPath, Scenario, bounds};
use flotilla_types::{ConfigError, Mutants, SettingValue, check_range};

/// The prefix of a path that changes A, and B too unless B has a value of its own.
pub(super) const BOTH: &str = "both.";
/// How many differences the description of a side names.
const MAX_NAMED: usize = 6;
/// The maximum number of changes, which is more than there are fields. The work grows with its
/// square.
const MAX_CHANGES: usize = 400;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Variant {
    pub scenario: Scenario,
    /// The actions to run. A recorded incident has no plan.
    pub plan: Option<Plan>,
}

/// The variants A and B, with their descriptions.
pub(super) struct Pair {
    pub variants: [Variant; 2],
    pub sides: [String; 2],
    /// The changes to the scenario that both sides share, in words.
    pub shared: String,
    /// The whole set-up that both sides share, in phrases.
    pub common: Vec<String>,
    pub warnings: Vec<String>,
    /// Says that one side runs longer than it would alone.
    pub length_note: Option<String>,
}

pub(super) fn change(path: &str, value: &str) -> SettingChange {
    SettingChange {
        path: path.into(),
        value: value.into(),
    }
}

/// Returns the last value given for `path`, unless that asks for the scenario's own.
fn last_value<'a>(changes: &'a [SettingChange], path: &str) -> Option<&'a str> {
    let last = changes.iter().rfind(|change| change.path == path);
    last.map(|change| change.value.trim())
        .filter(|value| *value != SCENARIO)
}

fn is_setting(path: &str) -> bool {
    let is_other = [NODES, BUGS, FAULT, LOAD, READS, SCENARIO].contains(&path);
    !is_other && !path.starts_with(WORKLOAD) && !links::is_path(path)
}

impl Variant {
    pub fn new(scenario: Scenario, is_incident: bool) -> Variant {
        let plan = (!is_incident).then(|| Plan::of(&scenario));
        Variant { scenario, plan }
    }

    pub fn fields(&self) -> Vec<CompareField> {
        fields::all(&self.scenario, self.plan.as_ref())
    }

    /// Makes a variant from the text of another scenario. If the text has the same faults as this
    /// scenario, its plan is made with this scenario's seed and settings, so that the faults hit
    /// the same roles on both sides.
    fn of_text(&self, text: &str) -> Result<Variant, ConfigError> {
        let scenario = Scenario::parse(text).map_err(|error| {
            ConfigError::new(
                "the scenario of B",
                format!("wrong ({error})"),
                "a scenario file",
            )
        })?;

        let mut alike = Scenario {
            actions: scenario.actions.clone(),
            end: scenario.end,
            ..self.scenario.clone()
        };
        alike.clients.count = scenario.clients.count;
        let [setup, other_setup] = [&self.scenario, &scenario].map(|scenario| {
            let faults = scenario
                .actions
                .iter()
                .map(|timed| &timed.action)
                .filter(|action| !is_of_client(action));
            (Vec::from_iter(faults), &scenario.sites, scenario.voters)
        });

        if setup == other_setup && alike.premature_action().is_none() {
            let mut plan = Plan::of(&alike);
            let resized = cluster_size::resize(&mut plan, &mut alike, scenario.nodes);
            if resized.is_ok() && alike.sites == scenario.sites {
                return Ok(Variant {
                    scenario,
                    plan: Some(plan),
                });
            }
        }
        Ok(Variant::new(scenario, false))
    }

    /// Returns a copy with `changes` applied. Of two changes with one path, the later one counts.
    fn with(&self, changes: &[SettingChange]) -> Result<Variant, ConfigError> {
        let (of_settings, others): (Vec<_>, Vec<_>) = changes
            .iter()
            .cloned()
            .partition(|change| is_setting(&change.path));
        let mut scenario = settings::changed(&self.scenario, &of_settings)?;
        scenario.actions = Vec::new();
        scenario.expect = Expect::default();
        let Some(mut plan) = self.plan.clone() else {
            return Ok(Variant {
                scenario,
                plan: None,
            });
        };

        if let Some(typed) = last_value(changes, LOAD) {
            load::replace(&mut plan, typed)?;
        }
        for SettingChange { path, value } in &others {
            if let Some(name) = path.strip_prefix(WORKLOAD) {
                load::set_in_workloads(&mut plan, name, value.trim())?;
            } else if links::is_path(path) {
                links::set(&mut plan, &self.scenario, path, value)?;
            }
        }
        if let Some(typed) = last_value(changes, READS) {
            load::set_reads(&mut plan, typed)?;
        }
        if let Some(typed) = last_value(changes, NODES) {
            let mut count = 0_u32;
            count.set(NODES, typed)?;
            check_range(NODES, count, 1, bounds::NODES)?;
            cluster_size::resize(&mut plan, &mut scenario, count)?;
        }
        if let Some(typed) = last_value(changes, FAULT) {
            faults::replace(&mut plan, typed, scenario.voters.unwrap_or(scenario.nodes))?;
        }
        if let Some(typed) = last_value(changes, BUGS) {
            let names = typed
                .split(',')
                .map(|name| name.trim().to_owned())
                .filter(|name| name != NONE);
            scenario.mutants =
                Mutants::named(&Vec::from_iter(names))?.with_rules(*scenario.mutants.rules())?;
        }
        Ok(Variant {
            scenario,
            plan: Some(plan),
        })
    }

    fn check_path(&self, path: &str) -> Result<(), ConfigError> {
        if self.plan.is_none() && !fields::is_editable_in_incidents(path) {
            let accepted = "a setting of the servers, their disks or the network";
            return Err(ConfigError::new(path, "fixed by the recording", accepted));
        } else if is_setting(path) && !path.contains('.') {
            let accepted = format!(
                "{NODES}, {READS}, {LOAD}, {FAULT}, {BUGS}, or a path such as raft.heartbeat_interval"
            );
            return Err(ConfigError::unread("the setting", path, accepted));
        }
        Ok(())
    }

    /// Tells whether the change is about requests that the scenario doesn't have.
    fn lacks_load_for(&self, change: &SettingChange) -> bool {
        let plan = self
            .plan
            .as_ref()
            .filter(|plan| load::workload(plan).is_none());
        plan.is_some_and(|plan| {
            change.path.starts_with(WORKLOAD)
                || (change.path == READS && load::read_paths(plan).next().is_none())
        })
    }

    /// Returns the fields whose values differ in `other`.
    fn differing_fields(&self, other: &Variant) -> Vec<CompareField> {
        // Describe the other side's links with this side's `[network]`. Links inherit from that
        // section, so one change there would otherwise be listed again for every link.
        let same_network = Scenario {
            network: self.scenario.network.clone(),
            ..other.scenario.clone()
        };
        let mut others = Vec::from_iter(
            other
                .plan
                .iter()
                .flat_map(|plan| links::fields(&same_network, &plan.network)),
        );
        others.extend(other.fields());

        let mut own = self.fields();
        own.retain(|own| {
            others
                .iter()
                .find(|field| field.path == own.path)
                .is_some_and(|field| field.value != own.value)
        });
        own
    }

    /// Describes what `other` has too: the servers, the faults, the load, and whatever is `changed`
    /// or not at its default.
    fn common_set_up(&self, other: &Variant, changed: &[CompareField]) -> Vec<String> {
        let mut given = Vec::from_iter(settings::all(&self.scenario));
        given.retain(|named| named.setting.given != named.setting.default);
        let is_notable = |field: &CompareField| match field.path.as_str() {
            NODES | FAULT | LOAD => true,
            BUGS => field.value != NONE || changed.contains(field),
            settings::ELECTION_TIMEOUT => given
                .iter()
                .any(|named| named.path.starts_with(&field.path)),
            path => changed.contains(field) || given.iter().any(|named| named.path == path),
        };

        let differing = self.differing_fields(other);
        let mut fields = self.fields();
        fields.retain(|field| is_notable(field) && !differing.contains(field));
        let labels = self.fault_labels();
        let has_same_faults = labels == other.fault_labels();
        let phrases = fields
            .iter()
            .map(|field| match (&*field.path, &*field.value) {
                (FAULT, SCENARIO) if has_same_faults => {
                    format!("{} ({})", phrase(field), labels.join(", "))
                }
                _ => phrase(field),
            });
        phrases.collect()
    }

    /// Names the first few faults: `n1 crashed`.
    fn fault_labels(&self) -> Vec<String> {
        let planned = self.plan.iter().flat_map(Plan::actions);
        let mut faults = planned.filter(|action| faults::is_fault(action));
        let mut labels = Vec::from_iter(faults.by_ref().take(MAX_NAMED).map(actions::label));
        labels.extend(faults.next().map(|_| "…".into()));
        labels
    }
}

fn describe(fields: &[CompareField]) -> String {
    let mut phrases = Vec::from_iter(fields.iter().take(MAX_NAMED).map(phrase));
    if fields.len() > MAX_NAMED {
        phrases.push(format!("{} more changes", fields.len() - MAX_NAMED));
    }
    if phrases.is_empty() {
        String::new()
    } else {
        list(phrases)
    }
}

/// Returns a warning for each change from index `first` on that is overridden or has no effect on
/// `result`.
fn no_effect_warnings(
    base: &Variant,
    changes: &[SettingChange],
    first: usize,
    result: &Variant,
) -> Vec<String> {
    let mut warnings = Vec::new();
    for (index, SettingChange { path, value }) in changes.iter().enumerate().skip(first) {
        if path == SCENARIO {
            continue;
        }
        if changes[index + 1..].iter().any(|later| later.path == *path) {
            warnings.push(format!("{path} is given twice, and the last value counts."));
            continue;
        }

        let mut others = changes[..first].to_vec();
        others.extend(
            changes[first..]
                .iter()
                .filter(|change| change.path != *path)
                .cloned(),
        );
        if base.with(&others).is_ok_and(|variant| variant == *result) {
            warnings.push(format!(
                "{path}={value} changes nothing: the runs are the same without it."
            ));
        }
    }
    warnings
}

/// Gives both sides the longer of their lengths, and returns a note if that changes one.
/// Otherwise the longer run would seem to differ, for example by the hit rate of its fuller cache.
fn equalize_length(a: &mut Variant, b: &mut Variant) -> Option<String> {
    let a = a.plan.as_mut()?;
    let b = b.plan.as_mut()?;
    if a.length == b.length {
        return None;
    }

    let length = a.length.max(b.length);
    a.length = length;
    b.length = length;
    Some(format!(
        "A and B both run for {}, which is the longer of their two times.",
        span(length)
    ))
}

/// Returns the side with lease reads, if the other differs only by asking a majority for its reads.
pub(super) fn lease_side([a, b]: &[Variant; 2]) -> Option<usize> {
    let read_paths = [(a, b), (b, a)].map(|(own, other)| match &own.differing_fields(other)[..] {
        [field] if field.path == READS => field.value.clone(),
        _ => String::new(),
    });
    let side_with = |path: ReadPath| read_paths.iter().position(|name| name == path.name());
    side_with(ReadPath::Quorum).and(side_with(ReadPath::Lease))
}

impl Pair {
    pub fn new(base: &Variant, changes: &[SettingChange]) -> Result<Pair, ConfigError> {
        check_range("the number of changes", changes.len(), 0, MAX_CHANGES)?;
        let mut changes_a = Vec::new();
        let mut only_b = Vec::new();
        for SettingChange { path, value } in changes {
            let shared = path.strip_prefix(BOTH).filter(|path| *path != SCENARIO);
            let (list, path) =
                shared.map_or((&mut only_b, path.as_str()), |path| (&mut changes_a, path));
            base.check_path(path)?;
            list.push(change(path, value));
        }
        // A change to requests that the scenario lacks needs a steady workload on both sides.
        let needs_steady_load = last_value(&changes_a, LOAD).is_none()
            && changes_a
                .iter()
                .chain(&only_b)
                .any(|change| base.lacks_load_for(change));
        if needs_steady_load {
            changes_a.retain(|change| change.path != LOAD);
            changes_a.push(change(LOAD, STEADY));
        }

        let changes_b = [&changes_a[..], &only_b].concat();
        let other = last_value(&only_b, SCENARIO)
            .map(|text| base.of_text(text))
            .transpose()?;
        let base_of_b = other.as_ref().unwrap_or(base);
        let mut a = base.with(&changes_a)?;
        let mut b = base_of_b.with(&changes_b)?;
        let mut warnings = no_effect_warnings(base, &changes_a, 0, &a);
        warnings.extend(no_effect_warnings(
            base_of_b,
            &changes_b,
            changes_a.len(),
            &b,
        ));
        let length_note = equalize_length(&mut a, &mut b);

        let differing = a.differing_fields(&b);
        let mut shared = a.differing_fields(base);
        let is_a_unchanged = shared.is_empty();
        shared.retain(|field| !differing.contains(field));
        let common = a.common_set_up(&b, &shared);
        let first = match describe(&differing) {
            text if text.is_empty() => "As it is".into(),
            text if is_a_unchanged => format!("As it is: {text}"),
            text => text,
        };
        let name = other.map(|variant| match variant.scenario.name {
            name if name == base.scenario.name => "the edited scenario".into(),
            name => format!("\"{name}\""),
        });
        let second = match (name, describe(&b.differing_fields(&a))) {
            _ if a == b => "The same settings".into(),
            (name, text) if text.is_empty() => name.unwrap_or_else(|| "the changed actions".into()),
            (Some(name), text) => format!("{name} ({text})"),
            (None, text) => text,
        };
        Ok(Pair {
            sides: [first, second].map(|side| settings::capitalized(&side)),
            shared: describe(&shared),
            common,
            variants: [a, b],
            warnings,
            length_note,
        })
    }
}
