//! Real replicas start from tables of logs, and do what the answers about those tables say.

use flotilla_core::check::{Check, Checker};
use flotilla_core::sim::log_table::LogTable;
use flotilla_core::sim::{Node, Observer, Scenario, ScenarioFile, World};
use flotilla_core::types::{HEADER, Instant, NodeId, Rng, Term};
use flotilla_core::view::log_answers;
use std::sync::Arc;

const FIGURE_8_C: &str = "1 2 4 / 1 2 / 1 2 / 1 / 1 3";
const FIGURE_8_E: &str = "1 2 4 / 1 2 4 / 1 2 4 / 1 / 1 3";

fn text(logs: &str, more: &str) -> String {
    format!("{HEADER}\nname = 'x'\nend = '9s'\nlogs = {logs:?}\n{more}")
}

fn action(ms: u64, verb: &str, node: u64) -> String {
    format!("[[actions]]\nat = '{ms}ms'\ndo = '{verb}'\nnode = {node}\n")
}

/// Returns the world at a time, and the checks that have failed until then.
fn run(scenario: Scenario, ms: u64) -> (World, Vec<Check>) {
    let mut world = World::new(Arc::new(scenario));
    let mut checker = Checker::default();
    while world
        .next_time()
        .is_some_and(|time| time <= Instant(ms * 1_000))
    {
        let step = world.step().expect("it is due");
        checker.observe(&world, &step);
    }
    (
        world,
        checker
            .violations()
            .iter()
            .map(|failure| failure.check)
            .collect(),
    )
}

fn passing_run(table: &LogTable, more: &str, ms: u64) -> World {
    let text = text(&table.to_string(), more);
    let (world, failed) = run(Scenario::parse(&text).expect("a scenario"), ms);
    assert_eq!(failed, [], "{text}");
    world
}

/// Returns the terms of the entries on each disk.
fn logs(world: &World) -> Vec<Vec<Term>> {
    let terms = |node: &Node| {
        let stored = node.device().stored().expect("a log");
        stored.entries.iter().map(|entry| entry.term).collect()
    };
    world.nodes().iter().map(terms).collect()
}

fn rows(table: &LogTable) -> Vec<Vec<Term>> {
    table.rows.iter().map(|row| row.terms.clone()).collect()
}

/// Draws a possible table. Some have empty logs, or first entries of different terms.
fn any_table(rng: &mut Rng) -> LogTable {
    let servers = rng.between(2, 7);
    loop {
        let mut table: LogTable = vec!["1"; servers as usize]
            .join("\n")
            .parse()
            .expect("a table");
        for row in &mut table.rows {
            row.terms.clear();
            row.is_down = rng.chance(150_000);
        }
        table.term = Term(rng.between(2, 5));
        for term in 1..=table.term.0 {
            let leader = &mut table.rows[rng.below(servers) as usize].terms;
            leader.extend(vec![Term(term); rng.between(1, 2) as usize]);
            let log = leader.clone();
            for row in &mut table.rows {
                let sent = &log[..rng.between(0, log.len() as u64) as usize];
                if rng.chance(600_000) && !row.terms.starts_with(sent) {
                    row.terms = sent.to_vec();
                }
            }
        }
        if table.check_playable().is_ok() {
            return table;
        }
    }
}

#[test]
fn elections_end_as_computed() {
    let mut outcomes = [0, 0];
    for seed in 0..60 {
        let table = any_table(&mut Rng::new(seed));
        let at_rest = passing_run(&table, "", 2_000);
        assert_eq!(logs(&at_rest), rows(&table));

        for row in log_answers(&table.to_string()).rows {
            let world = passing_run(&table, &action(0, "time_out", row.id.into()), 500);
            assert_eq!(
                world.leader(),
                row.can_win.then_some(NodeId(row.id)),
                "{table}"
            );
            outcomes[usize::from(row.can_win)] += 1;

            let winners = [
                &table.rows[row.id as usize - 1].terms[..],
                &[table.term.next()],
            ]
            .concat();
            for (log, given) in logs(&world).iter().zip(&table.rows) {
                let is_repaired = row.can_win && !given.is_down;
                assert_eq!(
                    log,
                    if is_repaired { &winners } else { &given.terms },
                    "{table}"
                );
            }
        }
    }
    assert!(outcomes.iter().all(|count| *count > 50), "{outcomes:?}");
}

#[test]
fn the_named_winner_removes_the_entry_that_can_be_lost() {
    let mut losses = 0;
    for seed in 0..60 {
        let table = any_table(&mut Rng::new(seed));
        let Some(loss) = table.loss() else { continue };
        let down = table.rows.iter().zip(1..).filter(|(row, _)| row.is_down);
        let restarts = String::from_iter(down.map(|(_, node)| action(1, "restart", node)));
        let actions = restarts + &action(1, "time_out", loss.winner.0.into());

        for log in logs(&passing_run(&table, &actions, 500)) {
            assert_ne!(
                log.get(loss.index.0 as usize - 1),
                Some(&loss.term),
                "{table}"
            );
        }
        losses += 1;
    }
    assert!(losses > 20, "{losses}");
}

#[test]
fn no_random_run_loses_a_safe_entry() {
    let mut elections = 0;
    for seed in 0..100 {
        let mut rng = Rng::new(seed);
        let table = any_table(&mut rng);
        let servers = table.rows.len() as u64;
        let mut more = format!("seed = {seed}\nraft.append_entries = 1\nnetwork.loss = '10%'\n");
        for _ in 0..40 {
            let verb =
                ["time_out", "time_out", "crash", "restart", "restart"][rng.below(5) as usize];
            more += &action(rng.between(1, 1_000), verb, rng.between(1, servers));
        }
        more.extend((1..=servers).map(|node| action(1_000, "restart", node)));
        more += "[[actions]]\nat = '1s'\ndo = 'release_timers'";

        let world = passing_run(&table, &more, 4_000);
        let safe = table.safe_entries();
        assert!(
            logs(&world).iter().all(|log| log.starts_with(&safe)),
            "{table}{more}"
        );
        elections += if safe.is_empty() {
            0
        } else {
            world.elections()
        };
    }
    assert!(elections > 100, "{elections}");
}

#[test]
fn the_checks_notice_a_leader_without_a_safe_entry() {
    let more = format!(
        "mutants = ['votes-without-log-check']\n{}",
        action(1, "time_out", 5)
    );
    let scenario = Scenario::parse(&text(FIGURE_8_E, &more)).expect("a scenario");
    assert_eq!(
        run(scenario, 500).1.first(),
        Some(&Check::LeaderCompleteness)
    );
}

#[test]
fn the_cluster_has_its_level_and_serves_clients() {
    let write = "[[actions]]\nat = '1s'\ndo = 'redis'\nclient = 1\ncommand = 'LPUSH jobs a'";
    let table = FIGURE_8_C.parse().expect("a table");
    let world = passing_run(&table, &(action(1, "time_out", 1) + write), 2_000);
    for replica in world
        .nodes()
        .iter()
        .map(|node| node.replica().expect("it runs"))
    {
        assert_eq!(replica.level(), world.scenario().server.level);
        assert_eq!(replica.cache().len(), 1);
    }
}

#[test]
fn a_saved_scenario_keeps_its_logs_and_its_settings() {
    for (more, has_pre_vote) in [("", false), ("raft.pre_vote = true", true)] {
        let scenario =
            Scenario::parse(&text("term 9\nS1: 1 2 down\nS2: 1\nS3:", more)).expect("a scenario");
        assert_eq!(scenario.server.raft.pre_vote, has_pre_vote);
        assert_eq!(Scenario::parse(&scenario.to_toml()), Ok(scenario));
    }
}

#[test]
fn a_scenario_refuses_logs_that_it_cannot_play() {
    let error = |logs, more| {
        Scenario::parse(&text(logs, more))
            .expect_err("refused")
            .to_string()
    };
    let errors = [
        error("1 3 2 / 1 / 1", ""),
        error("1\n1 x\n1", ""),
        error("1 / 1 / 1", "nodes = 5"),
    ];
    expect_test::expect![[r#"
        can't read the scenario: line 4, column 1: in `logs`: Raft can't produce these logs. The log of n1 has entry 3 of term 2 after an entry of a higher term. Terms never fall in a log.
          | logs = "1 3 2 / 1 / 1"
          | ^
        can't read the scenario: line 4, column 1: in `logs`: line 2: "x" is not a term. Write a line for each server, such as "S1: 1 1 2" or "S2: 1 down"
          | logs = "1\n1 x\n1"
          | ^
        nodes is 5, but must be 3, the number of servers in `logs`"#]].assert_eq(&errors.join("\n"));
}

#[test]
fn the_bug_of_figure_8_loses_a_committed_entry_in_its_story() {
    let story = include_str!("../../scenarios/story-figure-8.toml");
    let text = format!("mutants = ['commits-older-terms']\n{story}");
    let (world, failed) = run(Scenario::parse(&text).expect("a scenario"), 260);
    let leader = world.node(NodeId(1)).replica().expect("it runs");
    assert_eq!(leader.raft().commit().0, 2, "{failed:?}");

    let (_, failed) = run(Scenario::parse(&text).expect("a scenario"), 850);
    assert!(failed.contains(&Check::LeaderCompleteness), "{failed:?}");
}

#[test]
fn the_figures_have_the_logs_of_the_paper_with_any_seed() {
    let story = |text| {
        ScenarioFile::parse(text)
            .expect("a file")
            .story
            .expect("a story")
    };
    let seven = story(include_str!("../../scenarios/story-figure-7.toml"));
    let eight = story(include_str!("../../scenarios/story-figure-8.toml"));
    let ending_e = eight.what_if.expect("a second ending").scenario;

    let cases = [
        (
            &seven.told,
            700,
            &["1 1 1 4 4 5 5 6 6 6 8"; 7].join(" / ")[..],
        ),
        (&eight.told, 250, FIGURE_8_C),
        (&eight.told, 850, &["1 3 5"; 5].join(" / ")),
        (&ending_e, 2_000, FIGURE_8_E),
    ];

    for (scenario, ms, expected) in cases {
        for seed in 0..10 {
            let (world, failed) = run(
                Scenario {
                    seed,
                    ..scenario.clone()
                },
                ms,
            );
            assert_eq!(logs(&world), rows(&expected.parse().expect("a table")));
            assert_eq!(failed, []);
        }
    }
}
