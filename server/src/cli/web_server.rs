//! The files of the playground, and the web server that `flotilla play` and `flotilla dev` have for
//! them.

use crate::system::accept;
use anyhow::{Context, Result};
use bytes::Bytes;
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::header::{CACHE_CONTROL, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

/// The paths and contents of the built-in page's files, as `build.rs` lists them.
const BUILT_IN: &[(&str, &[u8])] = &include!(concat!(env!("OUT_DIR"), "/page.rs"));

const MAX_CONNECTIONS: usize = 64;

/// The body of a response, or why there is none.
pub type Answer = Result<Bytes, (StatusCode, String)>;

/// The files of the playground, by their paths.
pub struct Page(BTreeMap<String, Bytes>);

impl Page {
    /// Loads the playground from the directory of `--page`, or else returns the built-in one.
    pub fn chosen(dir: Option<&Path>) -> Result<Option<Page>> {
        dir.map_or(Ok(Page::built_in()), |dir| Page::read(dir).map(Some))
    }

    /// Returns the built-in page, if this build has one.
    pub fn built_in() -> Option<Page> {
        let files = BUILT_IN
            .iter()
            .map(|(path, bytes)| ((*path).into(), Bytes::from_static(bytes)));
        Some(Page(files.collect())).filter(|page| !page.0.is_empty())
    }

    fn read(dir: &Path) -> Result<Page> {
        fn add(files: &mut BTreeMap<String, Bytes>, dir: &Path, prefix: &str) -> io::Result<()> {
            for entry in fs::read_dir(dir)? {
                let entry = entry?;
                let path = format!("{prefix}/{}", entry.file_name().to_string_lossy());
                if entry.file_type()?.is_dir() {
                    add(files, &entry.path(), &path)?
                } else {
                    drop(files.insert(path, fs::read(entry.path())?.into()))
                }
            }
            Ok(())
        }
        let mut files = BTreeMap::new();
        let read = fs::metadata(dir.join("index.html")).and_then(|_| add(&mut files, dir, ""));
        read.with_context(|| format!("{} is not a build of the playground", dir.display()))?;
        Ok(Page(files))
    }

    pub fn file<B>(&self, request: &Request<B>) -> Answer {
        let file = if request.method() == Method::GET {
            self.0.get(&path_of(request)).cloned()
        } else {
            None
        };
        file.ok_or((StatusCode::NOT_FOUND, "there is no such file".into()))
    }
}

/// Answers browsers until the program ends.
pub async fn serve<F: Future<Output = Answer> + Send + 'static>(
    listener: TcpListener,
    answer: impl Fn(Request<Incoming>) -> F + Clone + Send + 'static,
) {
    let permits = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    loop {
        let permit = Arc::clone(&permits).acquire_owned().await;
        let (socket, _) = accept::next(&listener, "a browser").await;
        let answer = answer.clone();
        let service = service_fn(move |request| respond(path_of(&request), answer(request)));
        let connection = http1::Builder::new()
            .timer(TokioTimer::new())
            .serve_connection(TokioIo::new(socket), service);
        // The task holds its permit until the connection ends.
        tokio::spawn(async move { drop((connection.await, permit)) });
    }
}

async fn respond(
    path: String,
    answer: impl Future<Output = Answer>,
) -> Result<Response<Full<Bytes>>, hyper::http::Error> {
    let (status, kind, body) = match answer.await {
        Ok(body) => (StatusCode::OK, content_type(&path), body),
        Err((status, why)) => (status, "text/plain; charset=utf-8", why.into()),
    };
    // An asset has a digest of its content in its name, so browsers may cache it for a year.
    let caching = if status == StatusCode::OK && path.starts_with("/assets/") {
        "max-age=31536000, immutable"
    } else {
        "no-store"
    };

    Response::builder()
        .status(status)
        .header(CONTENT_TYPE, kind)
        .header(CACHE_CONTROL, caching)
        .header(X_CONTENT_TYPE_OPTIONS, "nosniff")
        .body(body.into())
}

fn path_of<B>(request: &Request<B>) -> String {
    match request.uri().path() {
        folder if folder.ends_with('/') => format!("{folder}index.html"),
        file => file.into(),
    }
}

fn content_type(path: &str) -> &'static str {
    match path.rsplit_once('.').map(|(_, ending)| ending) {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript",
        Some("css") => "text/css",
        Some("wasm") => "application/wasm",
        Some("json") => "application/json",
        Some("png") => "image/png",
        Some("svg") => "image/svg+xml",
        _ => "application/octet-stream",
    }
}
