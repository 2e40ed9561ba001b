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

#[derive(Debug)]
pub struct Observed {
    pub not_ready: Option<String>,
    pub metrics: String,
}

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
    let (answer, observed) = oneshot::channel();
    inbox.send(Event::Observe(answer));
    let (status, body) = match (&*path, observed.await) {
        (_, Err(_)) => (StatusCode::SERVICE_UNAVAILABLE, "the server stops\n".into()),
        ("/metrics", Ok(observed)) => (StatusCode::OK, observed.metrics),
        (
            "/readyz",
            Ok(Observed {
                not_ready: Some(why),
                ..
            }),
        ) => (
            StatusCode::SERVICE_UNAVAILABLE,
            format!("not ready: {why}\n"),
        ),
        ("/livez" | "/readyz", Ok(_)) => (StatusCode::OK, "ok\n".into()),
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
