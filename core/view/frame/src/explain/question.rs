//! The question that the panel Why? answers about an event.

use super::world::{a_message, name};
use super::{count, entries};
use flotilla_cache::Execution;
use flotilla_raft::{CommitReason, Event as Raft, FollowReason};
use flotilla_replica::Event as Replica;
use flotilla_sim::{ClientEvent, OperationResult, SimEvent, SimEventKind};

/// Returns a question such as `Why did n2 commit entry 13?`, or `None` for a rare event and for one
/// that no server or client did.
pub fn question(event: &SimEvent) -> Option<String> {
    let what = match &event.kind {
        SimEventKind::Replica(Replica::Raft(event)) => of_raft(event)?,
        SimEventKind::Replica(event) => of_replica(event)?,
        SimEventKind::Client(event) => of_client(event)?,
        SimEventKind::Sent { kind, to, .. } => {
            format!("send {} to {}", a_message(*kind), name((*to).into()))
        }
        SimEventKind::Delivered { kind, from, .. } => {
            format!("receive {} from {}", a_message(*kind), name((*from).into()))
        }
        SimEventKind::WriteIssued { .. } | SimEventKind::WriteDurable { .. } => {
            "write to its disk".into()
        }
        SimEventKind::Crashed { .. } => "crash".into(),
        SimEventKind::Started { run: 1 } => "start".into(),
        SimEventKind::Started { .. } => "restart".into(),
        SimEventKind::StartFailed { .. } => "fail to start".into(),
        SimEventKind::Stopped { .. } => "stop".into(),
        SimEventKind::Paused => "pause".into(),
        SimEventKind::Resumed { .. } => "resume".into(),
        _ => return None,
    };
    Some(format!("Why did {} {what}?", name(event.place)))
}

fn of_raft(event: &Raft) -> Option<String> {
    Some(match event {
        Raft::BecamePreCandidate { .. } => "ask for pre-votes".into(),
        Raft::PreVoteGranted { candidate, .. } => format!("give {candidate} its pre-vote"),
        Raft::PreVoteRefused { candidate, .. } => format!("refuse {candidate} its pre-vote"),
        Raft::BecameCandidate { term, .. } => format!("start an election for term {term}"),
        Raft::VoteGranted {
            candidate, term, ..
        } => format!("vote for {candidate} in term {term}"),
        Raft::VoteRefused { candidate, .. } => format!("refuse to vote for {candidate}"),
        Raft::BecameLeader { term, .. } => format!("win the election for term {term}"),
        Raft::BecameFollower { term, why } => match why {
            FollowReason::HigherTerm { .. } => format!("move to term {term}"),
            FollowReason::LeaderOfTerm { leader } => format!("follow {leader}"),
            FollowReason::QuorumLost { .. } | FollowReason::Removed => "step down".into(),
        },
        Raft::SteppedDown { .. } => "step down".into(),
        Raft::StaleTermRefused { from, .. } => format!("reject a message from {from}"),
        Raft::AppendRejected { leader, .. } => format!("reject {leader}'s message"),
        Raft::EntriesAppended { first, last, .. } => {
            format!("add {}", entries(first.index, last.index))
        }
        Raft::LogTruncated { first, last, .. } => {
            format!("remove {}", entries(first.index, last.index))
        }
        Raft::FollowerProbed { next, refused, .. } if *next > refused.index => {
            format!("go forward to entry {next}")
        }
        Raft::FollowerProbed { next, .. } => format!("go back to entry {next}"),
        Raft::RivalLeader { rival, .. } => format!("ignore {rival}"),
        Raft::StartCheckBegan { .. } => "ask the other servers".into(),
        Raft::ReportExpired { reported, .. } => format!("give up on {}'s entry", reported.by),
        Raft::ReportContradicts { by, .. } => format!("ignore {by}'s report"),
        Raft::LogReported { from, .. } => format!("get a report from {from}"),
        Raft::IgnoredAtStart { from } => format!("ignore a message from {from}"),
        Raft::ReportsCollected { .. } => "stop waiting for reports".into(),
        Raft::CampaignWithheld { .. } => "start no election".into(),
        Raft::StartCheckEnded { .. } => "trust its log again".into(),
        Raft::SnapshotSendCanceled { .. } => "stop sending the snapshot".into(),
        Raft::ForeignAcknowledgement { follower, .. } => format!("doubt {follower}'s answer"),
        Raft::CommitAdvanced {
            why: CommitReason::LeaderCommit { .. },
            ..
        } => "learn of a commit".into(),
        Raft::CommitAdvanced { from, to, .. } => format!("commit {}", entries(from.next(), *to)),
        Raft::CommitWithheld { entry, .. } => format!("not commit entry {}", entry.index),
        Raft::ReadsDelayed { .. } => "delay reads".into(),
        Raft::LeaseRead { .. } => "answer a read alone".into(),
        Raft::LeaseReadRefused { .. } => "ask a majority".into(),
        Raft::SnapshotSendStarted { follower, .. } => format!("send {follower} a snapshot"),
        Raft::SnapshotReceiveStarted { .. } => "receive a snapshot".into(),
        Raft::SnapshotInstalled { .. } => "install the snapshot".into(),
        Raft::SnapshotDamaged { .. } | Raft::SnapshotDiscarded { .. } => {
            "discard the snapshot".into()
        }
        Raft::LogCompacted {
            entries: dropped @ 1..,
            ..
        } => format!("drop {}", count(*dropped, "old entry", "old entries")),
        Raft::MembershipAdopted { .. } | Raft::MembershipReverted { .. } => {
            "change its members".into()
        }
        Raft::TransferStarted { to } | Raft::SuccessorAsked { to, .. } => {
            format!("hand over leadership to {to}")
        }
        Raft::RuleDiffers(_) => "decide otherwise than Raft".into(),
        _ => return None,
    })
}

fn of_replica(event: &Replica) -> Option<String> {
    Some(match event {
        Replica::Applied {
            index,
            taken: Execution::Done,
            ..
        } => format!("apply entry {index}"),
        Replica::Applied { index, .. } => format!("skip entry {index}"),
        Replica::ReadServed { client, .. } => format!("answer a read from {client}"),
        Replica::AnsweredBusy { client, .. } => format!("ask {client} to wait"),
        Replica::RequestRedirected { client, .. } => format!("send {client} to another server"),
        Replica::SnapshotTaken { .. } => "take a snapshot".into(),
        Replica::ForeignSnapshotTrusted { .. } => "trust the snapshot".into(),
        Replica::KeysRemoved { removed, .. } => {
            format!("remove {}", count(removed.len() as u64, "key", "keys"))
        }
        Replica::ModelAsked { .. } => "ask the model".into(),
        Replica::MakesWay { .. } | Replica::MakesWayFor { .. } => "make way".into(),
        Replica::CommittedConflict { .. } => "stop".into(),
        Replica::Superseded { .. } => "restart".into(),
        _ => return None,
    })
}

fn of_client(event: &ClientEvent) -> Option<String> {
    Some(match event {
        ClientEvent::Invoked(_) => "ask".into(),
        ClientEvent::Retried { to, .. } => format!("ask {to}"),
        ClientEvent::SessionOpened(_) => "open a session".into(),
        ClientEvent::Answered(answered)
            if matches!(answered.result, OperationResult::GivenUp { .. }) =>
        {
            "give up".into()
        }
        ClientEvent::Answered(_) => "get this answer".into(),
        _ => return None,
    })
}
