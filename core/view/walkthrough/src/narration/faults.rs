//! Renders the faults that are still active when a walkthrough ends.

use super::{Words, agree};
use flotilla_frame::explain::list;
use flotilla_sim::{LinkFault, ServerFault};
use flotilla_types::NodeId;

pub(super) fn of_servers(servers: &[NodeId], fault: ServerFault) -> Words {
    let names = list(servers);
    let is = agree(servers.len(), "is", "are");
    let has = agree(servers.len(), "has", "have");
    let them = agree(servers.len(), "it", "them");

    match fault {
        ServerFault::Down => Words::title(format!("{names} {is} down until you restart {them}")),
        ServerFault::OutOfSpace => Words::new(
            format!("{names} {has} stopped because of a full disk"),
            format!("Make room on the disk before you restart {them}."),
        ),
        ServerFault::DiskError => Words::new(
            format!("{names} {has} stopped because of a disk error"),
            "A restart recovers what the disk has really stored.",
        ),
        ServerFault::UnusableData => Words::new(
            format!("{names} can't start from the data on disk"),
            "Click a server to see its error.",
        ),
        ServerFault::Diverged => Words::new(
            format!("{names} {has} stopped because of an error"),
            "Click a server to see its error.",
        ),
        ServerFault::Paused => Words::title(format!("{names} {is} paused until you resume {them}")),
        ServerFault::WrongCluster => Words::title(format!("{names} {has} the wrong cluster id")),
        ServerFault::HungDisk => Words::title(format!(
            "{names} can store nothing until you resume the disk"
        )),
        ServerFault::PartlyHungDisk => {
            Words::title(format!("Part of the disk still hangs on {names}"))
        }
        ServerFault::Throttled => Words::title(format!("{names} {is} still throttled")),
        ServerFault::Slow => Words::title(format!("{names} {is} still slow")),
        ServerFault::SlowDisk => Words::title(format!("{names} still {has} a slow disk")),
        ServerFault::LimitedDiskBandwidth => {
            Words::title(format!("{names} still {has} limited disk bandwidth"))
        }
        ServerFault::FailingSyncs => {
            Words::title(format!("{names} will stop when the next fsync fails"))
        }
        ServerFault::SmallDisk => Words::title(format!(
            "{names} will stop if a write doesn't fit on the disk"
        )),
        ServerFault::CorruptFile => Words::new(
            format!("{names} {is} running with a damaged file"),
            "A server checks its files when it restarts.",
        ),
        ServerFault::DriftingClock => Words::title(format!("{names} still {has} a drifting clock")),
        ServerFault::WrongCalendar => {
            Words::title(format!("{names} still {has} the wrong time of day"))
        }
    }
}

pub(super) fn of_links(servers: &[NodeId], leader: NodeId, fault: LinkFault) -> Words {
    let names = list(servers);
    let is = agree(servers.len(), "is", "are");
    let links = format!(
        "{leader}'s {} with {names}",
        agree(servers.len(), "link", "links")
    );
    let loses = agree(servers.len(), "loses", "lose");

    Words::title(match fault {
        LinkFault::Cut => format!("{names} {is} cut off from {leader} until you heal the network"),
        LinkFault::TotalLoss => format!("{names} {is} cut off from {leader} by 100% message loss"),
        LinkFault::Stalled => format!("{links} {is} stalled by a message that is too large"),
        LinkFault::SizeLimit => format!("{links} can carry only small messages"),
        LinkFault::Undialable => format!("{links} can't carry forwarded requests"),
        LinkFault::PartialLoss => format!("{links} still {loses} some messages"),
        LinkFault::Slow => format!("{links} {is} still slow"),
    })
}
