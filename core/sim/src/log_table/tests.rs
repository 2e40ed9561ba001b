mod all_runs;
mod reading;

use super::{Fate, LogTable, Loss, Unplayable};
use flotilla_types::{Index, NodeId, Position, Term};

fn table(text: &str) -> LogTable {
    text.parse()
        .unwrap_or_else(|error| panic!("{text:?}: {error}"))
}

fn at(index: u64, term: u64) -> Position {
    Position::new(Term(term), Index(index))
}

#[test]
fn the_figures_of_the_paper_have_its_answers() {
    let figure_7 = "1 1 1 4 4 5 5 6 6 6 down / 1 1 1 4 4 5 5 6 6 / 1 1 1 4 / 1 1 1 4 4 5 5 6 6 6 6
        1 1 1 4 4 5 5 6 6 6 7 7 / 1 1 1 4 4 4 4 / 1 1 1 2 2 2 3 3 3 3 3";
    for (text, winners, safe) in [
        (figure_7, &[2, 4, 5][..], 9),
        ("1 2 4 / 1 2 / 1 2 / 1 / 1 3", &[1, 2, 3, 5], 1),
        ("1 2 4 / 1 2 4 / 1 2 4 / 1 / 1 3", &[1, 2, 3], 3),
        ("1 2 4 down / 1 2 / 1 2 / 1 down / 1 3", &[5], 1),
    ] {
        let table = table(text);
        let can_win = table.servers().filter(|(node, _)| table.can_win(*node));
        assert_eq!(table.check_playable(), Ok(()), "{text}");
        assert_eq!(
            Vec::from_iter(can_win.map(|(node, _)| node.0)),
            winners,
            "{text}"
        );
        assert_eq!(table.safe_entries(), table.rows[0].terms[..safe], "{text}");
    }
}

#[test]
fn an_impossible_table_has_its_reason() {
    let nodes = [NodeId(1), NodeId(2)];
    let no_winner = |term, from: Option<u64>| Unplayable::NoWinner {
        term: Term(term),
        possible_from: from.map(Term),
    };

    for (text, reason) in [
        (
            "1 3 2",
            Unplayable::TermFalls {
                node: NodeId(1),
                entry: at(3, 2),
            },
        ),
        (
            "1 1 3 / 1 3 3",
            Unplayable::LogsDiffer {
                nodes,
                entry: at(3, 3),
            },
        ),
        (
            "1 2 / 1 1 2 / 1",
            Unplayable::TwoLeaders {
                nodes,
                term: Term(2),
            },
        ),
        ("1 1 / 1 1 / 1 2", no_winner(2, Some(3))),
        ("1 2 / 1 3 / 1 4 / term 9999", no_winner(4, None)),
    ] {
        assert_eq!(table(text).check_playable(), Err(reason), "{text}");
    }
}

#[test]
fn a_search_that_reaches_its_bound_is_undecided() {
    assert_eq!(table("1 2 3").history_within(2), Err(Unplayable::Undecided));
    assert!(table("1 2 3").history_within(3).is_ok());
}

#[test]
fn an_entry_that_only_two_elections_can_lose_is_undecided() {
    let entries = table("1 1 3 / 1 1 3 / 1 1 1 4 / 1 2 / 1").entries();
    assert_eq!(
        (entries[1].position, entries[1].fate),
        (at(2, 1), Fate::Undecided)
    );
}

#[test]
fn the_loss_is_of_the_entry_on_most_servers_with_the_fewest_restarts() {
    let loss = |term, winner, voters: &[u32]| Loss {
        index: Index(2),
        term: Term(term),
        winner: NodeId(winner),
        voters: voters.iter().copied().map(NodeId).collect(),
    };
    for (text, expected) in [
        (
            "1 2 4 down / 1 2 / 1 2 / 1 / 1 3",
            Some(loss(2, 5, &[2, 3, 4, 5])),
        ),
        (
            "1 1 / 1 down / 1 down / 1 / 1",
            Some(loss(1, 4, &[2, 4, 5])),
        ),
        ("1 1 / 1 down / 1 / 1 / 1", Some(loss(1, 3, &[3, 4, 5]))),
        ("1 1 / 1 1 / 1", None),
    ] {
        assert_eq!(table(text).loss(), expected, "{text}");
    }
}
