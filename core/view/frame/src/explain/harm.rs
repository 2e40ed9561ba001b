//! Says what an invariant protects, for a run in which it failed without further harm.

/// Returns the sentence for an invariant. It goes by name, because the failure search's own
/// invariants have no other identifier.
pub fn protects(check: &str) -> String {
    let what = match check {
        "One vote per term" => "elections: a second vote can give a term two leaders",
        "Members follow the log" | "Orders" => {
            "majorities: servers that count different members can elect two leaders"
        }
        "Committed is durable" | "Acknowledged survives" | "Stored commit" | "Histories" => {
            "committed writes: a crash can lose an entry that too few disks have"
        }
        "Stored before OK" | "Commits the sender's" | "Keeps committed" => {
            "writes after disks have lost data: a client could get OK for a write that too few \
             servers have, or a server could mix two histories"
        }
        "Promises" => {
            "votes and commits: a server that claims more than it has stored can cause two leaders, \
             or a lost write"
        }
        "Commit index only grows" | "Acknowledged is committed" | "Applied is committed" => {
            "what clients were told: a new leader can replace an entry that is not committed"
        }
        "A lease excludes others" | "Leases" | "Messages" => {
            "reads: an old leader can return an outdated value while a new one takes writes"
        }
        "Reads" => "reads: a server that lacks a committed write can return an outdated value",
        "Returns" => {
            "writes and reads after a restart: a server that trusts its past can elect a leader that \
             lacks writes, or return an outdated value"
        }
        "Knows its files" | "Restart" | "Snapshots" => {
            "restarts: after a crash at this moment, a server could lack part of its data"
        }
        "Within bounds" | "Folder" => {
            "memory and disks: without a bound, a server runs out of them"
        }
        "Expiry" | "Expired keys" => {
            "expiry: a client could find a key after its time, or lose a lock too early"
        }
        "Bounded work" | "Overload" | "Catch-up" | "Rest" => {
            "service under load: repeated work leaves no room for new writes"
        }
        "Progress" | "Elections" | "Service" | "Writes" | "Late" | "Calm" | "Answers are used" => {
            "availability: clients wait, although a healthy majority could serve them"
        }
        "Readiness" | "True alerts" => "operators: they act on what a server says about its health",
        // The other invariants judge what commands do, and what applications see.
        _ => "applications: they rely on getting the replies that a single cache would give",
    };
    format!("This check protects {what}.")
}
