//! A password gives a connection its rights.

use bytes::Bytes;
use flotilla_redis::{Command, Run, ServerCommand};
use ring::digest::{SHA256, digest};
use std::fmt;

/// Each includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Right {
    Read,
    Write,
    Operate,
}

impl Right {
    /// The settings of the passwords.
    pub(crate) const ALL: [(Right, &str); 3] = [
        (Right::Read, "password_read"),
        (Right::Write, "password_write"),
        (Right::Operate, "password"),
    ];

    /// `None` if a stranger may send it.
    pub(crate) fn needed(row: &Command, words: &[Bytes]) -> Option<Right> {
        use ServerCommand as Own;
        let is = |subcommand: &str| words[1].eq_ignore_ascii_case(subcommand.as_bytes());
        Some(match row.run {
            Run::Server(Own::Auth | Own::Hello | Own::Quit | Own::Reset) => return None,
            Run::Server(Own::Config) if is("GET") => Right::Read,
            Run::Server(Own::Client) if !is("LIST") && !is("KILL") && !is("UNBLOCK") => Right::Read,
            Run::Server(Own::Flotilla) if is("STATUS") => Right::Read,
            Run::Server(
                Own::Client | Own::Config | Own::Flotilla | Own::Monitor | Own::Slowlog,
            ) => Right::Operate,
            Run::Server(
                Own::Discard
                | Own::Exec
                | Own::Info
                | Own::Multi
                | Own::Select
                | Own::Subscribe(_)
                | Own::Unsubscribe(_)
                | Own::Unwatch
                | Own::Wait
                | Own::WaitAof
                | Own::Watch,
            )
            | Run::Alone(_)
            | Run::Read(_) => Right::Read,
            Run::Script(_) if row.name.ends_with("_ro") => Right::Read,
            _ => Right::Write,
        })
    }

    pub(crate) fn verb(self) -> &'static str {
        match self {
            Right::Read => "read",
            Right::Write => "write",
            Right::Operate => "operate",
        }
    }
}

/// Only their digests, so that the time of a comparison says nothing about a password.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Passwords(Vec<(Right, Vec<u8>)>);

impl Passwords {
    pub(crate) fn add(&mut self, right: Right, password: &str) {
        self.0
            .push((right, digest(&SHA256, password.as_bytes()).as_ref().into()));
    }

    pub(crate) fn are_set(&self) -> bool {
        !self.0.is_empty()
    }

    /// Of a new connection.
    pub(crate) fn first_right(&self) -> Option<Right> {
        (!self.are_set()).then_some(Right::Operate)
    }

    pub(crate) fn right_of(&self, password: &[u8]) -> Option<Right> {
        let given = digest(&SHA256, password);
        self.0
            .iter()
            .filter(|(_, known)| known == given.as_ref())
            .map(|(right, _)| *right)
            .max()
    }
}

impl fmt::Debug for Passwords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list()
            .entries(self.0.iter().map(|(right, _)| right))
            .finish()
    }
}
