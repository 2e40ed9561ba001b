//! Keys expire by the calendar. The tests only wait at least some time, so a busy machine can't
//! fail them.

use crate::common::{ask, restart, stop_all, three};
use anyhow::{Result, ensure};
use std::thread::sleep;
use std::time::{Duration, Instant, SystemTime};

const LIFETIME: Duration = Duration::from_millis(1_000);

#[test]
fn downtime_counts_for_the_first_read_after_it() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    assert_eq!(ask(&cluster, 1, "SET stays 1 EX 3600")?, "OK");
    assert_eq!(
        ask(
            &cluster,
            1,
            &format!("SET token 1 PX {}", LIFETIME.as_millis())
        )?,
        "OK"
    );

    cluster.nodes().try_for_each(|node| cluster.kill(node))?;
    sleep(LIFETIME);
    cluster.start_all()?;
    assert_eq!(ask(&cluster, 2, "MGET token stays")?, "(nil) 1");
    Ok(())
}

#[test]
fn restarts_and_a_paused_leader_do_not_stop_time() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    let before = Instant::now();
    assert_eq!(ask(&cluster, 1, "SET lock a PX 600000")?, "OK");
    let after = Instant::now();

    sleep(LIFETIME);
    for node in cluster.nodes() {
        restart(&mut cluster, node, &[])?;
    }
    for signal in ["STOP", "CONT"] {
        cluster
            .nodes()
            .try_for_each(|node| cluster.signal(node, signal))?;
        sleep(LIFETIME / 2);
    }

    let least = after.elapsed().as_millis();
    let passed = 600_000 - ask(&cluster, 3, "PTTL lock")?.parse::<u128>()?;
    let most = before.elapsed().as_millis();
    // What a follower may lose of a second, and the rounding.
    ensure!(
        (least - 50..=most + 5).contains(&passed),
        "{passed} of {least} to {most} ms"
    );
    Ok(())
}

#[test]
fn a_calendar_time_comes_back_as_it_was_given() -> Result<()> {
    let (mut cluster, _place) = three(&[])?;
    let at = SystemTime::UNIX_EPOCH.elapsed()?.as_millis() + 3_600_000;

    for number in 0..20 {
        let at = at + number;
        assert_eq!(
            ask(&cluster, 1, &format!("SET k{number} 1 PXAT {at}"))?,
            "OK"
        );
        assert_eq!(
            ask(&cluster, 2, &format!("PEXPIRETIME k{number}"))?,
            at.to_string()
        );
    }
    assert_eq!(ask(&cluster, 3, &format!("PEXPIREAT k0 {}", at + 7))?, "1");
    assert_eq!(ask(&cluster, 3, "PEXPIREAT k1 1000")?, "1");

    stop_all(&mut cluster)?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    assert_eq!(ask(&cluster, 1, "PEXPIRETIME k0")?, (at + 7).to_string());
    assert_eq!(ask(&cluster, 1, "PEXPIRETIME k1")?, "-2");
    Ok(())
}
