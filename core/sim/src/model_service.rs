//! The simulated model service, which scores keys for the learned eviction policy. A leader sends
//! it questions over the network. Actions can slow it down or break it.

use super::network::latency::Latency;
use flotilla_cache::KeyId;
use flotilla_cache::model::{MAX_SCORE, Model};
use flotilla_replica::{ModelError, ModelRequest, ModelResponse, Score, Scored};
use flotilla_types::{Duration, NodeId, Rng, SmallMap, settings};
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray, VariantNames};

settings! {
    /// How the model service behaves when it works.
    pub struct ServiceConfig {
        /// How long the model service takes to reply.
        thinking: Latency = Latency::Uniform(Duration::millis(2), Duration::millis(8)),
            in Duration::ZERO..=Latency::MAX;
    }
}

/// How the model service behaves.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    IntoStaticStr,
    VariantArray,
    VariantNames,
)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[strum(serialize_all = "kebab-case")]
#[serde(rename_all = "kebab-case")]
pub enum ServiceMode {
    /// It works.
    #[default]
    Works,
    /// It needs twenty times as long for an answer.
    Slow,
    /// It receives questions and never answers.
    Silent,
    /// It is down, and the server learns that at once.
    Down,
    /// It leaves out the scores of some candidates.
    Partial,
    /// Some scores are not a number.
    NotANumber,
    /// Some scores are out of range.
    OutOfRange,
    /// It scores some candidates twice.
    Repeats,
    /// It scores keys that were not in the question.
    Invents,
    /// It gives plausible scores that are the opposite of what it has learned.
    Lies,
}

impl ServiceMode {
    pub const ALL: &[ServiceMode] = <ServiceMode as VariantArray>::VARIANTS;

    /// Returns the name that scenario files use.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Continues a sentence that begins with "the model service".
    #[must_use]
    pub const fn description(self) -> &'static str {
        match self {
            ServiceMode::Works => "works",
            ServiceMode::Slow => "needs twenty times as long for an answer",
            ServiceMode::Silent => "receives questions and never answers",
            ServiceMode::Down => "is down",
            ServiceMode::Partial => "leaves out the scores of some candidates",
            ServiceMode::NotANumber => "gives some scores that are not a number",
            ServiceMode::OutOfRange => "gives some scores that are out of range",
            ServiceMode::Repeats => "scores some candidates twice",
            ServiceMode::Invents => "scores entries that were not in the question",
            ServiceMode::Lies => "says the opposite of what it has learned",
        }
    }
}

/// How many times as long a slow service needs.
const SLOW_FACTOR: u64 = 20;

/// The service with its model and its pending answers. Cloning is cheap.
#[derive(Clone, Debug)]
pub struct ModelService {
    config: ServiceConfig,
    mode: ServiceMode,
    rng: Rng,
    model: Model,
    /// Answers in progress, each with the server that asked.
    pending: SmallMap<u64, (NodeId, ModelResponse)>,
    asked: u64,
    answered: u64,
}

/// An answer in progress: its number, and the time that it takes.
pub(super) struct PendingAnswer {
    pub(super) number: u64,
    pub(super) time: Duration,
}

impl ModelService {
    pub(super) fn new(config: ServiceConfig, rng: Rng) -> ModelService {
        ModelService {
            config,
            mode: ServiceMode::Works,
            rng,
            model: Model::new(),
            pending: SmallMap::new(),
            asked: 0,
            answered: 0,
        }
    }

    pub(super) fn set_mode(&mut self, mode: ServiceMode) {
        self.mode = mode;
    }

    /// Starts to answer a question. Returns `None` if the service never answers.
    pub(super) fn receive(
        &mut self,
        from: NodeId,
        request: &ModelRequest,
    ) -> Option<PendingAnswer> {
        self.asked += 1;
        let drawn = self.config.thinking.draw(&mut self.rng);
        let run = request.run;
        let id = request.id;

        let scores = match self.mode {
            ServiceMode::Silent => return None,
            ServiceMode::Down => Err(ModelError::Unreachable),
            mode => Ok(break_scores(mode, self.score(request))),
        };
        let time = match self.mode {
            ServiceMode::Slow => Duration(drawn.0 * SLOW_FACTOR),
            ServiceMode::Down => Duration::ZERO,
            _ => drawn,
        };

        let number = self.asked;
        self.pending
            .insert(number, (from, ModelResponse { run, id, scores }));
        Some(PendingAnswer { number, time })
    }

    /// Learns from the samples, then scores the candidates.
    fn score(&mut self, request: &ModelRequest) -> Vec<Scored> {
        for sample in &request.samples {
            self.model.learn(sample);
        }
        let scores = request.candidates.iter().map(|candidate| {
            let score = self.model.score(&candidate.features);
            Scored {
                entry: candidate.entry,
                score: Score(f64::from(score) / f64::from(MAX_SCORE)),
            }
        });
        scores.collect()
    }

    pub(super) fn finish(&mut self, number: u64) -> Option<(NodeId, ModelResponse)> {
        let answer = self.pending.remove(&number)?;
        self.answered += 1;
        Some(answer)
    }

    #[must_use]
    pub fn mode(&self) -> ServiceMode {
        self.mode
    }

    #[must_use]
    pub fn model(&self) -> &Model {
        &self.model
    }

    #[must_use]
    pub fn asked(&self) -> u64 {
        self.asked
    }

    #[must_use]
    pub fn answered(&self) -> u64 {
        self.answered
    }

    /// Counts the answers in progress.
    #[must_use]
    pub fn thinking(&self) -> u64 {
        self.pending.len() as u64
    }
}

/// Changes a correct answer into that of a broken service. Most modes spoil every third score,
/// beginning with the first.
fn break_scores(mode: ServiceMode, mut scores: Vec<Scored>) -> Vec<Scored> {
    match mode {
        ServiceMode::Works | ServiceMode::Slow | ServiceMode::Silent | ServiceMode::Down => {}
        ServiceMode::Partial => scores = scores.into_iter().skip(1).step_by(2).collect(),
        ServiceMode::NotANumber => {
            break_thirds(&mut scores, |scored| scored.score = Score(f64::NAN))
        }
        ServiceMode::OutOfRange => break_thirds(&mut scores, |scored| scored.score = Score(7.5)),
        ServiceMode::Repeats => {
            let again: Vec<Scored> = scores.iter().step_by(3).copied().collect();
            scores.extend(again);
        }
        ServiceMode::Invents => {
            break_thirds(&mut scores, |scored| {
                scored.entry = KeyId(scored.entry.0 + 1_000_000)
            });
        }
        ServiceMode::Lies => {
            scores
                .iter_mut()
                .for_each(|scored| scored.score = Score(1.0 - scored.score.0));
        }
    }
    scores
}

fn break_thirds(scores: &mut [Scored], wrong: impl Fn(&mut Scored)) {
    scores.iter_mut().step_by(3).for_each(wrong);
}
