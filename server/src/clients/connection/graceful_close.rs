//! Ends a connection so that its client can still read why.
//!
//! Many clients send a whole command or pipeline before they read. If the socket were closed with
//! unread input, the system would reset the connection, and such a client would see only that.

use crate::security::tls::{Reader, Writer};
use flotilla_redis::{Error, Value, Version};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

/// How long a client that is closed may take to read, or may pause while it sends.
pub(super) const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// How long it may go on sending.
pub(super) const DRAIN_TIMEOUT: Duration = Duration::from_secs(10);

/// Sends the rest of the present reply, and the error.
pub async fn close_with(mut socket: (Reader, Writer), rest: &[u8], error: Error) -> io::Result<()> {
    let words = [rest, &Value::from(error).encoded(Version::Resp2)].concat();
    timeout(CLOSE_TIMEOUT, socket.1.write_all(&words)).await??;
    close(socket).await
}

/// Ends the output, and discards the input.
pub(super) async fn close((mut from, mut to): (Reader, Writer)) -> io::Result<()> {
    timeout(CLOSE_TIMEOUT, to.shutdown()).await??;
    let discard = async {
        let mut input = vec![0; super::READ_BYTES];
        while timeout(CLOSE_TIMEOUT, from.read(&mut input)).await?? > 0 {}
        Ok(())
    };
    timeout(DRAIN_TIMEOUT, discard).await?
}
