use super::{Content, History, Reading};
use flotilla_core::types::Rng;

/// Each line has the fields of one object.
const OPERATIONS: &str = r#"key="x" op="put" value=1 start=0 end=1
key="y" op="add" value=2 result=2 start=2 end=3
key="x" op="cas" value=[1,2] result=true start=4 end=5
key="x" op="get" result=1 start=6 end=7"#;
const EVENTS: &str = r#"process=0 type="invoke" f="write" key="x" value=1
process=0 type="ok" f="write" key="x" value=1
process=1 type="invoke" f="read" key="x"
process=1 type="ok" f="read" key="x" value=2"#;

type Fields<'a> = Vec<(String, &'a str)>;

fn read(lines: &[Fields], form: &str) -> anyhow::Result<History> {
    let text = String::from_iter(lines.iter().map(|fields| {
        let fields = fields
            .iter()
            .map(|(name, value)| form.replace('*', name) + value);
        format!("{{{}}}\n", Vec::from_iter(fields).join(", "))
    }));
    Content::parse(&text)?.history(&Reading::default())
}

#[test]
fn a_misspelled_doubled_or_dropped_field_gets_a_message_or_changes_nothing() {
    for (sample, form) in [
        (OPERATIONS, "\"*\": "),
        (EVENTS, "\"*\": "),
        (EVENTS, ":* "),
    ] {
        let sample = Vec::from_iter(sample.lines().map(|line| {
            let fields = line.split(' ').filter_map(|field| field.split_once('='));
            Fields::from_iter(fields.map(|(name, value)| (name.into(), value)))
        }));
        let expected = read(&sample, form).expect("it is valid");
        assert_eq!(expected.notes.to_string(), "");
        for seed in 0..500 {
            let mut rng = Rng::new(seed);
            let mut lines = sample.clone();
            let mut pick = |count: usize| rng.below(count as u64) as usize;
            let line = pick(lines.len());
            let fields = &mut lines[line];
            let place = pick(fields.len());
            let name = fields[place].0.clone();
            let at = pick(name.len());
            match pick(6) {
                0 => fields[place].0.replace_range(at..=at, "q"),
                1 => fields[place].0[at..=at].make_ascii_uppercase(),
                2 => fields[place].0 = "other".into(),
                3 => fields.push((name, "9")),
                // A store need not tell the sum of an add.
                _ if name == "result" && line == 1 => continue,
                _ => drop(fields.remove(place)),
            }
            let message = match read(&lines, form) {
                Ok(found) if found.calls == expected.calls => continue,
                Ok(found) => found.notes.to_string(),
                Err(error) => format!("{error:#}"),
            };
            assert!(
                message.contains("line "),
                "seed {seed}: {lines:?}: {message}"
            );
        }
    }
}
