//! What Flotilla adds for real disks, networks and clocks.

pub(crate) mod clock;
pub(crate) mod flow_control;
pub(crate) mod founding;
pub(crate) mod read_ahead;
pub(crate) mod rejoin;
pub(crate) mod running_time;
pub(crate) mod slow_disk;
pub(crate) mod step_down;
pub(crate) mod window;
