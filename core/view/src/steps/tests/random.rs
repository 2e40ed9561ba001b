//! Lets seeded visitors act at random, so that the oracle checks runs that no test names.

use super::visitor::Visitor;
use flotilla_sim::{Node, World};
use flotilla_types::internal::HEADER;
use flotilla_types::{Instant, KnownBug, Rng};

/// The seeds of the visitors, unless `FLOTILLA_STEP_SEEDS` names another range.
const SEEDS: &str = "0..24";

const COMMANDS: [&str; 9] = [
    "SET pet cat",
    "SET tmp x PX 300",
    "SET user ada EX 60",
    "INCR visits",
    "GET pet",
    "DEL pet",
    "HSET pets rex dog",
    "BLPOP jobs 0",
    "RPUSH jobs a",
];

fn pick<T: Copy>(rng: &mut Rng, all: &[T]) -> T {
    all[rng.below(all.len() as u64) as usize]
}

/// Writes a scenario with three or five servers. Half have a busy client, and a third an injected
/// bug.
fn scenario(seed: u64, rng: &mut Rng) -> String {
    let nodes = pick(rng, &[3, 5]);
    let keys = pick(rng, &[2, 60]);
    let capacity = pick(rng, &[1_024, 1 << 20, 1 << 20]);
    let bug = pick(rng, KnownBug::ALL).name();
    let bugs = if seed.is_multiple_of(3) {
        format!("['{bug}']")
    } else {
        "[]".into()
    };
    format!(
        "{HEADER}\nname = 'x'\nseed = {seed}\nend = '4s'\nnodes = {nodes}\nmutants = {bugs}\n\
         clients.count = 2\nraft.trailing_entries = 0\ncache.capacity_bytes = {capacity}\n\
         actions = [{{ at = '500ms', do = 'write', client = 1, keys = {keys}, prefix = 'k' }}]"
    )
}

/// Draws what a visitor does next: one action, or a few that a single menu entry stands for.
fn actions(world: &World, rng: &mut Rng) -> Vec<String> {
    let any = pick(rng, &Vec::from_iter(world.nodes()));
    let node = match world.leader() {
        Some(leader) if rng.below(2) == 0 => world.node(leader),
        _ => any,
    };
    let id = node.id().0;
    let on_node = |verb: &str| format!("'{verb}', node = {id}");

    let messages = Vec::from_iter(world.network().in_flight().map(|sent| sent.id.0));
    let client = rng.between(1, 2);
    let command = pick(rng, &COMMANDS);
    vec![match rng.below(20) {
        0..=2 => format!("'send', client = 2, lines = ['{command}']"),
        3 => format!(
            "'put', client = {client}, key = 'big', value = '{}'",
            "x".repeat(900)
        ),
        4 => format!(
            "'redis', client = 1, command = '{}'",
            pick(rng, &COMMANDS[..7])
        ),
        5 => {
            let path = pick(rng, &["quorum", "lease", "stale"]);
            format!("'get', client = 1, key = 'pet', path = '{path}'")
        }
        6..=9 if !messages.is_empty() => {
            let verb = pick(rng, &["'drop'", "'duplicate'", "'delay', by = '500ms'"]);
            format!("{verb}, message = {}", pick(rng, &messages))
        }
        10..=12 => repair(
            world
                .nodes()
                .iter()
                .find(|node| is_broken(node))
                .unwrap_or(any),
        ),
        13 => {
            let damage = pick(rng, &["add_foreign_snapshot", "wipe_disk"]);
            return ["crash", damage, "restart"].map(on_node).into();
        }
        14 => on_node("take_snapshot"),
        15 => {
            let other = any.id().0 % world.nodes().len() as u32 + 1;
            let cut = format!("'cut', from = {}, to = {other}", any.id().0);
            pick(
                rng,
                &[cut.as_str(), "'transfer_leadership'", "'add_server'"],
            )
            .to_string()
        }
        16 => on_node(pick(
            rng,
            &[
                "resize_disk', bytes = '2000",
                "jump_clock', forward = '1s",
                "time_out",
            ],
        )),
        17 => on_node(pick(rng, &["kill", "shut_down", "pause", "hang_disk"])),
        _ => on_node(pick(rng, &["crash", "crash", "isolate"])),
    }]
}

fn is_broken(node: &Node) -> bool {
    node.replica().is_none() || node.input_queue().is_paused() || node.device().hangs()
}

fn repair(node: &Node) -> String {
    let verb = match node.replica() {
        None => "restart",
        Some(_) if node.input_queue().is_paused() => "resume",
        Some(_) if node.device().hangs() => "resume_disk",
        Some(_) => return "'heal'".into(),
    };
    format!("'{verb}', node = {}", node.id().0)
}

/// Acts five times. After each, the visitor goes to one of the steps, or a little beyond it.
fn visit(seed: u64) {
    let mut rng = Rng::new(seed);
    let text = scenario(seed, &mut rng);
    let mut visitor = Visitor::at(&text, rng.between(600, 900));

    let mut continues = false;
    for _ in 0..5 {
        for action in actions(visitor.world(), &mut rng) {
            if continues {
                visitor.also(&action);
            } else {
                visitor.act(&action);
            }
            continues = true;
        }

        let now = visitor.session.timeline().cursor().0;
        let steps = visitor.steps().steps;
        let times = Vec::from_iter(steps.iter().filter_map(|step| step.time));
        let time = pick(&mut rng, &times).max(now);
        continues = Some(&time) != times.last() && rng.below(2) == 0;
        visitor.go_to(Instant(time + pick(&mut rng, &[0, 3_000, 200_000])));
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "a longer run takes other seeds")]
fn every_claim_of_a_random_visitors_steps_is_true() {
    let wanted = std::env::var("FLOTILLA_STEP_SEEDS").unwrap_or_else(|_| SEEDS.into());
    let (first, end) = wanted.split_once("..").expect("a range such as 0..2000");
    let [first, end] = [first, end].map(|bound| bound.parse::<u64>().expect("a number"));

    let failed = (first..end).filter(|seed| std::panic::catch_unwind(|| visit(*seed)).is_err());

    assert_eq!(Vec::from_iter(failed), [0; 0], "these seeds have failed");
}
