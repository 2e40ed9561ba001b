//! A small Redis client that waits for each reply.

use bytes::Bytes;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::time::Duration;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    Status(String),
    Error(String),
    Integer(i64),
    Bulk(Bytes),
    Nil,
    Array(Vec<Reply>),
}

#[derive(Debug)]
pub struct Client(BufReader<TcpStream>);

impl Client {
    /// Connects to a server on this machine. `timeout` limits the wait for the connection and for
    /// each reply.
    pub fn connect(port: u16, timeout: Duration) -> io::Result<Client> {
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        let socket = TcpStream::connect_timeout(&address, timeout)?;
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(timeout))?;
        Ok(Client(BufReader::new(socket)))
    }

    pub fn ask(&mut self, words: &[&str]) -> io::Result<Reply> {
        self.send(words)?;
        self.receive()
    }

    pub fn send(&mut self, words: &[&str]) -> io::Result<()> {
        self.send_all(&[words])
    }

    /// Sends several commands in one write.
    pub fn send_all<W: AsRef<str>>(&mut self, commands: &[impl AsRef<[W]>]) -> io::Result<()> {
        let mut output = Vec::new();
        for words in commands.iter().map(AsRef::as_ref) {
            write!(output, "*{}\r\n", words.len())?;
            for word in words.iter().map(AsRef::as_ref) {
                write!(output, "${}\r\n{word}\r\n", word.len())?;
            }
        }
        self.0.get_mut().write_all(&output)
    }

    pub fn receive(&mut self) -> io::Result<Reply> {
        let mut line = String::new();
        self.0.read_line(&mut line)?;
        let Some(line) = line.strip_suffix("\r\n") else {
            return Err(io::ErrorKind::UnexpectedEof.into());
        };

        let (kind, text) = line.split_at_checked(1).unwrap_or_default();
        let number = || text.parse::<i64>().map_err(io::Error::other);
        Ok(match kind {
            "+" => Reply::Status(text.into()),
            "-" => Reply::Error(text.into()),
            ":" => Reply::Integer(number()?),
            "$" | "*" if number()? < 0 => Reply::Nil,
            "$" => {
                let mut value = vec![0; number()? as usize + 2];
                self.0.read_exact(&mut value)?;
                value.truncate(value.len() - 2);
                Reply::Bulk(value.into())
            }
            "*" => Reply::Array(
                (0..number()?)
                    .map(|_| self.receive())
                    .collect::<io::Result<_>>()?,
            ),
            _ => return Err(io::Error::other(format!("no reply begins like {line:?}"))),
        })
    }

    /// A field of INFO.
    pub fn info(&mut self, name: &str) -> io::Result<String> {
        let Reply::Bulk(text) = self.ask(&["INFO"])? else {
            return Err(io::Error::other("INFO is a text"));
        };
        let text = String::from_utf8_lossy(&text);
        let mut fields = text.lines().filter_map(|line| line.split_once(':'));
        let field = fields.find(|(key, _)| *key == name);
        let value = field.map(|(_, value)| value.to_owned());
        value.ok_or_else(|| io::Error::other(format!("INFO has no {name}")))
    }
}
