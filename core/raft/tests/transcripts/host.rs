//! The commands for what a host may do and ask beyond the papers, as Flotilla's replica does.
//!
//! | command | what it does |
//! |---|---|
//! | `batch n1` / `finish n1` | the inputs between them form one batch |
//! | `announce n1 [except=3]` | the leader tells its followers the commit index |
//! | `step-down n1` / `prolong n1` | the leader steps down, or gives its transfer more time |
//! | `compact n1` | the log drops its trailing entries |
//! | `found n1 NAME` | sets the command with which it would found the cluster |
//! | `foreign n1 [from=2]` | its host finds that its entries differ from there on, or not |
//! | `promise n1 100ms` | it keeps this promise of an earlier run |
//! | `timer n1` | prints when it may campaign and vote |
//! | `links n1` | prints whether entries delay heartbeats, and whether a snapshot should wait |

use super::cluster::Cluster;
use super::runner::{Args, Outcome, nodes};
use flotilla_raft::{HostCheck, Raft, Role};
use flotilla_types::{Index, Instant, Level};

pub fn act(cluster: &mut Cluster, verb: &str, args: &mut Args) -> Outcome {
    let id = args.node().map_err(|error| format!("`{verb}`: {error}"))?;
    let now = cluster.now;
    match verb {
        "batch" => cluster.machine(id).batches = true,
        "finish" => {
            cluster.with(id, |server, now, out| server.complete(now, out));
            cluster.machine(id).batches = false;
        }
        "announce" => {
            let told = nodes(&args.take("except").unwrap_or_default())?;
            let is_told = |node| told.contains(&node);
            cluster.with(id, |server, _, out| server.announce_commit(&is_told, out));
        }
        "step-down" => cluster.with(id, |server, now, out| server.step_down(now, out)),
        "prolong" => cluster.server(id).prolong_transfer(now),
        "compact" => cluster.with(id, |server, now, out| {
            server.drop_trailing_entries(now, out)
        }),
        "found" => cluster
            .server(id)
            .set_founding_command(args.word()?.into(), Level::NEWEST),
        "foreign" => {
            let from = args.take("from").map(|text| text.parse()).transpose()?;
            let check = from.map(Index).map_or_default(HostCheck::DiffersFrom);
            cluster.server(id).set_host_check(check);
        }
        "promise" => cluster.server(id).keep_promise(args.word()?.parse()?),
        "timer" => return Ok(timer(cluster.server(id), now)),
        "links" => return Ok(links(cluster.server(id))),
        unknown => return Err(format!("unknown command `{unknown}`").into()),
    }
    Ok(String::new())
}

fn timer(server: &Raft, now: Instant) -> String {
    let when = |at: Option<Instant>| match at {
        Some(at) if at > now => format!("in {}", at.since(now)),
        Some(_) => "now".into(),
        None => "-".into(),
    };
    format!(
        "{} times out: {}, may campaign: {}, leaves its leader: {}\n",
        server.id(),
        when(server.election_timer().map(|timer| timer.fires_at)),
        when(server.earliest_election()),
        when(server.sticks_until()),
    )
}

fn links(server: &Raft) -> String {
    let Role::Leader(leader) = server.role() else {
        return "it does not lead\n".into();
    };

    let mut text = String::new();
    for follower in &leader.progress {
        let node = follower.node;
        let state = if !follower.has_answered() {
            "have no answer yet"
        } else if server.is_heartbeat_delayed(node) {
            "wait behind entries"
        } else {
            "are not held up"
        };
        text += &format!("heartbeats to {node} {state}\n");
    }
    if server.is_follower_in_need(server.commit()) {
        text += "a snapshot would drop entries that a follower needs\n";
    }
    text
}
