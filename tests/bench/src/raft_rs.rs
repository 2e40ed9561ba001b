//! The other side of the consensus benchmark: the crate `raft` (raft-rs), driven like Flotilla in
//! `flotilla.rs`.

use raft::eraftpb::{ConfState, Message};
use raft::storage::MemStorage;
use raft::{Config, RawNode, StateRole};
use slog::{Discard, Logger, o};
use std::collections::VecDeque;

struct Cluster {
    servers: Vec<RawNode<MemStorage>>,
    in_flight: VecDeque<Message>,
    /// Committed entries with a payload, at the first server.
    committed: u64,
}

/// Runs raft-rs with default options, except for sizes.
pub(crate) fn run_defaults(servers: u64, window: u64, proposals: u64) {
    run(servers, window, proposals, false);
}

/// Runs raft-rs with every option that helps.
pub(crate) fn run_best(servers: u64, window: u64, proposals: u64) {
    run(servers, window, proposals, true);
}

fn run(servers: u64, window: u64, proposals: u64, best: bool) {
    let ids: Vec<u64> = (1..=servers).collect();
    let start = |id: &u64| {
        let config = Config {
            id: *id,
            election_tick: 10,
            heartbeat_tick: 3,
            max_size_per_msg: 64 << 10,
            max_inflight_msgs: 256,
            batch_append: best,
            skip_bcast_commit: best,
            ..Config::default()
        };
        let members = ConfState::from((ids.clone(), vec![]));
        let storage = MemStorage::new_with_conf_state(members);
        RawNode::new(&config, storage, &Logger::root(Discard, o!())).expect("a good configuration")
    };
    let servers = ids.iter().map(start).collect();
    let mut cluster = Cluster {
        servers,
        in_flight: VecDeque::new(),
        committed: 0,
    };
    cluster.servers[0].campaign().expect("it may");
    cluster.deliver();
    assert_eq!(cluster.servers[0].raft.state, StateRole::Leader);

    let mut proposed = 0;
    while cluster.committed < proposals {
        let room = (window - (proposed - cluster.committed)).min(proposals - proposed);
        for _ in 0..room {
            cluster.servers[0]
                .propose(vec![], vec![7; 128])
                .expect("it leads");
        }
        proposed += room;
        cluster.deliver();
    }
}

impl Cluster {
    fn deliver(&mut self) {
        loop {
            for index in 0..self.servers.len() {
                self.settle(index);
            }
            if self.in_flight.is_empty() {
                return;
            }
            while let Some(message) = self.in_flight.pop_front() {
                let index = message.to as usize - 1;
                self.servers[index].step(message).expect("members only");
            }
        }
    }

    fn settle(&mut self, index: usize) {
        while self.servers[index].has_ready() {
            let mut ready = self.servers[index].ready();
            self.in_flight.extend(ready.take_messages());
            self.count(index, &ready.take_committed_entries());
            let store = self.servers[index].raft.raft_log.store.clone();
            if !ready.entries().is_empty() {
                store.wl().append(ready.entries()).expect("contiguous");
            }
            if let Some(state) = ready.hs() {
                store.wl().set_hardstate(state.clone());
            }
            self.in_flight.extend(ready.take_persisted_messages());
            let mut light = self.servers[index].advance(ready);
            if let Some(commit) = light.commit_index() {
                store.wl().mut_hard_state().set_commit(commit);
            }
            self.in_flight.extend(light.take_messages());
            self.count(index, &light.take_committed_entries());
            self.servers[index].advance_apply();
        }
    }

    fn count(&mut self, index: usize, entries: &[raft::eraftpb::Entry]) {
        if index == 0 {
            self.committed += entries
                .iter()
                .filter(|entry| !entry.data.is_empty())
                .count() as u64;
        }
    }
}
