//! What the tests of this crate share with those of `flotilla-view`.

use crate::model::LogRow;

/// Formats a row as text. Parts that differ get a `!`.
pub fn drawn(row: &LogRow) -> String {
    let sign = |differs| if differs { "!" } else { "" };
    let bars = row.bars.iter().map(|bar| {
        let percent = bar
            .percent
            .map_or(String::new(), |percent| format!(" {percent}%"));
        let first = bar.first;
        let last = bar.last;
        let differs = sign(bar.differs);
        format!(
            "[{:?} {first}-{last} {}{percent}]{differs}",
            bar.look, bar.label
        )
    });

    let entries = row.entries.iter().map(|entries| {
        let first = entries.first;
        let last = entries.last;
        let differs = sign(entries.differs);
        format!(
            "({:?} {first}-{last} t{}){differs}",
            entries.look, entries.term
        )
    });

    let commit = row.commit.map(|commit| format!("|{commit}"));
    let applied = row.applied.map(|applied| format!("^{applied}"));
    let parts: Vec<String> = bars.chain(entries).chain(commit).chain(applied).collect();
    format!(
        "{:?}: {} {:?} \"{}\"",
        row.kind,
        parts.join(" "),
        row.tone,
        row.note
    )
}
