//! Files of `--record`, with the inputs and effects of release 0.3.0.

use crate::record::{Recorder, Recording, ReplayError, Start};
use flotilla_replica::{CacheOverrides, Effects, Input, Replica, StartError, internal as open};
use flotilla_storage::Disk;
use flotilla_types::internal::{Convert, convert_all};
use flotilla_types::{Fingerprint, Instant};

fn effects_of(open: &open::Effects) -> Effects {
    open.clone().convert().expect("only events are left out")
}

/// Returns the digest that a recording stores for a step. It ignores events newer than 0.3.0.
pub(crate) fn digest(effects: &open::Effects) -> u64 {
    Fingerprint::of(&effects_of(effects))
}

impl Start {
    pub fn replica(&self, disk: &dyn Disk, out: &mut Effects) -> Result<Replica, StartError> {
        let mut open = open::Effects::default();
        let replica = self.replica_with(self.setup(&CacheOverrides::default()), disk, &mut open);
        out.append(&mut effects_of(&open));
        replica
    }
}

impl Recorder {
    pub fn step(&mut self, at: Instant, inputs: &[Input], effects: &Effects) {
        self.add_step(at, &convert_all(inputs.to_vec()), &effects.clone().into());
    }
}

impl Recording<'_> {
    /// Repeats the steps up to the first that has other effects. `watch` gets the effects of the
    /// start and of each step before that one. Returns the replica at the end.
    pub fn replay(&self, mut watch: impl FnMut(&mut Effects)) -> Result<Replica, ReplayError> {
        self.repeat(|effects| watch(&mut effects_of(effects)))
    }
}

/// [`Recording::read`] and [`Recording::replay`] in one. Also returns the number of steps.
pub fn replay(
    recording: &[u8],
    watch: impl FnMut(&mut Effects),
) -> Result<(Replica, u64), ReplayError> {
    let recording = Recording::read(recording).map_err(|_| ReplayError::Format)?;
    Ok((recording.replay(watch)?, recording.steps()))
}
