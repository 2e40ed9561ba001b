//! Every case of recovery that is not an ordinary start: a disk that reaches it, and what is drawn
//! and said of it.

mod disks;

use super::Found;
use crate::explain::CAPTION_WORDS;
use crate::model::RecoveryPhase;
use crate::testing::drawn;
use disks::{IDENTITY, RESTARTED, Server};
use expect_test::{expect, expect_file};
use flotilla_storage::cases::{self, Outcome};
use flotilla_storage::{Config, Disk, Finding, recover, segment_file};
use flotilla_types::{ClusterId, Index, Position};

fn told(phase: &RecoveryPhase) -> String {
    let mut lines = vec![phase.caption.clone()];
    lines.extend(phase.table.iter().map(|row| {
        let sign = if row.differs { "is not" } else { "is" };
        format!("  {}: {} {sign} {}", row.what, row.found, row.expected)
    }));
    lines.extend(phase.text.iter().map(|text| format!("  {text}")));
    lines.extend(phase.rows.iter().map(|row| format!("  > {}", drawn(row))));
    lines.join("\n") + "\n"
}

#[test]
fn every_case_has_its_steps_with_its_own_numbers() {
    let disks = disks::all();
    let mut all = String::new();
    for row in cases::all()
        .iter()
        .filter(|row| row.outcome != Outcome::Used)
    {
        let of_case = disks.iter().filter(|(cases, _)| cases.contains(&row.case));
        assert!(of_case.count() > 0, "no disk reaches {}", row.id);
    }

    for (cases, disk) in &disks {
        let reached = match recover(&**disk, RESTARTED, &Config::default()) {
            Ok(recovered) => recovered.report.steps.iter().map(Finding::case).collect(),
            Err(error) => vec![error.case()],
        };
        assert!(
            cases.iter().all(|case| reached.contains(case)),
            "{cases:?}: {reached:?}"
        );

        let found = Found::on(&**disk, RESTARTED, None).expect("it is no ordinary start");
        let [read, compare, decide] = &found.phases;
        let marked = |phase: &RecoveryPhase| phase.rows.iter().any(|row| drawn(row).contains('!'));
        assert!(!marked(read) && marked(compare), "{cases:?}");
        assert!(compare.table.iter().any(|row| row.differs), "{cases:?}");
        assert_ne!(compare.rows, decide.rows, "{cases:?}");

        let names: Vec<String> = cases.iter().map(ToString::to_string).collect();
        all += &format!("== {}\n", names.join(", "));
        for phase in &found.phases {
            assert!(
                phase.caption.split(' ').count() <= CAPTION_WORDS,
                "{}",
                phase.caption
            );
            all += &told(phase);
        }
        let decided = &found.case;
        if decided.rule != "recovery" {
            all += &format!("{} {}: {}\n", decided.rule, decided.reason, decided.numbers);
        }
        all += "\n";
    }

    expect_file!["tests/cases.txt"].assert_eq(&all);
}

#[test]
fn no_flipped_bit_in_the_log_gives_right_checksums_or_an_entry_that_never_existed() {
    let intact = Server::with_history(IDENTITY).disk;
    let file = segment_file(4);
    let len = intact.read(&file).expect("it exists").len() as u64;

    for (offset, bit) in (0..len).flat_map(|offset| [(offset, 0), (offset, 2)]) {
        let mut disk = intact.clone();
        disk.flip_bit(&file, offset, bit).expect("the byte exists");
        let found = Found::on(&disk, RESTARTED, None).expect("it is no ordinary start");
        for phase in &found.phases {
            let mut entries = phase.rows.iter().flat_map(|row| &row.entries);
            let mut checksums = phase.table.iter().filter(|row| row.what == "checksums");
            assert!(
                entries.all(|entries| entries.last <= 12) && checksums.all(|row| row.differs),
                "bit {bit} of byte {offset}: {}",
                told(phase)
            );
        }
    }
}

#[test]
fn an_ordinary_start_has_no_steps() {
    assert!(Found::on(&Server::new(IDENTITY).disk, IDENTITY, None).is_none());
    assert!(Found::on(&Server::with_history(IDENTITY).disk, RESTARTED, None).is_none());
}

#[test]
fn a_server_that_trusts_a_foreign_snapshot_skips_its_own_entries() {
    let disk = Server::with_history(IDENTITY).disk;
    let recovered = recover(&disk, RESTARTED, &Config::default()).unwrap();
    let covers = Position {
        index: Index(1_119),
        ..Position::ZERO
    };
    let phase = super::decision::trusted(&recovered, covers, ClusterId(99));
    expect![[r#"Own: [Intact 1-8 snapshot to 8] (Skipped 9-11 t2) (Stored 12-12 t2) |11 Bad "skips 9 to 11""#]].assert_eq(&drawn(&phase.rows[0]));
}
