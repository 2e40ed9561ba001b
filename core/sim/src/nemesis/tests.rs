use super::*;
use crate::ScenarioFile;
use crate::scenario::Operation;

fn run(mode: RunMode, seed: u64) -> FaultyRun {
    let mut run = FaultyRun::new(mode, seed, Mutants::default());
    let until = run.ends() + RESTART_AGAIN_AFTER + Duration::secs(1);
    while run.world().now() < until && run.step().is_some() {}
    run
}

/// A run with a nemesis leaves a valid scenario that reads back as it was written and gives the
/// same history without the nemesis.
#[test]
fn a_run_with_a_nemesis_replays_from_its_file() {
    for &mode in RunMode::ALL {
        for seed in 0..4 {
            let run = run(mode, seed);
            let text = run.world().scenario().to_toml();
            let explain = |error| format!("{mode:?} {seed}: {error}\n{text}");
            let read = ScenarioFile::parse(&text)
                .map_err(explain)
                .expect("accepted")
                .scenario;
            assert_eq!(read, **run.world().scenario(), "{mode:?} {seed}");
            let mut again = World::new(Arc::new(read));
            while again.steps() < run.world().steps() && again.step().is_some() {}
            let fingerprint = run.world().fingerprint();
            assert_eq!(again.fingerprint(), fingerprint, "{mode:?} {seed}");
        }
    }
}

#[test]
fn all_faults_are_undone_at_the_end() {
    for seed in 0..20 {
        let run = run(RunMode::Storm, seed);
        let world = run.world();
        assert_eq!(world.network().cuts().count(), 0, "seed {seed}");
        for node in world.nodes() {
            let runs = node.replica().is_some() || run.nemesis.left_down == Some(node.id());
            assert!(runs, "seed {seed}: {:?}", node.status());
            assert_eq!(node.device().slowness(), 1, "seed {seed}");
            assert_eq!(node.input_queue().slowness(), 1, "seed {seed}");
            assert!(!node.input_queue().is_paused(), "seed {seed}");
            assert_eq!(node.clock().drift_ppm(), 0, "seed {seed}");
        }
    }
}

/// The leaders that a nemesis with only this fault isolates, and whether each was a leader of
/// figure 8.
fn cut_off(kind: FaultKind, seed: u64) -> Vec<(NodeId, bool)> {
    let mut run = FaultyRun::new(RunMode::FlakyNetwork, seed, Mutants::default());
    run.nemesis.kinds = vec![kind];
    let mut all = Vec::new();
    while run.world().now() < run.ends() {
        let known = run.world().scenario().actions.len();
        let before = targeted_faults::figure_8_leader(run.world());
        if run.step().is_none() {
            break;
        }
        let after = targeted_faults::figure_8_leader(run.world());
        for pair in run.world().scenario().actions[known..].windows(2) {
            if let [Action::Heal {}, Action::Isolate { node }] = [&pair[0].action, &pair[1].action]
            {
                all.push((*node, [before, after].contains(&Some(*node))));
            }
        }
    }
    all
}

/// Each leader is isolated while the one before it returns.
#[test]
fn leaders_alternate() {
    let turns = |seed| {
        let all = cut_off(FaultKind::AlternateLeaders, seed);
        all.windows(2).filter(|pair| pair[0].0 != pair[1].0).count()
    };
    let max_ms = (0..20).map(turns).max();
    assert!(max_ms >= Some(3), "{max_ms:?} turns at most");
}

/// More than a quarter of the isolated leaders are leaders of figure 8. Without a fault that waits
/// for them, it is at most a quarter.
#[test]
fn figure_8_leaders_are_common() {
    let all: Vec<_> = (0..20)
        .flat_map(|seed| cut_off(FaultKind::AlternateLeaders, seed))
        .collect();
    let heirs = all
        .iter()
        .filter(|(_, figure_8_leader)| *figure_8_leader)
        .count();
    assert!(4 * heirs > all.len(), "{heirs} of {}", all.len());
}

/// Keys that expire together are removed one after the other. Only these requests use them alone.
#[test]
fn clients_write_to_keys_that_have_expired() {
    let writes = |seed| {
        let mut run = FaultyRun::new(RunMode::FlakyNetwork, seed, Mutants::default());
        run.nemesis.kinds = vec![FaultKind::WriteToExpired];
        while run.world().now() < run.ends() && run.step().is_some() {}
        let actions = run.world().scenario().actions.iter();
        actions
            .filter(|timed| writes_expiring_key(&timed.action))
            .count()
    };
    let all: usize = (0..20).map(writes).sum();
    assert!(all >= 20, "{all} writes in 20 runs");
}

fn writes_expiring_key(action: &Action) -> bool {
    let Action::Ask { operation, .. } = action else {
        return false;
    };
    match operation {
        Operation::Touch { key, .. }
        | Operation::Increment { key, .. }
        | Operation::Append { key, .. }
        | Operation::Delete { key }
        | Operation::CompareAndSwap { key, .. } => key.starts_with('e'),
        _ => false,
    }
}

/// Each kind of a mode occurs for some seeds, and is absent for others.
#[test]
fn each_seed_has_some_kinds_of_faults() {
    let drawn: Vec<Vec<FaultKind>> = (0..60)
        .map(|seed| {
            FaultyRun::new(RunMode::Storm, seed, Mutants::default())
                .nemesis
                .kinds
        })
        .collect();
    for kind in RunMode::Storm.row().faults {
        assert!(drawn.iter().any(|kinds| kinds.contains(kind)), "{kind:?}");
        assert!(drawn.iter().any(|kinds| !kinds.contains(kind)), "{kind:?}");
    }
}
