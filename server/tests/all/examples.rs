//! The examples of `docs/contribute/host.md` run. They are modules here, so they add no program to
//! link.

#[path = "../../../core/replica/examples/one_server.rs"]
mod one_server;
#[path = "../../../core/replica/examples/redis_commands.rs"]
mod redis_commands;
#[path = "../../../core/raft/examples/replicated_sum.rs"]
mod replicated_sum;
#[path = "../../../core/replica/examples/three_servers.rs"]
mod three_servers;
