//! The leader chooses the parameters of the learned policy from its [shadow caches](Shadows), and
//! writes them to the log. Nothing waits for that entry: until it is applied, all servers evict by
//! the former parameters.
//!
//! A shadow cache simulates the policy with other parameters, on a sample of the keys.

use super::Eviction;
use crate::io::Effects;
use crate::io::event::Event;
use crate::shared::Shared;
use flotilla_cache::eviction::{Parameters, Shadows};
use flotilla_cache::{
    Applied, Cache, Command, Execution, Operation, ReadCount, RemovalReason, key_hash,
};
use flotilla_redis::{Run, find};

/// The most reads of one key that are passed on at once. Further reads in a row are hits in every
/// shadow cache, and change none.
const MAX_READS: u32 = 4;

impl Eviction {
    /// See [`Replica::shadows`](crate::Replica::shadows).
    pub(crate) fn shadows(&self) -> Option<&Shadows> {
        self.shadows.as_deref()
    }

    /// Passes reads outside the log, on this server or on a follower, to the shadow caches.
    pub(super) fn learn_from_read(&mut self, shared: &Shared, read: ReadCount) {
        if let Some(shadows) = &mut self.shadows
            && let Some(cached) = shared.cache.get_by_id(read.entry)
        {
            for _ in 0..read.times.min(MAX_READS) {
                shadows.request(key_hash(cached.key()), cached.size(), shared.cache.config());
            }
        }
    }

    /// Passes a command that was just applied to the shadow caches.
    pub(crate) fn learn_from_entry(
        &mut self,
        shared: &Shared,
        command: &Command,
        applied: &Applied,
        out: &mut Effects,
    ) {
        if let (Command::SetParameters(_), Some(parameters)) = (command, shared.cache.parameters())
        {
            out.events.push(Event::ParametersChanged { parameters });
        }

        let Some(present) = parameters_to_choose(shared) else {
            self.shadows = None;
            return;
        };
        let cache = &shared.cache;
        let shadows = self
            .shadows
            .get_or_insert_with(|| Shadows::new(present, cache.len() as u64).into());

        for removed in &applied.removed {
            if removed.why == RemovalReason::Expired {
                shadows.remove(key_hash(&removed.key));
            }
        }
        if let (Command::Apply(apply), Execution::Done) = (command, applied.execution) {
            learn_from_operation(shadows, cache, &apply.operation);
        }
    }

    /// Drops the shadow caches, when this server begins or ceases to lead.
    pub(crate) fn forget_shadows(&mut self) {
        self.shadows = None;
    }

    /// Returns the parameters that the shadow caches have chosen, unless the cache has them
    /// already.
    pub(crate) fn new_parameters(&self, shared: &Shared) -> Option<Parameters> {
        let chosen = self.shadows()?.chosen();
        (shared.cache.parameters()? != chosen).then_some(chosen)
    }
}

/// Returns the policy's present parameters if this server needs shadow caches: it leads, and its
/// cache has keys. So after FLUSHALL, the shadow caches begin anew too.
fn parameters_to_choose(shared: &Shared) -> Option<Parameters> {
    if shared.leads_in().is_none() || shared.cache.is_empty() {
        return None;
    }
    shared.cache.parameters()
}

fn learn_from_operation(shadows: &mut Shadows, cache: &Cache, operation: &Operation) {
    let mut learn = |database: u8, key: &[u8], writes: bool| {
        let hash = key_hash(key);
        if shadows.samples(hash) {
            match cache.get_in(database, key) {
                Some(cached) => shadows.request(hash, cached.size(), cache.config()),
                None if writes => shadows.remove(hash),
                None => {}
            }
        }
    };

    match operation {
        Operation::Batch(operations) | Operation::Series(operations) => {
            operations
                .iter()
                .for_each(|part| learn_from_operation(shadows, cache, part));
        }
        Operation::Redis(command) if command.touches() => {
            if !command.words.is_empty()
                && let Ok(row) = find(&command.words)
            {
                let writes = matches!(row.run, Run::Write(_));
                row.keys(&command.words)
                    .for_each(|key| learn(command.database, key, writes));
            }
        }
        Operation::Redis(_) | Operation::Unchanged { .. } => {}
        other => {
            let writes = !matches!(other, Operation::Read(_));
            other.keys().iter().for_each(|key| learn(0, key, writes));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::cluster::TestCluster;
    use crate::{Consistency, OperatorCommand};
    use flotilla_types::{Duration, Rng};

    fn cluster(policy: &str) -> TestCluster {
        let mut cluster = TestCluster::new(3);
        cluster.configure(&[
            ("maxmemory", "30000"),
            ("model_scores", "false"),
            ("policy", policy),
        ]);
        cluster.wait(Duration::secs(2));
        cluster
    }

    /// Reads keys of two sizes, and writes each that is absent.
    fn misses(cluster: &mut TestCluster, server: u32, requests: u64) -> u32 {
        let mut rng = Rng::new(requests);
        let mut misses = 0;
        for _ in 0..requests {
            let key = rng.below(160) as usize;
            if cluster
                .read(server, Consistency::Quorum, &["GET", &key.to_string()])
                .unwrap()
                == "$-1"
            {
                cluster.write(&["SET", &key.to_string(), &"x".repeat(key % 2 * 1_500)]);
                misses += 1;
            }
            cluster.wait(Duration::millis(5));
        }
        misses
    }

    #[test]
    fn it_misses_less_than_s3_fifo_wherever_clients_read() {
        for server in [1, 2] {
            let [learned, plain] =
                ["learned", "s3-fifo"].map(|policy| misses(&mut cluster(policy), server, 3_000));
            assert!(
                learned < plain * 9 / 10,
                "at n{server}: {learned} and {plain}"
            );
        }
    }

    #[test]
    fn without_a_gain_it_keeps_the_keys_that_s3_fifo_keeps() {
        let [learned, plain] = ["learned", "s3-fifo"].map(|policy| {
            let mut cluster = cluster(policy);
            (0..500).for_each(|key| cluster.write(&["SET", &key.to_string(), "x"]));
            Vec::from_iter(cluster.replica(1).cache().iter().map(|(id, _)| id))
        });
        assert!((50..500).contains(&plain.len()));
        assert_eq!(learned, plain);
    }

    #[test]
    fn parameters_outlast_a_restart_and_a_leader_and_a_recording_repeats_their_choice() {
        let mut cluster = cluster("learned");
        cluster.replays = true;
        misses(&mut cluster, 1, 600);
        cluster.replays = false;
        let chosen = cluster.replica(1).cache().parameters();
        assert!(chosen.unwrap().prefers_small);

        cluster.operate(2, OperatorCommand::TakeSnapshot);
        cluster.start(2);
        cluster.wait(Duration::secs(1));
        cluster.let_lead(2);
        misses(&mut cluster, 2, 20);
        cluster.wait(Duration::secs(1));

        assert_eq!(cluster.replica(2).cache().parameters(), chosen);
        assert_eq!(cluster.replica(2).cache(), cluster.replica(3).cache());
        assert_eq!(
            [1, 2, 3].map(|id| cluster.replica(id).shadows().is_some()),
            [false, true, false]
        );
    }
}
