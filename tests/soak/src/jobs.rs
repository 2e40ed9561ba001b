//! A job queue whose leaders fail. Producers push numbers; each worker takes one with BLMOVE into a
//! list of its own, does it, and removes it from there. What was acknowledged and what was done is
//! noted in this process, not in the store.

use crate::client::{Client, Reply};
use crate::cluster::{Cluster, PATIENCE, wait_for};
use anyhow::{Context, Result, ensure};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard};
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

const PRODUCERS: usize = 8;
/// The number of workers: so many that some are blocked when the leader fails.
const WORKERS: usize = 24;
const QUEUE: &str = "jobs";

/// The pause between two jobs of a producer, and before a client connects again.
const PAUSE: Duration = Duration::from_millis(2);
/// How long a client waits for a reply.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Makes a connection for writing, in the given attempt of a client.
pub type Connect = Box<dyn Fn(usize) -> Option<Client> + Sync>;

/// Servers with one leader.
pub trait Store {
    fn connector(&self, timeout: Duration) -> Connect;
    /// A leader that is not `except`.
    fn leader(&self, except: Option<usize>) -> Option<usize>;
    fn wait_until_whole(&self) -> Result<()>;
    fn kill(&mut self, node: usize) -> Result<()>;
    fn start(&mut self, node: usize) -> Result<()>;
    fn signal(&mut self, node: usize, signal: &str) -> Result<()>;
}

impl Store for Cluster {
    fn connector(&self, timeout: Duration) -> Connect {
        let ports = self.ports().to_vec();
        Box::new(move |attempt| Client::connect(ports[attempt % ports.len()], timeout).ok())
    }

    fn leader(&self, except: Option<usize>) -> Option<usize> {
        let mut others = self.nodes().filter(|node| Some(*node) != except);
        others.find(|node| self.info(*node, "raft_role").as_deref() == Some("leader"))
    }

    fn wait_until_whole(&self) -> Result<()> {
        Cluster::wait_until_whole(self)
    }

    fn kill(&mut self, node: usize) -> Result<()> {
        Cluster::kill(self, node)
    }

    fn start(&mut self, node: usize) -> Result<()> {
        Cluster::start(self, node)
    }

    fn signal(&mut self, node: usize, signal: &str) -> Result<()> {
        Cluster::signal(self, node, signal)
    }
}

/// What happens to the leader, until another server leads.
#[derive(Clone, Copy, Debug)]
pub enum Failure {
    Kill,
    Pause,
}

#[derive(Clone, Copy, Debug)]
pub struct Plan {
    /// Producers go on until this many are acknowledged.
    pub jobs: usize,
    /// The number of leader failures. Each comes in the middle of an equal share of the jobs.
    pub failures: usize,
    pub failure: Failure,
}

#[derive(Debug)]
pub struct Outcome {
    pub plan: Plan,
    pub acknowledged: usize,
    /// The jobs that were acknowledged, and never done.
    pub lost: usize,
    pub done_twice: usize,
    /// Pushes that got an error or no reply.
    pub failed: usize,
    /// The times from each failure until another server leads, in ascending order.
    pub failovers: Vec<Duration>,
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let how = match self.plan.failure {
            Failure::Kill => "killed",
            Failure::Pause => "paused",
        };
        let median = self.failovers.get(self.failovers.len() / 2);
        write!(
            f,
            "{} jobs were acknowledged while {} leaders were {how}: {} were lost, and {} were done more than once. \
             {} other pushes got an error or no reply. Median time until another server led: {} ms.",
            self.acknowledged,
            self.failovers.len(),
            self.lost,
            self.done_twice,
            self.failed,
            median.map_or(0, Duration::as_millis)
        )
    }
}

struct Shared {
    connect: Connect,
    is_over: AtomicBool,
    /// Workers take no job for now.
    is_held: AtomicBool,
    /// How many more pushes may be acknowledged for now.
    permits: AtomicUsize,
    next_job: AtomicUsize,
    acknowledged: Mutex<Vec<usize>>,
    /// How often each job was done.
    done: Mutex<BTreeMap<usize, usize>>,
}

impl Shared {
    /// Takes a permit for one push. Fails if none is left, or if another thread interferes.
    fn take_permit(&self) -> bool {
        let left = self.permits.load(Relaxed);
        left > 0
            && self
                .permits
                .compare_exchange(left, left - 1, Relaxed, Relaxed)
                .is_ok()
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("a client does not panic")
}

pub fn run(store: &mut dyn Store, plan: Plan) -> Result<Outcome> {
    let shared = &Shared {
        connect: store.connector(TIMEOUT),
        is_over: AtomicBool::new(false),
        is_held: AtomicBool::new(false),
        permits: AtomicUsize::new(0),
        next_job: AtomicUsize::new(0),
        acknowledged: Mutex::default(),
        done: Mutex::default(),
    };

    store.wait_until_whole()?;
    let mut failovers = thread::scope(|scope| {
        for number in 0..PRODUCERS {
            scope.spawn(move || Connection::new(shared, number).produce());
        }
        for number in 0..WORKERS {
            scope.spawn(move || Connection::new(shared, number).work(&list_of(number)));
        }
        let failovers = inject_failures(store, plan, shared);
        shared.is_over.store(true, Relaxed);
        failovers
    })?;
    failovers.sort_unstable();

    let acknowledged = locked(&shared.acknowledged);
    let done = locked(&shared.done);
    Ok(Outcome {
        plan,
        acknowledged: acknowledged.len(),
        lost: acknowledged
            .iter()
            .filter(|job| !done.contains_key(job))
            .count(),
        done_twice: done.values().filter(|times| **times > 1).count(),
        failed: shared.next_job.load(Relaxed) - acknowledged.len(),
        failovers,
    })
}

fn list_of(worker: usize) -> String {
    format!("{QUEUE}:taken:{worker}")
}

/// Lets the leaders fail. After each share of the jobs, it waits until the store has none left.
fn inject_failures(store: &mut dyn Store, plan: Plan, shared: &Shared) -> Result<Vec<Duration>> {
    let share = plan.jobs / plan.failures;
    let mut failovers = Vec::new();
    let wait_for_jobs = |count: usize| {
        let begin = Instant::now();
        while locked(&shared.acknowledged).len() < count {
            ensure!(
                begin.elapsed() < PATIENCE,
                "waited {PATIENCE:?} for job {count}"
            );
            sleep(PAUSE / 4);
        }
        Ok(())
    };

    for round in 0..plan.failures {
        let leader = wait_for("a leader", || store.leader(None))?;
        // Waiting workers do a job at once. Only one that is still in the queue can be lost.
        shared.is_held.store(round % 2 == 1, Relaxed);
        shared.permits.fetch_add(share, Relaxed);
        wait_for_jobs(round * share + share / 2)?;

        let begin = Instant::now();
        match plan.failure {
            Failure::Kill => store.kill(leader)?,
            Failure::Pause => store.signal(leader, "STOP")?,
        }
        wait_for("another leader", || store.leader(Some(leader)))?;
        failovers.push(begin.elapsed());

        shared.is_held.store(false, Relaxed);
        match plan.failure {
            Failure::Kill => store.start(leader)?,
            Failure::Pause => store.signal(leader, "CONT")?,
        }
        store
            .wait_until_whole()
            .with_context(|| format!("after failure {}", round + 1))?;
        wait_for_jobs((round + 1) * share)?;
        wait_until_empty(shared)?;
    }
    Ok(failovers)
}

fn wait_until_empty(shared: &Shared) -> Result<()> {
    let lists = Vec::from_iter((0..WORKERS).map(list_of));
    let mut exists = vec!["EXISTS", QUEUE];
    exists.extend(lists.iter().map(String::as_str));
    let mut connection = Connection::new(shared, 0);
    wait_for("the workers to empty all lists", || {
        (connection.ask(&exists)? == Reply::Integer(0)).then_some(())
    })
}

struct Connection<'a> {
    shared: &'a Shared,
    attempt: usize,
    client: Option<Client>,
}

impl Connection<'_> {
    fn new(shared: &Shared, attempt: usize) -> Connection<'_> {
        Connection {
            shared,
            attempt,
            client: None,
        }
    }

    /// Sends a command and returns its reply, or `None` after an error or without a reply. The next
    /// command then gets a new connection.
    fn ask(&mut self, words: &[&str]) -> Option<Reply> {
        match self.connected()?.ask(words) {
            Ok(Reply::Error(_)) | Err(_) => self.client = None,
            Ok(reply) => return Some(reply),
        }
        None
    }

    fn connected(&mut self) -> Option<&mut Client> {
        if self.client.is_none() {
            sleep(PAUSE);
            self.attempt += 1;
            self.client = (self.shared.connect)(self.attempt);
        }
        self.client.as_mut()
    }

    /// Pushes jobs until the run is over. A job without an acknowledgement is not pushed again:
    /// another one takes its place.
    fn produce(mut self) {
        let shared = self.shared;
        while !shared.is_over.load(Relaxed) {
            sleep(PAUSE);
            if self.connected().is_none() {
                continue;
            }

            let has_permit = shared.take_permit();
            if has_permit {
                let job = shared.next_job.fetch_add(1, Relaxed);
                match self.ask(&["LPUSH", QUEUE, &job.to_string()]) {
                    Some(_) => locked(&shared.acknowledged).push(job),
                    None => drop(shared.permits.fetch_add(1, Relaxed)),
                }
            }
        }
    }

    fn work(mut self, worker_list: &str) {
        while !self.shared.is_over.load(Relaxed) {
            if self.shared.is_held.load(Relaxed) {
                sleep(PAUSE);
                continue;
            }
            if let Some(Reply::Bulk(job)) =
                self.ask(&["BLMOVE", QUEUE, worker_list, "RIGHT", "LEFT", "0.5"])
                && self.finish(worker_list, &job).is_some()
            {
                continue;
            }
            // A move without a reply may have taken place, or may still do so.
            if let Some(Reply::Array(jobs)) = self.ask(&["LRANGE", worker_list, "0", "-1"]) {
                for job in jobs {
                    if let Reply::Bulk(job) = job {
                        self.finish(worker_list, &job);
                    }
                }
            }
        }
    }

    fn finish(&mut self, worker_list: &str, job: &[u8]) -> Option<Reply> {
        let job = std::str::from_utf8(job).ok()?;
        *locked(&self.shared.done)
            .entry(job.parse().ok()?)
            .or_default() += 1;
        self.ask(&["LREM", worker_list, "1", job])
    }
}
