//! The processes and data directories of a `test-raft` cluster, which one thread reuses for all its
//! runs.

use super::process::{Process, Program, Reply};
use anyhow::{Context, Result};
use std::fs;
use std::path::{Path, PathBuf};

#[derive(Default)]
struct Slot {
    process: Option<Process>,
    /// Whether the process may get another `start`.
    is_reusable: bool,
    dir: Option<PathBuf>,
}

impl Slot {
    fn has_files(&self) -> bool {
        let has_any = |dir| fs::read_dir(dir).is_ok_and(|mut files| files.next().is_some());
        self.dir.as_ref().is_some_and(has_any)
    }
}

pub struct Cluster<'a> {
    program: &'a Program,
    root: PathBuf,
    dirs_created: u64,
    slots: Vec<Slot>,
}

impl<'a> Cluster<'a> {
    pub fn new(program: &'a Program, root: PathBuf) -> Cluster<'a> {
        Cluster {
            program,
            root,
            dirs_created: 0,
            slots: Vec::new(),
        }
    }

    /// Gives each server an empty directory and a process. The processes start side by side.
    pub fn prepare(&mut self, servers: usize) -> Result<()> {
        if self.slots.len() < servers {
            self.slots.resize_with(servers, Slot::default);
        }
        for node in 0..self.slots.len() {
            self.stop(node);
        }
        for node in 0..servers {
            let slot = &mut self.slots[node];
            // Replace a used directory by one with a new name, because Windows can't delete files
            // that a reused process still has open.
            if slot.has_files() {
                drop(slot.dir.take().map(fs::remove_dir_all));
            }
            if !slot.dir.as_ref().is_some_and(|dir| dir.is_dir()) {
                self.dirs_created += 1;
                let dir = self.root.join(self.dirs_created.to_string());
                fs::create_dir_all(&dir)
                    .with_context(|| format!("can't create {}", dir.display()))?;
                slot.dir = Some(dir);
            }
            self.ensure_process(node)?;
        }
        Ok(())
    }

    pub fn dir(&self, node: usize) -> &Path {
        self.slots[node]
            .dir
            .as_deref()
            .expect("the server was prepared")
    }

    pub fn has_files(&self) -> bool {
        self.slots.iter().any(Slot::has_files)
    }

    /// Ends the process, unless a later `start` resets it.
    pub fn stop(&mut self, node: usize) {
        if !self.slots[node].is_reusable {
            self.slots[node].process = None;
        }
    }

    /// Spawns a process for the server, unless it has one. Call this before each `start` input.
    pub fn ensure_process(&mut self, node: usize) -> Result<()> {
        let slot = &mut self.slots[node];
        if slot.process.is_none() {
            slot.process = Some(self.program.spawn()?);
            slot.is_reusable = false;
        }
        Ok(())
    }

    pub fn is_reusable(&self, node: usize) -> bool {
        self.slots[node].is_reusable
    }

    pub fn set_reusable(&mut self, node: usize, is_reusable: bool) {
        self.slots[node].is_reusable = is_reusable;
    }

    pub fn end_processes(&mut self) {
        for slot in &mut self.slots {
            slot.process = None;
        }
    }

    /// Sends one input to a server, and waits up to `seconds` for its answer. A process that gives
    /// no valid answer is ended.
    pub fn ask(
        &mut self,
        node: usize,
        input: &str,
        seconds: u32,
        nodes: &[String],
    ) -> Result<Reply> {
        let slot = &mut self.slots[node];
        let process = slot
            .process
            .as_mut()
            .expect("only a running server gets inputs");
        let reply = process.ask(input, seconds, nodes);
        if !reply.as_ref().is_ok_and(|reply| reply.answer.is_ok()) {
            slot.process = None;
        }
        reply
    }
}
