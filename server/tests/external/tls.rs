//! TLS between servers, and to `redis-cli`.

use crate::common::{operate, output, program, refused, unstarted};
use anyhow::{Result, ensure};
use flotilla_soak::cluster::wait_for;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

#[test]
fn tls_admits_only_the_clusters_authority_and_is_renewed_without_a_restart() -> Result<()> {
    let (mut cluster, place) = unstarted(3, &[])?;
    let [own, other, forged] = ["own", "other", "forged"].map(|name| place.path().join(name));
    let certs = |dir: &Path| {
        output(
            program()
                .args(["certs", "db1.example.org", "--dir"])
                .arg(dir),
        )
    };
    certs(&own)?;
    certs(&other)?;
    // It trusts both CAs, so only the others can refuse it.
    fs::create_dir(&forged)?;
    fs::write(
        forged.join("ca.crt"),
        [
            fs::read(own.join("ca.crt"))?,
            fs::read(other.join("ca.crt"))?,
        ]
        .concat(),
    )?;
    ["tls.crt", "tls.key"]
        .iter()
        .try_for_each(|name| fs::copy(other.join(name), forged.join(name)).map(drop))?;
    for (node, dir) in [(1, &own), (2, &own), (3, &forged)] {
        cluster.start_with(node, &["--set", &format!("tls.dir={}", dir.display())])?;
    }
    let status = |node, dir: &Path| {
        operate(
            &cluster,
            node,
            &format!("status --tls-dir {}", dir.display()),
        )
    };
    wait_for("a leader", || {
        status(1, &own)
            .ok()
            .filter(|text| text.contains("leads") && text.contains("unreachable"))
    })?;
    cluster.wait_for_log(1, "incoming peer connection closed")?;
    cluster.wait_for_log(3, "refused the connection")?;
    refused(status(1, &other), "certificate");
    refused(operate(&cluster, 1, "status"), "needs TLS");
    let cli = |node, words: &[&str]| {
        output(
            Command::new("redis-cli")
                .args(["--tls", "-p", &cluster.port(node).to_string(), "--cacert"])
                .arg(own.join("ca.crt"))
                .args(words),
        )
    };
    assert_eq!(cli(1, &["SETRANGE", "large", "999999", "x"])?, "1000000\n");
    assert_eq!(cli(2, &["GET", "large"])?.len(), 1_000_001);

    // A renewal with the cluster's CA lets the third server in.
    ["ca.crt", "ca.key"]
        .iter()
        .try_for_each(|name| fs::copy(own.join(name), forged.join(name)).map(drop))?;
    ensure!(certs(&forged)?.contains("its existing CA"));
    wait_for("n3 to join", || {
        cli(3, &["STRLEN", "large"])
            .ok()
            .filter(|reply| reply == "1000000\n")
    })?;
    cluster.wait_for_log(3, "certificates reloaded")?;
    assert_eq!(
        own.join("tls.key").metadata()?.permissions().mode() & 0o777,
        0o600
    );
    Ok(())
}
