//! `flotilla certs`: an authority for one cluster, and one certificate for all its servers.

use super::credentials::{AUTHORITY, CERTIFICATE, Credentials, Files, KEY, certificates, read};
use super::x509;
use crate::cli::files::{Unfinished, check_output};
use crate::host::timed::calendar;
use crate::operators::words::date;
use anyhow::{Context, Error, Result, anyhow, ensure};
use flotilla_types::internal::files::FileKind;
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

/// Returns the parameters of a certificate for `days`. Its validity begins up to a day early,
/// because clocks differ. That is part of `days`, and so is the last second (RFC 5280, section
/// 4.1.2.5): Apple's verifier accepts at most 825 days.
fn parameters(title: &str, names: Vec<String>, days: u32) -> Result<CertificateParams> {
    let mut parameters = CertificateParams::new(names)?;
    let now = date_time_ymd(1970, 1, 1) + Duration::from_micros(calendar().0);
    parameters.not_before = now - DAY.min(DAY * days / 100);
    parameters.not_after = parameters.not_before + DAY * days - Duration::from_secs(1);
    parameters
        .distinguished_name
        .push(DnType::CommonName, title);
    Ok(parameters)
}

struct Authority {
    issuer: Issuer<'static, KeyPair>,
    certificate: Vec<u8>,
    /// The private key, if it is new and must still be written.
    new_key: Option<String>,
}

impl Authority {
    /// Loads the folder's authority. It creates one only if the folder has no certificates and
    /// keys, because running servers would not trust it.
    fn of(dir: &Path) -> Result<Authority> {
        let mut own = parameters("Flotilla authority", Vec::new(), AUTHORITY_DAYS)?;
        own.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        own.key_usages = vec![KeyUsagePurpose::KeyCertSign];

        if ![AUTHORITY, AUTHORITY_KEY, CERTIFICATE, KEY]
            .iter()
            .any(|name| dir.join(name).exists())
        {
            let key = KeyPair::generate()?;
            return Ok(Authority {
                certificate: own.self_signed(&key)?.pem().into(),
                new_key: Some(key.serialize_pem()),
                issuer: Issuer::new(own, key),
            });
        }

        let needed = |name| {
            read(dir, name).map_err(Error::msg).with_context(|| {
                format!("nothing was changed. A renewal needs {AUTHORITY} and {AUTHORITY_KEY}, and a new authority needs a new --dir")
            })
        };
        let key = KeyPair::from_pem(&String::from_utf8_lossy(&needed(AUTHORITY_KEY)?))
            .with_context(|| {
                format!(
                    "nothing was changed, because {} can't be used",
                    dir.join(AUTHORITY_KEY).display()
                )
            })?;
        Ok(Authority {
            issuer: Issuer::new(own, key),
            certificate: needed(AUTHORITY)?,
            new_key: None,
        })
    }

    /// Issues a new certificate and key, and verifies them as a server would.
    fn issue(&self, hosts: &[String], days: u32) -> Result<Credentials> {
        let own = ["localhost", "127.0.0.1", "::1"].map(String::from);
        let mut server = parameters("Flotilla server", [hosts, &own].concat(), days)?;
        server.use_authority_key_identifier_extension = true;
        server.is_ca = IsCa::ExplicitNoCa;
        server.extended_key_usages = vec![
            ExtendedKeyUsagePurpose::ServerAuth,
            ExtendedKeyUsagePurpose::ClientAuth,
        ];
        let key = KeyPair::generate()?;
        let files = Files {
            authority: self.certificate.clone(),
            certificate: server.signed_by(&key, &self.issuer)?.pem().into(),
            key: key.serialize_pem().into(),
        };
        Credentials::new(files).map_err(|why| {
            anyhow!("nothing was changed, because {why}. {AUTHORITY} and {AUTHORITY_KEY} must be a pair that `flotilla certs` made")
        })
    }
}

fn former_names(dir: &Path) -> Option<Vec<String>> {
    x509::names(&certificates(CERTIFICATE, &read(dir, CERTIFICATE).ok()?).ok()?[0])
}

/// Writes new certificates to `dir`. Returns what to tell the operator.
pub fn write(dir: &Path, hosts: &[String], days: u32) -> Result<String> {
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
    let authority = Authority::of(dir)?;
    let new = authority.issue(hosts, days)?;
    let mut dropped = former_names(dir).unwrap_or_default();
    let mut files = vec![
        (CERTIFICATE, &new.files.certificate[..]),
        (KEY, &new.files.key),
    ];
    if let Some(key) = &authority.new_key {
        files.extend([
            (AUTHORITY_KEY, key.as_bytes()),
            (AUTHORITY, &authority.certificate),
        ]);
    }
    for (name, _) in &files {
        check_output(&dir.join(name), FileKind::Pem)?;
    }
    fs::create_dir_all(dir).with_context(|| dir.display().to_string())?;
    // All are on the disk before the first replaces a file.
    let written = files
        .iter()
        .map(|(name, bytes)| Unfinished::with(&dir.join(name), bytes));
    written
        .collect::<Result<Vec<_>>>()?
        .into_iter()
        .try_for_each(Unfinished::finish)?;

    let mut text = format!(
        "{} has a certificate for {days} days, signed by {} authority. It ends on {}.\nCopy ca.crt, tls.crt and tls.key to \
         each server's `tls.dir`, and give ca.crt to clients. Keep ca.key to renew.\n",
        dir.display(),
        authority.new_key.map_or("its existing", |_| "a new"),
        date(new.end)
    );
    dropped.retain(|name| !new.names().contains(name) && new.serves(name).is_err());
    if !dropped.is_empty() {
        text += &format!(
            "Warning: unlike the former certificate, it lacks {}. If that is a mistake, run this again with all names.\n",
            dropped.join(", ")
        );
    }
    Ok(text)
}
