//! Lets seeded visitors act at random, so that the oracle checks runs that no test names.

mod moves;

use super::visitor::Visitor;
use flotilla_replica::ClientId;
use flotilla_sim::{Action, Node, World};
use flotilla_types::{HEADER, InjectedBug, Instant, Rng};
use flotilla_walkthrough::{Fact, repairs};

/// The seeds of the visitors, unless `FLOTILLA_STEP_SEEDS` names another range.
const SEEDS: &str = "0..24";

/// How many repairs and attempts to commit a cluster gets, half a second apart.
const RECOVERY_ROUNDS: usize = 60;

fn pick<T: Copy>(rng: &mut Rng, all: &[T]) -> T {
    all[rng.below(all.len() as u64) as usize]
}

/// Writes a scenario with three or five servers. Half have a busy client, and a third an injected
/// bug.
fn scenario(seed: u64, rng: &mut Rng) -> String {
    let nodes = pick(rng, &[3, 5]);
    let keys = pick(rng, &[2, 60]);
    let capacity = pick(rng, &[1_024, 1 << 20, 1 << 20]);
    let check_quorum = pick(rng, &[true, true, true, false]);
    let bug = pick(rng, InjectedBug::ALL).name();
    let bugs = if seed.is_multiple_of(3) {
        format!("['{bug}']")
    } else {
        "[]".into()
    };
    format!(
        "{HEADER}\nname = 'x'\nseed = {seed}\nend = '4s'\nnodes = {nodes}\nmutants = {bugs}\n\
         clients.count = 2\nraft.trailing_entries = 0\ncache.capacity_bytes = {capacity}\n\
         raft.check_quorum = {check_quorum}\n\
         actions = [{{ at = '500ms', do = 'write', client = 1, keys = {keys}, prefix = 'k' }}]"
    )
}

/// Takes a random action, or sometimes one of the offered repairs.
fn take_turn(visitor: &mut Visitor, rng: &mut Rng) {
    let repairs = repairs::all(visitor.world());
    if !repairs.is_empty() && rng.below(4) == 0 {
        visitor.repair(pick(rng, &Vec::from_iter(&repairs)));
        return;
    }

    let done = visitor.world().actions_done();
    let (kind, actions) = moves::draw(visitor.world(), rng);
    for action in &actions {
        visitor.also(action);
    }
    let mut taken = visitor.world().scenario().actions[done..].iter();
    assert!(
        taken.any(|timed| moves::kind_of(&timed.action) == kind),
        "{actions:?} has no {kind}"
    );
}

/// Follows the first offered repair until none is left. Returns whether every member then commits a
/// new entry.
fn recovers(visitor: &mut Visitor) -> bool {
    for _ in 0..RECOVERY_ROUNDS {
        if let Some(repair) = repairs::all(visitor.world()).first() {
            visitor.repair(repair).wait(500);
            continue;
        }

        let world = visitor.world();
        let leader = world.leader().and_then(|id| world.node(id).replica());
        let before = leader.map(|leader| {
            (
                leader.raft().membership().members(),
                leader.raft().log().last().index,
            )
        });
        // An operator's entry needs no client, all of which may be paused or blocked.
        visitor
            .act("'configure_cache', capacity_bytes = 4096")
            .wait(500);

        let commit = |id| Some(visitor.world().node(id).replica()?.raft().commit());
        if let Some((members, last)) = before
            && members.iter().all(|id| commit(*id) > Some(last))
        {
            return true;
        }
    }
    false
}

/// Tells whether the voters whose data no action has damaged are too few for a majority.
fn has_lost_majority(world: &World) -> bool {
    let mut damaged = Vec::new();
    for timed in &world.scenario().actions {
        match &timed.action {
            Action::Corrupt { node, .. }
            | Action::Tear { node, .. }
            | Action::RemoveFile { node, .. }
            | Action::WipeDisk { node }
            | Action::RestoreImage { node, .. } => damaged.push(*node),
            Action::RecreateCluster { except } => damaged.clone_from(except),
            _ => {}
        }
    }

    let replicas = world.nodes().iter().filter_map(Node::replica);
    let mut memberships = replicas.map(|replica| replica.raft().membership());
    memberships.any(|members| {
        !members.voters.is_empty() && !members.quorum().is_quorum(|id| !damaged.contains(&id))
    })
}

/// Acts five times. After each, the visitor goes to one of the steps, or a little beyond it. In
/// the end, the offered repairs must lead to a cluster that commits.
fn visit(seed: u64) {
    let mut rng = Rng::new(seed);
    let text = scenario(seed, &mut rng);
    let mut visitor = Visitor::at(&text, rng.between(600, 900));

    for _ in 0..5 {
        take_turn(&mut visitor, &mut rng);

        let now = visitor.session.timeline().cursor().0;
        let steps = visitor.steps().steps;
        let times = Vec::from_iter(steps.iter().filter_map(|step| step.time));
        let time = pick(&mut rng, &times).max(now);
        if Some(&time) == times.last() || rng.below(2) == 0 {
            visitor.close_steps();
        }
        visitor.go_to(Instant(time + pick(&mut rng, &[0, 3_000, 200_000])));
    }

    let has_bug = visitor.world().scenario().mutants.any();
    assert!(
        has_bug || recovers(&mut visitor) || has_lost_majority(visitor.world()),
        "a member commits nothing after the repairs of\n{}",
        visitor.session.toml()
    );
}

/// Sends commands as a Redis client, strikes at a random one of their steps, and retries if that is
/// offered.
fn use_as_application(seed: u64) {
    const COMMANDS: [&str; 10] = [
        "'INCR visits'",
        "'SET lock a NX PX 30000'",
        "'BLPOP jobs 0'",
        "'RPUSH jobs a b'",
        "'SPOP tags'",
        "'GET visits'",
        "'LPUSH visits x'",
        "'MULTI', 'INCR visits', 'EXPIRE visits 60', 'EXEC'",
        "'WATCH visits', 'MULTI', 'INCR visits', 'EXEC'",
        "'SUBSCRIBE news'",
    ];
    const OTHERS: [&str; 3] = ["PUBLISH news hello", "RPUSH jobs c", "INCRBY visits 10"];

    let mut rng = Rng::new(seed);
    let text = scenario(seed, &mut rng);
    let mut visitor = Visitor::at(&text, rng.between(1_200, 1_400));
    visitor.act(pick(
        &mut rng,
        &["'connect', client = 2", "'connect', client = 2, node = 2"],
    ));

    for _ in 0..2 {
        let lines = pick(&mut rng, &COMMANDS);
        let other = format!(
            "'redis', client = 1, command = '{}'",
            pick(&mut rng, &OTHERS)
        );
        visitor.act(&format!("'send', client = 2, lines = [{lines}]"));
        if rng.below(3) == 0 {
            visitor.also(&other);
        }
        let times = Vec::from_iter(visitor.steps().steps.iter().filter_map(|step| step.time));
        let now = visitor.session.timeline().cursor().0;
        visitor.go_to(Instant(pick(&mut rng, &times).max(now)));

        let world = visitor.world();
        let server = pick(&mut rng, &[world.server_of(ClientId(2)), world.leader()]);
        let node = server.map_or(1, |server| server.0);
        let faults = ["crash", "crash", "kill", "isolate", "pause"];
        match pick(&mut rng, &[Some(faults), Some(faults), Some(faults), None]) {
            Some(verbs) => visitor.also(&format!("'{}', node = {node}", pick(&mut rng, &verbs))),
            None => visitor.also("'close', client = 2"),
        };
        if rng.below(2) == 0 {
            visitor.finish().also(&other);
        }
        if visitor.retry() {
            visitor.finish();
        }

        visitor.close_steps();
        for repair in repairs::all(visitor.world()) {
            visitor.repair(&repair);
        }
        visitor.wait(500);
    }
}

#[test]
fn a_random_visitor_gets_true_steps_and_repairs_that_work() {
    for_each_seed(visit);
}

#[test]
fn a_random_application_gets_true_fates_and_retries() {
    for_each_seed(use_as_application);
}

#[expect(clippy::disallowed_methods, reason = "a longer run takes other seeds")]
fn for_each_seed(run: fn(u64)) {
    let wanted = std::env::var("FLOTILLA_STEP_SEEDS").unwrap_or_else(|_| SEEDS.into());
    let (first, end) = wanted.split_once("..").expect("a range such as 0..2000");
    let [first, end] = [first, end].map(|bound| bound.parse::<u64>().expect("a number"));

    let failed = (first..end).filter(|seed| std::panic::catch_unwind(|| run(*seed)).is_err());

    assert_eq!(Vec::from_iter(failed), [0; 0], "these seeds have failed");
}

/// A run in which the servers disagree about the members, and a stalled link delays the election.
#[test]
fn each_server_counts_a_majority_by_the_members_in_its_own_log() {
    let text = format!(
        "{HEADER}\nname = 'x'\nseed = 1007\nend = '4s'\nnodes = 3\nclients.count = 2
        raft.trailing_entries = 0\ncache.capacity_bytes = 1048576\nactions = [
        {{ at = '500ms', do = 'write', client = 1, keys = 2, prefix = 'k' }},
        {{ at = '814ms', do = 'workload', client = 1, for = '2s', rate = 10, keys = 5 }},
        {{ at = '1022316us', do = 'add_server', replaces = 3 }},
        {{ at = '1235525us', do = 'limit_messages', node = 4, bytes = 200 }}]"
    );
    let mut visitor = Visitor::at(&text, 0);

    visitor
        .go_to(Instant(1_236_703))
        .act("'kill', node = 1")
        .steps();

    let is_claimed = |fact| visitor.claims.iter().any(|claim| claim.fact == fact);
    assert!(is_claimed(Fact::HasNoLeader) && !is_claimed(Fact::NoneReachesMajority));
}

#[test]
fn a_server_that_cannot_store_its_term_starts_no_election() {
    let text = format!(
        "{HEADER}\nname = 'x'\nseed = 1121\nend = '4s'\nnodes = 5\nclients.count = 2
        raft.trailing_entries = 0\ncache.capacity_bytes = 1048576\nactions = [
        {{ at = '500ms', do = 'write', client = 1, keys = 2, prefix = 'k' }},
        {{ at = '890ms', do = 'send', client = 2, lines = ['BLPOP jobs 0'] }},
        {{ at = '926709us', do = 'isolate', node = 3 }},
        {{ at = '1099366us', do = 'crash', node = 4 }}]"
    );
    let mut visitor = Visitor::at(&text, 0);

    visitor
        .go_to(Instant(1_102_367))
        .act("'resize_disk', node = 1, bytes = 497")
        .finish();

    let mut facts = visitor.claims.iter().map(|claim| &claim.fact);
    assert!(visitor.world().nodes()[0].replica().is_none());
    assert!(
        !facts.any(|fact| matches!(fact, Fact::StartsElection { server, .. } if server.0 == 1))
    );
}
