//! Renders facts as the sentences of steps. It sees only the fact, and never the run, so it can't
//! claim more than the fact does.
//!
//! This file has the one complete list of cases. Longer texts are in `servers.rs`, `requests.rs`,
//! `messages.rs`, `fates.rs` and `ending.rs`, and `events.rs` adds to the captions of events.
//! `tour.rs` has the tour's own words.

mod ending;
mod events;
mod fates;
mod faults;
mod messages;
mod requests;
mod servers;
pub(super) mod tour;

use super::fact::{Entries, Fact};
use core::fmt::{self, Display};
use flotilla_frame::explain::{self, Explanation, count, ends_at, explain, list, sentence, span};
use flotilla_types::Instant;

use requests::quoted;
pub(super) use requests::shortened;

/// A fact in words. The title has no period.
#[derive(Clone, Debug)]
pub(super) struct Words {
    pub title: String,
    pub text: String,
}

/// The wording of a step that several similar facts share. Facts are similar if their `verb` is
/// equal.
#[derive(Clone, Debug)]
pub(super) struct Plural {
    pub actor: String,
    /// Follows the actors in the title: `vote for n2`.
    pub verb: String,
    pub text: String,
}

impl Words {
    pub fn new(title: impl Into<String>, text: impl Into<String>) -> Words {
        Words {
            title: title.into(),
            text: text.into(),
        }
    }

    fn title(title: impl Into<String>) -> Words {
        Words::new(title, "")
    }

    /// Takes the first clause of a caption as the title, and the rest and the reason as the text.
    fn of_explanation(explanation: &Explanation) -> Words {
        let caption = explanation.caption.trim_end_matches('.');
        let words = match caption.split_once(". ").or(caption.split_once(": ")) {
            Some((title, rest)) => Words::new(title, sentence(rest)),
            None => Words::title(caption),
        };
        words.and(explanation.reason.as_deref().unwrap_or_default())
    }

    /// Adds a sentence to the text.
    fn and(self, sentence: impl Into<String>) -> Words {
        Words::new(self.title, paragraph([self.text, sentence.into()]))
    }
}

impl Plural {
    fn new(actor: impl Display, verb: impl Into<String>, text: impl Into<String>) -> Plural {
        Plural {
            actor: actor.to_string(),
            verb: verb.into(),
            text: text.into(),
        }
    }
}

/// Joins sentences, and skips empty ones.
pub(super) fn paragraph(sentences: impl IntoIterator<Item = String>) -> String {
    let sentences = sentences.into_iter().filter(|text| !text.is_empty());
    Vec::from_iter(sentences).join(" ")
}

/// Picks the word for one thing or for several.
fn agree<'a>(count: usize, one: &'a str, several: &'a str) -> &'a str {
    if count == 1 { one } else { several }
}

/// Begins a sentence: `Two of three`, `All three`, `Both`.
fn share(part: usize, all: usize) -> String {
    let [part_name, all_name] = [part, all].map(|amount| explain::number(amount as u64));
    match (part == all, all) {
        (true, 2) => "Both".into(),
        (true, 3..) => format!("All {all_name}"),
        _ => capitalized(format!("{part_name} of {all_name}")),
    }
}

fn capitalized(words: impl Display) -> String {
    sentence(words).trim_end_matches('.').into()
}

fn clock_time(time: Instant) -> String {
    span(time.since(Instant::ZERO))
}

impl Display for Entries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&explain::entries(self.first, self.last))
    }
}

impl Fact {
    /// Renders the fact as a part of a step's text.
    pub(super) fn sentences(&self) -> String {
        match self {
            Fact::Happens(event) => explain(event).caption,
            _ => paragraph([self.mention(), self.words().text]),
        }
    }

    /// Renders only the fact's title, as a sentence.
    pub(super) fn mention(&self) -> String {
        format!("{}.", self.words().title.trim_end_matches('.'))
    }

    /// Returns the wording for several actors, if they can share a step.
    pub(super) fn plural(&self) -> Option<Plural> {
        match self {
            Fact::Happens(event) => events::plural(event),
            other => servers::plural(other),
        }
    }

    /// Renders the fact as the title and the text of a step.
    pub(super) fn words(&self) -> Words {
        match self {
            Fact::Rule(rule) => Words::title(*rule),
            Fact::Happens(event) => events::words(event),
            Fact::Acts(action) => Words::of_explanation(&explain::actions::explain(action)),
            Fact::IsScripted => Words::title(
                "The scenario has planned this, so it doesn't follow from what you did",
            ),
            Fact::CheckFails { check, seen, .. } => Words::new(
                format!("The check “{}” fails", check.name()),
                sentence(seen),
            ),

            Fact::Is { server, state } => servers::state(*server, *state),
            Fact::BelongsTo { server, cluster } => {
                Words::title(format!("{server} belongs to cluster {cluster}"))
            }
            Fact::CannotReach { from, to } => {
                Words::title(format!("Messages from {from} don't reach {}", list(to)))
            }
            Fact::Crashes {
                server,
                was_leader,
                unstored,
            } => servers::crash(*server, *was_leader, *unstored),
            Fact::Restarts { server, term, last } => Words::new(
                format!("{server} restarts, and reads its disk"),
                format!(
                    "It finds term {term}, and a log that {}. It starts as a follower, and rebuilds \
                     its cache from what it knows to be committed.",
                    ends_at(*last)
                ),
            ),
            Fact::AwaitsCommit { server, entries } => servers::awaited_commit(*server, *entries),
            Fact::Recovers {
                server,
                stage,
                phase,
            } => servers::recovery(*server, *stage, phase),

            Fact::TimesOut {
                server,
                silence,
                cause,
                is_pre_vote,
            } => servers::timeout(*server, *silence, cause.as_deref(), *is_pre_vote),
            Fact::Campaigns {
                server,
                is_pre_vote: true,
                ..
            } => Words::title(format!(
                "{server} asks the others whether they would vote for it"
            )),
            Fact::Campaigns { server, term, .. } => Words::title(format!(
                "{server} moves to term {term}, votes for itself, and asks for votes"
            )),
            Fact::StartsElection { server, term, why } => servers::election(*server, *term, why),
            Fact::Competes { server, rival } => {
                Words::title(format!("{server} competes with {rival}"))
            }
            Fact::Votes {
                voter,
                candidate,
                term,
            } => Words::new(
                format!("{voter} votes for {candidate}"),
                format!("This is its vote in term {term}. {}", servers::VOTING),
            ),
            Fact::CannotStoreVote { voter, candidate } => Words::new(
                format!("{voter} can't send its vote for {candidate}"),
                "A vote leaves only once it is stored, and its disk hangs.",
            ),
            Fact::Wins {
                server,
                term,
                votes,
                is_majority,
            } => servers::victory(*server, *term, votes, *is_majority),
            Fact::CommitsFirst {
                leader,
                index,
                count,
            } => servers::first_commit(*leader, *index, count),
            Fact::GivesUp {
                leader,
                work,
                waited,
            } => Words::new(
                format!("{leader} decides to hand over its leadership"),
                format!(
                    "It has waited {} for {work}. It believes that another server could do better.",
                    span(*waited)
                ),
            ),
            Fact::StepsDown { server, term, why } => servers::step_down(*server, *term, *why),
            Fact::Follows {
                server,
                leader,
                term,
            } => Words::new(
                format!("{server} follows {leader}"),
                format!(
                    "It hears from {leader}, which has won term {term}. So it stops asking for votes."
                ),
            ),

            Fact::IsBehind {
                follower,
                leader,
                last,
                leader_last,
            } => Words::new(
                format!(
                    "{follower} is {} behind {leader}",
                    count(leader_last.since(*last), "entry", "entries")
                ),
                format!(
                    "Its log {}, and {leader}'s {}. A log may have no gap, so {follower} rejects \
                     {leader}'s message, and says where its log ends.",
                    ends_at(*last),
                    ends_at(*leader_last)
                ),
            ),
            Fact::LogDiffers {
                follower,
                leader,
                expected,
                held,
            } if *held == expected.term => Words::new(
                format!("{follower}'s log differs from {leader}'s"),
                format!(
                    "Both have an entry {} from term {held}, but not the same one: servers that \
                     lost their data have used that term again. So it rejects the message.",
                    expected.index
                ),
            ),
            Fact::LogDiffers {
                follower,
                leader,
                expected,
                held,
            } => Words::new(
                format!("{follower}'s log differs from {leader}'s"),
                format!(
                    "Its entry {} is from term {held}, but {leader}'s message expects one from term \
                     {}. So it rejects the message.",
                    expected.index, expected.term
                ),
            ),
            Fact::GoesBack {
                leader,
                follower,
                next,
            } => Words::new(
                format!("{leader} goes back to entry {next} for {follower}"),
                format!(
                    "{follower} has rejected its message. So {leader} tries again, further back in \
                     its log."
                ),
            ),
            Fact::SendsMissing { message } => Words::new(
                messages::sending(message),
                format!(
                    "{} has missed a part of the log. {} still has that part, and sends it from \
                     where both logs agree.",
                    message.to, message.from
                ),
            ),
            Fact::Accepts {
                follower,
                leader,
                entries,
            } => Words::new(
                format!("{follower} accepts {entries}"),
                format!(
                    "It adds what {leader} has sent to its log. {}",
                    servers::STORING
                ),
            ),
            Fact::Truncates {
                follower,
                entries,
                held,
                replaced_by,
            } => servers::truncation(*follower, *entries, *held, *replaced_by),
            Fact::SendsSnapshot { message } => messages::snapshot(message),
            Fact::TransferTakes { took, .. } => {
                Words::title(format!("The whole transfer takes {}", span(*took)))
            }
            Fact::Needs {
                follower,
                leader,
                index,
            } => Words::title(format!(
                "{follower} needs entry {index}, which {leader}'s log no longer has"
            )),
            Fact::Installs { follower, covers } => Words::new(
                format!("{follower} installs the snapshot"),
                format!(
                    "Its log now continues after entry {covers}. A snapshot replaces the whole cache."
                ),
            ),
            Fact::Compacts { server, first } => Words::new(
                format!("{server} drops old entries"),
                format!(
                    "Its snapshot is stored, and takes their place. Its log now begins at {first}."
                ),
            ),
            Fact::HasCaughtUp { server, applied } => Words::new(
                format!("{server} has caught up"),
                format!(
                    "It has applied what it had missed, up to entry {applied}. Newer entries reach it as usual."
                ),
            ),

            Fact::Sends(request) => {
                Words::title(format!("{} sends {}", request.client, request.command))
            }
            Fact::Tries { client, server } => Words::title(format!(
                "A client can only guess who leads, and {client} tries {server}"
            )),
            Fact::IsConnected { client, server } => {
                Words::title(format!("{client} is connected to {server}"))
            }
            Fact::SeeksServer {
                client,
                asks_sentinel: true,
            } => Words::title(format!(
                "The command waits in {client}, which asks Sentinel until that names a running server"
            )),
            Fact::SeeksServer { client, .. } => Words::title(format!(
                "The command waits until {client} has connected to its new server"
            )),
            Fact::IsQueued {
                client,
                is_paused: true,
            } => Words::title(format!(
                "The request waits, because {client} is paused until its session expires"
            )),
            Fact::IsQueued { client, .. } => Words::title(format!(
                "The request waits until {client} has the answers to its earlier ones"
            )),
            Fact::GetsSession { client, via } => requests::session(*client, *via),
            Fact::Retries {
                request,
                message,
                via,
                is_for_session,
                why,
            } => Words::new(
                requests::retry(request, message.to, *via, *is_for_session, *why),
                why.map_or("", requests::retry_reason),
            ),
            Fact::WasRedirected {
                by,
                leader,
                obstacle,
                ..
            } => requests::redirect(*by, *leader, *obstacle),
            Fact::Blocks(request) => Words::new(
                format!("{} waits for an element", request.client),
                "There is none yet. Its server asks again when its own cache has one.",
            ),
            Fact::GetsAnswer {
                request,
                reply,
                took,
            } => requests::answer(request, reply, *took),
            Fact::AnswersLocally { server, index, .. } => Words::new(
                format!("{server} has the result of entry {index} in its own cache"),
                "Every server gets the same result, so a follower need not wait for the leader.",
            ),
            Fact::LosesConnection(request) => Words::new(
                format!(
                    "{} loses its connection before the answer to {}",
                    request.client, request.command
                ),
                "It can't know whether the command has run.",
            ),
            Fact::IsOpen { request, progress } => requests::open(request, progress),

            Fact::Appends {
                leader,
                request,
                entry,
                is_repeated,
            } => requests::append(*leader, request, entry.index, *is_repeated),
            Fact::Commits {
                leader,
                request,
                entry,
                why,
            } => requests::commit(*leader, request, entry.index, why),
            Fact::CommitsWithout {
                leader,
                request,
                entry,
                was_confirmed,
            } => requests::loss(*leader, request, *entry, *was_confirmed),
            Fact::Deduplicates {
                leader,
                request,
                index,
            } => Words::new(
                format!("{leader} skips the copy in entry {index}"),
                format!(
                    "That entry is {} once more. Its number in the session shows that it is not new, \
                     so it doesn't run again.",
                    request.command
                ),
            ),
            Fact::WasApplied { entries, .. } => requests::executions(entries),
            Fact::IsDurable(entry) => Words::title(format!(
                "Entry {} is on a majority of the disks, so it outlasts a crash of the leader",
                entry.index
            )),
            Fact::CachesHave {
                request,
                index,
                servers,
                members,
            } => Words::new(
                format!(
                    "{} caches have applied entry {index}",
                    share(servers.len(), *members)
                ),
                format!(
                    "A follower applies {} once it hears of the commit.",
                    request.command
                ),
            ),
            Fact::Skips {
                server,
                index,
                claims,
            } => Words::new(
                format!("{server} skips the write"),
                format!(
                    "It believes that its cache is already at entry {claims}, so it never applies \
                     entry {index}."
                ),
            ),
            Fact::Misses {
                server,
                request,
                index,
                appliers,
            } => Words::new(
                format!("{server} misses {}", request.command),
                format!(
                    "{} have applied this write as entry {index}. A majority is enough, so they \
                     don't wait for {server}.",
                    list(appliers)
                ),
            ),
            Fact::ConfirmsRead { leader, asked_by } => requests::confirmation(*leader, *asked_by),
            Fact::ReadsCache {
                server,
                applied,
                basis,
            } => requests::read(*server, *applied, *basis),

            Fact::Carries(message) => messages::content(message),
            Fact::Resends { message, .. } => messages::resend(message),
            Fact::IsNotResent {
                message, within, ..
            } => Words::title(capitalized(format!(
                "{} doesn't send the dropped message again within {}",
                messages::name(message.from),
                span(*within)
            ))),
            Fact::Receives {
                message,
                which,
                is_ignored,
            } => messages::arrival(message, *which, *is_ignored),
            Fact::HasAlready { follower, entries } => Words::title(format!(
                "{follower} has {entries} already, so it adds nothing to its log"
            )),
            Fact::IsUnchanged(receiver) => messages::no_change(*receiver),
            Fact::IsInFlight(message) => Words::title(format!(
                "Message {} is still on its way to {}",
                message.id,
                messages::name(message.to)
            )),

            Fact::RemovesKeys {
                server,
                index,
                keys,
                count,
                why,
                limit: (setting, limit),
            } => ending::removal(*server, *index, keys, *count, *why, setting, *limit),
            Fact::WillExpire { server, key, left } => ending::expiry(*server, key, *left),

            Fact::HasFate(fate) => fates::fate(fate),
            Fact::WasRepeated(repetition) => fates::repetition(repetition),
            Fact::IsAborted { client, why } => fates::abort(*client, why),
            Fact::IsNotRetried(client) => fates::no_retry(*client),
            Fact::MissesMessages {
                client,
                count,
                first,
                is_subscribed,
            } => fates::missed_messages(*client, *count, first.as_ref(), *is_subscribed),

            Fact::Leads {
                leader,
                has_majority: true,
            } => Words::title(format!("{leader} leads, with a majority")),
            Fact::Leads { leader, .. } => Words::title(format!(
                "{leader} believes that it leads, but has no majority"
            )),
            Fact::HasNoLeader => Words::title("No server leads"),
            Fact::AllAreDown => Words::new(
                "All servers are down",
                "No server leads, and no cache is left. Restart a majority of the servers.",
            ),
            Fact::HaveFault { servers, fault } => faults::of_servers(servers, *fault),
            Fact::HaveLinkFault {
                servers,
                leader,
                fault,
            } => faults::of_links(servers, *leader, *fault),
            Fact::TooFewWork {
                working,
                voters,
                missing,
            } => ending::too_few(working, *voters, *missing),
            Fact::NoneCanWin(no_winner) => Words::title(no_winner.reason()),
            Fact::NoneReachesMajority => Words::new(
                "No server reaches a majority, so none can win",
                "Repair the links between them.",
            ),
            Fact::TimersAreHeld => Words::new("Timers are held", "Choose who times out."),
            Fact::SameData { are_all: true, .. } => Words::title("The caches agree"),
            Fact::SameData { servers, .. } => {
                Words::title(format!("The caches of {} agree", list(servers)))
            }
            Fact::CachesLag { servers, ahead } => Words::title(format!(
                "{} {} yet to apply writes that {ahead} has",
                list(servers),
                agree(servers.len(), "has", "have")
            )),
            Fact::WrongData {
                server,
                applied,
                other,
                key,
                is_outvoted,
            } => ending::wrong_data(*server, *applied, *other, key, *is_outvoted),
            Fact::CheckHasFailed { check, at } => Words::new(
                format!("The check “{}” has failed", check.name()),
                format!("It first failed at {}.", clock_time(*at)),
            ),
            Fact::Lasts(duration) => {
                Words::title(format!("Nothing changes in the next {}", span(*duration)))
            }
            Fact::LookAheadEnds(time) => Words::title(format!(
                "The steps look no further than {}",
                clock_time(*time)
            )),
            Fact::Answers(answer) => tour::answer(answer),
        }
    }
}
