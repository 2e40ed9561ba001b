//! `--new`: writes the files of `tools/starters`.

use super::args::own_name;
use anstream::println;
use anyhow::{Context, Result, ensure};
use clap::ValueEnum;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

/// Each file's name, and its text in a directory of `tools/starters`.
macro_rules! files {
    ($from:literal => $to:literal: $($name:literal),+) => {
        &[$((concat!($to, $name), include_str!(concat!("../../starters/", $from, $name)))),+]
    };
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Starter {
    /// A small Raft implementation with one bug to find
    Python,
    /// An adapter for your raft.go from MIT's course 6.5840
    #[value(name = "go-6.5840")]
    Go,
}

impl Starter {
    fn files(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Starter::Python => files!("python/" => "": "raft.py"),
            Starter::Go => files!("go-6.5840/" => "raft-6.5840/":
                "go.mod", "main.go", "state.go", "watch.go", "labgob/labgob.go", "labrpc/labrpc.go",
                "raft/persister.go", "raftapi/raftapi.go", "tester1/tester.go"),
        }
    }

    fn advice(self) -> String {
        let command = own_name();
        match self {
            Starter::Python => format!(
                "Wrote raft.py, a small Raft with one bug. Find it with\n  {command} -- {} raft.py",
                if cfg!(windows) { "python" } else { "python3" }
            ),
            Starter::Go => format!(
                "Wrote raft-6.5840, an adapter that needs Go 1.25 or later.\n\
                 Copy your raft.go, and the files that it needs such as util.go, into raft-6.5840/raft.\n\
                 If you have changed raftapi.go, copy that into raft-6.5840/raftapi.\n\
                 Your imports must have the form \"6.5840/labrpc\". Then run\n  \
                 cd raft-6.5840\n  go build -o server{0} .\n  {command} -- ./server{0}",
                std::env::consts::EXE_SUFFIX
            ),
        }
    }

    pub fn write(self) -> Result<()> {
        for (name, _) in self.files() {
            let exists = Path::new(name).symlink_metadata().is_ok();
            ensure!(
                !exists,
                "{name} already exists, so nothing was written. Move it, or use another directory"
            );
        }
        for (name, text) in self.files() {
            create(Path::new(name), text).with_context(|| format!("can't write {name}"))?;
        }
        println!("{}", self.advice());
        Ok(())
    }
}

fn create(path: &Path, text: &str) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    File::create_new(path)?.write_all(text.as_bytes())
}
