//! What the rules in `core/storage/src/rules.rs` compared when a server started: the IDs of a file,
//! or the indexes and terms of a snapshot and a log. The playground shows this beside the rule's
//! source, and on a card beside the server.

use super::Reason;
use crate::cluster::{short_name, snapshot_index};
use crate::model::{DecisionView, Evidence, EvidenceRow, Tone};
use flotilla_replica::{Event, StartError};
use flotilla_sim::{Place, SimEventKind, Step, World};
use flotilla_storage::cases::{Case, Outcome};
use flotilla_storage::{AsideReason, Finding, Identity, Owner, RecoveryError, file_owner};
use flotilla_types::{ClusterId, InjectedBug, Position};

const SET_ASIDE: &str = "No. So I set it aside.";

/// One answer of a rule, in the two forms that the playground shows.
pub(crate) struct Compared {
    pub decision: DecisionView,
    pub card: Evidence,
}

/// Returns what was compared for event `at` of a step, if one of the rules decided it. `world` is
/// the state after that step.
pub(super) fn of_event(world: &World, step: &Step, at: usize) -> Option<Compared> {
    let event = step.events.get(at)?;
    let Place::Node(id) = event.place else {
        return None;
    };
    let start = || {
        let server_events = step
            .events
            .iter()
            .filter(|other| other.place == event.place);
        let findings = server_events.filter_map(|event| match &event.kind {
            SimEventKind::Replica(Event::Recovery(finding)) => Some(finding),
            _ => None,
        });
        Some(Start {
            me: world.node(id).last_start()?.identity,
            findings: findings.collect(),
        })
    };

    match &event.kind {
        SimEventKind::Started { .. } => start()?.main_finding(),
        SimEventKind::Replica(Event::Recovery(finding)) => start()?.finding(finding),
        SimEventKind::Replica(Event::ForeignSnapshotTrusted {
            bug,
            covers,
            cluster,
        }) => start()?.trusted(*bug, *covers, *cluster),
        SimEventKind::StartFailed {
            error: StartError::Recovery(error),
        } => start()?.refusal(error),
        _ => None,
    }
}

/// One start of a server, with all findings of its recovery: explaining one may need numbers from
/// the others.
pub(crate) struct Start<'a> {
    pub me: Identity,
    pub findings: Vec<&'a Finding>,
}

impl Start<'_> {
    /// Explains the start as a whole: by its most severe finding if something was wrong, and
    /// otherwise by its snapshot.
    fn main_finding(&self) -> Option<Compared> {
        let most_severe = self
            .findings
            .iter()
            .rev()
            .max_by_key(|finding| finding.case().outcome())?;
        if most_severe.case().outcome() >= Outcome::SetAside {
            self.finding(most_severe)
        } else {
            self.findings
                .iter()
                .find_map(|finding| self.finding(finding))
        }
    }

    /// Explains the first finding of this case, if a rule decided it.
    pub fn case(&self, case: Case) -> Option<Compared> {
        self.finding(
            self.findings
                .iter()
                .find(|finding| finding.case() == case)?,
        )
    }

    /// Explains why the server does not start, if a rule decided that.
    pub fn refusal(&self, error: &RecoveryError) -> Option<Compared> {
        let RecoveryError::OtherServer { file, found, .. } = error else {
            return None;
        };
        Some(
            self.owner(*found, last_index(file))
                .with_verdict(Tone::Bad, "No. So I don't start."),
        )
    }

    /// Explains a snapshot that an injected bug has used, if it is from another cluster.
    fn trusted(&self, bug: InjectedBug, covers: Position, cluster: ClusterId) -> Option<Compared> {
        let mut compared = self.owner(Identity { cluster, ..self.me }, Some(covers.index.0));
        compared.decision = compared.decision.ignored_by(bug);
        (cluster != self.me.cluster).then(|| compared.with_verdict(Tone::Bad, "No. But I use it."))
    }

    fn finding(&self, finding: &Finding) -> Option<Compared> {
        let only_snapshot = "No. So I keep only the snapshot.";
        Some(match *finding {
            Finding::OtherCluster { cluster } => self
                .owner(
                    Identity { cluster, ..self.me },
                    self.newest_snapshot_of(cluster),
                )
                .with_verdict(Tone::Warn, SET_ASIDE),
            Finding::SetAside {
                ref file, ref why, ..
            } => self
                .quarantined(file, why)?
                .with_verdict(Tone::Warn, SET_ASIDE),
            Finding::Gap { covered, first } => {
                let snapshot = match covered.0 {
                    0 => "is missing or unusable".into(),
                    _ => format!("ends at entry {covered}"),
                };
                self.fit(Reason::Gap, snapshot, format!("begins at entry {first}"))
                    .with_verdict(Tone::Bad, "No. So I have lost entries.")
            }
            Finding::SnapshotTermBehind { covers, last } => self
                .fit(Reason::SnapshotTermBehind, ends_at(covers), ends_at(last))
                .with_verdict(Tone::Bad, only_snapshot),
            Finding::SnapshotAhead { covers, last } => self
                .fit(Reason::SnapshotAhead, ends_at(covers), ends_at(last))
                .with_verdict(Tone::Warn, "It is ahead. So it replaces my log."),
            Finding::SnapshotConflict { covers, held } => {
                let log = format!("has entry {} of term {}", held.index, held.term);
                self.fit(Reason::SnapshotConflict, ends_at(covers), log)
                    .with_verdict(Tone::Bad, only_snapshot)
            }
            Finding::SnapshotUsed { covers, .. } => self
                .used(covers)
                .with_verdict(Tone::Plain, "Yes. So I start from it."),
            _ => return None,
        })
    }

    fn quarantined(&self, file: &str, why: &AsideReason) -> Option<Compared> {
        let last = last_index(file)?;
        let (reason, state) = match why {
            AsideReason::SnapshotForeign { found } => return Some(self.owner(*found, Some(last))),
            AsideReason::SnapshotUnfinished => (Reason::Unfinished, "is unfinished, to"),
            AsideReason::SnapshotUnnamed => (Reason::Unnamed, "ends at"),
            _ => return None,
        };

        let named = self.findings.iter().find_map(|finding| match finding {
            Finding::SnapshotUsed { covers, .. } => {
                Some(format!("names one to entry {}", covers.index))
            }
            _ => None,
        });
        let log = named.unwrap_or_else(|| "names no usable one".into());
        let mut compared = self.fit(reason, format!("{state} entry {last}"), log);
        compared.card.question = "Does my log name this snapshot?".into();
        Some(compared)
    }

    /// Explains the snapshot that the server starts from.
    fn used(&self, covers: Position) -> Compared {
        // A server that has lost data may take any intact snapshot of its own, whatever its log
        // says.
        if self
            .findings
            .iter()
            .any(|finding| finding.case() == Case::NewIncarnation)
        {
            return self.owner(self.me, Some(covers.index.0));
        }

        let log = self.findings.iter().find_map(|finding| match finding {
            Finding::EntriesFound { first, .. } => {
                Some(format!("continues with entry {}", first.index))
            }
            _ => None,
        });
        let log = log.unwrap_or_else(|| "ends there too".into());
        self.fit(Reason::LogContinues, ends_at(covers), log)
    }

    /// Returns the last index of another cluster's newest snapshot on the disk.
    fn newest_snapshot_of(&self, cluster: ClusterId) -> Option<u64> {
        let indexes = self.findings.iter().filter_map(|finding| match finding {
            Finding::SetAside {
                file,
                why: AsideReason::SnapshotForeign { found },
                ..
            } if found.cluster == cluster => last_index(file),
            _ => None,
        });
        indexes.max()
    }

    /// Compares the writer of a file with this server. `snapshot` is the last index of a snapshot,
    /// and `None` for a log file.
    fn owner(&self, found: Identity, snapshot: Option<u64>) -> Compared {
        let reason = match file_owner(found, self.me) {
            Owner::OtherCluster => Reason::OtherCluster,
            Owner::OtherServer => Reason::OtherServer,
            Owner::Me => Reason::OwnFile,
        };
        let [writer, me] = [found, self.me].map(|identity| {
            format!(
                "{} of cluster {}",
                identity.node,
                short_name(identity.cluster)
            )
        });
        let file = snapshot.map_or("log".into(), |last| format!("snapshot to {last}"));

        let mut decision = reason.with(format!("the {file} is from {writer}, I am {me}"));
        // Offer no injected bug for a log file, because the bug skips this rule only for snapshots.
        if snapshot.is_none() {
            decision.bug = None;
        }
        self.compared(
            decision,
            format!("Is this {file} mine?"),
            [("file", writer), ("me", me)],
        )
    }

    /// Compares a snapshot with the log. The texts continue "the snapshot" and "the log".
    fn fit(&self, reason: Reason, snapshot: String, log: String) -> Compared {
        let decision = reason.with(format!("the snapshot {snapshot}, the log {log}"));
        let question = "Does my snapshot fit my log?".into();
        self.compared(decision, question, [("file", snapshot), ("log", log)])
    }

    /// Adds a card, still without its verdict, to a decision.
    fn compared(
        &self,
        decision: DecisionView,
        question: String,
        rows: [(&str, String); 2],
    ) -> Compared {
        let rows = rows.map(|(name, note)| EvidenceRow {
            name: name.into(),
            cells: Vec::new(),
            note,
        });
        let card = Evidence::asking(self.me.node, question, rows);
        Compared { decision, card }
    }
}

impl Compared {
    /// Adds the verdict to the card.
    fn with_verdict(self, tone: Tone, verdict: &str) -> Compared {
        Compared {
            card: self.card.with_verdict(tone, verdict),
            ..self
        }
    }
}

/// Reads the last index from the name of a snapshot file, finished or not.
fn last_index(file: &str) -> Option<u64> {
    snapshot_index(file.trim_end_matches(".tmp")).map(|(index, _)| index)
}

fn ends_at(last: Position) -> String {
    match last.index.0 {
        0 => "is empty".into(),
        index => format!("ends at {index} of term {}", last.term),
    }
}
