//! `logs`: says whether Raft can produce some logs, who can win, and which entries are safe.

use crate::cli::LogsArgs;
use crate::file::{self, Input};
use crate::output::{print_lines, println, warn};
use anyhow::{Context, Result};
use flotilla_core::sim::log_table::TypedTable;
use flotilla_core::view::table_answers;
use serde_json::json;

pub fn run(args: &LogsArgs) -> Result<bool> {
    let typed: TypedTable = file::read(&args.file, Input::Logs)?
        .parse()
        .with_context(|| format!("can't read {}", args.file.display()))?;
    let table = &typed.table;
    let answers = table_answers(&typed, &|node| table.row(node).name.clone());

    if args.json {
        for warning in &answers.warnings {
            warn(warning);
        }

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
