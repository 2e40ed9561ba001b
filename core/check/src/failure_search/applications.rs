//! Judges the applications of a run by what their clients have sent and seen, and by nothing else. It shares no code
//! with the commands: it even reads the replies itself.
//!
//! `history.rs` turns the traffic into operations. Each other file is one check, which knows its keys by their names.

mod history;
mod jobs;
mod lists;
mod locks;
mod messages;
mod progress;
mod scans;
#[cfg(test)]
mod tests;
mod transfers;

use flotilla_sim::{ConnectionEvent, RunMode};
use flotilla_types::{Duration, Instant};
use history::{History, News, Topic};

/// While nothing fails, all that can happen does so within this time.
const SOON: Duration = Duration::millis(600);

/// What a check has seen that must not be.
type Judged = Result<(), String>;

#[derive(Clone, Debug, Default)]
pub(super) struct Applications {
    /// Nothing fails.
    is_calm: bool,
    history: History,
    lists: lists::Lists,
    jobs: jobs::Jobs,
    messages: messages::Messages,
    scans: scans::Scans,
    next_look: Instant,
}

fn named(name: &'static str, judged: Judged) -> Result<(), (&'static str, String)> {
    judged.map_err(|seen| (name, seen))
}

impl Applications {
    /// `None` for a mode without applications.
    pub(super) fn of(mode: Option<RunMode>) -> Option<Applications> {
        mode.filter(|mode| mode.is_shipped())
            .map(|mode| Applications {
                is_calm: mode == RunMode::ShippedCalm,
                ..Applications::default()
            })
    }

    /// The error has the name of the check that fails, and what it saw.
    pub(super) fn observe(
        &mut self,
        now: Instant,
        events: &[ConnectionEvent],
    ) -> Result<(), (&'static str, String)> {
        for event in events {
            for news in self.history.add(now, event) {
                self.judge(&news)?;
            }
        }
        if self.is_calm && self.next_look <= now {
            self.next_look = now + Duration(SOON.0 / 4);
            named("Overtaken", progress::look(&self.history, now))?;
            named("Sleeping", self.jobs.look(&self.history, now))?;
            named("Numbered messages", self.messages.look(&self.history, now))?;
        }
        Ok(())
    }

    fn judge(&mut self, news: &News) -> Result<(), (&'static str, String)> {
        let (history, is_calm) = (&self.history, self.is_calm);
        named("Replies", progress::judge(history, news, is_calm))?;
        named("Numbered messages", self.messages.judge(history, news))?;
        match *news {
            News::Sent(op) if history[op].topic == Topic::Lists => self.lists.on_sent(&history[op]),
            News::Sent(op) if history[op].topic == Topic::Jobs => self.jobs.on_sent(&history[op]),
            News::Ended(op) => {
                let op = &history[op];
                named("Watch", transfers::judge_watch(history, op))?;
                match op.topic {
                    Topic::Lists => named("Appends", self.lists.judge(history, op))?,
                    Topic::Accounts => named("Total", transfers::judge_total(op))?,
                    Topic::Jobs => named("Jobs", self.jobs.judge(history, op, is_calm))?,
                    Topic::Locks => named("Locks", locks::judge(history, op, is_calm))?,
                    Topic::Scans => named("Scans", self.scans.judge(history, op))?,
                    Topic::Shares if is_calm => named("Shares", progress::judge_shares(history))?,
                    Topic::Shares | Topic::Flags | Topic::Messages | Topic::Other => {}
                }
            }
            _ => {}
        }
        Ok(())
    }
}
