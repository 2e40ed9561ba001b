//! Compares what a scenario expects with what happened.

pub(crate) mod derive_expectations;

use super::client::{Answers, Client};
use super::node::Node;
use super::scenario::Expect;
use super::world::World;
use flotilla_cache::CachedKey;
use flotilla_raft::Role;
use flotilla_replica::Replica;
use flotilla_types::words::count_in_digits;
use flotilla_types::{NodeId, SmallSet};
use serde::Serialize;

/// One expectation in words, and what happened instead.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
pub struct Expectation {
    pub what: String,
    pub met: bool,
    pub found: String,
}

/// Checks everything that the scenario of this world expects.
#[must_use]
pub fn expectations(world: &World) -> Vec<Expectation> {
    check_expect(&world.scenario().expect, world)
}

/// Checks other expectations against the same world.
#[must_use]
pub fn check_expect(expect: &Expect, world: &World) -> Vec<Expectation> {
    let mut results = Results(Vec::new());
    results.check_members(expect, world);
    results.check_reads(expect, world);
    results.check_values(expect, world);
    results.check_raft(expect, world);
    results.check_alerts(expect, world);
    results.0
}

struct Results(Vec<Expectation>);

impl Results {
    fn add(&mut self, what: impl Into<String>, met: bool, found: impl ToString) {
        self.0.push(Expectation {
            what: what.into(),
            met,
            found: found.to_string(),
        });
    }

    fn check_members(&mut self, expect: &Expect, world: &World) {
        if expect.leader {
            let leaders = leaders(world);
            let found = match leaders.as_slice() {
                [] => "no leader".into(),
                some => some.join(", "),
            };
            let what = "one leader in the highest term";
            self.add(what, leaders.len() == 1, found);
        }

        if expect.answered {
            let (answered, open, refused) = answers(world);
            let met = open == 0 && refused == 0 && answered > 0;
            let found = format!("{answered} answered, {refused} of them refused, {open} open");
            self.add("every request answered, none refused", met, found);
        }

        if expect.equal {
            let digests = members(world).map(|node| Some(node.replica()?.cache().digest()));
            let digests: Vec<Option<u64>> = digests.collect();
            let met = digests
                .iter()
                .all(|digest| digest.is_some() && *digest == digests[0]);
            let found = if met {
                "equal"
            } else {
                "different, or not all members run"
            };
            self.add("the same cache on every member", met, found);
        }

        if let Some(keys) = expect.keys {
            let counts: Vec<(NodeId, u64)> = running_members(world)
                .map(|(node, replica)| (node.id(), replica.cache().len() as u64))
                .collect();
            let met = !counts.is_empty() && counts.iter().all(|(_, count)| *count == keys);
            let found = counts
                .iter()
                .map(|(node, count)| format!("{node}: {count}"));
            let what = format!("{} on every running member", count_in_digits(keys, "key"));
            self.add(what, met, join(found));
        }
    }

    fn check_reads(&mut self, expect: &Expect, world: &World) {
        if let Some(reads) = expect.reads_absent {
            let found = count_answers(world, |answers| answers.not_found);
            let what = format!("{} that found nothing", count_in_digits(reads, "read"));
            self.add(what, found == reads, found);
        }
        if let Some(reads) = expect.reads_found {
            let found = count_answers(world, |answers| answers.found);
            let what = format!("{} that found a value", count_in_digits(reads, "read"));
            self.add(what, found == reads, found);
        }

        if let Some(min) = expect.hit_percent_at_least {
            let hits: u64 = world.clients().iter().map(Client::hits).sum();
            let misses: u64 = world.clients().iter().map(Client::misses).sum();
            let keys = hits + misses;
            let found = match keys {
                0 => "nothing was read".into(),
                _ => format!("{hits} of {keys}, {} %", hits * 100 / keys),
            };
            let met = keys > 0 && hits * 100 >= keys * min;
            let what = format!("reads found at least {min} % of their keys");
            self.add(what, met, found);
        }

        if let Some(min) = expect.repeated_at_least {
            let repeated = world.repeated_requests();
            let what = match min {
                1 => "at least 1 repeated request got its first answer".into(),
                _ => format!("at least {min} repeated requests got their first answer"),
            };
            self.add(what, repeated >= min, repeated);
        }
    }

    fn check_values(&mut self, expect: &Expect, world: &World) {
        for (key, value) in &expect.values {
            let values: Vec<(NodeId, Option<&CachedKey>)> = running_members(world)
                .map(|(node, replica)| (node.id(), replica.cache().get(key.as_bytes())))
                .collect();
            let is_equal = |cached: &CachedKey| {
                cached.collection().is_none() && cached.value() == value.as_bytes()
            };
            let met = !values.is_empty()
                && values
                    .iter()
                    .all(|(_, cached)| cached.is_some_and(is_equal));
            let found = values.iter().map(|(node, found)| match found {
                Some(found) if found.collection().is_some() => {
                    format!("{node}: a {}", found.type_name())
                }
                Some(found) => format!("{node}: {}", String::from_utf8_lossy(found.value())),
                None => format!("{node}: absent"),
            });
            let what = format!("{key} = {value} on every running member");
            self.add(what, met, join(found));
        }
    }

    fn check_raft(&mut self, expect: &Expect, world: &World) {
        for id in &expect.snapshot_installed {
            let installed = world.node(*id).snapshots_installed();
            let what = format!("{id} installed a snapshot from a leader");
            self.add(what, installed > 0, format!("{installed} installed"));
        }

        let terms = world.elections();
        let found = count_in_digits(terms, "term");
        if let Some(min) = expect.elections {
            let what = format!("at least {} with a leader", count_in_digits(min, "term"));
            self.add(what, terms >= min, found.clone());
        }
        if let Some(max) = expect.elections_at_most {
            let what = format!("at most {} with a leader", count_in_digits(max, "term"));
            self.add(what, terms <= max, found);
        }

        if let Some(reads) = expect.lease_reads {
            let found = world.lease_reads();
            let what = format!("{} answered by lease", count_in_digits(reads, "read"));
            self.add(what, found == reads, found);
        }

        if !expect.voters.is_empty() {
            let (met, found) = voters(world, &expect.voters);
            let names = join(expect.voters.iter().map(ToString::to_string));
            self.add(format!("the voters are {names}"), met, found);
        }
    }

    fn check_alerts(&mut self, expect: &Expect, world: &World) {
        for kind in &expect.alerts {
            let is_raised = |node: &Node| {
                let mut alerts = node.alerts().iter();
                alerts.any(|raised| raised.alert.key().kind.name() == kind)
            };
            let raised = running(world).filter(|(node, _)| is_raised(node));
            let raised: Vec<String> = raised.map(|(node, _)| node.id().to_string()).collect();
            let found = match raised.as_slice() {
                [] => "nowhere".into(),
                nodes => format!("on {}", nodes.join(", ")),
            };
            let what = format!("the alert {kind} is raised");
            self.add(what, !raised.is_empty(), found);
        }
    }
}

/// Tells whether the leader counts exactly these voters and no change is in progress.
fn voters(world: &World, expected: &[NodeId]) -> (bool, String) {
    let Some(leader) = leader(world) else {
        return (false, "no leader".into());
    };
    let membership = leader.raft().membership();
    let settled = membership.wanted.is_none() && !membership.is_joint();
    let expected: SmallSet<NodeId> = expected.iter().copied().collect();
    let names = join(membership.voters.iter().map(ToString::to_string));
    let pending = if settled {
        ""
    } else {
        ", and a change is in progress"
    };
    let met = settled && membership.voters[..] == expected[..];
    (met, format!("{names}{pending}"))
}

fn join(parts: impl Iterator<Item = String>) -> String {
    parts.collect::<Vec<_>>().join(", ")
}

pub(super) fn running(world: &World) -> impl Iterator<Item = (&Node, &Replica)> {
    world
        .nodes()
        .iter()
        .filter_map(|node| Some((node, node.replica()?)))
}

pub(super) fn leader(world: &World) -> Option<&Replica> {
    world.leader().and_then(|id| world.node(id).replica())
}

/// Returns the members in the leader's configuration; without a leader, all servers.
fn members(world: &World) -> impl Iterator<Item = &Node> {
    let members = leader(world).map(|replica| replica.raft().membership().members());
    let is_member = move |node: &&Node| members.as_ref().is_none_or(|ids| ids.contains(&node.id()));
    world.nodes().iter().filter(is_member)
}

fn running_members(world: &World) -> impl Iterator<Item = (&Node, &Replica)> {
    members(world).filter_map(|node| Some((node, node.replica()?)))
}

/// Returns the leaders of the highest term among running servers.
fn leaders(world: &World) -> Vec<String> {
    let newest = running(world)
        .map(|(_, replica)| replica.raft().term())
        .max();
    running(world)
        .filter(|(_, replica)| Some(replica.raft().term()) == newest)
        .filter(|(_, replica)| matches!(replica.raft().role(), Role::Leader(_)))
        .map(|(node, replica)| format!("{} in term {}", node.id(), replica.raft().term()))
        .collect()
}

/// Returns how many operations were answered, are still open, and were refused.
fn answers(world: &World) -> (u64, usize, u64) {
    let open = |client: &Client| client.queued() + client.in_flight();
    let open = world.clients().iter().map(open).sum();
    let answered = count_answers(world, |answers| answers.all);
    let refused = count_answers(world, |answers| answers.refused);
    (answered, open, refused)
}

/// Sums one counter over all clients.
pub(super) fn count_answers(world: &World, which: impl Fn(Answers) -> u64) -> u64 {
    let clients = world.clients().iter();
    clients.map(|client| which(client.answers())).sum()
}
