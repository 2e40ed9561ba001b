//! Runs nextest, Cargo's and wasm-pack's test harness, or Playwright, and reads its closing lines.

use anyhow::Result;
use xshell::Cmd;

use crate::{job, progress};

/// The usual name of the phase in which a runner works.
pub(crate) const PHASE: &str = "Compiling and running the tests";

/// Runs tests, prints the runner's closing lines, and returns the number of passed tests.
pub(crate) fn run(phase: &str, command: Cmd<'_>) -> Result<usize> {
    // Escape codes would hide the closing lines.
    let command = command.env("CARGO_TERM_COLOR", "never");
    let output = job::run(phase, command.env_remove("FORCE_COLOR"))?;

    let closing = closing_lines(&output);
    progress::say_unless_verbose(&closing.join("\n"));
    Ok(closing.into_iter().filter_map(passed).sum())
}

/// Returns the totals, and the slowest tests if the runner lists them.
fn closing_lines(output: &str) -> Vec<&str> {
    let mut lines = Vec::from_iter(output.lines().filter(|line| !line.is_empty()));
    let begins_summary = |line: &&str| {
        let line = line.trim_start();
        line.starts_with("Summary [") || line == "The slowest tests:"
    };
    if let Some(start) = lines.iter().rposition(begins_summary) {
        return lines.split_off(start);
    }

    // The harness prints totals for each test program, also for those without tests.
    lines.retain(|line| line.starts_with("test result:") && passed(line) != Some(0));
    lines
}

/// Returns the number before the word "passed".
fn passed(line: &str) -> Option<usize> {
    let (before, _) = line.split_once(" passed")?;
    before.rsplit(' ').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::{closing_lines, passed};

    const NEXTEST: &str = "
        PASS [   0.010s] (1/12) flotilla::all explore::elections
    test result: ok. 1 passed; 0 failed; 0 ignored
     Summary [  20.000s] 12 tests run: 12 passed (1 slow), 3 skipped
        SLOW [  11.000s] (12/12) flotilla::all killed::leader";

    const HARNESS: &str = "
test a_vote_is_kept ... ok
test result: ok. 5 passed; 0 failed; 0 ignored
test result: ok. 0 passed; 0 failed; 0 ignored
test result: ok. 10 passed; 0 failed; 1 ignored";

    const PLAYWRIGHT: &str = "
  ✓  1 [e2e] › e2e/checks.spec.ts:7:1 › 3 passed checks are listed (2.0s)

  The slowest tests:
     2.0 s  steps.spec.ts:7 › a write is passed on

  7 passed (9.1s)";

    #[test]
    fn each_passed_test_is_counted_once() {
        for (output, lines, tests) in [(NEXTEST, 2, 12), (HARNESS, 2, 15), (PLAYWRIGHT, 3, 7)] {
            let closing = closing_lines(output);
            assert_eq!(closing.len(), lines, "{closing:#?}");
            assert_eq!(closing.into_iter().filter_map(passed).sum::<usize>(), tests);
        }
    }
}
