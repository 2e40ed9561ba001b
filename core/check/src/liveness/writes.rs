//! Checks that the Redis clients of a healthy majority (see `health.rs`) get small and large writes
//! done, and that a server at which none succeeds reports that it is not ready.
//!
//! It judges the application `bulk`, by its commands and their replies. An error is no answer here.

use super::health::{Health, runs_freely};
use flotilla_replica::ClientId;
use flotilla_replica::monitoring::Severity;
use flotilla_sim::{Node, Step, Traffic, World};
use flotilla_types::{Duration, Instant, NodeId, SmallMap, SmallSet};

const SERVES_WITHIN: Duration = Duration::secs(10);
/// How long writes may fail at a server before it must report that it is not ready.
const UNREADY_WITHIN: Duration = Duration::secs(10);
/// How long in all a failing server may seem healthy. A server looks twice a second, and is rightly
/// ready just before its first write succeeds.
const READINESS_GRACE: Duration = Duration::millis(1_500);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Size {
    Small,
    Large,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Writes {
    /// The connections that wait for replies.
    open: SmallMap<(ClientId, u32), PendingReplies>,
    /// When the first write was sent after the last success.
    failing: SmallMap<(NodeId, Size), Instant>,
    /// The servers at which clients have written.
    servers: SmallSet<NodeId>,
    outages: SmallMap<NodeId, Outage>,
    /// The servers that have led from outside the healthy majority since the latest action.
    faulty_leaders: SmallSet<NodeId>,
    last_checked_at: Instant,
}

#[derive(Clone, Copy, Debug)]
struct PendingReplies {
    server: NodeId,
    replies: u32,
    /// The size of the connection's write, or `None` if it does not write.
    size: Option<Size>,
}

/// A period in which no write has succeeded at a server that runs freely.
#[derive(Clone, Copy, Debug)]
struct Outage {
    since: Instant,
    /// For how long it has seemed well while a write waited, after it should have said so.
    hidden: Duration,
}

impl Writes {
    pub(super) fn observe(&mut self, world: &World, step: &Step) {
        for event in step.traffic() {
            let connection = (event.client, event.connection);
            match (&event.traffic, world.server_of(event.client)) {
                (Traffic::Sent(words), Some(server)) => {
                    let new = || PendingReplies {
                        server,
                        replies: 0,
                        size: None,
                    };
                    let open = self.open.get_or_insert_with(connection, new);
                    open.replies += 1;
                    if words.get(1).is_some_and(|key| key.ends_with(b"bulk")) {
                        let size = match &words[0][..] {
                            b"SET" => Size::Large,
                            b"RPUSH" => open.size.unwrap_or(Size::Small),
                            _ => continue,
                        };
                        open.size = Some(size);
                        self.servers.insert(server);
                        self.failing
                            .get_or_insert_with((server, size), || step.time);
                    }
                }
                (Traffic::Reply(reply), _) => self.on_reply(connection, reply),
                (Traffic::Closed(_), _) => {
                    self.open.remove(&connection);
                }
                _ => {}
            }
        }
    }

    fn on_reply(&mut self, connection: (ClientId, u32), reply: &[u8]) {
        let Some(open) = self.open.get_mut(&connection) else {
            return;
        };
        open.replies -= 1;
        let PendingReplies {
            server,
            replies,
            size,
        } = *open;
        if replies > 0 {
            return;
        }

        self.open.remove(&connection);
        if let Some(size) = size
            && !reply.starts_with(b"-")
        {
            self.failing.remove(&(server, size));
            self.outages.remove(&server);
        }
    }

    fn waits(&self, server: NodeId, matches_size: impl Fn(Size) -> bool) -> bool {
        let mut open = self.open.values();
        open.any(|open| open.server == server && open.size.is_some_and(&matches_size))
    }

    /// Returns at which server of a healthy majority writes fail for too long.
    pub(super) fn unserved(&mut self, world: &World, health: &Health) -> Option<String> {
        let now = world.now();
        if health.acted_at >= now {
            self.faulty_leaders = SmallSet::new();
        }
        let faulty = health.faulty_leader();
        self.faulty_leaders.extend(faulty.map(|(leader, _)| leader));

        let owed_since = self.owed_since(health)?;
        self.failing.iter().find_map(|((server, size), first)| {
            let since = owed_since.max(*first).max(*health.majority.get(server)?);
            if now > since + SERVES_WITHIN && self.waits(*server, |waiting| waiting == *size) {
                let majority = flotilla_types::words::list(health.majority.keys());
                let size = match size {
                    Size::Small => "small",
                    Size::Large => "large",
                };
                return Some(format!(
                    "no {size} write has succeeded at {server} since {since}, and \
                     {majority} are healthy"
                ));
            }
            None
        })
    }

    /// Returns since when the healthy majority must serve. After a change of leader that brought no
    /// progress, the next one waits for a minute. So nothing is owed under a second faulty leader.
    fn owed_since(&self, health: &Health) -> Option<Instant> {
        let is_faulty = health.leader.is_some() && !health.has_healthy_leader();
        if is_faulty && self.faulty_leaders.len() > 1 {
            return None;
        }
        Some(health.majority_since.max(health.acted_at))
    }

    pub(super) fn has_writers(&self) -> bool {
        !self.servers.is_empty()
    }

    pub(super) fn is_judging_service(&self, now: Instant, health: &Health) -> bool {
        let Some(owed_since) = self.owed_since(health) else {
            return false;
        };
        self.servers
            .iter()
            .filter_map(|server| health.majority.get(server))
            .any(|joined| now > owed_since.max(*joined) + SERVES_WITHIN)
    }

    pub(super) fn is_judging_readiness(&self, world: &World, health: &Health) -> bool {
        world.now() > health.acted_at + UNREADY_WITHIN + READINESS_GRACE
            && self
                .servers
                .iter()
                .any(|server| runs_freely(world.node(*server)))
    }

    /// Returns which server hides that its writes wait.
    pub(super) fn unreported(&mut self, world: &World, health: &Health) -> Option<String> {
        let now = world.now();
        let elapsed = now.since(self.last_checked_at);
        self.last_checked_at = now;
        self.outages.retain(|node, outage| {
            runs_freely(world.node(*node)) && outage.since >= health.acted_at
        });

        let mut raised = world.nodes().iter().flat_map(Node::alerts);
        let is_critical = raised.any(|raised| raised.alert.kind().severity() == Severity::Critical);
        world.nodes().iter().map(Node::id).find_map(|id| {
            if !self.waits(id, |_| true) {
                return None;
            }

            let new = || Outage {
                since: now,
                hidden: Duration::ZERO,
            };
            let outage = self.outages.get_or_insert_with(id, new);
            if now <= outage.since + UNREADY_WITHIN {
                return None;
            }

            let wrong = match (world.not_ready(id), is_critical) {
                (None, _) => "it is ready",
                (_, false) => "no server has a critical alert",
                (Some(_), true) => return None,
            };
            outage.hidden = outage.hidden + elapsed;
            if outage.hidden > READINESS_GRACE {
                return Some(format!(
                    "no write has succeeded at {id} since {}, and {wrong}",
                    outage.since
                ));
            }
            None
        })
    }
}
