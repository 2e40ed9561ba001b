//! `cargo xtask windows`: builds both programs for Windows, and tries them under Wine.
//!
//! This runs the code that only Windows has. It says nothing about Microsoft's compiler and linker,
//! or about NTFS.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use xshell::{Cmd, Shell, cmd};

use crate::install;
use crate::server_process::{ServerProcess, ask, ask_redis, free_port, wait_until};
use crate::system::MINGW_GCC;

const TARGET: &str = "x86_64-pc-windows-gnu";

/// Rust's standard library needs this function of `bcryptprimitives.dll`, which Wine 8 lacks.
const PROCESS_PRNG: &str = "
unsigned char SystemFunction036(void *bytes, unsigned long count);
int ProcessPrng(void *bytes, unsigned long long count) { return SystemFunction036(bytes, count); }
";

/// Longer timers for the servers. Every use of a socket goes through one process of Wine. On a busy
/// machine, that is too slow for the default timers.
const TIMERS: [&str; 4] = [
    "--set=raft.heartbeat_interval=500ms",
    "--set=raft.election_timeout_min=3s",
    "--set=raft.election_timeout_max=6s",
    "--set=request_timeout=30s",
];

pub(crate) fn run(sh: &Shell) -> Result<()> {
    let root = sh.current_dir();
    let target = root.join("target/windows");
    let programs = build(sh, &target)?;
    let python = install::windows_python(sh)?;
    // The name has a space, like that of many a user's directory.
    let directory = target.join("last trial");
    sh.remove_path(&directory)?;
    sh.change_dir(sh.create_dir(directory)?);
    let _wine = Wine::start(sh, &target, &programs, &python)?;

    try_dev(sh)?;
    try_restart(sh)?;
    try_restore(sh)?;
    try_server_that_cant_run(sh)?;
    try_fingerprint(sh, &root.join("tests"))?;
    try_starter(sh)?;
    println!(
        "These work under Wine: `flotilla dev`, Lua, a restart, a backup, a fingerprint and the Python starter."
    );
    Ok(())
}

/// Builds both programs for Windows, and returns their directory.
fn build(sh: &Shell, target: &Path) -> Result<PathBuf> {
    if install::on_path(&["rustup"]).is_some() {
        cmd!(sh, "rustup target add {TARGET}").run()?;
    }
    // Use `quick` without optimization, because the profile `dev` takes time to optimize the core.
    let flags = ["--locked", "--profile", "quick", "--target", TARGET];
    // One at a time, or the server would get the injected bugs, which are a feature that the tools
    // switch on.
    for package in ["flotilla", "flotilla-tools"] {
        let build = cmd!(
            sh,
            "cargo build -p {package} {flags...} --target-dir {target}"
        );
        build.env("CARGO_PROFILE_QUICK_OPT_LEVEL", "0").run()?;
    }
    Ok(target.join(TARGET).join("quick"))
}

/// A Wine of this clone's own, with the programs and Python on its path. Its processes end when it
/// is dropped.
struct Wine<'a>(&'a Shell);

impl<'a> Wine<'a> {
    fn start(sh: &'a Shell, target: &Path, programs: &Path, python: &Path) -> Result<Wine<'a>> {
        let library = programs.join("bcryptprimitives.dll");
        let compile = cmd!(sh, "{MINGW_GCC} -shared -o {library} -x c - -ladvapi32");
        compile.stdin(PROCESS_PRNG).run()?;
        let path = [programs, python].map(|directory| format!("Z:{}", directory.display()));
        sh.set_var("WINEPATH", path.join(";").replace('/', "\\"));
        sh.set_var("WINEPREFIX", target.join("wine"));
        sh.set_var("WINEDEBUG", "-all");
        // Otherwise Wine downloads .NET and a browser, and adds entries to the desktop's menus.
        sh.set_var("WINEDLLOVERRIDES", "mscoree,mshtml,winemenubuilder.exe=");
        let wine = Wine(sh);
        cmd!(sh, "wine flotilla --version").run()?;
        Ok(wine)
    }
}

impl Drop for Wine<'_> {
    fn drop(&mut self) {
        let _ = cmd!(self.0, "wineserver --kill").quiet().run();
    }
}

fn dev_command(sh: &Shell, port: u16) -> Result<Cmd<'_>> {
    // Remove the lock files: `dev` would lock and unlock them, and Rust's way of unlocking fails in
    // Wine 8.
    for node in 1..=3 {
        sh.remove_path(format!("flotilla-data/n{node}/LOCK"))?;
    }
    Ok(cmd!(sh, "wine flotilla dev {TIMERS...} --port").arg(port.to_string()))
}

fn kill_dev(sh: &Shell, dev: ServerProcess, port: u16) -> Result<()> {
    drop(dev);
    let is_closed = |port| TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err();
    let have_ended = || (port..port + 3).all(is_closed);
    wait_until("the servers have ended with `dev`", have_ended)?;
    // Wait for the processes too, because they close their files a moment after their ports.
    Ok(cmd!(sh, "wineserver --wait").run()?)
}

/// Waits until a server returns the data of `try_dev`. A server that has just started needs a
/// moment to find the leader.
fn wait_for_data(port: u16) -> Result<()> {
    let has_data = || ask_redis(port, "MGET color loud", "blue\r\n$4\r\nBLUE").is_ok();
    wait_until(&format!("port {port} answers with the data"), has_data)
}

/// Tries `flotilla dev` with Lua, a killed server and a pause. Writes the data that the later
/// trials look for.
fn try_dev(sh: &Shell) -> Result<()> {
    let port = free_port()?;
    // An empty page is enough to make `dev` accept the requests of the playground's buttons.
    sh.write_file("page/index.html", "")?;
    let dev = ServerProcess::start(dev_command(sh, port)?.args(["--page", "page"]))?;
    let process = dev.wait_for("n2 | is process ")?;
    let page = dev.wait_for("Watch them at http://127.0.0.1:")?;
    ask_redis(port, "SET color blue", "+OK")?;
    let script = "return redis.call('SET', KEYS[2], redis.call('GET', KEYS[1]):upper())";
    ask_redis(port + 2, &format!("EVAL \"{script}\" 2 color loud"), "+OK")?;
    // An error in Lua is a `longjmp`, which on Windows unwinds the stack.
    let script = "return select(2, pcall(error, 'caught', 0))";
    ask_redis(port, &format!("EVAL \"{script}\" 0"), "$6\r\ncaught")?;

    // Kill n2 with exit code 1, as Task Manager does. Wine's `taskkill` would give 0.
    let kill = format!(
        "from _winapi import *; TerminateProcess(OpenProcess(PROCESS_ALL_ACCESS, 0, {process}), 1)"
    );
    expect(cmd!(sh, "wine python -c {kill}"), 0, "")?;
    dev.wait_for("n2 | ended (exit code: 1) and starts again")?;
    (port..port + 3).try_for_each(wait_for_data)?;

    try_pause(&page, port)?;
    kill_dev(sh, dev, port)
}

/// Tries the playground's buttons Pause and Resume, and leaves n1 paused. `page` is the end of the
/// playground's address, from its port on.
fn try_pause(page: &str, port: u16) -> Result<()> {
    let (http_port, token) = page.split_once("/#live=").context("no token was printed")?;
    let click = |button| {
        let request = format!(
            "POST /live/{token}/{button}/1 HTTP/1.0\r\nHost: localhost:{http_port}\r\n\r\n"
        );
        // Expect an empty body, which means success.
        ask(http_port.parse()?, &request, "\r\n\r\n")
    };
    let is_silent = || -> Result<bool> {
        let mut socket = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
        socket.set_read_timeout(Some(Duration::from_secs(3)))?;
        socket.write_all(b"PING\r\n")?;
        Ok(socket.read(&mut [0]).is_err())
    };
    let pause = || {
        click("pause")?;
        wait_until("n1 is paused", || is_silent().unwrap_or(false))
    };

    // Windows counts how often a process was paused, but one Resume must be enough.
    pause()?;
    pause()?;
    click("resume")?;
    wait_for_data(port)?;
    pause()
}

/// Checks that the data survives a restart, and writes the backup for `try_restore`.
fn try_restart(sh: &Shell) -> Result<()> {
    let port = free_port()?;
    let dev = ServerProcess::start(dev_command(sh, port)?)?;
    dev.wait_for("servers are ready")?;
    (port..port + 3).try_for_each(wait_for_data)?;
    let address = format!("127.0.0.1:{port}");
    cmd!(sh, "wine flotilla backup all.backup --address {address}").run()?;
    kill_dev(sh, dev, port)
}

fn try_restore(sh: &Shell) -> Result<()> {
    let port = free_port()?;
    let settings = &[
        "--cluster=00000000000000b2",
        "--node=1",
        "--dir=restored",
        &format!("--listen=127.0.0.1:{port}"),
        &format!("--servers=127.0.0.1:{}", port + 100),
    ];
    cmd!(sh, "wine flotilla restore all.backup {settings...}").run()?;
    let _server = ServerProcess::start(cmd!(sh, "wine flotilla serve {settings...}"))?;
    wait_for_data(port)
}

/// Checks that `dev` stops if a server can't start, instead of restarting it like a killed one.
fn try_server_that_cant_run(sh: &Shell) -> Result<()> {
    eprintln!("The folder of n2 now names five servers, so `dev` must stop with an error.");
    sh.write_file("flotilla-data/n2/servers", "5")?;
    let dev = ServerProcess::start(dev_command(sh, free_port()?)?)?;
    dev.wait_for("Stopping the servers").map(drop)
}

fn try_fingerprint(sh: &Shell, tests: &Path) -> Result<()> {
    let fingerprints = sh.read_file(tests.join("fingerprints.txt"))?;
    let expected = fingerprints
        .lines()
        .find_map(|line| line.strip_prefix("cache-aside "));
    let expected = expected.context("the scenario has no fingerprint")?;
    sh.copy_file(tests.join("scenarios/cache-aside.toml"), "scenario.toml")?;
    let run = cmd!(sh, "wine flotilla-tools run scenario.toml");
    expect(run, 0, &format!("fingerprint {expected}"))
}

fn try_starter(sh: &Shell) -> Result<()> {
    cmd!(sh, "wine flotilla-tools test-raft --new python").run()?;
    // As with npm and Gradle, a script for Unix stands beside the batch file.
    sh.write_file("server", "#!/bin/sh\n")?;
    sh.write_file("server.cmd", "@python %*\r\n")?;
    for program in ["python", "server", "./server"] {
        let test = cmd!(sh, "wine flotilla-tools test-raft --runs 20 --jobs 1");
        let rule = "may remove only entries that conflict";
        expect(test.args(["--", program, "raft.py"]), 1, rule)?;
    }
    Ok(())
}

fn expect(command: Cmd, code: i32, words: &str) -> Result<()> {
    eprintln!("$ {command}");
    let output = command.ignore_status().output()?;
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    ensure!(
        output.status.code() == Some(code) && text.contains(words),
        "expected exit code {code} and \"{words}\", but got {}:\n{text}",
        output.status
    );
    Ok(())
}
