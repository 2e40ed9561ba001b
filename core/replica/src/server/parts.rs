//! Lets the modules above the coordinator read its parts. Only tests can change one from outside.

use super::Replica;
use crate::consistency_check::confirmation::Confirmation;
use crate::eviction::Eviction;
use crate::leadership::disk_stall::DiskStall;
use crate::leadership::stall_detector::StallDetector;
use crate::persistence::snapshots::Snapshots;
use crate::serving::pending_requests::Proposals;
use crate::shared::Shared;
use crate::telemetry::Telemetry;
use crate::time::Time;

impl Replica {
    pub(crate) fn shared(&self) -> &Shared {
        &self.shared
    }

    pub(crate) fn time(&self) -> &Time {
        &self.time
    }

    pub(crate) fn snapshots(&self) -> &Snapshots {
        &self.snapshots
    }

    pub(crate) fn disk_stall(&self) -> &DiskStall {
        &self.disk_stall
    }

    pub(crate) fn stalls(&self) -> &StallDetector {
        &self.stalls
    }

    pub(crate) fn confirmation(&self) -> &Confirmation {
        &self.confirmation
    }

    pub(crate) fn eviction(&self) -> &Eviction {
        &self.eviction
    }

    pub(crate) fn telemetry(&self) -> &Telemetry {
        &self.telemetry
    }

    pub(crate) fn proposals(&self) -> &Proposals {
        &self.proposals
    }
}

#[cfg(test)]
impl Replica {
    pub(crate) fn consistency(&self) -> &crate::consistency_check::ConsistencyCheck {
        &self.consistency
    }

    pub(crate) fn shared_mut(&mut self) -> &mut Shared {
        &mut self.shared
    }

    pub(crate) fn confirmation_mut(&mut self) -> &mut Confirmation {
        &mut self.confirmation
    }

    pub(crate) fn telemetry_mut(&mut self) -> &mut Telemetry {
        &mut self.telemetry
    }
}
