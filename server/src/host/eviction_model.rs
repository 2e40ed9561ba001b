//! The model of the learned eviction policy: in a thread of the server, or as a service over HTTP
//! and JSON.
//!
//! No write waits for it, and the core checks every answer. `eviction_model.md`, beside this file,
//! describes the requests.

mod http;

pub use crate::settings::values::ModelUrl;
pub use http::serve;

use crate::inbox::{Event, Inbox};
use flotilla_cache::Candidate;
use flotilla_cache::eviction::Sample;
use flotilla_cache::model::{MAX_SCORE, Model};
use flotilla_replica::{ModelError, ModelRequest, ModelResponse, Score, Scored};
use serde::{Deserialize, Serialize};
use std::{io, thread};
use tokio::sync::mpsc;
use tracing::warn;

#[derive(Serialize, Deserialize)]
struct ScoringRequest {
    samples: Vec<Sample>,
    candidates: Vec<Candidate>,
}

#[derive(Serialize, Deserialize)]
struct Answer {
    scores: Vec<Scored>,
}

/// Learns from the samples, then scores the candidates.
fn answer(model: &mut Model, request: &ScoringRequest) -> Answer {
    request
        .samples
        .iter()
        .for_each(|sample| model.learn(sample));
    let scores = request.candidates.iter().map(|candidate| Scored {
        entry: candidate.entry,
        score: Score(f64::from(model.score(&candidate.features)) / f64::from(MAX_SCORE)),
    });
    Answer {
        scores: scores.collect(),
    }
}

/// A handle to the model's thread, which ends when this is dropped.
pub(crate) struct ModelThread(mpsc::Sender<ModelRequest>);

impl ModelThread {
    pub(crate) fn start(url: Option<ModelUrl>, inbox: Inbox) -> io::Result<ModelThread> {
        let (sender, requests) = mpsc::channel(1);
        let runtime = crate::runtime()?;
        let work = move || runtime.block_on(work(url, requests, inbox));
        thread::Builder::new().name("model".into()).spawn(work)?;
        Ok(ModelThread(sender))
    }

    /// Asks the model, which answers with an [`Event::Model`]. If its queue is full, the request is
    /// dropped.
    pub(crate) fn ask(&self, request: ModelRequest) {
        let _ = self.0.try_send(request);
    }
}

async fn work(url: Option<ModelUrl>, mut requests: mpsc::Receiver<ModelRequest>, inbox: Inbox) {
    let mut model = None;
    let mut service = url.map(http::Service::new);
    let mut logged = None;
    while let Some(ModelRequest {
        run,
        id,
        samples,
        candidates,
    }) = requests.recv().await
    {
        let request = ScoringRequest {
            samples,
            candidates,
        };
        let answer = match &mut service {
            Some(service) => service.ask(&request).await,
            None => Ok(answer(model.get_or_insert_with(Model::new), &request)),
        };
        let why = answer.as_ref().err().cloned();
        if why != logged
            && let Some(why) = &why
        {
            warn!(event = "model-request-failed", "{why}");
        }
        logged = why;
        let scores = answer
            .map(|answer| answer.scores)
            .map_err(|_| ModelError::Unreachable);
        inbox.send(Event::Model(ModelResponse { run, id, scores }));
    }
}
