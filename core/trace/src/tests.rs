//! Small traces, written by hand. In them `'` stands for `"`, and each line gets its number as its
//! time.

mod checks;
mod input_mistakes;
mod manual_links;
mod reading;

use crate::Trace;

const HEADER: &str = r#"{"raft_trace":1,"nodes":["n1","n2","n3"]}"#;

/// A line is a server's name and its fields, or the fields of a fault or a verdict. A step without
/// `do` is a wake.
fn text(lines: &[&str]) -> String {
    let numbered = lines.iter().zip(1..);
    let lines = Vec::from_iter(numbered.map(|(line, at)| expand_line(line, at))).join("\n");
    format!("{HEADER}\n{}\n", lines.replace('\'', "\""))
}

fn expand_line(line: &str, at: usize) -> String {
    match line.split_once(' ') {
        _ if line.starts_with('\'') => format!("{{'at':{at},{line}}}"),
        Some((node, fields)) if fields.contains("'do'") => {
            format!("{{'at':{at},'node':'{node}',{fields}}}")
        }
        Some((node, fields)) => format!("{{'at':{at},'node':'{node}','do':'wake',{fields}}}"),
        None => panic!("{line} has no fields"),
    }
}

fn trace(lines: &[&str]) -> Trace {
    Trace::read(&text(lines)).unwrap_or_else(|error| panic!("{error}"))
}
