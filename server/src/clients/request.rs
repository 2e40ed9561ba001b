//! What a connection asks the cluster for a command.

use super::level_one::requests::{self, Translated};
use super::level_one::{Ask, Then};
use bytes::Bytes;
use flotilla_cache::{Answer, Description, EntryId, Found, Operation, Query, Seen};
use flotilla_client::CallError;
use flotilla_redis::{Command, Error, Version};
use std::sync::Arc;
use std::time::Instant;

/// A command with its row of the table.
pub type Words = (&'static Command, Arc<[Bytes]>);

#[derive(Debug)]
pub struct Request {
    pub operation: Operation,
    /// Otherwise it goes through the log only if writes of its connection are before and behind it.
    pub writes: bool,
    pub purpose: Purpose,
    /// What is asked in its place at level 1.
    translation: Option<Box<(Operation, Then)>>,
}

/// What becomes of the answer.
#[derive(Debug)]
pub enum Purpose {
    /// It is the reply.
    Reply,
    Watch,
    /// For each command of the transaction, its words if the connection runs it itself.
    Exec(Vec<Option<Words>>),
    /// The settings that match one of these patterns.
    Settings(Vec<Bytes>),
    Wait(Wait),
}

/// WAIT or WAITAOF.
#[derive(Clone, Copy, Debug)]
pub struct Wait {
    /// Besides one server, which stands for Redis's primary.
    pub replicas: i64,
    pub until: Option<Instant>,
    pub names_local: bool,
}

impl Request {
    pub fn write(operation: Operation, purpose: Purpose) -> Request {
        Request {
            operation,
            writes: true,
            purpose,
            translation: None,
        }
    }

    pub fn read(operation: Operation, purpose: Purpose) -> Request {
        Request {
            writes: false,
            ..Request::write(operation, purpose)
        }
    }

    /// Whether the next commands of the connection depend on its answer.
    pub fn pauses(&self) -> bool {
        match &self.purpose {
            Purpose::Reply | Purpose::Settings(_) => false,
            Purpose::Watch | Purpose::Wait(_) => true,
            Purpose::Exec(commands) => commands.iter().any(Option::is_some),
        }
    }

    /// As it goes into the log.
    pub fn asked(&self) -> &Operation {
        self.translation
            .as_ref()
            .map_or(&self.operation, |translation| &translation.0)
    }

    /// As it is asked outside the log. `None` if it writes.
    pub fn query(&self) -> Option<Query> {
        match self.asked() {
            _ if self.writes => None,
            Operation::Redis(command) => Some(Query::Redis(vec![command.clone()])),
            Operation::Read(query) => Some(query.clone()),
            _ => None,
        }
    }

    pub fn can_be_translated(&self) -> bool {
        self.translation.is_none() && requests::translated(&self.operation).is_some()
    }

    /// For a cluster at level 1. Returns the answer if the cluster need not be asked.
    pub fn translate(&mut self, version: Version) -> Option<Answer> {
        if self.translation.is_some() {
            return None;
        }
        match requests::translated(&self.operation)? {
            Translated::Reply(reply) => Some(requests::answer(&self.operation, reply, version)),
            Translated::Ask(question) => {
                self.writes = matches!(question.ask, Ask::Write(_));
                self.translation = Some(Box::new((question.ask.into_operation(), question.then)));
                None
            }
        }
    }

    /// The answer to [`Request::operation`], given the one to [`Request::asked`].
    pub fn answer(&self, answer: Answer, version: Version) -> Answer {
        match (self.translation.as_deref(), answer) {
            (None, answer) => answer,
            (Some((_, Then::Watched)), Answer::Found(Found::Described(all))) => {
                let seen = |known: Option<Description>| {
                    known.map_or(Seen::Absent(EntryId(u64::MAX)), |known| {
                        Seen::Version(known.version)
                    })
                };
                Answer::Found(Found::Watched(all.into_iter().map(seen).collect()))
            }
            (Some((_, then)), answer) => {
                requests::answer(&self.operation, then.reply(answer), version)
            }
        }
    }
}

/// The reply if the cluster gave no answer.
pub fn error_of(error: CallError) -> Error {
    match error {
        CallError::Refused(refusal) => refusal.into(),
        // Clients know this code, and some then send the command again.
        CallError::DeadlineExceeded {
            may_have_been_applied: false,
        }
        | CallError::ShutDown => Error(format!("CLUSTERDOWN {error}")),
        CallError::DeadlineExceeded { .. } | CallError::SessionExpired { .. } => {
            Error(format!("UNCERTAIN {error}"))
        }
    }
}

/// `command` counts from 1.
pub fn undone(command: usize, why: &str) -> Error {
    Error(format!(
        "EXECABORT command {command} failed, so Flotilla has undone the whole transaction: {why}"
    ))
}
