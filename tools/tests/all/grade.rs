//! `cargo xtask grade` on the exercises of the playground, and on files as students hand them in.

use expect_test::expect;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

fn exercises() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../www/src/state/exercises/files")
}

fn exercise(id: &str) -> PathBuf {
    exercises().join(format!("{id}.toml"))
}

fn answers(id: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../tests/exercises/{id}"))
}

fn answer(id: &str, name: &str) -> String {
    fs::read_to_string(answers(id).join(name)).expect("it is in the repository")
}

/// The exit code and the output.
fn grade(exercise: &Path, folder: &Path, options: &[&str]) -> (Option<i32>, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_flotilla-tools"))
        .arg("grade")
        .args([exercise, folder])
        .args(options)
        .output()
        .expect("the program is built");
    let text = String::from_utf8([output.stdout, output.stderr].concat());
    (output.status.code(), text.expect("UTF-8"))
}

fn folder_of<T: AsRef<[u8]>>(files: &[(&str, T)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for (name, content) in files {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().expect("within the folder")).expect("writable");
        fs::write(path, content).expect("writable");
    }
    folder
}

#[test]
fn each_exercise_has_a_solution_that_passes_and_an_answer_that_fails() {
    let files = fs::read_dir(exercises()).expect("the page has exercises");
    let mut files: Vec<PathBuf> = files.map(|file| file.expect("readable").path()).collect();
    files.sort();
    let mut tables = String::new();
    for file in &files {
        let id = file.file_stem().expect("a name").to_string_lossy();
        let (code, text) = grade(file, &answers(&id), &["--rule-runs=40"]);
        let fails = |name: &str| {
            let row = text.lines().find(|line| line.starts_with(name));
            row.unwrap_or_else(|| panic!("{text}")).contains("  fail  ")
        };
        let results = (code, fails("right.toml"), fails("wrong.toml"));
        assert_eq!(results, (Some(0), false, true), "{text}");
        let warning = "warning: --rule-runs has no effect: the exercise does not ask for a rule\n";
        assert_ne!(text.contains(warning), text.contains(" rule  "), "{text}");
        tables += &format!("{}\n", text.replace(warning, ""));
    }
    expect![[r#"
        Name the bug

        file        student  goals  bug   points  notes
        right.toml  Ada      pass   pass  2 of 2
        wrong.toml  Ben      fail   fail  0 of 2  not met: a check fails (found: all pass); names the bug votes-twice

        Graded: 2 of 2. Full marks: 1.

        Predict a partition

        file        student  question 1  question 2  question 3  points  notes
        right.toml  Ada      pass        pass        pass        3 of 3
        wrong.toml  Ben      fail        fail        pass        1 of 3

        Graded: 2 of 2. Full marks: 1.

        Reorder two writes

        file        student  question 1  goals  points  notes
        right.toml  Ada      pass        pass   2 of 2
        wrong.toml  Ben      fail        fail   0 of 2  not met: color = red on every running member (found: n1: blue, n2: blue, n3: blue)

        Graded: 2 of 2. Full marks: 1.

        Repair the vote rule

        file        student  vote rule  points  notes
        right.toml  Ada      pass       1 of 1
        wrong.toml  Ben      fail       0 of 1  Leader Completeness fails in run 2

        Graded: 2 of 2. Full marks: 1.

        Cause a stale read

        file        student  question 1  goals  points  notes
        right.toml  Ada      pass        pass   2 of 2
        wrong.toml  Ben      fail        fail   0 of 2  not met: the same cache on every member (found: different, or not all members run)

        Graded: 2 of 2. Full marks: 1.

    "#]].assert_eq(&tables);
}

#[test]
fn a_student_changes_nothing_but_the_answer() {
    let right = answer("stale-read", "right.toml");
    let wrong = answer("stale-read", "wrong.toml");
    let add =
        |text: &str, row: &str| text.replace("actions = [\n", &format!("actions = [\n{row},\n"));
    let crash = add(&right, r#"{ at = "4s", do = "crash", node = 2 }"#);
    let many = add(&right, &[r#"{ at = "4s", do = "heal" }"#; 3].join(","));
    let on_n5 = add(&right, r#"{ at = "4s", do = "isolate", node = 5 }"#);
    let put = r#"{ at = "1s", do = "put", client = 1, key = "color", value = "blue" },"#;
    let files = [
        ("allow", crash.replace("allow = [", "allow = [\"crash\", ")),
        ("early", add(&right, r#"{ at = "0s", do = "heal" }"#)),
        ("end", right.replace("end = \"5s\"", "end = \"10000min\"")),
        ("goals", wrong.replace("equal = true\n", "")),
        ("limit", many.replace("actions_at_most = 4", "")),
        ("nodes", on_n5.replace("nodes = 3", "nodes = 5")),
        (
            "removed",
            wrong
                .replace(put, "")
                .replace("isolate\", node = 3", "heal\""),
        ),
        (
            "seed",
            right.replace("seed = 11", "seed = 12\nmutants = [\"votes-twice\"]"),
        ),
    ];
    let names = files.each_ref().map(|(name, _)| format!("{name}.toml"));
    let named = |((name, text), file): (&(&str, String), _)| {
        let student = format!("student = \"{name}\" #");
        (String::as_str(file), text.replace("student =", &student))
    };
    let folder = folder_of(&files.iter().zip(&names).map(named).collect::<Vec<_>>());
    let (code, text) = grade(&exercise("stale-read"), folder.path(), &[]);
    assert_eq!(code, Some(0), "{text}");
    expect![[r#"
        Cause a stale read

        file          student  question 1  goals  points  notes
        allow.toml    allow    pass        fail   1 of 2  the action is crash, but must be one that this exercise allows: isolate, partition, cut, mend, heal
        early.toml    early    pass        fail   1 of 2  the time of the action is 0ms, but must be 900ms or later, where this exercise starts
        end.toml      end      pass        pass   2 of 2  changes ignored: settings
        goals.toml    goals    fail        fail   0 of 2  changes ignored: goals; not met: the same cache on every member (found: different, or not all members run)
        limit.toml    limit    pass        fail   1 of 2  not met: at most 4 actions added (found: 5)
        nodes.toml    nodes    pass        fail   1 of 2  changes ignored: settings; node is 5, but must be a server, 1 to 3
        removed.toml  removed  fail        fail   0 of 2  changes ignored: given actions; not met: 1 read that found nothing (found: 0)
        seed.toml     seed     pass        pass   2 of 2  changes ignored: seed, injected bugs

        Graded: 8 of 8. Full marks: 2.
    "#]].assert_eq(&text);
}

#[test]
fn the_given_rule_a_missing_one_and_one_that_never_votes_fail() {
    let given = fs::read_to_string(exercise("repair-the-vote")).expect("it exists");
    let with = |rules: &str| given.replace("vote = ", &format!("{rules} # "));
    let folder = folder_of(&[
        ("given.toml", given.clone()),
        ("missing.toml", with("commit = \"true\"")),
        ("never.toml", with("vote = \"false\"")),
    ]);
    let (_, text) = grade(
        &exercise("repair-the-vote"),
        folder.path(),
        &["--rule-runs=40"],
    );
    expect![[r#"
        Repair the vote rule

        file          student  vote rule  points  notes
        given.toml             fail       0 of 1  Leader Completeness fails in run 26
        missing.toml           fail       0 of 1  changes ignored: rules; has no vote rule
        never.toml             fail       0 of 1  the rule blocks progress

        Graded: 3 of 3. Full marks: 0.
    "#]]
    .assert_eq(&text);
}

#[test]
fn a_run_that_takes_too_long_is_ended() {
    let allow = |text: String| text.replace("allow = [", "allow = [\"workload\", ");
    let teachers = allow(fs::read_to_string(exercise("stale-read")).expect("it exists"));
    let busy = "actions = [{ at = \"1s\", do = \"workload\", rate = 10000, keys = 10 },\n";
    let busy = answer("stale-read", "right.toml").replace("actions = [\n", busy);
    let folder = folder_of(&[("exercise.toml", teachers), ("busy.toml", busy)]);
    let teachers = folder.path().join("exercise.toml");
    let (code, text) = grade(&teachers, folder.path(), &["--max-steps=5000"]);
    assert_eq!(code, Some(0), "{text}");
    assert!(text.contains("takes more than 5000 steps"), "{text}");
    assert!(text.contains("Graded: 1 of 1."), "{text}");
    let (code, text) = grade(&teachers, folder.path(), &["--max-steps=10"]);
    assert_eq!(code, Some(2), "the teacher's own run is too long: {text}");
}

#[test]
fn files_are_read_as_people_save_them() {
    let right = answer("stale-read", "right.toml");
    let windows = format!("\u{feff}{}", right.replace('\n', "\r\n"));
    let utf16 = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let handout = fs::read(exercise("stale-read")).expect("it exists");
    let folder = folder_of::<Vec<u8>>(&[
        ("Ada_17_assignsubmission/answer.TOML", windows.into()),
        ("notepad.toml.txt", utf16),
        (
            "cut-off.toml",
            right[..right.rfind(" 4]").expect("its last action")].into(),
        ),
        ("empty.toml", Vec::new()),
        ("huge.toml", vec![b'\n'; 2 << 20]),
        ("latin-1.toml", b"# \xe9".into()),
        ("other.toml", answer("name-the-bug", "right.toml").into()),
        ("unanswered.toml", handout),
        ("report.pdf", b"%PDF".into()),
        (".DS_Store", Vec::new()),
        ("__MACOSX/._answer.toml", Vec::new()),
    ]);
    let (code, text) = grade(&exercise("stale-read"), folder.path(), &[]);
    assert_eq!(code, Some(1), "{text}");
    expect![[r#"
        Cause a stale read

        file                                 student  question 1  goals  points  notes
        Ada_17_assignsubmission/answer.TOML  Ada      pass        pass   2 of 2  3 files have this name
        cut-off.toml                                  -           -      -       not graded: can't read the scenario: line 41, column 18: unclosed array, expected `]`
        empty.toml                                    -           -      -       not graded: it is empty
        huge.toml                                     -           -      -       not graded: it has 2097152 bytes, but a scenario has at most 262144
        latin-1.toml                                  -           -      -       not graded: line 1 is not in UTF-8: unpack the file, or save it in this encoding
        notepad.toml.txt                     Ada      pass        pass   2 of 2  3 files have this name
        other.toml                           Ada      -           -      -       not graded: it answers another exercise, "Name the bug"; 3 files have this name
        unanswered.toml                               fail        fail   0 of 2  no answer to question 1; not met: 1 read that found nothing (found: 0)

        Graded: 3 of 8. Full marks: 2.
        Skipped, not a .toml file: report.pdf
    "#]].assert_eq(&text);
}

#[test]
fn a_students_text_stays_text() {
    let right = answer("predict-a-partition", "right.toml");
    let named = |name: &str| right.replace("student =", &format!("student = \"{name}\" #"));
    let folder = folder_of(&[
        ("=a.toml", named(r#"=HYPERLINK(\"x\", \"y\")"#)),
        ("b.toml", named("007")),
        ("c.toml", named(r"Zoë\u001b[2J\r\nb.toml,\u202e; @SUM(1)")),
    ]);
    let csv = folder.path().join("grades.csv");
    let option = format!("--csv={}", csv.display());

    let (code, text) = grade(&exercise("predict-a-partition"), folder.path(), &[&option]);

    assert_eq!(code, Some(0), "{text}");
    assert!(!text.contains(['\u{1b}', '\r', '\u{202e}']), "{text:?}");

    let csv = fs::read_to_string(csv).expect("it is written");
    let csv = csv.strip_prefix('\u{feff}').expect("a mark for Excel");
    expect![[r#"
        file,student,points,of,question 1,question 2,question 3,answer 1,answer 2,answer 3,notes,check by hand
        "'=a.toml","'=HYPERLINK(""x"", ""y"")",3,3,1,1,1,"It stores it, but never commits it","Only one of n3, n4 and n5","Blue: c1 sends the write again","",""
        "b.toml","'007",3,3,1,1,1,"It stores it, but never commits it","Only one of n3, n4 and n5","Blue: c1 sends the write again","",""
        "c.toml","Zoë [2J  b.toml, ;' @SUM(1)",3,3,1,1,1,"It stores it, but never commits it","Only one of n3, n4 and n5","Blue: c1 sends the write again","",""
    "#]].assert_eq(&csv.replace("\r\n", "\n"));
}

#[test]
fn corrected_grades_are_replaced_only_with_a_flag() {
    let folder = folder_of(&[("a.toml", answer("predict-a-partition", "right.toml"))]);
    let csv = folder.path().join("grades.csv");
    let option = format!("--csv={}", csv.display());
    let grade = |options: &[&str]| grade(&exercise("predict-a-partition"), folder.path(), options);
    let corrected = "file,student,points\na.toml,Ada,2\n";
    fs::write(&csv, corrected).expect("it is writable");

    let (code, text) = grade(&[&option]);
    assert!(code == Some(2) && text.contains("pass --replace"), "{text}");
    assert_eq!(fs::read_to_string(&csv).expect("it exists"), corrected);

    assert_eq!(grade(&[&option, "--replace"]).0, Some(0));
    assert_ne!(fs::read_to_string(&csv).expect("it exists"), corrected);
    // The same grades destroy nothing.
    assert_eq!(grade(&[&option]).0, Some(0));
}

#[test]
fn a_name_that_only_looks_like_the_exercises_is_told_apart() {
    let right = answer("predict-a-partition", "right.toml");
    let folder = folder_of(&[(
        "a.toml",
        right.replacen("name = \"Predict ", "name = \"Predict\u{a0}", 1),
    )]);

    let (_, text) = grade(&exercise("predict-a-partition"), folder.path(), &[]);

    let difference = "which has U+00A0 as character 8, where your copy has U+0020";
    assert!(text.contains(difference), "{text}");
}

#[test]
fn an_answer_of_another_release_that_fails_now_is_to_be_checked_by_hand() {
    let without_verdict = |name| {
        let text = answer("stale-read", name);
        let end = text.find("goals_met").unwrap_or(text.len());
        text[..end].replace(env!("CARGO_PKG_VERSION"), "0.10.0")
    };
    let wrong = without_verdict("wrong.toml");
    let seen =
        |met: bool, release: &str| format!("{wrong}goals_met = {met}\nrelease = '{release}'");
    let add = |rows: &str| wrong.replace("actions = [\n", &format!("actions = [\n{rows}"));
    let files = [
        ("failed.toml", seen(false, "0.10.0")),
        (
            "forbidden.toml",
            add("{ at = '4s', do = 'crash', node = 2 },"),
        ),
        ("passed.toml", seen(true, "0.10.0")),
        ("right.toml", without_verdict("right.toml")),
        ("today.toml", seen(true, env!("CARGO_PKG_VERSION"))),
        (
            "too-many.toml",
            add(&"{ at = '4s', do = 'heal' },".repeat(4)),
        ),
        ("unknown.toml", wrong.clone()),
    ];
    let folder = folder_of(&files.map(|(name, text)| (name, text.replace("student =", "#"))));
    let csv = folder.path().join("grades.csv");
    let option = format!("--csv={}", csv.display());

    let (code, text) = grade(&exercise("stale-read"), folder.path(), &[&option]);

    assert_eq!(code, Some(0), "{text}");
    expect![[r#"
        Cause a stale read

        file            student  question 1  goals          points       notes
        failed.toml              fail        fail           0 of 2       not met: the same cache on every member (found: different, or not all members run)
        forbidden.toml           fail        fail           0 of 2       the action is crash, but must be one that this exercise allows: isolate, partition, cut, mend, heal
        passed.toml              fail        check by hand  0 to 1 of 2  check by hand: it passed in release 0.10.0, but now: not met: the same cache on every member (found: different, or not all members run)
        right.toml               pass        pass           2 of 2
        today.toml               fail        fail           0 of 2       not met: the same cache on every member (found: different, or not all members run)
        too-many.toml            fail        fail           0 of 2       not met: at most 4 actions added (found: 5)
        unknown.toml             fail        check by hand  0 to 1 of 2  check by hand: it may have passed in release 0.10.0, but now: not met: the same cache on every member (found: different, or not all members run)

        Graded: 7 of 7. Full marks: 1.
        Check by hand: 2. A run's timing can change with a release.
    "#]].assert_eq(&text);
    let csv = fs::read_to_string(csv).expect("it is written");
    let to_check = csv.lines().filter(|row| row.ends_with(",\"goals\""));
    let to_check = Vec::from_iter(to_check.filter_map(|row| row.split('"').nth(1)));
    assert_eq!(to_check, ["passed.toml", "unknown.toml"], "{csv}");
}

#[test]
fn a_teachers_mistakes_are_named() {
    let teachers = exercise("stale-read");
    let folder = answers("stale-read");
    let handout = fs::read_to_string(&teachers).expect("it exists");
    let other = folder_of(&[(
        "answers.zip",
        handout.split("right =").next().expect("a start"),
    )]);
    let scenario = folder.join("../../scenarios/leader-crash.toml");

    let mistakes = [
        (&*folder.join("right.toml"), &*folder, "name your own copy"),
        (&scenario, &folder, "without `[exercise]`"),
        (&teachers, other.path(), "unpack archives first"),
        (&teachers, &teachers, "can't read the directory"),
    ];
    for (exercise, folder, hint) in mistakes {
        let (code, text) = grade(exercise, folder, &[]);
        assert!(code == Some(2) && text.contains(hint), "{hint}: {text}");
    }

    let (_, text) = grade(&other.path().join("answers.zip"), &folder, &[]);
    assert!(text.contains("is this the students' copy?"), "{text}");
}

#[test]
fn a_goal_that_checks_nothing_gives_no_points_for_an_empty_answer() {
    let text = "flotilla = 4\nname = 'x'\nend = '1s'\nnodes = 3\nexercise.task = 'a'\nexpect.leader = false\n";
    for (other_goal, code, says) in [
        ("", 2, "an empty answer meets all goals"),
        ("expect.equal = true", 2, "the one in line 6"),
        ("expect.keys = 1", 0, "0 to 1 of 1"),
    ] {
        let text = format!("{text}{other_goal}");
        let folder = folder_of(&[("teacher.toml", &text), ("empty.toml", &text)]);
        let (found, output) = grade(&folder.path().join("teacher.toml"), folder.path(), &[]);
        assert!(found == Some(code) && output.contains(says), "{output}");
        assert!(output.contains("line 6: `leader = false` checks nothing"));
    }
}

#[test]
fn each_released_submission_keeps_its_mark() {
    let released = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/released");
    let listed = fs::read_to_string(released.join("contents/marks.txt")).expect("it is there");
    let mut folders = Vec::from_iter(listed.lines().filter_map(|line| line.rsplit_once('/')));
    folders.dedup_by_key(|(folder, _)| *folder);
    assert_eq!(folders.len(), 13);

    let place = tempfile::tempdir().expect("a temporary folder");
    let csv = place.path().join("marks.csv");
    let options = [
        "--rule-runs=40",
        "--replace",
        "--csv",
        csv.to_str().expect("UTF-8"),
    ];
    let mut found = String::new();
    for (name, _) in folders {
        let folder = released.join(name);
        let (code, text) = grade(&folder.join("exercise.toml"), &folder, &options);
        assert_eq!(code, Some(0), "{name}: {text}");
        found += &marks(name, &fs::read_to_string(&csv).expect("it is written"));
    }
    assert_eq!(found, listed);
}

/// Lists each file of a CSV with its points, and with the point for each part of the exercise.
fn marks(folder: &str, csv: &str) -> String {
    let mut rows = csv.lines().map(|row| Vec::from_iter(row.split(',')));
    let header = rows.next().expect("it has a header");
    let line = |row: Vec<&str>| {
        let [file, _student, points, of, parts @ ..] = &row[..] else {
            panic!("{csv}");
        };
        let titles = header[4..].iter().take(of.parse().expect(csv));
        let parts = titles
            .zip(parts)
            .map(|(title, point)| format!("{title}={point}"));
        let parts = Vec::from_iter(parts).join(", ");
        format!(
            "{folder}/{} {points} of {of}: {parts}\n",
            file.trim_matches('"')
        )
    };
    rows.map(line).collect()
}
