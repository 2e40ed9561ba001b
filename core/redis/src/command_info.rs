//! COMMAND: the table in the forms that clients read.

mod legacy;

use crate::arguments::{Error, Outcome};
use crate::command::{Command, Flag, Keys, Run, commands_at, find_at, named};
use crate::resp::Value;
use crate::syntax::{Argument, Kind};
use bytes::Bytes;
use flotilla_types::Level;

/// How many names COMMAND INFO and COMMAND DOCS accept, so that a reply stays small.
const MAX_NAMES: usize = 1_000;

pub(crate) fn command(level: Level, args: &[Bytes]) -> Outcome {
    let rows = commands_at(level);
    let Some((subcommand, rest)) = args.split_first() else {
        return Ok(rows.map(info).collect());
    };

    let documented = |row: &Command| (Value::text(row.name), docs(level, row));
    Ok(match (&subcommand.to_ascii_uppercase()[..], rest) {
        (b"COUNT", []) => rows.count().into(),
        (b"LIST", []) => rows.map(|row| Value::text(row.name)).collect(),
        (b"INFO", []) => rows.map(info).collect(),
        (b"DOCS", []) => Value::Map(rows.map(documented).collect()),
        (b"INFO" | b"DOCS", names) if names.len() > MAX_NAMES => {
            return Err(Error::new(format_args!(
                "at most {MAX_NAMES} names are accepted"
            )));
        }
        (b"INFO", names) => names
            .iter()
            .map(|name| named(level, name).map_or(Value::Nil, info))
            .collect(),
        (b"DOCS", names) => Value::Map(
            names
                .iter()
                .filter_map(|name| named(level, name))
                .map(documented)
                .collect(),
        ),
        (b"GETKEYS", words @ [_, ..]) => match find_at(level, words)? {
            row if row.keys == Keys::None => {
                return Err(Error::new("The command has no key arguments"));
            }
            row => row.keys(words).cloned().map(Value::Bulk).collect(),
        },
        _ => return Err(Error::subcommand("command", subcommand)),
    })
}

fn statuses(flags: impl IntoIterator<Item = (bool, &'static str)>) -> Value {
    Value::Set(
        flags
            .into_iter()
            .filter(|(has, _)| *has)
            .map(|(_, name)| Value::status(name))
            .collect(),
    )
}

fn info(row: &Command) -> Value {
    let (first, last, step) = match row.keys {
        Keys::Range { first, last, step } => (first, last, step),
        Keys::Stored | Keys::Sorted => (1, 1, 1),
        Keys::None | Keys::Counted { .. } | Keys::Streams(_) => (0, 0, 0),
    };

    let has = |flag| row.flags.contains(&flag);
    let writes = matches!(row.run, Run::Write(_));
    let reads = matches!(row.run, Run::Read(_));
    let flags = [
        (writes, "write"),
        (reads, "readonly"),
        (
            matches!(row.run, Run::Script(_) | Run::Server(_) | Run::Sentinel),
            "noscript",
        ),
        (has(Flag::Fast), "fast"),
        (has(Flag::Blocking), "blocking"),
        (
            !matches!(row.keys, Keys::None | Keys::Range { .. }),
            "movablekeys",
        ),
    ];
    let categories = [
        (writes, "@write"),
        (reads, "@read"),
        (has(Flag::Fast), "@fast"),
        (!has(Flag::Fast), "@slow"),
    ];
    let tips = [
        (has(Flag::Varies), "nondeterministic_output"),
        (has(Flag::Unordered), "nondeterministic_output_order"),
    ];

    // The last two elements, Redis's key specifications and subcommands, stay empty.
    Value::Array(vec![
        Value::text(row.name),
        row.arity.into(),
        statuses(flags),
        first.into(),
        last.into(),
        step.into(),
        statuses(categories),
        statuses(tips),
        statuses([]),
        statuses([]),
    ])
}

fn docs(level: Level, row: &Command) -> Value {
    let arguments = Some(row.arguments()).filter(|all| !all.is_empty());
    let arguments = arguments.map(|all| ("arguments", all.iter().map(argument).collect()));
    let fields = [
        ("summary", Value::text(legacy::summary(level, row))),
        ("group", Value::text(row.family.name())),
    ];
    Value::fields(fields.into_iter().chain(arguments))
}

fn argument(one: &Argument) -> Value {
    let block = |all: &Vec<Argument>| {
        described(
            "group",
            "block",
            [("arguments", all.iter().map(argument).collect())],
        )
    };

    let mut fields = match &one.kind {
        Kind::Token(token) => described(token, "pure-token", [("token", Value::text(*token))]),
        Kind::Name(name @ ("key" | "destination")) => described(name, "key", []),
        Kind::Name(name) => described(name, "string", []),
        Kind::Choice(choices) if choices.len() == 1 => block(&choices[0]),
        Kind::Choice(choices) => described(
            "choice",
            "oneof",
            [(
                "arguments",
                choices
                    .iter()
                    .map(|all| Value::fields(block(all)))
                    .collect(),
            )],
        ),
    };

    fields.push((
        "flags",
        statuses([(one.is_optional, "optional"), (one.repeats, "multiple")]),
    ));
    Value::fields(fields)
}

type Field = (&'static str, Value);

fn described(name: &str, kind: &str, more: impl IntoIterator<Item = Field>) -> Vec<Field> {
    [
        ("name", Value::text(name.to_ascii_lowercase())),
        ("type", Value::text(kind)),
    ]
    .into_iter()
    .chain(more)
    .collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_command_is_described_by_its_row() {
        crate::testing::check(
            r#"
            COMMAND INFO mset nonsense => [["mset" -3 [write] 1 -1 2 [@write @slow] [] [] []] nil]
            COMMAND GETKEYS MSET a 1 b 2 => ["a" "b"]
            COMMAND GETKEYS EVAL return 1 a b => ["a"]
            COMMAND DOCS get => ["get" ["summary" "Returns a value" "group" "string" "arguments" [["name" "key" "type" "key" "flags" []]]]]
        "#,
        );
    }
}
