//! Collects the links of a diagnosis, and finds the injected bug or custom rule among them.

use super::Run;
use crate::command_log::milestones::{Commit, Milestone};
use flotilla_frame::cluster::short_name;
use flotilla_frame::events::{Recorded, RecordedKind, event_step, split_event_id};
use flotilla_frame::explain::explain;
use flotilla_frame::explain::user_text::unmark;
use flotilla_frame::model::{ComparedEntry, DataLink, Diagnosis, Judgment, KeyName};
use flotilla_raft::Event as RaftEvent;
use flotilla_replica::Event as ReplicaEvent;
use flotilla_sim::{Place, SimEventKind};
use flotilla_types::{Instant, NodeId};
use std::cmp::Reverse;
use std::ops::RangeInclusive;

/// A diagnosis in the making, for the moment after `step`.
pub(super) struct Chain<'a> {
    pub run: Run<'a>,
    pub step: u64,
    pub time: Instant,
    pub cluster_began: Instant,
    /// Whether something went wrong, whatever the checks say. Otherwise no bug is blamed.
    pub is_harm: bool,
    /// Whether the symptom describes what went wrong. Otherwise it only names the last write, which
    /// no bug has caused.
    pub is_symptom_abnormal: bool,
    /// See [`Diagnosis::key`].
    pub key: Option<KeyName>,
    /// See [`Diagnosis::entry`].
    pub entry: Option<ComparedEntry>,
    links: Vec<DataLink>,
    /// The most basic decision comes first, because a bug that acts all the time also acts in the
    /// steps that follow from it.
    suspects: Vec<Suspect>,
    /// The first fault that was added.
    fault: Option<&'a Milestone>,
}

/// A decision in which a bug may have acted.
struct Suspect {
    node: NodeId,
    steps: RangeInclusive<u64>,
    /// Of several deviations in these steps, the one nearest to this event is meant.
    near: u64,
}

impl Suspect {
    fn at(node: NodeId, event: u64) -> Suspect {
        Suspect {
            node,
            steps: event_step(event)..=event_step(event),
            near: event,
        }
    }
}

impl<'a> Chain<'a> {
    pub fn new(run: Run<'a>, step: u64) -> Chain<'a> {
        let time = run.timeline.time_of(step);
        Chain {
            run,
            step,
            time,
            cluster_began: run.log.cluster_began(time),
            is_harm: false,
            is_symptom_abnormal: false,
            key: None,
            entry: None,
            links: Vec::new(),
            suspects: Vec::new(),
            fault: None,
        }
    }

    /// Returns the milestones of the present cluster until the moment in question.
    pub fn milestones(&self) -> &'a [Milestone] {
        let past = self.run.log.milestones.until(self.step);
        &past[past.partition_point(|found| found.time < self.cluster_began)..]
    }

    pub fn commits(&self) -> &'a [Commit] {
        let past = self.run.log.milestones.commits_until(self.step);
        &past[past.partition_point(|commit| commit.time < self.cluster_began)..]
    }

    fn deviations(&self) -> &'a [Milestone] {
        self.run.log.milestones.deviations_until(self.step)
    }

    /// Finds a bug's or a custom rule's decision on a server in the step of `event`.
    pub fn deviation_in(&self, node: NodeId, event: u64) -> Option<&'a Milestone> {
        self.deviation_of(&Suspect::at(node, event))
    }

    fn deviation_of(&self, Suspect { node, steps, near }: &Suspect) -> Option<&'a Milestone> {
        let until = self.run.log.milestones.deviations_until(*steps.end());
        let during = &until[until.partition_point(|found| found.step() < *steps.start())..];
        let on_node = during.iter().filter(|found| found.is_on(*node));
        on_node.min_by_key(|found| found.event.abs_diff(*near))
    }

    pub fn is_deviation(&self, event: u64) -> bool {
        let deviations = self.deviations();
        let found = deviations.binary_search_by_key(&event, |found| found.event);
        found.is_ok()
    }

    /// Returns an event of a start's step that comes after any bug's decision in it.
    pub fn last_event_of(&self, start: &Milestone) -> u64 {
        let deviation = start
            .node()
            .and_then(|node| self.deviation_in(node, start.event));
        deviation.unwrap_or(start).event + 1
    }

    /// Adds a link, unless its event has one already.
    pub fn add(&mut self, event: u64, title: String, detail: String) {
        if self.links.iter().all(|link| link.event != event) {
            self.links.push(DataLink {
                event,
                time: self.run.timeline.time_of(event_step(event)).0,
                title: title.strip_suffix('.').unwrap_or(&title).into(),
                detail,
                deviation: None,
            });
        }
    }

    /// Adds a link in the words of its event's caption.
    pub fn add_milestone(&mut self, milestone: &Milestone) {
        let origin = match milestone.action {
            Some(action) if self.run.timeline.is_by_hand(action) => "You did this.",
            Some(_) => "The scenario does this.",
            None => "",
        };
        self.add(
            milestone.event,
            explain(&milestone.what).caption,
            origin.into(),
        );
    }

    pub fn add_fault(&mut self, fault: &'a Milestone) {
        self.add_milestone(fault);
        self.fault.get_or_insert(fault);
    }

    pub fn has_link_in(&self, step: u64) -> bool {
        self.links.iter().any(|link| event_step(link.event) == step)
    }

    pub fn suspect(&mut self, node: NodeId, steps: RangeInclusive<u64>) {
        let near = u64::MAX;
        self.suspects.push(Suspect { node, steps, near });
    }

    pub fn suspect_step(&mut self, node: NodeId, event: u64) {
        self.suspects.push(Suspect::at(node, event));
    }

    /// Completes the diagnosis. `symptom` is a clause that says what happened.
    pub fn finish(
        mut self,
        mut question: String,
        (judgment, mut verdict): (Judgment, String),
        symptom: String,
    ) -> Diagnosis {
        let mut plain = match self.fault {
            Some(fault) => format!("{symptom}. Before that, {}.", clause(fault)),
            None => format!("{symptom}."),
        };

        let may_blame = (self.is_harm || judgment == Judgment::Wrong) && !self.run.hides_deviations;
        let mut cause = if !may_blame {
            plain.clone()
        } else if let Some(deviation) = self.deviation_of_suspect() {
            self.add_deviation(deviation);
            let cause = self.deviation_clause(deviation);
            if self.is_harm || self.is_symptom_abnormal {
                because(&symptom, &cause, deviation.what.place)
            } else {
                format!("That is because {cause}.")
            }
        } else if let Some(deviation) = self.latest_deviation() {
            // Nothing links it to the symptom, so it is not called the cause.
            self.add_deviation(deviation);
            format!(
                "{symptom}. Before that, {}.",
                self.deviation_clause(deviation)
            )
        } else {
            plain.clone()
        };

        self.links.sort_by_key(|link| Reverse(link.event));
        let of_links = self
            .links
            .iter_mut()
            .flat_map(|link| [&mut link.title, &mut link.detail]);
        Diagnosis {
            marked: unmark(of_links.chain([&mut question, &mut verdict, &mut cause, &mut plain])),
            question,
            judgment,
            verdict,
            cause,
            symptom: plain,
            links: self.links,
            key: self.key,
            entry: self.entry,
        }
    }

    fn deviation_of_suspect(&self) -> Option<&'a Milestone> {
        let mut suspects = self.suspects.iter();
        suspects.find_map(|suspect| self.deviation_of(suspect))
    }

    /// Finds the latest deviation on a server of the chain, or else on any server.
    fn latest_deviation(&self) -> Option<&'a Milestone> {
        let deviations = self.deviations();
        let is_on_suspect = |found: &&Milestone| {
            self.suspects
                .iter()
                .any(|suspect| found.is_on(suspect.node))
        };
        deviations.iter().rfind(is_on_suspect).or(deviations.last())
    }

    /// Like [`clause`], but says so if a trusted snapshot is from another cluster.
    fn deviation_clause(&self, deviation: &Milestone) -> String {
        let SimEventKind::Replica(ReplicaEvent::ForeignSnapshotTrusted { cluster: owner, .. }) =
            &deviation.what.kind
        else {
            return clause(deviation);
        };
        let is_foreign = self
            .milestones()
            .iter()
            .any(|found| match &found.what.kind {
                SimEventKind::ClusterRecreated { cluster, .. } => cluster != owner,
                SimEventKind::ForeignSnapshotAdded { cluster, .. } => cluster == owner,
                _ => false,
            });
        let server = deviation.what.place;
        if is_foreign {
            format!("{server} trusts a snapshot of another cluster")
        } else {
            format!("{server} trusts its snapshot without checking it")
        }
    }

    fn add_deviation(&mut self, deviation: &Milestone) {
        let Some((step, event_index)) = split_event_id(deviation.event) else {
            return;
        };
        let event = Recorded {
            step,
            time: deviation.time,
            event_index,
            event: RecordedKind::Event(deviation.what.clone()),
        };
        let title = match &deviation.what.kind {
            SimEventKind::Replica(ReplicaEvent::ForeignSnapshotTrusted {
                covers, cluster, ..
            }) => format!(
                "{} loads a snapshot of cluster {}, up to its entry {}",
                deviation.what.place,
                short_name(*cluster),
                covers.index
            ),
            _ => clause(deviation),
        };
        let detail = match deviation.raft() {
            Some(RaftEvent::RuleDiffers(_)) => "Your rule decides this.",
            _ => "This is the injected bug.",
        };
        self.links.push(DataLink {
            event: deviation.event,
            time: deviation.time.0,
            title,
            detail: detail.into(),
            deviation: Some(event.view()),
        });
    }
}

/// Turns the first sentence of an event's caption into a clause: `n3 crashes`.
fn clause(milestone: &Milestone) -> String {
    let caption = explain(&milestone.what).caption;
    let first = caption.split(". ").next().unwrap_or_default();
    let first = first.trim_end_matches('.');
    match first.split_once(' ') {
        Some((article @ ("A" | "The"), rest)) => format!("{} {rest}", article.to_lowercase()),
        _ => first.into(),
    }
}

/// Joins a symptom and its cause, a clause that begins with `server`.
fn because(symptom: &str, cause: &str, server: Place) -> String {
    if symptom.contains(',') {
        return format!("{symptom}. That is because {cause}.");
    }
    let server = format!("{server} ");
    let is_sole_subject = symptom
        .strip_prefix(&server)
        .is_some_and(|rest| !rest.starts_with("and "));
    match cause.strip_prefix(&server) {
        Some(rest) if is_sole_subject => format!("{symptom}, because it {rest}."),
        _ => format!("{symptom}, because {cause}."),
    }
}
