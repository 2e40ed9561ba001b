//! Changes of the members and of the leader. Any server takes an operator's order, and passes it on
//! to the leader.

use super::Host;
use crate::cluster::control_message::{Note, Order};
use crate::inbox::Asker;
use crate::observability::advice::NO_MAJORITY;
use flotilla_raft::MembershipChange;
use flotilla_redis::{Error, Value};
use flotilla_replica::OperatorCommand;
use flotilla_replica::internal::Input;
use flotilla_types::{Duration, Instant, Level, NodeId};
use std::collections::BTreeMap;

/// How long to wait for the leader's answer to a forwarded order.
const ORDER_TIMEOUT: Duration = Duration::secs(3);

#[derive(Default)]
pub struct Orders {
    /// The orders that were forwarded to the leader and await its answer, each with when it was
    /// sent.
    forwarded: BTreeMap<u64, (Instant, Asker)>,
    /// Whose order is among the inputs of the next step.
    current: Option<Origin>,
    /// Why that step refused it.
    pub(super) refusal: Option<String>,
}

enum Origin {
    Client(Asker),
    Server(NodeId, u64),
}

fn reply(asker: Asker, result: Result<(), String>) {
    asker.reply(result.map_or_else(|why| Error::new(why).into(), |()| Value::OK));
}

impl Orders {
    pub(super) fn done(&mut self, id: u64, result: Result<(), String>) {
        if let Some((_, asker)) = self.forwarded.remove(&id) {
            reply(asker, result);
        }
    }

    pub(super) fn give_up(&mut self, now: Instant) {
        let late = self
            .forwarded
            .iter()
            .filter(|(_, (since, _))| now.since(*since) > ORDER_TIMEOUT);
        for id in Vec::from_iter(late.map(|(id, _)| *id)) {
            if let Some((_, asker)) = self.forwarded.remove(&id) {
                let why = "UNCERTAIN the leader did not answer. `flotilla status` shows whether it has begun";
                asker.reply(Error(why.into()).into());
            }
        }
    }
}

impl Host {
    pub(super) fn on_order(&mut self, order: Order, asker: Asker) {
        let now = self.core.now();
        let id = crate::random();
        // A server that is no member hears of the leader only in reports.
        let reported = self
            .peers
            .keys()
            .filter_map(|(node, _)| self.operations.report_of(*node, now))
            .filter(|report| report.leader == Some(report.node));
        let reported = reported
            .max_by_key(|report| report.term)
            .map(|report| NodeId(report.node));

        match self.core.replica().metrics(now).leader.or(reported) {
            Some(leader) if leader == self.node => self.begin_order(order, Origin::Client(asker)),
            Some(leader) if self.tell(leader, &Note::Order(id, order)) => {
                drop(self.operations.orders.forwarded.insert(id, (now, asker)))
            }
            Some(leader) => reply(
                asker,
                Err(format!(
                    "this server can't reach the leader {leader}, or that has an older release"
                )),
            ),
            None => reply(
                asker,
                Err(format!("this server knows no leader. {NO_MAJORITY}")),
            ),
        }
    }

    pub(super) fn on_forwarded_order(&mut self, from: NodeId, id: u64, order: Order) {
        self.begin_order(order, Origin::Server(from, id));
    }

    fn begin_order(&mut self, order: Order, origin: Origin) {
        let command = match order {
            _ if self.operations.orders.current.is_some() => {
                Err("another order is in progress".into())
            }
            Order::Transfer(to) => Ok(OperatorCommand::TransferLeadership { to: to.map(NodeId) }),
            Order::Change { add, remove } => self
                .change(&add, &remove)
                .map(OperatorCommand::ChangeMembership),
        };
        match command {
            Ok(command) => {
                self.inputs.push(Input::Operator(command));
                self.operations.orders.current = Some(origin);
            }
            Err(why) => self.answer(origin, Err(why)),
        }
    }

    /// Answers the current order. Call it after the step that has handled the order.
    pub(super) fn answer_order(&mut self) {
        let orders = &mut self.operations.orders;
        let refusal = orders.refusal.take();
        if let Some(origin) = orders.current.take() {
            self.answer(origin, refusal.map_or(Ok(()), Err));
        }
    }

    fn answer(&mut self, origin: Origin, result: Result<(), String>) {
        match origin {
            Origin::Client(asker) => reply(asker, result),
            Origin::Server(node, id) => drop(self.tell(node, &Note::Done(id, result))),
        }
    }

    fn change(&self, add: &[u32], remove: &[u32]) -> Result<MembershipChange, String> {
        let now = self.core.now();
        let nodes = |numbers: &[u32]| Vec::from_iter(numbers.iter().copied().map(NodeId));
        let highest_level = |node| {
            let report = self.operations.report_of(node, now)?;
            // Only release 0.2.0, which has level 2, reports no highest level.
            Some(report.highest_level.unwrap_or(Level::TWO.number()))
        };
        let order = self.core.replica().member_order(
            &nodes(add),
            &nodes(remove),
            highest_level,
            &self.operations.monitor.health,
        );
        let planned = self.core.replica().plan_change(now, &order);

        // A new server with wrong settings or certificates is the most useful error, so it comes
        // first.
        let failures = self.operations.network.failures();
        let mut of_added = add.iter().filter_map(|node| failures.get(node));
        match of_added.find(|failure| failure.is_refusal) {
            Some(failure) => Err(failure.why.clone()),
            None => planned.map_err(|refusal| refusal.to_string()),
        }
    }
}
