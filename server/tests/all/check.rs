//! `check` fails where a start would, and warns of what is probably a mistake.

use crate::common::{output, refused, unstarted};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::wait_for;
use std::fs;
use std::net::TcpListener;

#[test]
fn check_and_the_start_refuse_the_same_settings() -> Result<()> {
    let (cluster, place) = unstarted(2, &[])?;
    let file = place.path().join("file");
    let peer = cluster.peer_port(1);
    fs::write(&file, "")?;

    for (setting, why) in [
        (format!("dir={}", file.display()), "is not a directory"),
        (
            format!("dir={}", cluster.folder(2).display()),
            "belongs to n2",
        ),
        (format!("listen=:{peer}"), "the same port in `servers`"),
        (
            format!("http=:{}", cluster.port(1)),
            "the same port in `listen`",
        ),
        (format!("sentinel.listen=:{peer}"), "same port in `servers`"),
        ("sentinel.announce=db1".into(), "set `sentinel.listen` too"),
        (format!("servers=:{peer}"), "belongs to a cluster of 2"),
        ("requirepass=secret".into(), "use `password`"),
        ("port=6379".into(), "use `listen`"),
        ("tls_cert_file=a.crt".into(), "use `tls.dir`"),
    ] {
        for command in ["check", "serve"] {
            refused(
                output(cluster.command(command, 1).args(["--set", &setting])),
                why,
            );
        }
    }
    Ok(())
}

#[test]
fn a_damaged_file_of_the_founders_is_named() -> Result<()> {
    let (cluster, _place) = unstarted(1, &[])?;
    let file = cluster.folder(1).join("servers");
    for (text, fault) in [("", "is empty"), ("\0", "is corrupt")] {
        fs::write(&file, text)?;
        for command in ["check", "serve"] {
            let why = format!("the file {} {fault}", file.display());
            refused(output(&mut cluster.command(command, 1)), &why);
        }
    }
    Ok(())
}

#[test]
fn check_warns_of_probable_mistakes() -> Result<()> {
    let (cluster, place) = unstarted(1, &[])?;
    let check = |settings: &[&str]| {
        output(
            cluster
                .command("check", 1)
                // It warns of variables like FLOTILLA_REDIS, which is for the tests.
                .env_clear()
                .args(settings.iter().flat_map(|setting| ["--set", setting])),
        )
    };
    ensure!(!check(&[])?.contains("Warning"));

    let file = place.path().join("password");
    let taken = TcpListener::bind("127.0.0.1:0")?;
    fs::write(&file, "old\nnew\n")?;
    for (settings, warning) in [
        (
            &["cluster=00000000deadbeef"][..],
            "would quarantine that data",
        ),
        (&["maxmemory=512"], "`maxmemory` is only 512 bytes"),
        (
            &["maxmemory=4gb", "cache.capacity_bytes=1gb"],
            "keys and values to 1 GiB",
        ),
        (
            &[&format!("listen={}", taken.local_addr()?)],
            "can't listen on",
        ),
        (
            &[&format!("password_file={}", file.display())],
            "put a line `or` between them",
        ),
    ] {
        let text = check(settings)?;
        ensure!(text.contains(warning), "no {warning} in {text}");
    }
    Ok(())
}

#[cfg(target_os = "linux")]
#[test]
fn a_server_starts_only_with_the_address_space_that_scripts_need() -> Result<()> {
    let (mut cluster, _place) = unstarted(1, &[])?;
    let check = "(shift; \"$0\" check \"$@\" >&2)";

    cluster.start_after(1, &format!("ulimit -v {}; {check}", 4 << 20))?;
    let process = cluster.process(1)?;
    let status = wait_for("the server to exit", || process.try_wait().ok()?)?;
    assert_eq!(status.code(), Some(1));
    assert_eq!(
        cluster.log(1)?.matches("Set `ulimit -v unlimited`").count(),
        2
    );

    cluster.start_after(1, &format!("ulimit -v {}; {check}", 64 << 20))?;
    cluster.wait_until_whole()?;
    assert_eq!(
        cluster.log(1)?.matches("allows 64 GiB of virtual").count(),
        2
    );
    Ok(())
}
