//! Tests which servers still serve when links are cut. Three servers have six directed links, so
//! there are 64 ways to cut them.

use super::{run, send};

const LINKS: [(u32, u32); 6] = [(1, 2), (2, 1), (1, 3), (3, 1), (2, 3), (3, 2)];

/// The servers whose clients can write and read, again and again, from 2 s after the cuts on.
fn serving(cuts: &[(u32, u32)]) -> Vec<u32> {
    let cut =
        |(from, to): &(u32, u32)| format!("{{ at = '1s', do = 'cut', from = {from}, to = {to} }},");
    let mut actions = Vec::from_iter(cuts.iter().map(cut));
    for at_ms in [3_000, 5_000, 7_000] {
        for client in 1..=3 {
            let [write, read] = ["INCR", "GET"].map(|name| format!("{name} count:{client}"));
            actions.push(send(at_ms, (client, 1), &[&write, &read]));
        }
    }
    let run = run(&actions);
    let is_served =
        |client: &u32| run.replies(*client) == [":1", "$1 1", ":2", "$1 2", ":3", "$1 3"];
    (1..=3).filter(is_served).collect()
}

#[test]
fn there_is_service_exactly_if_two_servers_are_connected_both_ways() {
    for bits in 0..1 << LINKS.len() {
        let places = (0..LINKS.len()).filter(|place| bits >> place & 1 == 1);
        let cuts = Vec::from_iter(places.map(|place| LINKS[place]));
        let is_whole = |&(a, b): &(u32, u32)| !cuts.contains(&(a, b)) && !cuts.contains(&(b, a));
        let pairs = Vec::from_iter(LINKS.into_iter().filter(is_whole));
        let serving = serving(&cuts);
        // Of two such pairs, one may lack the leader.
        let is_right = if pairs.is_empty() {
            serving.is_empty()
        } else {
            pairs
                .iter()
                .any(|(a, b)| serving.contains(a) && serving.contains(b))
        };
        assert!(is_right, "with the cuts {cuts:?}, these serve: {serving:?}");
    }
}
