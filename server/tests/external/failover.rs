//! Libraries find another server by Sentinel.

use crate::common::output;
use crate::programs::tools;
use anyhow::Result;
use flotilla_soak::cluster::free_ports;
use std::path::Path;
use std::process::Command;

/// With TLS, at the ports that are only Sentinels.
#[test]
fn five_libraries_go_on_when_their_server_is_killed() -> Result<()> {
    five_libraries(&["kill", "--sentinel-port"])
}

#[test]
fn five_libraries_go_on_when_their_server_is_cut_off() -> Result<()> {
    five_libraries(&["cut-off"])
}

fn five_libraries(fault: &[&str]) -> Result<()> {
    let server = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut python = Command::new(tools().join("python/bin/python"));
    python.arg("-B").arg(server.join("tests/failover/run.py"));
    python.arg(env!("CARGO_BIN_EXE_flotilla"));
    python.args(fault).args(["--seconds=0", "--ports"]);
    python.args(free_ports(12).iter().map(u16::to_string));
    // On a busy machine, the servers and the relays between them pause for longer than the usual
    // timeouts.
    python.args([
        "--set=raft.heartbeat_interval=150ms",
        "--set=raft.clock_jump_bound=250ms",
        "--set=raft.election_timeout_min=500ms",
        "--set=raft.election_timeout_max=700ms",
    ]);
    println!("{}", output(&mut python)?);
    Ok(())
}
