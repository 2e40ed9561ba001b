//! Checks terms, votes and leaders.
//!
//! A term or a vote binds a server only once it has sent something: until then, no other server
//! depends on it. When a term has its leader, only the votes that elected it still bind. So a
//! server may note the leader as its vote.

use super::{Moment, Violation};
use crate::check_list::Check;
use crate::line::Input;
use crate::rules;
use crate::state::Server;
use flotilla_types::Term;
use flotilla_types::words::list;
use std::collections::BTreeMap;

/// A value, with the line in which it was first seen.
type Since<T> = (T, usize);

pub struct Elections {
    leaders: BTreeMap<Term, Since<usize>>,
    /// For each server, the highest term in which it has sent something.
    terms: Vec<Since<Term>>,
    /// The candidate that got each vote, by voter and term.
    votes: BTreeMap<(usize, Term), Since<usize>>,
}

impl Elections {
    pub fn new(servers: usize) -> Elections {
        Elections {
            leaders: BTreeMap::new(),
            terms: vec![(Term::ZERO, 0); servers],
            votes: BTreeMap::new(),
        }
    }

    pub(super) fn check(&mut self, now: &Moment) -> Result<(), Violation> {
        self.check_term(now)?;
        self.check_vote(now)?;
        self.check_leader(now)
    }

    fn check_term(&mut self, now: &Moment) -> Result<(), Violation> {
        let term = now.after.term;
        let (binding_term, line) = self.terms[now.step.node];
        if term < binding_term && now.checks(Check::TermOnlyGrows) {
            return Err(Violation {
                check: Check::TermOnlyGrows,
                title: "A term goes back",
                sentence: format!(
                    "{} is back in term {} after term {}, so it could vote twice or follow an old leader.",
                    now.name(),
                    term.0,
                    binding_term.0
                ),
                rule: if now.is_start() {
                    rules::STORE
                } else {
                    rules::TERM_GROWS
                },
                entry: None,
                earlier: Some(line),
            });
        }

        if term > binding_term && !now.step.send.is_empty() {
            self.terms[now.step.node] = (term, now.line);
        }
        Ok(())
    }

    fn check_vote(&mut self, now: &Moment) -> Result<(), Violation> {
        let term = now.after.term;
        let sends = !now.step.send.is_empty();
        let leader = self.leaders.get(&term).map(|(leader, _)| *leader);
        let Some(&(first, line)) = self.votes.get(&(now.step.node, term)) else {
            if let Some(vote) = now.after.vote
                && sends
                && leader.is_none()
            {
                self.votes.insert((now.step.node, term), (vote, now.line));
            }
            return Ok(());
        };
        if leader.is_some_and(|leader| leader != first) {
            return Ok(());
        }

        let name = now.name();
        let chosen = &now.names[first];
        let term = term.0;
        let (check, title, sentence, rule) = match now.after.vote {
            Some(second) if second != first && sends => (
                Check::OneVotePerTerm,
                "A server votes twice",
                format!(
                    "{name} votes for {chosen} and for {} in term {term}, so both could win.",
                    now.names[second]
                ),
                rules::ONE_VOTE,
            ),
            Some(_) => return Ok(()),
            None => (
                Check::VoteIsKept,
                "A vote is forgotten",
                format!(
                    "{name} forgets its vote for {chosen} in term {term}, so it could vote again."
                ),
                if now.is_start() {
                    rules::STORE
                } else {
                    rules::KEEP_VOTE
                },
            ),
        };

        if !now.checks(check) {
            return Ok(());
        }
        Err(Violation {
            check,
            title,
            sentence,
            rule,
            entry: None,
            earlier: Some(line),
        })
    }

    fn check_leader(&mut self, now: &Moment) -> Result<(), Violation> {
        if !now.after.leads() {
            return Ok(());
        }

        let node = now.step.node;
        let term = now.after.term;
        let (first, line) = *self.leaders.entry(term).or_insert((node, now.line));
        if !now.checks(Check::ElectionSafety) {
            return Ok(());
        }

        if first == node {
            return if line == now.line {
                check_votes_for_leader(now)
            } else {
                Ok(())
            };
        }

        Err(Violation {
            check: Check::ElectionSafety,
            title: "A term has two leaders",
            sentence: format!(
                "{} and {} both lead term {}.",
                now.names[first],
                now.name(),
                term.0
            ),
            rule: rules::MAJORITY_OF_VOTES,
            entry: None,
            earlier: Some(line),
        })
    }
}

/// Fails only if it is certain that no majority has voted for the new leader. That takes a trace
/// with terms, votes and messages: one without them may leave out the voters' steps.
fn check_votes_for_leader(now: &Moment) -> Result<(), Violation> {
    let has_votes = now.checks(Check::OneVotePerTerm) && now.checks(Check::TermOnlyGrows);
    if !has_votes || !matches!(now.step.input, Input::Receive(Some(_))) {
        return Ok(());
    }

    let term = now.after.term;
    let votes_for_other = |server: &Server| server.vote.is_some_and(|vote| vote != now.step.node);
    let others = now.names_where(|server| {
        server.term < term || (server.term == term && votes_for_other(server))
    });
    if now.servers.len() - others.len() >= now.majority() {
        return Ok(());
    }

    Err(Violation {
        check: Check::ElectionSafety,
        title: "A leader has no majority",
        sentence: format!(
            "{} leads term {} without the votes of {}, so another server could win it too.",
            now.name(),
            term.0,
            list(&others)
        ),
        rule: rules::MAJORITY_OF_VOTES,
        entry: None,
        earlier: None,
    })
}
