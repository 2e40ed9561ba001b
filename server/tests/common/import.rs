//! Running `flotilla import`, and the saved files of Redis and Valkey.

use super::{Connection, operate};
use anyhow::{Result, ensure};
use flotilla_redis::Value;
use flotilla_soak::cluster::Cluster;
use std::path::Path;

/// Returns a path relative to the package, which is the tests' working directory. The clone's path
/// may have spaces, at which [`operate`] would split it.
pub fn dumps() -> &'static Path {
    Path::new("tests/dumps")
}

pub fn dump(name: &str) -> String {
    format!("{}/{name}.rdb", dumps().display())
}

pub fn import(cluster: &Cluster, arguments: &str) -> Result<String> {
    operate(cluster, 1, &format!("import {arguments}"))
}

#[track_caller]
pub fn refused_with_all(result: Result<String>, all: &[&str]) {
    let said = result.expect_err("something is left out").to_string();
    for words in all {
        assert!(said.contains(words), "no {words} in {said}");
    }
}

pub fn run_all(server: &mut Connection, lines: &[&str]) -> Result<()> {
    lines.iter().try_for_each(|line| {
        let reply = server.ask(line)?;
        ensure!(!matches!(reply, Value::Error(_)), "{line}: {reply}");
        Ok(())
    })
}
