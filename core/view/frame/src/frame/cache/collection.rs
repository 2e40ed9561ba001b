//! Formats the first members of a hash, a list, a set, a sorted set or a stream.

use crate::model::{CollectionView, ItemView};
use flotilla_cache::{Collection, Group, ItemRef, Kind, StreamId, text};
use flotilla_redis::double_text;

const MAX_ITEMS: usize = 12;
const MAX_GROUPS: usize = 4;
/// How many members a one-line preview shows.
const MAX_PREVIEW_ITEMS: usize = 4;

/// How many fields and values of a stream's entry are shown, counted together.
const MAX_WORDS: usize = 6;

pub(super) fn view(collection: &Collection) -> CollectionView {
    let kind = collection.kind();
    let first = collection.iter().take(MAX_ITEMS);
    CollectionView {
        kind: kind.name(),
        len: collection.len() as u64,
        items: first.map(|member| item(kind, member)).collect(),
        groups: if kind == Kind::Stream {
            groups(collection)
        } else {
            Vec::new()
        },
    }
}

/// Formats the first members in one line: `[mail, pdf]`, `{name: ada}`.
pub(super) fn line(collection: &Collection) -> String {
    let kind = collection.kind();
    let members =
        collection
            .iter()
            .take(MAX_PREVIEW_ITEMS)
            .map(|member| match item(kind, member) {
                ItemView {
                    label: Some(label),
                    text,
                } if kind != Kind::Stream => format!("{label}: {text}"),
                other => other.text,
            });
    let more = (collection.len() > MAX_PREVIEW_ITEMS).then(|| "…".into());
    let members = Vec::from_iter(members.chain(more)).join(", ");
    match kind {
        Kind::List | Kind::Stream => format!("[{members}]"),
        _ => format!("{{{members}}}"),
    }
}

fn item(kind: Kind, item: ItemRef<'_>) -> ItemView {
    let (label, text) = match kind {
        Kind::Hash => (Some(text(item.name())), text(item.value())),
        Kind::SortedSet => (Some(score(item)), text(item.name())),
        Kind::Stream => (Some(item.id().to_string()), fields(item)),
        _ => (None, text(item.name())),
    };
    ItemView { label, text }
}

fn groups(stream: &Collection) -> Vec<ItemView> {
    let mut items = Vec::from_iter(stream.groups().take(MAX_GROUPS).map(group));
    let more = stream.groups().len().saturating_sub(MAX_GROUPS);
    if more > 0 {
        items.push(ItemView {
            label: None,
            text: format!("{more} more"),
        });
    }
    items
}

/// Summarizes a consumer group: `2 new, 1 pending: 5-0 with ann`.
fn group(group: Group<'_>) -> ItemView {
    let pending = group.pending(StreamId::ALL);
    let counts = format!(
        "{} new, {} pending",
        group.undelivered().len(),
        pending.len()
    );
    let more = (pending.len() > MAX_PREVIEW_ITEMS).then(|| "…".into());
    let first = pending
        .take(MAX_PREVIEW_ITEMS)
        .map(|delivery| format!("{} with {}", delivery.id, text(delivery.consumer())));
    let first = Vec::from_iter(first.chain(more)).join(", ");
    ItemView {
        label: Some(format!("group {}", text(group.name))),
        text: if first.is_empty() {
            counts
        } else {
            format!("{counts}: {first}")
        },
    }
}

/// Formats a member's score as `ZSCORE` does.
fn score(member: ItemRef<'_>) -> String {
    double_text(member.score())
}

fn fields(entry: ItemRef<'_>) -> String {
    let words = entry.fields();
    let shown = Vec::from_iter(words.iter().take(MAX_WORDS).map(text));
    shown.join(" ") + if words.len() > MAX_WORDS { " …" } else { "" }
}
