//! Runs of random commands, from two clients at two servers.

use super::draw::{draw, pick};
use super::events::Events;
use super::order::is_compact;
use super::pair::Pair;
use super::replies::declared;
use super::{Oracle, has_word};
use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use flotilla_redis::{COMMANDS, Command, Family, Flag, Value, blocking};
use flotilla_types::{Duration, Rng};
use std::cell::RefCell;
use std::collections::BTreeSet;

/// The rows that both have, and for which the manual declares no difference.
pub fn compared_rows(oracle: &Oracle) -> Result<Vec<&'static Command>> {
    let mut pair = oracle.pair(1)?;
    let mut rows = Vec::new();
    for row in COMMANDS {
        // Redis describes each subcommand by itself.
        let name = match row.name {
            "xgroup" => "xgroup|create",
            "xinfo" => "xinfo|stream",
            name => name,
        };

        if let Value::Array(ours) = pair.ours.ask(&format!("COMMAND INFO {}", row.name))?
            && let Value::Array(theirs) = pair.theirs.ask(&format!("COMMAND INFO {name}"))?
            && let ([Value::Array(ours)], [Value::Array(theirs)]) = (&ours[..], &theirs[..])
            && !declared().any(|name| name.eq_ignore_ascii_case(row.name))
        {
            let may_differ = name != row.name
                || row.syntax.ends_with("[WITHSCORE]")
                    && oracle.release.is_too_old_for("WITHSCORE");
            ensure!(
                ours[1] == theirs[1] || may_differ,
                "{name} has another arity in Redis"
            );
            ensure!(ours[3..6] == theirs[3..6], "{name} has other keys in Redis");
            ensure!(
                row.flags.contains(&Flag::DenyOom) == theirs[2].to_string().contains("denyoom"),
                "{name} has another flag `denyoom` in Redis"
            );
            rows.push(row);
        }
    }
    Ok(rows)
}

/// Returns how often a command is drawn. With equal weights, there would mostly be nothing to look
/// at.
fn usual_weight(row: &Command) -> usize {
    match row.name {
        "flushall" | "flushdb" | "reset" => 1,
        "exec" | "hset" | "rpush" | "sadd" | "zadd" | "xadd" => 32,
        _ => 4,
    }
}

/// Whether the command would end soon, with a result that Redis specifies.
fn can_compare(pair: &mut Pair<'_>, row: &Command, words: &[Bytes]) -> Result<bool> {
    let by_name = row.name.contains("lex") || has_word(words, "BYLEX");
    let by_pattern = row.name.starts_with("sort") && has_word(words, "BY");
    if pair.is_in_multi {
        // A transaction leaves no room for commands in between. Redis tests a subcommand already
        // when it queues it.
        return Ok(!by_name
            && !by_pattern
            && !["spop", "script", "pubsub", "xgroup", "xinfo"].contains(&row.name));
    }

    if by_name && let Some(key) = row.keys(words).last() {
        return pair.level_scores(key);
    }
    if by_pattern {
        // Equal strings have no order, and neither has a set that is not compact.
        let kind = pair.theirs.ask_words(&["TYPE".into(), words[1].clone()])?;
        let encoding =
            pair.theirs
                .ask_words(&["OBJECT".into(), "ENCODING".into(), words[1].clone()])?;
        let has_order =
            kind != Value::status("set") || is_compact(&encoding) && pair.compares_order();
        return Ok(has_order && !has_word(words, "ALPHA"));
    }

    let wait = blocking(words).and_then(Result::ok);
    Ok(wait.is_none_or(|wait| wait.timeout.is_some_and(|time| time <= Duration::millis(5))))
}

/// Prepares both clients, before the step with this number.
type Prepare = fn(&mut [Pair<'_>; 2], u64) -> Result<()>;

/// Returns the rows that were sent and never succeeded. `FLOTILLA_ORACLE_SEEDS=100` tries more
/// seeds.
fn run(
    seeds: u64,
    weight: fn(&Command) -> usize,
    prepare: Prepare,
) -> Result<Vec<&'static Command>> {
    let oracle = Oracle::start()?;
    let mut rows = compared_rows(&oracle)?;
    let weighted = Vec::from_iter(rows.iter().flat_map(|row| vec![*row; weight(row)]));
    let mut sent = BTreeSet::new();
    let mut succeeded = BTreeSet::new();
    let events = if oracle.release.is_other_for("keyspace notifications") {
        None
    } else {
        Some(RefCell::new(Events::subscribe(&oracle)?))
    };

    for seed in
        0..std::env::var("FLOTILLA_ORACLE_SEEDS").map_or(Ok(seeds), |seeds| seeds.parse())?
    {
        let mut rng = Rng::new(seed);
        let mut pairs = [oracle.pair(1)?, oracle.pair(2)?];
        for pair in &mut pairs {
            pair.events = events.as_ref();
        }
        pairs[0].settle(true)?;
        for step in 0..3_000 {
            if let Some(events) = &events
                && step % 50 == 0
            {
                events.borrow_mut().draw_setting()?;
            }
            prepare(&mut pairs, step)?;
            let pair = &mut pairs[usize::from(rng.chance(300_000))];
            let row = pick(&weighted, &mut rng);
            if step % 50 == 0 && !pair.is_in_multi {
                pair.both(&format!("HELLO {}", 2 + rng.below(2)))?;
            }
            let words = draw(row, step, &mut rng);
            if oracle.release.leaves_out(row.name, &words) || !can_compare(pair, row, &words)? {
                continue;
            }
            let reply = pair
                .compare(&words)
                .with_context(|| format!("step {step} of seed {seed}"))?;
            let failed = matches!(reply, Value::Error(_));
            match row.name {
                "multi" if !failed => pair.is_in_multi = true,
                "exec" => pair.is_in_multi = false,
                "discard" | "reset" if !failed => pair.is_in_multi = false,
                _ => {}
            }
            sent.insert(row.name);
            if !failed && reply != Value::status("QUEUED") {
                succeeded.insert(row.name);
            }
        }
    }

    if let Some(events) = events {
        events.into_inner().finish()?;
    }
    rows.retain(|row| sent.contains(row.name) && !succeeded.contains(row.name));
    Ok(rows)
}

#[test]
fn commands_get_the_replies_of_redis() -> Result<()> {
    let mut failed = run(3, usual_weight, |_, _| Ok(()))?;
    // Few of these meet a group here, so they have a run of their own.
    failed.retain(|row| row.family != Family::Stream);
    ensure!(failed.is_empty(), "{failed:?} never succeeded");
    Ok(())
}

/// Streams begin again before they have a whole block, in which rough trimming differs.
pub fn renew_streams(pair: &mut Pair<'_>) -> Result<()> {
    for key in ["streama", "streamb", "streamc"] {
        pair.both(&format!("DEL {key}"))?;
        pair.both(&format!("XGROUP CREATE {key} g 0 MKSTREAM"))?;
        for id in ["1", "1-1", "2-0", "3-5", "9"] {
            pair.both(&format!("XADD {key} {id} job mail"))?;
        }
    }
    Ok(())
}

#[test]
fn consumer_groups_get_the_replies_of_redis() -> Result<()> {
    let weight = |row: &Command| match row.name {
        "xreadgroup" | "xinfo" => 8,
        "xgroup" | "xclaim" | "xautoclaim" | "xpending" | "xadd" => 4,
        name => usize::from(row.family == Family::Stream || name == "copy"),
    };
    let failed = run(2, weight, |[pair, _], step| match step % 150 {
        0 => pair.settle(true).and(renew_streams(pair)),
        _ => Ok(()),
    })?;
    ensure!(failed.is_empty(), "{failed:?} never succeeded");
    Ok(())
}

#[test]
fn a_full_cache_refuses_nothing_that_redis_accepts() -> Result<()> {
    // A full Redis queues no command at all.
    let weight = |row: &Command| {
        if row.family == Family::Transactions {
            0
        } else {
            usual_weight(row)
        }
    };
    let prepare: Prepare = |pairs, step| {
        let is_full = match step % 300 {
            0 => false,
            120 => renew_streams(&mut pairs[0]).map(|()| true)?,
            _ => return Ok(()),
        };
        pairs.iter_mut().try_for_each(|pair| pair.set_full(is_full))
    };
    run(1, weight, prepare).map(drop)
}
