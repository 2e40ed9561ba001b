//! Membership changes and leadership transfers. Any server accepts an operator's command, and
//! forwards it to the leader.

use super::Host;
use crate::cluster::control_message::{AdminCommand, ControlMessage};
use crate::inbox::ReplyHandle;
use crate::observability::advice::NO_MAJORITY;
use flotilla_raft::MembershipChange;
use flotilla_redis::{Error, Value};
use flotilla_replica::{Input, OperatorCommand};
use flotilla_types::{Duration, Instant, NodeId};
use std::collections::BTreeMap;

/// How long to wait for the leader's answer to a forwarded command.
const FORWARD_TIMEOUT: Duration = Duration::secs(3);

#[derive(Default)]
pub struct AdminCommands {
    /// The commands that were forwarded to the leader and await its answer, each with when it was
    /// sent.
    forwarded: BTreeMap<u64, (Instant, ReplyHandle)>,
    /// Whose command is among the inputs of the next step.
    current: Option<Origin>,
    /// Why that step refused it.
    pub(super) refusal: Option<String>,
}

enum Origin {
    Client(ReplyHandle),
    Server(NodeId, u64),
}

fn reply(handle: ReplyHandle, result: Result<(), String>) {
    handle.reply(result.map_or_else(|why| Error::new(why).into(), |()| Value::OK));
}

impl AdminCommands {
    pub(super) fn done(&mut self, id: u64, result: Result<(), String>) {
        if let Some((_, handle)) = self.forwarded.remove(&id) {
            reply(handle, result);
        }
    }

    pub(super) fn give_up(&mut self, now: Instant) {
        let late = self
            .forwarded
            .iter()
            .filter(|(_, (since, _))| now.since(*since) > FORWARD_TIMEOUT);
        for id in Vec::from_iter(late.map(|(id, _)| *id)) {
            if let Some((_, handle)) = self.forwarded.remove(&id) {
                let why = "UNCERTAIN the leader did not answer. `flotilla status` shows whether it has begun";
                handle.reply(Error(why.into()).into());
            }
        }
    }
}

impl Host {
    pub(super) fn on_admin_command(&mut self, command: AdminCommand, handle: ReplyHandle) {
        let now = self.core.now();
        let id = crate::random();
        // A server that is no member hears of the leader only in reports.
        let reported = (self.links.peers().into_iter())
            .filter_map(|node| self.admin.report_of(node, now))
            .filter(|report| report.leader == Some(report.node));
        let reported = reported
            .max_by_key(|report| report.term)
            .map(|report| NodeId(report.node));

        let Some(leader) = self.core.replica().metrics(now).leader.or(reported) else {
            let why = format!("this server knows no leader. {NO_MAJORITY}");
            return reply(handle, Err(why));
        };
        if leader == self.node {
            return self.begin_admin_command(command, Origin::Client(handle));
        }

        let is_sent = self.tell(leader, &ControlMessage::AdminCommand(id, command));
        if is_sent {
            self.admin.commands.forwarded.insert(id, (now, handle));
        } else {
            let why = format!("this server can't reach the leader {leader}");
            reply(handle, Err(why));
        }
    }

    pub(super) fn on_forwarded_admin_command(
        &mut self,
        from: NodeId,
        id: u64,
        command: AdminCommand,
    ) {
        self.begin_admin_command(command, Origin::Server(from, id));
    }

    fn begin_admin_command(&mut self, command: AdminCommand, origin: Origin) {
        let planned = match command {
            _ if self.admin.commands.current.is_some() => {
                Err("another order is in progress".into())
            }
            AdminCommand::Transfer(to) => {
                Ok(OperatorCommand::TransferLeadership { to: to.map(NodeId) })
            }
            AdminCommand::Change { add, remove } => self
                .change(&add, &remove)
                .map(OperatorCommand::ChangeMembership),
        };
        match planned {
            Ok(command) => {
                self.inputs.push(Input::Operator(command));
                self.admin.commands.current = Some(origin);
            }
            Err(why) => self.answer(origin, Err(why)),
        }
    }

    /// Answers the current command. Call it after the step that has handled the command.
    pub(super) fn answer_admin_command(&mut self) {
        let commands = &mut self.admin.commands;
        let refusal = commands.refusal.take();
        if let Some(origin) = commands.current.take() {
            self.answer(origin, refusal.map_or(Ok(()), Err));
        }
    }

    fn answer(&mut self, origin: Origin, result: Result<(), String>) {
        match origin {
            Origin::Client(handle) => reply(handle, result),
            Origin::Server(node, id) => drop(self.tell(node, &ControlMessage::Done(id, result))),
        }
    }

    fn change(&self, add: &[u32], remove: &[u32]) -> Result<MembershipChange, String> {
        let now = self.core.now();
        let nodes = |numbers: &[u32]| Vec::from_iter(numbers.iter().copied().map(NodeId));
        let highest_level = |node| self.admin.report_of(node, now)?.highest_level;
        let request = self.core.replica().member_order(
            &nodes(add),
            &nodes(remove),
            highest_level,
            self.admin.monitor.health.impaired(self.core.replica()),
        );
        let planned = self.core.replica().plan_change(now, &request);

        // A new server with wrong settings or certificates is the most useful error, so it comes
        // first.
        let failures = self.admin.network.failures();
        let mut of_added = add.iter().filter_map(|node| failures.get(node));
        match of_added.find(|failure| failure.is_refusal) {
            Some(failure) => Err(failure.why.clone()),
            None => planned.map_err(|refusal| refusal.to_string()),
        }
    }
}
