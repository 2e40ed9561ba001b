//! Steps of the simulation per second, with invariants and captions as in the playground: native,
//! and in Node.js if the playground's WebAssembly has been built.

use flotilla_core::sim::Scenario;
use flotilla_core::types::{Duration, HEADER, Instant};
use flotilla_core::view::Session;
use std::path::Path;
use std::process::Command;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/wasm.mjs");
const WASM: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../www/src/wasm/flotilla_web_bg.wasm"
);

/// Prints the speed of simulating three servers and four busy clients.
pub(crate) fn compare(seconds: u64, rounds: usize) {
    let text = scenario(seconds);
    let has_wasm = Path::new(WASM).exists();
    let mut native = Vec::new();
    let mut wasm = Vec::new();
    let mut steps = 0;

    for _ in 0..rounds {
        let (rate, count) = run(&text, seconds);
        steps = count;
        native.push(rate);
        if has_wasm {
            wasm.push(run_wasm(&text, seconds));
        }
    }

    println!(
        "simulated world: 3 servers, 4 clients, {seconds} s, {steps} steps, all rules checked"
    );
    let native = super::median(native);
    let pace = native * seconds as f64 / steps as f64;
    println!("  native {native:>12.0} steps/s, {pace:.0} simulated seconds per second");
    if has_wasm {
        for (index, which) in ["first", "second"].into_iter().enumerate() {
            let rate = super::median(wasm.iter().map(|rates| rates[index]).collect());
            let share = rate / native;
            println!("  wasm   {rate:>12.0} steps/s, {share:.2} of native, in the {which} run");
        }
    } else {
        println!("  wasm   not measured: build the page first (`cargo xtask build`)");
    }
}

fn scenario(seconds: u64) -> String {
    let client = |id: u64| {
        let keys = seconds * 200;
        format!(
            "{{ at = \"300ms\", do = \"write\", client = {id}, keys = {keys}, prefix = \"c{id}-\" }}"
        )
    };
    let actions: Vec<String> = (1..=4).map(client).collect();
    format!(
        "{HEADER}\nname = \"bench\"\nend = \"{seconds}s\"\nnodes = 3\nactions = [{}]\n[clients]\ncount = 4\n",
        actions.join(", ")
    )
}

fn run(text: &str, seconds: u64) -> (f64, u64) {
    let scenario = Scenario::parse(text).expect("well-formed");
    let start = std::time::Instant::now();
    let mut session = Session::new(scenario);
    session.run_until(Instant::ZERO + Duration::secs(seconds), u64::MAX);
    let elapsed = start.elapsed().as_secs_f64();
    let steps = session.frame().step;
    (steps as f64 / elapsed, steps)
}

/// Returns the steps per second of two runs in one new process.
fn run_wasm(text: &str, seconds: u64) -> [f64; 2] {
    let output = Command::new("node")
        .args([SCRIPT, &seconds.to_string(), text])
        .output();
    let output = output.expect("node runs: it builds the page too");
    let printed = String::from_utf8_lossy(&output.stdout);
    let rates = Vec::from_iter(printed.lines().filter_map(|line| line.parse::<f64>().ok()));
    rates.try_into().unwrap_or_else(|_| {
        panic!(
            "{SCRIPT} printed {printed:?} and {:?}",
            String::from_utf8_lossy(&output.stderr)
        )
    })
}
