//! CRC-32C, the checksum of everything on disks.

pub use ::crc32c::{crc32c, crc32c_append};
