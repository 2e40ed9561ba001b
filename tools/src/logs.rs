//! `logs`: says whether Raft can produce some logs, who can win, and which entries are safe.

use crate::cli::LogsArgs;
use crate::file::{self, Input};
use crate::output::{print_lines, println};
use anyhow::{Context, Result};
use flotilla_core::sim::internal::LogTable;
use flotilla_core::view::internal::table_answers;
use serde_json::json;

pub fn run(args: &LogsArgs) -> Result<bool> {
    let table: LogTable = file::read(&args.file, Input::Logs)?
        .parse()
        .with_context(|| format!("can't read {}", args.file.display()))?;
    let answers = table_answers(&table, &|node| table.row(node).name.clone());

    if args.json {
        let winners = answers.rows.iter().filter(|row| row.can_win);
        let object = json!({
            "possible": answers.possible,
            "can_win": Vec::from_iter(winners.map(|row| &row.name)),
            "safe_through": answers.safe_through,
        });
        println!("{object}");
    } else {
        // The table comes first, to show how the file was read.
        print_lines(&format!("{table}\n{answers}"));
    }
    Ok(true)
}
