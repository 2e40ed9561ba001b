use super::{Expression, RuleKind, Rules};
use crate::Rng;

fn commit(text: &str) -> Expression {
    Expression::parse(RuleKind::Commit, text).expect(text)
}

#[test]
fn signs_bind_as_in_python() {
    // index, entry_term, copies, servers
    let values = [7, 2, 2, 5];
    for (text, expected) in [
        ("copies > servers / 2", false),
        ("copies >= servers / 2", true),
        ("1 + 2 * 3 == index", true),
        ("(1 + 2) * 3 == 9", true),
        ("index - 3 - 2 == copies", true),
        ("copies - servers < 0", true),
        ("true or true and false", true),
        ("(true || true) && false", false),
        ("not index == 7 or copies != 2", false),
        ("!(index <= 6) and not false", true),
        ("my_term == none", true),
    ] {
        assert_eq!(commit(text).holds(&values), expected, "{text}");
    }
    assert!(commit("index * index * index > 0").holds(&[u64::MAX]));
}

#[test]
fn an_error_names_its_column() {
    let long = "1 + ".repeat(40);
    for (text, column, part) in [
        ("copies > servrs", 10, "Did you mean `servers`?"),
        ("true AND true", 6, "Did you mean `and`?"),
        ("copies = 2", 8, "compare with `==`"),
        ("copies >", 9, "a name or a number is missing"),
        ("copies 2", 8, "a sign such as"),
        ("(copies > 2", 1, "has no `)`"),
        ("copies > 2)", 11, "has no `(`"),
        ("copies + 1", 1, "true or false"),
        ("copies and true", 8, "a comparison on each side"),
        ("1 < copies < 3", 12, "Join comparisons"),
        ("not copies", 1, "a comparison after it"),
        ("copies / 0 > 1", 10, "divide by a number"),
        ("copies / index > 1", 10, "divide by a number"),
        ("copies > 101", 10, "from 0 to 100"),
        ("\u{a0}copies ≥ 2", 9, "can't have this character"),
        (&long, 129, "at most 64"),
    ] {
        let error = Expression::parse(RuleKind::Commit, text).expect_err(text);
        assert_eq!(error.column, column, "{text}: {error}");
        assert!(error.message.contains(part), "{text}: {error}");
    }
}

#[test]
fn the_rules_of_raft_are_written_as_they_were_read() {
    for kind in RuleKind::ALL.iter().copied() {
        let rules = Rules::NONE.with(kind, kind.of_raft()).expect("valid");
        let written: Vec<String> = rules.iter().map(ToString::to_string).collect();
        assert_eq!(written, [kind.of_raft()]);
        assert_eq!(rules.with(kind, " \n"), Ok(Rules::NONE));
    }
}

#[test]
fn any_words_give_an_error_or_an_expression_that_can_be_written_and_read_again() {
    let words: Vec<&str> = "index copies 0 2 ( ) ! not and || == < - * / true none é ="
        .split(' ')
        .collect();
    let mut rng = Rng::new(1);

    let mut valid = 0;
    for round in 0..60_000 {
        let length = if round % 100 == 0 { 70 } else { 1 + round % 6 };
        let drawn = (0..length).map(|_| words[rng.below(words.len() as u64) as usize]);
        let text = drawn.collect::<Vec<_>>().join(" ");
        match Expression::parse(RuleKind::Commit, &text) {
            Ok(expression) => {
                valid += 1;
                assert_eq!(commit(&expression.to_string()), expression);
            }
            Err(error) => assert!(error.column <= text.chars().count() + 1, "{text}"),
        }
    }
    assert!(valid > 100, "{valid}");

    let deepest = Expression::parse(RuleKind::Commit, &"(".repeat(Expression::WORDS));
    assert_eq!(deepest.expect_err("not closed").column, 65);
}
