//! One server for `flotilla-tools test-raft`. Its arguments choose what it is:
//!
//! - `flotilla`: the crate `flotilla-raft`, with pre-vote, empty entries and snapshots.
//! - `raft-rs`: the crate `raft`, which also has ticks. It needs the feature `raft-rs`.
//! - none: the Raft of figure 2, with snapshots.
//! - names of [`Mistake`]s and [`Quirk`]s: that Raft with them.

mod flotilla;
mod mistakes;
mod quirks;
#[cfg(feature = "raft-rs")]
mod raft_rs;
mod textbook;

use mistakes::Mistake;
use quirks::Quirk;
use serde::Deserialize;
use serde_json::Value;
use std::io::{self, Write};

#[derive(Deserialize)]
struct Input {
    now: u64,
    random: f64,
    #[serde(rename = "do")]
    action: Action,
    #[serde(default)]
    node: String,
    #[serde(default)]
    nodes: Vec<String>,
    #[serde(default)]
    stored: Value,
    #[serde(default)]
    folder: String,
    #[serde(default)]
    from: String,
    #[serde(default)]
    body: Value,
    #[serde(default)]
    command: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Action {
    Start,
    Wake,
    Receive,
    Propose,
}

trait Server {
    fn step(&mut self, input: &Input) -> Value;
}

fn number(name: &str) -> u32 {
    let number = name[1..].parse();
    number.expect("servers are called n1, n2 and so on")
}

fn main() -> io::Result<()> {
    let mut library = None;
    let mut mistakes = Vec::<Mistake>::new();
    let mut quirks = Vec::<Quirk>::new();
    for name in std::env::args().skip(1) {
        match (name.parse(), name.parse()) {
            (Ok(mistake), _) => mistakes.push(mistake),
            (_, Ok(quirk)) => quirks.push(quirk),
            _ if name == "flotilla" || name == "raft-rs" => library = Some(name),
            _ if name == "waits" => quirks::wait(),
            _ => panic!("there is no mistake or quirk {name}"),
        }
    }

    let mut server: Option<Box<dyn Server>> = None;
    for line in io::stdin().lines() {
        let mut input: Input = serde_json::from_str(&line?)?;
        quirks.iter().for_each(|quirk| quirk.before(&mut input));
        if input.action == Action::Start {
            server = Some(match library.as_deref() {
                Some("flotilla") => Box::new(flotilla::Host::new(&input)),
                #[cfg(not(feature = "raft-rs"))]
                Some(_) => panic!("raft-rs is missing: build with `--features raft-rs`"),
                #[cfg(feature = "raft-rs")]
                Some(_) => Box::new(raft_rs::Host::new(&input).expect("it stored this itself")),
                None => Box::new(textbook::Raft::new(&input, &mistakes)),
            });
        }
        let mut answer = server
            .as_mut()
            .expect("the first input is a start")
            .step(&input);
        answer["done"] = true.into();
        answer["reusable"] = true.into();
        quirks
            .iter()
            .for_each(|quirk| quirk.after(&input, &mut answer));
        let mut line = serde_json::to_vec(&answer)?;
        line.push(b'\n');
        io::stdout().write_all(&line)?;
    }
    Ok(())
}
