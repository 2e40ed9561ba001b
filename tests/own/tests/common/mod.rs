//! Runs `test-raft` in a folder of its own.

pub mod released;

use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

pub struct Folder(TempDir);

pub struct Ended {
    pub code: i32,
    /// The standard output and standard error together.
    pub text: String,
}

impl Folder {
    pub fn new() -> Folder {
        Folder(TempDir::with_prefix("own raft ").expect("there is a temporary folder"))
    }

    pub fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.0.path().join(name)
    }

    /// Builds the command line of `test-raft`. `options` are separated by spaces. The number of
    /// jobs changes no result.
    pub fn command(&self, options: &str, program: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_own-raft-tools"));
        command
            .current_dir(self.0.path())
            .arg("test-raft")
            .args(options.split_whitespace());
        if !program.is_empty() {
            command.args(["--jobs", "2", "--"]).args(program);
        }
        command
    }

    pub fn run(&self, options: &str, program: &[&str]) -> Ended {
        let output = self.command(options, program).output().expect("it starts");
        Ended {
            code: output.status.code().expect("no signal ends it"),
            text: String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into(),
        }
    }

    pub fn json(&self, options: &str, program: &[&str]) -> Value {
        let Ended { code, text } = self.run(&format!("--json {options}"), program);
        let json: Value = serde_json::from_str(&text).unwrap_or_else(|_| panic!("{text}"));
        assert_eq!(json["verdict"], ["survived", "failed"][code as usize]);
        json
    }

    /// Asserts that the program passes all checks, and that two runs of one seed are equal.
    #[track_caller]
    pub fn survives(&self, runs: u32, program: &[&str]) {
        let json = self.json(&format!("--runs {runs}"), program);
        assert!(
            json["failure"].is_null() && json["difference"].is_null(),
            "{json:#}"
        );
        assert_eq!(
            (&json["runs"], &json["restarts"]),
            (&runs.into(), &true.into())
        );
        assert_eq!(json["off"].to_string(), "{}");
    }
}

impl Ended {
    #[track_caller]
    pub fn says(&self, code: i32, parts: &[&str]) {
        assert_eq!(self.code, code, "{}", self.text);
        for part in parts {
            assert!(self.text.contains(part), "{part} is not in:\n{}", self.text);
        }
    }
}
