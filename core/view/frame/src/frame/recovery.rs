//! Explains how a starting server recovers from its disk, in four steps: read, compare, decide,
//! catch up.
//!
//! The core decides in one step. The first three steps here are made from the disk that the server
//! found and from the report that recovery returns for it; the fourth follows the run.
//! `differences.rs` has the comparison, `decision.rs` what is used and what is quarantined, and
//! `catch_up.rs` the last step. `card.rs` quotes them for the server's card.

pub mod card;
mod catch_up;
mod decision;
mod differences;
#[cfg(test)]
mod tests;

use super::logs::files::Files;
use crate::cluster::short_name;
use crate::decision::of_case;
use crate::decision::recovery_rules::Start;
use crate::explain::list;
use crate::model::{ComparedView, DecisionView, LogRow, RecoveryPhase, RecoveryView, Tone};
use differences::{Comparison, Difference};
use flotilla_replica::{Event, StartError};
use flotilla_sim::{LastStart, Node, Place, SimEvent, SimEventKind, Step, World};
use flotilla_storage::cases::{Case, Outcome};
use flotilla_storage::{
    AsideReason, Config, Disk, Finding, Identity, Recovered, RecoveryError, recover,
    segment_sequence,
};
use flotilla_types::{ClusterId, Index, InjectedBug, Instant, NodeId, Position};
use std::cmp::Reverse;

/// How many differences fit into the table. The most serious come first.
const MAX_DIFFERENCES: usize = 3;

#[derive(Clone, Debug)]
pub struct Recovery {
    step: u64,
    time: Instant,
    /// The commit index that the server has to reach.
    target: Index,
    found: Found,
}

/// The part of a recovery that depends only on the disk, and not on the later run.
#[derive(Clone, Debug)]
struct Found {
    identity: Identity,
    /// The most serious outcome among the findings.
    outcome: Outcome,
    /// Whether the injected bug `RecoveryIgnoresIdentity` has used a snapshot unchecked. `None` if
    /// it has not, and would make no difference here.
    trusted: Option<bool>,
    case: DecisionView,
    /// The first three phases: read, compare, decide.
    phases: [RecoveryPhase; 3],
    set_aside: Vec<LogRow>,
}

/// Returns the step's most serious recovery event, if the recovery quarantines files, puts the vote
/// on hold or refuses to start.
pub fn key_event(step: &Step) -> Option<&SimEvent> {
    let is_severe = |event: &&SimEvent| severity(event) >= Some(Outcome::SetAside);
    // `max_by_key` returns the last maximum, so reverse the events to get the first.
    let events = step.events.iter().filter(is_severe).rev();
    events.max_by_key(|event| severity(event))
}

/// Returns the outcome that an event of recovery leads to, or `None` for other events.
fn severity(event: &SimEvent) -> Option<Outcome> {
    match &event.kind {
        SimEventKind::Replica(Event::Recovery(finding)) => Some(finding.case().outcome()),
        SimEventKind::Replica(Event::ForeignSnapshotTrusted { .. }) => Some(Outcome::VoteOnHold),
        SimEventKind::StartFailed {
            error: StartError::Recovery(_),
        } => Some(Outcome::Refused),
        _ => None,
    }
}

/// Returns the server whose recovery is a key event of this step; `world` is the state after it.
/// The injected bug trusts every snapshot, but that matters only if a check would have found
/// something.
pub fn key_server(world: &World, step: &Step) -> Option<NodeId> {
    let Place::Node(id) = key_event(step)?.place else {
        return None;
    };
    let start = world.node(id).last_start()?;
    let is_key = || Recovery::of(start).is_some_and(|recovery| recovery.is_key_event());
    (start.trusted.is_none() || is_key()).then_some(id)
}

impl Recovery {
    /// Explains a server's start. Returns `None` for an ordinary one.
    pub fn of(start: &LastStart) -> Option<Recovery> {
        if !matches!(start.error, None | Some(StartError::Recovery(_))) {
            return None;
        }
        Some(Recovery {
            step: start.step,
            time: start.at,
            target: start.cluster_commit,
            found: Found::on(&start.disk, start.identity, start.trusted)?,
        })
    }

    /// Returns the phases that have the moment of the start: read, compare, decide.
    pub fn into_stages(self) -> [RecoveryPhase; 3] {
        self.found.phases
    }

    pub(crate) fn cluster(&self) -> ClusterId {
        self.found.identity.cluster
    }

    fn is_key_event(&self) -> bool {
        self.found.outcome >= Outcome::SetAside
    }

    /// Returns the rows of the files that were quarantined, while the disk has such files or is
    /// about to.
    pub(crate) fn set_aside(&self, node: &Node) -> Vec<LogRow> {
        let kept = match node.replica() {
            Some(replica) => replica.quarantine().files().next().is_some(),
            None => !flotilla_storage::list_quarantine(node.device().disk(), &[]).is_empty(),
        };
        if kept {
            self.found.set_aside.clone()
        } else {
            Vec::new()
        }
    }

    /// Tells whether the server has caught up, or never will with this start.
    pub fn is_over(&self, node: &Node) -> bool {
        let replica = node.replica();
        replica.is_none_or(|replica| catch_up::is_done(replica, self.target))
    }

    /// Returns the recovery for the playground, or `None` once the server has crashed again.
    pub(crate) fn view(&self, world: &World, node: &Node) -> Option<RecoveryView> {
        let mut phases = self.found.phases.to_vec();
        if self.found.outcome != Outcome::Refused {
            phases.push(catch_up::phase(world, node.replica()?, self));
        }
        Some(RecoveryView {
            step: self.step,
            time: self.time.0,
            is_key_event: self.is_key_event(),
            phases,
            is_over: self.is_over(node),
            trusted: self.found.trusted,
            decision: self.found.case.clone(),
        })
    }
}

impl Found {
    /// Repeats the recovery of `disk` and describes it, unless it is ordinary. `trusted` is the
    /// snapshot that the injected bug has used.
    fn on(
        disk: &dyn Disk,
        identity: Identity,
        trusted: Option<(Position, ClusterId)>,
    ) -> Option<Found> {
        let result = recover(disk, identity, &Config::default());
        let outcome = match &result {
            Ok(recovered) => recovered
                .report
                .steps
                .iter()
                .map(|finding| finding.case().outcome())
                .max()?,
            Err(_) => Outcome::Refused,
        };
        if outcome == Outcome::Used {
            return None;
        }

        let files = Files::read(disk, identity);
        let differences = differences(&files, identity, &result);
        let most_severe = differences.first()?;
        let used = match &result {
            Ok(recovered) => recovered.snapshot.as_ref().map(|file| file.mark.position),
            Err(_) => files.snapshots.first().map(|newest| newest.covers),
        };

        let read = read(identity.node, disk, &files, files.rows(used));
        let mut compare = compare(identity, &files, &differences, read.rows.clone());
        let (decide, set_aside) = match (&result, trusted) {
            (Err(error), _) => (
                decision::refused(identity.node, error, &compare.rows),
                Vec::new(),
            ),
            (Ok(recovered), None) => decision::started(disk, &files, recovered, most_severe.case),
            (Ok(recovered), Some((covers, cluster))) => {
                for row in compare.rows.iter_mut().filter(|row| row.tone == Tone::Warn) {
                    row.note = format!("not noticed: {}", row.note);
                    row.tone = Tone::Bad;
                }
                compare.text = vec!["Without the bug, it would have found this.".into()];
                compare.title = "Compare: the bug skips this".into();
                compare.caption = format!(
                    "{} doesn't notice that {}.",
                    identity.node, most_severe.phrase
                );
                (decision::trusted(recovered, covers, cluster), Vec::new())
            }
        };

        let can_trust = result.is_ok()
            && files
                .snapshots
                .iter()
                .any(|snapshot| snapshot.content.is_ok());
        let case = deciding_rule(identity, &result, most_severe);
        Some(Found {
            case: match trusted {
                Some(_) => case.ignored_by(InjectedBug::RecoveryIgnoresIdentity),
                None => case,
            },
            identity,
            outcome,
            // The injected bug matters where a check would have held the vote or found foreign
            // data.
            trusted: match trusted {
                Some(_) => Some(true),
                None if can_trust && matters_to_trust(&differences) => Some(false),
                None => None,
            },
            phases: [read, compare, decide],
            set_aside,
        })
    }
}

fn matters_to_trust(differences: &[Difference]) -> bool {
    let mut cases = differences.iter().map(|difference| difference.case);
    cases.any(|case| case.outcome() == Outcome::VoteOnHold || case == Case::SnapshotForeign)
}

/// Returns the differences to show, the most serious first, and each case once.
fn differences(
    files: &Files,
    identity: Identity,
    result: &Result<Recovered, RecoveryError>,
) -> Vec<Difference> {
    let comparison = Comparison { files, identity };
    let findings = match result {
        Ok(recovered) => &recovered.report.steps,
        Err(error) => return vec![comparison.refusal(error)],
    };

    let mut distinct: Vec<Difference> = Vec::new();
    for finding in findings
        .iter()
        .filter(|finding| !is_implied(finding, findings))
    {
        if distinct
            .iter()
            .all(|earlier| earlier.case != finding.case())
        {
            distinct.extend(comparison.of(finding));
        }
    }
    distinct.sort_by_key(|difference| Reverse(difference.case.outcome()));
    distinct.truncate(MAX_DIFFERENCES);
    distinct
}

/// Tells whether a finding follows from another one, which says more.
fn is_implied(finding: &Finding, findings: &[Finding]) -> bool {
    let has = |case| findings.iter().any(|other| other.case() == case);
    match finding {
        Finding::SetAside { why, .. } => match why {
            AsideReason::SnapshotUnnamed => has(Case::NewIncarnation),
            AsideReason::SnapshotForeign { .. } => has(Case::OtherCluster),
            AsideReason::ObsoleteNote => has(Case::Superseded) || has(Case::Diverged),
            _ => false,
        },
        Finding::Gap { .. } => [Case::Damage, Case::LogContradiction, Case::SegmentMissing]
            .into_iter()
            .any(has),
        Finding::CommitRaised { .. } => [
            Case::SnapshotAhead,
            Case::SnapshotTermBehind,
            Case::SnapshotConflict,
        ]
        .into_iter()
        .any(has),
        _ => false,
    }
}

fn read(node: NodeId, disk: &dyn Disk, files: &Files, rows: Vec<LogRow>) -> RecoveryPhase {
    let mut names = disk.list().into_iter();
    let has_log = names.any(|info| segment_sequence(&info.name).is_some());
    let snapshots = files.snapshots.iter().map(|snapshot| snapshot.covers.index);
    let snapshots = match snapshots.len() {
        0 => "no snapshot".into(),
        1 => format!("a snapshot to entry {}", list(snapshots)),
        2 | 3 => format!("snapshots to {}", list(snapshots.rev())),
        many => format!("{many} snapshots"),
    };
    let log = if has_log { "a log" } else { "no log" };
    let contents = format!("{log} and {snapshots}");
    RecoveryPhase {
        title: "Read what is there".into(),
        caption: format!("{node} finds {contents}."),
        table: Vec::new(),
        text: vec![format!("Its disk has {contents}.")],
        rows,
    }
}

/// Builds the comparison phase. `differences` must not be empty.
fn compare(
    identity: Identity,
    files: &Files,
    differences: &[Difference],
    mut rows: Vec<LogRow>,
) -> RecoveryPhase {
    for difference in differences {
        difference.mark(&mut rows, files, Tone::Warn);
    }

    let has_data = !files.snapshots.is_empty() || !files.segments.is_empty();
    // Nothing is called right that any file has wrong, even a file that no difference names.
    let is_own_server = files.owners().all(|owner| owner.node == identity.node);
    let is_own_cluster = files
        .owners()
        .all(|owner| owner.cluster == identity.cluster);
    let standard_rows = [
        ("checksums", "right".into(), files.is_intact()),
        ("server", identity.node.to_string(), is_own_server),
        ("cluster", short_name(identity.cluster), is_own_cluster),
    ];
    let most_severe = &differences[0];
    let matching = standard_rows.into_iter().filter(|(what, _, holds)| {
        has_data
            && *holds
            && differences
                .iter()
                .all(|difference| difference.compared.what != *what)
    });
    let matching = matching.map(|(what, value, _)| ComparedView {
        what: what.into(),
        found: value.clone(),
        expected: value,
        differs: false,
    });

    let foreign = files
        .snapshots
        .iter()
        .find(|snapshot| files.is_foreign(snapshot));
    let why = match (most_severe.case, foreign) {
        (Case::OtherCluster | Case::SnapshotForeign, Some(newest)) if !is_own_cluster => {
            let last = newest.covers.index;
            format!("Entry {last} of another cluster says nothing about the entries of this one.")
        }
        (Case::TornTail | Case::SegmentUnfinished, _) if files.has_wrong_last_checksum() => {
            "A crash during a write can leave a wrong checksum too. No later write follows, so the \
             server treats this one as incomplete."
                .into()
        }
        (case, _) => case.row().situation.into(),
    };
    RecoveryPhase {
        title: "Compare".into(),
        caption: format!("{} finds that {}.", identity.node, most_severe.phrase),
        table: matching
            .chain(
                differences
                    .iter()
                    .map(|difference| difference.compared.clone()),
            )
            .collect(),
        text: vec![why],
        rows,
    }
}

/// Returns the rule behind the most severe difference, or else its row in the table of cases.
fn deciding_rule(
    me: Identity,
    result: &Result<Recovered, RecoveryError>,
    most_severe: &Difference,
) -> DecisionView {
    let findings = result
        .iter()
        .flat_map(|recovered| &recovered.report.steps)
        .collect();
    let start = Start { me, findings };
    let compared = match result {
        Ok(_) => start.case(most_severe.case),
        Err(error) => start.refusal(error),
    };
    match compared {
        // Leave out the injected bug, because the playground's steps of a recovery already offer
        // it.
        Some(compared) => DecisionView {
            bug: None,
            ..compared.decision
        },
        None => of_case(most_severe.case, most_severe.phrase.clone()),
    }
}
