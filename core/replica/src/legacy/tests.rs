//! Clusters that earlier releases have stored, from `tests/released`.
#![allow(
    clippy::disallowed_methods,
    reason = "the tests read stored directories"
)]

mod first_raise;
mod new_defaults;

use crate::testing::cluster::TestCluster;
use crate::testing::host::setup;
use crate::{CacheOverrides, Config};
use flotilla_cache::{Apply, Command, Operation, Sequence, SessionId};
use flotilla_redis::{Script, ScriptContext, ScriptEngine, ScriptError, Value, Version};
use flotilla_storage::MemoryDisk;
use flotilla_types::{CalendarTime, ClusterId, Level};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const NODES: [u32; 3] = [1, 2, 3];

/// A day shortly after the stored clusters were killed.
const TODAY: CalendarTime = CalendarTime(1_800_000_000_000_000);

/// Runs the only script of the stored logs, `return redis.call('incr',KEYS[1])`.
#[derive(Debug)]
struct IncrementScript;

impl ScriptEngine for IncrementScript {
    fn compile(&self, _: &[u8], _: &mut dyn ScriptContext) -> Result<(), ScriptError> {
        Ok(())
    }

    fn run(
        &self,
        script: &Script<'_>,
        context: &mut dyn ScriptContext,
    ) -> Result<Value, ScriptError> {
        let words = ["incr".into(), script.keys[0].clone()];
        let reply = context.call(&words, Version::default());
        reply.map_err(|_| ScriptError::TooMuchWork)
    }
}

/// Returns three servers with empty disks, which are set up like the stored ones. None runs yet.
fn empty() -> TestCluster {
    let mut setup = setup(3, Config::for_servers());
    setup.member.cluster = ClusterId(0xf4);
    setup.scripts = Some(Arc::new(IncrementScript));
    setup.overrides = CacheOverrides::for_servers();

    let mut cluster = TestCluster::stopped(setup);
    cluster.epoch = TODAY;
    cluster
}

fn directory(level: Level) -> PathBuf {
    let clusters = "../../tests/released/0.10.0/clusters";
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("{clusters}/level-{level}"))
}

/// Returns three servers that were killed under load. Their logs end in different entries.
fn stored(level: Level) -> TestCluster {
    let mut cluster = empty();
    for node in NODES {
        let mut disk = MemoryDisk::default();
        for file in fs::read_dir(directory(level).join(format!("n{node}"))).unwrap() {
            let file = file.unwrap();
            let name = file.file_name().into_string().unwrap();
            disk.put(&name, fs::read(file.path()).unwrap());
        }
        cluster.replace_disk(node, disk);
    }
    cluster
}

fn in_session(session: SessionId, sequence: u64, operation: Operation) -> Command {
    Command::Apply(Apply {
        session,
        sequence: Sequence(sequence),
        acknowledged: Sequence(sequence),
        operation,
    })
}
