//! Spreads the runs of `test-raft` over threads, with the same result as one thread would give.

use super::cluster::Cluster;
use super::plan::Plan;
use super::process::Program;
use super::run::{self, Run, Seen, Setup};
use anyhow::Result;
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::thread;

pub struct Workers<'a> {
    clusters: Vec<Cluster<'a>>,
    /// What has occurred in all runs so far.
    pub seen: Seen,
}

impl<'a> Workers<'a> {
    pub fn new(program: &'a Program, jobs: Option<NonZeroUsize>, dir: &Path) -> Workers<'a> {
        let jobs = jobs.or_else(|| thread::available_parallelism().ok());
        let cluster = |job: usize| Cluster::new(program, dir.join(job.to_string()));
        let clusters = (0..jobs_that_fit(jobs.map_or(1, NonZeroUsize::get)))
            .map(cluster)
            .collect();
        Workers {
            clusters,
            seen: Seen::default(),
        }
    }

    pub fn run(&mut self, setup: &Setup, plan: Plan) -> Result<Run> {
        run::run(&mut self.clusters[0], setup, plan).inspect(|run| self.seen.add(&run.seen))
    }

    pub fn run_in_new_processes(&mut self, setup: &Setup, plan: Plan) -> Result<Run> {
        self.clusters[0].end_processes();
        self.run(setup, plan)
    }

    /// Runs `plan(0)`, `plan(1)` and so on until one is `None`. Returns the first result that is
    /// wanted, and its index.
    pub fn first(
        &mut self,
        setup: &Setup,
        plan: impl Fn(usize) -> Option<Plan> + Sync,
        is_wanted: impl Fn(&Result<Run>) -> bool + Sync,
    ) -> Option<(usize, Result<Run>)> {
        let next = AtomicUsize::new(0);
        let is_found = AtomicBool::new(false);
        let seen = Mutex::new(&mut self.seen);
        let work = |cluster: &mut Cluster| {
            while !is_found.load(SeqCst) {
                let index = next.fetch_add(1, SeqCst);
                let result = run::run(cluster, setup, plan(index)?);
                if let Ok(run) = &result {
                    seen.lock().expect("a run does not panic").add(&run.seen);
                }
                if is_wanted(&result) {
                    is_found.store(true, SeqCst);
                    return Some((index, result));
                }
            }
            None
        };

        thread::scope(|scope| {
            let threads = Vec::from_iter(
                self.clusters
                    .iter_mut()
                    .map(|cluster| scope.spawn(|| work(cluster))),
            );
            let found = threads
                .into_iter()
                .filter_map(|thread| thread.join().expect("a run does not panic"));
            found.min_by_key(|(index, _)| *index)
        })
    }
}

/// Returns how many of `jobs` fit within the limit of open files. First tries to raise that limit,
/// which on macOS is only 256.
#[cfg(unix)]
fn jobs_that_fit(jobs: usize) -> usize {
    use flotilla_core::trace::MAX_SERVERS;
    use rustix::process::{Resource, getrlimit, setrlimit};
    /// Three pipes for each server, and the directories that a job reads or removes.
    const FILES_PER_JOB: u64 = 3 * MAX_SERVERS as u64 + 5;

    // Count one more job for the files of the tool itself.
    let wanted = (jobs as u64)
        .saturating_add(1)
        .saturating_mul(FILES_PER_JOB);
    let mut limit = getrlimit(Resource::Nofile);
    if limit.current.is_some_and(|current| current < wanted) {
        limit.current = Some(wanted.min(limit.maximum.unwrap_or(wanted)));
        let _ = setrlimit(Resource::Nofile, limit);
    }
    let files = getrlimit(Resource::Nofile).current.unwrap_or(wanted);
    (files.min(wanted) / FILES_PER_JOB).saturating_sub(1).max(1) as usize
}

#[cfg(windows)]
fn jobs_that_fit(jobs: usize) -> usize {
    jobs
}
