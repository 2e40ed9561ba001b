//! The loads of `bench overload`: what the clients send, and over which links.

use clap::ValueEnum;
use flotilla_core::types::Rng;
use flotilla_soak::relay::Link;
use std::time::Duration;

pub const VALUE_BYTES: usize = 500_000;
const SMALL_JOB_BYTES: usize = 100;
pub const BITS_PER_SECOND: u64 = 20_000_000;
pub const UNLIMITED: Link = Link {
    bits_per_second: u64::MAX,
    round_trip: Duration::ZERO,
};

const CHEAP_SCRIPT: &str = "return redis.call('INCR', 'runs')";
const LONG_SCRIPT: &str = "for i = 1, tonumber(ARGV[1]) do end return redis.call('INCR', 'runs')";
const LONG_SCRIPT_WITH_REPLY: &str =
    "for i = 1, tonumber(ARGV[1]) do end return string.rep('x', 10000)";

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Load {
    /// SET of 500 kB
    Requests,
    /// LPOP of 500 kB
    Replies,
    /// LPOP of jobs of which a random fifth have 500 kB, and the others 100 bytes
    MixedJobs,
    /// EVAL of a long loop
    Scripts,
    /// LPOP of 500 kB, beside as many clients with cheap scripts
    RepliesAndCheap,
    /// EVAL of a long loop, beside as many clients that run the same script without any turn
    ScriptsAndCheap,
    /// Cheap scripts over round trips of 30 ms, beside one long script with a reply of 10 kB
    OneSlowScript,
    /// A cheap script from each client after 4 idle seconds, over round trips of 80 ms
    Bursts,
    /// Cheap scripts, while all disks stall for 1.2 s again and again (Linux)
    DiskStalls,
    /// SET of 1 MB on disks of 40 Mbit/s (Linux)
    SlowDisks,
}

/// Clients that each repeat the same command.
pub struct Group {
    pub name: &'static str,
    pub clients: u32,
    pub command: Vec<String>,
    /// The pause after each reply.
    pub pause: Duration,
    /// The clients begin one after the other within this time.
    pub spread: Duration,
}

impl Load {
    pub fn pops(self) -> bool {
        matches!(
            self,
            Load::Replies | Load::MixedJobs | Load::RepliesAndCheap
        )
    }

    /// Draws the size of the next job in the list.
    pub fn job_bytes(self, rng: &mut Rng) -> usize {
        if self == Load::MixedJobs && rng.below(5) > 0 {
            SMALL_JOB_BYTES
        } else {
            VALUE_BYTES
        }
    }

    pub fn link(self) -> Link {
        let distant = |millis| Link {
            round_trip: Duration::from_millis(millis),
            ..UNLIMITED
        };
        match self {
            Load::Requests
            | Load::Replies
            | Load::MixedJobs
            | Load::Scripts
            | Load::RepliesAndCheap
            | Load::ScriptsAndCheap => Link {
                bits_per_second: BITS_PER_SECOND,
                ..UNLIMITED
            },
            Load::OneSlowScript => distant(30),
            Load::Bursts => distant(80),
            Load::DiskStalls | Load::SlowDisks => UNLIMITED,
        }
    }

    pub fn groups(self, clients: u32, turns: u32) -> Vec<Group> {
        let turns = turns.to_string();
        let cheap = Group::cheap(clients, &["EVAL", CHEAP_SCRIPT, "0"]);
        let pops = Group::costly(clients, &["LPOP", "jobs"]);
        let scripts = Group::costly(clients, &["EVAL", LONG_SCRIPT, "0", &turns]);

        match self {
            Load::Requests => vec![Group::of_values(clients, VALUE_BYTES)],
            Load::Replies | Load::MixedJobs => vec![pops],
            Load::Scripts => vec![scripts],
            Load::RepliesAndCheap => vec![pops, cheap],
            Load::ScriptsAndCheap => vec![
                scripts,
                Group::cheap(clients, &["EVAL", LONG_SCRIPT, "0", "0"]),
            ],
            Load::OneSlowScript => {
                let mut slow = Group::costly(1, &["EVAL", LONG_SCRIPT_WITH_REPLY, "0", &turns]);
                slow.pause = Duration::from_secs(2);
                vec![slow, cheap]
            }
            Load::Bursts => vec![Group {
                pause: Duration::from_secs(4),
                spread: Duration::ZERO,
                ..cheap
            }],
            Load::DiskStalls => vec![cheap],
            Load::SlowDisks => vec![Group::of_values(clients, 1_000_000)],
        }
    }
}

impl Group {
    fn costly(clients: u32, command: &[&str]) -> Group {
        Group {
            name: "costly",
            clients,
            command: command.iter().map(|word| word.to_string()).collect(),
            pause: Duration::ZERO,
            spread: Duration::ZERO,
        }
    }

    fn of_values(clients: u32, bytes: usize) -> Group {
        Group::costly(clients, &["SET", "value", &"x".repeat(bytes)])
    }

    /// Returns clients that ask a few times a second, as those of a rate limiter do.
    fn cheap(clients: u32, command: &[&str]) -> Group {
        let pause = Duration::from_millis(200);
        Group {
            name: "cheap",
            pause,
            spread: pause,
            ..Group::costly(clients, command)
        }
    }
}
