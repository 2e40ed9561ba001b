//! A lasting fallback raises a warning, and its remedy ends it.

use super::{act, changes, kinds, leader, run, world};
use crate::{Action, World};
use flotilla_replica::monitoring::{Alert, AlertKind, LeaseObstacle};
use flotilla_types::{Duration, NodeId};

const LEASE_READS: &str = "{ at = '1s', do = 'workload', for = '9s', rate = 5, keys = 5, \
    reads_percent = 100, path = 'lease' }";

/// Reads by lease over round trips of 60 ms, with the other timeouts of real servers.
fn distant_cluster(election_timeout: Duration) -> World {
    let settings = format!(
        "network.latency = '30ms'
        raft.heartbeat_interval = '25ms'
        raft.clock_jump_bound = '50ms'
        raft.election_timeout_min = '{election_timeout}'
        raft.election_timeout_max = '{}'",
        election_timeout.times(2)
    );
    let mut world = world(LEASE_READS, &settings);
    run(&mut world, 9_000);
    world
}

fn lease_obstacle(world: &World) -> Option<LeaseObstacle> {
    let mut raised = world.node(leader(world)).alerts().iter();
    raised.find_map(|raised| match raised.alert {
        Alert::LeaseIneffective { cause, .. } => Some(cause),
        _ => None,
    })
}

#[test]
fn the_advised_timeouts_make_lease_reads_local() {
    let before = distant_cluster(Duration::millis(100));
    let Some(LeaseObstacle::Distance {
        round_trip,
        advised,
        ..
    }) = lease_obstacle(&before)
    else {
        panic!("the alert names the distance");
    };
    assert_eq!(round_trip, Duration::millis(60));
    assert_eq!(before.not_ready(leader(&before)), None);

    let after = distant_cluster(advised);
    let replica = after.node(leader(&after)).replica().expect("it runs");
    let reads = replica.read_counts();
    assert!(reads.lease > 20 && reads.lease_fallback == 0, "{reads:?}");
    assert_eq!(lease_obstacle(&after), None);
}

#[test]
fn a_lease_that_a_failed_transfer_has_ended_is_not_blamed_on_the_network() {
    let mut world = world(LEASE_READS, "");
    run(&mut world, 1_000);
    let node = NodeId(leader(&world).0 % 3 + 1);
    act(&mut world, Action::crash(node));
    act(&mut world, Action::TransferLeadership { to: Some(node) });
    run(&mut world, 9_000);

    assert_eq!(lease_obstacle(&world), Some(LeaseObstacle::FailedTransfer));
}

#[test]
fn a_failover_raises_no_lease_alert() {
    let mut world = world(LEASE_READS, "");
    run(&mut world, 2_000);
    let node = leader(&world);
    act(&mut world, Action::crash(node));
    let steps = run(&mut world, 10_000);

    assert_eq!(changes(&steps, AlertKind::LeaseIneffective), []);
}

#[test]
fn a_dead_model_service_has_an_alert_until_it_is_back() {
    let mut world = world(
        "{ at = '0s', do = 'model_service', mode = 'down' },
        { at = '500ms', do = 'workload', for = '1s', rate = 40, keys = 99, reads_percent = 0, value_least = 99, value_most = 99 },
        { at = '7s', do = 'model_service', mode = 'works' }",
        "cache = { capacity_bytes = 1024, policy = 'learned', model_scores = true }
        model = { warm_up = 0, reserve_ppm = 400000 }",
    );
    let alerts = [4_000, 8_000, 19_900].map(|until_ms| {
        run(&mut world, until_ms);
        kinds(world.node(leader(&world)))
    });

    assert_eq!(alerts, [vec![], vec![AlertKind::ModelUnavailable], vec![]]);
}

#[test]
fn only_a_lasting_overload_has_an_alert() {
    for (duration, is_raised) in [("2s", false), ("9s", true)] {
        let disks = [1, 2, 3].map(|node| {
            format!("{{ at = '1s', do = 'limit_disk', node = {node}, bandwidth = '1 Mbit/s' }}")
        });
        let load = format!(
            "{{ at = '1s', do = 'run_application', client = 1, node = 1, application = 'bulk', \
             duration = '{duration}', connections = 40 }}"
        );
        let mut world = world(&format!("{}, {load}", disks.join(", ")), "");
        run(&mut world, 11_000);

        let node = &world.nodes()[0];
        assert!(world.client_writes(node.id()).shed > 0, "{duration}");
        assert_eq!(kinds(node).contains(&AlertKind::WritesShed), is_raised);
        assert_eq!(world.not_ready(node.id()), None);
    }
}
