//! Clients that are written in Rust. `external/clients.rs` has the others.

use crate::common::three;
use anyhow::Result;
use flotilla_soak::jobs::{self, Failure, Plan};
use redis::{Commands, ExistenceCheck, SetExpiry, SetOptions};

/// A short form of `cargo xtask soak --jobs`.
#[test]
fn every_acknowledged_job_is_done_while_leaders_are_killed() -> Result<()> {
    let plan = Plan {
        jobs: 600,
        failures: 2,
        failure: Failure::Kill,
    };
    let (mut cluster, _place) = three(&[])?;
    let outcome = jobs::run(&mut cluster, plan)?;
    assert_eq!((outcome.acknowledged, outcome.lost), (600, 0), "{outcome}");
    Ok(())
}

#[test]
fn redis_rs() -> Result<()> {
    let (cluster, _place) = three(&[])?;
    for (node, protocol) in [(1, "resp2"), (2, "resp3"), (3, "resp2")] {
        let port = cluster.port(node);
        let client = redis::Client::open(format!("redis://127.0.0.1:{port}/?protocol={protocol}"))?;
        let mut connection = client.get_connection()?;
        let () = connection.set("rs:color", "blue")?;
        assert_eq!(connection.get::<_, String>("rs:color")?, "blue");
        assert_eq!(connection.get::<_, Option<String>>("rs:missing")?, None);
        let options = SetOptions::default()
            .conditional_set(ExistenceCheck::XX)
            .with_expiration(SetExpiry::EX(100));
        let set: Option<String> = connection.set_options("rs:missing", "red", options.clone())?;
        assert_eq!(set, None);
        let set: Option<String> = connection.set_options("rs:color", "red", options)?;
        assert_eq!(set.as_deref(), Some("OK"));
        assert!((1..=100).contains(&connection.ttl::<_, i64>("rs:color")?));
        let () = connection.del("rs:counter")?;
        assert_eq!(connection.incr::<_, _, i64>("rs:counter", 5)?, 5);
        let mut pipeline = redis::pipe();
        let pipeline = pipeline.set("rs:a", 1).ignore().incr("rs:a", 1).get("rs:a");
        assert_eq!(
            pipeline.query::<(i64, String)>(&mut connection)?,
            (2, "2".into())
        );
    }
    Ok(())
}
