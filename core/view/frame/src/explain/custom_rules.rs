//! Captions for a rule that the reader has written to replace one of Raft's.

use super::{Explanation, paper, story};
use flotilla_raft::{RuleAnswer, RuleDecision, RuleQuestion};
use flotilla_types::NodeId;

/// Explains a decision in which the custom rule differs from Raft's.
pub fn decision(node: NodeId, decision: &RuleDecision) -> Explanation {
    let says_yes = decision.answer != RuleAnswer::No;
    let (yes, no, section) = match decision.question {
        RuleQuestion::PreVote { .. } => ("would vote for", "would not vote for", "5.2 and 5.4.1"),
        RuleQuestion::Vote { .. } => ("votes for", "refuses to vote for", "5.2 and 5.4.1"),
        RuleQuestion::Append { .. } => (
            "accepts an append from",
            "rejects an append from",
            "5.1 and 5.3",
        ),
        RuleQuestion::Commit { .. } => ("commits entry", "does not commit entry", "5.3 and 5.4.2"),
    };
    let object = match decision.question {
        RuleQuestion::PreVote { candidate: other }
        | RuleQuestion::Vote { candidate: other }
        | RuleQuestion::Append { leader: other } => other.to_string(),
        RuleQuestion::Commit { index } => index.to_string(),
    };

    let caption = match decision.answer {
        RuleAnswer::Yes => format!("{node} {yes} {object}: your rule says yes, Raft says no."),
        RuleAnswer::No => format!("{node} {no} {object}: your rule says no, Raft says yes."),
        RuleAnswer::LeavesGap { previous } => {
            format!(
                "{node} can't accept {object}'s append as your rule says: it lacks entry {previous}."
            )
        }
        RuleAnswer::ReplacesCommitted { index } => {
            format!(
                "{node} can't accept {object}'s append as your rule says: it contradicts committed entry {index}."
            )
        }
    };

    let mut reason = format!(
        "Your rule is {} for",
        if says_yes { "true" } else { "false" }
    );
    for (name, value) in values(decision) {
        reason += &format!(" {name} = {value},");
    }
    reason.pop();
    reason.push('.');
    story("own-rule", caption, Some(reason)).by("Your rule", &paper(section))
}

/// Returns the name of each value that the rule saw, and the value as the playground shows it.
pub fn values(decision: &RuleDecision) -> impl Iterator<Item = (&'static str, String)> {
    let names = decision.question.kind().values().iter();
    names.zip(&decision.values).map(|((name, _), value)| {
        // Rules see only numbers, so 0 stands for no vote or no entry.
        let text = match (*name, value) {
            ("voted_for" | "my_prev_term", 0) => "none".into(),
            ("voted_for" | "candidate", _) => format!("n{value}"),
            _ => value.to_string(),
        };
        (*name, text)
    })
}
