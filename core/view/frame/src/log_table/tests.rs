use super::log_answers;
use expect_test::expect_file;

#[test]
fn each_answer_has_its_reason() {
    let tables = [
        "1 2 4 down / 1 2 / 1 2 / 1 / 1 3",
        "1 2 4 / 1 2 4 / 1 2 4 / 1 / 1 3",
        "1 1 3 / 1 1 3 / 1 1 1 4 / 1 2 / 1",
        "1 1 1 1 / - / - down",
        "1 1 / 1",
        "1 2 / 1 1 2 / 1",
        "1 1 / 1 1 / 1 2",
        "1 1 / 1 1 / 1 2 / term 3",
        "-",
        "leader: 1 1 1 4 4 5 5 6 6 6 / follower: 1 1 1 4 4 4 4",
        "10 11 12 / S1: 3 / S2: 3 3 4 / S3: 3 3 5",
        "S1: 1 2 / S2: 1 2 / commitIndex: 2",
    ];
    let answers = tables.map(|table| format!("## {table}\n{}", log_answers(table)));
    expect_file!["answers.txt"].assert_eq(&answers.join("\n"));
}

#[test]
fn only_a_possible_table_has_a_loss_to_watch() {
    assert_eq!(log_answers("1 1 / 1 1 / 1 2").loss, None);
    let loss = log_answers("1 1 / 1 1 / 1 2 / term 3").loss;
    assert_eq!(
        loss.map(|loss| (loss.index, loss.term, loss.winner)),
        Some((2, 1, 3))
    );
}

#[test]
fn the_fewest_servers_are_offered_with_which_the_logs_are_possible() {
    for (table, label, larger) in [
        (
            "leader: 1 2 / follower: 1 1",
            "Add a third server",
            "leader: 1 2\nfollower: 1 1\nn3: -\n",
        ),
        (
            "n3: 1 2 / b: 1 1 down / term 7",
            "Add a third server",
            "term 7\nn3: 1 2\nb: 1 1 down\nn4: -\n",
        ),
        (
            "S1: 1 1 / S2: 1 1 / S3: 1 2",
            "Add two more servers",
            "S1: 1 1\nS2: 1 1\nS3: 1 2\nS4: -\nS5: -\n",
        ),
    ] {
        let answers = log_answers(table);
        assert_eq!(answers.possible, Some(false));
        let offer = answers.larger.expect(table);
        assert_eq!((&*offer.label, &*offer.text), (label, larger));
        assert_eq!(log_answers(larger).possible, Some(true));
    }

    let needs_too_many = "1 1 / ".repeat(8) + "1 2";
    for table in ["1 1 / 1", "1 2 / 1 1 2", &needs_too_many] {
        assert_eq!(log_answers(table).larger, None, "{table}");
    }
}
