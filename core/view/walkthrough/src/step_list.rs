//! Turns drafts, which each describe one event, into the steps of a walkthrough. The drafts of one
//! moment are joined, consecutive similar drafts share a step, and a repetition is only counted. A
//! moment is one step of the simulator.

use super::fact::{Claim, CommitCause, Content, Fact};
use super::narration::{Words, paragraph, tour};
use super::step_draft::{Rank, StepDraft};
use super::subject::{Announced, Arrivals, SubjectBuilder, snapshots};
use super::{Moment, events, reaction_time};
use core::cmp::Reverse;
use flotilla_frame::decision::evidence::evidence_at;
use flotilla_frame::events::views;
use flotilla_frame::explain::list;
use flotilla_frame::explain::user_text::{code, phrases, unmark, without_code};
use flotilla_frame::frame::messages;
use flotilla_frame::model::{
    EventView, Evidence, MessageState, StepSnapshot, StoryStepView, TourSubject,
};
use flotilla_sim::{Address, InFlight, StoryStep};
use flotilla_types::{Duration, Index, Instant, NodeId};

/// How long a topic is remembered, in multiples of `reaction_time`. After that, it counts as new
/// again.
const REMEMBERED_FOR: u64 = 4;
/// How many repetitions of a step are kept. Two make it "again and again", and a third stands in
/// for one that becomes a step after all.
const KEPT_REPETITIONS: usize = 3;

/// Identifies a step by its moment, and by its position among the steps of that moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StepId {
    pub time: Instant,
    pub position: u32,
}

/// A step of a walkthrough.
#[derive(Clone, Debug)]
pub struct ChosenStep {
    pub id: StepId,
    pub(super) draft: StepDraft,
    /// The tour's question that it serves, if any. It then has the tour's words.
    pub question: Option<TourSubject>,
    /// Whether its experiment is about a refused pre-vote, for which the tour has its own words.
    pub tells_pre_vote: bool,
    /// The headlines of the earlier, similar drafts that share this step.
    similar: Vec<Claim>,
    /// The first later occurrences of the headline.
    repetitions: Vec<Claim>,
    event: Option<EventView>,
    evidence: Option<Evidence>,
    /// The step's messages, removed entries and snapshot, which come from the run and not from its
    /// facts.
    data: SubjectBuilder,
    /// The messages of its headlines that have not left yet.
    awaited: Vec<Announced>,
}

#[derive(Debug, Default)]
pub(super) struct StepList {
    /// The steps, in the order of their ids.
    steps: Vec<ChosenStep>,
    topics: Vec<SeenTopic>,
    arrivals: Arrivals,
}

/// A topic that has its step already.
#[derive(Debug)]
struct SeenTopic {
    topic: String,
    first: Instant,
    last: Instant,
    /// Its latest repetition.
    repetition: Option<ChosenStep>,
}

impl StepList {
    pub fn all(&self) -> &[ChosenStep] {
        &self.steps
    }

    pub fn forget_repetitions(&mut self) {
        self.topics.clear();
    }

    /// Drops the steps so far, but still recognizes repetitions of their topics.
    pub fn clear(&mut self) {
        self.steps.clear();
    }

    /// Adds the drafts of one moment. Of those that stand alone, an action's stages and a
    /// message's arrival come before the step that joins the others, and the rest after it.
    pub fn add(&mut self, moment: &Moment, drafts: Vec<StepDraft>) {
        self.arrivals.observe(moment);
        for draft in &drafts {
            if let Fact::Installs { follower, covers } = draft.headline {
                self.add_transfer_time(follower, covers, moment.step.time);
            }
        }

        let (alone, others): (Vec<_>, Vec<_>) =
            drafts.into_iter().partition(|draft| draft.stands_alone);
        let is_cause = |draft: &StepDraft| {
            draft.rank == Rank::Action || matches!(draft.headline, Fact::Receives { .. })
        };
        let (causes, later): (Vec<_>, Vec<_>) = alone.into_iter().partition(is_cause);
        for draft in causes.into_iter().chain(joined(others)).chain(later) {
            self.add_step(moment, draft);
        }

        let raft = &moment.world.scenario().server.raft;
        let is_recent = |step: &&mut ChosenStep| {
            moment.step.time.since(step.id.time) < raft.election_timeout_min
        };
        let repetitions = self
            .topics
            .iter_mut()
            .filter_map(|seen| seen.repetition.as_mut());
        let steps = self.steps.iter_mut().rev().take_while(is_recent);
        for step in steps.chain(repetitions.filter(is_recent)) {
            step.collect_messages(moment);
        }
    }

    fn add_step(&mut self, moment: &Moment, draft: StepDraft) {
        let is_usual = draft.rank <= Rank::Usual;
        if is_usual {
            let is_repetition = self.count_repetition(moment, &draft);
            if is_repetition || self.drop_refused_again(moment, &draft) {
                return;
            }
        }
        if is_usual || draft.rank == Rank::Major {
            self.restore_repetitions(moment, &draft);
        }

        let mut step = ChosenStep::new(moment, draft);
        // The stages of a recovery share one event, but the first has compared nothing yet.
        let only_reads = matches!(step.draft.headline, Fact::Recovers { stage: 0, .. });
        if !only_reads && let Some(event) = &step.event {
            step.evidence = evidence_at(moment.earlier.clone(), event);
        }
        step.data.add_removed(moment.earlier, moment.step);
        step.data.view.snapshot = snapshots::of_fact(moment.world, &step.draft.headline);
        self.add_round_trip(moment, &mut step);

        let raft = &moment.world.scenario().server.raft;
        let is_similar = |last: &mut ChosenStep| {
            step.id.time.since(last.id.time) < raft.election_timeout_min && step.resembles(last)
        };
        if let Some(mut last) = self.steps.pop_if(is_similar) {
            last.data.update_messages(moment.world, &self.arrivals);
            step.absorb(last);
        }
        step.id = StepId::after(&self.steps, step.id.time);
        self.steps.push(step);
    }

    /// Adds the messages that have led to a request's stage: the acknowledgments to a commit, and
    /// the reply to an answer. An append gets the request only if no step has shown it leaving.
    fn add_round_trip(&self, moment: &Moment, step: &mut ChosenStep) {
        let is_shown = |sent: &InFlight| {
            let mut shown = self.steps.iter().flat_map(|step| &step.data.view.messages);
            shown.any(|message| message.view.id == sent.id.0)
        };
        let arrival = |client| {
            self.arrivals
                .of_client(Address::Client(client), moment.step.time)
        };

        for fact in &step.draft.details {
            if let Fact::AnswersLocally { client, index, .. } = *fact {
                return step.data.add_late_reply(moment.world, client, index);
            }
        }

        let arrived = match &step.draft.headline {
            Fact::Appends { request, .. } => arrival(request.client).filter(|sent| !is_shown(sent)),
            Fact::GetsAnswer { request, .. } => arrival(request.client),
            Fact::Commits {
                leader,
                entry,
                why: CommitCause::Counted(count),
                ..
            } => {
                step.awaited =
                    step.data
                        .add_replication(moment, &self.arrivals, *leader, *entry, count);
                None
            }
            _ => None,
        };
        if let Some(sent) = arrived {
            step.data
                .add_message(moment.world, sent, MessageState::Arrived);
        }
    }

    /// Adds the duration of a transfer that ends `now` to the step that has sent its first chunk. A
    /// snapshot that fits into one message needs none.
    fn add_transfer_time(&mut self, follower: NodeId, covers: Index, now: Instant) {
        for step in self.steps.iter_mut().rev() {
            if let Fact::SendsSnapshot { message } = step.draft.headline
                && let Content::Snapshot {
                    covers: sent,
                    end,
                    total,
                    ..
                } = message.content
                && message.to == Address::Node(follower)
            {
                if sent == covers && end < total {
                    let took = now.since(step.id.time);
                    step.draft
                        .details
                        .insert(0, Fact::TransferTakes { follower, took });
                }
                return;
            }
        }
    }

    /// Counts a draft that repeats a recent topic. Returns false if the topic is new, and remembers
    /// it.
    fn count_repetition(&mut self, moment: &Moment, draft: &StepDraft) -> bool {
        let now = moment.step.time;
        let remembered = Duration(REMEMBERED_FOR * reaction_time(moment.world).0);
        self.topics.retain(|seen| now.since(seen.last) < remembered);

        let Some(seen) = self
            .topics
            .iter_mut()
            .find(|seen| seen.topic == draft.topic)
        else {
            self.topics.push(SeenTopic {
                topic: draft.topic.clone(),
                first: now,
                last: now,
                repetition: None,
            });
            return false;
        };
        seen.last = now;

        // Don't count a repetition within one heartbeat interval: several messages in flight can
        // each cause the same event, and are still one attempt.
        let raft = &moment.world.scenario().server.raft;
        if now.since(seen.first) < raft.heartbeat_interval {
            return true;
        }

        let repetition = ChosenStep::new(moment, draft.clone());
        if let Some(step) = step_of(&mut self.steps, seen)
            && step.repetitions.len() < KEPT_REPETITIONS
        {
            step.repetitions.push(repetition.headline());
        }
        seen.repetition = Some(repetition);
        true
    }

    /// Tells whether a draft refuses a pre-vote to a server whose earlier attempt has been shown
    /// to fail. If so, it also drops the step that has just begun this attempt.
    fn drop_refused_again(&mut self, moment: &Moment, draft: &StepDraft) -> bool {
        let Some((candidate, _)) = draft.headline.refused_pre_vote() else {
            return false;
        };
        let raft = &moment.world.scenario().server.raft;
        let is_told = self.steps.iter().any(|step| {
            let refusal = step.draft.headline.refused_pre_vote();
            refusal.is_some_and(|(refused, _)| refused == candidate)
                && moment.step.time.since(step.id.time) >= raft.election_timeout_min
        });

        self.steps.pop_if(|last| {
            let is_its_own = last.similar.is_empty() && last.draft.rank <= Rank::Usual;
            is_told && is_its_own && last.draft.headline.pre_candidate() == Some(candidate)
        });
        is_told
    }

    /// Turns a counted repetition into a step after all, if `news`, a new draft about the same
    /// server or entry, follows it at once. So an election that succeeds at the second attempt
    /// shows that attempt.
    fn restore_repetitions(&mut self, moment: &Moment, news: &StepDraft) {
        let Some(last) = self.steps.last().map(|step| step.id.time) else {
            return;
        };
        let raft = &moment.world.scenario().server.raft;
        let concerned = SubjectBuilder::of([&news.headline]).marks();
        let leads_to_it = |repetition: &mut ChosenStep| {
            let marks = SubjectBuilder::of([&repetition.draft.headline]).marks();
            repetition.id.time > last
                && moment.step.time.since(repetition.id.time) < raft.heartbeat_interval
                && marks.iter().any(|mark| concerned.contains(mark))
        };

        for seen in &mut self.topics {
            let Some(mut repetition) = seen.repetition.take_if(leads_to_it) else {
                continue;
            };
            let time = repetition.id.time;
            if let Some(step) = step_of(&mut self.steps, seen) {
                step.repetitions.retain(|claim| claim.time != time);
            }
            seen.first = time;

            let index = self.steps.partition_point(|step| step.id.time <= time);
            repetition.id = StepId::after(&self.steps[..index], time);
            self.steps.insert(index, repetition);
        }
    }
}

impl StepId {
    /// Returns the id of a step at `time` that follows `steps`.
    pub(super) fn after(steps: &[ChosenStep], time: Instant) -> StepId {
        let position = match steps.last() {
            Some(last) if last.id.time == time => last.id.position + 1,
            _ => 0,
        };
        StepId { time, position }
    }
}

/// Finds the step that first showed a topic, unless that was dropped. It may be later than
/// `seen.first`, because a shared step has the time of its last draft.
fn step_of<'a>(steps: &'a mut [ChosenStep], seen: &SeenTopic) -> Option<&'a mut ChosenStep> {
    let from = steps.partition_point(|step| step.id.time < seen.first);
    steps[from..].iter_mut().find(|step| {
        let is_shared = step.similar.iter().any(|claim| claim.time == seen.first);
        is_shared || step.draft.topic == seen.topic
    })
}

/// Joins the drafts of one moment. The highest in rank keeps its text, and mentions the other
/// important ones. What an injected bug does is always important, because it breaks the rule that
/// the step teaches. Sending a follower what it has missed keeps a draft of its own, or the data
/// would seem to come from nowhere.
fn joined(mut drafts: Vec<StepDraft>) -> Vec<StepDraft> {
    drafts.sort_by_key(|draft| Reverse(draft.rank));
    let mut transfers = Vec::new();
    let first = drafts.into_iter().reduce(|mut first, other| {
        if other.headline == first.headline {
            return first;
        }
        let is_transfer = matches!(
            other.headline,
            Fact::SendsSnapshot { .. } | Fact::SendsMissing { .. }
        );
        if is_transfer && other.headline.message() != first.headline.message() {
            transfers.push(other);
        } else if events::is_deviation(&other.headline) && first.rank != Rank::Action {
            first.details.push(other.headline);
        } else if other.rank > Rank::Usual {
            first.may_end |= other.may_end;
            first.mentions.push(other.headline);
        }
        first
    });
    first.into_iter().chain(transfers).collect()
}

impl ChosenStep {
    fn new(moment: &Moment, draft: StepDraft) -> ChosenStep {
        // A draft without an event takes the moment's first one, for the panel Why? to explain.
        let mut event = views(moment.step).nth(draft.event.unwrap_or(0));
        if draft.event.is_none()
            && let Some(event) = &mut event
        {
            event.caption = format!("{}.", without_code(&draft.headline.words().title));
        }

        let mut data = SubjectBuilder::default();
        let facts = [&draft.headline].into_iter().chain(&draft.details);
        for message in facts.filter_map(Fact::message) {
            if let Some(sent) = moment.world.network().get(message.id) {
                data.add_sent(moment.world, sent);
            } else if moment.loses(message.id)
                && let Some(sent) = moment.earlier.network().get(message.id)
            {
                data.add_message(moment.world, sent, MessageState::Lost);
            }
        }

        // An ordered timeout has its requests in a detail.
        let campaign = (draft.details.iter()).find(|fact| matches!(fact, Fact::Campaigns { .. }));
        ChosenStep {
            event,
            data,
            awaited: Vec::from_iter(Announced::of(campaign.unwrap_or(&draft.headline))),
            ..ChosenStep::without_event(draft, StepId::after(&[], moment.step.time))
        }
    }

    pub(super) fn without_event(draft: StepDraft, id: StepId) -> ChosenStep {
        ChosenStep {
            id,
            draft,
            question: None,
            tells_pre_vote: false,
            similar: Vec::new(),
            repetitions: Vec::new(),
            event: None,
            evidence: None,
            data: SubjectBuilder::default(),
            awaited: Vec::new(),
        }
    }

    pub(crate) fn snapshot(&self) -> Option<StepSnapshot> {
        self.data.view.snapshot.clone()
    }

    pub(crate) fn with_snapshot(mut self, snapshot: Option<StepSnapshot>) -> ChosenStep {
        self.data.view.snapshot = snapshot;
        self
    }

    /// Adds the awaited messages that leave at this moment.
    fn collect_messages(&mut self, moment: &Moment) {
        self.awaited.retain(|announced| {
            let mut has_left = false;
            for sent in moment.sent().filter(|sent| announced.includes(sent)) {
                let state = match messages::state(moment.world, sent) {
                    MessageState::InFlight if sent.sent_at > self.id.time => MessageState::Unsent,
                    state => state,
                };
                self.data.add_message(moment.world, sent, state);
                has_left = true;
            }
            !has_left && announced.may_wait()
        });
    }

    fn headline(&self) -> Claim {
        Claim {
            time: self.id.time,
            fact: self.draft.headline.clone(),
        }
    }

    fn headlines(&self) -> impl Iterator<Item = &Fact> {
        let similar = self.similar.iter().map(|claim| &claim.fact);
        similar.chain([&self.draft.headline])
    }

    /// Tells whether other actors have done the same in an earlier step, so that one step can tell
    /// of all.
    fn resembles(&self, earlier: &ChosenStep) -> bool {
        let Some(plural) = self.draft.headline.plural() else {
            return false;
        };
        let is_alike = |fact: &Fact| {
            fact.plural()
                .is_some_and(|other| other.verb == plural.verb && other.actor != plural.actor)
        };
        let says_more = |step: &ChosenStep| {
            !step.draft.mentions.is_empty()
                || step.draft.details.contains(&Fact::IsScripted)
                || step.draft.details.iter().any(events::is_deviation)
        };
        self.draft.rank == earlier.draft.rank
            && !says_more(self)
            && !says_more(earlier)
            && earlier.headlines().all(is_alike)
    }

    fn absorb(&mut self, earlier: ChosenStep) {
        let headline = earlier.headline();
        self.similar = earlier.similar;
        self.similar.push(headline);
        self.data.add_data(&earlier.data);
        self.awaited.extend(earlier.awaited);

        let title = self.words().title;
        if let Some(event) = &mut self.event {
            event.caption = format!("{title}.");
        }
    }

    /// Renders the headline, in the plural if the step is shared.
    fn words(&self) -> Words {
        match self.draft.headline.plural() {
            Some(plural) if !self.similar.is_empty() => {
                let plurals = self.headlines().filter_map(Fact::plural);
                let mut actors = Vec::from_iter(plurals.map(|plural| plural.actor));
                actors.sort();
                Words::new(format!("{} {}", list(actors), plural.verb), plural.text)
            }
            _ => self.draft.headline.words(),
        }
    }

    /// Returns everything that the step says, each fact with its moment.
    pub fn claims(&self) -> Vec<Claim> {
        let draft = &self.draft;
        let current = [&draft.headline].into_iter().chain(&draft.mentions);
        let current = current.chain(&draft.details).map(|fact| Claim {
            time: self.id.time,
            fact: fact.clone(),
        });
        let others = self.similar.iter().chain(&self.repetitions).cloned();
        current.chain(others).collect()
    }

    /// Renders the step. `ending` are the facts about the final state, if they have its moment.
    pub fn view(&self, ending: &[Fact]) -> StoryStepView {
        let StepDraft {
            details, mentions, ..
        } = &self.draft;
        let Words { mut title, text } = self.words();
        if details.contains(&Fact::IsScripted) {
            title += " (scripted)";
        }
        let repeats = match self.repetitions.len() {
            0 => "",
            1 => "This happens again later.",
            _ => "This happens again and again.",
        };

        let mut sentences = vec![text];
        sentences.extend(details.iter().map(Fact::sentences));
        sentences.extend(mentions.iter().map(Fact::mention));
        sentences.push(repeats.into());
        sentences.extend(ending.iter().map(Fact::sentences));

        let of_tour = self
            .question
            .and_then(|question| tour::step_text(question, &self.draft.headline));
        let text = of_tour.unwrap_or_else(|| paragraph(sentences));

        let at = self.id.time.since(Instant::ZERO);
        let mut step = StoryStep::at_moment(at, &title, &text);
        let mut subject = SubjectBuilder::of(
            self.headlines()
                .chain(mentions)
                .chain(details)
                .chain(ending),
        );
        subject.add_data(&self.data);
        if self.tells_pre_vote {
            tour::word_pre_vote(&mut step, &mut subject.view, &self.draft.headline);
        }
        step.mark = subject.marks();

        // A command of one word has no user's data, and could be a word of the sentence.
        let commands = subject
            .view
            .commands
            .iter()
            .filter(|command| command.contains(' '));
        let mut marked = unmark([&mut step.title, &mut step.text]);
        marked.extend(commands.map(|command| phrases(&code(command))));

        StoryStepView {
            marked,
            step,
            time: Some(self.id.time.0),
            position: self.id.position,
            event: self.event.clone(),
            evidence: self.evidence.clone(),
            subject: Some(subject.view),
        }
    }
}
