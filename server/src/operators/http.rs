//! `/metrics`, `/livez` and `/readyz`. The loop of the server answers all three, so one that hangs is not alive.

use crate::accept;
use crate::host::{Event, Inbox};
use bytes::Bytes;
use http_body_util::Full;
use hyper::header::CONTENT_TYPE;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Response, StatusCode};
use hyper_util::rt::TokioIo;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, oneshot};
use tokio::time::timeout;

/// They are open files of the server's reserve. Each serves one request.
const MAX_CONNECTIONS: usize = 16;
const PATIENCE: Duration = Duration::from_secs(5);
const MAX_REQUEST_BYTES: usize = 16 << 10;

/// What a monitor asks the loop.
#[derive(Clone, Copy, Debug)]
pub enum Probe {
    Live,
    Ready,
    Metrics,
}

impl Probe {
    /// Calls only the function that it needs, because the loop waits for it.
    pub fn answer(
        self,
        not_ready: impl FnOnce() -> Option<&'static str>,
        metrics: impl FnOnce() -> String,
    ) -> Observed {
        match self {
            Probe::Live => Ok("ok\n".into()),
            Probe::Ready => not_ready().map_or(Ok("ok\n".into()), Err),
            Probe::Metrics => Ok(metrics()),
        }
    }
}

/// The body of the response, or why the server is not ready.
pub type Observed = Result<String, &'static str>;

pub async fn serve(listener: TcpListener, inbox: Inbox) {
    let places = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    loop {
        let place = Arc::clone(&places).acquire_owned().await;
        let ((socket, _), inbox) = (accept::next(&listener, "a monitor").await, inbox.clone());
        let service = service_fn(move |request: hyper::Request<_>| {
            respond(request.uri().path().into(), inbox.clone())
        });
        let connection = http1::Builder::new()
            .keep_alive(false)
            .max_buf_size(MAX_REQUEST_BYTES)
            .serve_connection(TokioIo::new(socket), service);
        tokio::spawn(async move {
            let _ = timeout(PATIENCE, connection).await;
            drop(place);
        });
    }
}

async fn respond(path: String, inbox: Inbox) -> Result<Response<Full<Bytes>>, hyper::http::Error> {
    let observe = async |probe| {
        let (answer, observed) = oneshot::channel();
        inbox.send(Event::Observe(probe, answer));
        match observed.await {
            Ok(Ok(body)) => (StatusCode::OK, body),
            Ok(Err(why)) => (
                StatusCode::SERVICE_UNAVAILABLE,
                format!("not ready: {why}\n"),
            ),
            Err(_) => (StatusCode::SERVICE_UNAVAILABLE, "the server stops\n".into()),
        }
    };
    let (status, body) = match &*path {
        "/livez" => observe(Probe::Live).await,
        "/readyz" => observe(Probe::Ready).await,
        "/metrics" => observe(Probe::Metrics).await,
        _ => (
            StatusCode::NOT_FOUND,
            "there are /metrics, /livez and /readyz\n".into(),
        ),
    };
    Response::builder()
        .status(status)
        .header(CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")
        .body(body.into())
}

#[cfg(test)]
mod tests {
    use super::Probe;

    #[test]
    fn only_a_request_for_the_metrics_builds_them() {
        let answer = |probe: Probe| {
            let mut builds = 0;
            let metrics = || {
                builds += 1;
                "up 1".into()
            };
            (probe.answer(|| Some("it has no leader"), metrics), builds)
        };
        assert_eq!(answer(Probe::Live), (Ok("ok\n".into()), 0));
        assert_eq!(answer(Probe::Ready), (Err("it has no leader"), 0));
        assert_eq!(answer(Probe::Metrics), (Ok("up 1".into()), 1));
    }
}
