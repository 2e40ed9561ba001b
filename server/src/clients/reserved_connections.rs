//! A few short connections beyond `maxclients`, so that `flotilla status` reaches a full server.

use super::connected_client::{no_password, wrong_password};
use super::connection::close_with;
use super::registry::Registry;
use super::resp::Parser;
use crate::inbox::Event;
use crate::security::tls::{self, Caller, Reader, Tls, Writer};
use bytes::{Bytes, BytesMut};
use flotilla_redis::{Error, Value, Version};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::oneshot;
use tokio::time::timeout;

/// The time limit for each stage: the handshake, all commands together, and the refusal.
const STAGE_TIMEOUT: Duration = Duration::from_secs(1);
/// Enough for the passwords that `flotilla status` tries, and its command.
const MAX_COMMANDS: usize = 5;
const MAX_INPUT_BYTES: u64 = 64 << 10;

pub async fn serve(socket: TcpStream, tls: Option<&Tls>, registry: &Registry) -> io::Result<()> {
    let accepted = tls::accept(tls::plain(socket), tls, Caller::Client);
    let mut socket = timeout(STAGE_TIMEOUT, accepted).await??;
    let _ = timeout(STAGE_TIMEOUT, answer(&mut socket, registry)).await;
    let refusal = Error::new("max number of clients reached");
    timeout(STAGE_TIMEOUT, close_with(socket, b"", refusal)).await?
}

/// Answers AUTH and FLOTILLA STATUS, and returns at any other command.
async fn answer((from, to): &mut (Reader, Writer), registry: &Registry) -> Option<()> {
    let mut parser = Parser::default();
    let mut input = BytesMut::new();
    let mut from = from.take(MAX_INPUT_BYTES);
    // Any password may ask for the status, so all that matters is whether `right` is `Some`.
    let mut right = registry.passwords.first_right();
    let is = |word: &Bytes, name: &str| word.eq_ignore_ascii_case(name.as_bytes());

    for _ in 0..MAX_COMMANDS {
        let words = loop {
            if let Some(words) = parser.next(&mut input).ok()? {
                break words;
            }
            from.read_buf(&mut input)
                .await
                .ok()
                .filter(|len| *len > 0)?;
        };
        let reply = match &words[..] {
            [name, password] if is(name, "AUTH") && registry.passwords.are_set() => {
                right = registry.passwords.right_of(password);
                right.map_or_else(|| wrong_password().into(), |_| Value::OK)
            }
            [name, verb] if is(name, "FLOTILLA") && is(verb, "STATUS") => match right {
                None => no_password().into(),
                Some(_) => {
                    let (answer, status) = oneshot::channel();
                    registry.inbox.send(Event::Status(answer));
                    status.await.ok()?
                }
            },
            _ => break,
        };
        to.write_all(&reply.encoded(Version::Resp2)).await.ok()?;
        to.flush().await.ok()?;
    }
    Some(())
}
