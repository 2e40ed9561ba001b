//! `flotilla certs`: an authority for one cluster, and one certificate for all its servers.

use super::tls::{AUTHORITY, CERTIFICATE, KEY, Tls};
use crate::cli::files::replace;
use crate::host::timed::calendar;
use anyhow::{Context, Result, anyhow, ensure};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, date_time_ymd,
};
use std::fs;
use std::path::Path;
use std::time::Duration;

const AUTHORITY_KEY: &str = "ca.key";
const AUTHORITY_DAYS: u32 = 7_300;
const DAY: Duration = Duration::from_secs(86_400);

/// Valid from yesterday, because clocks differ.
fn parameters(title: &str, names: Vec<String>, days: u32) -> Result<CertificateParams> {
    let mut parameters = CertificateParams::new(names)?;
    let now = date_time_ymd(1970, 1, 1) + Duration::from_micros(calendar().0);
    (parameters.not_before, parameters.not_after) = (now - DAY, now + DAY * days);
    parameters
        .distinguished_name
        .push(DnType::CommonName, title);
    Ok(parameters)
}

/// Keeps an authority that is there. Returns whether it made one.
pub fn write(dir: &Path, hosts: &[String], days: u32) -> Result<bool> {
    for host in hosts {
        let is_name = !host.is_empty()
            && host
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || ".-_*".contains(letter));
        ensure!(
            is_name || host.parse::<std::net::IpAddr>().is_ok(),
            "{host:?} is no host name or IP address. Give each alone, without a port"
        );
    }
    fs::create_dir_all(dir).with_context(|| dir.display().to_string())?;
    let (is_new, key_path) = (!dir.join(AUTHORITY).exists(), dir.join(AUTHORITY_KEY));
    let mut authority = parameters("Flotilla authority", Vec::new(), AUTHORITY_DAYS)?;
    authority.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    authority.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    if is_new {
        let key = KeyPair::generate()?;
        replace(&key_path, key.serialize_pem().as_bytes())?;
        replace(
            &dir.join(AUTHORITY),
            authority.self_signed(&key)?.pem().as_bytes(),
        )?;
    }
    let key = fs::read_to_string(&key_path).with_context(|| {
        format!(
            "to renew the certificate, this needs {}",
            key_path.display()
        )
    })?;
    let issuer = Issuer::new(
        authority,
        KeyPair::from_pem(&key).with_context(|| key_path.display().to_string())?,
    );
    let names = hosts
        .iter()
        .cloned()
        .chain(["localhost", "127.0.0.1", "::1"].map(String::from));
    let (mut server, key) = (
        parameters("Flotilla server", names.collect(), days)?,
        KeyPair::generate()?,
    );
    server.use_authority_key_identifier_extension = true;
    server.is_ca = IsCa::ExplicitNoCa;
    server.extended_key_usages = vec![
        ExtendedKeyUsagePurpose::ServerAuth,
        ExtendedKeyUsagePurpose::ClientAuth,
    ];
    replace(
        &dir.join(CERTIFICATE),
        server.signed_by(&key, &issuer)?.pem().as_bytes(),
    )?;
    replace(&dir.join(KEY), key.serialize_pem().as_bytes())?;
    Tls::open(dir)
        .map(|_| is_new)
        .map_err(|error| anyhow!(error))
}
