//! Tests the forms in which people type and paste tables.

use super::super::error::Problem;
use super::{LogTable, Term, table};
use proptest::prelude::{prop, proptest};

#[test]
fn every_usual_form_gives_the_same_table() {
    for text in [
        "S1: 1 1 2\nS2: 1 down\nS3:",
        "\u{feff}S1:\u{a0}1 1 2\r\n\r\nS2 (down): 1\rS3: (empty)\r\n",
        "S1 1,1,2 / S2 1, DOWN / S3",
        "S1 = [1, 1, 2], S2 = [1] (crashed)\nS3 = []",
        "```text\n- S1: [1][1][2] # the leader\n- S2: [1] down\n- S3: -\n```",
        "\t1\t2\t3\nS1\t1\t1\t2\nS2\t1\t\t\tdown\nS3\t\t\t\n\t\t\t",
        "log index 1 2 3 4\nS1 1 1 2 -\nS2 1 - - - down\nS3 - - - -\ncurrent term: 2",
        "server;1;2;3;state\n\"S1\";1;1;2;up\nS2;1;;;down\nS3;;;;up",
        "| | 1 | 2 | 3 |\n|-|:-:|--|--|\n| **S1** | 1 | 1 | 2 |\n| S2 down | 1 | | |\n| S3 | | | |",
        "Server | Log (terms)\n--- | ---\nS1 | `1, 1, 2`\nS2 | 1 | down\nS3 |",
        "| S1: | 1 | 1 | 2 |\n|---|---|---|---|\n| S2: | 1 | down |\n| S3: |",
    ] {
        assert_eq!(
            table(text).to_string(),
            "S1: 1 1 2\nS2: 1 down\nS3: -\n",
            "{text}"
        );
    }
}

#[test]
fn names_and_the_present_term_stay_as_typed() {
    for (text, written) in [
        ("1 2 3\n- down\n[]", "n1: 1 2 3\nn2: - down\nn3: -\n"),
        ("[[1, 2], [], [1]]", "n1: 1 2\nn2: -\nn3: 1\n"),
        ("leader 1 1\n(a) 1,1\nb) 1", "leader: 1 1\n(a): 1 1\nb: 1\n"),
        ("1. 1 1\n2: 1\n(3) 1", "1: 1 1\n2: 1\n(3): 1\n"),
        (
            "Server 1\t2\t3\nServer 2: 2",
            "Server 1: 2 3\nServer 2: 2\n",
        ),
        ("|Node|Index 1|Index 2|\n|1|1|3|\n|2|1||", "1: 1 3\n2: 1\n"),
        (
            "| 1 | 2 |\n|---|---|\n| 1 | 1 |\n| 1 | |",
            "n1: 1 1\nn2: 1\n",
        ),
        ("|Knoten|1|2|\n|-|-|-|\n|a|1|1|", "a: 1 1\n"),
        ("3 4\na: 2\nb: 2 3", "a: 1 1 2\nb: 1 1 2 3\n"),
        ("3 4 <- index\na: 2 <-- leader", "a: 1 1 2\n"),
        ("2 3 ← log index\n2 2\n2", "n1: 1 2 2\nn2: 1 2\n"),
        ("index 2\n3\n-", "n1: 1 3\nn2: 1\n"),
        ("|Server|3|4|\n|-|-|-|\n|1|2|2|", "1: 1 1 2 2\n"),
        ("| 2 | 3 |\n|---|---|\n| 2 | |", "n1: 2 3\nn2: 2\n"),
        ("|top|2|3|\n|-|-|-|\n|a|2||", "top: 2 3\na: 2\n"),
        ("1 2\nTerm 7", "term 7\nn1: 1 2\n"),
        ("currentTerm = 12\n12", "term 12\nn1: 12\n"),
    ] {
        assert_eq!(table(text).to_string(), written, "{text}");
    }
}

#[test]
fn what_is_wrong_or_ambiguous_is_refused_with_its_line() {
    for (text, line, problem) in [
        (" \n", 1, Problem::NoServer),
        (&" ".repeat(20_000), 1, Problem::LongText),
        (&"1\n".repeat(10), 10, Problem::ManyServers),
        (&"1 ".repeat(51), 1, Problem::ManyEntries),
        ("1\n\n1 x", 3, Problem::NoTerm("x".into())),
        ("1.1 1.2", 1, Problem::NoTerm("1.1".into())),
        ("-1 2", 1, Problem::NoTerm("-1".into())),
        ("1 10000", 1, Problem::HighTerm("10000".into())),
        ("0 1", 1, Problem::TermZero),
        ("a: 1\nb: 112", 2, Problem::JoinedTerms(Term(112))),
        ("| a | 1 | | 2 |", 1, Problem::Gap),
        ("| a | | 2 |", 1, Problem::Gap),
        ("1 2; 1 2; 1", 1, Problem::MixedSeparators),
        ("a: (1,1), (2,1)", 1, Problem::MixedSeparators),
        ("<b>: 1", 1, Problem::BadName),
        ("a: 1\na: 1", 2, Problem::UnclearName("a".into())),
        (
            "Server 1 1 2\nServer 2 1",
            1,
            Problem::UnclearName("Server".into()),
        ),
        ("a: 1 1\n2 2", 2, Problem::MissingName),
        ("Figure 7\na: 1", 1, Problem::Title("Figure".into())),
        ("Logs:\na: 1", 1, Problem::Title("Logs".into())),
        ("Knoten,1,2,3\na,1", 1, Problem::HeaderOrServer),
        ("a: 1 <- down", 1, Problem::NoTerm("<-".into())),
        ("index 10 12\na: 3 3", 1, Problem::Header),
        ("index 0 1\na: 3 3", 1, Problem::Header),
        ("50 51\na: 3\nb: 3 3", 3, Problem::HighIndex),
        ("index 4294967295\na: 3", 2, Problem::HighIndex),
        ("2\na: 1 2", 1, Problem::MissingName),
        ("index|S1|S2\n1|1|1", 1, Problem::Header),
        ("1\nterm 2\nterm 3", 3, Problem::PresentTerm),
        ("1 3\nterm 2", 2, Problem::LowPresentTerm(Term(3))),
    ] {
        assert_eq!(text.parse::<LogTable>(), Err(problem.at(line)), "{text}");
    }
}

proptest! {
    #[test]
    fn a_written_table_is_read_again(
        rows in prop::collection::vec("(|[aé1(-]{1,3}|term|log|down)[:|) ]{1,2}([12-][ ,|]?){0,3}( down)?", 1..3),
    ) {
        if let Ok(table) = rows.join("\n").parse::<LogTable>() {
            assert_eq!(table.to_string().parse(), Ok(table));
        }
    }
}
