//! Keeps a connection to another server, and says why there is none.

use super::{
    DIAL_TIMEOUT, ECHO_INTERVAL, FIRST_RELEASED, Frame, Hello, Link, READABLE, Reader,
    SILENCE_CONNECTED, TOO_OLD, Traffic, greeting, is_refusal, start_writer,
};
use crate::cluster::network::{Network, NoConnection};
use crate::host::{Event, Inbox};
use flotilla_types::NodeId;
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tracing::warn;

const RECONNECT_PAUSE: Duration = Duration::from_millis(50);
/// After the other server has refused the connection. Its address or its certificate may be about to change.
const REFUSED_PAUSE: Duration = Duration::from_millis(500);
/// A server that is gone for good costs one lookup in this time.
const LONGEST_PAUSE: Duration = Duration::from_millis(250);
/// Servers don't start at the same moment, so a shorter absence is not reported.
const SHORT_ABSENCE: Duration = Duration::from_secs(1);
/// Reasons can alternate. One of the latest so many is not logged again.
const REMEMBERED_REASONS: usize = 4;

enum Failure {
    /// Settings or certificates are wrong.
    Refused(String),
    Unreachable(String),
    /// The next attempt shows whether anything is wrong.
    Interrupted,
}

/// Connects to another server again and again.
pub(crate) async fn connect(hello: Hello, network: Arc<Network>, inbox: Inbox) {
    let Hello { to, traffic, .. } = hello;
    let reports = traffic == Traffic::Messages;
    let (mut logged, mut failures, mut since) = (Vec::new(), 0_u64, Instant::now());
    loop {
        let opened = match open(hello, &network, *READABLE.end()).await {
            Err(Failure::Refused(why)) if why.contains(TOO_OLD) => {
                open(hello, &network, FIRST_RELEASED).await
            }
            opened => opened,
        };
        failures += 1;
        let failure = match opened {
            Ok((link, mut reader)) => {
                reader.watcher = Some((Arc::clone(&network), to));
                if reports {
                    network.set_failure(to, None);
                }
                if !inbox.send(Event::Connected { to, traffic, link }) {
                    return;
                }
                let refused = take_responses(to, reader, &inbox).await.err();
                if !inbox.send(Event::Disconnected { to, traffic }) {
                    return;
                }
                if refused.is_none() {
                    logged.clear();
                }
                (failures, since) = (0, Instant::now());
                refused.map_or(Failure::Interrupted, Failure::Refused)
            }
            Err(failure) => failure,
        };
        let what = match &failure {
            Failure::Refused(why) => Some(format!("refused the connection: {why}")),
            Failure::Unreachable(why) if since.elapsed() >= SHORT_ABSENCE => {
                Some(format!("can't be reached: {why}"))
            }
            Failure::Unreachable(_) | Failure::Interrupted => None,
        };
        if let Some(what) = what.filter(|_| reports) {
            let text = format!("{to} at {} {what}", network.address(to));
            if !logged.contains(&text) {
                warn!("{text}");
                logged.insert(0, text.clone());
                logged.truncate(REMEMBERED_REASONS);
            }
            let is_refusal = matches!(failure, Failure::Refused(_));
            network.set_failure(
                to,
                Some(NoConnection {
                    why: text,
                    is_refusal,
                }),
            );
        }
        let pause = match failure {
            Failure::Refused(_) => REFUSED_PAUSE,
            _ if failures < 100 => RECONNECT_PAUSE,
            _ => LONGEST_PAUSE,
        };
        sleep(pause).await;
    }
}

/// Greets the other server.
async fn open(hello: Hello, network: &Network, version: u8) -> Result<(Link, Reader), Failure> {
    let patience = ECHO_INTERVAL * SILENCE_CONNECTED;
    let silent = |_| Failure::Unreachable("it does not answer".into());
    let dialed = timeout(DIAL_TIMEOUT, network.dial(hello.to)).await;
    let (socket, writer, address) =
        dialed
            .map_err(silent)?
            .map_err(|error| match error.kind() {
                ErrorKind::InvalidData => Failure::Refused(format!("TLS failed: {error}")),
                ErrorKind::Interrupted => Failure::Interrupted,
                _ => Failure::Unreachable(error.to_string()),
            })?;
    let mut reader = Reader::new(socket);
    let mut link = start_writer(writer, (version, version > FIRST_RELEASED), &mut reader);
    link.buffer = greeting(hello, version);
    if version == FIRST_RELEASED {
        link.flush();
        return Ok((link, reader));
    }
    link.send(&Frame::Echo);
    link.flush();
    reader.silence = Some(SILENCE_CONNECTED);
    let failure = match timeout(patience, reader.next()).await.map_err(silent)? {
        Ok(Some(Frame::Echo)) => return Ok((link, reader)),
        Ok(Some(Frame::Refused(why))) => Failure::Refused(why),
        Ok(Some(_)) => Failure::Refused("it sent a frame of the wrong kind".into()),
        Ok(None) => Failure::Unreachable("it closes the connection".into()),
        Err(error) if is_refusal(&error) => Failure::Refused(error.to_string()),
        Err(error) => Failure::Unreachable(error.to_string()),
    };
    // A server that is too old gets another greeting, at the same address.
    if !matches!(&failure, Failure::Refused(why) if why.contains(TOO_OLD)) {
        network.on_refused(hello.to, address);
    }
    Err(failure)
}

/// Fails if this or the other server has wrong settings, and not if the connection was lost.
async fn take_responses(to: NodeId, mut reader: Reader, inbox: &Inbox) -> Result<(), String> {
    loop {
        match reader.next().await {
            Ok(Some(Frame::Response(response))) => {
                inbox.send(Event::Response { from: to, response });
            }
            Ok(Some(Frame::Echo)) => {}
            Ok(Some(Frame::Refused(why))) => return Err(why),
            Ok(Some(Frame::Hello(_) | Frame::Message(_) | Frame::Request(_) | Frame::Note(_))) => {
                return Err("it sent a frame of the wrong kind".into());
            }
            Err(error) if is_refusal(&error) => return Err(error.to_string()),
            Ok(None) | Err(_) => return Ok(()),
        }
    }
}
