//! An operator restarts the servers of a busy cluster in turn, each as soon as the one before is
//! ready.

use flotilla_core::raft::quorum::majority;
use flotilla_core::replica::{PeerReport, Readiness};
use flotilla_core::sim::{Action, Node, Scenario, Timeline, World};
use flotilla_core::types::{Duration, HEADER, Instant, NodeId, Rng};

/// How often the operator looks.
const POLL: Duration = Duration::millis(5);

/// Longer than the clients' deadline, so that requests fail if the other servers are no majority.
const DOWN: Duration = Duration::secs(3);

struct Operator {
    timeline: Timeline<()>,
    /// The readiness of each server.
    readiness: Vec<Readiness>,
    next_report: Instant,
    seed: u64,
}

impl Operator {
    /// Starts a busy cluster. Small appends make a server take long to catch up.
    fn new(seed: u64, nodes: u32) -> Operator {
        let text = format!(
            r#"{HEADER}
            name = "rolling restart"
            seed = {seed}
            end = "600s"
            nodes = {nodes}
            actions = [{{ at = "1s", do = "workload", rate = 30, keys = 50, reads_percent = 30 }}]
            clients = {{ count = 2, window = 4, deadline = "2500ms", timeout = "200ms", backoff_max = "100ms" }}
            raft = {{ append_entries = 2, inflight_appends = 1 }}"#
        );
        Operator {
            timeline: Timeline::new(Scenario::parse(&text).expect("it is valid"), ()),
            readiness: vec![Readiness::default(); nodes as usize],
            next_report: Instant::ZERO,
            seed,
        }
    }

    fn act(&mut self, action: Action) {
        self.timeline.act(action).expect("it is possible");
    }

    fn poll(&mut self) {
        let until = self.timeline.cursor() + POLL;
        let seed = self.seed;
        self.timeline.run_until(until, u64::MAX, &mut |world, _| {
            let working = working(world);
            let needed = majority(world.nodes().len());
            let has_booted = world.nodes().iter().all(|node| node.runs() > 0);
            assert!(
                working >= needed || !has_booted,
                "seed {seed}: only {working} servers work at {}",
                world.now()
            );
        });

        if until < self.next_report {
            return;
        }
        self.next_report = until + PeerReport::PAUSE;

        let world = self.timeline.world();
        let running = || world.nodes().iter().filter_map(Node::replica);
        for from in running() {
            let mut report = PeerReport::default();
            report.commit = from.raft().commit();
            report.leads = from.raft().recent_leader() == Some(from.id());
            for to in running().filter(|to| to.id() != from.id()) {
                self.readiness[to.id().0 as usize - 1].on_report(&report);
            }
        }
    }

    fn wait(&mut self, span: Duration) {
        let until = self.timeline.cursor() + span;
        while self.timeline.cursor() < until {
            self.poll();
        }
    }

    fn is_ready(&self, id: NodeId) -> bool {
        let world = self.timeline.world();
        let node = world.node(id);
        let readiness = &self.readiness[id.0 as usize - 1];
        let now = node.clock().at(self.timeline.cursor());
        node.replica()
            .is_some_and(|replica| readiness.not_ready(replica, now).is_none())
    }

    fn restart(&mut self, node: NodeId, loses_disk: bool) {
        self.act(Action::ShutDown { node });
        self.wait(DOWN);
        assert!(self.timeline.world().node(node).replica().is_none());
        if loses_disk {
            self.act(Action::WipeDisk { node });
        }
        self.act(Action::Restart { node });
        self.readiness[node.0 as usize - 1] = Readiness::default();
        // The new connections begin with reports.
        self.next_report = Instant::ZERO;
        let limit = self.timeline.cursor() + Duration::secs(30);
        while !self.is_ready(node) {
            let now = self.timeline.cursor();
            let seed = self.seed;
            assert!(now < limit, "seed {seed}: {node} never gets ready");
            self.poll();
        }
    }
}

/// The servers that run, may vote, and have all that was committed when they started.
fn working(world: &World) -> usize {
    world.nodes().iter().filter(|node| is_working(node)).count()
}

fn is_working(node: &Node) -> bool {
    let (Some(replica), Some(start)) = (node.replica(), node.last_start()) else {
        return false;
    };
    let raft = replica.raft();
    raft.log().last().index >= start.cluster_commit && !raft.votes_on_hold().contains(&node.id())
}

#[test]
fn a_rolling_restart_that_waits_for_readiness_keeps_a_majority_and_fails_no_request() {
    let mut wiped = 0;
    for seed in 0..12 {
        let nodes = if seed % 4 == 3 { 5 } else { 3 };
        let mut rng = Rng::new(seed);
        let mut operator = Operator::new(seed, nodes);
        operator.wait(Duration::secs(2));
        for node in (1..=nodes).map(NodeId) {
            let loses_disk = rng.below(3) == 0;
            wiped += u32::from(loses_disk);
            operator.restart(node, loses_disk);
        }
        operator.act(Action::StopWorkload {
            client: None,
            drain: true,
        });
        operator.wait(DOWN);
        for client in operator.timeline.world().clients() {
            let answers = client.answers();
            assert!(answers.all > 200, "seed {seed}: {answers:?}");
            let open = client.in_flight() + client.queued();
            assert_eq!((answers.refused, open), (0, 0), "seed {seed}");
        }
    }
    assert!(wiped > 0);
}
