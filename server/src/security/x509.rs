//! The fields of a certificate that rustls does not show (RFC 5280, section 4.1). Trust is decided
//! by rustls alone.

use flotilla_types::CalendarTime;
use std::net::IpAddr;
use yasna::models::{GeneralizedTime, TaggedDerValue, UTCTime};
use yasna::tags::{TAG_SEQUENCE, TAG_UTCTIME};
use yasna::{Tag, construct_der, parse_der};

/// The object identifier 2.5.29.17, in DER.
const SUBJECT_ALT_NAME: &[u8] = &[0x55, 0x1d, 0x11];

fn sequence(der: &[u8]) -> Option<Vec<TaggedDerValue>> {
    parse_der(der, |all| {
        all.collect_sequence_of(|element| element.read_tagged_der())
    })
    .ok()
}

fn parts(value: &TaggedDerValue) -> Option<Vec<TaggedDerValue>> {
    sequence(&construct_der(|out| out.write_tagged_der(value)))
}

/// Returns the fields of the certificate's signed part, `tbsCertificate`.
fn fields(certificate: &[u8]) -> Option<Vec<TaggedDerValue>> {
    parts(sequence(certificate)?.first()?)
}

/// Returns the last moment at which a certificate is valid.
pub fn end(certificate: &[u8]) -> Option<CalendarTime> {
    let fields = fields(certificate)?;
    // The validity is the third sequence, after the signature's algorithm and the issuer.
    let validity = fields
        .iter()
        .filter(|element| element.tag() == TAG_SEQUENCE)
        .nth(2)?;
    let end = parts(validity)?.pop()?;
    let time = if end.tag() == TAG_UTCTIME {
        *UTCTime::parse(end.value())?.datetime()
    } else {
        *GeneralizedTime::parse(end.value())?.datetime()
    };
    Some(CalendarTime(
        u64::try_from(time.unix_timestamp()).ok()? * 1_000_000,
    ))
}

/// Returns the host names and IP addresses of a certificate.
pub fn names(certificate: &[u8]) -> Option<Vec<String>> {
    let extensions = fields(certificate)?.pop()?;
    let extension = sequence(extensions.value())?
        .iter()
        .filter_map(parts)
        .find(|parts| {
            parts
                .first()
                .is_some_and(|id| id.value() == SUBJECT_ALT_NAME)
        })?;
    // In a `GeneralName`, tag 2 is a DNS name, and tag 7 an IP address.
    let text = |name: &TaggedDerValue| match (name.tag(), name.value()) {
        (tag, host) if tag == Tag::context(2) => Some(host.escape_ascii().to_string()),
        (tag, address) if tag == Tag::context(7) => {
            let short = <[u8; 4]>::try_from(address).map(IpAddr::from);
            let long = <[u8; 16]>::try_from(address).map(IpAddr::from);
            Some(short.or(long).ok()?.to_string())
        }
        _ => None,
    };
    Some(
        sequence(extension.last()?.value())?
            .iter()
            .filter_map(text)
            .collect(),
    )
}
