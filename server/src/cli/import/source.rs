//! Connects to the Redis that a URL names, and reads a server's INFO.

use crate::cli::redis_client::{RedisClient, with_port};
use crate::security::credentials::reason;
use crate::security::tls;
use crate::system::files::read_text;
use anyhow::{Context, Result, anyhow, bail, ensure};
use clap::Args;
use flotilla_redis::Value;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::{CertificateError, ClientConfig, Error, RootCertStore};

const TLS_SCHEMES: [&str; 2] = ["rediss", "valkeys"];

#[derive(Args)]
pub struct Certificates {
    /// For rediss://: the source's CA certificate. Defaults to the system's trusted CAs.
    #[arg(long, value_name = "FILE")]
    source_ca: Option<PathBuf>,
    /// For rediss://: a client certificate, if the source requires one.
    #[arg(long, value_name = "FILE", requires = "source_key")]
    source_cert: Option<PathBuf>,
    /// The private key of --source-cert.
    #[arg(long, value_name = "FILE", requires = "source_cert")]
    source_key: Option<PathBuf>,
}

impl Certificates {
    /// Refuses certificates for a source without TLS. An operator who names certificates expects
    /// the password to be encrypted.
    pub fn check(&self, source: &str) -> Result<()> {
        let uses_tls = source
            .split_once("://")
            .is_some_and(|(scheme, _)| TLS_SCHEMES.contains(&scheme));
        ensure!(
            uses_tls || (self.source_ca.is_none() && self.source_cert.is_none()),
            "--source-ca and --source-cert need a source that begins with rediss://"
        );
        Ok(())
    }

    fn config(&self) -> Result<Arc<ClientConfig>> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(match &self.source_ca {
            Some(file) => pem::<CertificateDer>(file, "certificate")?,
            None => rustls_native_certs::load_native_certs().certs,
        });
        let builder = tls::client()
            .map_err(|error| anyhow!(error))?
            .with_root_certificates(roots);
        let (Some(chain), Some(key)) = (&self.source_cert, &self.source_key) else {
            return Ok(builder.with_no_client_auth().into());
        };
        let key: PrivateKeyDer = pem(key, "private key without a passphrase")?.remove(0);
        let config = builder.with_client_auth_cert(pem(chain, "certificate")?, key);
        match config {
            Err(error @ Error::InvalidCertificate(_)) => Err(refusal("--source-cert", &error)),
            config => Ok(config
                .context("--source-key can't be used with --source-cert")?
                .into()),
        }
    }
}

/// Builds the error for a rejected certificate. Redis uses OpenSSL, which accepts more certificates
/// than rustls does.
fn refusal(whose: &str, error: &Error) -> anyhow::Error {
    let first = match error {
        Error::InvalidCertificate(
            CertificateError::UnknownIssuer | CertificateError::BadSignature,
        ) => "Pass its CA certificate with --source-ca, or save",
        _ => "Save",
    };
    anyhow!(
        "{whose} can't be used: {}. {first} the data with `redis-cli --tls --rdb dump.rdb`, which accepts more certificates, and import that file",
        reason(error)
    )
}

/// Reads the items of a PEM file, and fails if it has none.
fn pem<T: PemObject>(file: &Path, what: &str) -> Result<Vec<T>> {
    let text = read_text(file).with_context(|| file.display().to_string())?;
    let all: Result<Vec<T>, _> = T::pem_slice_iter(text.as_bytes()).collect();
    let all = all.ok().filter(|all| !all.is_empty());
    all.with_context(|| format!("{} has no {what} in PEM format", file.display()))
}

/// Connects and authenticates. Also returns the database, if the address names one.
pub fn connect(
    scheme: &str,
    address: &str,
    certificates: &Certificates,
) -> Result<(RedisClient, Option<u64>)> {
    let (config, advice) = match scheme {
        "redis" | "valkey" => (
            None,
            "can't reach the source (if it uses TLS, write rediss://)",
        ),
        _ if TLS_SCHEMES.contains(&scheme) => (
            Some(certificates.config()?),
            "can't reach the source (it may need --source-ca for its CA, and --source-cert for a \
             client certificate)",
        ),
        _ => bail!(
            "{scheme}:// is not supported: use redis:// or rediss://, or save a file with `redis-cli --rdb`"
        ),
    };

    ensure!(
        !address.contains('@'),
        "put the Redis password in REDISCLI_AUTH, as PASSWORD or USER:PASSWORD, not in the \
         address"
    );
    let (address, only) = address.split_once('/').unwrap_or((address, ""));
    let only = (!only.is_empty()).then(|| only.parse::<u64>()).transpose();
    let only = only.context("only a database number may follow the address")?;

    let mut redis = RedisClient::connect_with(&with_port(address), config).map_err(|error| {
        match error.downcast_ref().and_then(tls::refused_certificate) {
            Some(cause) => refusal("the source", cause),
            None => error.context(advice),
        }
    })?;
    // Send a PING, because a refusal of the client's certificate shows only after the handshake.
    // Any reply means that it was accepted.
    redis.ask_all(&[vec!["PING".into()]]).context(advice)?;
    if let Ok(given) = std::env::var("REDISCLI_AUTH")
        && let Err(error) = redis.ask(&["AUTH", &given])
    {
        // A password may contain a colon, so USER:PASSWORD is only the second guess.
        let (user, password) = given.split_once(':').ok_or(error)?;
        redis.ask(&["AUTH", user, password])?;
    }
    Ok((redis, only))
}

pub struct Info(String);

impl Info {
    pub fn of(server: &mut RedisClient) -> Result<Info> {
        match server.ask_all(&[vec!["INFO".into()]])?.remove(0) {
            Value::Bulk(text) => Ok(Info(String::from_utf8_lossy(&text).into())),
            other => bail!("unexpected reply to INFO: {other}"),
        }
    }

    pub fn fields(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.lines().filter_map(|line| line.split_once(':'))
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        Some(self.fields().find(|(known, _)| *known == name)?.1)
    }

    pub fn number(&self, name: &str) -> Option<u64> {
        self.get(name)?.parse().ok()
    }

    /// Tells whether the server has consumer groups, XINFO and XSETID.
    pub fn has_groups(&self) -> bool {
        let needed = flotilla_cache::OldRule::NoStreamRecords.ended_by();
        self.number("raft_level")
            .is_none_or(|level| level >= needed.number().into())
    }
}
