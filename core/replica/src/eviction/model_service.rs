//! The leader asks a model service which keys to evict, before it needs the room.
//!
//! With the learned policy and a nearly full cache, the leader sends some candidates with their
//! features. It proposes to evict those with the highest scores, so all servers evict the same keys
//! through the log. Nothing waits for an answer: a write that needs room earlier evicts by the
//! policy's own rule.
//!
//! The leader does not trust the service. It ignores an answer that is late, incomplete or wrong,
//! and stops asking for a while after several such answers in a row (a circuit breaker).

use super::Eviction;
use crate::config::eviction::ModelConfig;
use crate::io::event::Event;
use crate::io::{AnswerFlaw, Effects, ModelError, ModelRequest, ModelResponse, Scored};
use crate::shared::Shared;
use bytes::Bytes;
use flotilla_cache::eviction::{Feedback, Sample};
use flotilla_cache::{Candidate, EvictionPolicy, KeyId, Victim, key_hash};
use flotilla_raft::Role;
use flotilla_types::{Index, Instant, List, Position, SmallMap, Term};
use serde::{Deserialize, Serialize};

/// The most training samples that wait to be sent. Older ones are dropped.
const SAMPLES_KEPT: usize = 4_096;
const SAMPLES_PER_REQUEST: usize = 512;

/// What a leader knows of the model service.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ModelClient {
    /// Distinguishes this run's requests from those of other runs and servers.
    run: u64,
    requests: u64,
    pending: Option<PendingRequest>,
    /// Proposed evictions that are not applied yet.
    eviction_in_flight: Option<(Term, Index)>,
    /// Unusable answers in a row.
    failures: u32,
    /// When the leader may ask again, while the circuit breaker is open.
    paused_until: Option<Instant>,
    feedback: Feedback,
    /// Training data for the next request.
    samples: List<Sample>,
}

/// A request that waits for its answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct PendingRequest {
    id: u64,
    at: Instant,
    until: Instant,
    /// The number of cache uses when it was sent. The score of a key that was used later is
    /// outdated.
    uses: u64,
    candidates: SmallMap<KeyId, Candidate>,
}

/// The state of the leader's requests to the model service, for those who watch the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct ModelState {
    /// Requests in this run.
    pub requests: u64,
    /// Whether the leader waits for an answer.
    pub waiting: bool,
    /// Unusable answers in a row.
    pub failures: u32,
    /// When the leader may ask again, while the circuit breaker is open.
    pub paused_until: Option<Instant>,
}

impl ModelClient {
    pub(super) fn new(run: u64) -> ModelClient {
        ModelClient {
            run,
            requests: 0,
            pending: None,
            eviction_in_flight: None,
            failures: 0,
            paused_until: None,
            feedback: Feedback::default(),
            samples: List::new(),
        }
    }

    fn state(&self) -> ModelState {
        ModelState {
            requests: self.requests,
            waiting: self.pending.is_some(),
            failures: self.failures,
            paused_until: self.paused_until,
        }
    }

    /// Drops the open request and the training data, because only a leader sees all requests.
    fn forget(&mut self) {
        *self = ModelClient {
            requests: self.requests,
            failures: self.failures,
            paused_until: self.paused_until,
            ..ModelClient::new(self.run)
        };
    }

    fn learn(&mut self, samples: Vec<Sample>) {
        self.samples.extend(samples);
        while self.samples.len() > SAMPLES_KEPT {
            self.samples.pop_front();
        }
    }
}

impl Eviction {
    /// See [`Replica::model_state`](crate::Replica::model_state).
    pub(crate) fn model_state(&self) -> ModelState {
        self.model_client.state()
    }

    /// Tells whether the policy needs the model, but the circuit breaker is open or its trial
    /// request may still be unanswered.
    pub(crate) fn lacks_model(&self, shared: &Shared, now: Instant) -> bool {
        let is_open = |until: Instant| now < until + shared.config.model.deadline;
        learns(shared) && self.model_client.paused_until.is_some_and(is_open)
    }

    /// Returns when the answer to the open request is late.
    pub(crate) fn deadline(&self) -> Option<Instant> {
        let request = self.model_client.pending.as_ref();
        request.map(|request| request.until)
    }

    /// Notes that the leader has proposed what [`Eviction::on_model`] returned.
    pub(crate) fn proposed(&mut self, at: Position) {
        self.model_client.eviction_in_flight = Some((at.term, at.index));
    }

    pub(crate) fn applied(&mut self, index: Index) {
        let in_flight = &mut self.model_client.eviction_in_flight;
        in_flight.take_if(|(_, proposed)| *proposed <= index);
    }

    /// Gives up a late answer. Asks if the cache is nearly full.
    pub(crate) fn ask_model_if_due(&mut self, shared: &Shared, now: Instant, out: &mut Effects) {
        let leads = matches!(shared.raft.role(), Role::Leader(_));
        if !leads {
            return self.model_client.forget();
        }

        if let Some(request) = self
            .model_client
            .pending
            .take_if(|request| request.until <= now)
        {
            let waited = now.since(request.at);
            self.on_unusable_answer(shared, now, request.id, AnswerFlaw::Late { waited }, out);
        }

        let client = &self.model_client;
        let is_idle = client.pending.is_none() && client.eviction_in_flight.is_none();
        let is_paused = client.paused_until.is_some_and(|until| now < until);
        if learns(shared)
            && is_idle
            && !is_paused
            && shared.cache.uses() >= shared.config.model.warm_up
            && bytes_to_free(shared) > 0
        {
            self.ask_model(shared, now, out);
        }
    }

    /// Gathers training data from the keys of a request, which show whether observed keys were used
    /// again. `keys` is called only if the leader needs them.
    pub(crate) fn record_requested_keys<Keys: AsRef<[Bytes]>>(
        &mut self,
        shared: &Shared,
        keys: impl FnOnce() -> Keys,
    ) {
        if shared.leads_in().is_none() || !learns(shared) {
            return;
        }

        let uses = shared.cache.uses();
        for key in keys().as_ref() {
            let samples = self
                .model_client
                .feedback
                .end_requested(key_hash(key), uses);
            self.model_client.learn(samples);
        }
        let overdue = self.model_client.feedback.end_overdue(uses);
        self.model_client.learn(overdue);

        // Begin to observe one more key, drawn at random.
        let live = shared.cache.len() as u64;
        let Some(id) = shared.cache.random_id() else {
            return;
        };
        let observation = shared
            .cache
            .key_of(id)
            .map(key_hash)
            .zip(shared.cache.features(id));
        if let Some((hash, features)) = observation {
            self.model_client
                .feedback
                .observe(hash, features, uses, live);
        }
    }

    fn ask_model(&mut self, shared: &Shared, now: Instant, out: &mut Effects) {
        let candidates = shared
            .cache
            .candidates(shared.config.model.candidates as usize);
        if candidates.is_empty() {
            return;
        }

        self.model_client.requests += 1;
        let id = self.model_client.requests;
        out.events.push(Event::ModelAsked {
            request: id,
            candidates: candidates.len() as u64,
            bytes: bytes_to_free(shared),
        });

        let oldest = std::iter::from_fn(|| self.model_client.samples.pop_front());
        let samples = oldest.take(SAMPLES_PER_REQUEST).collect();
        out.questions.push(ModelRequest {
            run: self.model_client.run,
            id,
            samples,
            candidates: candidates.clone(),
        });

        let named = candidates
            .into_iter()
            .map(|candidate| (candidate.entry, candidate));
        self.model_client.pending = Some(PendingRequest {
            id,
            at: now,
            until: now + shared.config.model.deadline,
            uses: shared.cache.uses(),
            candidates: named.collect(),
        });
    }

    /// Handles an answer of the model service. Returns the keys that the leader should evict.
    pub(crate) fn on_model(
        &mut self,
        shared: &Shared,
        now: Instant,
        response: ModelResponse,
        out: &mut Effects,
    ) -> Vec<Victim> {
        let ModelResponse { run, id, scores } = response;
        let is_of_this_run = run == self.model_client.run;
        // An answer to any other request is late, and was reported at its deadline.
        let Some(request) = self
            .model_client
            .pending
            .take_if(|request| is_of_this_run && request.id == id)
        else {
            return Vec::new();
        };

        let ranked = match &scores {
            Ok(scores) => rank_candidates(&request.candidates, scores),
            Err(ModelError::Unreachable) => Err(AnswerFlaw::Unreachable),
        };
        match ranked {
            Ok(worst_first) => self.choose_worst(shared, now, &request, &worst_first, out),
            Err(flaw) => {
                self.on_unusable_answer(shared, now, id, flaw, out);
                Vec::new()
            }
        }
    }

    /// Picks the keys to evict, until the reserve is free. It skips those that were used since the
    /// request.
    fn choose_worst(
        &mut self,
        shared: &Shared,
        now: Instant,
        request: &PendingRequest,
        worst_first: &[KeyId],
        out: &mut Effects,
    ) -> Vec<Victim> {
        let was_paused = self.model_client.paused_until.take().is_some();
        if was_paused {
            out.events.push(Event::ModelUsableAgain);
        }
        self.model_client.failures = 0;

        let wanted = bytes_to_free(shared);
        let mut bytes = 0;
        let mut chosen = Vec::new();
        for &id in worst_first.iter().take(max_evictions(worst_first.len())) {
            if bytes >= wanted {
                break;
            }
            if !shared.cache.is_unused_since(id, request.uses) {
                continue;
            }
            let Candidate { version, size, .. } = request.candidates[&id];
            bytes += size;
            chosen.push(Victim { entry: id, version });
        }

        out.events.push(Event::ModelAnswered {
            request: request.id,
            after: now.since(request.at),
            chosen: chosen.len() as u64,
            bytes,
        });
        chosen
    }

    fn on_unusable_answer(
        &mut self,
        shared: &Shared,
        now: Instant,
        request: u64,
        flaw: AnswerFlaw,
        out: &mut Effects,
    ) {
        out.events
            .push(Event::ModelAnswerUnusable { request, flaw });

        let ModelConfig {
            failures, pause, ..
        } = shared.config.model;
        let tried_again = self.model_client.paused_until.is_some();
        self.model_client.failures += 1;
        if tried_again || self.model_client.failures >= failures {
            self.model_client.paused_until = Some(now + pause);
            let failures = self.model_client.failures;
            out.events.push(Event::ModelPaused { failures, pause });
        }
    }
}

/// Whether the model service needs to know which keys are used.
fn learns(shared: &Shared) -> bool {
    shared.cache.policy() == EvictionPolicy::Learned && shared.cache.parameters().is_none()
}

/// How many bytes are missing from the reserve.
fn bytes_to_free(shared: &Shared) -> u64 {
    shared.cache.bytes_to_free(shared.config.model.reserve_ppm)
}

/// Returns how many of the candidates may be evicted. Only the best eighth of a sample are good
/// keys to evict. The policy's own rule evicts the rest.
fn max_evictions(candidates: usize) -> usize {
    candidates.div_ceil(8)
}

/// Returns the candidates, worst first, if the whole answer is valid.
fn rank_candidates(
    candidates: &SmallMap<KeyId, Candidate>,
    scores: &[Scored],
) -> Result<Vec<KeyId>, AnswerFlaw> {
    let mut ranked: SmallMap<KeyId, u64> = SmallMap::new();
    for &Scored { entry: id, score } in scores {
        if !candidates.contains_key(&id) {
            return Err(AnswerFlaw::Unknown { entry: id });
        }
        if score.0.is_nan() {
            return Err(AnswerFlaw::NotANumber { entry: id });
        }
        if !(0.0..=1.0).contains(&score.0) {
            return Err(AnswerFlaw::OutOfRange { entry: id });
        }
        // Scores are sorted as integers. Rounding can't make servers differ, because a score
        // decides only what this leader proposes.
        let millionths = (score.0 * 1_000_000.0) as u64;
        if ranked.insert(id, millionths).is_some() {
            return Err(AnswerFlaw::Repeated { entry: id });
        }
    }

    if ranked.len() < candidates.len() {
        let scored = ranked.len() as u64;
        let asked = candidates.len() as u64;
        return Err(AnswerFlaw::Missing { scored, asked });
    }

    let mut order: Vec<(KeyId, u64)> = ranked.into_iter().collect();
    order.sort_by_key(|(id, score)| (core::cmp::Reverse(*score), *id));
    Ok(order.into_iter().map(|(id, _)| id).collect())
}

#[cfg(test)]
mod tests;
