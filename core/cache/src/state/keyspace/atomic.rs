//! Makes a script atomic: its changes can be undone, and no key is evicted while it runs.

use super::{Access, Keyspace};
use crate::OldRule;
use flotilla_types::Fingerprint;

/// A script that runs several times in one log entry is charged the work of compiling only once.
/// This is the most bytes of source per entry that get this discount. It is small enough for the
/// script engine to really keep them compiled.
const COMPILED_BYTES: usize = 256 << 10;

/// The scripts that the present entry has compiled.
#[derive(Debug, Default)]
pub(in crate::state) struct Compiled {
    /// The hashes of the scripts' names.
    names: std::collections::BTreeSet<u64>,
    bytes: usize,
}

impl Keyspace<'_> {
    /// Undoes all changes if `change` fails.
    pub fn all_or_nothing<T, E>(
        &mut self,
        change: impl FnOnce(&mut Keyspace<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let Access::Write(state, out, _) = &mut self.access else {
            return change(self);
        };
        let before = state.begin_changes();
        let mark = out.mark();
        let used = self.used.get_mut().len();

        let result = change(self);
        let (state, out, _) = self.writable();
        if result.is_ok() {
            state.commit_changes(before);
        } else {
            state.roll_back_changes(before);
            out.roll_back(mark);
            self.used.get_mut().truncate(used);
        }
        result
    }

    /// Tells whether the cache is above a limit, its policy can't bring it back, and no excess is
    /// allowed.
    #[must_use]
    pub fn is_over_limit(&self) -> bool {
        !self.when_full.exceeds && self.state().is_over_limit()
    }

    /// Lets later writes exceed the limits, even under a policy that would refuse them. The caller
    /// must bound the excess with [`Keyspace::beyond_excess`].
    pub fn allow_excess(&mut self) {
        self.when_full.exceeds = true;
    }

    /// Postpones eviction until the command has ended. The caller must bound the excess, as for
    /// `allow_excess`.
    pub fn defer_eviction(&mut self) {
        self.when_full.defers = true;
    }

    /// Returns by how many bytes the cache is above a limit plus the [excess](crate::MIN_EXCESS)
    /// that it allows.
    #[must_use]
    pub fn beyond_excess(&self) -> u64 {
        self.state().beyond_excess()
    }

    /// Tells whether this entry has paid for compiling the script. The engine's own cache must not
    /// decide that, because it differs between servers, and all must charge the same work.
    #[must_use]
    pub fn has_compiled(&self, name: &str) -> bool {
        self.compiled.names.contains(&Fingerprint::of(name))
    }

    pub fn note_compiled(&mut self, name: &str, source_bytes: usize) {
        let bytes = self.compiled.bytes + source_bytes;
        if !self.follows(OldRule::EachCallCompiles)
            && bytes <= COMPILED_BYTES
            && self.compiled.names.insert(Fingerprint::of(name))
        {
            self.compiled.bytes = bytes;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Access, Keyspace};
    use crate::state::Output;
    use crate::{Cache, Config, Kind};
    use flotilla_types::{CalendarTime, Index, LogTime, Rng};

    impl Keyspace<'_> {
        /// Runs `action` as a command at this log index, and then checks the cache's invariants.
        pub(crate) fn write_to(
            cache: &mut Cache,
            index: u64,
            action: impl FnOnce(&mut Keyspace<'_>),
        ) {
            let mut out = Output::new(Vec::new());
            let access = Access::Write(&mut cache.state, &mut out, Index(index));
            let mut keyspace = Keyspace::new(access, &cache.config, LogTime::ZERO, 0);
            keyspace.work_left.set(u64::MAX);
            action(&mut keyspace);
            cache.check_invariants();
        }
    }

    /// Any change of keys. Some are within an inner savepoint, unless `is_plain`: then those that
    /// would be undone are made in a clone.
    fn change(keyspace: &mut Keyspace<'_>, rng: &mut Rng, is_plain: bool) {
        let key = [rng.below(30) as u8];
        let expires = rng.chance(500_000).then(|| CalendarTime(1 + rng.below(9)));
        match rng.below(80) {
            0 => keyspace.flush(None).unwrap(),
            1 => keyspace.flush(Some(1)).unwrap(),
            2 => keyspace.swap([0, 1]).unwrap(),
            3..6 => keyspace.select(rng.below(2) as u8),
            6..10 => {
                let fails = rng.chance(500_000);
                let mut inner = |keyspace: &mut Keyspace<'_>| {
                    (0..5).for_each(|_| change(keyspace, rng, is_plain));
                    if fails { Err(()) } else { Ok(()) }
                };
                if !is_plain {
                    return keyspace.all_or_nothing(inner).unwrap_or(());
                }
                let before = keyspace.state().clone();
                if inner(keyspace).is_err() {
                    *keyspace.writable().0 = before;
                }
            }
            10..15 => keyspace.set_expiry(&key, expires),
            15..20 => drop(keyspace.delete(&key)),
            20..30 => drop(keyspace.change(&key, Kind::Set, 200, &mut |set| {
                set.put(&[rng.below(3) as u8], b"");
            })),
            50.. => change_long_string(keyspace, rng),
            _ => {
                let value = vec![key[0]; rng.below(3) as usize * 60];
                keyspace.set(&key, &value, expires).unwrap();
            }
        }
    }

    fn change_long_string(keyspace: &mut Keyspace<'_>, rng: &mut Rng) {
        let [key, other] = [(); 2].map(|()| [b'l', rng.below(2) as u8]);
        if rng.chance(200_000)
            && let Some(cached) = keyspace.peek(&key).cloned()
        {
            keyspace.delete(&key);
            return keyspace.set_moved(&other, &cached, None).unwrap();
        }
        let offset = 4_000 + rng.below(300) as usize;
        let part = vec![rng.below(256) as u8; 1 << rng.below(10)];
        let len = keyspace.peek(&key).map_or(0, |cached| cached.value().len());
        keyspace
            .set_parts(&key, len.max(offset + part.len()), &[(offset, &part)])
            .unwrap();
    }

    #[test]
    fn an_undo_gives_the_state_that_a_clone_has_kept() {
        let mut rng = Rng::new(1);
        let mut evictions = 0;
        let mut cache = Cache::at_newest_level(Config {
            capacity_bytes: 10_000,
            ..Config::default()
        });

        for index in 1..2_000 {
            let fails = rng.chance(500_000);
            let mut expected = cache.clone();
            // Strings that the clone shares would not change in place.
            if index % 4 > 0 {
                for (id, cached) in cache.iter() {
                    let own = cached.separate_value.as_deref().cloned().map(Into::into);
                    expected
                        .state
                        .store
                        .update(id, |copy| copy.separate_value = own);
                }
            }

            if !fails {
                let mut rng = rng.clone();
                Keyspace::write_to(&mut expected, index, |keyspace| {
                    (0..10).for_each(|_| change(keyspace, &mut rng, true));
                });
            }

            Keyspace::write_to(&mut cache, index, |keyspace| {
                let _ = keyspace.all_or_nothing(|keyspace| {
                    (0..10).for_each(|_| change(keyspace, &mut rng, false));
                    evictions += keyspace.writable().1.removed.len();
                    if fails { Err(()) } else { Ok(()) }
                });
            });

            assert_eq!(cache, expected, "entry {index}");
            assert_eq!(cache.memory_written(), expected.memory_written());
            assert!(!cache.state.store.can_undo());
        }
        assert!(evictions > 100, "{evictions}");
    }

    #[test]
    fn an_undo_brings_back_keys_that_were_all_removed_at_once() {
        let mut cache = Cache::at_newest_level(Config::default());
        Keyspace::write_to(&mut cache, 1, |keyspace| {
            (0..5_000_u16).for_each(|key| keyspace.set(&key.to_be_bytes(), b"", None).unwrap());
        });
        let before = cache.clone();

        Keyspace::write_to(&mut cache, 2, |keyspace| {
            let _ = keyspace.all_or_nothing(|keyspace| {
                keyspace.set(&[0, 7], b"changed", None).unwrap();
                keyspace.flush(None).unwrap();
                keyspace.set(&[0, 8], b"new", None).unwrap();
                assert_eq!(keyspace.key_count(), 1);
                Err::<(), ()>(())
            });
        });

        assert_eq!(cache, before);
    }
}
