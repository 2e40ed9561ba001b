//! What is shown of each server.

use crate::Session;
use flotilla_types::{Instant, with_header};

#[test]
fn a_server_waits_to_vote_only_if_it_would_refuse() {
    for (more, waits) in [
        ("", false),
        ("[raft]\nas_in_paper = false", true),
        (
            "mutants = ['no-wait-after-restart']\n[raft]\nas_in_paper = false",
            false,
        ),
    ] {
        let head = with_header!("name = 'x'\nend = '1s'\nlogs = '1 down / 1 / 1 / 1 / 1'");
        let mut session = Session::parse(&format!("{head}\n{more}")).expect("a scenario");
        session.seek(Instant(1_000), u64::MAX);
        let fourth = &session.frame().nodes[3];
        assert_eq!(fourth.stickiness.is_some(), waits, "{more}");
    }
}
