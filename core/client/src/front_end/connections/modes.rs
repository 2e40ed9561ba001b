//! CLIENT REPLY and CLIENT NO-TOUCH, which change how the later commands of a connection run.

use super::connection::Connection;
use super::host::ConnectionHost;
use bytes::Bytes;
use flotilla_redis::{Error, Value};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Replies {
    #[default]
    On,
    Off,
    SkipNext,
}

impl Replies {
    /// Tells whether the command that begins gets no reply, and uses up a SKIP.
    pub fn take_skip(&mut self) -> bool {
        let skips = *self != Replies::On;
        if *self == Replies::SkipNext {
            *self = Replies::On;
        }
        skips
    }
}

/// Tells whether the arguments of CLIENT begin with REPLY.
pub(super) fn is_reply_mode(args: &[Bytes]) -> bool {
    args[0].eq_ignore_ascii_case(b"REPLY")
}

pub(super) fn is_mode(args: &[Bytes]) -> bool {
    is_reply_mode(args) || args[0].eq_ignore_ascii_case(b"NO-TOUCH")
}

impl<H: ConnectionHost> Connection<H> {
    pub(super) fn set_mode(&mut self, number: u64, args: &[Bytes]) -> Result<Value, Error> {
        let [_, value] = args else {
            return Err(Error::subcommand("client", &args[0]));
        };
        match (is_reply_mode(args), &value.to_ascii_uppercase()[..]) {
            (true, b"ON") => self.set_replies(number, Replies::On),
            (true, b"SKIP") if self.replies != Replies::Off => {
                self.set_replies(number, Replies::SkipNext);
            }
            (true, b"OFF" | b"SKIP") => self.set_replies(number, Replies::Off),
            (false, switch @ (b"ON" | b"OFF")) => self.no_touch = switch == b"ON",
            _ => return Err(Error::syntax()),
        }
        Ok(Value::OK)
    }

    /// Sets the reply mode, which already applies to the command with this number.
    pub(super) fn set_replies(&mut self, number: u64, replies: Replies) {
        self.replies = replies;
        self.slot(number).is_silent = replies != Replies::On;
    }
}
