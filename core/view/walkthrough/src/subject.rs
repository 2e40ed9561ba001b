//! Says what a step is about, so that the drawing can show it. This file reads a generated step's
//! facts, `story.rs` reads a story's words, and `data.rs` adds what moves in either.
//! `round_trip.rs` adds the messages that have led to a request's step, and `snapshots.rs` the
//! snapshot.

mod data;
mod round_trip;
pub(crate) mod snapshots;
mod story;

pub(super) use data::Announced;
pub(super) use round_trip::Arrivals;
pub use story::Scene;

use super::fact::{
    Asked, CommitCause, Content, ElectionCause, Entries, Fact, Majorities, Message, Progress,
    StepDownCause,
};
use flotilla_frame::commands::Effect;
use flotilla_frame::explain::actions::place_and_marker;
use flotilla_frame::model::{
    KeyName, NeededEntry, RecoveryStage, StepMajority, StepSubject, TourSubject,
};
use flotilla_raft::{Event as RaftEvent, VoteRefusal};
use flotilla_replica::{ClientId, Event};
use flotilla_sim::{Place, SimEvent, SimEventKind};
use flotilla_types::{Index, NodeId, Term};

impl Fact {
    /// Returns the server that times out in this fact, and asks for pre-votes.
    pub(super) fn pre_candidate(&self) -> Option<NodeId> {
        match self {
            Fact::TimesOut {
                server,
                is_pre_vote: true,
                ..
            } => Some(*server),
            _ => None,
        }
    }

    /// Returns the server to which this fact refuses a pre-vote, and the reason.
    pub(super) fn refused_pre_vote(&self) -> Option<(NodeId, &VoteRefusal)> {
        let Fact::Happens(event) = self else {
            return None;
        };
        match &event.kind {
            SimEventKind::Replica(Event::Raft(RaftEvent::PreVoteRefused { candidate, why })) => {
                Some((*candidate, why))
            }
            _ => None,
        }
    }

    /// Returns the message that the fact names.
    pub(super) fn message(&self) -> Option<&Message> {
        match self {
            Fact::SendsMissing { message }
            | Fact::SendsSnapshot { message }
            | Fact::Carries(message)
            | Fact::Resends { message, .. }
            | Fact::Retries { message, .. }
            | Fact::Receives { message, .. }
            | Fact::IsInFlight(message) => Some(message),
            _ => None,
        }
    }
}

/// Collects what one step is about.
#[derive(Clone, Debug, Default)]
pub(crate) struct SubjectBuilder {
    pub view: StepSubject,
}

impl SubjectBuilder {
    pub(super) fn of<'a>(facts: impl IntoIterator<Item = &'a Fact>) -> SubjectBuilder {
        let mut subject = SubjectBuilder::default();
        for fact in facts {
            subject.add(fact);
        }
        subject
    }

    /// Adds another subject's messages, removed entries and snapshot, with its servers and clients.
    pub(super) fn add_data(&mut self, other: &SubjectBuilder) {
        for server in &other.view.servers {
            include(&mut self.view.servers, *server);
        }
        for client in &other.view.clients {
            include(&mut self.view.clients, *client);
        }
        self.view.messages.extend_from_slice(&other.view.messages);
        self.view.removed.extend_from_slice(&other.view.removed);
        self.view.snapshot = self
            .view
            .snapshot
            .take()
            .or_else(|| other.view.snapshot.clone());
    }

    /// Names the servers, clients and entries as a story marks them: `n1`, `c1`, `entry 4`.
    pub(super) fn marks(&self) -> Vec<String> {
        let servers = self.view.servers.iter().map(|id| format!("n{id}"));
        let clients = self.view.clients.iter().map(|id| format!("c{id}"));
        let entries = self
            .view
            .entries
            .iter()
            .map(|index| format!("entry {index}"));
        servers.chain(clients).chain(entries).collect()
    }

    fn add(&mut self, fact: &Fact) -> &mut SubjectBuilder {
        match fact {
            Fact::Rule(_)
            | Fact::IsScripted
            | Fact::HasNoLeader
            | Fact::AllAreDown
            | Fact::NoneCanWin(_)
            | Fact::NoneReachesMajority
            | Fact::TimersAreHeld
            | Fact::CheckHasFailed { .. }
            | Fact::Lasts(_)
            | Fact::LookAheadEnds(_)
            | Fact::IsNotResent { .. } => self,

            Fact::Happens(event) => self.event(event),
            Fact::Acts(action) => self.place(place_and_marker(action).0),
            Fact::IsUnchanged(address) => self.place((*address).into()),

            Fact::Is { server, .. }
            | Fact::BelongsTo { server, .. }
            | Fact::Crashes { server, .. }
            | Fact::AwaitsCommit { server, .. }
            | Fact::TransferTakes {
                follower: server, ..
            }
            | Fact::TimesOut { server, .. }
            | Fact::Campaigns { server, .. }
            | Fact::Compacts { server, .. }
            | Fact::ReadsCache { server, .. }
            | Fact::GivesUp { leader: server, .. }
            | Fact::ConfirmsRead { leader: server, .. }
            | Fact::Leads { leader: server, .. } => self.server(*server),
            Fact::StartsElection { server, why, .. } => match why {
                ElectionCause::AskedBy(leader) => self.server(*server).server(*leader),
                ElectionCause::PreVotes(_) => self.server(*server),
            },
            Fact::StepsDown { server, why, .. } => match why {
                StepDownCause::HigherTerm { from, .. } => self.server(*server).server(*from),
                StepDownCause::NoMajority { .. } | StepDownCause::Removed => self.server(*server),
            },
            Fact::Wins { server, votes, .. } => self.server(*server).servers(votes),
            Fact::Competes { server, rival } => self.server(*server).server(*rival),
            Fact::Follows { server, leader, .. } => self.server(*server).server(*leader),
            Fact::Votes {
                voter, candidate, ..
            }
            | Fact::CannotStoreVote { voter, candidate } => self.server(*voter).server(*candidate),
            Fact::CannotReach { from, to } => self.server(*from).servers(to),
            Fact::CheckFails { servers, .. }
            | Fact::HaveFault { servers, .. }
            | Fact::HaveLinkFault { servers, .. }
            | Fact::SameData { servers, .. }
            | Fact::CachesLag { servers, .. }
            | Fact::TooFewWork {
                working: servers, ..
            } => self.servers(servers),

            Fact::Restarts { server, last, .. } => self.server(*server).entry(*last),
            Fact::Recovers { server, stage, .. } => {
                self.view.recovery = Some(RecoveryStage {
                    server: server.0,
                    stage: *stage,
                });
                self.server(*server)
            }
            Fact::CommitsFirst {
                leader,
                index,
                count,
            } => self.server(*leader).servers(&count.stored).entry(*index),
            Fact::HasCaughtUp { server, applied } => self.server(*server).entry(*applied),
            Fact::Installs { follower, covers } => self.server(*follower).entry(*covers),
            Fact::Skips { server, index, .. } => self.server(*server).entry(*index),
            Fact::Misses {
                server,
                request,
                index,
                appliers,
            } => self
                .server(*server)
                .servers(appliers)
                .entry(*index)
                .keys_of(request),
            Fact::IsDurable(entry) => self.entry(entry.index),
            Fact::IsBehind {
                follower,
                leader,
                last,
                leader_last,
            } => self
                .server(*follower)
                .server(*leader)
                .entry(*last)
                .entry(*leader_last),
            Fact::GoesBack {
                follower,
                leader,
                next,
            } => self.server(*follower).server(*leader).entry(*next),
            Fact::Needs {
                follower,
                leader,
                index,
            } => self.server(*leader).need(NeededEntry {
                server: follower.0,
                index: index.0,
            }),
            Fact::LogDiffers {
                follower,
                leader,
                expected,
                ..
            } => self.server(*follower).server(*leader).entry(expected.index),
            Fact::Accepts {
                follower, entries, ..
            }
            | Fact::HasAlready { follower, entries }
            | Fact::Truncates {
                follower, entries, ..
            } => self.server(*follower).entries(*entries),

            Fact::SendsMissing { message }
            | Fact::SendsSnapshot { message }
            | Fact::Carries(message)
            | Fact::Resends { message, .. }
            | Fact::Receives { message, .. }
            | Fact::IsInFlight(message) => self.message(message),

            Fact::Sends(request)
            | Fact::Blocks(request)
            | Fact::LosesConnection(request)
            | Fact::GetsAnswer { request, .. } => self.client(request.client).keys_of(request),
            Fact::Tries { client, server }
            | Fact::IsConnected { client, server }
            | Fact::WasRedirected {
                client, by: server, ..
            } => self.client(*client).server(*server),
            Fact::AnswersLocally {
                client,
                server,
                index,
            } => self.client(*client).server(*server).entry(*index),
            Fact::GetsSession { client, via } => self.client(*client).servers(via.as_slice()),
            Fact::IsQueued { client, .. }
            | Fact::SeeksServer { client, .. }
            | Fact::IsAborted { client, .. }
            | Fact::IsNotRetried(client) => self.client(*client),
            Fact::HasFate(fate) => {
                if let Effect::Applied(index) = fate.effect {
                    self.entry(index);
                }
                self.client(fate.request.client).keys_of(&fate.request)
            }
            Fact::WasRepeated(repetition) => {
                for index in &repetition.entries {
                    self.entry(*index);
                }
                self.keys_of(&repetition.request)
            }
            Fact::MissesMessages { client, first, .. } => {
                let index = first.as_ref().map_or(Index::ZERO, |first| first.index);
                self.client(*client).entry(index)
            }
            Fact::Retries {
                request, message, ..
            } => self.message(message).keys_of(request),
            Fact::IsOpen { request, progress } => {
                self.client(request.client).command_of(request);
                match progress {
                    Progress::Logged { entry, .. } | Progress::Committed(entry) => {
                        self.entry(entry.index)
                    }
                    Progress::Unanswered | Progress::Blocked => self,
                }
            }

            Fact::Commits {
                leader,
                request,
                entry,
                why,
            } => {
                self.server(*leader).entry(entry.index).keys_of(request);
                match why {
                    CommitCause::Counted(count) => self.servers(&count.stored),
                    CommitCause::LaterEntry(later) => self.entry(*later),
                }
            }
            Fact::Appends {
                leader,
                request,
                entry,
                ..
            }
            | Fact::CommitsWithout {
                leader,
                request,
                entry,
                ..
            } => self.server(*leader).entry(entry.index).keys_of(request),
            Fact::Deduplicates {
                leader,
                request,
                index,
            } => self.server(*leader).entry(*index).keys_of(request),
            Fact::WasApplied { request, entries } => {
                for index in entries {
                    self.entry(*index);
                }
                self.keys_of(request)
            }
            Fact::CachesHave {
                request,
                index,
                servers,
                ..
            } => self.servers(servers).entry(*index).keys_of(request),

            Fact::RemovesKeys {
                server,
                index,
                keys,
                ..
            } => self.server(*server).entry(*index).keys(keys),
            Fact::WillExpire { key, .. } => self.key(key),
            Fact::WrongData {
                server, other, key, ..
            } => self.server(*server).server(*other).key(key),
            Fact::Answers(answer) => {
                let write = &answer.write;
                if let Some(majorities) = &answer.majorities {
                    self.add_majorities(majorities, write.leader);
                }
                self.servers(&write.holders).key(&write.key);
                self.servers(&Vec::from_iter(
                    write.skipped_by.iter().map(|wrong| wrong.server),
                ));
                match answer.question {
                    // A snapshot has replaced the write's entry.
                    TourSubject::CatchUpBySnapshot | TourSubject::ForeignSnapshot => self,
                    _ => self.entry(write.index),
                }
            }
        }
    }

    fn add_majorities(&mut self, majorities: &Majorities, leader: NodeId) {
        let majority = |servers: &[NodeId], term: Term, verb: &str, object: String| StepMajority {
            servers: servers.iter().map(|server| server.0).collect(),
            term: term.0,
            lines: (verb.into(), object),
        };
        let Majorities {
            stored,
            stored_in,
            voters,
            elected_in,
        } = majorities;
        self.servers(stored).view.majorities = vec![
            majority(stored, *stored_in, "stored", "your write".into()),
            majority(voters, *elected_in, "elected", leader.to_string()),
        ];
    }

    fn event(&mut self, event: &SimEvent) -> &mut SubjectBuilder {
        self.place(event.place);
        match &event.kind {
            SimEventKind::Replica(Event::SnapshotTaken { covers, .. }) => self.entry(covers.index),
            SimEventKind::Replica(Event::Raft(raft)) => match raft {
                RaftEvent::MembershipCommitted {
                    index, membership, ..
                } => self.servers(&membership.members()).entry(*index),
                RaftEvent::IncarnationHeard { from: address, .. }
                | RaftEvent::VoteRestored { address, .. } => self.server(address.node),
                _ => self,
            },
            _ => self,
        }
    }

    fn message(&mut self, message: &Message) -> &mut SubjectBuilder {
        self.place(message.from.into()).place(message.to.into());
        match message.content {
            Content::Entries(entries) => self.entries(entries),
            _ => self,
        }
    }

    fn place(&mut self, place: Place) -> &mut SubjectBuilder {
        match place {
            Place::Node(server) => self.server(server),
            Place::Client(client) => self.client(client),
            Place::World | Place::Model => self,
        }
    }

    fn server(&mut self, server: NodeId) -> &mut SubjectBuilder {
        include(&mut self.view.servers, server.0);
        self
    }

    fn servers(&mut self, servers: &[NodeId]) -> &mut SubjectBuilder {
        servers.iter().fold(self, |subject, id| subject.server(*id))
    }

    fn client(&mut self, client: ClientId) -> &mut SubjectBuilder {
        include(&mut self.view.clients, client.0);
        self
    }

    fn entry(&mut self, index: Index) -> &mut SubjectBuilder {
        if index > Index::ZERO {
            include(&mut self.view.entries, index.0);
        }
        self
    }

    /// Adds both ends of a range, which are the entries that a text names.
    fn entries(&mut self, entries: Entries) -> &mut SubjectBuilder {
        self.entry(entries.first).entry(entries.last)
    }

    fn need(&mut self, needed: NeededEntry) -> &mut SubjectBuilder {
        self.server(NodeId(needed.server))
            .entry(Index(needed.index));
        include(&mut self.view.needed, needed);
        self
    }

    fn key(&mut self, key: &KeyName) -> &mut SubjectBuilder {
        include(&mut self.view.keys, key.clone());
        self
    }

    fn keys(&mut self, keys: &[KeyName]) -> &mut SubjectBuilder {
        keys.iter().fold(self, SubjectBuilder::key)
    }

    fn keys_of(&mut self, request: &Asked) -> &mut SubjectBuilder {
        self.command_of(request).keys(&request.keys)
    }

    fn command_of(&mut self, request: &Asked) -> &mut SubjectBuilder {
        include(&mut self.view.commands, request.command.clone());
        self
    }
}

fn include<T: PartialEq>(items: &mut Vec<T>, item: T) {
    if !items.contains(&item) {
        items.push(item);
    }
}
