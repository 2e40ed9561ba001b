//! `summary`: prints the wrong replies, failed checks, incidents and alerts of a recording or a
//! scenario.

use crate::cli::SummaryArgs;
use crate::file::{Input, Opened};
use crate::output::println;
use crate::scenario;
use anyhow::{Context, Result};
use flotilla_core::sim::Recording;
use flotilla_core::types::Instant;
use flotilla_core::types::file_kinds::FileKind;
use flotilla_core::view::{Affected, Diagnosis, FindingGroup, Phrase, SentQuery, Session};
use std::path::Path;

/// The most commands that one list prints.
const MAX_COMMANDS: usize = 50;
/// The most failed commands that are printed for an incident. Its errors are mostly alike.
const MAX_ERRORS: usize = 3;

/// Opens a recording or a scenario, which it tells apart by the first bytes, or else by the
/// extension.
pub fn open(path: &Path) -> Result<Session> {
    let file = Opened::new(path)?;
    let is_recording = match file.kind() {
        Some(kind) => kind == FileKind::Recording,
        None => path
            .extension()
            .map(|extension| extension.to_ascii_lowercase())
            .is_some_and(|extension| extension != "toml" && extension != "txt"),
    };
    if is_recording {
        let bytes = file.bytes(Input::Recording)?;
        return Ok(Session::recorded(Recording::open(&bytes.into())?));
    }

    let text = file.text(Input::Scenario)?;
    scenario::check(path, &text)?;
    Ok(Session::parse(&text)?)
}

pub fn run(args: &SummaryArgs) -> Result<bool> {
    let mut session =
        open(&args.file).with_context(|| format!("can't read {}", args.file.display()))?;
    session.summarize_while_running();
    let end = session.frame().end_time;
    session.seek(Instant(end), u64::MAX);
    let summary = session.summary();
    println!("{}", summary.title);
    println!("{}", summary.about);
    summary.lacks.iter().for_each(|text| println!("{text}"));

    for group in &summary.findings {
        print_findings(&session, group);
    }

    for (at, incident) in summary.incidents.iter().enumerate() {
        let times = match incident.times {
            1 => ",".into(),
            times => format!(" {times} times, worst"),
        };
        let time = moment(&session, incident.time);
        println!("\n{}. {}{times} at {time}", at + 1, incident.title);
        for line in &incident.lines {
            println!("   {}", text(line));
        }
        for (how, max_commands) in [
            (Affected::AppliedWithoutReply, MAX_COMMANDS),
            (Affected::Failed, MAX_ERRORS),
        ] {
            let query = SentQuery {
                incident: Some((at, how)),
                limit: max_commands,
                ..SentQuery::default()
            };
            print_commands(&mut session, query);
        }
    }
    if summary.more > 0 {
        println!("\nMinor incidents not shown: {}.", summary.more);
    }

    if !summary.alerts.is_empty() {
        println!("\nAlerts");
    }
    for alert in &summary.alerts {
        let times = match alert.times {
            1 => String::new(),
            times => format!(" ({times} times)"),
        };
        println!(
            "   {}  {}{times}",
            moment(&session, alert.time),
            alert.caption
        );
    }

    if let Some(text) = &args.find {
        println!("\nCommands with {text}:");
        let query = SentQuery {
            text: text.clone(),
            limit: MAX_COMMANDS,
            ..SentQuery::default()
        };
        if print_commands(&mut session, query) == 0 {
            println!("   none");
        }
    }
    Ok(true)
}

fn print_findings(session: &Session, group: &FindingGroup) {
    println!("\n{}", group.title);
    for finding in &group.findings {
        let Diagnosis { verdict, cause, .. } = &finding.diagnosis;
        let time = moment(session, finding.time);
        let sentence = format!("{verdict} {cause}");
        let line = format!("{time}  {}: {}", finding.title, sentence.trim_start());
        println!("   {}", line.replace(char::is_control, " "));
    }
    if group.more > 0 {
        println!("   and {} more", group.more);
    }
}

/// Prints the commands that match `query`, and returns how many match in all.
fn print_commands(session: &mut Session, mut query: SentQuery) -> usize {
    query.skip = Some(0);
    let list = session.sent(&query);
    for row in &list.rows {
        let line = format!(
            "{}  {}  {} -> {}  {}",
            moment(session, row.time),
            row.sender,
            row.command,
            row.reply,
            row.outcome
        );
        println!("   {}", line.replace(char::is_control, " ").trim_end());
    }
    if list.total > list.rows.len() {
        println!("   and {} more", list.total - list.rows.len());
    }
    if !list.whereabouts.is_empty() {
        println!("   {}", text(&list.whereabouts));
    }
    list.total
}

fn text(phrases: &[Phrase]) -> String {
    let parts = phrases.iter().map(|phrase| {
        if phrase.is_code {
            format!("`{}`", phrase.text)
        } else {
            phrase.text.clone()
        }
    });
    parts.collect()
}

fn moment(session: &Session, time: u64) -> String {
    let Some(recording) = session.recording() else {
        return format!("{:.3} s", time as f64 / 1e6);
    };
    let ms = recording.began.saturating_add(time) / 1_000;
    format!(
        "{:02}:{:02}:{:02}.{:03} UTC",
        ms / 3_600_000 % 24,
        ms / 60_000 % 60,
        ms / 1_000 % 60,
        ms % 1_000
    )
}
