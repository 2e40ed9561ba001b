//! What a server tells about itself.

use crate::budget::Budget;
use crate::resp::Reply;
use crate::stats::Stats;
use flotilla_raft::{Role, Standing};
use flotilla_replica::Replica;
use flotilla_types::Duration;
use std::fmt::Write as _;

/// In the format of Redis. `role` and `loading` are for clients that ask for them.
#[must_use]
pub fn reply(replica: &Replica, stats: &Stats, clients: &Budget) -> Reply {
    let raft = replica.raft();
    let leader = raft.leader().map(|leader| leader.to_string());
    let role = match raft.role() {
        Role::Leader(_) => "leader",
        Role::Follower(_) => "follower",
        Role::PreCandidate(_) | Role::Candidate(_) => "candidate",
    };
    let standing = match raft.standing() {
        Standing::Voter => "voter",
        Standing::Learner => "learner",
        Standing::NonMember => "non-member",
        Standing::VoteOnHold => "vote on hold",
    };
    let founding = replica.founding().map(|id| id.to_string());
    let cache = replica.cache();
    let mut text = String::new();
    let mut section = |name: &str, lines: &[(&str, String)]| {
        let _ = write!(text, "# {name}\r\n");
        for (name, value) in lines {
            let _ = write!(text, "{name}:{value}\r\n");
        }
        text += "\r\n";
    };
    section(
        "Server",
        &[
            ("flotilla_version", env!("CARGO_PKG_VERSION").into()),
            ("process_id", std::process::id().to_string()),
            ("loading", "0".into()),
        ],
    );
    section(
        "Clients",
        &[
            ("connected_clients", clients.connections().to_string()),
            ("mem_clients_normal", clients.used().to_string()),
        ],
    );
    section(
        "Memory",
        &[
            ("used_memory", cache.memory().to_string()),
            ("maxmemory", cache.config().maxmemory.to_string()),
            ("maxmemory_policy", cache.policy().to_string()),
        ],
    );
    section("Replication", &[("role", "master".into())]);
    section(
        "Raft",
        &[
            ("raft_node", replica.id().to_string()),
            ("raft_incarnation", raft.incarnation().to_string()),
            ("raft_role", role.into()),
            ("raft_leader", leader.unwrap_or_else(|| "none".into())),
            ("raft_vote", standing.into()),
            ("raft_term", raft.term().to_string()),
            ("raft_last", raft.log().last().index.to_string()),
            ("raft_commit", raft.commit().to_string()),
            ("raft_applied", replica.applied().index.to_string()),
            ("raft_level", replica.cache().level().to_string()),
            ("raft_founding", founding.unwrap_or_else(|| "none".into())),
        ],
    );
    section(
        "Cache",
        &[
            ("cache_keys", cache.len().to_string()),
            ("cache_bytes", cache.bytes().to_string()),
            ("cache_sessions", cache.sessions().count().to_string()),
        ],
    );
    let micros = |time: Duration| time.as_micros().to_string();
    let writes = &stats.log_writes;
    section(
        "Work",
        &[
            ("messages_sent", stats.messages.to_string()),
            ("reads_answered", stats.reads_answered.to_string()),
            ("log_writes", writes.count().to_string()),
            ("log_write_p90_us", micros(writes.percentile(90))),
            ("longest_step_us", micros(stats.longest_step)),
            ("model_keys_chosen", stats.model_chosen.to_string()),
            ("model_answers_unusable", stats.model_unusable.to_string()),
        ],
    );
    Reply::text(text)
}
