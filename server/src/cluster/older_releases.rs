//! Which servers of older releases may be peers.
//!
//! An older release runs a cluster at any level that it knows, and this one runs none below
//! [`Level::OLDEST`]. So the two may only meet in a cluster that has reached that level. Until
//! then, they exchange no message of Raft, and a server that was upgraded by mistake keeps a log
//! that its former release can use.
//!
//! A server's first frame is its [`Report`], with its release's highest level and the level that it
//! has applied. The latter says too little: an empty or lagging server reports a lower level than
//! its cluster has. But a level only rises, so the highest that any server has applied decides.

use super::report::Report;
use crate::system::lock;
use flotilla_types::{Level, NodeId};
use std::collections::BTreeMap;
use std::sync::Mutex;

/// What an operator must do about a refused server. Both servers log it.
pub const UPGRADE_STEP: &str = "stop all servers, then start them with the new release";

const OLDEST: u8 = Level::OLDEST.number();

/// Whether a server may exchange Raft's messages with this one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    Admitted,
    /// It has sent no report yet.
    Unknown,
    Refused(String),
}

#[derive(Default)]
pub struct OlderReleases(Mutex<Known>);

#[derive(Default)]
struct Known {
    /// The highest level that a server has applied. `None` until one has applied an entry.
    cluster_level: Option<u8>,
    peers: BTreeMap<NodeId, Program>,
}

/// What a server runs, according to its latest report.
struct Program {
    version: String,
    highest_level: u8,
}

impl OlderReleases {
    /// Notes the level of this server, which has applied at least one entry.
    pub fn on_applied(&self, level: Level) {
        let mut known = lock(&self.0);
        known.cluster_level = known.cluster_level.max(Some(level.number()));
    }

    pub fn on_report(&self, from: NodeId, report: &Report) {
        let mut known = lock(&self.0);
        let applied = (report.applied > 0).then_some(report.level);
        known.cluster_level = known.cluster_level.max(applied);
        let program = Program {
            version: report.version.clone(),
            highest_level: report.highest_level.unwrap_or(0),
        };
        known.peers.insert(from, program);
    }

    pub fn verdict(&self, peer: NodeId) -> Verdict {
        lock(&self.0).verdict(peer)
    }

    pub fn admits(&self, peer: NodeId) -> bool {
        self.verdict(peer) == Verdict::Admitted
    }

    /// Returns the servers that are refused, each with the reason.
    pub fn refusals(&self) -> Vec<(NodeId, String)> {
        let known = lock(&self.0);
        let refusal = |peer: &NodeId| match known.verdict(*peer) {
            Verdict::Refused(why) => Some((*peer, why)),
            Verdict::Admitted | Verdict::Unknown => None,
        };
        known.peers.keys().filter_map(refusal).collect()
    }
}

impl Known {
    fn verdict(&self, peer: NodeId) -> Verdict {
        let Some(Program {
            version,
            highest_level,
        }) = self.peers.get(&peer)
        else {
            return match self.cluster_level {
                Some(OLDEST..) => Verdict::Admitted,
                _ => Verdict::Unknown,
            };
        };

        let why = match (*highest_level, self.cluster_level) {
            (..OLDEST, _) => format!("{peer} runs release {version}, which lacks feature level"),
            (OLDEST, Some(level @ ..OLDEST)) => format!(
                "{peer} runs release {version} in a cluster at feature level {level}, below level"
            ),
            // A later release raises its cluster by itself.
            _ => return Verdict::Admitted,
        };
        Verdict::Refused(format!(
            "{why} {OLDEST}, so a rolling upgrade is not possible: {UPGRADE_STEP}"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEER: NodeId = NodeId(2);

    /// `level` is `None` for a server that has applied nothing.
    fn report(highest_level: u8, level: Option<u8>) -> Report {
        Report {
            highest_level: Some(highest_level),
            level: level.unwrap_or(1),
            applied: level.is_some().into(),
            ..Report::default()
        }
    }

    #[test]
    fn an_older_release_is_admitted_unless_it_or_its_cluster_lacks_the_oldest_level() {
        for (own, highest_level, level, is_admitted) in [
            (Some(10), 10, Some(10), true),
            (Some(10), 10, Some(9), true),
            (Some(10), 10, None, true),
            (Some(9), 10, Some(10), true),
            (None, 10, Some(10), true),
            (None, 10, None, true),
            (Some(9), 10, Some(9), false),
            (Some(9), 10, None, false),
            (None, 10, Some(9), false),
            (Some(10), 9, Some(9), false),
            (None, 9, None, false),
            (Some(4), 11, Some(4), true),
            (None, 11, Some(1), true),
        ] {
            let releases = OlderReleases::default();
            if let Some(own) = own.and_then(Level::new) {
                releases.on_applied(own);
            }
            releases.on_report(PEER, &report(highest_level, level));
            let case = (own, highest_level, level);
            assert_eq!(releases.admits(PEER), is_admitted, "{case:?}");
            assert_eq!(releases.refusals().is_empty(), is_admitted, "{case:?}");
        }
    }

    #[test]
    fn a_third_server_can_show_that_the_cluster_has_the_oldest_level() {
        let releases = OlderReleases::default();
        assert_eq!(releases.verdict(NodeId(4)), Verdict::Unknown);
        releases.on_report(PEER, &report(10, Some(9)));
        assert!(!releases.admits(PEER));

        releases.on_report(NodeId(3), &report(10, Some(10)));
        releases.on_report(PEER, &report(10, Some(9)));
        assert!(releases.admits(PEER) && releases.admits(NodeId(4)));
    }
}
