//! What the drawing of the cluster says about who may win an election, and about a run that starts
//! from a table of logs that a person typed.
//!
//! The answers about such a table hold only before any action. In a run, a vote may be on its way
//! or an entry not yet stored, so less is claimed here.

use crate::cluster::connectivity::Candidacy;
use crate::log_table::elections;
use crate::model::StageTable;
use flotilla_raft::rules::{Election, election};
use flotilla_sim::{Node, World};
use flotilla_types::Position;

/// Tells whether a majority, be they up or down, would vote for a server with this one's log.
/// Returns `None` if it has no election timer, or if no election is to be expected.
pub fn is_new_enough(world: &World, node: &Node) -> Option<bool> {
    let replica = node.replica()?;
    let raft = replica.raft();
    let may_elect = world.are_timers_held() || world.leader().is_none();
    // Claim nothing for a recording, which may lack the other servers' logs.
    if raft.election_timer().is_none() || !may_elect || world.is_replay() {
        return None;
    }

    let last_of = |other: &Node| match other.replica() {
        Some(replica) => replica.raft().log().last(),
        None => other
            .device()
            .stored()
            .map_or(Position::ZERO, |stored| stored.last()),
    };
    let candidacy = Candidacy::of(replica);
    let mutants = &world.scenario().mutants;
    let convinced = world
        .nodes()
        .iter()
        .filter(|other| candidacy.convinces(other.id(), last_of(other), mutants));
    let voters = Vec::from_iter(convinced.map(Node::id));
    Some(election(raft.membership(), &voters) == Election::Won)
}

/// Tells whether an entry is one of the given logs, and not one that a leader has added in the run.
pub(crate) fn is_given(world: &World, entry: Position) -> bool {
    world
        .given_logs()
        .is_some_and(|table| entry.term <= table.term)
}

/// Describes the given logs of a run. With `hides_answers`, it calls no entry safe.
pub fn table(world: &World, hides_answers: bool) -> Option<StageTable> {
    let table = world.given_logs()?;
    let mutants = &world.scenario().mutants;
    // The proof that an entry is safe relies on Raft's rules.
    let mut safe = Vec::from_iter(table.safe_entries().iter().map(|term| term.0));
    if mutants.any() {
        safe.clear();
    }
    Some(StageTable {
        text: table.to_string(),
        is_at_rest: world.actions_done() == 0,
        safe: (!hides_answers).then_some(safe),
        altered_elections: (!hides_answers && mutants.any()).then(|| elections(table, mutants)),
    })
}
