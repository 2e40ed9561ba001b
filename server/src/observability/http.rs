//! `/metrics`, `/livez` and `/readyz`.
//!
//! A thread of its own serves them, so the probes answer while the loop runs a long command. They
//! repeat what the loop has last published, and fail if that is too old. The metrics wait for the
//! loop.

use crate::inbox::{Event, Inbox, LONGEST_STEP};
use crate::system::accept;
use bytes::Bytes;
use flotilla_replica::NotReady;
use http_body_util::Full;
use hyper::header::CONTENT_TYPE;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Response, StatusCode};
use hyper_util::rt::TokioIo;
use std::collections::VecDeque;
use std::time::{Duration, Instant};
use std::{io, thread};
use tokio::net::TcpListener;
use tokio::sync::{oneshot, watch};
use tokio::task::{JoinHandle, yield_now};
use tokio::time::timeout;

/// How many connections may be open, out of the server's reserve of open files. Each serves one
/// request.
const MAX_CONNECTIONS: usize = 16;
const MAX_REQUEST_BYTES: usize = 16 << 10;

/// A busy loop judges its readiness only once in this time.
const PUBLISH_PAUSE: Duration = Duration::from_millis(10);

const STOPS: &str = "the server stops";

/// The loop's side of the probes. The port closes when this is dropped.
pub struct Probes {
    latest: watch::Sender<Option<Published>>,
    /// The thread, and what ends it.
    thread: Option<(thread::JoinHandle<()>, oneshot::Sender<()>)>,
}

#[derive(Clone)]
struct Published {
    at: Instant,
    not_ready: Option<NotReady>,
}

/// What the main loop has last published. It is `None` while a starting server reads its data.
type Latest = watch::Receiver<Option<Published>>;

impl Probes {
    pub fn start(listener: TcpListener, inbox: Inbox) -> io::Result<Probes> {
        let listener = listener.into_std()?;
        let runtime = crate::runtime()?;
        let listener = {
            let _entered = runtime.enter();
            TcpListener::from_std(listener)?
        };

        let (latest, published) = watch::channel(None);
        let (stop, stopped) = oneshot::channel();
        runtime.spawn(serve(listener, published, inbox));
        let thread = thread::Builder::new()
            .name("http".into())
            .spawn(move || drop(runtime.block_on(stopped)))?;
        Ok(Probes {
            latest,
            thread: Some((thread, stop)),
        })
    }

    /// Shows that the loop runs, and says why the server is not ready.
    pub fn publish(&self, not_ready: impl FnOnce() -> Option<NotReady>) {
        let at = Instant::now();
        let published_at = self.latest.borrow().as_ref().map(|published| published.at);
        if published_at.is_none_or(|published_at| at - published_at >= PUBLISH_PAUSE) {
            let not_ready = not_ready();
            self.latest.send_replace(Some(Published { at, not_ready }));
        }
    }
}

impl Drop for Probes {
    /// Waits for the thread, because the server's next run opens the same port.
    fn drop(&mut self) {
        if let Some((thread, stop)) = self.thread.take() {
            drop(stop);
            let _ = thread.join();
        }
    }
}

async fn serve(listener: TcpListener, latest: Latest, inbox: Inbox) {
    let mut open: VecDeque<JoinHandle<_>> = VecDeque::new();
    loop {
        let (socket, _) = accept::next(&listener, "a monitor").await;

        // The oldest connection makes room, so that idle ones keep no probe waiting.
        open.retain(|task| !task.is_finished());
        if open.len() >= MAX_CONNECTIONS
            && let Some(oldest) = open.pop_front()
        {
            oldest.abort();
        }

        let latest = latest.clone();
        let inbox = inbox.clone();
        let service = service_fn(move |request: hyper::Request<_>| {
            respond(request.uri().path().into(), latest.clone(), inbox.clone())
        });
        let connection = http1::Builder::new()
            .keep_alive(false)
            .max_buf_size(MAX_REQUEST_BYTES)
            .serve_connection(TokioIo::new(socket), service);
        open.push_back(tokio::spawn(timeout(LONGEST_STEP, connection)));

        // Let the new task run, so that it can answer before a flood of connections aborts it.
        yield_now().await;
    }
}

async fn respond(
    path: String,
    latest: Latest,
    inbox: Inbox,
) -> Result<Response<Full<Bytes>>, hyper::http::Error> {
    let response =
        Response::builder().header(CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8");
    let body = match &*path {
        "/livez" => recent(latest).await.map(|_| "ok\n".into()),
        "/readyz" => recent(latest)
            .await
            .and_then(|published| match published.not_ready {
                None => Ok("ok\n".into()),
                Some(why) => Err(format!("not ready: {why}")),
            }),
        "/metrics" => {
            let (answer, metrics) = oneshot::channel();
            inbox.send(Event::Metrics(answer));
            metrics.await.map_err(|_| STOPS.into())
        }
        _ => {
            let paths = "not found: try /metrics, /livez or /readyz\n";
            return response.status(StatusCode::NOT_FOUND).body(paths.into());
        }
    };

    match body {
        Ok(body) => response.body(body.into()),
        Err(why) => response
            .status(StatusCode::SERVICE_UNAVAILABLE)
            .body((why + "\n").into()),
    }
}

/// Returns what the loop has last published, or why it does not count as alive.
async fn recent(mut latest: Latest) -> Result<Published, String> {
    let published = latest.wait_for(Option::is_some).await.ok();
    let published = published.and_then(|guard| guard.clone()).ok_or(STOPS)?;
    match published.at.elapsed() {
        age if age < LONGEST_STEP => Ok(published),
        age => Err(format!("the server has been stuck for {} s", age.as_secs())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_probes_fail_once_the_loop_has_been_stuck_for_too_long() {
        let statuses = |age, not_ready| {
            let at = Instant::now() - age;
            let latest = watch::Sender::new(Some(Published { at, not_ready }));
            ["/livez", "/readyz"].map(|path| {
                let response = respond(path.into(), latest.subscribe(), crate::inbox::inbox().0);
                let response = crate::runtime().expect("a runtime").block_on(response);
                response.expect("a response").status().as_u16()
            })
        };
        assert_eq!(statuses(LONGEST_STEP / 2, None), [200, 200]);
        assert_eq!(
            statuses(LONGEST_STEP / 2, Some(NotReady::NoLeader)),
            [200, 503]
        );
        assert_eq!(statuses(LONGEST_STEP, None), [503, 503]);
    }
}
