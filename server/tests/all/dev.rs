//! `flotilla dev`: one command, a whole cluster.

use anyhow::{Context, Result, bail, ensure};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{PATIENCE, free_ports, wait_for};
use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;
use std::process::{Child, Command, Stdio};

const PROGRAM: &str = env!("CARGO_BIN_EXE_flotilla");

fn dev(dir: &Path, more: &[&str]) -> Command {
    let mut command = Command::new(PROGRAM);
    command.arg("dev").arg("--dir").arg(dir).args(more);
    command
}

/// The process of `flotilla dev`. It ends with the test, even if that fails.
struct Dev(Child);

impl Drop for Dev {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts a cluster and waits until it says what to type.
fn start(dir: &Path, port: u16) -> Result<(Dev, Vec<String>)> {
    start_with(dir, &["--port", &port.to_string()])
}

fn start_with(dir: &Path, flags: &[&str]) -> Result<(Dev, Vec<String>)> {
    let mut dev = dev(dir, flags);
    let mut child = Dev(dev.stdout(Stdio::piped()).spawn()?);
    let mut output = BufReader::new(child.0.stdout.take().context("it is piped")?).lines();
    let mut lines = Vec::new();
    while !lines.iter().any(|line: &String| line.contains("Ctrl-C")) {
        lines.push(output.next().context("it ended")??);
    }
    // The program must be able to go on printing.
    std::thread::spawn(move || output.for_each(drop));
    Ok((child, lines))
}

fn signal(process: u32, name: &str) -> Result<()> {
    let kill = format!("kill -{name} {process}");
    ensure!(Command::new("sh").args(["-c", &kill]).status()?.success());
    Ok(())
}

/// Finds free ports. Three servers use the ports from the first one on, and those 100 above.
fn first_port() -> u16 {
    let free = |port: &u16| TcpListener::bind((Ipv4Addr::LOCALHOST, port + 100)).is_ok();
    // Another test may take ports at the same time.
    let fits = |ports: &Vec<u16>| ports[2] == ports[0] + 2 && ports.iter().all(free);
    let mut found = std::iter::repeat_with(|| free_ports(3));
    found.find(fits).expect("it repeats for ever")[0]
}

#[test]
fn a_second_start_finds_all_data() -> Result<()> {
    let place = tempfile::tempdir()?;
    let dir = place.path().join("data");
    let port = first_port();
    let _other_program = TcpListener::bind((Ipv4Addr::LOCALHOST, port + 301))?;
    let (mut child, lines) = start(&dir, port)?;
    let sentinels = format!("at 127.0.0.1:{}, 127.0.0.1:{}.", port + 300, port + 302);
    ensure!(
        lines.iter().any(|line| line.ends_with(&sentinels)),
        "{lines:?}"
    );
    let mode = Client::connect(port + 302, PATIENCE)?.info("redis_mode")?;
    assert_eq!(mode, "sentinel");
    let hint = format!("redis-cli -p {port} set color blue");
    ensure!(lines.iter().any(|line| line.contains(&hint)), "{lines:?}");
    let mut client = Client::connect(port, PATIENCE)?;
    assert_eq!(
        client.ask(&["SET", "color", "blue"])?,
        Reply::Status("OK".into())
    );

    signal(child.0.id(), "INT")?;
    ensure!(child.0.wait()?.success());
    for node in 0..3 {
        let closed = Client::connect(port + node, PATIENCE).is_err();
        ensure!(closed, "n{} still runs", node + 1);
    }

    let (mut child, _) = start(&dir, port)?;
    let mut client = Client::connect(port + 2, PATIENCE)?;
    assert_eq!(client.ask(&["GET", "color"])?, Reply::Bulk("blue".into()));
    assert_eq!(client.info("raft_incarnation")?, "1");

    // Its servers end even if it was killed.
    child.0.kill()?;
    child.0.wait()?;
    wait_for("the servers to end", || {
        Client::connect(port, PATIENCE).is_err().then_some(())
    })
}

/// Returns the error of a cluster that can't start.
fn refused(dir: &Path, port: u16) -> Result<String> {
    let mut dev = dev(dir, &["--port", &port.to_string()]);
    dev.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = Dev(dev.spawn()?);
    let output = BufReader::new(child.0.stdout.take().context("it is piped")?);
    if output
        .lines()
        .any(|line| line.is_ok_and(|line| line.contains("are ready")))
    {
        bail!("it says that it is ready");
    }
    let mut error = String::new();
    let mut errors = child.0.stderr.take().context("it is piped")?;
    errors.read_to_string(&mut error)?;
    ensure!(!child.0.wait()?.success(), "it ended well");
    Ok(error)
}

#[test]
fn a_server_that_cant_run_stops_all() -> Result<()> {
    let place = tempfile::tempdir()?;
    let dir = place.path().join("data");
    let other = place.path().join("other");
    let port = first_port();
    let (mut child, _) = start(&dir, port)?;
    let settings = fs::read(dir.join("n1.toml"))?;
    let error = refused(&dir, first_port())?;
    ensure!(error.contains("n1 is in use by process"), "{error}");
    assert_eq!(fs::read(dir.join("n1.toml"))?, settings);
    let error = refused(&other, port)?;
    ensure!(error.contains(&format!("port {port} is in use")), "{error}");

    signal(child.0.id(), "INT")?;
    ensure!(child.0.wait()?.success());
    fs::write(dir.join("n2/servers"), "5")?;
    let error = refused(&dir, port)?;
    ensure!(
        error.contains("n2 can't run") && error.contains("a cluster of 5"),
        "{error}"
    );
    Ok(())
}

#[test]
fn wrong_options_get_an_error_that_says_what_is_right() -> Result<()> {
    let place = tempfile::tempdir()?;
    let refused = |more: &[&str]| -> Result<String> {
        let output = dev(place.path(), more).output()?;
        ensure!(!output.status.success(), "{more:?} is accepted");
        Ok(String::from_utf8(output.stderr)?)
    };

    let cases: [(&[&str], &str); 5] = [
        (
            &["--servers", "0"],
            "--servers is 0, but must be between 1 and 9",
        ),
        (&["--port", "65535"], "but must be between 1 and"),
        (&["--set", "raft.pre_vot=true"], "mean `pre_vote`?"),
        (&["--set", "raft.pre_vote"], "expected NAME=VALUE"),
        (&["--sevrers", "3"], "--servers"),
    ];
    for (more, expected) in cases {
        let error = refused(more)?;
        ensure!(error.contains(expected), "{more:?}: {error}");
    }
    Ok(())
}

#[test]
fn only_its_own_page_reads_and_steers_the_live_view() -> Result<()> {
    use std::io::Write;

    let place = tempfile::tempdir()?;
    let page = place.path().join("page");
    fs::create_dir(&page)?;
    fs::write(page.join("index.html"), "the page")?;
    let flags = [
        "--port",
        &first_port().to_string(),
        "--page",
        page.to_str().context("it is text")?,
    ];
    let (mut child, lines) = start_with(&place.path().join("data"), &flags)?;

    let address = lines
        .iter()
        .find_map(|line| line.strip_prefix("Watch them at http://"));
    let (host, token) = address
        .and_then(|address| address.split_once("/#live="))
        .context("it prints the address")?;
    assert!(host.starts_with("127.0.0.1:"));

    let ask = |request: &str, headers: &str| {
        let mut socket = std::net::TcpStream::connect(host)?;
        let mut answer = Vec::new();
        write!(
            socket,
            "{request} HTTP/1.1\r\n{headers}\r\nConnection: close\r\n\r\n"
        )?;
        socket.read_to_end(&mut answer)?;
        anyhow::Ok(String::from_utf8_lossy(&answer).into_owned())
    };

    let own = format!("Host: {host}\r\nOrigin: http://{host}");
    assert!(ask("GET /", &own)?.ends_with("the page"));
    assert!(ask(&format!("GET /live/{token}/frames/1"), &own)?.contains("FLOTCLU"));
    assert!(ask("GET /../data/n1.toml", &own)?.starts_with("HTTP/1.1 404"));
    assert!(ask(&format!("GET /live/{token}/crash/1"), &own)?.starts_with("HTTP/1.1 404"));

    let strangers = [
        ("0".repeat(32), own.clone()),
        (token.into(), "Host: other.example".into()),
        (
            token.into(),
            format!("Host: {host}\r\nOrigin: http://other.example"),
        ),
    ];
    for (token, headers) in strangers {
        for request in [
            format!("GET /live/{token}/frames/2"),
            format!("POST /live/{token}/crash/1"),
        ] {
            assert!(
                ask(&request, &headers)?.starts_with("HTTP/1.1 403"),
                "{request} {headers}"
            );
        }
    }

    // A paused server must not keep the cluster from stopping.
    assert!(ask(&format!("POST /live/{token}/pause/3"), &own)?.starts_with("HTTP/1.1 200"));
    signal(child.0.id(), "INT")?;
    ensure!(child.0.wait()?.success());
    Ok(())
}
