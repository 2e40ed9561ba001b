//! Both ends of the model service: a POST with a [`ScoringRequest`], and an answer, in JSON.

use super::{Answer, ScoringRequest, answer};
use crate::settings::values::ModelUrl;
use crate::system::accept;
use bytes::Bytes;
use flotilla_cache::model::Model;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::{CONTENT_TYPE, HOST};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use serde::de::DeserializeOwned;
use std::error::Error;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

/// The size limit of a request or an answer. 4,096 candidates take a quarter of it.
const MAX_BYTES: usize = 4 << 20;

/// How long to wait for an answer before the connection is replaced. The core gives up far sooner.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

const JSON: &str = "application/json";

type Failure = Box<dyn Error + Send + Sync>;

/// The server's connection to a model service.
pub(super) struct Service {
    url: Uri,
    connection: Option<SendRequest<Full<Bytes>>>,
}

impl Service {
    pub(super) fn new(ModelUrl(url): ModelUrl) -> Service {
        Service {
            url,
            connection: None,
        }
    }

    pub(super) async fn ask(&mut self, request: &ScoringRequest) -> Result<Answer, String> {
        let answer = timeout(REQUEST_TIMEOUT, self.post(request)).await;
        let answer = answer
            .unwrap_or_else(|_| Err(format!("no response within {REQUEST_TIMEOUT:?}").into()));
        answer.map_err(|why| format!("can't use the model service at {}: {why}", self.url))
    }

    /// Sends a request and reads the answer. Keeps the connection only after a whole answer.
    async fn post(&mut self, request: &ScoringRequest) -> Result<Answer, Failure> {
        let host = self.url.host().unwrap_or_default();
        let address = format!("{host}:{}", self.url.port_u16().unwrap_or(80));
        let mut cached = self.connection.take();
        // A service may close the connection after each answer.
        let is_open = match &mut cached {
            Some(cached) => cached.ready().await.is_ok(),
            None => false,
        };
        let mut connection = match cached {
            Some(cached) if is_open => cached,
            closed => {
                drop(closed);
                connect(&address).await?
            }
        };
        let path = self.url.path_and_query().map_or("/", |path| path.as_str());
        let post = Request::post(path)
            .header(HOST, address)
            .header(CONTENT_TYPE, JSON);
        let post = post.body(serde_json::to_vec(request)?.into())?;

        let response = connection.send_request(post).await?;
        if !response.status().is_success() {
            return Err(format!("it responded with {}", response.status()).into());
        }
        let answer = read(response.into_body()).await?;
        self.connection = Some(connection);
        Ok(answer)
    }
}

async fn connect(address: &str) -> Result<SendRequest<Full<Bytes>>, Failure> {
    let socket = TcpStream::connect(address).await?;
    socket.set_nodelay(true)?;
    let (sender, connection) = handshake(TokioIo::new(socket)).await?;
    tokio::spawn(connection);
    Ok(sender)
}

async fn read<T: DeserializeOwned>(body: Incoming) -> Result<T, Failure> {
    let bytes = Limited::new(body, MAX_BYTES).collect().await?.to_bytes();
    Ok(serde_json::from_slice(&bytes).map_err(|error| format!("invalid JSON: {error}"))?)
}

/// Answers the requests of all servers with one model, for ever.
pub async fn serve(listener: TcpListener) {
    let model = Arc::new(Mutex::new(Model::new()));
    loop {
        let (socket, _) = accept::next(&listener, "a server").await;
        // A failure is ignored, because it only makes answers slower.
        let _ = socket.set_nodelay(true);
        let model = Arc::clone(&model);
        let service = service_fn(move |request| respond(Arc::clone(&model), request));
        tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(socket), service));
    }
}

async fn respond(
    model: Arc<Mutex<Model>>,
    incoming: Request<Incoming>,
) -> Result<Response<Full<Bytes>>, Failure> {
    let request = match *incoming.method() {
        Method::POST => read(incoming.into_body()).await,
        _ => Err("the method is not POST".into()),
    };
    let (status, body) = match request {
        Ok(request) => {
            let mut model = model.lock().map_err(|error| error.to_string())?;
            (
                StatusCode::OK,
                serde_json::to_value(answer(&mut model, &request))?,
            )
        }
        Err(why) => {
            let error = format!("{why}. Send a POST with \"samples\" and \"candidates\" in JSON");
            (
                StatusCode::BAD_REQUEST,
                serde_json::json!({ "error": error }),
            )
        }
    };
    Ok(Response::builder()
        .status(status)
        .header(CONTENT_TYPE, JSON)
        .body(body.to_string().into())?)
}
