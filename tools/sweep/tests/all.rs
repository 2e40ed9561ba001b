//! The released name starts the tools.

use std::process::Command;

#[test]
fn flotilla_sweep_runs_a_scenario() {
    let output = Command::new(env!("CARGO_BIN_EXE_flotilla-sweep"))
        .args(["run", "../../tests/scenarios/leader-crash.toml"])
        .output()
        .expect("it starts");
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{output:?}");
    assert!(printed.contains("crash"), "{printed}");
}
