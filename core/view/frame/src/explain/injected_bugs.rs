//! Captions for the effects of injected bugs: deliberate mistakes that a scenario can switch on.
//! Other runs don't have these events.

use super::consensus::refusal;
use super::{Explanation, count, detail, entries, size, story};
use flotilla_raft::{AppendRefusal, BugEffect, VoteRefusal};
use flotilla_types::{InjectedBug, NodeId};

/// Explains a bug's effect in Raft: `n1 votes for n3 in term 2, but it has already voted for n2.`
pub(super) fn consensus(node: NodeId, bug: InjectedBug, effect: &BugEffect) -> Explanation {
    let caption = match effect {
        BugEffect::PreVoted { candidate, despite } => {
            let (because, ..) = refusal(node, *candidate, despite);
            format!("{node} would vote for {candidate}, although {because}.")
        }
        BugEffect::Voted {
            candidate,
            despite: VoteRefusal::AlreadyVoted { term, voted_for },
        } => {
            let whom = itself(node, *voted_for);
            format!(
                "{node} votes for {candidate} in term {term}, but it has already voted for {whom}."
            )
        }
        BugEffect::Voted { candidate, despite } => {
            let (because, ..) = refusal(node, *candidate, despite);
            format!("{node} votes for {candidate}, although {because}.")
        }
        BugEffect::VoteNotStored { candidate, term } => {
            let whom = itself(node, *candidate);
            format!("{node} votes for {whom} in term {term}, but does not store its vote.")
        }
        BugEffect::RemovedVotersCounted { .. } => {
            format!("{node} counts the votes of removed servers, and so has a majority.")
        }
        BugEffect::OlderLeaderFollowed { leader, term } => {
            format!("{node} accepts a message from {leader}, although term {term} is over.")
        }
        BugEffect::Appended { leader, despite } => match despite {
            AppendRefusal::Missing { previous, .. } => {
                format!(
                    "{node} accepts {leader}'s entries, although it lacks entry {}.",
                    previous.index
                )
            }
            AppendRefusal::Uncompared { previous } => format!(
                "{node} accepts {leader}'s entries, although it can't compare entry {}.",
                previous.index
            ),
            AppendRefusal::TermConflict { previous, held } if *held == previous.term => format!(
                "{node} accepts {leader}'s entries, but its entry {} is from another history.",
                previous.index
            ),
            AppendRefusal::TermConflict { previous, .. } => format!(
                "{node} accepts {leader}'s entries, but its entry {} is from another term.",
                previous.index
            ),
        },
        BugEffect::MatchingEntriesRemoved { first, last } => {
            let removed = entries(*first, *last);
            format!("{node} removes {removed}, although the leader has the same.")
        }
        BugEffect::AcknowledgedUnstored { leader, index } => {
            format!("{node} tells {leader} that entry {index} is stored, before it is.")
        }
        BugEffect::AcknowledgedUncompared { index, .. }
            if bug == InjectedBug::AcknowledgesWholeSnapshot =>
        {
            format!("{node} acknowledges entry {index} without comparing it with the leader's.")
        }
        BugEffect::AcknowledgedUncompared { index, matched } => format!(
            "{node} acknowledges entry {index}, but matches the leader only up to entry {matched}."
        ),
        BugEffect::OldAnswerSent { leader, term } => {
            format!("{node} sends {leader} an answer meant for the leader of term {term}.")
        }
        BugEffect::CommittedUnstored { index } => {
            format!("{node} commits entry {index} before a majority of voters has stored it.")
        }
        BugEffect::CommittedOlderTerm { entry } => format!(
            "{node} commits entry {}, although it is from an older term.",
            entry.index
        ),
        BugEffect::CommittedUncompared { index, .. }
            if bug == InjectedBug::ReadIndexCommitsByTerm =>
        {
            format!("{node} commits its entry {index} only because it has the leader's term.")
        }
        BugEffect::CommittedUncompared { index, matched } => format!(
            "{node} commits entry {index}, but matches the leader only up to entry {matched}."
        ),
        BugEffect::ReadsUnconfirmed { reads } => format!(
            "{node} answers {} without asking whether it still leads.",
            count(*reads, "read", "reads")
        ),
        BugEffect::ReadBeforeOwnTerm { term } => {
            format!("{node} answers reads before it has committed an entry of term {term}.")
        }
        BugEffect::FollowerReadAlone => {
            format!("{node} answers a majority read without asking the leader.")
        }
        BugEffect::ReadJoinedEarlierRound => {
            format!("{node} confirms a new read with answers to an earlier question.")
        }
        BugEffect::LeaseTooLong => format!("{node} counts on its lease for too long."),
        BugEffect::LeaseKept { successor } => {
            format!("{node} keeps its lease, although {successor} may lead at any moment.")
        }
        BugEffect::MembersChangedAtOnce => {
            format!("{node} changes the voters in one step, without joint consensus.")
        }
        BugEffect::SuffixKept { first, last } => {
            let kept = entries(*first, *last);
            format!("{node} keeps {kept}, although they may contradict the snapshot.")
        }
        BugEffect::VoteRestoredEarly { node: returned } => {
            format!(
                "{node} lets {returned}'s vote count again, although {returned} has not caught up."
            )
        }
        BugEffect::OverwrittenStillExpected { first } => {
            format!("{node} overwrites entry {first}, and will take the old write for the new one.")
        }
        BugEffect::PiecesRepeated { follower, bytes } => {
            format!(
                "{node} sends {follower} {} again, although they may still arrive.",
                size(*bytes)
            )
        }
        BugEffect::EarlierAnswerTaken => {
            format!("{node} takes an answer from before its restart for a new one.")
        }
        BugEffect::TimersRestarted => {
            format!("{node} restarts its timers, and forgets how long it has already waited.")
        }
        BugEffect::CommittedReplaced { first, commit } => {
            let committed = entries(*first, *commit);
            format!("{node} lets the leader replace its committed {committed}.")
        }
        BugEffect::NonceRepeats { term } => {
            format!("{node} picks the nonce that any other leader of term {term} would pick.")
        }
        BugEffect::DiskTrusted => {
            format!("{node} trusts its disk, without asking the other servers what they have.")
        }
        BugEffect::ReportedTermIgnored { reported } => {
            format!("{node} stays in its term, although a voter has reported term {reported}.")
        }
        BugEffect::CampaignedBehind { reported } => format!(
            "{node} asks for votes, although it lacks {}'s entry {}.",
            reported.by, reported.entry.index
        ),
        BugEffect::OldEntriesKept { covers } => {
            let covered = covers.index;
            format!(
                "{node} keeps old entries, although its snapshot covers everything up to entry {covered}."
            )
        }
    };

    let is_frequent = matches!(
        effect,
        BugEffect::AcknowledgedUnstored { .. }
            | BugEffect::CommittedUnstored { .. }
            | BugEffect::OlderLeaderFollowed { .. }
            | BugEffect::PiecesRepeated { .. }
            | BugEffect::ReportedTermIgnored { .. }
    );
    explain(bug, caption, is_frequent)
}

/// Explains a bug's effect in the parts of a replica outside Raft.
pub(super) fn replica(
    node: NodeId,
    bug: InjectedBug,
    effect: &flotilla_replica::BugEffect,
) -> Explanation {
    use flotilla_replica::BugEffect;
    let caption = match effect {
        BugEffect::LostDataIgnored => {
            format!("{node} continues as if its disk had lost nothing.")
        }
        BugEffect::AppliedUncommitted { index } => {
            format!("{node} applies entry {index} before it is committed.")
        }
        BugEffect::AppliedAgain { index } => {
            format!("{node} applies entry {index}, but has already applied this request.")
        }
        BugEffect::AnswerForgotten { index } => {
            format!("{node} forgets its answer to the request in entry {index}.")
        }
        BugEffect::ReadBeforeApplied { index } => {
            format!("{node} answers a read before it has applied entry {index}.")
        }
        BugEffect::AppliedAtOwnTime { index } => {
            format!("{node} applies entry {index} at the time of its own clock.")
        }
        BugEffect::ReadCountedAlone => {
            format!("{node} counts a read for eviction that other servers don't know.")
        }
        BugEffect::ExpiredKeyServed => format!("{node} answers a read with an expired key."),
        BugEffect::OldStateKept { covers } => format!(
            "{node} continues after entry {}, but keeps its old keys and values.",
            covers.index
        ),
        BugEffect::SessionsLeftOut { .. } => {
            format!("{node} leaves the client sessions out of its snapshot.")
        }
        BugEffect::CommandsRunAgain { index } => {
            format!("{node} runs the commands in entry {index}, but has already run them.")
        }
        BugEffect::TransactionKept { index } => {
            format!("{node} keeps the writes of the failed transaction in entry {index}.")
        }
        BugEffect::WatchIgnored { index } => {
            format!(
                "{node} runs the transaction in entry {index}, although a watched key has changed."
            )
        }
        BugEffect::ExpiryDropped { index } => {
            format!("{node} adds to a counter in entry {index}, and removes its expiry.")
        }
        BugEffect::StalledDiskIgnored => {
            format!("{node} goes on leading, although its disk does not finish a write.")
        }
        BugEffect::CopyAppended { index } => {
            format!("{node} adds entry {index} for a repeated request that is already in its log.")
        }
        BugEffect::InvalidationSkipped { index } => {
            format!("{node} applies entry {index}, but tells no client that its copy is outdated.")
        }
        BugEffect::SnapshotNotSynced => {
            format!("{node} does not wait until its disk has stored the snapshot.")
        }
    };

    let is_frequent = matches!(
        effect,
        BugEffect::AppliedUncommitted { .. }
            | BugEffect::AppliedAtOwnTime { .. }
            | BugEffect::ReadCountedAlone
    );
    explain(bug, caption, is_frequent)
}

/// Adds the bug's description to a caption. A frequent effect is only a detail, or it would
/// drown out the other events.
fn explain(bug: InjectedBug, caption: String, is_frequent: bool) -> Explanation {
    let reason = Some(format!("This is the injected bug. {}", bug.description()));
    if is_frequent {
        detail("known-bug", caption, reason)
    } else {
        story("known-bug", caption, reason)
    }
    .by(bug.name(), bug.source())
}

fn itself(node: NodeId, other: NodeId) -> String {
    if other == node {
        "itself".into()
    } else {
        other.to_string()
    }
}
