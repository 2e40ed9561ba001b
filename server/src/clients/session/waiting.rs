//! The commands of subscribers, and CLIENT UNBLOCK.

use super::{Begun, Session};
use crate::host::{Inquiry, Interest};
use bytes::Bytes;
use flotilla_cache::Scope;
use flotilla_client::{Subscribed, Subscribing};
use flotilla_redis::{Command, Error, Outcome, Run, ServerCommand, Value, integer};

impl Session {
    pub(super) fn subscribe(
        &mut self,
        adds: bool,
        scope: Scope,
        names: &[Bytes],
    ) -> Result<Begun, Error> {
        self.registry.check_count(names.len())?;
        let (subscriber, names) = (
            self.subscriber.get_or_insert_with(crate::random),
            names.into(),
        );
        let wanted = Subscribing { adds, scope, names };
        Ok(Begun::Interest(
            Interest::Subscribe(*subscriber, wanted).into(),
        ))
    }

    pub fn set_subscribed(&mut self, subscribed: Subscribed) {
        (self.subscribed, self.client.details().subscriptions) = (subscribed, subscribed.counts);
    }
}

/// RESP2 can't tell replies from messages, so a subscriber has few commands. `None` for those that run as usual.
pub(super) fn reply_to_subscriber(row: &Command, words: &[Bytes]) -> Option<Outcome> {
    use ServerCommand::{Quit, Reset, Subscribe, Unsubscribe};
    match (row.run, row.name, &words[1..]) {
        (Run::Server(Quit | Reset | Subscribe(_) | Unsubscribe(_)), ..)
        | (_, "ping", [_, _, ..]) => None,
        (_, "ping", text) => {
            let words = ["pong".into(), text.first().cloned().unwrap_or_default()];
            Some(Ok(words.into_iter().map(Value::Bulk).collect()))
        }
        (_, name, _) => Some(Err(Error::new(format_args!(
            "Can't execute '{name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
        )))),
    }
}

/// For the arguments of CLIENT.
pub(super) fn is_unblock(args: &[Bytes]) -> bool {
    args[0].eq_ignore_ascii_case(b"UNBLOCK")
}

pub(super) fn unblock(args: &[Bytes]) -> Result<Inquiry, Error> {
    let reply = match args {
        [_] => None,
        [_, how] if how.eq_ignore_ascii_case(b"TIMEOUT") => None,
        [_, how] if how.eq_ignore_ascii_case(b"ERROR") => Some(Value::Error(
            "UNBLOCKED client unblocked via CLIENT UNBLOCK".into(),
        )),
        _ => return Err(Error::subcommand("client", b"UNBLOCK")),
    };
    Ok(Inquiry::Unblock(integer(&args[0])?, reply))
}
