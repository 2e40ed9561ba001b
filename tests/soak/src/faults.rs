//! The faults of the soak test, and a round that injects one into real servers under load.

use crate::cluster::Cluster;
use crate::judge::{self, Verdict};
use crate::load::{Clock, Load};
use anyhow::{Context, Result};
use flotilla_types::Duration as Micros;
use std::fmt;
use std::fs;
use std::thread::sleep;
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    KillLeader,
    KillFollower,
    KillAll,
    PauseLeader,
    PauseFollower,
    DeleteFolder,
    None,
}

impl Fault {
    pub const ALL: [Fault; 6] = [
        Fault::KillLeader,
        Fault::KillFollower,
        Fault::KillAll,
        Fault::PauseLeader,
        Fault::PauseFollower,
        Fault::DeleteFolder,
    ];

    /// Whether the other servers must go on within [`max_silence`].
    #[must_use]
    pub fn is_kill(self) -> bool {
        matches!(
            self,
            Fault::KillLeader | Fault::KillFollower | Fault::DeleteFolder
        )
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Fault::KillLeader => "kill the leader",
            Fault::None => "no fault",
            Fault::KillFollower => "kill a follower",
            Fault::KillAll => "kill all servers",
            Fault::PauseLeader => "pause the leader",
            Fault::PauseFollower => "pause a follower",
            Fault::DeleteFolder => "delete the folder of a follower",
        })
    }
}

/// After one server was killed, some client must get an answer within this time. More than three
/// servers may split a vote, which takes another election timeout.
#[must_use]
pub fn max_silence(servers: u16) -> Micros {
    Micros::millis(if servers > 3 { 500 } else { 300 })
}

const CLIENTS: u32 = 12;
/// How long a server stays away.
const FAULT_DURATION: Duration = Duration::from_millis(1_500);
const CALM: Duration = Duration::from_millis(500);

#[derive(Debug)]
pub struct Round {
    pub fault: Fault,
    pub node: usize,
    pub verdict: Verdict,
    /// The longest time without an answer to any client, while the server was away.
    pub silence: Micros,
}

impl fmt::Display for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Verdict {
            answers,
            unknown,
            undecided,
            ..
        } = self.verdict;
        write!(
            f,
            "{:<32} n{}  {answers:>6} answers, {unknown} unknown, {undecided} undecided, longest time \
             without answers {} ms",
            self.fault.to_string(),
            self.node,
            self.silence.as_micros() / 1_000
        )
    }
}

/// Lets one fault happen under load, and judges what the clients saw. `name` must be new for the
/// cluster.
pub fn round(cluster: &mut Cluster, fault: Fault, name: &str) -> Result<Round> {
    cluster.wait_until_whole()?;
    let clock = Clock::start();
    let load = Load::start(cluster.ports(), CLIENTS, name, clock);
    sleep(CALM);

    let leader = cluster.wait_for_leader()?;
    let follower = leader % cluster.ports().len() + 1;
    let node = match fault {
        Fault::KillLeader | Fault::KillAll | Fault::PauseLeader | Fault::None => leader,
        Fault::KillFollower | Fault::PauseFollower | Fault::DeleteFolder => follower,
    };
    let begin = clock.now();
    match fault {
        Fault::KillLeader | Fault::KillFollower => cluster.kill(node)?,
        Fault::None => {}
        Fault::KillAll => cluster.nodes().try_for_each(|node| cluster.kill(node))?,
        Fault::PauseLeader | Fault::PauseFollower => cluster.signal(node, "STOP")?,
        Fault::DeleteFolder => {
            cluster.kill(node)?;
            fs::remove_dir_all(cluster.folder(node))?;
        }
    }
    sleep(FAULT_DURATION);

    let end = clock.now();
    match fault {
        Fault::KillLeader | Fault::KillFollower | Fault::DeleteFolder => cluster.start(node)?,
        Fault::KillAll => cluster.start_all()?,
        Fault::None => {}
        Fault::PauseLeader | Fault::PauseFollower => cluster.signal(node, "CONT")?,
    }
    let after = || format!("after \"{fault}\" of n{node}");
    cluster.wait_until_whole().with_context(after)?;
    sleep(CALM);

    let notes = load.finish();
    let verdict = judge::judge(&notes);
    verdict.ensure_linearizable().with_context(after)?;
    Ok(Round {
        fault,
        node,
        silence: judge::longest_silence(&notes, begin, end),
        verdict,
    })
}
