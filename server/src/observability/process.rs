//! What Linux knows of this process. Elsewhere, INFO lacks these fields.

use crate::random;
use std::fs;
use std::sync::LazyLock;

/// Forty hexadecimal digits, by which a tool notices a restart.
pub static RUN_ID: LazyLock<String> =
    LazyLock::new(|| format!("{:016x}{:016x}{:08x}", random(), random(), random() as u32));

/// Returns the current and the peak resident memory in bytes. Linux reports them in KiB.
pub fn resident_bytes() -> Option<(u64, u64)> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let bytes = |name| {
        let (_, rest) = status.split_once(name)?;
        let kibibytes: u64 = rest.split_whitespace().next()?.parse().ok()?;
        Some(kibibytes << 10)
    };
    bytes("VmRSS:").zip(bytes("VmHWM:"))
}

/// Returns the CPU time in user mode and in the kernel.
pub fn cpu_seconds() -> Option<(f64, f64)> {
    // Read fields 14 and 15 of proc_pid_stat(5), in hundredths of a second. Field 2, the name, may
    // have spaces, so count from its closing parenthesis.
    let stat = fs::read_to_string("/proc/self/stat").ok()?;
    let mut times = stat
        .rsplit_once(')')?
        .1
        .split_whitespace()
        .skip(11)
        .map_while(|ticks| Some(ticks.parse::<f64>().ok()? / 100.0));
    times.next().zip(times.next())
}
