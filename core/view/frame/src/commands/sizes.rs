//! Finds the sizes of commands. A recording has only the beginning of a long command, but its log
//! entry has all of it.

use super::{Command, Commands};
use bytes::Bytes;
use flotilla_cache::Operation;
use flotilla_replica::recording::words_digest;

/// The length in bytes above which a recording may have truncated a word.
const LONG_WORD: usize = 1 << 10;

pub(super) fn of_words(words: &[Bytes]) -> u64 {
    words.iter().map(|word| word.len() as u64).sum()
}

pub(super) fn of_operation(operation: &Operation) -> u64 {
    match operation {
        Operation::Batch(all) | Operation::Series(all) => all.iter().map(of_operation).sum(),
        Operation::Redis(command) => of_words(&command.words),
        Operation::Put { key, value, .. }
        | Operation::PutWhen { key, value, .. }
        | Operation::CompareAndSwap { key, value, .. }
        | Operation::Append { key, value } => (key.len() + value.len()) as u64,
        _ => 0,
    }
}

impl Command {
    /// Returns the size of the command or of its reply, whichever is larger.
    pub fn largest_size(&self) -> u64 {
        self.size.max(self.reply_size())
    }

    /// Returns the original length of a reply that is one bulk string, and 0 for other replies.
    pub fn reply_size(&self) -> u64 {
        let head = self
            .reply
            .as_ref()
            .and_then(|reply| reply.strip_prefix(b"$"));
        let digits = head.and_then(|head| head.split(|byte| *byte == b'\r').next());
        let size = digits.and_then(flotilla_redis::number);
        size.and_then(|size| u64::try_from(size).ok()).unwrap_or(0)
    }
}

impl Commands {
    /// Sets the sizes of a command and of its queued commands from the operation in its entry.
    pub(super) fn take_sizes(&mut self, id: usize, operation: &Operation) {
        self.all[id].size = of_operation(operation);
        let parts = match operation {
            Operation::Batch(all) => &all[..],
            one => core::slice::from_ref(one),
        };
        let mut command_ids = self.all[id].queued.clone().into_iter().chain([id]);
        for part in parts {
            if let Operation::Redis(command) = part
                && command.words.iter().any(|word| word.len() > LONG_WORD)
                && let digest = words_digest(&mut command.words.iter())
                && let Some(id) = command_ids.find(|id| self.all[*id].digest == digest)
            {
                let words = command.words.iter().take(self.all[id].words.len());
                self.all[id].lengths = words.map(Bytes::len).collect();
            }
        }
    }
}
