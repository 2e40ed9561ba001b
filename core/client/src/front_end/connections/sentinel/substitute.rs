//! The member that a server without a leader names as the master. It names the other members in
//! turn, because several client libraries give up when a Sentinel names no master, while any member
//! that has a leader could serve them.

use flotilla_replica::PeerReport;
use flotilla_types::{Duration, Instant, NodeId};
use std::collections::{BTreeMap, BTreeSet};

/// How long one member is named at least. Some clients ask twice, and compare the answers.
const TURN: Duration = Duration::secs(1);
/// A member counts as recently heard within this time of the latest announcement of any member. The
/// present time would not do, since a server that is cut off hears none.
const RECENCY_WINDOW: Duration = Duration(2 * PeerReport::PAUSE.0);

#[derive(Clone, Debug, Default)]
pub(super) struct Substitutes {
    heard_at: BTreeMap<NodeId, Instant>,
    /// The member that is being named, with the start of its turn.
    current: Option<(NodeId, Instant)>,
    turns: usize,
    named: BTreeSet<NodeId>,
}

impl Substitutes {
    pub fn on_heard(&mut self, now: Instant, server: NodeId) {
        self.heard_at.insert(server, now);
    }

    /// Picks the member to name. `others` are the other members, in the order of their turns. A
    /// turn begins only when a client asks, so one that asks at a fixed interval does not always
    /// get the same member.
    pub fn name(&mut self, now: Instant, others: &[NodeId], majority: usize) -> Option<NodeId> {
        if let Some((member, since)) = self.current
            && now.since(since) < TURN
        {
            return Some(member);
        }
        let heard = others
            .iter()
            .filter_map(|member| Some((*member, *self.heard_at.get(member)?)));
        let latest = heard.clone().map(|(_, at)| at).max()?;
        let (recent, silent): (Vec<_>, Vec<_>) =
            heard.partition(|(_, at)| latest.since(*at) <= RECENCY_WINDOW);
        // The members that this server hears may be cut off together with it. So if the silent ones
        // could form a majority, every second turn goes to one of them.
        let (group, turn) = match (silent.len() >= majority, self.turns % 2) {
            (false, _) => (recent, self.turns),
            (true, 0) => (recent, self.turns / 2),
            (true, _) => (silent, self.turns / 2),
        };
        let (member, _) = group[turn % group.len()];
        self.current = Some((member, now));
        self.turns += 1;
        self.named.insert(member);
        Some(member)
    }

    /// Ends the turns when the server has a leader again. Returns the members that it has named.
    pub fn end(&mut self) -> BTreeSet<NodeId> {
        self.current = None;
        self.turns = 0;
        std::mem::take(&mut self.named)
    }
}

#[cfg(test)]
mod tests {
    use super::Substitutes;
    use flotilla_types::{Duration, Instant, NodeId};

    /// What n1 of five servers names in eight answers, if it last heard n2 to n5 in these seconds.
    fn names(heard_at: [Option<u64>; 4], asks_every: Duration) -> String {
        let mut all = Substitutes::default();
        let others = [2, 3, 4, 5].map(NodeId);
        for (member, second) in others.into_iter().zip(heard_at) {
            if let Some(second) = second {
                all.on_heard(Instant::ZERO + Duration::secs(second), member);
            }
        }
        let times = (0..8).map(|round| Instant(round * asks_every.0) + Duration::secs(60));
        let named = times.filter_map(|now| all.name(now, &others, 3));
        named.map(|member| member.0.to_string()).collect()
    }

    #[test]
    fn the_name_changes_at_most_once_a_second_however_often_clients_ask() {
        let all = [Some(9); 4];
        assert_eq!(names(all, Duration::ZERO), "22222222");
        assert_eq!(names(all, Duration::millis(400)), "22233344");
        assert_eq!(names(all, Duration::secs(4)), "23452345");
    }

    #[test]
    fn silent_members_are_named_only_if_they_may_be_the_majority() {
        for (heard_at, expected) in [
            ([Some(1), Some(9), Some(8), Some(9)], "34534534"),
            ([Some(1), Some(1), Some(60), Some(60)], "45454545"),
            ([Some(1), Some(1), Some(1), Some(60)], "52535452"),
            ([None, Some(1), None, None], "33333333"),
            ([None; 4], ""),
        ] {
            assert_eq!(names(heard_at, Duration::secs(1)), expected);
        }
    }
}
