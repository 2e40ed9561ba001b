//! Client-side caching. A write to `end` marks the end of the expected invalidations, so that a
//! surplus one is noticed. DBSIZE makes a follower apply the earlier writes, which it might
//! otherwise report too.

use super::versions::Release;
use super::waiting::compare_in;
use crate::common::waiting::Client;
use crate::common::{servers, three};
use crate::programs::Redis;
use anyhow::{Context, Result, ensure};
use flotilla_soak::cluster::wait_for;
use flotilla_types::Rng;
use std::collections::BTreeSet;

#[test]
fn each_mode_invalidates_what_redis_does() -> Result<()> {
    let (cluster, _place) = three(&[])?;
    compare_in(
        &[3],
        cluster.ports(),
        r#"
        a 4 CLIENT GETREDIR; CLIENT TRACKINGINFO; CLIENT CACHING YES; CLIENT TRACKING MAYBE
        a 3 CLIENT TRACKING ON PREFIX a; CLIENT TRACKING ON BCAST OPTIN; CLIENT TRACKING ON OPTIN OPTOUT
        a 3 CLIENT TRACKING ON REDIRECT 99999; CLIENT TRACKING ON REDIRECT; CLIENT TRACKING ON BCAST PREFIX a PREFIX ab
        b 3 MSET k 1 j 1; SADD set x; EVAL_RO "return redis.call('get', KEYS[1])" 1 j
        a 1 DBSIZE
        a 4 CLIENT TRACKING ON; CLIENT GETREDIR; CLIENT TRACKINGINFO; CLIENT TRACKING ON BCAST
        a 3 MGET k absent end; SMEMBERS set; EVAL_RO "return redis.call('get', KEYS[1])" 1 j
        b 3 SADD set x; SET k 2; SET k 3
        a 1
        c 1 EVAL "return redis.call('set', 'absent', 1)" 0
        a 1
        c 2 SELECT 1; SET j 2
        a 1
        b 1 SET end 1
        a 1
        a 1 GET k
        a 2 PEXPIRE k 9000
        a 1 GET j
        b 1 FLUSHALL
        a 1

        a 3 CLIENT TRACKING ON OPTIN; CLIENT CACHING NO; GET j
        a 6 CLIENT CACHING YES; CLIENT TRACKINGINFO; MULTI; PTTL k; GET end; EXEC
        a 2 GET absent; CLIENT TRACKING ON OPTOUT
        b 3 SET j 1; SET absent 1; SET k 1
        a 1
        b 1 SET end 1
        a 1

        a 5 CLIENT TRACKING OFF; CLIENT TRACKING ON OPTOUT NOLOOP; CLIENT CACHING NO; CLIENT TRACKINGINFO; GET j
        a 1 MGET k end
        a 1 SET k 2
        b 2 SET j 2; SET end 2
        a 1

        a 3 RESET; HELLO 3 AUTH; CLIENT GETREDIR
        "#,
    )?;
    compare_in(
        &[3],
        cluster.ports(),
        "
        a 1 DBSIZE
        a 3 CLIENT TRACKING ON BCAST PREFIX a: PREFIX b: NOLOOP; CLIENT TRACKING ON BCAST PREFIX a:b; CLIENT TRACKINGINFO
        a 1 SET a:own 1
        b 2 SET other 1; MSET b:2 1 b:1 1
        a 1
        a 3 CLIENT TRACKING OFF; CLIENT TRACKING ON BCAST; CLIENT TRACKINGINFO
        b 1 DEL other
        a 1
        ",
    )
}

#[test]
fn a_redirect_reaches_a_subscriber_in_both_versions() -> Result<()> {
    let (cluster, _place) = servers(1, &[])?;
    compare_in(
        &[2, 3],
        &[cluster.port(1); 3],
        "
        a 1 SUBSCRIBE __redis__:invalidate
        b 2 CLIENT TRACKING ON REDIRECT {a}; GET k
        c 1 SET k 1
        a 1
        c 1 FLUSHDB
        a 1
        ",
    )
}

/// What the tracking client or another one sends at once.
#[derive(Debug)]
enum Step {
    Own(Vec<String>),
    Other(Vec<String>),
    /// The tracking client sets and reads this key, which then expires.
    Expiry(String),
}

fn key(rng: &mut Rng) -> String {
    format!("k{}", rng.below(3))
}

fn command(rng: &mut Rng) -> String {
    let (key, other) = (key(rng), key(rng));
    match rng.below(12) {
        0 => format!("SET {key} 1"),
        1 => format!("SET {key} 2 NX"),
        2 => format!("DEL {key}"),
        3 => format!("MSET {key} 3 other 3"),
        4 => format!("GETSET {key} 4"),
        5 => format!("SADD set {}", rng.below(2)),
        6 => "SCARD set".into(),
        7 => format!("MGET {key} {other}"),
        8 => format!("EXISTS {key}"),
        _ => format!("GET {key}"),
    }
}

/// Draws a pipeline of commands, transactions and scripts.
fn pipeline(rng: &mut Rng, has_scripts: bool) -> Vec<String> {
    let mut lines = Vec::new();
    for _ in 0..=rng.below(4) {
        let commands = Vec::from_iter((0..=rng.below(3)).map(|_| command(rng)));
        match rng.below(20) {
            0 => lines.push("FLUSHDB".into()),
            19 if has_scripts => lines.push(format!(
                "EVAL_RO \"redis.call('GET', KEYS[1])\" 1 {}",
                key(rng)
            )),
            1..5 => lines.extend([vec!["MULTI".into()], commands, vec!["EXEC".into()]].concat()),
            5..9 if has_scripts => {
                let call = |line: &String| format!("redis.call('{}') ", line.replace(' ', "', '"));
                let calls = String::from_iter(commands.iter().map(call));
                lines.push(format!("EVAL \"{calls}\" 4 k0 k1 k2 set"));
            }
            _ => lines.extend(commands),
        }
    }
    lines
}

/// Sends a pipeline, and returns its replies with the messages between them.
fn exchange(client: &mut Client, lines: &[String]) -> Result<Vec<String>> {
    client.send(&lines.join("; "))?;
    let mut received = Vec::new();
    let mut replies = 0;
    while replies < lines.len() {
        let (_, bytes) = client.next()?.context("closed")?;
        replies += usize::from(!bytes.starts_with('>'));
        received.push(bytes);
    }
    Ok(received)
}

/// Runs the steps, and returns what the tracking client has received during each.
fn transcript(ports: [u16; 2], options: &str, steps: &[Step]) -> Result<Vec<Vec<String>>> {
    let (mut own, mut other) = (Client::to(ports[0])?, Client::to(ports[1])?);
    for line in [
        "HELLO 3",
        "FLUSHALL",
        "DBSIZE",
        &format!("CLIENT TRACKING ON {options}"),
    ] {
        own.ask(line)?;
    }

    let mut run = |step: &Step| -> Result<Vec<String>> {
        let mut received = match step {
            Step::Own(lines) => exchange(&mut own, lines)?,
            Step::Other(lines) => exchange(&mut other, lines).map(|_| Vec::new())?,
            Step::Expiry(key) => {
                let lines = [
                    "MULTI",
                    &format!("SET {key} 5 PX 10"),
                    &format!("GET {key}"),
                    "EXEC",
                ];
                let received = exchange(&mut own, &lines.map(String::from))?;
                let is_gone = || (other.ask(&format!("EXISTS {key}")).ok()? == "0").then_some(());
                wait_for("the key to expire", is_gone)?;
                received
            }
        };
        for barrier in ["DBSIZE", "PING"] {
            received.extend(exchange(&mut own, &[barrier.into()])?);
            received.pop();
        }
        Ok(received)
    };
    steps.iter().map(&mut run).collect()
}

/// Returns the words of all messages, because BCAST may divide keys among them in any way.
fn without_order(received: &[String]) -> Vec<String> {
    let messages = received.iter().filter(|bytes| bytes.starts_with('>'));
    let words = messages.flat_map(|message| message.lines());
    let words = BTreeSet::from_iter(words.filter(|word| !word.starts_with('*')));
    words.into_iter().map(String::from).collect()
}

#[test]
fn random_sequences_get_the_invalidations_of_redis_in_the_same_order() -> Result<()> {
    let (cluster, _place) = three(&[])?;
    let redis = Redis::start()?;
    // Before 7.2, Redis tracks a script's declared keys, and ignores NOLOOP for its writes.
    let has_scripts = !Release::of(&redis)?.is_too_old_for("the tracking of scripts");
    let mut rng = Rng::new(1);
    for (options, server) in [
        ("", 1),
        ("", 2),
        ("", 3),
        ("NOLOOP", 2),
        ("BCAST PREFIX k", 3),
    ] {
        let steps = Vec::from_iter((0..50).map(|_| match rng.below(20) {
            0 => Step::Expiry(key(&mut rng)),
            1..7 => Step::Other(pipeline(&mut rng, true)),
            _ => Step::Own(pipeline(&mut rng, has_scripts)),
        }));

        let theirs = transcript([redis.1; 2], options, &steps)?;
        let ours = transcript(
            [server, server % 3 + 1].map(|n| cluster.port(n)),
            options,
            &steps,
        )?;
        for (step, (mut ours, mut theirs)) in steps.iter().zip(ours.into_iter().zip(theirs)) {
            if options.starts_with("BCAST") {
                (ours, theirs) = (without_order(&ours), without_order(&theirs));
            }
            ensure!(
                ours == theirs,
                "n{server} {options}: {step:?}\nFlotilla: {ours:?}\nRedis:    {theirs:?}"
            );
        }
    }
    Ok(())
}
