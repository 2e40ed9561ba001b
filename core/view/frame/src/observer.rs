//! Follows a run step by step, and keeps the history that the simulated world forgets. This state
//! is part of the timeline's checkpoints, so it rewinds with the run.

pub mod caption_context;
pub mod causal_link;
pub mod latest_commands;
pub mod open_causes;
pub mod open_requests;

use crate::frame::series::Series;
use crate::frame::stage::Recent;
use caption_context::Context;
use flotilla_sim::{Observer, Step, World};
use latest_commands::LatestCommands;
use open_causes::OpenCauses;
use open_requests::OpenRequests;

/// The state that the playground derives from each step, and keeps beside the simulation.
#[derive(Clone, Debug, Default)]
pub struct RunObserver {
    pub open_causes: OpenCauses,
    pub series: Series,
    pub recent: Recent,
    pub context: Context,
    pub open_requests: OpenRequests,
    pub latest_commands: LatestCommands,
}

impl Observer for RunObserver {
    fn observe(&mut self, world: &World, step: &Step) {
        self.open_causes.observe(world, step);
        self.series.observe(world, step);
        self.recent.observe(world, step);
        self.context.observe(world, step);
        self.open_requests.observe(world, step);
        self.latest_commands.observe(world, step);
    }
}
