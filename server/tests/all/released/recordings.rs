//! Each released recording shows the leaders, commands, replies and final keys that
//! `tests/released` lists for it, as far as they follow from the file.

use super::contents::{NOT_RECORDED, of_cluster, of_server};
use super::release;
use anyhow::{Context, Result, ensure};
use std::fs;

const RECORDINGS: usize = 22;

/// The recordings in which n1's cache stops early, with the entry at which it does. In the first,
/// the last commit was never sent to a follower. The others are files of a leader, and lack its
/// entries.
const CACHE_STOPS: [(&str, &str, u64); 7] = [
    ("0.2.0", "cluster.flotilla", 1233),
    ("0.1.0", "n1.recording", 0),
    ("0.4.0", "n1.recording", 0),
    ("0.6.0", "n1.recording", 0),
    ("0.7.0", "n1.recording", 0),
    ("0.8.0", "n1.recording", 0),
    ("0.10.0", "n1.recording", 0),
];

/// Corrects the list of 0.2.0's cluster for three writes that a leader answered just before its
/// recording ended, and whose commit it told no follower. Two replies are unknown. The third was
/// lost, so the list has that write a second time, for its retry.
fn without_unannounced_commits(listed: &mut Vec<&str>) {
    for (answered, unknown) in [
        (
            "command n3 PUBLISH news hello => 6",
            "command n3 PUBLISH news hello => -",
        ),
        ("command n3 DEL ready => 0", "command n3 DEL ready => -"),
    ] {
        let line = listed.iter_mut().find(|line| **line == answered);
        *line.expect("it is listed") = unknown;
    }
    let retry = listed
        .iter()
        .rposition(|line| *line == "command n2 HINCRBY hash a 1 => 313");
    listed.remove(retry.expect("it is listed"));
}

#[test]
fn every_recording_has_its_leaders_commands_replies_and_keys() -> Result<()> {
    let mut compared = 0;
    for folder in fs::read_dir(release("contents"))? {
        let folder = folder?;
        if !folder.file_type()?.is_dir() {
            continue;
        }
        let version = folder.file_name().display().to_string();

        for list in fs::read_dir(folder.path())? {
            let list = list?;
            if let Some(name) = list.file_name().display().to_string().strip_suffix(".txt") {
                let expected = fs::read_to_string(list.path())?;
                compare(&version, name, &expected).context(format!("{version}/{name}"))?;
                compared += 1;
            }
        }
    }
    assert_eq!(compared, RECORDINGS);
    Ok(())
}

/// From 0.11.0 on, a recording has all that a replay would give, except for the replies in a file
/// of `--record`. So its list holds whether it is repeated or observed.
#[test]
fn every_recording_with_a_start_check_has_its_contents() -> Result<()> {
    for name in ["cluster.flotilla", "start-check.flotilla", "n1.recording"] {
        let expected = fs::read_to_string(release("0.11.0").join(format!("{name}.txt")))?;
        compare("0.11.0", name, &expected).context(name)?;
    }
    Ok(())
}

fn compare(version: &str, name: &str, expected: &str) -> Result<()> {
    let file = fs::read(release(version).join(name))?;
    let found = if name.ends_with(".recording") {
        of_server(&file)?
    } else {
        of_cluster(file.into())?
    };

    let mut found = Vec::from_iter(found.iter().map(String::as_str));
    let mut listed = Vec::from_iter(expected.lines());
    let stop = CACHE_STOPS
        .iter()
        .find(|(of, file, _)| (*of, *file) == (version, name));
    if let Some((.., applied)) = stop {
        ensure!(
            found.contains(&&*format!("applied n1 {applied}")),
            "{found:?}"
        );
        let is_of_n1 = |line: &&str| line.starts_with("applied n1") || line.starts_with("key ");
        found.retain(|line| !is_of_n1(line));
        listed.retain(|line| !is_of_n1(line));
    }

    if (version, name) == ("0.2.0", "cluster.flotilla") {
        without_unannounced_commits(&mut listed);
    }

    // Only a replay gave the replies in a file without its clients' connections.
    let lacks_replies = name.ends_with(".recording") || version == "0.2.0";
    for (listed, found) in listed.iter().zip(&found) {
        let command = found.strip_suffix(NOT_RECORDED).filter(|_| lacks_replies);
        let agrees = listed == found || command.is_some_and(|command| listed.starts_with(command));
        ensure!(agrees, "\nlisted: {listed}\nfound:  {found}");
    }
    ensure!(
        found.len() == listed.len(),
        "{} of {} lines",
        found.len(),
        listed.len()
    );
    Ok(())
}
