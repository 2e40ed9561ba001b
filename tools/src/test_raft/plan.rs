//! The plan of a `test-raft` run: its commands and faults. All times are simulated milliseconds.
//! They scale with the unit, the time that the program needs to apply its first command without
//! faults.
//!
//! An action names its servers by their current role, not by their names. So it keeps its meaning
//! when shrinking removes an earlier action, and after the program is changed.

use anyhow::{Result, ensure};
use flotilla_core::trace::{FaultKind, Field, Fields, MAX_SERVERS};
use flotilla_core::types::Rng;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::sync::LazyLock;

/// The longest unit: a run without faults waits only this long for a command to be applied.
pub const MAX_UNIT: u64 = 60_000;
/// The most units for which the faults of a run go on.
const MAX_UNITS: u64 = 20;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The number of the run, which is its first seed. Shrinking may change the seed.
    pub run: u64,
    pub seed: u64,
    pub servers: usize,
    /// The program's unit of time. `None` in a run without faults, which measures it.
    pub unit: Option<u64>,
    /// When all faults end.
    pub until: u64,
    /// The actions, ordered by time.
    pub actions: Vec<Action>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Action {
    pub at: u64,
    #[serde(rename = "do")]
    pub kind: Kind,
    /// The event that the action waits for, from `at` on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Trigger>,
    /// The affected servers, as offsets from the server that caused the trigger, or else from the
    /// leader. A link is its sender and its receiver. A command without a server goes to all that
    /// may lead.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub on: Vec<usize>,
    /// How long the fault lasts. A crash without a span is final.
    #[serde(rename = "for", default, skip_serializing_if = "Option::is_none")]
    pub span: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Command,
    Fault(FaultKind),
}

/// The faults that a plan may have. The network heals without an action, at [`Plan::until`].
pub fn fault_kinds() -> impl Iterator<Item = FaultKind> {
    FaultKind::ALL
        .into_iter()
        .filter(|kind| *kind != FaultKind::Heal)
}

impl Kind {
    pub fn all() -> impl Iterator<Item = Kind> {
        [Kind::Command]
            .into_iter()
            .chain(fault_kinds().map(Kind::Fault))
    }

    pub fn name(self) -> &'static str {
        match self {
            Kind::Command => "command",
            Kind::Fault(kind) => kind.name(),
        }
    }
}

impl Serialize for Kind {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

impl<'de> Deserialize<'de> for Kind {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Kind, D::Error> {
        static NAMES: LazyLock<Vec<&str>> = LazyLock::new(|| Kind::all().map(Kind::name).collect());
        let name = String::deserialize(deserializer)?;
        let kind = Kind::all().find(|kind| kind.name() == name);
        kind.ok_or_else(|| de::Error::unknown_variant(&name, &NAMES))
    }
}

/// What a server has just done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Trigger {
    Candidacy,
    Vote,
    Election,
    /// A leader has added an entry.
    Append,
    /// The server is the first to commit or apply an entry.
    Commit,
}

/// What the runs of one program may contain.
#[derive(Clone, Debug)]
pub struct Choices {
    pub unit: u64,
    pub faults: Vec<FaultKind>,
    pub fields: Fields,
    pub restarts: bool,
}

impl Choices {
    fn triggers(&self) -> Vec<Trigger> {
        let required_fields = [
            (Trigger::Candidacy, Field::Role),
            (Trigger::Vote, Field::Vote),
            (Trigger::Election, Field::Role),
            (Trigger::Append, Field::Log),
            (Trigger::Commit, Field::Apply),
        ];
        required_fields
            .into_iter()
            .filter(|(_, field)| self.fields.has(*field))
            .map(|(trigger, _)| trigger)
            .collect()
    }
}

impl Plan {
    pub fn without_faults(run: u64) -> Plan {
        Plan {
            run,
            seed: run,
            servers: 3,
            unit: None,
            until: 0,
            actions: Vec::new(),
        }
    }

    /// Draws a random plan. Each run has only some kinds of faults and triggers: the same few,
    /// again and again, reach states that a mixture of all rarely does (Groce and others, Swarm
    /// Testing, 2012).
    pub fn draw(run: u64, choices: &Choices) -> Plan {
        let mut rng = Rng::new(run);
        let servers = if rng.below(4) == 0 { 5 } else { 3 };
        let unit = choices.unit;
        let units = rng.between(6, MAX_UNITS);
        let mut draw = Draw {
            rng,
            servers,
            unit,
            until: unit * units,
        };
        let mut faults = choices.faults.clone();
        faults.retain(|kind| *kind != FaultKind::Crash || choices.restarts);
        let faults = draw.subset(&faults);
        let triggers = draw.subset(&choices.triggers());
        let triggered_percent = draw.choose(&[20, 60, 90]);

        let mut actions = Vec::new();
        for _ in 0..draw.choose(&[units / 3, units, 2 * units]) {
            actions.push(draw.command(choices.fields.has(Field::Role)));
        }
        let fault_count = if faults.is_empty() {
            0
        } else {
            draw.rng.between(2, units)
        };
        for _ in 0..fault_count {
            let is_triggered = !triggers.is_empty() && draw.rng.below(100) < triggered_percent;
            let kind = draw.choose(&faults);
            let after = is_triggered.then(|| draw.choose(&triggers));
            actions.push(draw.fault(kind, after));
        }
        // In a quarter of the runs, a minority crashes for good during the second half.
        if choices.faults.contains(&FaultKind::Crash) && draw.rng.below(4) == 0 {
            let at = draw.rng.between(draw.until / 2, draw.until - 1);
            let on = draw.minority();
            actions.push(Action {
                at,
                kind: Kind::Fault(FaultKind::Crash),
                after: None,
                on,
                span: None,
            });
        }
        actions.sort_by_key(|action| action.at);
        Plan {
            run,
            seed: run,
            servers,
            unit: Some(unit),
            until: draw.until,
            actions,
        }
    }

    /// Parses and validates the plan in a trace's header, which a person may have edited.
    pub fn read(json: &str) -> Result<Plan> {
        let plan: Plan = serde_json::from_str(json)?;

        let longest = MAX_UNIT * MAX_UNITS;
        ensure!(
            (1..=MAX_SERVERS).contains(&plan.servers),
            "`servers` must be from 1 to {MAX_SERVERS}"
        );
        ensure!(
            plan.unit.is_none_or(|unit| (1..=MAX_UNIT).contains(&unit)),
            "`unit` must be from 1 to {MAX_UNIT}"
        );

        let times = plan
            .actions
            .iter()
            .flat_map(|action| [action.at, action.span.unwrap_or(0)]);
        ensure!(
            times.chain([plan.until]).all(|time| time <= longest),
            "times must not exceed {longest}"
        );
        ensure!(
            plan.actions.len() <= 1_000,
            "it may have at most 1000 actions"
        );
        Ok(plan)
    }

    pub fn faults(&self) -> usize {
        self.actions
            .iter()
            .filter(|action| action.kind != Kind::Command)
            .count()
    }

    pub fn nodes(&self) -> Vec<String> {
        (1..=self.servers)
            .map(|number| format!("n{number}"))
            .collect()
    }
}

/// Returns a random generator that depends only on `seed` and `keys`, so that removing an action
/// shifts no other draw.
pub fn rng_for(seed: u64, keys: &[u64]) -> Rng {
    Rng::new(
        keys.iter()
            .fold(seed, |mixed, key| Rng::new(mixed).bits() ^ key),
    )
}

struct Draw {
    rng: Rng,
    servers: usize,
    unit: u64,
    until: u64,
}

impl Draw {
    fn choose<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.rng.below(items.len() as u64) as usize]
    }

    /// Draws a subset, which is empty only if `items` is.
    fn subset<T: Copy>(&mut self, items: &[T]) -> Vec<T> {
        let mut chosen = Vec::new();
        for item in items {
            if self.rng.below(5) < 2 {
                chosen.push(*item);
            }
        }
        if chosen.is_empty() && !items.is_empty() {
            chosen.push(self.choose(items));
        }
        chosen
    }

    fn other_server(&mut self) -> usize {
        self.rng.between(1, self.servers as u64 - 1) as usize
    }

    /// Draws a server's offset: mostly 0, which is the leader or the server that caused the
    /// trigger.
    fn server(&mut self) -> usize {
        if self.rng.below(3) < 2 {
            0
        } else {
            self.other_server()
        }
    }

    fn minority(&mut self) -> Vec<usize> {
        let first = self.server();
        if self.servers > 3 && self.rng.below(2) == 0 {
            vec![first, first + self.other_server()]
        } else {
            vec![first]
        }
    }

    /// Draws a fault's duration: about a message's latency, up to an election timeout, or longer.
    fn span(&mut self) -> u64 {
        match self.rng.below(5) {
            0 => self.rng.between(1, 30),
            1 => self.rng.between(1, self.unit),
            _ => self.rng.between(self.unit, 3 * self.unit),
        }
    }

    fn command(&mut self, knows_leader: bool) -> Action {
        let follows_election = knows_leader && self.rng.below(4) == 0;
        let after = follows_election.then_some(Trigger::Election);
        let on = if self.rng.below(10) == 0 {
            vec![self.other_server()]
        } else {
            Vec::new()
        };
        Action {
            at: self.rng.below(self.until),
            kind: Kind::Command,
            after,
            on,
            span: None,
        }
    }

    fn fault(&mut self, kind: FaultKind, after: Option<Trigger>) -> Action {
        let on = match kind {
            FaultKind::Crash if self.rng.below(8) == 0 => (0..self.servers).collect(),
            FaultKind::Crash | FaultKind::Partition => self.minority(),
            FaultKind::Cut | FaultKind::Delay | FaultKind::Copy if self.rng.below(2) == 0 => {
                vec![0, self.other_server()]
            }
            FaultKind::Cut | FaultKind::Delay | FaultKind::Copy => vec![self.other_server(), 0],
            FaultKind::Clock => vec![self.rng.below(self.servers as u64) as usize],
            FaultKind::Flaky | FaultKind::Heal => Vec::new(),
        };
        let span = Some(self.span() * if kind == FaultKind::Flaky { 2 } else { 1 });
        Action {
            at: self.rng.below(self.until),
            kind: Kind::Fault(kind),
            after,
            on,
            span,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Kind;

    #[test]
    fn a_plan_names_commands_and_faults_but_no_healing() -> serde_json::Result<()> {
        let names = r#"["command","crash","partition","cut","delay","copy","flaky","clock"]"#;
        let kinds: Vec<Kind> = serde_json::from_str(names)?;
        assert_eq!(serde_json::to_string(&kinds)?, names);
        let error = serde_json::from_str::<Kind>(r#""heal""#).expect_err("it is no action");
        let expected = "unknown variant `heal`, expected one of `command`, `crash`, ";
        assert!(error.to_string().starts_with(expected), "{error}");
        Ok(())
    }
}
