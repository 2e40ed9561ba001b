//! Adds the commands of clients and their replies to the flight recording, without credentials.

use crate::clients::registry::Client;
use crate::security::passwords::public_words;
use bytes::Bytes;
use flotilla_client::{ConnectionId, Sent};
use flotilla_replica::recording::{Note, encode};
use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};

/// The limits beyond which a recorded command or reply is cut.
const MAX_WORDS: usize = 256;
const MAX_WORD_BYTES: usize = 1 << 10;
const MAX_REPLY_BYTES: usize = 4 << 10;

#[derive(Default)]
pub struct ClientNotes {
    connections: BTreeMap<ConnectionId, NotedConnection>,
    /// Counts the calls of `begin_again`.
    beginning: u64,
    /// The encoded notes that are not in a frame yet.
    pub(super) notes: Vec<u8>,
}

#[derive(Default)]
struct NotedConnection {
    /// The value of `ClientNotes::beginning` when a note last described this connection.
    described: Option<u64>,
    /// For each command without a reply, whether it is private: it or its reply may have a
    /// password.
    unanswered: VecDeque<bool>,
    /// Whether a private command has come since the latest MULTI. The reply to EXEC includes those
    /// of its commands.
    had_private: bool,
    /// The first pieces of the next reply or message.
    pieces: Vec<u8>,
}

fn truncated(words: &[Bytes], max_words: usize) -> Cow<'_, [Bytes]> {
    if words.len() <= max_words && words.iter().all(|word| word.len() <= MAX_WORD_BYTES) {
        return words.into();
    }
    let kept = words
        .iter()
        .take(max_words)
        .map(|word| word.slice(..word.len().min(MAX_WORD_BYTES)));
    kept.chain((words.len() > max_words).then(|| "…".into()))
        .collect()
}

/// Redacts the reply to a private command. An error may quote the command, so only its code stays.
fn redacted(reply: &[u8]) -> Bytes {
    match reply {
        b"+OK\r\n" | b"+QUEUED\r\n" => Bytes::copy_from_slice(reply),
        [b'-', rest @ ..] => {
            let code = rest
                .iter()
                .take_while(|byte| byte.is_ascii_uppercase())
                .count();
            [&reply[..=code], b"\r\n"].concat().into()
        }
        _ => flotilla_replica::recording::NOT_RECORDED.into(),
    }
}

impl NotedConnection {
    fn describe(&mut self, client: &Client, beginning: u64, notes: &mut Vec<u8>) {
        if self.described != Some(beginning) {
            self.described = Some(beginning);
            let details = client.details();
            let note = Note::Connection {
                connection: client.id.0 as u64,
                address: client.address.to_string(),
                name: details.name.clone(),
                database: details.state.database,
                unanswered: self.unanswered.len() as u64,
            };
            encode(&note, notes);
        }
    }

    fn add_piece(&mut self, piece: &[u8]) {
        let room = MAX_REPLY_BYTES - self.pieces.len();
        self.pieces
            .extend_from_slice(&piece[..piece.len().min(room)]);
    }
}

impl ClientNotes {
    pub fn on_commands(&mut self, client: &Client, commands: &[Vec<Bytes>]) {
        let own = self.connections.entry(client.id).or_default();
        own.describe(client, self.beginning, &mut self.notes);
        for words in commands {
            let public = public_words(words);
            let is = |name: &[u8]| words[0].eq_ignore_ascii_case(name);
            own.had_private = public.is_some() || (own.had_private && !is(b"multi"));
            own.unanswered
                .push_back(public.is_some() || (own.had_private && is(b"exec")));
            let connection = client.id.0 as u64;
            let words = truncated(words, public.unwrap_or(MAX_WORDS));
            encode(&Note::Sent { connection, words }, &mut self.notes);
        }
    }

    pub fn on_output(&mut self, client: &Client, output: &[Sent]) {
        let Some(connection) = self.connections.get_mut(&client.id) else {
            return;
        };

        for sent in output {
            match (sent, connection.unanswered.front().copied()) {
                (Sent::Piece(piece), _) => connection.add_piece(piece),
                (Sent::Reply(last), Some(is_private)) => {
                    // A private command may have renamed the connection, so describe it again.
                    if is_private {
                        connection.described = None;
                    }
                    connection.describe(client, self.beginning, &mut self.notes);
                    connection.unanswered.pop_front();

                    let mut reply = Cow::Borrowed(last);
                    if !connection.pieces.is_empty() || last.len() > MAX_REPLY_BYTES {
                        connection.add_piece(last);
                        reply = Cow::Owned(std::mem::take(&mut connection.pieces).into());
                    }
                    if is_private {
                        reply = Cow::Owned(redacted(&reply));
                    }

                    encode(
                        &Note::Reply {
                            connection: client.id.0 as u64,
                            reply,
                        },
                        &mut self.notes,
                    );
                }
                _ => connection.pieces.clear(),
            }
        }
    }

    pub fn on_closed(&mut self, id: ConnectionId) {
        if self.connections.remove(&id).is_some() {
            encode(
                &Note::Closed {
                    connection: id.0 as u64,
                },
                &mut self.notes,
            );
        }
    }

    /// Clears the notes after they were written.
    pub(super) fn clear(&mut self) {
        self.notes.clear();
        self.notes.shrink_to(super::MIN_PART as usize);
    }

    /// Has every connection described again, because a reader may lack all notes so far.
    pub(super) fn begin_again(&mut self) {
        self.beginning += 1;
    }
}
