use flotilla_check::failure_search::{CheckedRun, Verdict};
use flotilla_sim::*;
use flotilla_types::*;
#[test]
fn sweep() {
    let n: u64 = std::env::var("N").unwrap().parse().unwrap();
    let (mut three, mut bad, mut rounds) = (0, 0, 0);
    for seed in 0..n {
        let mut run = CheckedRun::in_mode(RunMode::Upgrade, seed, Mutants::default());
        let v = run.finish();
        let reps = || run.world().nodes().iter().filter_map(|n| n.replica());
        three += reps().any(|r| r.level() == Level::THREE) as u32;
        rounds += reps().any(|r| {
            format!("{r:?}")
                .split("ContentComparison { round: Index(")
                .nth(1)
                .is_some_and(|s| !s.starts_with('0'))
        }) as u32;
        if let Verdict::Failed(f) = v {
            bad += 1;
            println!("{seed}: {f}");
        }
    }
    println!("three {three} rounds {rounds} bad {bad}");
}
#[test]
fn speed() {
    use flotilla_cache::*;
    let mut config = Config::default();
    config.capacity_bytes = 1 << 30;
    let mut cache = Cache::new(config);
    cache.apply(
        Index(1),
        &StampedCommand::without_stamp(Command::OpenSession),
    );
    for n in 1..=1_000_000u64 {
        let operation = flotilla_cache::Operation::Put {
            key: format!("key:{n:08}").into(),
            value: vec![7; 100].into(),
            ttl: None,
        };
        cache.apply(
            Index(n + 1),
            &StampedCommand::without_stamp(Command::Apply(Apply {
                session: SessionId(1),
                sequence: Sequence(n),
                acknowledged: Sequence(n),
                operation,
            })),
        );
    }
    let t = std::time::Instant::now();
    let mut f = FrozenContents::of(&cache);
    println!("freeze {:?}", t.elapsed());
    let mut parts = 1;
    while f.read(256 << 10).is_none() {
        parts += 1;
    }
    println!(
        "{} keys {} memory {parts} parts {:?}",
        cache.len(),
        cache.memory(),
        t.elapsed()
    );
}
