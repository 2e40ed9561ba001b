//! Simulates three servers, crashes their leader, and reads a key back.

use flotilla_core::types::{Duration, Instant};
use flotilla_core::view::Session;

const SCENARIO: &str = r#"
    flotilla = 11
    release = "0.12.0"
    name = "From Rust"
    seed = 11
    nodes = 3
    end = "5s"
    actions = [
      { at = "1s", do = "redis", client = 1, command = "SET color blue" },
      { at = "2s", do = "crash", node = 1 },
      { at = "3s", do = "redis", client = 1, command = "GET color" },
    ]
"#;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut cluster = Session::parse(SCENARIO)?;
    cluster.run_until(Instant::ZERO + Duration::secs(5), u64::MAX);

    // Replies are in RESP, the Redis protocol.
    let reply = cluster.transcript(1).pop().and_then(|line| line.output);
    assert_eq!(reply.as_deref(), Some("$4\r\nblue\r\n"));

    let frame = cluster.frame();
    assert!(frame.violations.is_empty());
    for node in frame.nodes {
        println!("n{}: {:?}, {:?}", node.id, node.status, node.role);
    }
    Ok(())
}

#[test]
fn runs() -> Result<(), Box<dyn std::error::Error>> {
    main()
}
