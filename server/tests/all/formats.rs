//! A server says what to do about files and servers of other versions.

use anyhow::{Result, ensure};
use bytes::Bytes;
use flotilla::peer::{Frame, READABLE, decode};
use flotilla_cache::Founding;
use flotilla_soak::cluster::{free_ports, wait_for};
use flotilla_storage::{Config, Directory, HardState, Identity, LogEntry, Record, recover};
use flotilla_types::{CalendarTime, ClusterId, Incarnation, Index, Level, NodeId, Position, Term};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};

fn serve(dir: &Path, port: u16, peer_port: u16) -> Command {
    let mut serve = Command::new(env!("CARGO_BIN_EXE_flotilla"));
    serve
        .args(["serve", "--cluster", "00000000000000f1", "--node", "1"])
        .args(["--listen", &format!("127.0.0.1:{port}")])
        .args(["--servers", &format!("127.0.0.1:{peer_port}")])
        .args(["--until-input-closes", "--dir"])
        .arg(dir)
        .stdin(Stdio::piped());
    serve
}

#[test]
fn a_server_says_what_to_do_if_a_newer_version_wrote_its_log() -> Result<()> {
    let founding = Founding::new(1, CalendarTime(0), &Default::default());
    let of_next_level = [
        &flotilla_cache::StampedCommand::from(founding).encode()[..],
        &[Level::NEWEST.number() + 1],
    ];
    stops_before("a command of a newer version".into())?;
    stops_before(of_next_level.concat().into())
}

fn stops_before(payload: Bytes) -> Result<()> {
    let place = tempfile::tempdir()?;
    let mut disk = Directory::open(place.path())?;
    let identity = Identity {
        cluster: ClusterId(0xf1),
        node: NodeId(1),
        incarnation: Incarnation::FIRST,
    };
    let mut log = recover(&disk, identity, &Config::default())?.wal;

    let position = Position::new(Term(1), Index(1));
    let entry = Record::Entry(LogEntry {
        position,
        kind: 1,
        payload,
    });
    let term = Record::HardState(HardState {
        term: position.term,
        vote: None,
    });
    for op in log.append(&[term, entry]) {
        op.execute(&mut disk)?;
    }
    drop(disk);

    let [port, peer_port] = free_ports(2)[..] else {
        unreachable!("two were wanted");
    };
    let mut server = serve(place.path(), port, peer_port)
        .stderr(Stdio::piped())
        .spawn()?;

    let status = wait_for("the server to stop", || server.try_wait().ok().flatten())?;
    ensure!(!status.success());
    let said = String::from_utf8(server.wait_with_output()?.stderr)?;
    let why = "this version does not know the command in log entry 1: start a newer version";
    ensure!(said.contains(why), "{said}");
    Ok(())
}

#[test]
fn servers_of_other_versions_learn_which_one_to_upgrade() -> Result<()> {
    let place = tempfile::tempdir()?;
    let [port, peer_port] = free_ports(2)[..] else {
        unreachable!("two were wanted");
    };
    let mut server = serve(place.path(), port, peer_port).spawn()?;

    let cases = [
        (READABLE.start() - 1, "start them with the new release"),
        (READABLE.end() + 1, "upgrade it first"),
    ];
    for (version, advice) in cases {
        let mut socket = wait_for("the server to listen", || {
            TcpStream::connect(("127.0.0.1", peer_port)).ok()
        })?;
        socket.write_all(&[&b"FLOTILLA"[..], &[version]].concat())?;
        let mut answer = Vec::new();
        socket.read_to_end(&mut answer)?;
        let refused = decode(&mut answer[..].into())?;
        let said = matches!(&refused, Some(Frame::Refused(why)) if why.ends_with(advice));
        ensure!(said, "{refused:?}");
    }

    drop(server.stdin.take());
    ensure!(server.wait()?.success());
    Ok(())
}
