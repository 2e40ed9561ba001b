//! Passes the frames of one connection to the main loop, whichever side has opened it.

use super::{Frame, Traffic};
use crate::cluster::control_message::ControlMessage;
use crate::cluster::network::Network;
use crate::cluster::older_releases::Verdict;
use crate::inbox::{Event, Inbox};
use flotilla_types::NodeId;
use std::io;

pub(super) const WRONG_KIND: &str = "it sent a frame of the wrong kind";

/// The receiving side of a connection. Dropping it ends the report that came over it.
pub(super) struct Incoming<'a> {
    from: NodeId,
    traffic: Traffic,
    network: &'a Network,
    inbox: &'a Inbox,
    has_reported: bool,
}

impl<'a> Incoming<'a> {
    pub(super) fn new(
        from: NodeId,
        traffic: Traffic,
        network: &'a Network,
        inbox: &'a Inbox,
    ) -> Incoming<'a> {
        Incoming {
            from,
            traffic,
            network,
            inbox,
            has_reported: false,
        }
    }

    /// Returns what the main loop must hear of a frame, if anything.
    pub(super) fn event_of(&self, frame: Frame) -> io::Result<Option<Event>> {
        Ok(match (self.traffic, frame) {
            (_, Frame::Echo) => None,
            (Traffic::Messages, Frame::Message(envelope)) => Some(Event::Message(envelope)),
            (Traffic::Messages, Frame::Note(json)) => serde_json::from_str(&json)
                .ok()
                .map(|message| Event::Control(self.from, message)),
            (Traffic::Requests, Frame::Request(request)) => Some(Event::Request(request)),
            _ => return Err(io::Error::other(WRONG_KIND)),
        })
    }

    /// Passes an event to the main loop. The error says why the sender's release is refused.
    pub(super) fn pass_on(&mut self, event: Event) -> Result<(), String> {
        let releases = &self.network.older_releases;
        if let Event::Control(_, ControlMessage::Report(report)) = &event {
            releases.on_report(self.from, report);
            self.has_reported = true;
        }

        match releases.verdict(self.from) {
            Verdict::Refused(why) => return Err(why),
            // Only the relay sends messages before a report, and those are copies.
            Verdict::Unknown if self.traffic == Traffic::Messages => {}
            Verdict::Admitted | Verdict::Unknown => drop(self.inbox.send(event)),
        }
        Ok(())
    }
}

impl Drop for Incoming<'_> {
    fn drop(&mut self) {
        if self.has_reported {
            self.inbox.send(Event::ReportEnded(self.from));
        }
    }
}
