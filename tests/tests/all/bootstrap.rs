//! Servers start, crash and lose their disks while they found a cluster.
//!
//! `World` starts replicas only, so this test has a host of its own, which does what the server
//! does with [`Bootstrap`] and [`Founders`]. A majority keeps its disks. Then at most one cluster
//! may be founded, and it must keep all that it has acknowledged.

use flotilla_core::cache::{Answer, Command, SessionId};
use flotilla_core::replica::{
    Bootstrap, ClientId, Config, Effects, Envelope, Founders, Input, Member, Outcome, PeerReport,
    Replica, Request, RequestBody, Setup, WriteId,
};
use flotilla_core::sim::{SimDisk, Survivors};
use flotilla_core::storage::{self, Disk, DiskOp, Identity};
use flotilla_core::types::{
    CalendarTime, ClusterId, Duration, Incarnation, Index, Instant, Level, Mutants, NodeId, Rng,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

const CLUSTER: ClusterId = ClusterId(1);

/// A disk executes one operation in this time.
const TICK: Duration = Duration::millis(2);

const FAULTS_END: Instant = Instant(2_500_000);
const END: Instant = Instant(6_000_000);

#[derive(Default)]
enum Process {
    #[default]
    Down,
    Bootstraps(Bootstrap),
    /// It writes its first segment, as `flotilla init` does.
    Initializes,
    Serves(Box<Replica>),
}

enum DiskWork {
    Op(DiskOp),
    Done(WriteId),
}

#[derive(Default)]
struct Server {
    process: Process,
    disk: SimDisk,
    work: VecDeque<DiskWork>,
    /// The founders that it knows, which are stored on its disk too.
    founders: Option<Founders>,
    /// How many servers its settings list.
    listed: u32,
}

enum Frame {
    Report(PeerReport),
    Message(Envelope),
}

/// One direction of a connection. Frames keep their order, and may arrive after their sender has
/// stopped.
#[derive(Default)]
struct Link {
    /// When the next report is due. `None` without a connection.
    next_report: Option<Instant>,
    frames: VecDeque<(Instant, Frame)>,
}

/// How often the interesting things happened.
#[derive(Debug, Default)]
struct Seen {
    founded_after_wipe: u64,
    joined: u64,
    corrected: u64,
    wiped_after_acknowledgement: u64,
}

struct Cluster<'a> {
    seed: u64,
    rng: Rng,
    config: Arc<Config>,
    now: Instant,
    servers: BTreeMap<NodeId, Server>,
    /// The links, by sender and receiver.
    links: BTreeMap<(NodeId, NodeId), Link>,
    slowest_frame: Duration,
    /// The minority of servers that may lose their disks.
    may_be_wiped: Vec<NodeId>,
    wiped: BTreeSet<NodeId>,
    founding: Option<ClusterId>,
    acknowledged: BTreeMap<Index, SessionId>,
    seen: &'a mut Seen,
}

impl Cluster<'_> {
    fn new(seed: u64, seen: &mut Seen) -> Cluster<'_> {
        let mut rng = Rng::new(seed);
        let listed = [3, 3, 5][rng.below(3) as usize];
        let server = |id| {
            let server = Server {
                listed,
                ..Server::default()
            };
            (NodeId(id), server)
        };
        Cluster {
            seed,
            config: Arc::new(Config {
                level: Level::NEWEST,
                ..Config::default()
            }),
            now: Instant::ZERO,
            servers: (1..=listed).map(server).collect(),
            links: BTreeMap::new(),
            slowest_frame: Duration::millis(rng.between(1, 60)),
            may_be_wiped: (1..=listed / 2).map(NodeId).collect(),
            wiped: BTreeSet::new(),
            founding: None,
            acknowledged: BTreeMap::new(),
            seen,
            rng,
        }
    }

    fn server(&mut self, id: NodeId) -> &mut Server {
        self.servers.get_mut(&id).expect("it is listed")
    }

    fn replica(&self, id: NodeId) -> Option<&Replica> {
        match &self.servers[&id].process {
            Process::Serves(replica) => Some(replica),
            _ => None,
        }
    }

    fn once_in(&mut self, span: Duration) -> bool {
        self.rng.below(span.0 / TICK.0) == 0
    }

    fn run(&mut self) {
        let ids = Vec::from_iter(self.servers.keys().copied());
        let down = Duration::millis(self.rng.between(4, 200));
        let up = Duration::millis(self.rng.between(200, 3_000));
        while self.now < END {
            self.now = self.now + TICK;
            for &id in &ids {
                if matches!(self.servers[&id].process, Process::Down) {
                    if self.once_in(down) {
                        self.boot(id);
                    }
                } else if self.now < FAULTS_END && self.once_in(up) {
                    self.crash(id);
                }
                for &from in ids.iter().filter(|from| **from != id) {
                    self.report(from, id);
                    self.deliver(from, id);
                }
                self.use_disk(id);
                self.pass_time(id);
            }
        }
    }

    fn boot(&mut self, id: NodeId) {
        let server = self.server(id);
        let files = server.disk.list();
        if files.iter().any(|file| Bootstrap::is_data(&file.name)) {
            self.serve(id)
        } else {
            let listed = (1..=server.listed).map(NodeId);
            server.process = Process::Bootstraps(Bootstrap::new(id, listed));
        }
    }

    fn stop(&mut self, id: NodeId) {
        let server = self.server(id);
        server.process = Process::Down;
        server.work.clear();
        for ((from, to), link) in &mut self.links {
            if *from == id || *to == id {
                link.next_report = None;
            }
            if *to == id {
                link.frames.clear();
            }
        }
    }

    fn crash(&mut self, id: NodeId) {
        self.stop(id);
        let bytes = self.rng.below(200);
        let names = self.rng.below(3);
        let disk = &mut self.server(id).disk;
        disk.crash(&Survivors::first(&disk.unsynced(), bytes, names));
        if self.may_be_wiped.contains(&id) && self.rng.below(2) == 0 {
            // Its new settings may list future members too.
            let listed = self.servers.len() as u32 + u32::from(self.rng.below(4) == 0);
            *self.server(id) = Server {
                listed,
                ..Server::default()
            };
            self.wiped.insert(id);
            self.seen.wiped_after_acknowledgement += u64::from(!self.acknowledged.is_empty());
        }
    }

    fn found(&mut self, id: NodeId) {
        self.seen.founded_after_wipe += u64::from(self.wiped.contains(&id));
        let identity = Identity {
            cluster: CLUSTER,
            node: id,
            incarnation: Incarnation::FIRST,
        };
        let recovered = storage::recover(&self.servers[&id].disk, identity, &self.config.storage);
        let ops = recovered.expect("it is empty").wal.append(&[]);
        let server = self.server(id);
        server.founders = Some(Founders::new(server.listed));
        server.work.extend(ops.into_iter().map(DiskWork::Op));
        server.process = Process::Initializes;
    }

    fn serve(&mut self, id: NodeId) {
        let config = Arc::clone(&self.config);
        let seed = self.rng.bits();
        let now = self.now;
        let server = self.server(id);
        let founders = server.founders.get_or_insert(Founders::new(server.listed));
        let member = Member {
            cluster: CLUSTER,
            node: id,
            incarnation: Incarnation(now.0),
            voters: founders.voters(),
            mutants: Mutants::default(),
            snapshots_in_files: false,
        };

        let mut effects = Effects::default();
        let replica = Replica::start_from(
            Setup::new(config, member, seed),
            &server.disk,
            now,
            &mut effects,
        );
        server.process = Process::Serves(Box::new(replica.expect("its disk is its own")));

        self.carry_out(id, effects);
        self.step(id, Input::Calendar(CalendarTime(now.0)));
    }

    fn send(&mut self, from: NodeId, to: NodeId, frame: Frame) {
        let arrival = self.now + Duration(self.rng.below(self.slowest_frame.0));
        let link = self.links.get_mut(&(from, to));
        if let Some(link) = link.filter(|link| link.next_report.is_some()) {
            link.frames.push_back((arrival, frame));
        }
    }

    /// Sends a report, and connects first if necessary. A server that bootstraps reports only when
    /// it connects.
    fn report(&mut self, from: NodeId, to: NodeId) {
        let listens = |id| {
            matches!(
                self.servers[&id].process,
                Process::Bootstraps(_) | Process::Serves(_)
            )
        };
        if !listens(from) || !listens(to) {
            return;
        }
        let is_due = match self.links.entry((from, to)).or_default().next_report {
            Some(due) => due <= self.now && self.replica(from).is_some(),
            None => self.once_in(Duration::millis(30)),
        };
        if is_due {
            let mut report = PeerReport::default();
            if let Some(replica) = self.replica(from) {
                report.last = replica.raft().log().last().index;
                report.founders = self.servers[&from].founders.map_or(0, Founders::count);
            }
            self.links.entry((from, to)).or_default().next_report =
                Some(self.now + PeerReport::PAUSE);
            self.send(from, to, Frame::Report(report));
        }
    }

    fn deliver(&mut self, from: NodeId, to: NodeId) {
        while let Some(link) = self.links.get_mut(&(from, to))
            && link.frames.front().is_some_and(|(at, _)| *at <= self.now)
            && let Some((_, frame)) = link.frames.pop_front()
        {
            match frame {
                Frame::Message(envelope) => self.step(to, Input::Message(envelope)),
                Frame::Report(report) => self.on_report(from, to, &report),
            }
        }
    }

    fn on_report(&mut self, from: NodeId, id: NodeId, report: &PeerReport) {
        let server = self.server(id);
        match (&mut server.process, server.founders) {
            (Process::Bootstraps(bootstrap), _) => {
                bootstrap.on_report(from, report);
                let Some(is_new) = bootstrap.is_new_cluster() else {
                    return;
                };
                self.stop(id);
                self.seen.joined += u64::from(!is_new);
                if is_new {
                    self.found(id)
                } else {
                    self.serve(id)
                }
            }
            (Process::Serves(replica), Some(founders)) => {
                let last = replica.raft().log().last().index;
                if let Some(other) = founders.corrected_by(report, last) {
                    server.founders = Some(other);
                    self.seen.corrected += 1;
                    self.stop(id);
                    self.serve(id);
                }
            }
            _ => {}
        }
    }

    fn use_disk(&mut self, id: NodeId) {
        let server = self.server(id);
        match server.work.pop_front() {
            Some(DiskWork::Op(op)) => op.execute(&mut server.disk).expect("there is room"),
            Some(DiskWork::Done(write)) => self.step(id, Input::Durable(write)),
            None if matches!(server.process, Process::Initializes) => self.serve(id),
            None => {}
        }
    }

    fn pass_time(&mut self, id: NodeId) {
        let deadline = self.replica(id).and_then(Replica::deadline);
        if deadline.is_some_and(|due| due <= self.now) {
            self.step(id, Input::Deadline);
        }
        if self.once_in(Duration::millis(50)) {
            let body = RequestBody::Command(Command::OpenSession);
            let request = Request {
                client: ClientId(1),
                id: self.now.0,
                body,
            };
            self.step(id, Input::Request(request));
        }
    }

    fn step(&mut self, id: NodeId, input: Input) {
        let now = self.now;
        let seed = self.seed;
        let mut effects = Effects::default();
        let Process::Serves(replica) = &mut self.server(id).process else {
            return;
        };
        replica.step_all(now, [input], &mut effects);
        assert_eq!(replica.failure(), None, "seed {seed}: {id} stops");

        let founding = replica.founding();
        let superseded = replica.superseded();
        if let Some(own) = founding {
            let first = *self.founding.get_or_insert(own);
            assert_eq!(own, first, "seed {seed}: a second founding is committed");
        }

        self.carry_out(id, effects);
        if let Some(by) = superseded {
            self.stop(id);
            for op in storage::supersede(by) {
                op.execute(&mut self.server(id).disk)
                    .expect("there is room");
            }
            self.serve(id);
        }
    }

    fn carry_out(&mut self, id: NodeId, effects: Effects) {
        for envelope in effects.messages {
            self.send(id, envelope.to, Frame::Message(envelope));
        }
        for write in effects.writes {
            let ops = write.ops.into_iter().map(DiskWork::Op);
            self.server(id)
                .work
                .extend(ops.chain([DiskWork::Done(write.id)]));
        }
        for response in effects.answers {
            if let Outcome::Applied {
                index,
                answer: Answer::SessionOpened(session),
            } = response.outcome
            {
                let earlier = self.acknowledged.insert(index, session);
                assert_eq!(
                    earlier, None,
                    "seed {}: two requests have entry {index}",
                    self.seed
                );
            }
        }
    }

    /// Returns whether the cluster works. It may not if one server was wiped and another joined
    /// late, because both then count as servers that have lost data.
    fn check_end(&self) -> bool {
        let seed = self.seed;
        let replicas = || self.servers.keys().filter_map(|id| self.replica(*id));
        for (index, session) in &self.acknowledged {
            let is_kept = replicas().any(|replica| replica.raft().log().last().index >= *index);
            assert!(is_kept, "seed {seed}: no log has entry {index}");
            for replica in replicas().filter(|replica| replica.applied().index >= *index) {
                let has_it = replica.cache().sessions().any(|(id, _)| id == *session);
                assert!(has_it, "seed {seed}: {} lacks {session}", replica.id());
            }
        }
        let works = replicas().all(|replica| replica.raft().recent_leader().is_some());
        works && !self.acknowledged.is_empty()
    }
}

#[test]
fn one_cluster_is_founded_and_loses_nothing_whatever_happens_to_a_minority_of_disks() {
    const SEEDS: u64 = 300;
    let mut seen = Seen::default();
    let mut working = 0;

    for seed in 0..SEEDS {
        let mut cluster = Cluster::new(seed, &mut seen);
        cluster.run();
        let works = cluster.check_end();
        assert!(
            works || !cluster.wiped.is_empty(),
            "seed {seed}: crashes alone prevent the founding"
        );
        working += u64::from(works);
    }

    println!("{working} of {SEEDS} clusters work: {seen:?}");
    assert!(working > SEEDS / 2);
    let Seen {
        founded_after_wipe,
        joined,
        corrected,
        wiped_after_acknowledgement,
    } = seen;
    assert!(
        founded_after_wipe > 0 && joined > 0 && corrected > 0 && wiped_after_acknowledgement > 0
    );
}
