//! What every host knows about its connections to other servers: how large a message is, and how
//! much may wait.

use flotilla_types::Duration;
use serde::Serialize;

/// The bytes before each message, for its length and its kind.
const FRAME_BYTES: u64 = 5;

/// The most bytes that may wait for a server that does not read them. Further messages are dropped.
pub const MAX_UNSENT: u64 = 32 << 20;

/// The bytes of a message that takes longer than this count as progress while they arrive.
pub const SLOW_MESSAGE: Duration = Duration::millis(100);

/// The bytes that a message, request or response takes on a connection.
pub fn encoded_size(message: &impl Serialize) -> u64 {
    let size = postcard::serialized_size(message);
    FRAME_BYTES + size.expect("every message can be encoded") as u64
}

/// Whether a further message may wait behind `unsent` bytes. Its own size doesn't count, so that
/// the largest one fits.
#[must_use]
pub fn has_room_behind(unsent: u64) -> bool {
    unsent < MAX_UNSENT
}
