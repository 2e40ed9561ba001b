//! Ports for servers, which no other test takes, in this process or in another.

use std::net::{Ipv4Addr, TcpListener, UdpSocket};
use std::ops::Range;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use std::{mem, process, thread};

/// The first port of the first block. The blocks lie below the ports that the system gives to
/// outgoing connections, so that a server that was killed finds its port free.
const FIRST: u16 = 10_000;
const BLOCKS: u32 = 55;
/// The number of ports in a block. Only the first ports of a block are handed out: `flotilla dev`
/// also takes some that are 100 to 300 higher.
const BLOCK: u16 = 400;
const HANDED_OUT: u16 = 100;

/// Returns `count` free ports. Each port is handed out once.
#[must_use]
pub fn free_ports(count: u16) -> Vec<u16> {
    static LEFT: Mutex<Range<u16>> = Mutex::new(0..0);
    let mut left = LEFT.lock().unwrap_or_else(PoisonError::into_inner);
    let mut ports = Vec::new();
    while ports.len() < usize::from(count) {
        match left.next() {
            Some(port) if TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok() => {
                ports.push(port)
            }
            Some(_) => {}
            None => *left = reserve_block(),
        }
    }
    ports
}

/// Reserves a block of ports. A process owns a block by holding the UDP port of its first number,
/// until it ends. Waits if all are taken.
fn reserve_block() -> Range<u16> {
    loop {
        for block in (0..BLOCKS).map(|offset| (process::id() % BLOCKS + offset) % BLOCKS) {
            let first = FIRST + block as u16 * BLOCK;
            if let Ok(socket) = UdpSocket::bind((Ipv4Addr::LOCALHOST, first)) {
                mem::forget(socket);
                return first..first + HANDED_OUT;
            }
        }
        thread::sleep(Duration::from_millis(100));
    }
}
