//! Captions and reasons for Raft's events. Most also cite the section of the paper or the
//! dissertation that has their rule.

use super::{
    Explanation, count, detail, dissertation, ends, ends_at, entries, entry, injected_bugs, leases,
    links, list, membership, ms, number, paper, rejoin, span, start_check, story, trace,
};
use flotilla_raft::{
    AppendRefusal, CampaignReason, CommitReason, Event, FollowReason, InstalledLog,
    StickinessReason, VoteRefusal,
};
use flotilla_types::{Index, NodeId, Position, Term};

/// Introduces the nonce, in the few explanations where it decides something.
pub(super) const NONCE: &str = "Each leader marks its entries with a random number, its nonce.";

pub(super) fn explain(node: NodeId, event: &Event) -> Explanation {
    match event {
        Event::BecamePreCandidate { term, why } => {
            pre_candidate(node, *term, why).by("Pre-vote", &dissertation("9.6"))
        }
        Event::PreVoteGranted { candidate, term } => detail(
            "pre-vote-granted",
            format!("{node} would vote for {candidate} in term {term}."),
            Some(format!(
                "It sticks to no leader at the moment, and {candidate}'s log is complete enough."
            )),
        )
        .by("Pre-vote", &dissertation("9.6")),
        Event::PreVoteRefused { candidate, why } => {
            let (because, reason, rule, source) = refusal(node, *candidate, why);
            let caption = format!("{node} would not vote for {candidate}: {because}.");
            detail("pre-vote-refused", caption, Some(reason)).by(rule, &source)
        }
        Event::PreVoteCounted {
            from,
            granted,
            votes,
            needed,
        } => {
            let has = votes_so_far(*granted, *votes);
            let needed = number(*needed);
            detail(
                "pre-vote-counted",
                format!("{node} {has} of the {needed} pre-votes it needs."),
                Some(if *granted {
                    format!("{from} would vote for {}.", itself(node, *from))
                } else {
                    format!("{from} would not vote for it.")
                }),
            )
            .by("Pre-vote", &dissertation("9.6"))
        }
        Event::BecameCandidate { term, why } => candidate(node, *term, why),
        Event::VoteGranted {
            term,
            candidate,
            candidate_last,
            own_last,
        } => detail(
            "vote-granted",
            format!("{node} votes for {candidate} in term {term}: {candidate}'s log is complete enough."),
            Some(format!(
                "It had not voted in term {term} yet. {}",
                if candidate_last == own_last {
                    format!("Both logs {}.", both_end(*own_last))
                } else {
                    format!(
                        "{candidate}'s log {}, and {node}'s {}.",
                        ends(*candidate_last),
                        ends(*own_last)
                    )
                }
            )),
        )
        .by("Election restriction", &paper("5.4.1")),
        Event::VoteRefused { candidate, why } => {
            let (because, reason, rule, source) = refusal(node, *candidate, why);
            let caption = format!("{node} refuses to vote for {candidate}: {because}.");
            detail("vote-refused", caption, Some(reason)).by(rule, &source)
        }
        Event::VoteCounted {
            from,
            granted,
            votes,
            needed,
        } => {
            let has = votes_so_far(*granted, *votes);
            let needed = number(*needed);
            detail(
                "vote-counted",
                format!("{node} {has} of the {needed} votes it needs."),
                Some(if *granted {
                    format!("{from} voted for {}.", itself(node, *from))
                } else {
                    format!("{from} refused to vote for it.")
                }),
            )
            .by("Election by majority", &paper("5.2"))
        }
        Event::BecameLeader {
            term,
            votes,
            needed,
        } => {
            let with = count(votes.len() as u64, "vote", "votes");
            let majority = count(*needed, "vote is", "votes are");
            story(
                "leader",
                format!("{node} wins the election for term {term} with {with}."),
                Some(format!(
                    "{} voted for it, and {majority} a majority. It starts its term with an empty \
                     entry.",
                    list(votes)
                )),
            )
            .by("Election by majority", &paper("5.2"))
        }
        Event::BecameFollower { term, why } => follower(node, *term, why),
        Event::StaleTermRefused { from, term } => detail(
            "stale-term",
            format!("{node} rejects a message from {from}: term {term} is over."),
            None,
        )
        .by("A lower term is rejected", &paper("5.1")),
        Event::AppendRejected { leader, why } => rejected(node, *leader, why),
        Event::EntriesAppended {
            leader,
            first,
            last,
        } => {
            let new = entries(first.index, last.index);
            trace(
                "appended",
                match leader {
                    None => format!("{node} adds {new} to its log."),
                    Some(leader) => format!("{node} receives {new} from {leader}."),
                },
                Some(format!("Its log now ends at {}.", entry(*last))),
            )
        }
        // With equal terms, either the nonces differ, or an injected bug removes matching entries.
        Event::LogTruncated { first, last, term } if first.term == *term => {
            let removed = entries(first.index, last.index);
            let reason = format!(
                "{node}'s entry {} and the leader's are both from term {term}. Such entries differ \
                 only if lost data has given the term two leaders.",
                first.index
            );
            story("truncated", format!("{node} removes {removed}."), Some(reason))
        }
        Event::LogTruncated { first, last, term } => {
            let others = if first.index == last.index {
                "another"
            } else {
                "others"
            };
            story(
                "truncated",
                format!(
                    "{node} removes {}: the leader has {others} there.",
                    entries(first.index, last.index)
                ),
                Some(format!(
                    "{node}'s entry {} is from term {}, the leader's from term {term}. By Raft's \
                     rules, what {node} removes was never committed.",
                    first.index, first.term
                )),
            )
            .by("Conflicting entries are removed", &paper("5.3"))
        }
        Event::ForeignAcknowledgement {
            follower,
            matched,
            last,
        } if matched <= last => story(
            "acknowledged-beyond-log",
            format!("{node} doesn't count {follower}'s answer: they have different entries {matched}."),
            Some(format!(
                "{NONCE} {follower}'s entry {matched} has another nonce than {node}'s. So disks \
                 have lost data."
            )),
        )
        .by("Log Matching", &paper("5.3")),
        Event::ForeignAcknowledgement {
            follower,
            matched,
            last,
        } => story(
            "acknowledged-beyond-log",
            format!("{follower} confirms more entries than {node} has."),
            Some(format!(
                "It names entry {matched}, but {node}'s log ends at {last}. So a majority has lost data."
            )),
        )
        .by("Leader Completeness", &paper("5.4")),
        Event::RivalLeader {
            leader,
            rival,
            term,
        } => story(
            "rival-leader",
            format!("{node} ignores {rival}: term {term} already has a leader."),
            Some(format!(
                "Both {leader} and {rival} act as its leader. So disks have lost votes, or the \
                 servers disagree on who the voters are."
            )),
        )
        .by("One leader per term", &paper("5.2")),
        Event::FollowerProbed {
            follower,
            refused,
            next,
            ..
        } if *next > refused.index => detail(
            "probe",
            format!("{node} goes forward, and will send its entries from {next} on."),
            Some(format!(
                "{follower} could not compare {} with its own. So {node} goes on from where the \
                 shorter log ends.",
                entry(*refused)
            )),
        )
        .by("Consistency check", &paper("5.3")),
        Event::FollowerProbed {
            follower,
            refused,
            next,
            conflicting,
        } => detail(
            "probe",
            format!("{node} goes back, and sends its entries from {next} on."),
            Some(match conflicting {
                None => format!(
                    "{follower} lacks {}, and has nothing that matches from entry {next} on.",
                    entry(*refused)
                ),
                Some(held) => format!(
                    "{follower} lacks {}: its entries from {} on are from term {}.",
                    entry(*refused),
                    held.index,
                    held.term
                ),
            }),
        )
        .by("Fast backtracking", &paper("5.3, end")),
        Event::CommitAdvanced { from, to, why } => committed(node, *from, *to, why),
        Event::CommitWithheld { entry: at, term } => story(
            "commit-withheld",
            format!(
                "{node} does not commit entry {} yet: it is from an older term.",
                at.index
            ),
            Some(format!(
                "A majority has stored {}. But {node} leads term {term}, and only a committed entry \
                 of that term commits those before it.",
                entry(*at)
            )),
        )
        .by(
            "Only entries of the current term are counted",
            &paper("5.4.2, figure 8"),
        ),
        Event::ReadsConfirmed { reads, index, by } => detail(
            "read-confirmed",
            format!(
                "{node} may answer {}: a majority confirms that it still leads.",
                count(*reads, "read", "reads")
            ),
            Some(format!(
                "{} confirmed it. The answer needs a cache that has applied entry {index}.",
                list(by)
            )),
        )
        .by("ReadIndex", &dissertation("6.4")),
        Event::ReadsDelayed { term } => detail(
            "read-held",
            format!("{node} delays reads until it has committed an entry of term {term}."),
            Some("Before that, it can't know which entries are committed.".into()),
        )
        .by("ReadIndex, first step", &dissertation("6.4")),
        Event::SnapshotSendStarted {
            follower,
            needs,
            first,
            covers,
            bytes,
        } => story(
            "snapshot-sent",
            format!("{node} sends {follower} a snapshot: its log no longer has entry {needs}."),
            Some(format!(
                "{node}'s log starts at entry {first}. {}",
                snapshot(*covers, *bytes)
            )),
        )
        .by("Log compaction", &paper("7")),
        Event::WindowShrunk {
            follower,
            bytes,
            round_trip,
            shortest,
        } => links::window_shrunk(node, *follower, *bytes, *round_trip, *shortest),
        Event::SnapshotPiecesLost {
            follower,
            sent,
            received,
        } => links::pieces_lost(node, *follower, *sent, *received),
        Event::SnapshotSendContinues {
            follower,
            covers,
            received,
            bytes,
        } => links::snapshot_continues(node, *follower, *covers, *received, *bytes),
        Event::SnapshotSendFinished { follower, next } => detail(
            "snapshot-done",
            format!("{node} sends {follower} entries again, starting with entry {next}."),
            Some(format!(
                "{follower} has everything that the snapshot covers."
            )),
        )
        .by("Log compaction", &paper("7")),
        Event::SnapshotSendCanceled { follower, matched } => detail(
            "snapshot-canceled",
            format!("{node} stops sending {follower} the snapshot: entries are enough."),
            Some(format!(
                "A late answer shows that {follower} has stored entry {matched}. {node}'s log still \
                 has all entries after it."
            )),
        )
        .by("Log compaction", &paper("7")),
        Event::SnapshotReceiveStarted {
            leader,
            covers,
            bytes,
            replaces,
        } => detail(
            "snapshot-received",
            format!("{node} starts to receive a snapshot from {leader}."),
            Some(match replaces {
                Some(old) => format!(
                    "{} It replaces the unfinished one up to {}.",
                    snapshot(*covers, *bytes),
                    entry(*old)
                ),
                None => snapshot(*covers, *bytes),
            }),
        )
        .by("Log compaction", &paper("7")),
        Event::SnapshotIgnored { covers, commit } => detail(
            "snapshot-ignored",
            format!("{node} doesn't need the snapshot: it has committed those entries."),
            Some(format!(
                "The snapshot covers everything up to {}, and {node} has committed entry {commit}. \
                 It acknowledges only what the snapshot covers.",
                entry(*covers)
            )),
        )
        .by("Log compaction", &paper("7")),
        Event::SnapshotInstalled { covers, log } => story(
            "snapshot-installed",
            format!(
                "{node} installs the snapshot and continues after entry {}.",
                covers.index
            ),
            Some(match log {
                InstalledLog::SuffixKept { last } => format!(
                    "Its log goes on after {}, so it keeps what follows, up to entry {last}.",
                    entry(*covers)
                ),
                InstalledLog::Replaced { last: Index(0) } => "Its log was empty.".into(),
                InstalledLog::Replaced { last } => format!(
                    "Its log ended at entry {last} and lacked {}, so the snapshot replaces it.",
                    entry(*covers)
                ),
            }),
        )
        .by("Log compaction", &paper("7")),
        Event::SnapshotDiscarded { covers } => story(
            "snapshot-discarded",
            format!("{node} discards a snapshot: it contradicts the log."),
            Some(format!(
                "The snapshot ends with {}. {node} now relies on a log without that entry, which can't happen in Raft.",
                entry(*covers)
            )),
        )
        .by("Leader Completeness", &paper("5.4")),
        Event::SnapshotDamaged { covers } => story(
            "snapshot-damaged",
            format!("{node} discards the snapshot it received: its checksum is wrong."),
            Some(format!(
                "It should cover everything up to {}. {node} asks for it again.",
                entry(*covers)
            )),
        )
        .by("Log compaction", &paper("7")),
        Event::LogCompacted {
            first,
            covers,
            entries: 0,
        } => detail(
            "compacted",
            format!("{node} drops no entries: its log is still short."),
            Some(format!(
                "The snapshot covers everything up to {}. The log starts at entry {first}.",
                entry(*covers)
            )),
        )
        .by("Log compaction", &paper("7")),
        Event::LogCompacted {
            first,
            covers,
            entries,
        } => {
            let old = count(*entries, "old entry", "old entries");
            let them = if *entries == 1 { "it" } else { "them" };
            detail(
                "compacted",
                format!("{node} drops {old}: its snapshot covers {them}."),
                Some(format!(
                    "The snapshot covers everything up to {}. The log now starts at entry {first}.",
                    entry(*covers)
                )),
            )
            .by("Log compaction", &paper("7"))
        }
        Event::LeaseRead { index, left } => leases::read(node, *index, *left),
        Event::LeaseReadRefused { why } => leases::refused(node, why),
        Event::ClockJumped { jump } => leases::jumped(node, *jump),
        Event::SteppedDown { abstains_for, .. } => super::stalls::stepped_down(node, *abstains_for),
        Event::TimersContinued {
            skipped,
            sticks_for,
        } => leases::continued(node, *skipped, *sticks_for),
        Event::MembershipAdopted { index, membership } => {
            membership::adopted(node, *index, membership)
        }
        Event::MembershipReverted { index, membership } => {
            membership::reverted(node, *index, membership)
        }
        Event::MembershipCommitted {
            index,
            membership,
            leads: true,
        } => membership::committed(*index, membership),
        Event::MembershipCommitted {
            index,
            membership,
            leads: false,
        } => membership::learned(node, *index, membership),
        Event::LearnerCaughtUp {
            learner,
            matched,
            last,
        } => membership::caught_up(*learner, *matched, *last),
        Event::TransferStarted { to } => membership::transfer_started(node, *to),
        Event::SuccessorAsked { to, last } => membership::successor_asked(node, *to, *last),
        Event::TransferAborted { to, asked } => membership::transfer_aborted(node, *to, *asked),
        Event::IncarnationHeard { from, former } => rejoin::lost_data(node, *from, *former),
        Event::FormerIncarnationRefused { from, known } => rejoin::refused(node, *from, *known),
        Event::AcknowledgedEntriesLost {
            follower,
            matched,
            last,
        } => rejoin::denied(node, follower.node, *matched, *last),
        Event::TooManyVotesOnHold { on_hold, needed } => rejoin::too_many(node, on_hold, *needed),
        Event::VoteRestored {
            address,
            matched,
            last,
        } => rejoin::restored(*address, *matched, *last),
        Event::StartCheckBegan { asked, wait } => start_check::began(node, asked, *wait),
        Event::ReportExpired { reported, last } => start_check::expired(node, *last, *reported),
        Event::ReportContradicts { by, entry } => start_check::contradicted(node, *by, *entry),
        Event::LogReported { from, report } => start_check::report(node, *from, report),
        Event::IgnoredAtStart { from } => start_check::ignored(node, *from),
        Event::ReportsCollected {
            silent,
            term,
            behind,
        } => start_check::collected(node, silent, *term, *behind),
        Event::CampaignWithheld { last, reported } => start_check::withheld(node, *last, *reported),
        Event::StartCheckEnded { last } => start_check::ended(node, *last),
        Event::InjectedBug { bug, effect } => injected_bugs::consensus(node, *bug, effect),
        Event::RuleDiffers(decision) => super::custom_rules::decision(node, decision),
    }
}

/// Says what a snapshot covers, as a sentence.
pub(super) fn snapshot(covers: Position, bytes: u64) -> String {
    let covers = entry(covers);
    format!("The snapshot has {bytes} bytes and covers everything up to {covers}.")
}

/// Says why a server asks for votes, as the clause after the colon of a caption.
fn campaign(why: &CampaignReason) -> String {
    match why {
        CampaignReason::NoLeader { waited } => {
            format!("it heard from no leader for {}", span(*waited))
        }
        CampaignReason::NoMajority { votes, needed, .. } => {
            format!(
                "it got only {} of {} votes",
                number(*votes),
                number(*needed)
            )
        }
        CampaignReason::PreVoteWon { votes } => {
            let votes = count(votes.len() as u64, "pre-vote", "pre-votes");
            format!("it has {votes}")
        }
        CampaignReason::AskedByLeader { leader } => format!("{leader} asked it to"),
    }
}

/// Says why a server asks for votes, as a sentence with the numbers.
fn campaign_reason(why: &CampaignReason) -> String {
    match why {
        CampaignReason::NoLeader { waited } => format!(
            "Its election timer ran out after {} without a message from a leader.",
            ms(waited.as_micros())
        ),
        CampaignReason::NoMajority { waited, .. } => format!(
            "Its last election ended after {} without a majority.",
            ms(waited.as_micros())
        ),
        CampaignReason::PreVoteWon { votes } => {
            format!("A majority would vote for it: {}.", list(votes))
        }
        CampaignReason::AskedByLeader { leader } => {
            format!("{leader} hands over leadership, so no election timer has to run out.")
        }
    }
}

fn pre_candidate(node: NodeId, term: Term, why: &CampaignReason) -> Explanation {
    let because = campaign(why);
    let reason = format!(
        "{} The election would be for term {term}.",
        campaign_reason(why)
    );
    match why {
        // A repeated attempt gets the lower weight `detail`, so that retries don't flood the list
        // of events.
        CampaignReason::NoMajority { .. } => detail(
            "pre-candidate",
            format!("{node} asks again: {because}."),
            Some(reason),
        ),
        CampaignReason::NoLeader { .. }
        | CampaignReason::PreVoteWon { .. }
        | CampaignReason::AskedByLeader { .. } => story(
            "pre-candidate",
            format!("{node} asks for pre-votes: {because}."),
            Some(reason),
        ),
    }
}

fn candidate(node: NodeId, term: Term, why: &CampaignReason) -> Explanation {
    let starts = format!("{node} starts an election for term {term}");
    let caption = match why {
        CampaignReason::NoLeader { waited } => {
            format!("{starts} after {} without a leader.", span(*waited))
        }
        CampaignReason::NoMajority { .. }
        | CampaignReason::PreVoteWon { .. }
        | CampaignReason::AskedByLeader { .. } => format!("{starts}: {}.", campaign(why)),
    };
    story("candidate", caption, Some(campaign_reason(why))).by("Election timeout", &paper("5.2"))
}

/// Completes "Both logs …" for two logs that end at `last`.
fn both_end(last: Position) -> String {
    match last.index.0 {
        0 => "are empty".into(),
        _ => format!("end at {}", entry(last)),
    }
}

/// Returns `has two`, or `still has only one` when the last answer was no.
fn votes_so_far(granted: bool, votes: u64) -> String {
    if granted {
        format!("has {}", number(votes))
    } else {
        format!("still has only {}", number(votes))
    }
}

fn itself(node: NodeId, from: NodeId) -> &'static str {
    if from == node { "itself" } else { "it" }
}

/// Explains a refused vote. Returns the clause for the caption, the reason, the rule's name and its
/// source.
pub(super) fn refusal(
    node: NodeId,
    candidate: NodeId,
    why: &VoteRefusal,
) -> (String, String, &'static str, String) {
    match why {
        VoteRefusal::StaleTerm {
            candidate: candidate_term,
            own,
        } => (
            format!("it is already in term {own}"),
            format!(
                "{candidate}'s election is for term {candidate_term}, which has already begun."
            ),
            "A lower term is rejected",
            paper("5.1"),
        ),
        VoteRefusal::AlreadyVoted { term, voted_for } => (
            if *voted_for == node {
                "it has voted for itself".into()
            } else {
                format!("it has voted for {voted_for}")
            },
            format!("{node} has only one vote in term {term}."),
            "One vote per term",
            paper("5.2"),
        ),
        VoteRefusal::Leads { term } => (
            format!("it leads term {term}"),
            "A leader steps down only when it no longer reaches a majority.".into(),
            "Servers stick to a working leader",
            dissertation("4.2.3"),
        ),
        VoteRefusal::SticksToLeader { why, left } => {
            let left = ms(left.as_micros());
            let (because, reason) = match why {
                StickinessReason::HeardFrom { leader } => (
                    format!("it has just heard from {leader}"),
                    format!("{node} sticks to its leader for another {left}."),
                ),
                StickinessReason::Restarted => (
                    "it has just restarted".into(),
                    format!(
                        "It may have heard from a leader before that, so it votes for no other \
                         server for another {left}."
                    ),
                ),
                StickinessReason::ClockJumped => (
                    "its clock has just jumped".into(),
                    format!(
                        "It can't know when it last heard from a leader, so it votes for no other \
                         server for another {left}."
                    ),
                ),
            };
            let rule = "Servers stick to a working leader";
            (because, reason, rule, dissertation("4.2.3"))
        }
        VoteRefusal::LogBehind {
            candidate_last,
            own_last,
        } => (
            if candidate_last.index.0 == 0 {
                format!("{candidate}'s log is empty")
            } else if candidate_last.term < own_last.term {
                format!(
                    "{candidate}'s last entry is from term {}",
                    candidate_last.term
                )
            } else {
                let lacks = own_last.index.since(candidate_last.index);
                format!(
                    "{candidate}'s log lacks {}",
                    count(lacks, "entry", "entries")
                )
            },
            format!(
                "{candidate}'s log {}, and {node}'s {}.",
                ends(*candidate_last),
                ends(*own_last)
            ),
            "Election restriction",
            paper("5.4.1"),
        ),
        VoteRefusal::VoteOnHold { .. } => (
            "its own vote is on hold".into(),
            format!(
                "{node} may have lost data and forgotten a vote. It votes again once it has caught up."
            ),
            "One vote per term",
            paper("5.2"),
        ),
        VoteRefusal::WinsTie => (
            "both are asking, and the lower id goes first".into(),
            format!(
                "If {node} and {candidate} both became candidates, each would vote for itself."
            ),
            "A split vote needs another election",
            paper("5.2"),
        ),
        VoteRefusal::MayHaveVoted { term } => (
            "it may have voted already".into(),
            format!(
                "Term {term} had begun when {node} started. If its disk is an old copy, it may have \
                 forgotten a vote in that term."
            ),
            start_check::RULE,
            start_check::SOURCE.into(),
        ),
        VoteRefusal::BehindReport {
            candidate_last,
            reported,
        } => (
            format!(
                "{candidate} lacks {}'s entry {}",
                reported.by, reported.entry.index
            ),
            format!(
                "{}, and {candidate}'s log {}. {node} may have stored that entry and lost it.",
                start_check::reported(*reported),
                ends(*candidate_last)
            ),
            start_check::RULE,
            start_check::SOURCE.into(),
        ),
    }
}

fn follower(node: NodeId, term: Term, why: &FollowReason) -> Explanation {
    match why {
        FollowReason::HigherTerm { from, previous } => detail(
            "new-term",
            format!("{node} moves to term {term}: it heard from {from}."),
            Some(format!(
                "{node} was in term {previous}, and {from} is in term {term}."
            )),
        )
        .by("A higher term makes a follower", &paper("5.1")),
        FollowReason::LeaderOfTerm { leader } => detail(
            "follower",
            format!("{node} follows {leader}, the leader of term {term}."),
            None,
        )
        .by("One leader per term", &paper("5.2")),
        FollowReason::QuorumLost { heard, waited } => {
            let others: Vec<&NodeId> = heard.iter().filter(|other| **other != node).collect();
            let heard = if others.is_empty() {
                "from no other voter".into()
            } else {
                format!("only from {}", list(others))
            };
            story(
                "quorum-lost",
                format!(
                    "{node} steps down: it has not reached a majority for {}.",
                    span(*waited)
                ),
                Some(format!(
                    "In {}, it heard {heard}. The others may elect a new leader.",
                    ms(waited.as_micros())
                )),
            )
            .by("Check quorum", &dissertation("6.2"))
        }
        FollowReason::Removed => story(
            "removed",
            format!("{node} steps down: it no longer belongs to the cluster."),
            Some("The change that removes it is committed.".into()),
        )
        .by("A removed leader", &dissertation("4.2.2")),
    }
}

fn rejected(node: NodeId, leader: NodeId, why: &AppendRefusal) -> Explanation {
    let (because, reason) = match why {
        AppendRefusal::Missing { previous, last } => (
            format!("it lacks entry {}", previous.index),
            format!(
                "The message continues {leader}'s log after entry {}, and {node}'s log {}. A log has no gaps.",
                previous.index,
                ends_at(*last)
            ),
        ),
        AppendRefusal::TermConflict { previous, held } if *held == previous.term => (
            format!("its entry {} is from another history", previous.index),
            format!(
                "Both entries are from term {held}, but servers that lost their data have used that \
                 term again. {NONCE} That tells the entries apart."
            ),
        ),
        AppendRefusal::Uncompared { previous } => (
            format!("it can't compare entry {}", previous.index),
            format!(
                "{node} can't tell whether it has the same {}. It acknowledges only what it has \
                 compared, so {leader} must name another entry.",
                entry(*previous)
            ),
        ),
        AppendRefusal::TermConflict { previous, held } => (
            format!("its entry {} is from another term", previous.index),
            format!(
                "{node}'s entry {} is from term {held}, {leader}'s from term {}.",
                previous.index, previous.term
            ),
        ),
    };
    detail(
        "append-rejected",
        format!("{node} rejects {leader}'s message: {because}."),
        Some(reason),
    )
    .by("Consistency check", &paper("5.3"))
}

fn committed(node: NodeId, from: Index, to: Index, why: &CommitReason) -> Explanation {
    let new = entries(from.plus(1), to);
    let is_single = to.since(from) == 1;
    let pronoun = if is_single { "it" } else { "them" };

    match why {
        CommitReason::Quorum {
            matched,
            needed,
            needed_of_old: None,
        } => {
            let stored = matched.iter().filter(|(_, upto)| *upto >= to).count() as u64;
            let have = if stored == 1 { "has" } else { "have" };
            // The caption outlasts its moment, so it must stay true when more servers have stored.
            detail(
                "committed",
                format!(
                    "{node} commits {new} once {} of {} {have} stored {pronoun}.",
                    number(stored),
                    count(matched.len() as u64, "server", "servers")
                ),
                Some(format!(
                    "{} A majority is {}.",
                    stored_by(node, matched),
                    count(*needed, "server", "servers")
                )),
            )
            .by("Commit by majority", &paper("5.3 and 5.4.2"))
        }
        CommitReason::Quorum {
            matched,
            needed,
            needed_of_old: Some(old),
        } => detail(
            "committed",
            if is_single {
                format!("{node} commits {new}: majorities of old and new voters have stored it.")
            } else {
                format!("{node} commits {new}: old and new majorities have stored them.")
            },
            Some(format!(
                "{} Majorities are {} of the old voters and {} of the new ones.",
                stored_by(node, matched),
                number(*old),
                number(*needed)
            )),
        )
        .by("Commit by majority", &paper("5.3 and 5.4.2")),
        CommitReason::LeaderCommit { leader, commit } => trace(
            "commit-learned",
            format!(
                "{node} learns from {leader} that {new} {} committed.",
                if is_single { "is" } else { "are" }
            ),
            (*commit > to)
                .then(|| format!("{leader} has committed everything up to entry {commit}.")),
        )
        .by("Appends carry the commit index", &paper("5.3")),
        CommitReason::Snapshot { covers } => detail(
            "committed",
            format!("{node} commits {new}: its snapshot covers only committed entries."),
            Some(format!(
                "The snapshot covers everything up to {}.",
                entry(*covers)
            )),
        )
        .by("Snapshots are committed", &paper("7")),
    }
}

/// Says how far each voter has stored the log, and for which voters the leader does not know that
/// yet.
fn stored_by(leader: NodeId, matched: &[(NodeId, Index)]) -> String {
    let (known, unknown): (Vec<_>, Vec<_>) = matched.iter().partition(|(_, upto)| upto.0 > 0);
    let stored = known.iter().enumerate().map(|(index, (voter, upto))| {
        let has = if index == 0 { " has stored" } else { "" };
        format!("{voter}{has} entry {upto}")
    });
    let stored = format!("{}.", list(stored));
    if unknown.is_empty() {
        return stored;
    }
    let have = if unknown.len() == 1 { "has" } else { "have" };
    let silent = list(unknown.iter().map(|(voter, _)| voter));
    format!("{stored} {leader} does not know yet what {silent} {have} stored.")
}
