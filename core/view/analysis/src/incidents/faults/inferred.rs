//! Infers the faults that a real cluster's recording shows only by their effects: a server stood
//! still, was cut off, or its recording ends early.

use super::{Fault, Faults, Kind, LATE, Server};
use flotilla_sim::World;
use flotilla_types::{Duration, Instant, NodeId};

/// How overdue a server's timer must be for its recording to count as ending early. Servers are
/// read one after the other, so their recordings end at slightly different times.
const ENDS_EARLY: Duration = Duration::secs(1);
/// A running server counts as cut off if no message to it arrives for this long.
const UNHEARD: Duration = Duration::millis(150);
/// How many messages must be missing for a server to count as cut off. Fewer may never have left a
/// sender that stopped.
const UNHEARD_MESSAGES: u32 = 4;

impl Server {
    fn is_late(&self, now: Instant, by: Duration) -> bool {
        self.due
            .is_some_and(|due| due.max(self.active_at) + by < now)
    }
}

impl Faults {
    /// Returns all faults, including full links and those that only the end of a recording shows.
    pub fn found(&self, world: &World, now: Instant) -> Vec<Fault> {
        let mut faults = self.all.to_vec();
        for (server, id) in self.servers.iter().zip(1..) {
            // Saving a recording waits for a server that is in a long step. The other servers'
            // recordings then end earlier, which is no fault of theirs.
            let delays_saving = |fault: &Fault| {
                fault.kind == Kind::LongStep
                    && fault.from <= server.active_at
                    && fault.until.is_some_and(|end| now <= end + ENDS_EARLY)
            };
            if world.is_replay()
                && server.is_late(now, ENDS_EARLY)
                && !self.all.iter().any(delays_saving)
            {
                faults.push(Fault {
                    led: server.leads,
                    cluster: self.cluster(world, faults.len()),
                    ..Fault::new(Kind::RecordingEnds, Some(NodeId(id)), server.active_at)
                });
            }
        }
        faults.extend(self.links.found(&faults, now));
        faults
    }

    /// Detects whether a recorded server has stood still or is cut off. Call it before handling the
    /// events of that server's step.
    pub(super) fn infer_faults(&mut self, node: NodeId, now: Instant) {
        let server = self.server(node).clone();
        if server.is_late(now, LATE) {
            self.begin(Kind::StoodStill, Some(node), server.active_at)
                .until = Some(now);
            self.server(node).continues_at(now);
            return;
        }

        let Some(since) = server.unheard_since else {
            return;
        };
        let seems_cut_off = server.has_lost_contact
            && server.unheard >= UNHEARD_MESSAGES
            && since + UNHEARD < server.active_at;
        let is_same_cut = |fault: &Fault| fault.kind == Kind::CutOff && fault.server == Some(node);
        if seems_cut_off && !self.all.open().any(|(_, fault)| is_same_cut(fault)) {
            let led = self.leader_at(since) == Some(node);
            self.begin(Kind::CutOff, Some(node), since).led = led;
        }
    }
}
