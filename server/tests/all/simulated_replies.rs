//! A simulated connection gets the replies that a real one gets. Both have their default settings,
//! and each state has settled before the first command, so that no fault races with a command.

use crate::common::{Connection, three};
use anyhow::{Context, Result};
use flotilla_core::replica::ClientId;
use flotilla_core::sim::{Action, Scenario, TimedAction, Traffic, World};
use flotilla_core::types::{Duration, NodeId};
use flotilla_redis::Value;
use flotilla_soak::cluster::{Cluster, wait_for};
use std::thread;

/// Each of these is sent on a connection of its own, and all at once.
const PROBES: [&[&str]; 5] = [
    &["INCR n"],
    &["GET warm"],
    &["PING"],
    &["MULTI", "INCR m", "EXEC"],
    &["PUBLISH news hello"],
];

/// What happens to a cluster in which n1 leads. The client is connected to n2.
#[derive(Clone, Copy, Debug)]
enum Change {
    Kill(u32),
    Pause(u32),
    /// n2 becomes the leader.
    Promote,
}

use Change::{Kill, Pause, Promote};

const STATES: [&[Change]; 5] = [
    &[],
    &[Kill(1)],
    &[Kill(1), Kill(3)],
    &[Promote, Kill(1), Kill(3)],
    &[Pause(1), Pause(3)],
];

fn simulated(changes: &[Change]) -> Vec<Vec<String>> {
    let mut world = World::new(Scenario::new("x", 1, 3).into());
    let mut replies = vec![Vec::new(); PROBES.len()];
    let mut act = |actions: Vec<Action>, wait: u64| {
        let at = world.now();
        for action in actions {
            world.plan_action(TimedAction { at, action });
        }
        while world
            .next_time()
            .is_some_and(|next| next < at + Duration::secs(wait))
        {
            for event in world.step().iter().flat_map(|step| step.traffic()) {
                if let (Traffic::Reply(reply), 2..) = (&event.traffic, event.connection) {
                    let reply = Value::decode(&mut &reply[..]).expect("a reply");
                    replies[event.connection as usize - 2].push(reply.to_string());
                }
            }
        }
    };
    let lead = |id| Action::TransferLeadership {
        to: Some(NodeId(id)),
    };
    let send = |(lines, connection): (&[&str], u32)| Action::Send {
        client: ClientId(1),
        lines: lines.iter().map(|line| line.to_string()).collect(),
        connection,
        node: Some(NodeId(2)),
    };

    act(Vec::new(), 1);
    act(vec![lead(1)], 1);
    act(vec![send((&["SET warm 1"], 1))], 1);
    for change in changes {
        let action = match *change {
            Kill(id) => Action::Kill { node: NodeId(id) },
            Pause(id) => Action::Pause { node: NodeId(id) },
            Promote => lead(2),
        };
        act(vec![action], 2);
    }
    act(PROBES.into_iter().zip(2..).map(send).collect(), 10);
    replies
}

fn lead(cluster: &Cluster, client: &mut Connection, node: usize) -> Result<()> {
    wait_for("the chosen leader", || {
        client.ask(&format!("FLOTILLA TRANSFER {node}")).ok()?;
        (cluster.leader()? == node).then_some(())
    })
}

fn real(changes: &[Change]) -> Result<Vec<Vec<String>>> {
    let (mut cluster, _place) = three(&[])?;
    let port = cluster.port(2);
    let mut client = Connection::to(port)?;
    lead(&cluster, &mut client, 1)?;
    wait_for("a first write", || {
        (client.text("SET warm 1").ok()? == "OK").then_some(())
    })?;

    for change in changes {
        match *change {
            Kill(id) => cluster.kill(id as usize)?,
            Pause(id) => cluster.signal(id as usize, "STOP")?,
            Promote => lead(&cluster, &mut client, 2)?,
        }
    }
    // A read ends once there is a new leader, or at its deadline, when all dead links have ended.
    client.ask("GET warm")?;

    thread::scope(|scope| {
        let probes = PROBES.map(|lines| {
            scope.spawn(move || {
                let mut connection = Connection::to(port)?;
                let replies = lines
                    .iter()
                    .map(|line| Ok(connection.ask(line)?.to_string()));
                replies.collect::<Result<Vec<_>>>()
            })
        });
        let joined = probes
            .into_iter()
            .map(|probe| probe.join().ok().context("a panic")?);
        joined.collect()
    })
}

#[test]
fn a_simulated_connection_gets_the_replies_of_a_real_one() -> Result<()> {
    let runs = STATES.map(|changes| thread::spawn(|| real(changes)));
    for (changes, run) in STATES.into_iter().zip(runs) {
        let real = run.join().ok().context("a panic")??;
        assert_eq!(simulated(changes), real, "after {changes:?}");
    }
    Ok(())
}
