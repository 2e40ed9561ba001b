//! What the port for Redis clients refuses, and what it says of a write without an answer.

use crate::common::{ask, three};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::PATIENCE;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};

#[test]
fn the_body_of_an_http_request_is_not_executed() -> Result<()> {
    let (cluster, _place) = three(&[])?;
    for head in ["POST / HTTP/1.1", "PUT / HTTP/1.1\r\nhost: localhost"] {
        let mut socket = TcpStream::connect((Ipv4Addr::LOCALHOST, cluster.port(1)))?;
        socket.set_read_timeout(Some(PATIENCE))?;
        socket.write_all(format!("{head}\r\n\r\nSET body 1\r\nQUIT\r\n").as_bytes())?;
        let mut replies = String::new();
        socket.read_to_string(&mut replies)?;
        ensure!(!replies.contains("OK"), "{replies}");
    }
    assert_eq!(ask(&cluster, 1, "GET body")?, "(nil)");
    Ok(())
}

#[test]
fn a_write_that_may_have_been_applied_has_a_word_of_its_own() -> Result<()> {
    let (mut cluster, _place) = three(&["request_timeout=2s"])?;
    let leader = cluster.wait_for_leader()?;
    assert_eq!(ask(&cluster, leader, "INCR counter")?, "1");
    for node in cluster.nodes().filter(|node| *node != leader) {
        cluster.signal(node, "STOP")?;
    }
    for (line, word) in [
        ("INCR counter", "UNCERTAIN "),
        ("GET counter", "CLUSTERDOWN "),
    ] {
        let reply = ask(&cluster, leader, line)?;
        ensure!(reply.starts_with(word), "{line}: {reply}");
    }
    Ok(())
}
