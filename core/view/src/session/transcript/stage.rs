//! Shows the last command of a client's prompt in the drawing of the cluster. The typed command
//! tells the reader more than the requests that its server makes for it.

use super::{LineKind, commands, waiting};
use crate::Session;
use flotilla_cache::{Operation, RedisCommand};
use flotilla_frame::cluster::key::Key;
use flotilla_frame::explain::cache::{OK_REPLY, told_reply};
use flotilla_frame::model::{Awaited, StageClient, Tone};
use flotilla_redis::split_line;
use flotilla_sim::Client;

impl Session {
    /// Describes the prompt's open or last command. Returns `None` if there is none, or the client
    /// has sent another request since.
    pub(crate) fn prompt_on_stage(&self, client: &Client) -> Option<StageClient> {
        let step = self.timeline.world().steps();
        let lines = self.log.transcripts.until(client.id(), step);
        let command = waiting(lines, step).or_else(|| commands(lines).next())?;

        let mut is_ok = false;
        // `told` is the text below the command: the latest message or reply, or what the client
        // waits for.
        let (told, tone) = match (&command.ended, &lines.last()?.kind) {
            (_, LineKind::Message(message)) => told_reply(&message.encoded),
            (Some(end), _) if end.step <= step => {
                let last_invoked_at = client.last_answer().map(|answer| answer.invoked_at);
                if client.current().is_some()
                    || last_invoked_at > Some(self.timeline.time_of(end.step))
                {
                    return None;
                }
                let reply = end.reply.as_ref().map(|reply| &reply.output.encoded[..]);
                is_ok = reply == Some(OK_REPLY);
                reply.map_or(("no answer".into(), Tone::Warn), told_reply)
            }
            _ if command.awaited(step) == Awaited::Reply => {
                ("waiting for a reply".into(), Tone::Plain)
            }
            _ => ("waiting for an element".into(), Tone::Plain),
        };

        let mut sent = RedisCommand::new(split_line(command.input.as_bytes())?);
        sent.database = command.state.database;
        Some(StageClient {
            command: sent.to_string(),
            key: Key::all_of(&Operation::Redis(sent)).first().map(Key::name),
            told,
            tone,
            is_ok,
            waits: command.waits(step),
            ..StageClient::default()
        })
    }
}
