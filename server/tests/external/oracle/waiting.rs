//! Blocking commands and messages, in dialogues of several clients.

use crate::common::three;
use crate::common::waiting::{Client, wait_for_blocked};
use crate::programs::Redis;
use anyhow::{Context, Result, ensure};
use flotilla_redis::Value;
use flotilla_soak::cluster::Cluster;

/// Runs a dialogue with Flotilla and with Redis, in both versions, and compares the bytes of the
/// replies. A line names a client from `a` to `c`, how many replies it reads, and what it sends
/// before. `a blocked` waits for that. Each client has another server of the cluster.
fn compare(cluster: &Cluster, dialogue: &str) -> Result<()> {
    compare_in(&[2, 3], cluster.ports(), dialogue)
}

/// Like [`compare`], in these versions and at these ports. `{a}` stands for the id of client `a`.
pub fn compare_in(versions: &[u8], ports: &[u16], dialogue: &str) -> Result<()> {
    let redis = Redis::start()?;
    let run = |ports: &[u16], version: u8| -> Result<Vec<String>> {
        let mut clients = ports
            .iter()
            .map(|port| Client::to(*port))
            .collect::<Result<Vec<_>>>()?;
        for client in &mut clients {
            client.ask(&format!("HELLO {version}"))?;
            client.ask("FLUSHALL")?;
        }

        let id = clients[0].ask("CLIENT ID")?;
        let mut transcript = Vec::new();
        for line in dialogue
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty())
        {
            let at = usize::from(line.as_bytes()[0] - b'a');
            let mut words = line[2..].splitn(2, ' ');
            let Ok(replies) = words.next().unwrap_or_default().parse() else {
                wait_for_blocked(ports[at], 1).context(line.to_owned())?;
                continue;
            };
            if let Some(commands) = words.next() {
                clients[at].send(&commands.replace("{a}", &id))?;
            }
            for _ in 0..replies {
                let (value, bytes) = clients[at]
                    .next()
                    .context(line.to_owned())?
                    .context("closed")?;
                transcript.push(match value {
                    Value::Error(text) => format!("{line}: {:?}", text.split(' ').next()),
                    _ => format!("{line}: {bytes:?}"),
                });
            }
        }
        Ok(transcript)
    };

    for &version in versions {
        let theirs = run(&[redis.1; 3], version)?;
        let ours = run(ports, version)?;
        for (ours, theirs) in ours.iter().zip(&theirs) {
            ensure!(
                ours == theirs,
                "RESP{version}\nFlotilla: {ours}\nRedis:    {theirs}"
            );
        }
    }
    Ok(())
}

#[test]
fn blocking_commands_get_the_replies_of_redis() -> Result<()> {
    let (cluster, _place) = three(&[])?;
    compare(
        &cluster,
        r#"
        a 1 RPUSH there 1 2
        b 2 BRPOP absent there 0; BLPOP there 0
        b 3 RPUSH own 1; BLPOP own 0; BLPOP own 0.01
        a 4 BLMOVE x y LEFT LEFT 0.01; BZPOPMAX x 0.01; BLMPOP 0.01 1 x LEFT; XREAD BLOCK 10 STREAMS x $
        a 5 BLPOP x -1; BLPOP x soon; BLMOVE x y UP LEFT 0; BLMPOP 0 1 x LEFT COUNT 0; XREAD BLOCK 0 STREAMS x bad
        a 2 BZMPOP 0 0 x MIN; BLMPOP 0 3 x LEFT
        a 1 SET text 1
        b 3 BLPOP absent text 0; BZPOPMIN text 0; XREAD BLOCK 0 STREAMS text $
        a 3 MULTI; BLPOP absent 0; EXEC

        a 0 BLPOP x list 0; LLEN list
        a blocked
        b 1 RPUSH list 1 2
        a 2
        c 0 BLMOVE source list RIGHT LEFT 0
        c blocked
        a 1 EVAL "return redis.call('rpush', 'source', 'script')" 0
        c 2 LRANGE list 0 -1
        b 0 BRPOPLPUSH source text 0
        b blocked
        c 1 RPUSH source stays
        b 2 LLEN source
        b 0 BLMPOP 0 2 x renamed RIGHT COUNT 5
        b blocked
        a 1 RENAME list renamed
        b 1
        c 0 BZPOPMIN z 0
        c blocked
        a 4 MULTI; ZADD z 2 two; ZADD z 1 one 3 three; EXEC
        c 3 BZPOPMAX z 0; BZMPOP 0 1 z MIN COUNT 2
        a 1 XADD s 1 old 1
        b 0 XREAD COUNT 1 BLOCK 0 STREAMS s 1
        b blocked
        c 1 XADD s 2 new 2
        b 1
        a 1 SELECT 1
        a 0 BLPOP moved 0
        a blocked
        b 2 RPUSH moved 1; MOVE moved 1
        a 1
        "#,
    )
}

#[test]
fn messages_and_counts_are_those_of_redis() -> Result<()> {
    let (cluster, _place) = three(&[])?;
    compare(
        &cluster,
        r#"
        a 4 UNSUBSCRIBE; PUNSUBSCRIBE x; SUNSUBSCRIBE; PUBLISH news nobody
        a 5 SET k 1; SUBSCRIBE news sport news; PSUBSCRIBE n*
        b 3 PSUBSCRIBE n*; SSUBSCRIBE news; SUBSCRIBE ""
        c 3 PUBLISH news "one\r\ntwo"; SPUBLISH news shard; PUBLISH "" ""
        a 2
        b 3
        c 3 PUBSUB NUMSUB news sport other; PUBSUB NUMPAT; PUBSUB CHANNELS s*
        c 3 PUBSUB SHARDCHANNELS; PUBSUB SHARDNUMSUB news; PUBSUB NUMSUB
        c 4 PUBSUB NUMPAT x; PUBSUB OTHER; PUBLISH news; SUBSCRIBE
        a 5 PING; PING text; PING two texts; GET k; NONSENSE
        c 5 SELECT 3; MULTI; PUBLISH sport first; PUBLISH sport second; EXEC
        c 1 EVAL "return {redis.call('publish', 'sport', 'script'), redis.call('pubsub', 'numpat')}" 0
        c 1 EVAL "redis.call('publish', 'sport', 'before an error') return redis.call('nonsense')" 0
        c 2 EVAL "return redis.call('subscribe', 'sport')" 0; EVAL_RO "return redis.call('publish', 'sport', 1)" 0
        c 1 FLUSHALL
        a 4
        a 5 UNSUBSCRIBE news other; PUNSUBSCRIBE; UNSUBSCRIBE; GET k
        b 3 SUNSUBSCRIBE news; RESET; GET k
        b 2 SUBSCRIBE again; UNSUBSCRIBE
        c 3 PUBLISH news nobody; PUBSUB CHANNELS; PUBSUB NUMPAT
        a 2 SUBSCRIBE last; UNSUBSCRIBE
        a 1 QUIT
        "#,
    )
}
