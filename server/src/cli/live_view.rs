//! The live view of `flotilla dev`: it serves the playground, and the recording of the cluster as
//! it grows.
//!
//! | request | answer |
//! |---|---|
//! | `GET /live/TOKEN/frames/VIEWER` | a recording's beginning at first, then its new frames |
//! | `POST /live/TOKEN/crash/2`, also `pause`, `resume` and `restart` | acts on that process |
//! | any other `GET` | a file of the playground |
//!
//! It reads the servers' directories, so they never wait for it. It listens on loopback. No other
//! web page can use it: that lacks the token, and has another `Host` or `Origin`.

use super::web_server::{self, Answer, Page};
use crate::flight_recorder::directory::Folder;
use crate::flight_recorder::merge::{Merger, beginning};
use crate::flight_recorder::reader::Reader;
use crate::system::clock::calendar;
use anyhow::{Context, Result};
use bytes::Bytes;
use flotilla_replica::recording::{Header, Record};
use flotilla_types::{CalendarTime, Duration, NodeId};
use hyper::header::{HOST, ORIGIN};
use hyper::{Method, Request, StatusCode};
use std::collections::VecDeque;
use std::io;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use tokio::net::TcpListener;
use tokio::sync::mpsc;

/// How long a server may take to write a step, and a message to arrive.
const WRITTEN_WITHIN: Duration = Duration::millis(100);
const ARRIVED_WITHIN: Duration = Duration::millis(200);

/// How much of the past a new viewer gets.
const PAST: Duration = Duration::secs(30);

/// A viewer is forgotten after this many others have asked, or after `MAX_ABSENCE`. If it asks
/// again, it gets a new beginning.
const MAX_VIEWERS: usize = 4;
const MAX_ABSENCE: Duration = Duration::secs(120);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Act {
    Crash,
    Pause,
    Resume,
    Restart,
}

/// What has happened to the processes, which they can't record themselves.
#[derive(Clone, Default)]
pub struct ProcessEvents(Arc<Mutex<Vec<(NodeId, CalendarTime, Record)>>>);

impl ProcessEvents {
    pub fn note(&self, node: u16, record: Record) {
        self.0.lock().expect("nothing panics with the lock").push((
            NodeId(node.into()),
            calendar(),
            record,
        ));
    }
}

pub struct Live {
    page: Page,
    port: u16,
    token: String,
    /// The directory of each server, and the channel to its supervisor.
    servers: Vec<(PathBuf, mpsc::UnboundedSender<Act>)>,
    process_events: ProcessEvents,
    /// The viewers by name, with the one that asked most recently last.
    viewers: Mutex<VecDeque<(String, Viewer)>>,
}

struct Viewer {
    readers: Vec<Reader>,
    merger: Merger,
    /// Time 0 of its recording. `None` before the first answer.
    began: Option<CalendarTime>,
    polled_at: CalendarTime,
    /// How many of the `ProcessEvents` were passed to `merger`.
    process_events: usize,
}

/// Starts the web server on `port`, or on any free port if that is taken. Returns the playground's
/// URL.
pub async fn start(
    page: Page,
    port: u16,
    servers: Vec<(PathBuf, mpsc::UnboundedSender<Act>)>,
    process_events: ProcessEvents,
) -> io::Result<String> {
    let listener = match TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await {
        Err(_) => TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?,
        Ok(listener) => listener,
    };

    let secret: [u8; 16] = ring::rand::generate(&ring::rand::SystemRandom::new())
        .map_err(|_| io::Error::other("can't generate random numbers"))?
        .expose();
    let port = listener.local_addr()?.port();
    let token = format!("{:032x}", u128::from_le_bytes(secret));
    let address = format!("http://127.0.0.1:{port}/#live={token}");

    let live = Arc::new(Live {
        page,
        port,
        token,
        servers,
        process_events,
        viewers: Mutex::default(),
    });
    tokio::spawn(web_server::serve(listener, move |request| {
        Arc::clone(&live).answer(request)
    }));
    Ok(address)
}

impl Live {
    /// Tells whether the request's `Host` and `Origin` are those of this page.
    fn is_own<B>(&self, request: &Request<B>) -> bool {
        let header = |name| {
            request
                .headers()
                .get(name)
                .map(|value| value.to_str().unwrap_or_default())
        };
        let host = header(HOST).filter(|host| {
            ["127.0.0.1", "localhost"]
                .iter()
                .any(|name| *host == format!("{name}:{}", self.port))
        });
        host.is_some_and(|host| {
            header(ORIGIN).is_none_or(|origin| origin.strip_prefix("http://") == Some(host))
        })
    }

    /// Checks the token by comparing digests, so that the timing reveals nothing about it.
    fn is_token(&self, given: &str) -> bool {
        let digest = |text: &str| ring::digest::digest(&ring::digest::SHA256, text.as_bytes());
        digest(given).as_ref() == digest(&self.token).as_ref()
    }

    async fn answer<B>(self: Arc<Live>, request: Request<B>) -> Answer {
        let path = request.uri().path();
        let words = Vec::from_iter(path.split('/').skip(1));
        match (request.method(), &words[..]) {
            _ if !self.is_own(&request) => Err((
                StatusCode::FORBIDDEN,
                "cross-origin requests are not allowed".into(),
            )),
            (_, ["live", token, ..]) if !self.is_token(token) => Err((
                StatusCode::FORBIDDEN,
                "open the address that `flotilla dev` has printed last".into(),
            )),
            (&Method::GET, ["live", _, "frames", viewer]) => {
                let live = Arc::clone(&self);
                let viewer = (*viewer).to_owned();
                let frames = tokio::task::spawn_blocking(move || live.frames(viewer))
                    .await
                    .unwrap_or_else(|error| Err(error.into()));
                frames
                    .map(Bytes::from)
                    .map_err(|error| (StatusCode::SERVICE_UNAVAILABLE, format!("{error:#}")))
            }
            (&Method::POST, ["live", _, act, node]) => {
                self.act(act, node).map(|()| Bytes::new()).ok_or((
                    StatusCode::NOT_FOUND,
                    "there is no such server or action".into(),
                ))
            }
            _ => self.page.file(&request),
        }
    }

    fn act(&self, act: &str, node: &str) -> Option<()> {
        let act = match act {
            "crash" => Act::Crash,
            "pause" => Act::Pause,
            "resume" => Act::Resume,
            "restart" => Act::Restart,
            _ => return None,
        };
        let (_, process) = self
            .servers
            .get(node.parse::<usize>().ok()?.checked_sub(1)?)?;
        process.send(act).ok()
    }

    fn frames(&self, name: String) -> Result<Vec<u8>> {
        let mut viewers = self
            .viewers
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner);
        let now = calendar();
        viewers.retain(|(_, viewer)| now.since(viewer.polled_at) < MAX_ABSENCE);
        let known = viewers
            .iter()
            .position(|(known, _)| *known == name)
            .and_then(|index| viewers.remove(index));
        let mut viewer = known.map_or_else(|| self.new_viewer(now), |(_, viewer)| Ok(viewer))?;
        let frames = viewer.frames(now, &self.process_events)?;
        viewers.push_back((name, viewer));
        if viewers.len() > MAX_VIEWERS {
            viewers.pop_front();
        }
        Ok(frames)
    }

    fn new_viewer(&self, now: CalendarTime) -> Result<Viewer> {
        let open = |(dir, _): &(PathBuf, _)| {
            let mut reader = Reader::open(Box::new(Folder::of(dir)))
                .context("recording is disabled on a server: omit `record_size=0`")?;
            reader
                .skip_to(now - PAST)
                .context("a server's recording has no checkpoint: raise `record_size`")?;
            Ok(reader)
        };
        let readers = self.servers.iter().map(open).collect::<Result<_>>()?;
        Ok(Viewer {
            readers,
            merger: Merger::default(),
            began: None,
            polled_at: now,
            process_events: 0,
        })
    }
}

impl Viewer {
    fn frames(&mut self, now: CalendarTime, process_events: &ProcessEvents) -> Result<Vec<u8>> {
        for (node, time, record) in &process_events
            .0
            .lock()
            .expect("nothing panics with the lock")[self.process_events..]
        {
            self.merger.push_outside(*node, *time, record);
            self.process_events += 1;
        }
        for reader in &mut self.readers {
            reader.refresh()?;
            while reader.read(&mut self.merger)? {}
        }

        let mut out = Vec::new();
        if self.began.is_none() {
            let began = self.merger.time_zero(now - PAST);
            let cluster = self
                .readers
                .iter()
                .find_map(Reader::newest)
                .context("no server has started")?
                .cluster;
            out = beginning(&Header {
                release: env!("CARGO_PKG_VERSION").into(),
                cluster,
                servers: self.readers.len() as u32,
                began,
            });
            self.began = Some(began);
        }

        self.polled_at = now;
        let began = self.began.unwrap_or(now);
        let written = now - WRITTEN_WITHIN;
        // The first answer, which has the header in `out`, must reach past time 0, so that it
        // includes a server's initial state.
        let min_time = if out.is_empty() {
            began
        } else {
            began + Duration::millis(1)
        };
        self.merger.order(written.max(min_time));
        self.merger
            .write((began, (written - ARRIVED_WITHIN).max(min_time)), &mut out);
        Ok(out)
    }
}
