//! Servers that are added, and sites that change, during a run.

use super::run;
use crate::{Scenario, SimEventKind, World};
use flotilla_types::{Duration, HEADER, NodeId};

fn text(actions: &str, tables: &str) -> String {
    format!(
        "{HEADER}\nname = 'x'\nseed = 11\nend = '6s'\nnodes = 3\nactions = [{actions}]\n{tables}"
    )
}

/// The world at its end, and why actions were refused.
fn ended(text: &str) -> (World, Vec<String>) {
    let scenario = Scenario::parse(text).expect("well-formed");
    assert_eq!(Scenario::parse(&scenario.to_toml()).as_ref(), Ok(&scenario));
    let mut world = World::new(scenario.into());
    let events = run(&mut world, Duration::secs(6))
        .into_iter()
        .flat_map(|step| step.events);
    let refusals = events.filter_map(|event| match event.kind {
        SimEventKind::ActionRefused { why } => Some(why.to_string()),
        _ => None,
    });
    (world, refusals.collect())
}

#[test]
fn clients_find_a_cluster_whose_servers_were_all_replaced() {
    let actions = "
        { at = '500ms', do = 'put', client = 1, key = 'a', value = '1' },
        { at = '1s', do = 'crash', node = 3 },
        { at = '1s', do = 'add_server', replaces = 3 },
        { at = '2s', do = 'add_server', replaces = 2 },
        { at = '3s', do = 'add_server', replaces = 1 },
        { at = '4s', do = 'put', client = 1, key = 'b', value = '2' }";
    for connections in [0, 2] {
        let tables = format!(
            "clients.connections = {connections}\n[expect]\nvoters = [4, 5, 6]\nkeys = 2\nanswered = true"
        );
        let (world, refusals) = ended(&text(actions, &tables));
        let unmet = Vec::from_iter(
            crate::expectations(&world)
                .into_iter()
                .filter(|expectation| !expectation.met),
        );
        assert!(
            unmet.is_empty() && refusals.is_empty(),
            "{connections}: {unmet:?} {refusals:?}"
        );
    }
}

#[test]
fn a_server_that_is_refused_does_not_exist() {
    let mut actions = "
        { at = '0s', do = 'add_server' },
        { at = '1s', do = 'crash', node = 4 },
        { at = '1s', do = 'add_server', site = 'Moon' },
        { at = '1s', do = 'add_server', replaces = 3 },
        { at = '2s', do = 'add_server', replaces = 3 }"
        .to_owned();
    actions += &", { at = '3s', do = 'add_server' }".repeat(6);

    let (world, refusals) = ended(&text(&actions, ""));
    assert_eq!(
        refusals,
        [
            "There is no leader right now.",
            "There is no n4 yet. Add a server first.",
            "There is no site Moon. Name it in [sites] first.",
            "n3 is no member, so it can't be replaced.",
            "A run has at most 9 servers, removed ones included.",
        ]
    );
    assert_eq!(world.nodes().len(), 9);

    let early = Scenario::parse(&text("{ at = '1s', do = 'crash', node = 4 }", ""));
    assert!(
        early
            .expect_err("no n4")
            .to_string()
            .contains("a server, 1 to 3")
    );
}

#[test]
fn links_follow_their_servers_from_site_to_site() {
    let actions = "
        { at = '0s', do = 'set_site', name = 'b', nodes = [3] },
        { at = '0s', do = 'set_connection', from = 'a', to = 'b', latency = '20ms' },
        { at = '1s', do = 'add_server', replaces = 3 }";
    let is_slow = |world: &World, to| {
        world
            .network()
            .limits(NodeId(1), NodeId(to))
            .latency
            .is_some()
    };

    let (world, _) = ended(&text(actions, "sites.a = [1, 2, 3]"));
    assert_eq!([2, 3, 4].map(|to| is_slow(&world, to)), [false, true, true]);

    let anew = "{ at = '2s', do = 'set_site', name = 'b', nodes = [] }, { at = '2s', do = 'set_site', name = 'b', nodes = [2] }";
    let (world, _) = ended(&text(&format!("{actions}, {anew}"), "sites.a = [1, 2, 3]"));
    assert_eq!([2, 3, 4].map(|to| is_slow(&world, to)), [false; 3]);
}
