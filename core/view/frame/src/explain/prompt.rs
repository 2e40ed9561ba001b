//! Captions for a client's command prompt, as the client sees it. The simulator's events show the
//! server's requests instead, such as EXISTS for a BLPOP.

use super::cache::reply_text;
use super::{CAPTION_WORDS, end, truncate_words};
use flotilla_replica::ClientId;

pub fn sends(client: ClientId, input: &str) -> String {
    truncate_words(format!("{client} sends: {input}"), CAPTION_WORDS)
}

pub fn waits(client: ClientId) -> String {
    format!("{client} finds no element, and waits for one.")
}

pub fn reply(client: ClientId, encoded: &[u8]) -> String {
    gets(client, "its answer", encoded)
}

pub fn message(client: ClientId, encoded: &[u8]) -> String {
    gets(client, "a message", encoded)
}

fn gets(client: ClientId, what: &str, encoded: &[u8]) -> String {
    let text = format!("{client} gets {what}: {}", reply_text(encoded));
    end(truncate_words(text, CAPTION_WORDS))
}
