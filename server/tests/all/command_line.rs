//! The program's advice, warnings and generated files.

use crate::common::{output, program, refused, servers, unstarted};
use anyhow::{Result, ensure};

#[test]
fn a_wrong_command_or_an_unused_flag_gets_advice() -> Result<()> {
    let place = tempfile::tempdir()?;
    for (line, code, advice) in [
        ("test-raft", 2, "`flotilla-tools test-raft`"),
        ("stop", 2, "Ctrl-C"),
        ("stauts", 2, "'status'"),
        ("inspect absent", 2, "absent"),
        ("-v settings -v", 0, "--verbose is given twice"),
        ("-v settings", 0, "--verbose has no effect"),
        (
            "export a --backup b --tls-dir c",
            1,
            "--tls-dir has no effect",
        ),
        ("rescue a --backup b", 1, "--backup has no effect"),
        ("init --bootstrap", 1, "--bootstrap has no effect"),
    ] {
        let ended = program()
            .current_dir(&place)
            .args(line.split(' '))
            .output()?;
        let said = String::from_utf8(ended.stderr)?;
        ensure!(said.contains(advice) && !said.contains("restore"), "{said}");
        assert_eq!(ended.status.code(), Some(code), "{line}");
    }
    Ok(())
}

#[test]
fn a_file_of_another_kind_is_neither_replaced_nor_read() -> Result<()> {
    let (cluster, place) = unstarted(1, &[])?;
    let files = [
        ("monday.backup", "FLOTBAK\0\x01"),
        ("flotilla.toml", "cluster = 'a'\nservers = []"),
        ("flotilla.1", "My notes"),
    ];
    for (name, text) in files {
        std::fs::write(place.path().join(name), text)?;
    }

    for (line, why) in [
        (
            "record save monday.backup",
            "it is a backup, and not a recording",
        ),
        ("backup flotilla.toml", "settings, and not a backup"),
        ("export monday.backup", "pass it with --backup"),
        ("export -", "Choose another path\n"),
        ("man .", "is not a man page"),
        ("backup -", "standard output"),
        ("backup .", "not a regular file"),
        ("replay monday.backup", "`flotilla restore`"),
        ("check --config monday.backup", "`flotilla restore`"),
        ("inspect flotilla.toml", "`flotilla serve --config`"),
    ] {
        let mut command = program();
        command.env("FLOTILLA_ADDRESS", format!("127.0.0.1:{}", cluster.port(1)));
        refused(
            output(command.current_dir(&place).args(line.split(' '))),
            why,
        );
    }
    for (name, text) in files {
        assert_eq!(std::fs::read_to_string(place.path().join(name))?, text);
    }
    Ok(())
}

#[test]
fn completions_and_man_pages_have_the_flags_of_inner_commands() -> Result<()> {
    let place = tempfile::tempdir()?;
    ensure!(output(program().args(["completions", "zsh"]))?.contains("--last"));
    // The second run replaces the pages of the first.
    for _ in 0..2 {
        output(program().arg("man").arg(place.path()))?;
    }
    let page = std::fs::read_to_string(place.path().join("flotilla-record-save.1"))?;
    ensure!(page.contains(r"\-\-last"));
    Ok(())
}

#[test]
fn variables_without_an_effect_are_named_each_in_one_line() -> Result<()> {
    let (cluster, _place) = unstarted(1, &[])?;
    let said = output(cluster.command("check", 1).envs([
        ("FLOTILLA_MAXMEMORY", "1gb"),
        ("FLOTILLA_CACHE_MAXMEMORY", "2gb"),
        ("FLOTILLA_PASSWORD", ""),
        ("flotilla_a\nb\x1b", "1"),
    ]))?;
    for warning in [
        "`FLOTILLA_MAXMEMORY` is overridden by `FLOTILLA_CACHE_MAXMEMORY`",
        "FLOTILLA_PASSWORD is empty",
        r"flotilla_a\nb\u001b is not a setting",
    ] {
        ensure!(said.contains(warning), "no {warning} in {said}");
    }
    Ok(())
}

#[test]
fn a_server_starts_after_a_warning_and_status_takes_its_url() -> Result<()> {
    let (cluster, _place) = servers(1, &["reads=lease", "reads=quorum"])?;
    cluster.wait_for_log(1, "`reads` is given twice")?;
    let address = format!("127.0.0.1:{}", cluster.port(1));
    let status =
        |url: &str| output(program().args(["status", "--address", &url.replace('*', &address)]));
    ensure!(status("redis://*/0")?.contains(&format!("--address): n1 at {address}.")));
    refused(status("rediss://*"), "pass --tls-dir");
    refused(status("redis://:secret@*"), "pass --password-file");
    refused(status("redis://*/3"), "can't select a database");
    refused(status("http://*"), "must be HOST:PORT");
    Ok(())
}
