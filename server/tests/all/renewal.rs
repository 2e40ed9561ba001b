//! Certificates and passwords are renewed while servers run.

use crate::common::{Connection, operate, output, program, refused, unstarted};
use crate::monitoring::get;
use anyhow::{Result, ensure};
use flotilla_soak::cluster::{free_ports, wait_for};
use rcgen::ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
use rcgen::{CertificateParams, DnType, Issuer, KeyPair, date_time_ymd};
use std::fs;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;

const DAY: Duration = Duration::from_secs(86_400);

fn certs(dir: &Path, words: &str) -> Result<String> {
    output(
        program()
            .args(["certs", "--dir"])
            .arg(dir)
            .args(words.split(' ')),
    )
}

/// Replaces tls.crt by one for the same key, which is valid from now until 2040 unless `change`
/// says otherwise.
fn issue(dir: &Path, host: &str, change: impl FnOnce(&mut CertificateParams)) -> Result<()> {
    let key = |name| anyhow::Ok(KeyPair::from_pem(&fs::read_to_string(dir.join(name))?)?);
    let mut authority = CertificateParams::default();
    authority
        .distinguished_name
        .push(DnType::CommonName, "Flotilla authority");
    let mut server = CertificateParams::new([host.into(), "localhost".into()])?;
    server.not_before = date_time_ymd(1970, 1, 1) + UNIX_EPOCH.elapsed()?;
    server.not_after = date_time_ymd(2040, 2, 29);
    change(&mut server);
    let signed = server.signed_by(&key("tls.key")?, &Issuer::new(authority, key("ca.key")?))?;
    Ok(fs::write(dir.join("tls.crt"), signed.pem())?)
}

#[test]
fn the_end_of_a_certificate_is_announced_and_a_failed_renewal_is_tried_again() -> Result<()> {
    let place = tempfile::tempdir()?;
    let port = free_ports(1)[0];
    let dir = place.path();
    certs(dir, "localhost --days 29")?;
    let (mut cluster, _data) = unstarted(
        1,
        &[
            &format!("tls.dir={}", dir.display()),
            &format!("http=:{port}"),
        ],
    )?;
    ensure!(
        output(&mut cluster.command("check", 1))?.contains("Warning: the certificate expires on")
    );
    cluster.start(1)?;
    let says = |path, words: &str| {
        wait_for(words, || {
            get(port, path).ok().filter(|text| text.contains(words))
        })
    };
    let status = || operate(&cluster, 1, &format!("status --tls-dir {}", dir.display()));
    says(
        "/metrics",
        "\"certificate-ends-soon\",severity=\"warning\"} 1",
    )?;

    fs::remove_file(dir.join("tls.crt"))?;
    cluster.wait_for_log(1, "a retry succeeds: can't read")?;
    issue(dir, "other.test", |_| {})?;
    cluster.wait_for_log(1, "lacks the name 127.0.0.1")?;
    issue(dir, "127.0.0.1", |params| params.not_before += DAY)?;
    cluster.wait_for_log(1, "not valid yet")?;
    ensure!(status()?.contains("renewal-failed"));
    issue(dir, "127.0.0.1", |params| {
        params.not_before += Duration::from_secs(3)
    })?;
    says(
        "/metrics",
        "flotilla_certificate_end_timestamp_seconds 2214086400",
    )?;
    says(
        "/metrics",
        "\"certificate-ends-soon\",severity=\"warning\"} 0",
    )?;
    says("/metrics", "\"renewal-failed\",severity=\"warning\"} 0")?;
    ensure!(status()?.contains("Certificate expiry of n1: 2040-02-29 00:00 UTC."));

    issue(dir, "127.0.0.1", |params| {
        params.not_after = params.not_before + Duration::from_secs(6)
    })?;
    says("/readyz", "its certificate has ended")?;
    says("/metrics", "\"certificate-ended\",severity=\"critical\"} 1")?;
    certs(dir, "localhost")?;
    says("/readyz", "200 OK")?;
    status().map(drop)
}

#[test]
fn check_tests_the_names_the_uses_and_the_key_of_a_certificate() -> Result<()> {
    let place = tempfile::tempdir()?;
    let dir = place.path();
    certs(dir, "*.example.org")?;
    let (cluster, _data) = unstarted(2, &[&format!("tls.dir={}", dir.display())])?;
    let check = || output(&mut cluster.command("check", 1));

    let text = check()?;
    ensure!(
        text.contains("valid for *.example.org, localhost, 127.0.0.1, ::1.")
            && !text.contains("Warning: the cert"),
        "{text}"
    );

    let other = format!("servers=:{},127.0.0.2:1", cluster.peer_port(1));
    let text = output(cluster.command("check", 1).args(["--set", &other]))?;
    ensure!(text.contains("lacks the name 127.0.0.2, so n2"), "{text}");

    issue(dir, "127.0.0.1", |params| {
        params.not_after = date_time_ymd(9999, 1, 1)
    })?;
    ensure!(
        !check()?.contains("expires on 9999"),
        "its authority ends earlier"
    );

    issue(dir, "other.test", |_| {})?;
    refused(check(), "lacks the name 127.0.0.1");
    for (only, lacking) in [(ClientAuth, "server"), (ServerAuth, "client")] {
        issue(dir, "127.0.0.1", |params| {
            params.extended_key_usages = vec![only]
        })?;
        refused(
            check(),
            &format!("may not be used for {lacking} authentication"),
        );
    }

    issue(dir, "127.0.0.1", |_| {})?;
    fs::write(dir.join("tls.key"), KeyPair::generate()?.serialize_pem())?;
    refused(check(), "tls.key does not match");

    // The key 1 on the curve P-521 (RFC 5915).
    let label = "EC PRIVATE KEY";
    let key = format!("MFACAQEEQg{}AaAHBgUrgQQAIw==", "A".repeat(86));
    fs::write(
        dir.join("tls.key"),
        format!("-----BEGIN {label}-----\n{key}\n-----END {label}-----\n"),
    )?;
    refused(check(), "an unsupported key type");
    Ok(())
}

#[test]
fn certs_makes_825_days_and_replaces_a_pair_only_by_a_verified_one() -> Result<()> {
    let place = tempfile::tempdir()?;
    let dir = place.path();
    certs(dir, "db1 db2")?;
    let der = CertificateDer::from_pem_file(dir.join("tls.crt"))?;
    let times = Vec::from_iter(
        der.windows(15)
            .filter_map(|bytes| yasna::parse_der(bytes, |reader| reader.read_utctime()).ok()),
    );
    assert_eq!(
        *times[1].datetime() + Duration::from_secs(1),
        *times[0].datetime() + DAY * 825
    );
    ensure!(certs(dir, "db2 db3")?.contains("it lacks db1."));

    fs::write(dir.join("ca.key"), KeyPair::generate()?.serialize_pem())?;
    let files = || ["tls.crt", "tls.key", "ca.key"].map(|name| fs::read(dir.join(name)).ok());
    let before = files();
    refused(certs(dir, "db1"), "must be a pair");
    fs::remove_file(dir.join("ca.crt"))?;
    refused(certs(dir, "db1"), "A renewal needs ca.crt");
    assert_eq!(files(), before);
    Ok(())
}

#[test]
fn an_old_and_a_new_password_are_valid_together_as_people_save_them() -> Result<()> {
    let (mut cluster, place) = unstarted(1, &[])?;
    let [file, of_tool] = ["password", "of-tool"].map(|name| place.path().join(name));
    fs::write(&file, "\r\nold \r\n")?;
    let variables = format!(
        "export FLOTILLA_PASSWORD_FILE='{}' FLOTILLA_PASSWORD_READ='reader\n'",
        file.display()
    );
    cluster.start_after(1, &variables)?;
    let accepts = |password: &str| {
        let reply = Connection::to(cluster.port(1))
            .and_then(|mut connection| connection.text(&format!("AUTH \"{password}\"")));
        reply.is_ok_and(|reply| reply == "OK")
    };
    wait_for("the server", || accepts("old").then_some(()))?;
    ensure!(
        ["reader", "reader\\n", "\\r\\nold "]
            .into_iter()
            .all(accepts)
    );
    ensure!(!accepts("") && !accepts("new"));
    let mut client = Connection::to(cluster.port(1))?;
    client.ask("AUTH old")?;
    let backup = operate(&cluster, 1, &format!("backup {}", of_tool.display()));
    ensure!(!format!("{backup:?}").contains("rescue"));
    refused(backup, "needs a password");

    fs::write(&file, "old\r\nor\r\nnew\nor\nwrapped\nQ==\n")?;
    cluster.wait_for_log(1, "count=3")?;
    ensure!(accepts("old") && accepts("new") && accepts("wrapped\\nQ=="));
    ensure!(!accepts("or") && !accepts("Q=="));
    ensure!(!accepts(r"old\r\nor\r\nnew\nor\nwrapped\nQ=="));
    fs::rename(&file, &of_tool)?;
    cluster.wait_for_log(1, "No such file")?;
    fs::write(&file, " \n")?;
    cluster.wait_for_log(1, "a password must have 1 to")?;
    ensure!(accepts("old") && !accepts("") && !accepts(" "));
    fs::write(&file, "new")?;
    cluster.wait_for_log(1, "count=1")?;
    ensure!(accepts("new") && !accepts("old"));
    assert_eq!(client.text("PING")?, "PONG");
    operate(
        &cluster,
        1,
        &format!("status --password-file {}", of_tool.display()),
    )
    .map(drop)
}
