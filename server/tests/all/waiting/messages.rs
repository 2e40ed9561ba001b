use super::{Client, SHORT_LOG, skip_entries, wait_for_blocked};
use crate::common::{ask, number, operate, servers, three};
use anyhow::{Result, ensure};
use flotilla::record::Recording;
use flotilla_cache::Answer;
use flotilla_raft::Message;
use flotilla_replica::Outcome;
use flotilla_soak::cluster::{Cluster, wait_for};

fn subscriber(cluster: &Cluster, node: usize) -> Result<Client> {
    let mut client = Client::to(cluster.port(node))?;
    let reply = client.ask("SUBSCRIBE news")?;
    ensure!(reply == "[subscribe news 1]", "{reply}");
    Ok(client)
}

fn wait_for_count(cluster: &Cluster, node: usize, count: usize) -> Result<()> {
    let expected = format!("news {count}");
    wait_for(&expected, || {
        let reply = ask(cluster, node, "PUBSUB NUMSUB news").ok()?;
        (reply == expected).then_some(())
    })
}

#[test]
fn a_pipeline_of_subscriptions_does_not_wait_for_an_entry_for_each() -> Result<()> {
    let (cluster, _place) = servers(1, &[])?;
    let mut client = subscriber(&cluster, 1)?;
    let before = number(&cluster, 1, "raft_applied")?;
    client.send(&("SUBSCRIBE task; UNSUBSCRIBE task; ".repeat(200) + "UNSUBSCRIBE; ECHO end"))?;
    for _ in 0..200 {
        assert_eq!(client.receive()?, "[subscribe task 2]");
        assert_eq!(client.receive()?, "[unsubscribe task 1]");
    }
    assert_eq!(client.receive()?, "[unsubscribe news 0]");
    assert_eq!(client.receive()?, "end");
    let entries = number(&cluster, 1, "raft_applied")? - before;
    ensure!(entries < 40, "{entries}");
    Ok(())
}

#[test]
fn what_is_undone_publishes_nothing_and_a_message_passes_a_blocked_command() -> Result<()> {
    let (cluster, _place) = servers(1, &["cache.found_bytes=65536"])?;
    let mut both = Client::to(cluster.port(1))?;
    let mut other = Client::to(cluster.port(1))?;
    both.ask("HELLO 3")?;
    assert_eq!(
        both.ask("SUBSCRIBE news; BLPOP jobs 0")?,
        "[subscribe news 1]"
    );
    wait_for_blocked(cluster.port(1), 1)?;
    let listed = ask(&cluster, 1, "CLIENT LIST TYPE pubsub")?;
    assert!(listed.contains(" flags=Pb db=0 sub=1 psub=0 ") && listed.lines().count() == 1);

    for line in ["MULTI", "PUBLISH news transaction", "INCRBY k x"] {
        other.ask(line)?;
    }
    assert!(other.ask("EXEC")?.contains("undone"));
    let script =
        r#"EVAL "redis.call('publish', 'news', 'script') return string.rep('x', 70000)" 0"#;
    assert!(other.ask(script)?.contains("are accepted"));
    assert_eq!(other.ask("PUBLISH news kept")?, "1");
    assert_eq!(both.receive()?, "[message news kept]");

    other.ask("MULTI")?;
    assert!(
        other
            .ask("SUBSCRIBE news")?
            .contains("can't be part of a transaction")
    );
    Ok(())
}

#[test]
fn all_subscribers_get_all_messages_in_one_order_while_leaders_change() -> Result<()> {
    let (mut cluster, _place) = three(&["request_timeout=60s"])?;
    let subscribers = cluster.nodes().map(|node| subscriber(&cluster, node));
    let mut subscribers = subscribers.collect::<Result<Vec<_>>>()?;

    let mut sent = 0;
    for _ in 0..2 {
        let leader = cluster.wait_for_leader()?;
        let mut publisher = Client::to(cluster.port(leader % 3 + 1))?;
        for number in 0..100 {
            publisher.send(&format!("PUBLISH news {}", sent + number))?;
            if number == 50 {
                cluster.signal(leader, "STOP")?;
            }
        }
        for _ in 0..100 {
            assert_eq!(publisher.receive()?, "3");
        }
        sent += 100;
        cluster.signal(leader, "CONT")?;
        wait_for("the former leader to follow", || {
            cluster.leader().filter(|node| *node != leader)
        })?;
    }

    for subscriber in &mut subscribers {
        for number in 0..sent {
            assert_eq!(subscriber.receive()?, format!("[message news {number}]"));
        }
        assert_eq!(subscriber.ask("UNSUBSCRIBE")?, "[unsubscribe news 0]");
    }
    Ok(())
}

#[test]
fn a_server_that_skips_messages_closes_its_subscribers() -> Result<()> {
    let (mut cluster, _place) = three(&SHORT_LOG)?;
    let follower = cluster.wait_for_leader()? % 3 + 1;
    let mut skipped = subscriber(&cluster, follower)?;
    skip_entries(&mut cluster, follower, "PUBLISH news skipped")?;
    assert_eq!(skipped.receive()?, "closed");
    cluster.wait_for_log(follower, "may have skipped messages")?;
    // If the leader was writing a snapshot, the follower gets that one too, and closes its
    // subscribers again.
    cluster.wait_until_whole()?;
    wait_for_count(&cluster, follower, 0)?;
    let mut again = subscriber(&cluster, follower)?;
    assert_eq!(ask(&cluster, follower, "PUBLISH news again")?, "1");
    assert_eq!(again.receive()?, "[message news again]");
    Ok(())
}

#[test]
fn subscriptions_end_with_their_client_and_with_their_server() -> Result<()> {
    let (mut cluster, _place) = three(&["cache.session_timeout=3600s"])?;
    let _stays = subscriber(&cluster, 1)?;
    drop(subscriber(&cluster, 2)?);
    wait_for_count(&cluster, 1, 1)?;

    let _stopped = subscriber(&cluster, 2)?;
    cluster.stop(2)?;
    wait_for_count(&cluster, 1, 1)?;
    cluster.start(2)?;
    cluster.wait_until_whole()?;

    let _killed = subscriber(&cluster, 2)?;
    cluster.kill(2)?;
    wait_for_count(&cluster, 1, 2)?;
    cluster.start(2)?;
    wait_for_count(&cluster, 1, 1)?;

    let mut removed = subscriber(&cluster, 3)?;
    cluster.wait_until_whole()?;
    operate(&cluster, 1, "member remove 3")?;
    assert_eq!(removed.receive()?, "closed");
    wait_for_count(&cluster, 1, 1)
}

#[test]
fn a_server_that_is_silent_for_a_session_timeout_loses_its_subscribers() -> Result<()> {
    let (mut cluster, _place) = three(&["cache.session_timeout=2s"])?;
    let leader = cluster.wait_for_leader()?;
    let follower = leader % 3 + 1;
    let mut paused = subscriber(&cluster, follower)?;
    let mut alone = Client::to(cluster.port(follower))?;
    cluster.signal(follower, "STOP")?;
    wait_for_count(&cluster, leader, 0)?;
    cluster.signal(follower, "CONT")?;
    assert_eq!(paused.receive()?, "closed");

    cluster.wait_until_whole()?;
    // The first write finds out that the session has expired.
    ask(&cluster, follower, "SET k 1")?;
    let mut cut_off = subscriber(&cluster, follower)?;
    assert_eq!(alone.ask("BLPOP jobs 0.01; BLPOP jobs 0")?, "nil");
    cluster.kill(leader)?;
    cluster.kill(follower % 3 + 1)?;
    assert_eq!(cut_off.receive()?, "closed");
    assert!(alone.receive()?.contains("CLUSTERDOWN"));
    Ok(())
}

#[test]
fn a_subscriber_that_does_not_read_is_closed_for_its_memory() -> Result<()> {
    let (cluster, _place) = servers(1, &["maxmemory-clients=8mb"])?;
    let _slow = subscriber(&cluster, 1)?;
    let mut publisher = Client::to(cluster.port(1))?;
    let script = r#"EVAL "return redis.call('publish', 'news', string.rep('x', 500000))" 0"#;
    let mut sent = 0;
    while publisher.ask(script)? == "1" {
        sent += 1;
        ensure!(sent < 200, "100 MB wait");
    }
    ensure!(sent >= 16, "closed after {sent} messages");
    cluster.wait_for_log(1, "maxmemory-clients")
}

/// The replay takes no notices, and has the same effects.
#[test]
fn a_leader_announces_a_message_at_once_also_in_a_replay() -> Result<()> {
    // A follower is not told if its answers are late by a quarter of the election timeout. With
    // the usual timeout, a busy machine is enough for that.
    let patient = [
        "raft.election_timeout_min=2s",
        "raft.election_timeout_max=3s",
    ];
    let (mut cluster, place) = three(&patient)?;
    let file = place.path().join("n1.recording");
    cluster.stop(1)?;
    cluster.start_with(1, &["--record", &file.display().to_string()])?;
    cluster.wait_until_whole()?;
    wait_for("n1 to lead", || {
        ask(&cluster, 1, "FLOTILLA TRANSFER 1").ok()?;
        cluster.leader().filter(|leader| *leader == 1)
    })?;

    let mut subscribers = [subscriber(&cluster, 1)?, subscriber(&cluster, 2)?];
    assert_eq!(ask(&cluster, 1, "PUBLISH news hello")?, "2");
    for subscriber in &mut subscribers {
        assert_eq!(subscriber.receive()?, "[message news hello]");
    }
    cluster.stop(1)?;

    let mut announced = Vec::new();
    Recording::read(&std::fs::read(&file)?)?.replay(|effects| {
        for response in &effects.answers {
            if let Outcome::Applied {
                index,
                answer: Answer::Reply(_),
            } = response.outcome
            {
                let mut sent = effects.messages.iter().map(|envelope| &envelope.message);
                announced.push(sent.any(
                    |message| matches!(message, Message::AppendRequest(append) if append.commit >= index),
                ));
            }
        }
    })?;
    assert_eq!(announced, [true]);
    Ok(())
}
