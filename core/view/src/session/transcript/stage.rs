//! Shows the last command of a client's prompt in the drawing of the cluster. The typed command
//! tells the reader more than the requests that its server makes for it.

use super::{LineKind, changed_at, commands, waiting};
use crate::Session;
use flotilla_cache::{Operation, RedisCommand};
use flotilla_frame::cluster::key::Key;
use flotilla_frame::explain::cache::{OK_REPLY, told_reply};
use flotilla_frame::model::{Awaited, ClientKind, StageClient, Tone};
use flotilla_frame::observer::caption_context::PROMPT;
use flotilla_redis::split_line;
use flotilla_sim::Client;

impl Session {
    /// Describes the prompt's open or last command. Returns `None` if there is none, or the client
    /// has sent another request since.
    pub(crate) fn prompt_on_stage(&self, client: &Client) -> Option<StageClient> {
        let world = self.timeline.world();
        let step = world.steps();
        let lines = self.log.transcripts.until(client.id(), step);
        let redis = StageClient {
            kind: Some(ClientKind::Redis),
            ..StageClient::default()
        };
        if let Some(held) = world.held_lines(client.id(), PROMPT) {
            return Some(StageClient {
                command: held.last().copied().unwrap_or_default().into(),
                told: "looking for its server".into(),
                waits: true,
                ..redis
            });
        }

        // Any other request is shown until the prompt's lines change again.
        let changed_at = self.timeline.time_of(changed_at(lines, step));
        let runs_application = world.runs_application(client.id());
        if lines.is_empty()
            || client.requested_at() > Some(changed_at)
            || runs_application && waiting(lines, step).is_none()
        {
            return None;
        }
        let Some(command) = waiting(lines, step).or_else(|| commands(lines).next()) else {
            return Some(redis);
        };

        let mut is_ok = false;
        // `told` is the text below the command: the latest message or reply, or what the client
        // waits for.
        let (told, tone) = match (&command.ended, &lines.last()?.kind) {
            (_, LineKind::Message(message)) => told_reply(&message.encoded),
            (_, LineKind::Closed { lost: Some(_), .. }) if command.is_listening(step) => {
                ("connection lost".into(), Tone::Warn)
            }
            (_, LineKind::Command(_)) if command.is_listening(step) => {
                ("listening".into(), Tone::Plain)
            }
            (Some(end), _) if end.step <= step => {
                let reply = end.reply.as_ref().map(|reply| &reply.output.encoded[..]);
                is_ok = reply == Some(OK_REPLY);
                reply.map_or(("connection lost".into(), Tone::Warn), told_reply)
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
            ..redis
        })
    }
}
