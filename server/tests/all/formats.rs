//! A server reads what earlier versions wrote, and says what to do if it can't.
//!
//! Each folder in `formats` has the data of a server, and is named after the formats of its files. A new
//! format gets a new folder, and the others stay.
//!
//! The data comes from a cluster `00000000000000f1` of one server, with `snapshot.entries=15`,
//! `raft.trailing_entries=5` and `storage.segment_bytes=1024`. It got 40 times `SET key-1 "value 1"` with
//! these numbers, then `DEL key-7`, `SET color blue`, `APPEND color s`, `INCR counter`, `MSET a 1 b 2` and
//! `SET later x EX 86400`.

use anyhow::{Context, Result, ensure};
use flotilla::peer::{Frame, MAGIC, READABLE, decode};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{PATIENCE, free_ports, wait_for};
use flotilla_storage::{Config, Directory, HardState, Identity, LogEntry, Record, recover};
use flotilla_types::{ClusterId, Incarnation, Index, NodeId, Position, Term};
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};

#[test]
fn the_data_of_earlier_formats_is_read() -> Result<()> {
    let formats = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/formats");
    let mut read = 0;
    for format in fs::read_dir(formats)? {
        let format = format?.path();
        check(&format).with_context(|| format.display().to_string())?;
        read += 1;
    }
    ensure!(read > 0, "no formats");
    Ok(())
}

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

/// Each folder has these keys, partly in a snapshot and partly in the log after it.
fn check(format: &Path) -> Result<()> {
    let place = tempfile::tempdir()?;
    for file in fs::read_dir(format)? {
        let file = file?;
        fs::copy(file.path(), place.path().join(file.file_name()))?;
    }
    let [port, peer_port] = free_ports(2)[..] else {
        unreachable!("two were wanted");
    };
    let mut server = serve(place.path(), port, peer_port).spawn()?;
    let mut client = wait_for("the server to listen", || {
        Client::connect(port, PATIENCE).ok()
    })?;
    let mut ask = |line: &str| client.ask(&line.split(' ').collect::<Vec<_>>());
    let bulk = |text: &str| Reply::Bulk(text.to_owned().into());
    let keys = (1..=40).filter(|key| *key != 7);
    for key in keys {
        assert_eq!(
            ask(&format!("GET key-{key}"))?,
            bulk(&format!("value {key}"))
        );
    }
    for (key, value) in [("color", "blues"), ("counter", "1"), ("a", "1"), ("b", "2")] {
        assert_eq!(ask(&format!("GET {key}"))?, bulk(value));
    }
    assert_eq!(ask("GET key-7")?, Reply::Nil);
    let Reply::Integer(left) = ask("TTL later")? else {
        unreachable!("TTL returns a number");
    };
    ensure!((86_000..=86_400).contains(&left), "{left} s are left");
    assert_eq!(ask("DBSIZE")?, Reply::Integer(44));
    drop(server.stdin.take());
    ensure!(server.wait()?.success());
    Ok(())
}

#[test]
fn a_server_says_what_to_do_if_a_newer_version_wrote_its_log() -> Result<()> {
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
        payload: "a command of a newer version".into(),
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
        (READABLE.start() - 1, "upgrade the other server"),
        (READABLE.end() + 1, "upgrade n1 first"),
    ];
    for (version, advice) in cases {
        let mut socket = wait_for("the server to listen", || {
            TcpStream::connect(("127.0.0.1", peer_port)).ok()
        })?;
        socket.write_all(&[&MAGIC[..8], &[version]].concat())?;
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
