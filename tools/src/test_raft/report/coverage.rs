//! Reports which checks of `test-raft` ran, and which situations a passing search never reached.

use super::{Outcome, printable};
use crate::test_raft::args::TestRaftArgs;
use crate::test_raft::baseline::Baseline;
use crate::test_raft::plan::fault_kinds;
use flotilla_core::trace::{Check, FaultKind, Field, Fields, Network};
use flotilla_core::types::words::list;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Which checks run, and what the others lack.
pub fn checks(args: &TestRaftArgs, enabled: &[Check], fields: Fields) -> String {
    let total = Check::ALL.len();
    if enabled.len() == total {
        return format!("All {total} invariants can be checked.");
    }
    let mut disabled = BTreeMap::<String, Vec<&str>>::new();
    for check in Check::ALL
        .into_iter()
        .filter(|check| !enabled.contains(check))
    {
        let why = match check.lacks(fields).next() {
            _ if args.trace.is_some() && check.needs_runner() => {
                "Only for a running program".into()
            }
            Some(field) if !args.omits_check(check) => format!("Without `{}`", field.name()),
            _ => "Disabled".into(),
        };
        disabled.entry(why).or_default().push(check.id());
    }
    let disabled = String::from_iter(
        disabled
            .iter()
            .map(|(why, ids)| format!("\n  {why}: {}", ids.join(", "))),
    );
    format!(
        "{} of {total} invariants can be checked. Not checked:{disabled}",
        enabled.len()
    )
}

pub fn summary(enabled: &[Check], fields: Fields, has_failed: bool) -> Value {
    let lacks = |check: Check| Vec::from_iter(check.lacks(fields).map(|field| field.name()));
    let disabled = Check::ALL
        .into_iter()
        .filter(|check| !enabled.contains(check));
    json!({
        "verdict": if has_failed { "failed" } else { "survived" },
        "checks": Vec::from_iter(enabled.iter().map(|check| check.id())),
        "off": BTreeMap::from_iter(disabled.map(|check| (check.id(), lacks(check)))),
        "failure": null,
    })
}

/// Like `Trace::not_covered`, for all runs of a search.
pub fn not_covered(args: &TestRaftArgs, baseline: &Baseline, outcome: &Outcome) -> Vec<String> {
    let seen = &outcome.seen;
    let fields = baseline.traits.fields;
    let mut gaps = seen.coverage.gaps();
    // If no server took a snapshot, the last sentence is the one about snapshots.
    if let (Some(gap), Some(advice)) = (gaps.last_mut(), &baseline.advice.snapshots)
        && !seen.coverage.takes_snapshot
    {
        *gap += &format!(" {advice}");
    }

    if !seen.fields.has(Field::Apply) && !args.omits_check(Check::Progress) {
        gaps.push("No answer has `apply`. If your program leaves out an empty one, it never applies a command.".into());
    }
    let lacking = BTreeSet::from_iter(Check::ALL.into_iter().flat_map(|check| check.lacks(fields)));
    for field in lacking.into_iter().filter(|field| seen.fields.has(*field)) {
        gaps.push(format!(
            "`{}` is not checked, because only later runs have it. Give it in every answer.",
            field.name()
        ));
    }

    let faults = baseline.choices(args).faults;
    let unused = Vec::from_iter(
        fault_kinds()
            .filter(|kind| !faults.contains(kind))
            .map(FaultKind::name),
    );
    if !unused.is_empty() {
        gaps.push(format!("These faults are left out: {}.", list(unused)));
    }
    if baseline.setup.network == Network::Ordered {
        gaps.push("No message overtakes another.".into());
    }
    gaps.extend_from_slice(&outcome.missed_actions);
    gaps
}

/// The lines that follow a good verdict.
pub fn text(gaps: &[String]) -> String {
    let heading = gaps.first().map(|_| "\nNot covered:".into());
    let lines = gaps.iter().map(|gap| format!("\n  {}", printable(gap)));
    heading.into_iter().chain(lines).collect()
}
