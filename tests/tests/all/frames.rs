//! The bytes that servers send each other, as recorded for each version of their protocol that a
//! server reads.
//!
//! If they change, a server of another version would misread them. So a change needs a new version
//! in `flotilla::peer::READABLE`, unless it only adds lines.

use expect_test::expect_file;
use flotilla::peer::{Frame, Hello, Traffic, decode, encode};
use flotilla_core::cache::{
    Answer, Apply, Command, Condition, Configure, Expiry, Found, KeyId, Operation, PolicyKind,
    Query, ReadCount, RedisCommand, Refusal, Restarted, Scope, Seen, Sequence, SessionId,
    StampedCommand, SubscriptionChange, TimeToLive, VersionedValue, Victim,
};
use flotilla_core::raft::{
    AppendOutcome, AppendRequest, AppendResponse, CampaignType, Conflict, Entry, Membership,
    Message, Payload, PreVoteRequest, PreVoteResponse, ReadIndexRequest, ReadIndexResponse,
    ReadTag, ReadVia, SnapshotOutcome, SnapshotRequest, SnapshotResponse, Status, TimeoutNow,
    VoteRequest, VoteResponse,
};
use flotilla_core::replica::{
    Busy, ClientId, Consistency, Envelope, HistoryTag, Outcome, Request, RequestBody, Response,
};
use flotilla_core::types::{
    CalendarTime, ClusterId, Duration, Incarnation, Index, Instant, LogTime, NodeId, Position, Term,
};
use std::fmt::Write as _;
use std::fs;
use std::sync::Arc;

#[test]
fn frames_have_the_bytes_of_their_version() {
    let mut text = String::new();
    for frame in frames() {
        let mut bytes = Vec::new();
        encode(&frame, &mut bytes);
        bytes.iter().for_each(|byte| {
            let _ = write!(text, "{byte:02x}");
        });
        text.push('\n');
    }
    expect_file![file(3)].assert_eq(&text);
}

#[test]
fn all_recorded_frames_are_read() {
    let frames = frames();
    // Versions 4 and 5 only add checksums to these bytes, and `framing.rs` tests those.
    for version in [2, 3] {
        let recorded = fs::read_to_string(file(version)).expect("each version has a file");
        assert!(!recorded.is_empty());
        for line in recorded.lines() {
            let digits = line.as_bytes().chunks(2);
            let bytes = digits.map(|two| {
                let two = str::from_utf8(two).expect("digits");
                u8::from_str_radix(two, 16).expect("digits")
            });
            let read = decode(&mut bytes.collect()).expect("it is readable");
            let read = read.expect("it is complete");
            assert!(frames.contains(&read), "version {version}: {read:?}");
        }
    }
}

fn file(version: u8) -> String {
    format!("{}/frames-{version}.txt", env!("CARGO_MANIFEST_DIR"))
}

fn frames() -> Vec<Frame> {
    let hello = Frame::Hello(Hello {
        cluster: ClusterId(1),
        from: NodeId(2),
        to: NodeId(3),
        traffic: Traffic::Requests,
    });

    let messages = messages().into_iter().map(enveloped);
    let client = ClientId(2);
    let id = 6;
    let requests = bodies()
        .into_iter()
        .map(|body| Frame::Request(Request { client, id, body }));
    let responses = outcomes().into_iter().map(|outcome| {
        Frame::Response(Response {
            client,
            id,
            outcome,
        })
    });
    let refused = Frame::Refused("why".into());

    let frames = [hello].into_iter().chain(messages).chain(requests);
    let frames = frames.chain(responses).chain([refused]);
    frames.chain(of_version_3()).collect()
}

fn of_version_3() -> Vec<Frame> {
    let at = CalendarTime(27);
    let settings = vec![("policy".into(), "lru".into())];
    let operations = vec![
        Operation::ExpireAt {
            key: "k".into(),
            at,
        },
        Operation::PutWhen {
            key: "k".into(),
            value: "v".into(),
            when: Condition::Always,
            expiry: Expiry::At(at),
        },
        Operation::Read(Query::Expiry { key: "k".into() }),
        Operation::Read(Query::Settings),
        Operation::Configure(settings.clone()),
        Operation::RaiseLevel(flotilla_core::cache::FOUNDED),
    ];
    let apply = Command::Apply(Apply {
        session: SessionId(18),
        sequence: Sequence(20),
        acknowledged: Sequence(19),
        operation: Operation::Series(operations),
    });

    let restarted = Restarted {
        servers: vec![(NodeId(2), settings.clone().into())],
        agreed: settings,
    };
    let commands = [
        apply,
        Command::Restarted(Box::new(restarted)),
        Command::Ahead(Duration(28)),
    ];
    let requests = commands.map(|command| {
        Frame::Request(Request {
            client: ClientId(2),
            id: 6,
            body: RequestBody::Command(command),
        })
    });

    let status = || Status {
        term: Term(7),
        content: "x".into(),
    };
    let messages = [
        Message::StatusRequest(status()),
        Message::StatusResponse(status()),
        Message::AppendResponse(AppendResponse {
            nonce: flotilla_core::raft::Nonce::None,
            term: Term(7),
            round: 9,
            clock: Instant(10),
            outcome: AppendOutcome::Storing,
        }),
    ];

    let frames = [Frame::Echo].into_iter().chain(requests);
    frames
        .chain(messages.map(enveloped))
        .chain(of_redis_commands())
        .chain([Frame::Note("text".into())])
        .chain([of_subscriptions()])
        .collect()
}

fn of_subscriptions() -> Frame {
    let add = |scope| SubscriptionChange::Add {
        server: NodeId(2),
        subscriber: 7,
        scope,
        names: vec!["n".into()],
    };
    let remove = SubscriptionChange::Remove {
        subscriber: 7,
        scope: Some(Scope::Shard),
        names: Vec::new(),
    };
    let changes = [
        add(Scope::Channel),
        add(Scope::Pattern),
        remove,
        SubscriptionChange::End(SessionId(9)),
    ];

    let body = RequestBody::Command(Command::Apply(Apply {
        session: SessionId(18),
        sequence: Sequence(21),
        acknowledged: Sequence(20),
        operation: Operation::Series(
            changes
                .map(|change| Operation::Subscriptions(change.into()))
                .into(),
        ),
    }));
    let client = ClientId(2);
    let id = 7;
    Frame::Request(Request { client, id, body })
}

fn of_redis_commands() -> [Frame; 2] {
    let mut command = RedisCommand::new(vec!["GET".into(), "k".into()]);
    let key = || "k".into();
    command.database = 3;
    command.resp3 = true;
    let seen = vec![Seen::Version(17), Seen::Absent(KeyId(22))];
    let operation = Operation::Batch(vec![
        Operation::Unchanged {
            database: 3,
            key: key(),
            seen: seen[0],
        },
        Operation::Redis(command.clone()),
        Operation::Read(Query::Redis(vec![command])),
        Operation::Read(Query::Watch {
            database: 3,
            keys: vec![key()],
        }),
        Operation::Read(Query::Copies(Index(8))),
    ]);

    let client = ClientId(2);
    let id = 6;
    let sequence = Sequence(20);
    let body = RequestBody::Command(Command::Apply(Apply {
        session: SessionId(18),
        sequence,
        acknowledged: sequence,
        operation,
    }));

    let found = [
        Found::Replies(vec![vec![key()]]),
        Found::Watched(seen),
        Found::Copies(2),
    ]
    .map(Answer::Found);
    let answer = Answer::Batch([Answer::Reply(key())].into_iter().chain(found).collect());
    let outcome = Outcome::Applied {
        index: Index(8),
        answer,
    };

    [
        Frame::Request(Request { client, id, body }),
        Frame::Response(Response {
            client,
            id,
            outcome,
        }),
    ]
}

fn enveloped(message: Message) -> Frame {
    Frame::Message(Envelope {
        history: HistoryTag::unfounded(ClusterId(1)),
        from: NodeId(2),
        from_incarnation: Incarnation(4),
        to: NodeId(3),
        to_incarnation: Incarnation(5),
        message,
    })
}

fn position() -> Position {
    Position::new(Term(7), Index(8))
}

fn messages() -> Vec<Message> {
    let term = Term(7);
    let last = position();
    let covers = position();
    let stamped = StampedCommand {
        time: LogTime(23),
        reads: vec![ReadCount {
            entry: KeyId(22),
            times: 26,
        }],
        command: Command::Advance,
    };
    let payloads = [
        Payload::Noop,
        Payload::Command(stamped.encode()),
        Payload::Membership(Arc::new(Membership::of_voters(&[NodeId(1), NodeId(2)]))),
    ];
    let entries = payloads.map(|payload| Entry {
        nonce: flotilla_core::raft::Nonce::None,
        position: position(),
        payload,
    });

    let append_response = |outcome| {
        Message::AppendResponse(AppendResponse {
            nonce: flotilla_core::raft::Nonce::None,
            term,
            round: 9,
            clock: Instant(10),
            outcome,
        })
    };
    let snapshot_response = |outcome| {
        Message::SnapshotResponse(SnapshotResponse {
            nonce: flotilla_core::raft::Nonce::None,
            term,
            round: 9,
            covers,
            outcome,
        })
    };
    let read = ReadTag {
        run: 11,
        number: 12,
    };

    vec![
        Message::PreVoteRequest(PreVoteRequest { term, last }),
        Message::PreVoteResponse(PreVoteResponse {
            term,
            asked: Term(6),
            granted: true,
        }),
        Message::VoteRequest(VoteRequest {
            term,
            last,
            campaign: CampaignType::Transfer,
        }),
        Message::VoteResponse(VoteResponse {
            term,
            granted: false,
        }),
        Message::AppendRequest(AppendRequest {
            nonce: flotilla_core::raft::Nonce::None,
            term,
            previous: position(),
            entries: entries.to_vec(),
            to_read: 0,
            commit: Index(8),
            round: 9,
        }),
        append_response(AppendOutcome::Accepted { matched: Index(8) }),
        append_response(AppendOutcome::Rejected(Conflict {
            previous: position(),
            last: Index(8),
            conflicting: Some(position()),
        })),
        Message::SnapshotRequest(SnapshotRequest {
            nonce: flotilla_core::raft::Nonce::None,
            term,
            round: 9,
            covers,
            offset: 13,
            total: 14,
            checksum: 15,
            data: "x".into(),
            to_read: 0,
        }),
        snapshot_response(SnapshotOutcome::Received { bytes: 13 }),
        snapshot_response(SnapshotOutcome::Installed { matched: Index(8) }),
        Message::ReadIndexRequest(ReadIndexRequest {
            term,
            read,
            via: ReadVia::Lease,
        }),
        Message::ReadIndexResponse(ReadIndexResponse {
            nonce: flotilla_core::raft::Nonce::None,
            term,
            read,
            index: Some(Index(8)),
        }),
        Message::TimeoutNow(TimeoutNow { term }),
    ]
}

fn operations() -> Vec<Operation> {
    let key = || "k".into();
    let value = || "v".into();
    let ttl = Some(TimeToLive(16));
    vec![
        Operation::Put {
            key: key(),
            value: value(),
            ttl,
        },
        Operation::Delete { key: key() },
        Operation::Read(Query::Get { key: key() }),
        Operation::Touch { key: key(), ttl },
        Operation::CompareAndSwap {
            key: key(),
            expected: Some(17),
            value: value(),
            ttl: None,
        },
        Operation::Increment { key: key(), by: -1 },
        Operation::Append {
            key: key(),
            value: value(),
        },
        Operation::PutWhen {
            key: key(),
            value: value(),
            when: Condition::IfPresent,
            expiry: Expiry::Kept,
        },
        Operation::Batch(vec![Operation::Expect {
            key: key(),
            version: None,
        }]),
    ]
}

fn bodies() -> Vec<RequestBody> {
    let session = SessionId(18);
    let apply = Command::Apply(Apply {
        session,
        sequence: Sequence(20),
        acknowledged: Sequence(19),
        operation: Operation::Series(operations()),
    });
    let commands = [
        Command::OpenSession,
        apply,
        Command::KeepAlive(session),
        Command::CloseSession(session),
        Command::Advance,
        Command::Evict(vec![Victim {
            entry: KeyId(22),
            version: 17,
        }]),
        Command::Configure(Configure {
            policy: Some(PolicyKind::Lru),
            capacity: Some(25),
        }),
    ];

    let queries = [
        Query::GetMany {
            keys: vec!["k".into()],
        },
        Query::List {
            prefix: "k".into(),
            after: None,
            limit: 21,
        },
        Query::Describe {
            keys: vec!["k".into()],
        },
        Query::Count,
        Query::Scan {
            after: KeyId(22),
            limit: 21,
        },
    ];

    let consistency = Consistency::Lease;
    let reads = queries.map(|query| RequestBody::Read { query, consistency });
    let commands = commands.map(RequestBody::Command);
    commands.into_iter().chain(reads).collect()
}

fn outcomes() -> Vec<Outcome> {
    let found = Found::Value(Some(VersionedValue {
        value: "v".into(),
        version: 17,
        expires: Some(LogTime(23)),
    }));
    let answers = vec![
        Answer::Written { version: 17 },
        Answer::Deleted { existed: true },
        Answer::Found(found.clone()),
        Answer::Touched { existed: true },
        Answer::NotSwapped { current: None },
        Answer::Counted {
            value: -1,
            version: 17,
        },
        Answer::Appended {
            bytes: 24,
            version: 17,
        },
        Answer::AsExpected,
        Answer::BatchNotDone {
            at: 0,
            answer: Box::new(Answer::Refused(Refusal::KeyEmpty)),
        },
    ];

    let index = Index(8);
    vec![
        Outcome::Applied {
            index,
            answer: Answer::Series(answers),
        },
        Outcome::Read {
            index,
            found,
            staleness: None,
        },
        Outcome::NotLeader {
            leader: Some(NodeId(1)),
        },
        Outcome::Refused(Refusal::KeyEmpty),
        Outcome::Busy(Busy::HandingOver { to: NodeId(1) }),
        Outcome::Unknown,
    ]
}
