//! Runs the commands of `docs/start/servers.md` on free ports, and compares what they print with
//! the page.

use crate::common::{Connection, output, program};
use anyhow::{Context, Result, bail, ensure};
use flotilla_soak::cluster::{free_ports, wait_for};
use std::collections::BTreeMap;
use std::process::{Child, Command, Stdio};

const PORTS: [&str; 8] = [
    "7001", "7002", "7003", "7004", "7101", "7102", "7103", "7104",
];

/// A busy machine must not cause an election, after which a reader would have to repeat
/// `member replace`.
const PATIENT: &str = "request_timeout = '30s'
raft.election_timeout_min = '1s'
raft.election_timeout_max = '2s'
";

/// A server's process. It ends with the test, even if that fails.
struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn with_free_ports(page: &str) -> String {
    let ports = BTreeMap::from_iter(PORTS.into_iter().zip(free_ports(8)));
    let is_other = |letter: char| !letter.is_ascii_digit();
    String::from_iter(page.split_inclusive(is_other).map(|piece| {
        let number = piece.trim_end_matches(is_other);
        match ports.get(number) {
            Some(port) => piece.replace(number, &port.to_string()),
            None => piece.into(),
        }
    }))
}

/// Whether each line of `shown` is part of a printed line. In it, `…` stands for any text.
fn has_lines(printed: &str, shown: &str) -> bool {
    let plain = |line: &str| Vec::from_iter(line.split_whitespace()).join(" ");
    shown.lines().map(plain).all(|shown| {
        printed.lines().map(plain).any(|line| {
            let mut parts = shown.split('…');
            let rest = parts.try_fold(line.as_str(), |rest, part| Some(rest.split_once(part)?.1));
            rest.is_some()
        })
    })
}

#[test]
fn the_commands_of_the_tutorial_print_what_it_shows() -> Result<()> {
    let page = with_free_ports(include_str!("../../../docs/start/servers.md"));
    let blocks = |kind: &'static str| {
        page.split("```")
            .filter_map(move |block| block.strip_prefix(kind))
    };

    let place = tempfile::tempdir()?;
    let settings = blocks("toml").next().context("the page has no settings")?;
    std::fs::write(
        place.path().join("cluster.toml"),
        [PATIENT, settings].concat(),
    )?;

    let unused = format!("127.0.0.1:{}", free_ports(1)[0]);
    let mut servers = Vec::new();
    for step in blocks("console").flat_map(|block| block.split("\n$ ").skip(1)) {
        let (line, shown) = step.split_once('\n').unwrap_or((step, ""));
        let words = Vec::from_iter(line.split(' '));
        let mut command = program();
        command.args(&words[1..]).current_dir(place.path());
        // Without `--address`, a command would reach whatever runs at the default port.
        command.env("FLOTILLA_ADDRESS", &unused);

        let mut printed = String::new();
        match words[..] {
            ["flotilla", "serve", ..] => {
                servers.push(Server(command.stderr(Stdio::null()).spawn()?))
            }
            // The reader repeats this command until the cluster has got that far.
            ["flotilla", "status", ..] => wait_for(shown, || {
                printed = output(&mut command).unwrap_or_else(|error| error.to_string());
                has_lines(&printed, shown).then_some(())
            })
            .with_context(|| format!("`{line}` prints:\n{printed}"))?,
            ["flotilla", ..] => printed = output(&mut command).context(line.to_owned())?,
            ["redis-cli", "-p", port, ..] => {
                let reply = Connection::to(port.parse()?)?.ask(&words[3..].join(" "))?;
                printed = reply.to_string();
            }
            ["#", "Press", "Ctrl", "C", .., "n1."] => {
                let interrupt = format!("kill -INT {}", servers[0].0.id());
                output(Command::new("sh").args(["-c", &interrupt]))?;
                ensure!(servers[0].0.wait()?.success(), "n1 ends with an error");
            }
            _ => bail!("the test can't run `{line}`"),
        }
        ensure!(has_lines(&printed, shown), "`{line}` prints:\n{printed}");
    }

    assert_eq!(servers.len(), 4);
    Ok(())
}
