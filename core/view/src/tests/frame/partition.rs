//! A label is a prediction. The random runs count no votes: they send a write, and see which
//! servers apply it.

use crate::{Session, StageNetwork};
use flotilla_types::{HEADER, Instant, Rng};
use std::collections::BTreeSet;

/// Returns a scenario file. Each action is a time in milliseconds, and what follows `do =`.
fn scenario(head: &str, actions: &[(u64, String)]) -> String {
    let row = |(ms, what): &(u64, String)| format!("{{ at = '{ms}ms', do = {what} }},\n");
    let rows = String::from_iter(actions.iter().map(row));
    format!("{HEADER}\nname = 'x'\nend = '20s'\nnodes = 5\n{head}\nactions = [\n{rows}]")
}

fn network_at(session: &mut Session, ms: u64) -> StageNetwork {
    session.seek(Instant(ms * 1_000), u64::MAX);
    session.stage().network
}

/// Returns the network as it is shown after `faults`. The faults come at 1 s, while n1 leads.
fn after(sites: &str, faults: &[&str], ms: u64) -> StageNetwork {
    let actions = Vec::from_iter(faults.iter().map(|fault| (1_000, fault.to_string())));
    let text = scenario(&format!("seed = 11\nsites = {{ {sites} }}"), &actions);
    network_at(&mut Session::parse(&text).expect("a scenario"), ms)
}

const SPLIT: &str = "'partition', groups = [[1, 2, 3], [4, 5]]";
const ISOLATE: &str = "'isolate', node = 1";

#[test]
fn a_side_counts_the_voters_that_work() {
    let change = "'change_membership', voters = [1, 4, 5]";
    for (faults, expected) in [
        (&[SPLIT][..], "3 of 5: can write; 2 of 5: no majority"),
        (&[ISOLATE], "1 of 5: no majority; 4 of 5: can elect soon"),
        (
            &[SPLIT, "'crash', node = 3"],
            "2 of 5 running here: no majority; 2 of 5: no majority",
        ),
        (
            &[SPLIT, "'pause', node = 3"],
            "2 of 5 voting: no majority; 2 of 5: no majority",
        ),
        (
            &[SPLIT, change],
            "3 of 5 old and 1 of 3 new: no majority; 2 of 5: no majority",
        ),
        (&[SPLIT, "'cut', from = 1, to = 2"], ""),
    ] {
        let sides = after("", faults, 1_060).sides;
        let labels = sides
            .iter()
            .map(|side| format!("{}: {}", side.share, side.can));
        assert_eq!(Vec::from_iter(labels).join("; "), expected);
    }
}

#[test]
fn a_site_takes_no_credit_for_the_servers_of_another() {
    let two = "A = [1, 2, 3], B = [4, 5]";
    let three = "A = [1, 2], B = [3], C = [4, 5]";
    for (sites, fault, expected) in [
        (two, SPLIT, "3 of 5, can write; 2 of 5, no majority"),
        (two, ISOLATE, ""),
        (
            three,
            SPLIT,
            "3 of 5 with B, can write; 3 of 5 with A, can write; 2 of 5, no majority",
        ),
    ] {
        let sites = after(sites, &[fault], 2_000).sites;
        let labels = sites.iter().filter_map(|site| site.labels.first().cloned());
        assert_eq!(Vec::from_iter(labels).join("; "), expected);
    }
}

/// Draws random faults. They follow each other closely, so that they interrupt elections and
/// changes of members.
fn random_faults(rng: &mut Rng) -> Vec<(u64, String)> {
    let split = |rng: &mut Rng| -> (Vec<u64>, Vec<u64>) {
        let bits = rng.between(1, 30);
        (1..=5).partition(|id| (bits >> (id - 1)) & 1 == 1)
    };

    let count = rng.between(2, 5);
    let mut ms = 600;
    let mut faults = Vec::new();
    let partition = rng.below(count);
    for place in 0..count {
        let node = rng.between(1, 5);
        let (some, others) = split(rng);
        let on = |verb: &str| format!("'{verb}', node = {node}");
        let link = format!("from = {node}, to = {}", node % 5 + 1);
        let change = format!("'change_membership', voters = {some:?}");

        let actions = match rng.below(11) {
            _ if place == partition => {
                vec![format!("'partition', groups = [{some:?}, {others:?}]")]
            }
            0 => vec![on("crash")],
            1 => vec![on("pause")],
            2 => vec![on("hang_disk")],
            3 => vec![on("isolate")],
            4 => vec![on("crash"), on("wipe_disk"), on("restart")],
            5 => vec![format!("'cut', {link}")],
            6 => vec![format!("'set_link', {link}, loss_ppm = 1000000")],
            7 | 8 => vec![format!("{change}, learners = {others:?}")],
            _ => vec![change],
        };

        let longest = [20, 300][rng.below(2) as usize];
        ms += rng.between(1, longest);
        faults.extend(actions.into_iter().map(|action| (ms, action)));
    }
    faults
}

#[test]
fn in_random_runs_a_write_succeeds_on_the_sides_that_are_said_to_have_a_majority() {
    let mut seen = BTreeSet::new();
    for seed in 0..120 {
        let rng = &mut Rng::new(seed);
        let mut actions = random_faults(rng);
        // Messages from before the last fault have arrived.
        let now = actions[actions.len() - 1].0 + rng.between(60, 300);
        actions.push((now, "'put', client = 1, key = 'probe', value = 'x'".into()));

        let (west, east): (Vec<u32>, Vec<u32>) =
            (1..=5).partition(|id| u64::from(*id) <= seed % 4 + 1);
        let head = format!(
            "seed = {seed}\nvoters = {}\nsites = {{ W = {west:?}, E = {east:?} }}",
            rng.between(3, 5)
        );
        let text = scenario(&head, &actions);
        let session = &mut Session::parse(&text).expect("a scenario");

        let network = network_at(session, now);
        let leader = session.comparison().leader;
        network_at(session, now + 8_000);

        let has_it = |id: &u32| !session.find_keys(Some(*id), "probe", 1).rows.is_empty();
        for side in &network.sides {
            let wrote = side.servers.iter().any(has_it);
            assert_eq!(side.majority, wrote, "{side:?}\n{text}");
            let leads = leader.is_some_and(|id| side.servers.contains(&id));
            assert!(side.can != "can write" || leads, "{side:?}\n{text}");
            seen.insert(side.can);
            seen.extend(
                ["old", "running", "voting"]
                    .into_iter()
                    .filter(|word| side.share.contains(word)),
            );
        }

        for site in &network.sites {
            if site.labels.iter().any(|label| label == "can write") {
                let mut writers = (1..=5).filter(has_it);
                assert!(
                    writers.all(|id| site.servers.contains(&id)),
                    "{site:?}\n{text}"
                );
                seen.insert("site");
            }
        }
    }

    assert_eq!(
        Vec::from_iter(seen).join(", "),
        "can elect a leader, can elect soon, can write, no majority, old, running, site, voting"
    );
}
