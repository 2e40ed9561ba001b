//! Checks claims about faults against the state of the machines and the network. It takes only the
//! names of faults from the simulator's model, and none of its judgments.

use super::scene::Scene;
use flotilla_sim::{DiskPart, Failure, LinkFault, ServerFault, Status, World};
use flotilla_types::NodeId;

pub(super) fn is_on_server(scene: &Scene, server: NodeId, fault: ServerFault) -> bool {
    let node = scene.world.node(server);
    let device = node.device();
    let runs = node.replica().is_some();
    let failure = match node.status() {
        Status::Failed(failure) => Some(failure),
        Status::Up(_) | Status::Down | Status::Observed => None,
    };
    let has_error = |text| failure.is_some_and(|failure| failure.to_string().contains(text));
    let has_limit = device.disk().capacity().bytes().is_some();

    match fault {
        ServerFault::Down => !runs && (failure.is_none() || (has_error("no room") && !has_limit)),
        ServerFault::OutOfSpace => has_error("no room") && has_limit,
        ServerFault::DiskError => has_error("its disk failed") && !has_error("no room"),
        ServerFault::UnusableData => matches!(failure, Some(Failure::Start(_))),
        ServerFault::Diverged => {
            matches!(failure, Some(Failure::Conflict(_) | Failure::Differs(_)))
        }
        ServerFault::Paused => scene.is_paused(server),
        ServerFault::WrongCluster => runs && scene.world.member(server).is_none(),
        ServerFault::HungDisk => device.hangs_in(DiskPart::Log),
        ServerFault::PartlyHungDisk => !device.hanging_parts().is_empty(),
        ServerFault::Throttled => node.throttle().is_some(),
        ServerFault::Slow => node.input_queue().slowness() > 1,
        ServerFault::SlowDisk => device.slowness() > 1,
        ServerFault::LimitedDiskBandwidth => device.bandwidth().is_some(),
        ServerFault::FailingSyncs => runs && device.disk().failing_syncs() > 0,
        ServerFault::SmallDisk => runs && has_limit,
        ServerFault::CorruptFile => runs && device.disk().files().any(|file| file.flipped),
        ServerFault::DriftingClock => node.clock().drift_ppm() != 0,
        ServerFault::WrongCalendar => node.calendar_offset() != 0,
    }
}

pub(super) fn is_on_link(world: &World, from: NodeId, to: NodeId, fault: LinkFault) -> bool {
    let network = world.network();
    let limits = network.limits(from, to);
    let loss_ppm = limits.loss_ppm.unwrap_or(world.scenario().network.loss_ppm);

    match fault {
        LinkFault::Cut => network.cuts().any(|cut| cut == (from, to)),
        LinkFault::TotalLoss => loss_ppm == 1_000_000,
        LinkFault::Stalled => network.is_stalled(from, to, world.now()),
        LinkFault::SizeLimit => network.message_limit(from, to).is_some(),
        LinkFault::Undialable => network.is_undialable(to),
        LinkFault::PartialLoss => (1..1_000_000).contains(&loss_ppm),
        LinkFault::Slow => limits.latency.is_some() || limits.bandwidth.is_some(),
    }
}

/// Tells whether entries and votes that are sent now can't arrive.
pub(super) fn is_blocked(world: &World, from: NodeId, to: NodeId) -> bool {
    let faults = [LinkFault::Cut, LinkFault::TotalLoss, LinkFault::Stalled];
    from != to
        && faults
            .iter()
            .any(|fault| is_on_link(world, from, to, *fault))
}
