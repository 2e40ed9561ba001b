//! A client that can wait for elements and messages.

use anyhow::Result;
use flotilla_redis::Value;
use flotilla_soak::cluster::wait_for;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// A connection that sends and receives apart.
pub struct Client {
    pub socket: TcpStream,
    input: Vec<u8>,
}

impl Client {
    pub fn to(port: u16) -> Result<Client> {
        let socket = wait_for("the server to listen", || {
            TcpStream::connect(("127.0.0.1", port)).ok()
        })?;
        socket.set_read_timeout(Some(Duration::from_secs(60)))?;
        socket.set_nodelay(true)?;
        let input = Vec::new();
        Ok(Client { socket, input })
    }

    /// Sends commands, which are separated by `; `.
    pub fn send(&mut self, lines: &str) -> Result<&mut Client> {
        let lines = lines.replace("; ", "\r\n") + "\r\n";
        self.socket.write_all(lines.as_bytes())?;
        Ok(self)
    }

    /// The next reply or message with its bytes. `None` if the server has closed the connection.
    pub fn next(&mut self) -> Result<Option<(Value, String)>> {
        let mut piece = [0; 16 << 10];
        loop {
            let is_push = self.input.starts_with(b">");
            let array = [
                if is_push { &b"*"[..] } else { b"" },
                &self.input[is_push.into()..],
            ]
            .concat();
            let mut rest = &array[..];
            if let Some(value) = Value::decode(&mut rest) {
                let bytes = Vec::from_iter(self.input.drain(..array.len() - rest.len()));
                return Ok(Some((value, String::from_utf8(bytes)?)));
            }
            match self.socket.read(&mut piece)? {
                0 => return Ok(None),
                read => self.input.extend_from_slice(&piece[..read]),
            }
        }
    }

    /// Returns the next reply or message in one line, without quotes.
    pub fn receive(&mut self) -> Result<String> {
        let next = self.next()?;
        Ok(next.map_or("closed".into(), |(value, _)| {
            value.to_string().replace('"', "")
        }))
    }

    pub fn ask(&mut self, line: &str) -> Result<String> {
        self.send(line)?.receive()
    }
}

pub fn wait_for_blocked(port: u16, count: usize) -> Result<()> {
    let mut client = Client::to(port)?;
    let field = format!("blocked_clients:{count}\r");
    wait_for(&field, || {
        let (_, info) = client.send("INFO clients").ok()?.next().ok()??;
        info.contains(&field).then_some(())
    })
}
