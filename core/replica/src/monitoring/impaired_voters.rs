//! Works out which voters count as down although they answer, for alerts and changes of members.

use flotilla_types::NodeId;

/// Servers that answer their leader, and on which a majority still can't count.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Impaired {
    /// The servers that can't store, or make no progress.
    pub(super) servers: Vec<NodeId>,
    /// Pairs of servers of which the first can't reach the second.
    pub(super) cuts: Vec<(NodeId, NodeId)>,
}

impl Impaired {
    /// Returns those of `voters` that count as down. All that remain reach each other.
    pub(crate) fn missing(
        &self,
        voters: &[NodeId],
        is_silent: impl Fn(NodeId) -> bool,
    ) -> Vec<NodeId> {
        let mut able = voters.to_vec();
        able.retain(|node| !is_silent(*node) && !self.servers.contains(node));

        // Drop the server with the most cut links, until no such link is left.
        loop {
            let cuts = self.cuts.iter();
            let cuts = cuts.filter(|(from, to)| able.contains(from) && able.contains(to));
            let ends = Vec::from_iter(cuts.flat_map(|(from, to)| [*to, *from]));
            let cuts_at = |node: &&NodeId| ends.iter().filter(|end| end == node).count();
            let Some(worst) = ends.iter().max_by_key(cuts_at) else {
                return voters
                    .iter()
                    .copied()
                    .filter(|voter| !able.contains(voter))
                    .collect();
            };
            able.retain(|node| node != worst);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Impaired;
    use flotilla_types::NodeId;

    #[test]
    fn as_few_voters_as_possible_count_as_down_for_their_cut_links() {
        let missing = |voters: &[u32], cuts: &[(u32, u32)]| {
            let impaired = Impaired {
                servers: vec![NodeId(5)],
                cuts: cuts
                    .iter()
                    .map(|(from, to)| (NodeId(*from), NodeId(*to)))
                    .collect(),
            };
            let voters = Vec::from_iter(voters.iter().copied().map(NodeId));
            Vec::from_iter(
                impaired
                    .missing(&voters, |_| false)
                    .iter()
                    .map(|node| node.0),
            )
        };
        assert_eq!(missing(&[1, 2, 3], &[(2, 3)]), [2]);
        assert_eq!(missing(&[1, 3], &[(2, 3)]), [0; 0]);
        assert_eq!(missing(&[1, 2, 3, 4, 5], &[(2, 4), (3, 4)]), [4, 5]);
    }
}
