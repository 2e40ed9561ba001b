//! The first members of a hash, a list, a set, a sorted set or a stream.

use crate::model::{CollectionView, ItemView};
use flotilla_cache::{Collection, Item, Kind, text};
use flotilla_redis::Value;

const MAX_ITEMS: usize = 12;
const IN_A_LINE: usize = 4;

/// Of a stream's entry, in fields and values.
const MAX_WORDS: usize = 6;

pub(super) fn view(collection: &Collection) -> CollectionView {
    let (kind, first) = (collection.kind(), collection.iter().take(MAX_ITEMS));
    CollectionView {
        kind: kind.name(),
        len: collection.len() as u64,
        items: first.map(|one| item(kind, one)).collect(),
    }
}

/// `[mail, pdf]`, `{name: ada}`.
pub(super) fn line(collection: &Collection) -> String {
    let kind = collection.kind();
    let members = collection
        .iter()
        .take(IN_A_LINE)
        .map(|one| match item(kind, one) {
            ItemView {
                label: Some(label),
                text,
            } if kind != Kind::Stream => format!("{label}: {text}"),
            other => other.text,
        });
    let more = (collection.len() > IN_A_LINE).then(|| "…".into());
    let members = Vec::from_iter(members.chain(more)).join(", ");
    match kind {
        Kind::List | Kind::Stream => format!("[{members}]"),
        _ => format!("{{{members}}}"),
    }
}

fn item(kind: Kind, item: &Item) -> ItemView {
    let (label, text) = match kind {
        Kind::Hash => (Some(text(item.name())), text(item.value())),
        Kind::SortedSet => (Some(score(item)), text(item.name())),
        Kind::Stream => (Some(item.id().to_string()), fields(item)),
        _ => (None, text(item.name())),
    };
    ItemView { label, text }
}

/// As ZSCORE says it.
fn score(member: &Item) -> String {
    Value::double(member.score()).to_string()
}

fn fields(entry: &Item) -> String {
    let words = entry.fields();
    let shown = Vec::from_iter(words.iter().take(MAX_WORDS).map(text));
    shown.join(" ") + if words.len() > MAX_WORDS { " …" } else { "" }
}
