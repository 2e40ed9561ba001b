//! The repairs that a walkthrough offers.

use crate::Session;
use expect_test::expect;
use flotilla_types::{HEADER, Instant};
use flotilla_walkthrough::repairs;

#[test]
fn the_repair_of_a_link_keeps_its_harmless_limits() {
    let text = format!(
        "{HEADER}\nname = 'x'\nend = '1s'\nnodes = 3\nsites = {{ a = [1, 2], b = [3] }}\nactions = [
        {{ at = '1ms', do = 'set_connection', from = 'b', to = 'a', latency = '45ms', loss_ppm = 9 }},
        {{ at = '1ms', do = 'set_link', from = 2, to = 1, latency = '1s', one_way = true }},
        {{ at = '1ms', do = 'limit_messages', node = 3, bytes = 200 }}]"
    );
    let mut session = Session::parse(&text).expect("a scenario");
    session.seek(Instant(2_000), u64::MAX);

    let mut lines = Vec::new();
    for repair in repairs::all(session.timeline().world()) {
        for action in repair.actions {
            let sentence = flotilla_frame::explain::actions::sentence(&action);
            lines.push(format!("{}: {sentence}\n", repair.name));
            session.act(action).expect("a valid action");
        }
    }

    expect![[r#"
        Remove the message size limit: n3's links pass messages of any size again.
        Stop the message loss: The connection between a and b changes. It has a delay of 45ms.
        Speed up the slow links: The link from n2 to n1 is as usual again.
    "#]]
    .assert_eq(&lines.concat());
    assert_eq!(session.timeline().world().faults(), []);
}
