//! Works out which voters count as down although they answer, for alerts and changes of members.

use flotilla_types::NodeId;

/// Servers that answer their leader, and on which a majority still can't count.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Impaired {
    /// The servers that can't store, or make no progress.
    pub(crate) servers: Vec<NodeId>,
    /// Pairs of servers of which the first can't reach the second.
    pub(crate) cuts: Vec<(NodeId, NodeId)>,
}

/// The voters that count as down.
#[derive(Debug)]
pub(crate) struct Missing {
    pub all: Vec<NodeId>,
    /// Those that the evidence singles out. Each of the others is one end of a cut link, and the
    /// fault may as well be at its other end.
    pub certain: Vec<NodeId>,
}

impl Impaired {
    /// Returns those of `voters` that count as down. All that remain reach each other.
    pub(crate) fn missing(&self, voters: &[NodeId], is_silent: impl Fn(NodeId) -> bool) -> Missing {
        let is_down = |node: &NodeId| is_silent(*node) || self.servers.contains(node);
        let (mut certain, mut able): (Vec<_>, Vec<_>) = voters.iter().copied().partition(is_down);
        let mut has_guessed = false;

        // Drop the server with the most cut links, until no such link is left.
        loop {
            let cuts = self.cuts.iter();
            let cuts = cuts.filter(|(from, to)| able.contains(from) && able.contains(to));
            let ends = Vec::from_iter(cuts.flat_map(|(from, to)| [*to, *from]));
            let cuts_at = |node: &&NodeId| ends.iter().filter(|end| end == node).count();
            let Some(&worst) = ends.iter().max_by_key(cuts_at) else {
                break;
            };

            let others = self.cut_off_from(worst, &able);
            let is_as_likely =
                |other: &NodeId| self.cut_off_from(*other, &able).len() >= others.len();
            has_guessed |= others.iter().any(is_as_likely);
            if !has_guessed {
                certain.push(worst);
            }
            able.retain(|node| *node != worst);
        }

        certain.sort();
        let all = voters.iter().copied().filter(|voter| !able.contains(voter));
        Missing {
            all: all.collect(),
            certain,
        }
    }

    /// Returns those of `servers` whose link with `node` is cut in either direction.
    fn cut_off_from(&self, node: NodeId, servers: &[NodeId]) -> Vec<NodeId> {
        let is_cut = |other: &NodeId| {
            self.cuts.contains(&(node, *other)) || self.cuts.contains(&(*other, node))
        };
        servers.iter().copied().filter(is_cut).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::Impaired;
    use flotilla_types::NodeId;

    /// Returns the voters that count as down, and those among them that are singled out. The disk
    /// of n5 hangs.
    fn missing(voters: u32, cuts: &[(u32, u32)]) -> [Vec<u32>; 2] {
        let impaired = Impaired {
            servers: vec![NodeId(5)],
            cuts: Vec::from_iter(cuts.iter().map(|(from, to)| (NodeId(*from), NodeId(*to)))),
        };
        let missing = impaired.missing(&Vec::from_iter((1..=voters).map(NodeId)), |_| false);
        [missing.all, missing.certain].map(|nodes| nodes.iter().map(|node| node.0).collect())
    }

    #[test]
    fn as_few_voters_as_possible_count_as_down_for_their_cut_links() {
        assert_eq!(missing(3, &[(2, 3)])[0], [2]);
        assert_eq!(missing(2, &[(2, 3)])[0], [0; 0]);
        assert_eq!(missing(5, &[(2, 4), (3, 4)])[0], [4, 5]);
    }

    #[test]
    fn a_voter_is_singled_out_only_if_it_has_more_cut_links_than_their_other_ends() {
        assert_eq!(missing(3, &[(2, 3), (3, 2)])[1], [0; 0]);
        assert_eq!(missing(3, &[(2, 1), (3, 1)])[1], [1]);
        assert_eq!(missing(5, &[(3, 1), (3, 2), (4, 1), (4, 2)])[1], [5]);
    }
}
