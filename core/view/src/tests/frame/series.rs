//! The charts over time, and the table that compares the servers.

use crate::{ComparisonView, SeriesView, Session};
use flotilla_frame::frame::series::{MIN_SPAN, SPANS};
use flotilla_sim::{Action, Scenario};
use flotilla_types::{Instant, NodeId, with_header};

const SCENARIO: &str = with_header!(
    r#"name = "series"
    seed = 11
    end = "6s"
    nodes = 3
    actions = [
      { at = "400ms", do = "workload", rate = 80, keys = 40, reads_percent = 50, for = "4s" },
      { at = "2s", do = "crash", node = 3 },
      { at = "3s", do = "restart", node = 3 },
    ]
"#
);

fn session(until: u64) -> Session {
    let mut session = Session::parse(SCENARIO).expect("well-formed");
    assert!(session.run_until(Instant(until), u64::MAX));
    session
}

#[test]
fn charts_agree_with_the_comparison_of_servers() {
    let series = session(6_000_000).series();
    assert_eq!(series.until.len(), SPANS);
    assert_eq!(series.until[0], 25_000);

    let third = &chart(&series, "committed")[2];
    // An event at the very end of a span still belongs to it.
    for (at, commit) in series.until.iter().zip(third) {
        let down = (2_000_000..3_000_000).contains(at);
        assert_eq!(commit.is_none(), down, "{at}");
    }

    let session = session(6_000_000);
    let table = session.comparison();
    for place in 0..3 {
        let commit = chart(&series, "committed")[place].last().copied().flatten();
        let commit = commit.expect("it runs").to_string();
        assert_eq!(row(&table, "Committed", place).0, commit);
    }
}

#[test]
fn rates_are_those_of_the_workload() {
    let session = session(1_900_000);
    let leader = session.comparison().leader.expect("it was elected") as usize - 1;
    let series = session.series();
    let newest = |id: &str| {
        let row = &chart(&series, id)[leader];
        row.last().copied().flatten().expect("it is measured")
    };
    assert!((60.0..=100.0).contains(&newest("requests")));
    assert!((10.0..=100.0).contains(&newest("hits")));
    assert!((5.0..=100.0).contains(&newest("answer")), "milliseconds");
    assert!(newest("messages") > newest("requests"));
    assert!(newest("writes") > 0.0);
}

#[test]
fn the_first_two_charts_rise_during_an_outage() {
    let value = |series: &SeriesView, id, row: usize| chart(series, id)[row].last().copied()?;
    let behind = session(2_900_000).series();
    assert_eq!([0, 1].map(|at| &behind.charts[at].id), ["wait", "lag"]);
    assert!(value(&behind, "lag", 2) > Some(20.0), "n3 is down");
    assert!(value(&behind, "lag", 1) < Some(3.0));
    assert!(value(&behind, "wait", 0) < Some(50.0));
    assert!(value(&session(3_500_000).series(), "lag", 2) < Some(3.0));

    let mut session = session(2_100_000);
    session.act(Action::crash(NodeId(2))).expect("possible");
    session.run_until(Instant(2_900_000), u64::MAX);
    let wait = value(&session.series(), "wait", 0).expect("it is measured");
    assert!((700.0..850.0).contains(&wait), "{wait} ms");

    // n3 is back at 3 s, and a leader answers again.
    session.run_until(Instant(5_500_000), u64::MAX);
    assert!(value(&session.series(), "wait", 0) < Some(50.0));
}

#[test]
fn a_command_on_a_connection_counts_as_waiting_unless_it_blocks_on_purpose() {
    let wait_after = |line: &str| {
        let actions = format!(
            "actions = [{{ at = '1s', do = 'send', client = 1, node = 1, lines = ['{line}'] }},
            {{ at = '900ms', do = 'isolate', node = 1 }}]"
        );
        let (settings, _) = SCENARIO.split_once("actions").expect("it has some");
        let mut session = Session::parse(&format!("{settings}{actions}")).expect("well-formed");
        session.run_until(Instant(2_000_000), u64::MAX);
        chart(&session.series(), "wait")[0]
            .last()
            .copied()
            .flatten()
    };
    assert_eq!(wait_after("SET a 1"), Some(1_000.0));
    assert_eq!(wait_after("BLPOP jobs 0"), Some(0.0));
}

#[test]
fn a_direct_command_counts_as_waiting_although_its_client_has_a_connection() {
    let actions =
        "actions = [{ at = '800ms', do = 'send', client = 1, node = 1, lines = ['PING'] },
        { at = '900ms', do = 'crash', node = 2 }, { at = '900ms', do = 'crash', node = 3 },
        { at = '1s', do = 'redis', client = 1, command = 'SET a 1' }]";
    let (settings, _) = SCENARIO.split_once("actions").expect("it has some");
    let mut session = Session::parse(&format!("{settings}{actions}")).expect("well-formed");
    session.run_until(Instant(2_000_000), u64::MAX);

    assert_eq!(
        chart(&session.series(), "wait")[0].last(),
        Some(&Some(1_000.0))
    );
}

fn chart<'s>(series: &'s SeriesView, id: &str) -> &'s [Vec<Option<f64>>] {
    let found = series.charts.iter().find(|chart| chart.id == id);
    &found.expect("there is such a chart").servers
}

#[test]
fn after_going_back_the_series_is_that_of_the_moment_shown() {
    let then = session(2_500_000);
    let mut session = session(6_000_000);
    session.seek(Instant(2_500_000), 0);
    assert_eq!(session.series(), then.series());
    assert_eq!(session.comparison(), then.comparison());
    assert_eq!(session.series().until.last(), Some(&2_500_000));
}

#[test]
fn a_series_is_bounded() {
    let text = SCENARIO.replace("end = \"6s\"", "end = \"500ms\"");
    let scenario = Scenario::parse(&text[..text.find("actions").expect("it has some")]);
    let mut session = Session::new(scenario.expect("well-formed"));
    session.run_until(Instant(4_000_000), u64::MAX);
    let before = session.series();
    assert_eq!(before.until[0], MIN_SPAN.0);
    session.run_until(Instant(30_000_000), u64::MAX);
    let series = session.series();
    assert!(series.until.len() <= 2 * SPANS, "{}", series.until.len());
    assert!(series.until.windows(2).all(|pair| pair[0] < pair[1]));
    assert_eq!(series.until[0] % MIN_SPAN.0, 0);
    session.seek(Instant(4_000_000), 0);
    assert_eq!(session.series(), before);
}

/// Returns the text of a cell, and the difference from the leader's.
fn row(table: &ComparisonView, name: &str, server: usize) -> (String, Option<i64>) {
    let row = table.rows.iter().find(|row| row.name == name);
    let cell = &row.expect("there is such a measure").cells[server];
    (cell.text.clone(), cell.beside_leader)
}

#[test]
fn servers_are_compared_with_their_leader() {
    let mut session = session(1_500_000);
    let leader = session.comparison().leader.expect("it was elected");
    let follower = NodeId(leader % 3 + 1);

    session
        .act(Action::Isolate { node: follower })
        .expect("possible");
    session.run_until(Instant(1_900_000), u64::MAX);

    let table = session.comparison();
    let leads = leader as usize - 1;
    let behind = follower.0 as usize - 1;
    assert_eq!(row(&table, "Status", leads).0, "leader");
    let (text, beside) = row(&table, "Applied", behind);
    let (ahead, none) = row(&table, "Applied", leads);
    let number = |text: &str| text.parse::<i64>().expect("a number");
    assert_eq!((beside, none), (Some(number(&text) - number(&ahead)), None));
    assert!(number(&text) < number(&ahead));

    session.act(Action::crash(follower)).expect("possible");
    session.run_until(Instant(1_950_000), u64::MAX);
    let table = session.comparison();
    assert_eq!(row(&table, "Status", behind).0, "down");
    assert_eq!(row(&table, "Term", behind), ("–".into(), None));
}

#[test]
fn a_slow_disk_and_an_election_show_in_their_charts_and_as_faults() {
    let mut session = session(1_000_000);
    let leader = session.comparison().leader.expect("it was elected");
    let follower = leader % 3 + 1;
    let newest = |session: &Session, id: &str| {
        let series = session.series();
        let row = &chart(&series, id)[follower as usize - 1];
        row.last().copied().flatten().expect("it is measured")
    };

    let term = newest(&session, "term");
    let disk = newest(&session, "disk");
    assert!((0.1..20.0).contains(&disk), "{disk} ms");

    session
        .act(Action::SlowDisk {
            node: NodeId(follower),
            factor: 20,
        })
        .expect("possible");
    session.run_until(Instant(1_500_000), u64::MAX);
    assert!(newest(&session, "disk") > 5.0 * disk);

    session
        .act(Action::crash(NodeId(leader)))
        .expect("possible");
    session.run_until(Instant(1_990_000), u64::MAX);
    assert!(newest(&session, "term") > term);

    let times =
        |session: &Session| Vec::from_iter(session.faults(9).iter().map(|fault| fault.time));
    assert_eq!(times(&session), [1_000_000, 1_500_000]);
    session.seek(Instant(1_200_000), 0);
    session.act(Action::Heal {}).expect("possible");
    assert_eq!(times(&session), [1_000_000]);
}
