//! Remembers which stages have passed, and with which inputs: the project's files, the versions of
//! the tools, Cargo's configuration, and the options and variables that change what a test does.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::PathBuf;
use std::{env, fs};

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::files::Digests;
use crate::plan::Plan;
use crate::stages::Stage;
use crate::{browser, install, system};

/// The directory of the records. `.ci/run` empties it.
const DIRECTORY: &str = "target/passed";

/// The beginnings of the names of the environment variables that count as inputs.
const VARIABLES: [&str; 8] = [
    "CARGO_",
    "CC",
    "CFLAGS",
    "FLOTILLA_",
    "NEXTEST_",
    "PROPTEST_",
    "RUST",
    "UPDATE_",
];

/// The directories that build on the crates of a server's core, and that those crates never read.
const ABOVE_SERVER_CORE: [&str; 8] = [
    "core/sim/",
    "core/check/",
    "core/trace/",
    "core/view/",
    "server/",
    "tools/",
    "web/",
    "www/",
];

/// The directories of the stage `consensus`.
const CONSENSUS: [&str; 3] = ["core/raft/", "core/replica/", "core/client/"];

/// The files that can change a stage's result. A file counts unless it is known not to.
#[derive(Clone, Copy)]
pub(crate) enum Inputs {
    /// Like `ServerCore`, but without [`CONSENSUS`].
    Data,
    /// Like `Rust`, but without [`ABOVE_SERVER_CORE`].
    ServerCore,
    /// All files except the manual and the playground's code.
    Rust,
    /// All files except the playground's code.
    RustAndManual,
    All,
}

impl Inputs {
    pub(crate) fn contain(self, file: &str) -> bool {
        let has_ending = |endings: &[&str]| endings.iter().any(|ending| file.ends_with(ending));
        // The playground's scenarios and examples always count, because Rust tests run them.
        let is_page_code = file.starts_with("www/") && has_ending(&[".css", ".svelte", ".ts"]);
        let is_manual = file.starts_with("docs/") || (!file.contains('/') && has_ending(&[".md"]));
        let is_in = |directories: &[&str]| directories.iter().any(|top| file.starts_with(top));
        match self {
            Inputs::Data => Inputs::ServerCore.contain(file) && !is_in(&CONSENSUS),
            Inputs::ServerCore => !is_in(&ABOVE_SERVER_CORE) && !is_manual,
            Inputs::Rust => !is_page_code && !is_manual,
            Inputs::RustAndManual => !is_page_code,
            Inputs::All => true,
        }
    }
}

/// The digest of a stage's inputs at one moment, and the file that stores it.
#[derive(PartialEq)]
pub(crate) struct Record {
    path: String,
    digest: String,
}

impl Record {
    pub(crate) fn of(sh: &Shell, plan: &Plan, stage: &Stage, files: &Digests) -> Record {
        let mut hash = DefaultHasher::new();
        files.of(|file| stage.inputs.contain(file)).hash(&mut hash);
        files.included.hash(&mut hash);
        cargo_configuration(sh).hash(&mut hash);
        tool_versions(sh, stage).hash(&mut hash);
        plan.variant_of(stage.name).hash(&mut hash);

        let mut variables = Vec::from_iter(env::vars_os());
        variables.retain(|(name, _)| {
            let name = name.to_string_lossy();
            VARIABLES.iter().any(|start| name.starts_with(start))
        });
        variables.sort();
        variables.hash(&mut hash);

        Record {
            path: format!("{DIRECTORY}/{}", stage.name),
            digest: hash.finish().to_string(),
        }
    }

    pub(crate) fn is_stored(&self, sh: &Shell) -> bool {
        let stored = sh.read_file(&self.path);
        stored.is_ok_and(|digest| digest == self.digest)
    }

    pub(crate) fn store(&self, sh: &Shell) -> Result<()> {
        Ok(sh.write_file(&self.path, &self.digest)?)
    }

    /// Forgets that the stage has passed, with whichever inputs.
    pub(crate) fn remove(&self, sh: &Shell) -> Result<()> {
        Ok(sh.remove_path(&self.path)?)
    }
}

/// Reads every file from which Cargo takes its configuration: in its home, in the clone, and in the
/// directories above that.
fn cargo_configuration(sh: &Shell) -> Vec<Vec<u8>> {
    let home = sh.var_os("CARGO_HOME").map(PathBuf::from);
    let home = home.or_else(|| Some(env::home_dir()?.join(".cargo")));
    let clone = sh.current_dir();
    let directories = clone
        .ancestors()
        .map(|above| above.join(".cargo"))
        .chain(home);
    let files =
        directories.flat_map(|cargo| ["config", "config.toml"].map(|name| cargo.join(name)));
    files.filter_map(|file| fs::read(file).ok()).collect()
}

/// Identifies the user's own tools that a stage runs. The project's files pin all others.
fn tool_versions(sh: &Shell, stage: &Stage) -> Vec<Option<String>> {
    let mut versions = vec![cmd!(sh, "rustc --version --verbose").read().ok()];
    versions.extend(stage.needs.iter().map(|need| (need.version)(sh)));

    let runners = ["cargo-nextest", "wasm-pack"].map(|name| install::on_path(&[name]));
    let mut programs = Vec::from_iter(runners.into_iter().flatten());
    if stage.opens_playground() {
        programs.extend(browser::installed());
    }
    versions.extend(programs.iter().map(|file| Some(system::identity(file))));
    versions
}

#[cfg(test)]
mod tests {
    use super::{Digests, Inputs, Plan, Record, Result, Shell};
    use crate::files;
    use crate::native::DOCUMENT_TESTS;
    use crate::stages::STAGES;

    #[test]
    fn a_stage_has_passed_until_one_of_its_inputs_changes() -> Result<()> {
        let sh = Shell::new()?;
        let home = sh.create_temp_dir()?;
        sh.change_dir(sh.create_dir(home.path().join("clone"))?);
        sh.set_var("CARGO_HOME", home.path().join("cargo"));
        sh.write_file(".gitignore", include_str!("../../.gitignore"))?;
        sh.write_file("docs/included.md", "old")?;
        let include = ["include", r#"str!("../docs/included.md")"#].join("_");
        sh.write_file("server/test.rs", include)?;
        let names = ["consensus", "servers", "external", "documents"];
        let stages = names.map(|name| STAGES.iter().find(|stage| stage.name == name));
        let records = |plan: &Plan| -> Result<[Record; 4]> {
            let files = Digests::read(&sh)?;
            Ok(stages.map(|stage| Record::of(&sh, plan, stage.expect("it exists"), &files)))
        };
        let stored = |plan: &Plan| records(plan).map(|all| all.map(|it| it.is_stored(&sh)));

        let plan = &Plan::default();
        assert_eq!(stored(plan)?, [false; 4]);
        for (file, expected) in [
            ("core/raft/src/lib.rs", [false; 4]),
            ("a new directory/file", [false; 4]),
            ("core/target/dist/failures/a.rs", [false; 4]),
            ("../.cargo/config.toml", [false; 4]),
            ("../cargo/config.toml", [false; 4]),
            ("core/view/src/lib.rs", [true, false, false, false]),
            ("www/src/scenarios/a.toml", [true, false, false, false]),
            ("docs/included.md", [true, true, false, false]),
            ("docs/use/differences.md", [true, true, false, false]),
            ("README.md", [true, true, false, false]),
            ("www/src/main.ts", [true, true, true, false]),
            ("www/src/wasm/flotilla_web.js", [true; 4]),
            ("www/node_modules/vite/index.js", [true; 4]),
            ("test.log", [true; 4]),
        ] {
            records(plan)?.iter().try_for_each(|it| it.store(&sh))?;
            sh.write_file(file, "new")?;
            assert_eq!(stored(plan)?, expected, "{file}");
        }

        // Only with `--all` is it certain that every comparison with Redis has run.
        assert_eq!(stored(&Plan::all())?, [true, true, false, true]);

        sh.remove_path("docs/included.md")?;
        assert_eq!(stored(plan)?, [false; 4]);
        Ok(())
    }

    #[test]
    fn the_stage_data_depends_on_storage_but_not_on_raft() {
        assert!(Inputs::Data.contain("core/storage/src/lib.rs"));
        assert!(!Inputs::Data.contain("core/raft/src/lib.rs"));
        assert!(!Inputs::Data.contain("core/view/src/lib.rs"));
    }

    #[cfg(unix)]
    #[test]
    fn files_behind_a_link_count_and_a_broken_link_does_not() -> Result<()> {
        let sh = Shell::new()?;
        let home = sh.create_temp_dir()?;
        sh.change_dir(home.path());
        sh.write_file("elsewhere/lib.rs", "")?;
        let clone = sh.create_dir("clone")?;
        for (name, to) in [
            ("linked", "../elsewhere"),
            ("broken", "none"),
            ("loop", "."),
        ] {
            std::os::unix::fs::symlink(to, clone.join(name))?;
        }

        assert_eq!(files::sources(&clone)?, ["linked/lib.rs"]);
        Ok(())
    }

    #[test]
    fn a_gitignore_above_the_clone_does_not_matter() -> Result<()> {
        let sh = Shell::new()?;
        let home = sh.create_temp_dir()?;
        sh.change_dir(home.path());
        sh.write_file(".gitignore", "bin\\\n*.[a-Z]\n*.{swp\n*.rs")?;
        sh.write_file("clone/lib.rs", "")?;

        assert_eq!(files::sources(&home.path().join("clone"))?, ["lib.rs"]);
        Ok(())
    }

    #[test]
    fn only_the_stage_documents_reads_what_the_other_native_stages_ignore() -> Result<()> {
        let sh = crate::project_shell()?;
        let reads_ignored_file = |line: &str| {
            let strings = line.split('"').skip(1).step_by(2);
            let paths = strings.filter(|text| text.contains("../") && !text.contains("]("));
            let mut paths = paths.filter_map(|path| path.rsplit("../").next());
            paths.any(|path| path == "docs" || !Inputs::Rust.contain(path))
        };

        let mut readers = files::sources(&sh.current_dir())?;
        readers.retain(|name| name.ends_with(".rs") && !name.starts_with("xtask/"));
        // The stage `external` counts the manual, and only modules `documents` use `generated.rs`.
        readers.retain(|name| !name.contains("/external/") && !name.ends_with("/generated.rs"));
        let mut found = 0;
        for name in readers {
            let source = sh.read_file(&name)?;
            if source.lines().any(reads_ignored_file) {
                let module = name.replace(".rs", "::");
                let is_listed = |test: &&str| module.ends_with(test) || source.contains(test);
                assert!(DOCUMENT_TESTS.iter().any(is_listed), "{name}");
                found += 1;
            }
        }
        assert!(found > 0, "no test reads the manual");
        Ok(())
    }
}
