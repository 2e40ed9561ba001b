//! Goes back from the fate of an entry, or from a failed check, to the decisions and faults behind
//! it. Each `follow` method adds links, and most return the symptom as a clause.

use super::chain::Chain;
use super::entries::{Change, Fate, Server, key_text};
use crate::command_log::Progress;
use crate::command_log::milestones::{Commit, Milestone, Standing};
use flotilla_cache::RemovalReason;
use flotilla_frame::commands::What;
use flotilla_frame::events::{event_id, event_step};
use flotilla_frame::explain::{entries, explain, list, weight};
use flotilla_frame::model::{ComparedEntry, Weight};
use flotilla_raft::Event as RaftEvent;
use flotilla_replica::Event as ReplicaEvent;
use flotilla_sim::{Place, SimEventKind, Step};
use flotilla_types::{Index, NodeId, Position, Term};

impl<'a> Chain<'a> {
    /// Follows a change of a key from its fate on `server`.
    pub(super) fn follow(&mut self, server: &Server, change: &Change, fate: Fate) -> String {
        let node = server.id;
        let name = change.name();
        let is_of_key = |operation| server.keys.iter().any(|(key, _)| key.is_in(operation));
        let noun = match &change.operation {
            Some(operation) if is_of_key(operation) => "the write".into(),
            Some(_) => format!("entry {}", change.first.index),
            None => String::from("the key's removal"),
        };
        let Position { term, index } = change.position();
        self.entry.get_or_insert(ComparedEntry {
            server: node.0,
            index: index.0,
            term: Some(term.0),
        });
        self.is_harm |= fate.is_harm();
        self.is_symptom_abnormal |= fate.is_abnormal();

        match fate {
            Fate::Applied(applied) => self.add_application(change, node, applied),
            Fate::Installed(installed) => {
                self.add_application(change, change.first_node, change.first);
                self.add_installation(node, installed);
            }
            Fate::Loaded => {
                self.add_application(change, change.first_node, change.first);
                self.follow_start(node, self.step);
            }
            Fate::Skipped => {
                self.add_skip(server, change);
                self.follow_start(node, self.step);
                return format!("{node} never applied {noun}");
            }
            Fate::NotInstalled(installed) => {
                let detail = format!("Its applied index jumps to {}.", installed.index);
                self.add(installed.event, format!("{node} skips {name}"), detail);
                self.suspect_step(node, installed.event);
                self.add_obstacle(node, change.first_node, event_step(change.first.event));
                return format!("{node} never applied {noun}");
            }
            Fate::Lost => {
                self.add_first_application(change);
                self.add_removal(node, change.position(), change.first.event);
                let origin = (change.first_node, change.first.event);
                return match self.follow_loss(change.position(), change.first.applied_in, origin) {
                    Some(leader) => format!("{leader} is elected without {noun}"),
                    None => format!("{node} applies another entry in place of {noun}"),
                };
            }
            Fate::Pending => {
                self.add_first_application(change);
                self.add_obstacle(node, change.first_node, event_step(change.first.event));
                self.add_obstacle(node, change.first_node, self.step);
                if server.standing.term >= change.first.applied_in {
                    return format!("{node} has not applied {noun} yet");
                }
                let mut elections = self.elections();
                if let Some(election) =
                    elections.rfind(|(_, term)| *term == change.first.applied_in)
                {
                    self.follow_election(election.0, election.0.event);
                }
                self.add_clock_faults(node);
                return format!("{node} misses {noun} of a newer leader");
            }
        }

        let Change { command, first, .. } = change;
        let Some(removal) = change.removal else {
            let last = if server.keys_read_in < self.step {
                "previous"
            } else {
                "last"
            };
            return format!("The {last} write was {command}, in entry {}", first.index);
        };
        let is_earlier_write = |earlier: &Change| earlier.removal.is_none();
        let mut keys = server.keys.iter().map(|(key, _)| key);
        let key = keys.find(|key| key_text(key) == *command);
        if let Some(write) =
            key.and_then(|key| self.last_change(server, Some(key), is_earlier_write))
        {
            self.add_application(&write, write.first_node, write.first);
        }
        let what = match removal {
            RemovalReason::Expired => "expired",
            RemovalReason::Evicted(_) | RemovalReason::EvictedByModel => "was evicted to make room",
        };
        format!("The key {command} {what}, in entry {}", first.index)
    }

    /// Explains a key that no known entry has changed.
    pub(super) fn follow_unwritten(&mut self, server: &Server) -> String {
        let node = server.id;
        let [(key, version)] = &server.keys[..] else {
            let applied = server.standing.applied;
            return format!("{node} answers from its state after entry {applied}");
        };
        let key = key_text(key);
        if self.has_foreign_key(server) {
            self.is_harm = true;
            self.follow_start(node, self.step);
            return format!("{node} has {key} without an entry that wrote it");
        }
        match version {
            Some(version) => format!("The last write to {key} was entry {version}"),
            None => format!("No write to {key} has been applied"),
        }
    }

    /// Follows a commit that a log lacks back to the election that lost it.
    pub(super) fn follow_lost_commit(&mut self, log: &Standing) -> Option<String> {
        let (commit, term) = self.commits().iter().rev().find_map(|commit| {
            let term = commit.decided_in.filter(|_| log.lacks(commit.to))?;
            self.election_without(commit.to, term)
                .map(|_| (commit, term))
        })?;

        let index = commit.to.index;
        let mut records = self.records().iter().rev();
        let record = records.find(|record| match record.what {
            What::Applied(applied, _) => {
                applied == index && record.step() <= event_step(commit.event)
            }
            _ => false,
        });
        let change = record.and_then(|record| self.change(record));
        let name = change.map_or(format!("entry {index}"), |change| change.name());
        self.add_commit(commit, &name);
        let leader = self.follow_loss(commit.to, term, (commit.node, commit.event))?;
        Some(format!(
            "{leader} is elected without the committed entry {index}"
        ))
    }

    /// Follows the latest start from a disk that a fault has changed. That server may have
    /// forgotten a term or an entry, so everything that it has decided since is a suspect.
    pub(super) fn follow_changed_disk(&mut self) {
        let mut starts = self.milestones().iter().filter(|found| found.is_start());
        if let Some(start) = starts.rfind(|start| self.disk_fault_before(start).is_some())
            && let Some(node) = start.node()
        {
            self.follow_start(node, start.step());
            self.suspect(node, start.step()..=self.step);
        }
    }

    /// Follows the two elections of the latest term that has had two leaders.
    pub(super) fn follow_rival_leaders(&mut self) -> Option<String> {
        let mut elections = self.elections();
        let (second, term) = elections.next_back()?;
        let (first, _) = elections.rfind(|(_, earlier)| *earlier == term)?;
        let (_, first_voters) = first.election()?;
        let (_, second_voters) = second.election()?;

        // Two majorities overlap in a server that voted twice, unless they count different members.
        let mut common = first_voters.iter();
        match common.find(|voter| second_voters.contains(voter)) {
            Some(voter) => self.follow_votes(*voter, term),
            None => self.add_membership_change(),
        }
        self.follow_election(second, first.event);
        self.follow_election(first, first.event);
        let leaders = list([first.node()?, second.node()?]);
        Some(format!("{leaders} both lead term {term}"))
    }

    /// Adds all votes of a server in one term, and any restart between them.
    pub(super) fn follow_votes(&mut self, voter: NodeId, term: Term) {
        let votes = Vec::from_iter(self.votes(voter, term));
        for vote in &votes {
            self.add_milestone(vote);
            self.suspect_step(voter, vote.event);
        }
        let Some(first) = votes.first() else {
            return;
        };

        // A vote against the rules has no event but that of its bug.
        self.suspect(voter, first.step()..=self.step);
        let start = self.start_of(voter, self.step);
        if start.is_some_and(|start| start.event > first.event) {
            self.follow_start(voter, self.step);
        }
    }

    pub(super) fn follow_latest_election(&mut self) {
        if let Some((election, _)) = self.elections().next_back() {
            self.follow_election(election, election.event);
        }
    }

    /// Adds what the servers that a failed check names do in its step.
    pub(super) fn add_failing_step(&mut self, step: &Step, nodes: &[NodeId]) {
        for node in nodes {
            self.suspect(*node, step.number..=step.number);
            if self
                .start_of(*node, step.number)
                .is_some_and(|start| start.step() == step.number)
            {
                self.follow_start(*node, step.number);
            }
        }
        if self.has_link_in(step.number) {
            return;
        }

        let events = step.events.iter().enumerate().filter(|(position, event)| {
            let is_named = nodes.iter().any(|node| event.place == Place::Node(*node));
            (is_named || nodes.is_empty()) && !self.is_deviation(event_id(step.number, *position))
        });
        let main = events.min_by_key(|(_, event)| match event.kind {
            SimEventKind::Replica(ReplicaEvent::Applied { .. }) => (Weight::Detail, 0),
            SimEventKind::Replica(_) => (weight(event), 1),
            _ => (weight(event), 2),
        });
        if let Some((position, event)) = main {
            let detail = "The check fails here.".into();
            self.add(
                event_id(step.number, position),
                explain(event).caption,
                detail,
            );
        }
    }

    /// Adds the step in which a server applies a change.
    pub(super) fn add_application(&mut self, change: &Change, node: NodeId, applied: Progress) {
        let Change { command, first, .. } = change;
        let (title, detail) = match change.removal {
            None => (format!("{node} applies {}", change.name()), String::new()),
            Some(RemovalReason::Expired) => (
                format!("{node} removes {command} in entry {}", first.index),
                "The key has expired.".into(),
            ),
            Some(RemovalReason::Evicted(policy)) => (
                format!("{node} evicts {command} in entry {}", first.index),
                format!("The cache is full, and the policy {policy} chooses this key."),
            ),
            Some(RemovalReason::EvictedByModel) => (
                format!("{node} evicts {command} in entry {}", first.index),
                "The cache is nearly full, and the model chooses this key.".into(),
            ),
        };
        self.add(applied.event, title, detail);
        self.suspect_step(node, applied.event);
    }

    /// Adds the step in which a change first took effect, and suspects its commit too.
    pub(super) fn add_first_application(&mut self, change: &Change) {
        self.add_application(change, change.first_node, change.first);
        if let Some(commit) = self.commit_on(change.first_node, change.first.index) {
            self.suspect_step(commit.node, commit.event);
        }
    }

    fn add_commit(&mut self, commit: &Commit, name: &str) {
        let title = format!("{} commits {name}", commit.node);
        let detail = format!("The entry is from term {}.", commit.to.term);
        self.add(commit.event, title, detail);
        self.suspect_step(commit.node, commit.event);
    }

    fn add_installation(&mut self, node: NodeId, installed: Progress) {
        let title = format!("{node} installs its leader's snapshot");
        let detail = format!("It covers everything up to entry {}.", installed.index);
        self.add(installed.event, title, detail);
        self.suspect_step(node, installed.event);
    }

    /// Adds the step in which a server would have applied a change: that of its commit there.
    fn add_skip(&mut self, server: &Server, change: &Change) {
        let node = server.id;
        let start = self.start_of(node, self.step);
        let Some((start, state)) = start.and_then(|start| Some((start, start.state.as_ref()?)))
        else {
            return;
        };
        let commit = self.commit_on(node, change.first.index);
        let event = commit.map_or(0, |commit| commit.event);
        let detail = format!("It believes that it has applied {} entries.", state.applied);
        let title = format!("{node} skips {}", change.name());
        self.add(event.max(self.last_event_of(start)), title, detail);
    }

    /// Adds the step, after the event `since`, in which a server removes an entry from its log.
    fn add_removal(&mut self, node: NodeId, entry: Position, since: u64) {
        let later = self.milestones().iter().filter(|found| found.event > since);
        for found in later.filter(|found| found.is_on(node)) {
            if let Some(RaftEvent::LogTruncated { first, last, .. }) = found.raft()
                && (first.index..=last.index).contains(&entry.index)
            {
                let title = format!("{node} removes {}", entries(first.index, last.index));
                self.add(
                    found.event,
                    title,
                    "Its leader has other entries there.".into(),
                );
                return self.suspect_step(node, found.event);
            }
        }
    }

    /// Follows the election that lost an entry, and returns its winner. `origin` is the server and
    /// the event in which the entry took effect, in the term `taken_in`.
    fn follow_loss(
        &mut self,
        entry: Position,
        taken_in: Term,
        origin: (NodeId, u64),
    ) -> Option<NodeId> {
        let election = self.election_without(entry, taken_in)?;
        let (leader, (term, _)) = (election.node()?, election.election()?);
        let (origin_node, origin_event) = origin;

        let title = format!("{leader} wins term {term} without entry {}", entry.index);
        self.add(election.event, title, votes_text(election));
        self.follow_election(election, origin_event);
        self.add_obstacle(leader, origin_node, event_step(origin_event));
        Some(leader)
    }

    /// Adds an election, and suspects its votes. A voter that has restarted after the event `since`
    /// may have forgotten something, so that start is a suspect too.
    fn follow_election(&mut self, election: &'a Milestone, since: u64) {
        let (Some(leader), Some((term, voters))) = (election.node(), election.election()) else {
            return;
        };
        self.add(
            election.event,
            format!("{leader} wins term {term}"),
            votes_text(election),
        );

        let candidacy = self.votes(leader, term).next().unwrap_or(election);
        for voter in voters {
            self.suspect(*voter, candidacy.step()..=election.step());
        }
        for voter in voters {
            let start = self.start_of(*voter, election.step());
            let Some(start) = start.filter(|start| start.event > since) else {
                continue;
            };
            if self.disk_fault_before(start).is_some()
                || self.deviation_in(*voter, start.event).is_some()
            {
                self.follow_start(*voter, election.step());
            }
        }
        self.suspect(leader, candidacy.step()..=election.step());
    }

    /// Adds the latest start of a server up to `step`, and the fault that changed its disk before.
    fn follow_start(&mut self, node: NodeId, step: u64) {
        let Some(start) = self.start_of(node, step) else {
            return;
        };
        self.add_milestone(start);
        self.suspect_step(node, start.event);
        if let Some(fault) = self.disk_fault_before(start) {
            self.add_fault(fault);
        }
    }

    /// Adds the step in which the first server adopted the newest membership.
    fn add_membership_change(&mut self) {
        let index_of = |found: &Milestone| match found.raft() {
            Some(RaftEvent::MembershipAdopted { index, .. }) => Some(*index),
            _ => None,
        };
        let Some(newest) = self.milestones().iter().filter_map(index_of).max() else {
            return;
        };
        let mut all = self.milestones().iter();
        if let Some(first) = all.find(|found| index_of(found) == Some(newest))
            && let Some(node) = first.node()
        {
            self.add_milestone(first);
            self.suspect_step(node, first.event);
        }
    }

    /// Adds the fault that keeps a server from hearing `peer` at `step`, if there is one.
    fn add_obstacle(&mut self, node: NodeId, peer: NodeId, step: u64) {
        let (mut is_running, mut is_linked) = (false, false);
        let mut earlier = self.run.log.milestones.until(step).iter();
        let fault = earlier.rfind(|found| match &found.what.kind {
            SimEventKind::Started { .. } | SimEventKind::Resumed { .. } => {
                is_running |= found.is_on(node);
                false
            }
            SimEventKind::NetworkHealed { .. } => {
                is_linked = true;
                false
            }
            SimEventKind::NetworkMended { from, to } => {
                is_linked |= (*from, *to) == (peer, node);
                false
            }
            SimEventKind::NetworkCut { cuts } => !is_linked && cuts.contains(&(peer, node)),
            SimEventKind::Crashed { .. }
            | SimEventKind::Killed { .. }
            | SimEventKind::Stopped { .. }
            | SimEventKind::Paused => !is_running && found.is_on(node),
            _ => false,
        });
        if let Some(fault) = fault {
            self.add_fault(fault);
        }
    }

    /// Adds the latest change of a server's clock, on which its lease depends.
    fn add_clock_faults(&mut self, node: NodeId) {
        let fault = self.milestones().iter().rfind(|found| {
            let kind = &found.what.kind;
            found.is_on(node)
                && matches!(
                    kind,
                    SimEventKind::ClockSet { .. } | SimEventKind::ClockDrifts { .. }
                )
        });
        if let Some(fault) = fault {
            self.add_fault(fault);
        }
    }

    /// Finds the last fault that changed a server's files between this start and the one before.
    fn disk_fault_before(&self, start: &Milestone) -> Option<&'a Milestone> {
        let node = start.node()?;
        let earlier = self.run.log.milestones.until(start.step() - 1).iter().rev();
        let mut while_down = earlier.take_while(|found| !(found.is_on(node) && found.is_start()));
        while_down.find(|found| match &found.what.kind {
            SimEventKind::ClusterRecreated { except, .. } => except.contains(&node),
            SimEventKind::BitFlipped { .. }
            | SimEventKind::FileTorn { .. }
            | SimEventKind::FileRemoved { .. }
            | SimEventKind::DiskWiped { .. }
            | SimEventKind::DiskRestored { .. }
            | SimEventKind::ForeignSnapshotAdded { .. } => found.is_on(node),
            _ => false,
        })
    }

    /// Returns the latest start of a server up to `step`.
    pub(super) fn start_of(&self, node: NodeId, step: u64) -> Option<&'a Milestone> {
        let mut earlier = self.run.log.milestones.until(step).iter();
        earlier.rfind(|found| found.is_on(node) && found.is_start())
    }

    /// Finds the first election after the term `taken_in` whose winner lacks an entry.
    pub(super) fn election_without(
        &self,
        entry: Position,
        taken_in: Term,
    ) -> Option<&'a Milestone> {
        let later = self.elections().filter(|(_, term)| *term > taken_in);
        let mut later = later.map(|(election, _)| election);
        later.find(|election| election.state.as_ref().is_some_and(|log| log.lacks(entry)))
    }

    fn elections(&self) -> impl DoubleEndedIterator<Item = (&'a Milestone, Term)> + use<'a> {
        let all = self.milestones().iter();
        all.filter_map(|found| Some((found, found.election()?.0)))
    }

    /// Returns a server's votes in a term, also for itself.
    fn votes(&self, voter: NodeId, term: Term) -> impl Iterator<Item = &'a Milestone> + use<'a> {
        self.milestones()
            .iter()
            .filter(move |found| match found.raft() {
                Some(
                    RaftEvent::VoteGranted { term: voted_in, .. }
                    | RaftEvent::BecameCandidate { term: voted_in, .. },
                ) => found.is_on(voter) && *voted_in == term,
                _ => false,
            })
    }

    /// Finds the latest step in which a server's commit index passed `index`.
    fn commit_on(&self, node: NodeId, index: Index) -> Option<&'a Commit> {
        let mut commits = self.commits().iter();
        commits
            .rfind(|commit| commit.node == node && commit.from < index && index <= commit.to.index)
    }
}

fn votes_text(election: &Milestone) -> String {
    let voters = election.election().map_or(&[][..], |(_, voters)| voters);
    let mut voters = voters.to_vec();
    voters.sort_unstable();
    format!("It has the votes of {}.", list(voters))
}
