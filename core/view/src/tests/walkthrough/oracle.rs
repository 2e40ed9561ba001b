//! Checks the claims of a walkthrough against a second run of its scenario.
//!
//! The oracle reads only the simulator's state, messages and events, and shares no code with the
//! narrator. [`is_true`] has an arm for every kind of fact.

mod answers;
mod fates;
mod faults;
pub(super) mod picture;
mod scene;

use flotilla_cache::{Execution, RemovalReason};
use flotilla_check::Checker;
use flotilla_raft::{AppendRefusal, CampaignReason, Event as RaftEvent, FollowReason, Role};
use flotilla_replica::{Event, Outcome, RequestBody};
use flotilla_sim::{
    Address, Cause, ClientEvent, DiskPart, MessageKind, Observer, Payload, Place, Scenario,
    ServerChoice, SimEventKind, Traffic, World,
};
use flotilla_storage::cases::Outcome as DiskOutcome;
use flotilla_types::{Duration, Index, Instant, NodeId, Position};
use flotilla_walkthrough::fact::*;
use scene::{Past, Scene, contents, value};
use std::sync::Arc;

/// Returns a line for each false claim, and for each turning point or failed check that is left
/// out.
pub(super) fn errors(scenario: Arc<Scenario>, claims: &[Claim], span: [Instant; 2]) -> Vec<String> {
    let [first, last] = span;
    let mut world = World::new(scenario);
    let mut checker = Checker::default();
    let mut past = Past::default();
    let mut errors = Vec::new();
    let mut checked = 0;

    let end = claims.iter().map(|claim| claim.time).max();
    while let Some(now) = world.next_time().filter(|time| Some(*time) <= end) {
        let due = Vec::from_iter(claims.iter().filter(|claim| claim.time == now));
        let before = (!due.is_empty()).then(|| world.clone());
        let step = world.step().expect("it is due");
        checker.observe(&world, &step);
        past.observe(&world, &step);

        if let Some(before) = &before {
            let scene = Scene {
                before,
                world: &world,
                step: &step,
                past: &past,
                checker: &checker,
            };
            for claim in &due {
                checked += 1;
                if is_true(&claim.fact, &scene) != Some(true) {
                    errors.push(format!("false at {now}: {:?}", claim.fact));
                }
            }
        }

        if !(first..=last).contains(&now) {
            continue;
        }
        let is_told = |wanted: fn(&Fact) -> bool| due.iter().any(|claim| wanted(&claim.fact));
        for event in &step.events {
            // A server that stops in this step keeps none of its changes.
            if matches!(event.place, Place::Node(id) if world.node(id).replica().is_none()) {
                continue;
            }
            let SimEventKind::Replica(Event::Raft(event)) = &event.kind else {
                continue;
            };
            let is_told = match event {
                RaftEvent::BecameLeader { .. } => {
                    is_told(|fact| matches!(fact, Fact::Wins { .. } | Fact::Happens(_)))
                }
                RaftEvent::LogTruncated { .. } => {
                    is_told(|fact| matches!(fact, Fact::Truncates { .. }))
                }
                RaftEvent::SnapshotInstalled { .. } => {
                    is_told(|fact| matches!(fact, Fact::Installs { .. }))
                }
                _ => true,
            };
            if !is_told {
                errors.push(format!("left out at {now}: {event:?}"));
            }
        }
    }

    for violation in checker
        .violations()
        .iter()
        .filter(|failed| failed.time <= last)
    {
        let names_it = |claim: &Claim| matches!(claim.fact, Fact::CheckHasFailed { check, .. } if check == violation.check);
        if !claims.iter().any(names_it) {
            errors.push(format!("the ending leaves out {violation:?}"));
        }
    }
    assert_eq!(checked, claims.len(), "every claim has the time of a step");
    errors
}

/// Checks one fact. Returns `None` if it names something that doesn't exist.
fn is_true(fact: &Fact, scene: &Scene) -> Option<bool> {
    let world = scene.world;
    Some(match fact {
        Fact::Rule(sentence) => !sentence.contains(|letter: char| letter.is_ascii_digit()),
        Fact::Happens(event) => scene.step.events.contains(event),
        Fact::Acts(action) => scene.step.cause == Cause::Action(action.clone()),
        Fact::IsScripted => matches!(scene.step.cause, Cause::Action(_)),
        Fact::CheckFails {
            check,
            servers,
            seen,
        } => scene.checker.violations().iter().any(|failed| {
            failed.time == world.now()
                && failed.check == *check
                && failed.nodes == *servers
                && failed.seen == *seen
        }),

        Fact::Is { server, state } => has_state(scene, *server, *state)?,
        Fact::BelongsTo { server, cluster } => {
            world.node(*server).last_start()?.identity.cluster == *cluster
        }
        Fact::CannotReach { from, to } => to.iter().all(|to| scene.is_blocked(*from, *to)),
        Fact::Crashes {
            server,
            was_leader,
            unstored,
        } => {
            let former = scene
                .before
                .node(*server)
                .replica()
                .map(|replica| replica.raft());
            let pending = former.map(|raft| (raft.durable_last().next(), raft.log().last().index));
            world.node(*server).replica().is_none()
                && *was_leader == former.is_some_and(|raft| matches!(raft.role(), Role::Leader(_)))
                && unstored.map(|entries| (entries.first, entries.last))
                    == pending.filter(|(first, last)| first <= last)
        }
        Fact::Restarts { server, term, last } => {
            let raft = scene.raft(*server)?;
            scene.has_started(*server)
                && raft.term() == *term
                && raft.log().last().index == *last
                && matches!(raft.role(), Role::Follower(_))
        }
        Fact::AwaitsCommit { server, entries } => {
            let raft = scene.raft(*server)?;
            raft.log().last().index == entries.last
                && raft.log().get(entries.first).is_some()
                && raft.commit() < entries.first
                && scene.replica(*server)?.applied().index < entries.first
        }
        Fact::Recovers { server, stage, .. } => {
            let start = world.node(*server).last_start()?;
            let findings = world.node(*server).recovery().iter();
            let gravest = findings.map(|finding| finding.case().outcome()).max();
            let is_unusual = gravest > Some(DiskOutcome::Used)
                || start.error.is_some()
                || start.trusted.is_some();
            start.at == world.now() && is_unusual && *stage < 3
        }

        Fact::TimesOut {
            server,
            silence,
            cause,
            is_pre_vote,
        } => {
            cause
                .as_ref()
                .is_none_or(|cause| is_true(cause, scene) == Some(true))
                && scene.raft_events(*server).any(|event| {
                    let (why, asks_first) = match event {
                        RaftEvent::BecamePreCandidate { why, .. } => (why, true),
                        RaftEvent::BecameCandidate { why, .. } => (why, false),
                        _ => return false,
                    };
                    let has_reason = match why {
                        CampaignReason::NoLeader { waited } => *silence == Some(*waited),
                        other => {
                            silence.is_none() && matches!(other, CampaignReason::NoMajority { .. })
                        }
                    };
                    has_reason && asks_first == *is_pre_vote
                })
        }
        Fact::Campaigns {
            server,
            term,
            is_pre_vote,
        } => {
            let raft = scene.raft(*server)?;
            let has_role = match raft.role() {
                Role::PreCandidate(_) => *is_pre_vote,
                Role::Candidate(_) => !is_pre_vote && raft.vote() == Some(*server),
                Role::Follower(_) | Role::Leader(_) => false,
            };
            has_role && raft.term() == *term
        }
        Fact::StartsElection { server, term, why } => {
            let raft = scene.raft(*server)?;
            let has_cause = match why {
                ElectionCause::AskedBy(leader) => scene.sender()? == Address::Node(*leader),
                ElectionCause::PreVotes(votes) => votes
                    .iter()
                    .all(|voter| scene.past.has_vote_of(*server, *voter)),
            };
            has_cause
                && raft.term() == *term
                && scene.former(*server)?.term() < *term
                && raft.vote() == Some(*server)
        }
        Fact::Competes { server, rival } => {
            let other = scene.raft(*rival)?;
            server != rival
                && matches!(other.role(), Role::Candidate(_))
                && other.term() == scene.raft(*server)?.term()
        }
        Fact::Votes {
            voter,
            candidate,
            term,
        } => {
            let raft = scene.raft(*voter)?;
            raft.vote() == Some(*candidate)
                && raft.term() == *term
                && scene.sender()? == Address::Node(*candidate)
                && !world.node(*voter).device().hangs_in(DiskPart::Log)
        }
        Fact::CannotStoreVote { voter, candidate } => {
            scene.raft(*voter)?.vote() == Some(*candidate)
                && world.node(*voter).device().hangs_in(DiskPart::Log)
        }
        Fact::Wins {
            server,
            term,
            votes,
            is_majority,
        } => {
            let has_voted = |voter: &NodeId| scene.past.has_vote_of(*server, *voter);
            scene.leads(*server)
                && !matches!(scene.former(*server)?.role(), Role::Leader(_))
                && scene.raft(*server)?.term() == *term
                && votes.iter().all(has_voted)
                && scene.is_majority(*server, votes)? == *is_majority
        }
        Fact::CommitsFirst {
            leader,
            index,
            count,
        } => {
            let raft = scene.raft(*leader)?;
            scene.commits(*leader, *index)?
                && raft.log().term_at(*index) == Some(raft.term())
                && raft.log().term_at(index.prev()?) != Some(raft.term())
                && is_counted(scene, *leader, *index, count)?
        }
        Fact::GivesUp {
            leader,
            work,
            waited,
        } => scene.replica_events(*leader).any(|event| {
            *event
                == Event::MakesWay {
                    work: *work,
                    waited: *waited,
                }
        }),
        Fact::StepsDown { server, term, why } => {
            let former = scene.former(*server)?;
            let has_cause = match *why {
                StepDownCause::HigherTerm { from, term } => {
                    scene.sender()? == Address::Node(from)
                        && scene.handled_term()? == term
                        && scene.raft(*server)?.term() == term
                }
                StepDownCause::NoMajority { waited } => scene.raft_events(*server).any(|event| {
                    matches!(event, RaftEvent::BecameFollower {
                        why: FollowReason::QuorumLost { waited: own, .. }, ..
                    } if *own == waited)
                }),
                StepDownCause::Removed => !scene.raft(*server)?.membership().is_voter(*server),
            };
            has_cause
                && matches!(former.role(), Role::Leader(_))
                && former.term() == *term
                && !scene.leads(*server)
        }
        Fact::Follows {
            server,
            leader,
            term,
        } => {
            let raft = scene.raft(*server)?;
            let has_won = |event: &RaftEvent| matches!(event, RaftEvent::BecameLeader { term: won, .. } if won == term);
            raft.leader() == Some(*leader)
                && scene.past.raft_events(*leader).any(has_won)
                && !matches!(scene.former(*server)?.role(), Role::Follower(_))
        }

        Fact::IsBehind {
            follower,
            leader,
            last,
            leader_last,
        } => {
            let rejects = |event: &RaftEvent| {
                matches!(event, RaftEvent::AppendRejected {
                    leader: sender, why: AppendRefusal::Missing { .. }
                } if sender == leader)
            };
            scene.raft_events(*follower).any(rejects)
                && scene.raft(*follower)?.log().last().index == *last
                && scene.raft(*leader)?.log().last().index == *leader_last
                && last < leader_last
        }
        Fact::LogDiffers {
            follower,
            leader,
            expected,
            held,
        } => {
            scene.sender()? == Address::Node(*leader)
                && scene.handled_append()?.previous == *expected
                && scene.raft(*follower)?.log().term_at(expected.index) == Some(*held)
        }
        Fact::GoesBack {
            leader,
            follower,
            next,
        } => {
            let probes = |event: &RaftEvent| matches!(event, RaftEvent::FollowerProbed { next: own, .. } if own == next);
            scene.sender()? == Address::Node(*follower)
                && scene.raft_events(*leader).any(probes)
                && scene.raft(*leader)?.log().first() <= *next
        }
        Fact::SendsMissing { message } => {
            let append = scene::append(&scene.past.message(message)?.payload)?;
            let log = scene.raft(scene::server(message.to)?)?.log();
            let last = append.entries.last()?.position;
            scene.is_sent_now(message)?
                && scene.can_arrive(message)?
                && log.term_at(append.previous.index) == Some(append.previous.term)
                && log.term_at(last.index) != Some(last.term)
        }
        Fact::Accepts {
            follower,
            leader,
            entries,
        } => {
            let sent = &scene.handled_append()?.entries;
            let log = scene.raft(*follower)?.log();
            let is_accepted = |index| {
                let is_held = |own: Position| log.term_at(own.index) == Some(own.term);
                let mut positions = sent.iter().map(|entry| entry.position);
                positions.any(|position| position.index == index && is_held(position))
            };
            scene.sender()? == Address::Node(*leader)
                && is_accepted(entries.first)
                && is_accepted(entries.last)
        }
        Fact::Truncates {
            follower,
            entries,
            held,
            replaced_by,
        } => {
            let former = scene.former(*follower)?.log();
            former.term_at(entries.first) == Some(*held)
                && former.last().index == entries.last
                && scene.raft(*follower)?.log().term_at(entries.first) == Some(*replaced_by)
        }
        Fact::SendsSnapshot { message } => {
            matches!(message.content, Content::Snapshot { offset: 0, .. })
                && scene.is_sent_now(message)?
                && scene.can_arrive(message)?
        }
        Fact::TransferTakes { follower, took } => {
            let end = world.now() + *took;
            let installed = |time| {
                scene
                    .run_until(time)
                    .0
                    .node(*follower)
                    .snapshots_installed()
            };
            installed(Instant(end.0 - 1)) < installed(end)
        }
        Fact::Needs {
            follower,
            leader,
            index,
        } => {
            let node = world.node(*follower);
            let last = match node.replica() {
                Some(replica) => replica.raft().log().last(),
                None => node.device().stored()?.last(),
            };
            last.index.next() == *index && scene.raft(*leader)?.log().first() > *index
        }
        Fact::Installs { follower, covers } => {
            scene.raft(*follower)?.log().base().index == *covers
                && world.node(*follower).snapshots_installed()
                    > scene.before.node(*follower).snapshots_installed()
        }
        Fact::Compacts { server, first } => {
            scene.raft(*server)?.log().first() == *first
                && scene.former(*server)?.log().first() < *first
        }
        Fact::HasCaughtUp { server, applied } => {
            let lag = scene
                .running()
                .map(|replica| replica.raft().commit().since(*applied));
            // Clients may have committed a few entries while the last round was on its way.
            scene.replica(*server)?.applied().index == *applied && lag.max()? <= 32
        }

        Fact::Sends(request) => scene.past.sent_at(request) == Some(world.now()),
        Fact::Tries { client, server } => scene
            .sent()
            .any(|sent| sent.from == Address::Client(*client) && sent.to == Address::Node(*server)),
        Fact::IsConnected { client, server } => world.server_of(*client) == Some(*server),
        Fact::SeeksServer {
            client,
            asks_sentinel,
        } => {
            let is_leader = world.server_choice(*client)? == ServerChoice::Leader;
            world.connection(*client, 1).is_none() && is_leader == *asks_sentinel
        }
        Fact::IsQueued { client, is_paused } => {
            let client = scene.client(*client);
            client.queued() > 0 && client.paused_until().is_some() == *is_paused
        }
        Fact::GetsSession { client, via } => {
            let opens = |event: &ClientEvent| matches!(event, ClientEvent::SessionOpened(_));
            scene.client_events(*client).any(opens)
                && via.is_none_or(|server| world.server_of(*client) == Some(server))
        }
        Fact::Retries {
            request,
            message,
            via,
            is_for_session,
            why,
        } => {
            let Payload::Request(sent) = &scene.past.message(message)?.payload else {
                return None;
            };
            let has_reason = |reason| {
                let mut events = scene.past.client_events(request.client);
                events.any(
                    |event| matches!(event, ClientEvent::Retried { why, .. } if *why == reason),
                )
            };
            let has_content = match &sent.body {
                RequestBody::Command(flotilla_cache::Command::OpenSession) => *is_for_session,
                RequestBody::Command(command) => scene::carries(command, request),
                RequestBody::Read { .. } => !is_for_session,
            };
            has_content
                && scene.is_sent_now(message)?
                && scene.past.attempts(request.client, sent.id).count() > 1
                && why.is_none_or(has_reason)
                && via.is_none_or(|server| world.server_of(request.client) == Some(server))
        }
        Fact::WasRedirected {
            client,
            by,
            leader,
            obstacle,
        } => {
            let Payload::Response(response) = &scene.handled()?.payload else {
                return None;
            };
            let client = *client;
            let was_reported = |why| {
                let mut events = scene.past.replica_events(*by);
                events.any(|event| *event == Event::ReadDeclined { client, why })
            };
            scene.sender()? == Address::Node(*by)
                && response.client == client
                && response.outcome
                    == Outcome::NotLeader {
                        leader: Some(*leader),
                    }
                && obstacle.is_none_or(was_reported)
        }
        Fact::Blocks(request) => world.connection(request.client, 1)?.is_blocked,
        Fact::GetsAnswer {
            request,
            reply,
            took,
        } => scene.is_answered(request, reply, *took),
        Fact::AnswersLocally {
            client,
            server,
            index,
        } => {
            let is_answer = |event: &ClientEvent| matches!(event, ClientEvent::Answered(_));
            let is_response =
                |sent: &flotilla_sim::InFlight| matches!(sent.payload, Payload::Response(_));
            world.server_of(*client) == Some(*server)
                && !scene.leads(*server)
                && scene.past.has_applied(*server, *index)
                && scene.client_events(*client).any(is_answer)
                && !scene.handled().is_some_and(is_response)
        }
        Fact::LosesConnection(request) => scene.step.traffic().any(|event| {
            event.client == request.client && matches!(event.traffic, Traffic::Closed(_))
        }),
        Fact::IsOpen { request, progress } => is_open(scene, request, progress)?,

        Fact::Appends {
            leader,
            request,
            entry,
            is_repeated,
        } => {
            scene.leads(*leader)
                && scene.former(*leader)?.log().last().index < entry.index
                && scene.holds(*leader, *entry)
                && scene.past.is_entry_of(*entry, request)
                && (scene.past.copies(*entry, request).count() > 1) == *is_repeated
        }
        Fact::Commits {
            leader,
            request,
            entry,
            why,
        } => {
            let raft = scene.raft(*leader)?;
            let has_cause = match why {
                CommitCause::Counted(count) => is_counted(scene, *leader, entry.index, count)?,
                CommitCause::LaterEntry(later) => {
                    entry.term < raft.term()
                        && raft.log().term_at(*later) == Some(raft.term())
                        && scene.commits(*leader, *later)?
                }
            };
            has_cause
                && scene.commits(*leader, entry.index)?
                && scene.holds(*leader, *entry)
                && scene.past.is_entry_of(*entry, request)
        }
        Fact::CommitsWithout {
            leader,
            request,
            entry,
            was_confirmed,
        } => {
            let raft = scene.raft(*leader)?;
            let is_committed =
                |copy: Position| scene.holds(*leader, copy) && copy.index <= raft.commit();
            scene.past.is_entry_of(*entry, request)
                && raft.log().term_at(raft.commit()) == Some(raft.term())
                && !scene.past.copies(*entry, request).any(is_committed)
                && scene.past.is_confirmed(*entry, request) == *was_confirmed
        }
        Fact::Deduplicates {
            leader,
            request,
            index,
        } => {
            let term = scene.raft(*leader)?.log().term_at(*index)?;
            let skips = |event: &Event| {
                matches!(event, Event::Applied { index: own, taken, .. }
                    if own == index && *taken != Execution::Done)
            };
            let entry = Position::new(term, *index);
            scene.replica_events(*leader).any(skips)
                && scene.past.is_entry_of(entry, request)
                && scene.past.copies(entry, request).count() > 1
        }
        Fact::WasApplied { request, entries } => {
            scene.past.executions(*entries.first()?, request)? == *entries
        }
        Fact::IsDurable(entry) => {
            let has_it = |node: &&flotilla_sim::Node| {
                node.device().stored().is_some_and(|stored| {
                    stored.entries.contains(entry) || stored.snapshot >= Some(*entry)
                })
            };
            let holders = Vec::from_iter(world.nodes().iter().filter(has_it).map(|node| node.id()));
            let judge = scene
                .running()
                .max_by_key(|replica| replica.raft().commit())?;
            scene.is_majority(judge.id(), &holders)?
        }
        Fact::CachesHave {
            request,
            index,
            servers,
            members,
        } => {
            // A cache has the write if each key that the entry wrote holds that value or a newer
            // one.
            let has_it = |server: NodeId| {
                let own = scene.replica(server).expect("it runs");
                let shows = |key| {
                    let written = scene
                        .running()
                        .find_map(|other| value(other, key).filter(|held| held.version == index.0));
                    written.is_none_or(|written| match value(own, key) {
                        Some(held) => held == written || held.version > index.0,
                        None => {
                            own.applied().index > *index && scene.past.has_applied(server, *index)
                        }
                    })
                };
                request.keys.iter().all(shows) && scene.past.has_applied(server, *index)
            };
            servers.iter().all(|server| has_it(*server))
                && scene.raft(world.leader()?)?.membership().members().len() == *members
        }
        Fact::Skips {
            server,
            index,
            claims,
        } => {
            scene.replica(*server)?.applied().index == *claims
                && claims >= index
                && !scene.past.has_applied(*server, *index)
        }
        Fact::Misses {
            server,
            index,
            appliers,
            ..
        } => {
            let has_applied = |id: &NodeId| {
                scene
                    .replica(*id)
                    .is_some_and(|replica| replica.applied().index >= *index)
            };
            !has_applied(server) && appliers.iter().all(has_applied)
        }
        Fact::ConfirmsRead { leader, asked_by } => {
            let is_read = match &scene.handled()?.payload {
                Payload::Request(request) => matches!(request.body, RequestBody::Read { .. }),
                other => other.kind() == MessageKind::ReadIndex,
            };
            let mut appends = scene.sent().filter_map(|sent| scene::append(&sent.payload));
            is_read
                && scene::server(scene.sender()?) == *asked_by
                && scene.leads(*leader)
                && appends.any(|append| append.entries.is_empty())
        }
        Fact::ReadsCache {
            server,
            applied,
            basis,
        } => {
            let is_stale = scene
                .replica_events(*server)
                .find_map(|event| match event {
                    Event::ReadServed { staleness, .. } => Some(staleness.is_some()),
                    _ => None,
                })?;
            let mut events = scene.raft_events(*server);
            let has_basis = match basis {
                None => true,
                Some(ReadBasis::Stale) => is_stale,
                Some(ReadBasis::Lease) => {
                    events.any(|event| matches!(event, RaftEvent::LeaseRead { .. }))
                }
                Some(ReadBasis::Majority) => {
                    events.any(|event| matches!(event, RaftEvent::ReadsConfirmed { .. }))
                }
                Some(ReadBasis::ReadIndex) => !is_stale && !scene.leads(*server),
            };
            has_basis && scene.replica(*server)?.applied().index == *applied
        }

        Fact::Carries(message) => scene.past.message(message).is_some(),
        Fact::Resends { message, original } => {
            scene.is_sent_now(message)? && scene.past.has_same_content(message.id, *original)
        }
        Fact::IsNotResent {
            message,
            since,
            within,
        } => {
            let (_, future) = scene.run_until(*since + *within);
            let later = future.sent_between(*since, *since + *within);
            scene.past.message(message).is_some()
                && !later
                    .into_iter()
                    .any(|id| future.has_same_content(id, message.id))
        }
        Fact::Receives {
            message,
            which,
            is_ignored,
        } => {
            let handled = scene.handled()?;
            let has_origin = match which {
                Delivery::Delayed => scene.past.was_delayed(message.id),
                Delivery::Copy => handled.copy_of.is_some(),
                Delivery::Original | Delivery::Resent => true,
            };
            has_origin
                && scene.past.message(message)?.id == handled.id
                && (!is_ignored || scene.is_unchanged(scene::server(message.to)?)?)
        }
        Fact::HasAlready { follower, entries } => {
            let sent = &scene.handled_append()?.entries;
            let log = scene.former(*follower)?.log();
            sent.first()?.position.index == entries.first
                && sent.last()?.position.index == entries.last
                && sent.iter().all(|entry| {
                    let Position { term, index } = entry.position;
                    log.term_at(index) == Some(term) || index < log.base().index
                })
                && scene.is_unchanged(*follower)?
        }
        Fact::IsUnchanged(Address::Node(server)) => scene.is_unchanged(*server)?,
        Fact::IsUnchanged(Address::Client(client)) => {
            let answers = |world: &World| world.clients()[client.0 as usize - 1].answers();
            answers(world) == answers(scene.before)
        }
        Fact::IsUnchanged(Address::Model) => false,
        Fact::IsInFlight(message) => {
            scene.past.message(message).is_some() && world.network().get(message.id).is_some()
        }

        Fact::RemovesKeys {
            server,
            index,
            keys,
            count,
            why,
            limit,
        } => {
            let replica = scene.replica(*server)?;
            let removed = scene
                .replica_events(*server)
                .find_map(|event| match event {
                    Event::KeysRemoved {
                        index: own,
                        removed,
                    } if own == index => Some(removed),
                    _ => None,
                })?;
            let removed = Vec::from_iter(removed.iter().filter(|removal| removal.why == *why));
            let is_gone = |key: &flotilla_frame::model::KeyName| {
                // A later entry of the same moment, or this one, may write the key again.
                removed
                    .iter()
                    .any(|removal| removal.key == key.name.as_bytes())
                    && value(replica, key).is_none_or(|held| held.version >= index.0)
            };
            // The runs of these tests set `maxmemory` only below the capacity.
            let tighter = match replica.cache().settings().config.maxmemory {
                0 => ("capacity_bytes", replica.cache().capacity()),
                bytes => ("maxmemory", bytes),
            };
            let is_full = !matches!(why, RemovalReason::Evicted(_)) || tighter == *limit;
            keys.iter().all(is_gone) && removed.len() == *count && is_full
        }
        Fact::WillExpire { server, key, left } => {
            let replica = scene.replica(*server)?;
            let expires = replica.cache().get(key.name.as_bytes())?.expires?;
            let now = replica.log_time(world.node(*server).clock().at(world.now()));
            expires.0.saturating_sub(now.0) == left.0
        }

        Fact::HasFate(fate) => fates::has_fate(fate, scene)?,
        Fact::WasRepeated(repetition) => fates::was_repeated(repetition, scene)?,
        Fact::IsAborted { client, why } => fates::is_aborted(*client, why, scene)?,
        Fact::IsNotRetried(client) => fates::is_under_watch(*client, scene)?,
        Fact::MissesMessages {
            client,
            count,
            first,
            is_subscribed,
        } => fates::misses(*client, (*count, first.as_ref()), *is_subscribed, scene)?,

        Fact::Leads {
            leader,
            has_majority,
        } => {
            let term = scene.raft(*leader)?.term();
            let supporters = scene.working().into_iter().filter(|id| {
                let raft = scene.raft(*id).expect("it works");
                scene.are_linked(*leader, *id) && raft.term() <= term && !raft.is_vote_on_hold()
            });
            let supporters = Vec::from_iter(supporters);
            let can_commit =
                !scene.is_paused(*leader) && scene.is_majority(*leader, &supporters)?;
            scene.leads(*leader) && can_commit == *has_majority
        }
        Fact::Answers(answer) => answers::is_true(answer, scene)?,
        Fact::HasNoLeader => !scene.running().any(|replica| scene.leads(replica.id())),
        Fact::AllAreDown => scene.running().next().is_none(),
        Fact::HaveFault { servers, fault } => servers
            .iter()
            .all(|server| faults::is_on_server(scene, *server, *fault)),
        Fact::HaveLinkFault {
            servers,
            leader,
            fault,
        } => servers.iter().all(|server| {
            faults::is_on_link(world, *leader, *server, *fault)
                || faults::is_on_link(world, *server, *leader, *fault)
        }),
        Fact::TooFewWork {
            working,
            voters,
            missing,
        } => {
            let all_working = scene.working();
            let is_as_told = |members: &flotilla_raft::Membership| {
                let at_work = members.voters.iter().filter(|id| all_working.contains(id));
                members.voters.len() == *voters && at_work.eq(working)
            };
            scene
                .running()
                .any(|replica| is_as_told(replica.raft().membership()))
                && working.len() + missing == voters / 2 + 1
        }
        Fact::NoneCanWin(told) => {
            let last = |id: &NodeId| scene.raft(*id).map(|raft| raft.log().last());
            let oldest = told.candidates.iter().map(last).min()?;
            let is_on_hold =
                |id: &NodeId| scene.raft(*id).is_some_and(|raft| raft.is_vote_on_hold());
            told.with_newer_logs.iter().all(|id| last(id) > oldest)
                && told.on_hold.iter().all(is_on_hold)
                && (told.doubting.iter())
                    .all(|id| scene.raft(*id).is_some_and(|raft| raft.is_checking_start()))
        }
        Fact::NoneReachesMajority => {
            let working = scene.working();
            working.iter().all(|own| {
                let reached = working
                    .iter()
                    .filter(|other| scene.are_linked(*own, **other));
                scene.is_majority(*own, &Vec::from_iter(reached.copied())) == Some(false)
            })
        }
        Fact::TimersAreHeld => world.are_timers_held(),
        Fact::SameData { servers, are_all } => {
            let first = contents(scene.replica(*servers.first()?)?);
            let is_complete = |members: &Vec<NodeId>| {
                let running = members.iter().filter(|id| scene.replica(**id).is_some());
                running.eq(servers) && (servers.len() == world.nodes().len()) == *are_all
            };
            servers.iter().all(|id| {
                scene
                    .replica(*id)
                    .is_some_and(|replica| contents(replica) == first)
            }) && scene
                .running()
                .any(|replica| is_complete(&replica.raft().membership().members()))
        }
        Fact::CachesLag { servers, ahead } => {
            let ahead = scene.replica(*ahead)?;
            servers.iter().all(|id| {
                scene.replica(*id).is_some_and(|own| {
                    contents(own) != contents(ahead) && own.applied().index < ahead.applied().index
                })
            })
        }
        Fact::WrongData {
            server,
            applied,
            other,
            key,
            is_outvoted,
        } => {
            let own = scene.replica(*server)?;
            let reference = scene.replica(*other)?;
            let data = |replica| value(replica, key).map(|held| held.data);
            let is_due = match value(reference, key) {
                Some(held) => held.version <= applied.0,
                None => reference.applied().index <= *applied,
            };
            let allies = scene
                .running()
                .filter(|replica| data(replica) == data(reference));
            let members = reference.raft().membership().members().len();
            own.applied().index == *applied
                && is_due
                && data(own) != data(reference)
                && (!is_outvoted || 2 * allies.count() > members)
        }
        Fact::CheckHasFailed { check, at } => {
            let mut failed = scene.checker.violations().iter();
            failed.any(|failed| failed.check == *check && failed.time == *at)
        }
        Fact::Lasts(duration) => {
            let (later, _) = scene.run_until(world.now() + *duration);
            let runs = |world: &World| {
                Vec::from_iter(world.nodes().iter().map(|node| node.replica().is_some()))
            };
            *duration > Duration::ZERO
                && later.leader() == world.leader()
                && runs(&later) == runs(world)
        }
        Fact::LookAheadEnds(time) => *time == world.now(),
    })
}

fn has_state(scene: &Scene, server: NodeId, state: ServerState) -> Option<bool> {
    let is_newest = || {
        let newest = scene.running().map(|replica| replica.term()).max();
        scene.raft(server).map(|raft| raft.term()) == newest
    };
    Some(match state {
        ServerState::Down => scene.replica(server).is_none(),
        ServerState::Paused => scene.world.node(server).input_queue().is_paused(),
        ServerState::Leads => scene.leads(server) && is_newest(),
        ServerState::BelievesItLeads => scene.leads(server) && !is_newest(),
        ServerState::Follows(leader) => {
            !scene.leads(server) && scene.raft(server)?.leader() == Some(leader)
        }
        ServerState::KnowsNoLeader => scene.raft(server)?.leader().is_none(),
    })
}

/// Compares a count with what the leader's records say.
fn is_counted(scene: &Scene, leader: NodeId, index: Index, count: &Count) -> Option<bool> {
    let raft = scene.raft(leader)?;
    // A leader whose own removal is committed has no records left.
    let Role::Leader(state) = raft.role() else {
        return Some(!raft.membership().is_voter(leader));
    };
    let is_believed = |server: &NodeId| {
        let mut followers = state.progress.iter();
        *server == leader
            || followers.any(|progress| progress.node == *server && progress.matched >= index)
    };
    Some(
        count.stored.iter().all(is_believed)
            && !count.missing.iter().any(is_believed)
            && scene.is_majority(leader, &count.stored)? == count.is_majority,
    )
}

fn is_open(scene: &Scene, request: &Asked, progress: &Progress) -> Option<bool> {
    let is_waiting = scene.past.is_unanswered(request);
    Some(match progress {
        Progress::Unanswered => {
            let client = scene.client(request.client);
            is_waiting
                || (client.paused_until().is_some() && client.queued() > 0)
                || scene.world.held_lines(request.client, 1).is_some()
        }
        Progress::Blocked => scene.world.connection(request.client, 1)?.is_blocked,
        Progress::Logged { entry, holders } => {
            let real = scene
                .running()
                .filter(|replica| scene.holds(replica.id(), *entry));
            let is_unsure = |id: &NodeId| {
                scene
                    .raft(*id)
                    .is_some_and(|raft| raft.commit() < entry.index)
            };
            scene.past.is_entry_of(*entry, request)
                && real.map(|replica| replica.id()).eq(holders.iter().copied())
                && holders.iter().all(is_unsure)
        }
        Progress::Committed(entry) => {
            is_waiting && scene.past.is_entry_of(*entry, request) && scene.past.is_committed(*entry)
        }
    })
}
