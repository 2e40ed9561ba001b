//! The commands in `cases.txt` get the replies that stand beside them.

use crate::common::{Connection, three};
use anyhow::{Context, Result, ensure};
use flotilla_redis::{Value, split_line};

#[test]
fn the_cases_get_their_replies() -> Result<()> {
    // Some cases are costly scripts, and the machine may be busy.
    let (cluster, _place) = three(&["request_timeout=100s"])?;
    for (number, case) in include_str!("../cases.txt").split("\n\n").enumerate() {
        let mut connections = [
            Connection::to(cluster.port(1))?,
            Connection::to(cluster.port(2))?,
        ];
        for line in case.lines().filter(|line| !line.starts_with('#')) {
            let line = line.replace('@', &format!("case{number}:"));
            let (command, expected) = line.split_once(" => ").context("a line has a reply")?;
            let (connection, command) = command
                .strip_prefix("B: ")
                .map_or((0, command), |rest| (1, rest));

            let reply = match command.strip_prefix("inline ") {
                Some(text) => {
                    connections[connection].ask_bytes(format!("{}\r\n", text.trim()).as_bytes())
                }
                None => connections[connection]
                    .ask_words(&split_line(command.as_bytes()).context("quotes")?),
            };
            let reply = match reply {
                Ok(Value::Error(text)) => {
                    format!("error {}", text.split(' ').next().unwrap_or_default())
                }
                Ok(Value::NilArray) => "nil-array".into(),
                Ok(value) => value.to_string(),
                Err(_) => "closed".into(),
            };

            ensure!(reply == expected, "{line}, and got {reply}");
        }
    }
    Ok(())
}
