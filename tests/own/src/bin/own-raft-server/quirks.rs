//! Programs that use the protocol in unusual ways, or break it.

use crate::{Action, Input};
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::hash::{BuildHasher, RandomState};
use std::path::Path;
use std::process::{Command, exit};
use std::{fs, thread};

#[derive(Clone, Copy, PartialEq, Eq, strum::EnumString)]
#[strum(serialize_all = "kebab-case")]
pub enum Quirk {
    /// Gives no `wake`.
    Ticks,
    OnlyApplies,
    StoresNothing,
    UsesFolder,
    /// Needs a new process for each start.
    SingleUse,
    Ordered,
    Chatters,
    OwnRandomness,
    ExitsAtRestart,
    /// At its first command, it starts a process that waits. Both note their ids in the folder
    /// `pids`.
    Hangs,
    WakesInThePast,
    /// Its first answer has an unused entry 0.
    EntryZero,
    MistypesField,
    MistypesServer,
    WrongType,
    PrintsWithoutEnd,
    SendsWithoutEnd,
}

impl Quirk {
    pub fn before(self, input: &mut Input) {
        let is_start = input.action == Action::Start;
        match self {
            Quirk::UsesFolder if is_start => {
                let file = fs::read(Path::new(&input.folder).join("state")).unwrap_or_default();
                input.stored = serde_json::from_slice(&file).unwrap_or_default();
                FOLDER.replace(input.folder.clone());
            }
            Quirk::SingleUse if is_start => assert!(!HAS_STARTED.replace(true), "it starts twice"),
            Quirk::OwnRandomness => {
                input.random = (RandomState::new().hash_one(0) % 1_000) as f64 / 1e3
            }
            Quirk::Chatters => {
                println!("{{\"done\":false}}");
                eprintln!("\x1b[31mat {}\x1b[0m\x07", input.now);
            }
            Quirk::ExitsAtRestart if is_start && input.now > 0 => {
                eprintln!("can't read my state");
                exit(3)
            }
            Quirk::Hangs if input.action == Action::Propose => {
                let own = std::env::current_exe().expect("it has a path");
                note_id();
                drop(Command::new(own).arg("waits").status());
            }
            Quirk::PrintsWithoutEnd if input.action == Action::Propose => loop {
                println!("{}", "again ".repeat(100));
            },
            _ => {}
        }
    }

    pub fn after(self, input: &Input, answer: &mut Value) {
        let fields = answer.as_object_mut().expect("an answer is an object");
        match self {
            Quirk::Ticks => drop(fields.remove("wake")),
            Quirk::OnlyApplies => fields.retain(|field, _| {
                ["done", "reusable", "wake", "send", "store", "apply"].contains(&&**field)
            }),
            Quirk::StoresNothing => drop(fields.remove("store")),
            Quirk::UsesFolder => {
                if let Some(state) = fields.remove("store") {
                    let file = FOLDER.with_borrow(|folder| Path::new(folder).join("state"));
                    fs::write(file, state.to_string()).expect("the folder is there");
                }
            }
            Quirk::SingleUse => drop(fields.remove("reusable")),
            Quirk::Ordered => answer["network"] = json!("ordered"),
            Quirk::WakesInThePast => answer["wake"] = json!(50),
            Quirk::EntryZero if input.action == Action::Start => answer["log"] = json!([[0, null]]),
            Quirk::MistypesField => answer["comit"] = json!(0),
            Quirk::MistypesServer => answer["send"] = json!([{ "to": "N2" }]),
            Quirk::WrongType => answer["term"] = json!("1"),
            Quirk::SendsWithoutEnd if input.action == Action::Receive => {
                let sent = json!({ "to": input.from, "body": { "type": "voteResponse", "term": 0, "granted": false } });
                answer["send"] = json!(vec![sent; 100]);
            }
            _ => {}
        }
    }
}

thread_local! {
    static FOLDER: RefCell<String> = const { RefCell::new(String::new()) };
    static HAS_STARTED: Cell<bool> = const { Cell::new(false) };
}

fn note_id() {
    fs::create_dir_all("pids")
        .and_then(|()| fs::write(format!("pids/{}", std::process::id()), ""))
        .expect("the folder can be written");
}

/// The process that [`Quirk::Hangs`] starts.
pub fn wait() -> ! {
    note_id();
    loop {
        thread::park();
    }
}
