//! What a server that has just started waits for, and what the others say about that.

use super::{changes, kinds, run};
use crate::{Scenario, SimEventKind, Step, Traffic, World};
use flotilla_replica::NotReady;
use flotilla_replica::monitoring::AlertKind;
use flotilla_types::{HEADER, Incarnation, NodeId};
use std::sync::Arc;

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const N3: NodeId = NodeId(3);

/// Returns real servers, of which n1 leads after half a second.
fn real(cluster: &str, actions: &str) -> World {
    let text = format!(
        "{HEADER}
        name = 'starts'
        end = '20s'
        as_on_real_server = true
        actions = [{{ at = '400ms', do = 'transfer_leadership', to = 1 }}, {actions}]
        {cluster}"
    );
    World::new(Arc::new(Scenario::parse(&text).expect("well-formed")))
}

/// Returns the kinds of the alerts that were raised, each once.
fn raised(steps: &[Step]) -> Vec<AlertKind> {
    let was_raised = |kind: &&AlertKind| changes(steps, **kind).iter().any(|(_, raised)| *raised);
    AlertKind::ALL.iter().filter(was_raised).copied().collect()
}

const RESTART_N2_WITHOUT_N3: &str = "
    { at = '1s', do = 'crash', node = 3 },
    { at = '3s', do = 'kill', node = 2 },
    { at = '3050ms', do = 'restart', node = 2 },";

#[test]
fn a_planned_wait_raises_no_alert_on_any_server() {
    let distant = "[raft]\nelection_timeout_min = '600ms'\nelection_timeout_max = '1200ms'";
    for cluster in ["nodes = 5", &format!("nodes = 5\n{distant}")] {
        let mut world = real(cluster, RESTART_N2_WITHOUT_N3);
        run(&mut world, 3_000);
        let mut steps = run(&mut world, 4_900);
        assert_eq!(world.not_ready(N2), Some(NotReady::AwaitsReports(vec![N3])));

        steps.extend(run(&mut world, 12_000));
        assert_eq!(raised(&steps), [], "{cluster}");
        assert_eq!(world.not_ready(N2), None);
    }
}

#[test]
fn clients_of_sentinel_wait_through_a_planned_wait_that_costs_the_quorum() {
    let mut world = real(
        "nodes = 3",
        &format!(
            "{{ at = '900ms', do = 'send', client = 1, node = 1, lines = ['SENTINEL MASTERS'] }},
            {RESTART_N2_WITHOUT_N3}
            {{ at = '3100ms', do = 'send', client = 1, lines = ['SET a 1'] }}"
        ),
    );
    run(&mut world, 3_100);
    let steps = run(&mut world, 8_000);

    assert_eq!(changes(&steps, AlertKind::NoLeader), []);
    let traffic = steps.iter().flat_map(Step::traffic);
    let seen = traffic.filter(|event| !matches!(event.traffic, Traffic::Sent(_)));
    let seen = Vec::from_iter(seen.map(|event| event.traffic.clone()));
    assert_eq!(seen, [Traffic::Reply("+OK\r\n".into())]);
}

#[test]
fn a_voter_that_keeps_restarting_is_in_no_planned_wait() {
    let restarts = (4..14).map(|second| {
        format!(
            "{{ at = '{second}s', do = 'kill', node = 2 }},
            {{ at = '{second}050ms', do = 'restart', node = 2 }},"
        )
    });
    let actions = RESTART_N2_WITHOUT_N3.to_owned() + &String::from_iter(restarts);
    let mut world = real("nodes = 3", &actions);
    let mut is_planned_at = |ms| {
        run(&mut world, ms);
        let n1 = world.node(N1);
        let now = n1.clock().at(world.now());
        n1.replica().expect("n1 runs").is_in_planned_wait(now)
    };

    assert!(is_planned_at(3_900));
    assert!(!is_planned_at(13_500));
}

#[test]
fn voters_that_lack_a_committed_entry_name_it_once_its_holder_is_lost() {
    let mut world = real(
        "nodes = 3",
        "{ at = '1s', do = 'keep_image', node = 2, image = 'old' },
        { at = '1s', do = 'crash', node = 3 },
        { at = '1100ms', do = 'redis', client = 1, command = 'SET a 1' },
        { at = '2s', do = 'crash', node = 2 },
        { at = '2s', do = 'restore_image', node = 2, image = 'old' },
        { at = '3s', do = 'restart', node = 2 },
        { at = '3s', do = 'restart', node = 3 },
        { at = '3050ms', do = 'crash', node = 1 },
        { at = '3050ms', do = 'wipe_disk', node = 1 },
        { at = '3100ms', do = 'restart', node = 1 }",
    );
    run(&mut world, 6_000);

    assert_eq!(world.not_ready(N1), Some(NotReady::VoteOnHold));
    for node in [N2, N3] {
        let why = world.not_ready(node);
        assert!(matches!(why, Some(NotReady::LacksEntry(lacked)) if lacked.is_committed));
    }
    for node in world.nodes() {
        assert!(
            kinds(node).contains(&AlertKind::EntryMissing),
            "{}",
            node.id()
        );
    }
}

#[test]
fn a_first_copy_that_names_only_its_own_server_does_not_lead() {
    let mut world = real(
        "nodes = 3\nvoters = 1",
        "{ at = '1s', do = 'keep_image', node = 1, image = 'first' },
        { at = '1s', do = 'change_membership', voters = [1, 2, 3] },
        { at = '2s', do = 'crash', node = 1 },
        { at = '2s', do = 'restore_image', node = 1, image = 'first' },
        { at = '2s', do = 'restart', node = 1 }",
    );
    run(&mut world, 2_000);
    while world.now().0 < 2_500_000 {
        world.step();
        let leads = (world.node(N1).replica()).is_some_and(|n1| n1.raft().leader() == Some(N1));
        assert!(!leads, "at {}", world.now());
    }

    run(&mut world, 6_000);
    assert_eq!(world.not_ready(N1), None);
}

#[test]
fn a_server_that_was_prepared_for_a_new_cluster_joins_without_a_vote() {
    // n2 is a founder, and n4 is not.
    for node in [2, 4] {
        let mut world = real(
            "nodes = 4\nvoters = 3",
            &format!(
                "{{ at = '600ms', do = 'change_membership', voters = [1, 2, 3, 4] }},
                {{ at = '2s', do = 'crash', node = {node} }},
                {{ at = '2s', do = 'init', node = {node} }},
                {{ at = '2s', do = 'isolate', node = 1 }},
                {{ at = '2s', do = 'restart', node = {node} }}"
            ),
        );
        let steps = run(&mut world, 2_010);

        let mut events = steps.iter().flat_map(|step| &step.events);
        assert!(events.any(|event| matches!(event.kind, SimEventKind::ClusterFound { .. })));
        let replica = world.node(NodeId(node)).replica();
        let raft = replica.expect("it runs again").raft();
        assert!(raft.incarnation() > Incarnation::FIRST);
        assert_eq!(raft.is_vote_on_hold(), node == 2, "n4 knows no members yet");
    }
}

#[test]
fn a_server_that_cannot_be_dialed_gets_messages_but_no_forwarded_requests() {
    let mut world = real(
        "nodes = 3\n[clients]\ncount = 2",
        "{ at = '1s', do = 'block_dialing', node = 1 },
        { at = '1s', do = 'send', client = 1, node = 1, lines = ['SET direct 1'] },
        { at = '1s', do = 'send', client = 2, node = 2, lines = ['SET forwarded 1'] }",
    );
    run(&mut world, 2_000);

    let keys = |node| {
        world
            .node(node)
            .replica()
            .map(|server| server.cache().len())
    };
    assert_eq!([N1, N2, N3].map(keys), [Some(1); 3]);
}
