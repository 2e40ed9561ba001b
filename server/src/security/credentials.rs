//! The three files of `tls.dir`, verified as the other servers would verify them.

use super::tls::{Failure, client, provider};
use super::x509;
use crate::format::date;
use crate::system::files::read_small;
use flotilla_types::CalendarTime;
use std::path::Path;
use std::sync::Arc;
use tokio_rustls::rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use tokio_rustls::rustls::{CertificateError, ClientConfig, Error, RootCertStore, ServerConfig};

/// The names of the files, as Kubernetes names them.
pub const AUTHORITY: &str = "ca.crt";
pub const CERTIFICATE: &str = "tls.crt";
pub const KEY: &str = "tls.key";

const KINDS_OF_KEYS: &str = "ECDSA with P-256 or P-384, Ed25519, or RSA with 2048 to 4096 bits";

#[derive(PartialEq, Eq)]
pub struct Files {
    pub authority: Vec<u8>,
    pub certificate: Vec<u8>,
    pub key: Vec<u8>,
}

pub fn read(dir: &Path, name: &str) -> Result<Vec<u8>, String> {
    let path = dir.join(name);
    let bytes =
        read_small(&path).map_err(|error| format!("can't read {}: {error}", path.display()))?;
    Ok(bytes
        .strip_prefix("\u{feff}".as_bytes())
        .unwrap_or(&bytes)
        .into())
}

impl Files {
    pub fn read(dir: &Path) -> Result<Files, String> {
        Ok(Files {
            authority: read(dir, AUTHORITY)?,
            certificate: read(dir, CERTIFICATE)?,
            key: read(dir, KEY)?,
        })
    }
}

/// Parses the certificates of a PEM file, and fails if it has none.
pub fn certificates(name: &str, pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, Failure> {
    let all = CertificateDer::pem_slice_iter(pem)
        .collect::<Result<Vec<_>, _>>()
        .ok();
    Ok(all.filter(|all| !all.is_empty()).ok_or(format!(
        "{name} has no certificate in PEM, which begins with -----BEGIN CERTIFICATE-----"
    ))?)
}

pub fn roots(authorities: &[CertificateDer<'static>]) -> Result<Arc<RootCertStore>, Failure> {
    let mut roots = RootCertStore::empty();
    authorities
        .iter()
        .try_for_each(|certificate| roots.add(certificate.clone()))?;
    Ok(Arc::new(roots))
}

/// Explains why a certificate is refused. Unlike that of rustls, the text does not change with the
/// time, so it is logged once.
pub fn reason(error: &Error) -> String {
    use CertificateError as Is;
    let when = |time: &UnixTime| date(CalendarTime(time.as_secs().saturating_mul(1_000_000)));
    let Error::InvalidCertificate(error) = error else {
        return error.to_string();
    };

    let what = match error {
        Is::ExpiredContext { not_after, .. } => format!("expired on {}", when(not_after)),
        Is::NotValidYetContext { not_before, .. } => {
            format!("is not valid yet, but only from {} on", when(not_before))
        }
        Is::NotValidForNameContext { expected, presented } if presented.is_empty() => format!(
            "lacks the name {}: it has no subject alternative names, and its common name does not count",
            expected.to_str()
        ),
        Is::NotValidForNameContext { expected, .. } => {
            format!("lacks the name {}", expected.to_str())
        }
        Is::InvalidPurposeContext { required, .. } => format!("may not be used for {required}"),
        Is::UnknownIssuer | Is::BadSignature => "is not signed by a trusted authority".into(),
        Is::UnsupportedSignatureAlgorithmContext { .. }
        | Is::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => {
            "has a kind of signature that is not supported".into()
        }
        Is::BadEncoding => "is not well-formed".into(),
        // rustls passes these on as webpki names them.
        Is::Other(other) => match &*other.to_string() {
            "CaUsedAsEndEntity" => "is marked as an authority (CA:TRUE), as most self-signed ones are, so it can't be a server's own".into(),
            "UnsupportedCertVersion" => "is of X.509 version 1, which has only a common name. Version 3 with subject alternative names is needed".into(),
            "EndEntityUsedAsCa" => "is signed by one that is not marked as an authority (CA:TRUE)".into(),
            "UnsupportedCriticalExtension" => "has a critical extension that is not supported".into(),
            other => format!("is invalid: {other}"),
        },
        other => format!("is invalid: {other}"),
    };
    format!("the certificate {what}")
}

/// Returns the [`reason`], and what to do if the certificate is one of this cluster.
pub fn fault(error: &Error) -> String {
    use CertificateError as Is;
    let reason = reason(error);
    match error {
        Error::InvalidCertificate(Is::NotValidForNameContext { .. }) => {
            format!("{reason}. Renew it with the names of all servers")
        }
        Error::InvalidCertificate(Is::InvalidPurposeContext { .. }) => {
            format!("{reason}. A server needs the extended key usages serverAuth and clientAuth")
        }
        Error::InvalidCertificate(Is::UnknownIssuer | Is::BadSignature) => {
            format!("the certificate is not signed by an authority in {AUTHORITY}")
        }
        Error::InvalidCertificate(
            Is::UnsupportedSignatureAlgorithmContext { .. }
            | Is::UnsupportedSignatureAlgorithmForPublicKeyContext { .. },
        ) => format!("{reason}. Its authority needs {KINDS_OF_KEYS}, and SHA-256 or SHA-384"),
        _ => reason,
    }
}

fn refused(error: &Error) -> String {
    format!(
        "the other servers would refuse {CERTIFICATE}: {}",
        fault(error)
    )
}

fn verify_as_server(chain: &[CertificateDer<'_>], roots: &RootCertStore) -> Result<(), Error> {
    verify_server_cert_signed_by_trust_anchor(
        &ParsedCertificate::try_from(&chain[0])?,
        roots,
        &chain[1..],
        UnixTime::now(),
        provider().signature_verification_algorithms.all,
    )
}

/// Returns the earliest expiry in the chain. That of its CA counts too, because OpenSSL
/// checks it, although rustls does not.
fn end_of(
    chain: &[CertificateDer<'_>],
    authorities: &[CertificateDer<'static>],
) -> Option<CalendarTime> {
    let signers = authorities.chunks(1).filter(|certificate| {
        roots(certificate).is_ok_and(|roots| verify_as_server(chain, &roots).is_ok())
    });
    let of_authority = signers
        .filter_map(|certificate| x509::end(&certificate[0]))
        .max();
    chain
        .iter()
        .filter_map(|certificate| x509::end(certificate))
        .chain(of_authority)
        .min()
}

pub struct Credentials {
    pub files: Files,
    pub for_clients: Arc<ServerConfig>,
    /// The configuration for accepting other servers, which must show a certificate of the
    /// CA.
    pub for_servers: Arc<ServerConfig>,
    pub to_servers: Arc<ClientConfig>,
    pub end: CalendarTime,
    own: CertificateDer<'static>,
    /// The result of verifying the chain for use by a server, apart from its host names.
    as_server: Result<(), Error>,
}

impl Credentials {
    pub fn new(files: Files) -> Result<Credentials, Failure> {
        let authorities = certificates(AUTHORITY, &files.authority)?;
        let roots = roots(&authorities)?;
        let chain = certificates(CERTIFICATE, &files.certificate)?;
        let key = PrivateKeyDer::from_pem_slice(&files.key)
            .map_err(|_| format!("{KEY} has no private key in PEM without a passphrase"))?;
        provider()
            .key_provider
            .load_private_key(key.clone_key())
            .map_err(|_| {
                format!("{KEY} has an unsupported key type, such as P-521. Use {KINDS_OF_KEYS}")
            })?;

        let verifier =
            WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), provider()).build()?;
        verifier
            .verify_client_cert(&chain[0], &chain[1..], UnixTime::now())
            .map_err(|error| refused(&error))?;

        let server = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()?;
        let for_clients = server
            .clone()
            .with_no_client_auth()
            .with_single_cert(chain.clone(), key.clone_key())
            .map_err(|error| format!("{KEY} does not match {CERTIFICATE}: {error}"))?;
        let for_servers = server
            .with_client_cert_verifier(verifier)
            .with_single_cert(chain.clone(), key.clone_key())?;

        Ok(Credentials {
            files,
            end: end_of(&chain, &authorities).ok_or(format!("{CERTIFICATE} has no expiry date"))?,
            own: chain[0].clone(),
            as_server: verify_as_server(&chain, &roots),
            for_clients: for_clients.into(),
            for_servers: for_servers.into(),
            to_servers: client()?
                .with_root_certificates(roots)
                .with_client_auth_cert(chain, key)?
                .into(),
        })
    }

    pub fn names(&self) -> Vec<String> {
        x509::names(&self.own).unwrap_or_default()
    }

    /// Tells whether a program that connects to `host` accepts the certificate.
    pub fn serves(&self, host: &str) -> Result<(), String> {
        let name = ServerName::try_from(host)
            .map_err(|_| format!("no certificate can have the name {host}"))?;
        self.as_server
            .clone()
            .and_then(|()| verify_server_name(&ParsedCertificate::try_from(&self.own)?, &name))
            .map_err(|error| refused(&error))
    }
}
