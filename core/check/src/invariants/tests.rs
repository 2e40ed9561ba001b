//! Tests each check with made-up events: those that must fail it, and similar ones that must not.

use super::{Checker, Committed, MAX_FACTS, MAX_VIOLATIONS};
use crate::Check;
use bytes::Bytes;
use flotilla_cache::{
    Answer, Apply, Command, Execution, Operation as CacheOperation, Sequence, SessionId,
};
use flotilla_raft::{CommitReason, InstalledLog, Message};
use flotilla_replica::{AppliedDigest, ClientId, Event, StopError};
use flotilla_sim::{
    Address, Answered, Cause, ClientEvent, MessageId, MessageKind, Observer, Operation,
    OperationResult, Payload, Place, ReadPath, Scenario, SimEvent, SimEventKind, Step, World,
};
use flotilla_storage::DiskError;
use flotilla_types::{ClusterId, Index, Instant, NodeId, Position, Term, with_header};
use std::sync::Arc;

const ONE_WRITE: &str = with_header!(
    "name = \"one write\"
    end = \"3s\"
    nodes = 3
    actions = [{ at = \"1s\", do = \"put\", client = 1, key = \"k\", value = \"v\" }]"
);

/// The simulation after the first step that satisfies the condition.
fn world_when(text: &str, is_meant: impl Fn(&World, &Step) -> bool) -> World {
    let scenario = Scenario::parse(text).expect("well-formed");
    let mut world = World::new(Arc::new(scenario));
    loop {
        let step = world.step().expect("timers never end");
        assert!(step.time < Instant(3_000_000), "it never happens");
        if is_meant(&world, &step) {
            return world;
        }
    }
}

/// The simulation after every server has applied the write.
fn applied_world(text: &str) -> World {
    world_when(text, |_, step| step.time > Instant(2_000_000))
}

/// The simulation in which only the leader has the write in its log.
fn world_with_an_unreplicated_entry() -> (World, NodeId) {
    let world = world_when(ONE_WRITE, |world, step| {
        let end = |node: &NodeId| log_end(world, *node).index;
        if step.time <= Instant(1_000_000) {
            return false;
        }
        let leader = world.leader();
        let others = |leader| followers(world, leader).into_iter();
        leader.is_some_and(|leader| others(leader).all(|other| end(&other) < end(&leader)))
    });
    let leader = world.leader().expect("just looked at");
    (world, leader)
}

fn raft_of(world: &World, node: NodeId) -> &flotilla_raft::Raft {
    world.node(node).replica().expect("it runs").raft()
}

fn log_end(world: &World, node: NodeId) -> Position {
    raft_of(world, node).log().last()
}

fn followers(world: &World, leader: NodeId) -> [NodeId; 2] {
    let others = world.nodes().iter().map(|node| node.id());
    let others: Vec<NodeId> = others.filter(|node| *node != leader).collect();
    others.try_into().expect("there are three servers")
}

/// Shows these events to the checker, as one step at this time.
fn show_at(
    checker: &mut Checker,
    world: &World,
    time: Instant,
    events: Vec<(Place, SimEventKind)>,
) {
    let events = events.into_iter();
    let step = Step {
        number: world.steps(),
        time,
        cause: Cause::Model,
        events: events
            .map(|(place, what)| SimEvent { place, kind: what })
            .collect(),
    };
    checker.observe(world, &step);
}

/// Shows one event of a server to the checker.
fn show(checker: &mut Checker, world: &World, node: NodeId, what: SimEventKind) {
    let events = vec![(Place::Node(node), what)];
    show_at(checker, world, world.now(), events);
}

fn show_raft(checker: &mut Checker, world: &World, node: NodeId, event: flotilla_raft::Event) {
    show(
        checker,
        world,
        node,
        SimEventKind::Replica(Event::Raft(event)),
    );
}

fn failed_checks(checker: &Checker) -> Vec<Check> {
    let violations = checker.violations().iter();
    violations.map(|violation| violation.check).collect()
}

fn leads(term: Term) -> flotilla_raft::Event {
    let votes = Vec::new();
    let needed = 2;
    flotilla_raft::Event::BecameLeader {
        term,
        votes,
        needed,
    }
}

/// The server learns from `leader` that this index is committed.
fn learns_commit(leader: NodeId, from: Index, to: Index) -> flotilla_raft::Event {
    let commit = to;
    let why = CommitReason::LeaderCommit { leader, commit };
    flotilla_raft::Event::CommitAdvanced { from, to, why }
}

fn commits(from: Index, to: Index) -> flotilla_raft::Event {
    let why = CommitReason::Quorum {
        matched: Vec::new(),
        needed: 2,
        needed_of_old: None,
    };
    flotilla_raft::Event::CommitAdvanced { from, to, why }
}

/// A checker that ignores leases, because a clock was set.
fn checker_without_leases(world: &World) -> Checker {
    let mut checker = Checker::default();
    let from = Instant(5);
    let to = Instant(6);
    let set = SimEventKind::ClockSet { from, to };
    show(&mut checker, world, NodeId(1), set);
    checker
}

#[test]
fn two_leaders_of_one_term_fail() {
    let world = applied_world(ONE_WRITE);
    let leader = world.leader().expect("it has written");
    let [other, _] = followers(&world, leader);
    let mut checker = checker_without_leases(&world);
    let term = raft_of(&world, leader).term();
    show_raft(&mut checker, &world, leader, leads(term));
    show_raft(&mut checker, &world, leader, leads(term));
    show_raft(&mut checker, &world, other, leads(Term(term.0 + 1)));
    assert_eq!(failed_checks(&checker), []);
    show_raft(&mut checker, &world, other, leads(term));
    assert_eq!(failed_checks(&checker), [Check::ElectionSafety]);
    assert_eq!(checker.violations()[0].nodes, [leader, other]);
    assert_eq!(checker.compared(Check::ElectionSafety), 4);
}

/// A vote in flight.
fn a_vote(world: &World, step: &Step) -> Option<(NodeId, MessageId, NodeId)> {
    let votes = |message: &MessageId| {
        let sent = world.network().get(*message)?;
        let Payload::Peer(envelope) = &sent.payload else {
            return None;
        };
        match &envelope.message {
            Message::VoteResponse(vote) => vote.granted.then_some(()),
            _ => None,
        }
    };
    step.events
        .iter()
        .find_map(|event| match (event.place, &event.kind) {
            (
                Place::Node(voter),
                SimEventKind::Sent {
                    message,
                    to: Address::Node(candidate),
                    ..
                },
            ) => votes(message).map(|()| (voter, *message, *candidate)),
            _ => None,
        })
}

#[test]
fn a_second_vote_in_a_term_fails_unless_it_repeats_the_first() {
    let scenario = Scenario::parse(ONE_WRITE).expect("well-formed");
    let mut world = World::new(Arc::new(scenario));
    let (voter, message, candidate) = loop {
        let step = world.step().expect("timers never end");
        if let Some(vote) = a_vote(&world, &step) {
            break vote;
        }
    };
    let sent_to = |candidate| SimEventKind::Sent {
        message,
        kind: MessageKind::VoteResponse,
        to: Address::Node(candidate),
    };
    let counted = |from| flotilla_raft::Event::VoteCounted {
        from,
        granted: true,
        votes: 1,
        needed: 2,
    };
    let third = followers(&world, candidate);
    let third = third.into_iter().find(|node| *node != voter);
    let third = third.expect("there are three servers");

    let mut checker = Checker::default();
    show(&mut checker, &world, voter, sent_to(candidate));
    show(&mut checker, &world, voter, sent_to(candidate));
    assert_eq!(checker.compared(Check::OneVotePerTerm), 2);
    // Counting another server's vote gives no vote.
    show_raft(&mut checker, &world, voter, counted(third));
    assert_eq!(checker.compared(Check::OneVotePerTerm), 2);
    assert_eq!(failed_checks(&checker), []);

    let mut for_another = checker.clone();
    show(&mut for_another, &world, voter, sent_to(third));
    assert_eq!(failed_checks(&for_another), [Check::OneVotePerTerm]);
    assert_eq!(for_another.violations()[0].nodes, [voter]);

    show_raft(&mut checker, &world, voter, counted(voter));
    assert_eq!(
        failed_checks(&checker),
        [Check::OneVotePerTerm],
        "for itself"
    );
}

#[test]
fn only_a_leader_fails_when_it_truncates_its_log() {
    let world = applied_world(ONE_WRITE);
    let leader = world.leader().expect("it has written");
    let last = log_end(&world, leader);
    let cut = || flotilla_raft::Event::LogTruncated {
        first: last,
        last,
        term: last.term,
    };
    let mut checker = Checker::default();

    for follower in followers(&world, leader) {
        show_raft(&mut checker, &world, follower, cut());
    }
    assert_eq!(failed_checks(&checker), []);

    show_raft(&mut checker, &world, leader, cut());
    assert_eq!(failed_checks(&checker), [Check::LeaderAppendOnly]);
    assert_eq!(checker.compared(Check::LeaderAppendOnly), 3);
}

/// Two clusters write different values, but their logs have the same terms.
#[test]
fn logs_with_different_entries_at_one_position_fail() {
    let one = applied_world(ONE_WRITE);
    let other = applied_world(&ONE_WRITE.replace("value = \"v\"", "value = \"w\""));
    let node = NodeId(1);
    let last = log_end(&one, node);
    assert_eq!(log_end(&other, node), last);
    let first = Position::new(last.term, Index(1));
    let appended = || flotilla_raft::Event::EntriesAppended {
        leader: Some(NodeId(2)),
        first,
        last,
    };
    // Entries that stay after a snapshot are compared like new ones.
    let kept = || flotilla_raft::Event::SnapshotInstalled {
        covers: first,
        log: InstalledLog::SuffixKept { last: last.index },
    };
    let mut checker = Checker::default();

    show_raft(&mut checker, &one, NodeId(1), appended());
    assert_eq!(checker.compared(Check::LogMatching), 0);
    show_raft(&mut checker, &one, NodeId(2), appended());
    assert_eq!(checker.compared(Check::LogMatching), last.index.0);
    show_raft(&mut checker, &one, NodeId(3), kept());
    assert_eq!(checker.compared(Check::LogMatching), 2 * last.index.0 - 1);
    assert_eq!(failed_checks(&checker), []);

    // The caches are compared after a snapshot, too.
    let both = [Check::LogMatching, Check::ReplicasAgree];
    for (event, failed) in [(appended(), &both[..1]), (kept(), &both)] {
        let mut checker = checker.clone();
        show_raft(&mut checker, &other, node, event);
        assert_eq!(failed_checks(&checker), failed);
        assert_eq!(checker.violations()[0].nodes, [node]);
    }
}

/// A leader needs the entries committed in earlier terms, not those of its own term.
#[test]
fn a_leader_that_lacks_a_committed_entry_fails() {
    let (world, leader) = world_with_an_unreplicated_entry();
    let [other, _] = followers(&world, leader);
    let term = raft_of(&world, leader).term();
    let end = log_end(&world, leader);
    let mut checker = checker_without_leases(&world);
    let from = Index(end.index.0 - 1);
    let committed = learns_commit(leader, from, end.index);
    show_raft(&mut checker, &world, leader, committed);

    show_raft(&mut checker, &world, other, leads(term));
    assert_eq!(checker.compared(Check::LeaderCompleteness), 0);

    show_raft(&mut checker, &world, leader, leads(Term(term.0 + 1)));
    assert_eq!(checker.compared(Check::LeaderCompleteness), 1);
    assert_eq!(failed_checks(&checker), []);

    show_raft(&mut checker, &world, other, leads(Term(term.0 + 2)));
    assert_eq!(failed_checks(&checker), [Check::LeaderCompleteness]);
    assert_eq!(checker.violations()[0].nodes, [other]);
}

#[test]
fn a_commit_that_no_majority_has_stored_fails_unless_disks_were_damaged() {
    let (world, leader) = world_with_an_unreplicated_entry();
    let end = log_end(&world, leader).index;
    let committed = commits(Index(end.0 - 1), end);
    let file = || "wal".to_string();
    let harms = [
        SimEventKind::BitFlipped {
            file: file(),
            offset: 0,
            bit: 0,
        },
        SimEventKind::FileTorn {
            file: file(),
            bytes: 1,
        },
        SimEventKind::SyncsWillFail { count: 1 },
        SimEventKind::FileRemoved { file: file() },
        SimEventKind::DiskWiped { files: 1, bytes: 1 },
    ];

    for harm in [None].into_iter().chain(harms.map(Some)) {
        let mut checker = Checker::default();
        for follower in followers(&world, leader) {
            if let Some(harm) = &harm {
                show(&mut checker, &world, follower, harm.clone());
            }
        }

        show_raft(&mut checker, &world, leader, committed.clone());

        let failed = failed_checks(&checker) == [Check::CommittedIsDurable];
        assert_eq!(
            failed,
            harm.is_none(),
            "{harm:?}: {:?}",
            failed_checks(&checker)
        );
        assert_eq!(checker.compared(Check::CommittedIsDurable), 1);
    }
}

#[test]
fn a_commit_index_that_goes_back_fails() {
    let world = applied_world(ONE_WRITE);
    let leader = world.leader().expect("it has written");
    let [node, other] = followers(&world, leader);
    let commit = raft_of(&world, node).commit();
    let mut checker = Checker::default();
    let mut show = |node, to| {
        let event = learns_commit(leader, Index::ZERO, to);
        show_raft(&mut checker, &world, node, event);
        failed_checks(&checker)
    };

    assert_eq!(show(node, commit), []);
    assert_eq!(show(node, commit), []);
    assert_eq!(show(other, Index(commit.0 - 1)), []);
    let back = Index(commit.0 - 1);
    assert_eq!(show(node, back), [Check::CommitMonotonic]);
    assert_eq!(checker.compared(Check::CommitMonotonic), 4);
}

#[test]
fn different_entries_committed_or_applied_at_one_index_fail() {
    let world = applied_world(ONE_WRITE);
    let leader = world.leader().expect("it has written");
    let commit = raft_of(&world, leader).commit();
    let mut checker = Checker::default();

    for node in followers(&world, leader) {
        let committed = learns_commit(leader, Index::ZERO, commit);
        show_raft(&mut checker, &world, node, committed);
    }
    assert_eq!(checker.compared(Check::StateMachineSafety), commit.0);
    assert_eq!(failed_checks(&checker), []);

    let term = Term(99);
    let committed_in = Term(99);
    let another = Committed { term, committed_in };
    checker.facts(commit).committed = Some(another);
    let committed = learns_commit(leader, Index::ZERO, commit);
    show_raft(&mut checker, &world, leader, committed);
    assert_eq!(failed_checks(&checker), [Check::StateMachineSafety]);
}

fn applied(index: Index, command: Command, taken: Execution) -> SimEventKind {
    SimEventKind::Replica(Event::Applied {
        index,
        command,
        taken,
    })
}

/// The digests of entries and effects are compared after each entry, whatever its command.
#[test]
fn states_that_differ_after_an_entry_fail() {
    let world = applied_world(ONE_WRITE);
    let replica = world.node(NodeId(1)).replica().expect("it runs");
    let index = replica.applied().index;
    let digest = replica.applied_digest();
    let advance = || applied(index, Command::Advance, Execution::Done);
    let entries = digest.entries;
    let effects = digest.effects;

    for (before, check) in [
        (digest, None),
        (
            AppliedDigest {
                entries: entries ^ 1,
                effects,
            },
            Some(Check::StateMachineSafety),
        ),
        (
            AppliedDigest {
                entries,
                effects: effects ^ 1,
            },
            Some(Check::ReplicasAgree),
        ),
    ] {
        let mut checker = Checker::default();
        checker.facts(index).applied = Some(before);
        show(&mut checker, &world, NodeId(1), advance());
        assert_eq!(failed_checks(&checker), Vec::from_iter(check));
        assert_eq!(checker.compared(Check::ReplicasAgree), 1);
    }

    let mut checker = Checker::default();
    show(&mut checker, &world, NodeId(1), advance());
    show(&mut checker, &world, NodeId(2), advance());
    assert_eq!(checker.compared(Check::ReplicasAgree), 1, "the second");
}

#[test]
fn a_request_applied_at_two_indexes_fails() {
    let world = applied_world(ONE_WRITE);
    let request = |index, sequence, taken| {
        let apply = Apply {
            session: SessionId(7),
            sequence: Sequence(sequence),
            acknowledged: Sequence(1),
            operation: CacheOperation::Delete {
                key: Bytes::from_static(b"k"),
            },
        };
        applied(Index(index), Command::Apply(apply), taken)
    };
    let mut checker = Checker::default();

    for node in [1, 2] {
        let done = request(50, 1, Execution::Done);
        show(&mut checker, &world, NodeId(node), done);
    }
    let again = request(51, 1, Execution::Duplicate);
    show(&mut checker, &world, NodeId(1), again);
    let next = request(52, 2, Execution::Done);
    show(&mut checker, &world, NodeId(1), next);
    assert_eq!(failed_checks(&checker), []);
    assert_eq!(checker.compared(Check::ExactlyOnce), 1);

    let twice = request(53, 1, Execution::Done);
    show(&mut checker, &world, NodeId(1), twice);
    assert_eq!(failed_checks(&checker), [Check::ExactlyOnce]);
}

#[test]
fn a_start_from_a_committed_snapshot_passes() {
    let world = applied_world(ONE_WRITE);
    let raft = raft_of(&world, NodeId(1));
    let last = raft.log().last();
    let commit = raft.commit();
    let mut checker = Checker::default();
    let started = SimEventKind::Replica(Event::Started { last, commit });
    show(&mut checker, &world, NodeId(1), started);
    assert_eq!(failed_checks(&checker), []);
    assert_eq!(checker.compared(Check::AppliedIsCommitted), 1);
}

#[test]
fn a_missing_file_fails_unless_a_fault_removed_it() {
    let world = applied_world(ONE_WRITE);
    let files_removed = NodeId(1);
    let other = NodeId(2);
    let file = || "wal".to_string();
    let stopped = || SimEventKind::Stopped {
        error: StopError::Disk(DiskError::NotFound { file: file() }),
    };
    let thefts = [
        SimEventKind::FileRemoved { file: file() },
        SimEventKind::DiskWiped { files: 1, bytes: 1 },
        SimEventKind::DiskRestored {
            image: "image".into(),
            of: other,
            saved_at: Instant::ZERO,
        },
    ];

    for theft in thefts {
        let mut checker = Checker::default();
        show(&mut checker, &world, files_removed, theft);
        show(&mut checker, &world, files_removed, stopped());
        assert_eq!(failed_checks(&checker), []);

        show(&mut checker, &world, other, stopped());
        assert_eq!(failed_checks(&checker), [Check::KnowsItsFiles]);
        assert_eq!(checker.violations()[0].nodes, [other]);
    }
}

fn get(key: &str) -> Operation {
    let get = Operation::Get {
        key: key.into(),
        node: None,
        path: ReadPath::Log,
    };
    get.sent()
}

fn replied(reply: String, index: u64) -> OperationResult {
    let answer = Answer::Reply(reply.into());
    OperationResult::Applied { index, answer }
}

fn found(value: Option<&str>, index: u64) -> OperationResult {
    let bulk = |value: &str| format!("${}\r\n{value}\r\n", value.len());
    replied(value.map_or("$-1\r\n".into(), bulk), index)
}

fn at_client(event: ClientEvent) -> (Place, SimEventKind) {
    (Place::Client(ClientId(1)), SimEventKind::Client(event))
}

fn begins(operation: Operation) -> (Place, SimEventKind) {
    at_client(ClientEvent::Invoked(operation.into()))
}

fn ends(
    operation: Operation,
    invoked_at: Instant,
    result: OperationResult,
) -> (Place, SimEventKind) {
    let answered = Answered {
        operation: operation.into(),
        invoked_at,
        answered_at: Instant(invoked_at.0 + 1_000),
        result,
        staleness: None,
    };
    at_client(ClientEvent::Answered(answered.into()))
}

/// A client sends a request, and server 2 answers it.
fn asks(checker: &mut Checker, world: &World, operation: Operation, result: OperationResult) {
    let began = world.now();
    let ended = Instant(world.now().0 + 1);
    show_at(checker, world, began, vec![begins(operation.clone())]);
    let delivered = SimEventKind::Delivered {
        message: MessageId(1),
        kind: MessageKind::Response,
        from: Address::Node(NodeId(2)),
        sent_step: 1,
    };
    let arrives = (Place::Client(ClientId(1)), delivered);
    let events = vec![arrives, ends(operation, began, result)];
    show_at(checker, world, ended, events);
}

#[test]
fn an_answer_before_the_commit_fails() {
    let world = applied_world(ONE_WRITE);
    let put = |key: &str| Operation::redis(format!("SET {key} v"));
    let written = |index| replied("+OK\r\n".into(), index);
    let mut checker = Checker {
        newest_commit: Index(5),
        ..Checker::default()
    };

    asks(&mut checker, &world, put("a"), written(5));
    assert_eq!(failed_checks(&checker), []);

    asks(&mut checker, &world, put("b"), written(6));
    assert_eq!(failed_checks(&checker), [Check::AcknowledgedIsCommitted]);
    assert_eq!(
        checker.violations()[0].nodes,
        [NodeId(2)],
        "the server that answered"
    );
    assert_eq!(checker.compared(Check::AcknowledgedIsCommitted), 2);
}

/// Both reads begin in one step, so both must see writes acknowledged before it, but no later ones.
#[test]
fn concurrent_reads_see_writes_acknowledged_before_they_began() {
    let world = applied_world(ONE_WRITE);
    let mut checker = Checker::default();
    asks(&mut checker, &world, get("a"), found(None, 0));
    assert_eq!(
        checker.compared(Check::FreshReads),
        0,
        "nothing was written"
    );

    let at = |millis: u64| Instant(5_000_000 + 1_000 * millis);
    let read = |acknowledged, second| {
        let mut checker = checker.clone();
        checker.acknowledged = Index(5);
        let both = vec![begins(get("a")), begins(get("b"))];
        show_at(&mut checker, &world, at(0), both);
        checker.acknowledged = Index(acknowledged);
        let first = ends(get("a"), at(0), found(None, 5));
        show_at(&mut checker, &world, at(1), vec![first]);
        assert_eq!(failed_checks(&checker), []);
        let second = ends(get("b"), at(0), found(None, second));
        show_at(&mut checker, &world, at(2), vec![second]);
        assert_eq!(checker.compared(Check::FreshReads), 2);
        assert!(checker.invoked.is_empty(), "no operation is open");
        failed_checks(&checker)
    };

    assert_eq!(read(9, 5), []);
    assert_eq!(read(9, 4), [Check::FreshReads]);
    assert_eq!(read(5, 4), [Check::FreshReads]);
}

/// The first violations show the cause, and more would only fill the memory.
#[test]
fn at_most_100_violations_and_contradictions_are_kept() {
    let world = applied_world(ONE_WRITE);
    let mut checker = Checker::default();

    for n in 0..MAX_VIOLATIONS + 10 {
        assert_eq!(checker.violations().len(), n.min(MAX_VIOLATIONS));
        assert_eq!(checker.contradictions().len(), n.min(MAX_VIOLATIONS));
        let never_written = format!("k{n}");
        let found = found(Some("something"), 0);
        asks(&mut checker, &world, get(&never_written), found);
    }

    let all = failed_checks(&checker);
    assert_eq!(all, [Check::Linearizable; MAX_VIOLATIONS]);
    assert_eq!(
        checker.compared(Check::Linearizable),
        MAX_VIOLATIONS as u64 + 10
    );
}

#[test]
fn undecided_searches_are_counted() {
    let world = applied_world(ONE_WRITE);
    let mut checker = Checker::default();
    for given_up in 0..3 {
        assert_eq!(checker.undecided(), given_up);
        let add = || Operation::redis(format!("INCR n{given_up}"));
        let many = (0..24).map(|_| begins(add())).collect();
        let time = Instant(world.now().0 + 10 * given_up);
        show_at(&mut checker, &world, time, many);
        let counted = replied(":1000\r\n".into(), 70 + given_up);
        let later = Instant(time.0 + 1);
        show_at(
            &mut checker,
            &world,
            later,
            vec![ends(add(), time, counted)],
        );
    }
    assert_eq!(checker.contradictions().len(), 0);
}

#[test]
fn a_write_with_a_calendar_time_that_no_server_applied_explains_no_read() {
    let world = applied_world(ONE_WRITE);
    let mut checker = Checker::default();
    let write = Operation::redis("SET session open EXAT 60");
    let given_up = OperationResult::GivenUp {
        may_have_been_applied: true,
    };

    asks(&mut checker, &world, write, given_up);
    asks(&mut checker, &world, get("session"), found(Some("open"), 0));
    assert_eq!(checker.contradictions().len(), 1);
}

/// Violations stay, as do the disks and clocks. Facts about the old servers do not apply to the new
/// ones.
#[test]
fn a_new_cluster_clears_facts_but_keeps_violations() {
    let world = applied_world(ONE_WRITE);
    let leader = world.leader().expect("it has written");
    let [other, _] = followers(&world, leader);
    let term = raft_of(&world, leader).term();
    let mut checker = Checker::default();
    show_raft(&mut checker, &world, leader, leads(term));
    asks(&mut checker, &world, get("a"), found(Some("never"), 0));
    let wiped = SimEventKind::DiskWiped { files: 1, bytes: 1 };
    show(&mut checker, &world, other, wiped);
    let from = Instant(5);
    let to = Instant(6);
    show(
        &mut checker,
        &world,
        other,
        SimEventKind::ClockSet { from, to },
    );

    let recreated = SimEventKind::ClusterRecreated {
        cluster: ClusterId(8),
        except: vec![other],
    };
    let anew = vec![(Place::World, recreated)];
    show_at(&mut checker, &world, world.now(), anew);
    assert_eq!(failed_checks(&checker), [Check::Linearizable]);
    assert_eq!(checker.contradictions().len(), 1);
    assert_eq!(checker.record().iter().count(), 1);
    assert!(checker.expiry_bounds.environment().clocks_set);
    assert!(checker.corrupted.contains(&other));
    assert_eq!(checker.compared(Check::ElectionSafety), 1);

    show_raft(&mut checker, &world, other, leads(term));
    let stopped = SimEventKind::Stopped {
        error: StopError::Disk(DiskError::NotFound { file: "wal".into() }),
    };
    show(&mut checker, &world, other, stopped);
    assert_eq!(failed_checks(&checker), [Check::Linearizable]);
    asks(&mut checker, &world, get("a"), found(None, 0));
    assert_eq!(failed_checks(&checker), [Check::Linearizable]);
}

#[test]
fn only_the_newest_facts_are_remembered() {
    let mut checker = Checker::default();
    let newest = MAX_FACTS as u64 + 2;
    for n in 1..=newest {
        let index = Index(n);
        let request = (SessionId(n), Sequence(1));
        let position = Position::new(Term(1), index);
        checker.entries.insert(position, (n, Term(1)));
        checker.requests.insert(request, index);
        checker.facts(index).request = Some(request);
        checker.leaders.insert(n, NodeId(1));
    }

    for _ in 0..3 {
        checker.forget();
        assert_eq!(checker.entries.len(), MAX_FACTS);
        assert_eq!(checker.requests.len(), MAX_FACTS);
        assert_eq!(checker.facts.len(), MAX_FACTS);
    }

    // A step has at most one new leader.
    assert_eq!(checker.leaders.len(), MAX_FACTS);
    assert_eq!(checker.leaders.first(), Some((3, &NodeId(1))));
    let forgotten = (SessionId(2), Sequence(1));
    assert!(!checker.requests.contains_key(&forgotten));
}
