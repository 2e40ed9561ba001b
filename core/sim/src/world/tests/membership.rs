//! Operators' orders to add and remove members.

use super::run;
use crate::{Scenario, SimEventKind, World};
use flotilla_types::words::list;
use flotilla_types::{Duration, HEADER};
use std::sync::Arc;

/// n4 is to replace n3, and dies at once. Returns the voters after a further order, and why that
/// was refused.
fn after(order: &str) -> (String, Option<String>) {
    let text = format!(
        r#"{HEADER}
        name = "orders"
        end = "4s"
        nodes = 5
        voters = 3
        actions = [
            {{ at = "1s", do = "order_members", add = [4], remove = [3] }},
            {{ at = "1s", do = "kill", node = 4 }},
            {{ at = "2s", do = "order_members", {order} }},
        ]"#
    );

    let mut world = World::new(Arc::new(Scenario::parse(&text).unwrap()));
    let steps = run(&mut world, Duration::secs(4));

    let refusal = steps
        .iter()
        .flat_map(|step| &step.events)
        .find_map(|event| match &event.kind {
            SimEventKind::OrderRefused { why } => Some(why.to_string()),
            _ => None,
        });
    let leader = world.member(world.leader().unwrap()).unwrap();
    (list(&leader.raft().membership().voters), refusal)
}

#[test]
fn an_unfinished_order_can_only_be_cancelled_as_a_whole() {
    let unchanged = || "n1, n2 and n3".to_owned();
    assert_eq!(after("remove = [4]"), (unchanged(), None));
    let refusal =
        "an earlier order still waits for n4 to catch up. Wait for it, or cancel it by removing n4";
    for order in ["remove = [2]", "add = [5], remove = [4]", "remove = [4, 3]"] {
        assert_eq!(after(order), (unchanged(), Some(refusal.into())), "{order}");
    }
}
