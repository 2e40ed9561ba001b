//! Every scenario runs as recorded and meets its expectations.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use expect_test::expect_file;
use flate2::read::DeflateDecoder;
use flotilla_core::cache::eviction::Parameters;
use flotilla_core::raft::{self, CommittedConflict, Membership};
use flotilla_core::replica::monitoring::RoleKind;
use flotilla_core::replica::recording::{Missing, Observation};
use flotilla_core::replica::{self, ClientId, StartError, StopError};
use flotilla_core::sim::{
    Address, ConnectionEvent, DiskPart, Expect, LossReason, MessageId, MessageKind, Place,
    Scenario, SimEvent, SimEventKind, Traffic, World,
};
use flotilla_core::storage::DiskError;
use flotilla_core::types::{
    ClusterId, Duration, Index, Instant, Level, NodeId, Position, Term, with_header,
};
use flotilla_core::view::{CAPTION_WORDS, Explanation, Session, explain};
use flotilla_tests::{FILES, Run};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// One test for all records, so that every scenario runs once.
#[test]
fn every_scenario_runs_as_recorded_and_does_what_it_expects() {
    let folder = env!("CARGO_MANIFEST_DIR");
    let mut fingerprints = String::new();
    let mut examples = BTreeMap::new();
    let mut example = |explanation: &Explanation| {
        let words = explanation.caption.split_whitespace().count();
        assert!(
            words <= CAPTION_WORDS,
            "{words} words: {}",
            explanation.caption
        );
        let known = examples.entry(explanation.kind);
        known.or_insert_with(|| match &explanation.reason {
            Some(reason) => format!("{}\n    {reason}", explanation.caption),
            None => explanation.caption.clone(),
        });
    };

    for file in FILES {
        let id = file.id;
        let scenario = file.scenario();
        assert_ne!(scenario.expect, Expect::default(), "{id} expects nothing");
        let run = Run::of(scenario, &mut example);
        assert!(run.failures.is_empty(), "{id}: {:#?}", run.failures);
        expect_file![format!("{folder}/golden/{id}.txt")].assert_eq(&run.record);
        fingerprints += &format!("{id} {}\n", run.fingerprint);
    }

    for event in &rare() {
        example(&explain(event));
    }
    of_connections().iter().for_each(&mut example);

    for (what, world) in links() {
        fingerprints += &format!("link {what} {:016x}\n", world.fingerprint());
    }
    expect_file![format!("{folder}/fingerprints.txt")].assert_eq(&fingerprints);

    let missing: Vec<String> = kinds()
        .into_iter()
        .filter(|kind| !examples.contains_key(kind.as_str()))
        .collect();
    assert!(missing.is_empty(), "no example of {missing:?}");

    let union = String::from_iter(kinds().iter().map(|kind| format!("\n  | \"{kind}\"")));
    let union = format!(
        "/** What `EventView.kind` can be. `cargo xtask bless` writes this. */\nexport type EventKind ={union};\n"
    );
    expect_file![format!("{folder}/../web/src/event_kinds.d.ts")].assert_eq(&union);

    let lines = examples
        .iter()
        .map(|(kind, example)| format!("{kind}: {example}\n"));
    expect_file![format!("{folder}/captions.txt")].assert_eq(&lines.collect::<String>());
}

/// A session explains the actions of connections, which have no simulated event.
fn of_connections() -> [Explanation; 2] {
    let text = with_header!(
        "name = 'n'\nend = '1s'\nnodes = 1\nactions = [
        { at = '1ms', do = 'send', client = 1, lines = ['MULTI'] },
        { at = '2ms', do = 'run_application', client = 1, application = 'jobs', duration = '1s' }]"
    );
    let mut session = Session::parse(text).expect("a scenario");
    session.run_until(Instant(3_000), u64::MAX);

    let events = session.frame().events;
    ["connection", "application"].map(|kind| {
        let event = events
            .iter()
            .find(|event| event.kind == kind)
            .expect("it is told")
            .clone();
        Explanation {
            kind,
            weight: event.weight,
            caption: event.caption,
            reason: event.reason,
            rule: event.rule,
            marked: Vec::new(),
        }
    })
}

/// Links from earlier versions of the page, with the world at the moment that each opens.
fn links() -> Vec<(String, World)> {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/released/0.1.0/links.json");
    let text = std::fs::read_to_string(file).expect("it is part of the repository");
    let links: Vec<serde_json::Value> = serde_json::from_str(&text).expect("a list");
    let open = |link| open_link(link).unwrap_or_else(|| panic!("cannot be opened: {link}"));
    links.iter().map(open).collect()
}

/// Runs a link up to its step. Returns its description and the world.
fn open_link(link: &serde_json::Value) -> Option<(String, World)> {
    let (packed, _) = link["link"]
        .as_str()?
        .strip_prefix("#s1=")?
        .split_once('&')?;
    let packed = URL_SAFE_NO_PAD.decode(packed).ok()?;
    let toml = std::io::read_to_string(DeflateDecoder::new(&*packed)).ok()?;
    let mut world = World::new(Arc::new(Scenario::parse(&toml).ok()?));
    while world.steps() < link["step"].as_u64()? {
        world.step()?;
    }
    Some((link["what"].as_str()?.into(), world))
}

/// Events that occur in no scenario.
fn rare() -> Vec<SimEvent> {
    use raft::Event as Raft;
    use replica::Event as Replica;
    let first = NodeId(1);
    let second = NodeId(2);
    let covers = Position::new(Term(2), Index(13));
    let message = MessageId(7);
    let raft = |event| SimEventKind::Replica(Replica::Raft(event));
    let full = || DiskError::Full {
        file: "wal-00000002.log".into(),
    };

    let of_first = [
        raft(Raft::CommitWithheld {
            entry: covers,
            term: Term(4),
        }),
        raft(Raft::ReadsDelayed { term: Term(4) }),
        raft(Raft::SnapshotDamaged { covers }),
        raft(Raft::SnapshotIgnored {
            covers,
            commit: Index(13),
        }),
        raft(Raft::SnapshotSendCanceled {
            follower: second,
            matched: Index(13),
        }),
        raft(Raft::ForeignAcknowledgement {
            follower: second,
            matched: Index(13),
            last: Index(13),
        }),
        raft(Raft::RivalLeader {
            leader: first,
            rival: second,
            term: Term(2),
        }),
        raft(Raft::MembershipReverted {
            index: Index(12),
            membership: Arc::new(Membership::of_voters(&[first, second])),
        }),
        SimEventKind::Replica(Replica::EntriesUnreadable(replica::ReadError {
            first: Index(12),
            error: DiskError::NotFound {
                file: "wal-00000002.log".into(),
            },
        })),
        SimEventKind::Replica(Replica::DiskFailed { error: full() }),
        SimEventKind::Replica(Replica::CommittedConflict {
            error: CommittedConflict {
                leader: second,
                sent: Position::new(Term(3), Index(12)),
                held: Position::new(Term(2), Index(12)),
                commit: Index(13),
            },
        }),
        SimEventKind::Replica(Replica::CommittedConflict {
            error: CommittedConflict {
                leader: second,
                sent: Position::new(Term(3), Index(9)),
                held: Position::new(Term(2), Index(12)),
                commit: Index(13),
            },
        }),
        SimEventKind::Replica(Replica::HistoryRefuted {
            follower: second,
            index: Index(13),
        }),
        SimEventKind::Replica(Replica::TermReused {
            leader: second,
            index: Index(13),
        }),
        SimEventKind::Replica(Replica::HistoryQuarantined {
            commit: Index(13),
            files: vec!["wal-00000001.log.quarantine".into()],
        }),
        SimEventKind::Replica(Replica::ConflictReported {
            server: second,
            index: Index(13),
        }),
        SimEventKind::Replica(Replica::ForeignMessageRefused {
            from: second,
            cluster: ClusterId(0xf107),
        }),
        SimEventKind::Replica(Replica::QuarantineTrimmed {
            files: 2,
            bytes: 5_000,
        }),
        SimEventKind::Replica(Replica::RestoreFailed {
            covers,
            error: "it is too short".into(),
        }),
        SimEventKind::Replica(Replica::UnknownCommand { index: Index(13) }),
        SimEventKind::Replica(Replica::ReadsFlushed {
            index: Index(13),
            keys: 256,
        }),
        SimEventKind::Replica(Replica::ParametersChanged {
            parameters: Parameters::USUAL,
        }),
        SimEventKind::Replica(Replica::FirstRaiseBegan {
            from: Level::NINE,
            to: Level::OLDEST,
            disables_maxmemory: false,
        }),
        SimEventKind::Replica(Replica::LevelReached {
            level: Level::TWO,
            index: Index(1),
        }),
        SimEventKind::Replica(Replica::SettingChanged {
            name: "policy".into(),
            value: "lru".into(),
        }),
        SimEventKind::Replica(Replica::SettingDiffers {
            name: "policy".into(),
            own: "lru".into(),
            used: "s3-fifo".into(),
        }),
        SimEventKind::Replica(Replica::ComparisonBegan {
            why: replica::ComparisonReason::SnapshotRestored,
        }),
        SimEventKind::Replica(Replica::ContentsRead { index: Index(13) }),
        SimEventKind::Replica(Replica::ComparisonGivenUp { index: Index(13) }),
        SimEventKind::Replica(Replica::ContentsAgree {
            index: Index(13),
            servers: vec![first, second],
        }),
        SimEventKind::Replica(Replica::ContentsDiffer {
            server: second,
            index: Index(13),
        }),
        SimEventKind::Replica(Replica::CalendarsDisagree),
        SimEventKind::Replica(Replica::Diverged { index: Index(13) }),
        SimEventKind::CalendarSet { offset: 5_000_000 },
        SimEventKind::Initialized,
        SimEventKind::ClusterFound { peer: second },
        SimEventKind::DialingBlocked,
        SimEventKind::DialingAllowed,
        SimEventKind::Replica(Replica::Raft(raft::Event::ReportExpired {
            reported: raft::ReportedEntry {
                by: second,
                entry: covers,
                is_committed: false,
            },
            last: Default::default(),
        })),
        SimEventKind::Replica(Replica::Raft(raft::Event::ReportContradicts {
            by: second,
            entry: covers,
        })),
        SimEventKind::StateAltered {
            key: "color".into(),
        },
        SimEventKind::OrderRefused {
            why: replica::OrderRefusal::Unfinished {
                waiting: vec![second],
            },
        },
        SimEventKind::Replica(Replica::Raft(raft::Event::WindowShrunk {
            follower: second,
            bytes: 32 << 10,
            round_trip: Duration::millis(400),
            shortest: Duration::millis(80),
        })),
        SimEventKind::HeartbeatOvertakes { message },
        SimEventKind::SendQueueFull {
            kind: MessageKind::Append,
            to: Address::Node(second),
            unsent: 33 << 20,
        },
        SimEventKind::Replica(Replica::Raft(raft::Event::SnapshotPiecesLost {
            follower: second,
            sent: 16_384,
            received: 4_096,
        })),
        SimEventKind::Replica(Replica::Raft(raft::Event::SnapshotSendContinues {
            follower: second,
            covers,
            received: 4_096,
            bytes: 16_384,
        })),
        SimEventKind::Replica(Replica::Raft(raft::Event::SnapshotDiscarded { covers })),
        SimEventKind::Connection(ConnectionEvent::new(ClientId(1), 1, Traffic::InputEnded)),
        SimEventKind::Connection(ConnectionEvent::new(
            ClientId(1),
            1,
            Traffic::LateWriteRefused {
                stood: Duration::secs(20),
            },
        )),
        SimEventKind::Connection(ConnectionEvent::new(
            ClientId(1),
            1,
            Traffic::OpenedSentinel { server: second },
        )),
        SimEventKind::Connection(ConnectionEvent::new(
            ClientId(1),
            1,
            Traffic::SubstituteNamed { member: second },
        )),
        SimEventKind::Connection(ConnectionEvent::new(
            ClientId(1),
            1,
            Traffic::Reply(format!("-{}\r\n", flotilla_core::client::OVERLOADED).into()),
        )),
        SimEventKind::DiskLimited {
            bandwidth: Some(flotilla_core::sim::Bandwidth(8_000_000)),
        },
        SimEventKind::RecordingBegins,
        SimEventKind::NotRecorded,
        SimEventKind::RecordingEnds,
        SimEventKind::Observed(Observation::Role {
            role: RoleKind::Leader,
            term: Term(2),
        }),
        SimEventKind::Observed(Observation::Committed { to: Index(7) }),
        SimEventKind::Observed(Observation::CacheStops {
            applied: Index(7),
            missing: Missing::Script,
        }),
        SimEventKind::Observed(Observation::ShuttingDown),
        SimEventKind::SimulationBegins,
        SimEventKind::ReplayDiffers {
            input: "a message from n2".into(),
            release: "0.2.0".into(),
        },
        SimEventKind::SyncWasSlow {
            took: flotilla_core::types::Duration::millis(150),
        },
        SimEventKind::MessageLost {
            message: MessageId(7),
            kind: MessageKind::Heartbeat,
            from: Address::Node(NodeId(1)),
            to: Address::Node(NodeId(2)),
            why: LossReason::NotRecorded,
        },
        SimEventKind::SettingEdited {
            name: "policy".into(),
            value: "lru".into(),
        },
        SimEventKind::ClockDrifts { ppm: -500_000 },
        SimEventKind::Killed { unsynced: 120 },
        SimEventKind::ServerSlowed { factor: 20 },
        SimEventKind::Throttled {
            runs: Duration::millis(75),
            stands: Duration::millis(250),
        },
        SimEventKind::ThrottlingStopped,
        SimEventKind::ClientRests,
        SimEventKind::TimersHeld,
        SimEventKind::TimersReleased,
        SimEventKind::TimeoutOrdered {
            waits: Some(Duration::millis(120)),
            leader: Some(NodeId(2)),
        },
        SimEventKind::ClientWakes,
        SimEventKind::LateByThrottle,
        SimEventKind::LongStepBegan {
            lasts: Duration::secs(2),
        },
        SimEventKind::LongStepEnded,
        SimEventKind::ServerAdded {
            site: Some("East".into()),
            replaces: Some(second),
        },
        SimEventKind::SiteChanged {
            name: "East".into(),
            nodes: vec![first, second],
        },
        SimEventKind::DiskHangs,
        SimEventKind::DiskPartHangs {
            part: DiskPart::Snapshot,
        },
        SimEventKind::ReadHangs { to: second },
        SimEventKind::MessagesLimited {
            to: Some(second),
            bytes: Some(1_000),
        },
        SimEventKind::StalledConnectionClosed { to: second },
        SimEventKind::AlertRaised {
            alert: replica::monitoring::Alert::DiskStalled {
                lasting: Duration::secs(2),
            },
        },
        SimEventKind::Replica(replica::Event::MakesWayFor {
            follower: second,
            waited: Duration::secs(3),
        }),
        SimEventKind::AlertRaised {
            alert: replica::monitoring::Alert::NoProgress {
                work: replica::Work::Committing,
                lasting: Duration::secs(5),
                cause: Some(replica::monitoring::StallCause::Disks(vec![second])),
            },
        },
        SimEventKind::AlertRaised {
            alert: replica::monitoring::Alert::TooFar {
                server: second,
                round_trip: Duration::millis(240),
                timeout: Duration::millis(200),
                advised: Duration::millis(500),
            },
        },
        SimEventKind::AlertRaised {
            alert: replica::monitoring::Alert::WritesStalled {
                lasting: Duration::secs(10),
            },
        },
        SimEventKind::AlertRaised {
            alert: replica::monitoring::Alert::WritesShed {
                lasting: Duration::secs(5),
            },
        },
        SimEventKind::AlertRaised {
            alert: replica::monitoring::Alert::LeaseIneffective {
                lasting: Duration::secs(5),
                cause: replica::monitoring::LeaseObstacle::Distance {
                    round_trip: Duration::millis(60),
                    lease: Duration::millis(48),
                    advised: Duration::millis(200),
                },
            },
        },
        SimEventKind::AlertRaised {
            alert: replica::monitoring::Alert::ModelUnavailable {
                lasting: Duration::secs(5),
            },
        },
        SimEventKind::DiskResumed { syncs: 1 },
        SimEventKind::StartFailed {
            error: StartError::UnknownEntry { position: covers },
        },
        SimEventKind::Stopped {
            error: StopError::Disk(full()),
        },
        SimEventKind::UnsyncedSurvived {
            bytes: 120,
            names: 1,
            zeros: 0,
        },
    ];

    let of_all = [
        SimEventKind::MessageDelayed {
            message,
            until: Instant(1_500_000),
        },
        SimEventKind::MessageDeliveredNow {
            message,
            instead_of: Instant(1_500_000),
        },
        SimEventKind::MessageLost {
            message,
            kind: MessageKind::VoteRequest,
            from: Address::Node(first),
            to: Address::Node(second),
            why: LossReason::ByHand,
        },
        SimEventKind::TimersSet {
            timers: vec![(first, Instant(1_500_000))],
        },
    ];

    let at = |place| move |kind| SimEvent { place, kind };
    let of_first = of_first.map(at(Place::Node(first)));
    of_first
        .into_iter()
        .chain(of_all.map(at(Place::World)))
        .collect()
}

/// Every kind of event that the source of the captions names.
fn kinds() -> BTreeSet<String> {
    let folder = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../core/view/frame/src/explain"
    );
    let files = std::fs::read_dir(folder).expect("the folder is part of the repository");
    let mut kinds = BTreeSet::new();
    for file in files {
        let text = std::fs::read_to_string(file.expect("readable").path()).expect("readable");
        let text: String = text.split_whitespace().collect();
        for call in ["story(\"", "detail(\"", "trace(\""] {
            let named = text.split(call).skip(1);
            kinds.extend(named.filter_map(|rest| Some(rest.split_once('"')?.0.to_string())));
        }
    }
    kinds
}

#[test]
fn all_that_the_page_offers_names_the_newest_level_and_release() {
    let header = format!(
        "flotilla = {}\nrelease = \"{}\"",
        Level::NEWEST,
        flotilla_core::sim::Origin::CURRENT
    );
    for folder in [
        "tests/scenarios",
        "www/src/state/lessons/scenarios",
        "www/src/state/exercises/files",
    ] {
        let files = std::fs::read_dir(format!("{}/../{folder}", env!("CARGO_MANIFEST_DIR")));
        for file in files.expect("the folder is part of the repository") {
            let path = file.expect("readable").path();
            let text = std::fs::read_to_string(&path).expect("readable");
            assert!(text.contains(&header), "{} lacks\n{header}", path.display());
        }
    }
    let of_new_files = include_str!("../../../www/src/state/share/newest-level.ts");
    assert!(
        of_new_files.replace("\\n", "\n").contains(&header),
        "newest-level.ts lacks\n{header}"
    );
}

#[test]
fn every_file_of_the_folder_is_run() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios");
    let there: BTreeSet<String> = std::fs::read_dir(folder)
        .expect("the folder is part of the repository")
        .map(|entry| entry.expect("readable").path())
        .map(|path| {
            path.file_stem()
                .expect("files have names")
                .to_string_lossy()
                .into_owned()
        })
        .collect();
    let run: BTreeSet<String> = FILES.iter().map(|file| file.id.to_string()).collect();
    assert_eq!(there, run);
}
