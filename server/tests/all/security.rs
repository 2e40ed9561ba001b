//! Access with right and wrong credentials.

use crate::common::{Connection, operate, refused};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{Cluster, wait_for};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

fn cluster(place: &Path, servers: u16, set: &[&str]) -> Result<Cluster> {
    Cluster::new(
        Path::new(env!("CARGO_BIN_EXE_flotilla")),
        place,
        servers,
        set,
    )
}

#[test]
fn a_password_gives_its_rights_and_a_stranger_gets_little() -> Result<()> {
    let place = tempfile::tempdir()?;
    let file = place.path().join("password");
    fs::write(&file, "\u{feff}secret-operate\r\n")?;
    let mut cluster = cluster(
        place.path(),
        1,
        &[
            "password_read=secret-read",
            "password_write=secret-write",
            &format!("password_file={}", file.display()),
        ],
    )?;
    cluster.start_with(1, &["-vv"])?;
    let connect = || wait_for("the server", || Connection::to(cluster.port(1)).ok());
    let mut silent = connect()?;
    let mut client = connect()?;
    let lines = [
        "PING",
        "EVAL_RO 'return 1' 0",
        "SET k 1",
        "EVAL 'return 1' 0",
        "CLIENT LIST",
        "CONFIG SET maxmemory 0",
        "FLOTILLA BACKUP",
    ];
    for (greeting, allowed) in [
        ("HELLO 3", 0),
        ("AUTH secret", 0),
        ("AUTH secret-read", 2),
        ("HELLO 3 AUTH default secret-write", 5),
        ("AUTH default secret-operate", 7),
        ("RESET", 0),
    ] {
        client.ask(greeting)?;
        for (place, line) in lines.iter().enumerate() {
            let reply = client.text(line)?;
            ensure!(
                (reply.starts_with("NOAUTH") || reply.starts_with("NOPERM")) == (place >= allowed),
                "after {greeting}, {line} got {reply}"
            );
        }
    }

    let mut operator = connect()?;
    operator.ask("HELLO 2 AUTH default secret-operate SETNAME operator")?;
    client.ask("HELLO 2 AUTH default secret-write SETNAME worker")?;
    let listed = client.text("CLIENT LIST")?;
    ensure!(
        listed.lines().count() == 1 && listed.contains("name=worker"),
        "{listed}"
    );
    let id = operator.text("CLIENT ID")?;
    assert_eq!(client.text(&format!("CLIENT LIST ID {id}"))?, "");
    ensure!(operator.text("CLIENT LIST")?.contains("name=operator"));

    let replies = [
        "AUTH secret-read",
        "EVAL_RO \"return redis.call('del', 'k')\" 0",
        "MULTI",
        "DEL k",
        "EXEC",
        "GET k",
    ]
    .map(|line| client.text(line).unwrap_or_default());
    ensure!(
        replies[1].contains("not allowed")
            && replies[4].starts_with("EXECABORT")
            && replies[5] == "1",
        "{replies:?}"
    );

    let mut guesser = connect()?;
    assert_eq!(
        (0..9)
            .take_while(|guess| guesser.text(&format!("AUTH secret{guess}")).is_ok())
            .count(),
        5
    );
    ensure!(
        connect()?
            .ask_bytes(b"*2\r\n$4\r\nAUTH\r\n$1000000\r\n")?
            .to_string()
            .contains("before AUTH")
    );
    refused(operate(&cluster, 1, "status"), "needs a password");
    operate(
        &cluster,
        1,
        &format!("status --password-file {}", file.display()),
    )?;
    ensure!(
        silent
            .ask_bytes(b"")?
            .to_string()
            .contains("no password within")
    );

    ensure!(!cluster.log(1)?.contains("secret-") && !cluster.log(1)?.contains("secret0"));
    assert_eq!(
        cluster
            .folder(1)
            .join("wal-00000001.log")
            .metadata()?
            .permissions()
            .mode()
            & 0o777,
        0o600
    );
    Ok(())
}
