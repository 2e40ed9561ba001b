//! The Raft of the paper. A handler calls a function `decide_*`, which asks a rule in `rules.rs`,
//! and then acts on the answer. The crate's overview maps figure 2 to these handlers.
//!
//! | section | subject | files, in the order to read them |
//! |---|---|---|
//! | 5.1 | a server's state | `role`, `entry`, `log` |
//! | 5.2 | elections | `election_timer`, `election`, `voting` |
//! | 5.3 | replication | `leader`, `progress`, `replication`, `follower`, `durability` |
//! | 5.4 | committing | `commit` |
//! | 6 | changes of members | `membership`, `membership_log`, `membership_change` |
//! | 7 | snapshots | `compaction`, `snapshot_sending`, `snapshot` |
//! | 8 | reads | `reads` |

pub(crate) mod commit;
pub(crate) mod compaction;
pub(crate) mod durability;
pub(crate) mod election;
pub(crate) mod election_timer;
pub(crate) mod entry;
pub(crate) mod follower;
pub(crate) mod leader;
pub(crate) mod log;
pub(crate) mod membership;
pub(crate) mod membership_change;
pub(crate) mod membership_log;
pub(crate) mod progress;
pub(crate) mod reads;
pub(crate) mod replication;
pub(crate) mod role;
pub(crate) mod snapshot;
pub(crate) mod snapshot_sending;
pub(crate) mod voting;
