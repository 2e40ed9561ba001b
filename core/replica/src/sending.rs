//! What every host knows about its connections to other servers: how large a message is, and how much may wait.

use postcard::ser_flavors::Size;
use serde::Serialize;

/// Its length and its kind precede each message.
const FRAME_BYTES: u64 = 5;

/// Messages to a server that does not read them are dropped beyond this.
pub const MAX_UNSENT: u64 = 32 << 20;

/// The bytes that a message, request or response takes on a connection.
pub fn encoded_size(message: &impl Serialize) -> u64 {
    let size: Result<usize, _> = postcard::serialize_with_flavor(message, Size::default());
    FRAME_BYTES + size.expect("every message can be encoded") as u64
}

/// Whether a further message may wait behind `unsent` bytes. Its own size doesn't count, so that the largest one fits.
#[must_use]
pub fn has_room_behind(unsent: u64) -> bool {
    unsent < MAX_UNSENT
}
