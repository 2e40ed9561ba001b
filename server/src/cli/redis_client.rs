//! A blocking Redis client, with which the program's commands talk to a server.

use crate::observability::advice::{NO_MAJORITY, NO_QUORUM};
use crate::security::passwords::Accepted;
use crate::security::tls::{self, Reader, Writer};
use crate::settings::listening;
use crate::system::files::read_text;
use anyhow::{Context, Result, anyhow, bail, ensure};
use bytes::{Buf as _, Bytes, BytesMut};
use clap::Args;
use flotilla_redis::{Value, Version};
use std::env;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::runtime::Runtime;
use tokio::time::timeout;
use tokio_rustls::rustls::ClientConfig;

const TIMEOUT: Duration = Duration::from_secs(30);
/// How many passwords are tried. It is below the number of failures at which a server closes the
/// connection.
const MAX_PASSWORDS: usize = 4;
/// The longest value of Redis, and a little more.
const MAX_REPLY_BYTES: usize = 513 << 20;

/// Which server to ask. Any of the cluster will do.
#[derive(Args)]
pub struct Target {
    /// A server's client address, as HOST:PORT or redis://HOST:PORT. Defaults to the port of
    /// FLOTILLA_LISTEN on this machine, or 127.0.0.1:7001.
    #[arg(
        long,
        global = true,
        value_name = "HOST:PORT",
        env = "FLOTILLA_ADDRESS",
        hide_env_values = true
    )]
    address: Option<String>,
    /// Read the password from this file. Alternatively, set FLOTILLA_PASSWORD.
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        env = "FLOTILLA_PASSWORD_FILE"
    )]
    password_file: Option<PathBuf>,
    /// Connect with TLS, and trust the ca.crt in this directory.
    #[arg(long, global = true, value_name = "DIR", env = "FLOTILLA_TLS_DIR")]
    tls_dir: Option<PathBuf>,
}

impl Target {
    pub fn connect(&self) -> Result<RedisClient> {
        let local = env::var("FLOTILLA_LISTEN")
            .ok()
            .and_then(|listen| listening(&listen, true).ok());
        let local = local.map(|local| {
            if local.ip().is_unspecified() {
                format!("127.0.0.1:{}", local.port())
            } else {
                local.to_string()
            }
        });
        let address = self
            .address
            .clone()
            .or(local)
            .unwrap_or("127.0.0.1:7001".into());
        self.connect_to(&self.host_and_port(&address)?)
    }

    pub fn has_address(&self) -> bool {
        self.address.is_some()
    }

    /// Extracts `host:port` from an address or URL. An error never quotes the address, which may
    /// have a password.
    fn host_and_port(&self, address: &str) -> Result<String> {
        ensure!(
            !address.contains('@'),
            "--address can't contain a password: pass --password-file, or set FLOTILLA_PASSWORD"
        );
        let Some((scheme, rest)) = address.split_once("://") else {
            return Ok(address.into());
        };

        match &*scheme.to_ascii_lowercase() {
            "redis" | "valkey" => {}
            "rediss" | "valkeys" => ensure!(
                self.tls_dir.is_some() && may_use_tls(),
                "{scheme}:// needs TLS: pass --tls-dir, and leave FLOTILLA_TLS_CLIENTS unset"
            ),
            _ => bail!(
                "--address begins with {scheme}://, but must be HOST:PORT, or begin with redis:// or rediss://"
            ),
        }

        let (host, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
        ensure!(
            matches!(path, "" | "/" | "/0"),
            "--address can't select a database: remove what follows the port"
        );
        Ok(with_port(host))
    }

    /// Connects to `address` with this target's password and TLS settings.
    pub fn connect_to(&self, address: &str) -> Result<RedisClient> {
        let passwords = self.passwords()?;
        let tls_dir = match self.tls_dir.as_deref() {
            Some(dir) if may_use_tls() => Some(dir),
            _ => None,
        };
        let mut client = RedisClient::connect(address, tls_dir)?;

        // Try each password, because during a rotation the server may know only one of them.
        let mut reply = Ok(Value::OK);
        for password in passwords.iter().take(MAX_PASSWORDS) {
            reply = client.ask(&["AUTH", password]);
            if !reply
                .as_ref()
                .is_err_and(|error| error.to_string().starts_with("WRONGPASS"))
            {
                break;
            }
        }
        reply.map(|_| client)
    }

    fn passwords(&self) -> Result<Vec<String>> {
        let accepted = match (&self.password_file, env::var("FLOTILLA_PASSWORD")) {
            (Some(file), _) => match read_text(file).with_context(|| file.display().to_string())? {
                text if text.trim().is_empty() => return Ok(Vec::new()),
                text => {
                    Accepted::of_lines(&text).map_err(|why| anyhow!("{}: {why}", file.display()))
                }
            },
            (None, Ok(text)) if !text.is_empty() => {
                Accepted::of_text(&text).map_err(|why| anyhow!("FLOTILLA_PASSWORD: {why}"))
            }
            (None, _) => return Ok(Vec::new()),
        };
        Ok(accepted?.texts)
    }
}

pub fn may_use_tls() -> bool {
    env::var("FLOTILLA_TLS_CLIENTS").map_or(true, |given| given != "false")
}

/// Appends Redis's default port if `host` has none.
pub fn with_port(host: &str) -> String {
    if host.ends_with(']') || !host.contains(':') {
        format!("{host}:6379")
    } else {
        host.into()
    }
}

/// Rewords an error reply for the terminal. The reply itself can't change, because programs may
/// parse it.
fn reworded(reply: &str) -> String {
    const WORDINGS: [(&str, &str); 5] = [
        (NO_MAJORITY, NO_QUORUM),
        ("is no member;", "is not a member of this cluster;"),
        ("knows no leader", "has no leader"),
        (
            "an earlier order still waits",
            "an earlier change is still waiting",
        ),
        (
            "another order is",
            "another membership change or leadership transfer is",
        ),
    ];

    let mut text = reply.strip_prefix("ERR ").unwrap_or(reply).to_owned();
    for (released, reworded) in WORDINGS {
        text = text.replace(released, reworded);
    }
    text
}

pub struct RedisClient {
    address: String,
    socket: (Reader, Writer),
    input: BytesMut,
    runtime: Runtime,
}

impl RedisClient {
    pub fn connect(address: &str, tls_dir: Option<&Path>) -> Result<RedisClient> {
        let config = tls_dir
            .map(tls::of_client)
            .transpose()
            .map_err(|error| anyhow!(error))?;
        RedisClient::connect_with(address, config)
    }

    pub fn connect_with(address: &str, config: Option<Arc<ClientConfig>>) -> Result<RedisClient> {
        RedisClient::connect_within(TIMEOUT, address, config)
    }

    fn connect_within(
        time_limit: Duration,
        address: &str,
        config: Option<Arc<ClientConfig>>,
    ) -> Result<RedisClient> {
        let address = if address.starts_with(':') {
            format!("127.0.0.1{address}")
        } else {
            address.into()
        };
        ensure!(
            address
                .rsplit_once(':')
                .is_some_and(|(_, port)| port.parse::<u16>().is_ok()),
            "{address:?} is not a host and port, like 127.0.0.1:7001"
        );

        let how = if config.is_some() { " with TLS" } else { "" };
        let runtime = crate::runtime()?;
        let socket = runtime
            .block_on(async { timeout(time_limit, tls::connect(&address, config)).await })
            .map_err(|_| {
                anyhow!("can't connect to {address}: timed out, so it may be paused or partitioned")
            })?;
        Ok(RedisClient {
            socket: socket.with_context(|| format!("can't connect to {address}{how}"))?,
            address,
            input: BytesMut::new(),
            runtime,
        })
    }

    /// Sends one command and returns its reply. An error reply becomes `Err`.
    pub fn ask(&mut self, words: &[&str]) -> Result<Value> {
        match self
            .ask_all(&[words
                .iter()
                .map(|word| Bytes::copy_from_slice(word.as_bytes()))
                .collect()])?
            .remove(0)
        {
            Value::Error(error) if error.starts_with("NOAUTH") => {
                bail!(
                    "{} needs a password: pass --password-file, or set FLOTILLA_PASSWORD",
                    self.address
                )
            }
            Value::Error(error) if error.ends_with("needs TLS") => {
                bail!("{} needs TLS: pass --tls-dir", self.address)
            }
            Value::Error(error) => bail!("{}", reworded(&error)),
            reply => Ok(reply),
        }
    }

    /// Sends the commands as one pipeline, and returns their replies.
    pub fn ask_all(&mut self, commands: &[Vec<Bytes>]) -> Result<Vec<Value>> {
        let encoded = commands.iter().map(|words| {
            Value::from_iter(words.iter().cloned().map(Value::Bulk)).encoded(Version::Resp2)
        });
        let output = Vec::from_iter(encoded).concat();
        let (reader, writer) = &mut self.socket;
        let input = &mut self.input;

        let send = async {
            writer.write_all(&output).await?;
            anyhow::Ok(writer.flush().await?)
        };
        let receive = async {
            let mut replies = Vec::new();
            while replies.len() < commands.len() {
                let mut rest = &input[..];
                if let Some(reply) = Value::decode(&mut rest) {
                    input.advance(input.len() - rest.len());
                    replies.push(reply);
                    continue;
                }
                ensure!(
                    input.first().is_none_or(|kind| b"+-:$*".contains(kind))
                        && input.len() < MAX_REPLY_BYTES,
                    "it does not speak the Redis protocol"
                );
                input.reserve(64 << 10);
                ensure!(
                    timeout(TIMEOUT, reader.read_buf(input)).await?? > 0,
                    "it closed the connection"
                );
            }
            Ok(replies)
        };

        // Read while sending, or a long pipeline could fill the buffers in both directions.
        let both = self
            .runtime
            .block_on(async { tokio::try_join!(send, receive) });
        both.map(|((), replies)| replies)
            .with_context(|| format!("no reply from {}", self.address))
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, RedisClient, Result, anyhow, tls};
    use crate::security::certificates;
    use std::net::TcpListener;

    /// As for a paused server, the system accepts the connection, and the handshake gets no answer.
    #[test]
    fn a_server_that_does_not_answer_a_connection_is_named() -> Result<()> {
        let dir = tempfile::tempdir()?;
        certificates::write(dir.path(), &["127.0.0.1".into()], 1)?;
        let config = tls::of_client(dir.path()).map_err(|error| anyhow!(error))?;
        let silent = TcpListener::bind("127.0.0.1:0")?;
        let address = silent.local_addr()?.to_string();

        let result = RedisClient::connect_within(Duration::from_millis(50), &address, Some(config));
        let advice = "timed out, so it may be paused or partitioned";
        assert_eq!(
            result.err().map(|error| error.to_string()),
            Some(format!("can't connect to {address}: {advice}"))
        );
        Ok(())
    }
}
