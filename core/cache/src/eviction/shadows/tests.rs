use super::{CANDIDATES, MAX_KEYS, Parameters, Shadows, USUAL};
use crate::Config;
use crate::{Command, StampedCommand};
use flotilla_types::Rng;

fn request(shadows: &mut Shadows, maxmemory: u64, keys: impl Iterator<Item = (u64, u64)>) {
    let limits = Config {
        maxmemory,
        ..Config::default()
    };
    keys.for_each(|(key, size)| shadows.request(key, size, &limits));
}

/// Each key is used once more, `gap` new keys later.
fn twice(keys: std::ops::Range<u64>, gap: u64) -> impl Iterator<Item = (u64, u64)> {
    keys.flat_map(move |key| [(key + gap, 100), (key, 100)])
}

fn scan_and_loop() -> impl Iterator<Item = (u64, u64)> {
    (0..10_000).flat_map(|at| [(1_000 + at, 100), (at % 200, 100)])
}

#[test]
fn the_choice_follows_the_load() {
    let mut shadows = Shadows::new(Parameters::USUAL, 0);
    let mut rng = Rng::new(1);

    request(&mut shadows, 100_000, (0..5_000).map(|key| (key, 100)));
    assert_eq!(shadows.chosen(), Parameters::USUAL);

    let keys = (0..30_000).map(|_| rng.below(600));
    request(
        &mut shadows,
        100_000,
        keys.map(|key| (key, 10 + key % 2 * 3_000)),
    );
    assert!(shadows.chosen().prefers_small, "{}", shadows.chosen());

    request(&mut shadows, 100_000, scan_and_loop());
    assert!(shadows.chosen().small_percent <= 30, "{}", shadows.chosen());

    request(&mut shadows, 100_000, twice(20_000..30_000, 80));
    // Only the first of each key's two requests must miss.
    let ratios = Vec::from_iter(shadows.miss_ratios().map(|(_, ratio)| ratio));
    let chosen = ratios[shadows.scores.chosen];
    assert!(
        chosen < 550 && ratios[USUAL] > 900,
        "{chosen} of {ratios:?}"
    );
}

#[test]
fn parameters_that_miss_more_than_the_usual_ones_are_given_up() {
    let mut shadows = Shadows::new(CANDIDATES[8], 0);
    assert_eq!(shadows.chosen(), CANDIDATES[8]);
    request(&mut shadows, 100_000, scan_and_loop());
    assert!(shadows.chosen().has_ghosts, "{}", shadows.chosen());
}

#[test]
fn the_sample_follows_the_size_of_the_cache() {
    let mut shadows = Shadows::new(Parameters::USUAL, 0);
    request(&mut shadows, 36_000_000, (0..300_000).map(|key| (key, 100)));
    assert_eq!(shadows.halvings, 5);
    assert!((MAX_KEYS / 2..=MAX_KEYS).contains(&shadows.policies[USUAL].size().keys));
    request(&mut shadows, 100_000, (0..30_000).map(|key| (key, 100)));
    assert_eq!(shadows.halvings, 0);
}

#[test]
fn shadow_caches_and_parameters_are_read_as_they_were_written() {
    let mut shadows = Shadows::new(Parameters::USUAL, 0);
    request(&mut shadows, 50_000, twice(0..2_000, 90));
    (2_000..2_020).for_each(|key| shadows.remove(key));
    let bytes = postcard::to_vec(&shadows).unwrap();
    assert_eq!(postcard::from_bytes(&bytes), Ok(shadows));
    for parameters in CANDIDATES {
        let stamped = StampedCommand::without_stamp(Command::SetParameters(parameters));
        assert_eq!(StampedCommand::decode(&stamped.encode()), Ok(stamped));
    }
}
