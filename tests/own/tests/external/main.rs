//! `test-raft` with raft-rs, and with programs in Python and Go. `cargo xtask test --all` switches
//! the feature `raft-rs` on, and installs Go and PySyncObj in `target/tools`.

#[path = "../common/mod.rs"]
mod common;

use common::{Folder, released};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const MISTAKE: &str = "        self.log = self.log[:prev] + entries\n";
const FIX: &str = "        for index, entry in enumerate(entries, prev + 1):
            if index > len(self.log) or self.term_at(index) != entry[0]:
                self.log[index - 1:] = [entry]
";

fn in_project(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../..")
        .join(path)
}

fn replace(file: &Path, old: &str, new: &str) {
    let text = fs::read_to_string(file)
        .expect("it is there")
        .replace("\r\n", "\n");
    assert!(text.contains(old), "{old}");
    fs::write(file, text.replace(old, new)).expect("it can be written");
}

#[cfg(feature = "raft-rs")]
#[test]
fn the_crate_raft_survives() {
    Folder::new().survives(10, &[env!("CARGO_BIN_EXE_own-raft-server"), "raft-rs"]);
}

#[test]
fn the_python_starter_fails_until_it_is_mended() {
    let folder = Folder::new();
    let program = ["python3", "raft.py"];
    folder
        .run("--new python", &[])
        .says(0, &["python3 raft.py"]);

    let failure = folder.json("--runs 20", &program)["failure"].take();
    assert!(
        failure["rule"]
            .as_str()
            .is_some_and(|rule| rule.contains("only entries that conflict")),
        "{failure:#}"
    );

    replace(&folder.path("raft.py"), MISTAKE, FIX);
    let again = format!(
        "--again {} --runs 1",
        failure["file"].as_str().expect("it has a file")
    );
    folder
        .run(&again, &program)
        .says(0, &["That run passes now."]);
    folder.survives(10, &program);
}

#[test]
fn a_released_program_repeats_its_released_failure() {
    for version in released::VERSIONS {
        let folder = Folder::new();
        for (from, name) in [("test-raft", "raft.py"), ("traces", "failure.jsonl")] {
            let file = released::path(version).join(from).join(name);
            fs::copy(file, folder.path(name)).expect("it is there");
        }
        let found = folder.json("--again failure.jsonl --runs 1", &["python3", "raft.py"]);
        released::compare(&format!("{version}/test-raft/again.json"), &found);
    }
}

#[test]
fn the_harness_of_the_manual_prints_a_trace() {
    let folder = Folder::new();
    let manual = include_str!("../../../../docs/reference/traces.md");
    let harness = manual
        .split("```python")
        .nth(1)
        .and_then(|rest| rest.split("```").next());
    fs::write(folder.path("harness.py"), harness.expect("it is there")).expect("it can be written");
    folder.run("--new python", &[]).says(0, &[]);

    let output = Command::new("python3")
        .arg(folder.path("harness.py"))
        .output()
        .expect("there is Python");
    assert!(output.status.success(), "{output:?}");
    fs::write(folder.path("test.log"), output.stdout).expect("it can be written");

    folder
        .run("--trace test.log", &[])
        .says(1, &["13 of 15 invariants", "only entries that conflict"]);
}

#[test]
fn pysyncobj_forgets_its_term_until_release_0_3_17() {
    let test = |release: &str| {
        let library = in_project(&format!("target/tools/pysyncobj-{release}"));
        let server = in_project("tests/own/pysyncobj/server.py");
        let path = format!("PYTHONPATH={}", library.display());
        Folder::new().run(
            "--runs 5",
            &["env", &path, "python3", &server.to_string_lossy()],
        )
    };

    test("0.3.15").says(1, &["restarts", "stores its term, its vote and its log"]);
    test("0.3.17").says(0, &["Survived 5 runs"]);
}

#[test]
fn a_raft_with_goroutines_runs_in_the_adapter() {
    let folder = Folder::new();
    folder.run("--new go-6.5840", &[]).says(0, &["go build"]);
    let module = folder.path("raft-6.5840");
    for file in ["raft.go", "flotilla.go"] {
        fs::copy(
            in_project("tests/own/go").join(file),
            module.join("raft").join(file),
        )
        .expect("it is there");
    }

    // Go orders goroutines that wake at the same moment at random, so only the verdicts are
    // certain.
    let program = ["raft-6.5840/server"];
    go_build(&module);
    folder
        .run("--runs 5", &program)
        .says(0, &["All 15 invariants can be checked", "Survived 5 runs"]);

    fs::remove_file(module.join("raft/flotilla.go")).expect("it is there");
    let source = module.join("raft/raft.go");
    let sleep = "\t\ttime.Sleep(10 * time.Millisecond)\n";
    let cases: [(&str, &str, i32, &[&str]); 3] = [
        (
            sleep,
            "\t\t// It polls.\n",
            2,
            &["loops without waiting", ": ticker runs"],
        ),
        (
            "\tvotes := 1\n",
            "\tvotes := 1; time.Sleep(time.Second)\n",
            1,
            &["holds a lock", ": startElection sleeps", "n1 is server 0"],
        ),
        (
            // Random timeouts would not do, because two runs often happen to elect alike.
            "func (rf *Raft) startElection() {",
            "var own = rand.New(rand.NewSource(time.Now().UnixNano()))\nfunc (rf *Raft) startElection() { rf.currentTerm += own.Intn(1e8)",
            0,
            &[
                "generator within Make",
                "installs a snapshot. The adapter calls",
            ],
        ),
    ];
    for (right, wrong, code, parts) in cases {
        replace(&source, right, wrong);
        go_build(&module);
        folder.run("--runs 0", &program).says(code, parts);
        replace(&source, wrong, right);
    }

    let vote = "rf.votedFor, reply.Success = args.Candidate, true\n";
    replace(&source, &format!("{vote}\t\trf.persist()\n"), vote);
    go_build(&module);
    folder.run("--runs 200", &program).says(
        1,
        &[
            "All 15 invariants can be checked",
            "A vote is forgotten",
            "restarts",
        ],
    );
}

/// Builds the Go module as `server`, preferring the project's own Go toolchain.
fn go_build(module: &Path) {
    let installed = in_project("target/tools/go/bin/go");
    let mut go = Command::new(if installed.exists() {
        &installed
    } else {
        Path::new("go")
    });
    let built = go
        .args(["build", "-o", "server", "."])
        .env("CGO_ENABLED", "0")
        .current_dir(module)
        .output();
    assert!(
        built.as_ref().is_ok_and(|built| built.status.success()),
        "it needs Go 1.25: {built:?}"
    );
}
