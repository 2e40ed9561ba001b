//! Gives each finding of a recovery its weight for the reader. The words come from the storage
//! crate, and are the same as in `inspect`.

use super::{Explanation, detail, story};
use flotilla_storage::Finding;
use flotilla_storage::cases::Outcome;
use flotilla_types::NodeId;

/// Explains one finding of the recovery of `node`.
pub(crate) fn explain(node: NodeId, finding: &Finding) -> Explanation {
    let row = finding.case().row();
    let wording = finding.in_words(node);
    let caption = wording.caption;
    let reason = wording.reason;
    let is_normal = row.outcome == Outcome::Used;
    let explanation = match finding {
        Finding::Ready { last, .. } if last.0 > 0 => story("recovered", caption, reason),
        Finding::SetAside { .. } => detail("set-aside", caption, reason),
        _ if is_normal => detail("recovery", caption, reason),
        // A finding that doesn't put the vote on hold is only a detail, because its cause (the
        // crash, or a more severe finding) has an event of its own.
        _ if row.outcome < Outcome::VoteOnHold => detail(row.id, caption, reason),
        _ => story(row.id, caption, reason),
    };
    explanation.by(wording.rule.name, wording.rule.source)
}
