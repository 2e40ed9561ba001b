//! Lists Flotilla's releases, and unpacks their source from git.

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

pub(crate) struct Release {
    pub(crate) name: &'static str,
    commit: &'static str,
    /// The highest feature level that the release supports.
    pub(crate) level: u8,
}

/// All releases, oldest first.
pub(crate) const RELEASES: [Release; 11] = [
    Release {
        name: "0.1.0",
        commit: "ef3943701106cf6f17bba79b3d8a5855ace9a0e2",
        level: 1,
    },
    Release {
        name: "0.2.0",
        commit: "cfbdb64d518338dde8bf1b4bcb8a0de9ce4b7b49",
        level: 2,
    },
    Release {
        name: "0.3.0",
        commit: "30fb405e4e90ff05c7bc3bbc711581d2f7d6afa6",
        level: 3,
    },
    Release {
        name: "0.4.0",
        commit: "03bbce77a945a7d1d7ae2e4f7d874673eb260ae3",
        level: 4,
    },
    Release {
        name: "0.5.0",
        commit: "7103d35a89684bc6b2b47c6a28f9f797d8f32b95",
        level: 5,
    },
    Release {
        name: "0.6.0",
        commit: "a0c3c237ccb1f114b8bf04b525d5e0be1ab0d214",
        level: 6,
    },
    Release {
        name: "0.7.0",
        commit: "1f6d3934b9ca17e3ceff7ec7c6f1303d8b5aeda0",
        level: 7,
    },
    Release {
        name: "0.8.0",
        commit: "8f0edb5b113e31a952736ecd379724da1efa934c",
        level: 8,
    },
    Release {
        name: "0.9.0",
        commit: "16ae1de03d74b7b9a21970a29889aa0879d42f6f",
        level: 9,
    },
    Release {
        name: "0.10.0",
        commit: "30e4b95c9ac8bc7dd0fa5841f949788d1543f161",
        level: 10,
    },
    Release {
        name: "0.11.0",
        commit: "2dd2faf87300111bc4b872fa073ca29de61095a7",
        level: 11,
    },
];

impl Release {
    /// Unpacks its source below `target/released`, and returns a shell in that directory.
    pub(crate) fn unpack(&self, sh: &Shell) -> Result<Shell> {
        let Release { name, commit, .. } = self;
        let inside = Shell::new()?;
        inside.change_dir(sh.create_dir(format!("target/released/{name}"))?);
        let archive = inside.current_dir().join("source.tar");
        cmd!(sh, "git archive --output {archive} {commit}")
            .run()
            .with_context(|| format!("release {name} needs a clone with the whole history"))?;
        cmd!(inside, "tar -xf {archive}").run()?;
        Ok(inside)
    }
}
