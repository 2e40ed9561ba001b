//! Raft's rules. Read them beside figure 2 of the paper.
//!
//! Each rule is a pure function: it takes what a server knows, and returns
//! a decision with its reason. A handler asks it through `decisions.rs`,
//! and does what it says. "I" is the server that decides, and § is a section
//! of the paper. Injected bugs and custom rules never stand here. They change
//! a rule's input or its answer, in `fault_injection/`.
//!
//! The page quotes these functions, so this file has short lines and is
//! formatted by hand. In a function, each comment begins a paragraph, and
//! the page marks the paragraph that names the reason of a decision.

use crate::AppendRefusal::{self, Missing, TermConflict};
use crate::VoteRefusal::{self, AlreadyVoted, LogBehind, StaleTerm};
use crate::VoteRefusal::{BehindReport, Leads, MayHaveVoted};
use crate::VoteRefusal::{SticksToLeader, VoteOnHold, WinsTie};
use crate::quorum::Voters;
use crate::{ChangeRefusal, EntryId, Fit, LeaderStickiness, LeaseRefusal};
use crate::{Log, Membership, MembershipChange, ReportedEntry};
use flotilla_types::{Duration, Incarnation, Index, Instant};
use flotilla_types::{NodeId, Position, Term};
use std::sync::Arc;

// Terms and elections.

pub enum MessageTerm {
    Newer,
    Stale,
    Current,
}

/// What the term in a message means to the server that gets it.
pub fn message_term(theirs: Term, mine: Term) -> MessageTerm {
    // My term is over. I adopt theirs, and become a follower (§5.1).
    if theirs > mine {
        return MessageTerm::Newer;
    }
    // Their term is over. I reject the message (§5.1).
    if theirs < mine {
        return MessageTerm::Stale;
    }
    // We are in the same term, so I handle the message.
    MessageTerm::Current
}

/// A request for a vote or a pre-vote.
#[derive(Clone, Copy)]
pub struct Ask {
    pub candidate: NodeId,
    /// The candidate's present term. A pre-vote is about the next one.
    pub term: Term,
    /// The candidate's last entry.
    pub last: Position,
    pub is_pre_vote: bool,
    /// False if the leader has asked the candidate to take over. Also
    /// false for a vote if `check_quorum` is off and no promise binds me.
    pub respects_leader: bool,
}

/// What a server knows when it is asked for its vote.
pub struct Voter {
    pub id: NodeId,
    pub term: Term,
    /// Its vote in the term that the request is about.
    pub voted_for: Option<NodeId>,
    pub last: Position,
    pub leads: bool,
    pub stickiness: LeaderStickiness,
    pub now: Instant,
    /// Its incarnation, if it has lost data, and neither its own log nor
    /// the candidate's can say that it has caught up.
    pub lost_data: Option<Incarnation>,
    /// The highest term that it has heard of at its start.
    pub may_have_voted_in: Term,
    /// The entries that it has heard of then, until it has caught up.
    pub reported: Vec<ReportedEntry>,
    /// Whether it waits for this candidate's pre-vote, and breaks ties.
    pub asks_too: bool,
}

/// Whether I vote for a candidate. `last` is the last entry of a log:
/// lastLogTerm and lastLogIndex, which `<` compares in this order.
pub fn vote(me: &Voter, ask: &Ask) -> Result<(), VoteRefusal> {
    // The candidate's term is over (§5.1).
    if ask.term < me.term {
        return Err(StaleTerm { candidate: ask.term, own: me.term });
    }
    // I have one vote in each term: first come, first served (§5.2).
    if let Some(other) = me.voted_for && other != ask.candidate {
        return Err(AlreadyVoted { term: ask.term, voted_for: other });
    }
    // Its log must be at least as up to date as mine: the later term
    // wins, and in the same term the higher index (§5.4.1).
    if ask.last < me.last {
        let candidate_last = ask.last;
        let own_last = me.last;
        return Err(LogBehind { candidate_last, own_last });
    }
    // Nothing speaks against the candidate, so I vote for it.
    Ok(())
}

/// Beyond figure 2: no candidate may depose a leader that works,
/// unless that leader has asked it to (dissertation, 4.2.3).
pub fn stick_to_leader(me: &Voter, ask: &Ask) -> Result<(), VoteRefusal> {
    // I am that leader.
    if ask.respects_leader && me.leads {
        return Err(Leads { term: me.term });
    }
    // I heard from a leader within the shortest election timeout. After
    // a restart or a jump of my clock, I must assume that I did.
    let LeaderStickiness { until, why } = me.stickiness;
    if ask.respects_leader && me.now < until {
        return Err(SticksToLeader { why, left: until.since(me.now) });
    }
    // I know of no working leader, so the rule for a vote decides.
    Ok(())
}

/// Beyond the paper, which assumes that a disk never loses data.
pub fn hold_vote(me: &Voter) -> Result<(), VoteRefusal> {
    // I may have forgotten a vote or a committed entry. So I came back
    // as a new incarnation, which votes only when it has caught up.
    if let Some(incarnation) = me.lost_data {
        return Err(VoteOnHold { incarnation });
    }
    // My disk is complete, so the rule for a vote decides.
    Ok(())
}

/// Beyond the paper: my disk may be an old copy, which looks complete.
/// So at my start, I have asked the other servers what they have.
pub fn heed_reports(me: &Voter, ask: &Ask) -> Result<(), VoteRefusal> {
    // That term had begun before my start, so I may have voted in it.
    let is_new_vote = !ask.is_pre_vote && me.voted_for.is_none();
    if is_new_vote && ask.term <= me.may_have_voted_in {
        return Err(MayHaveVoted { term: ask.term });
    }
    // I may have acknowledged that entry, and forgotten it. So I judge
    // the candidate as if my log still had it.
    let ahead = me.reported.iter().find(|it| it.is_ahead_of(ask.last));
    if let Some(&reported) = ahead {
        return Err(BehindReport { candidate_last: ask.last, reported });
    }
    // The reports say nothing against the candidate.
    Ok(())
}

/// Beyond the paper: two servers ask each other for pre-votes at once.
pub fn break_tie(me: &Voter, ask: &Ask) -> Result<(), VoteRefusal> {
    // If we both said yes, each would then vote for itself, and split
    // the vote. So with equal terms and logs, the lower id goes first.
    let is_tie = me.asks_too && ask.term == me.term && ask.last == me.last;
    if is_tie && me.id < ask.candidate {
        return Err(WinsTie);
    }
    // There is no tie, or the candidate wins it.
    Ok(())
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Election {
    TooFewVotes,
    TooFewOldVotes,
    Won,
}

/// Whether I have won my election. `votes` are those who said yes.
pub fn election(members: &Membership, votes: &[NodeId]) -> Election {
    let has_majority = |voters: &[NodeId]| {
        let yes = voters.iter().filter(|voter| votes.contains(voter));
        yes.count() > voters.len() / 2
    };
    // I need more than half of all voters, be they up or down (§5.2).
    if !has_majority(&members.voters) {
        return Election::TooFewVotes;
    }
    // While servers are added or removed, I also need a majority of
    // the old set of voters (§6).
    if members.is_joint() && !has_majority(&members.outgoing) {
        return Election::TooFewOldVotes;
    }
    // Any two majorities share a voter, which has only one vote. So no
    // other server can win this term.
    Election::Won
}

// The log.

/// Whether I accept the leader's entries. `previous` is the entry
/// before them in the leader's log: prevLogIndex and prevLogTerm.
pub fn append(log: &Log, previous: EntryId) -> Result<(), AppendRefusal> {
    // My log ends before that entry, so there would be a gap (§5.3).
    let (fit, previous) = (log.fit(previous), previous.position);
    if fit == Fit::Missing {
        return Err(Missing { previous, last: log.last().index });
    }
    // My entry at that index is from another term, so our logs differ.
    if let Fit::Conflict(held) = fit {
        return Err(TermConflict { previous, held });
    }
    // I have that entry, in my log or in my snapshot. So our logs are
    // equal up to there (Log Matching, §5.3).
    Ok(())
}

#[derive(Clone, Copy)]
pub enum Merge {
    AppendFrom(Position),
    ReplaceFrom(Position),
    KeepAll,
}

impl Merge {
    /// The first of the leader's entries that goes into the log.
    pub fn first(self) -> Option<Position> {
        match self {
            Merge::AppendFrom(at) | Merge::ReplaceFrom(at) => Some(at),
            Merge::KeepAll => None,
        }
    }
}

/// What the entries of an accepted append do to my log (§5.3).
pub fn merge(log: &Log, entries: impl Iterator<Item = EntryId>) -> Merge {
    for sent in entries {
        // My log ends here, so I add the rest and remove nothing.
        if log.fit(sent) == Fit::Missing {
            return Merge::AppendFrom(sent.position);
        }
        // My entry has the same index but another term. A leader has
        // all committed entries, so I may remove mine and all after it.
        if let Fit::Conflict(_) = log.fit(sent) {
            return Merge::ReplaceFrom(sent.position);
        }
    }
    // I have them all. The append may be a late copy, so I must keep
    // whatever a newer one has added after them.
    Merge::KeepAll
}

/// What a follower knows of the entries that it has committed.
pub struct Committed {
    pub commit: Index,
    /// How the leader's entry fits its log.
    pub fit: Fit,
    /// The last entry that it has only in its snapshot.
    pub snapshot: Position,
}

pub enum Lost {
    OtherTerm(Position),
    LaterTerm(Position),
}

/// Whether I may follow a leader whose log has the entry `sent`. A leader
/// has all committed entries (§5.4), unless a majority of the disks has
/// lost some. Then I stop, because I may have the only copy.
pub fn keep_committed(me: &Committed, sent: Position) -> Result<(), Lost> {
    // I have committed another entry at that index.
    if let Fit::Conflict(term) = me.fit && sent.index <= me.commit {
        return Err(Lost::OtherTerm(Position { term, index: sent.index }));
    }
    // Terms never fall along a log, so no entry in my snapshot has a
    // later term than its last one. The leader's entry is not mine.
    if sent.index <= me.snapshot.index && sent.term > me.snapshot.term {
        return Err(Lost::LaterTerm(me.snapshot));
    }
    // The leader's entry contradicts nothing that I have committed.
    Ok(())
}

pub enum Follow {
    NothingNew,
    UpToMatch(Index),
    UpToLeader(Index),
}

/// How far I commit as a follower. `mine` and `theirs` are our commit
/// indexes. The leader's message shows that our logs match to `matched`.
pub fn follower_commit(mine: Index, theirs: Index, matched: Index) -> Follow {
    // Nothing further is known to be committed, and I never go back.
    if theirs.min(matched) <= mine {
        return Follow::NothingNew;
    }
    // The leader is further. But my entries after `matched` may differ
    // from its own, so I stop there (figure 2, AppendEntries, step 5).
    if matched < theirs {
        return Follow::UpToMatch(matched);
    }
    // I have all that the leader has committed, so I commit it (§5.3).
    Follow::UpToLeader(theirs)
}

/// What a leader knows when it decides.
pub struct Leading<'a> {
    pub term: Term,
    pub log: &'a Log,
    pub commit: Index,
    /// The entry that it appended when it was elected.
    pub first_of_term: Index,
    pub voters: Voters<'a>,
}

pub enum Commit {
    NoMajority,
    OlderTerm(Position),
    UpTo(Index),
}

/// How far I commit as the leader. `stored` says up to which entry a
/// server has my log on its disk: its matchIndex.
pub fn leader_commit(me: &Leading, stored: impl Fn(NodeId) -> Index) -> Commit {
    let index = me.voters.reached_by_majority(stored);
    // No further entry is on the disks of a majority of voters (§5.3).
    if index <= me.commit {
        return Commit::NoMajority;
    }
    // An entry of an older term is not safe even on a majority: a server
    // whose last entry is newer could still win, and replace it. It waits
    // until a majority has an entry of my term (§5.4.2, figure 8).
    let term = me.log.term_at(index).expect("my log has this entry");
    if term != me.term {
        return Commit::OlderTerm(Position { term, index });
    }
    // A majority has this entry of my term, so every later leader will
    // have it. I commit it, and with it all entries before it.
    Commit::UpTo(index)
}

// Reads.

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Read {
    NothingCommittedInTerm,
    Unconfirmed,
    Confirmed,
}

/// Whether I, the leader, may answer a read (§8). `answered` lists me,
/// and all who answered a heartbeat that I sent after the read arrived.
pub fn read(me: &Leading, answered: &[NodeId]) -> Read {
    // Until the first entry of my own term is committed, I can't know
    // how far earlier leaders have committed. The read waits.
    if me.commit < me.first_of_term {
        return Read::NothingCommittedInTerm;
    }
    // Without a majority, there may be a newer leader with newer
    // writes, of which I know nothing. The read waits.
    if !me.voters.is_quorum(|voter| answered.contains(&voter)) {
        return Read::Unconfirmed;
    }
    // A majority still followed me after the read arrived. So my commit
    // index covers every write that was answered before the read.
    Read::Confirmed
}

/// What a leader knows about its lease.
pub struct Lease {
    pub is_on: bool,
    pub is_given_up: bool,
    /// A little before the promises of a majority end. Each counts from
    /// when the leader sent the newest heartbeat that the voter answered.
    pub until: Option<Instant>,
}

/// Beyond figure 2: how long I may answer reads alone. A voter that answers
/// my heartbeat promises to elect nobody else for an election timeout. At
/// `until`, a majority's promises end (Ongaro's dissertation, 6.4.1).
pub fn lease(me: &Leading, lease: &Lease, now: Instant)
    -> Result<Duration, LeaseRefusal>
{
    // The settings have switched these promises off.
    if !lease.is_on {
        return Err(LeaseRefusal::SwitchedOff);
    }
    // I don't know yet how far earlier leaders have committed (§8).
    if me.commit < me.first_of_term {
        return Err(LeaseRefusal::NothingCommittedInTerm { term: me.term });
    }
    // I have asked another server to lead, which cancels the promises.
    if lease.is_given_up {
        return Err(LeaseRefusal::GivenUp);
    }
    // No majority has promised since I was elected, or my clock went wrong.
    let until = lease.until.ok_or(LeaseRefusal::NotHeld)?;
    // The promises have run out.
    if now >= until {
        return Err(LeaseRefusal::Expired { since: until });
    }
    // A majority still keeps its promise, so there is no newer leader.
    Ok(until.since(now))
}

// Snapshots and members.

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Install {
    Ignore,
    KeepSuffix,
    ReplaceLog,
}

/// What the leader's snapshot does to my log (§7, figure 13). It is a
/// copy of the state machine after all entries up to `covers`. The leader
/// sends it in place of committed entries that it has deleted.
pub fn install(log: &Log, commit: Index, covers: EntryId) -> Install {
    // I have committed all of that myself, so it tells me nothing new.
    if covers.position.index <= commit {
        return Install::Ignore;
    }
    // I have its last entry, so my log is right up to there. I keep the
    // entries after it, because the leader may count on my copies.
    if log.fit(covers) == Fit::Matches {
        return Install::KeepSuffix;
    }
    // My log ends before that entry, or has another one there. Nothing
    // in it can follow the snapshot, so I discard all of it.
    Install::ReplaceLog
}

/// The newest members in a leader's log.
pub struct Members<'a> {
    pub latest: &'a Arc<Membership>,
    /// The entry that names them.
    pub index: Index,
    /// The learners that are ready to become voters.
    pub caught_up: &'a [NodeId],
    pub is_handing_over: bool,
}

/// The stage that a change has reached, with its members.
pub enum Stage {
    Joint(Arc<Membership>),
    Learners(Arc<Membership>),
}

/// How I, the leader, add or remove servers (§6). New ones are first learners,
/// which get the log but have no vote. Without a `wish`, I continue a change.
pub fn change(me: &Leading, members: &Members, wish: Option<MembershipChange>)
    -> Result<Stage, ChangeRefusal>
{
    // I append nothing while I let another server take over as the leader.
    if members.is_handing_over {
        return Err(ChangeRefusal::HandingOver);
    }
    // Until I commit in my term, an earlier leader's change may be open.
    if me.commit < me.first_of_term {
        return Err(ChangeRefusal::NothingCommittedInTerm);
    }
    // One change at a time: the one before must be committed.
    let interrupts = wish.is_some() && members.latest.is_joint();
    if members.index > me.commit || interrupts {
        return Err(ChangeRefusal::InProgress);
    }
    // I refuse if nothing would change, no voter is left, or an id is reused.
    let next = match wish {
        Some(wish) => Arc::new(members.latest.begin(wish)?),
        None => Arc::clone(members.latest),
    };
    // A majority of the old voters and one of the new need not overlap. So
    // until this entry is committed, all decisions need both of them.
    let is_ready = |learner| members.caught_up.contains(&learner);
    if next.learners_to_promote().all(is_ready)
        && let Some(old_and_new) = next.joint()
    {
        return Ok(Stage::Joint(Arc::new(old_and_new)));
    }
    // Learners catch up first. The step above then makes them voters.
    Ok(Stage::Learners(next))
}
