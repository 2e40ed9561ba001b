//! Helps to copy an action into another run, in which other servers have the same roles.

use crate::scenario::{Action, Operation, TimedAction};
use crate::world::World;
use flotilla_types::NodeId;

impl Action {
    /// Returns the servers that the action names, so that the caller can replace them.
    pub fn servers_mut(&mut self) -> Vec<&mut NodeId> {
        match self {
            Action::Crash { node, .. }
            | Action::Kill { node }
            | Action::Restart { node }
            | Action::ShutDown { node }
            | Action::Pause { node }
            | Action::Resume { node }
            | Action::SlowServer { node, .. }
            | Action::Isolate { node }
            | Action::TakeSnapshot { node }
            | Action::DriftClock { node, .. }
            | Action::JumpClock { node, .. }
            | Action::Corrupt { node, .. }
            | Action::Tear { node, .. }
            | Action::RemoveFile { node, .. }
            | Action::WipeDisk { node }
            | Action::ResizeDisk { node, .. }
            | Action::SlowDisk { node, .. }
            | Action::FailSyncs { node, .. }
            | Action::KeepImage { node, .. }
            | Action::RestoreImage { node, .. }
            | Action::AddForeignSnapshot { node }
            | Action::SetCalendar { node, .. }
            | Action::EditSetting { node, .. }
            | Action::MistypeCluster { node }
            | Action::CorrectCluster { node }
            | Action::Init { node }
            | Action::AlterState { node, .. }
            | Action::HangDisk { node }
            | Action::HangDiskPart { node, .. }
            | Action::LimitDisk { node, .. }
            | Action::ResumeDisk { node }
            | Action::TimeOut { node }
            | Action::BlockDialing { node }
            | Action::AllowDialing { node }
            | Action::Throttle { node, .. }
            | Action::StopThrottling { node } => vec![node],
            Action::Cut { from, to }
            | Action::Mend { from, to }
            | Action::SetLink { from, to, .. } => vec![from, to],
            Action::Read { node, .. }
            | Action::Send { node, .. }
            | Action::Connect { node, .. }
            | Action::RunApplication { node, .. }
            | Action::TransferLeadership { to: node }
            | Action::AddServer { replaces: node, .. }
            | Action::Ask {
                operation:
                    Operation::Get { node, .. }
                    | Operation::GetMany { node, .. }
                    | Operation::List { node, .. }
                    | Operation::Redis { node, .. },
                ..
            } => node.iter_mut().collect(),
            Action::LimitMessages { node, to, .. } => [node].into_iter().chain(to).collect(),
            Action::Drop { message }
            | Action::Delay { message, .. }
            | Action::Deliver { message }
            | Action::Duplicate { message } => message.servers_mut(),
            Action::Partition { groups } => groups.iter_mut().flatten().collect(),
            Action::RecreateCluster { except } => except.iter_mut().collect(),
            Action::ChangeMembership {
                voters: some,
                learners: others,
            }
            | Action::OrderMembers {
                add: some,
                remove: others,
            } => some.iter_mut().chain(others).collect(),
            Action::Ask { .. }
            | Action::AlignTimers {}
            | Action::HoldTimers {}
            | Action::ReleaseTimers {}
            | Action::SpreadTimers {}
            | Action::Heal {}
            | Action::Write { .. }
            | Action::PauseClient { .. }
            | Action::RestClient { .. }
            | Action::WakeClient { .. }
            | Action::Workload(_)
            | Action::StopWorkload { .. }
            | Action::ConfigureCache { .. }
            | Action::ModelService { .. }
            | Action::Simulate {}
            | Action::SetConnection { .. }
            | Action::SetSite { .. }
            | Action::Close { .. } => Vec::new(),
        }
    }
}

impl World {
    /// Adds a valid action to the scenario of a running world, at `at` or else now. That scenario
    /// still repeats the run.
    pub fn plan_action(&mut self, TimedAction { at, action }: TimedAction) {
        let at = at.max(self.now());
        self.add_action(TimedAction { at, action });
    }
}
