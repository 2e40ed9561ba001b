//! Each released recording shows the leaders, commands, replies and final keys that
//! `tests/released/contents` lists for it.

use super::contents::{of_cluster, of_server};
use super::release;
use anyhow::{Context, Result, ensure};
use std::fs;

const RECORDINGS: usize = 22;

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

fn compare(version: &str, name: &str, expected: &str) -> Result<()> {
    let file = fs::read(release(version).join(name))?;
    let found = if name.ends_with(".recording") {
        of_server(&file)?
    } else {
        of_cluster(file.into())?
    };

    for (expected, found) in expected.lines().zip(&found) {
        ensure!(expected == found, "\nlisted: {expected}\nfound:  {found}");
    }
    let listed = expected.lines().count();
    ensure!(found.len() == listed, "{} of {listed} lines", found.len());
    Ok(())
}
