//! Two servers prove to each other that they know a common password, without sending it.
//!
//! ```text
//! dialer                                 acceptor
//!   |-- Hello, Challenge(nonce) ----------->|
//!   |<------------------- Challenge(nonce) -|
//!   |-- Proof(a tag for each password) ---->|
//!   |<---- Proof(the common password's tag) |
//! ```
//!
//! A tag is an HMAC-SHA256 of the greeting, both nonces and the sender's side, so it is valid for
//! one connection and one direction only. The dialer goes first, so a stranger that connects gets
//! nothing to test guesses against.

use super::{Frame, Hello, Reader, send_now};
use crate::security::passwords::Passwords;
use crate::security::tls::Writer;
use ring::hmac::{self, HMAC_SHA256, Key};
use ring::rand::{self, SystemRandom};
use serde::Serialize;
use std::io;

/// The version of the protocol that begins with this exchange. It is otherwise version 4.
pub(crate) const PROVEN: u8 = 5;

/// All that an unproven dialer is told.
pub(super) const REFUSAL: &str = "authentication failed: all servers need the same \
    highest-ranking password, and release 0.11.0 or later";

/// The most passwords that one proof offers. It limits the guesses for each connection.
const MAX_TAGS: usize = 16;

pub type Nonce = [u8; 32];
pub type Tag = Vec<u8>;

#[derive(Clone, Copy, Serialize)]
enum Side {
    Dialer,
    Acceptor,
}

/// What the tags of one connection cover.
#[derive(Serialize)]
struct Transcript {
    hello: Hello,
    of_dialer: Nonce,
    of_acceptor: Nonce,
}

impl Transcript {
    fn bytes(&self, sender: Side) -> Vec<u8> {
        postcard::to_vec(&("flotilla peer proof", sender, self)).expect("it can be encoded")
    }

    fn tag(&self, key: &Key, sender: Side) -> Tag {
        hmac::sign(key, &self.bytes(sender)).as_ref().into()
    }

    /// Returns the key with which `sender` has made one of the tags.
    fn key_of<'k>(&self, tags: &[Tag], keys: &'k [Key], sender: Side) -> Option<&'k Key> {
        let bytes = self.bytes(sender);
        keys.iter().find(|key| {
            let mut offered = tags.iter().take(MAX_TAGS);
            offered.any(|tag| hmac::verify(key, &bytes, tag).is_ok())
        })
    }
}

fn keys(passwords: &Passwords) -> Vec<Key> {
    let digests = passwords.highest_ranking();
    Vec::from_iter(digests.iter().map(|digest| Key::new(HMAC_SHA256, digest)))
}

fn nonce() -> io::Result<Nonce> {
    let drawn = rand::generate(&SystemRandom::new());
    let drawn = drawn.map_err(|_| io::Error::other("the system has no random numbers"))?;
    Ok(drawn.expose())
}

/// Returns the error for a frame that the dialer did not expect.
fn unexpected(frame: Option<Frame>) -> io::Error {
    match frame {
        Some(Frame::Refused(why)) => io::Error::other(why),
        Some(_) => io::Error::other(REFUSAL),
        None => io::Error::new(io::ErrorKind::UnexpectedEof, "it closed the connection"),
    }
}

/// Runs the dialer's side, after its greeting.
pub(super) async fn as_dialer(
    hello: Hello,
    passwords: &Passwords,
    reader: &mut Reader,
    writer: &mut Writer,
) -> io::Result<()> {
    let of_dialer = nonce()?;
    send_now(writer, PROVEN, &Frame::Challenge(of_dialer)).await?;
    let of_acceptor = match reader.first_answer().await? {
        Some(Frame::Challenge(nonce)) => nonce,
        other => return Err(unexpected(other)),
    };
    let transcript = Transcript {
        hello,
        of_dialer,
        of_acceptor,
    };

    let keys = keys(passwords);
    let tags = keys.iter().map(|key| transcript.tag(key, Side::Dialer));
    send_now(writer, PROVEN, &Frame::Proof(tags.take(MAX_TAGS).collect())).await?;

    match reader.next().await? {
        Some(Frame::Proof(tags)) if transcript.key_of(&tags, &keys, Side::Acceptor).is_some() => {
            Ok(())
        }
        other => Err(unexpected(other)),
    }
}

/// Runs the acceptor's side, after the dialer's greeting. Returns whether the dialer knows a
/// password.
pub(super) async fn as_acceptor(
    hello: Hello,
    passwords: &Passwords,
    reader: &mut Reader,
    writer: &mut Writer,
) -> io::Result<bool> {
    let closed = io::ErrorKind::UnexpectedEof;
    let Frame::Challenge(of_dialer) = reader.next().await?.ok_or(closed)? else {
        return Ok(false);
    };
    let transcript = Transcript {
        hello,
        of_dialer,
        of_acceptor: nonce()?,
    };
    send_now(writer, PROVEN, &Frame::Challenge(transcript.of_acceptor)).await?;

    let Frame::Proof(tags) = reader.next().await?.ok_or(closed)? else {
        return Ok(false);
    };
    let keys = keys(passwords);
    let Some(key) = transcript.key_of(&tags, &keys, Side::Dialer) else {
        return Ok(false);
    };
    let proof = Frame::Proof(vec![transcript.tag(key, Side::Acceptor)]);
    send_now(writer, PROVEN, &proof).await.map(|()| true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::peer::Traffic;
    use flotilla_types::{ClusterId, NodeId};

    #[test]
    fn a_tag_is_valid_for_one_password_connection_and_direction() {
        let original = || Transcript {
            hello: Hello {
                cluster: ClusterId(1),
                from: NodeId(1),
                to: NodeId(2),
                traffic: Traffic::Messages,
            },
            of_dialer: [1; 32],
            of_acceptor: [2; 32],
        };
        let keys = ["old", "new"].map(|password| Key::new(HMAC_SHA256, password.as_bytes()));
        let tags = [original().tag(&keys[1], Side::Dialer)];

        assert!(original().key_of(&tags, &keys, Side::Dialer).is_some());
        assert!(original().key_of(&tags, &keys[..1], Side::Dialer).is_none());
        assert!(original().key_of(&tags, &keys, Side::Acceptor).is_none());
        let changes: [fn(&mut Transcript); 4] = [
            |other| other.hello.from = NodeId(3),
            |other| other.hello.to = NodeId(3),
            |other| other.of_dialer[0] = 0,
            |other| other.of_acceptor[0] = 0,
        ];
        for change in changes {
            let mut other = original();
            change(&mut other);
            assert!(other.key_of(&tags, &keys, Side::Dialer).is_none());
        }
    }
}
