//! Assembles the stage, which is the playground's drawing of the cluster, and searches the caches
//! for keys to show on it.

use super::Session;
use flotilla_frame::cluster::command_of;
use flotilla_frame::cluster::key::{Key, requests};
use flotilla_frame::frame::stage::caches::{Caches, newest_state};
use flotilla_frame::frame::{cache, stage};
use flotilla_frame::model::{
    ClientKind, FoundKeys, KeyName, StageClient, StageKey, StageServer, StageView,
};
use flotilla_sim::{Client, Node};
use flotilla_types::Index;

/// How many clients are shown with their commands. The others have only their names.
const MAX_CLIENTS: usize = 5;
const MAX_ENTRY_KEYS: usize = 8;

#[derive(Debug, Default)]
pub(super) struct WantedKeys {
    followed: Option<Key>,
    of_lesson: Option<Key>,
    /// The rows that the open walkthrough keeps.
    rows: Vec<Key>,
    /// The keys that its steps name, beginning with those of the current step.
    named: Vec<Key>,
}

impl Session {
    /// Pins these keys on the stage. The entries of the followed one are marked.
    pub fn show_keys(&mut self, followed: Option<&KeyName>, of_lesson: Option<&str>) {
        self.keys.followed = followed.map(Key::named);
        self.keys.of_lesson = of_lesson.map(Key::plain);
    }

    /// Keeps `rows` in the caches for a walkthrough, and shows as many `named` keys as fit.
    pub fn show_step_keys(&mut self, rows: &[KeyName], named: &[KeyName]) {
        self.keys.rows = rows.iter().map(Key::named).collect();
        self.keys.named = named.iter().map(Key::named).collect();
    }

    /// Returns the stage at the moment shown.
    #[must_use]
    pub fn stage(&self) -> StageView {
        let world = self.timeline.world();
        let recent = &self.timeline.observer().recent;
        let WantedKeys {
            followed,
            of_lesson,
            rows,
            named,
        } = &self.keys;
        let of_story = self.story.iter().flat_map(|story| &story.file.stage.keys);
        let pinned = rows
            .iter()
            .cloned()
            .chain(of_story.map(|name| Key::plain(name)));
        let wanted = followed.iter().chain(named).chain(of_lesson).cloned();
        let keys = recent.shown_keys(&Vec::from_iter(pinned), &Vec::from_iter(wanted));

        let now = self.timeline.cursor();
        let caches = newest_state(world).map(|newest| Caches {
            recent,
            newest,
            now,
            has_failed_check: self.log.checks.violations(world.steps()).next().is_some(),
        });
        let cache = |node| caches.as_ref()?.view(node, keys.iter().map(|(key, _)| key));

        let clients = world.clients().iter().take(MAX_CLIENTS);
        let hides_answers = self.exercise.is_some();
        let server = |node| self.stage_server(node);
        StageView {
            keys: keys
                .iter()
                .map(|(key, rank)| StageKey {
                    key: key.name(),
                    rank: *rank,
                })
                .collect(),
            caches: world.nodes().iter().filter_map(cache).collect(),
            down: self.log.command_log.down(world),
            entries: [
                recent.older_entries(world, followed.as_ref()),
                recent.entries(followed.as_ref()),
            ]
            .concat(),
            clients: clients.map(|client| self.stage_client(client)).collect(),
            subjects: recent.subjects(world),
            inherited: recent.inherited.clone(),
            shadows: flotilla_frame::frame::cache::shadows(world).unwrap_or_default(),
            snapshots: if self.story.is_some() || !rows.is_empty() {
                recent.snapshots(keys.iter().map(|(key, _)| key))
            } else {
                Vec::new()
            },
            servers: world.nodes().iter().map(server).collect(),
            network: stage::network::view(world, now),
            are_timers_held: world.are_timers_held(),
            is_as_in_paper: world.scenario().is_as_in_paper(),
            is_as_on_real_server: world.scenario().is_as_on_real_server,
            table: stage::elections::table(world, hides_answers),
        }
    }

    fn stage_server(&self, node: &Node) -> StageServer {
        let world = self.timeline.world();
        let catch_ups = &self.timeline.observer().recent.catch_ups;
        let hides_answers = self.exercise.is_some();
        StageServer {
            id: node.id().0,
            disk_hangs: node.device().hangs(),
            was_disk_damaged: self.log.checks.is_disk_damaged(node.id(), world.steps()),
            hanging_parts: node
                .device()
                .hanging_parts()
                .iter()
                .map(|part| flotilla_frame::explain::disk_part(*part).into())
                .collect(),
            message_limit: world.network().message_limit_at(node.id()),
            is_throttled: node.throttle().is_some(),
            catch_up: catch_ups.view(world, node.id(), self.timeline.cursor()),
            is_timeout_ordered: node.is_timeout_ordered(),
            is_new_enough: if hides_answers {
                None
            } else {
                stage::elections::is_new_enough(world, node)
            },
        }
    }

    fn stage_client(&self, client: &Client) -> StageClient {
        let observer = self.timeline.observer();
        let world = self.timeline.world();
        let target = observer
            .open_causes
            .asked(client.id())
            .unwrap_or_else(|| client.target());
        let lock = self
            .story
            .as_ref()
            .and_then(|story| story.file.stage.lock.as_ref());
        let has_old_reply = client
            .last_answer()
            .is_some_and(|answer| Some(answer.answered_at) < observer.recent.recreated);

        let mut view = self
            .prompt_on_stage(client)
            .unwrap_or_else(|| stage::client(client, target));
        // The requests of these clients are those that their server sends for them.
        if world.runs_application(client.id()) || client.uses_pool() || world.is_replay() {
            view.kind = view.kind.and(Some(ClientKind::Redis));
        }

        StageClient {
            id: client.id().0,
            is_resting: client.is_resting(),
            is_of_old_cluster: has_old_reply && client.current().is_none(),
            lock: lock.and_then(|lock| observer.recent.lock(world, client, &Key::plain(lock))),
            ..view
        }
    }

    /// Returns the first keys that an entry in a server's log names, or none while the server is
    /// down.
    #[must_use]
    pub fn entry_keys(&self, server: u32, index: u64) -> Vec<KeyName> {
        let node = self
            .timeline
            .world()
            .nodes()
            .iter()
            .find(|node| node.id().0 == server);
        let command = node.and_then(Node::replica).and_then(|replica| {
            let mut found = replica
                .raft()
                .log()
                .range(Index(index.checked_sub(1)?), Index(index));
            command_of(found.next()?)
        });
        let mut names = Vec::new();
        for key in command.iter().flat_map(requests).flat_map(Key::all_of) {
            if names.len() < MAX_ENTRY_KEYS && !names.contains(&key.name()) {
                names.push(key.name());
            }
        }
        names
    }

    /// Finds the first keys that contain `text`, in the cache of `server` or else in the most
    /// up-to-date one.
    #[must_use]
    pub fn find_keys(&self, server: Option<u32>, text: &str, max: usize) -> FoundKeys {
        let world = self.timeline.world();
        let cache = match server {
            Some(id) => self.cache_of(id),
            None => newest_state(world).map(|server| server.cache),
        };
        cache.map_or_else(FoundKeys::default, |cache| cache::find(cache, text, max))
    }
}

#[cfg(test)]
pub(super) mod tests;
