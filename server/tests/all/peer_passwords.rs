//! A password also protects the port for other servers.

use crate::common::mock_peer::MockPeer;
use crate::common::{Connection, operate, output, program, unstarted};
use anyhow::{Result, ensure};
use flotilla::peer::{Frame, Hello, Traffic};
use flotilla_soak::cluster::{Cluster, wait_for};
use flotilla_types::{ClusterId, NodeId};
use std::fs;
use std::path::{Path, PathBuf};

const UNPROVEN: &str = "it says that it is n2, but it has not proved";
const REFUSED: &str = "authentication failed";

/// Asks a server as a client that knows `password`.
fn ask(cluster: &Cluster, node: usize, password: &str, line: &str) -> Result<String> {
    let mut client = Connection::to(cluster.port(node))?;
    client.ask(&format!("AUTH {password}"))?;
    client.text(line)
}

fn wait_for_ok(cluster: &Cluster, node: usize, password: &str, line: &str) -> Result<()> {
    wait_for(line, || {
        (ask(cluster, node, password, line).ok()? == "OK").then_some(())
    })
}

fn start(cluster: &mut Cluster, node: usize, set: &[&str]) -> Result<()> {
    let flags = Vec::from_iter(set.iter().flat_map(|setting| ["--set", setting]));
    cluster.start_with(node, &flags)
}

/// Starts a server with a password file that has `text`, and returns the file.
fn start_with_file(cluster: &mut Cluster, node: usize, text: &str) -> Result<PathBuf> {
    let file = cluster.folder(node).with_extension("password");
    fs::write(&file, text)?;
    start(
        cluster,
        node,
        &[&format!("password_file={}", file.display())],
    )?;
    Ok(file)
}

/// Creates certificates in `dir`, and returns the setting that names them.
fn certificates(dir: &Path) -> Result<String> {
    output(program().args(["certs", "127.0.0.1", "--dir"]).arg(dir))?;
    Ok(format!("tls.dir={}", dir.display()))
}

#[test]
fn a_server_without_the_highest_password_gets_nothing_with_or_without_tls() -> Result<()> {
    let place = tempfile::tempdir()?;
    let tls = certificates(place.path())?;
    for set in [&["level=10"][..], &[&tls, "tls.clients=false"]] {
        let (mut cluster, _place) = unstarted(1, set)?;
        start(
            &mut cluster,
            1,
            &["password=top-secret", "password_write=shared"],
        )?;
        wait_for_ok(&cluster, 1, "shared", "SET key protected")?;
        cluster.grow();

        for (own, logged) in [
            (&[][..], UNPROVEN),
            (
                &["password_write=shared"],
                "n2 shares no highest-ranking password",
            ),
        ] {
            start(&mut cluster, 2, &[own, &["request_timeout=200ms"]].concat())?;
            cluster.wait_for_log(1, logged)?;
            cluster.wait_for_log(2, REFUSED)?;
            let reply = wait_for("a reply", || {
                ask(&cluster, 2, "shared", "GETSET key stolen").ok()
            })?;
            ensure!(reply.starts_with("CLUSTERDOWN"), "{reply}");
            cluster.kill(2)?;
        }
        assert_eq!(ask(&cluster, 1, "shared", "GET key")?, "protected");
    }
    Ok(())
}

#[test]
fn a_refusal_is_the_same_whatever_the_stranger_has_guessed() -> Result<()> {
    let (mut cluster, _place) = unstarted(1, &["password=secret"])?;
    cluster.start(1)?;
    wait_for_ok(&cluster, 1, "secret", "SET key 1")?;

    let refusal = |id: u64| -> Result<Frame> {
        let hello = Hello {
            cluster: ClusterId(id),
            from: NodeId(2),
            to: NodeId(1),
            traffic: Traffic::Requests,
        };
        MockPeer::connect(cluster.peer_port(1), hello)?.receive()
    };

    let of_wrong_id = refusal(0)?;
    ensure!(matches!(&of_wrong_id, Frame::Refused(why) if why.starts_with(REFUSED)));
    assert_eq!(refusal(std::process::id().into())?, of_wrong_id);
    Ok(())
}

#[test]
fn any_shared_password_suffices_and_an_alert_warns_when_there_is_none() -> Result<()> {
    let (mut cluster, _place) = unstarted(2, &[])?;
    let file = start_with_file(&mut cluster, 1, "old\nor\nmiddle\n")?;
    start_with_file(&mut cluster, 2, "new\r\nor\r\nmiddle\r\n")?;
    wait_for_ok(&cluster, 2, "new", "SET key 1")?;
    let has_alert = || -> Result<bool> {
        let status = operate(
            &cluster,
            1,
            &format!("status --password-file {}", file.display()),
        )?;
        Ok(status.contains("n2 shares no highest-ranking password with this server"))
    };

    fs::write(&file, "old")?;
    wait_for("the alert", || has_alert().ok()?.then_some(()))?;
    wait_for_ok(&cluster, 1, "old", "SET key 2")?;

    fs::write(cluster.folder(2).with_extension("password"), "new\nor\nold")?;
    wait_for("the end of the alert", || {
        (!has_alert().ok()?).then_some(())
    })
}

#[test]
fn a_certificate_suffices_until_level_11_even_for_an_open_connection() -> Result<()> {
    let place = tempfile::tempdir()?;
    let tls = certificates(place.path())?;
    let (mut cluster, _place) = unstarted(1, &[&tls, "tls.clients=false", "level=10"])?;
    start(&mut cluster, 1, &["password=secret"])?;
    cluster.grow();
    start(&mut cluster, 2, &["request_timeout=200ms"])?;
    wait_for_ok(&cluster, 2, "none", "SET key 1")?;
    cluster.wait_for_log(1, "no-common-password")?;

    wait_for_ok(&cluster, 1, "secret", "CONFIG SET level 11")?;
    cluster.wait_for_log(2, REFUSED)?;
    ensure!(ask(&cluster, 2, "none", "SET key 2")? != "OK");

    // After a restart, the level in the log counts, and not the one in the settings.
    cluster.kill(1)?;
    let refusals = |cluster: &Cluster| Some(cluster.log(1).ok()?.matches(UNPROVEN).count());
    let before = refusals(&cluster);
    start(&mut cluster, 1, &["password=secret"])?;
    wait_for("a refusal", || (refusals(&cluster) > before).then_some(()))?;
    assert_eq!(ask(&cluster, 1, "secret", "GET key")?, "1");
    Ok(())
}
