//! A mock of another server.

use anyhow::{Result, ensure};
use bytes::BytesMut;
use flotilla::peer::{Frame, Hello, WITHOUT_PROOF, decode_in, encode_in, greeting};
use flotilla_soak::cluster::{PATIENCE, wait_for};
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpListener, TcpStream};

/// The bytes of a greeting before its frame.
const OPENING_BYTES: usize = 13;

/// One connection with a server, in the protocol of release 0.10.0.
pub struct MockPeer {
    socket: TcpStream,
    input: BytesMut,
}

impl MockPeer {
    pub fn connect(port: u16, hello: Hello) -> Result<MockPeer> {
        let connect = || TcpStream::connect((Ipv4Addr::LOCALHOST, port)).ok();
        let mut peer = MockPeer::new(wait_for("the server to listen", connect)?)?;
        peer.socket.write_all(&greeting(hello, WITHOUT_PROOF))?;
        Ok(peer)
    }

    /// Accepts a server's connection, whose first frame is then its [`Hello`].
    pub fn accept(listener: &TcpListener) -> Result<MockPeer> {
        let mut peer = MockPeer::new(listener.accept()?.0)?;
        peer.socket.read_exact(&mut [0; OPENING_BYTES])?;
        Ok(peer)
    }

    fn new(socket: TcpStream) -> Result<MockPeer> {
        socket.set_read_timeout(Some(PATIENCE))?;
        let input = BytesMut::new();
        Ok(MockPeer { socket, input })
    }

    pub fn send(&mut self, frame: &Frame) -> Result<()> {
        let mut bytes = Vec::new();
        encode_in(WITHOUT_PROOF, frame, &mut bytes);
        Ok(self.socket.write_all(&bytes)?)
    }

    pub fn receive(&mut self) -> Result<Frame> {
        let mut piece = [0; 4_096];
        loop {
            if let Some(frame) = decode_in(WITHOUT_PROOF, &mut self.input)? {
                return Ok(frame);
            }
            let read = self.socket.read(&mut piece)?;
            ensure!(read > 0, "the server has closed the connection");
            self.input.extend_from_slice(&piece[..read]);
        }
    }
}
