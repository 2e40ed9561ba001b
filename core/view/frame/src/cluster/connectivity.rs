//! Which servers take part and reach each other, and why those that reach a majority still can't
//! win an election.

use crate::explain::list;
use flotilla_replica::Replica;
use flotilla_sim::{Node, World};
use flotilla_types::{InjectedBug, Mutants, NodeId, Position, RuleKind, SmallSet, Term};

/// Tells whether messages pass in both directions between two servers.
pub fn are_linked(world: &World, one: NodeId, other: NodeId) -> bool {
    world.blocking_fault(one, other).is_none() && world.blocking_fault(other, one).is_none()
}

/// Returns the server's replica, unless a fault keeps it from counting toward a majority.
pub fn working(node: &Node) -> Option<&Replica> {
    match node.disabling_fault() {
        Some(_) => None,
        None => node.replica(),
    }
}

/// Returns the working voters that this server reaches, by the members in its own log.
fn reached<'w>(world: &'w World, server: &Replica) -> Vec<&'w Replica> {
    let members = server.raft().membership();
    let replicas = world.nodes().iter().filter_map(working);
    replicas
        .filter(|replica| {
            members.is_voter(replica.id()) && are_linked(world, server.id(), replica.id())
        })
        .collect()
}

fn is_majority(server: &Replica, voters: &[&Replica]) -> bool {
    let quorum = server.raft().membership().quorum();
    quorum.is_quorum(|node| voters.iter().any(|voter| voter.id() == node))
}

/// Tells whether any working server reaches a majority of the voters in its own log. During a
/// change of members, those differ from server to server.
pub fn any_reaches_majority(world: &World) -> bool {
    let mut servers = world.nodes().iter().filter_map(working);
    servers.any(|server| is_majority(server, &reached(world, server)))
}

/// Tells whether a working leader reaches a majority.
pub fn has_leader(world: &World) -> bool {
    let leader = world.leader().and_then(|id| working(world.node(id)));
    leader.is_some_and(|leader| {
        leader.raft().membership().quorum().is_quorum(|voter| {
            let node = world.nodes().iter().find(|node| node.id() == voter);
            node.and_then(working).is_some() && are_linked(world, leader.id(), voter)
        })
    })
}

/// Tells whether the check after its start keeps `voter` from supporting `candidate`.
fn doubts(voter: &Replica, candidate: &Replica) -> bool {
    let last = candidate.raft().log().last();
    let ahead = voter.raft().report_ahead();
    voter.raft().awaits_reports() || ahead.is_some_and(|reported| reported.is_ahead_of(last))
}

/// A server's request for votes in a new term.
pub(crate) struct Candidacy {
    pub candidate: NodeId,
    pub term: Term,
    /// The candidate's last entry.
    pub last: Position,
}

impl Candidacy {
    /// Returns the request that this server would make next.
    pub(crate) fn of(replica: &Replica) -> Candidacy {
        Candidacy {
            candidate: replica.id(),
            term: replica.raft().term().next(),
            last: replica.raft().log().last(),
        }
    }

    /// Tells whether `voter`, whose log ends at `last`, grants its vote if that is still free. As
    /// in a run, a reader's rule or an injected bug replaces Raft's comparison of the logs.
    pub(crate) fn convinces(&self, voter: NodeId, last: Position, mutants: &Mutants) -> bool {
        if voter == self.candidate {
            return true;
        }
        // The values are in the order of `RuleKind::values`.
        let voted_for_none = 0;
        let values = [
            self.candidate.0.into(),
            self.term.0,
            self.last.term.0,
            self.last.index.0,
            voted_for_none,
            self.term.0,
            last.term.0,
            last.index.0,
        ];
        let by_raft = last <= self.last;
        match mutants.rules().get(RuleKind::Vote) {
            Some(rule) if rule.holds(&values) != by_raft => !by_raft,
            _ => by_raft || mutants.is_on(InjectedBug::VotesWithoutLogCheck),
        }
    }
}

/// A state in which no election can succeed: some servers reach a majority, and each of them is
/// refused by too many voters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NoWinner {
    pub candidates: Vec<NodeId>,
    pub with_newer_logs: SmallSet<NodeId>,
    pub on_hold: SmallSet<NodeId>,
    /// The voters that wait for reports after their start, or refuse because of one.
    pub doubting: SmallSet<NodeId>,
}

impl NoWinner {
    pub fn find(world: &World) -> Option<NoWinner> {
        if world.leader().is_some() || world.is_replay() {
            return None;
        }

        let running = Vec::from_iter(world.nodes().iter().filter_map(working));
        let mut found = NoWinner::default();
        for candidate in &running {
            let id = candidate.id();
            let raft = candidate.raft();
            let mut voters = reached(world, candidate);
            if !raft.membership().is_voter(id) || !is_majority(candidate, &voters) {
                continue;
            }
            found.candidates.push(id);
            for voter in voters.extract_if(.., |voter| voter.raft().is_vote_on_hold()) {
                found.on_hold.insert(voter.id());
            }
            if raft.is_vote_on_hold() {
                continue;
            }
            if doubts(candidate, candidate) {
                found.doubting.insert(id);
                continue;
            }
            for voter in voters.extract_if(.., |voter| doubts(voter, candidate)) {
                found.doubting.insert(voter.id());
            }
            let candidacy = Candidacy::of(candidate);
            let refuses_older_log = |voter: &mut &Replica| {
                let last = voter.raft().log().last();
                last > candidacy.last
                    && !candidacy.convinces(voter.id(), last, &world.scenario().mutants)
            };
            for voter in voters.extract_if(.., refuses_older_log) {
                found.with_newer_logs.insert(voter.id());
            }
            if is_majority(candidate, &voters) {
                return None;
            }
        }

        // Report nothing while all logs are empty: it is normal that the servers of a new cluster
        // wait for each other.
        let is_bootstrapped = running
            .iter()
            .any(|replica| replica.raft().log().last().index.0 > 0);
        (is_bootstrapped && !found.candidates.is_empty()).then_some(found)
    }

    /// Explains why no server can win, in words that suit both the present and the past.
    pub fn reason(&self) -> String {
        let mut rules = Vec::new();
        if !self.with_newer_logs.is_empty() {
            let voters = list(self.with_newer_logs.iter());
            rules.push(format!(
                "a voter with a newer log ({voters}) refuses its vote"
            ));
        }
        if !self.on_hold.is_empty() {
            let voters = list(self.on_hold.iter());
            rules.push(format!(
                "a vote that is on hold after a loss of data ({voters}) does not count"
            ));
        }
        if !self.doubting.is_empty() {
            let voters = list(self.doubting.iter());
            rules.push(format!(
                "a restarted server ({voters}) waits for the others' reports, and then supports \
                 only a log that has what they report"
            ));
        }
        format!(
            "Only a server that reaches a majority ({}) can win, but {}.",
            list(&self.candidates),
            rules.join(", and ")
        )
    }
}
