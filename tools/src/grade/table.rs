//! Formats the grades as a table for the terminal, and as CSV. Much of the text comes from
//! students, so it is escaped.

use super::marks::{Mark, Part, Row, Teacher};
use console::{Alignment, measure_text_width, pad_str, truncate_str};
use flotilla_core::types::terminal::is_command;

/// The most columns that a file's or a student's name takes in the terminal.
const NAME_WIDTH: usize = 48;
const NOTE_WIDTH: usize = 300;

fn title(part: &Part) -> String {
    match part {
        Part::Question(index) => format!("question {}", index + 1),
        Part::Goals => "goals".into(),
        Part::Bug => "bug".into(),
        Part::Rule(kind) => format!("{} rule", kind.name()),
    }
}

fn word(mark: &Mark) -> String {
    match mark {
        Mark::Pass => "pass".into(),
        Mark::Fail => "fail".into(),
        Mark::CheckByHand => "check by hand".into(),
    }
}

fn points(marks: &[Mark]) -> usize {
    marks.iter().filter(|mark| **mark == Mark::Pass).count()
}

/// Formats the points, as a range if some parts are still to be checked.
fn point_range(marks: &[Mark]) -> String {
    let least = points(marks);
    match marks.iter().filter(|mark| **mark != Mark::Fail).count() {
        most if most == least => least.to_string(),
        most => format!("{least} to {most}"),
    }
}

pub fn text(teacher: &Teacher, rows: &[Row], others: &[String]) -> String {
    let max_points = teacher.parts.len();
    let mut header = vec!["file".to_string(), "student".into()];
    header.extend(teacher.parts.iter().map(title));
    header.extend(["points".into(), "notes".into()]);
    let mut table = vec![header];

    for row in rows {
        let mut cells = vec![
            printable(&row.file, NAME_WIDTH),
            printable(&row.student, NAME_WIDTH),
        ];
        match &row.marks {
            Some(marks) => {
                cells.extend(marks.iter().map(word));
                cells.push(format!("{} of {max_points}", point_range(marks)));
            }
            None => cells.extend(vec!["-".to_string(); max_points + 1]),
        }
        let notes = row.notes.iter().map(|note| printable(note, NOTE_WIDTH));
        cells.push(notes.collect::<Vec<_>>().join("; "));
        table.push(cells);
    }

    let mut lines = vec![printable(&teacher.scenario.name, NOTE_WIDTH), String::new()];
    lines.extend(aligned(&table));
    let graded = || rows.iter().filter_map(|row| row.marks.as_ref());
    let with_full_marks = graded().filter(|marks| points(marks) == max_points).count();
    let to_check = graded()
        .filter(|marks| marks.contains(&Mark::CheckByHand))
        .count();
    let graded = graded().count();
    let total = rows.len();
    lines.push(format!(
        "\nGraded: {graded} of {total}. Full marks: {with_full_marks}."
    ));
    if to_check > 0 {
        lines.push(format!(
            "Check by hand: {to_check}. A run's timing can change with a release."
        ));
    }

    for (question, number) in teacher.exercise.questions.iter().zip(1..) {
        if question.right.is_none() {
            let why = if question.choices.is_empty() {
                "--csv has the answers"
            } else {
                "is this the students' copy?"
            };
            lines.push(format!(
                "Question {number} has no `right` answer, so it is not scored: {why}"
            ));
        }
    }
    for name in others {
        let name = printable(name, NOTE_WIDTH);
        lines.push(format!("Skipped, not a .toml file: {name}"));
    }
    lines.join("\n") + "\n"
}

fn aligned(table: &[Vec<String>]) -> Vec<String> {
    let width = |column: usize| {
        let widths = table.iter().map(|cells| measure_text_width(&cells[column]));
        widths.max().unwrap_or(0)
    };
    let widths: Vec<usize> = (0..table[0].len()).map(width).collect();
    let line = |cells: &Vec<String>| {
        let cells = cells.iter().zip(&widths);
        let cells = cells.map(|(cell, width)| pad_str(cell, *width, Alignment::Left, None));
        cells.collect::<Vec<_>>().join("  ").trim_end().to_string()
    };
    table.iter().map(line).collect()
}

/// Replaces tabs, line ends and the characters that control a terminal with spaces.
fn one_line(text: &str) -> String {
    text.replace(|letter| letter == '\t' || is_command(letter), " ")
}

fn printable(text: &str, width: usize) -> String {
    truncate_str(&one_line(text), width, "…").into()
}

/// Formats the grades as in RFC 4180, with the byte order mark by which Excel recognizes UTF-8.
/// Points stay numbers, so that they can be added up. The last column names the parts whose point
/// is still open.
pub fn csv(teacher: &Teacher, rows: &[Row]) -> String {
    let max_points = teacher.parts.len();
    let questions = teacher.exercise.questions.len();
    let mut header = ["file", "student", "points", "of"]
        .map(String::from)
        .to_vec();
    header.extend(teacher.parts.iter().map(title));
    header.extend((1..=questions).map(|number| format!("answer {number}")));
    header.extend(["notes".into(), "check by hand".into()]);

    let mut text = format!("\u{feff}{}\r\n", header.join(","));
    for row in rows {
        let marks = row.marks.as_deref();
        let number =
            |number: Option<usize>| number.map_or(String::new(), |number| number.to_string());
        let mut cells = vec![
            cell(&row.file),
            cell(&row.student),
            number(marks.map(points)),
            max_points.to_string(),
        ];
        let point = |part: usize| marks.map(|marks| points(&marks[part..=part]));
        cells.extend((0..max_points).map(point).map(number));
        let prediction = |index| row.predictions.get(index).map_or("", String::as_str);
        cells.extend((0..questions).map(prediction).map(cell));
        cells.push(cell(&row.notes.join("; ")));

        let parts = teacher.parts.iter().zip(marks.unwrap_or_default());
        let to_check = parts.filter(|(_, mark)| **mark == Mark::CheckByHand);
        let to_check = Vec::from_iter(to_check.map(|(part, _)| title(part)));
        cells.push(cell(&to_check.join("; ")));
        text += &format!("{}\r\n", cells.join(","));
    }
    text
}

/// Quotes a CSV cell. A spreadsheet takes `=1+1` for a formula, and `007` or `1/2` for a number or
/// a date. An apostrophe before them keeps them text. Where semicolons separate cells, a formula
/// can also begin after one.
fn cell(text: &str) -> String {
    let text = one_line(text);
    let mut parts: Vec<String> = text.split(';').map(String::from).collect();
    for (index, part) in parts.iter_mut().enumerate() {
        let start = part.trim_start_matches([' ', '"']);
        let is_formula = start.starts_with(['=', '+', '-', '@']);
        if is_formula || (index == 0 && part.starts_with(|first: char| !first.is_alphabetic())) {
            part.insert(0, '\'');
        }
    }
    format!("\"{}\"", parts.join(";").replace('"', "\"\""))
}
