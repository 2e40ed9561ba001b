//! What the summary and the list of commands make of the recording of real servers.

use crate::common::{Connection, ask, operate, servers, three, unstarted, wait_for_keys, write};
use crate::flight_recorder::kill_recorded;
use anyhow::{Context, Result};
use flotilla_core::sim::Recording;
use flotilla_core::types::Instant;
use flotilla_core::view::{KeyName, SentQuery, SentRow, Session};
use flotilla_soak::cluster::{Cluster, wait_for};
use std::fs;

/// Replayed to its end, and the file.
fn saved(cluster: &Cluster, node: usize) -> Result<(Session, Vec<u8>)> {
    let path = cluster.folder(node).with_file_name("saved.flotilla");
    operate(cluster, node, &format!("record save {}", path.display()))?;
    let file = fs::read(path)?;
    let mut session = Session::recorded(Recording::open(&file.clone().into())?);
    session.seek(Instant(u64::MAX), u64::MAX);
    Ok((session, file))
}

fn find(session: &mut Session, text: &str) -> Vec<SentRow> {
    let query = SentQuery {
        text: text.into(),
        limit: 100,
        ..SentQuery::default()
    };
    session.sent(&query).rows
}

fn titles(session: &mut Session) -> String {
    String::from_iter(
        session
            .summary()
            .incidents
            .into_iter()
            .map(|incident| incident.title + "\n"),
    )
}

#[test]
fn commands_are_listed_as_they_were_sent_and_without_credentials() -> Result<()> {
    let (cluster, _place) = servers(1, &["record_size=16mb"])?;
    let mut worker = Connection::to(cluster.port(1))?;
    for line in [
        "AUTH default sesame",
        "HELLO 2 AUTH default sesame SETNAME worker",
        "HELLO 2 sesame",
        "AUHT sesame",
        "CONFIG SET requirepass sesame",
        "CONFIG SET password sesame",
        "ACL SETUSER default >sesame",
        "SLOWLOG GET",
        "BLPOP jobs 0.01",
        "RPUSH jobs job:1 job:17",
        "BLPOP jobs 0",
        "MULTI",
        "SADD done job:1",
        "EXEC",
        "EVAL \"return redis.call('set', 'last', 'job:' .. 1)\" 0",
    ] {
        worker.ask(line)?;
    }
    write(&cluster, 1, "later", 1)?;

    let (mut session, file) = saved(&cluster, 1)?;
    assert!(!file.windows(6).any(|window| window == b"sesame"));
    assert_eq!(find(&mut session, "exists"), []);

    let rows = find(&mut session, "job:1");
    let summaries = rows.iter().map(|row| {
        format!(
            "{} {} {} {:?}",
            row.sender,
            &row.command[..4],
            row.reply,
            row.calls
        )
    });
    assert_eq!(
        Vec::from_iter(summaries),
        [
            "worker RPUS 2 []",
            r#"worker BLPO "jobs", "job:1" []"#,
            "worker SADD QUEUED []",
            r#"worker EVAL OK ["set last job:1"]"#,
        ]
    );
    assert!(
        rows.iter().all(|row| row.outcome.starts_with("entry ")),
        "{rows:?}"
    );
    assert_eq!(session.key_history(&KeyName::new(0, b"last")).rows.len(), 1);
    assert_eq!(session.summary().lacks, [""; 0]);
    Ok(())
}

#[test]
fn the_first_command_of_a_server_is_listed_once() -> Result<()> {
    let (mut cluster, _place) = unstarted(1, &["record_size=16mb"])?;
    cluster.start_all()?;
    cluster.wait_for_log(
        1,
        &format!("feature_level={}", flotilla_types::Level::NEWEST),
    )?;
    ask(&cluster, 1, "GET color")?;
    let rows = find(&mut saved(&cluster, 1)?.0, "color");
    let hosts = rows.iter().map(|row| row.sender.split(':').next());
    assert_eq!(Vec::from_iter(hosts), [Some("127.0.0.1")]);
    Ok(())
}

#[test]
fn a_long_script_is_named() -> Result<()> {
    let (cluster, _place) = servers(1, &["record_size=16mb"])?;
    for _ in 0..4 {
        Connection::to(cluster.port(1))?.ask("EVAL \"for i = 1, 2e7 do end\" 0")?;
    }
    let titles = titles(&mut saved(&cluster, 1)?.0);
    assert!(titles.contains("A script ran for"), "{titles}");
    Ok(())
}

#[test]
fn a_paused_leader_and_a_killed_one_are_told_apart_with_the_fate_of_an_open_write() -> Result<()> {
    let (mut cluster, _place) = three(&["record_size=16mb"])?;
    ask(&cluster, 1, "RPUSH jobs job:1 job:2")?;
    wait_for_keys(&cluster, 1)?;
    let paused = cluster.wait_for_leader()?;
    cluster.signal(paused, "STOP")?;
    // It outlasts every timer of the paused server.
    Connection::to(cluster.port(paused % 3 + 1))?.ask("BLPOP none 1")?;
    cluster.signal(paused, "CONT")?;
    cluster.wait_until_whole()?;

    let killed = cluster.wait_for_leader()?;
    let mut worker = Connection::to(cluster.port(killed))?;
    worker.ask("SET ready 1")?;
    let others = [killed % 3 + 1, (killed + 1) % 3 + 1];
    others
        .iter()
        .try_for_each(|node| cluster.signal(*node, "STOP"))?;
    // The first reply shows that the server has read both.
    worker.ask_bytes(b"PING\r\nLPOP jobs\r\n")?;
    kill_recorded(&mut cluster, killed)?;
    others
        .iter()
        .try_for_each(|node| cluster.signal(*node, "CONT"))?;
    wait_for("a write", || write(&cluster, others[0], "later", 1).ok())?;
    cluster.start(killed)?;
    wait_for_keys(&cluster, 3)?;

    let mut session = saved(&cluster, others[0])?.0;
    let titles = titles(&mut session);
    assert!(
        titles
            .lines()
            .any(|title| title.ends_with(&format!("n{killed} was killed"))),
        "{titles}"
    );
    assert!(
        titles
            .lines()
            .any(|title| title.contains(&format!("n{paused}")) && title.ends_with("stood still")),
        "{titles}"
    );
    let pop = find(&mut session, "lpop").pop().context("it was read")?;
    let is_applied = ask(&cluster, killed, "LINDEX jobs 0")? == "job:2";
    let expected = if is_applied {
        "lost: \"job:1\""
    } else {
        "no reply"
    };
    assert_eq!(
        (&*pop.reply, pop.outcome.ends_with("applied, reply lost")),
        (expected, is_applied)
    );
    Ok(())
}

#[test]
fn each_of_two_equal_pops_has_the_entry_that_gave_its_reply() -> Result<()> {
    let (cluster, _place) = servers(1, &["record_size=16mb"])?;
    ask(&cluster, 1, "RPUSH jobs job:1")?;

    // The older pop stands behind a command that blocks.
    let mut older = Connection::to(cluster.port(1))?;
    older.ask_bytes(b"PING\r\nBLPOP none 0\r\nLPOP jobs\r\n")?;
    ask(&cluster, 1, "LPOP jobs")?;
    write(&cluster, 1, "later", 1)?;

    let pops = find(&mut saved(&cluster, 1)?.0, "lpop");
    let summaries = pops
        .iter()
        .map(|pop| (&*pop.reply, pop.outcome.starts_with("entry")));
    assert_eq!(
        Vec::from_iter(summaries),
        [("waits", false), ("\"job:1\"", true)]
    );
    Ok(())
}
