//! `flotilla play`. `cargo xtask package` tries it with the real page built in.

use crate::common::{output, program, refused};
use anyhow::{Context, Result};
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Stdio};

struct Play(Child);

impl Drop for Play {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

#[test]
fn it_serves_the_page_on_a_free_port_and_starts_nothing() -> Result<()> {
    let place = tempfile::tempdir()?;
    fs::create_dir_all(place.path().join("page/assets"))?;
    fs::write(place.path().join("page/index.html"), "the page")?;
    fs::write(place.path().join("page/assets/core.wasm"), "the core")?;
    fs::create_dir(place.path().join("page/docs"))?;
    fs::write(place.path().join("page/docs/index.html"), "the manual")?;

    let play = || {
        let mut command = program();
        command.args(["play", "--no-open", "--page", "page"]);
        command.current_dir(&place);
        command
    };

    // If this fails, another program has taken the port.
    let _taken = TcpListener::bind("127.0.0.1:7878");
    let mut child = Play(play().stdout(Stdio::piped()).spawn()?);
    let mut said = String::new();
    BufReader::new(child.0.stdout.as_mut().context("it is piped")?).read_line(&mut said)?;
    let port = said.strip_prefix("The page is at http://127.0.0.1:");
    let port = port.context(said.clone())?.trim_end_matches(['/', '\n']);

    let get = |path: &str| {
        let mut socket = TcpStream::connect(format!("127.0.0.1:{port}"))?;
        write!(socket, "GET {path} HTTP/1.0\r\n\r\n")?;
        let mut answer = String::new();
        socket.read_to_string(&mut answer)?;
        anyhow::Ok(answer)
    };

    assert!(get("/?embed")?.ends_with("the page"));
    let manual = get("/docs/")?;
    assert!(manual.contains("text/html") && manual.ends_with("the manual"));
    let core = get("/assets/core.wasm")?;
    assert!(core.contains("application/wasm") && core.ends_with("the core"));
    assert!(core.contains("immutable") && manual.contains("no-store"));
    assert!(get("/assets/missing.js")?.contains("no-store"));
    assert!(get("/../page/index.html")?.starts_with("HTTP/1.0 404"));
    assert_eq!(fs::read_dir(&place)?.count(), 1);

    refused(
        output(play().args(["--port", port])),
        &format!("can't serve on port {port}; choose another with --port"),
    );
    Ok(())
}

#[test]
#[cfg(not(page_is_built_in))]
fn without_the_page_it_says_how_to_get_it() {
    refused(output(program().arg("play")), "`--features page`");
}
