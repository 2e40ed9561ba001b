//! `timeout` and `tcp-keepalive`, which end the connections of idle clients and of vanished ones.

use socket2::{SockRef, TcpKeepalive};
use std::io;
use std::time::Duration;
use tokio::net::TcpStream;

/// How many keepalive probes may go unanswered, as in Redis. Together they take `tcp-keepalive`
/// again.
const PROBES: u32 = 3;
/// The longest keepalive time that Linux accepts, in seconds.
const MAX_KEEPALIVE: u32 = 32_767;

/// The two timeouts, in seconds. 0 turns one off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    idle: u32,
    keepalive: u32,
}

/// The defaults are those of Redis.
impl Default for Timeouts {
    fn default() -> Timeouts {
        Timeouts {
            idle: 0,
            keepalive: 300,
        }
    }
}

impl Timeouts {
    pub const NAMES: [&str; 2] = ["timeout", "tcp-keepalive"];

    /// Parses and sets the timeout `name`, which is one of [`Timeouts::NAMES`]. The error says what
    /// would be right.
    pub fn set(&mut self, name: &str, text: &str) -> Result<(), String> {
        let (setting, max_seconds) = if name == Timeouts::NAMES[0] {
            (&mut self.idle, i32::MAX as u32)
        } else {
            (&mut self.keepalive, MAX_KEEPALIVE)
        };
        let seconds = text.strip_suffix('s').unwrap_or(text).parse().ok();
        *setting = seconds
            .filter(|seconds| *seconds <= max_seconds)
            .ok_or_else(|| {
                format!("a number of seconds up to {max_seconds}, or 0 to turn it off")
            })?;
        Ok(())
    }

    pub fn settings(self) -> impl Iterator<Item = (&'static str, String)> {
        let values = [self.idle, self.keepalive].map(|seconds| seconds.to_string());
        Timeouts::NAMES.into_iter().zip(values)
    }

    pub fn idle(self) -> Option<Duration> {
        (self.idle > 0).then(|| Duration::from_secs(self.idle.into()))
    }

    pub fn keep_alive(self, socket: &TcpStream) -> io::Result<()> {
        if self.keepalive == 0 {
            return Ok(());
        }
        let probes = TcpKeepalive::new()
            .with_time(Duration::from_secs(self.keepalive.into()))
            .with_interval(Duration::from_secs((self.keepalive / PROBES).max(1).into()))
            .with_retries(PROBES);
        SockRef::from(socket).set_tcp_keepalive(&probes)
    }
}
