//! Shows the actions `redis`, `watch` and `batch` as lines of a client's prompt. They send commands
//! without a connection.

use super::label;
use flotilla_frame::model::{ExchangeView, TranscriptLine};
use flotilla_redis::join_line;
use flotilla_replica::ClientId;
use flotilla_sim::Operation;
use flotilla_sim::legacy::RAISE_LEVEL_COMMAND;

/// Returns the lines for a command and its reply. A batch is shown as MULTI, its commands and EXEC.
pub(super) fn lines(client: ClientId, exchange: ExchangeView) -> Vec<TranscriptLine> {
    let database = database(&exchange.operation);
    let line = |mode: &str, input: String, output: &str| TranscriptLine {
        step: exchange.step,
        label: label(client, database, mode),
        input: Some(input),
        output: (!output.is_empty()).then(|| output.into()),
        waits: output.is_empty(),
        ..TranscriptLine::default()
    };

    let mut lines = Vec::new();
    let mut mode = "";
    if let Operation::Batch { operations } = &exchange.operation {
        lines.push(line(mode, "MULTI".into(), "+OK\r\n"));
        mode = "(TX)";
        let queued = operations
            .iter()
            .filter(|operation| !matches!(operation, Operation::Unchanged { .. }));
        lines.extend(queued.map(|operation| line(mode, input(operation), "+QUEUED\r\n")));
    }

    let mut last = line(mode, input(&exchange.operation), &exchange.reply);
    if !last.waits {
        last.event = Some(exchange.event);
        last.took = Some(exchange.took);
    }
    lines.push(last);
    lines
}

fn input(operation: &Operation) -> String {
    match operation {
        Operation::Redis { command, .. } => command.to_string(),
        Operation::Other { description } => description.clone(),
        Operation::Watch { of, .. } => {
            format!("WATCH {}", join_line(of.iter().map(String::as_bytes)))
        }
        Operation::Batch { .. } => "EXEC".into(),
        Operation::SetSetting { name, value } => format!("CONFIG SET {name} {value}"),
        Operation::RaiseLevel {} => RAISE_LEVEL_COMMAND.into(),
        other => other.to_string(),
    }
}

fn database(operation: &Operation) -> u32 {
    match operation {
        Operation::Redis { database, .. }
        | Operation::Watch { database, .. }
        | Operation::Unchanged { database, .. } => *database,
        Operation::Batch { operations } => operations.last().map_or(0, database),
        _ => 0,
    }
}
