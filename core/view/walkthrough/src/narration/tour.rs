//! The words of the tour. They address a reader who is new to Raft, and explain each term where it
//! first appears. `answers.rs` picks the steps.

use super::{Words, agree, quoted, share};
use crate::answers::crash::refused_candidate;
use crate::fact::{CommitCause, ElectionCause, Fact, LatestWrite, Majorities, TourAnswer};
use flotilla_frame::explain::{list, number};
use flotilla_frame::model::{MessageKind, StepMessage, StepSubject, TourSubject};
use flotilla_replica::Event;
use flotilla_sim::{SimEventKind, StoryStep};

/// Returns the text of a step that leads to the answer to `question`. Without one, the step keeps
/// its usual text.
pub(crate) fn step_text(question: TourSubject, headline: &Fact) -> Option<String> {
    match question {
        TourSubject::Replication => replication(headline),
        TourSubject::LeaderCrash => crash(headline),
        TourSubject::CatchUpByEntries => catch_up(headline),
        TourSubject::CatchUpBySnapshot => compaction(headline),
        TourSubject::ForeignSnapshot => foreign_snapshot(headline),
        TourSubject::SkippedWrite => skipped_write(headline),
    }
}

fn replication(headline: &Fact) -> Option<String> {
    Some(match headline {
        Fact::Sends(request) => format!(
            "{} is your client. Writes go to the leader, the server with the crown, which puts \
             them in order. The other servers are its followers. Each server has a copy of the \
             data: its cache.",
            request.client
        ),
        Fact::Appends { leader, .. } => format!(
            "Each server keeps a log, a numbered list of entries. The rows below the servers are \
             these logs. {leader} adds your write at the end, and sends it to the followers. Each \
             entry notes its term, a numbered period with at most one leader."
        ),
        Fact::Accepts { .. } => "A follower adds the entry only if it has the one before it. It \
            tells the leader once the entry is stored on its disk, where a crash can't erase it. \
            Until then, its answer is dashed: not sent yet."
            .into(),
        Fact::Commits {
            leader,
            why: CommitCause::Counted(count),
            ..
        } if count.is_majority => format!(
            "{} {} stored it. That is a majority, more than half of the servers, so the entry is \
             committed: it is final. {leader} applies it, which means that it updates its cache.",
            list(&count.stored),
            agree(count.stored.len(), "has", "have")
        ),
        Fact::GetsAnswer { .. } => {
            "The leader answers only after the commit, so OK means that your write is final. The \
             followers apply it when the leader tells them of the commit."
                .into()
        }
        _ => return None,
    })
}

/// Words a pre-vote without that term, and lets the visitor predict the answer to a follower that
/// lacks the write. The playground asks at the step before.
pub(crate) fn word_pre_vote(step: &mut StoryStep, subject: &mut StepSubject, headline: &Fact) {
    let is_refusal = refused_candidate(headline).is_some();
    for StepMessage { view, .. } in &mut subject.messages {
        match view.kind {
            MessageKind::PreVoteRequest => view.label = "Would you vote for me?".into(),
            MessageKind::PreVoteResponse if is_refusal => view.label = "No".into(),
            _ => {}
        }
    }

    if let Fact::Campaigns { server, .. } = headline {
        step.title = format!("{server} wants to lead");
    }
    if let (Fact::Happens(event), Some((candidate, _))) = (headline, refused_candidate(headline)) {
        let right = format!("No: {candidate}'s log is behind");
        step.ask = Some(format!("What should {} answer?", event.place));
        step.choices = vec![format!("Yes: {candidate} asked first"), right.clone()];
        step.right = Some(right);
    }
}

fn crash(headline: &Fact) -> Option<String> {
    Some(match headline {
        Fact::Misses {
            server,
            index,
            appliers,
            ..
        } => format!(
            "The leader's messages no longer reach {server}. So only {} have your new write, entry \
             {index}. They are a majority, so you have got your OK.",
            list(appliers)
        ),
        Fact::Campaigns { server, .. } => format!(
            "A follower that hears from no leader for too long tries to replace it. {server}'s \
             timer, the ring around it, ran out first, and has started again. It asks the others \
             whether they would vote for it: a pre-vote. The dots count its votes."
        ),
        Fact::Happens(event) => {
            let (candidate, last) = refused_candidate(headline)?;
            format!(
                "{candidate}'s log ends at entry {last}, and {}'s goes further. A server never \
                 votes for a candidate whose log is behind its own. If {candidate} led, your write \
                 would be lost.",
                event.place
            )
        }
        Fact::Crashes { .. } => "Its cache was in memory, and is gone. Its log is safe on its \
            disk. Until there is a new leader, no write can be committed."
            .into(),
        Fact::StartsElection {
            server,
            term,
            why: ElectionCause::PreVotes(_),
        } => format!(
            "The timer of {server} has run out. It has asked who would vote for it, and a majority \
             has said yes. So it becomes a candidate: it starts term {term}, and asks for real \
             votes. A term is a numbered period with at most one leader."
        ),
        Fact::Votes { .. } => "A server has one vote in each term. It compares the term and \
            number of each log's last entry, and refuses a candidate that is behind."
            .into(),
        Fact::Wins {
            votes,
            is_majority: true,
            ..
        } => format!(
            "It has the votes of {}, which is a majority. A new leader marks the start of its \
             term with an entry that changes no key.",
            list(votes)
        ),
        _ => return None,
    })
}

fn catch_up(headline: &Fact) -> Option<String> {
    Some(match headline {
        Fact::Restarts { last, .. } => format!(
            "Its log ends at entry {last}, so it lacks your latest write. The crash has erased \
             its cache, which it refills from that log. It may show an older value at first: it \
             applies its last entries only once the leader says that they are committed."
        ),
        Fact::SendsMissing { message } => format!(
            "{} has found the last entry on which their logs agree. It sends what comes after \
             that, and says how much is committed.",
            message.from
        ),
        _ => return None,
    })
}

fn compaction(headline: &Fact) -> Option<String> {
    Some(match headline {
        Fact::Happens(event) => {
            let SimEventKind::Replica(Event::SnapshotTaken { covers, .. }) = &event.kind else {
                return None;
            };
            format!(
                "A log can't grow forever. So {} saves its whole cache in a file, a snapshot. It \
                 holds the result of all entries up to {}.",
                event.place, covers.index
            )
        }
        Fact::Compacts { server, first } => format!(
            "The snapshot takes their place, so {server} can no longer send any entry before \
             {first} to a server that has missed it."
        ),
        Fact::Restarts { last, .. } => format!(
            "Its log ends at entry {last}, so it needs the entries after that. The crash has erased \
             its cache. It refills that only with entries that it knows to be committed, so it \
             may show an older value than before."
        ),
        Fact::SendsSnapshot { message } => format!(
            "{} has dropped the entry that {} needs. But its snapshot has the result of that entry.",
            message.from, message.to
        ),
        _ => return None,
    })
}

fn foreign_snapshot(headline: &Fact) -> Option<String> {
    Some(match headline {
        Fact::Happens(event) => {
            let SimEventKind::ForeignSnapshotAdded { covers, .. } = &event.kind else {
                return None;
            };
            format!(
                "While {} is down, it gets a file from another cluster, a different group of \
                 servers. That can happen when a disk is reused. The file ends at entry {}, so it \
                 looks newer than anything here.",
                event.place, covers.index
            )
        }
        Fact::Recovers {
            server, stage: 1, ..
        } => format!(
            "{server} restarts. Checksums show if a file is damaged. A random ID names the cluster \
             that wrote it."
        ),
        Fact::Recovers { stage: 2, .. } => "It moves the file out of the way, and deletes \
            nothing. Then it starts from its own data."
            .into(),
        _ => return None,
    })
}

fn skipped_write(headline: &Fact) -> Option<String> {
    Some(match headline {
        Fact::Recovers { server, .. } => format!(
            "This is the same restart, with a bug switched on: {server} ignores which cluster \
             wrote a file. So it fills its cache from the snapshot that looks newest."
        ),
        Fact::GetsAnswer { request, .. } => format!(
            "You have sent {}, and a majority has stored it. To you, all looks well.",
            request.command
        ),
        _ => return None,
    })
}

/// Says where the write is: `pet is cat in all three caches`.
fn outcome(write: &LatestWrite, verb: &str) -> String {
    let count = write.holders.len();
    let caches = match count {
        1 => format!("{} cache", number(1)),
        _ => format!("{} caches", share(count, count).to_lowercase()),
    };
    let [key, value] = [&write.key.name, &write.value].map(|text| quoted(text));
    format!("{key} {verb} {value} in {caches}")
}

/// Renders the last step of an experiment: the answer as its title, and the reason as its text.
pub(super) fn answer(answer: &TourAnswer) -> Words {
    let TourAnswer {
        question,
        server,
        write,
        majorities,
    } = answer;
    let LatestWrite { leader, index, .. } = write;
    let [key, value] = [&write.key.name, &write.value].map(|text| quoted(text));

    if let Some(wrong) = &write.skipped_by {
        let held = match &wrong.value {
            Some(held) => format!("says that {key} is {}, not {value}", quoted(held)),
            None => format!("has no {key}"),
        };
        return Words::new(
            format!("{server} silently misses your write"),
            format!(
                "It believes that it has applied all entries up to {}, so it skips entry {index}. \
                 Its cache {held}. This is the stale-snapshot bug, which Flotilla was built to \
                 prevent.",
                wrong.claims
            ),
        );
    }

    if let Some(Majorities { stored, voters, .. }) = majorities {
        let shared = Vec::from_iter(stored.iter().filter(|server| voters.contains(server)));
        return Words::new(
            format!("Yes: {key} is still {value}"),
            format!(
                "One majority stored your write, and another elected the leader. Any two \
                 majorities share a server, here {}. Such a server votes for no candidate that \
                 lacks your write.",
                list(&shared)
            ),
        );
    }

    match question {
        TourSubject::LeaderCrash => Words::new(
            format!("Yes: {key} is still {value}"),
            "A majority had stored it before you got OK, and a new leader needs the votes of a \
             majority. So at least one voter has your write, and it votes only for a server that \
             has it too.",
        ),
        TourSubject::CatchUpByEntries => Words::new(
            "From the leader's log",
            format!(
                "{leader} sent the entries that {server} had missed, and {server} applied them in \
                 order. So {}.",
                outcome(write, "is")
            ),
        ),
        TourSubject::CatchUpBySnapshot => Words::new(
            "It sends its snapshot",
            format!(
                "{server} replaced its whole cache with {leader}'s snapshot, and its log continues \
                 from there. So {}.",
                outcome(write, "is")
            ),
        ),
        TourSubject::ForeignSnapshot => Words::new(
            "Yes: each file names its cluster",
            format!(
                "{server} saw that the snapshot was from another cluster, and set it aside. So {}.",
                outcome(write, "is still")
            ),
        ),
        TourSubject::Replication | TourSubject::SkippedWrite => Words::new(
            "Through the log",
            format!(
                "The leader copied your write to the followers' logs. Once a majority had stored \
                 it, each server applied it. So {}.",
                outcome(write, "is")
            ),
        ),
    }
}
