//! The processes and data folders of a `test-raft` cluster, which one thread reuses for all its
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
    folder: Option<PathBuf>,
}

impl Slot {
    fn has_files(&self) -> bool {
        let has_any = |folder| fs::read_dir(folder).is_ok_and(|mut files| files.next().is_some());
        self.folder.as_ref().is_some_and(has_any)
    }
}

pub struct Cluster<'a> {
    program: &'a Program,
    root: PathBuf,
    folders_made: u64,
    slots: Vec<Slot>,
}

impl<'a> Cluster<'a> {
    pub fn new(program: &'a Program, root: PathBuf) -> Cluster<'a> {
        Cluster {
            program,
            root,
            folders_made: 0,
            slots: Vec::new(),
        }
    }

    /// Gives each server an empty folder and a process. The processes start side by side.
    pub fn prepare(&mut self, servers: usize) -> Result<()> {
        if self.slots.len() < servers {
            self.slots.resize_with(servers, Slot::default);
        }
        for node in 0..self.slots.len() {
            self.stop(node);
        }
        for node in 0..servers {
            let slot = &mut self.slots[node];
            // Replace a used folder by one with a new name, because Windows can't delete files that
            // a reused process still has open.
            if slot.has_files() {
                drop(slot.folder.take().map(fs::remove_dir_all));
            }
            if !slot.folder.as_ref().is_some_and(|folder| folder.is_dir()) {
                self.folders_made += 1;
                let folder = self.root.join(self.folders_made.to_string());
                fs::create_dir_all(&folder)
                    .with_context(|| format!("can't create {}", folder.display()))?;
                slot.folder = Some(folder);
            }
            self.revive(node)?;
        }
        Ok(())
    }

    pub fn folder(&self, node: usize) -> &Path {
        self.slots[node]
            .folder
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
    pub fn revive(&mut self, node: usize) -> Result<()> {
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
