//! How frames become bytes.
//!
//! | part | bytes |
//! |---|---|
//! | the beginning of a connection | `FLOTILLA`, version, checksum |
//! | a frame | length, checksum, body, checksum |
//! | the refusal of a version, which every release reads | length, body |
//!
//! A body is a [`Frame`] in postcard's format. Lengths and checksums are four little-endian bytes,
//! and each checksum is the CRC-32C of the part before it. The length has its own, because a reader
//! would otherwise wait for bytes that never come.

use super::{Frame, FrameError, Hello, MAX_FRAME, READABLE};
use bytes::{Buf, BytesMut};
use std::io;

const MAGIC: &[u8; 8] = b"FLOTILLA";

/// The bytes of [`MAGIC`] and a version.
const OPENING_BYTES: usize = MAGIC.len() + 1;

/// Stands for the version until both ends have agreed on one. Its frames have no checksums.
pub(super) const UNAGREED: u8 = 0;

/// The bytes of a length with its checksum.
const HEADER_BYTES: usize = 8;

/// The error for bytes that differ from those that were sent.
#[derive(Debug, thiserror::Error)]
#[error("a checksum does not match, so bytes were damaged on their way")]
pub(super) struct Damaged;

impl Damaged {
    pub(super) fn is_cause_of(error: &io::Error) -> bool {
        error.get_ref().is_some_and(|cause| cause.is::<Damaged>())
    }
}

/// Appends a frame without checksums to `out`.
pub fn encode(frame: &Frame, out: &mut Vec<u8>) {
    encode_in(UNAGREED, frame, out);
}

/// Removes the next frame without checksums from `input`. Returns `None` if it is not complete.
pub fn decode(input: &mut BytesMut) -> Result<Option<Frame>, FrameError> {
    let Some(len) = length(input)?.filter(|len| input.len() >= 4 + len) else {
        return Ok(None);
    };
    input.advance(4);
    parse(&input.split_to(len)).map(Some)
}

/// Appends a frame to `out`, as `version` writes it.
pub fn encode_in(version: u8, frame: &Frame, out: &mut Vec<u8>) {
    let len = postcard::serialized_size(frame).expect("every frame can be encoded");
    out.reserve(HEADER_BYTES + len + 4);

    out.extend_from_slice(&(len as u32).to_le_bytes());
    append_checksum(version, 4, out);
    postcard::serialize_with_flavor(frame, &mut *out).expect("every frame can be encoded");
    append_checksum(version, len, out);
}

/// Like [`decode`], for a frame of `version`.
///
/// # Errors
/// The frame is too long, unreadable or corrupted. It then stays in `input`.
pub fn decode_in(version: u8, input: &mut BytesMut) -> io::Result<Option<Frame>> {
    if version == UNAGREED {
        return decode(input).map_err(io::Error::other);
    }

    let Some((header, rest)) = input.split_at_checked(HEADER_BYTES) else {
        return Ok(None);
    };
    let len = length(verify(header)?).map_err(io::Error::other)?;
    let Some(body) = len.and_then(|len| rest.get(..len + 4)) else {
        return Ok(None);
    };

    let frame = parse(verify(body)?).map_err(io::Error::other)?;
    input.advance(HEADER_BYTES + body.len());
    Ok(Some(frame))
}

/// Returns the bytes that a connection begins with.
#[must_use]
pub fn greeting(hello: Hello, version: u8) -> Vec<u8> {
    let mut bytes = magic(version);
    encode_in(version, &Frame::Hello(hello), &mut bytes);
    bytes
}

/// Removes the part of a greeting before its frame from `input`, and returns the version. Returns
/// `None` if that part is not complete.
pub(super) fn decode_version(input: &mut BytesMut) -> io::Result<Option<u8>> {
    let Some((found, rest)) = input.split_at_checked(OPENING_BYTES) else {
        return Ok(None);
    };
    let version = found[8];

    // Compare the greeting and its checksum separately with those of each readable version. If
    // just one matches, the other was corrupted. If neither does, this is another version or
    // program.
    for known in READABLE {
        let checksummed = magic(known);
        let (expected, checksum) = checksummed.split_at(OPENING_BYTES);
        match (found == expected, rest.starts_with(checksum)) {
            (true, true) => {
                input.advance(checksummed.len());
                return Ok(Some(version));
            }
            (true, false) if rest.len() < checksum.len() => return Ok(None),
            (true, false) | (false, true) => return Err(io::Error::other(Damaged)),
            (false, false) => {}
        }
    }

    if !found.starts_with(MAGIC) {
        return Err(io::Error::other(
            "it is not a Flotilla server, or only one of both has `tls.dir`; \
             Redis clients use the port in `listen`",
        ));
    }
    input.advance(OPENING_BYTES);
    Ok(Some(version))
}

fn magic(version: u8) -> Vec<u8> {
    let mut bytes = [&MAGIC[..], &[version]].concat();
    append_checksum(version, OPENING_BYTES, &mut bytes);
    bytes
}

/// Appends the checksum of the last `len` bytes, if the version has checksums.
fn append_checksum(version: u8, len: usize, out: &mut Vec<u8>) {
    if version != UNAGREED {
        let checksum = crc32c::crc32c(&out[out.len() - len..]);
        out.extend_from_slice(&checksum.to_le_bytes());
    }
}

/// Checks the checksum at the end of `bytes`, and returns what comes before it.
fn verify(bytes: &[u8]) -> io::Result<&[u8]> {
    match bytes.split_last_chunk() {
        Some((part, checksum)) if crc32c::crc32c(part).to_le_bytes() == *checksum => Ok(part),
        _ => Err(io::Error::other(Damaged)),
    }
}

/// Reads the length at the beginning of `bytes`. Returns `None` if it is not complete.
fn length(bytes: &[u8]) -> Result<Option<usize>, FrameError> {
    match bytes
        .first_chunk()
        .map(|prefix| u32::from_le_bytes(*prefix) as usize)
    {
        Some(len) if len > MAX_FRAME => Err(FrameError::TooLong(len)),
        len => Ok(len),
    }
}

fn parse(body: &[u8]) -> Result<Frame, FrameError> {
    match postcard::take_from_bytes(body) {
        Ok((frame, [])) => Ok(frame),
        Ok(_) | Err(_) => Err(FrameError::Unreadable),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::peer::Traffic;
    use flotilla_types::{ClusterId, NodeId};

    const HELLO: Hello = Hello {
        cluster: ClusterId(1),
        from: NodeId(2),
        to: NodeId(3),
        traffic: Traffic::Requests,
    };

    fn read(bytes: &[u8]) -> io::Result<Option<Frame>> {
        let mut input = bytes.into();
        decode_version(&mut input)?.map_or(Ok(None), |version| decode_in(version, &mut input))
    }

    #[test]
    fn version_four_keeps_its_bytes() {
        let parts: [&[u8]; 3] = [
            b"FLOTILLA\x04\xf0\xc2\xff\xd3",
            b"\x05\x00\x00\x00\x8c\xd0\x00\xee",
            b"\x00\x01\x02\x03\x01\x1a\xa5\xd4\x11",
        ];
        assert_eq!(greeting(HELLO, 4), parts.concat());
    }

    #[test]
    fn a_greeting_of_each_version_is_read_once_it_is_complete() -> io::Result<()> {
        for version in READABLE {
            let bytes = greeting(HELLO, version);
            for len in 0..bytes.len() {
                assert_eq!(read(&bytes[..len])?, None);
            }
            assert_eq!(read(&bytes)?, Some(Frame::Hello(HELLO)));
        }
        Ok(())
    }

    #[test]
    fn every_flipped_bit_is_noticed_without_further_bytes() {
        let bytes = greeting(HELLO, *READABLE.start());
        for bit in 0..8 * bytes.len() {
            let mut bytes = bytes.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert!(
                read(&bytes).is_err_and(|error| Damaged::is_cause_of(&error)),
                "bit {bit}"
            );
        }
    }
}
